"""Tests the conversion of one CRD on all round trips between its versions.

A round trip is the versions that an object goes through, such as v1, v2 and v1 again. `ConversionTest` runs a
`RoundTripTest` for each round trip, and turns the counterexamples that they collect into findings. A *gap* is a finding
which says that the test is incomplete, so that a test that has checked nothing cannot pass.
"""

import time
from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from contextlib import AbstractContextManager, suppress
from itertools import islice, product
from typing import Final

from crdkit.apimachinery.meta.offload import run_sync
from crdkit.apimachinery.meta.paths import ROOT, FieldPath, format_path
from crdkit.apimachinery.meta.shortening import abbreviate
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import value_at
from crdkit.apiserver.conversion.converter import Converter, NoneConverter
from crdkit.apiserver.conversion.function import ConversionFunction, FunctionConverter
from crdkit.checkers import limits
from crdkit.checkers.dry_run.crd import CRD, InternalCRD, NeedsWebhook
from crdkit.checkers.limits import TIME_LIMIT_SECONDS
from crdkit.checkers.report.findings import Severity, field_text
from crdkit.checkers.report.progress import NO_PROGRESS, Progress
from crdkit.checkers.samples.sampler import Sampler
from crdkit.checkers.versions.tester.convert.conversions import TimedConverter, Unreachable
from crdkit.checkers.versions.tester.convert.round_trips import RoundTrip
from crdkit.checkers.versions.tester.grouping import Confirmed, group_by_cause
from crdkit.checkers.versions.tester.problems import ABOUT_THE_RESULT, DIFFERENCES, Counterexample, Problem, ProblemType
from crdkit.checkers.versions.tester.results import ConversionFinding, ConversionReport, FindingRecord
from crdkit.checkers.versions.tester.round_trip_test import RoundTripTest, count_steps

_GRACE_SECONDS: Final = 1.0
"""How long after the time limit a step of the test may run before it is interrupted.

The test checks the time between calls, and this lets it end by itself. Only a step that hangs is interrupted.
"""
_GROUPING_SECONDS: Final = 5.0
"""How long after the time limit the findings may be grouped.

It bounds the work for a huge number of findings. Beyond it, only `_MAX_UNGROUPED` are reported, with an error.
"""
_MAX_UNGROUPED: Final = 10
"""How many findings are reported if grouping them takes too long."""
_EXPLAINED_FIELDS: Final = 10
"""For how many fields of a version that were not exercised the test looks for the reason. It only bounds the work."""
_SAMPLE_METADATA: Final = ("name", "namespace", "labels", "annotations")
"""The metadata that is kept of a user's object. An object from a cluster also has a UID and other system fields."""


def check_conversion(
    crd: CRD,
    using: ConversionFunction | None = None,
    *,
    objects: Iterable[JsonObject] = (),
    seed: int = 0,
    time_limit: float = TIME_LIMIT_SECONDS,
) -> ConversionReport:
    """Test that a conversion function fails for no valid object and loses nothing, as ``crdkit versions test`` does.

    This function and its results are experimental: they rest on heuristics, and any release can change them.

    ``using(obj, api_version)`` stands in for the CRD's webhook. It gets a custom resource and an API version such as
    ``"example.com/v2"``, and returns the converted custom resource. ``objects`` are custom resources to test besides
    the generated objects. The same ``seed`` gives the same generated objects. ``time_limit`` is in seconds. If it ends
    the test, the report has a finding that says so.

    Raises `NeedsWebhook` if the CRD has a webhook and ``using`` is missing. Raises `ValueError` if the CRD has only one
    version or serves none, or if one of ``objects`` is not valid in its version.
    """
    if using is None and crd.uses_webhook:
        raise NeedsWebhook(f"{crd.name} converts with a webhook")
    internal = InternalCRD.from_public(crd)
    converter = NoneConverter() if using is None else FunctionConverter(using, kube=internal.kube)
    test = ConversionTest(internal)
    if not test.has_round_trips:
        raise ValueError(f"{crd.name} has no two versions to convert between")
    for obj in objects:
        test.add_sample(obj)
    deadline = time.monotonic() + time_limit
    with suppress(limits.LimitReached), enforce_limits(deadline):
        run_sync(test.run(converter, deadline, seed=seed))
    (report,) = report_together([test], deadline)
    return report


