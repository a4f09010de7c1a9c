"""Formats the results of an exploration as text, JSON, JUnit XML and HTML."""

from __future__ import annotations

import re
import shlex
from collections import Counter
from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from html import escape
from typing import Final

from crdkit.explore.explorer import NOT_RUN, Finding
from crdkit.explore.plan import Request
from crdkit.explore.run import Context, Result
from crdkit.explore.scenario import Scenario
from crdkit.explore.state import format_path
from crdkit.gocompat import json
from crdkit.meta.types import JsonObject
from crdkit.report import findings, formats
from crdkit.report.formats import abbreviate, counted

_SHOWN_LINES: Final = 8
_MAX_TIMELINE: Final = 200
_ERROR_LINE: Final = re.compile(r'\bERROR\b|^E\d{4} |level"?[=:] ?"?error')
_STYLE: Final = """
:root { color-scheme: light dark; font: 15px/1.5 system-ui, sans-serif }
body { max-width: 80rem; margin: 2rem auto; padding: 0 1rem }
pre, td { font: 13px/1.5 ui-monospace, monospace; white-space: pre-wrap; overflow-wrap: anywhere }
table { width: 100%; table-layout: fixed; border-collapse: collapse }
td, th { vertical-align: top; text-align: left; padding: .25rem .5rem; border: 1px solid #8886 }
th { background: #8882 }
section { margin-top: 3rem }
"""


def describe_references(context: Context, reference: Result) -> str:
    """Return what changed in each step of the undisturbed runs, and what will not be compared."""
    lines, before = ["Without faults:"], reference.initial
    for index, (step, state) in enumerate(zip(context.scenario.steps, context.expected, strict=True)):
        writes = [each for each in reference.requests if each.step == index and each.is_write]
        lines.append(f"  {index}. {step.title}: {counted(sum(each.changed for each in writes), 'write')}")
        existing = {*state.objects, *state.untouched}
        changes = {
            "created": list(existing - before),
            "deleted": [name for name in before - existing if not context.masks.is_ignored(name)],
            "rejected": list(dict.fromkeys(f"{each.target} ({each.code})" for each in writes if each.code >= 400)),
        }
        lines += [f"     {verb} {abbreviate(sorted(names), 8)}" for verb, names in changes.items() if names]
        before = existing
    varying = sorted(f"{name}: {format_path(path)}" for name, path in context.masks.values | context.masks.subtrees)
    lines += [f"  May have any value, since it varies between runs: {each}" for each in varying]
    if errors := [line for line in reference.output.splitlines() if _ERROR_LINE.search(line)]:
        lines.append(f"  Warning: the operator logged {counted(len(errors), 'error')}. The last: {errors[-1][:300]}")
    return "\n".join([*lines, *(f"  Not simulated: {gap}" for gap in reference.gaps)])


def baseline_entries(scenario: Scenario, result: Result) -> list[findings.Finding]:
    """Return the differences of a run in the form that a baseline accepts, without the values that may vary."""
    step = scenario.steps[result.step]
    subjects = [findings.Subject(scenario.file, 0, each.object) for each in result.differences]
    return [
        findings.Finding(subject, step.line, findings.Severity.ERROR, each.field, f"after {step.title}", each.rule)
        for subject, each in zip(subjects, result.differences, strict=True)
    ]


