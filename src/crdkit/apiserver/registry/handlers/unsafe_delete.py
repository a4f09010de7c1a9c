"""Deletes an object that cannot be read, for the option ignoreStoreReadErrorWithClusterBreakingPotential (KEP-3926).

Such a deletion skips admission and finalizers, so it needs its own permission, and never removes a readable object.
"""

from typing import Final

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.status import StatusError, conflict, forbidden, internal_error, invalid, not_found
from crdkit.apiserver.auth.attributes import RequestAttributes
from crdkit.apiserver.registry import metadata
from crdkit.apiserver.registry.delete_options import IGNORE_READ_ERRORS, unsafe_option_error
from crdkit.apiserver.registry.info import ResourceInfo
from crdkit.apiserver.registry.permissions import authorize_any
from crdkit.apiserver.registry.request import Request, Response
from crdkit.apiserver.registry.resource import Resource
from crdkit.apiserver.registry.store import Store
from crdkit.apiserver.storage.types import Conflict
from crdkit.apiserver.trace.decisions import note_denial
from crdkit.apiserver.trace.entries import Denial

_VERB: Final = "unsafe-delete-ignore-read-errors"
_AUDIT_ANNOTATION: Final = "apiserver.k8s.io/unsafe-delete-ignore-read-error"


async def delete_unreadable(store: Store, resource: Resource, request: Request, *, dry_run: bool) -> Response:
    """Remove an object that cannot be converted to the requested API version. Raises `StatusError`."""
    request.annotations[_AUDIT_ANNOTATION] = ""
    if not resource.main.strategy.allow_unsafe_deletion:
        raise internal_error(f"no unsafe deleter provided, can not honor {IGNORE_READ_ERRORS}")
    await _authorize(store, resource.info, request)
    metadata.check_path_segment(request.name)
    entry = store.cache.get(resource.info.key(request.namespace, request.name))
    while entry is not None and await resource.find_unreadable([entry], refresh=True):
        if not dry_run:
            resource.forget(entry.key)  # As on a cluster, watches must convert the object again for its DELETED event.
            try:
                await store.remove(resource, entry, json.decode(entry.value))
            except Conflict as error:
                entry = error.current
                continue
            request.changed = True
        status = {"kind": "Status", "apiVersion": "v1", "metadata": {}, "status": "Success"}
        details = {"name": request.name, "kind": resource.info.kind}
        return Response(200, json.encode({**status, "details": details, "code": 200}))
    raise _rejection(resource.info, request, exists=entry is not None)


async def _authorize(store: Store, info: ResourceInfo, request: Request) -> None:
    attributes = RequestAttributes(
        _VERB, info.group, info.plural, request.namespace, request.name, version=info.version
    )
    authorizer = store.cluster.access_control.authorizer
    decision = await authorize_any(authorizer, request.user, [attributes], "to delete an unreadable object")
    if not decision.allowed:
        note_denial(Denial(_VERB, decision.reason))
        raise forbidden(info.group_resource, request.name, f'not permitted to do "{_VERB}", reason: {decision.reason}')


def _rejection(info: ResourceInfo, request: Request, *, exists: bool) -> StatusError:
    """Return the error for the unsafe deletion of an object that is readable or missing."""
    if not info.kube.has(Feature.UNSAFE_DELETION_CONFLICTS):
        detail = "is exclusively used to delete corrupt object(s), try again by removing this option"
        return invalid(info.group_resource, request.name, [unsafe_option_error(detail)], info.kube)
    if not exists:
        return not_found(info.group_resource, request.name)
    detail = (
        f"StorageError: invalid object, Code: 4, Key: {info.key(request.namespace, request.name)}, ResourceVersion: 0,"
        " AdditionalErrorMsg: unsafe deletion is not allowed because the object is decodable from storage"
    )
    return conflict(info.group_resource, request.name, detail)
