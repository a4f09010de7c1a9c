"""Derives valid variations of a sample custom resource, from its values and from its CRD.

``crdkit explore`` edits a custom resource to see whether its operator follows. A CRD can have thousands of fields, and
each edit takes time. So the variations are ranked by how likely an operator is to act on them, and those that the CRD
rejects are left out.
"""

from collections import Counter
from collections.abc import Iterable, Iterator
from typing import Final, NamedTuple, override

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta import paths
from crdkit.apimachinery.meta.paths import ANY_ITEM, ANY_KEY, ROOT, FieldPath, format_path
from crdkit.apimachinery.meta.types import ABSENT, Json, JsonObject
from crdkit.apimachinery.meta.values import deep_copy
from crdkit.checkers.samples import scalars
from crdkit.checkers.samples.generator import Choices
from crdkit.checkers.samples.nodes import ANY, Node
from crdkit.checkers.samples.sampler import Sampler

MAX_VARIATIONS: Final = 100
_MAX_NEW_PARENTS: Final = 5
_NEAR: Final = 2
"""Below this many absent parents, only the usual fields are added, since an embedded pod spec has thousands."""
_FIXED: Final = ("apiVersion", "kind", "metadata", "status")
_REQUESTS: Final = (("requests", "cpu"), ("requests", "memory"))
"""These are lowered, since they must not exceed the limits."""
_NEW: Final = "edited"
_MAX_ITEMS: Final = 2
_PER_NAME: Final = 2
"""After this many variations of fields with the same name, others come first."""
_USUAL_VALUES: Final[dict[str, Json]] = {
    "annotations": {"example.com/edited": "yes"},
    "labels": {"example.com/edited": "yes"},
    "nodeselector": {"example.com/edited": "yes"},  # No Node has this label, so that the pods are unschedulable.
    "tolerations": [{"key": "example.com/edited", "operator": "Exists"}],
    "env": [{"name": "EDITED", "value": "yes"}],
    "envs": [{"name": "EDITED", "value": "yes"}],
    "envvars": [{"name": "EDITED", "value": "yes"}],
    "args": ["--edited"],
    "flags": ["--edited"],
    "resources": {"requests": {"cpu": "10m"}},
    "pullpolicy": "Never",
    "pullsecrets": [{"name": "edited"}],
    "servicetype": "NodePort",
}
"""Values for the fields that most operators pass on to their objects, by the end of the name in lower case."""
_OPAQUE: Final = ("affinity", "securitycontext", "lifecycle", "selector", "valuefrom", "ref", "datasource", "status")
"""The ends of the names of large embedded types. Their fields are passed on together, so none is added."""
_POD_FIELDS: Final = frozenset({"terminationMessagePath", "enableServiceLinks", "containerPort"})
"""A field of each of the types Container, PodSpec and ContainerPort."""
_MAX_ENUM_VALUES: Final = 3
_USUAL, _CHANGED, _REMOVED, _ADDED, _GUESSED = range(5)


class Variation(NamedTuple):
    """A new ``value`` at a path of keys and indexes, or `ABSENT` to remove the field. A low ``rank`` is promising."""

    path: FieldPath
    value: Json
    rank: int = 0
    is_enum: bool = False
    is_guess: bool = False
    """Whether the value is made up, such as ``edited``, so that an operator may well reject it."""

    @property
    def field(self) -> str:
        """The path in the form ``spec.pools[0].size``."""
        return format_path(self.path)

    def apply(self, sample: JsonObject) -> JsonObject:
        """Return a copy of the sample with the variation."""
        edited: JsonObject = deep_copy(paths.replace(sample, self.path, self.value))
        return edited

    def __str__(self) -> str:
        if self.value is ABSENT:
            return f"remove {self.field}"
        return f"set {self.field} to {json.encode(self.value).decode()[:100]}"


def variations(sample: JsonObject, sampler: Sampler) -> list[tuple[Variation, JsonObject]]:
    """Return at most `MAX_VARIATIONS` that the CRD accepts on a create and on an update, the most promising first.

    Each comes with the edited sample, which has the CRD's defaults, as the stored object does.
    """
    original = sampler.write(sample)
    content = _content_of(original.object or sample)

    def is_valid(edited: JsonObject) -> bool:
        created = sampler.write(edited)
        if not original.accepted:  # A mutating webhook may complete the sample.
            return len(created.errors) <= len(original.errors)
        if created.object is None or created.unknown_fields:
            return False
        return _content_of(created.object) != content and sampler.write(edited, original.object).accepted

    valid: list[tuple[Variation, JsonObject]] = []
    for variation in _candidates(sampler, content):
        edited = variation.apply(sample | content)
        if is_valid(edited):
            valid.append((variation, edited))
        if len(valid) == MAX_VARIATIONS:
            break
    return valid


