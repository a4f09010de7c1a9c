"""The entry point for Services (core/v1), which ties together IP allocation, validation, warnings and columns."""

import logging
from collections.abc import Iterable, Iterator
from typing import override

from crdkit.apimachinery.meta.errors import FieldError, field_warning, warning_about
from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.paths import SPEC
from crdkit.apimachinery.meta.status import StatusError
from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apimachinery.meta.values import annotations_of
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apiserver.auth.user import API_SERVER
from crdkit.apiserver.registry.context import Cluster, WriteContext
from crdkit.apiserver.registry.request import Request
from crdkit.apiserver.registry.tables.builder import AGE_COLUMN, NAME_COLUMN, column
from crdkit.apiserver.resources.builtin.cells import labels_cell
from crdkit.apiserver.resources.builtin.field_types.addresses import ip_warnings
from crdkit.apiserver.resources.builtin.field_types.cidrs import cidr_warnings
from crdkit.apiserver.resources.builtin.fields import string_field
from crdkit.apiserver.resources.builtin.strategy import BuiltinStrategy, MetadataRules
from crdkit.apiserver.resources.core.service.allocator import Allocator
from crdkit.apiserver.resources.core.service.assignment import Assignment
from crdkit.apiserver.resources.core.service.common import (
    ingress_point_warnings,
    ingress_points,
    load_balancer_addresses,
    service_name_problems,
)
from crdkit.apiserver.resources.core.service.spec import (
    drop_inapplicable_fields,
    is_headless,
    is_load_balancer,
    set_spec_defaults,
    uses_cluster_ip,
)
from crdkit.apiserver.resources.core.service.validation import (
    TOPOLOGY_HINTS,
    TOPOLOGY_MODE,
    validate_service,
    validate_status,
)

logger = logging.getLogger(__name__)


def _external_ip_cell(obj: JsonObject) -> Json:
    spec = obj["spec"]
    if not uses_cluster_ip(spec):
        return spec["externalName"]
    addresses = [*load_balancer_addresses(obj), *spec.get("externalIPs", ())]
    return ",".join(addresses) or ("<pending>" if is_load_balancer(spec) else "<none>")


def _ports_cell(obj: JsonObject) -> str:
    return ",".join(map(_format_port, obj["spec"].get("ports", ()))) or "<none>"


