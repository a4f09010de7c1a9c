"""Adds the HTTP requests of a server to its trace."""

from contextlib import suppress
from typing import Any, Final

from crdkit.apimachinery.gocompat import json, yaml
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apimachinery.scheme.kinds import SECRET
from crdkit.apimachinery.scheme.protobuf import envelope
from crdkit.apiserver.auth.user import ANONYMOUS
from crdkit.apiserver.endpoints.messages import PROTOBUF, HttpRequest, HttpResponse
from crdkit.apiserver.observability.log_writer import MAX_USER_AGENT_LENGTH
from crdkit.apiserver.trace.entries import Denial, Effects, Origin, RequestEntry
from crdkit.apiserver.trace.trace import Trace

FAULT_ANNOTATION: Final = "crdkit/injected-fault"
"""The audit annotation that describes the fault which was injected into a request."""
_NO_EFFECTS: Final = Effects()
_SELECTING_VERBS: Final = ("list", "watch", "deletecollection")


class RequestTracer:
    """An observer that makes an entry in a trace of each finished request."""

    def __init__(self, trace: Trace) -> None:
        self._trace = trace

    def observe(self, request: HttpRequest, response: HttpResponse, seconds: float) -> None:
        """Add a request to the trace. The reads of a wait method are left out, since that records itself."""
        if request.is_poll:
            return
        origin = _origin(request)
        authenticated = request.authenticated_user
        effects = request.effects or _NO_EFFECTS
        status = response.status
        if status and request.expired_user:  # The client does not get the reason.
            status = status | {"message": f"{status['message']} (the ServiceAccount token has expired)"}
        entry = RequestEntry(
            info=request.info,
            origin=origin,
            user=request.user.name if authenticated else request.expired_user,
            impersonator=authenticated.name if authenticated and authenticated is not request.user else "",
            agent=request.headers.get(b"user-agent")[:MAX_USER_AGENT_LENGTH],
            code=response.code,
            status=status,
            warnings=request.warnings,
            effects=effects,
            changed=request.changed,
            denial=_lacking_permission(request) or effects.denial,
            seconds=seconds,
            audit_id=request.audit_id,
            fault=request.audit_annotations.get(FAULT_ANNOTATION, ""),
            allows_stale=allows_stale(request),
        )
        if request.query and request.info.verb in _SELECTING_VERBS:
            entry.label_selector = request.query.first("labelSelector") or ""
            # A shard selector also selects by a field.
            selectors = map(request.query.first, ("fieldSelector", "shardSelector"))
            entry.field_selector = ",".join(filter(None, selectors))
        if origin is Origin.NETWORK and isinstance(request.body, bytes) and request.body:
            entry.content_type = request.headers.get(b"content-type")
            entry.kube = request.kube
            entry.body = request.body
        self._trace.add(entry)
        if request.info.resource == SECRET.plural and not effects.revisions and isinstance(request.body, bytes):
            # The write was not stored, but its error or a log may quote it.
            with suppress(ValueError):  # A malformed body has no values.
                sent = decode_body(request.body, request.headers.get(b"content-type"), request.kube)
                self._trace.add_unstored(SECRET.kind, sent)


def decode_body(body: bytes, content_type: str, kube: KubeVersion) -> Any:
    """Return the object or patch in a request's body, or None if it is empty."""
    if not body:
        return None
    if content_type.startswith(PROTOBUF):
        return envelope.decode(envelope.unwrap(body), kube)
    return yaml.read(body).value if "yaml" in content_type else json.decode(body)


def allows_stale(request: HttpRequest) -> bool:
    """Return whether a request is a list that a real cluster may serve from an outdated cache."""
    return request.info.verb == "list" and request.query.first("resourceVersion") == "0"


def _origin(request: HttpRequest) -> Origin:
    if not request.routed and request.authenticated_user in (None, ANONYMOUS) and not request.expired_user:
        return Origin.UNAUTHENTICATED
    return Origin.TEST if request.in_process else Origin.NETWORK


def _lacking_permission(request: HttpRequest) -> Denial | None:
    """Return a request's denial if a rule would have allowed it. No rule overrides an explicit denial."""
    decision = request.decision
    if decision is None or decision.allowed or decision.denied:
        return None
    return Denial(request.info.verb, decision.reason)
