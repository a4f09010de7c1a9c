"""Formats an exploration as one self-contained HTML page."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from difflib import SequenceMatcher
from html import escape
from importlib import resources
from itertools import zip_longest
from typing import Final

from crdkit.explore.report import text, timeline
from crdkit.explore.report.report import ExplorationReport, FindingGroup, reason_of
from crdkit.explore.traces.requests import Request
from crdkit.explore.verdicts.evaluator import Result, Status
from crdkit.explore.verdicts.exemptions import EXEMPTIONS

_MAX_TIMELINE: Final = 200
"""How many writes of a step the page shows. Like the next two limits, it only keeps the page small."""
_MAX_OUTPUT_LINES: Final = 300
"""How many of a step's last lines of output the page shows."""
_MAX_EXEMPTED: Final = 200
"""How many exempted differences the page shows for a history. The JSON report is not cut in this way."""
_LEGEND: Final = (
    '<p class="muted">Each line has the time in its run, the status of the response and the request. '
    "Writes that only one of the runs has in the same step are marked.</p>"
)


def render(report: ExplorationReport) -> str:
    """Return a page with an index, and each finding's writes beside those of the reference."""
    title = escape(f"crdkit explore: {report.exploration.file}")
    style = resources.files(__package__).joinpath("page.css").read_text(encoding="utf-8")
    unsettled = [result for result in report.results if result.unconfirmed or result.status is Status.INCONCLUSIVE]
    unedited = [_details(escape(kind), _lines(fields)) for kind, fields in report.exploration.unedited.items()]
    sections = [
        ("inconclusive", f"Not confirmed or inconclusive ({len(unsettled)})", map(_result, unsettled)),
        ("unedited", "Fields that were not edited", unedited),
        ("exemptions", f"Exemptions ({len(report.exemption_uses())})", _exemptions(report)),
        ("histories", f"All histories ({len(report.results)})", map(_result, report.results)),
        ("reference", "The reference", [_lines([text.describe_reference(report.reference)])]),
    ]
    parts = [
        '<!doctype html><html lang="en"><meta charset="utf-8">',
        '<meta name="viewport" content="width=device-width, initial-scale=1">',
        f"<title>{title}</title><style>{style}</style>",
        f'<header><span class="brand">crdkit</span> explore <code>{escape(report.exploration.file)}</code>',
        f"{escape(report.exploration.heading)}</header>",
        f"<main><h1>{text.count_findings(report)}</h1>",
        _index(report, {anchor: heading for anchor, heading, _ in sections}),
        *(_finding(finding, report) for finding in report.findings),
        *(_section(anchor, heading, "".join(content) or "<p>None.</p>") for anchor, heading, content in sections),
        "</main></html>",
    ]
    return "\n".join(parts)


def _index(report: ExplorationReport, links: dict[str, str]) -> str:
    entries = [
        f'<li><a href="#{_anchor(finding)}">{_badge(finding.severity, finding.label)} {escape(finding.title)}</a>'
        for finding in report.findings
    ]
    others = " ".join(f'<a href="#{anchor}">{name}</a>' for anchor, name in links.items())
    omissions = [f"Not checked: {omission}." for omission in report.omissions]
    outcomes = escape("\n".join([*text.outcome_lines(report), *omissions, report.interference]))
    return f'<nav class="card"><ul>{"".join(entries)}</ul><pre>{outcomes}</pre><p class="links">{others}</p></nav>'


