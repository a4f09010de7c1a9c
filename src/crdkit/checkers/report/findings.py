"""The findings of the checkers and of ``crdkit explore``, independent of the output format."""

import dataclasses
import enum
from collections import Counter
from collections.abc import Collection
from dataclasses import field, replace
from typing import Final, NamedTuple

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.paths import FieldPath, format_path
from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.checkers.report.unchecked import Reason, Unchecked

_MAX_DETAIL_ITEMS: Final = 6
VERSION_OPTION: Final = "--kube-version"
"""Takes the place of a file name where a report is about the Kubernetes release."""


class Severity(enum.StrEnum):
    """How serious a finding is. The members are ordered from most to least serious.

    ``ERROR`` is for failures such as an object that the API server would reject, malformed YAML or a failed test
    case.
    """

    ERROR = "error"
    WARNING = "warning"
    NOTE = "note"


class FailOn(NamedTuple):
    """The values of ``--fail-on``: the mildest ``severity`` that fails a run, and whether ``unchecked`` input does.

    A command reports unchecked input as errors if ``unchecked`` is set, so the severity alone decides the exit status.
    """

    severity: Severity = Severity.ERROR
    unchecked: bool = False


@record
class Subject:
    """The object that a reported error or warning is about, or just its file if that could not be parsed."""

    file: str
    number: int
    """Distinguishes objects with the same name."""
    name: str = ""
    """Such as ``CronTab default/nightly``."""
    line: int = field(default=1, compare=False)
    """The line on which the object's document begins, if that is known."""


@record
class Finding:
    """An error, warning or note about a manifest.

    ``field`` is a path such as ``spec.size``, or "" for the whole object. A finding from ``crdkit lint`` also has
    the lint rule's ID (``rule``), an explanation (``why``) and a suggested ``fix``.
    """

    subject: Subject
    line: int
    severity: Severity
    field: str
    message: str
    rule: str = ""
    why: str = ""
    fix: str = ""
    place: str = ""
    """The file with the cause, if that is not the subject's."""
    can_fail: bool = True
    """Whether the finding can fail a run. This is false for a finding about the state before a change."""
    details: JsonObject = dataclasses.field(default_factory=dict, compare=False)
    """Further facts by name, such as an example. Baselines do not compare them."""
    repeated: tuple[str, ...] = ()
    """The names of the ``details`` that a reader has already seen. Only ``-o json`` prints them."""
    covers: tuple[str, ...] = ()
    """A key for each problem that the finding stands for. If there are any, a baseline lists these."""
    cause: int = -1
    """A number that findings with ``covers`` share if they belong in one entry of a baseline."""

    @property
    def file(self) -> str:
        """The name of the file in which the problem was found."""
        return self.place or self.subject.file

    @property
    def text(self) -> str:
        """The finding as ``field.path: message [lint-rule-id]``. The path and the ID are omitted if empty."""
        message = f"{self.field}: {self.message}" if self.field else self.message
        return f"{message} [{self.rule}]" if self.rule else message

    @property
    def detail_lines(self) -> list[str]:
        """The ``details`` as lines of text."""
        return format_details(self.details, self.repeated)

    def fails_at(self, severity: Severity) -> bool:
        """Return whether the finding can fail a run, and has the given severity or a higher one."""
        rank = list(Severity).index
        return self.can_fail and rank(self.severity) <= rank(severity)


def field_text(path: FieldPath) -> str:
    """Return the ``field`` of a finding about the field at ``path``, which is empty for the whole object."""
    return format_path(path) if path else ""


def field_label(field: FieldPath) -> str:
    """Return a path with the leading dot that sets it apart from the words of a message, as in ``.spec.size``."""
    return f".{format_path(field)}" if field else "."


def format_details(details: JsonObject, omitted: Collection[str] = ()) -> list[str]:
    """Return a line ``name: value`` for each detail that is not ``omitted``. A long list of strings is cut short."""
    lines = []
    for name, value in details.items():
        if name in omitted:
            continue
        text = value
        if isinstance(value, dict):
            text = json.encode(value).decode()
        elif isinstance(value, list):
            text = "; ".join(value[:_MAX_DETAIL_ITEMS])
            if len(value) > _MAX_DETAIL_ITEMS:
                text += f"; and {len(value) - _MAX_DETAIL_ITEMS} more, which -o json lists"
        lines.append(f"{name}: {text}")
    return lines


