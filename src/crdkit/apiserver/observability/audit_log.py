"""The audit log: ``audit.k8s.io/v1`` Events as lines of JSON.

See https://kubernetes.io/docs/tasks/debug/debug-cluster/audit/.
"""

import re
import time
from contextlib import suppress
from datetime import UTC, datetime
from functools import partial
from pathlib import Path
from typing import Final
from urllib.parse import quote, urlencode

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.gocompat.json import JsonError
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apiserver.auth.user import User
from crdkit.apiserver.endpoints.messages import MAX_BODY_BYTES, Handler, HttpRequest, HttpResponse
from crdkit.apiserver.endpoints.watch_stream import WatchStream
from crdkit.apiserver.observability.audit_policy import AuditConfig, AuditPolicy
from crdkit.apiserver.observability.log_writer import MAX_USER_AGENT_LENGTH, LogWriter, RotatingFile
from crdkit.system import streams

_SIGNATURE: Final = re.compile(rb'\A\{"kind":"Event","apiVersion":"audit\.k8s\.io/')
_ONE_EVENT_PER_REQUEST: Final = AuditPolicy(
    {
        "apiVersion": "audit.k8s.io/v1",
        "kind": "Policy",
        "omitStages": ["RequestReceived"],
        "rules": [{"level": "Metadata", "verbs": ["watch"], "omitStages": ["ResponseComplete"]}, {"level": "Metadata"}],
    }
)


class AuditLog(LogWriter):
    """Writes audit events to a rotating file or a stream. Raises `OSError` if that cannot be opened.

    Without a ``policy``, each request gets one event at the Metadata level.
    """

    def __init__(self, path: Path, policy: AuditPolicy | None = None) -> None:
        if streams.is_stream(path, follow_link=True):  # Images often have a link to /dev/stdout in place of a log.
            stream = streams.Stream(path)
            super().__init__(stream.write, on_end=stream.close)
        else:
            super().__init__(RotatingFile(path, _SIGNATURE).write)
        self._policy = policy or _ONE_EVENT_PER_REQUEST

    async def collect_bodies(self, handler: Handler, request: HttpRequest) -> HttpResponse:
        """Ask the handler for the bodies of a request if the policy logs them. This is a filter."""
        if self._policy.config_for(request.authenticated_user, request.info).level.startswith("Request"):
            request.audit_bodies = {}
        return await handler(request)

    def observe(self, request: HttpRequest, response: HttpResponse, seconds: float) -> None:
        """Write the audit events for a request that took ``seconds``, without waiting for the disk."""
        config = self._policy.config_for(request.authenticated_user, request.info)
        if config.level == "None":
            return
        received_at = time.time() - seconds
        received = _received_event(request, config.level, received_at)
        completed = received | _outcome(request, response, received.get("objectRef", {}), config)

        def log(stage: str) -> None:
            if stage not in config.omit_stages:
                event, now = (received, received_at) if stage == "RequestReceived" else (completed, time.time())
                self.put(json.encode(event | {"stage": stage, "stageTimestamp": _timestamp(now)}) + b"\n")

        if request.authenticated_user is None:  # kube-apiserver logs only this stage of a failed authentication.
            log("ResponseStarted")
            return
        log("RequestReceived")
        if request.info.verb == "watch":
            log("ResponseStarted")
        if isinstance(response.body, WatchStream):
            response.body.on_close.append(partial(log, "ResponseComplete"))
        else:
            log("ResponseComplete")


def _received_event(request: HttpRequest, level: str, received_at: float) -> JsonObject:
    info, user = request.info, request.authenticated_user
    object_ref = _omit_empty(
        resource=info.resource,
        namespace=info.namespace,
        name=info.name,
        apiGroup=info.group,
        apiVersion=info.version,
        subresource=info.subresource,
    )
    return {
        "kind": "Event",
        "apiVersion": "audit.k8s.io/v1",
        "level": level,
        "auditID": request.audit_id,
        "stage": "RequestReceived",
        "requestURI": _request_uri(request),
        "verb": info.verb or request.method.lower(),
        "user": _user_info(user) if user else {},
        **_omit_empty(
            sourceIPs=[request.client_address] if request.client_address else None,
            userAgent=request.headers.get(b"user-agent")[:MAX_USER_AGENT_LENGTH],
            objectRef=object_ref,
        ),
        "requestReceivedTimestamp": _timestamp(received_at),
    }


def _outcome(request: HttpRequest, response: HttpResponse, object_ref: JsonObject, config: AuditConfig) -> JsonObject:
    """Return the fields that an event has once the request has been handled."""
    annotations, user = dict(request.audit_annotations), request.authenticated_user
    if request.decision is not None:
        annotations["authorization.k8s.io/decision"] = "allow" if request.decision.allowed else "forbid"
        annotations["authorization.k8s.io/reason"] = request.decision.reason
    bodies = _bodies(request, response, config, annotations) if config.level != "Metadata" else {}
    if object_ref and request.info.verb in ("create", "update"):
        known = ("name", "namespace", "uid", "resourceVersion")
        metadata = bodies.get("requestObject", {}).get("metadata", {})
        object_ref = {name: metadata[name] for name in known if metadata.get(name)} | object_ref
    status = {name: value for name, value in (response.status or {}).items() if name not in ("kind", "apiVersion")}
    return bodies | _omit_empty(
        impersonatedUser=_user_info(request.user) if user and request.user is not user else None,
        objectRef=object_ref,
        responseStatus={"metadata": {}, **status, "code": response.code},
        annotations=annotations,
    )


def _bodies(
    request: HttpRequest, response: HttpResponse, config: AuditConfig, annotations: dict[str, str]
) -> JsonObject:
    """Return an event's ``requestObject`` and ``responseObject``. One that is too large is noted in ``annotations``."""
    bodies, sent = {}, request.body if request.routed and isinstance(request.body, bytes) else b""
    documents = {"requestObject": sent} if request.info.verb in ("patch", "delete", "deletecollection") else {}
    for name, document in (documents | (request.audit_bodies or {})).items():
        if name == "responseObject" and config.level != "RequestResponse":
            continue
        if not isinstance(document, bytes) or len(document) > MAX_BODY_BYTES:
            annotations["audit.k8s.io/truncated"] = "true"
            continue
        with suppress(JsonError):  # A patch or DeleteOptions in YAML or protobuf is left out.
            bodies[name] = json.decode(document)
    if response.status and request.info.is_resource and config.level == "RequestResponse":
        bodies["responseObject"] = response.status
    for body in bodies.values() if config.omit_managed_fields else ():
        items = body.get("items") if isinstance(body, dict) else None
        for obj in (body, *(items if isinstance(items, list) else ())):
            if isinstance(obj, dict) and isinstance(obj.get("metadata"), dict):
                obj["metadata"].pop("managedFields", None)
    return bodies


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
