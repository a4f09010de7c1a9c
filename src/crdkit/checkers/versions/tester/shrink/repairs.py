"""Changes an object that the conversion fails on, until it converts. `failures` derives the cause from the changes.

A *repair* gives one element of the object another value, or adds an absent field. For example, a conversion that parses
``timeout`` fails for the word ``"timeout7"``, and the repair is a duration such as ``"61s"``. Such a word is *made up*:
neither the schema nor one of the user's objects names it. Made-up values are the first suspects.

The conversion's error messages are compared with each other, to notice that one failure has given way to the next.
Their words decide nothing.
"""

from collections.abc import Iterator
from typing import Final, NamedTuple

from crdkit.apimachinery.meta import paths
from crdkit.apimachinery.meta.types import ABSENT, Json, JsonObject
from crdkit.checkers.samples.distinct_values import SYNTAXES, Syntax, Values
from crdkit.checkers.versions.tester.convert.round_trips import Failure, RoundTrip
from crdkit.checkers.versions.tester.generate.elements import Element, root_element
from crdkit.checkers.versions.tester.generate.objects import ObjectGenerator

MAX_ELEMENTS: Final = 60
"""The most values that a shrunk object may have for its cause to be searched, and the most repairs of one object.

It only bounds the work, since each value costs several calls. A failure of a larger object is still reported, but
without the field that causes it.
"""


class Repair(NamedTuple):
    """A change to one ``element`` of a failing object: it gets the first of the ordinary ``values``.

    If those values are all in one syntax, such as durations, ``syntax`` says which.
    """

    element: Element
    values: Values
    syntax: Syntax | None = None
    is_named: bool = False
    """Whether the new values are the field's boundary values other than zero, such as its default or a sample's value.
    """

    def apply(self, obj: JsonObject, index: int = 0) -> JsonObject:
        """Return a copy of an object in which the element has the new value at ``index``."""
        repaired: JsonObject = paths.replace(obj, self.element.path, self.values.ordinary[index])
        return repaired


