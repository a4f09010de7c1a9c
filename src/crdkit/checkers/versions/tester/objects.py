"""Chooses the custom resources with which a conversion is tested. The `Generator` builds them."""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Callable, Iterable, Iterator
from functools import partial
from random import Random
from typing import Final, NamedTuple

from typing_extensions import override

from crdkit.apimachinery.meta import paths
from crdkit.apimachinery.meta.paths import ROOT, FieldPath
from crdkit.apimachinery.meta.types import ABSENT, Json, JsonObject
from crdkit.checkers.samples.distinct_values import Syntax, Values, ValueSource, is_arbitrary
from crdkit.checkers.samples.generator import Choices
from crdkit.checkers.samples.nodes import Node
from crdkit.checkers.samples.sampler import Sampler
from crdkit.checkers.versions.tester.elements import Element, root_element
from crdkit.checkers.versions.tester.unions import Union, Unions

_SEVERAL: Final = 2
_LONGEST: Final = 3
_MAX_SAMPLE_VALUES: Final = 10
_MAP_KEYS: Final = {1: "example.com/Key2"}
"""The keys of a map that are not plain words, by position."""
_UNDECLARED: Final = "undeclared"
_METADATA: Final = {"labels": {"example.com/label": "kept"}, "annotations": {"example.com/annotation": "kept"}}


class Style(NamedTuple):
    """The probabilities with which an object is generated.

    ``density`` is that of an optional field being set, and ``boundary`` that of a value being zero or empty.
    A list has ``several`` items, or one that is ``repeated``. Optional objects, lists and maps are set down to
    ``depth`` levels. With ``has_metadata``, the object has a label and an annotation.
    """

    density: float
    boundary: float = 0.0
    unusual: float = 0.0
    several: float = 0.3
    repeated: float = 0.0
    depth: int = 1000
    has_metadata: bool = True


FULL: Final = Style(density=1.0)
_SHALLOW: Final = Style(density=1.0, several=0.0, depth=0)


def value_class(node: Node, value: Json) -> str:
    """Return a key that is the same for the values of a field that test the same thing, such as all long lists."""
    if value is ABSENT:
        return "absent"
    if value is None or not node.subfields:
        return repr(value)
    if node.properties:
        return "minimal" if value.keys() <= {*node.required} else "set"
    return ("empty", "one", "several")[min(len(value), _SEVERAL)]


def undeclared_path(element: Element) -> FieldPath:
    """Return the path of the undeclared field that was made up for an object, or an empty path if it has none."""
    if isinstance(element.value, dict) and _UNDECLARED in element.value.keys() - element.node.properties.keys():
        return element.path / _UNDECLARED
    return ROOT


def _within_oversized(node: Node) -> Iterator[Node]:
    """Yield the fields at or below ``node`` that are too large to generate, and the fields inside those."""
    if node.is_oversized:
        yield node
        yield from (inner for _, inner in node.descendants())
    else:
        for child in node.subfields.values():
            yield from _within_oversized(child)


class _ConvertibleChoices(Choices):
    """Makes the smallest values that a conversion is known to accept."""

    def __init__(self, owner: ObjectGenerator) -> None:
        self._owner = owner

    @override
    def values(self, node: Node) -> Iterable[Json]:
        return self._owner.usable(node) if node in self._owner.paths else ()

    @override
    def sets(self, node: Node, name: str) -> bool:
        return self._owner.avoids(node.properties[name], ABSENT)

    @override
    def size(self, node: Node) -> int:
        return 1 if self._owner.avoids(node, []) else 0


