"""A revision includes its submodules, and a hostile one can neither run a program nor read another repository."""

import shlex
import shutil
import subprocess
from contextlib import chdir
from pathlib import Path

import pytest

from crdkit.checkers.manifests.find import git as revisions
from crdkit.checkers.manifests.find import submodules
from crdkit.checkers.manifests.parse.documents import NoInput
from tests.support.checkers.crontabs import make_crd
from tests.support.checkers.repository import commit, config_map, git, load, names, needs_links, obj, unrendered, write
from tests.support.checkers.widgets import manifest
from tests.support.cli.commands import crdkit
from tests.support.programs import needs_kustomize

pytestmark = [pytest.mark.slow, needs_links]
SUBMODULE = "-c protocol.file.allow=always submodule -q"


def output_of(*arguments: str, text: str = "") -> str:
    return subprocess.run(["git", *arguments], input=text, capture_output=True, text=True, check=True).stdout.strip()


def repository(directory: str, files: dict[str, object]) -> str:
    """Commit files in another repository, and return the ID of the commit."""
    Path(directory).mkdir(parents=True, exist_ok=True)
    with chdir(directory):
        write(files)
        commit()
        return output_of("rev-parse", "HEAD")


def with_library(files: dict[str, object]) -> str:
    """Commit a project with the submodule ``lib``, and return the ID of the submodule's commit."""
    commit_id = repository("../lib", files)
    write({"app/own.yaml": config_map("own")})
    git("init -q", f"{SUBMODULE} add ../lib lib")
    commit()
    return commit_id


def forged(commit_id: str, *parts: str) -> str:
    """Return a ``REVISION:PATH`` that has nothing but a submodule at some path."""
    entry = f"160000 commit {commit_id}"
    for part in reversed(parts):
        tree = output_of("mktree", text=f"{entry}\t{part}\n")
        entry = f"040000 tree {tree}"
    return f"{tree}:."


def service(address: str) -> dict[str, object]:
    return obj("Service", "a", spec={"clusterIP": address, "ports": [{"port": 80}]})


@needs_kustomize
def test_a_base_in_a_submodule_is_compared_or_unchecked() -> None:
    with_library({"kustomization.yaml": {"resources": ["a.yaml"]}, "a.yaml": service("10.0.0.5")})
    write({"app/kustomization.yaml": {"resources": ["../lib", "own.yaml"]}})
    commit()
    write({"app/kustomization.yaml": {"resources": ["../lib", "own.yaml"], "patches": [{"path": "patch.yaml"}]}})
    write({"app/patch.yaml": service("10.0.0.6")})
    result = crdkit("validate", "app", "--against", "old")
    assert (result.exit_code, "may not change once set" in result.stdout) == (1, True)
    shutil.rmtree(".git/modules")
    assert crdkit("validate", "app", "--against", "old").exit_code == 0
    result = crdkit("validate", "app", "--against", "old", "--fail-on", "unchecked")
    assert (result.exit_code, "old:lib:1: error: lib: not checked: submodule not" in result.stdout) == (1, True)


def test_nested_submodules_are_read_at_the_recorded_commits() -> None:
    repository("../inner", {"a.yaml": config_map("inner")})
    with_library({"a.yaml": config_map("first")})
    git(f"-C lib {SUBMODULE} add ../inner inner")
    repository("lib", {"a.yaml": config_map("second")})
    commit()
    repository("lib/inner", {"a.yaml": config_map("later")})
    assert names("old~:.") == ["first", "own"]
    assert names("old:.") == ["inner", "own", "second"]
    assert names("old:lib/inner") == ["inner"]
    assert (revisions.exists("old:lib/inner/a.yaml"), revisions.exists("old~:lib/inner/a.yaml")) == (True, False)


def test_a_removed_submodule_is_read_also_in_a_worktree() -> None:
    with_library({"a.yaml": config_map("lib")})
    git("rm -q lib", "worktree add -q ../second")
    assert names("old:lib") == ["lib"]
    with chdir("../second"):
        assert names("old:lib") == ["lib"]


