"""The base class of the JSON decoders for built-in types, and the state that tracks their field path and errors."""

import math
from abc import ABC, abstractmethod
from collections.abc import Container, Iterable, Iterator
from typing import Final, NamedTuple

from crdkit.apimachinery.gocompat import fmt
from crdkit.apimachinery.gocompat.json_scanner import DuplicateField
from crdkit.apimachinery.gocompat.numeric import canonical
from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.paths import ROOT, FieldPath, step_in_message
from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apimachinery.scheme.decode_errors import (
    DecodeError,
    TypeMismatch,
    converter_mismatch,
    json_type_name,
    unknown_field,
)

_MAX_STRICT_ERRORS: Final = 100  # the limit of sigs.k8s.io/json
_DUPLICATE_PATH_OFFSET: Final = len('duplicate field "')


class Decoder(ABC):
    """Checks a JSON value against one of Kubernetes' Go types, and normalizes it.

    The result is what Go would produce by unmarshaling the value into that type and marshaling it again.
    """

    go_name = ""
    reflect_kind = "struct"
    zero_value: str | int | None = None
    passthrough: type | None = None
    """A Python type whose values decode to themselves, so that callers can skip `decode`."""

    @abstractmethod
    def decode(self, value: Json, state: DecodeState) -> Json:
        """Check a non-null JSON value against this decoder's type and return it normalized.

        Wrong types and unknown fields are recorded in ``state``.
        """

    def zero(self) -> Json:
        """Return the JSON that Go writes for an unset value of this type, such as ``""`` for a string."""
        return self.zero_value


_MAX_SENT_VALUES: Final = 10_000
"""A client that sends every list as ``[]`` needs about ten for each container."""
_MAX_SENT_DEPTH: Final = 20
"""Only the schemas in a CRD are nested more deeply, and their paths could take quadratic memory."""


class FieldStep(NamedTuple):
    """One field of a JSON path, with the Go names needed for a "cannot unmarshal ... into Go struct field" error.

    For a Pod's ``kind``, ``struct`` is Pod, and ``embedded_in`` holds TypeMeta, the embedded struct that declares
    it.
    """

    struct: str
    name: str
    embedded_in: tuple[str, ...]


type PathStep = FieldStep | str | int
"""A struct field, map key or list index."""


