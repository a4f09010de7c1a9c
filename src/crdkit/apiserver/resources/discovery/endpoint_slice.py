"""Defaults, validation, warnings and table columns for EndpointSlices (discovery.k8s.io/v1)."""

from collections.abc import Iterable, Iterator
from functools import partial
from typing import Final, override

from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.errors import FieldError, field_warning
from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.paths import ROOT, SPEC, FieldPath
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.validation import names
from crdkit.apiserver.registry.context import WriteContext
from crdkit.apiserver.registry.tables.builder import AGE_COLUMN, NAME_COLUMN, column
from crdkit.apiserver.resources.builtin.cells import abbreviate
from crdkit.apiserver.resources.builtin.checks import (
    DNS_LABEL,
    DNS_SUBDOMAIN,
    LABEL_VALUE,
    QUALIFIED_NAME,
    max_items,
    one_of,
)
from crdkit.apiserver.resources.builtin.declarative import declared, declared_immutable, declared_required
from crdkit.apiserver.resources.builtin.field_types.addresses import (
    PROTOCOL,
    ip_warnings,
    parse_ip,
    validate_canonical_ip,
    validate_ip,
)
from crdkit.apiserver.resources.builtin.fields import items, string_field
from crdkit.apiserver.resources.builtin.rules import (
    Check,
    Scope,
    all_of,
    each,
    first_failure,
    not_empty,
    struct,
    unique,
    unless_empty,
)
from crdkit.apiserver.resources.builtin.strategy import CORE_METADATA_RULES, BuiltinStrategy
from crdkit.apiserver.resources.core.service.common import validate_routable_ip


def _validate_domain(name: str, path: FieldPath, scope: Scope) -> Iterator[FieldError]:
    name = name.removesuffix(".")
    if problems := names.dns1123_subdomain(name):
        yield errors.invalid(path, name, ",".join(problems))
    elif "." not in name:
        yield errors.invalid(path, name, "should be a domain with at least two segments separated by dots")
    else:
        yield from each(DNS_LABEL, indexed=False)(name.split("."), path, scope)


def _validate_family(version: int, string: str, path: FieldPath, scope: Scope) -> Iterator[FieldError]:
    if (address := parse_ip(string)) and address.version != version:
        yield errors.invalid(path.parent, string, f"must be an IPv{version} address")
    yield from validate_routable_ip(string, path, scope)


def _hints(name: Check) -> Check:
    return first_failure(max_items(8), all_of(unique("name"), each(struct(name=name))))


def _endpoints(*address_checks: Check) -> Check:
    endpoint = struct(
        addresses=declared_required(
            declared(max_items(100)), each(first_failure(*address_checks)), detail="must contain at least 1 address"
        ),
        nodeName=DNS_SUBDOMAIN,
        hostname=DNS_LABEL,
        hints=struct(forZones=_hints(LABEL_VALUE), forNodes=_hints(DNS_SUBDOMAIN)),
    )
    return struct(endpoints=first_failure(max_items(1000), each(endpoint)))


_ENDPOINTS: Final = {
    "FQDN": _endpoints(not_empty(_validate_domain)),
    "IPv4": _endpoints(validate_ip, partial(_validate_family, 4)),
    "IPv6": _endpoints(validate_canonical_ip, partial(_validate_family, 6)),
}
"""The rules of the endpoints, by address type."""
_PORT: Final = struct(name=unless_empty(DNS_LABEL), protocol=PROTOCOL, appProtocol=QUALIFIED_NAME)
_SLICE: Final = struct(
    addressType=declared_required(declared(one_of(*_ENDPOINTS))),
    ports=first_failure(max_items(20000), all_of(each(_PORT), unique("name"))),
)


def _ports_cell(obj: JsonObject) -> str:
    ports = [str(port.get("port", port.get("name", "*"))) for port in obj.get("ports") or ()]
    return abbreviate(ports, len(ports)) or "<unset>"


def _endpoints_cell(obj: JsonObject) -> str:
    addresses = [address for endpoint in obj.get("endpoints") or () for address in endpoint["addresses"]]
    return abbreviate(addresses, len(addresses)) or "<unset>"


class EndpointSliceStrategy(BuiltinStrategy):
    """Defaults and validates EndpointSlices, and defines their ``kubectl get`` columns."""

    tracks_generation = True
    metadata_rules = CORE_METADATA_RULES._replace(update_checks=False)
    table_columns = (
        NAME_COLUMN,
        column("AddressType", "The type of all addresses in the slice.", string_field("addressType")),
        column("Ports", "The ports that every endpoint exposes.", _ports_cell),
        column("Endpoints", "The addresses of the endpoints.", _endpoints_cell),
        AGE_COLUMN,
    )

    @override
    def set_defaults(self, obj: JsonObject) -> None:
        for port in obj.get("ports") or ():
            port.setdefault("name", "")
            port.setdefault("protocol", "TCP")

    @override
    def prepare_for_create(self, obj: JsonObject) -> None:
        for endpoint in obj.get("endpoints") or ():
            endpoint.pop("deprecatedTopology", None)
            if not self.kube.has(Feature.PREFER_SAME_TRAFFIC_DISTRIBUTION):
                endpoint.get("hints", {}).pop("forNodes", None)

    @override
    def prepare(self, ctx: WriteContext, new: JsonObject, old: JsonObject | None) -> None:
        super().prepare(ctx, new, old)  # A field that is dropped below still increments the generation.
        if old is not None and new.get("endpoints") != old.get("endpoints"):
            self.prepare_for_create(new)

    @override
    def changes_generation(self, new: JsonObject, old: JsonObject) -> bool:
        return new["metadata"].get("labels") != old["metadata"].get("labels") or super().changes_generation(new, old)

    @override
    def validate_object(self, obj: JsonObject) -> Iterable[FieldError]:
        return all_of(_SLICE, _ENDPOINTS.get(obj["addressType"]) or _endpoints())(obj, ROOT, self.scope)

    @override
    def validate_update(self, new: JsonObject, old: JsonObject) -> Iterator[FieldError]:
        found = self.validate_object(new | {"endpoints": None} if new.get("endpoints") == old.get("endpoints") else new)
        changes = declared_immutable(self.validate_unchanged(new, old, "addressType"), self.kube)
        yield from (*changes, *found) if self.kube.has(Feature.DECLARATIVE_ERRORS) else (*found, *changes)

    @override
    def warnings(self, new: JsonObject, old: JsonObject | None) -> Iterator[str]:
        if new["addressType"] == "FQDN" and old is None:
            yield field_warning(SPEC / "addressType", "FQDN endpoints are deprecated")
        for endpoint, endpoint_path in items(new, "endpoints", ROOT):
            for address, path in items(endpoint, "addresses", endpoint_path):
                yield from ip_warnings(address, path)
