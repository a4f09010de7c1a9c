"""Renderings are reused only if all their inputs are the same."""

import errno
import os
import shutil
import sys
import time
from pathlib import Path
from typing import Any

import pytest
import yaml

from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.checkers.manifests import loading
from crdkit.checkers.manifests.options import ReadOptions
from crdkit.checkers.manifests.parse import documents
from crdkit.checkers.manifests.render import programs
from crdkit.checkers.manifests.render.cache import Cache, CacheEntry, Rendered
from crdkit.checkers.sandbox import processes
from crdkit.checkers.sandbox.processes import Command
from tests.support.checkers.charts import chart
from tests.support.checkers.crontabs import make_crd
from tests.support.checkers.repository import commit, config_map, deployed, errors, load, write
from tests.support.programs import needs_helm, needs_kustomize
from tests.support.requirements import Requirement

needs_root = Requirement.ROOT.skip_unless(sys.platform == "linux" and os.geteuid() == 0)
PARTS = (
    *(".Values.a", ".Values.b", ".Release.Name", '.Files.Get "file.txt"', 'include "helper" .', ".Chart.Version"),
    *(".Capabilities.KubeVersion.Minor", '.Capabilities.APIVersions.Has "example.com/v1"'),
)
TEMPLATE = "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: a}\ndata:\n  a: x" + "".join(
    f"{{{{ {part} }}}}" for part in PARTS
)
CHART = chart(template=TEMPLATE, dependencies=[{"name": "lib", "version": "1.0.0", "repository": "file://../lib"}])
CHART |= {"c/file.txt": "a", "c/extra.yaml": "c: d"}
CHART |= chart("lib", "", type="library") | {"lib/templates/_a.tpl": '{{ define "helper" }}a{{ end }}'}
READING = {"helm_values": ("extra.yaml",), "helm_option": ("--set-file=b=text",)}
KUSTOMIZATION = {
    "k/kustomization.yaml": {
        "resources": ["../base"],
        "components": ["../part"],
        "patches": [{"path": "patch.yaml"}],
        "configMapGenerator": [{"name": "b", "envs": [".env"]}],
    },
    "k/.env": "a=a",
    "k/patch.yaml": config_map("a", b="a"),
    "base/kustomization.yaml": {"resources": ["a.yaml"]},
    "base/a.yaml": config_map("a", a="a"),
    "part/kustomization.yaml": {
        "apiVersion": "kustomize.config.k8s.io/v1alpha1",
        "kind": "Component",
        "namespace": "a",
    },
}


def stored_or(entry: CacheEntry, result: Rendered) -> Rendered:
    return entry.read() or entry.write(result)


@pytest.fixture
def runs(monkeypatch: pytest.MonkeyPatch) -> list[str]:
    """Record each run of ``helm template`` and of kustomize."""
    commands = []
    run = programs.run

    def recording(name: str, command: Command) -> bytes:
        commands.append(name)
        return run(name, command)

    monkeypatch.setattr(programs, "run", recording)
    return commands


@needs_helm
@pytest.mark.parametrize(
    ("change", "options"),
    [
        ({"c/templates/a.yaml": TEMPLATE + "b"}, {}),
        ({"c/values.yaml": "a: b"}, {}),
        ({"c/file.txt": "b"}, {}),
        ({"c/.helmignore": "file.txt"}, {}),
        ({"c/Chart.yaml": CHART["c/Chart.yaml"] | {"version": "2.0.0"}}, {}),
        ({"lib/templates/_a.tpl": '{{ define "helper" }}b{{ end }}'}, {}),
        ({"c/extra.yaml": "a: b"}, {}),
        ({"crd.yaml": make_crd()}, {}),
        ({}, {"kube": KubeVersion.parse("1.33")}),
        ({"text": "b"}, {}),
        ({}, {"helm_option": (*READING["helm_option"], "--set=a=b")}),
    ],
)
def test_each_input_of_a_chart_counts(change: dict[str, Any], options: dict[str, Any]) -> None:
    write(CHART | {"text": "a"})
    before = deployed("ConfigMap", **READING)
    write(change)
    assert deployed("ConfigMap", **READING | options) not in (before, [])


