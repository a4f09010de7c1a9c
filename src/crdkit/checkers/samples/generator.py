"""Generates values for a schema, by building one and editing it until the CEL rules pass.

This is the one generator for samples, proofs, the conversion test and explore's edits, which configure it with
`Choices`. Its three methods differ in what they do when a rule fails: `minimal` searches for edits that satisfy it,
`generate` quickly leaves fields out, and `full` repairs each field in turn, which is slow but keeps the most.
"""

import heapq
from collections import deque
from collections.abc import Callable, Iterable, Iterator
from itertools import chain, cycle, islice, takewhile
from typing import Final

from crdkit.apiextensions.schema.structural import RESOURCE_FIELDS, TYPE_FIELDS
from crdkit.apimachinery.meta import paths
from crdkit.apimachinery.meta.grouping import interleaved
from crdkit.apimachinery.meta.paths import ANY_ITEM, ANY_KEY, METADATA, ROOT, FieldPath, PathStep
from crdkit.apimachinery.meta.types import ABSENT, Json, JsonObject
from crdkit.apimachinery.meta.values import deep_equal
from crdkit.checkers.samples import scalars
from crdkit.checkers.samples.hints import Hints
from crdkit.checkers.samples.nodes import MAX_SIZE, Node, size_of

_MAX_REPAIR_ATTEMPTS: Final = 600
_EMBEDDING_ATTEMPTS: Final = 100
_QUICK_REPAIR_ATTEMPTS: Final = 30
_MAX_RESIZE_ATTEMPTS: Final = 20
_MAX_ELEMENTS: Final = 10_001
"""The size of the largest generated list or map."""
_MAX_EDITED_ELEMENTS: Final = 300
"""The size of the largest list or map to try while repairing a value. It is lower, as each try is validated."""
_MAP_KEY: Final = "key"
_EMBEDDED_TYPE: Final = {"apiVersion": "example.com/v1", "kind": "Example"}


class Choices:
    """Decides what a `Generator` puts in a value where the schema leaves that open. By default, nothing is added."""

    def values(self, node: Node) -> Iterable[Json]:
        """Return valid values for a field without subfields. The first one is used, or else the simplest."""
        return ()

    def sets(self, node: Node, name: str) -> bool:
        """Return whether an object gets its optional field ``name``."""
        return False

    def size(self, node: Node) -> int:
        """Return the number of items of a list or a map. The limits of its schema take precedence."""
        return 0

    def key(self, position: int) -> str:
        """Return the key of an item of a map."""
        return f"{_MAP_KEY}{position or ''}"

    def for_field(self) -> Choices:
        """Return the choices for the fields of an object."""
        return self

    def for_item(self, *, is_last: bool) -> Choices:
        """Return the choices for an item of a list or a map."""
        return self

    def by_priority(self, names: list[str]) -> list[str]:
        """Return the fields of an invalid object in the order in which they are kept, as long as they are valid."""
        return names

    def finish(self, node: Node, value: Json) -> Json:
        """Return an object, a list or a map that `Generator.generate` has built, with any further content."""
        return value


