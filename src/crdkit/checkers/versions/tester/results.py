"""The results of a conversion test, and the merging of the findings that have one cause.

`ConversionReport` and `ConversionFinding` are public, and have a finding for each field. A printed report is shorter:
`grouping` gives the findings that are probably fixed together the same *cause*, and `one_per_cause` merges them.
"""

from collections.abc import Iterable, Sequence
from dataclasses import field, replace
from typing import NamedTuple

from crdkit.apimachinery.meta.grouping import grouped
from crdkit.apimachinery.meta.paths import ROOT, FieldPath
from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.checkers.report import escaping, formats
from crdkit.checkers.report.findings import Severity, field_text, format_details
from crdkit.checkers.versions.tester.problems import ProblemType, Step


@record
class ConversionFinding:
    """A problem with the conversion of one field. ``str()`` describes it, with its example, steps and result."""

    rule: str
    """The ID of the rule that the conversion breaks, such as ``"value-lost"``."""
    severity: Severity
    """The severity, which is equal to ``"error"`` or ``"warning"``."""
    version: str
    """The version whose schema has the ``field``, such as ``"v1"``. It is ``""`` if the finding only says that the test
    is incomplete."""
    field: str
    """The path of the field as text, such as ``"spec.ports[*].name"``, or ``""`` for the whole object."""
    message: str
    """A description of the problem, such as ``"lost in v1 -> v2 -> v1"``."""
    example: JsonObject
    """A custom resource that has the problem, made as small as the time limit allowed. It is ``{}`` if the finding only
    says that the test is incomplete."""
    steps: tuple[Step, ...]
    """The actions with which a client reproduces the problem on a cluster, in order."""
    result: str
    """The outcome of the ``steps``: the value that comes back, or the error of the conversion or the server."""
    path: FieldPath = ROOT
    """The ``field`` as a `FieldPath`, which is empty for the whole object."""
    file: str | None = None
    """The source file in which the conversion function has raised an exception, or None for any other problem."""
    line: int | None = None
    """The line of that exception in the ``file``, counted from 1, or None if there is no ``file``."""

    def __str__(self) -> str:
        return str(FindingRecord(self))


class FindingRecord(NamedTuple):
    """A public ``finding`` with the internal data for grouping it and for baselines."""

    finding: ConversionFinding
    cause: int = -1
    """The position of the finding's group in the report. The findings of one group are probably fixed together."""
    crd: str = ""
    """The name of the CRD."""
    section: FieldPath = ROOT
    """The field of the finding, or the outermost section around that field which is lost as a whole."""
    covers: tuple[str, ...] = ()
    """The strings that a baseline must list to accept the finding, such as ``CRD v1/v2 spec.zone: loses a value``.

    After `one_per_cause`, they include the strings of the other findings in the group.
    """
    also: tuple[str, ...] = ()
    """After `one_per_cause`, the fields of the other findings in the group."""
    repeated: tuple[str, ...] = ()
    """The names of the ``details`` that a text report leaves out, because they only repeat the message."""
    fix: str = ""
    """The advice for this finding, if it is not that of its rule."""

    @property
    def details(self) -> JsonObject:
        """The other fields, the example, the steps and the result, as ``-o json`` prints them."""
        details = {
            "also": list(self.also),
            "example": self.finding.example,
            "steps": list(map(str, self.finding.steps)),
            "result": self.finding.result,
        }
        return {name: value for name, value in details.items() if value}

    def __str__(self) -> str:
        title = ": ".join(filter(None, (self.finding.severity, self.finding.field, self.finding.message)))
        lines = [f"{title} [{self.finding.rule}]", *format_details(self.details, self.repeated)]
        return "\n    ".join(map(escaping.terminal, lines))


