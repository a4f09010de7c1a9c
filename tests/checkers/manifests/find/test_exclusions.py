"""The patterns of --exclude."""

from pathlib import Path

import pytest

from crdkit.checkers.manifests.parse.documents import NoInput
from crdkit.testing import Server
from tests.support.checkers.repository import commit, config_map, load, names, skipped, write
from tests.support.cli.commands import crdkit


@pytest.mark.slow
@pytest.mark.parametrize(
    ("patterns", "is_excluded"),
    [
        *((it, True) for it in ("b", "b/", "./a/b/", "/a", "*.yaml", "**/a", "b/crd.yaml", "a/b/**/crd.yaml", "a/**")),
        *((it, True) for it in ("$PWD/a/b", "../project/a", "*.yaml !other.yaml")),
        *(
            (it, False)
            for it in ("crd", "*.json", "b/a", "./b", "/b", "crd.yaml/", "a/*.yaml", "project", "*.yaml !crd.yaml")
        ),
    ],
)
@pytest.mark.parametrize("path", [".", "$PWD", "old:.", "**/*.yaml"])
def test_patterns(path: str, patterns: str, *, is_excluded: bool) -> None:
    write({"a/b/crd.yaml": config_map("a")})
    if path == "old:.":
        commit()
    exclude = tuple(pattern.replace("$PWD", str(Path.cwd())) for pattern in patterns.split())
    path = path.replace("$PWD", str(Path.cwd()))
    is_outside_the_copy = path == "old:." and "../project" in patterns
    assert names(path, exclude=exclude, exclude_named=True) == (
        [] if is_excluded and not is_outside_the_copy else ["a"]
    )


@pytest.mark.parametrize("is_repository", [False, True])
@pytest.mark.parametrize("directory", ["test/repo", "test/repo/deploy", "."])
def test_directories_above_the_checkout_do_not_match(
    directory: str, monkeypatch: pytest.MonkeyPatch, *, is_repository: bool
) -> None:
    write({"test/repo/deploy/a.yaml": config_map("a"), "test/repo/deploy/test/b.yaml": config_map("b")})
    write({"test/repo/.git": ""} if is_repository else {})
    deploy = str(Path("test/repo/deploy").absolute())
    monkeypatch.chdir(directory if is_repository or directory != "." else "test/repo/deploy/test")
    assert names(deploy, exclude=("test",), exclude_named=True) == ["a"]


def test_pattern_with_a_trailing_slash_matches_only_directories() -> None:
    write({"a.yaml": config_map("a"), "all/b.yaml": config_map("b")})
    assert names(exclude=("a*/",)) == ["a"]


def test_pattern_may_be_a_path_from_above_the_checkout() -> None:
    write({"repo/.git": "", "repo/a/a.yaml": config_map("a"), "repo/b/b.yaml": config_map("b")})
    assert names("repo", exclude=("repo/b",)) == ["a"]


def test_directories_above_the_working_directory_do_not_match(monkeypatch: pytest.MonkeyPatch) -> None:
    write({".git": "", "test/e2e/a.yaml": config_map("a")})
    monkeypatch.chdir("test/e2e")
    assert names(exclude=("test",), exclude_named=True) == ["a"]


@pytest.mark.parametrize("path", ["tests/testdata/a.yaml", "tests/testdata", "tests/testdata/*.yaml"])
def test_configuration_file_does_not_exclude_what_is_named(path: str, apiserver: Server) -> None:
    write({".crdkit.yaml": "exclude: [testdata, tests/testdata/*, b.yaml]", "tests/testdata/a.yaml": config_map("a")})
    write({"tests/testdata/b.yaml": "kind: [", "deploy/testdata/c.yaml": "kind: ["})
    assert [it["metadata"]["name"] for it in apiserver.apply(path)] == ["a"]
    assert crdkit("validate", "deploy", path).exit_code == 0


def test_command_line_excludes_what_a_shell_pattern_names() -> None:
    write({"a.yaml": config_map("a"), "testdata/b.yaml": "kind: ["})
    assert crdkit("validate", "a.yaml", "testdata/b.yaml", "--exclude", "testdata").exit_code == 0


def test_base_beside_a_named_kustomization_is_not_excluded(monkeypatch: pytest.MonkeyPatch) -> None:
    write({"testdata/prod/kustomization.yaml": {"resources": ["../base"]}, "testdata/base/a.yaml": config_map("a")})
    write({"testdata/base/kustomization.yaml": {"resources": ["a.yaml"]}})
    monkeypatch.setenv("PATH", "")
    assert names("testdata/prod", exclude=("testdata", "base")) == ["a"]
    assert skipped(load("testdata/prod", exclude=("base",), exclude_named=True)) == {"testdata/base/a.yaml": "excluded"}


@pytest.mark.parametrize("pattern", ["a\\", "[z-a]"])
def test_malformed_pattern_is_rejected(pattern: str) -> None:
    with pytest.raises(NoInput, match="--exclude: "):
        load(exclude=(pattern,))
