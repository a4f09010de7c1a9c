"""Reads an audit log to find out which clients still use each version of a CRD."""

from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import NamedTuple

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.gocompat.json import JsonError
from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apiserver.observability.log_writer import rotated_path
from crdkit.system import lookup


@record(frozen=False)
class VersionUsage:
    """How often, and when last, one client (a user and user agent) requested one API version of a CRD."""

    version: str
    user: str
    agent: str
    requests: int = 0
    last: str = ""
    """The RFC 3339 timestamp of the latest request."""


class UsageReport(NamedTuple):
    """The clients of each version of a CRD according to an audit log.

    ``events`` counts all audit events in the log, and ``invalid_lines`` the lines that were not audit events.
    """

    usage: list[VersionUsage]
    events: int
    invalid_lines: int


def read_audit_log(log: Path) -> Iterator[bytes]:
    """Yield the lines of a log, starting with its rotated file if there is one. Raises `OSError`."""
    for path in (rotated_path(log), log):
        if path == log or lookup.may_exist(path):
            with path.open("rb") as file:
                yield from file


def summarize_usage(lines: Iterable[bytes], group: str, plural: str) -> UsageReport:
    """Count the requests for a resource in the lines of an audit log, by API version, user and user agent.

    The result is sorted by version, then by descending count.
    """
    clients: dict[tuple[str, str, str], VersionUsage] = {}
    events = invalid_lines = 0
    open_watches: set[str] = set()
    for line in filter(bytes.strip, lines):
        if (event := _parse_event(line)) is None:
            invalid_lines += 1
            continue
        events += 1
        object_ref = event.get("objectRef") or {}
        if object_ref.get("apiGroup") != group or object_ref.get("resource") != plural:
            continue
        stage, audit_id = event.get("stage"), str(event.get("auditID"))
        if stage == "ResponseStarted":
            open_watches.add(audit_id)
        elif stage == "RequestReceived" or audit_id in open_watches:  # Each request counts once.
            open_watches.discard(audit_id)
            continue
        user = event.get("impersonatedUser") or event.get("user") or {}
        key = (str(object_ref.get("apiVersion", "")), str(user.get("username", "")), str(event.get("userAgent", "")))
        usage = clients.setdefault(key, VersionUsage(*key))
        usage.requests += 1
        usage.last = max(usage.last, str(event.get("stageTimestamp", "")))
    ordered = sorted(clients.values(), key=lambda usage: (usage.version, -usage.requests, usage.user, usage.agent))
    return UsageReport(ordered, events, invalid_lines)


def _parse_event(line: bytes) -> JsonObject | None:
    try:
        event = json.decode(line)
    except JsonError:
        return None
    if (
        isinstance(event, dict)
        and event.get("kind") == "Event"
        and str(event.get("apiVersion")).startswith("audit.k8s.io/")
        and all(isinstance(event.get(key) or {}, dict) for key in ("objectRef", "user", "impersonatedUser"))
    ):
        return event
    return None
