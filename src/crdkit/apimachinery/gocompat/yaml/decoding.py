"""Decodes YAML to JSON values as Kubernetes does (sigs.k8s.io/yaml): ``{1: 1e3}`` becomes ``{"1": 1000}``.

Values are built from the parser's event stream, because the loader of some PyYAML releases overflows the C stack on
deeply nested input.
"""

import copy
import math
import re
import struct
import sys
from contextlib import suppress
from typing import Any, Final, NamedTuple

import yaml as pyyaml
from yaml import MappingEndEvent, MappingStartEvent, ScalarEvent, SequenceEndEvent

from crdkit.apimachinery.gocompat import fmt, json, numeric
from crdkit.apimachinery.gocompat.json import JsonError
from crdkit.apimachinery.gocompat.nesting import MAX_DEPTH
from crdkit.apimachinery.gocompat.yaml import dialect
from crdkit.apimachinery.gocompat.yaml.scalars import YamlError, format_non_finite, resolve, resolve_tagged
from crdkit.apimachinery.gocompat.yaml.text import to_text

_Parser: Any = getattr(pyyaml, "CSafeLoader", pyyaml.SafeLoader)
_MERGE_TAG: Final = "tag:yaml.org,2002:merge"
_FLOAT32_OVERFLOW: Final = 2.0**128 - 2.0**103
_UINT64: Final = re.compile(r"[1-9][0-9]{18,19}")
_NODE_BYTES: Final = 4
"""The approximate JSON punctuation per value."""
_PRINTABLE_ASCII: Final = bytes(range(0x20, 0x7F))
_ESCAPE_ONLY_IN_JSON: Final = re.compile(rb"\\(?:/|u[dD][89a-fA-F])")
_SAFE_KEY_LENGTH: Final = 160
_SAFE_DEPTH: Final = 900
"""Within these bounds, JSON cannot hit libyaml's limits of 1,024 bytes per escaped key and 1,000 levels."""


class RepeatedKey(str):
    """A message such as ``line 7: key "a" already set in map``, which also has its parts as data."""

    __slots__ = ("key", "line", "problem")

    key: str
    line: int
    problem: str
    """The message without the line."""


def _repeated_key(key: str, raw_key: Any, line: int) -> RepeatedKey:
    problem = f"key {fmt.go_syntax(raw_key)} already set in map"
    message = RepeatedKey(f"line {line}: {problem}")
    message.key = key
    message.line = line
    message.problem = problem
    return message


class Document(NamedTuple):
    """A YAML document's decoded ``value`` and its ``source`` text.

    ``duplicates`` has a message for each repeated key, such as ``line 7: key "a" already set in map``.
    """

    value: Any
    duplicates: list[RepeatedKey]
    source: str

    @property
    def node(self) -> Any:
        """PyYAML's node tree, parsed on demand for its line numbers; None if PyYAML cannot build one."""
        with suppress(pyyaml.YAMLError):
            return next(pyyaml.compose_all(self.source, _Parser), None)
        try:
            return next(pyyaml.compose_all(dialect.Masks(self.source).source, _Parser), None)
        except pyyaml.YAMLError:  # a redefined anchor, for example
            return None


def decode(data: bytes) -> tuple[Any, list[str]]:
    """Return the value of the first YAML document and a message for each duplicate key. Raises `YamlError`.

    Most clients send single-line JSON as their server-side apply YAML, so the faster JSON parser is tried on it
    first.
    """
    line = data.rstrip(b"\n")
    if line.startswith(b"{") and not _differs_in_yaml(line):
        with suppress(JsonError):
            value, duplicates = json.decode_strict(line)
            if not duplicates and _normalize_json(value, 0):
                return value, []
    document = read(data)
    return document.value, list(document.duplicates)


def _differs_in_yaml(data: bytes) -> bool:
    """Return whether a YAML parser might read this JSON text differently than a JSON parser does.

    That is possible if the text has bytes other than printable ASCII, a space before a colon, an escaped slash or
    an escaped UTF-16 surrogate.
    """
    return bool(data.translate(None, _PRINTABLE_ASCII) or b" :" in data or _ESCAPE_ONLY_IN_JSON.search(data))


def _normalize_json(container: Any, depth: int) -> bool:
    """Change parsed JSON in place to what the YAML parser would have produced: ``{"a": 1.0}`` becomes ``{"a": 1}``.

    Returns whether that succeeded. It gives up on very long keys and deep nesting, which YAML might not allow.
    """
    if depth > _SAFE_DEPTH:
        return False
    for key, child in container.items() if type(container) is dict else enumerate(container):
        if type(key) is str and len(key) > _SAFE_KEY_LENGTH:
            return False
        kind = type(child)
        if kind is float:
            container[key] = _json_number(child)
        elif (kind is dict or kind is list) and not _normalize_json(child, depth + 1):
            return False
    return True