@needs_kustomize
@pytest.mark.parametrize(
    "change",
    [
        {"k/.env": "a=b"},
        {"k/patch.yaml": config_map("a", b="b")},
        {"base/a.yaml": config_map("a", a="b")},
        {"base/kustomization.yaml": {"resources": ["a.yaml"], "nameSuffix": "b"}},
        {"part/kustomization.yaml": KUSTOMIZATION["part/kustomization.yaml"] | {"namespace": "b"}},
    ],
)
def test_each_input_of_a_kustomization_counts(change: dict[str, Any]) -> None:
    def result() -> list[object]:
        return [getattr(document, "value", "error") for _, document in load().inputs]

    write(KUSTOMIZATION)
    before = result()
    write(change)
    assert result() != before
    assert "error" not in before


@needs_helm
@needs_kustomize
def test_nothing_is_rendered_again_in_a_second_run_or_another_revision(runs: list[str]) -> None:
    write(KUSTOMIZATION | chart())
    commit()
    first = deployed()
    assert len(runs) == 2
    assert deployed() == deployed("Service", "old:.") == first
    assert len(runs) == 2


@needs_helm
def test_another_version_of_the_program_renders_again(runs: list[str], monkeypatch: pytest.MonkeyPatch) -> None:
    write(chart())
    load()
    wrapper = f'#!/bin/sh\n[ "$1" = version ] && echo v4.99.0 || exec {shutil.which("helm")} "$@"\n'
    write({"../bin/helm": wrapper})
    Path("../bin/helm").chmod(0o700)
    monkeypatch.setenv("PATH", str(Path("../bin").resolve()), prepend=os.pathsep)
    load()
    assert len(runs) == 2


@needs_helm
def test_the_file_of_a_flag_is_an_input() -> None:
    write(chart())
    for port in (81, 82):
        write({"../values.yaml": {"port": port}})
        assert deployed(helm_option=("--values=../values.yaml",))[0]["spec"]["ports"][0]["port"] == port


@needs_helm
def test_a_rendered_secret_is_cached_but_cannot_be_read_from_the_cache(runs: list[str]) -> None:
    template = "apiVersion: v1\nkind: Secret\nmetadata: {name: a}\nstringData: {a: '{{ repeat 2000 \"hunter2\" }}'}"
    write(chart(template=template))
    for _ in range(2):
        (secret,) = documents.objects(load().inputs)
        assert (secret.value["stringData"]["a"][:7], runs) == ("hunter2", ["helm template"])
    assert not any(b"hunter2" in path.read_bytes() for path in Cache().root.rglob("*") if path.is_file())


def test_the_name_of_an_entry_is_not_its_secret() -> None:
    entry = Cache().entry(b"key")
    entry.write(Rendered(b"a"))
    assert entry._replace(secret=bytes.fromhex(entry.path.name)).read() is None


@pytest.mark.parametrize("size", [0, 5, 20, -1])
def test_a_damaged_entry_is_replaced(size: int) -> None:
    cache = Cache()
    stored_or(cache.entry(b"key"), Rendered(b"first"))
    entry = cache.entry(b"key").path
    entry.write_bytes(entry.read_bytes()[:size])
    assert stored_or(cache.entry(b"key"), Rendered(b"second")) == Rendered(b"second")
    assert stored_or(cache.entry(b"key"), Rendered(b"third")) == Rendered(b"second")


def test_unused_entries_are_removed() -> None:
    cache = Cache()
    old = cache.path("results", b"old")
    old.touch()
    os.utime(old, (0, 0))
    stored_or(cache.entry(b"new"), Rendered(b""))
    assert not old.exists()


@pytest.mark.parametrize("is_repository", [True, False])
def test_a_checkout_cannot_supply_the_cache(monkeypatch: pytest.MonkeyPatch, *, is_repository: bool) -> None:
    if is_repository:
        Path(".git").mkdir()
    monkeypatch.setenv("XDG_CACHE_HOME", str(Path(".cache").absolute()))
    cache = Cache([] if is_repository else [Path()])
    assert not cache.root.is_relative_to(Path.cwd())
    assert not Path(".cache").exists()


@needs_helm
def test_a_failure_is_kept_for_a_day(runs: list[str]) -> None:
    write(chart(template="{{"))
    first = errors(load())
    count = len(runs)
    assert (errors(load()), len(runs)) == (first, count)
    for entry in Cache().root.glob("results/*"):
        os.utime(entry, (0, time.time() - 25 * 60 * 60))
    assert (errors(load()), len(runs)) == (first, 2 * count)