def report_together(tests: Sequence[ConversionTest], deadline: float) -> list[ConversionReport]:
    """Return a report for each test, finished or not. ``deadline`` is the deadline that the tests ran with.

    The findings of all tests are grouped together, because CRDs that share a Go type also share its bugs.
    """
    round_trips = [round_trip for test in tests for round_trip in test.round_trip_tests.values()]
    gaps = []
    try:
        with limits.enforce(deadline + _GROUPING_SECONDS):
            groups = group_by_cause(round_trips)
    except limits.LimitReached:
        singles = (
            [Confirmed(test, counterexample, ROOT)]
            for test in round_trips
            for counterexample in test.counterexamples.values()
        )
        groups = list(islice(singles, _MAX_UNGROUPED))
        gaps.append(_gap(ProblemType.NOT_TESTED, "there are too many findings to report"))
    reports = []
    for test in tests:
        own = set(test.round_trip_tests.values())
        members = ((cause, member) for cause, group in enumerate(groups) for member in group if member.test in own)
        reports.append(test.report([_finding(*member, cause) for cause, member in members] + gaps))
    return reports


def enforce_limits(deadline: float) -> AbstractContextManager[None]:
    """Return a context that interrupts `ConversionTest.run` if it overruns its deadline or uses too much memory."""
    return limits.enforce(deadline + _GRACE_SECONDS)


