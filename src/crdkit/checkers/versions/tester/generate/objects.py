"""Generates the custom resources with which a conversion is tested: random objects, and small objects for one field.

The shared `Generator` of `checkers.samples` builds a value for a schema, and asks a `Choices` for each decision. This
module makes those decisions at random, as a `Style` says, with the values that `field_values` allows. It then makes
each object respect the known `unions`.
"""

from collections.abc import Iterable
from random import Random
from typing import Final, NamedTuple, override

from crdkit.apimachinery.meta import paths
from crdkit.apimachinery.meta.types import ABSENT, Json, JsonObject
from crdkit.checkers.samples.distinct_values import Syntax
from crdkit.checkers.samples.generator import Choices
from crdkit.checkers.samples.nodes import Node
from crdkit.checkers.samples.sampler import Sampler
from crdkit.checkers.versions.tester.generate.field_values import SEVERAL, UNDECLARED, FieldValues
from crdkit.checkers.versions.tester.generate.unions import Unions

_LONGEST: Final = 3
"""The largest number of items that is chosen for a list or a map.

Three items give a list a first, a middle and a last item. More would only make objects larger.
"""
_MAP_KEYS: Final = {1: "example.com/Key2"}
"""The second key of a map has a dot, a slash and a capital, as the key of a label can. The others are plain words."""
_METADATA: Final = {"labels": {"example.com/label": "kept"}, "annotations": {"example.com/annotation": "kept"}}
"""The label and the annotation of a random object, which show whether the conversion keeps metadata."""


class Style(NamedTuple):
    """The probabilities with which a random object is generated, and its limits."""

    density: float
    """The probability that an optional field is set."""
    boundary: float = 0.0
    """The probability that a field gets a boundary value, such as 0, and that a list or a map is empty."""
    unusual: float = 0.0
    """The probability that a field gets an unusual value, and that an object gets an undeclared field if it may."""
    several: float = 0.3
    """The probability that a list or a map which is not empty has more than one item."""
    repeated: float = 0.0
    """The probability that the first item of a list is repeated at its end, if the schema allows that."""
    depth: int = 1000
    """The number of levels down to which optional objects, lists and maps are set."""
    has_metadata: bool = True
    """Whether the object has a label and an annotation."""


FULL: Final = Style(density=1.0)
"""The style that sets every optional field."""
_SHALLOW: Final = Style(density=1.0, several=0.0, depth=0)
"""The style that sets the scalars of one object, but no optional object, list or map in it."""


class _RandomChoices(Choices):
    """Makes random values in a ``style``, without the values that the conversion is known to fail on."""

    def __init__(self, fields: FieldValues, random: Random, style: Style) -> None:
        self._fields = fields
        self._random = random
        self._style = style

    def _happens(self, probability: float) -> bool:
        return self._random.random() < probability

    @override
    def values(self, node: Node) -> Iterable[Json]:
        values = self._fields.values(node)
        for probability, group in ((self._style.unusual, values.unusual), (self._style.boundary, values.boundary)):
            options = self._fields.not_avoided(node, group)
            if options and self._happens(probability):
                untested = [value for value in options if not self._fields.has_tested(node, value)]
                return [self._random.choice(untested or options)]
        options = self._fields.usable(node)
        if not options:
            return ()
        # Going through the values in turn makes list items differ. A field with only two values takes a random step,
        # since two Booleans would otherwise always be equal, and a mix-up of them would not show.
        self._fields.uses[node] += self._random.randint(1, 2) if len(options) == SEVERAL else 1
        return [options[self._fields.uses[node] % len(options)]]

    @override
    def sets(self, node: Node, name: str) -> bool:
        child = node.properties[name]
        if self._fields.avoids(child, ABSENT):
            return True
        if child in self._fields.isolated or child.is_oversized or not self._happens(self._style.density):
            return False
        return self._style.depth > 0 if child.subfields else bool(self._fields.usable(child))

    @override
    def size(self, node: Node) -> int:
        size = 1
        if self._happens(self._style.boundary):
            size = 0
        elif self._happens(self._style.several):
            size = self._random.randint(SEVERAL, _LONGEST)
        return 1 if self._fields.avoids(node, [None] * size) else size

    @override
    def key(self, position: int) -> str:
        return _MAP_KEYS.get(position, f"key{position + 1}")

    @override
    def for_field(self) -> Choices:
        return _RandomChoices(self._fields, self._random, self._style._replace(depth=self._style.depth - 1))

    @override
    def for_item(self, *, is_last: bool) -> Choices:
        if is_last:
            return self
        # The other items are sparse, so that nested lists do not multiply into a huge object.
        sparse = self._style._replace(density=self._style.density / 2, several=0.0)
        return _RandomChoices(self._fields, self._random, sparse)

    @override
    def by_priority(self, names: list[str]) -> list[str]:
        self._random.shuffle(names)
        return names

    @override
    def finish(self, node: Node, value: Json) -> Json:
        if node.properties and node.is_free_form and self._style.unusual and self._happens(self._style.unusual):
            return value | {UNDECLARED: "kept"}
        if (
            node.items
            and self._style.repeated
            and self._happens(self._style.repeated)
            and node.accepts(value + value[:1])
        ):
            return value + value[:1]
        return value


