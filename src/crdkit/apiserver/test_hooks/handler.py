"""The HTTP API under ``/crdkit/`` that controls faults and reads recorded requests."""

from collections.abc import Mapping
from dataclasses import asdict, fields
from typing import Final, override

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.offload import run_in_thread
from crdkit.apimachinery.meta.status import StatusError, failure
from crdkit.apimachinery.meta.time_slice import time_sliced
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apiserver.auth.rule_resolver import RuleResolver
from crdkit.apiserver.endpoints.messages import YAML, HttpResponse
from crdkit.apiserver.test_hooks.control import ControlHandler, check_types
from crdkit.apiserver.test_hooks.faults import Fault, FaultInjector
from crdkit.apiserver.test_hooks.matching import RequestMatcher, target_of
from crdkit.apiserver.test_hooks.needs import NeedsLedger, Use
from crdkit.apiserver.test_hooks.role_check import check_role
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

    ledger: NeedsLedger
    """Is available after `follow`."""

    def __init__(self, trace: Trace) -> None:
        self.injector = FaultInjector()
        self._trace = trace

    def follow(self, resolver: RuleResolver) -> NeedsLedger:
        """Return the observer that records the permissions of requests. It must come after that of the trace."""
        self.ledger = NeedsLedger(self._trace, resolver)
        return self.ledger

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
                return await self._role(parameters)
            case "GET", "role/check":
                result = await self._role_check(parameters)
            case _:
                return None
        return HttpResponse(json.encode(result))

    async def _role(self, parameters: JsonObject) -> HttpResponse:
        cluster_wide, whole_session = _pop_flag(parameters, "clusterWide"), _pop_flag(parameters, "wholeSession")
        if (matcher := _parse_matcher(parameters)).name is not None:
            raise ValueError("a role does not tell objects apart, so select its requests without a name")
        uses = self.ledger.needs(whole_session=whole_session).uses
        selected = [use for use in uses if matcher.matches(use.request, use.user) or _selects_all_of(matcher, use)]
        roles = await run_in_thread(minimal_roles, selected, "operator", cluster_wide=cluster_wide)
        return HttpResponse(roles.encode(), content_type=YAML)

    async def _role_check(self, parameters: JsonObject) -> JsonObject:
        needs = self.ledger.needs(whole_session=_pop_flag(parameters, "wholeSession"))
        check_types(parameters, {"user": (str,)})
        if "user" not in parameters:
            raise ValueError("user is required")
        try:
            return asdict(await run_in_thread(check_role, needs, parameters["user"]))
        except LookupError as error:
            raise StatusError(failure(404, "NotFound", str(error))) from error


def _pop_flag(parameters: JsonObject, name: str) -> bool:
    return parameters.pop(name, False) in (True, "true")


def _selects_all_of(matcher: RequestMatcher, use: Use) -> bool:
    """Return whether a matcher selects all requests of a use's user, and so also those for URLs."""
    return matcher in (RequestMatcher(), RequestMatcher(user=use.user))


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
