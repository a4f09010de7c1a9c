"""The /scale subresource: an adapter that presents an object as an autoscaling/v1 Scale."""

from abc import ABC, abstractmethod
from collections.abc import Mapping
from typing import Final, override

from crdkit.apiextensions.crd.model import AGE_COLUMN, PrinterColumn
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apiserver.managedfields.scale import ScaleHandler
from crdkit.apiserver.registry.encoding.codec import Codec
from crdkit.apiserver.registry.encoding.serialization import in_struct_order
from crdkit.apiserver.registry.metadata import set_managed_fields
from crdkit.apiserver.registry.resource import Endpoint, Resource
from crdkit.apiserver.registry.strategy import Strategy
from crdkit.apiserver.registry.tables.printer_columns import custom_table

_SCALE_METADATA: Final = ("name", "namespace", "uid", "resourceVersion", "creationTimestamp")
_COLUMNS: Final = (
    PrinterColumn("Desired", "integer", ".spec.replicas", description="How many replicas should run."),
    PrinterColumn("Available", "integer", ".status.replicas", description="How many replicas exist."),
    AGE_COLUMN,
)


class ScaleEndpoint(Endpoint, ABC):
    """Serves /scale by turning a write of a Scale into an update of the scaled object, such as a Deployment.

    ``strategy`` validates that update. ``replica_paths`` maps each apiVersion of the scaled object to the path of
    its desired replicas, such as ``.spec.replicas``, or to None if that version has no /scale.
    """

    has_own_kind = True

    def __init__(
        self, resource: Resource, codec: Codec, strategy: Strategy, replica_paths: Mapping[str, str | None]
    ) -> None:
        super().__init__(resource, codec, strategy, "scale")
        self.table = custom_table(_COLUMNS)
        self._managed_fields = ScaleHandler(resource.info.api_version, replica_paths, resource.info.kube)

    @abstractmethod
    def read_scale(self, obj: JsonObject) -> tuple[int, int, str]:
        """Return the desired replicas, actual replicas and label selector of a scalable object.

        Raises `StatusError`.
        """

    @abstractmethod
    def with_replicas(self, old: JsonObject, replicas: int) -> JsonObject:
        """Return a copy of the scalable object ``old`` with its desired replicas changed. Raises `StatusError`."""

    @override
    def view(self, obj: JsonObject) -> JsonObject:
        desired, actual, selector = self.read_scale(obj)
        return {
            "kind": self.codec.kind,
            "apiVersion": self.codec.api_version,
            "metadata": {name: obj["metadata"][name] for name in _SCALE_METADATA if name in obj["metadata"]},
            "spec": {"replicas": desired} if desired else {},
            "status": {"replicas": actual, "selector": selector} if selector else {"replicas": actual},
        }

    @override
    def view_for_update(self, old: JsonObject) -> JsonObject:
        scale = self.view(old)
        set_managed_fields(scale, in_struct_order(self._managed_fields.to_subresource(_managed_fields(old))))
        return scale

    @override
    def merge_view(self, view: JsonObject, old: JsonObject) -> JsonObject:
        new = self.with_replicas(old, (view.get("spec") or {}).get("replicas") or 0)
        new["metadata"] = dict(new["metadata"])
        if resource_version := view["metadata"].get("resourceVersion"):
            new["metadata"]["resourceVersion"] = resource_version
        set_managed_fields(new, self._managed_fields.to_parent(_managed_fields(old), _managed_fields(view)))
        return new


def _managed_fields(obj: JsonObject) -> list[JsonObject]:
    return obj["metadata"].get("managedFields") or []
