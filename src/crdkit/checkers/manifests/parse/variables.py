"""Substitutes variables such as ``${DOMAIN}`` and ``${REPLICAS:=2}`` as Flux does after building a Kustomization.

See https://fluxcd.io/flux/components/kustomize/kustomizations/#post-build-variable-substitution.
"""

import re
from collections.abc import Iterable, Mapping
from dataclasses import replace
from typing import Final

from crdkit.apimachinery.gocompat import json, yaml
from crdkit.apimachinery.meta.paths import ROOT, FieldPath
from crdkit.apimachinery.meta.types import Json
from crdkit.apimachinery.meta.values import string_at
from crdkit.checkers import lines
from crdkit.checkers.manifests.parse import documents
from crdkit.checkers.manifests.parse.documents import Document, Input
from crdkit.checkers.manifests.parse.origin import Tool

VARIABLE: Final = re.compile(r"\$\{ *+#?(?P<name>[A-Za-z_]\w*+) *+(?P<operation>(?>[^{}$]|\$\{[^{}$]*+\})*+)\}")
_TOKEN: Final = re.compile(rf"\$\$|{VARIABLE.pattern}")
_NAME: Final = re.compile(r"\$\{ *+#?(\w++)")
_DEFAULT: Final = re.compile(r":?[=-]")
_SWITCH: Final = "kustomize.toolkit.fluxcd.io/substitute"


def may_have_variables(document: Document) -> bool:
    """Return whether substitution could change an object.

    The object must contain ``${``, and not come from a chart. Flux's label or annotation can disable substitution.
    """
    if document.origin.tool is not Tool.UNKNOWN or b"${" not in json.encode(document.value):
        return False
    switches = (string_at(document.value, "metadata", field, _SWITCH) for field in ("labels", "annotations"))
    return "disabled" not in switches


def names_in(inputs: Iterable[Input]) -> set[str]:
    """Return the names of the variables in the objects to which substitution applies, also those in defaults."""
    substituted = filter(may_have_variables, documents.objects(inputs))
    return {name for document in substituted for name in _NAME.findall(json.encode(document.value).decode())}


def substitute_all(inputs: Iterable[Input], values: Mapping[str, str]) -> list[Input]:
    """Return the inputs with the variables replaced in each object that has not been substituted yet."""
    return documents.changed(inputs, lambda document: substitute(document, values))


def substitute(document: Document, values: Mapping[str, str]) -> Document:
    """Return an object with its variables replaced. Those without a value or default stay ``unresolved``.

    An object that has already been substituted is returned as it is.
    """
    if document.unresolved is not None or not may_have_variables(document):
        return document
    unresolved: set[str] = set()

    # `values.mapped` would treat keys like values, but a key must stay a string.
    def visit(value: Json, path: FieldPath) -> Json:
        if isinstance(value, dict):
            return {_expand(name, values, unresolved): visit(item, path / name) for name, item in value.items()}
        if isinstance(value, list):
            return [visit(item, path.index(index)) for index, item in enumerate(value)]
        if not isinstance(value, str) or (text := _expand(value, values, unresolved)) == value:
            return value
        return text if _is_quoted(value, document, path) else _parse_scalar(text)

    value = visit(document.value, ROOT)
    return replace(document, value=value, unresolved=frozenset(unresolved))


def _expand(text: str, values: Mapping[str, str], unresolved: set[str]) -> str:
    """Return a text with its variables replaced, and add the names of the remaining ones to ``unresolved``.

    Defaults are the only supported operation. Others, such as ``${NAME^^}`` or ``${#NAME}``, stay in the text.
    """

    def replacement(match: re.Match[str]) -> str:
        name = match["name"]
        operation = match["operation"]
        if name is None:
            return "$"
        value = values.get(name)
        if default := _DEFAULT.match(operation):
            return value or _expand(operation[default.end() :], values, unresolved)
        if value is not None and not operation and "#" not in match[0]:
            return value
        unresolved.add(name)
        return match[0]

    return _TOKEN.sub(replacement, text)


def _is_quoted(template: str, document: Document, path: FieldPath) -> bool:
    """Return whether the string at a path has quotes in its file or needs them in YAML, and so stays a string."""
    if any(f"{quote}{template}{quote}".encode() in document.source.data for quote in "\"'"):
        # The quotes may be another field's, as when a port is both an annotation and a number.
        return not lines.is_unquoted(document.source.node, document.list_path.join(path), template)
    return yaml.encode(template)[:1] in b"\"'|>"


def _parse_scalar(text: str) -> Json:
    """Return the value that unquoted text has in YAML, such as a number for ``2``."""
    try:
        return yaml.read(f"value: {text}".encode()).value["value"]
    except yaml.YamlError:
        return text
