"""The access log: one line of ``key=value`` pairs per request, on standard error."""

import io
import sys
from datetime import UTC, datetime

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.status import GroupResource
from crdkit.apiserver.observability.log_writer import LogWriter
from crdkit.apiserver.trace.entries import AnyEntry, RequestEntry
from crdkit.system import streams


class AccessLog(LogWriter):
    """Logs the user, target, status code and latency of each request, and of each write of a controller."""

    def __init__(self) -> None:
        super().__init__(_write_stderr)

    def add(self, entry: AnyEntry) -> None:
        """Write the line for an entry of the trace if it is a request, without waiting for the output."""
        if not isinstance(entry, RequestEntry):
            return
        info = entry.info
        resource = f"{GroupResource(info.group, info.resource)}/{info.subresource}".rstrip("/")
        fields = {
            "user": entry.user,
            "agent": entry.agent,
            "verb": info.verb,
            "resource": resource if info.is_resource else info.path,
            "object": f"{info.namespace}/{entry.name}".strip("/"),
            "version": info.version,
            "code": str(entry.code),
            "ms": f"{entry.seconds * 1000:.1f}",
            "audit-id": entry.audit_id,
        }
        optional = {
            "impersonator": entry.impersonator,
            "dropped": ",".join(
                entry.effects.dropped + entry.effects.dropped_in_storage + entry.effects.dropped_by_gates
            ),
            "ignored": ",".join(entry.effects.ignored),
            "warnings": str(len(entry.warnings) or ""),
        }
        fields |= {name: value for name, value in optional.items() if value}
        timestamp = datetime.fromtimestamp(entry.time, UTC).isoformat(timespec="milliseconds").replace("+00:00", "Z")
        pairs = " ".join(f"{name}={_quote(value)}" for name, value in fields.items())
        self.put(f"{timestamp} {pairs}\n".encode())


def _write_stderr(data: bytes) -> None:
    try:
        descriptor = sys.stderr.fileno() if sys.stderr else 2
    except io.UnsupportedOperation:  # A test captures it in memory.
        sys.stderr.write(data.decode())
    else:
        streams.write_lines(descriptor, data)


def _quote(value: str) -> str:
    """Quote a value if necessary, so that clients cannot forge fields or lines."""
    if value and value.isprintable() and set(' "=\\').isdisjoint(value):
        return value
    return json.encode(value).decode()
