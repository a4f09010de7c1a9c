"""Substitutes variables such as ``${DOMAIN}`` and ``${REPLICAS:=2}`` as Flux does after building a Kustomization.

See https://fluxcd.io/flux/components/kustomize/kustomizations/#post-build-variable-substitution.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import replace
from typing import Final

from crdkit.apimachinery.gocompat import json, yaml
from crdkit.apimachinery.meta import paths
from crdkit.apimachinery.meta.paths import ROOT, FieldPath
from crdkit.apimachinery.meta.types import Json
from crdkit.apimachinery.meta.values import mapped, string_at
from crdkit.checkers.manifests import documents, lines
from crdkit.checkers.manifests.documents import Document, Input
from crdkit.checkers.manifests.origin import Substitution

VARIABLE: Final = re.compile(r"\$\{ *+#?(?P<name>[A-Za-z_]\w*+) *+(?P<operation>(?>[^{}$]|\$\{[^{}$]*+\})*+)\}")
UNKNOWN: Final = "${?}"
"""The value of a variable that is set in the cluster, but not readable in the input. Its default does not apply."""
OTHERS: Final = "*"
"""The key, in a mapping of variables, whose value applies to all variables that the mapping lacks."""
_TOKEN: Final = re.compile(rf"\$\$|{VARIABLE.pattern}")
_MALFORMED: Final = re.compile(r"\$\{(?!#?\w++[:=,^/#%}])[^\s}]{0,20}+\}?")
_UNKNOWN_VALUE: Final = re.compile(rf"{VARIABLE.pattern}|ENC\[AES256_GCM,[^\]\[]*+\]")
_FIRST_STAND_IN: Final = 31_613
"""The first of the numbers that `StandIns` uses. It is valid as a port and as a node port."""
_ENCRYPTED: Final = "encrypted"
_DEFAULT: Final = re.compile(r":?[=-]")
_SWITCH: Final = "kustomize.toolkit.fluxcd.io/substitute"


def may_have_variables(document: Document) -> bool:
    """Return whether substitution could change an object.

    The object must contain ``${``, or ``$$`` if a Flux Kustomization deploys it. Its origin, or Flux's label or
    annotation, can disable substitution.
    """
    substitution = document.origin.substitution
    if substitution is Substitution.NEVER:
        return False
    text = json.encode(document.value)
    has_escapes = substitution is Substitution.POST_BUILD and b"$$" in text  # Flux makes them one dollar sign.
    if b"${" not in text and not has_escapes:
        return False
    switches = (string_at(document.value, "metadata", field, _SWITCH) for field in ("labels", "annotations"))
    return "disabled" not in switches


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
        value = values.get(name, values.get(OTHERS))
        if value != UNKNOWN and (default := _DEFAULT.match(operation)):
            return value or _expand(operation[default.end() :], values, unresolved)
        if value is not None and value != UNKNOWN and not operation and "#" not in match[0]:
            return value
        unresolved.add(name)
        return match[0]

    return _TOKEN.sub(replacement, text)


def faults(document: Document, values: Mapping[str, str]) -> Iterator[tuple[FieldPath, str]]:
    """Yield the field and a message for each string of an object on which the substitution of Flux would fail."""
    if not may_have_variables(document):
        return
    for path, text in paths.scalars(document.value):
        if not (isinstance(text, str) and "${" in text):
            continue
        if malformed := _MALFORMED.search(text.replace("$$", "")):
            yield path, f"Flux cannot parse the variable in {malformed[0]}; write $${{ to keep it"
        elif not _is_quoted(text, document, path):
            result = _expand(text, values, set())
            if "${" not in result and not _is_well_formed(result, is_item=isinstance(path[-1], int)):
                yield path, f"{text} is not valid YAML after substitution; put quotes in the value"


def _is_well_formed(text: str, *, is_item: bool) -> bool:
    """Return whether unquoted text is valid YAML as a list item, or else as the value of a key."""
    try:
        yaml.read(f"- {text}".encode() if is_item else f"value: {text}".encode())
    except yaml.YamlError:
        return False
    return True


class StandIns:
    """Replaces unknown values with made-up ones before Helm runs, and turns those into ``${NAME}`` in its output.

    The unknown values are the variables in ``names`` and the values that SOPS has encrypted. A stand-in is a number,
    which survives template functions such as ``int``, followed by ``suffix``. Each variable has its own number. All
    encrypted values share one, which becomes ``${encrypted}``.
    """

    def __init__(self, names: frozenset[str] = frozenset(), suffix: str = "") -> None:
        self._names = names
        self._texts = {name: f"{_FIRST_STAND_IN + number}{suffix}" for number, name in enumerate(sorted(names), 1)}
        self._texts[_ENCRYPTED] = f"{_FIRST_STAND_IN}{suffix}"
        self._used: set[str] = set()

    def as_host_names(self) -> StandIns:
        """Return stand-ins for the same values that look like host names."""
        return StandIns(self._names, ".example.com")

    def names_in(self, text: str) -> list[str]:
        """Return the names of the unknown values in a text."""
        found = {match["name"] or _ENCRYPTED for match in _UNKNOWN_VALUE.finditer(text)}
        return sorted(found & self._texts.keys())

    def is_in(self, value: Json) -> bool:
        """Return whether a value is a string with an unknown part."""
        return isinstance(value, str) and bool(self.names_in(value))

    def is_whole(self, value: Json) -> bool:
        """Return whether a value is unknown as a whole, and so may have any type."""
        return self.is_in(value) and _UNKNOWN_VALUE.fullmatch(value) is not None

    def hide(self, text: str) -> str:
        """Return a text with a stand-in for each unknown value, and remember which were used for `restore`."""
        self._used.update(self.names_in(text))
        return _UNKNOWN_VALUE.sub(lambda match: self._texts.get(match["name"] or _ENCRYPTED, match[0]), text)

    def restore(self, document: Document) -> Document:
        """Return a rendered object with unresolved variables in place of the stand-ins."""
        if not self._used:
            return document
        text = json.encode(document.value).decode()
        found = {name: self._texts[name] for name in self._used if self._texts[name] in text}
        if not found:
            return document

        def restored(value: Json) -> Json:
            for name, stand_in in found.items():
                if str(value) == stand_in or (isinstance(value, str) and stand_in in value):
                    value = str(value).replace(stand_in, f"${{{name}}}")
            return value

        return replace(document, value=mapped(document.value, restored), unresolved=frozenset(found))


def _is_quoted(template: str, document: Document, path: FieldPath) -> bool:
    """Return whether the string at a path is quoted in the YAML that is substituted, and so stays a string.

    Flux keeps only the quotes that YAML needs. For other objects, the quotes in the source file count too.
    """
    keeps_quotes = document.origin.substitution is not Substitution.POST_BUILD
    if keeps_quotes and any(f"{quote}{template}{quote}".encode() in document.source.data for quote in "\"'"):
        # The quotes may be another field's, as when a port is both an annotation and a number.
        return not lines.is_unquoted(document.source.node, document.list_path.join(path), template)
    return yaml.encode(template)[:1] in b"\"'|>"


def _parse_scalar(text: str) -> Json:
    """Return the value that unquoted text has in YAML, such as a number for ``2``."""
    try:
        return yaml.read(f"value: {text}".encode()).value["value"]
    except yaml.YamlError:
        return text
