"""Field errors: what is wrong where, as data; their text is made once, in the words of a Kubernetes version."""

from __future__ import annotations

import enum
from collections.abc import Iterable, Sequence
from typing import Any, Final

from crdkit.gocompat import fmt
from crdkit.meta.features import Feature
from crdkit.meta.paths import FieldPath
from crdkit.meta.records import record
from crdkit.meta.types import JsonObject
from crdkit.meta.version import DEFAULT, KubeVersion


class ErrorKind(enum.Enum):
    """The reason told in a cause, and the words that a text begins with (apimachinery's field.ErrorType)."""

    NOT_FOUND = ("FieldValueNotFound", "Not found")
    REQUIRED = ("FieldValueRequired", "Required value")
    DUPLICATE = ("FieldValueDuplicate", "Duplicate value")
    INVALID = ("FieldValueInvalid", "Invalid value")
    NOT_SUPPORTED = ("FieldValueNotSupported", "Unsupported value")
    FORBIDDEN = ("FieldValueForbidden", "Forbidden")
    TOO_LONG = ("FieldValueTooLong", "Too long")
    TOO_MANY = ("FieldValueTooMany", "Too many")
    INTERNAL = ("InternalError", "Internal error")
    TYPE_INVALID = ("FieldValueTypeInvalid", "Invalid value")

    def __init__(self, reason: str, words: str) -> None:
        self.reason = reason
        self.label = words


class _Omitted(enum.Enum):
    OMITTED = enum.auto()


OMITTED: Final = _Omitted.OMITTED
"""Stands for a value that is not told."""
_WITHOUT_VALUE: Final = (ErrorKind.REQUIRED, ErrorKind.FORBIDDEN, ErrorKind.TOO_LONG, ErrorKind.INTERNAL)


@record
class FieldError:
    """One thing that is wrong with one field. ``path`` is as printed; at the root of an object it is ``<nil>``."""

    kind: ErrorKind
    path: str
    value: Any
    detail: str

    def body(self, kube: KubeVersion = DEFAULT) -> str:
        """The text after the field: ``Invalid value: "x": must be shorter``."""
        text = self.kind.label
        if self.kind not in _WITHOUT_VALUE and self.value is not OMITTED:
            text = f"{text}: {format_value(self.value, kube)}"
        return f"{text}: {self.detail}" if self.detail else text

    def text(self, kube: KubeVersion = DEFAULT) -> str:
        return f"{self.path}: {self.body(kube)}"

    def cause(self, kube: KubeVersion = DEFAULT) -> JsonObject:
        """The error as a StatusCause."""
        return {"reason": self.kind.reason, "message": self.body(kube), "field": self.path}


def format_value(value: Any, kube: KubeVersion) -> str:
    """How an error tells the value it is about."""
    if isinstance(value, str | int | float):
        return fmt.go_syntax(value)
    if kube.has(Feature.JSON_ERROR_VALUES):
        return fmt.to_json(value)
    return '"null"' if value is None else fmt.go_syntax(value)


def aggregate(errors: Iterable[FieldError], kube: KubeVersion = DEFAULT) -> str:
    """The text of several errors as one: each said once, in brackets where there are more than one."""
    return join_messages(error.text(kube) for error in errors)


def join_messages(texts: Iterable[str]) -> str:
    """Texts of errors as one."""
    told = list(dict.fromkeys(texts))
    return told[0] if len(told) == 1 else "[" + ", ".join(told) + "]"


def _place(at: FieldPath | str) -> str:
    return str(at) or "<nil>"


def required(at: FieldPath | str, detail: str = "") -> FieldError:
    return FieldError(ErrorKind.REQUIRED, _place(at), "", detail)


def invalid(at: FieldPath | str, value: Any, detail: str) -> FieldError:
    return FieldError(ErrorKind.INVALID, _place(at), value, detail)


def type_invalid(at: FieldPath | str, value: Any, detail: str) -> FieldError:
    return FieldError(ErrorKind.TYPE_INVALID, _place(at), value, detail)


def not_supported(at: FieldPath | str, value: Any, supported: Sequence[str]) -> FieldError:
    """The supported values are told quoted, in the order given."""
    detail = "supported values: " + ", ".join(fmt.quote(item) for item in supported) if supported else ""
    return FieldError(ErrorKind.NOT_SUPPORTED, _place(at), value, detail)


def duplicate(at: FieldPath | str, value: Any) -> FieldError:
    return FieldError(ErrorKind.DUPLICATE, _place(at), value, "")


def not_found(at: FieldPath | str, value: Any) -> FieldError:
    return FieldError(ErrorKind.NOT_FOUND, _place(at), value, "")


def forbidden(at: FieldPath | str, detail: str) -> FieldError:
    return FieldError(ErrorKind.FORBIDDEN, _place(at), "", detail)


def internal(at: FieldPath | str, detail: str) -> FieldError:
    return FieldError(ErrorKind.INTERNAL, _place(at), None, detail)


def _plural(count: int, noun: str, kube: KubeVersion) -> str:
    return noun if count == 1 and kube.has(Feature.SINGULAR_LIMIT_UNITS) else noun + "s"


def too_long(at: FieldPath | str, limit: int, kube: KubeVersion) -> FieldError:
    """``limit`` is in bytes, or so the text says."""
    detail = f"may not be more than {limit} {_plural(limit, 'byte', kube)}" if limit >= 0 else "value is too long"
    return FieldError(ErrorKind.TOO_LONG, _place(at), "", detail)


def too_many(at: FieldPath | str, count: int, limit: int, kube: KubeVersion) -> FieldError:
    detail = f"must have at most {limit} {_plural(limit, 'item', kube)}" if limit >= 0 else "has too many items"
    return FieldError(ErrorKind.TOO_MANY, _place(at), count, detail)