def unvaried_fields(root: Node, varied: Iterable[Variation]) -> list[str]:
    """Return the fields of a CRD's schema that none of some variations sets or removes, as in ``spec.pools[*].zone``.

    If that holds for all fields of an object, only the object is listed.
    """
    leaves = {path for variation in varied for path in _leaf_paths(variation)}
    fields = []
    for name in sorted(root.properties.keys() - set(_FIXED)):
        fields += _unvaried(root.properties[name], ROOT / name, [path[1:] for path in leaves if path[0] == name])
    return list(map(format_path, fields))


def _leaf_paths(variation: Variation) -> Iterator[FieldPath]:
    """Yield the path of each scalar and each empty list or object that a variation sets or removes."""
    for path, value in paths.walk(variation.value, variation.path):
        if not value or not isinstance(value, dict | list):
            yield path


def _unvaried(node: Node, path: FieldPath, varied: list[FieldPath]) -> list[FieldPath]:
    """Return the fields at or below ``path`` that none of some paths reaches. Those are relative to the field."""
    if not varied:
        return [path]
    inner = [other for other in varied if other]
    if node.items:
        return _unvaried(node.items, path / ANY_ITEM, [other[1:] for other in inner])
    if node.schema.values and node.values:
        return _unvaried(node.values, path / ANY_KEY, [other[1:] for other in inner])
    fields = []
    for name, child in sorted(node.properties.items()):
        fields += _unvaried(child, path / name, [other[1:] for other in inner if other[0] == name])
    return fields


def _content_of(obj: JsonObject) -> JsonObject:
    """Return the top-level fields of a custom resource that may be varied."""
    return {key: value for key, value in obj.items() if key not in _FIXED}


def _candidates(sampler: Sampler, content: JsonObject) -> list[Variation]:
    """Return the variations that could matter, the most promising first. They have not been validated."""
    found = list(_vary(sampler, sampler.root, content, ROOT))
    found.sort(key=lambda variation: (variation.rank, len(variation.path)))
    counts: Counter[object] = Counter()
    candidates = []
    for variation in found:
        path = variation.path
        if path[0] in _FIXED or path == ("spec",) or _is_turned_off(content, path):
            continue
        penalty = counts[path[-1], variation.rank] // _PER_NAME
        counts[path[-1], variation.rank] += 1
        candidates.append(variation._replace(rank=variation.rank + penalty))
    return sorted(candidates, key=lambda variation: variation.rank)


def _is_turned_off(content: Json, path: FieldPath) -> bool:
    """Return whether a field is part of a section with ``enabled: false``, apart from that switch."""
    for index, step in enumerate(path):
        if isinstance(content, dict) and content.get("enabled") is False and index > 0 and step != "enabled":
            return True
        if isinstance(content, dict) and step not in content:
            return False
        content = content[step]
    return isinstance(content, dict) and content.get("enabled") is False


def _vary(sampler: Sampler, node: Node, value: Json, path: FieldPath) -> Iterator[Variation]:
    """Yield the variations of a value that the sample has."""
    usual = _usual(node, path)
    if isinstance(value, dict):
        if isinstance(usual, dict) and usual | value != value:
            yield Variation(path, usual | value, _USUAL)
        elif usual is None and node.schema.values and node.values and not node.values.schema.int_or_string:
            yield Variation(
                path / _NEW, next(iter(value.values()), _new_value(sampler, node.values)), _ADDED, is_guess=True
            )
        yield from _vary_fields(sampler, node, value, path)
    elif isinstance(value, list):
        if isinstance(usual, list):
            yield Variation(path, value + usual, _USUAL)
        elif node.items and not node.items.properties:
            yield Variation(path, [*value, _new_value(sampler, node.items)], _ADDED, is_guess=True)
        if len(value) > 1:
            yield Variation(path / (len(value) - 1), ABSENT, _REMOVED)
        for index, item in enumerate(value[:_MAX_ITEMS]):
            yield from _vary(sampler, node.items or Node(ANY, node.kube), item, path / index)
    elif node.schema.enum:
        yield from _enum_values(node, value, path)
    else:
        step = -1 if path[-2:] in _REQUESTS else 1
        changed = _changed(node, value, step)
        if changed == f"{value}-edited":
            yield Variation(path, changed, _GUESSED, is_guess=True)
        elif changed is not None:
            yield Variation(path, changed, _CHANGED)