class _RandomChoices(Choices):
    """Makes random values in a ``style``, without those that a conversion is known to fail on."""

    def __init__(self, owner: ObjectGenerator, random: Random, style: Style) -> None:
        self._owner = owner
        self._random = random
        self._style = style

    def _happens(self, probability: float) -> bool:
        return self._random.random() < probability

    @override
    def values(self, node: Node) -> Iterable[Json]:
        owner = self._owner
        values = owner.values(node)
        for probability, group in ((self._style.unusual, values.unusual), (self._style.boundary, values.boundary)):
            options = owner.not_avoided(node, group)
            if options and self._happens(probability):
                untested = [value for value in options if not owner.has_tested(node, value)]
                return [self._random.choice(untested or options)]
        options = owner.usable(node)
        if not options:
            return ()
        # Going through the values in turn makes list items differ. A random step keeps two Booleans apart.
        owner.uses[node] += self._random.randint(1, 2) if len(options) == _SEVERAL else 1
        return [options[owner.uses[node] % len(options)]]

    @override
    def sets(self, node: Node, name: str) -> bool:
        child = node.properties[name]
        if self._owner.avoids(child, ABSENT):
            return True
        if child in self._owner.isolated or child.is_oversized or not self._happens(self._style.density):
            return False
        return self._style.depth > 0 if child.subfields else bool(self._owner.usable(child))

    @override
    def size(self, node: Node) -> int:
        size = 1
        if self._happens(self._style.boundary):
            size = 0
        elif self._happens(self._style.several):
            size = self._random.randint(_SEVERAL, _LONGEST)
        return 1 if self._owner.avoids(node, [None] * size) else size

    @override
    def key(self, position: int) -> str:
        return _MAP_KEYS.get(position, f"key{position + 1}")

    @override
    def for_field(self) -> Choices:
        return _RandomChoices(self._owner, self._random, self._style._replace(depth=self._style.depth - 1))

    @override
    def for_item(self, *, is_last: bool) -> Choices:
        if is_last:
            return self
        # The other items are sparse, so that nested lists do not multiply into a huge object.
        sparse = self._style._replace(density=self._style.density / 2, several=0.0)
        return _RandomChoices(self._owner, self._random, sparse)

    @override
    def by_priority(self, names: list[str]) -> list[str]:
        self._random.shuffle(names)
        return names

    @override
    def finish(self, node: Node, value: Json) -> Json:
        style = self._style
        if node.properties and node.is_free_form and style.unusual and self._happens(style.unusual):
            return value | {_UNDECLARED: "kept"}
        if node.items and style.repeated and self._happens(style.repeated) and node.accepts(value + value[:1]):
            return value + value[:1]
        return value


