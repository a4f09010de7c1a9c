"""Validation errors for single fields, the equivalent of apimachinery's field.Error, and `ConversionFailed`.

A field error is kept as data and formatted only when it is reported, because the wording depends on the release.
"""

import enum
from collections.abc import Iterable, Sequence
from dataclasses import field
from typing import Any, Final

from crdkit.apimachinery.gocompat import fmt
from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.paths import ROOT, FieldPath, Key
from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.version import KubeVersion


class ErrorKind(enum.Enum):
    """The type of a field error: its reason in a StatusCause, and the label that starts its message."""

    NOT_FOUND = ("FieldValueNotFound", "Not found")
    REQUIRED = ("FieldValueRequired", "Required value")
    DUPLICATE = ("FieldValueDuplicate", "Duplicate value")
    INVALID = ("FieldValueInvalid", "Invalid value")
    NOT_SUPPORTED = ("FieldValueNotSupported", "Unsupported value")
    FORBIDDEN = ("FieldValueForbidden", "Forbidden")
    TOO_LONG = ("FieldValueTooLong", "Too long")
    TOO_MANY = ("FieldValueTooMany", "Too many")
    TOO_SHORT = ("FieldValueTooShort", "Too short")
    TOO_FEW = ("FieldValueTooFew", "Too few")
    INTERNAL = ("InternalError", "Internal error")
    TYPE_INVALID = ("FieldValueTypeInvalid", "Invalid value")

    def __init__(self, reason: str, label: str) -> None:
        self.reason = reason
        self.label = label


class _Omitted(enum.Enum):
    OMITTED = enum.auto()


OMITTED: Final = _Omitted.OMITTED
"""A value that is left out of the message."""
WHOLE_OBJECT: Final = "<nil>"
"""What a StatusCause has as its field if the error is about the whole object."""
_WITHOUT_VALUE: Final = (
    ErrorKind.REQUIRED,
    ErrorKind.FORBIDDEN,
    ErrorKind.TOO_LONG,
    ErrorKind.TOO_SHORT,
    ErrorKind.INTERNAL,
)


@record(kw_only=True)
class Check:
    """The facts about a failed check that its message has only as text. They are for tools, and are never sent."""

    path: FieldPath = ROOT
    """The value that was examined, if the error names another field or none."""
    expressions: tuple[str, ...] = ()
    """The CEL expressions that decided the result."""
    variables: tuple[tuple[str, str], ...] = ()
    """The name and the expression of each variable that they can use."""
    policy: str = ""
    """The name of the ValidatingAdmissionPolicy that has denied the request."""
    supported: tuple[str, ...] = ()
    """The values of an enumeration."""
    problem: str = ""
    """If a CRD's rule could not be evaluated, the start of the detail: ``no such key: a evaluating rule: ``."""
    has_run: bool = True
    """False if the error says that CEL expressions could not be run."""


NO_CHECK: Final = Check()


@record
class FieldError:
    """A validation error in one field, such as ``spec.replicas: Invalid value: -1: must be positive``.

    The parts of that message are ``path``, ``kind``, ``value`` and ``detail``.
    """

    kind: ErrorKind
    path: FieldPath
    value: Any
    detail: str
    check: Check = field(default=NO_CHECK, compare=False, repr=False)

    @property
    def path_in_message(self) -> str:
        """The path as the message has it."""
        return str(self.path) or WHOLE_OBJECT

    @property
    def location(self) -> FieldPath:
        """The field that is at fault, even if the message names none. It lacks the empty steps that `below` adds."""
        return FieldPath(step for step in self.path if step != "") or self.check.path

    @property
    def shows_value(self) -> bool:
        """Whether the message has the value."""
        return self.kind not in _WITHOUT_VALUE and self.value is not OMITTED

    def body(self, kube: KubeVersion) -> str:
        """Return the message without the field path, such as ``Invalid value: "x": must be shorter``."""
        message = self.kind.label
        if self.shows_value:
            message = f"{message}: {format_value(self.value, kube)}"
        return f"{message}: {self.detail}" if self.detail else message

    def text(self, kube: KubeVersion) -> str:
        """Return the message, prefixed with the field path."""
        return f"{self.path_in_message}: {self.body(kube)}"

    def cause(self, kube: KubeVersion) -> JsonObject:
        """Return the error as a StatusCause."""
        return {"reason": self.kind.reason, "message": self.body(kube), "field": self.path_in_message}


class FieldWarning(str):
    """The text of a warning, which also knows the field that it is about. Only the text is sent to clients."""

    __slots__ = ("path",)

    path: FieldPath


def warning_about(path: FieldPath, text: str) -> FieldWarning:
    """Return a warning with exactly this text, for a warning that names its field in its own way."""
    warning = FieldWarning(text)
    warning.path = path
    return warning


