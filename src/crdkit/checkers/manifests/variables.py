"""Substitutes variables such as ``${DOMAIN}`` and ``${REPLICAS:=2}`` as Flux does after building a Kustomization.

See https://fluxcd.io/flux/components/kustomize/kustomizations/#post-build-variable-substitution.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Mapping
from dataclasses import replace
from typing import Final

from crdkit.apimachinery.gocompat import json, yaml
from crdkit.apimachinery.meta.types import Json
from crdkit.apimachinery.meta.values import string_at
from crdkit.checkers.manifests.documents import Document, Input
from crdkit.checkers.manifests.origin import Substitution

VARIABLE: Final = re.compile(r"\$\{ *+#?(?P<name>[A-Za-z_]\w*+) *+(?P<operation>(?>[^{}$]|\$\{[^{}$]*+\})*+)\}")
UNKNOWN: Final = "${?}"
"""The value of a variable that is set in the cluster, but not readable in the input. Its default does not apply."""
OTHERS: Final = "*"
"""The name that stands for all variables that are not listed."""
_TOKEN: Final = re.compile(rf"\$\$(?=\{{)|{VARIABLE.pattern}")
_UNKNOWN_VALUE: Final = re.compile(rf"{VARIABLE.pattern}|ENC\[AES256_GCM,[^\]\[]*+\]")
_FIRST_MARKER: Final = 31_613
"""Valid as a port and as a node port."""
_DEFAULT: Final = re.compile(r":?[=-]")
_SWITCH: Final = "kustomize.toolkit.fluxcd.io/substitute"


def may_have_variables(document: Document) -> bool:
    """Return whether an object contains ``${``, and neither its origin nor a label rules out substitution."""
    if document.origin.substitution is Substitution.NEVER or b"${" not in json.encode(document.value):
        return False
    switches = (string_at(document.value, "metadata", field, _SWITCH) for field in ("labels", "annotations"))
    return "disabled" not in switches


def substitute_all(inputs: Iterable[Input], values: Mapping[str, str], only: Substitution | None = None) -> list[Input]:
    """Return the inputs with the variables replaced in each object that has not been substituted yet.

    With ``only``, objects whose origin has another kind of substitution are left alone.
    """
    return [
        Input(file, substitute(it, values))
        if isinstance(it, Document) and it.unresolved is None and only in (None, it.origin.substitution)
        else Input(file, it)
        for file, it in inputs
    ]


def substitute(document: Document, values: Mapping[str, str]) -> Document:
    """Return an object with its variables replaced. Those without a value or default stay ``unresolved``."""
    if not may_have_variables(document):
        return document
    unresolved: set[str] = set()

    def expand(match: re.Match[str]) -> str:
        name, operation = match["name"], match["operation"]
        if name is None:
            return "$"
        is_known = values.get(name, values.get(OTHERS)) != UNKNOWN
        if is_known and (default := _DEFAULT.match(operation)):
            return values.get(name) or _TOKEN.sub(expand, operation[default.end() :])
        if is_known and name in values and not operation and "#" not in match[0]:
            return values[name]
        unresolved.add(name)
        return match[0]

    def visit(value: Json) -> Json:
        if isinstance(value, dict):
            return {_TOKEN.sub(expand, name): visit(item) for name, item in value.items()}
        if isinstance(value, list):
            return [visit(item) for item in value]
        if not isinstance(value, str) or (text := _TOKEN.sub(expand, value)) == value:
            return value
        return text if _is_quoted(value, document) else _parse_scalar(text)

    value = visit(document.value)
    return replace(document, value=value, unresolved=frozenset(unresolved))


class Markers:
    """Stands in for unknown values while Helm renders them, with digits that survive functions such as ``int``.

    The unknown values are the variables ``names`` and those that are encrypted. With ``is_blank``, they are left out.
    """

    def __init__(self, names: frozenset[str], *, is_blank: bool = False) -> None:
        self._names, self._is_blank = names, is_blank
        self.used: dict[str, str] = {}
        """The marker for each variable that has been hidden."""

    def hide(self, text: str) -> str:
        """Replace the unknown values in a text."""

        def marker(match: re.Match[str]) -> str:
            if match["name"] and match["name"] not in self._names:
                return match[0]
            found = self.used.setdefault(match["name"] or "encrypted", str(_FIRST_MARKER + len(self.used)))
            return "" if self._is_blank else found

        return _UNKNOWN_VALUE.sub(marker, text)

    def restore(self, document: Document) -> Document:
        """Return a rendered object with unresolved variables in place of the markers."""
        text = json.encode(document.value).decode() if self.used else ""
        if not (found := {name: marker for name, marker in self.used.items() if marker in text}):
            return document

        def visit(value: Json) -> Json:
            if isinstance(value, dict):
                return {visit(name): visit(item) for name, item in value.items()}
            if isinstance(value, list):
                return list(map(visit, value))
            for name, marker in found.items():
                if (isinstance(value, str) and marker in value) or value == int(marker):
                    value = str(value).replace(marker, f"${{{name}}}")
            return value

        return replace(document, value=visit(document.value), unresolved=frozenset(found))


def _is_quoted(template: str, document: Document) -> bool:
    """Return whether a string is quoted in the text that is substituted. Flux keeps only the necessary quotes."""
    keeps_quotes = document.origin.substitution is not Substitution.POST_BUILD
    if keeps_quotes and any(f"{quote}{template}{quote}".encode() in document.source.data for quote in "\"'"):
        return True
    return yaml.encode(template)[:1] in b"\"'|>"


def _parse_scalar(text: str) -> Json:
    """Return the value that unquoted text has in YAML, such as a number for ``2``."""
    try:
        return yaml.read(f"value: {text}".encode()).value["value"]
    except yaml.YamlError:
        return text
