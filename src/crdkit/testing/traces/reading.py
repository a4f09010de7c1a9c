"""Reads a trace file, and sorts its lines into sections."""

from collections.abc import Callable, Iterable, Iterator
from functools import partial
from pathlib import Path
from typing import BinaryIO, Final

import msgspec

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.garbage import paused_garbage_collection
from crdkit.apiserver.trace.lines import (
    HEADER,
    NO_OBJECT,
    SIGNATURE,
    VERSION,
    AnyLine,
    ChangeLine,
    Delivery,
    End,
    Log,
    Note,
    ObjectJson,
    Request,
    Start,
    Unchanged,
    Wait,
    decode,
)

MAX_FILE_BYTES: Final = 512 * 1024 * 1024
"""Twice the size from which a trace takes no more sections. All of a trace is kept in memory."""
_MAX_LINE_BYTES: Final = 32 * 1024 * 1024
_CUT_AT_START: Final = "the trace is cut off before its first section"


class InvalidTrace(ValueError):
    """A file is not a trace, or is damaged."""


class Section(Start):
    """The trace of one server, or of one test in pytest: the fields of its first line, and its other lines."""

    lines: list[Request | ChangeLine | Note] = msgspec.field(default_factory=list)
    deliveries: list[Delivery] = msgspec.field(default_factory=list)
    waits: list[Wait] = msgspec.field(default_factory=list)
    unchanged: list[ChangeLine] = msgspec.field(default_factory=list)
    """Objects that existed at the end, and of which the section has no change."""
    logs: list[Log] = msgspec.field(default_factory=list)
    end: float = 0.0
    """The time of the last line."""
    is_complete: bool = False
    """Whether the section has its last line, which it lacks if the file is cut off or the server was killed."""

    @property
    def ending(self) -> str:
        """The words for the moment `end`. Nothing is known about the real end of a section that is cut off."""
        return "the end" if self.is_complete else "the last recorded moment"

    def of_type[T](self, line_type: type[T]) -> list[T]:
        """Return the requests, the changes or the notes."""
        return [line for line in self.lines if isinstance(line, line_type)]


def is_trace(path: Path) -> bool:
    """Return whether a path is that of a file which begins as a trace does."""
    try:
        if not path.is_file():
            return False
        with path.open("rb") as file:
            return bool(SIGNATURE.match(file.read(len(HEADER))))
    except OSError:
        return False


def read(path: Path, advance: Callable[[int], object] | None = None) -> list[Section]:
    """Return the sections of a trace file. Raises `InvalidTrace` or `OSError`.

    ``advance`` is called after each line, with the number of MiB that it has completed.
    """
    if path.stat().st_size < len(HEADER) and HEADER.startswith(start := path.read_bytes()):
        raise InvalidTrace(f"{path}: {_CUT_AT_START if start else 'the file is empty'}")
    if not is_trace(path):
        raise InvalidTrace(f"{path} is not a trace of crdkit")
    if path.stat().st_size > MAX_FILE_BYTES:
        raise InvalidTrace(f"{path} is larger than {MAX_FILE_BYTES >> 20} MiB, which is the limit for a trace")
    with path.open("rb") as file:
        lines = _limited_lines(file)
        try:
            _check_header(next(lines))
            return parse(_reported(lines, advance) if advance else lines)
        except InvalidTrace as error:
            raise InvalidTrace(f"{path}: {error}") from error


def _limited_lines(file: BinaryIO) -> Iterator[bytes]:
    for number, line in enumerate(iter(partial(file.readline, _MAX_LINE_BYTES + 1), b""), 1):
        if len(line) > _MAX_LINE_BYTES:
            raise InvalidTrace(f"line {number} is longer than {_MAX_LINE_BYTES >> 20} MiB, which is the limit")
        yield line


def _reported(lines: Iterable[bytes], advance: Callable[[int], object]) -> Iterator[bytes]:
    size = 0
    for line in lines:
        advance(((size + len(line)) >> 20) - (size >> 20))
        size += len(line)
        yield line


def _check_header(line: bytes) -> None:
    try:
        version = json.decode(line).get("version")
    except ValueError as error:
        raise InvalidTrace("line 1 is damaged: it is not JSON") from error
    if version != VERSION:
        raise InvalidTrace(f"this version of crdkit reads only traces of version {VERSION}")


def parse(lines: Iterable[bytes]) -> list[Section]:
    """Return the sections in the lines that follow the header of a trace. Raises `InvalidTrace`."""
    sections: list[Section] = []
    objects: dict[str, ObjectJson] = {}
    with paused_garbage_collection():
        for number, data in enumerate(lines, 2):
            if data.isspace():
                continue
            if not data.endswith(b"\n"):
                _add_unfinished(sections)
                break
            try:
                line = decode(data)
            except ValueError as error:
                raise InvalidTrace(f"line {number} is damaged: {error}") from error
            if isinstance(line, Start):
                sections.append(Section(**msgspec.structs.asdict(line), end=line.time))
                objects = {}
            elif not sections:
                raise InvalidTrace(f"line {number} is damaged: expected a section")
            elif line:
                _add(sections[-1], line, objects)
    return sections


def _add_unfinished(sections: list[Section]) -> None:
    """Account for a last line that is cut off. After a complete section, it is all that remains of another one."""
    if not sections:
        raise InvalidTrace(_CUT_AT_START)
    last = sections[-1]
    if last.is_complete:
        sections.append(Section(title="(title missing)", time=last.end, end=last.end, kube_version=last.kube_version))


def _add(section: Section, line: AnyLine, objects: dict[str, ObjectJson]) -> None:
    """Add a line to a section. ``objects`` has the last state in that section for each storage key."""
    section.end = max(section.end, line.time)
    match line:
        case Request() | Note():
            section.lines.append(line)
        case Unchanged():
            section.unchanged.append(line)
        case ChangeLine():
            if not line.previous_json and line.operation != "create":
                line.previous_json = objects.get(line.key, NO_OBJECT)
            objects[line.key] = line.object_json
            section.lines.append(line)
        case Delivery():
            section.deliveries.append(line)
        case Wait():
            section.waits.append(line)
        case Log():
            section.logs.append(line)
        case End():
            section.is_complete = True
