"""Which heavy groups a run of CI has."""

import os
import subprocess
from pathlib import Path

import pytest

from scripts import ci_plan
from scripts.ci_plan import GROUPS, choose, group_of
from scripts.support import ROOT
from tests.support.requirements import Requirement

NAMES = [group.name for group in GROUPS]


def test_the_table_names_paths_and_requirements_that_exist():
    prefixes = [
        *ci_plan.EVERYTHING_DEPENDS_ON,
        *(path for group in GROUPS for path in (*group.depends_on, *group.tests)),
    ]
    assert [prefix for prefix in prefixes if not any(ROOT.glob(f"{prefix}*"))] == []
    assert {name for group in GROUPS for name in group.needs} <= Requirement.__members__.keys()


def test_each_group_has_its_turn():
    turns = [choose(["src/crdkit/apiserver/app.py"], turn) for turn in range(len(GROUPS))]
    assert turns == [{name: "it is its turn"} for name in NAMES]


@pytest.mark.parametrize(("path", "names"), [("console/src/a.ts", ["browser", "toolchains"]), ("Makefile", NAMES)])
def test_a_change_runs_the_groups_that_depend_on_it(path, names):
    assert list(choose([path], 0)) == names


def test_a_test_belongs_to_the_first_group_that_has_it():
    page = "tests/docs/test_examples.py::test_page"
    groups = [group_of(page, ["GO"]), group_of(page, ["HELM"]), group_of("tests/e2e/test_a.py::test_a", ["HELM"])]
    assert groups == ["toolchains", "pages", None]


@pytest.mark.slow
def test_the_changes_are_those_of_the_last_push(tmp_path: Path, monkeypatch: pytest.MonkeyPatch):
    def commit(directory: Path, name: str, hour: int) -> None:
        (directory / name).touch()
        script = "git add . && git -c user.name=a -c user.email=a@example.com -c commit.gpgSign=false commit -qm a"
        date = {"GIT_COMMITTER_DATE": f"2020-01-01T{hour:02}:00:00Z"}
        subprocess.run(["sh", "-ec", f"git init -q && {script}"], cwd=directory, env=os.environ | date, check=True)

    monkeypatch.delenv("CI_BASE", raising=False)
    origin, clone = tmp_path / "origin", tmp_path / "clone"
    origin.mkdir()
    for name, hour in (("old", 1), ("first", 10), ("last one", 12)):
        commit(origin, name, hour)
    subprocess.run(["git", "clone", "-q", origin, clone], check=True)
    assert ci_plan.changed_paths(clone) == ["first", "last one"]
    commit(clone, "local", 13)
    (clone / "old").write_text("edited")
    assert ci_plan.changed_paths(clone) == ["local", "old"]
    monkeypatch.setenv("CI_BASE", "HEAD~2")
    assert ci_plan.changed_paths(clone) == ["last one", "local", "old"]
