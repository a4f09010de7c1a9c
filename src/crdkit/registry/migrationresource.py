"""StorageVersionMigrations as a resource: their status is written by whoever migrates."""

from __future__ import annotations

from crdkit.meta.errors import FieldError
from crdkit.meta.types import JsonObject
from crdkit.meta.version import KubeVersion
from crdkit.registry import metadata
from crdkit.registry.endpoint import Endpoint
from crdkit.registry.plainresource import PlainEndpoint, PlainResource
from crdkit.resources.storagemigration import storage_version_migration
from crdkit.scheme.kinds import MIGRATION as KIND


class MigrationResource(PlainResource):
    """StorageVersionMigrations."""

    has_status = True

    def __init__(self, kube: KubeVersion) -> None:
        super().__init__(KIND, storage_version_migration.MIGRATION, kube)
        self._status = MigrationStatusEndpoint(self)

    def endpoint(self, subresource: str) -> Endpoint | None:
        return {"": self.main, "status": self._status}.get(subresource)


class MigrationStatusEndpoint(PlainEndpoint):
    """Their status; metadata and spec stay as they are."""

    subresource = "status"

    def prepare(self, new: JsonObject, old: JsonObject) -> None:
        new["spec"] = old["spec"]
        metadata.keep_but_owners(new, old)

    def check(self, new: JsonObject, old: JsonObject) -> list[FieldError]:
        found = self.resource.check_metadata_update(new, old)
        return [*found, *storage_version_migration.check_status(new, old, self.resource.kube)]
