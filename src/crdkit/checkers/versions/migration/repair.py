"""The fourth stage: moves the ownerReferences of a CRD's children to the new version.

The garbage collector looks an owner up in the version that the reference names, and gives up if that is not served
(https://github.com/kubernetes/kubernetes/issues/102641).
"""

from collections.abc import Container
from http import HTTPStatus
from urllib.parse import quote

from crdkit.apimachinery.gocompat import fmt
from crdkit.apimachinery.meta.values import items_at
from crdkit.checkers.dependents.survey import Dependent, Resource
from crdkit.checkers.remote.client import ApiError, Client
from crdkit.checkers.versions.migration import crds
from crdkit.checkers.versions.migration.managed_fields import ATTEMPTS, patch_as_manager


class Repairer:
    """Repairs the ownerReferences to the objects of one CRD, whose UIDs are ``owners``.

    ``written`` has the names of the CRDs whose objects have been written in their storage version.
    """

    def __init__(self, client: Client, version: str, owners: Container[str] | None, written: Container[str]) -> None:
        self._client = client
        self._version = version
        self._owners = owners
        """None if a reference to an owner that is gone is repaired too."""
        self._written = written
        self._writable: dict[Resource, Resource] = {}

    def repair(self, child: Dependent, *, dry_run: bool) -> str:
        """Repair the references of a child, unless that could do harm. Return "", or the reason why it has not."""
        for attempts in reversed(range(ATTEMPTS)):
            try:
                self._repair(child, dry_run=dry_run)
            except _Harmful as reason:
                return str(reason)
            except ApiError as error:
                if error.code == HTTPStatus.CONFLICT and attempts:
                    continue
                return "" if error.code == HTTPStatus.NOT_FOUND else str(error)
            break
        return ""

    def _repair(self, child: Dependent, *, dry_run: bool) -> None:
        if child.resource not in self._writable:
            self._writable[child.resource] = self._in_storage_version(child.resource)
        path = f"{self._writable[child.resource].path(child.namespace)}/{quote(child.name)}"
        obj = self._client.call("GET", path)
        for index, reference in enumerate(items_at(obj, "metadata", "ownerReferences")):
            if child.version not in child.target.versions_in([reference]):
                continue
            if self._owners is not None and reference["uid"] not in self._owners:
                raise _Harmful("its owner is gone, so the garbage collector would delete it; --force accepts that")
            if not dry_run:
                references = list(obj["metadata"]["ownerReferences"])
                references[index] = reference | {"apiVersion": f"{child.target.group}/{self._version}"}
                metadata = {"resourceVersion": obj["metadata"]["resourceVersion"], "ownerReferences": references}
                field = ("f:metadata", "f:ownerReferences", f"k:{fmt.to_json({'uid': reference['uid']})}")
                obj = patch_as_manager(self._client, path, metadata, field, items_at(obj, "metadata", "managedFields"))

    def _in_storage_version(self, resource: Resource) -> Resource:
        """Return a resource in a version in which a write converts nothing, since a conversion could lose values."""
        if resource.name.count(".") < 2:  # The group of a CRD has a dot.
            return resource
        try:
            crd = crds.checked(self._client.call("GET", f"{crds.CRDS}/{resource.name}"))
        except ApiError as error:
            if error.code != HTTPStatus.NOT_FOUND:
                raise
            return resource
        storage = crds.storage_version(crd)
        if storage not in crds.served_versions(crd):
            raise _Harmful(f"serve {storage} of {resource.name}, since a write in another version could lose values")
        if crds.needs_migration(crd) and resource.name not in self._written:
            raise _Harmful(f"migrate {resource.name} too, since a write could lose its values")
        return resource._replace(api_version=f"{crd['spec']['group']}/{storage}")


class _Harmful(Exception):
    """A repair could do harm. The message has the reason and the remedy."""