class ObjectGenerator:
    """Generates the custom resources of one version, and keeps track of what has been tested.

    The caller passes each object that was converted to `record`, and the causes of failures to `avoid`, `exclude`
    and `use`, so that one failure does not hide the rest. The values in ``samples``, which are the user's objects, are
    used beside made-up ones. Whole objects keep to the ``unions``. Objects share their nested values and must not be
    modified.
    """

    def __init__(
        self, sampler: Sampler, seed: int, samples: Iterable[JsonObject] = (), unions: Unions | None = None
    ) -> None:
        self.sampler: Final = sampler
        self.root: Final = sampler.root
        self.paths: Final = {self.root: ROOT} | {node: field for field, node in self.root.descendants()}
        self._unions = unions or Unions(self.root)
        self._excluded: Final = set(_within_oversized(self.root))
        self._random = Random(seed)  # noqa: S311 (not for security)
        self.source: Final = ValueSource(self._random)
        self.exercised: Final[set[FieldPath]] = set()
        """The fields without subfields that have had a value in a converted object."""
        self._values: dict[Node, Values] = {}
        self._tested: set[tuple[Node, str]] = set()
        self._avoided: set[tuple[Node, str]] = set()
        self.isolated: Final[set[Node]] = set()
        """The optional fields that random objects no longer have."""
        self.uses: Final[Counter[Node]] = Counter()
        """The position of the last ordinary value that each field got."""
        self._generator = self.sampler.generator_with(_ConvertibleChoices(self))
        self._sample_values: dict[Node, list[Json]] = defaultdict(list)
        for sample in samples:
            for element in root_element(self.root, sample).walk():
                known = self._sample_values[element.node]
                if not element.node.subfields and element.value and element.value not in known:
                    known.append(element.value)

    # What has been tested, and what the conversion cannot handle.

    def record(self, obj: JsonObject) -> None:
        """Note the fields and values of an object that went through the conversion."""
        top = root_element(self.root, obj)
        for element in (top, *top.walk()):
            self._tested.add((element.node, value_class(element.node, element.value)))
            if element.node.is_opaque:
                if self.is_from_sample(element):
                    self.exercised.add(element.field)
            elif not element.node.subfields and (element.value or element.value == self.minimal(element.node)):
                self.exercised.add(element.field)
            elif isinstance(element.value, dict):
                absent = element.node.properties.keys() - element.value.keys()
                self._tested.update(
                    (element.node.properties[name], value_class(element.node, ABSENT)) for name in absent
                )

    def has_tested(self, node: Node, value: Json) -> bool:
        """Return whether a value of the same `value_class` has been converted in a field."""
        return (node, value_class(node, value)) in self._tested

    def avoid(self, node: Node, value: Json) -> None:
        """Stop giving a field values with the `value_class` of ``value``, which may be `ABSENT`."""
        self._avoided.add((node, value_class(node, value)))
        self._generator = self.sampler.generator_with(_ConvertibleChoices(self))

    def avoids(self, node: Node, value: Json) -> bool:
        """Return whether `avoid` was called for a field and a value of the same class."""
        return (node, value_class(node, value)) in self._avoided

    def exclude(self, node: Node) -> None:
        """Stop setting an optional field, even in an object that has nothing else."""
        self.isolated.add(node)
        self._excluded.add(node)
        self._excluded.update(inner for _, inner in node.descendants())

    def use(self, node: Node, values: Values) -> None:
        """Replace the values of a field."""
        self._values[node] = values
        self._generator = self.sampler.generator_with(_ConvertibleChoices(self))

    def add_selector_values(self, node: Node, selections: list[str], *, are_all: bool) -> None:
        """Give a union's selector some values that do not count as made up.

        With ``are_all``, the conversion knows no other value. The made-up words are then replaced, apart from one that
        is tried as an unusual value.
        """
        if node.schema.enum:
            return
        values = self.values(node)
        self._sample_values[node] += [value for value in selections if value not in self._sample_values[node]]
        if are_all:
            self.use(node, Values(list(selections), [], values.ordinary[:1]))
        else:
            self.use(node, values._replace(boundary=values.boundary + selections))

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
        return self.not_avoided(node, values.ordinary) or self.not_avoided(node, values.boundary)

    def ordinary_value(self, element: Element) -> Json:
        """Return an ordinary value in place of a generated boundary or unusual one, and any other as it is."""
        if element.node.subfields or self.is_from_sample(element):
            return element.value
        values = self.values(element.node)
        if element.value in values.ordinary or element.value not in (*values.boundary, *values.unusual):
            return element.value
        return self.minimal(element.node)

    def other_value(self, element: Element) -> Json:
        """Return another usable value for a field without subfields, or the same value if there is none."""
        if element.node.subfields or element.node not in self.paths:
            return element.value
        return next((value for value in self.usable(element.node) if value != element.value), element.value)

    def is_from_sample(self, element: Element) -> bool:
        """Return whether one of the user's objects has an element's value in the same field."""
        return element.value in self._sample_values[element.node]

    def is_made_up(self, element: Element) -> bool:
        """Return whether an element's value is arbitrary, so that a conversion may have a reason not to expect it."""
        if element.value is ABSENT or element.node.subfields or self.is_from_sample(element):
            return False
        return is_arbitrary(element.node, element.value)

    def has_unusual_value(self, obj: JsonObject) -> bool:
        """Return whether an object has an unusual value, a repeated list item or a made-up undeclared field."""
        top = root_element(self.root, obj)
        return any(map(self._is_unusual, (top, *top.walk())))

    def _is_unusual(self, element: Element) -> bool:
        if undeclared_path(element):
            return True
        if element.path and not element.node.subfields:
            return element.value in self.values(element.node).unusual
        return isinstance(element.value, list) and any(element.value.count(item) > 1 for item in element.value)

    def not_avoided(self, node: Node, values: list[Json]) -> list[Json]:
        """Return those of some values for a field that are not avoided."""
        return [value for value in values if not self.avoids(node, value)]

    # Whole objects. Any of them may be invalid.

    def minimal(self, node: Node) -> Json:
        """Generate the smallest value of a field, or the smallest object if ``node`` is the root."""
        return self._generator.minimal(node)

    def random(self, style: Style) -> JsonObject:
        """Generate a random object."""
        obj = self._generator.generate(self.root, self._choices_for(style))
        obj = self._completed(self._unions.repair(obj, self._random))
        if not style.has_metadata:
            return obj
        return obj | {"metadata": obj["metadata"] | _METADATA}

    def _completed(self, obj: JsonObject) -> JsonObject:
        """Return an object with the needed members that it selects, unless the conversion is known to fail on them."""
        for member in self._unions.missing_members(obj):
            if not self.is_excluded(member.node):
                obj = paths.replace(obj, member.path, self.minimal(member.node))
        return obj

    def _choices_for(self, style: Style) -> Choices:
        return _RandomChoices(self, self._random, style)

    def in_syntax(self, obj: JsonObject, syntax: Syntax) -> JsonObject:
        """Return a copy of an object in which each made-up word is in another syntax, if its field allows that."""
        for element in root_element(self.root, obj).walk():
            if (
                isinstance(element.value, str)
                and element.value.isalnum()
                and element.value[0].isalpha()
                and self.is_made_up(element)
            ):
                for value in self.source.in_syntax(element.node, syntax).ordinary[:1]:
                    obj = paths.replace(obj, element.path, value)
        return obj

    def with_reversed_lists(self, obj: JsonObject) -> JsonObject:
        """Return a copy of an object in which the items of each list are in the opposite order."""
        for element in reversed(list(root_element(self.root, obj).walk())):
            if element.node.items and element.value:
                obj = paths.replace(obj, element.path, paths.get(obj, element.path)[::-1])
        return obj

    def around(self, node: Node, value: Json) -> JsonObject | None:
        """Generate a small object in which the field ``node`` has ``value``, or None if the rules seem to forbid it."""
        obj = self._embed(node, value)
        return obj and self._completed(obj)

    def _embed(self, node: Node, value: Json) -> JsonObject | None:
        obj = self._generator.embed(self.root, self.paths[node], value, only_valid=True)
        return self._unions.repair(obj, self._random, self.paths[node]) if isinstance(obj, dict) else None

    def selections(self, union: Union) -> Iterator[Callable[[], JsonObject | None]]:
        """Yield functions that generate small objects with each selector value and each member, alone and paired."""
        for value, members in union.selects.items():
            yield partial(self._selecting, union, value, "")
            for member in members:
                yield partial(self._selecting, union, value, member)
                yield partial(self._without_selector, union, value, member)

    def _without_selector(self, union: Union, value: str, member: str) -> JsonObject | None:
        obj = self._selecting(union, value, member)
        return obj and paths.replace(obj, self.paths[union.node] / union.selector, ABSENT)

    def _selecting(self, union: Union, value: str, member: str) -> JsonObject | None:
        node = union.node
        omitted = {name for name in union.members if not self.avoids(node.properties[name], ABSENT)}
        fields = {name: item for name, item in self.shallow(node).items() if name not in omitted}
        fields[union.selector] = value
        if member:
            fields[member] = self.shallow(node.properties[member])
        return self._embed(node, fields)

    def shallow(self, node: Node) -> Json:
        """Generate a value for a field with all its scalars, but without optional objects, lists and maps."""
        return self._generator.generate(node, self._choices_for(_SHALLOW))

    def untested(self, node: Node) -> Iterator[Callable[[], JsonObject | None]]:
        """Yield a function that generates a small object for each case that a field has not been tested with.

        The cases are its values or sizes, items that differ in only one key, and the absence of each optional subfield.
        """
        if self.is_excluded(node):
            return
        for value in self._cases(node):
            # The user's values have been tested only in their own objects, and may select a branch of the conversion.
            is_new = not self.has_tested(node, value) or value in self._sample_values[node]
            if is_new and not self.avoids(node, value) and not self.is_excluded(node):
                yield partial(self.around, node, value)
        if len(node.schema.list_map_keys) > 1:
            yield from (partial(self._differing_in, node, key) for key in node.schema.list_map_keys)
        for name, child in node.subfields.items():
            if name not in node.properties or name in node.required or self.is_excluded(node):
                continue
            if not self.has_tested(child, ABSENT) and not self.avoids(child, ABSENT):
                yield partial(self._without, node, name)

    def untested_unusual(self, node: Node) -> Iterator[Callable[[], JsonObject | None]]:
        """Yield a function that generates a small object for each unusual value that a field has not had."""
        if node is self.root or node.subfields or self.is_excluded(node):
            return
        for value in self.not_avoided(node, self.values(node).unusual):
            if not self.has_tested(node, value) and value in self.values(node).unusual:
                yield partial(self.around, node, value)

    def _differing_in(self, node: Node, key: str) -> JsonObject | None:
        """Generate an object with two items in a list that have the same keys but one, as 53/TCP and 53/UDP do."""
        assert node.items is not None
        if node.items.properties[key] not in self.paths:  # The type of an embedded resource is not generated.
            return None
        first = self.shallow(node.items)
        others = [value for value in self.usable(node.items.properties[key]) if value != first.get(key)]
        if not others:
            return None
        shared = {name: first[name] for name in node.schema.list_map_keys if name in first}
        return self.around(node, [first, self.shallow(node.items) | shared | {key: others[0]}])

    def _without(self, node: Node, name: str) -> JsonObject | None:
        return self.around(node, {key: value for key, value in self.shallow(node).items() if key != name})

    def is_excluded(self, node: Node) -> bool:
        """Return whether `exclude` or its size has ruled out a field, or one that contains it."""
        return node in self._excluded

    def _cases(self, node: Node) -> Iterator[Json]:
        if node is not self.root and not node.subfields:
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
                if node.accepts(value := self._generator.collection(node, self._choices_for(_SHALLOW), size)):
                    yield value
