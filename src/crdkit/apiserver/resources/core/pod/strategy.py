"""The entry point for Pods (core/v1), which ties together their defaults, validation, warnings and subresources."""

from collections.abc import Iterable, Iterator, Mapping
from typing import Final, override

from crdkit.apimachinery.gocompat import fmt
from crdkit.apimachinery.meta.errors import FieldError, field_warning
from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.paths import METADATA, ROOT, SPEC
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.validation import names
from crdkit.apimachinery.meta.values import deep_copy
from crdkit.apiserver.registry.context import WriteContext
from crdkit.apiserver.registry.handlers.action import ActionHandler
from crdkit.apiserver.registry.strategy import FieldGetter, copy_field
from crdkit.apiserver.registry.tables.table import Table
from crdkit.apiserver.resources.builtin.fields import string_field
from crdkit.apiserver.resources.builtin.strategy import CORE_METADATA_RULES, BuiltinStrategy, SubresourceStrategy
from crdkit.apiserver.resources.core.pod.apparmor import sync_apparmor_profiles
from crdkit.apiserver.resources.core.pod.compute import qos_class
from crdkit.apiserver.resources.core.pod.conditions import is_finished, set_condition
from crdkit.apiserver.resources.core.pod.defaults import set_http_protocols, set_pod_defaults, set_pod_level_defaults
from crdkit.apiserver.resources.core.pod.gated_fields import drop_disabled_spec_fields
from crdkit.apiserver.resources.core.pod.subresources.binding import bind
from crdkit.apiserver.resources.core.pod.subresources.ephemeral_containers import EphemeralContainersStrategy
from crdkit.apiserver.resources.core.pod.subresources.eviction import evict
from crdkit.apiserver.resources.core.pod.subresources.resize import ResizeStrategy
from crdkit.apiserver.resources.core.pod.subresources.status import PodStatusStrategy
from crdkit.apiserver.resources.core.pod.table import pod_table
from crdkit.apiserver.resources.core.pod.traversal import pod_affinity_terms
from crdkit.apiserver.resources.core.pod.validation.annotations import validate_annotation_update
from crdkit.apiserver.resources.core.pod.validation.common import PodScope
from crdkit.apiserver.resources.core.pod.validation.spec import validate_pod
from crdkit.apiserver.resources.core.pod.validation.updates import validate_spec_update
from crdkit.apiserver.resources.core.pod.warnings import pod_warnings

_SELECTABLE: Final = (
    "spec.nodeName", "spec.restartPolicy", "spec.schedulerName", "spec.serviceAccountName",
    "status.phase", "status.podIP", "status.nominatedNodeName",
)  # fmt: skip


