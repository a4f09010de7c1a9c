"""The HTTP API under ``/crdkit/`` that controls a simulated cluster, and files with the same rules for its pods."""

from collections.abc import Mapping
from pathlib import Path
from typing import Final, override

from crdkit.apimachinery.gocompat import json, yaml
from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apiserver.endpoints.messages import HttpResponse
from crdkit.apiserver.test_hooks.control import ControlHandler, check_types
from crdkit.simulation.kubelet.script import PodMatcher, fixed_output
from crdkit.simulation.objects import timestamp_of
from crdkit.simulation.simulation import Simulation

_MATCHER_TYPES: Final[Mapping[str, tuple[type, ...]]] = {
    **dict.fromkeys(("namespace", "pod", "container", "image"), (str,)),
    "labels": (dict,),
}
_FILE_KEYS: Final = {"behavior": "behavior", "text": "logs"} | dict.fromkeys(
    ("command", "stdout", "stderr", "exitCode"), "exec"
)
"""The sort of a rule in a file, by a key that it has."""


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
            case "POST", "pods/behavior" | "pods/logs" | "pods/exec" | "pods/ports":
                simulation.cluster()
                _add_rule(simulation, path.removeprefix("pods/"), parameters)
            case "DELETE", "pods":
                check_types(parameters, {})
                simulation.cluster()
                simulation.clear_rules()
            case _:
                return None
        return HttpResponse(json.encode({"now": timestamp_of(simulation.clock.now())}))


def load_rules(simulation: Simulation, path: Path) -> None:
    """Add the rules in a YAML file, which lists bodies of the HTTP API. Raises `OSError` or `ValueError`."""
    try:
        add_rules(simulation, yaml.read(path.read_bytes()).value or [])
    except ValueError as error:
        raise ValueError(f"{path}: {error}") from error


def add_rules(simulation: Simulation, rules: Json) -> None:
    """Add a list of rules, each a body of the HTTP API. Raises `ValueError`."""
    if not isinstance(rules, list) or not all(isinstance(rule, dict) for rule in rules):
        raise ValueError("expected a list of rules")
    for number, rule in enumerate(rules, 1):
        try:
            if not (key := next((key for key in _FILE_KEYS if key in rule), "")):
                raise ValueError(f"expected one of {', '.join(_FILE_KEYS)}")  # noqa: TRY301
            _add_rule(simulation, _FILE_KEYS[key], rule)
        except ValueError as error:
            raise ValueError(f"rule {number}: {error}") from error


def _add_rule(simulation: Simulation, sort: str, parameters: JsonObject) -> None:
    match sort:
        case "behavior":
            simulation.add_behavior(_matcher(parameters, behavior=str), _required(parameters, "behavior"))
        case "logs":
            matcher = _matcher(parameters, text=str, previous=bool)
            simulation.add_log(matcher, _required(parameters, "text"), previous=parameters.get("previous", False))
        case "exec":
            matcher = _matcher(parameters, command=list, stdout=str, stderr=str, exitCode=int)
            output = parameters.get("stdout", ""), parameters.get("stderr", ""), parameters.get("exitCode", 0)
            size = len(json.encode(parameters))
            simulation.add_command(matcher, parameters.get("command", ()), fixed_output(*output), size)
        case "ports":
            matcher = _matcher(parameters, port=int, localPort=int)
            simulation.add_port(matcher, _required(parameters, "port"), _required(parameters, "localPort"))


def _matcher(parameters: JsonObject, **others: type) -> PodMatcher:
    check_types(parameters, {**_MATCHER_TYPES, **{name: (kind,) for name, kind in others.items()}})
    return PodMatcher(**{name: value for name, value in parameters.items() if name in _MATCHER_TYPES})


def _required(parameters: JsonObject, name: str) -> Json:
    if name not in parameters:
        raise ValueError(f"{name} is required")
    return parameters[name]
