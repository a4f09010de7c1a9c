"""The result of ``crdkit diff`` as text, Markdown or JSON."""

from __future__ import annotations

import html
import json
import re
import textwrap
from collections import Counter
from collections.abc import Iterator
from dataclasses import asdict, dataclass
from itertools import groupby
from typing import Final

from crdkit.gocompat import yaml
from crdkit.meta.types import JsonObject
from crdkit.offline.diff.changes import Change, Proof, Verdict
from crdkit.offline.diff.objects import AffectedObject, ObjectReport
from crdkit.offline.report.formats import counted

_MAX_EXAMPLE_LENGTH: Final = 1500
_MARKDOWN_SYNTAX: Final = re.compile(r"[\\`*_\[\]|~$]")


@dataclass(frozen=True)
class DiffReport:
    """The result of ``crdkit diff``: the changes found, and the number of CRDs compared.

    If the user supplied existing custom resources, ``objects`` says how the changes affect them.
    """

    crd_count: int
    changes: list[Change]
    objects: ObjectReport | None = None

    @property
    def verdict(self) -> Verdict:
        """The overall verdict: that of the worst change, or breaking if any existing object is affected."""
        return Verdict.BREAKING if self._affected else Verdict.worst(change.verdict for change in self.changes)

    @property
    def _affected(self) -> list[AffectedObject]:
        return self.objects.affected if self.objects else []

    def render(self, output: str) -> str:
        """Return the report in the format ``text``, ``markdown`` or ``json``."""
        if output != "json":
            return "\n".join(self._markdown() if output == "markdown" else self._text())
        result: JsonObject = {"verdict": self.verdict, "changes": [change.as_json() for change in self.changes]}
        if self.objects:
            result["objects"] = asdict(self.objects)
        return json.dumps(result, indent=2)

    def _groups(self) -> Iterator[tuple[str, Iterator[Change]]]:
        """Group the changes by CRD and version, with the worst first in each group."""
        ordered = sorted(self.changes, key=lambda change: (_heading(change), list(Verdict).index(change.verdict)))
        return groupby(ordered, _heading)

    def _summary(self) -> str:
        counts = Counter(change.verdict for change in self.changes)
        totals = ", ".join(f"{counts[verdict]} {verdict}" for verdict in Verdict) if counts else "no changes"
        summary = f"{counted(self.crd_count, 'CRD')} compared: {totals}"
        if objects := self.objects:
            summary += f"; {len(objects.affected)} of {objects.checked} objects affected"
            if objects.skipped:
                summary += f", {objects.skipped} of other kinds or versions skipped"
        return summary

    def _text(self) -> Iterator[str]:
        for heading, changes in self._groups():
            yield heading
            for change in changes:
                yield f"  {change.verdict:<10}  {change.path}: {change.message}"
                if change.proof:
                    yield textwrap.indent(_example(change.proof), " " * 16)
        for obj in self._affected:
            headline, *details = _describe_object(obj)
            yield from (headline, *(f"  {detail}" for detail in details))
        yield self._summary()

    def _markdown(self) -> Iterator[str]:
        yield f"## CRD changes: {self.verdict}\n\n{self._summary()}"
        for heading, changes in self._groups():
            yield f"\n### {heading}\n"
            for change in changes:
                yield f"- **{change.verdict}** {_escape(change.path)}: {_escape(change.message)}"
                if change.proof:
                    block = (
                        f"<details><summary>Example</summary>\n\n```yaml\n{_example(change.proof)}\n```\n\n</details>"
                    )
                    yield textwrap.indent(block, "  ")
        if self._affected:
            yield "\n### Existing objects\n"
        for obj in self._affected:
            headline, *details = map(_escape, _describe_object(obj))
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


def _describe_object(obj: AffectedObject) -> Iterator[str]:
    effect = "loses fields" if obj.pruned else "can no longer be changed with server-side apply"
    if obj.errors:
        updates = "ratcheting allows updates that leave these values alone" if obj.updatable else "updates are rejected"
        effect = f"becomes invalid; {updates}"
    yield f"{obj.source}: {obj.kind} {obj.name} {effect}"
    yield from obj.errors
    yield from (f"{path}: pruned" for path in obj.pruned)
    for version in obj.stale_versions:
        yield f"metadata.managedFields: names the removed version {version}; run crdkit migrate first"


def _escape(line: str) -> str:
    return _MARKDOWN_SYNTAX.sub(r"\\\g<0>", html.escape(line.replace("\n", " "), quote=False))
