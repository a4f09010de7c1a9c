"""The result of ``crdkit diff`` as text, Markdown or JSON."""

from __future__ import annotations

import json
import textwrap
from collections import Counter
from collections.abc import Iterator
from dataclasses import asdict, dataclass, replace
from itertools import groupby
from typing import Final

from crdkit.apimachinery.gocompat import yaml
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.checkers.diff.changes import Change, Proof, Verdict
from crdkit.checkers.diff.objects import AffectedObject, ObjectReport
from crdkit.checkers.report.findings import Report
from crdkit.checkers.report.formats import Output, counted, escape_markdown, finding_json, printable, render

_MAX_EXAMPLE_LENGTH: Final = 1500


@dataclass(frozen=True)
class DiffReport:
    """The result of ``crdkit diff``: the changes found, and the number of CRDs compared.

    If the user supplied existing custom resources, ``objects`` says how the changes affect them.
    """

    crd_count: int
    changes: list[Change]
    objects: ObjectReport | None = None
    ignored: int = 0
    """The number of changes that filters or a baseline left out."""

    @property
    def verdict(self) -> Verdict:
        """The overall verdict: that of the worst change, or breaking if any existing object is affected."""
        return Verdict.BREAKING if self._affected else Verdict.worst(change.verdict for change in self.changes)

    @property
    def _affected(self) -> list[AffectedObject]:
        return self.objects.affected if self.objects else []

    def render(self, output: Output, findings: Report) -> str:
        """Return the report in any format. ``findings`` has the same changes, for the formats that need locations."""
        if output is Output.TEXT:
            return "\n".join(map(printable, "\n".join(self._text()).split("\n")))
        if output is Output.MARKDOWN:
            return "\n".join(self._markdown())
        if output is not Output.JSON:
            return render(findings, output)
        result: JsonObject = {"verdict": self.verdict, "changes": [change.as_json() for change in self.changes]}
        if self.objects:
            result["objects"] = asdict(self.objects)
        return json.dumps(result | {"findings": [finding_json(it) for it in findings.ordered()]}, indent=2)

    def _groups(self) -> Iterator[tuple[str, Iterator[Change]]]:
        """Group the changes by CRD and versions, with the worst first. A change to several versions appears once."""
        same: dict[tuple[str, ...], list[Change]] = {}
        for change in self.changes:
            same.setdefault((change.crd, change.path, change.label, change.message), []).append(change)
        merged = [
            replace(group[0], version=", ".join(dict.fromkeys(it.version or "" for it in group)))
            for group in same.values()
        ]
        merged.sort(key=lambda change: (_heading(change), list(Verdict).index(change.verdict), change.undecided))
        return groupby(merged, _heading)

    def summary(self) -> str:
        """Return a line with the numbers of CRDs, changes and affected objects."""
        counts = Counter(change.label for change in self.changes)
        labels = [it for it in ("breaking", "review", "undecided", "compatible") if it != "undecided" or counts[it]]
        totals = ", ".join(f"{counts[label]} {label}" for label in labels) if counts else "no changes"
        summary = f"{counted(self.crd_count, 'CRD')} compared: {totals}"
        if self.ignored:
            summary += f" ({self.ignored} ignored)"
        if objects := self.objects:
            summary += f"; {len(objects.affected)} of {objects.checked} objects affected"
            if objects.skipped:
                summary += f", {objects.skipped} of other kinds or versions skipped"
        return summary

    def _text(self) -> Iterator[str]:
        for heading, changes in self._groups():
            yield heading
            for change in changes:
                yield f"  {change.label:<10}  {change.path}: {change.message}"
                if change.proof:
                    yield textwrap.indent(_example(change.proof), " " * 16)
        for obj in self._affected:
            headline, *details = _describe_object(obj)
            yield from (headline, *(f"  {detail}" for detail in details))
        yield self.summary()

    def _markdown(self) -> Iterator[str]:
        yield f"## CRD changes: {self.verdict}\n\n{self.summary()}"
        for heading, changes in self._groups():
            yield f"\n### {heading}\n"
            for change in changes:
                yield f"- **{change.label}** {escape_markdown(change.path)}: {escape_markdown(change.message)}"
                if change.proof:
                    block = (
                        f"<details><summary>Example</summary>\n\n```yaml\n{_example(change.proof)}\n```\n\n</details>"
                    )
                    yield textwrap.indent(block, "  ")
        if self._affected:
            yield "\n### Existing objects\n"
        for obj in self._affected:
            headline, *details = map(escape_markdown, _describe_object(obj))
            yield from (f"- {headline}", *(f"  - {detail}" for detail in details))


def _heading(change: Change) -> str:
    return f"{change.crd} {change.version}" if change.version else change.crd


def _example(proof: Proof) -> str:
    """Format the example object for a breaking change as YAML, with a comment that says how it now fails."""
    lines = [f"# Accepted before, now {textwrap.shorten(proof.outcome, 400)}"]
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


def _describe_object(obj: AffectedObject) -> list[str]:
    effect, *details = obj.describe()
    return [f"{obj.source}: {obj.kind} {obj.name} {effect}", *details]
