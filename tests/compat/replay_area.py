"""Replay one area against a running server, and print as JSON whether each case matches its recording.

The results equal those of ``replay.py``, which is imported unchanged with the recordings. This script is faster
because it parses with libyaml and reads each file once. Use ``replay.py -v`` to see how a case differs.
"""

from __future__ import annotations

import argparse
import json
import sys
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import yaml

from tests.compat import replay

BASE_VERSION = "1.36"
"""Responses of other versions are stored only where they differ from this one."""
JOBS = 4
NOT_RECORDED = {("1.34", "controllers", "migration")}
"""Topics about an API that the version does not have."""


def load_cases(area: str, kube: str, only: str) -> Iterator[tuple[replay.Case, dict[str, list[Any]]]]:
    """Yield each recorded case whose key contains ``only``, with its results by Kubernetes version."""
    for topic in sorted((replay.HERE / "cases" / area).glob("*.yaml")):
        if (kube, area, topic.stem) in NOT_RECORDED:
            continue
        recordings = json.loads(topic.with_suffix(".expect.json").read_bytes())
        for spec in yaml.load(topic.read_bytes(), yaml.CSafeLoader)["cases"]:
            case = replay.Case(area, topic.stem, spec)
            if only in case.key and (by_version := recordings.get(case.name)):
                yield case, by_version


def matches(server: replay.Server, case: replay.Case, expected: list[Any]) -> bool:
    actual = case.run(server, 0)
    return [replay.canonical(step) for step in actual] == [replay.canonical(step) for step in expected]


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    for name in ("url", "kubeconfig", "kube", "area"):
        parser.add_argument(name)
    parser.add_argument("--only", default="")
    parser.add_argument("--differing", action="store_true", help="skip cases that are the same in all versions")
    options = parser.parse_args()
    sys.path.append(str(replay.HERE))  # replay.py imports webhooks.py as a top-level module
    server = replay.Server(options.url, "admintoken", options.kubeconfig)
    cases = list(load_cases(options.area, options.kube, options.only))
    selected = {
        case: by_version.get(options.kube) or by_version[BASE_VERSION]
        for case, by_version in cases
        if len(by_version) > 1 or not options.differing
    }
    results: dict[str, bool | None] = {case.key: None for case, _ in cases}
    # Cases that change the whole cluster run one at a time, after the others.
    for alone, jobs in ((False, JOBS), (True, 1)):
        batch = [case for case in selected if case.spec.get("alone", False) == alone]
        with ThreadPoolExecutor(jobs) as pool:
            results.update(pool.map(lambda case: (case.key, matches(server, case, selected[case])), batch))
    print(json.dumps(results))


if __name__ == "__main__":
    main()
