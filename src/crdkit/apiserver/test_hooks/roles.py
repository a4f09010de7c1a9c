"""Derives the smallest RBAC roles that have the permissions which clients have needed."""

from collections import defaultdict
from collections.abc import Iterable
from typing import NamedTuple

from crdkit.apimachinery.gocompat import yaml
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apiserver.auth.user import split_service_account
from crdkit.apiserver.resources.bootstrap.objects import SYSTEM_NAMESPACES
from crdkit.apiserver.test_hooks.needs import Use
from crdkit.apiserver.test_hooks.role_check import own_uses


class _Permission(NamedTuple):
    namespace: str
    is_url: bool
    group: str
    resource: str
    verb: str


def minimal_roles(uses: Iterable[Use], name: str, *, cluster_wide: bool = False) -> str:
    """Return the YAML of the smallest RBAC roles, all called ``name``, that have the needed permissions.

    Only the namespaces that a new cluster has, and that of the user's own ServiceAccount, get a Role, unless
    ``cluster_wide`` is set. Any other may be one that a test made up, so its permissions go into the ClusterRole.
    """
    needed = {_permission(use, cluster_wide=cluster_wide) for use in own_uses(uses)}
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


def _permission(use: Use, *, cluster_wide: bool) -> _Permission:
    (verb,), groups, resources, _, urls = use.need.permission
    if urls:
        return _Permission("", True, "", urls[0], verb)
    own_namespace, _ = split_service_account(use.user) or ("", "")
    is_lasting = use.need.namespace in (*SYSTEM_NAMESPACES, own_namespace)
    is_namespace = groups == ("",) and resources[0].partition("/")[0] == "namespaces"
    namespace = use.need.namespace if is_lasting and not (cluster_wide or is_namespace) else ""
    return _Permission(namespace, False, groups[0], resources[0], verb)


def _rules(permissions: Iterable[_Permission]) -> list[JsonObject]:
    """Combine permissions into RBAC policy rules. Resources with the same API group and verbs share a rule."""
    verbs: defaultdict[tuple[bool, str, str], list[str]] = defaultdict(list)
    for permission in permissions:
        verbs[permission.is_url, permission.group, permission.resource].append(permission.verb)
    targets: defaultdict[tuple[bool, str, tuple[str, ...]], list[str]] = defaultdict(list)
    for (is_url, group, resource), needed in verbs.items():
        targets[is_url, group, tuple(needed)].append(resource)
    return [
        {**({"nonResourceURLs": names} if is_url else {"apiGroups": [group], "resources": names}), "verbs": [*needed]}
        for (is_url, group, needed), names in targets.items()
    ]
