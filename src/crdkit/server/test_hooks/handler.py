"""The HTTP API under ``/crdkit/`` that controls faults and reads recorded requests."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import asdict, fields
from typing import Final

from crdkit.auth.user import MASTERS
from crdkit.gocompat import json
from crdkit.meta.offload import run_in_thread
from crdkit.meta.status import StatusError, bad_request, failure
from crdkit.meta.time_slice import time_sliced
from crdkit.meta.types import JsonObject
from crdkit.server.endpoints.messages import YAML, HttpRequest, HttpResponse
from crdkit.server.test_hooks.faults import Fault, FaultInjector
from crdkit.server.test_hooks.matching import RequestMatcher
from crdkit.server.test_hooks.recorder import RecordedRequest, RecordingOverflow, RequestRecorder
from crdkit.server.test_hooks.roles import minimal_roles

PREFIX: Final = "/crdkit/"
_MAX_BODY_BYTES: Final = 4096
_MATCHER_TYPES: Final = {field.name: (str,) for field in fields(RequestMatcher)}
_FAULT_TYPES: Final[Mapping[str, tuple[type, ...]]] = {
    "times": (int, type(None)),
    "delay": (float, int),
    "code": (int,),
    "drop": (bool,),
}


class HooksHandler:
    """Serves the HTTP API under ``/crdkit/`` for injecting faults and reading recorded requests.

    Only members of ``system:masters`` may use it.
    """

    def __init__(self) -> None:
        self.injector = FaultInjector()
        self.recorder = RequestRecorder()

    async def handle(self, request: HttpRequest) -> HttpResponse | None:
        """Serve the fault injection API under ``/crdkit/``, or return None for other paths. Raises `StatusError`."""
        if not request.path.startswith(PREFIX):
            return None
        if MASTERS not in request.user.groups:  # RBAC is not enough: it may be off, or grant all non-resource URLs.
            raise StatusError(failure(403, "Forbidden", f"only members of {MASTERS} may use {PREFIX}"))
        try:
            return await self._route(request.method, request.path.removeprefix(PREFIX), await _parameters(request))
        except (ValueError, json.JsonError) as error:
            raise bad_request(str(error)) from error
        except RecordingOverflow as error:
            raise StatusError(failure(410, "Expired", str(error))) from error

    async def _route(self, method: str, path: str, parameters: JsonObject) -> HttpResponse | None:
        result: JsonObject = {}
        match method, path:
            case "POST", "faults":
                return HttpResponse(json.encode(_describe_fault(self.injector.add(_parse_fault(parameters)))), 201)
            case "GET", "faults":
                _check_types(parameters, {})
                result["items"] = [_describe_fault(fault) for fault in self.injector.faults]
            case "DELETE", "faults" | "requests":
                _check_types(parameters, {})
                (self.injector if path == "faults" else self.recorder).clear()
            case "POST", "watches/close" | "watches/expire":
                result["ended"] = self.injector.end_watches(_parse_matcher(parameters), expire=path == "watches/expire")
            case "GET", "requests":
                requests = self.recorder.select(_parse_matcher(parameters))
                result["items"] = [_describe_request(request) async for request in time_sliced(requests)]
            case "GET", "role":
                roles = await run_in_thread(minimal_roles, self.recorder.select(_parse_matcher(parameters)), "operator")
                return HttpResponse(roles.encode(), content_type=YAML)
            case _:
                return None
        return HttpResponse(json.encode(result))


async def _parameters(request: HttpRequest) -> JsonObject:
    """Return the query parameters together with the fields of the JSON body."""
    body = await request.read_body()
    if len(body) > _MAX_BODY_BYTES or type(values := json.decode(body or b"{}")) is not dict:
        raise ValueError(f"the body must be a JSON object of at most {_MAX_BODY_BYTES} bytes")
    return {name: request.query.first(name) for name in request.query if name not in ("timeout", "pretty")} | values


def _check_types(parameters: JsonObject, types: Mapping[str, tuple[type, ...]]) -> None:
    for name, value in parameters.items():
        if name not in types:
            raise ValueError(f"unknown field {name!r}")
        if type(value) not in types[name]:
            raise ValueError(f"{name} must be of type {types[name][0].__name__}")


def _parse_matcher(parameters: JsonObject) -> RequestMatcher:
    _check_types(parameters, _MATCHER_TYPES)
    return RequestMatcher(**parameters)


def _parse_fault(parameters: JsonObject) -> Fault:
    effects = {name: parameters.pop(name) for name in _FAULT_TYPES if name in parameters}
    _check_types(effects, _FAULT_TYPES)
    return Fault(_parse_matcher(parameters), **effects)


def _describe_fault(fault: Fault) -> JsonObject:
    values = asdict(fault)
    return {name: value for name, value in values.pop("matcher").items() if value is not None} | values


def _describe_request(request: RecordedRequest) -> JsonObject:
    target = {name: getattr(request.info, name) for name in _MATCHER_TYPES if name != "user"}
    return target | {"user": request.user, "code": request.code, "message": request.message, "fault": request.fault}
