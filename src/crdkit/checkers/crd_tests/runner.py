"""Runs the cases in ``crdkit test`` files by simulating their creates and updates against the CRDs they name."""

import glob
import os
from collections.abc import Callable, Iterable, Sequence
from dataclasses import replace
from pathlib import Path

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.paths import ROOT, FieldPath
from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apimachinery.patch import merge_patch
from crdkit.checkers.crd_tests import expectations, file_format
from crdkit.checkers.crd_tests.coverage import RuleCoverage, track_rules
from crdkit.checkers.dry_run.crd import InternalCRD, NeedsWebhook
from crdkit.checkers.dry_run.result import ValidationResult
from crdkit.checkers.dry_run.write import FieldValidation
from crdkit.checkers.manifests import loading
from crdkit.checkers.manifests.find import files, sources
from crdkit.checkers.manifests.options import ReadOptions
from crdkit.checkers.manifests.parse import documents
from crdkit.checkers.manifests.parse.documents import Document, DocumentError, Input, NoInput
from crdkit.checkers.report.findings import Finding, Report, Severity, Subject, field_text
from crdkit.checkers.report.formats import counted
from crdkit.checkers.responses.crds import ValidCRD, check_crds
from crdkit.checkers.responses.results import parse_finding


class Runner:
    """Runs CRD test files and records their results in ``report``. Calls ``advance`` after each case, for progress."""

    def __init__(self, options: ReadOptions, advance: Callable[[], None]) -> None:
        self.report = Report()
        self._options, self._advance = options, advance
        self._crds_by_source: dict[str, list[InternalCRD]] = {}
        self._crds: dict[tuple[str, bytes], InternalCRD] = {}
        self._rules: list[RuleCoverage] = []

    def run(self, inputs: Iterable[Input], min_coverage: int) -> None:
        """Run all test cases, then report each CEL rule that they did not make both pass and fail.

        Those reports are warnings, or errors if the coverage is below ``min_coverage`` percent.
        """
        for file, document in inputs:
            if isinstance(document, DocumentError):
                self.report.findings.append(parse_finding(Subject(file, -1), document))
            else:
                self._run_suite(document)
        severity = Severity.ERROR if self.coverage < min_coverage else Severity.WARNING
        self.report.findings += [rule.finding(severity) for rule in self._rules if not rule.covered]

    @property
    def coverage(self) -> int:
        """The percentage of CEL rules that the test cases made both pass and fail, rounded down."""
        return 100 * sum(rule.covered for rule in self._rules) // len(self._rules) if self._rules else 100

    def summary(self) -> str:
        """Return one line with the numbers of passed and failed cases, and the rule coverage."""
        cases = set(self.report.checked)
        errors = [finding.subject for finding in self.report.findings if finding.severity is Severity.ERROR]
        failed = cases.intersection(errors)
        accepted = cases.intersection(self.report.partial) - failed  # A baseline has their errors.
        parts = [f"{len(cases - failed - accepted)} passed", f"{len(failed)} failed"]
        if accepted:
            parts.append(f"{len(accepted)} accepted")
        if others := sum(subject not in cases for subject in errors):
            parts.append(counted(others, "error"))
        if self._rules:
            parts.append(f"{self.coverage}% of {counted(len(self._rules), 'rule')} covered")
        return ", ".join(parts)

    def _run_suite(self, document: Document) -> None:
        subject = Subject(document.file, -1)
        for duplicate in document.duplicates:
            self.report.findings.append(Finding(subject, duplicate.line, Severity.ERROR, "", duplicate.message))
        if errors := list(file_format.validate_suite(document.value)):
            self._add_errors(document, subject, errors)
            return
        try:
            crds = self._load_crds(document)
        except NoInput as error:
            self._add_errors(document, subject, [(ROOT / "crd", str(error))])
            return
        for index, case in enumerate(document.value["cases"]):
            self._run_case(document, crds, case, (ROOT / "cases").index(index))
            self._advance()

    def _load_crds(self, document: Document) -> list[InternalCRD]:
        """Load the CRDs named by a test file's ``crd`` field. Raises `NoInput` if there is no valid one.

        Each CRD is loaded once, so its rule coverage adds up across test files.
        """
        source = document.value["crd"].replace("\0", "?")
        if not sources.is_remote(source):
            source = str(Path(document.file).parent / source)
            checkout = files.Checkout.around(document.file)
            checkout.check(source)
            for match in glob.iglob(source, recursive=True):  # noqa: PTH207 (the pattern may be absolute)
                try:
                    checkout.check(match)
                except NoInput as error:  # Its message would have the name of a file outside.
                    raise NoInput(f"{source} leads out of the checkout") from error
            if not Path(source).is_absolute() and (":" in source or source == documents.STDIN):
                source = f"./{source}"  # It must not be taken for a cluster, a git revision or standard input.
        elif source.startswith(sources.CLUSTER):
            raise NoInput("a test file cannot use your kubeconfig; name a path or a URL")
        elif not self._options.allow_remote:
            raise NoInput(f"{source} needs the network: use --allow-remote")
        if source not in self._crds_by_source:
            manifests = loading.load([source], replace(self._options, exclude=()))
            report, valid = check_crds(manifests.distinct(), self._options.kube)
            manifests.add_to(report)
            self.report.findings += [finding for finding in report.findings if finding not in self.report.findings]
            self._crds_by_source[source] = [self._tracked(crd) for crd in valid]
        if not self._crds_by_source[source]:
            raise NoInput(f"{source} contains no valid CRD")
        return self._crds_by_source[source]

    def _tracked(self, crd: ValidCRD) -> InternalCRD:
        key = os.path.realpath(crd.document.file), json.encode(crd.stored.spec)
        if key not in self._crds:
            self._rules += track_rules(crd)
            self._crds[key] = InternalCRD(crd.stored, [])
        return self._crds[key]

    def _run_case(self, document: Document, crds: Sequence[InternalCRD], case: Json, path: FieldPath) -> None:
        name = case.get("name") if isinstance(case, dict) else None
        subject = Subject(document.file, len(self.report.checked), str(name or path))
        self.report.checked.append(subject)
        if errors := list(file_format.validate_case(case, path)):
            self._add_errors(document, subject, errors)
            return
        try:
            messages = list(
                expectations.failures(case.get("expect", {}), _write(crds, case, document.value.get("base")))
            )
        except (ValueError, NeedsWebhook) as error:
            messages = [f"cannot run this case: {error}"]
        for message in messages:
            self.report.findings.append(Finding(subject, document.line(path), Severity.ERROR, "", message))

    def _add_errors(self, document: Document, subject: Subject, errors: Iterable[tuple[FieldPath, str]]) -> None:
        for path, message in errors:
            self.report.findings.append(
                Finding(subject, document.line(path), Severity.ERROR, field_text(path), message)
            )


