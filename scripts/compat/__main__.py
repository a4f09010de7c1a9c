"""Replay every case, and print a score for each area and version. Exit with 1 if a result is unexpected."""

import argparse
import sys

from scripts.compat import recorded


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--area", help="comma-separated areas to replay")
    parser.add_argument("--kube", choices=recorded.KUBE_VERSIONS, help="replay only this Kubernetes version")
    parser.add_argument("--only", default="", help="replay only cases whose area/topic/name contains this string")
    options = parser.parse_args()
    status = 0
    has_replayed = False
    for run in recorded.runs():
        if (options.area and run.area not in options.area.split(",")) or options.kube not in (None, run.kube):
            continue
        cases = {key for key in run.cases() if options.only in key}
        if not cases:
            continue
        has_replayed = True
        skipped = set() if run.kubectl else cases & run.kubectl_cases()
        results = recorded.replay_with_retries(run, cases - skipped)
        print(
            f"{run.kube} {run.area:12} {sum(results.values()):5} of {len(cases):5}"
            + (f"  {len(skipped)} need kubectl {run.kubectl_version}" if skipped else ""),
            flush=True,
        )
        for problem in recorded.unexpected(run, results):
            print(f"  {problem}")
            status = 1
    if not has_replayed:
        parser.error("no recorded case matches")
    return status


if __name__ == "__main__":
    sys.exit(main())
