"""Traces with the kinds of line that large ones consist of: reads, rejections and updates."""

import json
from collections.abc import Iterator
from random import Random
from typing import Any, Final

from crdkit.apiserver.trace.lines import HEADER

_OBJECTS: Final = 200
_START: Final = 1_800_000_000
_CLIENT: Final = {"origin": "network", "user": "system:serviceaccount:system:operator"}
_Lines = Iterator[dict[str, Any]]


def trace(random: Random, requests: int) -> str:
    """Return the text of a trace file."""
    lines: list[dict[str, Any]] = [{"type": "section", "time": _START}]
    for number, lines_for in enumerate(random.choices((_read, _rejection, _update), (6, 1, 3), k=requests)):
        lines += (fields | {"time": _START + number / 1000} for fields in lines_for(number))
    return HEADER.decode() + "".join(
        json.dumps(line, separators=(",", ":")) + "\n" for line in [*lines, {"type": "end"}]
    )


def _target(number: int) -> dict[str, Any]:
    return {"group": "example.com", "resource": "parcels", "namespace": "default", "name": f"p{number % _OBJECTS}"}


def _request(number: int, verb: str, code: int) -> dict[str, Any]:
    fields = {"client": "manager", "verb": verb, "version": "v1", "code": code, "seconds": 0.0004}
    return {"type": "request", **_CLIENT, **_target(number), **fields}


def _read(number: int) -> _Lines:
    yield _request(number, "get", 200)


def _rejection(number: int) -> _Lines:
    message = (
        f'Parcel.example.com "p{number % _OBJECTS}" is invalid: spec.sent: Invalid value: "{number}": must be a date'
    )
    attempted = [{"path": "spec.sent", "new": str(number)}]
    yield _request(number, "update", 422) | {"reason": "Invalid", "message": message, "attempted": attempted}


def _update(number: int) -> _Lines:
    target = _target(number)
    conditions = [{"type": name, "status": "True", "message": f"checked {number} times"} for name in ("Ready", "Sent")]
    spec = {"items": [{"name": f"item{item}", "weight": item} for item in range(10)]}
    obj = {"metadata": {"name": target["name"]}, "spec": spec, "status": {"conditions": conditions}}
    fields = {"operation": "update", "kind": "Parcel", "key": target["name"], "revision": number + 1, "object": obj}
    yield {"type": "change", **_CLIENT, **target, "manager": "manager", "verb": "update", **fields}
    yield _request(number, "update", 200) | {"manager": "manager", "revisions": [number + 1]}
