"""`Fact`, a line of a summary, and the words that all facts share."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterable, Sequence
from typing import Final, NamedTuple

from crdkit.apimachinery.meta.grouping import grouped
from crdkit.testing.traces.reading import Change, Line, Request, Section

_MAX_NAMES: Final = 3
_WORD: Final = re.compile(r"[a-zA-Z0-9]+")


class Fact(NamedTuple):
    """A statement about what a server saw. ``example`` is the first line of the trace that it is about.

    A fact that ``is_minor`` is the first to be left out. ``details`` are further lines, such as a program's output.
    """

    text: str
    example: Line
    is_minor: bool = False
    details: Sequence[str] = ()


def without_names(text: str, *names: str) -> str:
    """Return what a text has in common with those about other objects. A name inside a longer word is kept.

    The result is only for comparing.
    """
    result = _mark_words(text)
    for name in sorted(names, key=len, reverse=True):  # A namespace may contain the name of its object.
        result = result.replace(_mark_words(name), "")
    return result


def _mark_words(text: str) -> str:
    return _WORD.sub(r"<\g<0>>", text)


def histories(section: Section) -> list[list[Change]]:
    """Return the changes of each object of a section. An object that is created again continues its history."""
    return list(grouped(section.of_type(Change), lambda change: change.key).values())


def listed(names: Iterable[str]) -> str:
    """Return the first of some distinct names and the number of the others, as in ``a, b, c and 2 more``."""
    distinct = list(dict.fromkeys(names))
    text = ", ".join(distinct[:_MAX_NAMES])
    return f"{text} and {len(distinct) - _MAX_NAMES} more" if len(distinct) > _MAX_NAMES else text


def times(lines: Collection[Line]) -> str:
    """Return how often something has happened, such as ``, 12 times``. For once, the result is empty."""
    count = sum(line.count for line in lines)
    return f", {count:,} times" if count > 1 else ""


def object_name(line: Line) -> str:
    """Return the namespace and the name in a line, such as ``default/web``."""
    return f"{line.namespace}/{line.name}" if line.namespace and line.name else line.name


def described(line: Line) -> str:
    """Return the kind and the name in a change or a note, such as ``Deployment default/web``."""
    return f"{line.kind} {object_name(line)}"


def with_others(first: str, names: Iterable[str]) -> str:
    """Return the name of one object and the number of the others among ``names``, as in ``Pod a and 2 more``."""
    count = len(set(names)) - 1
    return f"{first} and {count:,} more" if count > 0 else first


def writer_of(line: Line) -> str:
    """Return the field manager or the program behind a request or a change, and its user: ``kubectl (alice)``."""
    program = line.manager or (line.client if isinstance(line, Request) else "")
    if not line.user:
        return f"{program} (without valid credentials)" if program else "the server"
    return f"{program} ({line.user})"


def endpoint_of(request: Request) -> str:
    """Return the resource or the path of a request, such as ``deployments.apps/status`` or ``/version``."""
    if not request.resource:
        return request.path
    resource = f"{request.resource}.{request.group}" if request.group else request.resource
    return f"{resource}/{request.subresource}" if request.subresource else resource


def _target_name(request: Request) -> str:
    if request.generate_name and not request.name:
        return f"{request.namespace}/{request.generate_name}*".removeprefix("/")
    return object_name(request)


def targets(requests: Sequence[Request]) -> str:
    """Return the verb and the objects of similar requests, such as ``patch pods default/a and 2 more``."""
    first = requests[0]
    names = list(filter(None, map(_target_name, requests)))
    return f"{first.verb} {endpoint_of(first)} {with_others(names[0], names) if names else ''}".rstrip()
