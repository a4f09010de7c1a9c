"""Replay one area for the test suite, and print as JSON whether each case matches, or null if it was skipped.

Standard input lists the cases to replay; if it is empty, all are replayed.
Use ``replay.py -v`` to see how a case differs.
"""

from __future__ import annotations

import argparse
import json
import sys

from tests.compat.case_files import CASES, load_cases
from tests.compat.runner import Target, run_cases

NOT_RECORDED = {("1.34", "controllers", "migration")}
"""Topics about an API that the version does not have."""


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    for name in ("url", "kubeconfig", "kube", "area"):
        parser.add_argument(name)
    parser.add_argument("--kubectl", default="", help="the executable; without it, cases that use kubectl are skipped")
    options = parser.parse_args()
    cases = [
        case
        for case in load_cases(CASES, options.area, keys=set(sys.stdin.read().splitlines()) or None)
        if case.is_recorded(options.kube) and (options.kube, case.area, case.topic.stem) not in NOT_RECORDED
    ]
    selected = [case for case in cases if options.kubectl or not case.uses_kubectl]
    target = Target(options.url, "admintoken", options.kubeconfig, kubectl=options.kubectl)
    matches: dict[str, bool | None] = {case.key: None for case in cases}
    for case, actual in run_cases(target, selected).items():
        matches[case.key] = not case.mismatch(options.kube, actual)
    print(json.dumps(matches))


if __name__ == "__main__":
    main()
