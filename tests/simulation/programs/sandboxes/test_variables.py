"""The environment of a program."""

import pytest

from crdkit.simulation.programs.sandboxes.variables import expand, service_variables, with_machine_variables
from crdkit.testing import Server
from tests.support.programs import require_user_namespaces
from tests.support.simulation.programs import container_status, output, pod, resource, service, shell


@pytest.mark.parametrize(
    ("text", "expected"),
    [("$(A)/$(A)", "1/1"), ("$$(A)", "$(A)"), ("$$$(A)", "$1"), ("$(B) $A $( $()", "$(B) $A $( $()"), ("$(C)", "$(A)")],
)
def test_expand(text: str, expected: str) -> None:
    assert expand(text, {"A": "1", "C": "$(A)"}) == expected


def test_expansion_is_bounded() -> None:
    with pytest.raises(ValueError, match="longer than"):
        expand("$(A)" * 100_000, {"A": "x" * 100_000})


def test_service_variables() -> None:
    ports = [{"name": "tcp-redis", "port": 6379, "protocol": "TCP"}, {"port": 53, "protocol": "UDP"}]
    services = [
        resource("Service", "my-db", spec={"clusterIPs": ["10.0.0.7"], "ports": ports}),
        resource("Service", "headless", spec={"clusterIPs": ["None"], "ports": ports}),
    ]
    assert service_variables(services) == {
        "MY_DB_SERVICE_HOST": "10.0.0.7",
        "MY_DB_SERVICE_PORT": "6379",
        "MY_DB_SERVICE_PORT_TCP_REDIS": "6379",
        "MY_DB_PORT": "tcp://10.0.0.7:6379",
        "MY_DB_PORT_6379_TCP": "tcp://10.0.0.7:6379",
        "MY_DB_PORT_6379_TCP_PROTO": "tcp",
        "MY_DB_PORT_6379_TCP_PORT": "6379",
        "MY_DB_PORT_6379_TCP_ADDR": "10.0.0.7",
        "MY_DB_PORT_53_UDP": "udp://10.0.0.7:53",
        "MY_DB_PORT_53_UDP_PROTO": "udp",
        "MY_DB_PORT_53_UDP_PORT": "53",
        "MY_DB_PORT_53_UDP_ADDR": "10.0.0.7",
    }


def test_machine_adds_only_what_finds_code(monkeypatch: pytest.MonkeyPatch) -> None:
    for name in ("PATH", "PYTHONPATH", "JAVA_HOME", "GEM_HOME", "LD_SDK_KEY", "AWS_PROFILE"):
        monkeypatch.setenv(name, "/machine")
    found = with_machine_variables({"PATH": "/pod", "LD_SDK_KEY": "chart", "GEM_HOME": "/pod"}, "/app/bin/manager")
    assert found["PATH"] == "/pod:/machine:/app/bin"
    assert (found["PYTHONPATH"], found["JAVA_HOME"]) == ("/machine", "/machine")
    assert (found["LD_SDK_KEY"], found["GEM_HOME"]) == ("chart", "/pod")
    assert "AWS_PROFILE" not in found


@pytest.mark.parametrize(("has_links", "expected"), [(True, "80 tcp:"), (False, "$(WEB_SERVICE_PORT) none")])
def test_services_of_the_namespace_have_variables(cluster: Server, has_links: bool, expected: str) -> None:
    cluster.apply(service("web"))
    container = shell("echo $KUBERNETES_PORT '$(WEB_SERVICE_PORT)' ${WEB_PORT:-none}")
    assert output(cluster, pod(container, enableServiceLinks=has_links)).startswith(f"tcp://10.0.0.1:443 {expected}")


def test_first_word_of_the_command_is_in_a_variable(cluster: Server) -> None:
    assert output(cluster, pod(shell("echo $CRDKIT_COMMAND", command=["/bin/webhook"]))) == "/bin/webhook\n"


@pytest.mark.slow
@pytest.mark.parametrize(
    ("program", "command", "expected"),
    [
        ("echo program", ["/bin/bash", "-e", "-c", "exec /manager --name=$HOSTNAME"], "program --name=app\n"),
        ("echo program", ["/usr/bin/env", "bash", "-euo", "pipefail", "-c", "echo script"], "program script\n"),
        ("sh -c 'exec echo program'", ["sh", "-c", "/migrate && /manager"], "program\n"),
        ("echo program", ["bash", "start", "-c", "file"], "program start -c file\n"),
        ("echo program", ["/manager", "-c", "file"], "program -c file\n"),
        ("echo program", ["/entrypoint.sh", "-c", "file"], "program -c file\n"),
        ("/bin/sh", ["bash", "-ec", "echo script"], "script\n"),
    ],
)
def test_the_command_in_a_script_is_replaced_except_by_a_shell(program: str, command: list, expected: str) -> None:
    require_user_namespaces()
    with Server(simulate=True, exec={"app": program}) as server:
        assert output(server, pod({"name": "main", "image": "app", "command": command})) == expected


def test_sources(cluster: Server, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("CLOUD_PASSWORD", "secret")
    cluster.apply([resource("ConfigMap", "a", data={"COLOR": "red"}), resource("Secret", "a", stringData={"k": "v"})])
    sources = {
        "SECRET": {"secretKeyRef": {"name": "a", "key": "k"}},
        "ABSENT": {"configMapKeyRef": {"name": "none", "key": "k", "optional": True}},
        "NAME": {"fieldRef": {"fieldPath": "metadata.name"}},
        "IP": {"fieldRef": {"fieldPath": "status.podIP"}},
        "MEMORY": {"resourceFieldRef": {"resource": "limits.memory", "divisor": "1Mi"}},
        "CPU": {"resourceFieldRef": {"resource": "limits.cpu"}},
    }
    env = [{"name": name, "valueFrom": source} for name, source in sources.items()]
    env += [{"name": "BOTH", "value": "$(SECRET)-$(MY_COLOR)"}, {"name": "NODE_OPTIONS", "value": "--trace"}]
    fields = {"envFrom": [{"configMapRef": {"name": "a"}, "prefix": "MY_"}], "resources": {"limits": {"memory": "1Gi"}}}
    found = dict(line.split("=", 1) for line in output(cluster, pod(shell("env", env=env, **fields))).splitlines())
    expected = {"BOTH": "v-red", "NAME": "app", "HOSTNAME": "app", "MEMORY": "1024", "CPU": "64"}
    expected["NODE_OPTIONS"] = "--trace"
    assert found.items() >= (expected | {"IP": cluster.get("Pod", "app")["status"]["podIP"]}).items()
    assert not found.keys() & {"ABSENT", "CLOUD_PASSWORD", "KUBECONFIG"}


def test_total_size_is_bounded(cluster: Server) -> None:
    env = [{"name": "A", "value": "x" * 100_000}, *({"name": f"B{n}", "value": "$(A)"} for n in range(1000))]
    cluster.apply(pod(shell("env", env=env)))
    container_status(cluster, lambda status: "at most 8 MiB" in status["state"]["waiting"]["message"])


def test_variables_that_double_do_not_fill_the_memory(cluster: Server) -> None:
    cluster.apply(pod(shell("env", env=[{"name": "A", "value": "x$(A)$(A)"}] * 64)))
    found = container_status(cluster, lambda status: status["state"]["waiting"]["reason"] != "ContainerCreating")
    assert "longer than" in found["state"]["waiting"]["message"]
