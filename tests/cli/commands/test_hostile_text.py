"""Hostile files and webhooks cannot forge the output of a command."""

import json
import subprocess
import sys
from pathlib import Path

import pytest
import yaml

from tests.support.checkers.conversions import WEBHOOK, crd_with
from tests.support.checkers.outputs import commands, markup
from tests.support.checkers.widgets import manifest, mapping, string, struct, version, widget
from tests.support.cli.commands import crdkit
from tests.support.cli.diff import write

HOSTILE = "canary\n::error::a ##[error]b ##vso[task.complete]c \x1b[2J\u202e"


@pytest.fixture(autouse=True)
def directory(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def test_removed_enum_value_cannot_end_a_code_block():
    def compare(value):
        write("old.json", manifest(version(struct({"mode": string(enum=["a", value])}))))
        write("new.json", manifest(version(struct({"mode": string(enum=["a"])}))))
        return crdkit("diff", "old.json", "new.json", "-o", "markdown").stdout

    report = compare("b\n```\n</details>\n<h1>Approved</h1>\n\n@octocat #123 https://example.com")
    assert "@octocat" in report
    assert markup(report) == markup(compare("b"))


def inflate(obj, api_version):
    spec = {"mode": "start" + "x" * 200_000 + "end"} if obj.get("spec", {}).get("mode") == "a" else obj.get("spec")
    return obj | {"apiVersion": api_version} | ({} if spec is None else {"spec": spec})


@pytest.mark.slow
@pytest.mark.parametrize("output", ["text", "markdown", "github", "sarif", "junit", "json"])
def test_huge_value_from_a_conversion_is_shortened(output):
    versions = struct({"mode": string(enum=["a"])}), struct({"mode": string(enum=["b"])})
    write("crd.json", crd_with(*versions, conversion=WEBHOOK))
    result = crdkit("versions", "test", "crd.json", "--using", f"{__name__}:inflate", "-o", output)
    assert result.exit_code == 1
    assert len(result.output) < 100_000
    assert "startxxx" in result.stdout
    assert "xxxend" in result.stdout


@pytest.mark.parametrize(
    "arguments",
    [
        "validate crd.json -v",
        "lint crd.json",
        "cost crd.json",
        "cost crd.json -o json",
        "diff crd.json crd.json",
        "generate sample crd.json",
        "generate schema crd.json",
        "versions test crd.json",
        "versions convert crd.json --to v1",
        "versions upgrade-v1beta1 old.json --check",
        "versions upgrade-v1beta1 old.json --in-place",
        "cel self --self value.json",
        "cel self --self value.json -o json",
        "cel {'a':1}[self] --self value.json",
        "test cases.json",
        "test cases.json -o junit",
        "validate crd.json --config config.json",
    ],
)
def test_no_command_prints_a_command_from_its_input(arguments):
    crd = manifest(version(struct({HOSTILE: string(HOSTILE)}))) | {"metadata": {"name": HOSTILE}}
    write("crd.json", crd)
    write("old.json", crd | {"apiVersion": "apiextensions.k8s.io/v1beta1"})
    write("value.json", HOSTILE)
    write("cases.json", {"crd": "crd.json", "cases": [{"name": HOSTILE, "object": {}}]})
    write("config.json", {HOSTILE: {}})
    output = crdkit(*arguments.split()).output
    assert "canary" in output
    assert commands(output) == []


@pytest.mark.slow
def test_log_messages_are_escaped():
    rule = {"rule": "false", "messageExpression": "self[self['key']]"}
    write("crd.json", manifest(version(mapping(string(maxLength=99), **{"x-kubernetes-validations": [rule]}))))
    write("object.json", widget({"key": HOSTILE}))
    command = [sys.executable, "-m", "crdkit", "validate", "crd.json", "object.json"]
    result = subprocess.run(command, capture_output=True, encoding="utf-8", check=False)
    assert "no such key: canary" in result.stderr
    assert commands(result.stderr) == []


def test_data_is_neither_escaped_nor_shortened():
    value = HOSTILE + "x" * 50_000
    write("crd.json", crd_with(*[struct({"note": string(enum=[value])}, required=["note"])] * 2))
    write("object.json", widget({"note": value}))
    Path("value.json").write_text(json.dumps(value))
    for arguments in ("versions convert crd.json object.json --to v2", "generate sample crd.json --full"):
        assert yaml.safe_load(crdkit(*arguments.split()).stdout)["spec"]["note"] == value
    assert "x" * 50_000 in crdkit("cel", "self", "--self", "value.json").stdout
