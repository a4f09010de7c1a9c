"""Formats the results of an exploration as text, JSON, JUnit XML and HTML."""

from __future__ import annotations

import shlex
from collections import Counter, defaultdict
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass
from difflib import SequenceMatcher
from fnmatch import fnmatchcase
from html import escape
from itertools import groupby, zip_longest
from typing import Final

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.checkers.report import findings, formats
from crdkit.checkers.report.formats import abbreviate, counted
from crdkit.checkers.report.unchecked import Reason, Unchecked
from crdkit.explore import reference
from crdkit.explore.explorer import KINDS, NOT_RUN, Finding, kind_of, recurrences
from crdkit.explore.journal import Request
from crdkit.explore.run import Context, Result
from crdkit.explore.scenario import Scenario
from crdkit.explore.state import State, format_path

_SHOWN_LINES: Final = 8
_MAX_TIMELINE: Final = 200
_MAX_OUTPUT: Final = 64 * 1024
_PASSING: Final = ("passed", "accepted", "rejected")
_NOTHING_TO_TRY: Final = {
    "edits": "no step applies a custom resource that can be varied",
    "drift": "the operator creates no object with an owner",
}
_STYLE: Final = """
:root { color-scheme: light dark; font: 15px/1.5 system-ui, sans-serif }
body { max-width: 80rem; margin: 2rem auto; padding: 0 1rem }
pre, td { font: 13px/1.5 ui-monospace, monospace; white-space: pre-wrap; overflow-wrap: anywhere }
table { width: 100%; table-layout: fixed; border-collapse: collapse }
td, th { vertical-align: top; text-align: left; padding: 0 .5rem; border: 1px solid #8886 }
th { background: #8882 }
section { margin-top: 3rem }
"""


def describe_references(context: Context) -> str:
    """Return what changed in each step of the undisturbed runs, and what will not be compared."""
    result, masks = context.references[0], context.masks
    run = result.history
    assert isinstance(run, reference.Reference)
    lines, before = ["Undisturbed runs:"], State(run.snapshots[0], masks)
    for index, (step, state) in enumerate(zip(context.scenario.steps, context.expected, strict=True)):
        requests = [each for each in result.requests if each.step == index]
        lines.append(f"  {index}. {step.title}: {counted(sum(each.changed for each in requests), 'write')}")
        changes = {
            "created": [name for name in state.names if name not in before.objects],
            "deleted": [
                name for name in {*before.names, *state.deletions} if before.group(name) and not state.group(name)
            ],
            "rejected": {f"{it.target} ({it.code})" for it in requests if it.is_rejected},
        }
        lines += [f"     {verb} {abbreviate(sorted(names), _SHOWN_LINES)}" for verb, names in changes.items() if names]
        before = state
    varying, masked = disregarded(context).values()
    by_object = groupby(varying, lambda text: text.partition(": ")[0])
    lines += [f"  Varies between runs: {it}: {abbreviate([x[len(it) + 2 :] for x in own], 4)}" for it, own in by_object]
    lines += [f"  May be any time or port (-o json has them all): {abbreviate(masked, 2)}"] if masked else []
    lines.append(f"  Not compared: {', '.join(['Events', 'the order of most lists', *sorted(run.locks)])}")
    if errors := reference.logged_errors(result.output):
        count, (line, _) = sum(count for _, count in errors), errors[0]
        lines.append(f"  Warning: the operator logged {counted(count, 'error')}. The most frequent: {line[:400]}")
    return "\n".join(map(formats.printable, [*lines, *(f"  Not simulated: {gap}" for gap in run.gaps)]))


def disregarded(context: Context) -> dict[str, list[str]]:
    """Return the fields whose values are not compared, as ``OBJECT: FIELD``, by the reason."""
    masks = context.masks
    return {
        "varying": sorted(f"{name}: {format_path(path)}" for name, path in masks.values | masks.subtrees),
        "timesAndPorts": sorted({each for state in context.expected for each in state.presence_only()}),
    }