def test_a_submodule_with_its_own_git_directory_is_read() -> None:
    repository("lib", {"a.yaml": config_map("lib")})
    commit()
    assert names("old:.") == ["lib"]


def test_the_advice_for_a_missing_submodule_works() -> None:
    first = with_library({"a.yaml": config_map("first")})
    git("clone -q ../project ../clone")
    with chdir("../clone"):
        update = "run 'git submodule update --init --recursive'"
        assert unrendered(load("old:.")) == [f"submodule not available: the commit {first} is missing; {update}"]
        with pytest.raises(NoInput, match="cannot read old:lib without the submodule lib: the commit"):
            load("old:lib")
        git(f"{SUBMODULE} update --init --recursive")
        assert names("old:lib") == ["first"]
        second = repository("../lib", {"a.yaml": config_map("second")})
        with pytest.raises(NoInput, match=f"run 'git -C lib fetch origin {second}'") as raised:
            load(forged(second, "lib"))
        output_of(*shlex.split(str(raised.value).split("'")[1])[1:])
        assert names(forged(second, "lib")) == ["second"]


@needs_kustomize
def test_a_missing_submodule_that_is_not_needed_is_not_reported() -> None:
    with_library({"a.yaml": config_map("lib")})
    shutil.rmtree(".git/modules")
    assert unrendered(load("old:app")) == []
    shutil.rmtree("lib")
    write({"app/kustomization.yaml": {"resources": ["own.yaml"]}})
    Path("lib").mkdir()
    commit()
    assert unrendered(load("old:app")) == []


def test_diff_does_not_call_the_crd_of_a_missing_submodule_added() -> None:
    with_library({"crd.yaml": make_crd()})
    assert "1 CRD compared: no changes" in crdkit("diff", "old", ".").stdout
    shutil.rmtree(".git/modules")
    result = crdkit("diff", "old", "lib", "--fail-on", "unchecked")
    assert (result.exit_code, "review      CRD added, or not compared" in result.stdout) == (1, True)


def test_no_configuration_of_a_submodule_is_used_and_nothing_is_fetched(tmp_path: Path) -> None:
    with_library({"a.yaml": config_map("lib"), ".gitattributes": "* filter=a"})
    command = f"touch {tmp_path / 'ran'}; false"
    settings = {"core.fsmonitor": command, "filter.a.smudge": command, "remote.origin.uploadpack": command}
    write({".gitmodules": f'[submodule "lib"]\npath = lib\nurl = ext::{command}\nupdate = "!{command}"\n'})
    commit()
    for directory in (".", "lib"):
        for key, value in (settings | {"remote.origin.promisor": "true", "remote.origin.url": "../lib"}).items():
            output_of("-C", directory, "config", key, value)
    assert names("old:lib") == ["lib"]
    with pytest.raises(NoInput, match="is missing"):
        load(forged(repository("../lib", {"b.yaml": ""}), "lib"))
    assert not (tmp_path / "ran").exists()


def test_a_submodule_that_lacks_a_file_is_missing() -> None:
    repository("lib", {"a.yaml": config_map("lib")})
    commit()
    blob = output_of("-C", "lib", "rev-parse", "HEAD:a.yaml")
    Path("lib/.git/objects", blob[:2], blob[2:]).unlink()
    with pytest.raises(NoInput, match="some of its files are missing; check out that revision once"):
        load("old:lib")


