"""Formats reports as text, Markdown, JSON, JUnit XML, SARIF or GitHub Actions annotations."""

import enum
import os
from collections import Counter
from collections.abc import Callable, Iterable, Sequence
from dataclasses import replace
from itertools import accumulate, groupby
from pathlib import Path
from typing import Final, NamedTuple
from urllib.parse import quote
from xml.etree import ElementTree as ET

from crdkit.apimachinery.meta.types import JsonObject
from crdkit.checkers.report import escaping
from crdkit.checkers.report.escaping import without_credentials
from crdkit.checkers.report.findings import VERSION_OPTION, Finding, Report, Severity, Subject
from crdkit.checkers.report.unchecked import NOT_YAML, Unchecked

_MAX_TALLY_LENGTH: Final = 110
_MAX_ALIKE: Final = 3
_MAX_MARKDOWN_BYTES: Final = 60_000
"""A comment on GitHub can have 65,536 characters. The rest is left for the text that a job adds."""
WHOLE_IN_JSON: Final = ("file", "object", "field", "message", "covers", "example", "oldObject")
"""The keys whose values ``-o json`` never shortens: those that a baseline compares, and objects to apply."""
_URL_SCHEMES: Final = ("https://", "http://")
_DEFAULT_SARIF_RULE: Final = "validation"


class Output(enum.StrEnum):
    """A report format."""

    TEXT = "text"
    MARKDOWN = "markdown"
    JSON = "json"
    JUNIT = "junit"
    GITHUB = "github"
    SARIF = "sarif"


def render(report: Report, output: Output, failing: Severity = Severity.ERROR) -> str:
    """Return a report in the ``output`` format, such as text or JSON, without a trailing newline.

    The result may be empty if there are no findings. A JUnit test case fails at the severity ``failing``.
    """
    if output is Output.JUNIT:
        return _junit(report, failing)
    return _RENDERERS[output](report)


def summary(report: Report) -> str:
    """Return a line with the numbers of checked objects, errors, warnings and skipped objects.

    Further lines count the objects that were checked only in part and the skipped files, and give hints.
    """
    errors = sum(finding.severity is Severity.ERROR for finding in report.findings)
    warnings = sum(finding.severity is Severity.WARNING for finding in report.findings)
    parts = [
        f"{counted(len(report.checked), report.noun)} checked",
        counted(errors, "error"),
        counted(warnings, "warning"),
    ]
    if notes := len(report.findings) - errors - warnings:
        parts.append(counted(notes, "note"))
    if report.skipped:
        parts.append(f"{report.skipped.total()} skipped ({_tally(report.skip_reasons.values())})")
    lines = [", ".join(parts)]
    if report.partial:
        reasons = _tally(causes[0] for causes in report.partial.values())
        lines.append(f"{counted(len(report.partial), report.noun)} checked only in part ({reasons})")
    if skipped := [cause for cause in report.files.values() if cause]:
        lines.append(f"{counted(len(skipped), 'file')} skipped ({_tally(skipped)}); --verbose lists them")
    lines += [f"not checked: {cause}" for cause in report.unknown_releases]
    return "\n".join(map(escaping.terminal, [*lines, *report.hints]))


def _tally(causes: Iterable[Unchecked]) -> str:
    counts = sorted(Counter(cause.heading for cause in causes).items(), key=lambda item: (-item[1], item[0]))
    texts = [f"{reason}: {count}" for reason, count in counts]
    shown = max(1, sum(length <= _MAX_TALLY_LENGTH for length in accumulate(map(len, texts))))
    others = [f"other reasons: {sum(count for _, count in counts[shown:])}"] if counts[shown:] else []
    return "; ".join(texts[:shown] + others)


def without_repeats(report: Report) -> Report:
    """Return a report with only the first few warnings of each sort."""
    counts: Counter[str] = Counter()
    shown = []
    for finding in report.grouped():
        if finding.severity is Severity.WARNING:
            sort = " ".join([word for word in finding.message.split() if word.rstrip(":").isalpha()][:3])
            counts[sort] += 1
            if counts[sort] > _MAX_ALIKE:
                continue
        shown.append(finding)
    return replace(report, findings=shown)


class _UncheckedRow(NamedTuple):
    file: str
    name: str
    status: str
    cause: Unchecked


def _entries(report: Report) -> list[_UncheckedRow]:
    entries = [_UncheckedRow(file, "", "skipped", cause) for file, cause in report.files.items() if cause]
    entries += [
        _UncheckedRow(subject.file, subject.name, "skipped", cause) for subject, cause in report.skip_reasons.items()
    ]
    entries += [_UncheckedRow(VERSION_OPTION, "", "partial", cause) for cause in report.unknown_releases]
    for subject, causes in report.partial.items():
        entries += [_UncheckedRow(subject.file, subject.name, "partial", cause) for cause in causes]
    return sorted(entries, key=lambda entry: (entry.file, entry.name, entry.status))


