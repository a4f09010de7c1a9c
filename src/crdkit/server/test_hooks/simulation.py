"""The HTTP API under ``/crdkit/`` that advances the clock of a simulated cluster and adds rules for its pods."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Final

from typing_extensions import override

from crdkit.gocompat import json
from crdkit.meta.types import Json, JsonObject
from crdkit.server.endpoints.messages import HttpResponse
from crdkit.server.test_hooks.control import ControlHandler, check_types
from crdkit.simulation.kubelet.script import PodMatcher, fixed_output
from crdkit.simulation.objects import timestamp_of
from crdkit.simulation.simulation import Simulation

_MATCHER_TYPES: Final[Mapping[str, tuple[type, ...]]] = {
    **dict.fromkeys(("namespace", "pod", "container", "image"), (str,)),
    "labels": (dict,),
}


class SimulationHandler(ControlHandler):
    """Serves ``/crdkit/clock`` and ``/crdkit/pods``."""

    max_body_bytes = 1024 * 1024

    def __init__(self, simulation: Simulation) -> None:
        self._simulation = simulation

    @override
    async def route(self, method: str, path: str, parameters: JsonObject) -> HttpResponse | None:
        simulation = self._simulation
        match method, path:
            case "GET", "clock":
                check_types(parameters, {})
            case "POST", "clock/advance":
                check_types(parameters, {"seconds": (float, int)})
                await simulation.advance(_required(parameters, "seconds"))
            case "POST", "pods/behavior":
                simulation.add_behavior(_matcher(parameters, behavior=str), _required(parameters, "behavior"))
            case "POST", "pods/logs":
                matcher = _matcher(parameters, text=str, previous=bool)
                simulation.add_log(matcher, _required(parameters, "text"), previous=parameters.get("previous", False))
            case "POST", "pods/exec":
                matcher = _matcher(parameters, command=list, stdout=str, stderr=str, exitCode=int)
                output = parameters.get("stdout", ""), parameters.get("stderr", ""), parameters.get("exitCode", 0)
                size = len(json.encode(parameters))
                simulation.add_command(matcher, parameters.get("command", ()), fixed_output(*output), size)
            case "POST", "pods/ports":
                matcher = _matcher(parameters, port=int, localPort=int)
                simulation.add_port(matcher, _required(parameters, "port"), _required(parameters, "localPort"))
            case "DELETE", "pods":
                check_types(parameters, {})
                simulation.clear_rules()
            case _:
                return None
        return HttpResponse(json.encode({"now": timestamp_of(simulation.clock.now())}))


def _matcher(parameters: JsonObject, **others: type) -> PodMatcher:
    check_types(parameters, {**_MATCHER_TYPES, **{name: (kind,) for name, kind in others.items()}})
    return PodMatcher(**{name: value for name, value in parameters.items() if name in _MATCHER_TYPES})


def _required(parameters: JsonObject, name: str) -> Json:
    if name not in parameters:
        raise ValueError(f"{name} is required")
    return parameters[name]
