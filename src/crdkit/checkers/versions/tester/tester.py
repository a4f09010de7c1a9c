"""Tests the conversion of one CRD on all routes between its versions."""

from __future__ import annotations

import time
from collections import defaultdict
from collections.abc import Iterable, Iterator
from itertools import permutations
from typing import Final, TypeAlias

from crdkit.apimachinery.meta.offload import run_sync
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import value_at
from crdkit.apiserver.conversion.converter import Converter, NoneConverter
from crdkit.apiserver.conversion.function import ConversionFunction, FunctionConverter
from crdkit.checkers.dry_run.crd import CRD, NeedsWebhook
from crdkit.checkers.report.progress import NO_PROGRESS, Progress
from crdkit.checkers.samples.nodes import format_schema_path
from crdkit.checkers.samples.sampler import Sampler
from crdkit.checkers.versions.tester.conversions import OutOfTime, TimedConverter, Unreachable
from crdkit.checkers.versions.tester.fields import all_fields, subfields
from crdkit.checkers.versions.tester.grouping import group_by_cause
from crdkit.checkers.versions.tester.problems import ABOUT_THE_RESULT, Proof, Rule
from crdkit.checkers.versions.tester.results import ConversionFinding, ConversionReport
from crdkit.checkers.versions.tester.route_test import RouteTest, count_steps
from crdkit.checkers.versions.tester.routes import Route, write_errors

TIME_LIMIT_SECONDS: Final = 300.0
_SAMPLE_METADATA: Final = ("name", "namespace", "labels", "annotations")

_Tests: TypeAlias = dict[tuple[str, ...], RouteTest]
"""The test of each route, by the names of its versions."""


def check_conversion(
    crd: CRD,
    using: ConversionFunction | None = None,
    *,
    objects: Iterable[JsonObject] = (),
    seed: int = 0,
    time_limit: float = TIME_LIMIT_SECONDS,
) -> ConversionReport:
    """Test that a conversion function fails for no valid object and loses nothing, as ``crdkit versions test`` does.

    ``using(obj, api_version)`` stands in for the CRD's webhook. ``objects`` are tested besides the generated ones.
    The same ``seed`` gives the same objects. ``time_limit`` is in seconds.

    Raises `NeedsWebhook` if the CRD has a webhook and ``using`` is missing. Raises `ValueError` if the CRD has only
    one version in use, or if one of ``objects`` is not valid in a served version.
    """
    if using is None and crd.uses_webhook:
        raise NeedsWebhook(f"{crd.name} converts with a webhook")
    converter = NoneConverter() if using is None else FunctionConverter(using, kube=crd.kube_version)
    test = ConversionTest(crd)
    if not test.has_routes:
        raise ValueError(f"{crd.name} has no two versions to convert between")
    for obj in objects:
        test.add_sample(obj)
    return run_sync(test.run(converter, seed, time.monotonic() + time_limit))