class DecodeState:
    """Tracks the current field path and the errors while JSON is decoded into a built-in type, such as Pod.

    As in Go, a type mismatch is saved and raised at the end, whereas a malformed timestamp or quantity is raised at
    once.

    ``duplicates`` holds the JSON parser's "duplicate field" messages. ``keep_empty`` keeps empty lists and maps.
    ``as_stored`` treats them as null, to imitate kube-apiserver's protobuf storage, which cannot tell the
    difference. ``converted`` treats numbers as apimachinery's unstructured converter does, and not as its JSON parser.
    """

    def __init__(
        self,
        kube: KubeVersion,
        duplicates: Iterable[str] = (),
        *,
        keep_empty: bool = False,
        as_stored: bool = False,
        converted: bool = False,
    ) -> None:
        self.kube = kube
        self.duplicates = frozenset(duplicates)
        self.keep_empty = keep_empty
        self.as_stored = as_stored
        self.converted = converted
        self.path: list[PathStep] = []
        self.error: DecodeError | None = None
        # Message -> field path. Duplicate YAML keys have no path and come first.
        self.strict_errors = {message: ROOT for message in self.duplicates if message.startswith("yaml: ")}
        self.converter_errors: list[str] = []
        self.sent_values: dict[FieldPath, Json] = {}
        self._matched_steps: dict[tuple[int, frozenset[str], PathStep], tuple[int, frozenset[str]]] = {}

    def run(self, decoder: Decoder, value: Json) -> Json:
        """Decode a complete JSON value with ``decoder``. Raises the first `DecodeError` found."""
        try:
            decoded = decoder.zero() if value is None else decoder.decode(value, self)
        except DecodeError as error:
            error.path = _field_path(self.path)
            raise
        if self.error is not None:
            raise self.error
        return decoded

    def note_sent(self, value: Json, *steps: PathStep) -> None:
        """Remember a value that decoding drops or respells, at the current path and any further ``steps``."""
        if not self.as_stored and len(self.path) < _MAX_SENT_DEPTH and len(self.sent_values) < _MAX_SENT_VALUES:
            self.sent_values[_field_path((*self.path, *steps))] = value

    def run_nested(self, decoder: Decoder, value: Json) -> Json:
        """Decode a field's value as if it were a separate document, as Go does for a type with an UnmarshalJSON method.

        Consequently, unknown fields inside the value are not reported, and a type mismatch in it immediately stops
        the decoding of the enclosing object.
        """
        if self.converted:  # The converter writes the value as JSON for that method, so 2.0 becomes 2.
            value = canonical(value)
        try:
            return DecodeState(self.kube, keep_empty=self.keep_empty).run(decoder, value)
        except TypeMismatch as error:
            struct, fields = self._error_context()
            if self.kube.has(Feature.NESTED_DECODE_ERROR_PATHS):
                fields += error.fields
            raise TypeMismatch(error.actual, error.expected, struct or error.struct, fields, str(error)) from error

    def mismatch(self, value: Json, expected: Decoder, actual: str = "") -> Json:
        """Record an error like "cannot unmarshal string into ... int32", unless an error has been recorded already.

        ``expected`` is the decoder that rejected the value. ``actual`` overrides what the message calls the value,
        as in ``number 1.5``. Returns None, for use as the decoded value.
        """
        if self.error is None:
            from_converter = converter_mismatch(value, expected.go_name, expected.reflect_kind)
            struct, fields = self._error_context()
            self.error = TypeMismatch(actual or json_type_name(value), expected.go_name, struct, fields, from_converter)
            self.error.path = _field_path(self.path)
        return None

    def add_unknown_field(self, name: str) -> None:
        """Record an "unknown field" error for the key ``name`` of the JSON object being decoded."""
        if len(self.strict_errors) < _MAX_STRICT_ERRORS:
            path = _field_path(self.path) / name
            self.strict_errors[unknown_field(path, fmt.quote(str(path)))] = path
            without_map_keys = _field_path(step for step in self.path if type(step) is not str) / name
            self.converter_errors.append(unknown_field(without_map_keys))

    def items_with_duplicates(self, obj: JsonObject, known: Container[str]) -> Iterator[tuple[str, Json]]:
        """Yield the items of the JSON object being decoded, recording a "duplicate field" error before a repeated one.

        That item comes where its key was repeated, so that all errors are in document order. Only ``known`` keys
        count, since the others are reported as unknown.
        """
        repeated = dict(self._find_duplicates(name for name in obj if name in known))
        positions = {
            name: repeated[name].position if name in repeated else (index, math.inf) for index, name in enumerate(obj)
        }
        for name in sorted(obj, key=positions.__getitem__):
            if name in repeated and len(self.strict_errors) < _MAX_STRICT_ERRORS:
                self.strict_errors[str(repeated[name])] = _field_path(self.path) / name
            yield name, obj[name]

    def _find_duplicates(self, names: Iterable[str]) -> Iterator[tuple[str, DuplicateField]]:
        """Yield each of ``names`` that the JSON object being decoded repeats, with the parser's message."""
        # Formatting the path of every key would take quadratic time below a long map key, so match step by step.
        offset, candidates = _DUPLICATE_PATH_OFFSET, self.duplicates
        for step in self.path:
            key = offset, candidates, step
            offset, candidates = self._matched_steps[key] = self._matched_steps.get(key) or _match_step(*key)
            if not candidates:
                return
        for name in names:
            end, messages = _match_step(offset, candidates, name)
            for message in messages:
                if len(message) == end + 1 and isinstance(message, DuplicateField):
                    yield name, message

    def _error_context(self) -> tuple[str, tuple[str, ...]]:
        """Return the Go struct name and field path of the value being decoded, for a "cannot unmarshal" message."""
        steps = [step for step in self.path if isinstance(step, FieldStep)]
        if self.kube.has(Feature.NESTED_DECODE_ERROR_PATHS):
            fields = tuple(name for step in steps for name in (*step.embedded_in, step.name))
        else:
            fields = tuple(step.name for step in steps)
        return steps[-1].struct if steps else "", fields


def _match_step(offset: int, messages: frozenset[str], step: PathStep) -> tuple[int, frozenset[str]]:
    """Keep the "duplicate field" messages whose field path has the component ``step`` at character ``offset``.

    For example, the step ``ports`` keeps ``duplicate field "spec.ports"`` if ``offset`` is just after ``spec``.
    Returns the offset after the step and the messages that were kept.
    """
    quoted = fmt.quote(step_in_message(_plain_step(step)))[1:-1]
    if offset == _DUPLICATE_PATH_OFFSET:
        quoted = quoted.removeprefix(".")
    return offset + len(quoted), frozenset(message for message in messages if message.startswith(quoted, offset))


def _field_path(steps: Iterable[PathStep]) -> FieldPath:
    return FieldPath(map(_plain_step, steps))


def _plain_step(step: PathStep) -> str | int:
    return step.name if isinstance(step, FieldStep) else step
