"""Finds out why an object cannot be converted, so that the test can name the field and go on without the cause.

The failing object is first shrunk. It is then *repaired* (see `repairs`): one value after another is changed or added
until the object converts. Each repair is confirmed by undoing it, so a cause is stated only if an object converts
without it and fails with it. If no repair helps, an optional field of the object is left out of further objects.

A failure for a *made-up* value, which neither the schema nor a user's object names, is usually only the warning
``unparsable-value``. For example, MetalLB's ``holdTime`` is any string in the schema, but the conversion parses it as a
duration. Any other failure is the error ``conversion-fails``.
"""

from crdkit.apimachinery.meta import paths
from crdkit.apimachinery.meta.paths import ROOT, FieldPath
from crdkit.apimachinery.meta.types import ABSENT, Json, JsonObject
from crdkit.checkers.comparison import show
from crdkit.checkers.versions.tester.convert.conversions import REPETITIONS
from crdkit.checkers.versions.tester.convert.round_trips import Failure, RoundTrip
from crdkit.checkers.versions.tester.generate.elements import Element, all_elements, root_element
from crdkit.checkers.versions.tester.generate.field_values import undeclared_path
from crdkit.checkers.versions.tester.generate.objects import ObjectGenerator
from crdkit.checkers.versions.tester.problems import Counterexample, Problem, ProblemType, intermittent_failure
from crdkit.checkers.versions.tester.shrink.repairs import (
    MAX_ELEMENTS,
    Repair,
    RepairSearch,
    absent_fields,
    single_items,
)
from crdkit.checkers.versions.tester.shrink.shrinking import shrink, shrink_values


