"""Reading files that need no rendering."""

import json
from pathlib import Path

import pytest

from crdkit.checkers.manifests.parse.origin import PLAIN
from tests.support.checkers.repository import config_map, errors, load, names, obj, objects, skipped, stream, write

LOCAL = {"annotations": {"config.kubernetes.io/local-config": "true"}}


def test_objects_keep_their_order_files_and_lines() -> None:
    write({"b.yaml": stream(config_map("y"), config_map("x")), "a/c.YML": stream(config_map("z"))})
    assert [(it.file, it.line(), it.value["metadata"]["name"], it.origin) for it in objects()] == [
        ("a/c.YML", 3, "z", PLAIN),
        ("b.yaml", 3, "y", PLAIN),
        ("b.yaml", 6, "x", PLAIN),
    ]


@pytest.mark.parametrize(
    ("content", "reason"),
    [
        ("# nothing", "empty"),
        ({"replicas": 1}, "not a manifest"),
        ("a: [", "not a manifest"),
        ([config_map("a")], "a list of objects that is not a List"),
        ({"apiVersion": "v2", "name": "a"}, "not a manifest"),
        ({"apiVersion": "example.com/v1", "kind": "Config"}, "not a manifest"),
        ({"kind": "Metrics", "spec": {}}, "not a manifest"),
        (obj("ConfigMap", "a", metadata=LOCAL), "not a manifest"),
        (obj("Config", "a", "skaffold/v4"), "not a manifest"),
        (obj("Component", "a", "kustomize.config.k8s.io/v1alpha1"), "not a manifest"),
        (obj("Function", "a", "fn.config.kubernetes.io/v1"), "not a manifest"),
        (obj("Config", "a", "example/v4", spec={}), None),
        (obj("Widget", "a", "example.com/v1"), None),
        ({"apiVersion": "example.com/v1", "kind": "Widget", "spec": {}}, None),
        (obj("Deploymnet", "a", "apps/v1"), None),
        ({"kind": "Deployment", "spec": {}}, None),
        ({"metadata": {}, "spec": {}}, "not a manifest"),
        (
            {"metadata": {"name": "a"}, "spec": {}},
            "not supported: a document with a name and a spec has no apiVersion and no kind",
        ),
        ("kind: [", None),
        ("a: 1\n---\nkind: [", None),
        ('{"a": 1, "apiVersion": [', None),
        (stream({"a": 1}, config_map("a")), None),
    ],
)
def test_file_in_a_directory_is_read_only_if_it_has_a_manifest(content: object, reason: str | None) -> None:
    write({"a.yaml": content})
    manifests = load()
    assert (skipped(manifests), manifests.used) == (({"a.yaml": reason}, []) if reason else ({}, ["a.yaml"]))
    assert bool(manifests.inputs) == (reason is None)


@pytest.mark.parametrize("encoding", ["utf-16-le", "utf-16-be", "utf-32", "utf-32-le", "utf-32-be"])
@pytest.mark.parametrize(
    ("name", "text"), [("a.yaml", stream(config_map("é"))), ("a.json", json.dumps(config_map("a")))]
)
def test_file_in_a_directory_that_is_not_text_is_an_error(name: str, text: str, encoding: str) -> None:
    Path(name).write_bytes(text.encode(encoding))
    assert errors(load()) == errors(load(name))
    assert errors(load())[name].endswith("(the file has NUL bytes: save it as UTF-8)")


def test_named_file_is_always_read() -> None:
    write({"a.yaml": "a: ["})
    assert list(errors(load("a.yaml"))) == ["a.yaml"]


def test_without_rendering_all_manifests_are_plain() -> None:
    write({"kustomization.yaml": {"resources": ["a.yaml"], "namePrefix": "x"}, "a.yaml": config_map("${N}")})
    assert names(render=False, substitute=("N=a=b",)) == ["a=b"]
