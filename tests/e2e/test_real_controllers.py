"""The real kube-controller-manager and kube-scheduler run workloads on the simulated kubelet and provisioner."""

import shutil
import subprocess
from contextlib import ExitStack

import pytest

from crdkit.testing import Server
from scripts.workloads.steps import manifest
from tests.support.requirements import Requirement

pytestmark = pytest.mark.slow

PROGRAMS = ("kube-controller-manager", "kube-scheduler")


@Requirement.CONTROL_PLANE.skip_unless(all(map(shutil.which, PROGRAMS)))
def test_stateful_set_with_a_claim_becomes_ready() -> None:
    claim = manifest("PersistentVolumeClaim", "data", {}, {})
    with Server(simulate=True, controllers=False, kube_version="1.34.3", timeout=90) as server, ExitStack() as stack:
        for program in PROGRAMS:
            command = [program, "--kubeconfig", server.kubeconfig, "--leader-elect=false", "--secure-port=0"]
            stack.callback(stack.enter_context(subprocess.Popen(command, stderr=subprocess.DEVNULL)).kill)
        server.apply(manifest("StatefulSet", "db", {"spec": {"volumeClaimTemplates": [claim]}}, {}))
        server.wait_for("StatefulSet", "db", lambda db: db["status"]["readyReplicas"] == 1)
        managers = {entry["manager"] for entry in server.get("Pod", "db-0")["metadata"]["managedFields"]}
        assert {"kube-controller-manager", "kubelet"} <= managers
