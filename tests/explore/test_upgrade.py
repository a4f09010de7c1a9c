"""Upgrades from a previous release, and operators that run in their own pods."""

from __future__ import annotations

import json
import shlex
import sys
from pathlib import Path

import pytest

from crdkit.explore.scenario import ExploreError, Release
from crdkit.explore.upgrade import previous_pods
from tests.explore.conftest import CRD, KITE_OPERATOR, differences, explore_kites, run_explore
from tests.support.programs import require_user_namespaces

pytestmark = [
    pytest.mark.skipif(sys.platform != "linux", reason="needs adoption of orphans"),
    pytest.mark.timeout(300),
    pytest.mark.usefixtures("kites"),
]
PROGRAM = shlex.join(KITE_OPERATOR)
DEPLOYMENT = {
    "apiVersion": "apps/v1",
    "kind": "Deployment",
    "metadata": {"name": "operator"},
    "spec": {
        "selector": {"matchLabels": {"app": "operator"}},
        "template": {
            "metadata": {"labels": {"app": "operator"}},
            "spec": {"containers": [{"name": "main", "image": "operator:latest", "args": ["lease", "port"]}]},
        },
    },
}
BINDING = {
    "apiVersion": "rbac.authorization.k8s.io/v1",
    "kind": "ClusterRoleBinding",
    "metadata": {"name": "operator"},
    "roleRef": {"kind": "ClusterRole", "name": "cluster-admin"},
    "subjects": [{"kind": "ServiceAccount", "name": "default", "namespace": "default"}],
}


def test_the_previous_program_runs_only_in_the_previous_images() -> None:
    release, rules = previous_pods([DEPLOYMENT], Release([DEPLOYMENT]), ["operator:*=old"])
    assert rules == ["operator:latest-previous=old"]
    assert release.manifests[0]["spec"]["template"]["spec"]["containers"][0]["image"] == "operator:latest-previous"
    with pytest.raises(ExploreError, match="no container of the previous release"):
        previous_pods([DEPLOYMENT], Release([DEPLOYMENT]), ["other=old"])


@pytest.mark.slow
def test_a_child_that_cannot_be_updated_is_found() -> None:
    (found,) = differences(explore_kites("upgrade", "selector", options=("--against-program", PROGRAM)))
    assert found[0].startswith('StatefulSet default/a: the server rejects "patch statefulsets default/a"')


@pytest.mark.slow
def test_an_object_that_the_new_crd_cannot_update_is_found() -> None:
    old = CRD.replace("    subresources: {status: {}}\n", "")
    rule = 'required: [lines]\n            x-kubernetes-validations: [{rule: "self.lines > oldSelf.lines"}]'
    Path("old.yaml").write_text(old)
    Path("crd.yaml").write_text(old.replace("required: [lines]", rule))
    options = "--against-program", f"{PROGRAM} no-status", "--against", "old.yaml"
    (found,) = differences(explore_kites("upgrade", "no-status", options=options))
    assert found[0].startswith("Kite default/a: cannot be updated: ")


@pytest.mark.slow
def test_an_operator_in_its_pod_is_killed_and_upgraded() -> None:
    """Its Lease never expires and its port is fixed. The new release changes the template of the Kite's pods."""
    require_user_namespaces()
    Path("install.yaml").write_text("\n---\n".join([CRD, json.dumps(DEPLOYMENT), json.dumps(BINDING)]))
    programs = f"--exec=operator:*={PROGRAM} restarts", f"--against-program=operator:*={PROGRAM}"
    only = "--only=upgrade", "--only=faults:kill", "--only=faults:down"
    result = run_explore("install.yaml", "kite.yaml", *programs, *only, "--recovery-timeout=5s", "-o", "json")
    assert result.returncode == 1, result.stderr
    assert differences(json.loads(result.stdout)) == [
        ["StatefulSet default/a: its pods are restarted, for a change of spec.template.metadata.annotations.v"]
    ]
    assert "faults: 6 of 6 tried: 6 passed" in result.stderr
    assert "Lease default/kites" in result.stderr