class ServiceStrategy(BuiltinStrategy):
    """Defaults and validates Services, and defines their ``kubectl get`` columns."""

    allow_create_on_update = True
    status_write_creates = True
    return_deleted_object = True
    metadata_rules = MetadataRules(standard_finalizers=True)
    _allocator: Allocator | None = None
    selectable_paths = ("spec.clusterIP", "spec.type")
    table_columns = (
        NAME_COLUMN,
        column("Type", "How the service is exposed.", string_field("spec.type")),
        column("Cluster-IP", "The address inside the cluster.", lambda obj: obj["spec"].get("clusterIP", "<none>")),
        column("External-IP", "The addresses outside the cluster.", _external_ip_cell),
        column("Port(s)", "Each port, with its node port and protocol.", _ports_cell),
        AGE_COLUMN,
        column("Selector", "The labels of the pods.", lambda obj: labels_cell(obj["spec"].get("selector")), wide=True),
    )

    @override
    def set_defaults(self, obj: JsonObject) -> None:
        set_spec_defaults(obj["spec"])
        for point in ingress_points(obj):
            if "ip" in point and is_load_balancer(obj["spec"]):
                point.setdefault("ipMode", "VIP")

    @override
    def from_storage(self, obj: JsonObject) -> JsonObject:
        spec = obj["spec"]
        if "clusterIP" in spec and "clusterIPs" not in spec:  # Last written before Kubernetes 1.20.
            return obj | {"spec": spec | {"clusterIPs": [spec["clusterIP"]]}}
        return obj

    @override
    async def begin_write(self, ctx: WriteContext, new: JsonObject, old: JsonObject | None) -> None:
        if ctx.request.subresource:  # kube-apiserver allocates nothing for a Service that /status creates.
            return
        if ctx.cluster is not None and self._allocator is None:
            self._allocator = Allocator(ctx.cluster.cache, self.info.prefix)
        await Assignment(ctx, new, old, self._allocator).run()

    @override
    def prepare_for_create(self, obj: JsonObject) -> None:
        # An ExternalName Service may specify a valid policy, but never shows it.
        if not uses_cluster_ip(obj["spec"]) and obj["spec"].get("internalTrafficPolicy") in ("Cluster", "Local"):
            del obj["spec"]["internalTrafficPolicy"]

    @override
    def prepare_for_update(self, new: JsonObject, old: JsonObject) -> None:
        self.prepare_for_create(new)
        drop_inapplicable_fields(new["spec"], old["spec"])
        if not is_load_balancer(new["spec"]):
            new["status"]["loadBalancer"] = {}

    @override
    def validate_name(self, name: str) -> list[str]:
        return service_name_problems(name, self.kube)

    @override
    def validate_object(self, obj: JsonObject) -> Iterable[FieldError]:
        return validate_service(obj, None, self.scope)

    @override
    def validate_update(self, new: JsonObject, old: JsonObject) -> Iterable[FieldError]:
        return validate_service(new, old, self.scope)

    @override
    def validate_status_update(self, new: JsonObject, old: JsonObject) -> Iterable[FieldError]:
        return validate_status(new, old, self.scope)

    @override
    def warnings(self, new: JsonObject, old: JsonObject | None) -> Iterator[str]:
        spec = new["spec"]
        if TOPOLOGY_HINTS in annotations_of(new):
            yield f"annotation {TOPOLOGY_HINTS} is deprecated, please use {TOPOLOGY_MODE} instead"
        if is_headless(spec) and self.kube.has(Feature.HEADLESS_SERVICE_WARNINGS):
            ignored = [name for name in ("loadBalancerIP", "externalIPs") if name in spec]
            if spec["sessionAffinity"] != "None" or self.kube.has(Feature.HEADLESS_SERVICE_ALWAYS_WARNS):
                ignored.append("SessionAffinity")
            yield from (warning_about(SPEC, f"spec.{name} is ignored for headless services") for name in ignored)
        yield from _address_warnings(spec, self.kube)
        if uses_cluster_ip(spec) and "externalName" in spec:
            yield warning_about(SPEC, 'spec.externalName is ignored when spec.type is not "ExternalName"')
        if spec.get("trafficDistribution") == "PreferClose" and self.kube.has(Feature.PREFER_CLOSE_DEPRECATED):
            yield field_warning(SPEC / "trafficDistribution", '"PreferClose" is deprecated; use "PreferSameZone"')

    @override
    def status_warnings(self, new: JsonObject, old: JsonObject) -> Iterable[str]:
        return ingress_point_warnings(new)

    @override
    async def after_delete(self, cluster: Cluster, obj: JsonObject) -> None:
        if self.kube.has(Feature.SERVICE_DELETION_KEEPS_ENDPOINTS):
            return
        namespace, name = obj["metadata"]["namespace"], obj["metadata"]["name"]
        try:
            await cluster.handle(
                Request("delete", "", "v1", "endpoints", namespace=namespace, name=name, user=API_SERVER)
            )
        except StatusError as error:
            if error.status.get("reason") != "NotFound":
                logger.warning("cannot delete the Endpoints of the deleted Service %s/%s: %s", namespace, name, error)


def _address_warnings(spec: JsonObject, kube: KubeVersion) -> Iterator[str]:
    for name in ("clusterIPs", "externalIPs"):
        for index, address in enumerate(spec.get(name, ())):
            yield from ip_warnings(address, (SPEC / name).index(index))
    if "externalIPs" in spec and not uses_cluster_ip(spec):
        yield warning_about(SPEC, 'spec.externalIPs is ignored when spec.type is "ExternalName"')
    elif "externalIPs" in spec and not is_headless(spec) and kube.has(Feature.EXTERNAL_IPS_DEPRECATED):
        yield warning_about(SPEC, "spec.externalIPs is deprecated and may no longer be implemented in some clusters")
    if "loadBalancerIP" in spec:
        yield from ip_warnings(spec["loadBalancerIP"], SPEC / "loadBalancerIP")
    for index, cidr in enumerate(spec.get("loadBalancerSourceRanges", ())):
        yield from cidr_warnings(cidr, (SPEC / "loadBalancerSourceRanges").index(index))


def _format_port(port: JsonObject) -> str:
    node_port = f":{port['nodePort']}" if port.get("nodePort", 0) > 0 else ""
    return f"{port['port']}{node_port}/{port['protocol']}"
