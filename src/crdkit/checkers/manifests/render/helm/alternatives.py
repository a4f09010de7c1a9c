"""Makes variants of a Helm command, each with another guess for an input that crdkit does not know.

Such inputs are the state of the cluster, values that a chart expects from its user, and dependencies that were not
downloaded. The modules `failures` and `rendering` run variants to decide whether a failure of Helm, or an error in a
rendered object, is certain or may be due to such an input.
"""

import re
from collections.abc import Callable, Collection, Iterator
from dataclasses import replace
from functools import partial
from typing import Final, NamedTuple

from crdkit.apimachinery.gocompat import json, yaml
from crdkit.apimachinery.meta import paths
from crdkit.apimachinery.meta.paths import FieldPath
from crdkit.apimachinery.meta.types import ABSENT, Json, JsonObject
from crdkit.apimachinery.meta.values import is_empty, mapped, string_at, value_at, without
from crdkit.checkers.manifests.render.helm.charts import VALUES, Chart, Package, is_template
from crdkit.checkers.manifests.render.helm.schemas import SCHEMA, is_schema
from crdkit.checkers.manifests.render.helm.template import Command
from crdkit.checkers.report.unchecked import Reason, Unchecked

LOOKUP: Final = re.compile(rb"\blookup(?=\s++[\"$.(])")
_FOUND: Final = b'coalesce (dict "metadata" (dict "name" "a") "data" dict "spec" dict "status" dict "items" list)'
"""A replacement for ``lookup`` that ignores its arguments and returns a made-up object."""
_REQUIRED: Final = re.compile(rb"(?<![\w.$\"-])required(?=\s*+[\"`$.(])")
_FAIL: Final = re.compile(rb"(?<![\w.$\"-])fail(?=\s*+[\"`$.(]|\s*+-?\}\}|\s*+\))")
_REQUIREMENTS: Final = ("required", "minItems", "minProperties")
_INCLUDED: Final = re.compile(rb"\b(?:include|template) ++\\?\"([\w./:-]++)\\?\"")
_CALLED_FOR_EFFECT: Final = re.compile(
    rb"^ *+\{\{-? *+(?:\$_ :?= )?(?:include|template) ++\"([\w./:-]++)\" ++[.$] *+-?\}\} *+$", re.MULTILINE
)
"""A call whose output is not placed anywhere. Some libraries merge their defaults into the values in such a call."""
_DEFINED: Final = re.compile(rb"\b(?:define|block) ++\"([\w./:-]++)\"")
_VALUE_PATH: Final = re.compile(rb"\.Values((?>\.\w++)++)")


class Alternative(NamedTuple):
    """A Helm command with another guess for an unknown input. ``cause`` names that input in reports."""

    cause: Unchecked
    command: Command
    may_break: bool = False
    """Whether the guess itself may make another template line fail, which says nothing about the original failure."""


def without_schemas(command: Command) -> Command:
    """Return a command in which no values are validated."""
    return replace(command, package={name: data for name, data in command.package.items() if not is_schema(name)})


def _without_fail(text: bytes) -> bytes:
    return _FAIL.sub(b'and ""', text)  # This accepts the argument, and prints nothing.


def cluster_state(command: Command, chart: Chart, apis: Collection[str]) -> Iterator[Alternative]:
    """Yield the command with more ``apis``, and then with a ``lookup`` that also finds every object."""
    cause = Unchecked(Reason.NEEDS_CLUSTER, "its objects or APIs")
    if apis:
        command = command.with_flags(f"--api-versions={','.join(sorted(apis))}")
        yield Alternative(cause, command)
    if LOOKUP.search(chart.templates):
        yield Alternative(cause, command.with_templates(lambda text: LOOKUP.sub(_FOUND, text)))


def without_requirements(command: Command) -> Command:
    """Return a command in which neither the schemas nor ``required`` and ``fail`` require any values."""
    changed = {}
    for name, content in command.package.items():
        if is_schema(name):
            changed[name] = edited(content, partial(without, is_removed=_is_requirement))
            values_name = name.removesuffix(SCHEMA) + VALUES
            changed[values_name] = edited(command.package.get(values_name, b""), partial(without, is_removed=_is_unset))
    return command.with_files(changed).with_templates(lambda text: _REQUIRED.sub(b"and", _without_fail(text)))


def null_defaults(command: Command) -> Iterator[Alternative]:
    """Yield the command with a value for each default that is null, which is how many charts ask for one."""
    defaults = command.package.get(VALUES, b"")
    filled = edited(defaults, lambda values: mapped(values, lambda value: "a" if value is None else value))
    if filled != edited(defaults, lambda values: values):
        changed = without_schemas(command).with_files({VALUES: filled})
        yield Alternative(Unchecked(Reason.NEEDS_VALUES), changed, may_break=True)


