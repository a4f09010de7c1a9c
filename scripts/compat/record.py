"""Record the real control plane of a Kubernetes release, and print how it differs from the earlier recordings.

The results replace those of other patch releases of the same version. What has already been recorded from this
release is skipped, so the same command continues an interrupted recording, and adds new cases.
"""

import argparse
import signal
import sys
import time
from collections.abc import Callable, Mapping, Sequence
from typing import Final, NamedTuple

from scripts.compat import bootstrap_objects, own_servers, releases
from scripts.compat.areas import AREAS
from scripts.compat.case_files import CASES, Case, load_cases, save_recordings
from scripts.compat.comparison import Result, first_mismatch
from scripts.compat.recorded import Run
from scripts.compat.replay import print_mismatch
from scripts.compat.runner import Target, run_cases
from scripts.control_plane import modules
from scripts.control_plane.processes import ADMIN_TOKEN, control_plane
from scripts.vectors.record import record as record_vectors


class Pace(NamedTuple):
    """The number of concurrent cases, and the seconds to wait after a change of a CRD or of admission."""

    jobs: int
    settle: float


PACES: Final = (Pace(16, 0.5), Pace(10, 1.5), Pace(4, 2), Pace(2, 3))
"""The pace of each attempt. Most cases need only the first."""
OTHER_PARTS: Final[Mapping[str, Callable[[str], list[str]]]] = {
    "bootstrap-objects": bootstrap_objects.record,
    "cel-vectors": record_vectors,
}
"""The recorders of data other than cases. Each function takes a release, and returns a line for each change."""


def record_area(release: str, area: str, only: str) -> list[str]:
    """Record the cases of an area that ``only`` selects, or else the missing ones. Return those that kept varying."""
    kube = releases.minor(release)
    earlier_release = releases.recorded_from(kube, area)
    cases = [case for case in load_cases(CASES, area, only) if case.applies_to(kube)]
    if only and cases and earlier_release != release:
        sys.exit(f"{area} was not recorded from {release}, so record all of it first, without --only")
    if not only and earlier_release == release:
        cases = [case for case in cases if kube not in case.recorded]
    if not cases:
        return []
    print(f"{area}: recording {len(cases)} cases")
    results = confirmed_results(cases, kube, lambda pending, pace: _run(release, pending, pace))
    changed = [case for case, steps in results.items() if _print_change(case, kube, steps)]
    outdated = cases if earlier_release != release else []  # Their old results must not pass for this release's.
    save_recordings(dict.fromkeys(outdated) | results, kube)
    releases.mark_recorded(release, area)
    print(f"{area}: {len(changed)} of {len(results)} cases differ from {earlier_release or 'the nearest version'}")
    return [case.key for case in cases if case not in results]


def confirmed_results(
    cases: Sequence[Case], kube: str, run: Callable[[Sequence[Case], Pace], Mapping[Case, list[Result]]]
) -> dict[Case, list[Result]]:
    """Run each case until its results equal an earlier recording or an earlier attempt. Omit it if they never do.

    kube-apiserver applies configuration asynchronously, so one response alone may be the result of a race.
    """
    seen = {case: [case.nearest_recording(kube)] for case in cases}
    confirmed = {}
    for pace in PACES:
        pending = [case for case in cases if case not in confirmed]
        if not pending:
            break
        for case, steps in run(pending, pace).items():
            if "exception" not in steps[-1] and any(not first_mismatch(earlier, steps) for earlier in seen[case]):
                confirmed[case] = steps
            seen[case].append(steps)
    for case in cases:
        if case not in confirmed:
            *_, previous, last = seen[case]
            mismatch = first_mismatch(previous, last) or first_mismatch(last[:-1], last)
            print_mismatch(case, mismatch, ("one attempt", "the next attempt"))
    return confirmed


def _run(release: str, cases: Sequence[Case], pace: Pace) -> dict[Case, list[Result]]:
    """Run cases of one area on a new control plane."""
    run = Run(releases.minor(release), cases[0].area)
    if not run.kubectl and any(case.uses_kubectl for case in cases):
        sys.exit(f"kubectl {run.kubectl_version} is not on the PATH; make tools installs it into .tools/bin")
    area = AREAS[run.area]
    if area.has_own_servers:
        return own_servers.run_on_real_servers(release, cases, pace.settle)
    flags = area.flags_for(run.kube)
    with control_plane(release, *flags) as plane:
        if area.controllers:
            plane.start_controller_manager(f"--controllers={','.join(area.controllers)}")
        target = Target(plane.url, ADMIN_TOKEN, str(plane.kubeconfig), pace.settle, str(run.kubectl))
        results = run_cases(target, cases, pace.jobs)
        plane.check()
    return results


def _print_change(case: Case, kube: str, steps: list[Result]) -> bool:
    """Print how the results of a case differ from its nearest recording, and return whether they do."""
    if not case.recorded:
        print(f"--- {case.key}: new")
        return True
    mismatch = first_mismatch(case.nearest_recording(kube), steps)
    if mismatch:
        print_mismatch(case, mismatch, ("before", "now"))
    return mismatch is not None


def record_other_part(release: str, part: str, only: str) -> None:
    """Record one of `OTHER_PARTS` if ``only`` names it, or else if it is missing."""
    earlier_release = releases.recorded_from(releases.minor(release), part)
    is_wanted = only == part if only else earlier_release != release
    if not is_wanted:
        return
    print(f"{part}: recording")
    changes = OTHER_PARTS[part](release)
    releases.mark_recorded(release, part)
    print(*changes, f"{part}: {len(changes)} differ from {earlier_release or 'the nearest version'}", sep="\n")


def main(arguments: list[str]) -> int:
    """Record a release. Return 1 if a case could not be recorded."""
    parts = [*AREAS, *OTHER_PARTS]
    parser = argparse.ArgumentParser(prog="python -m scripts.compat.record", description=__doc__)
    parser.add_argument("release", type=modules.resolve, help="such as 1.37.2")
    parser.add_argument("--area", default=",".join(parts), help=f"some of {', '.join(parts)}, separated by commas")
    parser.add_argument("--only", default="", help="record the cases whose area/topic/name contains this, even again")
    options = parser.parse_args(arguments)
    selected = options.area.split(",")
    if unknown := set(selected).difference(parts):
        parser.error(f"unknown area: {', '.join(sorted(unknown))}")
    if options.only not in ("", *selected) and not any(load_cases(CASES, options.area, options.only)):
        parser.error("no case matches --only")
    started = time.monotonic()
    varying = []
    for part in selected:
        if part in AREAS:
            varying += record_area(options.release, part, options.only)
        else:
            record_other_part(options.release, part, options.only)
    for key in varying:
        print(f"Not recorded, because its responses kept varying or a step failed: {key}")
    print(f"Finished in {(time.monotonic() - started) / 60:.0f} minutes. `git diff` shows every change.")
    return int(bool(varying))


if __name__ == "__main__":
    sys.stdout.reconfigure(line_buffering=True)
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    try:
        sys.exit(main(sys.argv[1:]))
    except KeyboardInterrupt:
        sys.exit("Interrupted. The same command continues with the area that was being recorded.")
