"""The audit log: one ``audit.k8s.io/v1`` Event per request at the Metadata level, as lines of JSON.

See https://kubernetes.io/docs/tasks/debug/debug-cluster/audit/.
"""

from __future__ import annotations

import time
from datetime import UTC, datetime
from pathlib import Path
from urllib.parse import quote, urlencode

from crdkit.auth.user import User
from crdkit.gocompat import json
from crdkit.meta.types import JsonObject
from crdkit.server.endpoints.messages import HttpRequest, HttpResponse
from crdkit.server.observability.log_writer import MAX_USER_AGENT_LENGTH, LogWriter, RotatingFile


class AuditLog(LogWriter):
    """Writes audit events to a rotating file. Raises `OSError` if the file cannot be created."""

    def __init__(self, path: Path) -> None:
        super().__init__(RotatingFile(path).write)

    def observe(self, request: HttpRequest, response: HttpResponse, seconds: float) -> None:
        """Write the audit event for a request that took ``seconds``, without waiting for the disk."""
        self.put(json.encode(_event(request, response, seconds)) + b"\n")


def _event(request: HttpRequest, response: HttpResponse, seconds: float) -> JsonObject:
    info, user, now = request.info, request.authenticated_user, time.time()
    object_ref = _omit_empty(
        resource=info.resource,
        namespace=info.namespace,
        name=info.name,
        apiGroup=info.group,
        apiVersion=info.version,
        subresource=info.subresource,
    )
    status = {name: value for name, value in (response.status or {}).items() if name in ("status", "message", "reason")}
    return {
        "kind": "Event",
        "apiVersion": "audit.k8s.io/v1",
        "level": "Metadata",
        "auditID": request.audit_id,
        "stage": "ResponseStarted" if info.verb == "watch" and response.code == 200 else "ResponseComplete",
        "requestURI": _request_uri(request),
        "verb": info.verb or request.method.lower(),
        "user": _user_info(user) if user else {},
        **_omit_empty(
            impersonatedUser=_user_info(request.user) if user and request.user is not user else None,
            sourceIPs=[request.client_address] if request.client_address else None,
            userAgent=request.headers.get(b"user-agent")[:MAX_USER_AGENT_LENGTH],
            objectRef=object_ref,
            annotations=request.audit_annotations,
        ),
        "responseStatus": {"metadata": {}, **status, "code": response.code},
        "requestReceivedTimestamp": _timestamp(now - seconds),
        "stageTimestamp": _timestamp(now),
    }


def _request_uri(request: HttpRequest) -> str:
    path = quote(request.path, safe="/:@!$&'()*+,;=~", errors="replace")
    return f"{path}?{urlencode(request.query, doseq=True, errors='replace')}" if request.query else path


def _user_info(user: User) -> JsonObject:
    extra = {name: list(values) for name, values in user.extra.items()}
    return _omit_empty(username=user.name, uid=user.uid, groups=list(user.groups), extra=extra)


def _omit_empty(**fields: object) -> JsonObject:
    return {name: value for name, value in fields.items() if value}


def _timestamp(seconds: float) -> str:
    return f"{datetime.fromtimestamp(seconds, UTC):%Y-%m-%dT%H:%M:%S.%f}Z"
