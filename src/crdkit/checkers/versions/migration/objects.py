"""Reads the objects of a CRD that is being migrated, and works on several of them at a time."""

import contextlib
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from functools import cached_property
from http import HTTPStatus
from typing import Final

from crdkit.apiextensions.schema.structural import Structural
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.checkers.remote.client import ApiError, Client
from crdkit.checkers.versions.migration import crds
from crdkit.checkers.versions.migration.crds import ObjectReference

_THREADS: Final = 8
"""How many objects are handled at a time. It bounds the load on the API server and on the webhook."""
_READ_AHEAD: Final = 8 * _THREADS
"""How many objects are taken from the lists before their turn."""

type Listed = Mapping[str, JsonObject]
"""An object in each version in which a list had it. It may be outdated, so each write names its resourceVersion."""


class CustomResources:
    """The objects of one CRD on a server."""

    def __init__(self, client: Client, crd: JsonObject) -> None:
        self.client: Final = client
        self.crd: Final = crd
        self.name: Final[str] = crd["metadata"]["name"]
        self.version: Final = crds.write_version(crd) or crds.storage_version(crd)
        """The new version."""
        self.served: Final = crds.served_versions(crd)
        stored = crds.stored_versions(crd)
        self.old_versions: Final = [name for name in self.served if name in stored and name != self.version]
        """The other served versions in which an object may be stored."""

    @cached_property
    def schemas(self) -> dict[str, Structural]:
        """The schema of each version."""
        return crds.version_schemas(self.crd)

    def path(self, reference: ObjectReference, version: str) -> str:
        """Return the URL path of an object in a version."""
        return f"{crds.collection_path(self.crd, version, reference.namespace)}/{reference.name}"

    def read(self, reference: ObjectReference, version: str, listed: Listed) -> JsonObject:
        """Return an object as it was listed, or else get it. Raises `ApiError`."""
        return listed.get(version) or self.client.call("GET", self.path(reference, version))

    def is_deleted(self, error: ApiError) -> bool:
        """Return whether an error says that the object is gone, as opposed to its namespace, version or CRD."""
        details = error.status.get("details") or {}
        resource = self.crd["spec"]["group"], self.crd["spec"]["names"]["plural"]
        return error.code == HTTPStatus.NOT_FOUND and (details.get("group"), details.get("kind")) == resource

    def with_entry_versions(self, references: Iterable[ObjectReference]) -> list[str]:
        """Return the new version, and those served versions that a conversion of the objects' managedFields reads."""
        named = set[str]().union(*(reference.other_versions for reference in references))
        return [self.version, *(name for name in self.served if name in named and crds.uses_webhook(self.crd))]

    @contextlib.contextmanager
    def each[T](
        self,
        function: Callable[[ObjectReference, Listed], T],
        references: Sequence[ObjectReference],
        versions: Sequence[str],
    ) -> Iterator[Iterator[tuple[ObjectReference, T]]]:
        """Provide each object with the result of ``function``, which gets the object from lists in some versions.

        Lists take far fewer requests than a get of each object. After an error or an interrupt, no further call starts.
        """
        lists = [crds.read_ahead(self.client, self.crd, version, references) for version in versions]
        listed = (
            {version: obj for version, obj in zip(versions, found, strict=True) if obj}
            for found in zip(*lists, strict=True)
        )
        threads = ThreadPoolExecutor(_THREADS)
        try:
            yield zip(references, threads.map(function, references, listed, buffersize=_READ_AHEAD), strict=True)
        finally:
            threads.shutdown(cancel_futures=True)


def explain(error: ApiError) -> str:
    """Return an error's message, with the remedy if the object's namespace was finalized while it had objects."""
    if error.code == HTTPStatus.NOT_FOUND and (error.status.get("details") or {}).get("kind") == "namespaces":
        return f"{error}; create the namespace again"
    return str(error)