@record(frozen=False)
class Report:
    """The result of a command: the problems found, and the objects checked or skipped."""

    findings: list[Finding] = field(default_factory=list)
    checked: list[Subject] = field(default_factory=list)
    skip_reasons: dict[Subject, Unchecked] = field(default_factory=dict)
    objects: dict[Subject, JsonObject] = field(default_factory=dict)
    """The defaulted and pruned form of each object that passed validation, apart from unknown fields."""
    partial: dict[Subject, list[Unchecked]] = field(default_factory=dict)
    """Why an object was checked only in part."""
    files: dict[str, Unchecked | None] = field(default_factory=dict)
    """Every file in the input, with the reason why it was skipped, or None if it was used."""
    unknown_releases: list[Unchecked] = field(default_factory=list)
    """The Kubernetes releases that were asked for, and in place of which crdkit has emulated others."""
    hints: list[str] = field(default_factory=list)
    """Advice on how to check what was skipped."""
    noun: str = "object"
    """The summary's noun for the things that were checked."""
    statistics: dict[str, int] = field(default_factory=dict)
    """Further numbers for ``-o json``."""
    is_ranked: bool = False
    """Whether the findings are in the order of their importance, which `ordered` then keeps."""

    def skip(self, subject: Subject, cause: Unchecked) -> None:
        """Record that an object was not checked."""
        self.skip_reasons[subject] = cause

    def add_partial(self, subject: Subject, cause: Unchecked) -> None:
        """Record one more reason why an object was checked only in part."""
        causes = self.partial.setdefault(subject, [])
        if cause not in causes:
            causes.append(cause)

    def add_release(self, kube: KubeVersion) -> None:
        """Record the release that was emulated. If it is in place of an unknown one, that one was not checked."""
        reason = Reason.OLD_RELEASE if kube.is_in_place_of_older else Reason.UNKNOWN_RELEASE
        cause = Unchecked(reason, f"{kube.in_place_of}, emulated as {kube.release}")
        if kube.in_place_of and cause not in self.unknown_releases:
            self.unknown_releases.append(cause)

    def add_hint(self, hint: str) -> None:
        """Add advice, unless the report has it already."""
        if hint not in self.hints:
            self.hints.append(hint)

    @property
    def skipped(self) -> Counter[str]:
        """The number of skipped objects by reason, such as ``no CRD for Issuer.cert-manager.io``."""
        return Counter(cause.heading for cause in self.skip_reasons.values())

    def unchecked_errors(self) -> list[Finding]:
        """Return an error for each file or object that was skipped or checked only in part, unless that is expected."""
        entries = list(self.skip_reasons.items())
        entries += [(subject, cause) for subject, causes in self.partial.items() for cause in causes]
        entries += [(Subject(file, -1), cause) for file, cause in self.files.items() if cause]
        entries += [(Subject(VERSION_OPTION, -1), cause) for cause in self.unknown_releases]
        return [
            Finding(subject, subject.line, Severity.ERROR, "", f"not checked: {cause.with_remedy()}")
            for subject, cause in entries
            if not cause.is_expected
        ]

    def fails_at(self, severity: Severity) -> bool:
        """Return whether any finding has the given severity or a higher one."""
        return any(finding.fails_at(severity) for finding in self.findings)

    @property
    def has_errors(self) -> bool:
        """Whether any finding is an error."""
        return self.fails_at(Severity.ERROR)

    def ordered(self) -> list[Finding]:
        """Return the findings sorted by file and then by line. Files come in the order in which they were checked."""
        if self.is_ranked:
            return self.findings
        files = {subject.file: None for subject in self.checked} | {finding.file: None for finding in self.findings}
        order = {file: position for position, file in enumerate(files)}
        return sorted(self.findings, key=lambda finding: (order[finding.file], finding.line))

    def grouped(self) -> list[Finding]:
        """Return the `ordered` findings, with one entry for a line that causes the same finding in several objects."""
        groups: dict[Finding, dict[Subject, None]] = {}
        for finding in self.ordered():
            groups.setdefault(replace(finding, subject=Subject("", 0), place=finding.file), {})[finding.subject] = None
        return [
            replace(finding, subject=replace(first, name=f"{first.name} and {len(others)} more"))
            if others and first.name
            else replace(finding, subject=first)
            for finding, (first, *others) in groups.items()
        ]
