"""Describes a line of a trace as a row of the timeline or of an object's history."""

import re
from collections.abc import Iterable, Iterator, Sequence
from itertools import chain, groupby
from typing import Final, NamedTuple

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.grouping import grouped
from crdkit.apimachinery.meta.paths import format_path
from crdkit.apimachinery.meta.shortening import shortened
from crdkit.apimachinery.meta.types import ABSENT, JsonObject
from crdkit.apiserver.trace.differences import differences
from crdkit.apiserver.trace.entries import Category
from crdkit.apiserver.trace.lines import ChangeLine, Line, Note, Request, Wait
from crdkit.console.changes import client_of
from crdkit.console.viewer.logs import LogEntry
from crdkit.console.viewer.objects import ObjectIndex, resource_of
from crdkit.testing.traces.facts import action_of
from crdkit.testing.traces.fields import Field, attempted_fields, changed_fields, describe_fields
from crdkit.testing.traces.index import WRITE_VERBS, changes_nothing
from crdkit.testing.traces.reading import Section

MAX_TEXT_LENGTH: Final = 10_000
_FIELDS_LENGTH: Final = 300
_MAX_REMARKS: Final = 50
_FINALIZERS: Final = ("metadata.finalizers", "spec.finalizers")


_ROW_TYPES: Final = {Request: "request", ChangeLine: "change", Note: "note", Wait: "wait", LogEntry: "log"}


class Row(NamedTuple):
    """A line with the changes that it stands for."""

    line: Line
    changes: Sequence[ChangeLine] = ()
    repeats: int = 0
    """The number of equal requests right after this one."""
    until: float | None = None
    """When the last of those ended."""


class Remark(NamedTuple):
    """A detail of a row. ``tone`` selects its color."""

    label: str
    text: str
    tone: str = "neutral"


def start_of(line: Line) -> float:
    """Return the time of a row, which is the one that a summary gives too. A wait stands at its start."""
    return line.time - line.seconds if isinstance(line, Wait) else line.time


def is_rejected(line: Line) -> bool:
    """Return whether a line is a request that got an error."""
    return isinstance(line, Request) and line.code >= 400