def _finding(finding: FindingGroup, report: ExplorationReport) -> str:
    first, *others = finding.occurrences
    parts = [
        f"<p>{escape(str(first.history))}</p><h3>{escape(text.moment_of(finding))}</h3>",
        _lines(map(str, first.differences)),
        f"<p>{escape(finding.advice)} {escape(finding.explanation)}</p>",
    ]
    sections = {"Conditions": finding.conditions, "The operator's last words": finding.last_words}
    parts += [f"<h3>{title}</h3>{_lines(lines)}" for title, lines in sections.items() if lines]
    if others:
        details = [_details(escape(str(other.history)), _lines(map(str, other.differences))) for other in others]
        parts.append(f"<h3>Also seen in</h3>{''.join(details)}")
    parts.append(f"<h3>Replay</h3>{_lines([finding.replay])}<h3>Accept</h3>{_lines([finding.accepting_options])}")
    rows = "".join(_timeline_rows(finding, report))
    parts.append(
        _details("The operator's writes", f"{_LEGEND}<table><tr><th>The reference<th>This history{rows}</table>")
    )
    output = [line.text for line in finding.lead.step.output[-_MAX_OUTPUT_LINES:]]
    parts.append(_details("The operator's output", _lines(output or ["(none)"])))
    heading = f"{_badge(finding.severity, finding.label)} {escape(finding.title)}"
    return _section(_anchor(finding), heading, "".join(parts))


def _timeline_rows(finding: FindingGroup, report: ExplorationReport) -> Iterator[str]:
    """Yield the writes of both runs, with those that they share in the same row, and the others marked."""
    steps = [step for step in finding.lead.trace.steps if step.began < finding.lead.step.began]
    for step in (*steps, finding.lead.step):
        expected = report.reference.traces[0].steps[step.index]
        is_shared = expected.title == step.title  # The reference has no edit, deletion or upgrade.
        left = timeline.notable(expected.requests)[:_MAX_TIMELINE] if is_shared else []
        right = timeline.notable(step.requests)[:_MAX_TIMELINE]
        if left or right:
            yield f'<tr><th colspan="2" class="step">{escape(step.title)}'
        matcher = SequenceMatcher(None, _outcomes(left), _outcomes(right), autojunk=False)
        for tag, start, end, other_start, other_end in matcher.get_opcodes():
            for row in zip_longest(left[start:end], right[other_start:other_end]):
                yield "<tr>" + "".join(_cell(request, is_marked=is_shared and tag != "equal") for request in row)


def _outcomes(requests: Sequence[Request]) -> list[object]:
    return [(request.target, request.code, request.fault) for request in requests]


def _cell(request: Request | None, *, is_marked: bool) -> str:
    if request is None:
        return "<td>"
    if is_marked:
        return f"<td><mark>{escape(str(request))}</mark>"
    return f"<td>{escape(str(request))}"


def _exemptions(report: ExplorationReport) -> Iterator[str]:
    uses = report.exemption_uses()
    for exemption in EXEMPTIONS:
        if differences := uses.get(exemption.name):
            lines = [f"{history_id}: {difference}" for history_id, difference in differences.items()]
            content = f"<p>{escape(f'{exemption.description} {exemption.reason}')}</p>{_lines(lines)}"
            yield _details(f"<code>{exemption.name}</code> in {len(differences)} of the histories", content)


def _result(result: Result) -> str:
    lines = [f"--only {result.history.id}", *(str(observation.difference) for observation in result.confirmed)]
    lines += [f"[{doubt}] {observation.difference}" for observation, doubt in result.unconfirmed.items()]
    for verdict in result.verdicts[:1]:
        lines += [f"[{name}] {difference}" for name, difference in verdict.exempted[:_MAX_EXEMPTED]]
    summary = f"{_badge(result.status, result.status)} {escape(str(result.history))}"
    if result.verdicts and (reason := reason_of(result)):
        summary += f' <span class="muted">{escape(reason)}</span>'
    return _details(summary, _lines(lines))


def _anchor(finding: FindingGroup) -> str:
    return finding.label.lower().replace(" ", "-")


def _badge(tone: str, label: str) -> str:
    return f'<span class="badge {tone.replace(" ", "-")}">{label}</span>'


def _lines(lines: Iterable[str]) -> str:
    return "<pre>" + escape("\n".join(lines)) + "</pre>"


def _details(summary: str, content: str) -> str:
    return f"<details><summary>{summary}</summary>{content}</details>"


def _section(anchor: str, heading: str, content: str) -> str:
    return f'<section class="card" id="{anchor}"><h2>{heading}</h2>{content}</section>'
