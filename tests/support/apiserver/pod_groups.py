"""A release that serves pod groups, and a spec for one."""

from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apimachinery.scheme.runtime_config import configure

BASIC = {"schedulingPolicy": {"basic": {}}}
_GATES = ("GenericWorkload", "TopologyAwareWorkloadScheduling", "CompositePodGroup")


def with_pod_groups(kube: KubeVersion) -> KubeVersion:
    """Return a release with the APIs and gates of pod groups turned on."""
    return configure(kube, dict.fromkeys(_GATES, True), {"api/all": True}, lambda _: None)
