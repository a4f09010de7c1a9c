"""Describes the changes of objects for the web console, from a trace file or from the trace of a running server."""

from typing import Final

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.offload import run_in_thread
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apiserver.observability.trace_format import change_line
from crdkit.apiserver.registry.info import ResourceInfo
from crdkit.apiserver.registry.request import Query
from crdkit.apiserver.trace.lines import ChangeLine, Line
from crdkit.apiserver.trace.trace import Trace
from crdkit.console.paging import page_of
from crdkit.testing.traces.facts import action_of, writer_of

PAGE_SIZE: Final = 10


def client_of(line: Line) -> str:
    """Return who is behind a line of a trace, such as ``kubectl (alice)``."""
    is_unclaimed = isinstance(line, ChangeLine) and not line.resource
    return "an unknown writer" if is_unclaimed else writer_of(line)


def describe_change(change: ChangeLine) -> JsonObject:
    """Return a change with its writer, and the object before and after it. The browser computes the difference."""
    return {
        "revision": change.revision,
        "time": change.time,
        "repeats": change.repeats,
        "client": client_of(change),
        "action": action_of(change),
        "reason": change.reason,
        "before": change.previous or None,
        "after": change.object or None,
    }


async def live_changes(trace: Trace, info: ResourceInfo, namespace: str, query: Query) -> bytes:
    """Return a page of the changes of a resource as JSON, newest first. The query can have the ``name`` of one object.

    The caller must have authorized the user for the resource in ``namespace``, or in all if that is empty.
    """
    changes = trace.changes(info.key(namespace, "") if namespace else info.prefix)

    def encode() -> bytes:
        name = query.first("name")
        key = info.key(namespace, name) if name else None
        selected = [change for change in reversed(changes) if key in (None, change.event.key)]
        return json.encode(page_of(selected, query, PAGE_SIZE, lambda change: describe_change(change_line(change))))

    return await run_in_thread(encode)
