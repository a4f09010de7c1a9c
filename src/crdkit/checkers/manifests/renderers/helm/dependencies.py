"""Stands in for what the missing dependencies of a chart may supply: named templates and default values."""

from __future__ import annotations

import re
from collections.abc import Callable, Collection
from functools import partial
from typing import Final

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta import paths
from crdkit.apimachinery.meta.paths import FieldPath
from crdkit.apimachinery.meta.types import ABSENT, Json, JsonObject
from crdkit.apimachinery.meta.values import string_at, value_at
from crdkit.checkers.manifests.renderers.helm.alternatives import edited
from crdkit.checkers.manifests.renderers.helm.charts import VALUES, Chart, Package, is_template
from crdkit.checkers.manifests.renderers.helm.schemas import is_schema
from crdkit.checkers.manifests.renderers.helm.template import Command

_INCLUDED: Final = re.compile(rb"\b(?:include|template) ++\\?\"([\w./:-]++)\\?\"")
_CALLED_FOR_EFFECT: Final = re.compile(
    rb"^ *+\{\{-? *+(?:\$_ :?= )?(?:include|template) ++\"([\w./:-]++)\" ++[.$] *+-?\}\} *+$", re.MULTILINE
)
"""A call whose output is not placed anywhere. Some libraries merge their defaults into the values in such a call."""
_DEFINED: Final = re.compile(rb"\b(?:define|block) ++\"([\w./:-]++)\"")
_VALUE_PATH: Final = re.compile(rb"\.Values((?>\.\w++)++)")


class MissingDependencies:
    """The dependencies that a chart lacks, of which there must be at least one."""

    def __init__(self, chart: Chart) -> None:
        self.cause = next(iter(chart.missing.values()))
        self._templates = chart.templates
        declared = [entry for _, part in chart.parts for entry in part.declared]
        entries = [entry for entry in declared if string_at(entry, "name") in chart.missing]
        self._keys = {string_at(entry, "alias") or string_at(entry, "name") for entry in entries}
        self._defined = set(_DEFINED.findall(self._templates))
        imports_values = any(value_at(entry, "import-values") for entry in entries)
        self.may_set_any_value = imports_values or not self._defined.issuperset(
            _CALLED_FOR_EFFECT.findall(self._templates)
        )

    def with_stand_ins(self, command: Command) -> Command:
        """Return a command with an empty template for each undefined one, and with the values that are read."""
        changed = _with_values(command.package, lambda path: path[0] in self._keys, fills_leaves=True)
        for name, content in command.package.items():
            if is_schema(name):
                changed[name] = edited(content, partial(_accepting, self._keys))
        texts = self._templates + command.package.get(VALUES, b"") + json.encode(list(command.values))
        if undefined := set(_INCLUDED.findall(texts)) - self._defined:
            definitions = (b'{{ define "%b" }}{{ end }}' % name for name in sorted(undefined))
            changed["templates/_dependencies.tpl"] = b"".join(definitions)
        return command.with_files(changed)

    def with_own_values(self, command: Command) -> Command:
        """Return a command with a mapping on the way to each value that is read, apart from the dependencies'."""
        return command.with_files(
            _with_values(command.package, lambda path: path[0] not in self._keys, fills_leaves=False)
        )


def _with_values(package: Package, is_wanted: Callable[[FieldPath], bool], *, fills_leaves: bool) -> Package:
    """Return the default values of each chart in a package, with the wanted paths that its templates read."""
    paths_by_file: dict[str, list[FieldPath]] = {}
    for name, content in package.items():
        if is_template(name):
            directory = f"/{name}".rpartition("/templates/")[0]
            # A Go template has no keys in brackets, and allows names that `paths.parse` does not.
            fields = [FieldPath(match.decode().split(".")[1:]) for match in _VALUE_PATH.findall(content)]
            paths_by_file.setdefault(f"{directory}/{VALUES}".removeprefix("/"), []).extend(filter(is_wanted, fields))
    return {
        name: edited(package.get(name, b""), partial(_with_paths, fields, fills_leaves=fills_leaves))
        for name, fields in paths_by_file.items()
        if fields
    }


def _with_paths(fields: Collection[FieldPath], values: Json, *, fills_leaves: bool) -> Json:
    for field in sorted(fields, key=len, reverse=True):
        if not isinstance(paths.get(values, field.parent), dict):
            values = paths.replace(values, field.parent, {})
        if fills_leaves and paths.get(values, field) is ABSENT:
            values = paths.replace(values, field, "1")
    return values


def _accepting(keys: Collection[str], schema: JsonObject) -> JsonObject:
    """Return a schema that accepts any values for some top-level keys, and their absence."""
    result = dict(schema)
    if isinstance(schema.get("properties"), dict):
        result["properties"] = schema["properties"] | {key: {} for key in keys}
    if isinstance(schema.get("required"), list):
        result["required"] = [name for name in schema["required"] if name not in list(keys)]
    return result
