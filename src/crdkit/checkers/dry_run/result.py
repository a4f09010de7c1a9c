"""The result of a dry-run write: the object that would be stored, or the validation errors."""

import dataclasses
from collections.abc import Iterable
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

    ``str()`` gives the server's wording, such as ``spec.replicas: Invalid value: ...``.
    """

    field: str
    """The field as the server names it: ``spec.replicas``, ``<nil>`` for the whole object, or empty for none."""
    message: str
    """The message without the field, such as ``Invalid value: -1: must be greater than or equal to 0``."""
    reason: str
    """A Kubernetes error code, such as ``FieldValueRequired`` or ``BadRequest``."""
    value: Any = dataclasses.field(default=None, compare=False, repr=False)
    """The value that the message shows, or None."""
    detail: str = dataclasses.field(default="", compare=False, repr=False)
    """The explanation that follows the value in the message."""
    path: FieldPath = dataclasses.field(default=ROOT, compare=False, repr=False)
    """The steps to the field that is at fault, even if the server names none. It is empty if the field is unknown."""
    _check: Check = dataclasses.field(default=NO_CHECK, compare=False, repr=False)

    def __str__(self) -> str:
        return f"{self.field}: {self.message}" if self.field else self.message


def check_of(error: ValidationError) -> Check:
    """Return the facts about the check that an error comes from, such as its CEL rule. They are not public."""
    return error._check  # noqa: SLF001 (private only to users)


def says_rules_were_skipped(error: ValidationError) -> bool:
    """Return whether an error only says that other errors have kept the CEL rules of a CRD from running."""
    check = check_of(error)
    return not (check.has_run or check.policy)


@record
class ValidationResult:
    """The API server's response to a write."""

    code: int
    """The HTTP status."""
    object: JsonObject | None = None
    """What would be stored, without a generated uid, timestamps or managedFields. None if the write is rejected."""
    errors: list[ValidationError] = dataclasses.field(default_factory=list)
    """The causes of a rejection."""
    warnings: list[str] = dataclasses.field(default_factory=list)
    """The warnings that kubectl would print."""
    unknown_paths: list[FieldPath] = dataclasses.field(default_factory=list)
    """The steps to each of the `unknown_fields`."""
    message: str = ""
    """The message of a rejection's Status, which includes all causes."""

    @property
    def unknown_fields(self) -> list[str]:
        """The pruned fields, such as ``spec.colour``, unless field validation is Ignore."""
        return list(map(str, self.unknown_paths))

    @property
    def accepted(self) -> bool:
        """Whether the server would accept the write."""
        return self.object is not None


def error_at(path: FieldPath, message: str, reason: str, value: Json = None) -> ValidationError:
    """Return an error in the field at ``path``, or one without a field if that is the root."""
    return ValidationError(str(path), message, reason, value, path=path)


def status_errors(error: StatusError) -> list[ValidationError]:
    """Return the distinct field errors with which a write was rejected, or its message if it has none."""
    causes = items_at(error.status, "details", "causes") if error.code == 422 else []
    if not causes:
        message = error.status["message"]
        path = _undecodable_field(error)
        return [ValidationError("", message, error.status.get("reason", ""), None, message, path, error.check)]
    errors = []
    for cause, source in zip_longest(causes, error.field_errors):
        text = cause.get("field", "")
        message = cause["message"]
        reason = cause.get("reason", "")
        if source is None:  # The cause comes from an admission webhook or a policy.
            errors.append(ValidationError(text, message, reason, None, message, _named_field(text), error.check))
        else:
            value = source.value if source.shows_value else None
            errors.append(ValidationError(text, message, reason, value, source.detail, source.location, source.check))
    return list(dict.fromkeys(errors))


def _named_field(text: str) -> FieldPath:
    """Return the path that an admission webhook has written in a cause, or the root if the text is not a path."""
    try:
        return paths.parse(text)
    except paths.MalformedPath:
        return ROOT


def _undecodable_field(error: BaseException) -> FieldPath:
    """Return the path of the field that has kept an object from being decoded or merged, or else the root."""
    if isinstance(error, DecodeError):
        return error.path
    if isinstance(error, CoercionError):
        return error.error.path
    if isinstance(error, ValidationErrors):
        return error.errors[0].path
    return _undecodable_field(error.__cause__) if error.__cause__ else ROOT


def unknown_field_paths(warnings: Iterable[str]) -> list[FieldPath]:
    """Return the paths of the fields that some warnings of the server call unknown."""
    return [warning.path for warning in warnings if isinstance(warning, UnknownField)]
