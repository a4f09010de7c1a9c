"""Choose the heavy groups of checks for a run of CI, and print the make targets that they add.

A group runs if a path that it depends on has changed. Of the other groups, one runs in turn.
"""

import argparse
import json
import os
import subprocess
import sys
from collections.abc import Collection
from pathlib import Path
from typing import Final, NamedTuple

from scripts.support import ROOT


class Group(NamedTuple):
    """Checks that are too heavy for every run. All paths are prefixes."""

    name: str
    depends_on: tuple[str, ...]
    needs: tuple[str, ...] = ()
    """It has the slow tests with one of these requirements, from ``tests/support/requirements.py``."""
    tests: tuple[str, ...] = ()
    """It also has the slow tests in these files."""
    target: str = ""
    """A target of the Makefile that it adds."""


_EXAMPLES: Final = ("examples/go-", "examples/java-", "examples/rust-", "tests/support/examples.py")
_ENTRY_POINTS: Final = ("src/crdkit/isolation/", "src/crdkit/testing/envtest/", "src/crdkit/cli/kube_apiserver.py")
_LIVE_EXPLORE: Final = tuple(f"tests/explore/{name}" for name in ("test_", "report/test_sections.py"))

GROUPS: Final = (
    Group("toolchains", (*_EXAMPLES, *_ENTRY_POINTS, "tests/clients/probes/"), needs=("GO", "MAVEN", "CARGO")),
    Group(
        "control-plane",
        ("scripts/control_plane/", "scripts/differential/", "scripts/dry_run/", "src/crdkit/apiserver/storage/etcd/"),
        needs=("CONTROL_PLANE",),
    ),
    Group("browser", ("console/", "src/crdkit/console/", "examples/console/"), needs=("CHROMIUM",)),
    Group(
        "explore",
        ("src/crdkit/explore/", "src/crdkit/cli/commands/explore", "src/crdkit/cli/explor"),
        tests=_LIVE_EXPLORE,
    ),
    Group(
        "pages", ("examples/", "src/crdkit/cli/"), tests=("tests/docs/test_examples", "tests/docs/test_quick_starts")
    ),
    Group("benchmarks", ("benchmarks/",), tests=("tests/test_benchmarks.py",)),
    Group("python-3.15", (".python-version",), target="test-3.15"),
)
"""A test belongs to the first group that has it. It also runs if its own file or page has changed."""
EVERYTHING_DEPENDS_ON: Final = (
    ".ci/", "Makefile", "pyproject.toml", "requirements-dev.lock", "scripts/install-tools", "scripts/ci_plan.py",
    "tests/conftest.py",
)  # fmt: skip
_PUSH_SECONDS: Final = 4 * 3600


def group_of(test: str, needs: Collection[str]) -> str | None:
    """Return the name of the group that has a slow test, given its ID and the names of its requirements."""
    matches = (group for group in GROUPS if test.startswith(group.tests) or not set(group.needs).isdisjoint(needs))
    return next((group.name for group in matches), None)


def choose(changed: Collection[str], turn: int) -> dict[str, str]:
    """Return the reason for each group that has to run, by its name."""
    reasons = {}
    for group in GROUPS:
        if path := min(
            (path for path in changed if path.startswith((*group.depends_on, *EVERYTHING_DEPENDS_ON))), default=""
        ):
            reasons[group.name] = f"{path} has changed"
    reasons.setdefault(GROUPS[turn % len(GROUPS)].name, "it is its turn")
    return reasons


def changed_paths(directory: Path) -> list[str]:
    """Return the paths that differ from ``CI_BASE``, or from the upstream branch if that is behind.

    A fresh clone does not show which commits were pushed together. Then those of its last four hours count.
    """
    unpushed = _git(directory, "rev-list", "HEAD", "--not", "--remotes").split()
    if base := os.environ.get("CI_BASE"):
        commits = [f"{base}..HEAD"]
    elif unpushed and _git(directory, "remote"):
        commits = ["HEAD", "--not", "--remotes"]
    else:
        commits = [f"--since={int(_git(directory, 'log', '-1', '--format=%ct')) - _PUSH_SECONDS}"]
    committed = _git(directory, "log", "--name-only", "--no-renames", "--format=", "-z", *commits)
    return sorted(set(f"{committed}\0{_git(directory, 'diff', '--name-only', '-z', 'HEAD')}".split("\0")) - {""})


def _git(directory: Path, *arguments: str) -> str:
    return subprocess.check_output(["git", *arguments], cwd=directory, text=True)


def main(arguments: list[str]) -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("plan", type=Path, help="the file to write, for pytest's option --ci-plan")
    parser.add_argument("--all", action="store_true", help="run every group")
    options = parser.parse_args(arguments)
    if options.all:
        changed, reasons = [], {group.name: "--all was given" for group in GROUPS}
    else:
        changed = changed_paths(ROOT)
        reasons = choose(changed, int(_git(ROOT, "rev-list", "--count", "HEAD")))
    left_out = [group.name for group in GROUPS if group.name not in reasons]
    for name, reason in reasons.items():
        print(f"The group {name} runs, because {reason}.", file=sys.stderr)
    if left_out:
        print(f"Left out: {', '.join(left_out)}. .ci/run --all runs every group.", file=sys.stderr)
    options.plan.write_text(json.dumps({"left_out": left_out, "changed": changed}), encoding="utf-8")
    print(*(group.target for group in GROUPS if group.target and group.name in reasons))


if __name__ == "__main__":
    main(sys.argv[1:])
