"""Verdicts that depend on how a file reaches the server, and on what the server then stores."""

import json
from pathlib import Path

import pytest

from tests.support.cli.commands import crdkit, validate

pytestmark = pytest.mark.slow
CRD = """\
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: tents.example.com}
spec:
  group: example.com
  scope: Namespaced
  names: {kind: Tent, plural: tents}
  versions:
  - name: v1
    served: true
    storage: true
    schema: {openAPIV3Schema: {type: object, properties: {code: {type: string, pattern: "^[a-z]+$"}}}}
---
apiVersion: example.com/v1
kind: Tent
metadata: {name: a}
"""


def messages(path: Path, content: str, *options: str) -> list[tuple[str, int, str]]:
    path.write_text(content, encoding="utf-8")
    return [(it["severity"], it["line"], it["message"]) for it in validate(str(path), *options)["findings"]]


def test_a_block_scalar_at_the_end_of_a_file_has_a_newline(tmp_path: Path) -> None:
    ((severity, _, message),) = messages(tmp_path / "a.yaml", f"{CRD}code: |\n  abc")
    assert severity == "error"
    assert '"abc\\n"' in message


@pytest.mark.parametrize("method", ["create", "server-side"])
@pytest.mark.parametrize(
    ("size", "error"), [(1_500_000, ""), (1_700_000, "request is too large"), (2_200_000, "larger than max")]
)
def test_an_object_must_fit_into_etcd(tmp_path: Path, method: str, size: int, error: str) -> None:
    found = messages(tmp_path / "a.yaml", f"{CRD}code: {'a' * size}\n", "--method", method)
    assert [(severity, error in message) for severity, _, message in found] == ([("error", True)] if error else [])


def test_json_with_a_trailing_comma_gets_a_warning_at_its_line(tmp_path: Path) -> None:
    text = '{\n"apiVersion": "v1", "kind": "ConfigMap",\n"metadata": {"name": "a"},\n}\n'
    ((severity, line, message),) = messages(tmp_path / "a.json", text)
    assert (severity, line) == ("warning", 4)
    assert "kubectl 1.33 and later read the file as YAML" in message


@pytest.mark.parametrize(("version", "advice"), [("1.32", "oldest supported version is 1.33"), ("1.99", "upgrade")])
def test_the_advice_for_an_unknown_version(version: str, advice: str) -> None:
    manifest = json.dumps({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "a"}})
    result = crdkit("validate", "-", "--kube-version", version, "--fail-on", "unchecked", stdin=manifest)
    assert advice in result.output
    assert ("upgrade crdkit" in result.output) == (version == "1.99")
