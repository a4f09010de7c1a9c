"""Reads a trace file. ``docs/reference/traces.md`` describes its format and the meaning of each field."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import field, fields
from functools import cache, partial
from pathlib import Path
from typing import Any, Final, TypeVar, cast

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apiserver.observability.trace_format import FORMAT, VERSION
from crdkit.apiserver.trace.entries import Origin

T = TypeVar("T")

_MAX_LINE_BYTES: Final = 32 * 1024 * 1024
_MAGIC: Final = b'{"format":"%s"' % FORMAT.encode()


class InvalidTrace(ValueError):
    """A file is not a trace, or is damaged."""


@record(frozen=False, eq=False, kw_only=True)
class Line:
    """The fields that requests, changes and notes share."""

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
        return self.origin in ("", Origin.SERVER)


@record(frozen=False, eq=False, kw_only=True)
class Request(Line):
    """A line about a request."""

    impersonator: str = ""
    generate_name: str = ""
    digest: str = ""
    client: str = ""
    version: str = ""
    path: str = ""
    code: int = 0
    seconds: float = 0.0
    message: str = ""
    denied_verb: str = ""
    denial_reason: str = ""
    unserved: bool = False
    not_found: bool = False
    dry_run: bool = False
    fault: str = ""
    revisions: list[int] = field(default_factory=list)
    causes: list[str] = field(default_factory=list)
    warnings: list[str] = field(default_factory=list)
    dropped: list[str] = field(default_factory=list)
    dropped_in_storage: list[str] = field(default_factory=list)
    ignored: list[str] = field(default_factory=list)
    failed_webhooks: list[str] = field(default_factory=list)
    ignored_webhooks: list[str] = field(default_factory=list)

    @property
    def is_for_missing_object(self) -> bool:
        """Whether the request was rejected because its object does not exist."""
        return self.not_found and not self.unserved and not self.fault


@record(frozen=False, eq=False, kw_only=True)
class Change(Line):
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
    details: list[str] = field(default_factory=list)


@record(frozen=False, eq=False, slots=False, kw_only=True)
class Section:
    """The trace of one server, or of one test in pytest."""

    title: str = ""
    time: float = 0.0
    kube_version: str = ""
    controllers: bool = False
    simulate: bool = False
    failed: bool = False
    omitted: int = 0
    lines: list[Request | Change | Note] = field(default_factory=list, init=False)
    end: float = field(default=0.0, init=False)
    """The time of the last line."""
    is_complete: bool = field(default=False, init=False)
    """Whether the section has its last line, which that of a killed server lacks."""

    def of_type(self, line_type: type[T]) -> list[T]:
        """Return the requests, the changes or the notes."""
        return [line for line in self.lines if isinstance(line, line_type)]


_LINE_TYPES: Final[Mapping[str, type[Request | Change | Note]]] = {"request": Request, "change": Change, "note": Note}
_JSON_TYPES: Final[Mapping[str, tuple[type, ...]]] = {
    "str": (str,),
    "int": (int,),
    "float": (int, float),
    "bool": (bool,),
    "list[str]": (list,),
    "list[int]": (list,),
}


def is_trace(path: Path) -> bool:
    """Return whether a path is that of a file which begins as a trace does."""
    try:
        if not path.is_file():
            return False
        with path.open("rb") as file:
            return file.read(len(_MAGIC)) == _MAGIC
    except OSError:
        return False


def read(path: Path) -> list[Section]:
    """Return the sections of a trace file. Raises `InvalidTrace` or `OSError`."""
    if not is_trace(path):
        path.stat()
        raise InvalidTrace(f"{path} is not a trace of crdkit")
    with path.open("rb") as file:
        lines = iter(partial(file.readline, _MAX_LINE_BYTES), b"")
        try:
            _check_header(next(lines))
            return parse(lines)
        except InvalidTrace as error:
            raise InvalidTrace(f"{path}: {error}") from error


def _check_header(line: bytes) -> None:
    version = _decode(line, 1).get("version")
    if version != VERSION:
        raise InvalidTrace(f"this version of crdkit reads only traces of version {VERSION}")


def parse(lines: Iterable[bytes]) -> list[Section]:
    """Return the sections in the lines that follow the header of a trace. Raises `InvalidTrace`."""
    sections: list[Section] = []
    objects: dict[str, bytes] = {}
    for number, values in _decode_all(lines):
        line_type = values.get("type")
        if line_type == "section":
            sections.append(_build(Section, values, number))
            objects = {}
        elif not sections or not isinstance(line_type, str):
            raise InvalidTrace(f"line {number} is damaged: expected a section or an entry")
        elif line_type in _LINE_TYPES:
            line = _build(_LINE_TYPES[line_type], values, number)
            sections[-1].lines.append(line)
            if isinstance(line, Change):
                line.previous_json = _encoded_object(values, "previous", number)
                if not line.previous_json and line.operation != "create":
                    line.previous_json = objects.get(line.key, b"")
                line.object_json = objects[line.key] = _encoded_object(values, "object", number)
        elif line_type == "end":
            sections[-1].is_complete = True
        sections[-1].end = max(sections[-1].end, _build(Line, {"time": values.get("time", 0)}, number).time)
    return sections


def _decode_all(lines: Iterable[bytes]) -> Iterator[tuple[int, JsonObject]]:
    for number, line in enumerate(lines, 2):
        if not line.endswith(b"\n") and len(line) < _MAX_LINE_BYTES:
            return  # The server was killed, or the disk became full, in the middle of the last line.
        yield number, _decode(line, number)


def _decode(line: bytes, number: int) -> JsonObject:
    try:
        values = json.decode(line)
    except (ValueError, RecursionError) as error:
        raise InvalidTrace(f"line {number} is damaged: it is not JSON") from error
    if not isinstance(values, dict):
        raise InvalidTrace(f"line {number} is damaged: it is not a JSON object")
    return values


def _build(line_type: type[T], values: JsonObject, number: int) -> T:
    """Create a line or a section from the fields that its class has. Later versions may add others."""
    attributes = _attributes(cast("Any", line_type))
    arguments = {}
    for name in values.keys() & attributes.keys():
        attribute, annotation = attributes[name]
        if not _has_type(values[name], annotation):
            raise InvalidTrace(f"line {number} is damaged: {name} has the wrong type")
        arguments[attribute] = values[name]
    return line_type(**arguments)


def _encoded_object(values: JsonObject, name: str, number: int) -> bytes:
    if name not in values:
        return b""
    if not isinstance(values[name], dict):
        raise InvalidTrace(f"line {number} is damaged: {name} has the wrong type")
    return bytes(memoryview(json.encode(values[name])))  # The encoder's buffer can be much larger than its contents.


def _has_type(value: Json, annotation: str) -> bool:
    if type(value) not in _JSON_TYPES[annotation]:
        return False
    items: Sequence[Json] = value if isinstance(value, list) else ()
    return all(_has_type(item, annotation.removeprefix("list[").removesuffix("]")) for item in items)


@cache
def _attributes(line_type: Any) -> dict[str, tuple[str, str]]:
    """Return the name and the annotation of each attribute of a class, by its name in JSON."""
    attributes = {}
    for attribute in fields(line_type):
        if attribute.init:
            first, *others = attribute.name.split("_")
            attributes[first + "".join(map(str.title, others))] = attribute.name, str(attribute.type)
    return attributes
