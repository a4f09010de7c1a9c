"""Offline conversion through the library and the convert command."""

import copy
import json
from pathlib import Path
from typing import Any

import pytest
import yaml
from click.testing import CliRunner

import crdkit
from crdkit.cli.main import main
from tests.support.apiserver.conversion_doubles import conversion, ferry, hostport

Json = Any
V1, V1BETA1 = "example.com/v1", "example.com/v1beta1"


def version(name: str, *fields: str, storage: bool = False, default: str | None = None) -> Json:
    spec = {"type": "object", "properties": {field: {"type": "string"} for field in fields}}
    spec["properties"]["class"] = {"type": "string", "default": f"of {name}" if default is None else default}
    schema = {"openAPIV3Schema": {"type": "object", "properties": {"spec": spec}}}
    return {"name": name, "served": name != "v1alpha1", "storage": storage, "schema": schema}


def make_crd(**spec: Json) -> Json:
    return {
        "apiVersion": "apiextensions.k8s.io/v1",
        "kind": "CustomResourceDefinition",
        "metadata": {"name": "ferries.example.com"},
        "spec": {
            "group": "example.com",
            "scope": "Namespaced",
            "names": {"plural": "ferries", "kind": "Ferry"},
            "versions": [
                version("v1beta1", "hostPort", storage=True),
                version("v1", "host", "port"),
                version("v1alpha1"),
            ],
            **spec,
        },
    }


@pytest.fixture
def webhook_crd() -> crdkit.CRD:
    return crdkit.load(make_crd(conversion=conversion()))


def test_function_replaces_the_webhook(webhook_crd):
    obj = ferry(hostPort="a:1", unknown=1)
    before = copy.deepcopy(obj)
    converted = webhook_crd.convert(obj, "v1", using=hostport)
    assert converted == ferry(version=V1, host="a", port="1", **{"class": "of v1beta1"})
    assert webhook_crd.convert(converted, V1BETA1, using=hostport)["spec"] == {"hostPort": "a:1", "class": "of v1beta1"}
    assert obj == before


def test_none_strategy_prunes_fields():
    loaded = crdkit.load(make_crd())
    assert loaded.convert(ferry(hostPort="a:1"), "v1")["spec"] == {"class": "of v1beta1"}
    assert loaded.convert(ferry(hostPort="a:1"), "v1alpha1")["apiVersion"] == "example.com/v1alpha1"


def test_function_result_is_validated_like_a_webhook_response(webhook_crd):
    def renames(obj: Json, api_version: str) -> Json:
        return {**hostport(obj, api_version), "metadata": {**obj["metadata"], "name": "z"}}

    with pytest.raises(crdkit.ConversionFailed) as failed:
        webhook_crd.convert(ferry(hostPort="a:1"), "v1", using=renames)
    message = "conversion webhook for example.com/v1beta1, Kind=Ferry returned invalid object: must have the same name: a != z"
    assert str(failed.value) == message


def test_a_webhook_is_not_called(webhook_crd):
    with pytest.raises(crdkit.NeedsWebhook, match=r"ferries\.example\.com converts with a webhook"):
        webhook_crd.convert(ferry(), "v1")
    assert webhook_crd.convert(ferry(hostPort="a:1"), "v1beta1")["spec"]["hostPort"] == "a:1"


@pytest.mark.parametrize(
    ("obj", "to", "message"),
    [
        (ferry(), "v7", "ferries.example.com has the versions v1beta1, v1, v1alpha1, not 'v7'"),
        (ferry(), "other.com/v1", "ferries.example.com has the versions v1beta1, v1, v1alpha1, not 'other.com/v1'"),
        ({**ferry(), "kind": "Canoe"}, "v1", "ferries.example.com defines Ferry, not 'Canoe'"),
        ({"kind": "Ferry"}, "v1", "ferries.example.com has the versions v1beta1, v1, v1alpha1, not ''"),
    ],
)
def test_rejects_an_unknown_version_or_kind(obj, to, message):
    with pytest.raises(ValueError) as raised:  # noqa: PT011 (the whole text is compared)
        crdkit.load(make_crd()).convert(obj, to)
    assert str(raised.value) == message


def run(*arguments: str) -> tuple[int, str, str]:
    result = CliRunner().invoke(main, ["versions", "convert", *arguments])
    return result.exit_code, result.stdout, result.stderr


def write(directory: Path, name: str, *values: Json) -> str:
    path = directory / name
    path.write_text("\n---\n".join(json.dumps(value) for value in values))
    return str(path)


def test_command_prints_converted_objects(tmp_path, monkeypatch):
    (tmp_path / "hostports.py").write_text("from tests.support.apiserver.conversion_doubles import hostport\n")
    monkeypatch.syspath_prepend(tmp_path)
    files = [
        write(tmp_path, "crd.yaml", make_crd(conversion=conversion())),
        write(tmp_path, "a.yaml", ferry(hostPort="a:1")),
    ]
    code, out, err = run(*files, "--to", "v1", "--using", "hostports:hostport")
    assert (code, err) == (0, f"{files[1]}:1: note: spec.class is now set, since it has no such default in v1\n")
    assert out.endswith('spec:\n  class: of v1beta1\n  host: a\n  port: "1"\n')


