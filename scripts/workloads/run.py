"""Runs workload scenarios against a server, and compares the settled states with the recorded ones."""

import argparse
import contextlib
import subprocess
import sys
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path

import yaml

from scripts.control_plane import modules
from scripts.control_plane.processes import control_plane
from scripts.support import ROOT
from scripts.support.client import CONNECTION_ERRORS
from scripts.workloads.client import ApiError, Object, ObjectClient
from scripts.workloads.projection import Snapshot
from scripts.workloads.steps import PATIENCE, Failure, Stage, action, touches_cluster

POLL = 0.3  # seconds between snapshots
HOLD = 1.2  # a state must match for this long
QUIET = 3  # a state is recorded once it has not changed for this long
LIMIT = 20  # a state that keeps changing is given up after this long
DIFF_LINES = 12
MALFORMED = (AttributeError, LookupError, TypeError, ValueError)  # raised by a response of the wrong shape
PROBLEMS = (Failure, ApiError, *CONNECTION_ERRORS, *MALFORMED)

Recording = dict[str, list[str]]  # the lines of each checkpoint


@dataclass
class Scenario:
    """One document of a topic's file, with its recording."""

    file: Path
    document: Object
    recording: Recording | None

    @property
    def name(self) -> str:
        """The topic and the name."""
        return f"{self.file.stem}/{self.document['name']}"

    @property
    def exclusive(self) -> bool:
        """Whether the scenario must run alone."""
        return any(map(touches_cluster, self.document["steps"]))


def load(directory: Path) -> Iterator[Scenario]:
    """Yield the scenarios of a directory."""
    for file in sorted(directory.glob("*.yaml")):
        if not file.name.endswith(".expect.yaml"):
            recorded = file.with_suffix(".expect.yaml")
            recordings = yaml.safe_load(recorded.read_text()) if recorded.exists() else {}
            for document in yaml.safe_load_all(file.read_text()):
                yield Scenario(file, document, recordings.get(document["name"]))


def save(scenarios: list[Scenario]) -> None:
    """Write the recordings beside their scenarios."""
    for file in {scenario.file for scenario in scenarios}:
        recordings = {s.document["name"]: s.recording for s in scenarios if s.file == file and s.recording}
        parts = [yaml.safe_dump({name: lines}, sort_keys=False, width=1000) for name, lines in recordings.items()]
        file.with_suffix(".expect.yaml").write_text("# Written by run.py --record.\n" + "\n".join(parts))


def diff(expected: list[str], actual: list[str]) -> str:
    """Show the lines that differ, with those about the same object next to each other."""
    lines = [f"- {line}" for line in expected if line not in actual]
    lines += [f"+ {line}" for line in actual if line not in expected]
    kinds = [line.split()[0] for line in expected + actual]
    lines.sort(key=lambda line: (kinds.index(line.split()[1]), line.split()[2]))
    if len(lines) > DIFF_LINES:
        lines[DIFF_LINES:] = [f"and {len(lines) - DIFF_LINES} more lines"]
    return "".join(f"\n        {line}" for line in lines)


def settle(stage: Stage, checkpoint: Object, last: Snapshot, expected: list[str] | None) -> tuple[list[str], Snapshot]:
    """Wait until the state is as expected and stays so. Without an expectation, wait until it stops changing."""
    changed = time.monotonic()
    due = changed + checkpoint.get("takes", 0)
    previous = None
    while True:
        moment = time.monotonic()
        snapshot = Snapshot(stage.client, stage.namespace, stage.created, last.uids())
        lines = snapshot.project(checkpoint, last.resource_version)
        if lines != previous:
            previous, changed = lines, time.monotonic()
        idle = moment - max(changed, due)
        if lines == expected:
            if moment - changed >= HOLD:
                return lines, snapshot
        elif expected is None and idle >= QUIET:
            return lines, snapshot
        elif idle >= PATIENCE:
            raise Failure(f"expected (-) and found (+):{diff(expected, lines)}")
        if moment > due + LIMIT:
            raise Failure(f"the state keeps changing:{diff(expected or [], lines)}")
        time.sleep(POLL)


