"""The JSON Schemas that ``crdkit generate schema`` exports."""

import json
import shutil
from pathlib import Path

import pytest
from click.testing import CliRunner

import crdkit
from crdkit.cli.main import main
from tests.cli.language_server import editor
from tests.support.checkers.widgets import (
    INT_OR_STRING,
    PRESERVE,
    array,
    integer,
    manifest,
    string,
    struct,
    version,
    widget,
)
from tests.support.requirements import Requirement

EITHER = {"oneOf": [{"required": ["a"]}, {"required": ["b"]}]}
FIELDS = {
    "size": integer(minimum=0, exclusiveMinimum=True),
    "mode": string(enum=["a"], default="a"),
    "port": INT_OR_STRING,
    "name": string(pattern="(?i)^[[:alpha:]]+$"),
    "tags": array(string(pattern="^a")),
    "free": {"type": "object", **PRESERVE},
    "union": struct({"a": integer(), "b": integer()}, **EITHER),
    "defaulted": struct({"a": integer(default=1), "b": integer()}, **EITHER),
}
CRD = manifest(version(struct(FIELDS, required=["mode"])))


@pytest.fixture(autouse=True)
def directory(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    Path("crd.json").write_text(json.dumps(CRD))


def export(pattern):
    assert CliRunner().invoke(main, "generate schema crd.json", catch_exceptions=False).exit_code == 0
    (path,) = Path(".schemas").glob(pattern)
    return json.loads(path.read_text())


def test_custom_resource():
    spec = export("*/widget_v1.json")["properties"]["spec"]
    assert (spec["additionalProperties"], "required" in spec) == (False, False)
    assert spec["properties"]["size"] == {"type": ["integer", "null"], "exclusiveMinimum": 0}
    assert spec["properties"]["name"] == {"type": ["string", "null"]}
    assert spec["properties"]["union"]["else"] == EITHER


def test_configuration_file():
    keys = export("crdkit-config.json")["properties"]
    assert keys["diff"]["properties"]["fail-on"]["anyOf"][1] == {"enum": ["error", "warning", "note", "unchecked"]}
    assert keys["render"]["type"] == "boolean"
    assert "serve" not in keys
    assert "write-baseline" not in keys["lint"]["properties"]


@Requirement.LANGUAGE_SERVER.skip_unless(shutil.which("yaml-language-server"))
def test_language_server_agrees_with_crdkit():
    values = {
        "size": [0, 1, "1", None],
        "mode": ["b", None],
        "port": [1, "a", True],
        "name": ["Ab"],
        "tags": [["a"], ["b"], [None]],
        "free": [{"a": 1}],
        "union": [{}, {"a": 1}, {"a": 1, "b": 1}, None],
        "defaulted": [{}],
        "unknown": [1],
    }
    export("all.json")
    crd = crdkit.load(CRD)
    schemas = {"all": "samples/*.yaml", "crdkit-test": "*.test.yaml", "crdkit-config": ".crdkit.yaml"}
    with editor({f".schemas/{name}.json": files for name, files in schemas.items()}) as server:
        for number, obj in enumerate(widget({name: value}) for name in values for value in values[name]):
            problems = server.problems(f"samples/{number}.yaml", json.dumps(obj))
            assert (not problems) == crd.admit(obj, field_validation="Strict").accepted, (obj, problems)
        assert server.problems("samples/other.yaml", "apiVersion: v1\nkind: Pod\nspec: {a: 1}") == []
        server.problems("samples/new.yaml", f"apiVersion: {widget({})['apiVersion']}\nkind: Widget\nspec:\n  ")
        assert server.completions("samples/new.yaml", 3, 2) >= FIELDS.keys()
        config = "kube-version: [1.34]\nsubstitute: {A: 1}\ndiff: {ignore-field: status, failon: review}"
        assert server.problems(".crdkit.yaml", config) == ["Property failon is not allowed."]
        suite = "crd: a\ncases: [{name: a, object: {}, expect: {error: [a]}}]"
        assert server.problems("a.test.yaml", suite) == ["Property error is not allowed."]


def test_does_not_write_through_links():
    Path(".schemas").mkdir()
    Path(".schemas/all.json").symlink_to("../crd.json")
    assert CliRunner().invoke(main, "generate schema crd.json").exit_code == 2
    assert json.loads(Path("crd.json").read_text()) == CRD
