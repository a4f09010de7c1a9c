"""Defaults and validation of roles and bindings."""

from typing import Any

import pytest

from crdkit.apimachinery.meta.version import V1_33, V1_36, KubeVersion
from tests.support.apiserver.resources import create_errors, decoded, update_errors

GROUP = "rbac.authorization.k8s.io"
RULE = {"verbs": ["get"], "apiGroups": [""], "resources": ["a"]}
ROLE_REF = {"apiGroup": GROUP, "kind": "Role", "name": "r"}


@pytest.mark.parametrize(
    ("rule", "expected"),
    [
        (RULE, []),
        ({**RULE, "verbs": []}, ["rules[0].verbs: Required value: verbs must contain at least one value"]),
        (
            {**RULE, "apiGroups": []},
            ["rules[0].apiGroups: Required value: resource rules must supply at least one api group"],
        ),
        (
            {**RULE, "resources": []},
            ["rules[0].resources: Required value: resource rules must supply at least one resource"],
        ),
        (
            {**RULE, "nonResourceURLs": ["/a"]},
            [
                'rules[0].nonResourceURLs: Invalid value: ["/a"]: namespaced rules cannot apply to non-resource URLs',
                'rules[0].nonResourceURLs: Invalid value: ["/a"]: rules cannot apply to both regular resources and non-resource URLs',
            ],
        ),
    ],
)
def test_rule_validation(rule: dict[str, Any], expected: list[str]) -> None:
    assert create_errors("Role", {"rules": [rule]}) == expected


def test_cluster_roles_allow_non_resource_urls() -> None:
    assert create_errors("ClusterRole", {"rules": [{"verbs": ["get"], "nonResourceURLs": ["/a"]}]}) == []


def test_aggregation_requires_selectors() -> None:
    reported = "aggregationRule.clusterRoleSelectors: Required value: at least one clusterRoleSelector required if aggregationRule is non-nil"
    assert create_errors("ClusterRole", {"aggregationRule": {}}) == [reported]


def test_bindings_default_the_api_group() -> None:
    result = decoded(
        "RoleBinding",
        {"subjects": [{"kind": "User", "name": "a"}], "roleRef": {"kind": "Role", "name": "r"}},
    )
    assert result["subjects"] == [{"kind": "User", "apiGroup": GROUP, "name": "a"}]
    assert result["roleRef"] == ROLE_REF


@pytest.mark.parametrize(
    ("subject", "expected"),
    [
        ({"kind": "User", "name": "a"}, []),
        ({"kind": "ServiceAccount", "name": "a"}, []),
        (
            {"kind": "Pod", "name": "a"},
            ['subjects[0].kind: Unsupported value: "Pod": supported values: "ServiceAccount", "User", "Group"'],
        ),
        ({"kind": "Group", "name": ""}, ["subjects[0].name: Required value"]),
        (
            {"kind": "User", "name": "a", "apiGroup": "x"},
            [f'subjects[0].apiGroup: Unsupported value: "x": supported values: "{GROUP}"'],
        ),
    ],
)
def test_subject_validation(subject: dict[str, str], expected: list[str]) -> None:
    assert create_errors("RoleBinding", {"subjects": [subject], "roleRef": ROLE_REF}) == expected


def test_cluster_role_bindings_require_cluster_roles_and_namespaces() -> None:
    obj = {"subjects": [{"kind": "ServiceAccount", "name": "a"}], "roleRef": ROLE_REF}
    assert create_errors("ClusterRoleBinding", obj) == [
        'roleRef.kind: Unsupported value: "Role": supported values: "ClusterRole"',
        "subjects[0].namespace: Required value",
    ]


@pytest.mark.parametrize(
    ("kube", "shown"),
    [
        (V1_36, f'{{"APIGroup":"{GROUP}","Kind":"Role","Name":"other"}}'),
        (V1_33, f'rbac.RoleRef{{APIGroup:"{GROUP}", Kind:"Role", Name:"other"}}'),
    ],
)
def test_role_ref_is_immutable(kube: KubeVersion, shown: str) -> None:
    new = {"roleRef": {**ROLE_REF, "name": "other"}}
    reported = update_errors("RoleBinding", {"roleRef": ROLE_REF}, new, kube)
    assert reported == [f"roleRef: Invalid value: {shown}: cannot change roleRef"]
