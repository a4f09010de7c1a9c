"""Static addresses for the Services that webhooks refer to (``--service-resolver``)."""

from collections.abc import Mapping
from dataclasses import field
from ipaddress import ip_address
from urllib.parse import urlsplit

from crdkit.apimachinery.meta.records import record
from crdkit.apiserver.webhooks.client_config import ClientConfig, Service


@record
class ServiceResolver:
    """Maps the Services that webhooks refer to, written as ``name.namespace``, to a reachable ``host:port``."""

    addresses: Mapping[str, str] = field(default_factory=dict)
    skip_unresolved: bool = False
    """Whether to skip, with a warning, the admission webhooks of the other Services."""
    trust_loopback: bool = False
    """Whether to accept any certificate from a webhook on a loopback address if it has no caBundle."""

    def is_trusted(self, config: ClientConfig) -> bool:
        """Return whether ``trust_loopback`` applies to a webhook."""
        address = self.find(config.service) if config.service else config.host
        return self.trust_loopback and not config.ca_bundle and _is_loopback(address or "")

    def find(self, service: Service) -> str | None:
        """Return the ``host:port`` of a Service, or None if it is unknown."""
        return self.addresses.get(f"{service.name}.{service.namespace}")


def _is_loopback(address: str) -> bool:
    """Return whether a ``host`` or ``host:port`` is on this machine, without looking up its name."""
    try:
        host = urlsplit(f"//{address}").hostname or ""
        return host == "localhost" or ip_address(host).is_loopback
    except ValueError:
        return False