def field_warning(path: FieldPath, detail: str) -> FieldWarning:
    """Return a warning in the usual form, such as ``spec.externalID: this field is deprecated``."""
    return warning_about(path, f"{path}: {detail}")


def format_value(value: Any, kube: KubeVersion) -> str:
    """Format the value in a message like ``Invalid value: "x"``.

    Older releases print lists and objects in Go syntax.
    """
    if isinstance(value, str | int | float):
        return fmt.go_syntax(value)
    if kube.has(Feature.JSON_ERROR_VALUES):
        return fmt.to_json(value)
    return '"null"' if value is None else fmt.go_syntax(value)


def aggregate(errors: Iterable[FieldError], kube: KubeVersion) -> str:
    """Format several field errors as one message."""
    return join_messages(error.text(kube) for error in errors)


def join_messages(messages: Iterable[str]) -> str:
    """Combine error messages as Kubernetes does, dropping repeats: one gives ``a``, and two give ``[a, b]``."""
    distinct = list(dict.fromkeys(messages))
    return distinct[0] if len(distinct) == 1 else "[" + ", ".join(distinct) + "]"


def below(parent: FieldPath, relative: FieldPath) -> FieldPath:
    """Join two paths as kube-apiserver does, which writes a dot between them even before a bracket: ``a.[0]``.

    An empty step prints as that extra dot.
    """
    if relative and isinstance(relative[0], int | Key):
        parent /= ""
    return parent.join(relative)


def required(path: FieldPath, detail: str = "") -> FieldError:
    """Return an error for a required field that is missing or empty."""
    return FieldError(ErrorKind.REQUIRED, path, "", detail)


def invalid(path: FieldPath, value: Any, detail: str) -> FieldError:
    """Return an error for an invalid value."""
    return FieldError(ErrorKind.INVALID, path, value, detail)


def type_invalid(path: FieldPath, value: Any, detail: str) -> FieldError:
    """Return an error for a value of the wrong type."""
    return FieldError(ErrorKind.TYPE_INVALID, path, value, detail)


def not_supported(path: FieldPath, value: Any, supported: Sequence[str]) -> FieldError:
    """Return an error for a value outside an enumeration, listing the supported values in the given order."""
    detail = "supported values: " + ", ".join(fmt.quote(item) for item in supported) if supported else ""
    return FieldError(ErrorKind.NOT_SUPPORTED, path, value, detail, Check(supported=tuple(supported)))


def duplicate(path: FieldPath, value: Any) -> FieldError:
    """Return an error for a value that must be unique."""
    return FieldError(ErrorKind.DUPLICATE, path, value, "")


def not_found(path: FieldPath, value: Any) -> FieldError:
    """Return an error for a reference to something that does not exist."""
    return FieldError(ErrorKind.NOT_FOUND, path, value, "")


def forbidden(path: FieldPath, detail: str) -> FieldError:
    """Return an error for a field that may not be set in this situation."""
    return FieldError(ErrorKind.FORBIDDEN, path, "", detail)


def internal(path: FieldPath, detail: str) -> FieldError:
    """Return an error that was not caused by the user's input."""
    return FieldError(ErrorKind.INTERNAL, path, None, detail)


def _plural(count: int, noun: str, kube: KubeVersion) -> str:
    return noun if count == 1 and kube.has(Feature.SINGULAR_LIMIT_UNITS) else noun + "s"


def too_long(path: FieldPath, limit: int, kube: KubeVersion) -> FieldError:
    """Return an error for a value longer than ``limit`` bytes. A negative limit is left out of the message."""
    detail = f"may not be more than {limit} {_plural(limit, 'byte', kube)}" if limit >= 0 else "value is too long"
    return FieldError(ErrorKind.TOO_LONG, path, "", detail)


def too_many(path: FieldPath, count: int, limit: int, kube: KubeVersion) -> FieldError:
    """Return an error for a list with more than ``limit`` items. A negative limit is left out of the message."""
    detail = f"must have at most {limit} {_plural(limit, 'item', kube)}" if limit >= 0 else "has too many items"
    return FieldError(ErrorKind.TOO_MANY, path, count, detail)


class ConversionFailed(Exception):
    """An object could not be converted to another API version. The message matches kube-apiserver's."""


def too_short(path: FieldPath, value: str, minimum: int, kube: KubeVersion) -> FieldError:
    """Return an error for a string with fewer than ``minimum`` characters."""
    detail = f"must be at least {minimum} {_plural(minimum, 'character', kube)}"
    return FieldError(ErrorKind.TOO_SHORT, path, value, detail)


def too_few(path: FieldPath, count: int, minimum: int, kube: KubeVersion) -> FieldError:
    """Return an error for a list or an object with fewer than ``minimum`` items."""
    return FieldError(ErrorKind.TOO_FEW, path, count, f"must have at least {minimum} {_plural(minimum, 'item', kube)}")
