"""The checks that a problem must pass before it is reported as an error, and the `Confirmer` that runs most of them.

A value that seems lost or changed can have other explanations: the order of a list is random, the value has moved to
another field, the object sets two members of a union, or a value that no user would write is to blame. Each check
repeats a request, or sends a *variant* of the object in which one value is different, and looks at what changes in the
result. A *counterexample* is a problem with the smallest example object that still has it.
"""

from collections.abc import Iterator
from functools import partial

from crdkit.apimachinery.meta import paths
from crdkit.apimachinery.meta.paths import METADATA, FieldPath, format_path
from crdkit.apimachinery.meta.types import ABSENT, Json, JsonObject
from crdkit.checkers.comparison import Outcome, compare_resources, is_empty_or_zero, means_the_same, show
from crdkit.checkers.report.findings import Severity
from crdkit.checkers.versions.tester.compare.losses import Losses, is_deprecated
from crdkit.checkers.versions.tester.compare.union_search import UnionSearch
from crdkit.checkers.versions.tester.convert.conversions import REPETITIONS
from crdkit.checkers.versions.tester.convert.round_trips import RoundTrip, RoundTripResult
from crdkit.checkers.versions.tester.generate.elements import Element, root_element
from crdkit.checkers.versions.tester.generate.objects import ObjectGenerator
from crdkit.checkers.versions.tester.problems import (
    ABOUT_THE_RESULT,
    DIFFERENCES,
    Counterexample,
    Key,
    Problem,
    ProblemType,
)
from crdkit.checkers.versions.tester.shrink.shrinking import shrink, shrink_values


