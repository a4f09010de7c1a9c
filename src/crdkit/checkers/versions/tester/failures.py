"""Finds out why an object cannot be converted, so that the test can name the field and go on without the cause.

The failing object is first shrunk. It is then *repaired*: one value after another is changed or added until the object
converts. Each repair is confirmed by undoing it, so a cause is stated only if an object converts without it and fails
with it. If no repair helps, an optional field of the object is left out of further objects.

A failure for a *made-up* value, which neither the schema nor a user's object names, is only the warning
``unparsable-value``. For example, MetalLB's ``holdTime`` is any string in the schema, but the conversion parses it as a
duration. Any other failure is the error ``conversion-fails``.

The conversion's error messages are compared with each other, to notice that one failure has given way to the next.
Their words decide nothing.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import Final, NamedTuple

from crdkit.apimachinery.meta import paths
from crdkit.apimachinery.meta.paths import ROOT, FieldPath
from crdkit.apimachinery.meta.types import ABSENT, Json, JsonObject
from crdkit.checkers.comparison import show
from crdkit.checkers.samples.distinct_values import SYNTAXES, Syntax, Values
from crdkit.checkers.versions.tester.conversions import REPETITIONS
from crdkit.checkers.versions.tester.elements import Element, all_elements, root_element
from crdkit.checkers.versions.tester.field_values import undeclared_path
from crdkit.checkers.versions.tester.objects import ObjectGenerator
from crdkit.checkers.versions.tester.problems import Problem, Proof, Rule, intermittent_failure
from crdkit.checkers.versions.tester.round_trips import Failure, RoundTrip
from crdkit.checkers.versions.tester.shrinking import shrink, shrink_values

_MAX_ELEMENTS: Final = 60
"""The most values that a shrunk object may have for its cause to be searched, and the most repairs of one object."""


class _Repair(NamedTuple):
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
        is_stable = await self._has_stable_message(obj, failure)
        smallest = await self._shrink(obj, failure, is_stable=is_stable)
        for _ in range(REPETITIONS):
            repeated = await self._failure(smallest)
            if repeated is None:
                return [self._proof(intermittent_failure(failure.message), smallest)]
            failure = repeated
        # If the error lists all bad items or has an index, removing any item changes the message, so shrinking has kept
        # them all. Start again with a single item that fails.
        for element in self._generator.elements(smallest):
            for value in _single_items(element):
                single = paths.replace(smallest, element.path, value)
                if self._round_trip.accepts(single) and (other := await self._failure(single)):
                    return await self.explain(single, other, is_generated=is_generated)
        if len(self._generator.elements(smallest)) > _MAX_ELEMENTS:
            return [self.unexplained(smallest, failure)]
        if is_generated and (problem := await self._explain_by_undeclared_fields(smallest, failure)):
            return [self._proof(problem, smallest)]
        repaired, repairs = await self._repair(smallest, failure, is_stable=is_stable)
        proofs = [await self._confirm(repaired, repair, is_generated=is_generated) for repair in repairs]
        found = list(filter(None, proofs)) or [await self._exclude(smallest, failure, is_generated=is_generated)]
        return [self._with_sample_advice(proof) for proof in found]

    def _with_sample_advice(self, proof: Proof) -> Proof:
        """Return a proof with the advice to add a sample, if its example has made-up content in an opaque field.

        The conversion may parse that content only for some values of another field, such as ``type``. The failure then
        looks like a crash on that type, and only real content can show whether it is.
        """
        opaque = [element for element in self._generator.elements(proof.example) if element.node.is_opaque]
        made_up = next(filter(self._generator.is_made_up, opaque), None)
        if made_up is None or proof.problem.rule is not Rule.CONVERSION_FAILS:
            return proof
        sample = f"a {proof.example['apiVersion']} sample like the example, with real content"
        advice = f"{made_up.field} is made up; if the conversion reads it, add {sample}"
        return proof._replace(problem=proof.problem._replace(advice=advice))

    async def _shrink(self, obj: JsonObject, failure: Failure, *, is_stable: bool) -> JsonObject:
        """Return a smallest object that fails with the same message, or in the same direction unless ``is_stable``."""
        missing = self._known_fatal_absences(obj)

        async def fails_alike(candidate: JsonObject) -> bool:
            # Shrinking must not drift to a known failure, which may have the same message, as all Go panics do.
            if self._known_fatal_absences(candidate) - missing:
                return False
            other = await self._failure(candidate) if self._round_trip.accepts(candidate) else None
            if other is None:
                return False
            return other == failure if is_stable else other.direction == failure.direction

        # An error often quotes the value, which is then the first to be tried alone.
        strings = [element for element in self._generator.elements(obj) if isinstance(element.value, str)]
        quoted = [element for element in strings if element.value in failure.message]
        hint = max(quoted, key=lambda element: len(element.value)).path if quoted else ROOT
        return await shrink(self._generator, obj, fails_alike, hint)

    def _known_fatal_absences(self, obj: JsonObject) -> set[FieldPath]:
        """Return the fields that an object lacks, and whose absence has caused a failure before."""
        absent = _absent_fields(all_elements(self._generator.root, obj))
        return {element.field for element in absent if self._generator.avoids(element.node, ABSENT)}

    def _proof(self, problem: Problem, obj: JsonObject) -> Proof:
        return Proof(problem, obj, self._round_trip.steps(problem.rule))

    async def _failure(self, obj: JsonObject) -> Failure | None:
        return (await self._round_trip.run(obj)).failure

    async def _fails(self, obj: JsonObject) -> bool:
        return self._round_trip.accepts(obj) and await self._failure(obj) is not None

    async def _converts(self, obj: JsonObject) -> bool:
        return self._round_trip.accepts(obj) and await self._failure(obj) is None

    async def _has_stable_message(self, obj: JsonObject, failure: Failure) -> bool:
        """Return whether the error stays the same when a label is added to the object.

        An error that quotes the whole object does not. Its text then cannot show whether two objects fail for one
        reason.
        """
        metadata = obj["metadata"] | {"labels": (obj["metadata"].get("labels") or {}) | {"example.com/other": "yes"}}
        return await self._failure(obj | {"metadata": metadata}) == failure

    async def _explain_by_undeclared_fields(self, obj: JsonObject, failure: Failure) -> Problem | None:
        """Return a warning if the object converts without the made-up undeclared fields, or else None."""
        for element in filter(undeclared_path, all_elements(self._generator.root, obj)):
            obj = paths.replace(obj, undeclared_path(element), ABSENT)
            if await self._failure(obj) is None:
                return _unparsable(element, failure, "convert undeclared fields, or stop preserving them")
        return None

    async def _repair(self, obj: JsonObject, failure: Failure, *, is_stable: bool) -> tuple[JsonObject, list[_Repair]]:
        """Change an object until it converts. Return the result and the changes, or no changes if it still fails."""
        repairs: list[_Repair] = []
        while len(repairs) < _MAX_ELEMENTS:
            changed = [repair.element.path for repair in repairs if repair.element.value is not ABSENT]
            elements = [element for element in self._generator.elements(obj) if element.path not in changed]
            found = await self._find_repairs(obj, elements, failure if is_stable else None)
            if not found:
                break
            for repair in found:
                obj = repair.apply(obj)
            repairs += found
            remaining = await self._failure(obj)
            if remaining is None:
                return obj, repairs
            failure = remaining
        return obj, []

    async def _find_repairs(self, obj: JsonObject, elements: list[Element], failure: Failure | None) -> list[_Repair]:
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
            other = await self._failure(repaired)
            if other is None:
                return [repair]
            # If a second value gives the same error, that error is about something else.
            if failure and other != failure and await self._failure(repair.apply(obj, -1)) == other:
                promising.append(repair)
        return await self._repair_together(obj, elements) or promising[:1]

    def _repairs(self, obj: JsonObject, elements: list[Element]) -> Iterator[_Repair]:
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
        absent = list(_absent_fields([root_element(generator.root, obj), *elements]))
        for element in absent:
            yield _Repair(element, Values([generator.minimal(element.node)], [], []))
        for element in scalars:
            if element not in made_up:
                yield from self._other_values(element)
                yield from self._named_values(element)
        for element in elements:
            if singles := _single_items(element):
                yield _Repair(element, Values(singles, [], []))
            elif element.node.subfields and not element.node.properties and not element.value:
                yield _Repair(element, Values([generator.shallow(element.node)], [], []))
        for element in absent:
            # Go panics with the same message for a nil section and a nil field in it, so adding an empty section looks
            # as if nothing had changed.
            if element.node.properties:
                yield _Repair(element, Values([generator.shallow(element.node)], [], []))

    def _other_values(self, element: Element) -> Iterator[_Repair]:
        """Yield repairs that give an element the other usable values of its field.

        The ordinary made-up values of a field are alike, so they are one repair. Other values, such as the values of an
        enum, are tried one by one. A free-form field is also tried with its unusual values.
        """
        values = self._generator.values(element.node)
        others = [value for value in self._generator.usable(element.node) if value != element.value]
        if element.value not in values.ordinary or not self._generator.is_made_up(element):
            yield from (_Repair(element, Values([value], [], [])) for value in others)
        elif others:
            yield _Repair(element, Values(others, [], []))
        if element.node.is_free_form:
            yield from (_Repair(element, Values([value], [], [])) for value in values.unusual if value != element.value)

    def _named_values(self, element: Element) -> Iterator[_Repair]:
        """Yield a repair with the field's boundary values that are not zero or empty, such as its default."""
        named = [value for value in self._generator.values(element.node).boundary if value and value != element.value]
        if named:
            yield _Repair(element, Values(named, [], []), is_named=True)

    def _in_syntax(self, elements: list[Element], syntax: Syntax) -> Iterator[_Repair]:
        """Yield a repair for each string among the ``elements`` whose schema allows values in a ``syntax``."""
        for element in elements:
            if isinstance(element.value, str):
                values = self._generator.source.in_syntax(element.node, syntax)
                if values.ordinary:
                    yield _Repair(element, values, syntax)

    async def _repair_together(self, obj: JsonObject, elements: list[Element]) -> list[_Repair]:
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
            if await self._converts(repaired):
                return repairs
        return []

    async def _confirm(self, repaired: JsonObject, repair: _Repair, *, is_generated: bool) -> Proof | None:
        """Undo one repair in an object that converts. Return the proof if the object then fails again, or else None.

        The proof is a warning if the value is made up, and otherwise an error. The generator then avoids the value.
        """
        element = repair.element
        example = paths.replace(repaired, element.path, element.value)
        failure = await self._failure(example)
        if failure is None or not self._round_trip.accepts(example):
            return None
        # If only a named value such as the default converts, and other values all give the same error, the conversion
        # is not rejecting a string that it cannot parse. It more likely crashes whenever the field differs.
        is_crash = repair.is_named and not await self._depends_on_value(example, element, failure)
        is_made_up = is_generated and self._generator.is_made_up(element)
        if is_made_up and not is_crash:
            example = await self._shrink(example, failure, is_stable=True)
            example = await shrink_values(self._generator, example, self._fails)
            advice = "convert them, or constrain the field"
            if repair.syntax:
                advice = f"{repair.syntax.name} converts, so if the field must be one, add {repair.syntax.constraint}"
            problem = _unparsable(element, await self._failure(example) or failure, advice)
        else:
            condition = "has a value like the example's" if is_made_up else _condition(element)
            problem = _caused_by(
                element, failure, condition, is_sole_cause=await self._causes_failure_alone(example, element)
            )
        self._avoid(repair)
        return self._proof(problem, example)

    async def _causes_failure_alone(self, obj: JsonObject, element: Element) -> bool:
        """Return whether an element causes a failure by itself, as opposed to in a combination with other fields.

        The object must still fail without its other optional fields, and with each of the `_branch_values` in the
        fields that remain.
        """
        alone = root_element(self._generator.root, obj).only(element.path)
        variants = [alone]
        for other in self._generator.elements(alone):
            if other.field != element.field:
                variants += [paths.replace(alone, other.path, value) for value in self._branch_values(other)]
        for variant in variants:
            if await self._converts(variant):
                return False
        return True

    def _branch_values(self, element: Element) -> list[Json]:
        """Return the values of an element that may select different branches of the conversion.

        They are the values of an enum or a Boolean, or the usable values of a string whose present value comes from a
        sample or selects a member of a union.
        """
        if isinstance(element.value, str) and self._generator.is_from_sample(element):
            return self._generator.usable(element.node)
        return element.node.finite_values

    def _avoid(self, repair: _Repair) -> None:
        """Make the generator avoid the value that a repair replaces.

        If a made-up value needed values of another sort, such as durations, the field gets those values from now on.
        """
        element = repair.element
        generator = self._generator
        if generator.is_made_up(element):
            values = generator.values(element.node)
            if repair.values.ordinary[0] not in values.ordinary:
                generator.use(element.node, repair.values)
            # The field's other unusual values would only give the same warning.
            elif element.value in values.unusual:
                generator.use(element.node, values._replace(unusual=[]))
        generator.avoid(element.node, element.value)

    async def _exclude(self, obj: JsonObject, failure: Failure, *, is_generated: bool) -> Proof:
        """Return the proof of a failure that no repair avoids, and keep the suspected field out of random objects.

        The suspect is the deepest optional field, preferably with a value that has not converted before. It is named as
        the cause if the object converts without it, and is excluded from all objects if it causes the failure by
        itself. The proof becomes a warning if the error turns out to depend on a made-up value.
        """
        generator = self._generator
        elements = self._generator.elements(obj)
        optional = [element for element in elements if element.is_optional and isinstance(element.field[-1], str)]
        optional.sort(key=lambda element: (not generator.has_tested(element.node, element.value), len(element.path)))
        proof = self.unexplained(obj, failure)
        if optional:
            innermost = optional[-1]
            generator.isolated.add(innermost.node)
            if await self._converts(paths.replace(obj, innermost.path, ABSENT)):
                is_sole_cause = await self._causes_failure_alone(obj, innermost)
                if is_sole_cause:
                    generator.exclude(innermost.node)
                # The object converts without the suspect, so the made-up values outside the optional fields are not to
                # blame. Only the values inside the fields that the failure needs can be unparsable.
                needed = [innermost] if is_sole_cause else _innermost(optional)
                elements = [inner for element in needed for inner in (element, *element.walk())]
                problem = _caused_by(innermost, failure, "is set as in the example", is_sole_cause=is_sole_cause)
                proof = self._proof(problem, obj)
        for element in elements:
            if is_generated and await self._is_unparsable(obj, element, failure):
                return self._proof(_unparsable(element, failure, "no value that it accepts was found"), obj)
        return proof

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
        """Return whether another made-up value in an element changes the error, as when a parser quotes it.

        For free-form content, the result is always True, since the test cannot know what structure is expected.
        """
        if element.node.is_free_form:
            return True
        others = [value for value in self._generator.values(element.node).ordinary if value != element.value]
        return bool(others) and await self._failure(paths.replace(obj, element.path, others[0])) != failure


