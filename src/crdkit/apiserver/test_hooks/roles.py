"""Derives the smallest RBAC roles that allow a set of recorded requests."""

from collections import defaultdict
from collections.abc import Iterable, Iterator
from typing import NamedTuple

from crdkit.apimachinery.gocompat import yaml
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apiserver.trace.entries import RequestEntry


class _Permission(NamedTuple):
    namespace: str
    group: str
    resource: str
    verb: str


def minimal_roles(requests: Iterable[RequestEntry], name: str, *, cluster_wide: bool = False) -> str:
    """Return the YAML of the smallest RBAC roles, all called ``name``, that allow the recorded requests.

    Cluster-wide requests go into a ClusterRole. Each namespace gets a Role for what the ClusterRole does not cover,
    unless ``cluster_wide`` puts everything into the ClusterRole.
    """
    needed = {permission for request in requests for permission in _permissions(request)}
    if cluster_wide:
        needed = {permission._replace(namespace="") for permission in needed}
    by_namespace: defaultdict[str, list[_Permission]] = defaultdict(list)
    for permission in sorted(needed):
        if not permission.namespace or permission._replace(namespace="") not in needed:
            by_namespace[permission.namespace].append(permission)
    roles = (
        {
            "apiVersion": "rbac.authorization.k8s.io/v1",
            "kind": "Role" if namespace else "ClusterRole",
            "metadata": {"name": name, "namespace": namespace} if namespace else {"name": name},
            "rules": _rules(permissions),
        }
        for namespace, permissions in by_namespace.items()
    )
    return "---\n".join(yaml.encode(role).decode() for role in roles)


def _permissions(request: RequestEntry) -> Iterator[_Permission]:
    info = request.info
    if not info.verb or info.resource.startswith("selfsubject"):  # Every user may review their own access.
        return
    namespace = "" if (info.group, info.resource) == ("", "namespaces") else info.namespace
    resource = f"{info.resource}/{info.subresource}" if info.subresource else info.resource
    yield _Permission(namespace, info.group, resource, info.verb)
    if request.code == 201:  # An update or apply that creates the object needs both verbs.
        yield _Permission(namespace, info.group, resource, "create")


def _rules(permissions: Iterable[_Permission]) -> list[JsonObject]:
    """Combine permissions into RBAC policy rules. Resources with the same API group and verbs share a rule."""
    verbs: defaultdict[tuple[str, str], list[str]] = defaultdict(list)
    for permission in permissions:
        verbs[permission.group, permission.resource].append(permission.verb)
    rules: dict[tuple[str, ...], JsonObject] = {}
    for (group, resource), needed in verbs.items():
        rule = rules.setdefault((group, *needed), {"apiGroups": [group], "resources": [], "verbs": needed})
        rule["resources"].append(resource)
    return list(rules.values())
