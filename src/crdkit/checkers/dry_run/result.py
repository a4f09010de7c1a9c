"""The result of a dry-run write: the object that would be stored, or the validation errors."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import field
from itertools import zip_longest
from typing import Any

from crdkit.apiextensions.schema.embedded import CoercionError
from crdkit.apimachinery.meta import paths
from crdkit.apimachinery.meta.errors import NO_CHECK, Check
from crdkit.apimachinery.meta.paths import ROOT, FieldPath
from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.status import StatusError
from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apimachinery.meta.values import items_at
from crdkit.apimachinery.scheme.decode_errors import DecodeError, UnknownField
from crdkit.apiserver.managedfields.typed.validate import ValidationErrors


@record
class ValidationError:
    """One reason why an object was rejected. It is returned, not raised.

    ``str()`` gives the server's wording, such as ``spec.replicas: Invalid value: ...``. ``path`` is the field path,
    ``<nil>`` for the whole object, or empty if the object could not be decoded. ``reason`` is a Kubernetes error
    code, such as ``FieldValueRequired`` or ``BadRequest``. ``value`` is the value that the message shows, or None,
    and ``detail`` is the explanation after it.
    """

    path: str
    message: str
    reason: str
    value: Any = field(default=None, compare=False, repr=False)
    detail: str = field(default="", compare=False, repr=False)
    check: Check = field(default=NO_CHECK, compare=False, repr=False)
    location: FieldPath = field(default=ROOT, compare=False, repr=False)
    """The field that is at fault, even if the server names none, or else the root. Not part of the public API."""

    @property
    def says_rules_were_skipped(self) -> bool:
        """Whether the error only says that other errors have kept the CEL rules of a CRD from running."""
        return not (self.check.has_run or self.check.policy)

    def __str__(self) -> str:
        return f"{self.path}: {self.message}" if self.path else self.message


@record
class ValidationResult:
    """The API server's response to a write.

    ``code`` is the HTTP status. ``object`` is what would be stored, without a generated uid, timestamps or
    managedFields. If the write is rejected, ``object`` is None, ``message`` is the Status message and ``errors``
    lists its causes.
    """

    code: int
    object: JsonObject | None = None
    errors: list[ValidationError] = field(default_factory=list)
    warnings: list[str] = field(default_factory=list)
    unknown_paths: list[FieldPath] = field(default_factory=list)
    """The `unknown_fields` as data. Not part of the public API."""
    message: str = ""

    @property
    def unknown_fields(self) -> list[str]:
        """The paths of the pruned fields, such as ``spec.colour``, unless field validation is Ignore."""
        return list(map(str, self.unknown_paths))

    @property
    def accepted(self) -> bool:
        """Whether the server would accept the write."""
        return self.object is not None


def error_at(path: FieldPath, message: str, reason: str, value: Json = None) -> ValidationError:
    """Return an error in the field at ``path``, or one without a field if that is the root."""
    return ValidationError(str(path), message, reason, value, location=path)


def status_errors(error: StatusError, obj: JsonObject) -> list[ValidationError]:
    """Return the distinct field errors with which a write of ``obj`` was rejected, or its message if it has none."""
    causes = items_at(error.status, "details", "causes") if error.code == 422 else []
    if not causes:
        message = error.status["message"]
        location = _undecodable_field(error, obj)
        return [ValidationError("", message, error.status.get("reason", ""), None, message, error.check, location)]
    errors = []
    for cause, source in zip_longest(causes, error.field_errors):
        text = cause.get("field", "")
        message = cause["message"]
        reason = cause.get("reason", "")
        if source is None:  # A webhook or a policy has named the field.
            errors.append(ValidationError(text, message, reason, None, message, error.check, paths.locate(text, obj)))
        else:
            value = source.value if source.shows_value else None
            errors.append(ValidationError(text, message, reason, value, source.detail, source.check, source.location))
    return list(dict.fromkeys(errors))


def _undecodable_field(error: BaseException, obj: JsonObject) -> FieldPath:
    """Return the path of the field that has kept ``obj`` from being decoded or merged, or else the root."""
    if isinstance(error, DecodeError):
        return error.path
    if isinstance(error, CoercionError):
        return error.error.path
    if isinstance(error, ValidationErrors):
        return paths.locate(error.errors[0].path, obj)
    return _undecodable_field(error.__cause__, obj) if error.__cause__ else ROOT


def unknown_field_paths(warnings: Iterable[str]) -> list[FieldPath]:
    """Return the paths of the fields that some warnings of the server call unknown."""
    return [warning.path for warning in warnings if isinstance(warning, UnknownField)]
