"""The types of the lines of a trace file, which both its writer and its reader use.

``docs/reference/traces.md`` describes the format and the meaning of each field. A field that has its default value is
left out of a line, and the reader ignores the fields that it does not know.
"""

import re
from collections.abc import Sequence
from typing import Annotated, Final, NamedTuple, get_args

import msgspec

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apiserver.trace.entries import Origin

FORMAT: Final = "crdkit-trace"
VERSION: Final = 1
HEADER: Final = json.encode({"format": FORMAT, "version": VERSION}) + b"\n"
SIGNATURE: Final = re.compile(rb'\A\{"format":"%s"' % FORMAT.encode())
"""The regular expression that recognizes a trace file of any version."""
MAX_SECONDS: Final = 2**34
"""A bound on times, so that each can be shown as a date."""
_SERVER_ORIGINS: Final = ("", Origin.SERVER)

type Time = Annotated[float, msgspec.Meta(ge=0, lt=MAX_SECONDS)]
"""A time in Unix seconds."""


class ObjectId(NamedTuple):
    """The resource, the namespace and the name of an object. For a collection, the name is empty."""

    group: str
    resource: str
    namespace: str
    name: str


class ObjectJson(bytes):
    """An object in a line. It stays JSON until it is needed, which takes a tenth of the memory."""

    __slots__ = ()

    def has(self, text: bytes) -> bool:
        """Return whether the JSON contains some text, which is much quicker to find out than to decode it."""
        return self.find(text) >= 0

    def decoded(self) -> JsonObject:
        """Return the object, which is empty if there is none."""
        result: JsonObject = json.decode(bytes(self) or b"{}")
        return result


NO_OBJECT: Final = ObjectJson()
_ENCODER: Final = msgspec.json.Encoder(
    enc_hook=lambda value: msgspec.Raw(value) if isinstance(value, ObjectJson) else str(value)
)
"""The other type that it does not know is a subclass of `str`, as some warnings have."""


class Typed(msgspec.Struct, tag_field="type", rename="camel", omit_defaults=True, eq=False, gc=False):
    """Any line after the header."""

    time: Time = 0.0

    def encode(self) -> bytes:
        """Return the line with its line break."""
        try:
            return _ENCODER.encode(self) + b"\n"
        except UnicodeEncodeError:  # A path or a header was not UTF-8.
            fields = msgspec.to_builtins(
                self, enc_hook=lambda value: value.decoded() if isinstance(value, ObjectJson) else str(value)
            )
            return json.encode(fields) + b"\n"


class Start(Typed, tag="section"):
    """The first line of a section, which is the trace of one server, or of one test in pytest."""

    title: str = ""
    kube_version: str = ""
    controllers: bool = False
    simulate: bool = False
    begins_later: bool = False
    failed: bool = False
    failure: str = ""
    """The place, the statement and the error with which the test has failed, on several lines."""
    omitted: int = 0
    leftovers: int = 0
    """The number of entries in the period of a test that are left out, since they belong to an earlier test."""


class End(Typed, tag="end"):
    """The last line of a section."""


class Log(Typed, tag="log"):
    """The last ``lines`` that the program or the logger ``name`` has written, and the time of each."""

    name: str = ""
    times: Sequence[Time] = ()
    lines: Sequence[str] = ()
    omitted: int = 0
    """The number of earlier lines."""

    def __post_init__(self) -> None:
        if len(self.times) != len(self.lines):
            raise ValueError("times and lines differ in length")


class Line(Typed):
    """The fields that the lines about objects share."""

    origin: str = ""
    user: str = ""
    manager: str = ""
    verb: str = ""
    group: str = ""
    resource: str = ""
    subresource: str = ""
    kind: str = ""
    namespace: str = ""
    name: str = ""
    reason: str = ""
    repeats: int = 0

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


class Request(Line, tag="request"):
    """A line about a request."""

    impersonator: str = ""
    generate_name: str = ""
    client: str = ""
    version: str = ""
    path: str = ""
    label_selector: str = ""
    field_selector: str = ""
    code: int = 0
    seconds: float = 0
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
    dropped_by_gates: Sequence[str] = ()
    ignored: Sequence[str] = ()
    failed_webhooks: Sequence[str] = ()
    ignored_webhooks: Sequence[str] = ()

    @property
    def is_for_missing_object(self) -> bool:
        """Whether the request was rejected because its object does not exist."""
        return self.not_found and not self.unserved and not self.fault


class ChangeLine(Line, tag="change"):
    """A line about a change."""

    operation: str = ""
    revision: int = 0
    key: str = ""
    previous_json: ObjectJson = msgspec.field(default=NO_OBJECT, name="previous")
    object_json: ObjectJson = msgspec.field(default=NO_OBJECT, name="object")

    @property
    def object(self) -> JsonObject:
        """The object after the change, which is empty after a deletion."""
        return self.object_json.decoded()

    @property
    def previous(self) -> JsonObject:
        """The object before the change, which is empty before a creation."""
        return self.previous_json.decoded()


class Unchanged(ChangeLine, tag="object"):
    """A line about an object that existed at the end of a section, which has no change of it."""


class Note(Line, tag="note"):
    """A line about a decision of a controller or of the simulation."""

    category: str = ""
    message: str = ""
    details: Sequence[str] = ()


class Delivery(Line, tag="delivery"):
    """A line about the changes that one watch has received, or about its end."""

    client: str = ""
    revisions: Sequence[int] = ()
    ended: bool = False
    seconds: float = 0


class Wait(Line, tag="wait"):
    """A line about a call of a wait method of the test server, which ended at ``time``."""

    seconds: float = 0
    message: str = ""
    failed: bool = False
    finding: str = ""
    """If the wait is a step of ``crdkit explore`` and no part of a test, what was wrong after it."""


type AnyLine = Start | End | Log | Request | ChangeLine | Unchanged | Note | Delivery | Wait


class _Other(msgspec.Struct):
    """A line of any type."""

    type: str


def _object_json(_type: type, value: Json) -> ObjectJson:
    if not isinstance(value, dict):
        raise TypeError("Expected `object`")
    return ObjectJson(json.encode(value))


_DECODER: Final = msgspec.json.Decoder(AnyLine, dec_hook=_object_json)
_TAGS: Final = {line_type.__struct_config__.tag for line_type in get_args(AnyLine.__value__)}


def decode(data: bytes) -> AnyLine | None:
    """Return a line, or None if it has a type that a later version has added. Raises `ValueError`."""
    try:
        return _DECODER.decode(data)
    except msgspec.ValidationError:
        if msgspec.json.decode(data, type=_Other).type in _TAGS:
            raise
        return None
    except RecursionError as error:
        raise ValueError("it is nested too deeply") from error
