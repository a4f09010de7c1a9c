"""The files in /etc with which a pod's programs resolve names.

See https://kubernetes.io/docs/concepts/services-networking/dns-pod-service/#pod-dns-config.
"""

from collections.abc import Mapping
from contextlib import suppress
from pathlib import Path
from typing import Final

from crdkit.apimachinery.meta.types import JsonObject
from crdkit.simulation.objects import namespace_of
from crdkit.simulation.supervision.network import LOOPBACK
from crdkit.simulation.supervision.specs import GATEWAY

CLUSTER_DOMAIN: Final = "cluster.local"


def files_of(pod: JsonObject, hostname: str, address: str, outside: Mapping[str, str]) -> dict[str, str]:
    """Return the content of each file by its name. ``outside`` has the addresses of hosts outside the cluster."""
    return {
        "hosts": _hosts(pod, hostname, address, outside),
        "hostname": f"{hostname}\n",
        "resolv.conf": _resolver_configuration(pod),
        "nsswitch.conf": _name_service_switch(),
    }


def _hosts(pod: JsonObject, hostname: str, address: str, outside: Mapping[str, str]) -> str:
    own_names = hostname
    if subdomain := pod["spec"].get("subdomain"):
        own_names = f"{hostname}.{subdomain}.{namespace_of(pod)}.svc.{CLUSTER_DOMAIN} {hostname}"
    lines = [f"{LOOPBACK} localhost", "::1 localhost ip6-localhost ip6-loopback", f"{address} {own_names}"]
    lines += [" ".join([alias["ip"], *alias.get("hostnames", ())]) for alias in pod["spec"].get("hostAliases", ())]
    for name, outside_address in outside.items():
        if name not in ("localhost", outside_address):
            lines.append(f"{outside_address} {name}")
    return "\n".join(lines) + "\n"


def _resolver_configuration(pod: JsonObject) -> str:
    spec = pod["spec"]
    policy = spec["dnsPolicy"]
    config = spec.get("dnsConfig", {})
    servers = [] if policy == "None" else [GATEWAY]
    searches = []
    options = {}
    if policy == "ClusterFirstWithHostNet" or (policy == "ClusterFirst" and not spec.get("hostNetwork")):
        searches = [f"{namespace_of(pod)}.svc.{CLUSTER_DOMAIN}", f"svc.{CLUSTER_DOMAIN}", CLUSTER_DOMAIN]
        options = {"ndots": "5"}
    servers += config.get("nameservers", ())
    searches += config.get("searches", ())
    options |= {option["name"]: option.get("value", "") for option in config.get("options", ())}
    lines = [f"nameserver {server}" for server in servers]
    if searches:
        lines.append(" ".join(["search", *searches]))
    for name, value in options.items():
        lines.append(f"options {name}:{value}" if value else f"options {name}")
    return "\n".join(lines) + "\n"


def _name_service_switch() -> str:
    """Return the machine's configuration, but without daemons such as systemd-resolved, which know no cluster."""
    lines = []
    with suppress(OSError):  # Not every system has the file.
        lines = Path("/etc/nsswitch.conf").read_text(encoding="utf-8", errors="replace").splitlines()
    others = [line for line in lines if not line.lstrip().startswith("hosts:")]
    return "\n".join([*others, "hosts: files dns"]) + "\n"