class ConversionTest:
    """The test of the conversion between the versions of a CRD.

    Objects may still be stored in any version that the CRD lists, so the unserved ones are tested too. The
    ``status.storedVersions`` of a manifest would speak for one cluster at most, and is not read.
    """

    def __init__(self, crd: InternalCRD) -> None:
        self.crd: Final = crd
        self.writable: Final = crd.serving_all()
        """The CRD as it validates the objects of any version, served or not."""
        self._samplers = {name: Sampler(self.writable, name) for name in self.writable.versions}
        self._unserved = self._samplers.keys() - crd.versions
        self._samples: list[JsonObject] = []
        self.round_trip_tests: dict[tuple[str, ...], RoundTripTest] = {}
        """The test of each round trip, by the names of its versions, such as ``("v1", "v2", "v1")``."""
        self._gaps: list[FindingRecord] | None = None
        """The findings about what was not tested, or None if there was no time to finish."""
        self._has_tried_all_round_trips = False
        """Whether every round trip has finished its first stage, the random objects."""
        self.records: list[FindingRecord] = []
        """After `report`, the findings with their internal data."""
        self.not_exercised: dict[str, FieldPath] = {}
        """After `report`, the fields that have not had a value on every round trip, by a label like ``v1 spec.size``.
        """
        self.opaque: set[str] = set()
        """The labels in `not_exercised` of the fields with unknown content, which only a user's object can supply."""
        self.obstacles: dict[str, str] = {}
        """For some labels in `not_exercised`, the errors that every generated object with that field has."""
        self.unreachable = ""
        """The error of a webhook that has never responded."""

    @property
    def has_round_trips(self) -> bool:
        """Whether there is anything to convert."""
        return any(self._round_trips())

    @property
    def total_steps(self) -> int:
        """About how often `run` advances the progress."""
        return sum(count_steps(self._samplers[name].root) * self._count_round_trips(name) for name in self._samplers)

    def add_sample(self, obj: JsonObject) -> None:
        """Add one of the user's objects. Raises `ValueError` unless it is valid in its version."""
        version = self.crd.stored.require_version(str(obj.get("apiVersion") or ""))
        kept = {name: value for name in _SAMPLE_METADATA if (value := value_at(obj, "metadata", name))}
        sample = obj | {"metadata": {"name": "example"} | kept}
        if errors := self._samplers[version.name].errors(sample):
            raise ValueError(f"not valid in {version.name}: {errors[0]}")
        self._samples.append(self.writable.prune(sample))

    def _round_trips(self) -> Iterator[tuple[str, ...]]:
        """Yield the names of the versions on each round trip. With many versions, there are too many for a list.

        An object goes from each served version to each other version and back, as in v1, v2, v1. If neither of the two
        is the storage version, a server takes the object through the storage version, so v1, v3, v2, v3, v1 is tested
        too.

        An object that is still stored in an unserved version is converted straight to the version of its reader. No
        object enters such a version, unless it is the storage version, so it need not hold the fields of the others.
        """
        served = self.crd.versions
        storage = self.crd.stored.storage_version.name
        in_use = [name for name in self._samplers if name not in self._unserved or name == storage]
        for source in self._samplers:
            for other in served if source in self._unserved else in_use:
                if other != source:
                    yield source, other, source
        for source, other in product(served, served):
            if other != source and storage not in (source, other):
                yield source, storage, other, storage, source

    def _count_round_trips(self, source: str) -> int:
        """Return the number of `_round_trips` that start in a version."""
        served = len(self.crd.versions)
        if source in self._unserved:
            return served
        direct = served - 1 if self.crd.stored.storage_version.served else served
        return direct if self._samplers[source].version.storage else 2 * direct - 1

    async def run(self, converter: Converter, deadline: float, progress: Progress = NO_PROGRESS, seed: int = 0) -> None:
        """Run the test until ``deadline``, in the seconds of `time.monotonic`. Call this within `enforce_limits`."""
        tests = self.round_trip_tests.values()
        try:
            await self._run_tests(converter, seed, deadline, progress)
            self._gaps = list(self._silent_round_trips())
            self._find_obstacles(deadline)
        except limits.OutOfTime:
            if any(test.round_trip.converter.has_hung for test in tests):
                self._gaps = [
                    _gap(ProblemType.NOT_TESTED, "the conversion function did not return within the time limit")
                ]
        except limits.OutOfMemory as limit:
            self._gaps = [_gap(ProblemType.NOT_TESTED, f"{limit} ended the test")]
        except Unreachable as error:
            message = "the webhook stopped responding"
            if not any(test.converted or test.counterexamples for test in tests):
                message = "the webhook cannot be reached"
                self.unreachable = str(error)
            self._gaps = [_gap(ProblemType.NOT_TESTED, message, str(error))]

    async def _run_tests(self, converter: Converter, seed: int, deadline: float, progress: Progress) -> None:
        tests = self.round_trip_tests
        # Most problems show with the random objects, so every round trip gets those before any gets its later stages.
        for names in self._round_trips():
            timed = TimedConverter(converter, deadline, progress)
            timed.check_time()
            round_trip = RoundTrip([self._samplers[name] for name in names], timed, self._unserved)
            tests[names] = RoundTripTest(round_trip, self._samples, seed, progress)
            await tests[names].run_random()
        self._has_tried_all_round_trips = True
        for test in tests.values():
            await test.run_untested()
        for (source, other, *rest), test in tests.items():
            reverse = tests.get((other, source, other))
            # Applies and edits need a direct round trip, such as v1, v2, v1, between two served versions.
            if reverse and rest == [source] and self._unserved.isdisjoint((source, other)):
                await test.run_applies()
                await test.run_edits(reverse)
                await test.run_edits(test)

    def _silent_round_trips(self) -> Iterator[FindingRecord]:
        """Yield the gaps for the versions without a valid object, and for the round trips on which all objects fail."""
        silent = [test for test in self.round_trip_tests.values() if not test.converted]
        for source in dict.fromkeys(test.round_trip.source for test in silent if not test.has_valid_object):
            fix = f"Add a valid object in {source.version.name} to the input. The test then uses its values."
            yield _gap(ProblemType.NOT_TESTED, source.failure())._replace(fix=fix)
        if failing := [test.round_trip.name for test in silent if test.has_valid_object]:
            fix = "Fix the other findings first, or add an object that can be converted to the input."
            yield _gap(ProblemType.NOT_TESTED, f"no object came back from {abbreviate(failing)}")._replace(fix=fix)

    def _find_obstacles(self, deadline: float) -> None:
        """Fill `obstacles` for the first fields of each version that no object has set, as long as there is time."""
        for name, sampler in self._samplers.items():
            tests = [test for test in self.round_trip_tests.values() if test.round_trip.source is sampler]
            exercised = {field for test in tests for field in test.generator.exercised}
            if not any(test.converted for test in tests):
                continue  # A gap has the reason.
            leaves = (field for field, node in sampler.root.descendants() if not (node.subfields or node.is_opaque))
            for field in islice((field for field in leaves if field not in exercised), _EXPLAINED_FIELDS):
                if time.monotonic() < deadline:
                    self.obstacles[_label(name, field)] = sampler.obstacles(field)

    def report(self, records: list[FindingRecord]) -> ConversionReport:
        """Return the report with the findings in ``records``, the coverage, and a finding if the test is incomplete."""
        object_count = sum(test.converted for test in self.round_trip_tests.values())
        self.records = sorted(records + self._final_gaps(object_count), key=lambda record: record.finding.severity)
        findings = [record.finding for record in self.records]
        return ConversionReport(findings, object_count, *self._coverage(), _records=self.records)

    def _final_gaps(self, object_count: int) -> list[FindingRecord]:
        """Return the findings about what was not tested.

        The time limit is only a warning if every round trip has had its random objects, which find most problems.
        """
        if self._gaps is not None:
            return self._gaps
        if not object_count:
            return [_gap(ProblemType.NOT_TESTED, "no object came back within the time limit")]
        if self._has_tried_all_round_trips:
            return [_gap(ProblemType.TIME_LIMIT, "the time limit ended the test", severity=Severity.WARNING)]
        return [_gap(ProblemType.TIME_LIMIT, "the time limit ended the test before all random objects were tried")]

    def _coverage(self) -> tuple[list[str], list[str], list[str]]:
        """Return the lists ``exercised``, ``not_exercised`` and ``equivalent`` of the `ConversionReport`.

        A field without subfields is exercised if it has had a value on every round trip that starts in its version.
        This also fills the attributes `not_exercised` and `opaque`.
        """
        round_trips: Counter[tuple[str, FieldPath]] = Counter()
        changed_form: set[tuple[str, FieldPath]] = set()
        for (name, *_), test in self.round_trip_tests.items():
            round_trips.update((name, field) for field in test.generator.exercised)
            changed_form.update((name, field) for field in test.equivalent)
        exercised = []
        equivalent = []
        for name, sampler in self._samplers.items():
            if not self._count_round_trips(name):
                continue  # The only version in use is never the source. The unserved versions convert to it and back.
            for field, node in sampler.root.descendants():
                label = _label(name, field)
                if (name, field) in changed_form:
                    equivalent.append(label)
                if node.subfields:
                    continue
                if round_trips[name, field] == self._count_round_trips(name):
                    exercised.append(label)
                else:
                    self.not_exercised[label] = field
                    if node.is_opaque:
                        self.opaque.add(label)
        return exercised, list(self.not_exercised), equivalent


