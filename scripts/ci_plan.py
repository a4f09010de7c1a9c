"""Choose the heavy groups of checks for a run of CI, and print the make targets that they add.

A group runs if a path that it depends on has changed. Of the other groups, one runs in turn.
"""

import argparse
import json
import subprocess
import sys
from collections.abc import Collection
from pathlib import Path
from typing import Final, NamedTuple

import platformdirs

from scripts.support import ROOT


class Group(NamedTuple):
    """Checks that are too heavy for every run. Paths and IDs are prefixes, separated by spaces."""

    name: str
    sources: str
    """The paths below ``src/crdkit`` that it tests, and that the tests of every run do not cover as well."""
    helpers: str
    """The other paths that it depends on."""
    needs: str = ""
    """It has the tests with one of these requirements, from ``tests/support/requirements.py``."""
    tests: str = ""
    """It also has the tests with these IDs."""
    target: str = ""
    """A target of the Makefile that it adds."""

    @property
    def paths(self) -> tuple[str, ...]:
        """All that it depends on."""
        return (*(f"src/crdkit/{path}" for path in self.sources.split()), *f"{self.helpers} {_COMMON_PATHS}".split())


_COMMON_PATHS: Final = (
    ".ci/ Makefile pyproject.toml requirements-dev.lock scripts/install-tools scripts/ci_plan.py tests/conftest.py "
    "tests/support/selection.py"
)
GROUPS: Final = (
    Group(
        "toolchains",
        "isolation/ testing/envtest/ simulation/supervision/ cli/kube_apiserver.py cli/commands/envtest.py "
        "cli/commands/run.py",
        "examples/go- examples/java- examples/rust- setup/ tests/clients/probes/ tests/support/examples.py "
        "tests/support/decoy.py",
        needs="GO MAVEN CARGO",
    ),
    Group("browser", "console/", "console/ examples/console/ tests/console/ tests/support/console/", needs="CHROMIUM"),
    Group(
        "control-plane",
        "apiserver/storage/etcd/ checkers/diff/ checkers/dry_run/ checkers/manifests/ checkers/remote/ "
        "checkers/dependents/ checkers/validate/ checkers/versions/ simulation/controllers/",
        "scripts/control_plane/ scripts/differential/ scripts/dry_run/ scripts/version_life/ "
        "tests/differential/conftest.py tests/support/differential.py",
        needs="CONTROL_PLANE",
    ),
    Group(
        "explore",
        "explore/ apiserver/test_hooks/ simulation/supervision/ testing/harness.py testing/monitor.py "
        "cli/commands/explore.py cli/exploration.py",
        "tests/explore/ tests/support/explore/",
        tests="tests/explore/test_explorer.py tests/explore/test_first_attempt.py tests/explore/test_installation.py "
        "tests/explore/report/test_sections.py tests/explore/test_cases.py::test_new_runs "
        "tests/explore/test_cases.py::test_an_exception",
    ),
    Group(
        "pages",
        "cli/ explore/ testing/plugin/",
        "examples/ tests/docs/ tests/support/pages.py tests/support/reader.py tests/support/terminal.py",
        tests="tests/docs/test_examples.py::test_page tests/docs/test_quick_starts.py",
    ),
    Group(
        "macos",
        "system/ isolation/ simulation/programs/ simulation/supervision/ checkers/sandbox/ cli/ testing/plugin/ "
        "apiserver/directories.py",
        "examples/shirt-operator/ tests/support/macos/ tests/support/reader.py tests/support/terminal.py",
        tests="tests/docs/test_macos.py",
    ),
    Group(
        "benchmarks",
        "",
        "benchmarks/",
        tests="tests/test_benchmarks.py::test_group_runs tests/test_benchmarks.py::test_command_measures",
    ),
    Group("python-3.15", "", ".python-version", target="test-3.15"),
)
"""A test belongs to the first group that has it. It also runs if its own file or page has changed."""
_LAST_PASS: Final = platformdirs.user_cache_path("crdkit-tests") / "last-pass.json"
"""The commit and the turn of the last run that has passed on this machine."""
_PUSH_SECONDS: Final = 12 * 3600


def group_of(test: str, needs: Collection[str]) -> str | None:
    """Return the name of the group that has a test, given its ID and the names of its requirements."""
    for group in GROUPS:
        if test.startswith(tuple(group.tests.split())) or not set(group.needs.split()).isdisjoint(needs):
            return group.name
    return None


def choose(changed: Collection[str], turn: int) -> dict[str, str]:
    """Return the reason for each group that has to run, by its name."""
    reasons = {}
    for group in GROUPS:
        if paths := [path for path in changed if path.startswith(group.paths)]:
            reasons[group.name] = f"{min(paths)} has changed"
    reasons.setdefault(GROUPS[turn % len(GROUPS)].name, "it is its turn")
    return reasons


def changed_paths(directory: Path, passed: str | None) -> list[str]:
    """Return the paths that have changed since the commit that has ``passed``, or else since the upstream branch.

    A fresh clone does not show which commits were pushed together. Then those of its last twelve hours count.
    """
    if passed in _git(directory, "rev-list", "HEAD").split():
        commits = [f"{passed}..HEAD"]
    elif _git(directory, "remote") and _git(directory, "rev-list", "HEAD", "--not", "--remotes"):
        commits = ["HEAD", "--not", "--remotes"]
    else:
        commits = [f"--since={int(_git(directory, 'log', '-1', '--format=%ct')) - _PUSH_SECONDS}"]
    committed = _git(directory, "log", "--name-only", "--no-renames", "--format=", "-z", *commits)
    return sorted(set(f"{committed}\0{_git(directory, 'diff', '--name-only', '-z', 'HEAD')}".split("\0")) - {""})


def _git(directory: Path, *arguments: str) -> str:
    return subprocess.check_output(["git", *arguments], cwd=directory, text=True)


def write_plan(path: Path, *, runs_all: bool) -> None:
    """Write the plan, log it, and print its targets. A run that fails leaves its groups and its turn to the next."""
    last = json.loads(_LAST_PASS.read_bytes()) if _LAST_PASS.exists() else {}
    turn = last["turn"] + 1 if last else int(_git(ROOT, "rev-list", "--count", "HEAD"))
    changed = changed_paths(ROOT, last.get("commit"))
    reasons = {group.name: "--all was given" for group in GROUPS} if runs_all else choose(changed, turn)
    left_out = [group.name for group in GROUPS if group.name not in reasons]
    for name, reason in reasons.items():
        print(f"The group {name} runs, because {reason}.", file=sys.stderr)
    if left_out:
        print(f"Left out: {', '.join(left_out)}. .ci/run --all runs every group.", file=sys.stderr)
    commit = _git(ROOT, "rev-parse", "HEAD").strip()
    path.write_text(json.dumps({"commit": commit, "turn": turn, "left_out": left_out, "changed": changed}), "utf-8")
    print(*(group.target for group in GROUPS if group.target and group.name in reasons))


def main(arguments: list[str]) -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("plan", type=Path, help="the file to write, for pytest's option --ci-plan")
    parser.add_argument("--all", action="store_true", help="run every group")
    parser.add_argument("--passed", action="store_true", help="only remember that the run with this plan has passed")
    options = parser.parse_args(arguments)
    if options.passed:
        _LAST_PASS.parent.mkdir(parents=True, exist_ok=True)
        options.plan.copy(_LAST_PASS)
    else:
        write_plan(options.plan, runs_all=options.all)


if __name__ == "__main__":
    main(sys.argv[1:])
