"""Generates valid custom resources that differ in their values and in the fields that they have."""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Callable, Iterable, Iterator
from functools import partial
from random import Random
from typing import Final, NamedTuple

from typing_extensions import override

from crdkit.apiextensions.schema.structural import RESOURCE_FIELDS
from crdkit.apimachinery.meta.types import ABSENT, Json, JsonObject
from crdkit.checkers.samples.generator import Generator
from crdkit.checkers.samples.nodes import MAX_SIZE, Node, SchemaPath, size_of
from crdkit.checkers.samples.sampler import Sampler
from crdkit.checkers.versions.fields import Part, Path, all_fields, is_within, replaced, subfields, whole
from crdkit.checkers.versions.tester.values import Syntax, Values, ValueSource, is_arbitrary, is_free_form

_SEVERAL: Final = 2
_LONGEST: Final = 3
_MAX_SAMPLE_VALUES: Final = 10
_REPAIR_ATTEMPTS: Final = 30
_EMBEDDING_ATTEMPTS: Final = 100
_MAP_KEYS: Final = {1: "example.com/Key2"}
"""The keys of a map that are not plain words, by position."""
_UNDECLARED: Final = "undeclared"
_METADATA: Final = {"labels": {"example.com/label": "kept"}, "annotations": {"example.com/annotation": "kept"}}


class Style(NamedTuple):
    """The probabilities with which an object is generated.

    ``density`` is that of an optional field being set, and ``boundary`` that of a value being zero or empty.
    A list has ``several`` items, or one that is ``repeated``. Optional objects, lists and maps are set down to
    ``depth`` levels.
    """

    density: float
    boundary: float = 0.0
    unusual: float = 0.0
    several: float = 0.3
    repeated: float = 0.0
    depth: int = 1000


FULL: Final = Style(density=1.0)
_SHALLOW: Final = Style(density=1.0, several=0.0, depth=0)


def shape(node: Node, value: Json) -> str:
    """Return a key that is the same for the values of a field that test the same thing, such as all long lists."""
    if value is ABSENT:
        return "absent"
    if value is None or not subfields(node):
        return repr(value)
    if node.properties:
        return "minimal" if value.keys() <= {*node.required} else "set"
    return ("empty", "one", "several")[min(len(value), _SEVERAL)]


def undeclared_path(part: Part) -> Path:
    """Return the path of the undeclared field that was made up for an object, or an empty path if it has none."""
    if isinstance(part.value, dict) and _UNDECLARED in part.value.keys() - part.node.properties.keys():
        return *part.path, _UNDECLARED
    return ()


def _within_oversized(node: Node) -> Iterator[Node]:
    """Yield the fields at or below ``node`` that are too large to generate, and the fields inside those."""
    if node.is_oversized:
        yield node
        yield from (inner for _, inner in all_fields(node))
    else:
        for child in subfields(node).values():
            yield from _within_oversized(child)


class _Builder(Generator):
    """A `Generator` that fills in required fields with the values that a conversion is known to accept."""

    def __init__(self, owner: ObjectGenerator) -> None:
        sampler = owner.sampler
        super().__init__(sampler.root, sampler.version.api_version, sampler.crd.kind)
        self._owner = owner

    @override
    def minimal(self, node: Node) -> Json:
        if node not in self._owner.paths or node.is_oversized:
            return super().minimal(node)
        if node is not self._owner.root and not subfields(node):
            return next(iter(self._owner.usable(node)), super().minimal(node))
        value = super().minimal(node)
        if node.items and not value and self._owner.avoids(node, value):
            return [self.minimal(node.items)]
        for name, child in node.properties.items():
            if name not in value and self._owner.avoids(child, ABSENT):
                value = value | {name: self.minimal(child)}
        return value

    @override
    def embed(self, node: Node, path: SchemaPath, value: Json) -> Json:
        """Build a small value for ``node`` around ``value``, or return `ABSENT` as soon as a part of it is invalid."""
        if path:
            child = node.child(path[0])
            assert child is not None
            inner = self.embed(child, path[1:], value)
            if inner is ABSENT:
                return ABSENT
            parent = self._with_child(node, self.minimal(node), path[0], inner)
            value = self.repair(node, parent, path, attempts=_EMBEDDING_ATTEMPTS)
        return ABSENT if node.relates_children and not node.accepts(value) else value