def accepting_any_keys(command: Command) -> Command:
    """Return a command whose schemas do not have ``additionalProperties: false``."""
    edit = partial(without, is_removed=lambda name, item: name == "additionalProperties" and item is False)
    return command.with_files({name: edited(data, edit) for name, data in command.package.items() if is_schema(name)})


def only_parsed(command: Command) -> Command:
    """Return a command in which Helm loads the chart and its values, and parses its templates, but runs none.

    Each template's name gets the prefix ``_``, which makes it a partial.
    """
    package = {}
    for name, content in without_schemas(command).package.items():
        directory, _, file = name.rpartition("/")
        package[f"{directory}/_{file}" if is_template(name) else name] = content
    flags = [flag for flag in command.flags if flag.startswith("--kube-version=")]
    return Command(package=package, values=command.values, flags=flags)


def _is_requirement(keyword: str, value: Json) -> bool:
    return keyword in _REQUIREMENTS and not isinstance(value, dict)  # With a mapping, it is the name of a property.


def _is_unset(_name: str, value: Json) -> bool:
    """Return whether a default is only a placeholder. An empty list or map stays, since templates look into it."""
    return is_empty(value) and not isinstance(value, dict | list)


def unset_in(defaults: Json, values: JsonObject) -> JsonObject:
    """Return the part of ``values`` whose keys are missing or empty in a chart's ``defaults``."""
    result = {}
    for name, value in values.items():
        default = value_at(defaults, name)
        if is_empty(default):
            result[name] = value
        elif isinstance(default, dict) and isinstance(value, dict) and (nested := unset_in(default, value)):
            result[name] = nested
    return result


def edited(content: bytes, edit: Callable[..., Json]) -> bytes:
    """Apply ``edit`` to the mapping in a YAML or JSON file, and return JSON. A malformed file is returned unchanged."""
    try:
        value = json.decode(content) if content.startswith(b'{"') else yaml.read(content, strict_merges=False).value
    except yaml.YamlError, json.JsonError:
        return content
    return json.encode(edit(value or {})) if isinstance(value, dict | None) else content


class MissingDependencies:
    """The dependencies that a chart lacks, of which there must be at least one.

    The methods stand in for what the dependencies may supply: named templates and default values.
    """

    def __init__(self, chart: Chart) -> None:
        self.cause = next(iter(chart.missing.values()))
        self._templates = chart.templates
        declared = [entry for _, part in chart.parts for entry in part.declared]
        entries = [entry for entry in declared if string_at(entry, "name") in chart.missing]
        self._keys = {string_at(entry, "alias") or string_at(entry, "name") for entry in entries}
        """The top-level keys under which the missing dependencies have their values."""
        self._defined = set(_DEFINED.findall(self._templates))
        imports_values = any(value_at(entry, "import-values") for entry in entries)
        self.may_set_any_value = imports_values or not self._defined.issuperset(
            _CALLED_FOR_EFFECT.findall(self._templates)
        )
        """Whether a missing dependency may also set other keys, through ``import-values`` or a named template."""

    def with_placeholders(self, command: Command) -> Command:
        """Return a command with placeholders for the missing dependencies.

        Each undefined named template is empty, each unset value that a template reads under a dependency's key is "1",
        and the schemas accept any value under those keys.
        """
        changed = _with_values(command.package, lambda path: path[0] in self._keys, fills_leaves=True)
        for name, content in command.package.items():
            if is_schema(name):
                changed[name] = edited(content, partial(_accepting, self._keys))
        texts = self._templates + command.package.get(VALUES, b"") + command.encoded_values
        if undefined := set(_INCLUDED.findall(texts)) - self._defined:
            definitions = (b'{{ define "%b" }}{{ end }}' % name for name in sorted(undefined))
            changed["templates/_dependencies.tpl"] = b"".join(definitions)
        return command.with_files(changed)

    def with_own_values(self, command: Command) -> Command:
        """Return a command in which each ``.Values`` path outside the dependencies' keys has its parent mappings."""
        return command.with_files(
            _with_values(command.package, lambda path: path[0] not in self._keys, fills_leaves=False)
        )


def _with_values(package: Package, is_wanted: Callable[[FieldPath], bool], *, fills_leaves: bool) -> Package:
    """Return the values.yaml files of a package, extended for the wanted ``.Values`` paths that its templates read."""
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
    """Return values in which the parent of each field is a mapping. ``fills_leaves`` sets each missing field to "1"."""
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
