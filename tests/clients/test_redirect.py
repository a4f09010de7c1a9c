"""Clients reach the fixture, although they were imported and configured for another cluster."""

from pathlib import Path

import pytest

from crdkit.testing import Server
from scripts.support.programs import KUBECTL
from tests.support.programs import needs_kubectl
from tests.support.pytest_process import run_pytest

pytestmark = pytest.mark.slow

for package in ("kopf", "kr8s", "kubernetes"):
    pytest.importorskip(package, reason=f"needs {package}: pip install {package}")

IMPORTED_EARLIER = """
import os, subprocess
import kopf.testing, kr8s, kubernetes, lightkube, pytest
from lightkube.resources.core_v1 import Secret

kubernetes.config.load_kube_config()
EARLY_CLIENT, CACHED_API = kubernetes.client.CoreV1Api(), kr8s.api()

def test_clients(apiserver):
    kubernetes.client.CoreV1Api().list_namespaced_secret("default")
    for arguments in ([], [apiserver.kubeconfig]):
        kubernetes.config.load_kube_config(*arguments)
        kubernetes.client.CoreV1Api().list_namespaced_secret("default")
    list(kr8s.get("secrets"))
    list(lightkube.Client().list(Secret))
    subprocess.run([os.environ["KUBECTL"], "get", "secrets"], check=True)
    assert len(apiserver.requests(verb="list", kind="Secret")) == 6
    with kopf.testing.KopfRunner(["run", "--standalone", "-A"]):
        apiserver.wait_for_request(verb="watch", timeout=60)
    with pytest.raises(RuntimeError, match="crdkit blocked a connection"):
        EARLY_CLIENT.list_namespaced_secret("default")

def test_afterwards():
    assert kr8s.api() is CACHED_API
    kubernetes.client.CoreV1Api().list_node()
"""
IMPORTED_LATER = """
def test_import(apiserver):
    import kubernetes
    kubernetes.config.load_kube_config()
    assert kubernetes.client.Configuration.get_default_copy().host == apiserver.url

def test_afterwards():
    import kubernetes
    kubernetes.config.load_kube_config()
    kubernetes.client.CoreV1Api().list_node()
"""
AUTOSTART_CONFTEST = """
import kubernetes
kubernetes.config.load_kube_config()
CLIENT = kubernetes.client.CoreV1Api()
"""
AUTOSTART = """
import kubernetes, pytest
from conftest import CLIENT

def test_without_the_fixture():
    CLIENT.create_namespaced_secret("default", {"metadata": {"name": "a"}})

def test_the_fixture_resets_the_same_server(apiserver):
    assert CLIENT.list_namespaced_secret("default").items == []
    assert apiserver.requests(verb="list", kind="Secret")

def test_in_cluster_configuration_has_the_identity_of_the_kubeconfig(apiserver):
    kubernetes.config.load_incluster_config()
    kubernetes.client.CoreV1Api().list_namespaced_secret("default")
    with apiserver.redirect_clients(apiserver.kubeconfig_for("default")):
        kubernetes.config.load_incluster_config()
        with pytest.raises(kubernetes.client.ApiException, match="403"):
            kubernetes.client.CoreV1Api().list_namespaced_secret("default")
"""
KOPF_ALONE = """
import sys
sys.modules["kubernetes"] = None
import kopf.testing

def test_login(apiserver):
    with kopf.testing.KopfRunner(["run", "--standalone", "-A"]):
        apiserver.wait_for_request(verb="watch", timeout=60)
"""
WITHOUT_PRIVATE_ATTRIBUTES = """
import kopf, kr8s, kubernetes, pytest

del kopf.get_default_registry()._activities, kr8s.asyncio.Api._instances, kubernetes.client.ApiClient._default

def test_fixture_works_and_other_clusters_stay_blocked(apiserver, caplog):
    assert "cannot make this version of kopf log in again" in caplog.get_records("setup")[0].message
    kubernetes.config.load_kube_config()
    assert kubernetes.client.Configuration.get_default_copy().host == apiserver.url
    with pytest.raises(RuntimeError, match="crdkit blocked a connection"):
        socket.create_connection((OTHER.hostname, OTHER.port))
"""


def test_libraries_may_drop_their_private_attributes(apiserver: Server, tmp_path: Path) -> None:
    other = f"import socket, urllib.parse; OTHER = urllib.parse.urlsplit({apiserver.url!r})"
    (tmp_path / "test_it.py").write_text(other + WITHOUT_PRIVATE_ATTRIBUTES)
    process = run_pytest(tmp_path)
    assert process.returncode == 0, process.stdout


@needs_kubectl
@pytest.mark.parametrize("source", [IMPORTED_EARLIER, IMPORTED_LATER], ids=["earlier", "later"])
def test_only_other_tests_reach_the_other_cluster(apiserver: Server, tmp_path: Path, source: str) -> None:
    (tmp_path / "test_it.py").write_text(source)
    process = run_pytest(tmp_path, KUBECTL=str(KUBECTL), KUBERNETES_SERVICE_HOST="192.0.2.1")
    assert process.returncode == 0, process.stdout
    assert [request.resource for request in apiserver.requests()] == ["nodes"]


def test_kopf_logs_in_although_it_was_imported_without_a_kubeconfig(tmp_path: Path) -> None:
    (tmp_path / "test_it.py").write_text(KOPF_ALONE)
    process = run_pytest(tmp_path, HOME=str(tmp_path), KUBECONFIG="")
    assert process.returncode == 0, process.stdout


def test_autostart_redirects_clients_that_are_created_on_import(apiserver: Server, tmp_path: Path) -> None:
    (tmp_path / "conftest.py").write_text(AUTOSTART_CONFTEST)
    (tmp_path / "test_it.py").write_text(AUTOSTART)
    process = run_pytest(tmp_path, "--crdkit-autostart")
    assert process.returncode == 0, process.stdout
    assert apiserver.requests() == []
