"""Histories of a built-in object, whose fields get random values of their Go types."""

import copy
import re
from pathlib import Path
from random import Random
from typing import Any

import yaml

from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apimachinery.scheme import types
from crdkit.apimachinery.scheme.kinds import find_kind
from scripts.differential.histories import NAME, Request, Resource, requests

DATA = yaml.safe_load(Path(__file__).with_suffix(".yaml").read_text())
AFFECT_OTHER_HISTORIES = ("MutatingWebhookConfiguration", "ValidatingWebhookConfiguration", "PriorityClass")


def _fields(go_type: str, kube: KubeVersion) -> dict[str, types.Field]:
    fields = types.json_fields(go_type, kube)
    ignored = ("apiVersion", "kind", "metadata") if fields.keys() >= {"kind", "metadata"} else ()
    names = ("labels", "annotations") if go_type == types.OBJECT_META else fields
    return {name: fields[name] for name in names if name not in ignored}


def _value(rng: Random, go_type: str, name: str, kube: KubeVersion, depth: int = 2) -> Any:
    """Return a value for a field called ``name``. Optional fields are set down to ``depth`` levels."""
    container, element = types.split_container(go_type)
    if container:
        items = [_value(rng, element, name, kube, depth) for _ in range(rng.choice((0, 1, 1, 1, 2)))]
        return items if container == "[]" else {rng.choice(DATA["keys"]): item for item in items}
    if go_type == "string":
        likely = [values for pattern, values in DATA["strings"].items() if re.search(pattern, name, re.IGNORECASE)]
        return rng.choice(likely[0] if rng.random() < 0.9 else rng.choice(list(DATA["strings"].values())))
    if go_type in DATA["values"]:
        return rng.choice(DATA["values"][go_type])
    definition = types.get_type(go_type, kube)
    if "enum" in definition.options and rng.random() < 0.95:
        return rng.choice(definition.options["enum"].split(","))
    if definition.underlying != types.STRUCT:
        return _value(rng, definition.underlying, name, kube, depth)
    fields = _fields(go_type, kube)
    chosen = [each for each in fields.values() if each.required or (depth > 0 and rng.random() < 2 / (len(fields) + 2))]
    return {each.name: _value(rng, each.type, each.name, kube, depth - 1) for each in chosen}


def _mutate(rng: Random, obj: dict[str, Any], fields: dict[str, types.Field], kube: KubeVersion) -> None:
    """Set or remove one of ``fields``, or a field below it."""
    nested = [name for name in fields if isinstance(obj.get(name), dict | list)]
    field = fields[rng.choice(nested if nested and rng.random() < 0.5 else list(fields))]
    child = obj.get(field.name)
    child = rng.choice(child) if isinstance(child, list) and child else child
    is_struct = isinstance(child, dict) and not field.type.startswith("map[")
    if is_struct and (below := _fields(field.element_type, kube)) and rng.random() < 0.95:
        _mutate(rng, child, below, kube)
    elif field.name in obj and rng.random() < 0.25:
        del obj[field.name]
    else:
        obj[field.name] = copy.deepcopy(_value(rng, field.type, field.name, kube))


def history(rng: Random, kube: KubeVersion) -> list[Request]:
    """Return the creation of a namespace and of a valid object, with writes of variations of that object."""
    name, valid = rng.choice(list(DATA["objects"].items()))
    kind = find_kind(*name.split()[:2], kube)
    valid = {"apiVersion": kind.api_version, "kind": kind.kind} | valid
    namespace = f"/namespaces/{NAME}" if kind.namespaced else ""
    path = f"/{'apis' if kind.group else 'api'}/{kind.api_version}{namespace}/{kind.plural}"
    subresources = [each.name for each in kind.subresources if "patch" in each.verbs and each.name != "proxy"]
    resource = Resource(path, valid, subresources, builtin=True, dry_run=kind.kind in AFFECT_OTHER_HISTORIES)
    result = [Request("POST", "/api/v1/namespaces", {"metadata": {"name": NAME}})] if namespace else []
    for step in range(10):
        obj = copy.deepcopy(valid)
        for _ in range(rng.randint(1, 3)):
            _mutate(rng, obj, _fields(kind.type_name, kube), kube)
        result += requests(rng, resource, obj, is_absent=step == 0)
    return result