class PodStrategy(BuiltinStrategy):
    """Defaults and validates Pods, and defines their ``kubectl get`` columns."""

    metadata_rules = CORE_METADATA_RULES
    tracks_generation = True
    return_deleted_object = True
    keeps_status_on_create = True  # Only qosClass is kept, and only before 1.37.

    @override
    def set_defaults(self, obj: JsonObject) -> None:
        set_pod_defaults(obj, self.kube)

    @override
    def from_storage(self, obj: JsonObject) -> JsonObject:
        if not self.kube.has(Feature.PROBE_PROTOCOL):
            return obj
        # Without this default, every update of a pod that an earlier release has stored would change its spec.
        spec = deep_copy(obj["spec"])
        set_http_protocols(spec)
        return obj | {"spec": spec}

    @override
    def prepare(self, ctx: WriteContext, new: JsonObject, old: JsonObject | None) -> None:
        super().prepare(ctx, new, old)
        if old is None:
            ctx.request.warnings += sync_apparmor_profiles(new, self.kube)

    @override
    def prepare_for_create(self, obj: JsonObject) -> None:
        spec = obj["spec"]
        drop_disabled_spec_fields(spec, {}, self.kube)
        if self.kube.has(Feature.LATE_POD_LEVEL_DEFAULTS):
            set_pod_level_defaults(spec, self.kube)
            obj["status"].pop("qosClass", None)
        obj["status"] = {"phase": "Pending", "qosClass": obj["status"].get("qosClass") or qos_class(spec, self.kube)}
        if "schedulingGates" in spec:
            message = "Scheduling is blocked due to non-empty scheduling gates"
            set_condition(obj, "PodScheduled", "False", reason="SchedulingGated", message=message)
        terms = [term for term, _ in pod_affinity_terms(spec, SPEC)]
        if self.kube.has(Feature.SPREAD_SELECTOR_MERGE):
            terms += spec.get("topologySpreadConstraints", ())
        for term in terms:
            _merge_label_keys(term, obj["metadata"].get("labels", {}))

    @override
    def prepare_for_update(self, new: JsonObject, old: JsonObject) -> None:
        if "resources" not in new["spec"] and self.kube.has(Feature.LATE_POD_LEVEL_DEFAULTS):
            copy_field(new["spec"], old["spec"], "resources")  # The client may predate the field.
        drop_disabled_spec_fields(new["spec"], old["spec"], self.kube)

    @override
    def validate_object(self, obj: JsonObject) -> Iterable[FieldError]:
        return validate_pod(obj, None, self.kube, allow_privileged=self.options["allow_privileged"])

    @override
    def validate_update(self, new: JsonObject, old: JsonObject) -> Iterator[FieldError]:
        scope = PodScope(self.kube, new["spec"])
        yield from validate_pod(new, old, self.kube, allow_privileged=self.options["allow_privileged"])
        yield from validate_annotation_update(new, old, scope)
        yield from validate_spec_update(new["spec"], old["spec"], scope)

    @override
    def warnings(self, new: JsonObject, old: JsonObject | None) -> Iterator[str]:
        if old is not None:
            return
        if messages := names.dns1123_label(new["metadata"]["name"]):
            yield (
                field_warning(
                    METADATA / "name",
                    "this is used in the Pod's hostname, which can result in surprising behavior; "
                    f"a DNS label is recommended: {fmt.format_value(messages)}",
                )
            )
        yield from pod_warnings(new, ROOT, self.kube)

    @override
    def grace_period(self, obj: JsonObject, requested: int | None) -> int | None:
        if "nodeName" not in obj["spec"] or is_finished(obj):
            return 0
        return int(obj["spec"]["terminationGracePeriodSeconds"]) if requested is None else requested

    @override
    def subresource_strategies(self) -> Mapping[str, SubresourceStrategy]:
        return {
            "status": PodStatusStrategy(self),
            "ephemeralcontainers": EphemeralContainersStrategy(self),
            "resize": ResizeStrategy(self),
        }

    @override
    def actions(self) -> Mapping[str, ActionHandler]:
        return {"binding": bind, "eviction": evict}

    @override
    def table(self) -> Table:
        return pod_table(self.kube)

    @override
    def selectable_fields(self) -> Mapping[str, FieldGetter]:
        return {
            **{path: string_field(path) for path in _SELECTABLE},
            "spec.host": string_field("spec.nodeName"),
            "spec.hostNetwork": lambda pod: fmt.format_value("hostNetwork" in pod["spec"]),
            "status.podIPs": lambda _: "",  # kube-apiserver accepts this field but never fills it in.
        }


def _merge_label_keys(term: JsonObject, labels: Mapping[str, str]) -> None:
    """Expand the matchLabelKeys and mismatchLabelKeys of an affinity term or spread constraint, in place (KEP-3633).

    Each key that is among the pod's ``labels`` adds an In or NotIn requirement for its value to the labelSelector.
    """
    for name, operator in (("matchLabelKeys", "In"), ("mismatchLabelKeys", "NotIn")):
        for key in term.get(name, ()):
            # An overlong label is invalid anyway, and copies of it could exhaust memory.
            if key in labels and "labelSelector" in term and len(labels[key]) <= names.SUBDOMAIN_LIMIT:
                requirement = {"key": key, "operator": operator, "values": [labels[key]]}
                term["labelSelector"].setdefault("matchExpressions", []).append(requirement)