@dataclass
class Report:
    """The outcome of an exploration. ``arguments`` are those of ``crdkit explore`` that a replay needs."""

    context: Context
    arguments: Sequence[str]
    reference: Result
    results: Sequence[Result]
    findings: Sequence[Finding]

    def _status(self, result: Result) -> str:
        if result.differences:
            return "failed" if any(result is each for it in self.findings for each in it.results) else "accepted"
        return "not run" if result.inconclusive == NOT_RUN else "inconclusive" if result.inconclusive else "passed"

    def summary(self) -> str:
        """Return a line that counts the runs by outcome, and a line for each reason why runs proved nothing."""
        counts = Counter(map(self._status, self.results))
        statuses = ("passed", "failed", "accepted", "inconclusive")
        tally = ", ".join(f"{counts[each]} {each}" for each in statuses if counts[each] or each == "passed")
        reasons = Counter(result.inconclusive for result in self.results if result.inconclusive)
        skipped = reasons.pop(NOT_RUN, 0)
        headline = f"{counted(len(self.findings), 'finding')} in {counted(len(self.results) - skipped, 'run')}: {tally}"
        lines = [headline, *(f"  {counted(n, 'run')} proved nothing: {why}" for why, n in reasons.items())]
        return "\n".join([*lines, f"  {counted(skipped, 'more run')} not made: {NOT_RUN}"] if skipped else lines)

    def _describe(self, finding: Finding) -> JsonObject:
        first, others = finding.results[0], [each.experiment for each in finding.results[1:] if each.fired]
        only = ["--only", first.experiment.id] if first.experiment else []
        fault = f"In step {first.experiment.step}: {first.experiment}" if first.experiment and first.fired else ""
        return {
            "fault": fault or "No fault was injected.",
            "step": f"step {first.step} ({self.context.scenario.steps[first.step].title})",
            "differences": list(map(str, first.differences)),
            "reruns": len(finding.reruns),
            "recurred": finding.recurred,
            "otherRuns": [f"{each} (--only {shlex.quote(each.id)})" for each in others if each],
            "requests": list(map(str, _around_fault(first.requests))),
            "output": first.output,
            "replay": shlex.join(["crdkit", "explore", *self.arguments, *only, "--", *self.context.command]),
        }

    def _text(self, finding: Finding, *, details: bool = True) -> str:
        it = self._describe(finding)
        more = len(it["differences"]) - _SHOWN_LINES
        lines = [it["fault"], f"  After {it['step']}:", *(f"    {each}" for each in it["differences"][:_SHOWN_LINES])]
        lines += [f"    and {more} more"] if more > 0 else []
        lines.append(f"  Recurred in {it['recurred']} of {counted(it['reruns'], 'rerun')}.")
        lines += [f"  Same result: {each}" for each in it["otherRuns"]]
        output = [line[:200] for line in it["output"].splitlines()[-_SHOWN_LINES:]]
        for title, content in (("Last writes", it["requests"]), ("Last output", output)):
            lines += [f"  {title}:", *(f"    {line}" for line in content)] if content and details else []
        return "\n".join(map(formats.printable, [*lines, f"  Replay: {it['replay']}"]))

    def text(self) -> str:
        """Return each finding with its fault, differences, last requests and output, and the command to replay it."""
        return "\n\n".join(f"Finding {number}. {self._text(each)}" for number, each in enumerate(self.findings, 1))

    def json(self) -> str:
        """Return the differences as ``findings``, which can serve as a baseline, their ``groups``, and all ``runs``."""
        entries = (entry for it in self.findings for entry in baseline_entries(self.context.scenario, it.results[0]))
        runs = [
            {"id": each.experiment.id, "status": self._status(each), "reason": each.inconclusive}
            for each in self.results
            if each.experiment
        ]
        content = {"findings": list(map(formats.finding_json, dict.fromkeys(entries))), "runs": runs}
        return json.encode(content | {"groups": list(map(self._describe, self.findings))}).decode()

    def junit(self) -> str:
        """Return a test case for each run. One that proved nothing is skipped."""
        report, scenario = findings.Report(), self.context.scenario

        def subject(result: Result) -> findings.Subject:
            return findings.Subject(scenario.file, 0, result.experiment.id if result.experiment else "no fault")

        for result in self.results:
            report.checked.append(subject(result))
            if result.inconclusive:
                report.skip(subject(result), result.inconclusive)
        for finding in self.findings:
            for result in finding.results:
                text, line = self._text(Finding([result], finding.reruns)), scenario.steps[result.step].line
                report.findings.append(findings.Finding(subject(result), line, findings.Severity.ERROR, "", text))
        return formats.render(report, formats.Output.JUNIT)

    def html(self) -> str:
        """Return a self-contained page that shows each finding's run beside a reference run."""
        overview = f"{self.summary()}\n\n{describe_references(self.context, self.reference)}"
        sections = [
            f"<section><h2>Finding {number}</h2><pre>{escape(self._text(finding, details=False))}</pre>"
            f"<table><tr><th>Without a fault<th>With the fault{self._timelines(finding.results[0])}</table>"
            f"<details><summary>The operator's output</summary><pre>{escape(finding.results[0].output)}</pre></details>"
            "</section>"
            for number, finding in enumerate(self.findings, 1)
        ]
        title = escape(f"crdkit explore: {self.context.scenario.file}")
        head = f'<!doctype html><html lang="en"><meta charset="utf-8"><title>{title}</title><style>{_STYLE}</style>'
        return "\n".join([head, f"<h1>{title}</h1><pre>{escape(overview)}</pre>", *sections, "</html>"])

    def _timelines(self, result: Result) -> str:
        rows = []
        for index, step in enumerate(self.context.scenario.steps[: result.step + 1]):
            cells = (_timeline(it for it in run.requests if it.step == index) for run in (self.reference, result))
            rows.append(f'<tr><th colspan="2">{index}. {escape(step.title)}<tr><td>{"<td>".join(cells)}')
        return "".join(rows)


def _around_fault(requests: Sequence[Request]) -> list[Request]:
    """Return the last writes, including the one that met the fault."""
    writes = [each for each in requests if each.is_write]
    return [each for each in writes[:-_SHOWN_LINES] if each.fault] + writes[-_SHOWN_LINES:]


def _timeline(requests: Iterable[Request]) -> str:
    shown = [each for each in requests if each.is_write or each.fault]
    lines = [f"<mark>{escape(str(it))}</mark>" if it.fault else escape(str(it)) for it in shown[:_MAX_TIMELINE]]
    return "\n".join(lines + ([f"and {len(shown) - _MAX_TIMELINE} more"] if shown[_MAX_TIMELINE:] else []))