def baseline_entries(scenario: Scenario, result: Result) -> list[findings.Finding]:
    """Return the differences of a result in the form that a baseline accepts, without the values that may vary."""
    is_in_scenario = result.step == result.origin and kind_of(result.history) in ("faults", "reference")
    step, error = scenario.steps[result.origin], findings.Severity.ERROR
    message = f"after {step.title}" if is_in_scenario else f"{result.history.id}, after {result.after}"
    subjects = [findings.Subject(scenario.file, 0, each.object) for each in result.differences]
    return [
        findings.Finding(subject, step.line, error, format_path(each.path), message, each.rule)
        for subject, each in zip(subjects, result.differences, strict=True)
    ]


@dataclass
class Report:
    """The outcome of an exploration. ``arguments`` are those of ``crdkit explore`` that a replay needs."""

    context: Context
    arguments: Sequence[str]
    results: Sequence[Result]
    findings: Sequence[Finding]
    unconfirmed: Sequence[Finding]
    """Those that did not recur."""

    def _status(self, result: Result) -> str:
        for status, groups in (("failed", self.findings), ("not recurring", self.unconfirmed)):
            if any(result is each for finding in groups for each in finding.results):
                return status
        if result.differences:
            return "accepted"
        if result.inconclusive:
            return "not tried" if result.inconclusive == NOT_RUN else "inconclusive"
        return "rejected" if result.cause == "rejected" else "passed"

    def summary(self) -> str:
        """Return how much of each kind was tried, why some of it proved nothing, and a last line with the verdict."""
        lines, lacking = [], []
        for kind in KINDS:
            if own := [each for each in self.results if kind_of(each.history) == kind]:
                counts = Counter(map(self._status, own))
                tried = len(own) - counts["not tried"] - counts["inconclusive"]
                lines.append(
                    f"{kind}: {tried} of {len(own)} tried: " + ", ".join(f"{n} {it}" for it, n in counts.items())
                )
                reasons = Counter(it.inconclusive for it in own if self._status(it) == "inconclusive")
                lines += [f"  {n} inconclusive: {why}" for why, n in reasons.most_common(_SHOWN_LINES)]
                lacking += [kind] if 2 * tried < len(own) else []
            elif kind in _NOTHING_TO_TRY and (kind in self.context.only or not self.context.only):
                lines.append(f"{kind}: none, since {_NOTHING_TO_TRY[kind]}")
        verdict = counted(len(self.findings), "finding") if self.results else "Only the undisturbed runs were made"
        verdict += f", and {len(self.unconfirmed)} that did not recur" if self.unconfirmed else ""
        if lacking:
            verdict += f", but less than half of the {' and '.join(lacking)} could be tried"
            if any(result.inconclusive == NOT_RUN for result in self.results):
                verdict += ": raise --time-limit"
        return "\n".join(formats.printable(line) for text in [*lines, verdict] for line in text.splitlines())

    def why_unchecked(self) -> str:
        """Return why an exploration without findings is no pass, or an empty string."""
        if not self.results and (asked := [it for it in self.context.only if it != "reference"]):
            return f"there is no history to try for --only {asked[0]}"
        if any(kind_of(each.history) == "upgrade" and each.inconclusive for each in self.results):
            return "the upgrade was not checked"
        return "nothing was checked" if self.results and all(each.inconclusive for each in self.results) else ""

    def unchecked(self) -> list[Result]:
        """Return the histories that were not tried, were inconclusive, or had a difference that did not recur."""
        return [result for result in self.results if self._status(result) not in ("failed", *_PASSING)]

    def _replay(self, result: Result) -> str:
        command = ["--", *self.context.release.command] if self.context.release.command else []
        return shlex.join(["crdkit", "explore", *self.arguments, "--only", result.history.id, *command])

    def _describe(self, finding: Finding) -> JsonObject:
        first, *others = finding.results
        return {
            "history": str(first.history),
            "step": first.after,
            "differences": list(map(str, first.differences)),
            "decisiveWrite": _decisive_write(first, self.context.references[0]),
            "reruns": len(first.reruns),
            "recurred": recurrences(first),
            "sameCause": [
                {"id": it.history.id, "history": str(it.history), "difference": str(it.differences[0])} for it in others
            ],
            "writes": list(map(str, _last_writes(first))),
            "output": first.output[-_MAX_OUTPUT:],
            "replay": self._replay(first),
        }

    def _text(self, finding: Finding, *, details: bool = True) -> str:
        it = self._describe(finding)
        lines = [it["history"], f"  After {it['step']}:", *(f"    {each}" for each in _first(it["differences"]))]
        lines += [f"  {it['decisiveWrite']}"] if it["decisiveWrite"] else []
        lines.append(f"  Recurred in {it['recurred']} of {counted(it['reruns'], 'rerun')}.")
        others = [
            each["history"] + ("" if each["difference"] in it["differences"] else f" {each['difference'][:200]}")
            for each in it["sameCause"]
        ]
        output = [line[:200] for line in it["output"].splitlines()[-_SHOWN_LINES // 2 :]]
        sections = {"Same cause": _first(others, 20), "Last writes": it["writes"], "Last output": output}
        for title, content in sections.items():
            if content and (details or title == "Same cause"):
                lines += [f"  {title}:", *(f"    {line}" for line in content)]
        return "\n".join(map(formats.printable, [*lines, f"  Replay: {it['replay']}"]))

    def _notes(self) -> list[str]:
        by_note: defaultdict[str, list[str]] = defaultdict(list)
        for result in self.results:
            for note in dict.fromkeys(result.notes):
                by_note[note].append(result.history.id)
        return [formats.printable(f"  {abbreviate(ids)}: {note[:300]}") for note, ids in by_note.items()]

    def text(self) -> str:
        """Return each finding with its history, differences, writes and output, then the notes."""
        parts = [f"Finding {number}. {self._text(each)}" for number, each in enumerate(self.findings, 1)]
        parts += [f"Did not recur. {self._text(each, details=False)}" for each in self.unconfirmed]
        if notes := self._notes():
            parts.append("\n".join(["Notes, which are no findings (-o json has them all):", *_first(notes, 20)]))
        return "\n\n".join(parts)

    def json(self) -> str:
        """Return the differences as ``findings``, which can serve as a baseline, their ``groups``, and each history."""
        scenario = self.context.scenario
        entries = (entry for it in self.findings for each in it.results for entry in baseline_entries(scenario, each))
        histories = [
            {"id": it.history.id, "status": self._status(it), "reason": it.inconclusive, "notes": it.notes}
            for it in self.results
        ]
        content = {
            "findings": list(map(formats.finding_json, dict.fromkeys(entries))),
            "groups": list(map(self._describe, self.findings)),
            "notRecurring": list(map(self._describe, self.unconfirmed)),
            "histories": histories,
            "disregarded": disregarded(self.context),
        }
        return json.encode(content).decode()

    def junit(self) -> str:
        """Return a test case for each history. One that proved nothing is skipped."""
        report, scenario = findings.Report(), self.context.scenario
        for result in self.results:
            report.checked.append(subject := findings.Subject(scenario.file, 0, result.history.id))
            if (status := self._status(result)) == "failed":
                text, line = self._text(Finding([result])), scenario.steps[result.origin].line
                report.findings.append(findings.Finding(subject, line, findings.Severity.ERROR, "", text))
            elif status not in _PASSING:
                report.skip(
                    subject, Unchecked(Reason.INCONCLUSIVE, result.inconclusive or "the difference did not recur")
                )
        return formats.render(report, formats.Output.JUNIT)

    def html(self) -> str:
        """Return a self-contained page that shows each finding's writes beside those of an undisturbed run."""
        overview = "\n".join(
            [self.summary(), "", describe_references(self.context), "", "Notes, which are no findings:", *self._notes()]
        )
        titled = [(f"Finding {number}", each) for number, each in enumerate(self.findings, 1)]
        sections = [
            f"<section><h2>{title}</h2><pre>{escape(self._text(finding, details=False))}</pre>"
            f"<table><tr><th>Undisturbed<th>In this history{''.join(self._rows(finding.results[0]))}</table><details>"
            f"<summary>The operator's output</summary><pre>{escape(finding.results[0].output[-_MAX_OUTPUT:])}</pre>"
            "</details></section>"
            for title, finding in [*titled, *(("Did not recur", each) for each in self.unconfirmed)]
        ]
        title = escape(f"crdkit explore: {self.context.scenario.file}")
        head = f'<!doctype html><html lang="en"><meta charset="utf-8"><title>{title}</title><style>{_STYLE}</style>'
        return "\n".join([head, f"<h1>{title}</h1><pre>{escape(overview)}</pre>", *sections, "</html>"])

    def _rows(self, result: Result) -> Iterator[str]:
        """Yield the writes of both runs, with those that they share in the same row, and the others marked."""
        for step in range(result.step + 1):
            is_shared = step <= result.origin
            title = (
                self.context.scenario.steps[step].title
                if is_shared
                else result.after
                if step == result.step
                else "the edit"
            )
            yield f'<tr><th colspan="2">{f"{step}. " * is_shared}{escape(title)}'
            runs = self.context.references[0].requests if is_shared else [], result.requests
            left, right = (_timeline(it for it in run if it.step == step)[:_MAX_TIMELINE] for run in runs)
            a, b = ([(it.target._replace(namespace=""), it.code, it.fault) for it in side] for side in (left, right))
            for tag, start, end, other_start, other_end in SequenceMatcher(None, a, b, autojunk=False).get_opcodes():
                cell = "<td>{}" if tag == "equal" else "<td><mark>{}</mark>"
                for row in zip_longest(left[start:end], right[other_start:other_end]):
                    yield "<tr>" + "".join(cell.format(escape(str(it))) if it else "<td>" for it in row)


def _first(lines: Sequence[str], limit: int = _SHOWN_LINES) -> list[str]:
    return [*lines[:limit], *([f"  and {len(lines) - limit} more"] if lines[limit:] else [])]


def _timeline(requests: Iterable[Request]) -> list[Request]:
    """Return the requests that changed something, were rejected or met a fault, without immediate repeats."""
    shown = (each for each in requests if each.changed or each.fault or each.is_rejected)
    return [next(same) for _, same in groupby(shown, lambda it: (it.step, it.target, it.code, it.fault))]


def _last_writes(result: Result) -> list[Request]:
    """Return the last writes of the step that went wrong, and the one that met the fault."""
    writes = _timeline(it for it in result.requests if it.step == result.step or it.fault)
    return [each for each in writes[:-_SHOWN_LINES] if each.fault][:1] + writes[-_SHOWN_LINES:]


def _decisive_write(result: Result, undisturbed: Result) -> str:
    """Return the write that best explains the differences of the objects, or that there was none."""
    is_in_scenario = result.step == result.origin
    names = [it.object.partition(" (")[0] for it in result.differences if it.object[0].isupper()]
    if not (names := names if is_in_scenario else names[:1]):
        return ""
    patterns = set(map(_without_namespace, names))  # A copy of the samples is in another namespace.
    since = min([result.step, *(each.step for each in result.requests if each.fault)])

    def writes(requests: Iterable[Request]) -> list[Request]:
        own = (it for it in requests if since <= it.step <= result.step and (it.changed or it.is_rejected))
        return [it for it in own if any(fnmatchcase(_without_namespace(it.object), each) for each in patterns)]

    actual, expected = writes(result.requests), writes(undisturbed.requests if is_in_scenario else ())
    extra, missing = _surplus(actual, expected), _surplus(expected, actual)
    if decisive := [it for it in extra if it.target.verb in ("create", "delete") and it.changed and is_in_scenario]:
        return f"Decisive write: {str(decisive[0]).strip()}"
    if missing:
        return f"Missing write: {missing[0].target}"
    return f"Decisive write: {str(actual[-1]).strip()}" if actual else f"The operator did not change {names[0]}."


def _without_namespace(name: str) -> str:
    kind, _, place = name.partition(" ")
    return f"{kind} {place.rpartition('/')[2]}"


def _surplus(requests: Sequence[Request], others: Sequence[Request]) -> list[Request]:
    """Return the requests beyond the number that ``others`` has for the same step, verb and resource."""
    allowed, found = Counter((it.step, it.target[:4]) for it in others), []
    for request in requests:
        allowed[request.step, request.target[:4]] -= 1
        found += [request] if allowed[request.step, request.target[:4]] < 0 else []
    return found
