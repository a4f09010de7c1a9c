"""Reading git revisions."""

import os
import subprocess
import sys
from pathlib import Path

import pytest

from crdkit.checkers.manifests.find import git
from crdkit.checkers.manifests.parse import documents
from crdkit.checkers.manifests.parse.documents import NoInput
from tests.support.checkers.repository import commit, config_map, needs_links, write
from tests.support.cli.commands import crdkit

pytestmark = pytest.mark.slow


@pytest.fixture(autouse=True)
def repository(project: None) -> None:
    write(
        {
            "app/a.yaml": "a: 1\n",
            "app/b/b.yaml": "b: 2",
            "app2/c.yaml": "",
            "chart/Chart.yaml": "",
            "k/Kustomization": "",
        }
    )
    commit()


def exported(source: str, directory: Path) -> set[str]:
    directory.mkdir()
    git.export([source], directory)
    return {file.relative_to(directory).as_posix() for file in directory.rglob("*") if file.is_file()}


def run_git(*arguments: str, text: str = "") -> str:
    return subprocess.run(["git", *arguments], input=text, text=True, capture_output=True, check=True).stdout.strip()


@pytest.mark.parametrize(
    ("source", "expected"),
    [
        ("old:app", True),
        ("gone:", True),
        ("app", False),
        ("a:b", False),
        ("./x:y", False),
        ("/x:y", False),
        ("../x:y", False),
        ("cluster:a", False),
        ("https://a", False),
    ],
)
def test_is_revision_path(source: str, *, expected: bool) -> None:
    write({"a:b": ""})
    assert git.is_revision_path(source) == expected


@pytest.mark.parametrize("source", ["old:app", "-", "app", "*.yaml", "cluster:"])
def test_other_sources_are_not_expanded(source: str) -> None:
    assert git.with_paths(source, ["app2"]) == [source]


def test_revision_takes_each_path() -> None:
    assert git.with_paths("old", ["app", str(Path("app2").absolute())]) == ["old:./app", "old:./app2"]
    with pytest.raises(NoInput, match="needs a path, but gone is not one"):
        git.with_paths("old", ["app", "gone"])
    with pytest.raises(NoInput, match="fetch it first"):
        git.with_paths("new", ["app"])


def test_revision_cannot_be_an_option() -> None:
    with pytest.raises(NoInput, match="does not exist as a path or as a git revision"):
        git.with_paths("--all", ["app"])


def test_only_the_path_is_copied_unless_it_may_refer_to_other_files(tmp_path: Path) -> None:
    assert exported("old:app", tmp_path / "1") == {"app/a.yaml", "app/b/b.yaml"}
    assert [(tmp_path / "1/app" / name).read_text() for name in ("a.yaml", "b/b.yaml")] == ["a: 1\n", "b: 2"]
    assert len(exported("old:chart", tmp_path / "2")) == len(exported("old:k", tmp_path / "3")) == 5


@needs_links
def test_link_is_copied_as_a_link_with_its_target(tmp_path: Path) -> None:
    Path("app2/link.yaml").symlink_to("../app/a.yaml")
    commit()
    exported("old:app2", tmp_path / "copy")
    assert ((link := tmp_path / "copy/app2/link.yaml").is_symlink(), link.read_text()) == (True, "a: 1\n")


@pytest.mark.parametrize(("path", "expected"), [("app2", "app2"), ("./b", "app/b"), (".", "app"), ("../app2/", "app2")])
def test_path_is_relative_to_the_root_unless_it_starts_with_a_dot(
    path: str, expected: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.chdir("app")
    (copy := tmp_path / "copy").mkdir()
    assert git.export([f"old:{path}"], copy) == ({f"old:{path}": copy / expected}, copy / "app", {}, {})
    assert (copy / ".git").exists()


def test_forged_tree_cannot_write_outside_the_copy(tmp_path: Path) -> None:
    blob = run_git("rev-parse", "old:app/a.yaml")
    inner = run_git("mktree", text=f"100644 blob {blob}\tescaped.yaml\n")
    outer = run_git("mktree", text=f"040000 tree {inner}\t..\n")
    with pytest.raises(NoInput, match="leads out of the checkout"):
        exported(f"{outer}:.", tmp_path / "copy")
    assert not (tmp_path / "escaped.yaml").exists()


def test_large_file_is_left_out_unless_it_is_a_manifest(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    write({"app/large.png": "a" * 9})
    commit()
    monkeypatch.setattr(documents, "MAX_BYTES", 5)
    assert exported("old:app", tmp_path / "1") == {"app/a.yaml", "app/b/b.yaml"}
    monkeypatch.setattr(documents, "MAX_BYTES", 4)
    with pytest.raises(NoInput, match=r"cannot read app/a\.yaml in old:app"):
        exported("old:app", tmp_path / "2")


def test_missing_git_is_reported(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("PATH", "")
    with pytest.raises(NoInput, match="git cannot be run"):
        git.export(["old:app"], tmp_path)


@pytest.mark.skipif(sys.platform == "win32" or os.getuid() != 0, reason="needs root, to give the checkout away")
def test_the_advice_of_git_about_another_owner_is_shown_and_works(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("GIT_CONFIG_GLOBAL", str(tmp_path / "gitconfig"))
    os.chown(".", 65534, 65534)
    with pytest.raises(NoInput, match=r"git cannot look it up: fatal: detected dubious ownership .* safe\.directory"):
        git.with_paths("old", ["app"])
    run_git("config", "--global", "--add", "safe.directory", str(Path.cwd()))
    assert git.with_paths("old", ["app"]) == ["old:./app"]


def test_the_reason_of_git_is_shown_without_advice_to_fetch() -> None:
    write({".git/config": "!", "ok/a.yaml": config_map("a"), "ok/.hidden/a.yaml": config_map("b")})
    with pytest.raises(NoInput) as raised:
        git.with_paths("old", ["app"])
    reason = "fatal: bad config line 1 in file .git/config"
    assert str(raised.value) == f"old does not exist as a path, and git cannot look it up: {reason}"
    result = crdkit("validate", "ok", "--against", "ok")
    assert result.exit_code == 0
    assert f"The ignored files of {Path.cwd()} are unknown: {reason}" in result.stderr


def test_a_branch_that_only_the_remote_has_is_suggested() -> None:
    run_git("update-ref", "refs/remotes/origin/trunk", "old")
    with pytest.raises(NoInput, match=r"; did you mean origin/trunk\?$"):
        git.with_paths("trunk", ["app"])


def test_only_a_shallow_clone_is_advised_to_fetch_more_history() -> None:
    run_git("branch", "trunk")
    run_git("checkout", "--orphan", "unrelated")
    write({"b.yaml": ""})
    commit()
    warning = "no merge base, so the branch's latest commit is used"
    assert git.merge_base_warning("trunk...") == warning
    write({".git/shallow": run_git("rev-parse", "HEAD") + "\n"})
    assert git.merge_base_warning("trunk...") == f"{warning}; fetch more history"
