"""The kube-apiserver options that change how resources behave."""

from __future__ import annotations

from ipaddress import IPv4Network, IPv6Network
from pathlib import Path
from typing import Final

from crdkit.apimachinery.meta.records import record


@record(kw_only=True)
class ClusterOptions:
    """Server settings that affect resources, such as the Service IP range and the admission plugins.

    Each field has the name and meaning of a kube-apiserver flag.
    """

    enable_admission_plugins: tuple[str, ...] = ()
    disable_admission_plugins: tuple[str, ...] = ()
    allow_privileged: bool = True
    min_request_timeout: int = 1800
    """A watch without timeoutSeconds ends after one to two times this many seconds, or never if this is 0."""
    service_cluster_ip_range: tuple[IPv4Network | IPv6Network, ...] = (IPv4Network("10.0.0.0/16"),)
    """One network, or one of each IP family with the primary family first."""
    service_node_port_range: range = range(30000, 32768)
    service_account_issuer: tuple[str, ...] = ("https://kubernetes.default.svc",)
    """The accepted issuers of ServiceAccount tokens. The first is used for new tokens."""
    service_account_signing_key_file: Path | None = None
    """The key that signs ServiceAccount tokens. If None, a key is generated and kept in the store."""
    service_account_key_file: tuple[Path, ...] = ()
    """Keys that verify tokens, in addition to the signing key."""
    api_audiences: tuple[str, ...] = ()
    """The token audiences that the server accepts. If empty, the issuers are used."""


DEFAULT_OPTIONS: Final = ClusterOptions()
