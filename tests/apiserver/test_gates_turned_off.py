"""Two gates that are on by default act in kube-apiserver's own code, and not through the fields of a kind."""

import pytest

from crdkit.apimachinery.scheme.kinds import all_kinds
from crdkit.testing import Server

ADMISSION = "admissionregistration.k8s.io/v1"
RULE = {"apiGroups": [""], "apiVersions": ["v1"], "operations": ["CREATE"], "resources": ["configmaps"]}
MUTATION = {"patchType": "ApplyConfiguration", "applyConfiguration": {"expression": "Object{data: {'a': 'b'}}"}}
POLICY = {"matchConstraints": {"resourceRules": [RULE]}, "mutations": [MUTATION], "reinvocationPolicy": "Never"}


def manifest(api_version, kind, **content):
    return {"apiVersion": api_version, "kind": kind, "metadata": {"name": "a"}, **content}


@pytest.mark.parametrize("is_on", [True, False])
def test_mutating_policy_acts_only_with_its_gate(is_on):
    with Server(kube_version="1.36", feature_gates={"MutatingAdmissionPolicy": is_on}) as server:
        server.apply(manifest(ADMISSION, "MutatingAdmissionPolicy", spec=POLICY))
        server.apply(manifest(ADMISSION, "MutatingAdmissionPolicyBinding", spec={"policyName": "a"}))
        server.apply(manifest("v1", "ConfigMap"))
        assert server.get("ConfigMap", "a").get("data") == ({"a": "b"} if is_on else None)


@pytest.mark.parametrize("is_on", [True, False])
def test_migration_api_is_served_only_with_its_gate(is_on):
    with Server(kube_version="1.37", feature_gates={"StorageVersionMigrator": is_on}) as server:
        kinds = {kind.kind for kind in server._backend.server.registry.kinds()}
        assert ("StorageVersionMigration" in kinds) is is_on
        # Helm's capabilities and the hints of validate come from this table.
        assert kinds == {kind.kind for kind in all_kinds(server._backend.server.registry.kube)}
