"""Connects the handling of a request to the trace of its server."""

from collections.abc import Awaitable, Callable
from typing import Final

from crdkit.apimachinery.meta.status import StatusError
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apiserver.auth.attributes import RequestAttributes
from crdkit.apiserver.managedfields.manager_names import manager_name
from crdkit.apiserver.registry.request import Request, Response, WatchResponse
from crdkit.apiserver.trace.decisions import current_effects
from crdkit.apiserver.trace.entries import Effects, Origin, RequestEntry, Writer
from crdkit.apiserver.trace.trace import Trace

_READ_VERBS: Final = ("get", "list", "watch")
_MAX_MANAGER_LENGTH: Final = 128

type _Handler = Callable[[Request], Awaitable[Response | WatchResponse]]


async def handle(trace: Trace, request: Request, handler: _Handler) -> Response | WatchResponse:
    """Call the handler of a request so that the trace attributes its decisions and changes to that request.

    The handler's exceptions pass through. A write that the server sends to itself is also added to the trace here. A
    client's write is added later, with its response.
    """
    effects = request.effects or Effects()
    if request.verb not in _READ_VERBS:
        manager = manager_name(request.query.first("fieldManager") or "", request.user_agent)[:_MAX_MANAGER_LENGTH]
        effects.writer = Writer(request.user.name, manager, request.verb, request.subresource, effects.origin)
        effects.is_dry_run = "dryRun" in request.query
    is_own_write = effects.origin is Origin.SERVER and effects.writer is not None
    token = current_effects.set(effects)
    try:
        response = await handler(request)
    except StatusError as error:
        if is_own_write:
            trace.add(_entry(request, effects, error.code, error.status))
        raise
    finally:
        current_effects.reset(token)
    if is_own_write and isinstance(response, Response):
        trace.add(_entry(request, effects, response.code, None))
    return response


def _entry(request: Request, effects: Effects, code: int, status: JsonObject | None) -> RequestEntry:
    info = RequestAttributes(
        request.verb,
        request.group,
        request.resource,
        request.namespace,
        request.name,
        request.subresource,
        request.version,
    )
    return RequestEntry(
        info=info,
        origin=Origin.SERVER,
        user=request.user.name,
        agent=request.user_agent,
        code=code,
        status=status,
        warnings=request.warnings,
        effects=effects,
        changed=request.changed,
    )
