"""Tests one round trip, such as v1, v2 and v1 again: sends objects along it, and keeps their counterexamples.

The ``run_`` methods are the stages of the test, and `RoundTripTest._test` handles one object. If the conversion fails,
`failures` finds the cause, and the generator avoids that cause from then on. If the object comes back with a new
problem, `confirmation` shrinks the object to a small example. The problem then becomes a warning if the value has only
moved to another field, or if the example sets two members of a union or needs an unusual value. The last two reasons
never apply to a *sample*, which is one of the user's objects.
"""

from collections.abc import Callable, Iterable, Iterator, Sequence
from functools import partial
from typing import Final

from crdkit.apimachinery.meta import paths
from crdkit.apimachinery.meta.paths import METADATA, FieldPath
from crdkit.apimachinery.meta.types import ABSENT, JsonObject
from crdkit.apimachinery.meta.values import mapping_at
from crdkit.checkers.comparison import CONVERTIBLE_METADATA, Outcome, is_empty_or_zero, show
from crdkit.checkers.report.progress import Progress
from crdkit.checkers.samples.distinct_values import SYNTAXES
from crdkit.checkers.samples.nodes import Node
from crdkit.checkers.versions.tester.compare.applies import Applies
from crdkit.checkers.versions.tester.compare.confirmation import Confirmer, find_varying_orders
from crdkit.checkers.versions.tester.compare.edits import Edits
from crdkit.checkers.versions.tester.compare.union_search import UnionSearch
from crdkit.checkers.versions.tester.convert.round_trips import Failure, RoundTrip, RoundTripResult
from crdkit.checkers.versions.tester.generate import cases
from crdkit.checkers.versions.tester.generate.objects import FULL, ObjectGenerator, Style
from crdkit.checkers.versions.tester.problems import (
    ABOUT_THE_RESULT,
    DIFFERENCES,
    Counterexample,
    Key,
    Problem,
    ProblemType,
)
from crdkit.checkers.versions.tester.shrink.failures import Diagnosis

_STYLES: Final = (
    *[FULL] * 4,
    *[Style(density=1.0, boundary=0.3)] * 4,
    *[Style(density, boundary) for density in (0.3, 0.5, 0.7, 0.9) for boundary in (0.0, 0.2)] * 6,
    # A conversion that keeps a field in an annotation must first create the map, which is nil in Go.
    *[Style(density, has_metadata=False) for density in (1.0, 0.7)] * 3,
)
"""The styles of the random objects in the first stage, one for each object.

Full objects come first, since they exercise the most fields in one call. The sparser ones find the bugs that need an
absent field. The counts only bound the work: `cases` adds an object for each case that they have missed.
"""
_UNUSUAL_STYLES: Final = (
    *[Style(density=1.0, unusual=0.5, several=0.0)] * 8,
    *[Style(density=1.0, several=0.0, repeated=0.5)] * 4,
    Style(density=1.0, several=0.0, repeated=1.0),
)
"""The styles of the objects with unusual values, such as very long strings, or with a repeated list item."""
_REPEATED_STYLES: Final = (Style(density=1.0, several=1.0),) * 4
"""The objects that are sent repeatedly, to find a list whose order varies because it is built from a Go map. There are
several, since Go returns the two keys of a map in the other order only once in eight times."""
_EDITED_STYLES: Final = (
    Style(density=1.0, several=0.0),
    Style(density=1.0, several=1.0),
    *[Style(density=0.7, boundary=0.2, several=0.0)] * 4,
)
"""The styles of the objects that `edits` changes: with single items, with several items, and with fields missing."""
_MAX_REPEATED_FAILURES: Final = 3
"""After this many failures without a new cause, the test goes on to its next object.

It only bounds the work. Such failures repeat a problem that is already reported.
"""
_MAX_FAILURES_WITHOUT_RESULT: Final = 30
"""After this many failures without a new cause, the test gives up on a round trip from which nothing has come back.

It saves the time for the other round trips. The report then has the error that no object came back.
"""


def count_steps(root: Node) -> int:
    """Return about how often a `RoundTripTest` advances the progress, if its first version has the schema ``root``."""
    return len(_STYLES) + len(_UNUSUAL_STYLES) + 2 * len(list(root.descendants()))


