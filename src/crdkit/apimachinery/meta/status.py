"""Status objects and the exceptions that carry them to the client (apimachinery's api/errors)."""

from collections.abc import Sequence

from crdkit.apimachinery.gocompat import fmt
from crdkit.apimachinery.meta.errors import NO_CHECK, Check, FieldError, join_messages
from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.version import KubeVersion


class StatusError(Exception):
    """A request failed; ``status`` is the Status object to return.

    For tools in the same process, ``field_errors`` has the causes of a failed validation as data, and ``check``
    describes the admission policy that has denied the request.
    """

    def __init__(self, status: JsonObject, field_errors: Sequence[FieldError] = ()) -> None:
        super().__init__(status.get("message", ""))
        self.status = status
        self.field_errors = field_errors
        self.check: Check = NO_CHECK

    @property
    def code(self) -> int:
        """The HTTP status code."""
        code: int = self.status["code"]
        return code


class PlainTextError(Exception):
    """An HTTP error that is sent as plain text instead of as a Status object."""

    def __init__(self, code: int, body: str) -> None:
        super().__init__(body)
        self.code = code
        self.body = body


class PageNotFound(PlainTextError):
    """The error for a path that nothing serves. Newer releases send it as a Status."""

    def __init__(self) -> None:
        super().__init__(404, "404 page not found\n")


@record
class GroupResource:
    """A resource or kind qualified by its API group, such as ``crontabs.stable.example.com``."""

    group: str
    resource: str

    def __str__(self) -> str:
        return f"{self.resource}.{self.group}" if self.group else self.resource


def failure(code: int, reason: str, message: str, details: JsonObject | None = None) -> JsonObject:
    """Build the Status object for an error response, given an HTTP code and a reason such as ``NotFound``."""
    status: JsonObject = {"kind": "Status", "apiVersion": "v1", "metadata": {}, "status": "Failure", "message": message}
    if reason:
        status["reason"] = reason
    if details is not None:
        status["details"] = details
    status["code"] = code
    return status


def _details(name: str, resource: GroupResource) -> JsonObject:
    details: JsonObject = {}
    if name:
        details["name"] = name
    if resource.group:
        details["group"] = resource.group
    if resource.resource:
        details["kind"] = resource.resource
    return details


def not_found(resource: GroupResource, name: str) -> StatusError:
    """Return the 404 error for a missing object."""
    return StatusError(failure(404, "NotFound", f"{resource} {fmt.quote(name)} not found", _details(name, resource)))


def already_exists(resource: GroupResource, name: str) -> StatusError:
    """Return the 409 error for a name that is already taken."""
    return StatusError(
        failure(409, "AlreadyExists", f"{resource} {fmt.quote(name)} already exists", _details(name, resource))
    )


def conflict(resource: GroupResource, name: str, detail: str) -> StatusError:
    """Return the 409 error for a failed precondition or a concurrent update."""
    message = f"Operation cannot be fulfilled on {resource} {fmt.quote(name)}: {detail}"
    return StatusError(failure(409, "Conflict", message, _details(name, resource)))


def forbidden(resource: GroupResource, name: str, detail: str) -> StatusError:
    """Return a 403 error. ``name`` is empty for a request on a collection."""
    quoted = f" {fmt.quote(name)}" if name else ""
    return StatusError(
        failure(403, "Forbidden", f"{resource}{quoted} is forbidden: {detail}", _details(name, resource))
    )


def unauthorized() -> StatusError:
    """Return the 401 error for missing or invalid credentials."""
    return StatusError(failure(401, "Unauthorized", "Unauthorized"))


def bad_request(message: str) -> StatusError:
    """Return a 400 error."""
    return StatusError(failure(400, "BadRequest", message))


def internal_error(message: str) -> StatusError:
    """Return a 500 error with the reason InternalError, repeating the message as its cause."""
    details = {"causes": [{"message": message}]}
    return StatusError(failure(500, "InternalError", f"Internal error occurred: {message}", details))


def unknown(message: str) -> StatusError:
    """Return a 500 error without a reason, as kube-apiserver does for an unclassified Go error."""
    return StatusError(failure(500, "", message))


def invalid(resource: GroupResource, name: str, errors: Sequence[FieldError], kube: KubeVersion) -> StatusError:
    """Return the 422 error for an object that failed validation: ``Deployment.apps "web" is invalid: ...``.

    Build ``resource`` from the kind (``Deployment``), not the plural name. Each field error becomes a Status cause.
    """
    details = _details(name, resource)
    causes = details["causes"] = [error.cause(kube) for error in errors]
    detail = join_messages(f"{cause['field']}: {cause['message']}" for cause in causes)
    return StatusError(failure(422, "Invalid", f"{resource} {fmt.quote(name)} is invalid: {detail}", details), errors)


def unsupported_media_type(accepted: Sequence[str]) -> StatusError:
    """Return the 415 error for a request whose Content-Type is not one of the accepted media types."""
    message = f"the body of the request was in an unknown format - accepted media types include: {', '.join(accepted)}"
    return StatusError(failure(415, "UnsupportedMediaType", message))
