"""Keeps track of the values for each field of one version: which to try, which were tested, and which to avoid.

A field without subfields has three lists of `Values`. *Ordinary* values are like the values that users write.
*Boundary* values are zero, empty, large, or named by the schema or by a *sample*, which is one of the user's objects.
*Unusual* values, such as very long strings, are often allowed only by oversight. A value is *made up* if it is not
zero, and neither the schema nor a sample names it.

A value that makes the conversion fail would hide every other problem of the objects that have it. Once such a failure
is explained, the value is therefore *avoided* in all further objects.
"""

from collections import Counter, defaultdict
from collections.abc import Iterable, Iterator
from random import Random
from typing import Final, override

from crdkit.apimachinery.meta.paths import ROOT, FieldPath
from crdkit.apimachinery.meta.types import ABSENT, Json, JsonObject
from crdkit.checkers.samples.distinct_values import Values, ValueSource, is_arbitrary
from crdkit.checkers.samples.generator import Choices
from crdkit.checkers.samples.nodes import Node
from crdkit.checkers.samples.sampler import Sampler
from crdkit.checkers.versions.tester.generate.elements import Element, all_elements, root_element

SEVERAL: Final = 2
"""The smallest number of items that counts as several. All longer lists and maps test the same thing."""
_MAX_SAMPLE_VALUES: Final = 10
"""How many of the values that the samples have in one field are also used in generated objects.

It bounds the work, since each gets an object of its own. Further values are tested only in their samples.
"""
UNDECLARED: Final = "undeclared"
"""The name of the field that is added to objects which preserve unknown fields, to see whether it survives."""


def value_class(node: Node, value: Json) -> str:
    """Return a key that is the same for the values of a field that test the same thing.

    Each scalar is a class of its own. A list or a map is ``empty``, or has ``one`` or ``several`` items. An object is
    ``minimal`` if it has only required fields, and otherwise ``set``.
    """
    if value is ABSENT:
        return "absent"
    if value is None or not node.subfields:
        return repr(value)
    if node.properties:
        return "minimal" if value.keys() <= {*node.required} else "set"
    return ("empty", "one", "several")[min(len(value), SEVERAL)]


def undeclared_path(element: Element) -> FieldPath:
    """Return the path of the `UNDECLARED` field in an element, or an empty path if the element has no such field.

    The test has made that field up, so its loss, or a failure that it causes, is only a warning.
    """
    if isinstance(element.value, dict) and UNDECLARED in element.value.keys() - element.node.properties.keys():
        return element.path / UNDECLARED
    return ROOT


def _within_oversized(node: Node) -> Iterator[Node]:
    """Yield the fields at or below ``node`` that are too large to generate, and all fields inside them."""
    if node.is_oversized:
        yield node
        yield from (inner for _, inner in node.descendants())
    else:
        for child in node.subfields.values():
            yield from _within_oversized(child)


class _ConvertibleChoices(Choices):
    """Makes the smallest values that avoid the known failures. It sets an optional field whose absence fails."""

    def __init__(self, fields: FieldValues) -> None:
        self._fields = fields

    @override
    def values(self, node: Node) -> Iterable[Json]:
        return self._fields.usable(node) if node in self._fields.paths else ()

    @override
    def sets(self, node: Node, name: str) -> bool:
        return self._fields.avoids(node.properties[name], ABSENT)

    @override
    def size(self, node: Node) -> int:
        return 1 if self._fields.avoids(node, []) else 0


