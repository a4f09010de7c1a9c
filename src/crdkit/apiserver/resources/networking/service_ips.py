"""Validation and table columns for ServiceCIDRs and IPAddresses (networking.k8s.io/v1).

crdkit stores these objects but, unlike Kubernetes, does not use them to allocate cluster IPs.
"""

from collections.abc import Iterator
from functools import cached_property
from typing import Final, override

from crdkit.apimachinery.gocompat import fmt
from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.errors import FieldError
from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.paths import ROOT, SPEC
from crdkit.apimachinery.meta.status import GroupResource
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.scheme.error_values import error_value
from crdkit.apiserver.registry.tables.builder import AGE_COLUMN, NAME_COLUMN, column
from crdkit.apiserver.resources.builtin.checks import DNS_SUBDOMAIN, PATH_SEGMENT
from crdkit.apiserver.resources.builtin.declarative import declared, declared_immutable, declared_required
from crdkit.apiserver.resources.builtin.field_types.addresses import validate_canonical_ip
from crdkit.apiserver.resources.builtin.field_types.cidrs import parse_cidr, validate_canonical_cidr
from crdkit.apiserver.resources.builtin.rules import each, must_set, struct
from crdkit.apiserver.resources.builtin.strategy import BuiltinStrategy, MetadataRules
from crdkit.apiserver.resources.builtin.updates import immutable

_CIDRS: Final = SPEC / "cidrs"
_PARENT: Final = struct(
    group=DNS_SUBDOMAIN,
    resource=declared_required(PATH_SEGMENT),
    name=declared_required(PATH_SEGMENT),
    namespace=PATH_SEGMENT,
)
_ADDRESS_SPEC: Final = struct(declared(must_set("parentRef")), parentRef=_PARENT)


class ServiceCIDRStrategy(BuiltinStrategy):
    """Validates ServiceCIDRs. The only allowed change is to add a range of the other IP family."""

    metadata_rules = MetadataRules(standard_finalizers=True)
    status_resets_metadata = True
    table_columns = (
        NAME_COLUMN,
        column("CIDRs", "The IP ranges.", lambda obj: ",".join(obj["spec"]["cidrs"])),
        AGE_COLUMN,
    )

    @cached_property
    @override
    def ignores_status(self) -> bool:
        return self.kube.has(Feature.SERVICE_CIDR_IGNORES_STATUS)

    @override
    def validate_object(self, obj: JsonObject) -> Iterator[FieldError]:
        cidrs = obj["spec"].get("cidrs", [])
        if not cidrs:
            yield errors.required(_CIDRS, "at least one CIDR required")
        elif len(cidrs) > 2:
            spec = error_value("networking.v1.ServiceCIDRSpec", obj["spec"], self.kube)
            yield errors.invalid(_CIDRS, spec, "may only hold up to 2 values")
        else:
            yield from each(validate_canonical_cidr)(cidrs, _CIDRS, self.scope)
            if len(cidrs) == 2 and len({cidr.version for cidr in map(parse_cidr, cidrs) if cidr}) < 2:
                detail = "may specify no more than one IP for each IP family, i.e 192.168.0.0/24 and 2001:db8::/64"
                yield errors.invalid(_CIDRS, fmt.strings(cidrs), detail)

    @override
    def validate_update(self, new: JsonObject, old: JsonObject) -> Iterator[FieldError]:
        cidrs, old_cidrs = new["spec"].get("cidrs", []), old["spec"]["cidrs"]
        if len(cidrs) not in (len(old_cidrs), 2):
            yield errors.invalid(_CIDRS, fmt.strings(cidrs), "field is immutable")
            return
        for index, old_cidr in enumerate(old_cidrs):
            yield from immutable("string", cidrs[index], old_cidr, _CIDRS.index(index), self.kube)
        if len(cidrs) > len(old_cidrs):
            yield from self.validate_object(new)


def _parent_cell(obj: JsonObject) -> str:
    parent = obj["spec"]["parentRef"]
    resource = str(GroupResource(parent.get("group", ""), parent["resource"])).lower()
    return "/".join(filter(None, (resource, parent.get("namespace"), parent["name"])))


class IPAddressStrategy(BuiltinStrategy):
    """Validates IPAddresses, which are named after their address."""

    metadata_rules = MetadataRules(standard_finalizers=True)
    spec_check = staticmethod(_ADDRESS_SPEC)
    table_columns = (NAME_COLUMN, column("ParentRef", "The object that has the address.", _parent_cell))

    @override
    def validate_update(self, new: JsonObject, old: JsonObject) -> Iterator[FieldError]:
        yield from self.validate_object(new)
        yield from declared_immutable(self.validate_unchanged(new, old, "spec.parentRef"), self.kube)

    @override
    def validate_name(self, name: str) -> list[str]:
        return [error.detail for error in validate_canonical_ip(name, ROOT, self.scope)]
