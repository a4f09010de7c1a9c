"""Helm 3, Helm 4 and kubectl waiting for the workloads of ``crdkit serve --simulate``."""

import subprocess
from pathlib import Path

import pytest

from scripts.support.programs import KUBECTL
from scripts.support.server_process import server_process
from scripts.support.waiting import TIMEOUT, wait_until
from tests.support.clients.helm import Helm
from tests.support.programs import HELM_3, HELM_4, needs_kubectl

pytestmark = pytest.mark.slow

CHART = str(Path(__file__).with_name("workload_chart"))


@needs_kubectl
@pytest.mark.parametrize("program", [HELM_3, HELM_4])
def test_helm_and_kubectl_wait_for_a_release(program: Path, tmp_path: Path) -> None:
    def kubectl(arguments: str) -> str:
        command = [KUBECTL, "--kubeconfig", server.kubeconfig, "--cache-dir", tmp_path, *arguments.split()]
        result = subprocess.run(command, capture_output=True, text=True, timeout=TIMEOUT, check=False)
        return result.stdout + result.stderr

    with server_process(tmp_path, "--memory", "--simulate") as server:
        helm = Helm(program, Path(server.kubeconfig), tmp_path)
        assert "STATUS: deployed" in helm("install", "web", CHART, "--wait")
        assert "Succeeded" in helm("test", "web")
        helm("upgrade", "web", CHART, "--wait", "--set", "image=web:2,replicas=3")
        assert "successfully rolled out" in kubectl("rollout status deployment/web")
        assert "successfully rolled out" in kubectl("rollout status daemonset/web")
        assert "complete" in kubectl("rollout status statefulset/web")
        assert kubectl("get pods -o jsonpath={.items[*].spec.containers[0].image}").split() == ["web:2"] * 7

        assert "pre-upgrade hooks failed" in helm.fails("upgrade", "web", CHART, "--set", "hookOutcome=fail")
        assert "rolled back" in kubectl("rollout undo deployment/web")
        assert "rolled back" in kubectl("rollout undo statefulset/web")
        assert "rolled back" in kubectl("rollout undo daemonset/web")
        kubectl("annotate deployment/web crdkit/simulate=fail")
        kubectl("set image deployment/web web=web:3")
        (tmp_path / "seconds.json").write_text('{"seconds": 601}')
        assert '"now"' in kubectl(f"create --raw /crdkit/clock/advance -f {tmp_path / 'seconds.json'}")
        assert "exceeded its progress deadline" in kubectl("rollout status deployment/web")

        helm("uninstall", "web", "--wait")
        wait_until(
            lambda: (
                not kubectl(
                    "get pods,replicasets,endpointslices,pvc,pv -o name --field-selector metadata.name!=kubernetes"
                )
            )
        )
