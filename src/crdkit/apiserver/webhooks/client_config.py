"""A webhook's clientConfig: its location and CA bundle."""

import base64
import posixpath
from dataclasses import field
from typing import Final

from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.version import KubeVersion

DEFAULT_PORT: Final = 443


@record
class Service:
    """The Service in a webhook's clientConfig."""

    namespace: str
    name: str
    port: int = DEFAULT_PORT

    @property
    def host(self) -> str:
        """The DNS name that the Service's certificate must be valid for."""
        return f"{self.name}.{self.namespace}.svc"


@record
class Credentials:
    """How a server identifies itself to a webhook."""

    authorization: str = field(default="", repr=False)
    """The value of the Authorization header, if any."""
    key_pair: bytes = field(default=b"", repr=False)
    """A client certificate and its key in PEM, if any."""


@record
class ClientConfig:
    """How to reach a webhook. ``host`` may include a port. An empty ``ca_bundle`` means the system's CAs."""

    host: str
    path: str = "/"
    service: Service | None = None
    ca_bundle: bytes = b""
    address: str | None = None
    """The ``host:port`` of the Service, once it has been resolved."""
    follows_redirects: bool = True
    credentials: Credentials = Credentials()
    scheme: str = "https"
    server_name: str = ""
    """The name that the certificate must be valid for, if that is not the host's."""
    verifies: bool = True
    """Whether the webhook's certificate is verified."""

    @classmethod
    def parse(cls, client_config: JsonObject, kube: KubeVersion) -> ClientConfig:
        """Parse a validated ``clientConfig`` object."""
        bundle = base64.b64decode(client_config.get("caBundle") or "")
        bundle = bundle if bundle.strip() else b""
        if (reference := client_config.get("service")) is not None:
            service = Service(reference["namespace"], reference["name"], reference.get("port") or DEFAULT_PORT)
            return cls(f"{service.host}:{service.port}", clean_path(reference.get("path") or ""), service, bundle)
        from crdkit.apimachinery.gocompat import net_url  # noqa: PLC0415 (start-up time)

        url = net_url.parse(client_config["url"], net_url.LENIENT)
        path = url.escaped_path
        if kube.has(Feature.WEBHOOK_PATH_ESCAPED_TWICE):
            path = path.replace("%", "%25")
        return cls(url.host, clean_path(path), None, bundle)

    def url(self, timeout_seconds: float) -> str:
        """Return the request URL, which passes the timeout to the webhook."""
        return f"{self.scheme}://{self.host}{self.path}?timeout={timeout_seconds:g}s"


def clean_path(path: str) -> str:
    """Normalize a webhook's URL path by resolving ``.`` and ``..`` and removing repeated and trailing slashes.

    This is needed for controller-runtime's envtest, which registers paths such as ``//mutate``.
    """
    return posixpath.normpath("/" + path.lstrip("/"))
