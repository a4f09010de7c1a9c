"""Parsing and validation of a CronJob's schedule and time zone.

This module has its own parser, because Python's cron libraries accept syntax that Kubernetes rejects, such as
weekday 7, and word errors differently.

See https://kubernetes.io/docs/concepts/workloads/controllers/cron-jobs/#schedule-syntax.
"""

import re
import zoneinfo
from collections.abc import Iterator
from datetime import date
from typing import Final, NamedTuple

from crdkit.apimachinery.gocompat import duration, fmt, numeric
from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.errors import FieldError
from crdkit.apimachinery.meta.paths import FieldPath
from crdkit.apiserver.resources.builtin.rules import Scope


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
_MACROS: Final = {
    "@yearly": "0 0 1 1 *",
    "@annually": "0 0 1 1 *",
    "@monthly": "0 0 1 * *",
    "@weekly": "0 0 * * 0",
    "@daily": "0 0 * * *",
    "@midnight": "0 0 * * *",
    "@hourly": "0 * * * *",
}
_ZONE_NAME: Final = re.compile(r"[A-Za-z][-+\w]{0,13}(/[A-Za-z][-+\w]{0,13}){0,3}", re.ASCII)


class _ScheduleError(ValueError):
    """A schedule is malformed. The message is kube-apiserver's."""


class Schedule(NamedTuple):
    """The values of the five fields of a schedule, in increasing order. Sunday is the weekday 0."""

    minutes: list[int]
    hours: list[int]
    days: list[int]
    months: list[int]
    weekdays: list[int]
    needs_both: bool
    """Whether a date must match both its day and its weekday. If neither field is a wildcard, one is enough."""

    def includes(self, day: date) -> bool:
        """Return whether the schedule has runs on a date."""
        matches = day.day in self.days, day.isoweekday() % 7 in self.weekdays
        return day.month in self.months and (all(matches) if self.needs_both else any(matches))


def validate_schedule(schedule: str, path: FieldPath, _scope: Scope) -> Iterator[FieldError]:
    """Validate a CronJob's schedule, such as ``*/5 * * * *`` or ``@daily``."""
    try:
        parse_schedule(schedule)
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
    except zoneinfo.ZoneInfoNotFoundError, ValueError, OSError:
        return False


def _strip_zone(schedule: str) -> str:
    if not schedule.startswith(("TZ=", "CRON_TZ=")):
        return schedule
    zone, _, rest = schedule.partition("=")[2].partition(" ")
    if not _is_known_zone(zone):
        raise _ScheduleError(f"provided bad location {zone}: unknown time zone {zone}")
    return rest.strip()


def parse_schedule(schedule: str) -> Schedule | int:
    """Parse a schedule. For ``@every``, return the interval in seconds. Raises `ValueError`."""
    schedule = _strip_zone(schedule)
    if schedule.startswith("@every "):
        try:
            return max(duration.parse(schedule.removeprefix("@every ")) // 10**9, 1)
        except duration.DurationError as error:
            raise _ScheduleError(f"failed to parse duration {schedule}: {error}") from error
    if schedule.startswith("@") and schedule not in _MACROS:
        raise _ScheduleError(f"unrecognized descriptor: {schedule}")
    words = _MACROS.get(schedule, schedule).split()
    if len(words) != len(_FIELDS):
        raise _ScheduleError(f"expected exactly 5 fields, found {len(words)}: {fmt.format_value(words)}")
    minutes, hours, days, months, weekdays = (
        sorted({value for term in filter(None, word.split(",")) for value in _term_values(term, field)})
        for word, field in zip(words, _FIELDS, strict=True)
    )
    has_wildcard = not {"*", "?", "*/1", "?/1"}.isdisjoint(f"{words[2]},{words[4]}".split(","))
    return Schedule(minutes, hours, days, months, weekdays, has_wildcard)


def _term_values(term: str, field: _Field) -> range:
    """Return the values of one item of a cron field, such as ``mon-fri`` or ``5/10``."""
    span, *steps = term.split("/")
    bounds = span.split("-")
    if bounds[0] in ("*", "?"):
        bounds = [str(field.minimum), str(field.maximum)]
    first = _value(bounds[0], field)
    if len(bounds) > 2:
        raise _ScheduleError(f"too many hyphens: {term}")
    last = field.maximum if steps and len(bounds) == 1 else _value(bounds[-1], field)
    if len(steps) > 1:
        raise _ScheduleError(f"too many slashes: {term}")
    step = _number(steps[0]) if steps else 1
    problems = (
        (first < field.minimum, f"beginning of range ({first}) below minimum ({field.minimum})"),
        (last > field.maximum, f"end of range ({last}) above maximum ({field.maximum})"),
        (first > last, f"beginning of range ({first}) beyond end of range ({last})"),
        (step == 0, "step of range should be a positive number"),
    )
    if problem := next((message for applies, message in problems if applies), None):
        raise _ScheduleError(f"{problem}: {term}")
    return range(first, last + 1, step)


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