class Confirmer:
    """Turns a problem of one object into a counterexample with a small example, after the checks of this module."""

    def __init__(self, round_trip: RoundTrip, generator: ObjectGenerator, unions: UnionSearch) -> None:
        self._round_trip = round_trip
        self._generator = generator
        self._unions = unions
        self.losses = Losses(round_trip, generator)
        """Finds the values that an object loses on the round trip."""
        self._moves = _Moves(round_trip, generator)
        self.is_trying_unusual_values = False
        """Whether the test has reached the stage in which it generates unusual values."""
        self.unusual_keys: set[Key] = set()
        """The keys of the errors that have turned out to need an unusual value."""

    async def _recheck(self, problem: Problem, obj: JsonObject) -> dict[Key, Problem] | None:
        """Run the check that has found ``problem`` on another object, and return all problems that it finds, by key.

        Return None if the object shows nothing, because it is invalid, has an incomplete union or fails to convert.
        """
        if not self._round_trip.accepts(obj) or self._round_trip.unions.is_incomplete(obj):
            return None
        conversions = await self._round_trip.run(obj)
        if conversions.failure:
            return None
        if problem.rule in ABOUT_THE_RESULT:
            found = self._round_trip.invalid_results(obj, conversions)
        elif problem.rule is ProblemType.ORDER_VARIES:
            found = await find_varying_orders(self._round_trip, obj, conversions)
        else:
            found = await self.losses.find(obj, conversions)
        return {other.key: other for other in found}

    async def _shows(self, problem: Problem, obj: JsonObject) -> bool:
        """Return whether ``obj`` has a problem with the same rule, field and message as ``problem``."""
        return problem.key in (await self._recheck(problem, obj) or {})

    async def smallest(self, problem: Problem, obj: JsonObject, *, may_move: bool = True) -> Counterexample:
        """Return the counterexample of a problem of ``obj``, with an example from which nothing more can be removed.

        If ``may_move`` is False, the object is not shrunk to an example whose value comes back in another field.
        """
        counterexample = Counterexample(problem, obj, self._round_trip.steps(problem.rule))

        async def shows(candidate: JsonObject) -> bool:
            nonlocal counterexample
            found = await self._recheck(problem, candidate) or {}
            if problem.key not in found:
                return False
            if not may_move and await self._moves.destination(candidate, found[problem.key].path):
                return False
            counterexample = Counterexample(found[problem.key], candidate, counterexample.steps, frozenset(found))
            return True

        await shrink(self._generator, obj, shows, problem.path)
        # Nothing could be removed, so the other problems of the example have not been recorded yet.
        if counterexample.example is obj:
            await shows(obj)
        return counterexample

    async def confirm(self, problem: Problem, obj: JsonObject, *, is_generated: bool) -> Counterexample:
        """Shrink ``obj`` to a counterexample for a problem, whose rule may have become a warning.

        The checks are, in order: whether the value has only moved to another field, whether the problem shows in every
        call, whether it needs two members of a union, and whether it needs an unusual value. The last two are skipped
        unless ``is_generated``, since whatever the user's own object sets must survive.
        """
        counterexample = await self.smallest(problem, obj)
        if move := await self._moves.explain(counterexample.problem, counterexample.example):
            # A value may move in the smallest object and yet be lost in the original. For example, only the first item
            # of a list moves, and shrinking has removed the others. The loss is then shrunk again, without moves.
            is_source = await self._moves.destination(counterexample.example, move.path) is not None
            if not is_source or await self._moves.destination(obj, problem.path):
                return counterexample._replace(problem=move)
            counterexample = await self.smallest(problem, obj, may_move=False)
        problem = counterexample.problem
        if problem.rule in DIFFERENCES:
            for _ in range(REPETITIONS):
                if not await self._shows(problem, counterexample.example):
                    return counterexample._replace(
                        problem=problem._replace(result=f"{problem.result}, but not in every call")
                    )
        if is_generated and (warning := await self._unions.find_rival(problem, counterexample.example)):
            return counterexample._replace(problem=warning)
        is_unusual = is_generated and await self._needs_unusual_value(problem, counterexample.example)
        example = await shrink_values(self._generator, counterexample.example, partial(self._shows, problem))
        if example != counterexample.example:
            found = await self._recheck(problem, example) or {}
            problem = found.get(problem.key, problem)
        if is_unusual:
            message = f"{problem.message}, but only with unusual values"
            problem = problem._replace(rule=ProblemType.UNUSUAL_VALUE, message=message)
        return counterexample._replace(problem=problem, example=example)

    async def _needs_unusual_value(self, problem: Problem, example: JsonObject) -> bool:
        """Return whether a problem is an error that its smallest ``example`` has only because of an unusual value.

        That is so if shrinking could not remove an unusual value from the example. It is also so if the problem goes
        away with other made-up content in an opaque field, or when two list items no longer share a value.
        """
        if problem.rule.severity is not Severity.ERROR:
            return False
        if self.is_trying_unusual_values and self._generator.has_unusual_value(example):
            self.unusual_keys.add(problem.key)
            return True
        for variant in _with_other_made_up_values(self._generator, example):
            found = await self._recheck(problem, variant)
            if found is not None and problem.key not in found:
                return True
        return False


async def find_varying_orders(round_trip: RoundTrip, obj: JsonObject, conversions: RoundTripResult) -> list[Problem]:
    """Repeat the round trip that gave ``conversions``, and return a problem for each list whose order varies."""
    top = root_element(round_trip.source.root, conversions.views[-1])
    if not any(isinstance(value, list) and len(value) > 1 for _, value in paths.walk(top.value)):
        return []
    message = f"the order of the items varies from call to call in {round_trip.name}"
    problems = {}
    for _ in range(REPETITIONS):
        repeated = await round_trip.run(obj)
        if repeated.failure:
            continue
        for difference in compare_resources(top.value, repeated.views[-1], top.node.schema):
            if difference.is_reordering and difference.outcome is Outcome.CHANGED:
                path = difference.path
                result = f"one call returns {show(difference.before)}, and another {show(difference.after)}"
                problems[path] = Problem(ProblemType.ORDER_VARIES, top.find(path).field, message, result, path)
    return list(problems.values())


def _with_other_made_up_values(generator: ObjectGenerator, obj: JsonObject) -> Iterator[JsonObject]:
    """Yield variants of an object that show whether a problem depends on a value that users would not write.

    A variant has other content in an opaque field whose content is made up, or another value where two list items or
    map entries share a value. For example, a conversion may merge two items that have the same name.
    """
    seen = []
    top = root_element(generator.root, obj)
    for element in top.walk():
        if element.path[-1] in top.find(element.path[:-2]).node.schema.list_map_keys:
            continue  # Items may share some of their keys, as 53/TCP and 53/UDP do.
        if element.node.is_opaque and generator.is_made_up(element):
            values = generator.values(element.node)
            for value in filter(None, (*values.ordinary, *values.boundary, *values.unusual)):
                yield paths.replace(obj, element.path, value)
        elif not (element.node.subfields or element.node.finite_values) and (element.node, element.value) in seen:
            yield paths.replace(obj, element.path, generator.other_value(element))
        seen.append((element.node, element.value))


