"""Runs ``crdkit versions test`` on all CRDs in some manifests, and makes the `Report` that the command prints.

The custom resources in the manifests become samples for the test of their CRD. Unlike `check_conversion`, this module
can call real webhooks, gives each finding a file and a line, and applies ``--ignore-field`` and the baseline.
"""

import asyncio
import inspect
import os
import time
from collections.abc import Callable, Iterable, Sequence
from contextlib import suppress
from pathlib import Path
from typing import Final, NamedTuple

from crdkit.apimachinery.meta import paths
from crdkit.apimachinery.meta.paths import FieldPath
from crdkit.apimachinery.meta.shortening import abbreviate
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apiserver.conversion.factory import ConverterFactory
from crdkit.apiserver.conversion.function import ConversionFunction
from crdkit.apiserver.webhooks.services import ServiceResolver
from crdkit.checkers.limits import LimitReached
from crdkit.checkers.lines import schema_path
from crdkit.checkers.manifests.parse.documents import Document, Input, NoInput, parsed
from crdkit.checkers.manifests.parse.identity import display_name, group_kind, is_crd
from crdkit.checkers.manifests.render.result import Manifests
from crdkit.checkers.report.findings import Finding, Report, Severity, Subject
from crdkit.checkers.report.progress import Progress
from crdkit.checkers.report.unchecked import Reason, Unchecked
from crdkit.checkers.versions.convert import converter_for, load_crd
from crdkit.checkers.versions.tester import results
from crdkit.checkers.versions.tester.problems import FAILURES, RULES, ProblemType
from crdkit.checkers.versions.tester.results import ConversionReport, FindingRecord
from crdkit.checkers.versions.tester.tester import ConversionTest, enforce_limits, report_together
from crdkit.checkers.versions.webhooks import GuardedCaller

_TIME_LIMIT: Final = Unchecked(Reason.INCONCLUSIVE, "the time limit ended the test")
_LISTED_FIELDS: Final = 10
"""How many fields the hint about unexercised fields names, to keep it short."""
_READING_SECONDS: Final = 5.0
"""How long after the time limit the input may still be validated, so that a short limit gives a report."""


class Settings(NamedTuple):
    """How to test. ``function``, if given, stands in for the webhooks. ``time_limit`` is in seconds, for all CRDs."""

    kube_version: KubeVersion
    function: ConversionFunction | None
    services: ServiceResolver
    allow_remote: bool
    time_limit: float


class _TestedCRD(NamedTuple):
    """The ``test`` of a CRD, the ``document`` that has the CRD, and the ``subject`` by which the report names it."""

    test: ConversionTest
    document: Document
    subject: Subject


