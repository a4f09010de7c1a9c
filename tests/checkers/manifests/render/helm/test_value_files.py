"""A value file means what it means to Helm."""

import pickle
import subprocess
from pathlib import Path

import pytest

from crdkit.checkers.manifests.parse import documents
from crdkit.checkers.manifests.render.helm.failures import MalformedValues
from tests.support.checkers.charts import chart
from tests.support.checkers.repository import deployed, load, outcome, write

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
    assert message.endswith("(quote a value that has a '?')")


def error_places(**options: object) -> set[tuple[str, int]]:
    inputs = load("c", is_validation=True, **options).inputs
    return {(file, item.line) for file, item in inputs if isinstance(item, documents.DocumentError)}


@pytest.mark.usefixtures("each_helm")
@pytest.mark.parametrize("content", ["a: x\n\tb: 1\n", "# a\n- b\n"])
@pytest.mark.parametrize(
    ("file", "options"),
    [
        ("given.yaml", {"helm_values": ("good.yaml,given.yaml",)}),
        ("given.yaml", {"helm_option": ("--values=given.yaml",)}),
        ("c/values-prod.yaml", {}),
        ("c/values.yaml", {}),
        ("c/charts/sub/values.yaml", {}),
    ],
)
def test_a_malformed_file_is_reported_at_its_line(file: str, options: dict[str, object], content: str) -> None:
    subchart = {"c/charts/sub/Chart.yaml": {"apiVersion": "v2", "name": "other", "version": "1.0.0"}}
    write(chart(template=TEMPLATE) | subchart | {"good.yaml": "a: 1\n", file: content})
    assert error_places(**options) == {(file, 2)}


@pytest.mark.usefixtures("each_helm")
def test_a_malformed_file_that_helm_does_not_read_is_not_blamed() -> None:
    write(chart(template="{{ if }}") | {"c/files/values.yaml": "a: ["})
    assert error_places() == {("c/Chart.yaml", 1)}


def test_the_place_of_an_error_survives_the_way_from_another_process() -> None:
    error = pickle.loads(pickle.dumps(MalformedValues("a", 2, "b.yaml")))
    assert (str(error), error.line, error.file) == ("a", 2, "b.yaml")