class ObjectGenerator:
    """Generates the custom resources of one version, and keeps track of what has been tested.

    The caller passes each object that was converted to `record`, and the causes of failures to `avoid`, `exclude`
    and `use`, so that one failure does not hide the rest. The values in ``samples``, which are the user's objects, are
    used beside made-up ones. Objects share their parts and must not be modified.
    """

    def __init__(self, sampler: Sampler, seed: int, samples: Iterable[JsonObject] = ()) -> None:
        self.sampler: Final = sampler
        self.root: Final = sampler.root
        self.paths: Final = {self.root: ()} | {node: field for field, node in all_fields(self.root)}
        self._oversized: Final = set(_within_oversized(self.root))
        self._random = Random(seed)  # noqa: S311 (not for security)
        self.source: Final = ValueSource(self._random)
        self.exercised: Final[set[SchemaPath]] = set()
        """The fields without subfields that have had a value in a converted object."""
        self._values: dict[Node, Values] = {}
        self._tested: set[tuple[Node, str]] = set()
        self._avoided: set[tuple[Node, str]] = set()
        self._exclusions: Counter[Node] = Counter()
        self._uses: Counter[Node] = Counter()
        self._builder = _Builder(self)
        self._sample_values: dict[Node, list[Json]] = defaultdict(list)
        for sample in samples:
            for part in whole(self.root, sample).walk():
                known = self._sample_values[part.node]
                if not subfields(part.node) and part.value and part.value not in known:
                    known.append(part.value)

    # What has been tested, and what the conversion cannot handle.

    def record(self, obj: JsonObject) -> None:
        """Note the fields and values of an object that went through the conversion."""
        top = whole(self.root, obj)
        for part in (top, *top.walk()):
            self._tested.add((part.node, shape(part.node, part.value)))
            if not subfields(part.node) and (part.value or part.value == self.minimal(part.node)):
                self.exercised.add(part.field)
            elif isinstance(part.value, dict):
                absent = part.node.properties.keys() - part.value.keys()
                self._tested.update((part.node.properties[name], shape(part.node, ABSENT)) for name in absent)

    def has_tested(self, node: Node, value: Json) -> bool:
        """Return whether a value of the same `shape` has been converted in a field."""
        return (node, shape(node, value)) in self._tested

    def avoid(self, node: Node, value: Json) -> None:
        """Stop giving a field values with the `shape` of ``value``, which may be `ABSENT`."""
        self._avoided.add((node, shape(node, value)))
        self._builder = _Builder(self)

    def avoids(self, node: Node, value: Json) -> bool:
        """Return whether `avoid` was called for a field and a value of the same shape."""
        return (node, shape(node, value)) in self._avoided

    def exclude(self, node: Node) -> None:
        """Stop setting an optional field beside others. After a second call, it is not tried alone either."""
        self._exclusions[node] += 1

    def use(self, node: Node, values: Values) -> None:
        """Replace the values of a field."""
        self._values[node] = values
        self._builder = _Builder(self)

    def values(self, node: Node) -> Values:
        """Return the values of a field without subfields."""
        if node not in self._values:
            names = [step for step in self.paths[node] if isinstance(step, str)]
            values = self.source.values(node, names[-1] if names else "")
            self._values[node] = values._replace(
                boundary=self._sample_values[node][:_MAX_SAMPLE_VALUES] + values.boundary
            )
        return self._values[node]

    def usable(self, node: Node) -> list[Json]:
        """Return the ordinary values of a field that are not avoided, or else its boundary values."""
        values = self.values(node)
        return self._not_avoided(node, values.ordinary) or self._not_avoided(node, values.boundary)

    def ordinary_value(self, part: Part) -> Json:
        """Return an ordinary value in place of a generated boundary or unusual one, and any other as it is."""
        if subfields(part.node) or part.value in self._sample_values[part.node]:
            return part.value
        values = self.values(part.node)
        if part.value in values.ordinary or part.value not in (*values.boundary, *values.unusual):
            return part.value
        return self.minimal(part.node)

    def is_made_up(self, part: Part) -> bool:
        """Return whether a part's value is arbitrary, so that a conversion may have a reason not to expect it."""
        if part.value is ABSENT or subfields(part.node) or part.value in self._sample_values[part.node]:
            return False
        return is_arbitrary(part.node, part.value)

    def has_unusual_value(self, obj: JsonObject) -> bool:
        """Return whether an object has an unusual value, a repeated list item or a made-up undeclared field."""
        top = whole(self.root, obj)
        return any(map(self._is_unusual, (top, *top.walk())))

    def _is_unusual(self, part: Part) -> bool:
        if undeclared_path(part):
            return True
        if part.path and not subfields(part.node):
            return part.value in self.values(part.node).unusual
        return isinstance(part.value, list) and any(part.value.count(item) > 1 for item in part.value)

    def _not_avoided(self, node: Node, values: list[Json]) -> list[Json]:
        return [value for value in values if not self.avoids(node, value)]

    # Whole objects. Any of them may be invalid.

    def minimal(self, node: Node) -> Json:
        """Generate the smallest value of a field, or the smallest object if ``node`` is the root."""
        return self._builder.minimal(node)

    def random(self, style: Style) -> JsonObject:
        """Generate a random object with a label and an annotation."""
        obj: JsonObject = self.draw(self.root, style)
        return obj | {"metadata": obj["metadata"] | _METADATA}

    def in_syntax(self, obj: JsonObject, syntax: Syntax) -> JsonObject:
        """Return a copy of an object in which each made-up word is in another syntax, if its field allows that."""
        for part in whole(self.root, obj).walk():
            if (
                isinstance(part.value, str)
                and part.value.isalnum()
                and part.value[0].isalpha()
                and self.is_made_up(part)
            ):
                for value in self.source.in_syntax(part.node, syntax).ordinary[:1]:
                    obj = replaced(obj, part.path, value)
        return obj

    def around(self, node: Node, value: Json) -> JsonObject | None:
        """Generate a small object in which the field ``node`` has ``value``, or None if the rules seem to forbid it."""
        obj = self._builder.embed(self.root, self.paths[node], value)
        return obj if isinstance(obj, dict) else None

    def shallow(self, node: Node) -> Json:
        """Generate a value for a field with all its scalars, but without optional objects, lists and maps."""
        return self.draw(node, _SHALLOW)

    def untested(self, node: Node) -> Iterator[Callable[[], JsonObject | None]]:
        """Yield a function that generates a small object for each case that a field has not been tested with.

        The cases are its values or sizes, and the absence of each of its optional subfields.
        """
        if node in self._oversized:
            return
        for value in self._choices(node):
            # The user's values have been tested only in their own objects, and may select a branch of the conversion.
            is_new = not self.has_tested(node, value) or value in self._sample_values[node]
            if is_new and not self.avoids(node, value) and not self.is_excluded(node):
                yield partial(self.around, node, value)
        for name, child in subfields(node).items():
            if name not in node.properties or name in node.required or self.is_excluded(node):
                continue
            if not self.has_tested(child, ABSENT) and not self.avoids(child, ABSENT):
                yield partial(self._without, node, name)

    def _without(self, node: Node, name: str) -> JsonObject | None:
        return self.around(node, {key: value for key, value in self.shallow(node).items() if key != name})

    def is_excluded(self, node: Node) -> bool:
        """Return whether `exclude` or its size has ruled out a field, or one that contains it, for good."""
        if node in self._oversized:
            return True
        field = self.paths[node]
        excluded = (self.paths[other] for other, count in self._exclusions.items() if count > 1)
        return any(is_within(field, parent) for parent in excluded)

    def _choices(self, node: Node) -> Iterator[Json]:
        if node is not self.root and not subfields(node):
            ordinary = self.usable(node)
            is_tested = any(self.has_tested(node, value) for value in ordinary)
            if node.finite_values:
                yield from ordinary
            elif not is_tested:
                yield from ordinary[:1]
            yield from self.values(node).boundary
        elif node.properties:
            yield self.minimal(node)
        else:
            for size in range(_SEVERAL + 1):
                if node.accepts(value := self._collection(node, _SHALLOW, size)):
                    yield value

    # The values of single fields.

    def draw(self, node: Node, style: Style) -> Json:
        """Generate a random value for a field. It is valid unless no valid one was found."""
        if node.is_oversized:
            return self.minimal(node)
        if node is not self.root and not subfields(node):
            return self._scalar(node, style)
        value = self._object(node, style) if node.properties else self._collection(node, style, self._size(node, style))
        is_constrained = node.relates_children or node.schema.list_type in ("set", "map")
        if is_constrained and not node.accepts(value):
            return self._valid_subset(node, value)
        return value

    def _scalar(self, node: Node, style: Style) -> Json:
        values = self.values(node)
        for probability, group in ((style.unusual, values.unusual), (style.boundary, values.boundary)):
            options = self._not_avoided(node, group)
            if options and self._random.random() < probability:
                untested = [value for value in options if not self.has_tested(node, value)]
                return self._random.choice(untested or options)
        options = self.usable(node)
        if not options:
            return self.minimal(node)
        # Going through the values in turn makes the items of a list differ. Booleans must not change in step.
        self._uses[node] += self._random.randint(1, 2) if len(options) == _SEVERAL else 1
        return options[self._uses[node] % len(options)]

    def _object(self, node: Node, style: Style) -> JsonObject:
        fields: JsonObject = {}
        if node.schema.embedded_resource:
            fields = {name: value for name, value in self.minimal(node).items() if name in RESOURCE_FIELDS}
        for name, child in subfields(node).items():
            if not isinstance(name, str):
                continue
            is_needed = name in node.required or self.avoids(child, ABSENT)
            if is_needed or self._is_drawn(child, style):
                fields[name] = self.draw(child, style._replace(depth=style.depth - 1))
        if style.unusual and is_free_form(node) and self._random.random() < style.unusual:
            fields[_UNDECLARED] = "kept"
        return fields

    def _is_drawn(self, node: Node, style: Style) -> bool:
        if self._exclusions[node] or node.is_oversized or self._random.random() >= style.density:
            return False
        if subfields(node):
            return style.depth > 0
        return bool(self.usable(node))

    def _size(self, node: Node, style: Style) -> int:
        size = 1
        if self._random.random() < style.boundary:
            size = 0
        elif self._random.random() < style.several:
            size = self._random.randint(_SEVERAL, _LONGEST)
        if self.avoids(node, [None] * size):
            size = 1
        schema = node.schema
        limit = schema.max_items if node.items else schema.max_properties
        size = max(size, schema.min_items or 0, schema.min_properties or 0)
        return size if limit is None else min(size, limit)

    def _collection(self, node: Node, style: Style, size: int) -> Json:
        (child,) = subfields(node).values()
        # All items but the last are sparse, so that nested lists do not multiply into a huge object.
        sparse = style._replace(density=style.density / 2, several=0.0)
        items: list[Json] = []
        room = MAX_SIZE
        while len(items) < size and room > 0:
            items.append(self.draw(child, style if len(items) == size - 1 else sparse))
            room -= size_of(items[-1])
        if node.items:
            repeated = [*items, *items[:1]]
            if style.repeated and self._random.random() < style.repeated and node.accepts(repeated):
                return repeated
            return items
        return {_MAP_KEYS.get(index, f"key{index + 1}"): item for index, item in enumerate(items)}

    def _valid_subset(self, node: Node, value: Json) -> Json:
        """Return a valid value for a field with as many of the subfields or items of the invalid ``value`` as fit."""
        if isinstance(value, list):
            items: list[Json] = []
            for item in value:
                if node.accepts([*items, item]):
                    items.append(item)
            return items or self._builder.repair(node, value[:1], attempts=_REPAIR_ATTEMPTS)
        if not node.properties:
            return self._builder.repair(node, value, attempts=_REPAIR_ATTEMPTS)
        names = list(value)
        self._random.shuffle(names)
        return self._extended(node, self.minimal(node), value, names)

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
