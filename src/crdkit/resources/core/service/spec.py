"""The defaults of a ServiceSpec, and which of its fields apply to which type of Service."""

from __future__ import annotations

from typing import Final

from crdkit.meta.types import JsonObject

HEADLESS: Final = "None"
"""The cluster IP of a headless Service."""
_AFFINITY_SECONDS: Final = 3 * 60 * 60


def is_headless(spec: JsonObject) -> bool:
    """Return whether a Service has opted out of a cluster IP."""
    return spec.get("clusterIPs") == [HEADLESS]


def uses_cluster_ip(spec: JsonObject) -> bool:
    """Return whether the cluster IP and IP family fields apply."""
    return spec.get("type") != "ExternalName"


def is_load_balancer(spec: JsonObject) -> bool:
    """Return whether the load balancer fields apply."""
    return spec.get("type") == "LoadBalancer"


def uses_node_ports(spec: JsonObject) -> bool:
    """Return whether the ports may have node ports."""
    return spec.get("type") in ("NodePort", "LoadBalancer")


def allocates_node_ports(spec: JsonObject) -> bool:
    """Return whether ports that specify no node port receive one."""
    return spec["type"] == "NodePort" or (is_load_balancer(spec) and spec.get("allocateLoadBalancerNodePorts", True))


def is_externally_accessible(spec: JsonObject) -> bool:
    """Return whether externalTrafficPolicy applies."""
    return uses_node_ports(spec) or (spec["type"] == "ClusterIP" and "externalIPs" in spec)


def uses_health_check(spec: JsonObject) -> bool:
    """Return whether healthCheckNodePort applies."""
    return is_load_balancer(spec) and spec.get("externalTrafficPolicy") == "Local"


def node_ports(spec: JsonObject) -> set[int]:
    """Return the node ports in ``spec.ports``."""
    return {port["nodePort"] for port in spec.get("ports", ()) if "nodePort" in port}


def allocated_node_ports(spec: JsonObject) -> set[int]:
    """Return the node ports that a stored Service holds. An ExternalName Service may list some, but holds none."""
    return node_ports(spec) if uses_node_ports(spec) else set()


_CONDITIONAL_FIELDS: Final = {
    ("clusterIP", "clusterIPs"): uses_cluster_ip,
    ("ipFamilies",): uses_cluster_ip,
    ("ipFamilyPolicy",): uses_cluster_ip,
    ("healthCheckNodePort",): uses_health_check,
    ("allocateLoadBalancerNodePorts",): is_load_balancer,
    ("loadBalancerClass",): is_load_balancer,
    ("externalTrafficPolicy",): is_externally_accessible,
}


def set_spec_defaults(spec: JsonObject) -> None:
    """Apply the defaults that do not depend on the cluster, in place."""
    affinity = spec.setdefault("sessionAffinity", "None")
    if affinity == "None":
        spec.pop("sessionAffinityConfig", None)
    elif affinity == "ClientIP":
        client_ip = spec.setdefault("sessionAffinityConfig", {}).setdefault("clientIP", {})
        client_ip.setdefault("timeoutSeconds", _AFFINITY_SECONDS)
    for port in spec.get("ports", ()):
        port.setdefault("protocol", "TCP")
        port["targetPort"] = port.get("targetPort") or port["port"]
    if spec.setdefault("type", "ClusterIP") == "ClusterIP" or uses_node_ports(spec):
        spec.setdefault("internalTrafficPolicy", "Cluster")
    if is_externally_accessible(spec):
        spec.setdefault("externalTrafficPolicy", "Cluster")
    if is_load_balancer(spec):
        spec.setdefault("allocateLoadBalancerNodePorts", True)


def keep_allocated_values(spec: JsonObject, old: JsonObject) -> None:
    """Restore the allocated values that an update omits, so that the original manifest can be sent again."""
    for name, applies in (("clusterIP", uses_cluster_ip), ("healthCheckNodePort", uses_health_check)):
        if name in old and applies(spec):
            spec.setdefault(name, old[name])
    if allocates_node_ports(spec) and allocates_node_ports(old):
        unclaimed = node_ports(old) - node_ports(spec)
        by_name = {port.get("name"): port.get("nodePort") for port in old.get("ports", ())}
        for port in spec.get("ports", ()):
            if (number := by_name.get(port.get("name"))) in unclaimed:
                port.setdefault("nodePort", number)


def sync_cluster_ips(spec: JsonObject, old: JsonObject) -> None:
    """Make clusterIPs follow clusterIP for clients that only know the latter. ``old`` is empty on create."""
    changed = spec.get("clusterIP") != old.get("clusterIP")
    if "clusterIPs" in old and (uses_cluster_ip(spec) or not changed):
        spec.setdefault("clusterIPs", list(old["clusterIPs"]))
    if changed and spec.get("clusterIPs") == old.get("clusterIPs"):
        spec.pop("clusterIPs", None)
        if "clusterIP" in spec:
            spec["clusterIPs"] = [spec["clusterIP"]]


def drop_inapplicable_fields(spec: JsonObject, old: JsonObject) -> None:
    """Remove the fields that an update makes inapplicable. Those that it also changes are left to fail validation."""
    for group, applies in _CONDITIONAL_FIELDS.items():
        if applies(old) and not applies(spec) and all(spec.get(name) == old.get(name) for name in group):
            for name in group:
                spec.pop(name, None)
    if not uses_node_ports(spec) and node_ports(spec) <= allocated_node_ports(old):
        for port in spec.get("ports", ()):
            port.pop("nodePort", None)
