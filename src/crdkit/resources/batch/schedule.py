"""Validation of a CronJob's schedule and time zone.

This module has its own parser, because Python's cron libraries accept syntax that Kubernetes rejects, such as
weekday 7, and word errors differently.

See https://kubernetes.io/docs/concepts/workloads/controllers/cron-jobs/#schedule-syntax.
"""

from __future__ import annotations

import re
import zoneinfo
from collections.abc import Iterator
from typing import Final, NamedTuple

from crdkit.gocompat import duration, fmt, numeric
from crdkit.meta import errors
from crdkit.meta.errors import FieldError
from crdkit.meta.paths import FieldPath
from crdkit.resources.builtin.rules import Scope


class _Field(NamedTuple):
    minimum: int
    maximum: int
    names: tuple[str, ...] = ()


_FIELDS: Final = (
    _Field(0, 59),
    _Field(0, 23),
    _Field(1, 31),
    _Field(1, 12, ("jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec")),
    _Field(0, 6, ("sun", "mon", "tue", "wed", "thu", "fri", "sat")),
)
_MACROS: Final = ("@yearly", "@annually", "@monthly", "@weekly", "@daily", "@midnight", "@hourly")
_ZONE_NAME: Final = re.compile(r"[A-Za-z][-+\w]{0,13}(/[A-Za-z][-+\w]{0,13}){0,3}", re.ASCII)


class _ScheduleError(ValueError):
    """A schedule is malformed. The message is kube-apiserver's."""


def validate_schedule(schedule: str, path: FieldPath, _scope: Scope) -> Iterator[FieldError]:
    """Validate a CronJob's schedule, such as ``*/5 * * * *`` or ``@daily``."""
    try:
        _check_schedule(_strip_zone(schedule))
    except _ScheduleError as error:
        yield errors.invalid(path, schedule, str(error))
    if "TZ" in schedule:
        yield errors.invalid(path, schedule, "cannot use TZ or CRON_TZ in schedule, use timeZone field instead")


def validate_time_zone(name: str, path: FieldPath, _scope: Scope) -> Iterator[FieldError]:
    """Validate the name of an IANA time zone."""
    if not name:
        yield errors.invalid(path, name, "timeZone must be nil or non-empty string")
    if name.lower() == "local":
        detail = "timeZone must be an explicit time zone as defined in https://www.iana.org/time-zones"
        yield errors.invalid(path, name, detail)
    if not _is_known_zone(name):
        yield errors.invalid(path, name, f"unknown time zone {name}")


def _is_known_zone(name: str) -> bool:
    try:
        return name in ("", "Local") or bool(_ZONE_NAME.fullmatch(name) and zoneinfo.ZoneInfo(name))
    except (zoneinfo.ZoneInfoNotFoundError, ValueError, OSError):
        return False


def _strip_zone(schedule: str) -> str:
    if not schedule.startswith(("TZ=", "CRON_TZ=")):
        return schedule
    zone, _, rest = schedule.partition("=")[2].partition(" ")
    if not _is_known_zone(zone):
        raise _ScheduleError(f"provided bad location {zone}: unknown time zone {zone}")
    return rest.strip()


def _check_schedule(schedule: str) -> None:
    if schedule.startswith("@"):
        _check_macro(schedule)
        return
    words = schedule.split()
    if len(words) != len(_FIELDS):
        raise _ScheduleError(f"expected exactly 5 fields, found {len(words)}: {fmt.format_value(words)}")
    for word, field in zip(words, _FIELDS, strict=True):
        for term in filter(None, word.split(",")):
            if problem := _term_problem(term, field):
                raise _ScheduleError(f"{problem}: {term}")


def _check_macro(macro: str) -> None:
    if macro.startswith("@every "):
        try:
            duration.parse(macro.removeprefix("@every "))
        except duration.DurationError as error:
            raise _ScheduleError(f"failed to parse duration {macro}: {error}") from error
    elif macro not in _MACROS:
        raise _ScheduleError(f"unrecognized descriptor: {macro}")


def _term_problem(term: str, field: _Field) -> str | None:
    """Return why one item of a cron field, such as ``mon-fri`` or ``5/10``, is invalid, or None if it is valid."""
    span, *steps = term.split("/")
    bounds = span.split("-")
    if bounds[0] in ("*", "?"):
        bounds = [str(field.minimum), str(field.maximum)]
    first = _value(bounds[0], field)
    if len(bounds) > 2:
        return "too many hyphens"
    last = field.maximum if steps and len(bounds) == 1 else _value(bounds[-1], field)
    if len(steps) > 1:
        return "too many slashes"
    problems = (
        (first < field.minimum, f"beginning of range ({first}) below minimum ({field.minimum})"),
        (last > field.maximum, f"end of range ({last}) above maximum ({field.maximum})"),
        (first > last, f"beginning of range ({first}) beyond end of range ({last})"),
        (steps and _number(steps[0]) == 0, "step of range should be a positive number"),
    )
    return next((message for applies, message in problems if applies), None)


def _value(word: str, field: _Field) -> int:
    return field.minimum + field.names.index(word.lower()) if word.lower() in field.names else _number(word)


def _number(word: str) -> int:
    try:
        number = numeric.atoi(word)
    except ValueError as error:
        raise _ScheduleError(f"failed to parse int from {word}: {error}") from error
    if number < 0:
        raise _ScheduleError(f"negative number ({number}) not allowed: {word}")
    return number