def _unparsable(element: Element, failure: Failure, advice: str) -> Problem:
    message = f"the conversion fails for some values that the schema allows; {advice}"
    return Problem(Rule.UNPARSABLE_VALUE, element.field, message, failure.message)


def _caused_by(element: Element, failure: Failure, condition: str, *, is_sole_cause: bool) -> Problem:
    cause = f"if this field {condition}" if is_sole_cause else "for a combination of this field and others"
    message = f"the conversion {failure.direction} fails {cause}"
    advice = "the field is absent" if element.value is ABSENT and not is_sole_cause else ""
    return Problem(Rule.CONVERSION_FAILS, element.field, message, failure.message, advice=advice)


def _innermost(elements: list[Element]) -> list[Element]:
    """Return the ``elements`` that contain no other of the ``elements``."""
    return [element for element in elements if not any(inner in elements for inner in element.walk())]


def _absent_fields(parents: list[Element]) -> Iterator[Element]:
    """Yield an element with the value `ABSENT` for each declared field that one of the ``parents`` does not set."""
    for parent in parents:
        for name in parent.node.subfields:
            child = parent.child(name) if isinstance(name, str) and isinstance(parent.value, dict) else None
            if child and child.value is ABSENT:
                yield child


def _single_items(element: Element) -> list[Json]:
    """Return ``[[a], [b]]`` for the list ``[a, b]``, and likewise for a map. With fewer items, the result is empty."""
    if element.node.properties or len(element.children()) <= 1:
        return []
    if isinstance(element.value, list):
        return [[item] for item in element.value]
    return [{key: item} for key, item in element.value.items()]


def _condition(element: Element) -> str:
    """Return the words that describe an element in a message, such as ``is absent`` or ``has 2 items``."""
    if element.value is ABSENT:
        return "is absent"
    if element.value and element.node.subfields:
        return f"has {len(element.value)} items"
    return f"is {show(element.value)}"
