"""Deploy a repository with Helm or kubectl alone."""

from pathlib import Path
from typing import Any

from scripts.gitops.cluster import Cluster
from scripts.gitops.repositories import from_yaml
from scripts.gitops.results import Rejected, Result
from scripts.support.waiting import wait_until


class Helm:
    """Installs the chart ``charts/web`` with each of its ``ci/*-values.yaml``, as chart-testing does."""

    def __init__(self, cluster: Cluster, repository: Path) -> None:
        self._cluster = cluster
        self._chart = repository / "charts" / "web"

    def deploy(self, result: Result) -> None:
        variants = [[f"--values={path}"] for path in sorted(self._chart.glob("ci/*-values.yaml"))]
        for options in variants or [[]]:
            self._cluster.reset()
            self._cluster.run("helm", "install", "web", self._chart, "--namespace=shop", *options)


class Kubectl:
    """Applies ``policy.yaml`` and ``workload.yaml``, and waits until kube-controller-manager has tried to add a pod."""

    def __init__(self, cluster: Cluster, repository: Path) -> None:
        self._cluster = cluster
        self._repository = repository
        cluster.start(
            "kube-controller-manager",
            "kube-controller-manager",
            f"--kubeconfig={cluster.environment['KUBECONFIG']}",
            "--controllers=deployment,replicaset,statefulset,job",
            "--leader-elect=false",
            "--secure-port=0",
        )

    def deploy(self, result: Result) -> None:
        for name in ("policy.yaml", "workload.yaml"):
            self._cluster.apply(from_yaml((self._repository / name).read_text(encoding="utf-8")))
        wait_until(lambda: self._list("pods") or self._failures())
        if not self._list("pods"):
            raise Rejected(self._failures()[0]["message"])

    def _failures(self) -> list[dict[str, Any]]:
        return self._list("events?fieldSelector=reason=FailedCreate")

    def _list(self, resource: str) -> list[dict[str, Any]]:
        return self._cluster.get(f"/api/v1/namespaces/shop/{resource}")["items"]
