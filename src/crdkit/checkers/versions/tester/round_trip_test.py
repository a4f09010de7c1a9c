"""Tests one round trip: sends objects along it, and keeps a smallest proof of each problem."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Sequence
from functools import partial
from typing import Final, TypeVar

from crdkit.apimachinery.meta.paths import FieldPath
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.checkers.comparison import Outcome
from crdkit.checkers.report.findings import Severity
from crdkit.checkers.report.progress import Progress
from crdkit.checkers.samples.distinct_values import SYNTAXES
from crdkit.checkers.samples.nodes import Node
from crdkit.checkers.versions.tester.applies import Applies
from crdkit.checkers.versions.tester.edits import Edits
from crdkit.checkers.versions.tester.failures import Diagnosis
from crdkit.checkers.versions.tester.objects import FULL, ObjectGenerator, Style
from crdkit.checkers.versions.tester.problems import ABOUT_THE_RESULT, DIFFERENCES, Key, Problem, Proof, Rule
from crdkit.checkers.versions.tester.round_trips import Failure, RoundTrip, RoundTripResult
from crdkit.checkers.versions.tester.shrinking import shrink

_STYLES: Final = (
    *[FULL] * 4,
    *[Style(density=1.0, boundary=0.3)] * 4,
    *[Style(density, boundary) for density in (0.3, 0.5, 0.7, 0.9) for boundary in (0.0, 0.2)] * 6,
)
_UNUSUAL_STYLES: Final = (
    *[Style(density=1.0, unusual=0.5, several=0.0)] * 8,
    *[Style(density=1.0, several=0.0, repeated=0.5)] * 4,
)
_EDITED_STYLES: Final = (
    Style(density=1.0, several=0.0),
    Style(density=1.0, several=1.0),
    *[Style(density=0.7, boundary=0.2, several=0.0)] * 4,
)
_MAX_REPEATED_FAILURES: Final = 3
"""After so many failures without a new cause, the test goes on to its next object."""

_Item = TypeVar("_Item")


def count_steps(root: Node) -> int:
    """Return about how often a `RoundTripTest` advances the progress, if its first version has the schema ``root``."""
    return len(_STYLES) + len(_UNUSUAL_STYLES) + 2 * len(list(root.descendants()))


class RoundTripTest:
    """The test of one `RoundTrip`, with generated objects and with ``samples``, which are the user's valid objects.

    The attributes hold the results so far, also after `OutOfTime` or `Unreachable` has ended the test.
    """

    def __init__(self, round_trip: RoundTrip, samples: Sequence[JsonObject], seed: int, progress: Progress) -> None:
        self.round_trip: Final = round_trip
        self.generator: Final = ObjectGenerator(round_trip.source, seed, samples)
        self.proofs: Final[dict[Key, Proof]] = {}
        self.converted = 0
        """The number of objects that came back."""
        self.equivalent: Final[set[FieldPath]] = set()
        """The fields in which a value came back in another form with the same meaning."""
        self._filled: set[FieldPath] = set()
        """The fields that have had a value in a `RoundTrip.first_result`."""
        self._has_unusual_values = False
        self._samples = samples
        self._progress = progress
        self._diagnosis = Diagnosis(round_trip, self.generator)

    async def run_random(self) -> None:
        """Test the user's objects, the smallest object, and random ones."""
        generator = self.generator
        for sample in self._samples:
            await self._test(sample, is_generated=False)
        await self._test_until_converted(partial(generator.minimal, generator.root))
        for style in self._track(_STYLES):
            await self._test_until_converted(partial(generator.random, style))

    async def run_untested(self) -> None:
        """Test what the random objects have missed, and then unusual values."""
        generator = self.generator
        for node in self._track(generator.paths):
            for generate in generator.untested(node):
                await self._test_until_converted(generate)
        await self._fill_rejected_fields()
        self._has_unusual_values = True
        for style in self._track(_UNUSUAL_STYLES):
            await self._test_until_converted(partial(generator.random, style))

    async def run_applies(self) -> None:
        """Test the incomplete objects of server-side apply."""
        applies = Applies(self.round_trip, self.generator)
        for node in self._track(self.generator.paths):
            # A pruned field fails every apply, and has been reported.
            is_known = any(rule is Rule.RESULT_PRUNED for rule, _, _ in self.proofs)
            if node.properties and not self.generator.is_excluded(node):
                for proof in await applies.test(node):
                    if proof.problem.field or not is_known:
                        self.proofs.setdefault(proof.problem.key, proof)
        if failure := await applies.test_without_metadata():
            self.proofs[failure.problem.key] = failure

    async def run_edits(self, origin: RoundTripTest) -> None:
        """Test edits of the objects of ``origin``, which is this test or that of the opposite round trip."""
        edits = Edits(self.round_trip, self.generator, origin.round_trip, origin.generator)
        explaining = (*DIFFERENCES, Rule.ZERO_VALUE_LOST, Rule.DEFAULT_ADDED, Rule.EDIT_REVERTED)
        for style in _EDITED_STYLES:
            obj = origin.generator.random(style)
            if not origin.round_trip.accepts(obj):
                continue
            for edit in await edits.failing_edits(obj):
                reported = (field for rule, field, _ in self.proofs if rule in explaining)
                if not any(edit.field.is_within(field) for field in reported) and (
                    proof := await edits.prove(obj, edit)
                ):
                    self.proofs.setdefault(proof.problem.key, proof)

    def never_filled(self, problem: Problem) -> bool:
        """Return whether a problem is that a result lacks a value which the conversion has set in no result at all."""
        return problem.rule is Rule.STRICTER_SCHEMA and bool(problem.field) and problem.field not in self._filled

    async def _fill_rejected_fields(self) -> None:
        """Try to get a value into the fields that are `never_filled`, which may be parsed out of another string."""
        obj = self.generator.random(Style(density=1.0, several=0.0))
        for syntax in SYNTAXES:
            if any(self.never_filled(proof.problem) for proof in self.proofs.values()):
                conversions = await self.round_trip.run(self.generator.in_syntax(obj, syntax))
                if not conversions.failure:
                    self._note_filled(conversions)

    def _note_filled(self, conversions: RoundTripResult) -> None:
        self._filled.update(
            element.field for element in self.round_trip.first_result(conversions).walk() if element.value
        )

    def _track(self, items: Iterable[_Item]) -> Iterator[_Item]:
        for item in items:
            yield item
            self._progress.advance()

    async def _test_until_converted(self, generate: Callable[[], JsonObject | None]) -> None:
        """Test a generated object. After a failure, test another, which the generator makes without the cause."""
        repeated = 0
        previous = None
        while repeated < _MAX_REPEATED_FAILURES:
            obj = generate()
            known = len(self.proofs)
            if obj is None or obj == previous or not self.round_trip.accepts(obj):
                return
            if await self._test(obj, is_generated=True):
                return
            previous = obj
            if len(self.proofs) == known:
                repeated += 1

    async def _test(self, obj: JsonObject, *, is_generated: bool) -> bool:
        """Send a valid object along the round trip, note its problems, and return whether it came back."""
        conversions = await self.round_trip.run(obj)
        if conversions.failure:
            await self._explain(obj, conversions.failure, is_generated=is_generated)
            return False
        self.converted += 1
        self.generator.record(obj)
        differences = self.round_trip.differences(obj, conversions)
        self.equivalent.update(other.field for other in differences if other.outcome is Outcome.EQUIVALENT)
        problems = await self.round_trip.losses(
            obj, conversions, is_generated=is_generated
        ) + self.round_trip.invalid_results(obj, conversions)
        self._note_filled(conversions)
        new = {problem.key: problem for problem in problems if problem.key not in self.proofs}
        # The problems must be reported even if the test ends before their objects have shrunk.
        for key, problem in new.items():
            self.proofs[key] = self._proof(problem, obj, problems)
        for key, problem in new.items():
            self.proofs[key] = await self._smallest(problem, obj, problems, is_generated=is_generated)
        return True

    async def _explain(self, obj: JsonObject, failure: Failure, *, is_generated: bool) -> None:
        # The failure must be reported even if the test ends before its cause is found.
        unexplained = self._diagnosis.unexplained(obj, failure)
        is_first = self.proofs.setdefault(unexplained.problem.key, unexplained) is unexplained
        proofs = await self._diagnosis.explain(obj, failure, is_generated=is_generated)
        if is_first:
            del self.proofs[unexplained.problem.key]
        unparsable = {field for rule, field, _ in self.proofs if rule is Rule.UNPARSABLE_VALUE}
        for proof in proofs:
            if proof.problem.rule is not Rule.UNPARSABLE_VALUE or proof.problem.field not in unparsable:
                self.proofs.setdefault(proof.problem.key, proof)

    async def _smallest(
        self, problem: Problem, obj: JsonObject, problems: list[Problem], *, is_generated: bool
    ) -> Proof:
        """Return the proof with a smallest object for one of the ``problems`` of ``obj``."""

        async def shows(candidate: JsonObject) -> bool:
            nonlocal problems
            if not self.round_trip.accepts(candidate):
                return False
            conversions = await self.round_trip.run(candidate)
            if conversions.failure:
                return False
            if problem.rule in ABOUT_THE_RESULT:
                found = self.round_trip.invalid_results(candidate, conversions)
            else:
                found = await self.round_trip.losses(candidate, conversions, is_generated=is_generated)
            if all(other.key != problem.key for other in found):
                return False
            problems = found
            return True

        smallest = await shrink(self.generator, obj, shows, problem.path)
        return self._proof(next(other for other in problems if other.key == problem.key), smallest, problems)

    def _proof(self, problem: Problem, obj: JsonObject, problems: list[Problem]) -> Proof:
        """Return the proof of one of the ``problems`` of an object. With an unusual value, it is only a warning."""
        steps = self.round_trip.steps(problem.rule)
        if (
            problem.rule.severity is Severity.ERROR
            and self._has_unusual_values
            and self.generator.has_unusual_value(obj)
        ):
            message = f"{problem.message}, but only with unusual values"
            problem = problem._replace(rule=Rule.UNUSUAL_VALUE, message=message)
        return Proof(problem, obj, steps, frozenset(other.key for other in problems))
