"""The order in which manifests are applied."""

from typing import Any

import pytest

from crdkit.checkers.validate.plan import Role, Stage
from tests.support.checkers.crontabs import crontab, make_crd
from tests.support.checkers.manifests import ADMISSION, policy, steps
from tests.support.checkers.repository import config_map, obj

CONTEXT = [
    ("MutatingAdmissionPolicy", ADMISSION, Stage.POLICY),
    ("ValidatingAdmissionPolicy", ADMISSION, Stage.POLICY),
    ("MutatingAdmissionPolicyBinding", ADMISSION, Stage.BINDING),
    ("ValidatingAdmissionPolicyBinding", ADMISSION, Stage.BINDING),
    ("Namespace", "v1", Stage.CRD_OR_NAMESPACE),
    ("LimitRange", "v1", Stage.PLUGIN_CONFIGURATION),
    ("IngressClass", "networking.k8s.io/v1", Stage.PLUGIN_CONFIGURATION),
    ("RuntimeClass", "node.k8s.io/v1", Stage.PLUGIN_CONFIGURATION),
    ("PriorityClass", "scheduling.k8s.io/v1", Stage.PLUGIN_CONFIGURATION),
    ("StorageClass", "storage.k8s.io/v1", Stage.PLUGIN_CONFIGURATION),
]


@pytest.mark.parametrize(("kind", "api_version", "stage"), CONTEXT)
def test_context_comes_first_and_existing_objects_before_their_updates(
    kind: str, api_version: str, stage: Stage
) -> None:
    values = [config_map("a"), obj(kind, "a", api_version)]
    assert [(step.stage, step.role) for step in steps({"new.yaml": values}, {"old.yaml": values})] == [
        (it, role) for it in (stage, Stage.DRY_RUN) for role in (Role.EXISTING, Role.CHECKED)
    ]


def test_cluster_scoped_objects_have_no_namespace() -> None:
    in_shop = {"metadata": {"name": "a", "namespace": "shop"}}
    values = [
        make_crd(scope="Cluster"),
        crontab() | in_shop,
        obj("Node", "a") | in_shop,
        config_map("a"),
        obj("A", "a", "a.b/v1"),
    ]
    assert [step.key.namespace for step in steps({"a.yaml": values})] == ["", "", "", "default", "default"]


@pytest.mark.parametrize(
    ("reference", "binds", "expected"),
    [
        ({"name": "a"}, "p", ["crontabs.example.com", "shop", "a"]),
        ({"name": "a", "namespace": "other"}, "p", ["crontabs.example.com"]),
        ({"selector": {}}, "p", ["crontabs.example.com", "shop", "a", "b"]),
        ({"selector": {"matchLabels": {"x": "1", "y": "2"}}}, "p", ["crontabs.example.com", "b"]),
        ({"name": "a"}, "other", []),
        (None, "p", []),
    ],
)
def test_parameters_and_what_they_need_come_before_policies(reference: Any, binds: str, expected: list[str]) -> None:
    rules, binding = policy(paramKind={"apiVersion": "example.com/v1", "kind": "CronTab"})
    binding["spec"] |= {"paramRef": reference, "policyName": binds}
    a = crontab() | {"metadata": {"name": "a", "namespace": "shop", "labels": {"x": "1"}}}
    b = crontab() | {"metadata": {"name": "b", "labels": {"x": "1", "y": "2"}}}
    values = [rules, binding, a, b, config_map("a"), make_crd(), obj("Namespace", "shop"), obj("Namespace", "unused")]
    assert [step.key.name for step in steps({"a.yaml": values}) if step.stage < Stage.POLICY] == expected
