"""A value file means what it means to Helm."""

from __future__ import annotations

import subprocess
from pathlib import Path

import pytest

from crdkit.checkers.manifests import documents
from tests.support.checkers.charts import chart
from tests.support.checkers.repository import deployed, outcome, write

pytestmark = pytest.mark.slow
TEMPLATE = "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: a}\ndata: {a: {{ toJson .Values.a | quote }}}\n"


@pytest.mark.parametrize(
    "content",
    [
        b"a: |\n  abc",
        b"a: [b:, 'c']\n",
        b"a: [b?c]\n",
        b"a: 1\n---\na: 2\n",
        b"--- !!map\na: 1\n",
        b"# caf\xe9\na: 1\n",
        "a: é\n".encode("utf-8-sig"),
        "a: é\n".encode("utf-16"),
        b'{"a": "b\\/c"}',
        b"- a\n",
    ],
)
def test_the_verdict_and_the_values_are_helms(each_helm: Path, content: bytes) -> None:
    write(chart(template=TEMPLATE))
    Path("given.yaml").write_bytes(content)
    helm = subprocess.run([each_helm, "template", "c", "--values=given.yaml"], capture_output=True, check=False)
    if helm.returncode:
        message = outcome("c", helm_values=("given.yaml",))
        assert message.startswith("error: ")
        assert "failed to parse given.yaml" in message
    else:
        expected = [document.value for document in documents.parsed(documents.parse(helm.stdout, ""))]
        assert deployed("ConfigMap", "c", helm_values=("given.yaml",)) == expected


@pytest.mark.usefixtures("each_helm")
def test_nothing_that_is_unknown_explains_a_malformed_file() -> None:
    dependencies = [{"name": "db", "version": "1.0.0", "repository": "oci://registry.invalid/charts"}]
    files = {"c/values-a.yaml": "a: 1\nb: [c?d]\n", "c/values-b.yaml": "a: 2\n"}
    write(chart(template=TEMPLATE, dependencies=dependencies) | files)
    (message,) = outcome().splitlines()
    assert message.startswith("error: with values-a.yaml: ")
    assert "did not find expected ',' or ']'" in message
    assert message.endswith("c/values-a.yaml:2: quote a value that has a '?'")