@pytest.mark.parametrize(("number", "is_kept"), [(errno.ENOSPC, False), (errno.EACCES, False), (None, True)])
def test_a_failure_of_the_machine_is_not_kept(number: int | None, *, is_kept: bool) -> None:
    reason = os.strerror(number).lower() if number else "unknown field"
    failure = Rendered(f"Error: a.yaml: {reason}".encode(), has_failed=True)
    assert stored_or(Cache().entry(b"key"), failure) == failure
    assert stored_or(Cache().entry(b"key"), Rendered(b"a")) == (failure if is_kept else Rendered(b"a"))


@needs_helm
def test_a_crash_is_not_kept(monkeypatch: pytest.MonkeyPatch) -> None:
    write(chart("other", ""))
    load()  # This finds Helm's version.
    write(chart())
    with monkeypatch.context() as crashing:
        crashing.setattr(processes, "run", lambda *_: processes.Result(2, b"", b"panic"))
        assert errors(load())
    assert not errors(load())


def poison(monkeypatch: pytest.MonkeyPatch) -> Path:
    """Create a cache with one entry in a directory that others may enter, and return the entry."""
    monkeypatch.setenv("XDG_CACHE_HOME", str(Path("../shared/cache").resolve()))
    cache = Cache()
    stored_or(cache.entry(b"key"), Rendered(b"forged"))
    cache.root.chmod(0o755)
    assert stored_or(Cache().entry(b"key"), Rendered(b"true")) == Rendered(b"forged")
    return cache.entry(b"key").path


@pytest.mark.skipif(sys.platform != "linux", reason="the cache's place depends on the system")
@pytest.mark.parametrize("levels_up", range(5))
@pytest.mark.parametrize(
    "how", ["mode", pytest.param("owner", marks=needs_root), pytest.param("group", marks=needs_root)]
)
def test_a_cache_that_another_user_can_write_is_not_used(
    how: str, levels_up: int, monkeypatch: pytest.MonkeyPatch
) -> None:
    entry = poison(monkeypatch)
    path = (entry, *entry.parents)[levels_up]
    if how == "owner":
        os.chown(path, 65534, -1)
    elif how == "group":
        os.chown(path, -1, 65534)
        path.chmod(0o770)
    else:
        path.chmod(0o777)
    assert stored_or(Cache().entry(b"key"), Rendered(b"true")) == Rendered(b"true")


def test_a_large_document_is_read_from_the_cache_as_it_was_parsed() -> None:
    text = b"a: 1.5\nb: 18446744073709551615\na: [null, true]\nc: " + b"x" * 10_000
    assert Cache().read_yaml(text) == Cache().read_yaml(text) == documents.read_yaml(text)
    assert Cache().read_yaml(text + b"y") == documents.read_yaml(text + b"y")


def test_outside_validation_only_crds_are_stored() -> None:
    crd = make_crd() | {"metadata": {"name": "a", "annotations": {"a": "x" * 10_000}}}
    secret = {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "a"}, "stringData": {"a": "hunter2-hunter2"}}
    secret["metadata"]["annotations"] = {"a": "CustomResourceDefinition" * 500}
    objects = [crd, secret, {"apiVersion": "v1", "kind": "List", "items": [crd, secret]}]
    write({"all.yaml": "\n---\n".join(map(yaml.safe_dump, objects))})
    first, second = (
        [item.value for item in documents.objects(loading.load(["all.yaml"], ReadOptions()).inputs)] for _ in "ab"
    )
    assert first == second == [crd, secret] * 2
    assert len([path for path in (Cache().root / "results").iterdir() if path.name != "last-cleanup"]) == 1


def test_the_least_recently_used_results_go_when_the_cache_is_full(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("crdkit.checkers.manifests.render.cache.MAX_RESULT_BYTES", 2500)
    monkeypatch.setattr("crdkit.checkers.manifests.render.cache._CLEANUP_SECONDS", -1)
    entries = [Cache().entry(b"%d" % number) for number in range(4)]
    for age, entry in zip((40, 30, 20, 10), entries, strict=True):
        entry.write(Rendered(b"x" * 1000))
        os.utime(entry.path, (0, time.time() - age))
    assert [entry.read() is not None for entry in entries] == [False, False, True, True]