class Results:
    """The results of testing the CRDs in some manifests."""

    def __init__(self) -> None:
        self._report = Report(noun="CRD", is_ranked=True)
        self._function_location: tuple[str, int] | None = None
        """The file and the first line of the user's conversion function, if there is such a function."""
        self._targets: list[_TestedCRD] = []
        self._reports: list[ConversionReport] = []

    async def test(self, inputs: Iterable[Input], settings: Settings, progress: Progress) -> None:
        """Test each CRD in ``inputs`` that has several versions, also with its custom resources in ``inputs``.

        Raises `NoInput` for a malformed document, an invalid CRD or custom resource, or an unreachable webhook.
        """
        deadline = time.monotonic() + settings.time_limit
        try:
            with enforce_limits(deadline + _READING_SECONDS):
                targets = self._read(inputs, settings.kube_version)
        except LimitReached as limit:
            raise NoInput(f"nothing was checked: reached {limit} while validating the input") from limit
        progress.begin("Testing conversions", sum(target.test.total_steps for target in targets))
        caller = GuardedCaller(settings.services, allow_remote=settings.allow_remote)
        factory = ConverterFactory(caller)
        try:
            with suppress(LimitReached), enforce_limits(deadline):
                # While one CRD waits for its webhook, another can generate and compare objects.
                async with asyncio.TaskGroup() as tasks:
                    for test, _, _ in targets:
                        converter = converter_for(test.crd, settings.function, factory)
                        tasks.create_task(test.run(converter, deadline, progress))
        finally:
            await caller.close()
        if targets and all(target.test.unreachable for target in targets):
            raise NoInput(targets[0].test.unreachable)
        self._targets = targets
        self._reports = report_together([target.test for target in targets], deadline)
        if settings.function and (code := getattr(inspect.unwrap(settings.function), "__code__", None)):
            self._function_location = (code.co_filename, code.co_firstlineno)
        for target in targets:
            if target.test.crd.uses_webhook:
                continue
            effect = "a cluster never calls the function" if settings.function else "only its apiVersion is converted"
            self._report.add_hint(f"{target.subject.name} has no webhook, so {effect}")

    def _read(self, inputs: Iterable[Input], kube: KubeVersion) -> list[_TestedCRD]:
        """Return a target for each CRD that has versions to convert between, with its custom resources as samples.

        Other CRDs and documents are recorded as skipped. Raises `NoInput` for an invalid CRD or sample.
        """
        targets = []
        others = []
        for number, document in enumerate(parsed(inputs)):
            if not is_crd(document.value):
                others.append((document, Subject(document.file, number, display_name(document.value), document.line())))
                continue
            test = ConversionTest(load_crd(document, kube))
            subject = Subject(document.file, number, test.crd.name, document.line())
            if test.has_round_trips:
                targets.append(_TestedCRD(test, document, subject))
            else:
                self._report.skip(subject, Unchecked(Reason.NOT_APPLICABLE, "no conversion to test"))
        for document, subject in others:
            tests = [test for test, _, _ in targets if (test.crd.group, test.crd.kind) == group_kind(document.value)]
            if not tests:
                self._report.skip(subject, Unchecked(Reason.NOT_APPLICABLE, "no conversion to test"))
            try:
                for test in tests:
                    test.add_sample(document.value)
                    if unknown := test.writable.admit(document.value).unknown_fields:
                        self._report.add_hint(f"{document.file}: unknown fields were pruned: {abbreviate(unknown)}")
            except ValueError as error:
                raise NoInput(f"{document.file}:{document.line()}: {error}") from error
        return targets

    def report(
        self,
        manifests: Manifests,
        ignored_fields: Sequence[FieldPath],
        accepted: Callable[[list[Finding]], list[bool]],
    ) -> Report:
        """Return the report about the ``manifests`` that were tested, with one finding for each cause.

        It leaves out the findings at or below ``ignored_fields``. ``accepted`` is the baseline: it gets a list of
        findings, and returns for each whether to leave it out. Neither can hide that a test has not finished.
        """
        report = self._report
        relevant = []
        unfinished = Report()  # A baseline must not hide that a test has not finished.
        for target in self._targets:
            report.checked.append(target.subject)
            _add_gaps(report, target, ignored_fields)
            if any(record.finding.rule == ProblemType.TIME_LIMIT.id for record in target.test.records):
                unfinished.add_partial(target.subject, _TIME_LIMIT)
            for record in target.test.records:
                if RULES[record.finding.rule] in (ProblemType.NOT_TESTED, ProblemType.TIME_LIMIT):
                    unfinished.findings.append(self._finding(target, record))
                elif not (record.finding.path and _is_ignored(record.finding.path, ignored_fields)):
                    relevant.append((target, record))
        relevant.sort(key=lambda entry: entry[1].cause)
        manifests.add_to(report)
        # The baseline sees each field by itself, so a group cannot hide a newly affected field.
        is_accepted = accepted([self._finding(target, record) for target, record in relevant] + report.findings)
        remaining = _not_accepted(relevant, is_accepted[: len(relevant)])
        report.findings = unfinished.findings + _not_accepted(report.findings, is_accepted[len(relevant) :])
        if manifests.fail_on_unchecked:
            report.findings += unfinished.unchecked_errors()
        for subject in unfinished.partial:
            report.add_partial(subject, _TIME_LIMIT)
        first_targets = {record.cause: target for target, record in reversed(remaining)}
        merged = results.one_per_cause(record for _, record in remaining)
        findings = [self._finding(first_targets[record.cause], record) for record in merged]
        report.findings = sorted(findings + report.findings, key=lambda finding: list(Severity).index(finding.severity))
        report.statistics = results.statistics(self._reports)
        report.hints.insert(0, results.summary(self._reports))
        return report

    def _finding(self, target: _TestedCRD, record: FindingRecord) -> Finding:
        """Return a finding at the line of its field in the CRD, or, for a failure, in the user's function."""
        finding = record.finding
        rule = RULES[finding.rule]
        file = ""
        line = target.document.line(schema_path(finding.version, finding.path))
        location = (finding.file, finding.line) if finding.file and finding.line else self._function_location
        if rule in FAILURES and location:
            file, line = location
        return Finding(
            target.subject,
            line,
            finding.severity,
            finding.field,
            finding.message,
            finding.rule,
            rule.why,
            record.fix or rule.fix,
            place=file.removeprefix(f"{Path.cwd()}{os.sep}"),
            details=record.details,
            repeated=record.repeated,
            covers=record.covers,
            cause=record.cause,
        )


def _not_accepted[Item](items: list[Item], is_accepted: list[bool]) -> list[Item]:
    return [item for item, accepted in zip(items, is_accepted, strict=True) if not accepted]


def _is_ignored(field: FieldPath, patterns: Sequence[FieldPath]) -> bool:
    return any(paths.matches(pattern, field) for pattern in patterns)


def _add_gaps(report: Report, target: _TestedCRD, ignored_fields: Sequence[FieldPath]) -> None:
    """Add to the report the fields of a CRD that were not exercised, with the reason if that is known."""
    missing = [label for label, field in target.test.not_exercised.items() if not _is_ignored(field, ignored_fields)]
    if missing:
        report.partial[target.subject] = [Unchecked(Reason.NOT_EXERCISED, field) for field in missing]
    name = target.subject.name
    if declared := [label for label in missing if label not in target.test.opaque]:
        report.add_hint(f"not exercised in {name}: {abbreviate(declared, _LISTED_FIELDS)}")
    if opaque := [label for label in missing if label in target.test.opaque]:
        report.add_hint(f"only made-up content in {name}: {abbreviate(opaque)}; add a sample that sets these fields")
    obstacles = {target.test.obstacles.get(label): label for label in reversed(missing)}
    for errors, label in reversed(obstacles.items()):
        if errors:
            report.add_hint(f"cannot generate a valid object with {label}: {errors}; add a sample that sets the field")
