"""`Finding` and `Fact`, of which a summary is made, and the words that they share."""

import re
import time
from collections.abc import Callable, Hashable, Iterable, Sequence
from functools import lru_cache
from typing import Final, NamedTuple

from crdkit.apiserver.trace.lines import MAX_SECONDS, Line, Request

SERVICE_ACCOUNT: Final = "system:serviceaccount:"
TEXT_LENGTH: Final = 200 - len("    12:00:00.000 ")
"""How many characters of a summary line may list fields: two terminal lines, without the indentation and the time."""
_VALUE: Final = re.compile(r"(?<!\w)'[^']*+'|(?<![\w.:+-])(?:\d|[a-z]*+-[a-z-]*+\d|[a-f0]{7})[\w.:+-]*+")
"""Matches a text in single quotes, a number, a time, a hash, and a name such as ``web-x0``, but no field's path."""
_DIGITS_TO_ZERO: Final = str.maketrans("123456789", "0" * 9)


class Name(NamedTuple):
    """The kind, the namespace and the name of an object. The last two may be empty."""

    kind: str
    namespace: str
    name: str

    def __str__(self) -> str:
        if self.namespace and not self.name:
            return f"{self.kind} in {self.namespace}"
        path = f"{self.namespace}/{self.name}" if self.namespace else self.name
        return f"{self.kind} {path}".strip()


class Finding(NamedTuple):
    """One thing that a trace shows about a ``subject``. A finding is never left out by the code that finds it."""

    line: Line
    subject: Name
    sort: str
    """What the finding is, such as ``422`` or ``finalizer``."""
    cause: Hashable
    """What it has in common with the findings that differ from it only in a name, a time or a value."""
    describe: Callable[[Sequence[Finding]], str]
    """Returns the text for the findings with one cause, which describes the first of them and counts the others."""
    is_superseded: bool = False
    """Whether a later success has done what failed here."""
    is_routine: bool = False
    """Whether correct clients cause this all the time, as when they look for an object before they create it."""
    until: float = 0.0
    """The time at which a state has ended, which began with the line."""
    details: Sequence[str] = ()


class Fact(NamedTuple):
    """A line of a summary. ``example`` is the line of the trace that it describes. ``details`` are further lines."""

    text: str
    example: Line
    details: Sequence[str] = ()
    brief: str = ""
    """A shorter text for a line that several facts share, if there is one."""


def without_values(text: str, *names: str) -> str:
    """Return what a message has in common with those that have other names, times and values. It is for comparing."""
    unquoted = "".join(text.replace('\\"', "").split('"')[::2])
    words = _words(unquoted.translate(_DIGITS_TO_ZERO))  # Most messages are then in the cache.
    for name in sorted(names, key=len, reverse=True):  # A namespace may contain the name of its object.
        words = words.replace(_words(name), "")
    return words


@lru_cache(maxsize=1000)
def _words(text: str) -> str:
    """Return the words of a text that are no values, each in brackets, so that none is found inside another."""
    return "".join(f"<{word}>" for word in re.findall(r"\w+", _VALUE.sub("", text)))


def clock(seconds: float) -> str:
    """Return a Unix time as the local time of day, as test frameworks and operators log it: ``14:05:09.250``."""
    whole, milliseconds = divmod(round(min(max(seconds, 0), MAX_SECONDS) * 1000), 1000)
    return f"{time.strftime('%H:%M:%S', time.localtime(whole))}.{milliseconds:03}"


def times(lines: Iterable[Line]) -> str:
    """Return how often something has happened, such as ``, 12 times``. For once, the result is empty."""
    count = sum(line.count for line in lines)
    return f", {count:,} times" if count > 1 else ""


def object_name(line: Line) -> str:
    """Return the namespace and the name in a line, such as ``default/web``."""
    return f"{line.namespace}/{line.name}" if line.namespace and line.name else line.name


def subjects(findings: Sequence[Finding]) -> str:
    """Return the subject of the first finding and the number of the others, as in ``Pod default/a and 2 more``."""
    others = len({finding.subject for finding in findings}) - 1
    return f"{findings[0].subject} and {others:,} more" if others else str(findings[0].subject)


def writer_of(line: Line) -> str:
    """Return the field manager or the program behind a request or a change, and its user: ``kubectl (alice)``."""
    program = line.manager or (line.client if isinstance(line, Request) else "")
    if not line.user:
        return f"{program} (without valid credentials)" if program else "the server"
    return f"{program} ({line.user})"


def program_of(line: Line) -> str:
    """Return the shortest name for who is behind a line: the field manager, the program, or one of our controllers."""
    if line.origin == "server" and line.user.startswith(SERVICE_ACCOUNT):
        return line.user.rpartition(":")[2]
    return line.manager or getattr(line, "client", "") or line.user or "the server"


def action_of(line: Line) -> str:
    """Return the verb of a request or a change, with its subresource, such as ``patch /status``."""
    return f"{line.verb} /{line.subresource}" if line.subresource else line.verb


def endpoint_of(request: Request) -> str:
    """Return the resource or the path of a request, such as ``deployments.apps/status`` or ``/version``."""
    if not request.resource:
        return request.path
    resource = f"{request.resource}.{request.group}" if request.group else request.resource
    return f"{resource}/{request.subresource}" if request.subresource else resource


def describe_subjects(text: str, findings: Sequence[Finding]) -> str:
    """Return a text about the first of some findings, after their subjects if they have any."""
    return f"{subjects(findings)}: {text}" if findings[0].subject.kind else text


def describe_requests(findings: Sequence[Finding]) -> str:
    """Return the action, the objects and the client of similar requests: ``patch Pod a and 2 more by kubectl``."""
    first = findings[0].line
    target = subjects(findings)
    count = times(finding.line for finding in findings)
    return f"{action_of(first)} {target} by {program_of(first)}{count}".lstrip()
