"""The CPU time for reading and summarizing a trace of 50 MB, for the kinds of line that large traces consist of."""

import json
import time
from collections.abc import Callable, Iterator
from itertools import count
from typing import Any, Final

from benchmarks.results import Row
from crdkit.testing.traces import reading, summary

_BYTES: Final = 50_000_000
_GOAL_SECONDS: Final = 3.0
_OBJECTS: Final = 200
_START: Final = 1_800_000_000
_CLIENT: Final = {"origin": "network", "user": "system:serviceaccount:system:operator"}
_Lines = Iterator[dict[str, Any]]


def measure(_seconds: float) -> Iterator[Row]:
    """Yield a row for a trace of reads, one of rejections and one of updates."""
    for name, lines_for in (("reads", _read), ("rejections", _rejection), ("updates", _update)):
        lines = _trace(lines_for)
        start = time.process_time()
        summary.render(summary.summarize(reading.parse(lines)))
        yield Row(f"50 MB of {name}", time.process_time() - start, "CPU s", _GOAL_SECONDS)


def _trace(lines_for: Callable[[int], _Lines]) -> list[bytes]:
    lines = [b'{"type":"section","time":%d}\n' % _START]
    size = 0
    for number in count():
        for fields in lines_for(number):
            lines.append(json.dumps(fields | {"time": _START + number / 1000}, separators=(",", ":")).encode() + b"\n")
            size += len(lines[-1])
        if size >= _BYTES:
            break
    return [*lines, b'{"type":"end"}\n']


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
