"""The result of a dry-run write: the object that would be stored, or the validation errors."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import field, replace
from itertools import zip_longest
from typing import Any

from crdkit.apiextensions.schema.embedded import CoercionError
from crdkit.apimachinery.meta.errors import NO_CHECK, Check
from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.status import StatusError
from crdkit.apimachinery.meta.types import JsonObject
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

    @property
    def location(self) -> str:
        """The path of the field that is at fault, even if the server reports none. It is empty if that is unknown."""
        return self.check.path if self.path in ("", "<nil>") else self.path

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
    lists its causes. ``unknown_fields`` has the paths of pruned fields, unless field validation is Ignore.
    """

    code: int
    object: JsonObject | None = None
    errors: list[ValidationError] = field(default_factory=list)
    warnings: list[str] = field(default_factory=list)
    unknown_fields: list[str] = field(default_factory=list)
    message: str = ""

    @property
    def accepted(self) -> bool:
        """Whether the server would accept the write."""
        return self.object is not None


def status_errors(error: StatusError) -> list[ValidationError]:
    """Return the distinct field errors of a rejected request, or its message if it has none."""
    causes = items_at(error.status, "details", "causes") if error.code == 422 else []
    if not causes:
        message = error.status["message"]
        check = replace(error.check, path=_undecodable_field(error))
        return [ValidationError("", message, error.status.get("reason", ""), None, message, check)]
    errors = []
    for cause, source in zip_longest(causes, error.field_errors):
        path = cause.get("field", "")
        reason = cause.get("reason", "")
        if source is None:
            errors.append(ValidationError(path, cause["message"], reason, None, cause["message"], error.check))
        else:
            value = source.value if source.shows_value else None
            errors.append(ValidationError(path, cause["message"], reason, value, source.detail, source.check))
    return list(dict.fromkeys(errors))


def _undecodable_field(error: BaseException) -> str:
    """Return the path of the field that has kept a request from being decoded or merged, or else ""."""
    if isinstance(error, DecodeError):
        return error.path
    if isinstance(error, CoercionError):
        return error.error.path
    if isinstance(error, ValidationErrors):
        return error.errors[0].path.removeprefix(".")
    return _undecodable_field(error.__cause__) if error.__cause__ else ""


def unknown_field_paths(warnings: Iterable[str]) -> list[str]:
    """Return the paths of the fields that some warnings of the server call unknown."""
    return [warning.path for warning in warnings if isinstance(warning, UnknownField)]