def unchecked(report: Report) -> list[JsonObject]:
    """Return each file or object that was ``skipped`` or is ``partial``, with the reason, as ``-o json`` prints it."""
    result = []
    for file, name, status, cause in _entries(report):
        entry = {"file": without_credentials(file), "object": name, "status": status, "reason": str(cause)}
        if cause.reason.remedy:
            entry["remedy"] = cause.reason.remedy
        result.append(entry)
    return result


def unchecked_text(report: Report) -> str:
    """Return a line for each entry of `unchecked`, apart from files that cannot be manifests if there are many."""
    entries = _entries(report)
    others = [entry for entry in entries if entry.cause != NOT_YAML]
    if len(others) + _MAX_ALIKE < len(entries):
        entries = others
    lines = (
        ": ".join(filter(None, (file, status, name, cause.with_remedy()))) for file, name, status, cause in entries
    )
    return "\n".join(map(escaping.terminal, lines))


def counted(number: int, noun: str) -> str:
    """Format a count with its noun: ``1 object``, ``2 objects``, ``2 histories``."""
    if number == 1:
        return f"1 {noun}"
    return f"{number} {noun[:-1]}ies" if noun.endswith("ry") else f"{number} {noun}s"


def _format_finding(finding: Finding) -> str:
    """Format a finding as ``file:line: severity: object: message``, followed by its lint rule's advice."""
    name = f"{finding.subject.name}: " if finding.subject.name else ""
    location = escaping.terminal(f"{finding.file}:{finding.line}: {finding.severity}: {name}")
    advice = [f"{label}: {text}" for label, text in (("why", finding.why), ("fix", finding.fix)) if text]
    lines = [escaping.terminal(location + finding.text, multiline=True)]
    lines += [escaping.terminal(f"    {line}") for line in (*finding.detail_lines, *advice)]
    return "\n".join(lines)


def _text(report: Report) -> str:
    """Format a report as text. A rule's "why" and "fix" are printed only the first time, and so are equal "steps"."""
    lines = []
    explained: set[str] = set()
    shown_steps = []
    for finding in report.grouped():
        shortened = finding
        if finding.rule in explained:
            shortened = replace(shortened, why="", fix="")
        explained.add(finding.rule)
        if steps := finding.details.get("steps"):
            if steps in shown_steps:
                shortened = replace(shortened, repeated=(*finding.repeated, "steps"))
            shown_steps.append(steps)
        lines.append(_format_finding(shortened))
    return "\n".join(lines)


class MarkdownItem(NamedTuple):
    """A list item in a Markdown report, and the heading above it. Items with a lower ``rank`` are more important."""

    text: str
    rank: int
    heading: str = ""


def markdown_report(summary: str, items: Sequence[MarkdownItem]) -> str:
    """Join the parts of a Markdown report. The least important items are left out if it would not fit in a comment."""
    free_bytes = _MAX_MARKDOWN_BYTES - len(summary.encode())
    shown = set()
    headings = {""}
    for index, item in sorted(enumerate(items), key=lambda entry: entry[1].rank):
        text = item.text if item.heading in headings else f"\n### {item.heading}\n\n{item.text}"
        size = len(text.encode()) + 1
        if size <= free_bytes:
            free_bytes -= size
            shown.add(index)
            headings.add(item.heading)
    lines = [summary]
    for heading, group in groupby((items[index] for index in sorted(shown)), lambda item: item.heading):
        lines.append(f"\n### {heading}\n" if heading else "")
        lines += [item.text for item in group]
    if omitted := len(items) - len(shown):
        lines.append(f"\nThis report is too long to show {omitted} more; `-o text` lists them.")
    return "\n".join(lines)


def _markdown(report: Report) -> str:
    items = []
    for finding in report.grouped():
        text = ": ".join(filter(None, (f"{finding.file}:{finding.line}", finding.subject.name, finding.text)))
        lines = [f"- **{finding.severity}** {escaping.markdown(text)}"]
        lines += [f"  - {escaping.markdown(line)}" for line in finding.detail_lines]
        items.append(MarkdownItem("\n".join(lines), list(Severity).index(finding.severity)))
    return markdown_report(escaping.markdown(summary(report), language="text"), items)


def finding_json(finding: Finding) -> JsonObject:
    """Return a finding as ``-o json`` prints it."""
    return {
        "file": without_credentials(finding.file),
        "line": finding.line,
        "severity": finding.severity.value,
        "object": finding.subject.name,
        "field": "" if finding.field == "<nil>" else finding.field,
        "message": without_credentials(finding.message),
        **{key: text for key, text in (("rule", finding.rule), ("why", finding.why), ("fix", finding.fix)) if text},
        **finding.details,
        **({"covers": list(finding.covers)} if finding.covers else {}),
    }


