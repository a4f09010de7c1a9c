"""Defaults, validation, warnings and table columns for Endpoints (core/v1)."""

import itertools
from collections.abc import Iterable, Iterator
from typing import Final, override

from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.errors import FieldError
from crdkit.apimachinery.meta.paths import ROOT, FieldPath
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apiserver.registry.tables.builder import AGE_COLUMN, NAME_COLUMN, column
from crdkit.apiserver.resources.builtin.cells import abbreviate
from crdkit.apiserver.resources.builtin.checks import DNS_LABEL, DNS_SUBDOMAIN, QUALIFIED_NAME
from crdkit.apiserver.resources.builtin.field_types.addresses import PROTOCOL, ip_warnings, validate_ip, validate_port
from crdkit.apiserver.resources.builtin.fields import items
from crdkit.apiserver.resources.builtin.rules import Scope, all_of, each, struct
from crdkit.apiserver.resources.builtin.strategy import CORE_METADATA_RULES, BuiltinStrategy
from crdkit.apiserver.resources.core.service.common import require_port_names, validate_routable_ip

_ADDRESS_LISTS: Final = ("addresses", "notReadyAddresses")
_PATH: Final = ROOT / "subsets"


def _require_addresses(subset: JsonObject, path: FieldPath, _scope: Scope) -> Iterator[FieldError]:
    if not any(map(subset.get, _ADDRESS_LISTS)):
        yield errors.required(path, "must specify `addresses` or `notReadyAddresses`")


_ADDRESSES: Final = each(
    struct(ip=all_of(validate_ip, validate_routable_ip), hostname=DNS_LABEL, nodeName=DNS_SUBDOMAIN)
)
_PORTS: Final = all_of(
    require_port_names, each(struct(name=DNS_LABEL, port=validate_port, protocol=PROTOCOL, appProtocol=QUALIFIED_NAME))
)
_SUBSETS: Final = each(_require_addresses, struct(addresses=_ADDRESSES, notReadyAddresses=_ADDRESSES, ports=_PORTS))


def _endpoints_cell(obj: JsonObject) -> str:
    subsets = [(subset.get("ports", [None]), subset.get("addresses", ())) for subset in obj.get("subsets", ())]
    targets = (
        _format_target(address["ip"], port) for ports, addresses in subsets for port in ports for address in addresses
    )
    return (
        abbreviate(targets, sum(len(ports) * len(addresses) for ports, addresses in subsets)) if subsets else "<none>"
    )


class EndpointsStrategy(BuiltinStrategy):
    """Defaults and validates Endpoints. Subsets are stored as they are sent, without sorting or merging."""

    allow_create_on_update = True
    metadata_rules = CORE_METADATA_RULES
    always_keeps_empty_values = True
    table_columns = (
        NAME_COLUMN,
        column("Endpoints", "The ready addresses and their ports.", _endpoints_cell),
        AGE_COLUMN,
    )

    @override
    def deprecation_warning(self) -> str:
        return "v1 Endpoints is deprecated in v1.33+; use discovery.k8s.io/v1 EndpointSlice"

    @override
    def set_defaults(self, obj: JsonObject) -> None:
        for subset in obj.get("subsets", ()):
            for port in subset.get("ports", ()):
                port.setdefault("protocol", "TCP")

    @override
    def validate_object(self, obj: JsonObject) -> Iterable[FieldError]:
        return _SUBSETS(obj.get("subsets", ()), _PATH, self.scope)

    @override
    def validate_update(self, new: JsonObject, old: JsonObject) -> Iterable[FieldError]:
        return () if new.get("subsets") == old.get("subsets") else self.validate_object(new)

    @override
    def warnings(self, new: JsonObject, old: JsonObject | None) -> Iterator[str]:
        for (subset, subset_path), name in itertools.product(items(new, "subsets", ROOT), _ADDRESS_LISTS):
            for address, path in items(subset, name, subset_path):
                yield from ip_warnings(address["ip"], path / "ip")


def _format_target(ip: str, port: JsonObject | None) -> str:
    if port is None:
        return ip
    return f"[{ip}]:{port['port']}" if ":" in ip else f"{ip}:{port['port']}"
