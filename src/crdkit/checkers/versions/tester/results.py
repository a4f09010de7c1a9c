"""The public results of a conversion test."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable
from dataclasses import replace

from crdkit.apimachinery.meta.paths import ROOT, FieldPath
from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.checkers.report import escaping, formats
from crdkit.checkers.report.findings import Severity, field_text, format_details
from crdkit.checkers.versions.tester.problems import Rule, Step


@record
class ConversionFinding:
    """A problem with the conversion of one field.

    ``rule`` is its sort, such as ``value-lost``, and ``severity`` is ``"error"`` or ``"warning"``. ``field`` is a path
    such as ``spec.ports[*].name`` in the schema of ``version``, or "" for the whole object. ``example`` is a smallest
    object that shows the problem. A client that takes the ``steps`` with it gets the ``result``.
    Findings that are probably fixed together have the same number as their ``cause``.

    The other checkers' findings have a file and a line. `check_conversion` is given a CRD that need not come from a
    file, and its callers use the example and the steps as data. ``crdkit versions test`` adds the location.
    """

    rule: str
    severity: Severity
    version: str
    field: str
    message: str
    example: JsonObject
    steps: tuple[Step, ...]
    result: str
    cause: int = -1
    also: tuple[str, ...] = ()
    """The other fields with the same cause, where one finding stands for all. Not part of the public API."""
    path: FieldPath = ROOT
    """The ``field`` as data. Not part of the public API."""
    section: FieldPath = ROOT
    """The ``path``, or the outermost section around it that is lost as a whole. Not part of the public API."""
    repeated: tuple[str, ...] = ()
    """The names of the ``details`` that only repeat the message. Not part of the public API."""
    crd: str = ""
    """The name of the CRD. Not part of the public API."""
    covers: tuple[str, ...] = ()
    """The keys by which a baseline knows the ``field`` and those in ``also``. Not part of the public API."""
    location: tuple[str, int] | None = None
    """The file and the line at which a conversion function has raised an exception. Not part of the public API."""

    @property
    def details(self) -> JsonObject:
        """The example, the steps and the result, as ``-o json`` prints them."""
        details = {
            "also": list(self.also),
            "example": self.example,
            "steps": list(map(str, self.steps)),
            "result": self.result,
        }
        return {name: value for name, value in details.items() if value}

    def __str__(self) -> str:
        title = ": ".join(filter(None, (self.severity, self.field, self.message)))
        return "\n    ".join(
            map(escaping.terminal, [f"{title} [{self.rule}]", *format_details(self.details, self.repeated)])
        )


@record
class ConversionReport:
    """The result of `check_conversion`. ``str()`` describes the findings and what was tested.

    ``objects`` is the number of objects that came back from a round trip. The other attributes list fields, as in
    ``v1 spec.size``: those that were ``exercised`` with a value, those that were ``not_exercised``, and those whose
    values came back in an ``equivalent`` form, such as ``1m0s`` for ``60s``.
    """

    findings: list[ConversionFinding]
    objects: int
    exercised: list[str]
    not_exercised: list[str]
    equivalent: list[str]

    @property
    def errors(self) -> list[ConversionFinding]:
        """The findings that are not just warnings."""
        return [finding for finding in self.findings if finding.severity is Severity.ERROR]

    def __str__(self) -> str:
        lines = list(map(str, one_per_cause(self.findings)))
        lines.append(summary([self]))
        if self.not_exercised:
            lines.append(escaping.terminal(f"not exercised: {', '.join(self.not_exercised)}"))
            lines.append("to test these fields, pass objects that set them")
        return "\n".join(lines)


def one_per_cause(findings: Iterable[ConversionFinding]) -> list[ConversionFinding]:
    """Return the first finding of each cause, with the fields of the others in ``also``."""
    groups: dict[int, list[ConversionFinding]] = defaultdict(list)
    for finding in findings:
        groups[finding.cause].append(finding)
    return [_with_others(first, others) for first, *others in groups.values()]


def _with_others(first: ConversionFinding, others: list[ConversionFinding]) -> ConversionFinding:
    labels = {(first.crd, first.field): ""}
    covers = set(first.covers)
    # A text report shortens the list, so it begins with one field of each further object.
    heads = {(other.crd, other.section[:-1]): other for other in reversed([first, *others])}
    for other in sorted(others, key=lambda other: heads[other.crd, other.section[:-1]] is not other):
        label = other.field if other.version == first.version else f"{other.version} {other.field}".rstrip()
        if other.crd != first.crd:
            label = f"{other.crd} {label}".rstrip()
        if other.rule != first.rule:
            label += f" [{other.rule}]"
        labels.setdefault((other.crd, other.field), label)
        covers.update(other.covers)
    merged = replace(first, also=tuple(filter(None, labels.values())), covers=tuple(sorted(covers)))
    if affected := _summary_of_object(first, others):
        merged = replace(merged, message=first.message + affected, repeated=("also",) if len(heads) == 1 else ())
    elif first.rule == Rule.INVALID_UNION.id and others:
        # Any of these may be a bug, so a text report must name them all.
        names = sorted({_short_name(other.section) for other in (first, *others)})
        merged = replace(merged, message=f"{first.message}; affected in all unions: {', '.join(names)}")
    return merged


def _short_name(field: FieldPath) -> str:
    """Return the name of a field after that of its object, such as ``source.url``."""
    return ".".join([step for step in field if isinstance(step, str)][-2:])


def _summary_of_object(first: ConversionFinding, others: list[ConversionFinding]) -> str:
    """Return the end of an error's message, which names all affected fields of its object if there are several."""
    owner = first.section[:-1]
    sections = {other.section for other in (first, *others) if other.crd == first.crd and other.section[:-1] == owner}
    if first.severity is not Severity.ERROR or len(sections) == 1:
        return ""
    names = ", ".join(sorted(field_text(section[-1:]) for section in sections))
    return f"; affected in {field_text(owner) or 'the object'}: {names}"


def statistics(reports: Iterable[ConversionReport]) -> dict[str, int]:
    """Return the total numbers of objects and fields in some reports."""
    totals = {"objects": 0, "fields": 0, "exercised": 0, "equivalent": 0}
    for report in reports:
        totals["objects"] += report.objects
        totals["fields"] += len(report.exercised) + len(report.not_exercised)
        totals["exercised"] += len(report.exercised)
        totals["equivalent"] += len(report.equivalent)
    return totals


def summary(reports: Iterable[ConversionReport]) -> str:
    """Return one line with the `statistics` of some reports."""
    totals = statistics(reports)
    fields = formats.counted(totals["fields"], "field")
    line = f"{totals['exercised']} of {fields} exercised with {formats.counted(totals['objects'], 'object')}"
    if totals["equivalent"]:
        line += f"; {formats.counted(totals['equivalent'], 'field')} came back in another form with the same meaning"
    return line