class Diagnosis:
    """Finds the causes of the failures on one round trip, and makes the ``generator`` avoid them."""

    def __init__(self, round_trip: RoundTrip, generator: ObjectGenerator) -> None:
        self._round_trip = round_trip
        self._generator = generator

    def unexplained(self, obj: JsonObject, failure: Failure) -> Counterexample:
        """Return the counterexample of a failure whose cause is not known."""
        message = f"the conversion {failure.direction} fails"
        return self._counterexample(Problem(ProblemType.CONVERSION_FAILS, ROOT, message, failure.message), obj)

    async def explain(self, obj: JsonObject, failure: Failure, *, is_generated: bool) -> list[Counterexample]:
        """Return a counterexample for each field that makes the conversion of ``obj`` fail as it did."""
        is_stable = await self._has_stable_message(obj, failure)
        smallest = await self._shrink(obj, failure, is_stable=is_stable)
        for _ in range(REPETITIONS):
            repeated = await self._round_trip.failure(smallest)
            if repeated is None:
                return [self._counterexample(intermittent_failure(failure.message), smallest)]
            failure = repeated
        # If the error lists all bad items or has an index, removing any item changes the message, so shrinking has kept
        # them all. Start again with a single item that fails.
        for element in self._generator.elements(smallest):
            for value in single_items(element):
                single = paths.replace(smallest, element.path, value)
                if self._round_trip.accepts(single) and (other := await self._round_trip.failure(single)):
                    return await self.explain(single, other, is_generated=is_generated)
        if len(self._generator.elements(smallest)) > MAX_ELEMENTS:
            return [self.unexplained(smallest, failure)]
        if is_generated and (problem := await self._explain_by_undeclared_fields(smallest, failure)):
            return [self._counterexample(problem, smallest)]
        repaired, repairs = await RepairSearch(self._round_trip, self._generator).repair(
            smallest, failure, is_stable=is_stable
        )
        counterexamples = [await self._confirm(repaired, repair, is_generated=is_generated) for repair in repairs]
        found = list(filter(None, counterexamples)) or [
            await self._exclude(smallest, failure, is_generated=is_generated)
        ]
        return [self._with_sample_advice(counterexample) for counterexample in found]

    def _with_sample_advice(self, counterexample: Counterexample) -> Counterexample:
        """Add the advice to supply a sample, if a counterexample has made-up content in an opaque field.

        The conversion may parse that content only for some values of another field, such as ``type``. The failure then
        looks like a crash on that type, and only real content can show whether it is.
        """
        opaque = [element for element in self._generator.elements(counterexample.example) if element.node.is_opaque]
        made_up = next(filter(self._generator.is_made_up, opaque), None)
        if made_up is None or counterexample.problem.rule is not ProblemType.CONVERSION_FAILS:
            return counterexample
        sample = f"a {counterexample.example['apiVersion']} sample like the example, with real content"
        advice = f"{made_up.field} is made up; if the conversion reads it, add {sample}"
        return counterexample._replace(problem=counterexample.problem._replace(advice=advice))

    async def _shrink(self, obj: JsonObject, failure: Failure, *, is_stable: bool) -> JsonObject:
        """Return a smallest object that fails with the same message, or in the same direction unless ``is_stable``."""
        missing = self._known_fatal_absences(obj)

        async def fails_alike(candidate: JsonObject) -> bool:
            # Shrinking must not drift to a known failure, which may have the same message, as all Go panics do.
            if self._known_fatal_absences(candidate) - missing:
                return False
            other = await self._round_trip.failure(candidate) if self._round_trip.accepts(candidate) else None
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
        absent = absent_fields(all_elements(self._generator.root, obj))
        return {element.field for element in absent if self._generator.avoids(element.node, ABSENT)}

    def _counterexample(self, problem: Problem, obj: JsonObject) -> Counterexample:
        return Counterexample(problem, obj, self._round_trip.steps(problem.rule))

    async def _fails(self, obj: JsonObject) -> bool:
        return self._round_trip.accepts(obj) and await self._round_trip.failure(obj) is not None

    async def _has_stable_message(self, obj: JsonObject, failure: Failure) -> bool:
        """Return whether the error stays the same when a label is added to the object.

        An error that quotes the whole object does not. Its text then cannot show whether two objects fail for one
        reason.
        """
        metadata = obj["metadata"] | {"labels": (obj["metadata"].get("labels") or {}) | {"example.com/other": "yes"}}
        return await self._round_trip.failure(obj | {"metadata": metadata}) == failure

    async def _explain_by_undeclared_fields(self, obj: JsonObject, failure: Failure) -> Problem | None:
        """Return a warning if the object converts without the made-up undeclared fields, or else None."""
        for element in filter(undeclared_path, all_elements(self._generator.root, obj)):
            obj = paths.replace(obj, undeclared_path(element), ABSENT)
            if await self._round_trip.failure(obj) is None:
                return _unparsable(element, failure, "convert undeclared fields, or stop preserving them")
        return None

    async def _confirm(self, repaired: JsonObject, repair: Repair, *, is_generated: bool) -> Counterexample | None:
        """Undo one repair in an object that converts. Return a counterexample if it then fails again, or else None.

        That is a warning if the value is made up, and otherwise an error. The generator then avoids the value.
        """
        element = repair.element
        example = paths.replace(repaired, element.path, element.value)
        failure = await self._round_trip.failure(example)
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
            problem = _unparsable(element, await self._round_trip.failure(example) or failure, advice)
        else:
            condition = "has a value like the example's" if is_made_up else _condition(element)
            problem = _caused_by(
                element, failure, condition, is_sole_cause=await self._causes_failure_alone(example, element)
            )
        self._avoid(repair)
        return self._counterexample(problem, example)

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
            if await self._round_trip.converts(variant):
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

    def _avoid(self, repair: Repair) -> None:
        """Make the generator avoid the value that a repair replaces.

        If a made-up value needed values of another sort, such as durations, the field gets those values from now on.
        """
        element = repair.element
        if self._generator.is_made_up(element):
            values = self._generator.values(element.node)
            if repair.values.ordinary[0] not in values.ordinary:
                self._generator.use(element.node, repair.values)
            # The field's other unusual values would only give the same warning.
            elif element.value in values.unusual:
                self._generator.use(element.node, values._replace(unusual=[]))
        self._generator.avoid(element.node, element.value)

    async def _exclude(self, obj: JsonObject, failure: Failure, *, is_generated: bool) -> Counterexample:
        """Return a failure that no repair avoids, and keep the suspected field out of random objects.

        The suspect is the deepest optional field, preferably with a value that has not converted before. It is named as
        the cause if the object converts without it, and is excluded from all objects if it causes the failure by
        itself. The counterexample becomes a warning if the error turns out to depend on a made-up value.
        """
        elements = self._generator.elements(obj)
        optional = [element for element in elements if element.is_optional and isinstance(element.field[-1], str)]
        optional.sort(
            key=lambda element: (not self._generator.has_tested(element.node, element.value), len(element.path))
        )
        counterexample = self.unexplained(obj, failure)
        if optional:
            innermost = optional[-1]
            self._generator.isolated.add(innermost.node)
            if await self._round_trip.converts(paths.replace(obj, innermost.path, ABSENT)):
                is_sole_cause = await self._causes_failure_alone(obj, innermost)
                if is_sole_cause:
                    self._generator.exclude(innermost.node)
                # The object converts without the suspect, so the made-up values outside the optional fields are not to
                # blame. Only the values inside the fields that the failure needs can be unparsable.
                needed = [innermost] if is_sole_cause else _innermost(optional)
                elements = [inner for element in needed for inner in (element, *element.walk())]
                problem = _caused_by(innermost, failure, "is set as in the example", is_sole_cause=is_sole_cause)
                counterexample = self._counterexample(problem, obj)
        for element in elements:
            if is_generated and await self._is_unparsable(obj, element, failure):
                return self._counterexample(_unparsable(element, failure, "no value that it accepts was found"), obj)
        return counterexample

    async def _is_unparsable(self, obj: JsonObject, element: Element, failure: Failure) -> bool:
        """Return whether a failure is due to a made-up string or structure, although no other value helps.

        For a string, the error must depend on the value. The same error for all strings is more likely a crash.
        """
        node = element.node
        if not isinstance(element.value, str | dict | list) or not self._generator.is_made_up(element):
            return False
        # A format or a default says what the field may hold, so a failure on such a field is not excused as a guess.
        if node.schema.format or node.schema.has_default:
            return False
        return await self._depends_on_value(obj, element, failure)

    async def _depends_on_value(self, obj: JsonObject, element: Element, failure: Failure) -> bool:
        """Return whether another made-up value in an element changes the error, as when a parser quotes it.

        For free-form content, the result is always True, since the test cannot know what structure is expected.
        """
        if element.node.is_free_form:
            return True
        others = [value for value in self._generator.values(element.node).ordinary if value != element.value]
        return bool(others) and await self._round_trip.failure(paths.replace(obj, element.path, others[0])) != failure


def _unparsable(element: Element, failure: Failure, advice: str) -> Problem:
    message = f"the conversion fails for some values that the schema allows; {advice}"
    return Problem(ProblemType.UNPARSABLE_VALUE, element.field, message, failure.message)


def _caused_by(element: Element, failure: Failure, condition: str, *, is_sole_cause: bool) -> Problem:
    cause = f"if this field {condition}" if is_sole_cause else "for a combination of this field and others"
    message = f"the conversion {failure.direction} fails {cause}"
    advice = "the field is absent" if element.value is ABSENT and not is_sole_cause else ""
    return Problem(ProblemType.CONVERSION_FAILS, element.field, message, failure.message, advice=advice)


def _innermost(elements: list[Element]) -> list[Element]:
    """Return the ``elements`` that contain no other of the ``elements``."""
    return [element for element in elements if not any(inner in elements for inner in element.walk())]


def _condition(element: Element) -> str:
    """Return the words that describe an element in a message, such as ``is absent`` or ``has 2 items``."""
    if element.value is ABSENT:
        return "is absent"
    if element.value and element.node.subfields:
        return f"has {len(element.value)} items"
    return f"is {show(element.value)}"