def _vary_fields(sampler: Sampler, node: Node, value: JsonObject, path: FieldPath) -> Iterator[Variation]:
    """Yield the variations that remove, change or add a field of an object in the sample."""
    is_list_item = bool(path) and isinstance(path[-1], int)
    for key, item in value.items():
        if item is None or (key == "name" and is_list_item):
            continue
        # Removing a section turns a feature off, after which operators often leave its objects behind.
        rank = _CHANGED if isinstance(item, dict) else _REMOVED
        yield Variation(path / key, ABSENT, rank)
        yield from _vary(sampler, node.child(key) or Node(ANY, node.kube), item, path / key)
    yield from _add_fields(sampler, node, [key for key in node.properties if key not in value], path, 0)


def _add_fields(
    sampler: Sampler, node: Node, keys: Iterable[str], path: FieldPath, parents: int
) -> Iterator[Variation]:
    """Yield values for some absent fields of an object. In a pod spec or a container, a guess only breaks the pod."""
    is_part_of_pod = not _POD_FIELDS.isdisjoint(node.properties)
    for key in keys:
        for variation in _add(sampler, node.properties[key], path / key, parents):
            if not (variation.is_guess and is_part_of_pod):
                yield variation


def _add(sampler: Sampler, node: Node, path: FieldPath, parents: int) -> Iterator[Variation]:
    """Yield values for a field that the sample lacks, and for the fields in it below ``parents`` that it lacks too."""
    schema = node.schema
    if (usual := _usual(node, path)) is not None:
        yield Variation(path, usual, _USUAL + min(parents, _NEAR))
    elif node.properties:
        is_opaque = str(path[-1]).lower().endswith(_OPAQUE) or "httpGet" in node.properties
        if is_opaque or parents == _MAX_NEW_PARENTS:
            return
        alone = [key for key in node.properties if set(node.required) <= {key}]
        yield from _add_fields(sampler, node, alone, path, parents + 1)
    elif parents > _NEAR:
        return
    elif schema.enum:
        yield from _enum_values(node, schema.default, path)
    elif schema.type in ("boolean", "integer") or (schema.type == "string" and schema.has_default):
        if (value := _changed(node, _implied(sampler, node))) is not None:
            yield Variation(path, value, _ADDED)
    elif schema.type in ("string", "array") or schema.values or schema.int_or_string:
        yield Variation(path, _new_value(sampler, node), _GUESSED, is_guess=True)


def _enum_values(node: Node, current: Json, path: FieldPath) -> Iterator[Variation]:
    """Yield some other values of an enum. Each usually selects another branch of the operator."""
    others = [value for value in node.schema.enum if value not in (current, None, "")]
    for value in others[:_MAX_ENUM_VALUES]:
        yield Variation(path, value, _USUAL, is_enum=True)


class _EditChoices(Choices):
    """Makes a small value that is not empty, and that is easy to recognize in an operator's objects."""

    @override
    def values(self, node: Node) -> Iterable[Json]:
        return filter(node.accepts, [1 if node.schema.int_or_string else _NEW])

    @override
    def sets(self, node: Node, name: str) -> bool:
        return name == "name" and not node.required

    @override
    def size(self, node: Node) -> int:
        return 1

    @override
    def key(self, position: int) -> str:
        return f"{_NEW}{position or ''}"


def _new_value(sampler: Sampler, node: Node) -> Json:
    """Return a value for a field about which only its schema is known."""
    return sampler.generator.generate(node, _EditChoices())


def _implied(sampler: Sampler, node: Node) -> Json:
    """Return the value that an absent scalar probably stands for."""
    if node.schema.has_default:
        return node.schema.default
    if node.schema.type == "boolean":
        return False
    return sampler.generator.minimal(node)


def _usual(node: Node, path: FieldPath) -> Json:
    """Return the usual value for a field, or None if there is none that its schema accepts."""
    name = str(path[-1]).lower() if path else ""
    if name == "matchlabels":  # A selector must go on matching the labels, which a single edit cannot ensure.
        return None
    return next((value for end, value in _USUAL_VALUES.items() if name.endswith(end) and node.accepts(value)), None)


def _changed(node: Node, value: Json, step: int = 1) -> Json:
    """Return a scalar that is close to a given one and valid, or None if there is none."""
    return next(filter(node.accepts, scalars.similar(value, node.schema, step)), None)
