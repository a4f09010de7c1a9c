"""Print a compatibility score for each area and Kubernetes version."""

from __future__ import annotations

import argparse

from tests.compat import recorded


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--accept", action="store_true", help="add the passing cases to passing.txt")
    parser.add_argument("--area", help="comma-separated areas to replay")
    parser.add_argument("--kube", choices=recorded.KUBE_VERSIONS, help="replay only this Kubernetes version")
    options = parser.parse_args()
    passing = set(recorded.passing())
    for run in recorded.runs():
        if (options.area and run.area not in options.area.split(",")) or options.kube not in (None, run.kube):
            continue
        results = {f"{run.kube} {case}": matched for case, matched in recorded.replay(run).items()}
        passed = {case for case, matched in results.items() if matched}
        regressed = {case for case in passing if results.get(case) is False}
        skipped = sum(matched is None for matched in results.values())
        print(
            f"{run.kube} {run.area:12} {len(passed):5} of {len(results):5}"
            + (f"  {skipped} need kubectl {run.kubectl_version}" if skipped else "")
            + (f"  regressed: {', '.join(sorted(regressed))}" if regressed else "")
        )
        passing |= {case for case in passed if case.partition(" ")[2] not in recorded.DEPENDS_ON_TIMING}
    if options.accept:
        recorded.PASSING.write_text("".join(f"{case}\n" for case in sorted(passing)))


if __name__ == "__main__":
    main()
