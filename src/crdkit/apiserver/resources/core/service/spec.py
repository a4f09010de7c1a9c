"""The defaults of a ServiceSpec, and which of its fields apply to which type of Service."""

from typing import Final

from crdkit.apimachinery.meta.types import JsonObject

HEADLESS: Final = "None"
"""The cluster IP of a headless Service."""
_AFFINITY_SECONDS: Final = 3 * 60 * 60


def is_headless(spec: JsonObject) -> bool:
    """Return whether a Service has opted out of a cluster IP."""
    return spec.get("clusterIPs") == [HEADLESS]


def uses_cluster_ip(spec: JsonObject) -> bool:
    """Return whether a Service's type allows the clusterIP and IP family fields, as all but ExternalName do."""
    return spec.get("type") != "ExternalName"


def is_load_balancer(spec: JsonObject) -> bool:
    """Return whether a Service is of type LoadBalancer."""
    return spec.get("type") == "LoadBalancer"


def uses_node_ports(spec: JsonObject) -> bool:
    """Return whether a Service's type allows node ports, as NodePort and LoadBalancer do."""
    return spec.get("type") in ("NodePort", "LoadBalancer")


def allocates_node_ports(spec: JsonObject) -> bool:
    """Return whether a Service's ports are assigned a node port automatically if they do not specify one."""
    return spec["type"] == "NodePort" or (is_load_balancer(spec) and spec.get("allocateLoadBalancerNodePorts", True))


def is_externally_accessible(spec: JsonObject) -> bool:
    """Return whether a Service is reachable from outside the cluster, so that externalTrafficPolicy applies."""
    return uses_node_ports(spec) or (spec["type"] == "ClusterIP" and "externalIPs" in spec)


def uses_health_check(spec: JsonObject) -> bool:
    """Return whether a Service needs a healthCheckNodePort: it is a LoadBalancer with externalTrafficPolicy Local."""
    return is_load_balancer(spec) and spec.get("externalTrafficPolicy") == "Local"


def node_ports(spec: JsonObject) -> set[int]:
    """Return the node ports in ``spec.ports``."""
    return {port["nodePort"] for port in spec.get("ports", ()) if "nodePort" in port}


def allocated_node_ports(spec: JsonObject) -> set[int]:
    """Return the node ports allocated to a Service. Only NodePort and LoadBalancer Services have any."""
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
    """Set a Service spec's defaults in place, except for IP families and addresses, which depend on the cluster."""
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
    """Copy the cluster IP and node ports from a Service's ``old`` spec if an update omits them.

    This lets a client send its original manifest again without losing the values that the server allocated.
    """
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
    """Update a Service's ``clusterIPs`` to match ``clusterIP``, for clients that set only the older, singular field.

    ``old`` is the stored spec, or empty on create.
    """
    changed = spec.get("clusterIP") != old.get("clusterIP")
    if "clusterIPs" in old and (uses_cluster_ip(spec) or not changed):
        spec.setdefault("clusterIPs", list(old["clusterIPs"]))
    if changed and spec.get("clusterIPs") == old.get("clusterIPs"):
        spec.pop("clusterIPs", None)
        if "clusterIP" in spec:
            spec["clusterIPs"] = [spec["clusterIP"]]


def drop_inapplicable_fields(spec: JsonObject, old: JsonObject) -> None:
    """Clear Service fields that no longer apply after an update, such as node ports after a change to ClusterIP.

    A field that the same update also modifies is kept, so that validation rejects it.
    """
    for group, applies in _CONDITIONAL_FIELDS.items():
        if applies(old) and not applies(spec) and all(spec.get(name) == old.get(name) for name in group):
            for name in group:
                spec.pop(name, None)
    if not uses_node_ports(spec) and node_ports(spec) <= allocated_node_ports(old):
        for port in spec.get("ports", ()):
            port.pop("nodePort", None)
