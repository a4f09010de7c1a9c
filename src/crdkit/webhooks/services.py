"""Static addresses for the Services that webhooks refer to (``--service-resolver``)."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from dataclasses import field

from crdkit.meta.records import record
from crdkit.webhooks.client_config import Service


@record
class ServiceResolver:
    """Maps the Services that webhooks refer to, written as ``name.namespace``, to a reachable ``host:port``."""

    addresses: Mapping[str, str] = field(default_factory=dict)

    @classmethod
    def parse(cls, mappings: Iterable[str]) -> ServiceResolver:
        """Parse mappings such as ``hooks.default=127.0.0.1:9443``. Raises `ValueError`."""
        return cls(dict(_parse_mapping(mapping) for mapping in mappings))

    def find(self, service: Service) -> str | None:
        """Return the ``host:port`` of a Service, or None if it is unknown."""
        return self.addresses.get(f"{service.name}.{service.namespace}")


def _parse_mapping(mapping: str) -> tuple[str, str]:
    service, _, address = mapping.partition("=")
    name, _, namespace = service.partition(".")
    host, _, port = address.rpartition(":")
    if not (name and namespace and host and port.isdecimal() and 0 < int(port) <= 65535):
        raise ValueError(f"{mapping!r} is not of the form name.namespace=host:port")
    return service, address
