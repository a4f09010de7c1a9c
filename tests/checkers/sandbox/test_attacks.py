"""Tests the attacks of a hostile repository through Helm and kustomize. The file ``../token`` is the secret."""

import json
import shutil
import sys
from pathlib import Path
from typing import Any

import pytest

from crdkit.checkers.manifests.render.kustomize import helm_charts, sources, workspace
from crdkit.checkers.manifests.render.programs import Workspace
from tests.support.checkers.charts import Repository, block, chart
from tests.support.checkers.repository import commit, config_map, flux, needs_links, obj, write
from tests.support.checkers.sandbox import needs_sandbox
from tests.support.cli.commands import crdkit
from tests.support.programs import needs_helm, needs_kustomize

pytestmark = [needs_kustomize, needs_links]
ADVICE = "use --sandbox=off"
SERVICE = obj("Service", "a", spec={"type": "ClusterIP", "ports": [{"port": 80}]})
PRINTS_FILE = block(SERVICE).replace("ClusterIP", "{{ .Files.Get `link` }}")


def validate(*arguments: str) -> tuple[int, str]:
    result = crdkit("validate", ".", "--verbose", *arguments)
    return result.exit_code, result.output


def read_through_generator(path: str) -> None:
    """Write a Flux Kustomization whose error would quote a file."""
    generator = {"name": "g", "files": [f"k={path}"], "options": {"disableNameSuffixHash": True}}
    replacement = {
        "source": {"kind": "ConfigMap", "fieldPath": "data.k"},
        "targets": [{"select": {"kind": "Service"}, "fieldPaths": ["spec.type"]}],
    }
    content = {"resources": ["a.yaml"], "configMapGenerator": [generator], "replacements": [replacement]}
    write({"k/kustomization.yaml": content, "k/a.yaml": SERVICE, "flux.yaml": flux("k")})


def disguised(path: Path) -> str:
    return f"x\n{'/..' * 30}{path}"


def inflate_linked_chart(target: Path, **settings: Any) -> None:
    """Write a kustomization with an inline generator whose hidden chart has a link to a file."""
    generator = obj("HelmChartInflationGenerator", "g", "builtin") | {"name": "c", "chartHome": ".hidden"} | settings
    content = {"helmCharts": [{"name": "c", "releaseName": "web"}], "generators": [json.dumps(generator)]}
    write({"kustomization.yaml": content} | chart("charts/c") | chart(".hidden/c", PRINTS_FILE))
    Path(".hidden/c/link").symlink_to(target)
    Path(".hidden/out").symlink_to(target.parent)


def fetch_through_generator(url: str) -> None:
    generator = obj("ConfigMapGenerator", "a", "builtin") | {"envs": [url]}
    write({"kustomization.yaml": {"generators": ["g"]}, "g/kustomization.yaml": {"resources": ["a.yaml"]}})
    write({"g/a.yaml": generator})


