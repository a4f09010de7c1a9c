"""Builds the errors for stored objects that cannot be converted to the requested API version.

With the feature gate AllowUnsafeMalformedObjectDeletion, kube-apiserver calls such an object corrupt, and each verb
wraps the conversion error in its own way. Without the gate, clients get the conversion error itself.
"""

from collections.abc import Sequence
from typing import Final

from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.status import StatusError, failure, internal_error, unknown
from crdkit.apimachinery.meta.storage_errors import INITIALIZING
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apiserver.registry.info import ResourceInfo
from crdkit.apiserver.storage.types import Entry

_MAX_CAUSES: Final = 100


class UnreadableObject(StatusError):
    """The stored object ``entry`` cannot be converted. The status is the one that a create, update or patch returns."""

    def __init__(self, entry: Entry, message: str, kube: KubeVersion) -> None:
        if kube.has(Feature.UNSAFE_DELETION):
            message = f"object not decodable revision={entry.revision}: {message}"
        super().__init__(unknown(message).status)
        self.key = entry.key
        self.revision = entry.revision


def max_reported(kube: KubeVersion) -> int:
    """Return the number of unreadable objects after which a list gives up."""
    return _MAX_CAUSES if kube.has(Feature.UNSAFE_DELETION) else 1


def get_error(info: ResourceInfo, error: UnreadableObject) -> StatusError:
    """Return the error for a get or delete of an unreadable object."""
    if not info.kube.has(Feature.UNSAFE_DELETION):
        return unknown(str(error))
    return internal_error(_storage_message(error.key.removeprefix("/registry"), error))


def list_error(info: ResourceInfo, errors: Sequence[UnreadableObject]) -> StatusError:
    """Return the error for a list that has found unreadable objects in storage."""
    if not info.kube.has(Feature.UNSAFE_DELETION):
        return unknown(str(errors[0]))
    causes = [
        {"reason": "UnexpectedServerResponse", "message": _storage_message(error.key, error), "field": error.key}
        for error in errors
    ]
    if len(errors) == _MAX_CAUSES:
        causes.append({"reason": "FieldValueTooMany", "message": "too many errors, the list is truncated"})
    message = f"failed to read one or more {info.group_resource} from the storage"
    if info.kube.has(Feature.LIST_ERROR_NAMES_OBJECT):
        message += f": {causes[0]['message']}"
        if len(errors) > 1:
            message += f" (and {len(errors) - 1} more)"
    details = {"name": "list", "group": info.group, "kind": info.plural, "causes": causes}
    return StatusError(failure(500, "StorageReadError", message, details))


def initializing_error(info: ResourceInfo, errors: Sequence[UnreadableObject], retry_after: int) -> StatusError:
    """Return the error for a list or watch while unreadable objects prevent the watch cache from being filled."""
    kind = "<unspecified>" if info.kube.has(Feature.UNTYPED_CACHE_ERRORS) else f"{info.api_version}, Kind={info.kind}"
    message = f"{INITIALIZING}: failed to list {kind}: {list_error(info, errors)}"
    return StatusError(failure(429, "TooManyRequests", message, {"retryAfterSeconds": retry_after}))


def _storage_message(key: str, error: UnreadableObject) -> str:
    return f"StorageError: corrupt object, Code: 7, Key: {key}, ResourceVersion: 0, AdditionalErrorMsg: {error}"
