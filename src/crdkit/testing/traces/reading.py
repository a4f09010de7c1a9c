"""Reads a trace file. ``docs/reference/traces.md`` describes its format and the meaning of each field."""

from __future__ import annotations

import gc
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import field, fields
from functools import lru_cache, partial
from pathlib import Path
from typing import Any, BinaryIO, Final, NamedTuple, TypeVar

import orjson

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apiserver.observability.trace_format import HEADER, SIGNATURE, VERSION
from crdkit.apiserver.trace.entries import Origin

T = TypeVar("T")

MAX_FILE_BYTES: Final = 512 * 1024 * 1024
"""Twice the size from which a trace takes no more sections. All of a trace is kept in memory."""
_MAX_LINE_BYTES: Final = 32 * 1024 * 1024
MAX_SECONDS: Final = 2**34
"""A bound on times, so that each can be shown as a date."""
_SERVER_ORIGINS: Final = ("", Origin.SERVER)


class InvalidTrace(ValueError):
    """A file is not a trace, or is damaged."""


class ObjectId(NamedTuple):
    """The resource, the namespace and the name of an object. For a collection, the name is empty."""

    group: str
    resource: str
    namespace: str
    name: str


@record(frozen=False, eq=False, kw_only=True)
class Line:
    """The fields that the lines of a section share."""

    time: float = 0.0
    repeats: int = 0
    group: str = ""
    resource: str = ""
    kind: str = ""
    namespace: str = ""
    name: str = ""
    user: str = ""
    manager: str = ""
    verb: str = ""
    subresource: str = ""
    origin: str = ""
    reason: str = ""

    @property
    def count(self) -> int:
        """The number of entries that the line stands for."""
        return self.repeats + 1

    @property
    def is_by_server(self) -> bool:
        """Whether a request or a change is the work of the server's controllers or of the simulation."""
        return self.origin in _SERVER_ORIGINS

    @property
    def object_id(self) -> ObjectId:
        """The object or the collection that the line is about. Two groups serve the same Events."""
        group = "" if self.group == "events.k8s.io" else self.group
        return ObjectId(group, self.resource, self.namespace, self.name)


@record(frozen=False, eq=False, kw_only=True)
class Request(Line):
    """A line about a request."""

    impersonator: str = ""
    generate_name: str = ""
    client: str = ""
    version: str = ""
    path: str = ""
    label_selector: str = ""
    field_selector: str = ""
    code: int = 0
    seconds: float = 0.0
    message: str = ""
    denied_verb: str = ""
    denial_reason: str = ""
    unserved: bool = False
    not_found: bool = False
    dry_run: bool = False
    empty_patch: bool = False
    fault: str = ""
    lost_against: int = 0
    attempted: Sequence[JsonObject] = ()
    revisions: Sequence[int] = ()
    causes: Sequence[str] = ()
    warnings: Sequence[str] = ()
    dropped: Sequence[str] = ()
    dropped_in_storage: Sequence[str] = ()
    ignored: Sequence[str] = ()
    failed_webhooks: Sequence[str] = ()
    ignored_webhooks: Sequence[str] = ()

    @property
    def is_for_missing_object(self) -> bool:
        """Whether the request was rejected because its object does not exist."""
        return self.not_found and not self.unserved and not self.fault


@record(frozen=False, eq=False, kw_only=True)
class ChangeLine(Line):
    """A line about a change. Its objects stay JSON until they are needed, which takes a tenth of the memory."""

    operation: str = ""
    revision: int = 0
    key: str = ""
    object_json: bytes = field(default=b"", init=False)
    previous_json: bytes = field(default=b"", init=False)

    @property
    def object(self) -> JsonObject:
        """The object after the change, which is empty after a deletion."""
        result: JsonObject = json.decode(self.object_json or b"{}")
        return result

    @property
    def previous(self) -> JsonObject:
        """The object before the change, which is empty before a creation."""
        result: JsonObject = json.decode(self.previous_json or b"{}")
        return result