def _write(crds: Sequence[InternalCRD], case: JsonObject, base: JsonObject | None) -> ValidationResult:
    """Simulate the create or update in a ``crdkit test`` case, and return the validation result.

    ``base`` is an optional manifest that the cases of a test file share. The case's ``object`` and ``old`` are each
    merged into it. Raises `ValueError` or `NeedsWebhook` if the case cannot be run.
    """
    objects = {
        name: merge_patch.apply_patch(base, case[name]) if base else case[name]
        for name in ("object", "old")
        if name in case
    }
    crd = _select_crd(crds, objects["object"])
    obj, old = _with_identity(objects["object"], crd, crd.stored.storage_version.api_version), None
    if "old" in objects:
        old = _with_identity(objects["old"], crd, obj["apiVersion"])
        if crd.prune(old) != old:
            raise ValueError("the old object has unknown fields")
    return crd.admit(obj, old, subresource=case.get("subresource", ""), field_validation=FieldValidation.STRICT)


def _select_crd(crds: Sequence[InternalCRD], obj: JsonObject) -> InternalCRD:
    group = str(obj.get("apiVersion", "")).partition("/")[0]
    matching = [crd for crd in crds if obj.get("kind", crd.kind) == crd.kind and group in ("", crd.group)]
    if len(matching) != 1:
        raise ValueError(
            f"kind and apiVersion must select one of {', '.join(f'{crd.kind}.{crd.group}' for crd in crds)}"
        )
    return matching[0]


def _with_identity(obj: JsonObject, crd: InternalCRD, api_version: str) -> JsonObject:
    """Return a test case's object with defaults filled in for its apiVersion, kind and name."""
    metadata = obj.get("metadata", {})
    if isinstance(metadata, dict) and "generateName" not in metadata:
        metadata = {"name": "test", **metadata}
    return {"apiVersion": api_version, "kind": crd.kind, **obj, "metadata": metadata}
