"""Substituting variables as Flux does."""

from dataclasses import replace

import pytest

from crdkit.checkers.manifests.parse import documents, variables
from crdkit.checkers.manifests.parse.documents import Document
from crdkit.checkers.manifests.parse.origin import Origin, Tool

VALUES = {"N": "2", "EMPTY": "", "TEXT": "a: ["}


def document(text: str, tool: Tool = Tool.UNKNOWN) -> Document:
    (parsed,) = documents.parsed(documents.parse(text.encode(), "a.yaml"))
    return replace(parsed, origin=Origin(tool=tool))


@pytest.mark.parametrize(
    ("text", "value", "unresolved"),
    [
        ("${N}", 2, ""),
        ("'${N}'", "2", ""),
        ('"${N}"', "2", ""),
        ("a${N}${N}", "a22", ""),
        ("${ N }", 2, ""),
        ("${EMPTY}", None, ""),
        ("${TEXT}", "a: [", ""),
        ("${N:=3}", 2, ""),
        ("${M:=3}", 3, ""),
        ("${M:-true}", True, ""),
        ("${M=3}", 3, ""),
        ("${EMPTY:=3}", 3, ""),
        ("${M:=${N}}", 2, ""),
        ("${M:=${O}}", "${O}", "O"),
        ("$${N} $N $$N", "${N} $N $N", ""),
        ("${M}-${N}", "${M}-2", "M"),
        ("${N/2/3}", "${N/2/3}", "N"),
        ("${#N}", "${#N}", "N"),
        ("\n- ${N}:\n    b: ${N}", [{"2": {"b": 2}}], ""),
        ("|-\n  ${N}\n  ${N}", "2\n2", ""),
    ],
)
def test_substitute(text: str, value: object, unresolved: str) -> None:
    result = variables.substitute(document(f"a: {text}"), VALUES)
    assert (result.value, result.unresolved) == ({"a": value}, frozenset(unresolved.split()))


@pytest.mark.slow
@pytest.mark.parametrize(
    "original",
    [
        document("a: b"),
        document("a: ${N}", Tool.CHART),
        document("a: ${N}\nmetadata: {labels: {kustomize.toolkit.fluxcd.io/substitute: disabled}}"),
        document("a: ${N}\nmetadata: {annotations: {kustomize.toolkit.fluxcd.io/substitute: disabled}}"),
    ],
)
def test_object_is_left_alone(original: Document) -> None:
    assert variables.substitute(original, VALUES) is original


def test_object_is_substituted_only_once() -> None:
    once = variables.substitute_all(documents.parse(b"a: $${N}\n---\n[", "a.yaml"), VALUES)
    assert (once[0].document.value, variables.substitute_all(once, VALUES)) == ({"a": "${N}"}, once)


@pytest.mark.parametrize("text", ['a: ["${N}"]\nb:\n- ${N}', "items:\n- a: ['${N}']\n  b:\n  - ${N}\nkind: List"])
def test_quotes_count_only_for_their_own_field(text: str) -> None:
    value = variables.substitute(document(text), VALUES).value
    assert (value["a"], value["b"]) == (["2"], [2])