def _label(version: str, field: FieldPath) -> str:
    return f"{version} {format_path(field)}"


def _gap(rule: ProblemType, message: str, result: str = "", severity: Severity = Severity.ERROR) -> FindingRecord:
    """Return a finding which says that the test is incomplete. It has no field and no example."""
    return FindingRecord(ConversionFinding(rule.id, severity, "", "", message, {}, (), result))


def _finding(test: RoundTripTest, counterexample: Counterexample, section: FieldPath, cause: int) -> FindingRecord:
    """Return the finding for a counterexample, with remarks about a crash and enum values that are always lost."""
    problem = counterexample.problem
    version = test.round_trip.versions[1 if problem.rule in ABOUT_THE_RESULT else 0]
    lost_values = test.lost_enum_values(problem)
    result = problem.result
    if len(lost_values) > 1:
        result += f"; these values never come back: {', '.join(lost_values)}"
    message = problem.message
    crash = test.crash_of(problem)
    if crash:
        message = f"crash: {message}"
    if remarks := "; ".join(filter(None, (problem.advice, crash))):
        result += f" ({remarks})"
    file, line = test.round_trip.converter.locations.get(problem.result, (None, None))
    finding = ConversionFinding(
        problem.rule.id,
        problem.rule.severity,
        version.name,
        field_text(problem.field),
        message,
        counterexample.example,
        counterexample.steps,
        result,
        problem.field,
        file,
        line,
    )
    return FindingRecord(finding, cause, test.round_trip.source.crd.name, section, tuple(_baseline_keys(test, problem)))


def _baseline_keys(test: RoundTripTest, problem: Problem) -> Iterator[str]:
    """Yield the keys under which a baseline lists a problem, such as ``CRD v1/v2 spec.zone: loses a value``.

    The keys must not depend on the seed. A worse form of the same problem has more keys, so a baseline that accepts the
    loss of one enum value does not hide the loss of a second value, or of all values.
    """
    field = problem.named_field
    if problem.rule is ProblemType.INVALID_RESULT:
        # This warning needs combinations of empty values, and each seed finds it in other fields.
        field = ROOT
    versions = "/".join(sorted({version.name for version in test.round_trip.versions}))
    place = f"{test.round_trip.source.crd.name} {versions} {format_path(field)}"
    if problem.is_reordering:
        yield f"{place}: reordered"
    elif problem.rule in DIFFERENCES:
        # One bug can lose a value or change it, depending on the other values in the object.
        yield f"{place}: loses a value"
        if field not in test.returned:
            yield f"{place}: loses every value"
        yield from (f"{place}: loses {value}" for value in test.lost_enum_values(problem))
    elif problem.rule is ProblemType.CONVERSION_FAILS:
        yield f"{place}: {problem.message}"
    else:
        yield f"{place}: {problem.rule.id}"