@record(frozen=False, eq=False, kw_only=True)
class Note(Line):
    """A line about a decision of a controller or of the simulation."""

    category: str = ""
    message: str = ""
    details: Sequence[str] = ()


@record(frozen=False, eq=False, kw_only=True)
class Delivery(Line):
    """A line about the changes that one watch has received, or about its end."""

    client: str = ""
    revisions: Sequence[int] = ()
    ended: bool = False
    seconds: float = 0.0


@record(frozen=False, eq=False, kw_only=True)
class Wait(Line):
    """A line about a call of a wait method of the test server, which ended at ``time``."""

    seconds: float = 0.0
    message: str = ""
    failed: bool = False


@record(frozen=False, eq=False, kw_only=True)
class Log:
    """The last ``lines`` that the program or the logger ``name`` has written, and the time of each."""

    name: str = ""
    times: Sequence[float] = ()
    lines: Sequence[str] = ()
    omitted: int = 0
    """The number of earlier lines."""


@record(frozen=False, eq=False, slots=False, kw_only=True)
class Section:
    """The trace of one server, or of one test in pytest."""

    title: str = ""
    time: float = 0.0
    kube_version: str = ""
    controllers: bool = False
    simulate: bool = False
    begins_later: bool = False
    failed: bool = False
    failure: str = ""
    """The place, the statement and the error with which the test has failed, on several lines."""
    omitted: int = 0
    lines: list[Request | ChangeLine | Note] = field(default_factory=list, init=False)
    deliveries: list[Delivery] = field(default_factory=list, init=False)
    waits: list[Wait] = field(default_factory=list, init=False)
    unchanged: list[ChangeLine] = field(default_factory=list, init=False)
    """Objects that existed at the end, and of which the section has no change."""
    logs: list[Log] = field(default_factory=list, init=False)
    end: float = field(default=0.0, init=False)
    """The time of the last line."""
    is_complete: bool = field(default=False, init=False)
    """Whether the section has its last line, which that of a killed server lacks."""

    def of_type(self, line_type: type[T]) -> list[T]:
        """Return the requests, the changes or the notes."""
        return [line for line in self.lines if isinstance(line, line_type)]


