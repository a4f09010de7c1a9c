"""Charts and dependencies from the checkout and from repositories."""

import json
import shutil
import sys
import tarfile
import zlib
from pathlib import Path

import pytest

from tests.support.checkers.charts import SERVICE, Repository, chart
from tests.support.checkers.repository import commit, config_map, deployed, outcome, write
from tests.support.programs import needs_helm

pytestmark = needs_helm


def umbrella(repository: str, version: str = "1.0.0", directory: str = "top", name: str = "c") -> None:
    write(chart(directory, "", dependencies=[{"name": name, "version": version, "repository": repository}]))
    write({f"{directory}/values.yaml": {name: {"port": 81}}})


def ports(**options: object) -> list[int]:
    return [service["spec"]["ports"][0]["port"] for service in deployed("Service", "top", **options)]


@pytest.mark.parametrize("url", ["http://{}", "oci://{}/charts"])
def test_a_dependency_is_fetched_only_if_allowed(repository: Repository, url: str) -> None:
    umbrella(url.format(repository.address))
    before = set(Path().rglob("*"))
    assert outcome().startswith("not downloaded: the dependency")
    assert not repository.requests
    assert ports(allow_remote=True) == [81]
    assert set(Path().rglob("*")) == before


@pytest.mark.parametrize("url", ["http://{}", "oci://{}/charts"])
def test_a_version_that_is_pushed_again_is_fetched_again(repository: Repository, url: str) -> None:
    umbrella(url.format(repository.address))
    assert ports(allow_remote=True) == [81]
    repository.push(SERVICE.replace(".Values.port", "82"))
    repository.requests.clear()
    assert (ports(allow_remote=True, is_base=True), repository.requests) == ([81], [])
    assert ports(allow_remote=True) == [82]


@pytest.mark.parametrize(("locked", "expected"), [([], "1.1.0"), ([{"name": "c", "version": "1.0.0"}], "1.0.0")])
def test_a_range_takes_the_locked_or_the_latest_version(repository: Repository, locked: object, expected: str) -> None:
    umbrella(f"http://{repository.address}", "1.x")
    write({"top/Chart.lock": {"dependencies": locked}})
    assert ports(allow_remote=True) == [81]
    assert repository.requests[-1] == f"/c-{expected}.tgz"


def test_a_missing_version_is_an_error_but_an_unreachable_repository_is_not(repository: Repository) -> None:
    umbrella(f"http://{repository.address}", "2.0.0")
    assert outcome(allow_remote=True).startswith("error: 'helm pull' failed")
    umbrella("http://127.0.0.1:1")
    assert outcome(allow_remote=True).startswith(
        "download failed: the dependency http://127.0.0.1:1/c: 'helm repo add' failed"
    )


def test_local_dependencies_are_resolved_at_any_depth() -> None:
    write(chart())
    umbrella("file://../c", directory="middle")
    umbrella("file://../middle", name="middle")
    assert ports() == [81]


def test_a_cycle_of_dependencies_is_an_error() -> None:
    umbrella("file://.", name="top")
    assert "form a cycle" in outcome()


def test_a_missing_library_is_not_an_error() -> None:
    umbrella("https://example.com")
    write({"top/templates/a.yaml": '{{ include "c.all" . }}'})
    assert outcome().startswith("not downloaded: the dependency https://example.com/c: 'helm template' failed")


def test_a_dependency_cannot_leave_the_checkout() -> None:
    write(chart("../c"))
    umbrella("file://../../c")
    assert (ports(), outcome()) == ([], "not in the input: the dependency c/Chart.yaml: rendered without it")


def test_a_chart_cannot_read_the_credentials_of_git() -> None:
    write(chart())
    commit()
    Path("c/config").symlink_to("../.git/config")
    assert "leads out of the checkout" in outcome()


@pytest.mark.parametrize(("directory", "path"), [(".", ".git/config"), ("c", "other/.git/config")])
def test_templates_cannot_read_the_credentials_of_git(directory: str, path: str) -> None:
    template = json.dumps(config_map("a", a=f"{{{{ .Files.Get `{path}` }}}}"))
    write(chart(directory, template, name="c") | {".git/config": "s3cret", "other/.git/config": "s3cret"})
    if directory == "c":
        Path("c/other").symlink_to("../other")
    assert deployed("ConfigMap")[0]["data"] == {"a": ""}


