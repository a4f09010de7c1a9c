"""Replay the cases that standard input lists, for the test suite, and print as JSON whether each matches.

Use ``replay.py -v`` to see how a case differs.
"""

from __future__ import annotations

import argparse
import json
import sys

from scripts.compat.case_files import CASES, load_cases
from scripts.compat.runner import Target, run_cases


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    for name in ("url", "kubeconfig", "kube", "area", "kubectl"):
        parser.add_argument(name)
    options = parser.parse_args()
    cases = list(load_cases(CASES, options.area, keys=set(sys.stdin.read().splitlines())))
    # The sleeps in that area wait for kube-apiserver to publish a CRD in discovery and OpenAPI. crdkit needs none.
    sleeps = options.area != "kubectl"
    target = Target(options.url, "admintoken", options.kubeconfig, kubectl=options.kubectl, sleeps=sleeps)
    results = run_cases(target, cases)
    print(json.dumps({case.key: not case.mismatch(options.kube, actual) for case, actual in results.items()}))


if __name__ == "__main__":
    main()