@pytest.mark.usefixtures("each_helm")
@pytest.mark.parametrize("arguments", [["validate", "."], ["validate", ".", "--allow-remote"], ["lint", "."]])
def test_a_template_cannot_print_a_variable(arguments: list[str], monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("MY_TOKEN", "s3cret")
    entry = {"name": "c", "nameTemplate": 'A_{{ env "MY_TOKEN" }}_Z'}
    write({"kustomization.yaml": {"helmCharts": [entry]}} | chart("charts/c"))
    output = crdkit(*arguments).output
    assert "A__Z" in output
    assert "s3cret" not in output
    assert not any(b"s3cret" in entry.read_bytes() for entry in Path("../cache").glob("*/results/*"))


@pytest.mark.parametrize("is_repository", [True, False])
@pytest.mark.parametrize("name", ["../token", ".git/config"])
def test_a_path_with_a_line_break_cannot_print_a_file(name: str, *, is_repository: bool) -> None:
    read_through_generator(disguised(Path(name).resolve()))
    if is_repository:
        commit()
    if is_repository or name != ".git/config":
        Path(name).write_text("# s3cret")
    status, output = validate()
    assert (status, "s3cret" in output) == (1, False)
    assert "k/kustomization.yaml:1: error" in output


def test_a_file_outside_a_directory_without_git_is_not_read() -> None:
    read_through_generator("../../token")
    status, output = validate()
    assert (status, "s3cret" in output, "outside the working directory" in output) == (1, False, True)


@pytest.mark.usefixtures("each_helm")
def test_a_chart_of_a_generator_cannot_follow_a_link(tmp_path: Path) -> None:
    inflate_linked_chart(tmp_path / "token", releaseName="b")
    status, output = validate()
    assert (status, "s3cret" in output) == (1, False)
    assert "kustomization.yaml:1: error: .hidden/c/link leads out of the checkout" in output


@pytest.mark.usefixtures("each_helm")
def test_a_download_of_a_generator_cannot_write_through_a_link(tmp_path: Path, repository: Repository) -> None:
    inflate_linked_chart(tmp_path / "token", repo=f"http://{repository.address}", chartHome=".hidden/out")
    validate()
    assert repository.requests == []
    validate("--allow-remote")
    assert not (tmp_path / "c").exists()


def deepest_directory() -> Path:
    """Create a directory in which Python cannot read a link, although the kernel follows it behind a short one."""
    remaining = 4090 - len(f"{Path.cwd()}/.hidden/")
    deep = Path(".hidden", *["a" * 199] * (remaining // 200), "b" * (remaining % 200))
    deep.mkdir(parents=True)
    return deep


@pytest.mark.skipif(sys.platform != "linux", reason="depends on the longest path of the system")
def test_a_baseline_is_not_written_through_a_link_that_is_too_deep_to_resolve(tmp_path: Path) -> None:
    deep = deepest_directory()
    levels = len(deep.parts) + 1
    target = Path(".other", *["d"] * levels).absolute()
    target.mkdir(parents=True)
    (deep / "a-link-to-other").symlink_to(target)
    Path(".short").symlink_to(deep)
    Path(".other/baseline.json").symlink_to(tmp_path / "token")
    # Python takes this for a link to itself, and the kernel ends in .other.
    Path("baseline.json").symlink_to("/proc/self/cwd/.short/a-link-to-other/" + "../" * levels + "baseline.json")
    write({"a.yaml": SERVICE})
    result = crdkit("validate", "a.yaml", "--write-baseline=baseline.json")
    assert (result.exit_code, "leads out of the checkout" in result.output) == (2, True)
    assert (tmp_path / "token").read_text() == "s3cret"


@pytest.mark.skipif(sys.platform != "linux", reason="depends on the longest path of the system")
@pytest.mark.parametrize("how", ["file", "directory"])
def test_a_link_that_is_too_deep_to_resolve_is_not_followed(how: str, tmp_path: Path) -> None:
    deep = deepest_directory()
    (deep / "a-link-to-outside").symlink_to(tmp_path)
    write(
        chart(
            template="{{ range .Files.Glob `**` }}{{ if eq (toString .) `s3cret` }}{{ fail `s3cret` }}{{ end }}{{ end }}"
        )
    )
    Path(".short").symlink_to(deep)
    Path("c/link").symlink_to("../.short" if how == "directory" else "../.short/a-link-to-outside/token")
    status, output = validate()
    assert (status != 0, "s3cret" in output) == (True, False)
    assert "leads out of the checkout" in output or "File name too long" in output


@needs_helm
@pytest.mark.parametrize("is_repository", [True, False])
@pytest.mark.parametrize("arguments", ["validate {link}", "lint {link}/c", "test ."])
def test_a_checkout_behind_a_link_has_the_same_limits(arguments: str, tmp_path: Path, *, is_repository: bool) -> None:
    link = tmp_path / "workspace"
    link.symlink_to("project")
    write(chart(template="{{ fail (.Files.Get `link`) }}"))
    write({"a.test.yaml": {"crd": f"{link}/c", "cases": [{"name": "a", "object": {}}]}})
    Path("c/link").symlink_to(tmp_path / "token")
    if is_repository:
        commit()
    output = crdkit(*arguments.format(link=link).split()).output
    assert ("s3cret" in output, "leads out of the checkout" in output) == (False, True)


@needs_helm
def test_a_pattern_of_value_files_does_not_follow_a_link() -> None:
    write(chart(template="{{ fail (toJson .Values) }}") | {"../outside/a.yaml": "password: s3cret"})
    Path("envs").symlink_to("../outside")
    status, output = validate("--helm-values", "envs/*.yaml")
    assert (status, "s3cret" in output, "leads out of the checkout" in output) == (2, False, True)


def test_a_pattern_of_directories_does_not_follow_a_link() -> None:
    write({"../outside/app/s3cret.txt": "", "envs/a/app/a.yaml": config_map("a")})
    Path("envs/b").symlink_to("../../outside")
    output = crdkit("validate", "envs/*/app", "--verbose").output
    assert ("s3cret" in output, "leads out of the checkout" in output) == (False, True)


@needs_helm
def test_a_chart_cannot_read_a_nested_git_directory() -> None:
    write(
        chart(template='{{ fail (printf "<%s>" (.Files.Get "a\\nb/.git/config")) }}') | {"tools/.git/config": "s3cret"}
    )
    Path("c/a\nb").symlink_to("../tools")
    assert "<>" in validate()[1]


def test_links_cannot_multiply_a_file_without_bound(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(workspace, "_MAX_BYTES", 2500)
    write({"kustomization.yaml": {"configMapGenerator": [{"name": "a", "files": [*"abc"]}]}, "a": "a" * 1000})
    Path("b").symlink_to("a")
    Path("c").symlink_to("a")
    assert "larger than 2500 bytes" in validate()[1]


def test_a_directory_of_generators_cannot_use_the_network(repository: Repository) -> None:
    fetch_through_generator(f"http://{repository.address}/x")
    _, output = validate()
    assert (repository.requests, "use --allow-remote" in output) == ([], True)


def test_the_workspace_has_only_regular_files(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    seen: dict[str, bool] = {}
    original = Workspace.write

    def recording(self: Workspace, directory: Path) -> None:
        original(self, directory)
        seen.update({path.name: path.is_symlink() for path in directory.rglob("*")})

    monkeypatch.setattr(Workspace, "write", recording)
    write({"kustomization.yaml": {"generators": ["g"], "resources": ["inside.yaml"]}, "real.yaml": config_map("b")})
    write({"g/kustomization.yaml": {"resources": ["a.yaml"]}, "g/a.yaml": obj("ConfigMapGenerator", "a", "builtin")})
    Path("inside.yaml").symlink_to("real.yaml")
    Path("outside").symlink_to(tmp_path / "token")
    commit()
    assert validate()[0] == 0
    assert (seen["inside.yaml"], any(seen.values()), "outside" in seen, ".git" in seen) == (False,) * 4


@needs_sandbox
class TestKernelAlone:
    """Each test turns crdkit's own checks off, and shows that the attack succeeds without the sandbox."""

    @pytest.fixture(autouse=True)
    def without_checks(self, monkeypatch: pytest.MonkeyPatch) -> None:
        original = Workspace.write

        def write_with_links(self: Workspace, directory: Path) -> None:
            shutil.copytree(Path(), directory / workspace.ROOT, symlinks=True)
            original(self, directory)

        monkeypatch.setattr(Workspace, "write", write_with_links)
        monkeypatch.setattr(sources, "_references", lambda _: [])
        monkeypatch.setattr(workspace.Layout, "_plugins", lambda *_: None)
        script = '#!/bin/sh\n[ "$1" = version ] && echo v3.17.0 || exec {helm} "$@"\n'
        monkeypatch.setattr(helm_charts, "_SCRIPT", script)

    @pytest.mark.parametrize("flags", [[], ["--allow-remote"]])
    def test_stops_a_read(self, tmp_path: Path, flags: list[str]) -> None:
        read_through_generator(disguised(tmp_path / "token"))
        status, output = validate(*flags)
        assert (status, "s3cret" in output, ADVICE in output) == (1, False, True)
        assert "k/kustomization.yaml:1: error" in output
        assert "s3cret" in validate("--sandbox=off")[1]

    @pytest.mark.usefixtures("each_helm")
    def test_stops_a_read_through_a_link(self, tmp_path: Path) -> None:
        inflate_linked_chart(tmp_path / "token", releaseName="b")
        status, output = validate()
        assert (status, "s3cret" in output, ADVICE in output) == (1, False, True)
        assert "s3cret" in validate("--sandbox=off")[1]

    @pytest.mark.usefixtures("each_helm")
    def test_stops_a_write_through_a_link(self, tmp_path: Path, repository: Repository) -> None:
        inflate_linked_chart(tmp_path / "token", repo=f"http://{repository.address}", chartHome=".hidden/out")
        status, output = validate()
        assert (status, ADVICE in output, (tmp_path / "c").exists()) == (1, True, False)
        validate("--sandbox=off")
        assert (tmp_path / "c/Chart.yaml").exists()

    @pytest.mark.parametrize("flags", [[], ["--allow-remote"]])
    def test_stops_a_request_to_loopback(self, repository: Repository, flags: list[str]) -> None:
        fetch_through_generator(f"http://{repository.address}/x")
        status, output = validate(*flags)
        assert (status, ADVICE in output, repository.requests) == (1, True, [])
        validate("--sandbox=off")
        assert "/x" in repository.requests