@pytest.mark.parametrize("links", [{"c/a": "."}, {"c/a": "../x", "x/a": "../y", "y/a": "../x"}])
def test_a_cycle_of_links_is_an_error(links: dict[str, str]) -> None:
    write(chart() | {"x/README": "", "y/README": ""})
    for link, target in links.items():
        Path(link).symlink_to(target)
    assert "a directory that the chart has already" in outcome("c")


def test_a_copy_has_what_a_package_would() -> None:
    write(chart() | {"c/.helmignore": "draft.yaml", "c/templates/draft.yaml": "{{"})
    Path("c/templates/a.yaml").rename("c/templates/requirements.yaml")
    umbrella("file://../c")
    assert ports() == [81]


@pytest.mark.parametrize("is_packaged", [False, True])
@pytest.mark.parametrize("form", ["file://{token}", "{token}", "x/..{token}", "http://{address}/index.yaml"])
def test_a_schema_reads_no_file_and_no_local_server(repository: Repository, form: str, *, is_packaged: bool) -> None:
    token = Path("../secret.json").resolve()
    token.write_text('{"required": ["s3cret"]}')
    write(chart() | {"c/values.schema.json": {"$ref": form.format(token=token, address=repository.address)}})
    if is_packaged:
        umbrella("")
        shutil.move(shutil.make_archive("top/charts/c", "gztar", base_dir="c"), "top/charts/c-1.0.0.tgz")
    assert "schema" in outcome("top" if is_packaged else "c").partition("/")[0]
    assert not repository.requests


def test_a_damaged_dependency_is_an_error() -> None:
    umbrella("")
    member, compressor = tarfile.TarInfo("c/values.schema.json"), zlib.compressobj(wbits=31)
    member.size = 300_000
    start = compressor.compress(member.tobuf() + b" " * 200_000) + compressor.flush(zlib.Z_FULL_FLUSH)
    Path("top/charts").mkdir()
    Path("top/charts/c-1.0.0.tgz").write_bytes(start + b"\xff" * 50)
    assert outcome("top").startswith("error: cannot unpack")


@pytest.mark.parametrize("is_in_index", [False, True])
def test_no_plugin_is_run(repository: Repository, monkeypatch: pytest.MonkeyPatch, *, is_in_index: bool) -> None:
    plugin = {"name": "s3", "version": "1.0.0", "downloaders": [{"command": "run", "protocols": ["s3"]}]}
    write({"../plugins/s3/plugin.yaml": plugin, "../plugins/s3/run": f"#!/bin/sh\ntouch {Path.cwd()}/ran\n"})
    Path("../plugins/s3/run").chmod(0o755)
    monkeypatch.setenv("HELM_PLUGINS", str(Path("../plugins").resolve()))
    entries = {"c": [{"apiVersion": "v2", "name": "c", "version": "1.0.0", "urls": ["s3://bucket/c.tgz"]}]}
    repository.content["/index.yaml"] = json.dumps({"apiVersion": "v1", "entries": entries}).encode()
    url = f"http://{repository.address}" if is_in_index else "s3://bucket"
    umbrella(url)
    assert outcome(allow_remote=True).startswith("download failed" if is_in_index else "not supported")
    assert not Path("ran").exists()


@pytest.mark.parametrize(("version", "directory"), [("1.1.0", "c"), ("1.0.0", "gone")])
def test_a_local_dependency_must_exist_in_its_version(version: str, directory: str) -> None:
    write(chart())
    umbrella(f"file://../{directory}", version)
    assert outcome("top").startswith("error: the dependency")


@pytest.mark.skipif(sys.platform != "linux", reason="needs a file name that is not UTF-8")
def test_a_file_can_have_any_name() -> None:
    write(chart() | {"c/\udcff": "a"})
    assert not outcome()


def test_the_name_of_a_repository_cannot_be_a_local_path(tmp_path: Path) -> None:
    write(chart(dependencies=[{"name": "d", "version": "1.0.0", "repository": f"@{tmp_path}"}]))
    assert outcome(allow_remote=True).startswith("not supported")
