"""Connections to and from programs."""

from __future__ import annotations

import json
import socket

import pytest

from crdkit.testing import Rejected, Server
from tests.simulation.programs.conftest import (
    CHECKED,
    PROGRAMS,
    log,
    operator,
    operator_with_sample,
    output,
    pod,
    resource,
    shell,
    wait_for_log,
)
from tests.support.programs import require_user_namespaces
from tests.support.waiting import wait_until

pytestmark = pytest.mark.slow
WHO_AM_I = """
import os, pathlib, ssl, urllib.request
account = pathlib.Path("/var/run/secrets/kubernetes.io/serviceaccount")
headers = {"Authorization": "Bearer " + (account / "token").read_text(), "Content-Type": "application/json"}
tls = ssl.create_default_context(cafile=account / "ca.crt")
for host in ("kubernetes.default.svc", "{KUBERNETES_SERVICE_HOST}:{KUBERNETES_SERVICE_PORT}".format(**os.environ)):
    url = f"https://{host}/apis/authentication.k8s.io/v1/selfsubjectreviews"
    print(urllib.request.urlopen(urllib.request.Request(url, b"{}", headers), context=tls).read().decode().strip())
"""
CONNECT = """
import socket, sys
try:
    print(socket.create_connection((sys.argv[1], int(sys.argv[2]))).recv(100).decode())
except OSError as error:
    print(type(error).__name__)
"""


def python(script: str, *arguments: str) -> dict[str, object]:
    return shell("", image="python:3", args=[script, *arguments])


def rejection(cluster: Server) -> str:
    with pytest.raises(Rejected) as raised:
        cluster.apply(CHECKED)
    return str(raised.value)


def test_program_is_its_service_account(cluster: Server) -> None:
    cluster.apply(resource("ServiceAccount", "operator"))
    lines = output(cluster, pod(python(WHO_AM_I), serviceAccountName="operator")).splitlines()
    users = [json.loads(line)["status"]["userInfo"]["username"] for line in lines]
    assert users == ["system:serviceaccount:default:operator"] * 2


def test_program_reaches_only_what_is_allowed(cluster: Server, outside: socket.socket) -> None:
    port = str(outside.getsockname()[1])
    assert output(cluster, pod(python(CONNECT, "127.0.0.1", port), "a")) == "ConnectionRefusedError\n"
    assert output(cluster, pod(python(CONNECT, "192.0.2.1", "80"), "b")) == "OSError\n"
    cluster.apply(pod(python(CONNECT, "db.example.com", "5432")))
    with outside.accept()[0] as connection:
        connection.sendall(b"hello")
    wait_for_log(cluster, "hello")


def test_containers_of_a_pod_share_its_loopback(cluster: Server) -> None:
    server = python("import socket; socket.create_server(('127.0.0.1', 80)).accept()[0].send(b'hello')") | {"name": "b"}
    cluster.apply(
        pod({}, containers=[python(CONNECT + "    sys.exit(1)", "localhost", "80"), server], restartPolicy="OnFailure")
    )
    wait_until(lambda: cluster.simulation.advance(10) or "hello" in log(cluster, query="container=main"))


def test_webhook_is_called_through_its_service(cluster: Server) -> None:
    cluster.apply(operator(replicas=2))
    cluster.wait_for("Deployment", "hook", lambda found: found["status"]["readyReplicas"] == 2)
    assert "rejected with --port=9443 --leader-elect." in rejection(cluster)
    script = "import ssl, urllib.request as r; print(r.urlopen('https://hook.default.svc:8443', context=ssl._create_unverified_context()).status)"
    assert output(cluster, pod(python(script))) == "200\n"
    cluster.patch("Deployment", "hook", {"spec": {"replicas": 0}})
    cluster.simulation.advance(0)
    assert 'no endpoints available for service "hook"' in rejection(cluster)


def test_custom_resources_are_applied_once_the_webhook_is_up(cluster: Server) -> None:
    with pytest.raises(Rejected, match="rejected with"):
        cluster.apply(operator_with_sample())


def test_wrong_target_port_is_refused(cluster: Server) -> None:
    cluster.apply(operator(target_port=9444))
    cluster.wait_for("Deployment", "hook", "Available")
    assert ":9444: connect: connection refused" in rejection(cluster)


def test_program_that_listens_on_loopback_fails_its_probe(cluster: Server) -> None:
    container = python("import socket, time; s = socket.create_server(('127.0.0.1', 80)); print('up'); time.sleep(600)")
    cluster.apply(pod(container | {"readinessProbe": {"tcpSocket": {"port": 80}, "periodSeconds": 1}}))
    wait_for_log(cluster, "up")
    wait_until(lambda: any(event["reason"] == "Unhealthy" for event in cluster.list("Event")))
    cluster.wait_for("Pod", "app", "Ready=False")


def test_reset_waits_for_the_webhooks_of_the_checkpoint() -> None:
    require_user_namespaces()
    manifests = operator()
    manifests[2]["spec"]["template"]["spec"]["containers"][0]["readinessProbe"]["initialDelaySeconds"] = 600
    with Server(exec=PROGRAMS) as server:
        server.apply(manifests)
        server.checkpoint()
        for _ in range(2):
            assert "rejected with" in rejection(server)
            server.reset()