def read(data: bytes, *, strict_merges: bool = True) -> Document:
    """Decode the first document in a YAML stream, keeping its source for line numbers. Raises `YamlError`.

    With ``strict_merges``, overriding a key that was inherited through ``<<: *anchor`` counts as a duplicate key, as
    in kube-apiserver.
    """
    source = to_text(data)
    try:
        if not dialect.may_pass_wrongly(source):
            try:
                return _Decoder(source, None, strict_merges=strict_merges).document()
            except pyyaml.YAMLError as error:
                if not dialect.may_fail_wrongly(error):
                    raise
        return _Decoder(source, dialect.Masks(source), strict_merges=strict_merges).document()
    except pyyaml.YAMLError as error:
        raise dialect.syntax_error(error, source) from error


class _Anchor(NamedTuple):
    """The value of a YAML anchor (``&name``) and its measurements, used to limit how far aliases expand.

    Each alias (``*name``) adds ``nodes`` values, ``size`` characters and ``height`` levels of nesting.
    """

    value: Any
    nodes: int
    size: int
    height: int


class _Decoder:
    """Turns the YAML parser's event stream into JSON values, rejecting excessive nesting and alias expansion."""

    def __init__(self, source: str, masks: dialect.Masks | None, *, strict_merges: bool) -> None:
        self._strict_merges = strict_merges
        self._source = source
        self._parsed = masks.source if masks else source
        events = _Parser(self._parsed).get_event
        self._events = masks.unmasking(events) if masks else events
        self._next = self._events
        self._has_question_mark = "?" in source
        self._has_escaped_slash = "\\" in source and "\\/" in source  # One character is found much faster.
        self._duplicates: list[RepeatedKey] = []
        self._anchors: dict[str, _Anchor | None] = {}
        self._nodes = self._aliased_nodes = self._size = self._deepest = 0
        self._error: YamlError | None = None
        # Go counts only nodes, which lets aliases of one long string fill the memory.
        self._alias_bytes_left = min(max(128 << 10, 16 * len(source)), 3 << 20)

    def document(self) -> Document:
        self._next()  # the start of the stream
        value = None
        if isinstance(start := self._next(), pyyaml.DocumentStartEvent):
            dialect.check_version(start)
            value = self._value(self._next(), 0)
            self._next()  # the end of the document, or a syntax error
        if self._error:
            raise self._error
        return Document(value, self._duplicates, self._source)

    def _defer_error(self, message: str, event: Any) -> None:
        """Save an error to raise at the end of the document, so that a later syntax error wins, as in Go."""
        self._error = self._error or YamlError(message, _line(event))

    def _value(self, event: Any, depth: int) -> Any:
        value = self._node(event, depth)
        return self._number(value, event) if type(value) is float else value

    def _number(self, value: float, event: Any) -> int | float:
        if not math.isfinite(value):
            self._defer_error(f"json: unsupported value: {fmt.format_float(value)}", event)
        return _json_number(value)

    def _node(self, event: Any, depth: int) -> Any:
        if type(event) is ScalarEvent and event.anchor is None and not event.tag:  # Most nodes take no further call.
            self._nodes += 1
            self._size += len(text := event.value)
            if not event.style:
                return resolve(text)
            if self._has_escaped_slash:
                dialect.check_escapes(event, self._parsed)
            return text
        if event.anchor is None:
            return self._content(event, depth)
        if isinstance(event, pyyaml.AliasEvent):
            return self._alias(event, depth)
        nodes, size, deepest = self._nodes, self._size, self._deepest
        self._anchors[event.anchor], self._deepest = None, depth
        value = self._content(event, depth)
        if self._anchors[event.anchor] is None:  # unless the name was redefined inside the value
            self._anchors[event.anchor] = _Anchor(value, self._nodes - nodes, self._size - size, self._deepest - depth)
        self._reach(deepest)
        return value

    def _alias(self, event: Any, depth: int) -> Any:
        name = event.anchor
        if name not in self._anchors:
            raise YamlError(f"yaml: unknown anchor '{name}' referenced", _line(event))
        anchor = self._anchors[name]
        if anchor is None:
            raise YamlError(f"yaml: anchor '{name}' value contains itself", _line(event))
        self._reach(depth + anchor.height)
        self._nodes += 1 + anchor.nodes
        self._aliased_nodes += anchor.nodes
        self._size += anchor.size
        self._alias_bytes_left -= anchor.size + anchor.nodes * _NODE_BYTES
        if self._alias_bytes_left < 0 or (self._nodes > 1000 and self._aliased_nodes > 0.99 * self._nodes):
            raise YamlError("yaml: document contains excessive aliasing")
        return copy.deepcopy(anchor.value)

    def _reach(self, depth: int) -> None:
        if depth > MAX_DEPTH:
            raise YamlError(dialect.TOO_DEEP)
        self._deepest = max(self._deepest, depth)

    def _content(self, event: Any, depth: int) -> Any:
        self._nodes += 1
        if type(event) is ScalarEvent:
            self._size += len(event.value)
            dialect.check_escapes(event, self._parsed)
            if event.tag:
                return self._tagged(event)
            return event.value if event.style else resolve(event.value)
        if depth >= self._deepest:
            self._reach(depth + 1)
        outer = self._next
        if event.flow_style and self._has_question_mark:
            self._next = dialect.in_flow(self._events, event)
        value = self._mapping(depth + 1) if type(event) is MappingStartEvent else self._sequence(depth + 1)
        self._next = outer
        return value

    def _tagged(self, event: Any) -> Any:
        try:
            return resolve_tagged(event.value, event.tag)
        except YamlError as error:
            self._defer_error(error.problem, event)
            return ""

    def _sequence(self, depth: int) -> list[Any]:
        items = []
        while type(item := self._next()) is not SequenceEndEvent:
            items.append(self._value(item, depth))
        return items

    def _mapping(self, depth: int) -> dict[str, Any]:
        fields: dict[str, Any] = {}
        overridable: set[str] = set()
        next_event = self._next
        while type(key_event := next_event()) is not MappingEndEvent:
            key = self._node(key_event, depth)
            value = self._node(value_event := next_event(), depth)
            if type(value) is float:
                value = self._number(value, value_event)
            if type(key) is str and key != "<<" and key not in fields:
                fields[sys.intern(key)] = value  # Few keys differ, and sharing them saves memory and time in pickle.
                continue
            is_merge = key == "<<" and _is_merge_key(key_event)
            for raw_key, child in self._merged_fields(value, value_event) if is_merge else ((key, value),):
                name = raw_key if type(raw_key) is str else self._key_string(raw_key, child, key_event)
                if is_merge and not self._strict_merges:
                    overridable.add(name)
                elif name in overridable:
                    overridable.remove(name)
                elif name in fields and not self._error:
                    self._duplicates.append(_repeated_key(name, raw_key, value_event.start_mark.line + 1))
                fields[name] = child
        return fields

    def _merged_fields(self, value: Any, event: Any) -> list[tuple[str, Any]]:
        """Return the key-value pairs that a YAML merge key (``<<``) inherits from a map or a list of maps.

        The first map's pairs come last, so that they take precedence when the caller assigns them in order.
        """
        maps = value if type(event) is pyyaml.SequenceStartEvent else [value]  # An alias of a list is not merged.
        if all(type(item) is dict for item in maps):
            return [field for item in reversed(maps) for field in item.items()]
        self._defer_error("yaml: map merge requires map or sequence of maps as the value", event)
        return []

    def _key_string(self, key: Any, value: Any, event: Any) -> str:
        is_unsigned = type(key) is float and 2**63 <= key < 2**64 and _UINT64.fullmatch(getattr(event, "value", ""))
        if isinstance(key, int | float) and not is_unsigned:
            return _float_key(key) if type(key) is float else fmt.format_value(key)
        if self._error:
            return ""
        if key is None or is_unsigned:
            kind, shown = ("uint64", f"{int(event.value):#x}") if is_unsigned else ("%!s(<nil>)", "<nil>")
            self._defer_error(f"unsupported map key of type: {kind}, key: {shown}, value: {_go_syntax(value)}", event)
        else:
            self._defer_error(f"yaml: invalid map key: {_go_syntax(key)}", event)
        return ""