@pytest.mark.parametrize(
    "how", ["name", "path", "git file", "bare", "link", "git link", "objects link", "pack link", "alternates", "colon"]
)
def test_a_submodule_cannot_be_another_repository(how: str, tmp_path: Path) -> None:
    secret = repository("../other", {"a.yaml": config_map("s3cret")})
    other = tmp_path / "other/.git"
    git("-C ../other repack -qad")
    write({".gitmodules": '[submodule "../../../other/.git"]\npath = lib\nurl = ../other\n'})
    commit()
    git("init -q --bare .git/modules/first")
    if how == "git file":
        write({"lib/.git": f"gitdir: {other}\n"})
    elif how == "bare":
        shutil.copytree(other, "lib")
    elif how == "link":
        Path("lib").symlink_to(other.parent)
    elif how == "git link":
        Path("lib").mkdir()
        Path("lib/.git").symlink_to(other)
    elif how in ("objects link", "pack link"):
        git("init -q lib")
        name = "objects" if how == "objects link" else "objects/pack"
        shutil.rmtree(f"lib/.git/{name}")
        Path("lib/.git", name).symlink_to(other / name)
    elif how == "alternates":
        git("init -q lib")
        write({"lib/.git/objects/info/alternates": str(other / "objects")})
    elif how == "colon":
        for name in (f"a:{other}", f'b":{other}/objects:"'):
            output_of("init", "-q", "--bare", f".git/modules/first/modules/{name}")
    with pytest.raises(NoInput, match=f"the commit {secret} is missing"):
        load(forged(secret, "..", "other") if how == "path" else forged(secret, "lib"))


def test_a_submodule_cannot_be_a_commit_of_the_checkout() -> None:
    with_library({"a.yaml": config_map("lib")})
    for path in ("lib", "."):
        with pytest.raises(NoInput, match="is missing"):
            load(forged(output_of("rev-parse", "HEAD"), path))


def test_a_submodule_cannot_write_outside_the_copy(tmp_path: Path) -> None:
    commit_id = with_library({"escaped.yaml": config_map("lib")})
    (tmp_path / "copy").mkdir()
    with pytest.raises(NoInput, match="leads out of the checkout"):
        revisions.export([forged(commit_id, "..")], tmp_path / "copy")
    assert not (tmp_path / "escaped.yaml").exists()


def test_a_link_in_a_submodule_cannot_leave_the_copy(tmp_path: Path) -> None:
    Path("../lib").mkdir()
    Path("../lib/a.yaml").symlink_to(tmp_path / "token")
    with_library({})
    with pytest.raises(NoInput, match="leads out of the checkout"):
        load("old:lib")


@pytest.mark.parametrize("limit", ["_MAX_SUBMODULES", "_MAX_FILES", "_MAX_PATH_BYTES"])
def test_submodules_that_multiply_are_bounded(limit: str, monkeypatch: pytest.MonkeyPatch) -> None:
    commit_id = with_library({"a.yaml": config_map("lib")})
    for _ in range(3):
        tree = output_of("-C", "lib", "mktree", text="".join(f"160000 commit {commit_id}\t{name}\n" for name in "ab"))
        commit_id = output_of("-C", "lib", "-c", "user.name=a", "-c", "user.email=a@a", "commit-tree", tree)
    assert names(forged(commit_id, "lib")) == ["lib"] * 8
    monkeypatch.setattr(submodules, limit, 7)
    with pytest.raises(NoInput, match="it has more than"):
        load(forged(commit_id, "lib"))


def follow_advice(text: str) -> None:
    output_of("-c", "protocol.file.allow=always", *shlex.split(text.split("'")[1])[1:])


def test_a_submodule_that_is_not_checked_out_is_unchecked() -> None:
    repository("../inner", {"a.yaml": config_map("inner")})
    with_library({"a.yaml": config_map("lib")})
    git(f"-C ../lib {SUBMODULE} add ../inner inner")
    repository("../lib", {})
    git("-C lib pull -q")
    commit()
    git("clone -q ../project ../clone")
    with chdir("../clone"):
        advice = "run 'git -C . submodule update --init --recursive --checkout -- lib', or use --exclude"
        assert unrendered(load()) == [f"submodule not available: it is not checked out; {advice}"]
        assert (unrendered(load("lib")), unrendered(load("app"))) == (unrendered(load()), [])
        for arguments in ([], ["--against", "old"]):
            command = ["validate", ".", "--fail-on", "unchecked", *arguments]
            assert crdkit(*command).exit_code == 1
            for pattern in ("lib", "lib/", "./lib", "lib/**"):
                assert crdkit(*command, "--exclude", pattern).exit_code == 0
        follow_advice(advice)
        assert (names(), unrendered(load())) == (["inner", "lib", "own"], [])
        git("-C lib submodule deinit -q inner")
        (entry,) = load().unrendered
        assert entry.file == "lib/inner"
        follow_advice(entry.cause.message)
        assert names() == ["inner", "lib", "own"]