class RepairSearch:
    """Looks for the repairs of objects that fail on a ``round_trip``. The ``generator`` supplies the new values."""

    def __init__(self, round_trip: RoundTrip, generator: ObjectGenerator) -> None:
        self._round_trip = round_trip
        self._generator = generator

    async def repair(self, obj: JsonObject, failure: Failure, *, is_stable: bool) -> tuple[JsonObject, list[Repair]]:
        """Change an object until it converts. Return the result and the repairs, or no repairs if it still fails.

        ``is_stable`` says that the message of ``failure`` does not depend on unrelated fields, so that it can be
        compared.
        """
        repairs: list[Repair] = []
        while len(repairs) < MAX_ELEMENTS:
            changed = [repair.element.path for repair in repairs if repair.element.value is not ABSENT]
            elements = [element for element in self._generator.elements(obj) if element.path not in changed]
            found = await self._find_repairs(obj, elements, failure if is_stable else None)
            if not found:
                break
            for repair in found:
                obj = repair.apply(obj)
            repairs += found
            remaining = await self._round_trip.failure(obj)
            if remaining is None:
                return obj, repairs
            failure = remaining
        return obj, []

    async def _find_repairs(self, obj: JsonObject, elements: list[Element], failure: Failure | None) -> list[Repair]:
        """Return the next repairs for a failing object, or an empty list if no change helps.

        The best result is one repair after which the object converts, and the next best is one syntax for several
        strings. The last resort is a repair that replaces ``failure`` with another failure, since an object can have
        two causes. ``failure`` is None if the messages cannot be compared.
        """
        promising = []
        for repair in self._repairs(obj, elements):
            repaired = repair.apply(obj)
            if not self._round_trip.accepts(repaired):
                continue
            other = await self._round_trip.failure(repaired)
            if other is None:
                return [repair]
            # The error may have changed only because it quotes the value. If a second new value gives the same new
            # error, the first cause is really gone, and that error is about something else.
            if failure and other != failure and await self._round_trip.failure(repair.apply(obj, -1)) == other:
                promising.append(repair)
        return await self._repair_together(obj, elements) or promising[:1]

    def _repairs(self, obj: JsonObject, elements: list[Element]) -> Iterator[Repair]:
        """Yield the changes to try, the most likely first.

        1. Made-up values become other values, then strings in each syntax, and then values that the schema names.
        2. Absent fields are added, with their smallest value.
        3. The remaining scalars, such as enums and Booleans, get other values.
        4. A list or a map with several items keeps only one item, and an empty list or map gets an item.
        5. Absent objects are added, with all their scalars.
        """
        generator = self._generator
        scalars = [element for element in reversed(elements) if not element.node.subfields]
        scalars.sort(key=lambda element: generator.has_tested(element.node, element.value))
        made_up = [element for element in scalars if generator.is_made_up(element)]
        for element in made_up:
            yield from self._other_values(element)
        untested = [element for element in made_up if not generator.has_tested(element.node, element.value)]
        for syntax in SYNTAXES:
            yield from self._in_syntax(untested or made_up, syntax)
        for element in made_up:
            yield from self._named_values(element)
        absent = list(absent_fields([root_element(generator.root, obj), *elements]))
        for element in absent:
            yield Repair(element, Values([generator.minimal(element.node)], [], []))
        for element in scalars:
            if element not in made_up:
                yield from self._other_values(element)
                yield from self._named_values(element)
        for element in elements:
            if singles := single_items(element):
                yield Repair(element, Values(singles, [], []))
            elif element.node.subfields and not element.node.properties and not element.value:
                yield Repair(element, Values([generator.shallow(element.node)], [], []))
        for element in absent:
            # Go panics with the same message for a nil section and a nil field in it, so adding an empty section looks
            # as if nothing had changed.
            if element.node.properties:
                yield Repair(element, Values([generator.shallow(element.node)], [], []))

    def _other_values(self, element: Element) -> Iterator[Repair]:
        """Yield repairs that give an element the other usable values of its field.

        The ordinary made-up values of a field are alike, so they are one repair. Other values, such as the values of an
        enum, are tried one by one. A free-form field is also tried with its unusual values.
        """
        values = self._generator.values(element.node)
        others = [value for value in self._generator.usable(element.node) if value != element.value]
        if element.value not in values.ordinary or not self._generator.is_made_up(element):
            yield from (Repair(element, Values([value], [], [])) for value in others)
        elif others:
            yield Repair(element, Values(others, [], []))
        if element.node.is_free_form:
            yield from (Repair(element, Values([value], [], [])) for value in values.unusual if value != element.value)

    def _named_values(self, element: Element) -> Iterator[Repair]:
        """Yield a repair with the field's boundary values that are not zero or empty, such as its default."""
        named = [value for value in self._generator.values(element.node).boundary if value and value != element.value]
        if named:
            yield Repair(element, Values(named, [], []), is_named=True)

    def _in_syntax(self, elements: list[Element], syntax: Syntax) -> Iterator[Repair]:
        """Yield a repair for each string among the ``elements`` whose schema allows values in a ``syntax``."""
        for element in elements:
            if isinstance(element.value, str):
                values = self._generator.source.in_syntax(element.node, syntax)
                if values.ordinary:
                    yield Repair(element, values, syntax)

    async def _repair_together(self, obj: JsonObject, elements: list[Element]) -> list[Repair]:
        """Return repairs that give all untested made-up strings one syntax, if the object then converts.

        For example, an object with two required durations fails until both strings are durations.
        """
        made_up = list(filter(self._generator.is_made_up, elements))
        untested = [element for element in made_up if not self._generator.has_tested(element.node, element.value)]
        if len(untested) <= 1:
            return []
        for syntax in SYNTAXES:
            repairs = list(self._in_syntax(untested, syntax))
            repaired = obj
            for repair in repairs:
                repaired = repair.apply(repaired)
            if await self._round_trip.converts(repaired):
                return repairs
        return []


def absent_fields(parents: list[Element]) -> Iterator[Element]:
    """Yield an element with the value `ABSENT` for each declared field that one of the ``parents`` does not set."""
    for parent in parents:
        for name in parent.node.subfields:
            child = parent.child(name) if isinstance(name, str) and isinstance(parent.value, dict) else None
            if child and child.value is ABSENT:
                yield child


def single_items(element: Element) -> list[Json]:
    """Return ``[[a], [b]]`` for the list ``[a, b]``, and likewise for a map. With fewer items, the result is empty.

    They show whether a failure needs several items, or only one bad item.
    """
    if element.node.properties or len(element.children()) <= 1:
        return []
    if isinstance(element.value, list):
        return [[item] for item in element.value]
    return [{key: item} for key, item in element.value.items()]
