"""The Kubernetes release that ``run`` and ``explore`` serve in a project."""

import json
import subprocess
import sys
from pathlib import Path

import pytest

from crdkit.apimachinery.meta.version import DEFAULT, KubeVersion
from crdkit.cli import exploration
from crdkit.cli.commands import run as run_command
from tests.support.cli.commands import crdkit
from tests.support.programs import needs_kubectl

GO_MOD = {"go.mod": "module example.com/m\nrequire k8s.io/api v0.34.1\n"}


@pytest.fixture(autouse=True)
def project(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    monkeypatch.delenv("ENVTEST_K8S_VERSION", raising=False)
    Path(".git").mkdir()


@pytest.fixture
def served(monkeypatch: pytest.MonkeyPatch) -> list[KubeVersion]:
    """Collect the release with which a command would read its manifests, and end the command there."""
    found = []

    def stop(kube: KubeVersion) -> None:
        found.append(kube)
        sys.exit(0)

    monkeypatch.setattr(run_command, "_read", lambda _, reading: stop(reading.kube))
    monkeypatch.setattr(exploration, "explore", lambda given, *_: stop(given.kube_version))
    return found


@pytest.mark.parametrize("command", ["run", "explore"])
@pytest.mark.parametrize(
    ("files", "arguments", "version", "source"),
    [
        ({}, "-- true", str(DEFAULT), ""),
        ({"go.mod": "module example.com/m\n"}, "-- true", str(DEFAULT), ""),
        ({".crdkit.yaml": "kube-version: 1.36"}, "-- true", "1.36", ""),
        (GO_MOD, "-- true", "1.34", "k8s.io/api in go.mod"),
        (GO_MOD | {"Makefile": "ENVTEST_K8S_VERSION = 1.35"}, "-- true", "1.35", "ENVTEST_K8S_VERSION in Makefile"),
        (GO_MOD, "-- make ENVTEST_K8S_VERSION=1.35", "1.35", "ENVTEST_K8S_VERSION in the command"),
        (GO_MOD | {".crdkit.yaml": "kube-version: 1.36"}, "-- true", "1.36", ".crdkit.yaml: line 1"),
        (GO_MOD, f"--kube-version {DEFAULT} -- true", str(DEFAULT), ""),
    ],
)
def test_release_and_its_source(
    served: list[KubeVersion], command: str, files: dict[str, str], arguments: str, version: str, source: str
) -> None:
    for name, text in files.items():
        Path(name).write_text(text)
    result = crdkit(command, *arguments.split())
    kube = KubeVersion.parse(version)
    assert served == [kube]
    assert result.stderr == (source and f"crdkit {command}: serving Kubernetes {kube.release} from {source}\n")


def test_feature_gates_apply_to_the_release_of_the_project(served: list[KubeVersion]) -> None:
    Path("go.mod").write_text(GO_MOD["go.mod"])
    crdkit("run", "--feature-gates", "MutatingAdmissionPolicy=true", "--", "true")
    assert [(str(kube), bool(kube.flipped_gates)) for kube in served] == [("1.34", True)]


@needs_kubectl
def test_run_serves_the_nearest_release_with_one_warning() -> None:
    Path("go.mod").write_text("require k8s.io/api v0.20.1\n")
    command = [sys.executable, "-m", "crdkit", "run", "--", "kubectl", "get", "--raw", "/version"]
    result = subprocess.run(command, capture_output=True, text=True, check=True)
    assert result.stderr.count("does not know Kubernetes 1.20") == 1
    assert f"serving Kubernetes {json.loads(result.stdout)['gitVersion'][1:]} from" in result.stderr