def test_an_empty_directory_is_unchecked_if_git_cannot_list_the_submodules() -> None:
    with_library({"a.yaml": config_map("lib")})
    git("submodule deinit -q lib")
    Path(".git/index").write_text("damaged")
    assert unrendered(load()) == ["submodule not available: it is empty, and git cannot say whether it is a submodule"]


@pytest.mark.parametrize("command", ["checkout -q --detach", "checkout -qb other", "pack-refs --all"])
def test_a_stale_submodule_gets_a_notice(command: str) -> None:
    with_library({"a.yaml": config_map("first")})
    notices: set[str] = set()
    git(f"-C lib {command}")
    load(notices=notices)
    repository("lib", {"a.yaml": config_map("second")})
    git("-C lib pack-refs --all")
    load("app", notices=notices)
    assert notices == set()
    load("lib/a.yaml", notices=notices)
    load(notices=notices)
    (notice,) = notices
    assert notice.startswith("The submodule lib was read at another commit than the recorded one;")
    follow_advice(notice)
    assert names() == ["first", "own"]


def test_the_configuration_of_a_checked_out_submodule_is_not_read() -> None:
    with_library({"a.yaml": config_map("lib"), ".gitmodules": ""})
    repository("lib", {"b.yaml": ""})
    Path(".git/modules/lib/config").write_text("[malformed")
    notices: set[str] = set()
    assert unrendered(load(notices=notices)) == []
    assert [notice.partition(" at ")[0] for notice in notices] == ["The submodule lib was read"]


def test_diff_fails_if_a_missing_submodule_of_the_new_side_hides_a_crd() -> None:
    with_library({"crd.yaml": make_crd()})
    git("submodule deinit -q lib")
    write({"widgets.yaml": manifest()})
    git("add widgets.yaml", f"update-index --cacheinfo 160000,{'1' * 40},lib")
    for new in (".", f"{output_of('write-tree')}:."):
        result = crdkit("diff", "old:.", new)
        assert (result.exit_code, "or a submodule is missing: crontabs" in result.stderr) == (2, True)


def test_the_advice_for_a_partial_clone_works() -> None:
    with_library({"a.yaml": config_map("first")})
    repository("../lib", {"a.yaml": config_map("second")})
    git("-C lib pull -q", "config uploadpack.allowFilter true", "-C ../lib config uploadpack.allowFilter true")
    commit()
    flags = ("--filter=blob:none", "--also-filter-submodules", "--recurse-submodules")
    output_of("-c", "protocol.file.allow=always", "clone", *flags, Path.cwd().as_uri(), "../clone")
    with chdir("../clone"):
        first = output_of("rev-parse", "old~")
        with pytest.raises(NoInput, match="some of its files are missing; check out that revision once"):
            load(f"{first}:lib")
        with pytest.raises(NoInput, match="is missing; run 'git -C lib fetch origin"):
            load(forged("1" * 40, "lib"))
        git(f"checkout -q {first}", f"{SUBMODULE} update --init --recursive")
        assert names(f"{first}:lib") == ["first"]


def test_a_submodule_with_a_path_that_no_checkout_can_have_is_unchecked() -> None:
    commit_id = with_library({"a.yaml": config_map("lib")})
    assert len(load(forged("1" * len(commit_id), *["a" * 200] * 21), is_base=True).unrendered) == 1