class ConversionTest:
    """The test of the conversion between the versions of a CRD that are served or stored."""

    def __init__(self, crd: CRD) -> None:
        self.crd: Final = crd
        in_use = [version for version in crd.stored.versions if version.served or version.storage]
        self._samplers = {version.name: Sampler(crd, version.name) for version in in_use}
        self._samples: dict[str, list[JsonObject]] = defaultdict(list)

    @property
    def has_routes(self) -> bool:
        """Whether there is anything to convert."""
        return bool(self._routes())

    @property
    def total_steps(self) -> int:
        """About how often `run` advances the progress."""
        return sum(count_steps(self._samplers[route[0]].root) for route in self._routes())

    def add_sample(self, obj: JsonObject) -> None:
        """Add one of the user's objects. Raises `ValueError` unless a client could write it."""
        version = self.crd.stored.require_version(str(obj.get("apiVersion") or ""))
        if not version.served:
            raise ValueError(f"{version.name} is not served")
        kept = {name: value for name in _SAMPLE_METADATA if (value := value_at(obj, "metadata", name))}
        sample = obj | {"metadata": {"name": "example"} | kept}
        if errors := write_errors(self._samplers[version.name], sample):
            raise ValueError(f"not valid in {version.name}: {errors[0]}")
        self._samples[version.name].append(self.crd.prune(sample))

    def _routes(self) -> list[tuple[str, ...]]:
        """Return the names of the versions on each route.

        An object goes from each served version to each other one and back. Between two versions that are not stored,
        a server also takes it through the storage version.
        """
        storage = self.crd.stored.storage_version.name
        pairs = [pair for pair in permutations(self._samplers, 2) if pair[0] in self.crd.versions]
        direct = [(source, other, source) for source, other in pairs]
        return direct + [(pair[0], storage, pair[1], storage, pair[0]) for pair in pairs if storage not in pair]

    async def run(
        self, converter: Converter, seed: int, deadline: float, progress: Progress = NO_PROGRESS
    ) -> ConversionReport:
        """Run the test until ``deadline``, in the seconds of `time.monotonic`.

        Raises `Unreachable` if the webhook never responds.
        """
        timed = TimedConverter(converter, deadline)
        tests: _Tests = {}
        for names in self._routes():
            route = Route([self._samplers[name] for name in names], timed)
            tests[names] = RouteTest(route, self._samples[names[0]], seed, progress)
        try:
            await self._run_tests(tests)
            silent = [test.route.name for test in tests.values() if not test.converted]
            gaps = [_gap(Rule.NOT_TESTED, f"no object came back from {name}") for name in silent]
        except OutOfTime:
            gaps = [_gap(Rule.TIME_LIMIT, "the time limit ended the test")]
            if not any(test.converted for test in tests.values()):
                gaps = [_gap(Rule.NOT_TESTED, "no object came back within the time limit")]
        except Unreachable as error:
            if not any(test.converted or test.proofs for test in tests.values()):
                raise
            gaps = [_gap(Rule.NOT_TESTED, "the webhook stopped responding", str(error))]
        return self._report(tests, [*_findings(tests), *gaps])

    def not_run(self, error: str) -> ConversionReport:
        """Return the report for a webhook that cannot be reached."""
        return self._report({}, [_gap(Rule.NOT_TESTED, "the webhook does not respond", error)])

    async def _run_tests(self, tests: _Tests) -> None:
        # Most problems show in the first stage, so a time limit should let every route have that.
        for test in tests.values():
            await test.run_random()
        for test in tests.values():
            await test.run_untested()
        for (source, other, *rest), test in tests.items():
            reverse = tests.get((other, source, other))
            if reverse and rest == [source]:
                await test.run_applies()
                await test.run_edits(reverse)
                await test.run_edits(test)

    def _report(self, tests: _Tests, findings: list[ConversionFinding]) -> ConversionReport:
        exercised = []
        not_exercised = []
        equivalent = []
        for name in self.crd.versions:
            own = [test for names, test in tests.items() if names[0] == name]
            for field, node in all_fields(self._samplers[name].root):
                label = f"{name} {format_schema_path(field)}"
                if any(field in test.equivalent for test in own):
                    equivalent.append(label)
                if subfields(node):
                    continue
                if own and all(field in test.generator.exercised for test in own):
                    exercised.append(label)
                else:
                    not_exercised.append(label)
        findings.sort(key=lambda finding: finding.severity)
        objects = sum(test.converted for test in tests.values())
        return ConversionReport(findings, objects, exercised, not_exercised, equivalent)


def _gap(rule: Rule, message: str, result: str = "") -> ConversionFinding:
    return ConversionFinding(rule.id, rule.severity, "", "", message, {}, (), result)


def _findings(tests: _Tests) -> Iterator[ConversionFinding]:
    for cause, group in enumerate(group_by_cause(tests.values())):
        for test, proof in group:
            yield _finding(test, proof, cause)


def _finding(test: RouteTest, proof: Proof, cause: int) -> ConversionFinding:
    problem = proof.problem
    version = test.route.versions[1 if problem.rule in ABOUT_THE_RESULT else 0]
    field = format_schema_path(problem.field) if problem.field else ""
    return ConversionFinding(
        problem.rule.id,
        problem.rule.severity,
        version.name,
        field,
        problem.message,
        proof.example,
        proof.steps,
        problem.result,
        cause,
    )
