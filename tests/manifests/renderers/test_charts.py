"""Charts and dependencies from the checkout and from repositories."""

from __future__ import annotations

import json
from pathlib import Path

import pytest

from tests.manifests.charts import Repository, chart, flux_source, helm_release
from tests.manifests.repository import commit, deployed, needs_helm, outcome, stream, write

pytestmark = needs_helm


def umbrella(repository: str, version: str = "1.0.0", directory: str = "top", name: str = "c") -> None:
    write(chart(directory, "", dependencies=[{"name": name, "version": version, "repository": repository}]))
    write({f"{directory}/values.yaml": {name: {"port": 81}}})


def ports(**options: object) -> list[int]:
    return [service["spec"]["ports"][0]["port"] for service in deployed("Service", "top", **options)]


@pytest.mark.parametrize("url", ["http://{}", "oci://{}/charts"])
def test_a_dependency_is_fetched_once_and_only_if_allowed(repository: Repository, url: str) -> None:
    umbrella(url.format(repository.address))
    before = set(Path().rglob("*"))
    assert outcome().startswith("chart needs --allow-remote")
    assert not repository.requests
    assert ports(allow_remote=True) == [81]
    repository.requests.clear()
    assert ports(allow_remote=True) == [81]
    assert (repository.requests, set(Path().rglob("*"))) == ([], before)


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
    assert outcome(allow_remote=True).startswith("chart not fetched")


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
    assert outcome() == "chart needs --allow-remote: https://example.com/c"


def test_a_dependency_cannot_leave_the_checkout() -> None:
    write(chart("../c"))
    umbrella("file://../../c")
    assert (ports(), outcome()) == ([], "chart not in the checkout: c")


def test_a_chart_cannot_read_the_credentials_of_git() -> None:
    write(chart())
    commit()
    Path("c/config").symlink_to("../.git/config")
    assert "leads out of the checkout" in outcome()


@pytest.mark.parametrize("is_in_index", [False, True])
def test_no_plugin_is_run(repository: Repository, monkeypatch: pytest.MonkeyPatch, *, is_in_index: bool) -> None:
    plugin = {"name": "s3", "version": "1.0.0", "downloaders": [{"command": "run", "protocols": ["s3"]}]}
    write({"../plugins/s3/plugin.yaml": plugin, "../plugins/s3/run": f"#!/bin/sh\ntouch {Path.cwd()}/ran\n"})
    Path("../plugins/s3/run").chmod(0o755)
    monkeypatch.setenv("HELM_PLUGINS", str(Path("../plugins").resolve()))
    entries = {"c": [{"apiVersion": "v2", "name": "c", "version": "1.0.0", "urls": ["s3://bucket/c.tgz"]}]}
    repository.content["/index.yaml"] = json.dumps({"apiVersion": "v1", "entries": entries}).encode()
    url = f"http://{repository.address}" if is_in_index else "s3://bucket"
    write({"a.yaml": stream(helm_release("c", "HelmRepository"), flux_source("HelmRepository", url))})
    assert outcome(allow_remote=True).startswith("chart not")
    assert not Path("ran").exists()
