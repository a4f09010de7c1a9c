"""Validation and table columns for CSINodes (storage.k8s.io/v1)."""

from collections.abc import Iterator
from typing import Final, override

from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.errors import FieldError
from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.paths import SPEC, FieldPath
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apiserver.registry.tables.builder import AGE_COLUMN, NAME_COLUMN, column
from crdkit.apiserver.resources.builtin.checks import NON_NEGATIVE, QUALIFIED_NAME, invalid_if
from crdkit.apiserver.resources.builtin.rules import (
    Required,
    Scope,
    all_of,
    each,
    not_empty,
    repeated,
    reported_as,
    struct,
    unique,
)
from crdkit.apiserver.resources.builtin.strategy import CORE_METADATA_RULES, BuiltinStrategy
from crdkit.apiserver.resources.builtin.updates import immutable, twice_before
from crdkit.apiserver.resources.core.pod.validation.volume_sources import CSI_DRIVER_NAME


def _validate_topology_keys(keys: list[str], path: FieldPath, scope: Scope) -> Iterator[FieldError]:
    yield from (errors.duplicate(path, key) for _, key in repeated(keys))
    yield from each(not_empty(), QUALIFIED_NAME, indexed=False)(keys, path, scope)


_DRIVER: Final = struct(
    name=CSI_DRIVER_NAME,
    nodeID=Required(invalid_if(lambda node_id: len(node_id.encode()) > 256, "must be 256 characters or less")),
    allocatable=struct(count=NON_NEGATIVE),
    topologyKeys=reported_as("", _validate_topology_keys),
)
_SPEC: Final = struct(drivers=all_of(each(_DRIVER), unique("name")))


def _drivers(obj: JsonObject) -> list[JsonObject]:
    return obj["spec"].get("drivers") or []


class CSINodeStrategy(BuiltinStrategy):
    """Validates CSINodes. Drivers can be added and removed, but not changed."""

    allow_unconditional_update = False
    return_deleted_object = True
    status_resets_metadata = True
    metadata_rules = CORE_METADATA_RULES._replace(update_checks=False)
    spec_check = staticmethod(_SPEC)
    table_columns = (
        NAME_COLUMN,
        column("Drivers", "The number of CSI drivers.", lambda obj: len(_drivers(obj)), cell_type="integer"),
        AGE_COLUMN,
    )

    @override
    def validate_update(self, new: JsonObject, old: JsonObject) -> Iterator[FieldError]:
        found = self.validate_object(new)
        yield from twice_before(Feature.POLICY_UPDATE_VALIDATED_ONCE, found, self.kube)
        stored = {driver["name"]: driver for driver in _drivers(old)}
        ignored = {"allocatable": None} if self.kube.has(Feature.MUTABLE_CSI_NODE_ALLOCATABLE) else {}
        for driver in _drivers(new):
            previous = stored.get(driver["name"], driver)
            yield from immutable(
                "storage.v1.CSINodeDriver", driver | ignored, previous | ignored, SPEC / "drivers", self.kube
            )
