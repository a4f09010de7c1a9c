"""Connections to and from programs."""

import json
import socket

import pytest

from crdkit.isolation.plan import SERVICE_ACCOUNT
from crdkit.testing import Rejected, Server
from scripts.support.waiting import wait_until
from tests.support.simulation.programs import (
    CHECKED,
    LISTENS,
    SERVE_HOSTNAME,
    log,
    operator,
    operator_with_sample,
    output,
    pod,
    python,
    resource,
    service,
    shell,
    wait_for_log,
    workload,
)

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
    assert output(cluster, pod(python(CONNECT, "192.0.2.1", "80"), "b")) == "ConnectionRefusedError\n"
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
    response = cluster.request("POST", "/api/v1/namespaces/default/configmaps", CHECKED)
    assert ":9444: connect: connection refused" in response.body["message"]


def test_program_that_listens_on_loopback_fails_its_probe(cluster: Server) -> None:
    container = python("import socket, time; s = socket.create_server(('127.0.0.1', 80)); print('up'); time.sleep(600)")
    cluster.apply(pod(container | {"readinessProbe": {"tcpSocket": {"port": 80}, "periodSeconds": 1}}))
    wait_for_log(cluster, "up")
    wait_until(lambda: any(event["reason"] == "Unhealthy" for event in cluster.list("Event")))
    cluster.wait_for("Pod", "app", "Ready=False")


def connect(cluster: Server, host: str, port: int = 80) -> str:
    """Return what a new pod receives from an address, or the name of its error."""
    name = f"client-{len(cluster.list('Pod'))}"
    return output(cluster, pod(python(CONNECT, host, str(port)), name)).strip()


def test_each_service_has_its_own_address_and_names(cluster: Server) -> None:
    for name in ("one", "two"):
        cluster.apply([service(name), workload(name, python(SERVE_HOSTNAME, **LISTENS))])
    cluster.simulation.wait_until_ready()
    address = cluster.get("Service", "two")["spec"]["clusterIP"]
    for host in ("one", "one.default", "one.default.svc", "one.default.svc.cluster.local."):
        assert connect(cluster, host).startswith("one-")
    assert connect(cluster, address).startswith("two-")
    assert connect(cluster, "two", 81) == "ConnectionRefusedError"
    assert connect(cluster, "three") == "gaierror"


def test_service_and_pod_can_be_created_later(cluster: Server) -> None:
    script = f"import time\nwhile True:\n    exec({CONNECT!r})\n    time.sleep(0.05)"
    cluster.apply(pod(python(script, "late", "80")))
    wait_for_log(cluster, "gaierror")
    cluster.apply(service("late"))
    wait_for_log(cluster, "ConnectionRefusedError")
    cluster.apply(workload("late", python(SERVE_HOSTNAME, **LISTENS)))
    wait_for_log(cluster, "late-")
    cluster.patch("Service", "late", {"spec": {"selector": {"app": "other"}}})
    wait_until(lambda: log(cluster).endswith("ConnectionRefusedError\n"))


def test_service_refuses_connections_until_its_target_port_is_open(cluster: Server) -> None:
    wait = "import os, time\nwhile not os.path.exists('/config/open'): time.sleep(0.02)\n"
    container = python(wait + SERVE_HOSTNAME, volumeMounts=[{"name": "a", "mountPath": "/config"}])
    volume = {"name": "a", "configMap": {"name": "a", "optional": True}}
    cluster.apply([service("db", sessionAffinity="ClientIP"), workload("db", container, volumes=[volume])])
    cluster.wait_for("Deployment", "db", "Available")
    assert connect(cluster, "db") == "ConnectionRefusedError"
    cluster.apply(resource("ConfigMap", "a", data={"open": ""}))
    assert wait_until(lambda: connect(cluster, "db").removeprefix("ConnectionRefusedError")).startswith("db-")
    assert "session affinity" in cluster.simulation.gaps()[0]


def test_pods_of_a_headless_service_have_names(cluster: Server) -> None:
    database = workload("db", python(SERVE_HOSTNAME, **LISTENS), "StatefulSet", replicas=2)
    cluster.apply([service("db", clusterIP="None"), database])
    cluster.simulation.wait_until_ready()
    assert [connect(cluster, f"db-{number}.db", 8080) for number in (0, 1)] == ["db-0", "db-1"]
    assert connect(cluster, cluster.get("Pod", "db-1")["status"]["podIP"], 8080) == "db-1"
    assert connect(cluster, "db", 8080) in ("db-0", "db-1")


def test_service_of_simulated_pods_needs_a_rule(cluster: Server, outside: socket.socket) -> None:
    cluster.apply([service("web"), workload("web", {"name": "web", "image": "nginx"})])
    cluster.wait_for("Deployment", "web", "Available")
    assert connect(cluster, "web") == "ConnectionRefusedError"
    cluster.simulation.forward(8080, outside.getsockname()[1], labels={"app": "web"})
    greet(cluster, outside, "web", 80)


def test_service_can_stand_for_an_allowed_host(cluster: Server, outside: socket.socket) -> None:
    cluster.apply(resource("Service", "alias", spec={"type": "ExternalName", "externalName": "db.example.com"}))
    greet(cluster, outside, "alias", 5432)
    subsets = [{"addresses": [{"ip": "192.0.2.9"}], "ports": [{"name": "http", "port": 5432}]}]
    cluster.apply([service("manual", selector={}), resource("Endpoints", "manual", subsets=subsets)])
    greet(cluster, outside, "manual", 80)


def greet(cluster: Server, outside: socket.socket, host: str, port: int) -> None:
    cluster.apply(pod(python(CONNECT, host, str(port)), f"to-{host}"))
    with outside.accept()[0] as connection:
        connection.sendall(b"hello")
    wait_for_log(cluster, "hello", f"to-{host}")


def test_allowed_port_stays_free_in_the_pod(cluster: Server) -> None:
    assert output(cluster, pod(python("import socket; socket.create_server(('', 5432)); print('free')"))) == "free\n"


def test_api_server_is_reachable_at_its_endpoint(cluster: Server) -> None:
    (subset,) = cluster.get("Endpoints", "kubernetes")["subsets"]
    url = f"https://{subset['addresses'][0]['ip']}:{subset['ports'][0]['port']}/version"
    script = "import ssl, sys, urllib.request as r; print(r.urlopen(sys.argv[1], context=ssl.create_default_context(cafile=sys.argv[2])).status)"
    assert output(cluster, pod(python(script, url, f"{SERVICE_ACCOUNT}/ca.crt"))) == "200\n"


def test_canonical_name_of_the_api_server(cluster: Server) -> None:
    script = "import socket; print(socket.gethostbyname_ex('kubernetes.default.svc')[0])"
    assert output(cluster, pod(python(script))) == "kubernetes.default.svc.cluster.local\n"


def test_route_that_fails_is_reported(cluster: Server) -> None:
    assert connect(cluster, "127.0.0.1", 1) == "ConnectionResetError"
    assert cluster.simulation.last_output() == ["--exec-allow 127.0.0.1:1 leads to 127.0.0.1:1: connection refused"]


def test_route_on_a_port_of_the_pod_is_an_error(cluster: Server) -> None:
    cluster.apply(pod(shell("true", ports=[{"containerPort": 1}])))
    cluster.simulation.advance(0)
    assert "give the address another name" in cluster.simulation.last_output()[0]


def test_proxy_reaches_a_program(cluster: Server) -> None:
    cluster.apply(operator())
    cluster.simulation.wait_until_ready()
    assert cluster.request("GET", "/api/v1/namespaces/default/services/https:hook:8443/proxy/healthz") == (200, {})