class RoundTripTest:
    """The test of one `RoundTrip`, with generated objects and with ``samples``, the user's objects in any version.

    The attributes hold the results so far, also after `OutOfTime` or `Unreachable` has ended the test.
    """

    def __init__(self, round_trip: RoundTrip, samples: Sequence[JsonObject], seed: int, progress: Progress) -> None:
        self.round_trip: Final = round_trip
        self._samples = round_trip.in_first_version(samples)
        self.generator: Final = ObjectGenerator(round_trip.source, seed, self._samples, round_trip.unions)
        self.counterexamples: Final[dict[Key, Counterexample]] = {}
        self.has_valid_object = False
        """Whether there was a valid object to send, be it a sample or a generated object."""
        self.converted = 0
        """The number of objects that came back."""
        self.equivalent: Final[set[FieldPath]] = set()
        """The fields in which a value came back in another form with the same meaning."""
        self.returned: Final[set[FieldPath]] = set()
        """The fields that were set, and have come back with a value other than zero or the default."""
        self.returned_enum_values: Final[set[tuple[FieldPath, str]]] = set()
        """The enum values that have come back, each as a pair of its field and its JSON text."""
        self._filled: set[FieldPath] = set()
        """The fields of the other version to which the conversion has given a value in some object."""
        self._repeated_failures = 0
        self._sample_keys: set[Key] = set()
        """The keys of the problems that the user's own objects have."""
        self._progress = progress
        self._diagnosis = Diagnosis(round_trip, self.generator)
        self._unions = UnionSearch(round_trip, self.generator, samples)
        self._confirmer = Confirmer(round_trip, self.generator, self._unions)

    async def run_random(self) -> None:
        """Test the user's objects, the smallest object, and random objects."""
        await self._unions.find_selectors()
        for sample in self._samples:
            await self._test(sample, is_generated=False)
        self._sample_keys = set(self.counterexamples)
        await self._test_until_converted(partial(self.generator.minimal, self.generator.root))
        for style in self._track(_STYLES):
            await self._test_until_converted(partial(self.generator.random, style))

    async def run_untested(self) -> None:
        """Test the cases that the random objects have missed, then the order of lists, and then unusual values.

        Unusual values come last, so that the errors which ordinary values cause too have been found by then.
        """
        for union in self._unions.suggested:
            for generate in cases.selections(self.generator, union):
                await self._test_until_converted(generate)
        for node in self._track(self.generator.paths):
            for generate in cases.untested(self.generator, node):
                await self._test_until_converted(generate)
        await self._fill_rejected_fields()
        await self._test_lists()
        self._confirmer.is_trying_unusual_values = True
        for style in self._track(_UNUSUAL_STYLES):
            await self._test_until_converted(partial(self.generator.random, style))
        for node in self.generator.paths:
            for generate in cases.untested_unusual(self.generator, node):
                await self._test_until_converted(generate)
        await self._downgrade_losses_without_member()

    async def _downgrade_losses_without_member(self) -> None:
        """Turn a loss into a warning if it happens only when a union has no member set, unless a sample has that loss.

        This runs last, since the unions without a selector are discovered during the test.
        """
        for key, counterexample in list(self.counterexamples.items()):
            if key in self._sample_keys:
                continue
            if warning := await self._unions.find_absent_member(counterexample.problem, counterexample.example):
                del self.counterexamples[key]
                self.counterexamples[warning.key] = counterexample._replace(problem=warning)

    async def _test_lists(self) -> None:
        """Test that lists keep their order, also if the request is repeated."""
        objects = list(map(self.generator.random, _REPEATED_STYLES))
        for obj in filter(self.round_trip.accepts, (*self._samples, *objects)):
            conversions = await self.round_trip.run(obj)
            if not conversions.failure:
                await self._test_order(obj, conversions)
        # A conversion that sorts a list shows nothing if the list is already sorted, so both orders are tested.
        for obj in filter(self.round_trip.accepts, (objects[0], self.generator.with_reversed_lists(objects[0]))):
            await self._test(obj, is_generated=True)

    async def run_applies(self) -> None:
        """Test the incomplete objects that server-side apply converts. See `applies`."""
        applies = Applies(self.round_trip, self.generator)
        for node in self._track(self.generator.paths):
            # A pruned field fails every apply and has been reported, so a failure without a field is then left out.
            is_known = any(rule is ProblemType.RESULT_PRUNED for rule, _, _ in self.counterexamples)
            if node.properties and not self.generator.is_excluded(node):
                for counterexample in await applies.test(node):
                    if counterexample.problem.field or not is_known:
                        self.counterexamples.setdefault(counterexample.problem.key, counterexample)
        if failure := await applies.test_without_metadata():
            self.counterexamples[failure.problem.key] = failure

    async def run_edits(self, origin: RoundTripTest) -> None:
        """Test that edits survive, for objects that were written in the first version of ``origin``. See `edits`.

        ``origin`` is this test, or the test of the opposite round trip. An edit is not reported if its field, or a
        section around it, already has a problem that explains why the new value does not come back.
        """
        edits = Edits(self.round_trip, self.generator, origin.round_trip, origin.generator)
        explaining = (*DIFFERENCES, ProblemType.ZERO_VALUE_LOST, ProblemType.DEFAULT_ADDED, ProblemType.EDIT_REVERTED)
        for style in _EDITED_STYLES:
            obj = origin.generator.random(style)
            if not origin.round_trip.accepts(obj):
                continue
            for edit in await edits.failing_edits(obj):
                reported = (field for rule, field, _ in self.counterexamples if rule in explaining)
                if any(edit.field.is_within(field) for field in reported):
                    continue
                if counterexample := await edits.confirm(obj, edit):
                    self.counterexamples.setdefault(counterexample.problem.key, counterexample)

    def lost_enum_values(self, problem: Problem) -> list[str]:
        """Return the tested values of a problem's enum that have never come back, as JSON texts.

        The list is empty if no value of the field has come back, since the loss then does not depend on the value.
        """
        node = self.generator.root.find(problem.field)
        if problem.rule not in DIFFERENCES or node is None or problem.field not in self.returned:
            return []
        values = [value for value in node.schema.enum if value and value != node.schema.default]
        tested = [show(value) for value in values if self.generator.has_tested(node, value)]
        return [value for value in tested if (problem.field, value) not in self.returned_enum_values]

    def crash_of(self, problem: Problem) -> str:
        """Return how the conversion has crashed, or "" if a problem is no crash."""
        return self.round_trip.converter.crashes.get(problem.result, "")

    def never_filled(self, problem: Problem) -> bool:
        """Return whether a problem is a rejected field of a converted object, which the conversion has never set.

        No input can then give a valid result, so the conversion is at fault and not the stricter schema.
        """
        is_rejection = problem.rule in (ProblemType.STRICTER_SCHEMA, ProblemType.INVALID_RESULT)
        is_converted = bool(problem.field) and not problem.field.is_within(METADATA)
        return is_rejection and is_converted and problem.field not in self._filled

    async def _fill_rejected_fields(self) -> None:
        """Try to make the conversion set the fields that are `never_filled`, by sending strings in each known syntax.

        For example, a required ``port`` may be parsed out of ``host:port``, and stays empty for a made-up word.
        """
        obj = self.generator.random(Style(density=1.0, several=0.0))
        for syntax in SYNTAXES:
            if any(self.never_filled(counterexample.problem) for counterexample in self.counterexamples.values()):
                conversions = await self.round_trip.run(self.generator.in_syntax(obj, syntax))
                if not conversions.failure:
                    self._note_filled(conversions)

    def _note_filled(self, conversions: RoundTripResult) -> None:
        elements = self.round_trip.first_result(conversions).walk()
        # A conversion may empty the made-up content of an opaque field.
        self._filled.update(element.field for element in elements if element.value or element.node.is_opaque)

    def _note_returned(self, obj: JsonObject, conversions: RoundTripResult) -> None:
        """Add to `returned` and `returned_enum_values` what has come back of ``obj``.

        A zero or a default does not count for `returned`, since it also appears if the conversion drops the field.
        """
        for name in CONVERTIBLE_METADATA:
            if mapping_at(obj, "metadata", name).keys() & mapping_at(conversions.views[-1], "metadata", name).keys():
                self.returned.add(METADATA / name)
        for element in self.generator.elements(conversions.views[-1]):
            schema = element.node.schema
            if schema.enum:
                self.returned_enum_values.add((element.field, show(element.value)))
            if element.field in self.returned or is_empty_or_zero(element.value) or element.value == schema.default:
                continue
            if paths.get(obj, element.path) is not ABSENT:
                self.returned.add(element.field)

    def _track[Item](self, items: Iterable[Item]) -> Iterator[Item]:
        """Yield the items, and advance the progress after each."""
        for item in items:
            yield item
            self._progress.advance()

    async def _test_until_converted(self, generate: Callable[[], JsonObject | None]) -> None:
        """Test an object from ``generate``. After a failure, generate and test it again, now without the cause.

        This ends when an object converts, when no new valid object can be generated, or when failures keep repeating.
        """
        repeated = 0
        previous = None
        while repeated < _MAX_REPEATED_FAILURES and not self._is_hopeless():
            obj = generate()
            known = len(self.counterexamples)
            if obj is None or obj == previous or not self.round_trip.accepts(obj):
                return
            if await self._test(obj, is_generated=True):
                return
            previous = obj
            if len(self.counterexamples) == known:
                repeated += 1
                self._repeated_failures += 1
                if not self.converted:
                    return  # An object in another style is more likely to be the first that converts.
            else:
                await self._unions.find_selectors()

    def _is_hopeless(self) -> bool:
        """Return whether every object seems to fail, as when the webhook does not know one of the versions."""
        return not self.converted and self._repeated_failures >= _MAX_FAILURES_WITHOUT_RESULT

    async def _test(self, obj: JsonObject, *, is_generated: bool) -> bool:
        """Send a valid object along the round trip, and keep a counterexample of each new problem.

        Return False if the caller should generate another object in its place: if the conversion fails, or if the
        object turns out to set two members of a union. ``is_generated`` is False for a sample.
        """
        self.has_valid_object = True
        conversions = await self.round_trip.run(obj)
        if conversions.failure:
            await self._explain(obj, conversions.failure, is_generated=is_generated)
            return False
        self.converted += 1
        if self.round_trip.unions.is_incomplete(obj):
            # An object with an incomplete union has no meaning to lose, so it only must not fail.
            return True
        differences = self.round_trip.differences(obj, conversions)
        self.equivalent.update(other.field for other in differences if other.outcome is Outcome.EQUIVALENT)
        self._note_filled(conversions)
        self._note_returned(obj, conversions)
        problems = await self._confirmer.losses.find(obj, conversions) + self.round_trip.invalid_results(
            obj, conversions
        )
        # A random order looks like changed items, so it must be known before the problems are confirmed.
        if self._new_problems(problems, obj):
            await self._test_order(obj, conversions)
        new = self._new_problems(problems, obj)
        # The problems must be reported even if the test ends before their objects have shrunk.
        for problem in new:
            self.counterexamples[problem.key] = Counterexample(problem, obj, self.round_trip.steps(problem.rule))
        for index, problem in enumerate(new):
            counterexample = await self._confirmer.confirm(problem, obj, is_generated=is_generated)
            del self.counterexamples[problem.key]
            self.counterexamples.setdefault(counterexample.problem.key, counterexample)
            # The object has turned out to be meaningless, so its remaining problems prove nothing.
            if counterexample.problem.rule is ProblemType.INVALID_UNION:
                for unconfirmed in new[index + 1 :]:
                    del self.counterexamples[unconfirmed.key]
                return False
        self.generator.record(obj)
        return True

    def _new_problems(self, problems: list[Problem], obj: JsonObject) -> list[Problem]:
        """Return the ``problems`` of an object that are not known yet, one for each key."""
        unknown = (
            other
            for other in problems
            if other.key not in self.counterexamples and other.key not in self._confirmer.unusual_keys
        )
        return list({other.key: other for other in unknown if not self._may_be_reordered(other, obj)}.values())

    def _may_be_reordered(self, problem: Problem, obj: JsonObject) -> bool:
        """Return whether the random order of a list can explain a difference, which is then not reported.

        That applies to a reordering of the list itself, and to a difference inside an item if the list has several
        items.
        """
        if problem.rule in ABOUT_THE_RESULT:
            return False
        for rule, field, _ in self.counterexamples:
            if rule is ProblemType.ORDER_VARIES and problem.field.is_within(field):
                if problem.field == field:
                    return problem.is_reordering
                items = paths.get(obj, problem.path[: len(field)])
                if isinstance(items, list) and len(items) > 1:
                    return True
        return False

    async def _test_order(self, obj: JsonObject, conversions: RoundTripResult) -> None:
        """Repeat a round trip, and note the lists whose order varies."""
        for problem in await find_varying_orders(self.round_trip, obj, conversions):
            if problem.key not in self.counterexamples:
                self.counterexamples[problem.key] = await self._confirmer.smallest(problem, obj)

    async def _explain(self, obj: JsonObject, failure: Failure, *, is_generated: bool) -> None:
        """Keep a counterexample for each cause of a failure. A field gets at most one ``unparsable-value`` warning."""
        # The failure must be reported even if the test ends before its cause is found.
        unexplained = self._diagnosis.unexplained(obj, failure)
        is_first = self.counterexamples.setdefault(unexplained.problem.key, unexplained) is unexplained
        counterexamples = await self._diagnosis.explain(obj, failure, is_generated=is_generated)
        if is_first:
            del self.counterexamples[unexplained.problem.key]
        unparsable = {field for rule, field, _ in self.counterexamples if rule is ProblemType.UNPARSABLE_VALUE}
        for counterexample in counterexamples:
            if (
                counterexample.problem.rule is not ProblemType.UNPARSABLE_VALUE
                or counterexample.problem.field not in unparsable
            ):
                self.counterexamples.setdefault(counterexample.problem.key, counterexample)