class RowFormatter:
    """Puts the rows of one section into words."""

    def __init__(self, section: Section, objects: ObjectIndex) -> None:
        self._objects = objects
        self._changes = {change.revision: change for change in section.of_type(ChangeLine)}
        self._requests = {revision: request for request in section.of_type(Request) for revision in request.revisions}

    def request_row(self, request: Request) -> Row:
        """Return the row of a request, with those of its changes that the section has."""
        return Row(request, [self._changes[number] for number in request.revisions if number in self._changes])

    def describe(self, row: Row, words: Sequence[str] = ()) -> JsonObject:
        """Return a row as the browser shows it, with the fields of its objects that have one of some search words."""
        line = row.line
        obj = self._objects.object_of(line)
        remarks = self._all_remarks(row, _updated_fields(row.changes[:1]))
        text = self._text(row, remarks)
        hidden_words = [word for word in words if word not in text]
        if hidden_words and (found := describe_fields(_matching_fields(row.changes, hidden_words), _FIELDS_LENGTH)):
            remarks.append(Remark("Found in the object", found, "note"))
        return self._columns(line) | {
            "time": start_of(line),
            "repeats": line.repeats + row.repeats,
            "until": row.until,
            "object": obj.id if obj else None,
            "remarks": _described(remarks),
        }

    def _columns(self, line: Line) -> JsonObject:
        return {
            "type": "error" if isinstance(line, LogEntry) and line.error else _ROW_TYPES[type(line)],
            "code": line.code if isinstance(line, Request) else None,
            "action": line.operation if isinstance(line, ChangeLine) else action_of(line),
            "target": shortened(self._target(line), MAX_TEXT_LENGTH),
            "client": client_of(line) if isinstance(line, Request | ChangeLine) else "",
            "output": shortened(line.message, MAX_TEXT_LENGTH) if isinstance(line, LogEntry) else "",
        }

    def search_text(self, row: Row) -> str:
        """Return in lower case all that a row shows, and the changed fields that it abbreviates or only counts."""
        fields = [_updated_fields([change]) for change in row.changes]
        text = self._text(row, self._all_remarks(row, fields[0] if fields else []))
        return " ".join([text, *map(_field_text, chain.from_iterable(fields))])

    def _text(self, row: Row, remarks: Sequence[Remark]) -> str:
        columns = self._columns(row.line)
        if columns["code"]:  # It is shown in place of the type.
            del columns["type"]
        texts = [str(value) for value in columns.values() if value]
        texts += [f"{obj.id} {obj.title}" for obj in self._objects.objects_of([row.line, *row.changes])]
        texts += [f"{remark.label}: {remark.text}" for remark in remarks]
        if isinstance(row.line, LogEntry):  # The column may be shortened.
            texts.append(row.line.message)
        return " ".join(texts).lower()

    def _all_remarks(self, row: Row, updated: Sequence[Field]) -> list[Remark]:
        remarks = [*_remarks(row), *self._conflict(row.line), *self._other_changes(row)]
        return [*remarks, Remark("Changed", describe_fields(updated, _FIELDS_LENGTH))] if updated else remarks

    def _other_changes(self, row: Row) -> Iterator[Remark]:
        """Yield the changes that a request's verb and name do not tell, such as those of a deletecollection."""
        named = self._objects.object_of(row.line)
        if any(map(_is_finalization, row.changes)):
            yield Remark("Deleted", "this write removed the last finalizer")
        for operation, changes in grouped(row.changes, lambda change: change.operation).items():
            if titles := [obj.title for obj in self._objects.objects_of(changes) if obj is not named]:
                yield Remark(f"{operation.capitalize()}d", ", ".join(titles))

    def remarks_about(self, change: ChangeLine) -> list[JsonObject]:
        """Return what the request behind a change says beyond that change, such as the fields that were dropped."""
        request = self._requests.get(change.revision)
        return _described(list(_request_remarks(request))) if request else []

    def _target(self, line: Line) -> str:
        if obj := self._objects.object_of(line):
            return obj.title
        if isinstance(line, LogEntry):
            return line.source
        if isinstance(line, Request) and not line.resource:
            return line.path
        return f"{resource_of(line)} in {line.namespace}" if line.namespace else resource_of(line)

    def _conflict(self, line: Line) -> Iterator[Remark]:
        if isinstance(line, Request) and (winner := self._changes.get(line.lost_against)):
            writer = f"{action_of(winner)} by {client_of(winner)}, {line.time - winner.time:.3f} s earlier"
            fields = describe_fields(_updated_fields([winner]), _FIELDS_LENGTH)
            yield Remark("Lost against", f"{writer}\n{fields}".rstrip(), "warning")


def collapsed(rows: Iterable[Row]) -> list[Row]:
    """Return one row for each run of equal requests without changes, as a client that polls or retries sends them."""
    result = []
    for _, run in groupby(rows, _identity):
        first, *others = run
        if others:
            first = first._replace(repeats=sum(row.line.count for row in others), until=others[-1].line.time)
        result.append(first)
    return result


def _identity(row: Row) -> object:
    line = row.line
    if not isinstance(line, Request) or line.revisions:
        return line
    target = (line.object_id, line.path, action_of(line))
    return target, client_of(line), line.origin, line.code, line.lost_against, _remarks(row)


