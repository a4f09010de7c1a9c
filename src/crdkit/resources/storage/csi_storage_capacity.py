"""Validation and warnings for CSIStorageCapacities (storage.k8s.io/v1)."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from typing import Final

from typing_extensions import override

from crdkit.meta.errors import FieldError
from crdkit.meta.paths import ROOT
from crdkit.meta.types import JsonObject
from crdkit.resources.builtin.checks import immutable
from crdkit.resources.builtin.field_types.node_selectors import DEPRECATED_LABELS
from crdkit.resources.builtin.field_types.resource_lists import quantity
from crdkit.resources.builtin.rules import (
    DNS_SUBDOMAIN,
    LABEL_SELECTOR,
    Scope,
    invalid_if,
    struct,
)
from crdkit.resources.builtin.strategy import CORE_METADATA_RULES, BuiltinStrategy

_CAPACITY: Final = struct(
    nodeTopology=LABEL_SELECTOR,
    storageClassName=DNS_SUBDOMAIN,
    capacity=invalid_if(lambda size: quantity(size).number < 0, "must be greater than or equal to 0"),
)


class CSIStorageCapacityStrategy(BuiltinStrategy):
    """Validates CSIStorageCapacities on create and update."""

    allow_unconditional_update = False
    metadata_rules = CORE_METADATA_RULES

    @override
    def validate_object(self, obj: JsonObject) -> Iterable[FieldError]:
        return _CAPACITY(obj, ROOT, Scope(self.kube))

    @override
    def validate_update(self, new: JsonObject, old: JsonObject) -> Iterator[FieldError]:
        yield from self.validate_object(new)
        for name, go_type in (("nodeTopology", "*meta.v1.LabelSelector"), ("storageClassName", "string")):
            yield from immutable(go_type, new.get(name), old.get(name), ROOT / name, self.kube)

    @override
    def warnings(self, new: JsonObject, old: JsonObject | None) -> Iterator[str]:
        selector = new.get("nodeTopology", {})
        for index, requirement in enumerate(selector.get("matchExpressions", ())):
            if (key := requirement["key"]) in DEPRECATED_LABELS:
                yield f"nodeTopology.matchExpressions[{index}].key: {key} is {DEPRECATED_LABELS[key]}"
        for key in selector.get("matchLabels", ()):
            if key in DEPRECATED_LABELS:
                yield f"nodeTopology.matchLabels.{key}: {DEPRECATED_LABELS[key]}"
