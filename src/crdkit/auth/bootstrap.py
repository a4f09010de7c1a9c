"""The default ClusterRoles and ClusterRoleBindings, limited to the resources that crdkit serves.

See https://kubernetes.io/docs/reference/access-authn-authz/rbac/#default-roles-and-role-bindings.
"""

from __future__ import annotations

from typing import Final

from crdkit.auth.user import AUTHENTICATED, MASTERS, UNAUTHENTICATED
from crdkit.meta.types import JsonObject

GROUP: Final = "rbac.authorization.k8s.io"
_AUTHENTICATION: Final = "authentication.k8s.io"
_AUTHORIZATION: Final = "authorization.k8s.io"
_LABELS: Final = {"kubernetes.io/bootstrapping": "rbac-defaults"}
_ANNOTATIONS: Final = {"rbac.authorization.kubernetes.io/autoupdate": "true"}
_READ: Final = ("get", "list", "watch")
_WRITE: Final = ("create", "delete", "deletecollection", "patch", "update")
_READ_WRITE: Final = ("create", "delete", "deletecollection", "get", "list", "patch", "update", "watch")
_HEALTH: Final = ("/healthz", "/livez")
_VERSION: Final = ("/readyz", "/version", "/version/")


def cluster_roles() -> list[JsonObject]:
    """Return new copies of the default ClusterRoles."""
    return [
        _role("cluster-admin", _rule(("*",), ("*",), "*"), _url_rule(("*",), "*")),
        _role(
            "system:discovery",
            _url_rule(
                ("get",),
                *("/.well-known", "/.well-known/*", "/api", "/api/*", "/apis", "/apis/*"),
                *(*_HEALTH, "/openapi", "/openapi/*", *_VERSION),
            ),
        ),
        _role(
            "system:basic-user",
            _rule(("create",), (_AUTHORIZATION,), "selfsubjectaccessreviews", "selfsubjectrulesreviews"),
            _rule(("create",), (_AUTHENTICATION,), "selfsubjectreviews"),
        ),
        _role("system:public-info-viewer", _url_rule(("get",), *_HEALTH, *_VERSION)),
        _role(
            "system:auth-delegator",
            _rule(("create",), (_AUTHENTICATION,), "tokenreviews"),
            _rule(("create",), (_AUTHORIZATION,), "subjectaccessreviews"),
        ),
        _aggregated_role("admin"),
        _aggregated_role("edit", aggregate_to="admin"),
        _aggregated_role("view", aggregate_to="edit"),
        _role(
            "system:aggregate-to-admin",
            _rule(("create",), (_AUTHORIZATION,), "localsubjectaccessreviews"),
            _rule(_READ_WRITE, (GROUP,), "rolebindings", "roles"),
            aggregate_to="admin",
        ),
        _role(
            "system:aggregate-to-edit",
            _rule(_READ, ("",), "secrets"),
            _rule(("impersonate",), ("",), "serviceaccounts"),
            _rule(_WRITE, ("",), "configmaps", "events", "secrets", "serviceaccounts"),
            _rule(_READ_WRITE, ("coordination.k8s.io",), "leases"),
            aggregate_to="edit",
        ),
        _role(
            "system:aggregate-to-view",
            _rule(_READ, ("",), "configmaps", "serviceaccounts"),
            _rule(_READ, ("",), "events", "namespaces/status"),
            _rule(_READ, ("",), "namespaces"),
            aggregate_to="view",
        ),
    ]


def cluster_role_bindings() -> list[JsonObject]:
    """Return new copies of the default ClusterRoleBindings."""
    return [
        _binding("cluster-admin", MASTERS),
        _binding("system:discovery", AUTHENTICATED),
        _binding("system:basic-user", AUTHENTICATED),
        _binding("system:public-info-viewer", AUTHENTICATED, UNAUTHENTICATED),
    ]


def _rule(verbs: tuple[str, ...], groups: tuple[str, ...], *resources: str) -> JsonObject:
    return {"verbs": list(verbs), "apiGroups": list(groups), "resources": list(resources)}


def _url_rule(verbs: tuple[str, ...], *urls: str) -> JsonObject:
    return {"verbs": list(verbs), "nonResourceURLs": list(urls)}


def _metadata(name: str, aggregate_to: str = "") -> JsonObject:
    labels = {**_LABELS, _aggregation_label(aggregate_to): "true"} if aggregate_to else dict(_LABELS)
    return {"name": name, "labels": labels, "annotations": dict(_ANNOTATIONS)}


def _aggregation_label(role: str) -> str:
    return f"{GROUP}/aggregate-to-{role}"


def _role(name: str, *rules: JsonObject, aggregate_to: str = "") -> JsonObject:
    return {
        "kind": "ClusterRole",
        "apiVersion": f"{GROUP}/v1",
        "metadata": _metadata(name, aggregate_to),
        "rules": list(rules),
    }


def _aggregated_role(name: str, aggregate_to: str = "") -> JsonObject:
    """Return a ClusterRole whose rules the aggregation controller fills in."""
    role = _role(name, aggregate_to=aggregate_to)
    role["rules"] = None
    role["aggregationRule"] = {"clusterRoleSelectors": [{"matchLabels": {_aggregation_label(name): "true"}}]}
    return role


def _binding(role: str, *groups: str) -> JsonObject:
    return {
        "kind": "ClusterRoleBinding",
        "apiVersion": f"{GROUP}/v1",
        "metadata": _metadata(role),
        "subjects": [{"kind": "Group", "apiGroup": GROUP, "name": group} for group in groups],
        "roleRef": {"apiGroup": GROUP, "kind": "ClusterRole", "name": role},
    }