class FieldValues:
    """The values for the fields of one version, and what the test has learned about them.

    The caller passes each object that was converted to `record`, and the causes of failures to `avoid`, `exclude` and
    `use`. The values in ``samples`` are used beside made-up values.
    """

    def __init__(self, sampler: Sampler, random: Random, samples: Iterable[JsonObject]) -> None:
        self.sampler: Final = sampler
        self.root: Final = sampler.root
        self.paths: Final = {self.root: ROOT} | {node: field for field, node in self.root.descendants()}
        """The field of each node of the schema, such as ``spec.ports[*].name``, with parents before their children."""
        self._excluded: Final = set(_within_oversized(self.root))
        self.source: Final = ValueSource(random)
        self.exercised: Final[set[FieldPath]] = set()
        """The fields without subfields that have had a value in a converted object."""
        self._values: dict[Node, Values] = {}
        self._tested: set[tuple[Node, str]] = set()
        self._avoided: set[tuple[Node, str]] = set()
        self.isolated: Final[set[Node]] = set()
        """The optional fields that random objects no longer have, because a failure was traced to them. Unless such a
        field is also excluded, it is still tested in small objects of its own."""
        self.uses: Final[Counter[Node]] = Counter()
        """For each field, a counter that selects the next of its usable values, so that objects get different ones."""
        self._generator = self.sampler.generator_with(_ConvertibleChoices(self))
        """Builds the smallest values. It caches them, so it is replaced whenever the usable values change."""
        self.sample_values: dict[Node, list[Json]] = defaultdict(list)
        """The values that the samples have in each field, and the known values of each union's selector."""
        for sample in samples:
            for element in self.elements(sample):
                known = self.sample_values[element.node]
                if not element.node.subfields and element.value and element.value not in known:
                    known.append(element.value)

    def elements(self, obj: JsonObject) -> list[Element]:
        """Return every element inside a custom resource of this version, each before the elements inside it."""
        return list(root_element(self.root, obj).walk())

    def record(self, obj: JsonObject) -> None:
        """Note the fields and values of an object that went through the conversion.

        A zero or empty value cannot show a loss, so it exercises a field only if it is the field's `minimal` value. A
        field with unknown content is exercised only by a sample, since the conversion may ignore made-up content.
        """
        for element in all_elements(self.root, obj):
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
        """Stop setting an optional field and the fields inside it, even in the small objects that test one case."""
        self.isolated.add(node)
        self._excluded.add(node)
        self._excluded.update(inner for _, inner in node.descendants())

    def use(self, node: Node, values: Values) -> None:
        """Replace the values of a field."""
        self._values[node] = values
        self._generator = self.sampler.generator_with(_ConvertibleChoices(self))

    def add_selector_values(self, node: Node, selections: list[str], *, are_all: bool) -> None:
        """Give the selector of a union, such as ``type``, the values in ``selections``, which do not count as made up.

        ``are_all`` says that the conversion knows no other value. The selections then replace the made-up words, apart
        from one word that is tried as an unusual value. A selector with an enum already has all its values.
        """
        if node.schema.enum:
            return
        values = self.values(node)
        self.sample_values[node] += [value for value in selections if value not in self.sample_values[node]]
        if are_all:
            self.use(node, Values(list(selections), [], values.ordinary[:1]))
        else:
            self.use(node, values._replace(boundary=values.boundary + selections))

    def values(self, node: Node) -> Values:
        """Return the values of a field without subfields. The values from samples are among its boundary values."""
        if node not in self._values:
            names = [step for step in self.paths[node] if isinstance(step, str)]
            values = self.source.values(node, names[-1] if names else "")
            self._values[node] = values._replace(
                boundary=self.sample_values[node][:_MAX_SAMPLE_VALUES] + values.boundary
            )
        return self._values[node]

    def usable(self, node: Node) -> list[Json]:
        """Return the ordinary values of a field that are not avoided, or else its boundary values."""
        values = self.values(node)
        return self.not_avoided(node, values.ordinary) or self.not_avoided(node, values.boundary)

    def ordinary_value(self, element: Element) -> Json:
        """Return an element's value, or an ordinary value in place of a generated boundary or unusual value.

        Shrinking tries the result, so that an example keeps an odd value only if the problem needs it.
        """
        if element.node.subfields or self.is_from_sample(element):
            return element.value
        values = self.values(element.node)
        if element.value in values.ordinary or element.value not in (*values.boundary, *values.unusual):
            return element.value
        return self.minimal(element.node)

    def other_value(self, element: Element) -> Json:
        """Return another usable value for a field without subfields, or the same value if there is none.

        A variant of an object with that value shows whether a problem depends on the value, and where the value moves.
        """
        if element.node.subfields or element.node not in self.paths:
            return element.value
        return next((value for value in self.usable(element.node) if value != element.value), element.value)

    def is_from_sample(self, element: Element) -> bool:
        """Return whether an element's value is among the ``sample_values`` of its field."""
        return element.value in self.sample_values[element.node]

    def is_made_up(self, element: Element) -> bool:
        """Return whether neither the schema nor a sample names an element's value, so that a conversion may reject it.

        For example, ``"timeout7"`` is made up. An enum value, a default and the number 0 are not.
        """
        if element.value is ABSENT or element.node.subfields or self.is_from_sample(element):
            return False
        return is_arbitrary(element.node, element.value)

    def has_unusual_value(self, obj: JsonObject) -> bool:
        """Return whether an object has an unusual value, a repeated list item or a made-up undeclared field."""
        return any(map(self._is_unusual, all_elements(self.root, obj)))

    def _is_unusual(self, element: Element) -> bool:
        if undeclared_path(element):
            return True
        if element.path and not element.node.subfields:
            return element.value in self.values(element.node).unusual
        return isinstance(element.value, list) and any(element.value.count(item) > 1 for item in element.value)

    def not_avoided(self, node: Node, values: list[Json]) -> list[Json]:
        """Return the ``values`` that are not avoided in the field ``node``."""
        return [value for value in values if not self.avoids(node, value)]

    def minimal(self, node: Node) -> Json:
        """Generate the smallest value of a field, or the smallest object if ``node`` is the root."""
        return self._generator.minimal(node)

    def is_excluded(self, node: Node) -> bool:
        """Return whether a field, or a field around it, was passed to `exclude` or is too large to generate."""
        return node in self._excluded