def _line(event: Any) -> int:
    return int(event.start_mark.line) + 1


def _is_merge_key(event: Any) -> bool:
    """Return whether the event of a key ``<<`` merges maps, which it does not if it is quoted or tagged as a string."""
    return type(event) is ScalarEvent and (event.implicit[0] or event.tag == _MERGE_TAG)


def _float_key(key: float) -> str:
    """Return the name of a key that is a float. It has the precision of a float32, so 3.14159265 gives 3.1415927."""
    if not abs(key) < _FLOAT32_OVERFLOW:
        return format_non_finite(key)
    packed = struct.pack("f", key)
    (single,) = struct.unpack("f", packed)
    rounded = (float(f"{single:.{digits}e}") for digits in range(9))
    return fmt.format_float(
        next(number for number in rounded if abs(number) < _FLOAT32_OVERFLOW and struct.pack("f", number) == packed)
    )


def _go_syntax(value: Any) -> str:
    """Format a value as Go's YAML errors show it: ``{"a": 1}`` becomes ``map[interface {}]interface {}{"a":1}``."""
    return "<nil>" if value is None else fmt.go_syntax(value).replace("map[string]", "map[interface {}]")


def _json_number(value: float) -> int | float:
    """Return a YAML float as Kubernetes reads it: 3.0 becomes 3, while 3.5 and numbers beyond int64 stay floats."""
    number = numeric.round_trip(value)
    return number if number >= -(2**63) else value
