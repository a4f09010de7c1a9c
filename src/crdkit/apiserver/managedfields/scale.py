"""Keeps managedFields correct when an object's replicas are changed through its /scale subresource."""

from collections.abc import Mapping
from typing import Final, override

from crdkit.apiextensions.schema.field_paths import scale_field
from crdkit.apimachinery.meta.status import unknown
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apiserver.managedfields import entries, type_converter
from crdkit.apiserver.managedfields.entries import ManagedFields, VersionedSet
from crdkit.apiserver.managedfields.fieldpath import sets
from crdkit.apiserver.managedfields.fieldpath.sets import Path
from crdkit.apiserver.managedfields.kinds import INVALID_VERSION, SingleVersion
from crdkit.apiserver.managedfields.manager import FieldManager, without_managed_fields
from crdkit.apiserver.managedfields.value import equals

_API_VERSION: Final = "autoscaling/v1"
_REPLICAS: Final[Path] = ("f:spec", "f:replicas")


class ScaleFieldManager(FieldManager):
    """Updates managedFields for writes to the /scale subresource of a custom resource.

    Updates and ordinary patches work as usual. A server-side apply that changes the Scale is deliberately rejected,
    because kube-apiserver fails it with a conversion error too.
    """

    def __init__(self, kube: KubeVersion) -> None:
        versions = SingleVersion(type_converter.from_builtin("io.k8s.api.autoscaling.v1.Scale", kube))
        super().__init__(api_version=_API_VERSION, kind="Scale", versions=versions, kube=kube, subresource="scale")

    @override
    async def update(self, live: JsonObject, new: JsonObject, manager: str, now: str) -> None:
        if new.get("apiVersion"):
            await super().update(live, new, manager, now)
        else:  # kube-apiserver cannot find the type of a Scale without an apiVersion
            new["metadata"].pop("managedFields", None)

    @override
    async def apply(
        self, live: JsonObject | None, config: JsonObject, manager: str, *, force: bool, now: str
    ) -> JsonObject:
        new = await super().apply(live, config, manager, force=force, now=now)
        if live is not None and not equals(without_managed_fields(new), without_managed_fields(live)):
            raise unknown(self._conversion_error("new", config))
        return new

    @override
    def _before_first_apply(self, live: JsonObject, now: str) -> ManagedFields:
        raise unknown(f"failed to create manager for existing fields: {self._conversion_error('live', {})}")

    def _conversion_error(self, which: str, obj: JsonObject) -> str:
        reason = INVALID_VERSION.format(_API_VERSION)
        return f"failed to convert {which} object ({self.describe(obj)}) to proper version: {reason}"


class ScaleHandler:
    """Translates the managedFields for the replica count between a scalable object and its Scale.

    ``api_version`` is that of the object. ``replica_paths`` maps every API version of its kind to a path such as
    ``.spec.replicas``, or to None if that version has no /scale.
    """

    def __init__(self, api_version: str, replica_paths: Mapping[str, str | None], kube: KubeVersion) -> None:
        self._kube = kube
        self._api_version = api_version
        self._paths = {
            version: tuple(f"f:{name}" for name in scale_field(path)) if path else ()
            for version, path in replica_paths.items()
        }

    def to_subresource(self, parent: list[JsonObject]) -> list[JsonObject]:
        """Return the managedFields for a Scale: one entry for each manager that owns the scaled object's replicas.

        ``parent`` is the managedFields of that object, such as a Deployment.
        """
        return entries.encode(
            {
                manager: VersionedSet(sets.from_paths(_REPLICAS), _API_VERSION, owned.time)
                for manager, owned in entries.read(parent).items()
                if self._owns_replicas(owned)
            },
            self._kube,
        )

    def to_parent(self, parent: list[JsonObject], scale: list[JsonObject]) -> list[JsonObject]:
        """Return the new managedFields of an object, such as a Deployment, after a write to its /scale.

        ``parent`` is the object's current managedFields, and ``scale`` is the managedFields of the written Scale.
        The managers that own the Scale's replicas become the managers of the object's replicas.
        """
        parent_entries, scale_entries = entries.read(parent), entries.read(scale)
        result: ManagedFields = {}
        for manager, owned in parent_entries.items():
            if owned.api_version not in self._paths:
                continue
            if not self._owns_replicas(owned) or scale_entries.pop(manager, None) is not None:
                result[manager] = owned
            elif fields := sets.difference(owned.fields, sets.from_paths(self._paths[owned.api_version])):
                result[manager] = owned.with_fields(fields)
        for manager, owned in scale_entries.items():
            if sets.has(owned.fields, _REPLICAS):
                time = parent_entries[manager].time if manager in parent_entries else ""
                result[manager] = VersionedSet(sets.from_paths(self._paths[self._api_version]), self._api_version, time)
        return entries.encode(result, self._kube)

    def _owns_replicas(self, owned: VersionedSet) -> bool:
        path = self._paths.get(owned.api_version)
        return bool(path and sets.has(owned.fields, path))