def play(stage: Stage, scenario: Scenario, record: bool) -> Recording:
    """Run the steps of a scenario up to the first failure, and return the state at each checkpoint."""
    states: Recording = {}
    defaults = {key: scenario.document[key] for key in ("compare", "fields") if key in scenario.document}
    stage.open()
    last = Snapshot(stage.client, stage.namespace, stage.created, set())
    for number, step in enumerate(scenario.document["steps"], 1):
        try:
            if title := step.get("check"):
                if title in states or not (record or title in (scenario.recording or {})):
                    raise Failure("each checkpoint needs a title of its own and a recording")
                expected = None if record else scenario.recording[title]
                states[title], last = settle(stage, defaults | step, last, expected)
            else:
                stage.perform(step)
        except PROBLEMS as problem:
            detail = repr(problem) if isinstance(problem, MALFORMED) else problem
            raise Failure(f"step {number} ({action(step)}: {step[action(step)]}): {detail}") from problem
    return states


def run(client: ObjectClient, scenario: Scenario, record: bool) -> bool:
    """Run a scenario, clean up after it and print the outcome."""
    stage, started, problems = Stage(client), time.monotonic(), []
    try:
        states = play(stage, scenario, record)
        if record:
            scenario.recording = states
    except PROBLEMS as problem:
        problems += [scenario.document["shows"], str(problem)]
    finally:
        for step in scenario.document.get("finally", []):
            with contextlib.suppress(*PROBLEMS):
                stage.perform(step)
        try:
            stage.close()
        except PROBLEMS as problem:
            problems.append(f"cleaning up: {problem}")
    outcome = f"{'FAIL' if problems else 'ok  '} {scenario.name} ({time.monotonic() - started:.0f} s)"
    print("\n     ".join([outcome, *problems]) + "\n", end="", flush=True)
    return not problems


@contextlib.contextmanager
def real_cluster(release: str) -> Iterator[Path]:
    """Run the control plane of a release with the stand-in for a kubelet, and yield its kubeconfig."""
    with control_plane(release) as plane:
        plane.start_controller_manager()
        plane.start_scheduler()
        command = [sys.executable, "-m", "scripts.workloads.kubelet", f"--kubeconfig={plane.kubeconfig}"]
        with subprocess.Popen(command, cwd=ROOT, stdout=subprocess.PIPE) as kubelet:
            try:
                if not kubelet.stdout.readline():
                    sys.exit("the stand-in for a kubelet did not start")
                yield plane.kubeconfig
                plane.check()
            finally:
                kubelet.kill()


def main() -> int:
    """Run the chosen scenarios: first those that need the cluster to themselves, then the others in parallel."""
    parser = argparse.ArgumentParser(description=__doc__)
    server = parser.add_mutually_exclusive_group(required=True)
    server.add_argument("--release", type=modules.resolve, help="start the real control plane of this release")
    server.add_argument("--kubeconfig", type=Path, help="use a cluster that is running")
    parser.add_argument("--dir", type=Path, default=ROOT / "tests/workloads/scenarios", help="where the scenarios are")
    parser.add_argument("--only", default="", help="comma-separated beginnings of TOPIC/NAME")
    parser.add_argument("--jobs", type=int, default=6, help="how many scenarios run at a time (default: 6)")
    parser.add_argument("--record", action="store_true", help="write the expectations instead of comparing")
    arguments = parser.parse_args()

    scenarios = list(load(arguments.dir))
    chosen = [scenario for scenario in scenarios if scenario.name.startswith(tuple(arguments.only.split(",")))]
    if not chosen:
        parser.error("no scenario matches")
    cluster = real_cluster(arguments.release) if arguments.release else contextlib.nullcontext(arguments.kubeconfig)
    with cluster as kubeconfig, ThreadPoolExecutor(arguments.jobs) as pool:
        client = ObjectClient(kubeconfig)
        results = [run(client, scenario, arguments.record) for scenario in chosen if scenario.exclusive]
        results += pool.map(lambda s: run(client, s, arguments.record), [s for s in chosen if not s.exclusive])
    if arguments.record:
        save([scenario for scenario in scenarios if scenario.file in {s.file for s in chosen}])
    print(f"{sum(results)} of {len(results)} scenarios pass")
    return 0 if all(results) else 1


if __name__ == "__main__":
    sys.exit(main())
