"""The exceptions of the testing API."""

from __future__ import annotations

from typing import NamedTuple

from crdkit.meta.types import JsonObject


class Cause(NamedTuple):
    """One reason for a rejection, such as ``FieldValueInvalid`` for the field ``spec.size``."""

    field: str
    reason: str
    message: str


class Rejected(AssertionError):
    """The server rejected a request. ``code``, ``reason``, ``causes`` and the message come from its ``status``."""

    def __init__(self, status: JsonObject) -> None:
        super().__init__(status)
        self.status = status
        self.code: int = status["code"]
        self.reason: str = status.get("reason", "")
        causes = status.get("details", {}).get("causes", ())
        self.causes = [Cause(*(cause.get(name, "") for name in Cause._fields)) for cause in causes]

    def __str__(self) -> str:
        return str(self.status["message"])


class WaitTimeout(AssertionError):
    """A condition did not become true in time."""


class ManifestError(ValueError):
    """A manifest is missing, is malformed or contains no objects."""


class Denied(Exception):
    """Raised by an admission webhook function to deny the request with this message."""
