"""Checks that the pages agree with the code and the example projects."""

import os
import re
import shutil
import subprocess
import sys
import tomllib
from pathlib import Path

import pytest

import crdkit.testing
from crdkit.apimachinery.meta.version import SUPPORTED
from crdkit.checkers.lint.linter import RULES
from crdkit.cli.main import COMMANDS, SUBCOMMANDS
from scripts.support import ROOT
from tests.support.pages import PAGES, code_blocks


def test_tutorial_shows_the_whole_kopf_example() -> None:
    # The first file of each name counts, because the recipes at the end are for another directory.
    files = {block.filename: block.source for block in reversed(code_blocks(ROOT / "docs/guides/pytest.md"))}
    paths = [path for path in (ROOT / "examples/kopf-operator").iterdir() if path.suffix in (".py", ".yaml", ".ini")]
    assert {path.name: files.get(path.name) for path in paths} == {path.name: path.read_text() for path in paths}


def test_quick_start_shows_the_test_of_the_shirt_operator() -> None:
    files = {block.filename: block.source for block in code_blocks(ROOT / "docs/quick-starts/operator.md")}
    for name in ("pytest.ini", "test_chart.py"):
        assert files[name] == (ROOT / "examples/shirt-operator" / name).read_text()


@pytest.mark.slow
def test_an_example_runs_in_a_clone_without_the_plugins_for_development(tmp_path: Path) -> None:
    shutil.copy(ROOT / "pyproject.toml", tmp_path)
    (tmp_path / "test_example.py").write_text("def test(): pass")
    command = [sys.executable, "-m", "pytest", "--disable-plugin-autoload", "test_example.py"]
    assert subprocess.call(command, cwd=tmp_path, env=os.environ | {"PYTEST_ADDOPTS": ""}) == 0


def test_every_lint_rule_is_documented() -> None:
    page = (ROOT / "docs/reference/lint.md").read_text()
    assert set(re.findall(r"`([a-z-]+)`(?=[^\n|]* \|)", page)) >= {rule.id for rule in RULES}


def test_the_reference_has_every_command() -> None:
    page = (ROOT / "docs/reference/cli.rst").read_text()
    names = [f"{name} {subcommand}".strip() for name in COMMANDS for subcommand in SUBCOMMANDS.get(name, [""])]
    assert re.findall(r":prog: crdkit (.*)", page) == names


def test_each_required_dependency_has_its_reason() -> None:
    required = tomllib.loads((ROOT / "pyproject.toml").read_text())["project"]["dependencies"]
    page = (ROOT / "docs/installation.md").read_text()
    listed = re.findall(r"(?m)^\| ([\w-]+) \| [\d.]+ \|", page)
    assert sorted(listed) == sorted(re.split("[>;]", requirement)[0] for requirement in required)


def test_readers_are_told_the_name_of_each_file() -> None:
    for page in PAGES:
        for block in code_blocks(ROOT / page):
            if block.filename:
                assert f"`{block.filename}`" in (ROOT / page).read_text(encoding="utf-8"), block.location


def test_every_block_of_the_quick_starts_runs() -> None:
    blocks = [block for page in ROOT.glob("docs/quick-starts/*.md") for block in code_blocks(page)]
    assert blocks
    assert [block.location for block in blocks if block.excluded] == []


def test_lazily_imported_names_are_visible_to_the_reference_generator() -> None:
    for module in (crdkit, crdkit.testing):
        assert set(module.__all__) <= set(dir(module))


def test_security_policy_names_only_tests_that_exist() -> None:
    named = set(re.findall(r"`(test_\w+)`", (ROOT / "SECURITY.md").read_text(encoding="utf-8")))
    sources = "".join(file.read_text(encoding="utf-8") for file in ROOT.glob("tests/**/test_*.py"))
    assert named
    assert named - set(re.findall(r"def (test_\w+)", sources)) == set()


def test_the_pages_for_developers_name_only_modules_that_exist() -> None:
    pages = [ROOT / "CONTRIBUTING.md", ROOT / "docs/architecture.md", *ROOT.glob("docs/de*/*.md")]
    pages.append(ROOT / "docs/design.md")
    named = {name for page in pages for name in re.findall(r"`([a-z_/]+\.py)`", page.read_text(encoding="utf-8"))}
    files = [path.as_posix() for tree in ("src", "scripts", "tests") for path in ROOT.glob(f"{tree}/**/*.py")]
    assert named
    assert [name for name in named if not any(file.endswith(f"/{name}") for file in files)] == []


def test_the_map_of_upstream_code_has_each_package_of_the_server() -> None:
    source = ROOT / "src/crdkit"
    page = (ROOT / "docs/development/releases.md").read_text()
    paths = set(re.findall(r"`((?:apimachinery|apiextensions|apiserver|cel|simulation)/[a-z_/.]+)`", page))
    assert [path for path in paths if not (source / path).exists()] == []
    layers = ("apimachinery", "apiextensions", "apiserver", "cel")
    packages = {f"{layer}/{file.parent.name}" for layer in layers for file in source.glob(f"{layer}/*/__init__.py")}
    assert packages - paths == set()


def test_the_newest_known_patch_releases_are_documented() -> None:
    page = (ROOT / "docs/reference/compatibility.md").read_text()
    rows = re.findall(r"(?m)^\| 1\.\d+(?: \(default\))? \| (1\.\d+\.\d+) \|", page)
    assert rows == [kube.release for kube in SUPPORTED]