class Generator:
    """Generates example values for the custom resource schema ``root`` and for the fields in it.

    Each method tries a limited number of candidates, always in the same order. It may return an invalid value if
    none fits, so callers must validate. Results share their nested values and must not be modified.
    """

    def __init__(self, root: Node, api_version: str, kind: str, choices: Choices) -> None:
        self._root = root
        self._choices = choices
        self._root_type = {"apiVersion": api_version, "kind": kind}
        self._minimal: dict[Node, Json] = {}

    def minimal(self, node: Node) -> Json:
        """Generate a value for the schema ``node`` with as few fields as it and the generator's choices allow."""
        if node not in self._minimal:
            self._minimal[node] = self._chosen_minimal(node)
        return self._minimal[node]

    def _chosen_minimal(self, node: Node) -> Json:
        if node.is_oversized:
            return self._build_minimal(node)
        if self._is_leaf(node):
            return next(iter(self._choices.values(node)), self._build_minimal(node))
        value = self._build_minimal(node)
        if node.items and not value and self._choices.size(node):
            return [self.minimal(node.items)]
        for name, child in node.properties.items():
            if isinstance(value, dict) and name not in value and self._choices.sets(node, name):
                value = value | {name: self.minimal(child)}
        return value

    def _is_leaf(self, node: Node) -> bool:
        return node is not self._root and not node.subfields

    def _build_minimal(self, node: Node) -> Json:
        schema = node.schema
        if node.is_oversized:
            return {"array": [], "string": ""}.get(schema.type, self._resource_fields(node))
        if schema.type == "array" and not schema.enum:
            return self.repair(node, self._resize_list(node, [], schema.min_items or 0))
        if schema.type in ("object", "") and not (schema.int_or_string or schema.enum):
            return self.repair(node, self._grow_object(node, self._required_fields(node), schema.min_properties or 0))
        documented = [value for value in (schema.example, schema.default) if value is not ABSENT and value]
        options = chain(documented, scalars.candidates(schema, node.hints))
        return next(filter(node.accepts, options), next(scalars.candidates(schema, node.hints), 0))

    def _required_fields(self, node: Node) -> JsonObject:
        fields = {name: self.minimal(child) for name in node.required if (child := node.child(name))}
        return fields | self._resource_fields(node)

    def _resource_fields(self, node: Node) -> JsonObject:
        """Return the apiVersion, kind and metadata of a resource, and nothing for other fields."""
        if not node.schema.embedded_resource:
            return {}
        type_fields = self._root_type if node is self._root else _EMBEDDED_TYPE
        fields: JsonObject = {
            name: value for name, value in type_fields.items() if node.properties[name].accepts(value)
        }
        return fields | {"metadata": {"name": self.minimal(node.properties["metadata"].properties["name"])}}

    def generate(self, node: Node, choices: Choices) -> Json:
        """Generate a value for a schema with the fields and items that ``choices`` asks for, as far as they fit."""
        if node.is_oversized:
            return self.minimal(node)
        if self._is_leaf(node):
            value = next(iter(choices.values(node)), ABSENT)
            return self.minimal(node) if value is ABSENT else value
        value = self._object(node, choices) if node.properties else self._collection(node, choices)
        value = choices.finish(node, value)
        is_constrained = node.relates_children or node.schema.list_type in ("set", "map")
        return self._valid_subset(node, value, choices) if is_constrained and not node.accepts(value) else value

    def _object(self, node: Node, choices: Choices) -> JsonObject:
        fields: JsonObject = {}
        if node.schema.embedded_resource:
            fields = {name: value for name, value in self.minimal(node).items() if name in RESOURCE_FIELDS}
        for name, child in node.subfields.items():
            if isinstance(name, str) and (name in node.required or choices.sets(node, name)):
                fields[name] = self.generate(child, choices.for_field())
        return fields

    def _collection(self, node: Node, choices: Choices) -> Json:
        schema = node.schema
        size = max(choices.size(node), schema.min_items or 0, schema.min_properties or 0)
        limit = schema.max_items if node.items else schema.max_properties
        return self.collection(node, choices, size if limit is None else min(size, limit))

    def collection(self, node: Node, choices: Choices, size: int) -> Json:
        """Generate a list or a map with ``size`` items, or with fewer if they would exceed `MAX_SIZE`."""
        (child,) = node.subfields.values()
        items: list[Json] = []
        total_size = 0
        while len(items) < size and total_size < MAX_SIZE:
            items.append(self.generate(child, choices.for_item(is_last=len(items) == size - 1)))
            total_size += size_of(items[-1])
        return items if node.items else {choices.key(position): item for position, item in enumerate(items)}

    def _valid_subset(self, node: Node, value: Json, choices: Choices) -> Json:
        """Return a valid value for a field with as many of the subfields or items of the invalid ``value`` as fit."""
        if isinstance(value, list):
            items: list[Json] = []
            for item in value:
                if node.accepts([*items, item]):
                    items.append(item)
            return items or self.repair(node, value[:1], attempts=_QUICK_REPAIR_ATTEMPTS)
        if not node.properties:
            return self.repair(node, value, attempts=_QUICK_REPAIR_ATTEMPTS)
        return self._extended(node, self.minimal(node), value, choices.by_priority(list(value)))

    def _extended(self, node: Node, valid: JsonObject, value: JsonObject, names: list[str]) -> JsonObject:
        """Copy the fields ``names`` from ``value`` into ``valid``, apart from those that would make it invalid."""
        extended = valid | {name: value[name] for name in names}
        if node.accepts(extended):
            return extended
        if len(names) <= 1:
            return valid
        middle = len(names) // 2
        valid = self._extended(node, valid, value, names[:middle])
        return self._extended(node, valid, value, names[middle:])

    def full(self, node: Node) -> Json:
        """Generate a value for a schema with as many fields as can be valid together, and non-empty lists and maps."""
        value = self.minimal(node)
        if node.is_oversized:
            return value
        children = {step: self.full(child) for step, child in node.subfields.items()}
        usable = {step: child for step, child in children.items() if node.children[step].accepts(child)}
        complete = value
        for step, child in usable.items():
            complete = self._with_child(node, complete, step, child)
        if not usable or node.accepts(complete):
            return complete
        for step, child in usable.items():
            for option in (child, self.minimal(node.children[step])):
                extended = self.repair(
                    node, self._with_child(node, value, step, option), ROOT / step, _QUICK_REPAIR_ATTEMPTS
                )
                if size_of(extended) >= size_of(value) and node.accepts(extended):
                    value = extended
                    break
        return value

    def embed(self, node: Node, path: FieldPath, value: Json, *, only_valid: bool = False) -> Json:
        """Build a small example for the schema ``node`` around ``value``, which is placed at ``path``.

        For example, 3 at ``spec.replicas`` gives ``{"spec": {"replicas": 3}}``, plus any required fields. With
        ``only_valid``, the search is shorter, and returns `ABSENT` as soon as a parent of the value stays invalid.
        """
        if path:
            child = node.child(path[0])
            assert child is not None
            inner = self.embed(child, path[1:], value, only_valid=only_valid)
            if only_valid and inner is ABSENT:
                return ABSENT
            parent = self._with_child(node, self.minimal(node), path[0], inner)
            value = self.repair(node, parent, path, _EMBEDDING_ATTEMPTS if only_valid else _MAX_REPAIR_ATTEMPTS)
        return ABSENT if only_valid and node.relates_children and not node.accepts(value) else value

    def variants(self, node: Node, hints: Hints) -> Iterator[Json]:
        """Yield distinct example values for a schema: the simplest, then copies with one change, with two, and so on.

        ``hints`` supplies the fields to change and the constants to try. Some of the values may be invalid, and the
        sequence may be infinite.
        """
        pending = deque([self.minimal(node)])
        seen = {repr(pending[0])}
        yield pending[0]
        while pending:
            for variant in _unseen(self._edits(node, pending.popleft(), hints), seen):
                if isinstance(variant, dict | list):
                    pending.append(variant)
                yield variant

    def _with_child(self, node: Node, parent: Json, step: PathStep, child: Json) -> Json:
        if step is ANY_ITEM:
            return self._resize_list(node, [child], max(len(parent), 1))
        fields = parent if isinstance(parent, dict) else {}
        if step is ANY_KEY:
            key = next(name for name in chain(fields, _map_keys()) if name not in node.properties)
            return {key: child} | fields | {key: child}  # `paths.get` follows the first key
        return fields | {step: child}

    def repair(
        self,
        node: Node,
        value: Json,
        keep: FieldPath = ROOT,
        attempts: int = _MAX_REPAIR_ATTEMPTS,
        condition: Callable[[Json], bool] | None = None,
    ) -> Json:
        """Try to make an invalid example ``value`` satisfy the schema ``node`` through a series of small changes.

        Returns the first valid copy, or ``value`` itself after ``attempts`` tries. The field at the path ``keep`` is
        never changed, and only copies that satisfy ``condition`` are considered.
        """
        if not node.relates_children or node.is_oversized or node.accepts(value):
            return value
        queue, seen, kept = [(0, 0, value)], {repr(value)}, paths.get(value, keep)
        while queue:
            for edited in _unseen(self._edits(node, heapq.heappop(queue)[2], node.hints), seen):
                if len(seen) > attempts:
                    return value
                if (keep and not deep_equal(paths.get(edited, keep), kept)) or (condition and not condition(edited)):
                    continue
                if not (errors := node.count_errors(edited)):
                    return edited
                heapq.heappush(queue, (errors, len(seen), edited))
        return value

    def _edits(self, node: Node, value: Json, hints: Hints) -> Iterator[Json]:
        """Yield variations of an example ``value`` that each differ in one way, such as by an added field.

        ``hints`` says which fields to change and which constants to try.
        """
        if node.is_oversized:
            return
        if isinstance(value, dict):
            names = [name for name in node.properties if name in hints.fields]
            edits = [self._field_edits(node, value, name, hints) for name in names]
            yield from interleaved([*edits, self._map_edits(node, value, hints)])
        elif isinstance(value, list):
            yield from self._list_edits(node, value, hints)
        combined = Hints(set(), hints.constants + node.hints.constants, hints.patterns + node.hints.patterns)
        yield from filter(node.accepts, _unseen(scalars.candidates(node.schema, combined), {repr(value)}))

    def _field_edits(self, node: Node, fields: JsonObject, name: str, hints: Hints) -> Iterator[JsonObject]:
        child = node.child(name)
        if child is None or (node is self._root and name in TYPE_FIELDS):
            return
        if name not in fields:
            fields = fields | {name: self.minimal(child)}
            yield fields
        elif name not in node.required and child is not self._root.find(METADATA / "name"):
            yield {key: value for key, value in fields.items() if key != name}
        for edited in self._edits(child, fields[name], hints):
            yield fields | {name: self.repair(child, edited, attempts=20) if isinstance(edited, dict) else edited}

    def _map_edits(self, node: Node, fields: JsonObject, hints: Hints) -> Iterator[JsonObject]:
        if node.schema.values:
            keys = [*(list(fields)[:1] or [_MAP_KEY]), *hints.strings, *sorted(hints.fields), "Not valid!", ""]
            yield from ({key: value} for value in islice(fields.values(), 1) for key in keys)
            yield from interleaved(self._field_edits(node, fields, key, hints) for key in keys)
            for size in hints.sizes(_MAX_EDITED_ELEMENTS):
                yield self._grow_object(node, fields, size)

    def _list_edits(self, node: Node, items: list[Json], hints: Hints) -> Iterator[list[Json]]:
        if node.items is None:
            return
        items = items or [self.minimal(node.items)]
        yield from (items, items[:-1], [*items, items[-1]])
        for edited in self._edits(node.items, items[-1], hints):
            item = self.repair(node.items, edited, attempts=20)
            yield from ([*items[:-1], item], [*items, item], [*items[:-1], item, item])
        for size in hints.sizes(min(node.schema.max_items or _MAX_ELEMENTS, _MAX_EDITED_ELEMENTS)):
            yield self._resize_list(node, items, size)

    def sized(self, node: Node, size: int) -> Json:
        """Try to generate a string, list or object with ``size`` characters, items or fields for the schema ``node``.

        If the value cannot be resized, the schema's simplest example is returned.
        """
        value = self.minimal(node)
        if isinstance(value, str) and value and size <= scalars.MAX_STRING_LENGTH:
            return next(filter(node.accepts, islice(scalars.resized(value, size), _MAX_RESIZE_ATTEMPTS)), value)
        if isinstance(value, list):
            return self._resize_list(node, value, size)
        return self._grow_object(node, value, size) if isinstance(value, dict) else value

    def _grow_object(self, node: Node, fields: JsonObject, size: int) -> JsonObject:
        grown = dict(fields)
        for name in chain(node.properties, _map_keys()):
            if len(grown) >= size or (child := node.child(name)) is None:
                break
            grown.setdefault(name, self.minimal(child))
            size = min(size, MAX_SIZE // size_of(grown[name]))
        return grown

    def _resize_list(self, node: Node, items: list[Json], size: int) -> list[Json]:
        if node.items is None or size <= len(items):
            return items[:size]
        items = items or [self.minimal(node.items)]
        size = min(size, _MAX_ELEMENTS, MAX_SIZE // size_of(items[0]))
        more: Iterator[Json] = iter(())
        if node.schema.list_type in ("set", "map") or node.schema.validations:
            others = self._distinct(node.items, items[0], {*node.schema.list_map_keys, *node.hints.fields})
            more = _unseen(others, set(map(repr, items)))
        return list(islice(chain(items, more, cycle(items)), size))

    def _distinct(self, node: Node, value: Json, keys: set[str]) -> Iterator[Json]:
        """Yield variations of an item, such as ``a1`` and ``a2`` for ``a``, to fill a list with unique items.

        If the item is an object, the fields named in ``keys`` are varied if possible. Unlike
        `scalars.other_values`, this yields enough values for a long list.
        """
        if isinstance(value, dict):
            names = [name for name in node.properties if name in keys] or list(node.properties)
            fields = {name: node.properties[name] for name in [name for name in names if name in value] or names[:1]}
            free = {name: child for name, child in fields.items() if not child.schema.enum} or fields
            columns = {
                name: self._distinct(child, value.get(name, self.minimal(child)), keys) for name, child in free.items()
            }
            while row := {name: other for name, column in columns.items() for other in islice(column, 1)}:
                yield value | row
            return
        if type(value) in (str, int) and not node.schema.enum:
            numbered = (value + type(value)(number) for number in range(1, _MAX_ELEMENTS))
            yield from takewhile(node.accepts, numbered)
        yield from self._edits(node, value, Hints())


def _map_keys() -> Iterator[str]:
    yield _MAP_KEY
    yield from (f"{_MAP_KEY}{number}" for number in range(1, _MAX_ELEMENTS))


def _unseen(values: Iterable[Json], seen: set[str]) -> Iterator[Json]:
    for value in values:
        if (key := repr(value)) not in seen:
            seen.add(key)
            yield value
