"""The decoder interface, and the position and errors collected while one JSON value is decoded."""

from __future__ import annotations

from abc import ABC, abstractmethod
from collections.abc import Iterable
from typing import Final, NamedTuple, TypeAlias

from crdkit.gocompat import fmt
from crdkit.meta.features import Feature
from crdkit.meta.types import Json
from crdkit.meta.version import KubeVersion
from crdkit.scheme.decode_errors import DecodeError, TypeMismatch, converter_mismatch, json_type_name

_MAX_STRICT_ERRORS: Final = 100  # the limit of sigs.k8s.io/json
_DUPLICATE_PATH_OFFSET: Final = len('duplicate field "')


class Decoder(ABC):
    """Converts JSON to the form that it has after Go has unmarshaled it into one type and marshaled it again."""

    go_name = ""
    reflect_kind = "struct"
    passthrough: type | None = None
    """A Python type whose values decode to themselves, so that callers can skip `decode`."""

    @abstractmethod
    def decode(self, value: Json, state: DecodeState) -> Json:
        """Decode a value other than null."""

    def zero(self) -> Json:
        """Return the JSON form of the type's zero value."""
        return None


class FieldStep(NamedTuple):
    """A path element that selects a struct field."""

    struct: str
    name: str
    embedded_in: tuple[str, ...]


PathStep: TypeAlias = FieldStep | str | int
"""A struct field, map key or list index."""


class DecodeState:
    """The state of one decoding run.

    As in Go, decoding continues after a type mismatch and reports the first one at the end, whereas an error in a type
    with a custom decoder is raised at once.
    """

    def __init__(
        self, kube: KubeVersion, duplicates: Iterable[str] = (), *, keep_empty: bool = False, as_stored: bool = False
    ) -> None:
        self.kube = kube
        self.duplicates = frozenset(duplicates)
        self.keep_empty = keep_empty
        self.as_stored = as_stored
        self.path: list[PathStep] = []
        self.error: DecodeError | None = None
        # Message -> field path. Duplicate YAML keys have no path and come first.
        self.strict_errors = {message: "" for message in self.duplicates if message.startswith("yaml: ")}
        self.converter_errors: list[str] = []
        self._matched_steps: dict[tuple[int, frozenset[str], PathStep], tuple[int, frozenset[str]]] = {}

    def run(self, decoder: Decoder, value: Json) -> Json:
        """Decode a whole value. Raises `DecodeError`."""
        decoded = decoder.zero() if value is None else decoder.decode(value, self)
        if self.error is not None:
            raise self.error
        return decoded

    def run_nested(self, decoder: Decoder, value: Json) -> Json:
        """Decode a value like an UnmarshalJSON method: separately, and ignoring unknown fields."""
        try:
            return DecodeState(self.kube, keep_empty=self.keep_empty).run(decoder, value)
        except TypeMismatch as error:
            struct, fields = self._error_context()
            if self.kube.has(Feature.NESTED_DECODE_ERROR_PATHS):
                fields += error.fields
            raise TypeMismatch(error.actual, error.expected, struct or error.struct, fields, str(error)) from error

    def mismatch(self, value: Json, expected: Decoder, actual: str = "") -> Json:
        """Record a value of the wrong type and return a placeholder. ``actual`` overrides the name of its JSON type."""
        if self.error is None:
            from_converter = converter_mismatch(value, expected.go_name, expected.reflect_kind)
            struct, fields = self._error_context()
            self.error = TypeMismatch(actual or json_type_name(value), expected.go_name, struct, fields, from_converter)
        return None

    def add_unknown_field(self, name: str) -> None:
        """Record an unknown field of the current struct."""
        if len(self.strict_errors) < _MAX_STRICT_ERRORS:
            path = _format_path(self.path, name)
            self.strict_errors[f"unknown field {fmt.quote(path)}"] = path
            without_map_keys = _format_path([step for step in self.path if type(step) is not str], name)
            self.converter_errors.append(f'unknown field "{without_map_keys}"')

    def add_duplicate_fields(self, names: Iterable[str]) -> None:
        """Record those keys of the current object that appeared more than once in the document."""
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
                if len(message) == end + 1 and len(self.strict_errors) < _MAX_STRICT_ERRORS:
                    self.strict_errors[message] = _format_path(self.path, name)

    def _error_context(self) -> tuple[str, tuple[str, ...]]:
        """Return the innermost struct and the field names that lead to the current position."""
        steps = [step for step in self.path if isinstance(step, FieldStep)]
        if self.kube.has(Feature.NESTED_DECODE_ERROR_PATHS):
            fields = tuple(name for step in steps for name in (*step.embedded_in, step.name))
        else:
            fields = tuple(step.name for step in steps)
        return steps[-1].struct if steps else "", fields


def _match_step(offset: int, messages: frozenset[str], step: PathStep) -> tuple[int, frozenset[str]]:
    """Select the "duplicate field" messages whose field path continues with ``step`` at character ``offset``.

    Returns the offset after the step, and the selected messages.
    """
    quoted = fmt.quote(_format_step(step))[1:-1]
    if offset == _DUPLICATE_PATH_OFFSET:
        quoted = quoted.removeprefix(".")
    return offset + len(quoted), frozenset(message for message in messages if message.startswith(quoted, offset))


def _format_path(steps: list[PathStep], name: str) -> str:
    return "".join(map(_format_step, (*steps, name))).removeprefix(".")


def _format_step(step: PathStep) -> str:
    if isinstance(step, FieldStep):
        return f".{step.name}"
    return f".{step}" if isinstance(step, str) else f"[{step}]"
