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
    assert [path for group in GROUPS for path in group.paths if not any(ROOT.glob(f"{path}*"))] == []
    tests = [test.partition("::") for group in GROUPS for test in group.tests.split()]
    assert [(file, name) for file, _, name in tests if f"def {name}" not in (ROOT / file).read_text()] == []
    assert {name for group in GROUPS for name in group.needs.split()} <= Requirement.__members__.keys()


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
def test_the_changes_are_those_of_the_last_push(tmp_path: Path):
    def commit(directory: Path, name: str, hour: int) -> None:
        (directory / name).touch()
        script = "git add . && git -c user.name=a -c user.email=a@example.com -c commit.gpgSign=false commit -qm a"
        date = {"GIT_COMMITTER_DATE": f"2020-01-01T{hour:02}:00:00Z"}
        subprocess.run(["sh", "-ec", f"git init -q && {script}"], cwd=directory, env=os.environ | date, check=True)

    origin, clone = tmp_path / "origin", tmp_path / "clone"
    origin.mkdir()
    for name, hour in (("old", 1), ("first", 14), ("last one", 20)):
        commit(origin, name, hour)
    subprocess.run(["git", "clone", "-q", origin, clone], check=True)
    assert ci_plan.changed_paths(clone, "unknown") == ["first", "last one"]
    commit(clone, "local", 21)
    (clone / "old").write_text("edited")
    assert ci_plan.changed_paths(clone, None) == ["local", "old"]
    passed = subprocess.check_output(["git", "rev-parse", "HEAD~2"], cwd=clone, text=True).strip()
    assert ci_plan.changed_paths(clone, passed) == ["last one", "local", "old"]