class ObjectGenerator(FieldValues):
    """Generates the custom resources of one version, from the values that its base class keeps track of.

    The same ``seed`` gives the same objects. Whole objects respect the ``unions``, but may be invalid, so the caller
    must validate them. Objects share their nested values and must not be modified.
    """

    def __init__(
        self, sampler: Sampler, seed: int, samples: Iterable[JsonObject] = (), unions: Unions | None = None
    ) -> None:
        self._random = Random(seed)  # noqa: S311 (not for security)
        super().__init__(sampler, self._random, samples)
        self._unions = unions or Unions(self.root)

    def random(self, style: Style) -> JsonObject:
        """Generate a random object."""
        obj = self._generator.generate(self.root, _RandomChoices(self, self._random, style))
        obj = self._completed(self._unions.repair(obj, self._random))
        if not style.has_metadata:
            return obj
        return obj | {"metadata": obj["metadata"] | _METADATA}

    def _completed(self, obj: JsonObject) -> JsonObject:
        """Return an object with the union members that it needs, such as ``git`` for ``type: Git``, unless excluded."""
        for member in self._unions.missing_members(obj):
            if not self.is_excluded(member.node):
                obj = paths.replace(obj, member.path, self.minimal(member.node))
        return obj

    def in_syntax(self, obj: JsonObject, syntax: Syntax) -> JsonObject:
        """Return a copy of an object whose made-up words are in a ``syntax``, such as durations, if valid."""
        for element in self.elements(obj):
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
        for element in reversed(self.elements(obj)):
            if element.node.items and element.value:
                obj = paths.replace(obj, element.path, paths.get(obj, element.path)[::-1])
        return obj

    def around(self, node: Node, value: Json) -> JsonObject | None:
        """Generate a small object with ``value`` in the field ``node``, or return None if no valid object is found."""
        obj = self.embed(node, value)
        return obj and self._completed(obj)

    def embed(self, node: Node, value: Json) -> JsonObject | None:
        """Generate an object as `around` does, but without adding the union members that its selectors call for."""
        obj = self._generator.embed(self.root, self.paths[node], value, only_valid=True)
        return self._unions.repair(obj, self._random, self.paths[node]) if isinstance(obj, dict) else None

    def shallow(self, node: Node) -> Json:
        """Generate a value for a field with all its scalars, but without optional objects, lists and maps."""
        return self._generator.generate(node, _RandomChoices(self, self._random, _SHALLOW))

    def collection(self, node: Node, size: int) -> Json:
        """Generate a list or a map with ``size`` items, each of which is `shallow`."""
        return self._generator.collection(node, _RandomChoices(self, self._random, _SHALLOW), size)
