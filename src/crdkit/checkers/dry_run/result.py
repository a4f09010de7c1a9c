"""The result of a dry-run write: the object that would be stored, or the validation errors."""

from __future__ import annotations

from dataclasses import field

from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.status import StatusError
from crdkit.apimachinery.meta.types import JsonObject


@record
class ValidationError:
    """One reason why an object was rejected. It is returned, not raised.

    ``str()`` gives the server's wording, such as ``spec.replicas: Invalid value: ...``. ``path`` is the field path,
    ``<nil>`` for the whole object, or empty if the object could not be decoded. ``reason`` is a Kubernetes error
    code, such as ``FieldValueRequired`` or ``BadRequest``.
    """

    path: str
    message: str
    reason: str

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
    causes = error.status.get("details", {}).get("causes") or () if error.code == 422 else ()
    errors = dict.fromkeys(
        ValidationError(cause.get("field", ""), cause["message"], cause.get("reason", "")) for cause in causes
    )
    return list(errors) or [ValidationError("", error.status["message"], error.status.get("reason", ""))]
