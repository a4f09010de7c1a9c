"""The fourth stage: moves the ownerReferences of a CRD's children to the new version.

The garbage collector looks an owner up in the version that the reference names, and gives up if that is not served
(https://github.com/kubernetes/kubernetes/issues/102641).
"""

from collections.abc import Collection, Iterator, Sequence
from functools import cache, partial
from http import HTTPStatus
from urllib.parse import quote

from crdkit.apimachinery.gocompat import fmt
from crdkit.apimachinery.meta.values import items_at
from crdkit.checkers.dependents.survey import Dependent
from crdkit.checkers.remote.client import ApiError, Client
from crdkit.checkers.versions.migration import crds
from crdkit.checkers.versions.migration.managed_fields import ATTEMPTS, patch_as_manager


def repair_owner_references(
    client: Client, children: Sequence[Dependent], version: str, written: Collection[str]
) -> Iterator[tuple[Dependent, str]]:
    """Repair the references of some children, and yield each child with "" or the reason why that has failed.

    A write stores a custom resource in its storage version without any check. So a child whose own CRD needs a
    migration is left alone, unless that CRD is among those whose objects were just ``written``.
    """
    needs_migration = cache(partial(_needs_migration, client))
    for child in children:
        name = child.resource.name
        try:
            if name not in written and needs_migration(name):
                yield child, f"migrate {name} too, since a write could lose its values"
            else:
                _repair(client, child, version)
                yield child, ""
        except ApiError as error:
            yield child, "" if error.code == HTTPStatus.NOT_FOUND else str(error)


def _needs_migration(client: Client, resource: str) -> bool:
    """Return whether a resource is that of a CRD with old stored versions. Raises `ApiError`."""
    if resource.count(".") < 2:  # The group of a CRD has a dot.
        return False
    try:
        return crds.needs_migration(crds.checked(client.call("GET", f"{crds.CRDS}/{resource}")))
    except ApiError as error:
        if error.code != HTTPStatus.NOT_FOUND:
            raise
        return False


def _repair(client: Client, child: Dependent, version: str, attempts: int = ATTEMPTS) -> None:
    path = f"{child.resource.path(child.namespace)}/{quote(child.name)}"
    obj = client.call("GET", path)
    try:
        for index, reference in enumerate(items_at(obj, "metadata", "ownerReferences")):
            if child.version in child.target.versions_in([reference]):
                references = list(obj["metadata"]["ownerReferences"])
                references[index] = reference | {"apiVersion": f"{child.target.group}/{version}"}
                metadata = {"resourceVersion": obj["metadata"]["resourceVersion"], "ownerReferences": references}
                field = ("f:metadata", "f:ownerReferences", f"k:{fmt.to_json({'uid': reference['uid']})}")
                obj = patch_as_manager(client, path, metadata, field, items_at(obj, "metadata", "managedFields"))
    except ApiError as error:
        if error.code != HTTPStatus.CONFLICT or attempts == 1:
            raise
        _repair(client, child, version, attempts - 1)
