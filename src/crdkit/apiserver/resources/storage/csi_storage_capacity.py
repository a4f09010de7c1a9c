"""Validation and warnings for CSIStorageCapacities (storage.k8s.io/v1)."""

from collections.abc import Iterator
from typing import Final, override

from crdkit.apimachinery.meta.errors import field_warning
from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.paths import ROOT
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apiserver.resources.builtin.checks import DNS_SUBDOMAIN, LABEL_SELECTOR
from crdkit.apiserver.resources.builtin.field_types.node_selectors import deprecated_labels
from crdkit.apiserver.resources.builtin.field_types.resource_lists import NON_NEGATIVE_QUANTITY
from crdkit.apiserver.resources.builtin.rules import not_empty, since, struct
from crdkit.apiserver.resources.builtin.strategy import CORE_METADATA_RULES, BuiltinStrategy

_CAPACITY: Final = struct(
    nodeTopology=LABEL_SELECTOR,
    storageClassName=since(Feature.STORAGE_ERROR_WORDING, not_empty(DNS_SUBDOMAIN), before=DNS_SUBDOMAIN),
    capacity=NON_NEGATIVE_QUANTITY,
)


class CSIStorageCapacityStrategy(BuiltinStrategy):
    """Validates CSIStorageCapacities on create and update."""

    allow_unconditional_update = False
    metadata_rules = CORE_METADATA_RULES
    object_check = staticmethod(_CAPACITY)
    immutable_paths = ("nodeTopology", "storageClassName")

    @override
    def warnings(self, new: JsonObject, old: JsonObject | None) -> Iterator[str]:
        selector = new.get("nodeTopology", {})
        for index, requirement in enumerate(selector.get("matchExpressions", ())):
            key = requirement["key"]
            if advice := deprecated_labels(self.kube).get(key):
                yield field_warning(ROOT.join(("nodeTopology", "matchExpressions", index, "key")), f"{key} is {advice}")
        for key in selector.get("matchLabels", ()):
            if advice := deprecated_labels(self.kube).get(key):
                yield field_warning(ROOT / "nodeTopology" / "matchLabels" / key, advice)