@record
class ConversionReport:
    """The result of `check_conversion`. ``str()`` describes the findings, grouped by cause, and what was tested."""

    findings: list[ConversionFinding]
    """The problem of each field, errors first. One bug in the conversion can cause several findings."""
    object_count: int
    """The number of objects that came back from a round trip."""
    exercised: list[str]
    """The fields without subfields that had a value on every round trip from their version. Each string is a version
    and a field, as in ``"v1 spec.size"``."""
    not_exercised: list[str]
    """The other fields without subfields, in the same form. To test them, pass ``objects`` that set them."""
    equivalent: list[str]
    """The fields, in the same form, whose values came back with the same meaning but another spelling, such as ``1m0s``
    for ``60s``."""
    _records: Sequence[FindingRecord] = field(default=(), repr=False, compare=False)

    @property
    def errors(self) -> list[ConversionFinding]:
        """The ``findings`` whose severity is ``"error"``."""
        return [finding for finding in self.findings if finding.severity is Severity.ERROR]

    def __str__(self) -> str:
        lines = list(map(str, one_per_cause(self._records) or self.findings))
        lines.append(summary([self]))
        if self.not_exercised:
            lines.append(escaping.terminal(f"not exercised: {', '.join(self.not_exercised)}"))
            lines.append("to test these fields, pass objects that set them")
        return "\n".join(lines)


def one_per_cause(records: Iterable[FindingRecord]) -> list[FindingRecord]:
    """Return the first record of each cause, with the fields of the remaining records of that cause in ``also``."""
    return list(map(_merge, grouped(records, lambda member: member.cause).values()))


def _merge(group: list[FindingRecord]) -> FindingRecord:
    """Return the first record of a group, extended with the fields and the baseline keys of the whole group."""
    first = group[0]
    # A text report shortens ``also``, so the list begins with the first field of each parent object.
    first_by_parent = {(member.crd, member.section[:-1]): member for member in reversed(group)}
    labels = {(first.crd, first.finding.field): ""}
    for other in sorted(group[1:], key=lambda other: first_by_parent[other.crd, other.section[:-1]] is not other):
        labels.setdefault((other.crd, other.finding.field), _label(other, first))
    affected = _affected_fields(group)
    names_all_fields = bool(affected) and first.finding.severity is Severity.ERROR and len(first_by_parent) == 1
    return first._replace(
        finding=replace(first.finding, message=first.finding.message + affected),
        covers=tuple(sorted({key for member in group for key in member.covers})),
        also=tuple(filter(None, labels.values())),
        repeated=("also",) if names_all_fields else (),
    )


def _label(other: FindingRecord, first: FindingRecord) -> str:
    """Return the field of ``other``, with its version, CRD and rule if they differ from those of ``first``."""
    label = other.finding.field
    if other.finding.version != first.finding.version:
        label = f"{other.finding.version} {label}".rstrip()
    if other.crd != first.crd:
        label = f"{other.crd} {label}".rstrip()
    if other.finding.rule != first.finding.rule:
        label += f" [{other.finding.rule}]"
    return label


def _affected_fields(group: list[FindingRecord]) -> str:
    """Return the text to append to the first message of a group, such as ``; affected in spec: size, zone``, or "".

    An error names the affected fields in its own parent object, if there are several. The warning ``invalid-union``
    names the fields of the whole group, because each of them may be a bug, and a text report shortens ``also``.
    """
    first = group[0]
    if first.finding.rule == ProblemType.INVALID_UNION.id and len(group) > 1:
        return f"; affected in all unions: {', '.join(sorted({_short_name(member.section) for member in group}))}"
    parent = first.section[:-1]
    sections = {member.section for member in group if member.crd == first.crd and member.section[:-1] == parent}
    if first.finding.severity is not Severity.ERROR or len(sections) == 1:
        return ""
    names = ", ".join(sorted(field_text(section[-1:]) for section in sections))
    return f"; affected in {field_text(parent) or 'the object'}: {names}"


def _short_name(path: FieldPath) -> str:
    """Return the last two names in a path, such as ``source.url`` for ``spec.source.url``."""
    return ".".join([step for step in path if isinstance(step, str)][-2:])


def statistics(reports: Sequence[ConversionReport]) -> dict[str, int]:
    """Return the total numbers of objects and fields in some reports."""
    return {
        "objects": sum(report.object_count for report in reports),
        "fields": sum(len(report.exercised) + len(report.not_exercised) for report in reports),
        "exercised": sum(len(report.exercised) for report in reports),
        "equivalent": sum(len(report.equivalent) for report in reports),
    }


def summary(reports: Sequence[ConversionReport]) -> str:
    """Return one line with the `statistics` of some reports."""
    totals = statistics(reports)
    fields = formats.counted(totals["fields"], "field")
    line = f"{totals['exercised']} of {fields} exercised with {formats.counted(totals['objects'], 'object')}"
    if totals["equivalent"]:
        line += f"; {formats.counted(totals['equivalent'], 'field')} came back in another form with the same meaning"
    return line