def test_the_command_calls_the_webhook(tmp_path):
    conversion_ = conversion(url="https://127.0.0.1:1/convert")
    files = [
        write(tmp_path, "all.yaml", make_crd(conversion=conversion_), ferry(hostPort="a:1"), ferry("b", version=V1))
    ]
    code, out, err = run(files[0], "--to", "v1", "--allow-remote")
    assert code == 1
    assert [obj["apiVersion"] for obj in yaml.safe_load_all(out)] == [V1BETA1, V1]
    cause = 'Post "https://127.0.0.1:1/convert?timeout=30s": dial tcp 127.0.0.1:1: connect: connection refused'
    assert err == f"{files[0]}:3: conversion webhook for example.com/v1beta1, Kind=Ferry failed: {cause}\n"


def test_command_reports_invalid_input(tmp_path):
    objects = write(tmp_path, "a.yaml", ferry())
    assert run("--to", "v1") == (2, "", "crdkit: no files given\n")
    assert run(objects, "--to", "v1")[::2] == (1, f"{objects}:1: no CRD for Ferry.example.com in the input\n")
    for unnamed in ("json", "json:", ":loads"):
        assert run(objects, "--to", "v1", "--using", unnamed) == (
            2,
            "",
            f"crdkit: --using {unnamed}: not of the form MODULE:FUNCTION\n",
        )
    assert run(write(tmp_path, "alone.yaml", make_crd()), "--to", "v1") == (
        0,
        "",
        "crdkit: no objects found to convert\n",
    )
    assert run(objects, "--to", "v1", "--using", "json:nothing")[2].startswith("crdkit: --using json:nothing: ")
    assert (
        run(objects, "--to", "v1", "--using", "json:__name__")[2] == "crdkit: --using json:__name__: not a function\n"
    )
    code, _, message = run(objects, "--to", "v1", "--service-resolver", "x")
    assert (code, message.splitlines()[-1]) == (
        2,
        "Error: Invalid value for --service-resolver: 'x' is not of the form name.namespace=host:port",
    )
    bad = write(tmp_path, "crd.yaml", make_crd(scope="Galactic"))
    code, _, err = run(bad, objects, "--to", "v1")
    assert (code, 'Unsupported value: "Galactic"' in err) == (2, True)


@pytest.mark.parametrize(
    ("source", "message"),
    [
        ("def f(:", "SyntaxError: invalid syntax (broken.py, line 1)"),
        ("{}['nope']", "KeyError: 'nope'"),
        ("raise RuntimeError('a\\n b')", "RuntimeError: a b"),
        ("raise SystemExit", "SystemExit"),
        ("import no_such_module", "ModuleNotFoundError: No module named 'no_such_module'"),
    ],
)
def test_import_error_is_reported_in_one_line(tmp_path, monkeypatch, source, message):
    (tmp_path / "broken.py").write_text(source)
    monkeypatch.syspath_prepend(tmp_path)
    objects = write(tmp_path, "a.yaml", ferry())
    assert run(objects, "--to", "v1", "--using", "broken:f") == (2, "", f"crdkit: --using broken:f: {message}\n")


@pytest.mark.parametrize("served", [True, False])
def test_command_reports_lost_fields_and_an_invalid_result(tmp_path, served):
    target = version("v1", "host", default="of v1beta1") | {"served": served}
    target["schema"]["openAPIV3Schema"]["properties"]["spec"]["required"] = ["host"]
    crd = make_crd(versions=[version("v1beta1", "hostPort", storage=True), target])
    file = write(tmp_path, "all.yaml", ferry(hostPort="a:1", typo=1), crd)
    code, out, err = run(file, "--to", "v1")
    assert (code, out.splitlines()[0]) == (1, f"apiVersion: {V1}")
    assert err.splitlines() == [
        f"{file}:1: spec.typo is lost: it is not in v1beta1",
        f"{file}:1: spec.hostPort is lost: it is not in v1",
        f"{file}:1: invalid in v1: spec.host: Required value",
    ]


def test_command_runs_cel_rules_on_an_exported_object(tmp_path):
    target = version("v1", "host", default="of v1beta1")
    target["schema"]["openAPIV3Schema"]["x-kubernetes-validations"] = [{"rule": "has(self.spec.host)"}]
    crd = make_crd(versions=[version("v1beta1", "host", storage=True), target])
    valid = ferry(host="a")
    valid["metadata"]["resourceVersion"] = "7"
    code, _, err = run(write(tmp_path, "all.yaml", crd, valid, ferry()), "--to", "v1")
    assert (code, len(err.splitlines())) == (1, 1)
    assert err.endswith("failed rule: has(self.spec.host)\n")