def _remarks(row: Row) -> list[Remark]:
    line = row.line
    remarks: list[Remark] = []
    if isinstance(line, Request):
        remarks += _request_remarks(line)
    elif isinstance(line, Note):
        remarks.append(Remark(re.sub("(?=[A-Z])", " ", line.category).capitalize(), line.message, "note"))
        label = "Owner UIDs" if line.category == Category.NO_OWNER else "Details"
        remarks.append(Remark(label, "\n".join(line.details)))
    elif isinstance(line, Wait):
        outcome, tone = ("Failed after", "error") if line.failed else ("Ended after", "neutral")
        remarks += [Remark("Waited", line.message), Remark(outcome, f"{line.seconds:.1f} s", tone)]
        remarks.append(Remark("Found", line.finding, "error"))
    elif isinstance(line, LogEntry) and line.omitted:
        remarks.append(Remark("Earlier lines that the trace lacks", f"{line.omitted:,}"))
    remarks += [Remark("Because", reason) for reason in dict.fromkeys(change.reason for change in row.changes)]
    return [remark for remark in remarks if remark.text]


def _request_remarks(request: Request) -> Iterator[Remark]:
    if request.label_selector:
        yield Remark("Label selector", request.label_selector)
    if request.field_selector:
        yield Remark("Field selector", request.field_selector)
    if request.message:
        yield Remark(request.reason or "Error", request.message, "error")
    if request.attempted:
        yield Remark("Would have changed", describe_fields(attempted_fields(request), _FIELDS_LENGTH))
    if request.dry_run:
        yield Remark("Dry run", "nothing was stored")
    if changes_nothing(request) and request.verb == "deletecollection":
        yield Remark("No change", "no object was deleted")
    elif changes_nothing(request):
        yield Remark("No change", "the patch was empty" if request.empty_patch else "the object stayed the same")
    if request.fault:
        yield Remark("Injected fault", request.fault, "note")
    if request.impersonator:
        yield Remark("Impersonated by", request.impersonator)
    lost = {
        "Dropped": request.dropped,
        "Dropped in storage": request.dropped_in_storage,
        "Dropped by a feature gate": request.dropped_by_gates,
        "Ignored": request.ignored,
    }
    yield from (Remark(label, ", ".join(paths), "warning") for label, paths in lost.items() if paths)
    yield from (Remark("Warning", text, "warning") for text in request.warnings)
    yield from (Remark("Webhook failed", text, "error") for text in request.failed_webhooks)
    yield from (Remark("Webhook failed, ignored", text, "warning") for text in request.ignored_webhooks)


def _described(remarks: Sequence[Remark]) -> list[JsonObject]:
    return [remark._asdict() | {"text": shortened(remark.text, MAX_TEXT_LENGTH)} for remark in remarks[:_MAX_REMARKS]]


def _is_finalization(change: ChangeLine) -> bool:
    return change.operation == "delete" and change.verb in WRITE_VERBS and not change.verb.startswith("delete")


def _updated_fields(changes: Sequence[ChangeLine]) -> list[Field]:
    """Return the fields that some writes have changed in objects that existed."""
    fields: list[Field] = []
    for change in changes:
        if change.operation == "update":
            fields += changed_fields(change)
        elif _is_finalization(change):  # The server stores no object for such a write.
            fields += (field for field in changed_fields(change) if field.path in _FINALIZERS)
    return fields


def _field_text(field: Field) -> str:
    """Return the whole path and the values of a field in lower case. A string is there with and without escapes."""
    values = [value for value in (field.old, field.new) if value is not ABSENT]
    return " ".join([field.path, *(f"{value} {json.encode(value).decode()}" for value in values)]).lower()


def _matching_fields(changes: Sequence[ChangeLine], words: Sequence[str]) -> Iterable[Field]:
    """Return the fields of some objects that have one of some words. A changed or deleted one has its old value."""
    found: list[Field] = []
    for change in changes:
        stored = differences({}, change.object) if change.object else differences(change.previous, {})
        fields = [*(Field(format_path(path), old, new) for path, old, new in stored), *_updated_fields([change])]
        found += {field.path: field for field in fields}.values()
    return [field for field in found if any(word in _field_text(field) for word in words)]
