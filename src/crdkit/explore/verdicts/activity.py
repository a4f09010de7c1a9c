"""Finds the signs in the requests and the output of a step that an operator is not getting anywhere."""

from __future__ import annotations

from collections.abc import Collection, Iterable
from typing import Final

from crdkit.checkers.manifests.identity import ObjectKey
from crdkit.explore.traces.ignore import Ignore
from crdkit.explore.traces.output import is_panic, logged_errors, signature_of, summarize
from crdkit.explore.traces.requests import REPEATS, Target
from crdkit.explore.traces.trace import Line, StepTrace
from crdkit.explore.verdicts.differences import Difference, Rule

_HOT_LOOP_RATE: Final = 1.5
"""Writes of one object per second. A timer rarely fires more than once."""
_SLOW_LOOP_RATE: Final = 0.5
_HOT_LOOP_SECONDS: Final = 3.0
_REST_SECONDS: Final = 1.0


def hot_loop(step: StepTrace) -> list[Difference]:
    """Report a write that the operator repeats rapidly, if it has not come to rest."""
    return repeated_write(step, _HOT_LOOP_RATE)


def repeated_write(step: StepTrace, rate: float = _SLOW_LOOP_RATE) -> list[Difference]:
    """Report a write that the operator sends more than ``rate`` times a second, if it has not come to rest."""
    if step.is_idle or not step.requests:
        return []
    # Requests get their time when a run looks at them, so those that have piled up count once.
    moments: dict[tuple[ObjectKey, Target], set[float]] = {}
    for request in step.requests:
        if request.is_write and request.seconds > step.requests[-1].seconds - _HOT_LOOP_SECONDS:
            moments.setdefault((request.key, request.target), set()).add(round(request.seconds, 1))
    for (key, target), times in sorted(moments.items()):
        if len(times) > rate * _HOT_LOOP_SECONDS:
            return [Difference(Rule.ENDLESS_WRITES, key, f'the operator never stops sending "{target}"')]
    return []


def is_computing(step: StepTrace) -> bool:
    """Return whether the operator has not come to rest, although it has stopped writing."""
    recent = [request for request in step.requests if request.seconds > step.ended - _HOT_LOOP_SECONDS]
    return not step.is_idle and not any(request.is_write for request in recent)


def persistent_errors(step: StepTrace, usual: Collection[str] = ()) -> list[Line]:
    """Return the errors that the operator logs again and again, even at rest. ``usual`` ones are left out."""
    errors = []
    for signature, lines in logged_errors(step.output).items():
        is_repeated = len({int(line.seconds) for line in lines}) >= REPEATS
        if is_repeated and lines[-1].seconds > step.last_change + _REST_SECONDS and signature not in usual:
            errors.append(lines[-1])
    return errors


def panics(steps: Iterable[StepTrace], ignore: Ignore) -> dict[str, Difference]:
    """Report each distinct panic in the output of some steps that is not ignored, by the signature of its detail."""
    found: dict[str, Difference] = {}
    output = [line for step in steps for line in step.output]
    for line in output:
        if is_panic(line.text) and not ignore.matches_line(line):
            place = f" in {line.origin}" if line.origin else ""
            detail = f"the operator panics{place}: {summarize(line.text)}"
            found.setdefault(signature_of(detail), Difference(Rule.CRASH, None, detail))
    return found


def exceptions(steps: Iterable[StepTrace], ignore: Ignore) -> dict[str, Line]:
    """Return the last line for each exception in some steps that is not ignored, by its type and origin."""
    found = {}
    for step in steps:
        for line in step.output:
            if line.exception and not ignore.matches_line(line):
                found[place_of(describe_exception(line))] = line
    return found


def describe_exception(line: Line) -> str:
    """Return the exception in a line as ``TYPE in FUNCTION: MESSAGE``."""
    name, separator, message = line.exception.partition(": ")
    return f"{name} in {line.origin}{separator}{message}"


def place_of(description: str) -> str:
    """Return the type and the origin from `describe_exception`, without the message, which may name an object."""
    return description.partition(": ")[0]