class _Moves:
    """Finds the values that a round trip returns in another field, as with an old and a new name for one setting.

    For example, ``spec.timeout`` comes back as ``spec.timeouts.total``. The value is not lost, so that is a warning.

    Take a conversion that reads both fields into one field of v2, and writes only ``timeouts.total`` back:

    - The object ``timeout: 5`` comes back as ``timeouts: {total: 5}``. ``timeout`` is the *source* of a possible move,
      and ``timeouts.total`` is its *destination*.
    - The variant ``timeout: 7`` comes back as ``total: 7``. So the 5 was no coincidence (`_trace`).
    - The result ``total: 5`` is sent again, and gives the same object in v2 as ``timeout: 5`` did. So the two fields
      are *one setting*, and the conversion has not mixed up two different fields (`_is_one_setting`).
    - An object with ``timeout: 5`` and ``total: 9`` may come back with ``total: 5``. The move explains that change too
      (`_overwrites`).
    """

    def __init__(self, round_trip: RoundTrip, generator: ObjectGenerator) -> None:
        self._round_trip = round_trip
        self._generator = generator

    async def explain(self, problem: Problem, example: JsonObject) -> Problem | None:
        """Return a problem as the warning ``value-moved`` if a move in its ``example`` causes it, or else None.

        A move explains the loss of the field that moves, and the change of the field that it overwrites.
        """
        if problem.rule not in (*DIFFERENCES, ProblemType.DEPRECATED_FIELD_LOST, ProblemType.VALUE_ADDED):
            return None
        top = root_element(self._generator.root, example)
        for path in await self._lost_paths(example):
            source = top.find(path)
            destination = await self.destination(example, path)
            if destination is None:
                continue
            field = format_path(top.find(destination).field)
            if problem.path == path:
                message = f"moves to {field} in {self._round_trip.name}"
            elif await self._overwrites(example, source, destination, problem.path):
                message = f"changes when {format_path(source.field)} moves to {field} in {self._round_trip.name}"
            else:
                continue
            return problem._replace(rule=ProblemType.VALUE_MOVED, message=message)
        return None

    async def destination(self, obj: JsonObject, path: FieldPath) -> FieldPath | None:
        """Return the path to which the value at ``path`` moves, or None if it does not move.

        Some conversions move a value only if the destination is empty. For example, ``timeout: 5`` alone comes back as
        ``total: 5``, but beside ``total: 9`` it is just dropped. So if ``obj`` shows no move, the value is also sent
        alone. If it moves then, and ``obj`` sets the destination, the occupied destination explains the loss. If
        ``obj`` does not set the destination, something else has lost the value, and the result is None.
        """
        if destination := await self._trace(obj, path):
            return destination
        top = root_element(self._generator.root, obj)
        path_alone = FieldPath(0 if isinstance(step, int) else step for step in path)
        destination = await self._trace(top.only(path), path_alone)
        if destination is None:
            return None
        field = top.find(_whole_value(top, path_alone, destination)).field
        return destination if any(element.field == field for element in top.walk()) else None

    async def _lost_paths(self, obj: JsonObject) -> list[FieldPath]:
        """Return the paths of the values of an object that come back absent, empty or zero."""
        conversions = await self._round_trip.run(obj)
        if conversions.failure:
            return []
        differences = self._round_trip.differences(obj, conversions)
        return [other.path for other in differences if is_empty_or_zero(other.after) and other.before is not ABSENT]

    async def _trace(self, obj: JsonObject, path: FieldPath) -> FieldPath | None:
        """Return the path in another field at which the whole value at ``path`` comes back, or None.

        An equal value elsewhere may be a coincidence, such as a default. So a variant with other values at ``path`` is
        sent too, and only the places in which the two results differ count.

        A value can also land in another field through a bug, as when ``min`` comes back as ``max``. So a move counts
        only if the schema calls the old field deprecated, or if `_is_one_setting` shows that the two fields mean the
        same.
        """
        source = root_element(self._generator.root, obj).find(path)
        scalars = [value for _, value in paths.scalars(source.value) if value is not ABSENT]
        values = [value for value in scalars if not is_empty_or_zero(value)] or scalars
        conversions = await self._round_trip.run(obj)
        variant = await self._round_trip.run(self._with_other_values(obj, source))
        if not values or conversions.failure or variant.failure:
            return None
        returned = _differing_scalars(conversions.views[-1], variant.views[-1])
        found = [[place for place, other in returned.items() if means_the_same(value, other)] for value in values]
        if not all(found) or paths.any_items(found[0][0]).is_within(paths.any_items(path)):
            return None
        is_old_name = is_deprecated(self._round_trip.source.version, source.field)
        if is_old_name or await self._is_one_setting(conversions, variant):
            return found[0][0]
        return None

    async def _is_one_setting(self, conversions: RoundTripResult, variant: RoundTripResult) -> bool:
        """Return whether a moved value converts to the same place from its new field as it did from its old field.

        ``conversions`` are the results of an object, and ``variant`` the results with other values in the old field.
        The object that came back is sent again. If the value then ends up elsewhere, the conversion mixes up two
        fields.
        """
        again = await self._round_trip.run(conversions.views[-1])
        if again.failure:
            return False
        for view, variant_view, second_view in zip(conversions.views, variant.views, again.views, strict=True):
            if _differing_scalars(view, variant_view).keys() & _differing_scalars(view, second_view).keys():
                return False
        return True

    def _with_other_values(self, obj: JsonObject, source: Element) -> JsonObject:
        """Return a copy of an object with other values in ``source``, or without ``source`` if there are none."""
        for element in (source, *source.walk()):
            if element.node.subfields:
                continue
            other = self._generator.other_value(element)
            if other == element.value or element.node.is_opaque:
                obj = paths.replace(obj, source.path, ABSENT)
                break
            obj = paths.replace(obj, element.path, other)
        return obj

    async def _overwrites(self, obj: JsonObject, source: Element, destination: FieldPath, path: FieldPath) -> bool:
        """Return whether the move of ``source`` to ``destination`` is what changes the value at ``path``.

        ``path`` must be in the destination, and must survive if ``source`` is removed.

        If ``source`` is deprecated, the destination is widened to the largest section around it that does not contain
        ``source``. For example, a conversion builds a new ``spec.timeouts`` from the deprecated ``spec.timeout``. That
        sets ``timeouts.total``, but also drops ``timeouts.idle``, and the one move explains both.
        """
        section = _whole_value(root_element(self._generator.root, obj), source.path, destination)
        is_old_name = is_deprecated(self._round_trip.source.version, source.field)
        while is_old_name and not source.path.is_within(section.parent):
            section = section.parent
        if not path.is_within(section):
            return False
        without = paths.replace(obj, source.path, ABSENT)
        variant = await self._round_trip.run(without)
        if variant.failure:
            return False
        differences = self._round_trip.differences(without, variant)
        return all(other.path != path or other.outcome is Outcome.EQUIVALENT for other in differences)


def _whole_value(top: Element, source: FieldPath, destination: FieldPath) -> FieldPath:
    """Return the path of the list or map that a value has moved into, or else the ``destination`` itself.

    For example, a move from ``spec.host`` to ``spec.hosts[0]`` affects all of ``spec.hosts``.
    """
    for length in range(len(destination)):
        parent = destination[:length]
        if not source.is_within(parent) and not top.find(parent).node.properties:
            return parent
    return destination


def _differing_scalars(obj: JsonObject, other: JsonObject) -> dict[FieldPath, Json]:
    """Return the scalars outside the metadata of ``obj`` that ``other`` does not have at the same path.

    Each is compared by itself, since `compare` reports a longer list as a whole, and a move needs the exact path.
    """
    scalars = ((path, value) for path, value in paths.scalars(obj) if not path.is_within(METADATA))
    return {path: value for path, value in scalars if not means_the_same(value, paths.get(other, path))}
