"""The HTTP API under ``/crdkit/`` that controls faults and reads recorded requests."""

from collections.abc import Mapping
from dataclasses import asdict, fields
from typing import Final, override

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.offload import run_in_thread
from crdkit.apimachinery.meta.status import StatusError, failure
from crdkit.apimachinery.meta.time_slice import time_sliced
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apiserver.endpoints.messages import YAML, HttpResponse
from crdkit.apiserver.test_hooks.control import ControlHandler, check_types
from crdkit.apiserver.test_hooks.faults import Fault, FaultInjector
from crdkit.apiserver.test_hooks.matching import RequestMatcher, target_of
from crdkit.apiserver.test_hooks.roles import minimal_roles
from crdkit.apiserver.trace.entries import RequestEntry
from crdkit.apiserver.trace.trace import Trace, TraceOverflow

_MATCHER_TYPES: Final = {field.name: (str,) for field in fields(RequestMatcher)}
_FAULT_TYPES: Final[Mapping[str, tuple[type, ...]]] = {
    "times": (int, type(None)),
    "delay": (float, int),
    "code": (int,),
    "drop": (bool,),
    "lag": (float, int),
    "stale": (str,),
    "nth": (int,),
}


class HooksHandler(ControlHandler):
    """Serves the HTTP API under ``/crdkit/`` for injecting faults and reading recorded requests."""

    def __init__(self, trace: Trace) -> None:
        self.injector = FaultInjector()
        self._trace = trace

    @override
    async def route(self, method: str, path: str, parameters: JsonObject) -> HttpResponse | None:
        try:
            return await self._route(method, path, parameters)
        except TraceOverflow as error:
            raise StatusError(failure(410, "Expired", str(error))) from error

    async def _route(self, method: str, path: str, parameters: JsonObject) -> HttpResponse | None:
        result: JsonObject = {}
        match method, path:
            case "POST", "faults":
                return HttpResponse(json.encode(_describe_fault(self.injector.add(_parse_fault(parameters)))), 201)
            case "GET", "faults":
                check_types(parameters, {})
                result["items"] = [_describe_fault(fault) for fault in self.injector.faults]
            case "DELETE", "faults":
                check_types(parameters, {})
                self.injector.clear()
            case "DELETE", "requests":
                check_types(parameters, {})
                self._trace.forget_requests()
            case "POST", "watches/close" | "watches/expire":
                result["ended"] = self.injector.end_watches(_parse_matcher(parameters), expire=path == "watches/expire")
            case "POST", "connections/silence":
                result["silenced"] = self.injector.silence_connections(_parse_matcher(parameters))
            case "GET", "requests":
                requests = _parse_matcher(parameters).select(self._trace.requests())
                result["items"] = [_describe_request(request) async for request in time_sliced(requests)]
            case "GET", "role":
                cluster_wide = parameters.pop("clusterWide", False) in (True, "true")
                requests = _parse_matcher(parameters).select(self._trace.requests())
                roles = await run_in_thread(minimal_roles, requests, "operator", cluster_wide=cluster_wide)
                return HttpResponse(roles.encode(), content_type=YAML)
            case _:
                return None
        return HttpResponse(json.encode(result))


def _parse_matcher(parameters: JsonObject) -> RequestMatcher:
    check_types(parameters, _MATCHER_TYPES)
    return RequestMatcher(**parameters)


def _parse_fault(parameters: JsonObject) -> Fault:
    effects = {name: parameters.pop(name) for name in _FAULT_TYPES if name in parameters}
    check_types(effects, _FAULT_TYPES)
    return Fault(_parse_matcher(parameters), **effects)


def _describe_fault(fault: Fault) -> JsonObject:
    selected = {name: value for name, value in asdict(fault.matcher).items() if value is not None}
    return selected | {name: getattr(fault, name) for name in (*_FAULT_TYPES, "hits")}


def _describe_request(request: RequestEntry) -> JsonObject:
    info = target_of(request)
    target = {name: getattr(info, name) for name in _MATCHER_TYPES if name != "user"} | {"changed": request.changed}
    return target | {
        "user": request.user,
        "code": request.code,
        "message": request.short_message,
        "fault": request.fault,
    }
