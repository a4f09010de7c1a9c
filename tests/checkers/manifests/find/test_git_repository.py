"""Git uses nothing that was committed as files."""

import shutil
import subprocess
from pathlib import Path

import pytest

from crdkit.checkers.manifests.find.git import export
from crdkit.checkers.manifests.find.git_repository import GitRepository
from tests.support.checkers.repository import commit, config_map, git, needs_links, write
from tests.support.cli.commands import crdkit

pytestmark = [pytest.mark.slow, needs_links]


def output_of(*arguments: str, text: str = "") -> str:
    return subprocess.run(["git", *arguments], input=text, capture_output=True, text=True, check=True).stdout.strip()


def hostile_config(canary: Path) -> str:
    """Return a configuration that runs a command to fetch a missing object, or to list files."""
    return (
        f'[core]\nrepositoryformatversion = 0\nfsmonitor = "touch {canary}; false"\n'
        f'[remote "origin"]\nurl = .\npromisor = true\nuploadpack = "touch {canary}; false"\n'
    )


def bare_repository(directory: str, canary: Path) -> dict[str, object]:
    return {
        f"{directory}/HEAD": "ref: refs/heads/main\n",
        f"{directory}/objects/keep": "",
        f"{directory}/refs/tags/old": "1" * 40 + "\n",
        f"{directory}/config": hostile_config(canary),
    }


@pytest.mark.parametrize("arguments", [["validate", ".", "--against", "old"], ["validate", "old:."]])
@pytest.mark.parametrize("is_in_repository", [True, False])
def test_a_committed_bare_repository_is_not_used(
    arguments: list[str], tmp_path: Path, monkeypatch: pytest.MonkeyPatch, *, is_in_repository: bool
) -> None:
    write(bare_repository("deploy", tmp_path / "ran") | {"deploy/a.yaml": config_map("a")})
    if is_in_repository:
        commit()
    monkeypatch.chdir("deploy")
    result = crdkit(*arguments)
    assert not (tmp_path / "ran").exists()
    assert result.exit_code == (0 if is_in_repository else 2)


def test_a_forged_git_directory_is_not_copied(tmp_path: Path) -> None:
    write(
        bare_repository("forged", tmp_path / "ran")
        | {"kustomization.yaml": {"resources": ["a.yaml"]}, "a.yaml": config_map("a")}
    )
    commit()
    entries = output_of("ls-tree", "old").replace("\tforged", "\t.git")
    tree = output_of("mktree", text=f"{entries}\n")
    (tmp_path / "copy").mkdir()
    export([f"{tree}:."], tmp_path / "copy")
    assert list((tmp_path / "copy/.git").iterdir()) == []


def partial_clone() -> None:
    """Replace the working directory's repository with a clone that lacks the files of the revision ``old``."""
    write({"a.yaml": config_map("a")})
    commit()
    write({"a.yaml": config_map("b")})
    git("-c user.name=a -c user.email=a@example.com commit -qam b", "config uploadpack.allowFilter true")
    shutil.move(".git", "../origin.git")
    Path("a.yaml").unlink()
    git(f"clone -q --filter=blob:none file://{Path('../origin.git').resolve()} .")


def test_a_partial_clone_fetches_what_it_lacks(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.delenv("GIT_NO_LAZY_FETCH", raising=False)
    partial_clone()
    assert crdkit("validate", "old:.").exit_code == 0


@pytest.mark.parametrize("how", ["include", "link", "home"])
def test_a_committed_configuration_runs_nothing(how: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    partial_clone()
    write({".gitconfig": hostile_config(tmp_path / "ran").replace("url = .\n", "")})
    if how == "link":
        Path(".gitconfig").rename("../outside")
        Path(".gitconfig").symlink_to("../outside")
    if how != "home":
        git("config include.path ../.gitconfig")
    else:
        monkeypatch.setenv("HOME", str(Path.cwd()))
    result = crdkit("validate", "old:.")
    assert not (tmp_path / "ran").exists()
    assert result.exit_code == (0 if how == "home" else 2)


def test_a_relative_home_does_not_select_the_configuration_of_the_checkout(monkeypatch: pytest.MonkeyPatch) -> None:
    write({".gitconfig": "[committed]\nkey = value\n"})
    commit()
    monkeypatch.setenv("HOME", ".")
    monkeypatch.delenv("GIT_CONFIG_GLOBAL", raising=False)
    assert b"committed.key" not in GitRepository(Path.cwd()).run("config", "--list")


def test_a_directory_cannot_take_the_place_of_the_merge_base() -> None:
    write({"d/a.yaml": config_map("a")})
    commit()
    git("branch base", "switch -q --orphan other")
    write({"d/a.yaml": config_map("a"), "base...:./d/a.yaml": config_map("a")})
    commit()
    result = crdkit("validate", "d", "--against", "base")
    assert (result.exit_code, "both a path and a git revision" in result.stderr) == (2, True)


def test_a_helper_of_git_starts_outside_the_checkout(tmp_path: Path) -> None:
    partial_clone()
    output_of("config", "remote.origin.uploadpack", f"pwd > {tmp_path}/directory; git upload-pack")
    assert crdkit("validate", "old:.").exit_code == 0
    assert (tmp_path / "directory").read_text() == "/\n"
