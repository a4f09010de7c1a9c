"""The access log: one line of ``key=value`` pairs per request, on standard error."""

from __future__ import annotations

import sys
from datetime import UTC, datetime

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.status import GroupResource
from crdkit.apiserver.endpoints.messages import HttpRequest, HttpResponse
from crdkit.apiserver.observability.log_writer import MAX_USER_AGENT_LENGTH, LogWriter


class AccessLog(LogWriter):
    """Logs the user, target, status code and latency of each request."""

    def __init__(self) -> None:
        super().__init__(_write_stderr)

    def observe(self, request: HttpRequest, response: HttpResponse, seconds: float) -> None:
        """Write the access log line for a request that took ``seconds``, without waiting for the output."""
        info, user = request.info, request.authenticated_user
        resource = f"{GroupResource(info.group, info.resource)}/{info.subresource}".rstrip("/")
        fields = {
            "user": user.name if user else "",
            "agent": request.headers.get(b"user-agent")[:MAX_USER_AGENT_LENGTH],
            "verb": info.verb or request.method,
            "resource": resource if info.is_resource else request.path,
            "object": f"{info.namespace}/{info.name}".strip("/"),
            "version": info.version,
            "code": str(response.code),
            "ms": f"{seconds * 1000:.1f}",
            "audit-id": request.audit_id,
        }
        timestamp = datetime.now(UTC).isoformat(timespec="milliseconds").replace("+00:00", "Z")
        pairs = " ".join(f"{name}={_quote(value)}" for name, value in fields.items())
        self.put(f"{timestamp} {pairs}\n".encode())


def _write_stderr(data: bytes) -> None:
    sys.stderr.buffer.write(data)
    sys.stderr.buffer.flush()


def _quote(value: str) -> str:
    """Quote a value if necessary, so that clients cannot forge fields or lines."""
    if value and value.isprintable() and set(' "=\\').isdisjoint(value):
        return value
    return json.encode(value).decode()
