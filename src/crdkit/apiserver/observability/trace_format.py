"""Converts the entries of a trace to the lines of a trace file."""

import re
from typing import Final

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.values import items_at, mapping_at
from crdkit.apiserver.managedfields.manager_names import manager_name
from crdkit.apiserver.storage.types import Revision
from crdkit.apiserver.trace import lines
from crdkit.apiserver.trace.entries import AnyEntry, ChangeEntry, Delivery, Note, RequestEntry, Wait, subject_of
from crdkit.apiserver.trace.lines import NO_OBJECT, ObjectJson

_MAX_WARNINGS: Final = 20
_EMPTY_PATCH: Final = re.compile(rb'\[\]|\{(?:"metadata":\{"resourceVersion":"\d+"\})?\}')
"""Matches a patch that has at most a precondition."""


class LineBuilder:
    """Converts the entries of one section in order. It may run in any thread."""

    def __init__(self) -> None:
        self._revisions: dict[str, Revision] = {}
        """The last revision of each object that the earlier lines have."""

    def line(self, entry: AnyEntry) -> lines.Line:
        """Return the line for an entry, with all of its text."""
        line: lines.Line
        if isinstance(entry, RequestEntry):
            line = _request_line(entry)
        elif isinstance(entry, ChangeEntry):
            event = entry.event
            line = change_line(entry)
            if event.previous and event.previous.revision == self._revisions.pop(event.key, None):
                line.previous_json = NO_OBJECT
            if event.value:
                self._revisions[event.key] = event.revision
        elif isinstance(entry, Note):
            subject = entry.subject._asdict() if entry.subject else {}
            line = lines.Note(category=entry.category, message=entry.message, details=tuple(entry.details), **subject)
        elif isinstance(entry, Delivery):
            line = _delivery_line(entry)
        else:
            line = _wait_line(entry)
        line.time = entry.time  # A wait can begin within a millisecond of a write, and rounding is slow.
        return line


def change_line(change: ChangeEntry) -> lines.ChangeLine:
    """Return the line for a change, with the object before and after it."""
    event = change.event
    previous = event.previous
    operation = "create" if previous is None else "update"
    subject = change.subject or subject_of(json.decode(event.value or (previous.value if previous else b"")))
    return lines.ChangeLine(
        time=change.time,
        operation=operation if event.value else "delete",
        key=event.key,
        revision=event.revision,
        reason=change.reason,
        previous_json=ObjectJson(previous.value) if previous else NO_OBJECT,
        object_json=ObjectJson(event.value) if event.value else NO_OBJECT,
        **subject._asdict(),
        **(change.writer._asdict() if change.writer else {}),
    )


def _delivery_line(delivery: Delivery) -> lines.Delivery:
    watcher = delivery.watcher
    return lines.Delivery(
        user=watcher.user,
        client=manager_name("", watcher.agent),
        revisions=tuple(delivery.revisions),
        ended=delivery.has_ended,
        seconds=round(delivery.seconds, 3) or 0,
        **watcher.subject._asdict(),
    )


def _wait_line(wait: Wait) -> lines.Wait:
    seconds = round(wait.time - wait.start, 6) or 0
    subject = wait.subject._asdict()
    return lines.Wait(verb=wait.verb, message=wait.message, seconds=seconds, failed=wait.has_failed, **subject)


def _request_line(request: RequestEntry) -> lines.Request:
    info = request.info
    effects = request.effects
    line = lines.Request(
        origin=request.origin,
        user=request.user,
        impersonator=request.impersonator,
        client=manager_name("", request.agent),
        manager=effects.writer.manager if effects.writer else "",
        verb=info.verb,
        group=info.group,
        version=info.version,
        resource=info.resource,
        subresource=info.subresource,
        namespace="" if (info.group, info.resource) == ("", "namespaces") else info.namespace,
        name=request.name,
        generate_name=effects.generate_name,
        path=info.path if effects.is_unserved or not info.is_resource else "",
        label_selector=request.label_selector,
        field_selector=request.field_selector,
        unserved=effects.is_unserved,
        code=request.code,
        seconds=round(request.seconds, 4) or 0,
        revisions=tuple(effects.revisions),
        dry_run=effects.is_dry_run,
        empty_patch=info.verb == "patch" and bool(_EMPTY_PATCH.fullmatch(request.body)),
        fault=request.fault,
        dropped=effects.dropped,
        dropped_in_storage=effects.dropped_in_storage,
        dropped_by_gates=effects.dropped_by_gates,
        ignored=effects.ignored,
    )
    if request.status or request.warnings or effects.webhook_failures:
        _add_messages(line, request)
    return line


def _add_messages(line: lines.Request, request: RequestEntry) -> None:
    """Set the fields of a request's line that say what was wrong with it."""
    status = request.status or {}
    details = {name: mapping_at(status, "details").get(name) for name in ("kind", "name")}
    line.reason = status.get("reason", "")
    line.message = request.message
    line.causes = tuple(sorted({cause.get("reason", "") for cause in items_at(status, "details", "causes")} - {""}))
    line.not_found = line.reason == "NotFound" and details == {"kind": line.resource, "name": request.info.name}
    line.lost_against = request.effects.lost_against
    line.attempted = tuple(request.effects.attempted)
    if request.denial:
        line.denied_verb, line.denial_reason = request.denial
    line.warnings = tuple(request.warnings[:_MAX_WARNINGS])
    failures = request.effects.webhook_failures
    line.failed_webhooks = tuple(failure.message for failure in failures if not failure.is_ignored)
    line.ignored_webhooks = tuple(failure.message for failure in failures if failure.is_ignored)
