"""Prints the result of ``crdkit diff`` as text, Markdown or JSON, or passes it to the formats of all checkers.

A *place* is a field that changed. An *entry* is one item of the report, and combines the places whose changes have the
same verdict and message.
"""

import textwrap
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from itertools import dropwhile, groupby, takewhile
from typing import Final

from crdkit.apimachinery.gocompat import yaml
from crdkit.apimachinery.meta.paths import ANY_ITEM, ANY_KEY, ROOT, format_path
from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.checkers.diff.changes import CRDChange, Proof, Verdict
from crdkit.checkers.diff.objects import AffectedObject, ObjectReport
from crdkit.checkers.diff.report import findings
from crdkit.checkers.diff.report.entries import Place, ReportEntry, group
from crdkit.checkers.manifests.parse.documents import Document
from crdkit.checkers.report import escaping
from crdkit.checkers.report.findings import FailOn, Finding, Report, field_text
from crdkit.checkers.report.formats import (
    WHOLE_IN_JSON,
    MarkdownItem,
    Output,
    counted,
    finding_json,
    markdown_report,
    render,
)

_MAX_EXAMPLE_LENGTH: Final = 1500
"""The longest example, in characters, that text and Markdown show whole. Of a longer one they show 500."""
_LABELS: Final = ("breaking", "review", "undecided", "compatible")
"""The verdicts as reports name them, in the order in which they are listed."""
_SEVERAL_CRDS: Final = "Several CRDs"
"""A heading that sorts before the names of CRDs, which are in lower case."""


@record
class DiffReport:
    """The result of ``crdkit diff``: the manifests of the CRDs by name, and a change for each place.

    If the user supplied existing custom resources, ``objects`` says how the changes affect them.
    """

    documents: Mapping[str, Document]
    changes: list[CRDChange]
    objects: ObjectReport | None = None
    ignored: int = 0
    """The number of places that filters or a baseline left out."""
    fail_on: FailOn = FailOn()
    unchecked: Sequence[Finding] = ()
    """Warnings about failed builds and submodules. With ``--fail-on unchecked``, an error for any skipped input."""
    hidden: int = 0
    """The number of CRDs in ``documents`` that were not compared, because one side may have them in a failed build."""

    @property
    def verdict(self) -> Verdict:
        """The overall verdict: that of the worst change, or breaking if any existing object is affected."""
        return Verdict.BREAKING if self._affected else Verdict.worst(change.verdict for change in self.changes)

    @property
    def _affected(self) -> list[AffectedObject]:
        return self.objects.affected if self.objects else []

    def render(self, output: Output) -> str:
        """Return the report in any format."""
        if output is Output.TEXT:
            return "\n".join(map(escaping.terminal, self._text()))
        if output is Output.MARKDOWN:
            return markdown_report(f"## CRD changes: {self.verdict}\n\n{self.summary()}", list(self._markdown_items()))
        if output is not Output.JSON:
            return render(self._report(self._entry_findings(output)), output, self.fail_on.severity)
        result: JsonObject = {"verdict": self.verdict, "changes": [entry.as_json() for entry in group(self.changes)]}
        if self.objects:
            result["objects"] = {
                "checked": self.objects.checked,
                "skipped": self.objects.skipped,
                "affected": [affected.as_json() for affected in self.objects.affected],
            }
        result["findings"] = list(map(finding_json, self.as_report().ordered()))
        return escaping.json(result, whole=WHOLE_IN_JSON, indented=True)

    def as_report(self) -> Report:
        """Return the findings that a baseline records: for each place of an incompatible change, in the same order.

        The findings for the affected objects and for the unchecked input follow.
        """
        return self._report(
            [
                findings.change_finding(change, self.documents[change.crd], fail_on_unchecked=self.fail_on.unchecked)
                for change in self._incompatible
            ]
        )

    @property
    def _incompatible(self) -> list[CRDChange]:
        """The changes that are breaking or need review."""
        return [change for change in self.changes if change.verdict is not Verdict.COMPATIBLE]

    def _entry_findings(self, output: Output) -> list[Finding]:
        """Return a finding for each entry that is not compatible, for the formats github, sarif and junit."""
        entries = group(self._incompatible)
        if output is Output.JUNIT:  # Each CRD is a test case, so an entry that spans CRDs is split by CRD.
            by_crd = ([change for change in self._incompatible if change.crd == name] for name in self.documents)
            entries = [entry for changes in by_crd for entry in group(changes)]
        return [
            findings.entry_finding(entry, self.documents, fail_on_unchecked=self.fail_on.unchecked) for entry in entries
        ]

    def _report(self, located: list[Finding]) -> Report:
        """Return the shared kind of report, with ``located`` as the findings about the changes."""
        checked = [findings.crd_subject(name, document) for name, document in self.documents.items()]
        return Report([*located, *map(findings.object_finding, self._affected), *self.unchecked], checked)

    def _groups(self) -> Iterator[tuple[str, Iterator[ReportEntry]]]:
        """Group the entries by CRD and versions, with the worst first."""
        entries = sorted(group(self.changes), key=lambda entry: (_heading(entry), _LABELS.index(entry.first.label)))
        return groupby(entries, _heading)

    def summary(self) -> str:
        """Return a line with the numbers of CRDs, entries and affected objects."""
        counts = Counter(entry.first.label for entry in group(self.changes))
        labels = [label for label in _LABELS if label != "undecided" or counts[label]]
        totals = ", ".join(f"{counts[label]} {label}" for label in labels) if counts else "no changes"
        summary = f"{counted(len(self.documents) - self.hidden, 'CRD')} compared: {totals}"
        if self.ignored:
            summary += f" ({self.ignored} ignored)"
        if objects := self.objects:
            summary += f"; {len(objects.affected)} of {objects.checked} objects affected"
            if objects.skipped:
                summary += f", {objects.skipped} of other kinds or versions skipped"
        if self.unchecked:
            summary += f"; {len(self.unchecked)} not checked"
        return summary

    def _text(self) -> Iterator[str]:
        for heading, entries in self._groups():
            yield heading
            for entry in entries:
                yield f"  {entry.first.label:<10}  {_headline(entry)}"
                yield from (f"{'':<16}at {place}" for place in _listed_places(entry))
                if entry.first.proof:
                    yield from textwrap.indent(_example(entry.first.proof), " " * 16).split("\n")
        for obj in self._affected:
            headline, *details = _describe_object(obj)
            yield from (headline, *(f"  {detail}" for detail in details))
        yield from map(_describe_unchecked, self.unchecked)
        yield self.summary()

    def _markdown_items(self) -> Iterator[MarkdownItem]:
        for heading, entries in self._groups():
            title = heading if heading == _SEVERAL_CRDS else escaping.markdown(heading)
            for entry in entries:
                lines = [f"- **{entry.first.label}** {escaping.markdown(_headline(entry))}"]
                if places := _listed_places(entry):
                    lines.append(_details("Places", escaping.markdown("\n".join(places), language="text")))
                if entry.first.proof:
                    lines.append(_details("Example", escaping.markdown(_example(entry.first.proof), language="yaml")))
                yield MarkdownItem("\n".join(lines), _LABELS.index(entry.first.label), title)
        for obj in self._affected:
            headline, *details = map(escaping.markdown, _describe_object(obj))
            yield MarkdownItem("\n  - ".join([f"- {headline}", *details]), 0, "Existing objects")
        for finding in self.unchecked:
            yield MarkdownItem(f"- {escaping.markdown(_describe_unchecked(finding))}", 0, "Not checked")


