"""Finds out why an object cannot be converted, so that the test can name the field and go on without the cause.

The cause is found by experiment: it is what has to be changed in a smallest failing object for the failure to go away.
Error messages are compared with each other, to notice that one failure has given way to the next. Their words decide
nothing.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import Final, NamedTuple

from crdkit.apimachinery.meta import paths
from crdkit.apimachinery.meta.paths import ROOT
from crdkit.apimachinery.meta.types import ABSENT, JsonObject
from crdkit.checkers.comparison import show
from crdkit.checkers.samples.distinct_values import SYNTAXES, Syntax, Values
from crdkit.checkers.versions.tester.elements import Element, root_element
from crdkit.checkers.versions.tester.objects import ObjectGenerator, undeclared_path
from crdkit.checkers.versions.tester.problems import Problem, Proof, Rule
from crdkit.checkers.versions.tester.round_trips import Failure, RoundTrip
from crdkit.checkers.versions.tester.shrinking import shrink

_MAX_ELEMENTS: Final = 60
"""An object that is larger after shrinking fails for no single reason."""


class _Repair(NamedTuple):
    """Other ``values`` for an ``element`` of a failing object, which may all be in one ``syntax``."""

    element: Element
    values: Values
    syntax: Syntax | None = None
    is_named: bool = False
    """Whether they are values that the schema or a sample names, such as a default."""

    def apply(self, obj: JsonObject, index: int = 0) -> JsonObject:
        repaired: JsonObject = paths.replace(obj, self.element.path, self.values.ordinary[index])
        return repaired


class Diagnosis:
    """Finds the causes of the failures on one round trip, and makes the ``generator`` avoid them."""

    def __init__(self, round_trip: RoundTrip, generator: ObjectGenerator) -> None:
        self._round_trip = round_trip
        self._generator = generator

    def unexplained(self, obj: JsonObject, failure: Failure) -> Proof:
        """Return the proof of a failure whose cause is not known."""
        message = f"the conversion {failure.direction} fails"
        return self._proof(Problem(Rule.CONVERSION_FAILS, ROOT, message, failure.message), obj)

    async def explain(self, obj: JsonObject, failure: Failure, *, is_generated: bool) -> list[Proof]:
        """Return a proof for each field that makes the conversion of ``obj`` fail as it did."""
        if await self._failure(obj) is None:
            message = f"the conversion {failure.direction} fails only sometimes for the same object"
            return [self._proof(Problem(Rule.CONVERSION_FAILS, ROOT, message, failure.message), obj)]
        is_stable = await self._has_stable_message(obj, failure)

        async def fails_alike(candidate: JsonObject) -> bool:
            other = await self._round_trip.run(candidate) if self._round_trip.accepts(candidate) else None
            if other is None or other.failure is None:
                return False
            return other.failure == failure or (not is_stable and other.failure.direction == failure.direction)

        # An error often quotes the value, which is then the first to be tried alone.
        strings = [
            element for element in root_element(self._generator.root, obj).walk() if isinstance(element.value, str)
        ]
        quoted = [element for element in strings if element.value in failure.message]
        hint = max(quoted, key=lambda element: len(element.value)).path if quoted else ROOT
        smallest = await shrink(self._generator, obj, fails_alike, hint)
        failure = await self._failure(smallest) or failure
        elements = list(root_element(self._generator.root, smallest).walk())
        if len(elements) > _MAX_ELEMENTS:
            return [self.unexplained(smallest, failure)]
        if is_generated and (problem := await self._undeclared(smallest, failure)):
            return [self._proof(problem, smallest)]
        repairs = await self._find_repairs(smallest, elements, failure if is_stable else None)
        problems = []
        for repair in repairs:
            # If only the default works, the same error for all other values is more likely a crash.
            is_crash = repair.is_named and not await self._depends_on_value(smallest, repair.element, failure)
            problems.append(self._learn(repair, failure, may_be_unparsable=is_generated and not is_crash))
        if not problems:
            problems = await self._exclude(smallest, elements, failure, is_generated=is_generated)
        if not problems:
            return [self.unexplained(smallest, failure)]
        return [self._proof(problem, smallest) for problem in problems]

    def _proof(self, problem: Problem, obj: JsonObject) -> Proof:
        return Proof(problem, obj, self._round_trip.steps(problem.rule))

    async def _failure(self, obj: JsonObject) -> Failure | None:
        return (await self._round_trip.run(obj)).failure

    async def _has_stable_message(self, obj: JsonObject, failure: Failure) -> bool:
        """Return whether an error stays the same if something else changes. One that quotes the object does not."""
        metadata = obj["metadata"] | {"labels": (obj["metadata"].get("labels") or {}) | {"example.com/other": "yes"}}
        return await self._failure(obj | {"metadata": metadata}) == failure

    async def _undeclared(self, obj: JsonObject, failure: Failure) -> Problem | None:
        """Describe a failure that goes away without the made-up undeclared fields, or return None for another."""
        top = root_element(self._generator.root, obj)
        for element in filter(undeclared_path, (top, *top.walk())):
            obj = paths.replace(obj, undeclared_path(element), ABSENT)
            if await self._failure(obj) is None:
                return _unparsable(element, failure, "convert undeclared fields, or stop preserving them")
        return None

    async def _find_repairs(self, obj: JsonObject, elements: list[Element], failure: Failure | None) -> list[_Repair]:
        """Return the changes that make a failure go away. With ``failure``, another one may take its place."""
        promising = []
        for repair in self._repairs(obj, elements):
            repaired = repair.apply(obj)
            if not self._round_trip.accepts(repaired):
                continue
            other = await self._failure(repaired)
            if other is None:
                return [repair]
            if failure and other != failure:
                promising.append((repair, other))
        if repairs := await self._repair_together(obj, elements):
            return repairs
        for repair, other in promising:
            if repair.element.value is ABSENT:
                return [repair]
            # If a second value gives the same error, that error is about something else.
            is_untested = not self._generator.has_tested(repair.element.node, repair.element.value)
            if is_untested and await self._failure(repair.apply(obj, -1)) == other:
                return [repair]
        return []

    def _repairs(self, obj: JsonObject, elements: list[Element]) -> Iterator[_Repair]:
        """Yield the changes to try, the most likely first: made-up values, then absent fields, then other values."""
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
        for parent in (root_element(generator.root, obj), *elements):
            for name in parent.node.subfields:
                child = parent.child(name) if isinstance(name, str) and isinstance(parent.value, dict) else None
                if child and child.value is ABSENT:
                    yield _Repair(child, Values([generator.minimal(child.node)], [], []))
        for element in scalars:
            if element not in made_up:
                yield from self._other_values(element)
                yield from self._named_values(element)
        for element in elements:
            if element.node.subfields and not element.node.properties and len(element.value or ()) != 1:
                yield _Repair(element, Values([generator.shallow(element.node)], [], []))

    def _other_values(self, element: Element) -> Iterator[_Repair]:
        values = self._generator.values(element.node)
        others = [value for value in self._generator.usable(element.node) if value != element.value]
        if element.value not in values.ordinary or not self._generator.is_made_up(element):
            yield from (_Repair(element, Values([value], [], [])) for value in others)
        elif others:
            yield _Repair(element, Values(others[:1], [], []))
        if element.node.is_free_form:
            yield from (_Repair(element, Values([value], [], [])) for value in values.unusual if value != element.value)

    def _named_values(self, element: Element) -> Iterator[_Repair]:
        named = [value for value in self._generator.values(element.node).boundary if value and value != element.value]
        if named:
            yield _Repair(element, Values(named, [], []), is_named=True)

    def _in_syntax(self, elements: list[Element], syntax: Syntax) -> Iterator[_Repair]:
        for element in elements:
            if isinstance(element.value, str):
                values = self._generator.source.in_syntax(element.node, syntax)
                if values.ordinary:
                    yield _Repair(element, values, syntax)

    async def _repair_together(self, obj: JsonObject, elements: list[Element]) -> list[_Repair]:
        """Return the changes to several required strings, if only giving all of them one syntax helps."""
        generator = self._generator
        made_up = [element for element in elements if generator.is_made_up(element)]
        untested = [element for element in made_up if not generator.has_tested(element.node, element.value)]
        if len(untested) <= 1:
            return []
        for syntax in SYNTAXES:
            repairs = list(self._in_syntax(untested, syntax))
            repaired = obj
            for repair in repairs:
                repaired = repair.apply(repaired)
            if await self._failure(repaired) is None:
                return [
                    repair
                    for repair in repairs
                    if await self._failure(paths.replace(repaired, repair.element.path, repair.element.value))
                ]
        return []

    def _learn(self, repair: _Repair, failure: Failure, *, may_be_unparsable: bool) -> Problem:
        """Make the generator do without the value that a repair replaces, and describe the problem with that value."""
        element = repair.element
        generator = self._generator
        is_arbitrary = generator.is_made_up(element)
        if is_arbitrary:
            values = generator.values(element.node)
            if repair.values.ordinary[0] not in values.ordinary:
                generator.use(element.node, repair.values)
            elif element.value in values.unusual:  # The others would only give the same warning.
                generator.use(element.node, values._replace(unusual=[]))
        generator.avoid(element.node, element.value)
        if not (is_arbitrary and may_be_unparsable):
            message = f"the conversion {failure.direction} fails if this field {_condition(element)}"
            return Problem(Rule.CONVERSION_FAILS, element.field, message, failure.message)
        advice = "convert them, or constrain the field"
        if repair.syntax:
            advice = f"it expects {repair.syntax.name}, so add {repair.syntax.constraint}"
        return _unparsable(element, failure, advice)

    async def _exclude(
        self, obj: JsonObject, elements: list[Element], failure: Failure, *, is_generated: bool
    ) -> list[Problem]:
        """Describe a failure that only removing a field avoids, and make the generator leave that field out."""
        optional = [element for element in elements if element.is_optional and isinstance(element.field[-1], str)]
        optional.sort(
            key=lambda element: (not self._generator.has_tested(element.node, element.value), len(element.path))
        )
        innermost = optional[-1] if optional else None
        if innermost:
            self._generator.exclude(innermost.node)
        for element in elements:
            if is_generated and await self._is_unparsable(obj, element, failure):
                return [_unparsable(element, failure, "no value that it accepts was found, so constrain it")]
        if innermost is None:
            return []
        message = f"the conversion {failure.direction} fails if this field is set"
        return [Problem(Rule.CONVERSION_FAILS, innermost.field, message, failure.message)]

    async def _is_unparsable(self, obj: JsonObject, element: Element, failure: Failure) -> bool:
        """Return whether a failure is due to a made-up string or structure, although no other value helps.

        For a string, the error must depend on the value. The same error for all strings is more likely a crash.
        """
        node = element.node
        if not isinstance(element.value, str | dict | list) or not self._generator.is_made_up(element):
            return False
        if node.schema.format or node.schema.has_default:  # The conversion also fails with what the schema names.
            return False
        return await self._depends_on_value(obj, element, failure)

    async def _depends_on_value(self, obj: JsonObject, element: Element, failure: Failure) -> bool:
        """Return whether another made-up value in an element gives another error. That of a structure always could."""
        if element.node.is_free_form:
            return True
        others = [value for value in self._generator.values(element.node).ordinary if value != element.value]
        return bool(others) and await self._failure(paths.replace(obj, element.path, others[0])) != failure


def _unparsable(element: Element, failure: Failure, advice: str) -> Problem:
    message = f"the schema allows values that the conversion {failure.direction} cannot parse; {advice}"
    return Problem(Rule.UNPARSABLE_VALUE, element.field, message, failure.message)


def _condition(element: Element) -> str:
    if element.value is ABSENT:
        return "is absent"
    if element.value and element.node.subfields:
        return "has several items"
    return f"is {show(element.value)}"