_JSON_TYPES: Final[Mapping[str, frozenset[type]]] = {
    "str": frozenset([str]),
    "int": frozenset([int]),
    "float": frozenset([int, float]),
    "bool": frozenset([bool]),
    "JsonObject": frozenset([dict]),
}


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

    ``advance`` is called with the number of bytes in each line that has been read.
    """
    if not is_trace(path):
        path.stat()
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
    for line in lines:
        advance(len(line))
        yield line


def _check_header(line: bytes) -> None:
    try:
        version = _decode(line).get("version")
    except InvalidTrace as error:
        raise InvalidTrace(f"line 1 is damaged: {error}") from error
    if version != VERSION:
        raise InvalidTrace(f"this version of crdkit reads only traces of version {VERSION}")


def parse(lines: Iterable[bytes]) -> list[Section]:
    """Return the sections in the lines that follow the header of a trace. Raises `InvalidTrace`."""
    sections: list[Section] = []
    objects: dict[str, bytes] = {}
    with paused_garbage_collection():
        for number, line in enumerate(lines, 2):
            if not line.endswith(b"\n"):
                break  # The server was killed, or the disk became full, in the middle of the last line.
            try:
                values = _decode(line)
                if values.get("type") == "section":
                    sections.append(_build(Section, values))
                    objects = {}
                elif not sections or not isinstance(values.get("type"), str):
                    raise InvalidTrace("expected a section or an entry")  # noqa: TRY301 (gets its line number below)
                else:
                    _add(sections[-1], values, objects)
                sections[-1].end = max(sections[-1].end, _checked_time(values.get("time", 0)))
            except InvalidTrace as error:
                raise InvalidTrace(f"line {number} is damaged: {error}") from error
    return sections


@contextmanager
def paused_garbage_collection() -> Iterator[None]:
    """Turn off the collection of cycles in a block. It would take a third of the time for a large trace."""
    was_enabled = gc.isenabled()
    gc.disable()
    try:
        yield
    finally:
        if was_enabled:
            gc.enable()


def _add(section: Section, values: JsonObject, objects: dict[str, bytes]) -> None:
    """Add a line to a section. ``objects`` has the last state in that section for each storage key."""
    match values["type"]:
        case "request":
            section.lines.append(_build(Request, values))
        case "change":
            section.lines.append(_build_change(values, objects))
        case "delivery":
            section.deliveries.append(_build(Delivery, values))
        case "note":
            section.lines.append(_build(Note, values))
        case "wait":
            section.waits.append(_build(Wait, values))
        case "object":
            section.unchanged.append(_build_change(values, objects))
        case "log":
            log = _build(Log, values)
            if len(list(map(_checked_time, log.times))) != len(log.lines):
                raise InvalidTrace("times and lines differ in length")
            section.logs.append(log)
        case "end":
            section.is_complete = True


def _decode(line: bytes) -> JsonObject:
    try:
        values = _loads(line)
    except (ValueError, RecursionError) as error:
        raise InvalidTrace("it is not JSON") from error
    if not isinstance(values, dict):
        raise InvalidTrace("it is not a JSON object")
    return values


def _loads(line: bytes) -> Json:
    try:
        return orjson.loads(line)
    except orjson.JSONDecodeError:  # Our own decoder is slower, but accepts the deepest objects that the server does.
        return json.decode(line)


def _checked_time(value: Json) -> float:
    if type(value) not in _JSON_TYPES["float"]:
        raise InvalidTrace("time has the wrong type")
    if not 0 <= value < MAX_SECONDS:
        raise InvalidTrace("time is out of range")
    return float(value)


def _build_change(values: JsonObject, objects: dict[str, bytes]) -> ChangeLine:
    change = _build(ChangeLine, values)
    change.previous_json = _encoded_object(values, "previous")
    if not change.previous_json and change.operation != "create":
        change.previous_json = objects.get(change.key, b"")
    change.object_json = objects[change.key] = _encoded_object(values, "object")
    return change


def _encoded_object(values: JsonObject, name: str) -> bytes:
    if name not in values:
        return b""
    if not isinstance(values[name], dict):
        raise InvalidTrace(f"{name} has the wrong type")
    return bytes(memoryview(json.encode(values[name])))  # The encoder's buffer can be much larger than its contents.


def _build(line_type: type[T], values: JsonObject) -> T:
    """Create a line or a section from the fields that its class has. Later versions may add others."""
    layout = _layout(line_type, tuple(values), tuple(map(type, values.values())))  # type: ignore[arg-type]
    for name, item_types in layout.lists:
        if not item_types.issuperset(map(type, values[name])):
            raise InvalidTrace(f"{name} has the wrong type")
    line = line_type()
    for name, attribute in layout.attributes:
        setattr(line, attribute, values[name])
    return line


class _Layout(NamedTuple):
    """The attribute for each known field of a line, and the types that the items of each list may have."""

    attributes: Sequence[tuple[str, str]]
    lists: Sequence[tuple[str, frozenset[type]]]


@lru_cache(maxsize=1000)
def _layout(line_type: Any, names: Sequence[str], types: Sequence[type]) -> _Layout:
    """Check the types of the fields of a line. Most lines have the same fields as an earlier one."""
    found = dict(zip(names, types, strict=True))
    attributes = []
    lists = []
    for attribute in fields(line_type):
        first, *others = attribute.name.split("_")
        name = first + "".join(map(str.title, others))
        if not attribute.init or name not in found:
            continue
        annotation = str(attribute.type)
        if annotation.startswith("Sequence[") and found[name] is list:
            lists.append((name, _JSON_TYPES[annotation.removeprefix("Sequence[").removesuffix("]")]))
        elif found[name] not in _JSON_TYPES.get(annotation, ()):
            raise InvalidTrace(f"{name} has the wrong type")
        attributes.append((name, attribute.name))
    return _Layout(attributes, lists)