def report_json(report: Report) -> JsonObject:
    """Return a report as ``-o json`` prints it."""
    findings = [finding_json(finding) for finding in report.ordered()]
    counts = {"checked": len(report.checked), "skipped": dict(report.skipped), **report.statistics}
    used = [file for file, cause in report.files.items() if cause is None]
    coverage = {"files": used, "unchecked": unchecked(report)} | ({"hints": report.hints} if report.hints else {})
    return {"findings": findings, **counts, **coverage}


def _json(report: Report) -> str:
    return escaping.json(report_json(report), whole=WHOLE_IN_JSON)


def _github(report: Report) -> str:
    return "\n".join(_annotation(finding) for finding in report.grouped())


def _annotation(finding: Finding) -> str:
    advice = "".join(f"\n{text}" for text in (*finding.detail_lines, finding.why, finding.fix) if text)
    properties = {
        "file": finding.file.replace(os.sep, "/"),
        "line": str(finding.line),
        "title": finding.subject.name or "crdkit",
    }
    command = "notice" if finding.severity is Severity.NOTE else finding.severity
    return escaping.annotation(command, properties, finding.text + advice)


def _junit(report: Report, failing: Severity) -> str:
    """Format a report as JUnit XML, with a suite per file and a test case per object."""
    by_subject: dict[Subject, list[Finding]] = {subject: [] for subject in (*report.checked, *report.skip_reasons)}
    for finding in report.ordered():
        by_subject.setdefault(finding.subject, []).append(finding)
    root = ET.Element("testsuites")
    files = dict.fromkeys(subject.file for subject in by_subject)
    suites = {file: ET.SubElement(root, "testsuite", name=file) for file in files}
    for subject, findings in by_subject.items():
        suites[subject.file].append(_case(subject, findings, report.skip_reasons.get(subject), failing))
    for element in (root, *root):
        element.set("tests", str(len(element.findall(".//testcase"))))
        element.set("failures", str(len(element.findall(".//testcase[failure]"))))
    for suite in root:
        suite.set("errors", "0")  # The schema of Jenkins' xUnit plugin requires this attribute.
        suite.set("skipped", str(len(suite.findall("testcase[skipped]"))))
    return escaping.junit(root)


def _case(
    subject: Subject, findings: Iterable[Finding], skip_reason: Unchecked | None, failing: Severity
) -> ET.Element:
    case = ET.Element("testcase", classname=subject.file, name=subject.name or "file")
    if skip_reason:
        ET.SubElement(case, "skipped", message=str(skip_reason))
    for finding in findings:
        if finding.fails_at(failing):
            ET.SubElement(case, "failure", message=finding.text).text = _format_finding(finding)
        else:
            ET.SubElement(case, "system-out").text = _format_finding(finding)
    return case


def _sarif(report: Report) -> str:
    """Format a report as SARIF 2.1.0 (https://docs.oasis-open.org/sarif/sarif/v2.1.0/), for code scanning services."""
    rules = {finding.rule: _sarif_rule(finding) for finding in report.findings}
    run = {
        "tool": {"driver": {"name": "crdkit", "rules": list(rules.values())}},
        "results": [_sarif_result(finding) for finding in report.grouped()],
        "properties": {"checked": len(report.checked), "skipped": dict(report.skipped)},
    }
    schema = "https://json.schemastore.org/sarif-2.1.0.json"
    return escaping.json({"$schema": schema, "version": "2.1.0", "runs": [run]}, whole=["message"])


def _sarif_rule(finding: Finding) -> JsonObject:
    return {
        "id": finding.rule or _DEFAULT_SARIF_RULE,
        "shortDescription": {"text": finding.rule or "Kubernetes API validation"},
        "fullDescription": {"text": finding.why or "The API server would reject or warn about this manifest."},
        "help": {"text": finding.fix or "Correct the manifest as the message describes."},
    }


def _sarif_result(finding: Finding) -> JsonObject:
    location = {"artifactLocation": {"uri": _uri(finding.file)}, "region": {"startLine": finding.line}}
    title = ": ".join(filter(None, (finding.subject.name, finding.text)))
    if finding.file.startswith(_URL_SCHEMES):
        title = f"{finding.file}: {title}"
    return {
        "ruleId": finding.rule or _DEFAULT_SARIF_RULE,
        "level": finding.severity.value,
        "message": {"text": escaping.sarif("\n".join([title, *finding.detail_lines]))},
        "locations": [{"physicalLocation": location}],
    }


def _uri(file: str) -> str:
    """Return the URI of a file. A URL gives a relative path, since GitHub rejects an upload with any other scheme."""
    if file.startswith(_URL_SCHEMES):
        location = escaping.without_credentials(file).partition("://")[2].removeprefix("***@")
        return quote(os.fsencode(location.lstrip("/")))
    path = Path(file)
    return path.as_uri() if path.is_absolute() else quote(os.fsencode(path.as_posix()))


_RENDERERS: Final[dict[Output, Callable[[Report], str]]] = {
    Output.TEXT: _text,
    Output.MARKDOWN: _markdown,
    Output.JSON: _json,
    Output.GITHUB: _github,
    Output.SARIF: _sarif,
}
