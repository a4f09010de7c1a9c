"""Varies the inputs of a chart that crdkit has made up or does not know.

A failure of Helm is an error only if it stays the same under all these variations. Helm's message is compared with
its other messages, and never searched for words.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Collection, Iterator
from dataclasses import replace
from typing import Final, NamedTuple

from crdkit.apimachinery.gocompat import json, yaml
from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apimachinery.meta.values import string_at
from crdkit.checkers.manifests import causes
from crdkit.checkers.manifests.renderers.helm import template
from crdkit.checkers.manifests.renderers.helm.charts import VALUES, Chart, Package, is_template
from crdkit.checkers.manifests.renderers.helm.schemas import SCHEMA, is_schema
from crdkit.checkers.manifests.renderers.helm.template import Attempt
from crdkit.checkers.report.unchecked import Reason, Unchecked

LOOKUP: Final = re.compile(rb"\blookup(?=\s++[\"$.(])")
_FOUND: Final = b'coalesce (dict "metadata" (dict "name" "a") "data" dict "spec" dict "status" dict "items" list)'
"""Takes the place of ``lookup``, accepts its arguments, and returns an object."""
_FAIL: Final = re.compile(rb"(?<![\w.$\"-])fail(?=\s*+[\"`$.(]|\s*+-?\}\}|\s*+\))")
_REQUIRED: Final = re.compile(rb"(?<![\w.$\"-])required(?=\s*+[\"`$.(])")
_CONTROL_ACTION: Final = re.compile(rb"\{\{-?\s*+(?:if|else|with|range|\$\w*+\s*+:?=)(?>[^{}]|\{(?!\{)|\}(?!\}))*+")
_WORD: Final = re.compile(rb"[\w-]++")
_INCLUDED: Final = re.compile(rb"\b(?:include|template) ++\\?\"([\w./:-]++)\\?\"")
_DEFINED: Final = re.compile(rb"\b(?:define|block) ++\"([\w./:-]++)\"")
_VALUE_PATH: Final = re.compile(rb"\.Values((?>\.\w++)++)")
_INDIRECT_VALUE: Final = re.compile(rb"\.Values(?:\.(\w++)(?![.\w])| ++\"([\w-]++)\")|\.Subcharts")
_MAY_HAVE_NULL: Final = re.compile(rb": *+(?:null|~)")
_DEMANDS: Final = ("required", "minItems", "minProperties")
_MAX_PROBED: Final = 8
"""The number of variables that are tried with other types one by one."""


class Alternative(NamedTuple):
    """Another possible state of what is unknown. Without an ``attempt``, no failure can be shown to be certain."""

    cause: Unchecked
    attempt: Attempt | None = None
    is_usable: bool = True
    """Whether its objects are worth checking."""
    may_break: bool = False
    """Whether the change itself may cause a failure elsewhere, which then proves nothing."""


def without_schemas(attempt: Attempt) -> Attempt:
    """Return an attempt in which no values are validated."""
    return replace(attempt, package={name: data for name, data in attempt.package.items() if not is_schema(name)})


def variables_for_schema(attempt: Attempt) -> Iterator[Alternative]:
    """Yield the attempt without the values that have a variable, so that the schema does not see a stand-in."""
    if names := _variables(attempt):
        is_unknown = attempt.stand_ins.is_in
        values = [_without(values, is_unknown) for values in attempt.values]
        flags = [flag for flag in attempt.flags if not (flag.startswith("--set") and is_unknown(flag))]
        yield Alternative(Unchecked(Reason.VARIABLE, ", ".join(names)), replace(attempt, values=values, flags=flags))


def variables_for_templates(attempt: Attempt) -> Iterator[Alternative]:
    """Yield the attempt with other stand-ins, and without the calls of ``fail`` that may test a stand-in."""
    names = _variables(attempt)
    if not names:
        return
    cause = Unchecked(Reason.VARIABLE, ", ".join(names))
    yield Alternative(cause, replace(attempt, stand_ins=attempt.stand_ins.as_host_names()))
    scalars = [pair for values in attempt.values for pair in causes.scalars(values)]
    unknown = [(path, value) for path, value in scalars if attempt.stand_ins.is_in(value)]
    keys = {_last_key(path) for path, _ in unknown}
    for flag in filter(attempt.stand_ins.is_in, attempt.flags):
        keys.add(flag.partition("=")[2].partition("=")[0].rpartition(".")[2].encode())
    yield Alternative(cause, attempt.with_templates(lambda text: _without_guards(text, keys)))
    texts = list(dict.fromkeys(value for _, value in unknown if attempt.stand_ins.is_whole(value)))
    for group in (texts, *([text] for text in texts[:_MAX_PROBED] if len(texts) > 1)):
        for scalar in (True, 1):
            values = [_replaced(values, group, scalar) for values in attempt.values]
            yield Alternative(cause, replace(attempt, values=values), is_usable=False, may_break=True)


def _variables(attempt: Attempt) -> list[str]:
    text = json.encode([attempt.name, list(attempt.values), list(attempt.flags)]).decode()
    return attempt.stand_ins.names_in(text)


def _last_key(path: tuple[str | int, ...]) -> bytes:
    return next((key.encode() for key in reversed(path) if isinstance(key, str)), b"")


def _without_guards(text: bytes, keys: Collection[bytes]) -> bytes:
    """Return a template in which ``fail`` does nothing, if one of its conditions or variables reads one of the keys."""
    words = {word for action in _CONTROL_ACTION.findall(text) for word in _WORD.findall(action)}
    return text if words.isdisjoint(keys) else _FAIL.sub(b'and ""', text)


def cluster_state(attempt: Attempt, chart: Chart, apis: Collection[str], *, has_lookup: bool) -> Iterator[Alternative]:
    """Yield the attempt in a cluster that has some more ``apis``, and in which ``lookup`` finds every object."""
    cause = Unchecked(Reason.CLUSTER_STATE)
    if apis:
        attempt = attempt.with_flags(f"--api-versions={','.join(sorted(apis))}")
        yield Alternative(cause, attempt)
    if has_lookup and LOOKUP.search(chart.templates):
        yield Alternative(cause, attempt.with_templates(lambda text: LOOKUP.sub(_FOUND, text)))


def without_demands(attempt: Attempt) -> Attempt:
    """Return an attempt in which neither the schemas nor ``required`` and ``fail`` demand any values."""
    changed = {}
    for name, content in attempt.package.items():
        if is_schema(name):
            changed[name] = _edited(content, _without_demanding_keywords)
            values_name = name.removesuffix(SCHEMA) + VALUES
            changed[values_name] = _edited(attempt.package.get(values_name, b""), _without_empty_values)
    return attempt.with_files(changed).with_templates(lambda text: _REQUIRED.sub(b"and", _FAIL.sub(b'and ""', text)))


def null_defaults(attempt: Attempt) -> Iterator[Alternative]:
    """Yield the attempt with a value for each default that is null, which is how many charts ask for one."""
    defaults = attempt.package.get(VALUES, b"")
    filled = _edited(defaults, lambda values: _replaced(values, [None], "a"))
    if filled != _edited(defaults, lambda values: values):
        changed = without_schemas(attempt).with_files({VALUES: filled})
        yield Alternative(Unchecked(Reason.DEMANDS_VALUES), changed, may_break=True)


def helm_3(attempt: Attempt, without_nulls: Package) -> Iterator[Alternative]:
    """Yield the attempt as Helm 3 would see it, if this is Helm 4. ``without_nulls`` is from `dependency_defaults`."""
    if without_nulls and template.version_numbers() >= (4, 0):
        yield Alternative(Unchecked(Reason.HELM_VERSION), attempt.with_files(without_nulls), may_break=True)


def dependency_defaults(package: Package) -> Package:
    """Return the value files of the dependencies that have nulls, without those."""
    changed = {}
    for name, content in package.items():
        if name.startswith("charts/") and name.endswith(f"/{VALUES}") and _MAY_HAVE_NULL.search(content):
            without_nulls = _edited(content, lambda values: _without(values, lambda value: value is None))
            if without_nulls != _edited(content, lambda values: values):
                changed[name] = without_nulls
    return changed


def _without_demanding_keywords(schema: Json) -> Json:
    if isinstance(schema, list):
        return list(map(_without_demanding_keywords, schema))
    if not isinstance(schema, dict):
        return schema
    kept = {name: item for name, item in schema.items() if name not in _DEMANDS or isinstance(item, dict)}
    return {name: _without_demanding_keywords(item) for name, item in kept.items()}


def _without_empty_values(values: Json) -> Json:
    return _without(values, lambda value: value is None or value == "")


def missing_dependencies(attempt: Attempt, chart: Chart) -> Iterator[Alternative]:
    """Yield the attempt with stand-ins for what the missing dependencies may supply: templates and values."""
    if not chart.missing:
        return
    cause = next(iter(chart.missing.values()))
    entries = [entry for _, part in chart.parts for entry in part.declared if string_at(entry, "name") in chart.missing]
    keys = {string_at(entry, "alias") or string_at(entry, "name") for entry in entries}
    indirect = {(match[1] or match[2] or b"").decode() for match in _INDIRECT_VALUE.finditer(chart.templates)}
    if not indirect.isdisjoint({"", *keys}) or any("import-values" in entry for entry in entries):
        yield Alternative(cause)
    changed = _dependency_values(attempt.package, keys)
    texts = chart.templates + attempt.package.get(VALUES, b"") + json.encode(list(attempt.values))
    if undefined := set(_INCLUDED.findall(texts)) - set(_DEFINED.findall(texts)):
        definitions = (b'{{ define "%b" }}{{ end }}' % name for name in sorted(undefined))
        changed["templates/_dependencies.tpl"] = b"".join(definitions)
    if changed:
        yield Alternative(cause, attempt.with_files(changed), is_usable=False)


def _dependency_values(package: Package, keys: Collection[str]) -> Package:
    """Return the files that give a value to each path below some keys that a template reads, and accept any there."""
    changed = {}
    for name, content in package.items():
        if is_schema(name):
            changed[name] = _edited(content, lambda schema: _accepting(schema, keys))
        elif is_template(name):
            values_name = f"/{name}".rpartition("/templates/")[0].removeprefix("/")
            values_name = f"{values_name}/{VALUES}".removeprefix("/")
            paths = [match.decode().split(".")[1:] for match in _VALUE_PATH.findall(content)]
            if paths := [path for path in paths if path[0] in keys]:
                old = changed.get(values_name) or package.get(values_name, b"")
                changed[values_name] = _edited(old, lambda values, paths=paths: _with_paths(values, paths))
    return changed


def _accepting(schema: JsonObject, keys: Collection[str]) -> JsonObject:
    """Return a schema that accepts any values for some top-level keys, and their absence."""
    result = dict(schema)
    if isinstance(schema.get("properties"), dict):
        result["properties"] = schema["properties"] | {key: {} for key in keys}
    if isinstance(schema.get("required"), list):
        result["required"] = [name for name in schema["required"] if name not in list(keys)]
    return result


def _with_paths(values: JsonObject, paths: Collection[list[str]]) -> JsonObject:
    for path in sorted(paths, key=len, reverse=True):
        parent = values
        for key in path[:-1]:
            if not isinstance(parent.get(key), dict):
                parent[key] = {}
            parent = parent[key]
        parent.setdefault(path[-1], "1")
    return values


def _edited(content: bytes, edit: Callable[..., Json]) -> bytes:
    """Return a YAML or JSON mapping after an edit. One that is malformed is left for Helm to report."""
    try:
        value = json.decode(content) if content.startswith(b'{"') else yaml.read(content, strict_merges=False).value
    except (yaml.YamlError, json.JsonError):
        return content
    return json.encode(edit(value or {})) if isinstance(value, dict | None) else content


def _without(value: Json, is_removed: Callable[[Json], bool]) -> Json:
    """Return a value without the fields and items for which a function returns true, and the fields with such a key."""
    if isinstance(value, list):
        return [_without(item, is_removed) for item in value if not is_removed(item)]
    if isinstance(value, dict):
        kept = {name: item for name, item in value.items() if not (is_removed(item) or is_removed(name))}
        return {name: _without(item, is_removed) for name, item in kept.items()}
    return value


def _replaced(value: Json, texts: Collection[str | None], scalar: Json) -> Json:
    if isinstance(value, list):
        return [_replaced(item, texts, scalar) for item in value]
    if isinstance(value, dict):
        return {name: _replaced(item, texts, scalar) for name, item in value.items()}
    return scalar if value in texts else value