def _heading(entry: ReportEntry) -> str:
    """Return the CRD and the versions that contain all places of an entry."""
    places = entry.places
    if any(place.crd != places[0].crd for place in places):
        return _SEVERAL_CRDS
    versions = dict.fromkeys(version for place in places for version in place.versions)
    return places[0]._replace(versions=tuple(versions)).heading


def _headline(entry: ReportEntry) -> str:
    """Return an entry's field and message. The root of an object, or a CRD as a whole, has no field."""
    places = entry.places
    message = entry.first.message + entry.note
    field = _common_path(places)
    if len(places) > 1:
        field = f"{field} ({len(places)} places)" if field else f"{len(places)} places"
    return f"{field}: {message}" if field else message


def _common_path(places: Sequence[Place]) -> str:
    """Return the path that all places have, or else a pattern for the end that their paths share, or "".

    For example, ``spec.client.tls.name`` and ``spec.server.tls.name`` give ``*.tls.name``.
    """
    if all(place.path == places[0].path for place in places):
        return field_text(places[0].path)
    columns = zip(*(reversed(place.path) for place in places), strict=False)
    shared = [steps[0] for steps in takewhile(lambda steps: len(set(steps)) == 1, columns)]
    ending = list(dropwhile(lambda step: step is ANY_ITEM, reversed(shared)))
    return format_path((ROOT / ANY_KEY).join(ending)) if ending else ""


def _listed_places(entry: ReportEntry) -> list[str]:
    """Return the lines that list an entry's places, or none for a single place.

    The CRD and the versions are left out if the heading above the entry already gives them for every place.
    """
    places = entry.places
    heading = _heading(entry)
    if len(places) == 1:
        return []
    if all(place.heading == heading and place.path for place in places):
        return [format_path(place.path) for place in places]
    return list(map(str, places))


def _details(summary: str, content: str) -> str:
    """Return a collapsed section for a Markdown list item."""
    return textwrap.indent(f"<details><summary>{summary}</summary>\n\n{content}\n\n</details>", "  ")


def _example(proof: Proof) -> str:
    """Format the example object for a breaking change as YAML, with a comment that says how it now fails.

    The object before an update is shown too, unless it is only the example without a status, which had to be created
    before the status could be written.
    """
    lines = [f"# Accepted {proof.contrast} {textwrap.shorten(proof.outcome, 400)}"]
    if proof.subresource:
        lines.append(f"# Written through the {proof.subresource} subresource.")
    lines.append(_yaml(proof.example))
    if proof.old_object and not (proof.subresource and "status" not in proof.old_object):
        lines += ("---", "# The object before the update:", _yaml(proof.old_object))
    return "\n".join(lines)


def _yaml(obj: JsonObject) -> str:
    document = yaml.encode(obj).decode().rstrip("\n")
    if len(document) > _MAX_EXAMPLE_LENGTH:
        return f"{document[: _MAX_EXAMPLE_LENGTH // 3]}...\n# Shortened; -o json has the whole object."
    return document


def _describe_unchecked(finding: Finding) -> str:
    return ": ".join(filter(None, (finding.file, finding.subject.name, finding.text)))


def _describe_object(obj: AffectedObject) -> list[str]:
    """Return a headline for an affected object, followed by a line for each cause."""
    effect, *details = obj.describe()
    return [f"{obj.file}:{obj.line}: {obj.kind} {obj.name} {effect}", *details]
