"""The exceptions of the testing API."""

from typing import NamedTuple

from crdkit.apimachinery.meta.types import JsonObject


class Cause(NamedTuple):
    """One item of `Rejected.causes`: a problem that the server found in a request.

    ``field`` is a path such as ``spec.size``, ``reason`` a type such as ``FieldValueInvalid``, and ``message`` the
    explanation. Each is empty if the server left it out.
    """

    field: str
    reason: str
    message: str


class Rejected(AssertionError):
    """Raised when the test server rejects a request. ``str()`` gives the server's message.

    ``code`` is the HTTP status, such as 422, and ``reason`` its name, such as ``Invalid``. ``causes`` has a `Cause`
    for each field error. ``status`` is the whole Status object.
    """

    def __init__(self, status: JsonObject) -> None:
        super().__init__(status)
        self.status = status
        self.code: int = status["code"]
        self.reason: str = status.get("reason", "")
        causes = status.get("details", {}).get("causes", ())
        self.causes = [Cause(*(cause.get(name, "") for name in Cause._fields)) for cause in causes]

    def __str__(self) -> str:
        return str(self.args[0]["message"])


class WaitTimeout(AssertionError):
    """Raised when a wait method of the test server times out. The message describes the last state that it saw."""


class ManifestError(ValueError):
    """Raised by `Server.apply` for a manifest that is missing, is malformed or contains no objects."""


class Denied(Exception):
    """Raise this in an admission webhook function to deny the request. The client gets the message in a 403."""


class NotReady(AssertionError):
    """Raised when the programs of ``exec`` cannot become ready. The message has the cause and the remedy for each."""


class SimulationWarning(UserWarning):
    """A test has relied on something that a real cluster does and the simulation does not."""


class UnusedFaultWarning(UserWarning):
    """A test has injected a fault that no request met, so it has not tested what it meant to."""
