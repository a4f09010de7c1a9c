"""The default roles and bindings."""

import pytest

from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.version import DEFAULT
from crdkit.apiserver.auth.attributes import RequestAttributes
from crdkit.apiserver.auth.rules import PolicyRule, allows
from crdkit.apiserver.resources.bootstrap.objects import bootstrap_objects
from crdkit.options.values import DEFAULT_OPTIONS


def defaults(kind: str) -> list[JsonObject]:
    return [obj for obj in bootstrap_objects(DEFAULT, [], DEFAULT_OPTIONS) if obj["kind"] == kind]


def group_rules(group: str) -> list[PolicyRule]:
    """Return the rules bound to a group."""
    bound = {
        binding["roleRef"]["name"]
        for binding in defaults("ClusterRoleBinding")
        if any(subject["name"] == group for subject in binding.get("subjects", ()))
    }
    return [
        PolicyRule.parse(rule)
        for role in defaults("ClusterRole")
        if role["metadata"]["name"] in bound
        for rule in role["rules"] or ()
    ]


@pytest.mark.parametrize(
    ("path", "groups"),
    [
        ("/version", {"system:authenticated", "system:unauthenticated"}),
        ("/healthz", {"system:authenticated", "system:unauthenticated"}),
        ("/apis/example.com/v1", {"system:authenticated"}),
        ("/openapi/v3", {"system:authenticated"}),
        ("/metrics", set()),
        ("/healthz/etcd", set()),
    ],
)
def test_default_access_to_paths(path: str, groups: set[str]) -> None:
    allowed = {
        group
        for group in ("system:authenticated", "system:unauthenticated")
        if any(allows(rule, RequestAttributes.for_path("get", path)) for rule in group_rules(group))
    }
    assert allowed == groups


def test_authenticated_users_may_review_their_own_access() -> None:
    request = RequestAttributes("create", "authorization.k8s.io", "selfsubjectaccessreviews")
    assert any(allows(rule, request) for rule in group_rules("system:authenticated"))
    assert not any(allows(rule, request) for rule in group_rules("system:unauthenticated"))
