"""ServiceAccount tokens expire with the simulation's clock, and the kubelet renews those in volumes."""

import json
import ssl
from pathlib import Path

import httpx2
import pytest

from crdkit.testing import Server
from scripts.support.waiting import wait_until
from tests.support.simulation.programs import log, pod, python

pytestmark = pytest.mark.slow
PRINT_TOKENS = """
import pathlib, sys, time
last = None
while True:
    if (token := pathlib.Path(sys.argv[1]).read_text()) != last:
        print(last := token, flush=True)
    time.sleep(0.05)
"""
DEFAULT = "/var/run/secrets/kubernetes.io/serviceaccount/token"


def status(cluster: Server, token: str) -> int:
    context = ssl.create_default_context(cafile=cluster.certificate_authority)
    path = "/apis/authentication.k8s.io/v1/selfsubjectreviews"
    return httpx2.post(
        cluster.url + path, json={}, headers={"Authorization": f"Bearer {token}"}, verify=context
    ).status_code


@pytest.mark.parametrize(
    ("path", "seconds", "old_status"),
    [("/own/token", 480, 201), ("/own/token", 661, 401), (DEFAULT, 7200, 201), (DEFAULT, 366 * 86400, 401)],
)
def test_only_a_renewed_token_lasts(cluster: Server, path: str, seconds: int, old_status: int) -> None:
    source = {"serviceAccountToken": {"path": "token", "expirationSeconds": 600}}
    container = python(PRINT_TOKENS, path, volumeMounts=[{"name": "own", "mountPath": "/own"}])
    cluster.apply(pod(container, volumes=[{"name": "own", "projected": {"sources": [source]}}]))
    (first,) = wait_until(lambda: log(cluster).split())
    cluster.simulation.advance(seconds)
    renewed = wait_until(lambda: log(cluster).split()[1:], seconds=20)[-1]
    assert [status(cluster, renewed), status(cluster, first)] == [201, old_status]
    assert ("the ServiceAccount token has expired" in cluster.summary()) == (old_status == 401)


def test_the_kubeconfig_of_a_service_account_outlasts_the_clock(cluster: Server) -> None:
    cluster.simulation.advance(86400)
    token = json.loads(Path(cluster.kubeconfig_for("default")).read_text())["users"][0]["user"]["token"]
    cluster.simulation.advance(90 * 365 * 86400)
    assert status(cluster, token) == 201
    cluster.reset()
    assert status(cluster, token) == 201
