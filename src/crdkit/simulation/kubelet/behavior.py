"""Parses the ``crdkit/simulate`` annotation, which says how a pod, Node, claim or load balancer behaves."""

import re
from functools import lru_cache
from typing import Final

from crdkit.apimachinery.gocompat import duration
from crdkit.apimachinery.meta.records import record

ANNOTATION: Final = "crdkit/simulate"
_OPTIONS: Final = {
    "succeed": ("after", "shutdown"),
    "running": ("shutdown",),
    "unready": ("shutdown",),
    "pending": ("reason",),
    "fail": ("after", "exitCode", "reason", "restarts"),
    "manual": (),
}
"""The options that each outcome takes."""
_MAX_LENGTH: Final = 200


@record
class Behavior:
    """The behavior of a pod's containers. ``outcome`` is the first word of the annotation."""

    outcome: str = "succeed"
    after: float | None = None
    """Seconds for which the containers run before they exit."""
    reason: str = ""
    """Why the containers wait or have failed, such as ``ImagePullBackOff`` or ``OOMKilled``."""
    exit_code: int = 0
    restarts: int = 1
    """The restart count of a container that keeps failing."""
    shutdown: float | None = None
    """Seconds that the containers take to exit after the deletion of their pod."""


def parse_behavior(value: str) -> Behavior:
    """Parse a value such as ``fail,reason=OOMKilled,after=5m``. Raises `ValueError`."""
    if len(value) > _MAX_LENGTH:
        raise ValueError(f"the value is longer than {_MAX_LENGTH} characters")
    return _parse(value)


@lru_cache(256)
def _parse(value: str) -> Behavior:
    outcome, *pairs = (part.strip() for part in value.split(","))
    if outcome not in _OPTIONS:
        raise ValueError(f"{outcome!r} is not one of {', '.join(_OPTIONS)}")
    options = dict(pair.partition("=")[::2] for pair in pairs)
    if unknown := options.keys() - set(_OPTIONS[outcome]):
        raise ValueError(
            f"{outcome} does not take {min(unknown)!r}; its options are: {', '.join(_OPTIONS[outcome]) or 'none'}"
        )
    if not re.fullmatch(r"[A-Za-z]+", reason := options.get("reason", "Unset")):
        raise ValueError(f"the reason must be one word, such as ImagePullBackOff, not {reason!r}")
    after, shutdown = _seconds(options, "after"), _seconds(options, "shutdown")
    usual_code = (137 if reason == "OOMKilled" else 1) if outcome == "fail" else 0
    exit_code, restarts = _number(options, "exitCode", usual_code, 255), _number(options, "restarts", 1, 1_000_000)
    return Behavior(outcome, after, options.get("reason", ""), exit_code, restarts, shutdown)


def _seconds(options: dict[str, str], name: str) -> float | None:
    if name in options and duration.parse(options[name]) < 0:
        raise ValueError(f"{name} must not be negative")
    return duration.parse(options[name]) / 1e9 if name in options else None


def _number(options: dict[str, str], name: str, default: int, maximum: int) -> int:
    if name not in options:
        return default
    if not re.fullmatch(r"[0-9]+", options[name]) or not 1 <= int(options[name]) <= maximum:
        raise ValueError(f"{name} must be a number from 1 to {maximum}, not {options[name]!r}")
    return int(options[name])
