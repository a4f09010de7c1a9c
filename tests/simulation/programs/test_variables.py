"""The environment of a program."""

from __future__ import annotations

import pytest

from crdkit.simulation.programs.variables import LOADS_CODE, expand
from crdkit.testing import Server
from tests.simulation.programs.conftest import container_status, output, pod, resource, shell


@pytest.mark.parametrize(
    ("text", "expected"),
    [("$(A)/$(A)", "1/1"), ("$$(A)", "$(A)"), ("$$$(A)", "$1"), ("$(B) $A $( $()", "$(B) $A $( $()"), ("$(C)", "$(A)")],
)
def test_expand(text: str, expected: str) -> None:
    assert expand(text, {"A": "1", "C": "$(A)"}) == expected


def test_expansion_is_bounded() -> None:
    with pytest.raises(ValueError, match="longer than"):
        expand("$(A)" * 100_000, {"A": "x" * 100_000})


def test_variables_that_load_code() -> None:
    unsafe = [
        "LD_PRELOAD",
        "DYLD_INSERT_LIBRARIES",
        "PYTHONPATH",
        "NODE_OPTIONS",
        "JAVA_TOOL_OPTIONS",
        "BASH_ENV",
        "HOME",
        "PATH",
    ]
    usual = ["PYTHONUNBUFFERED", "NODE_NAME", "ENV", "GOMAXPROCS", "GIT_REPO", "CONFIG_PATH"]
    assert list(filter(LOADS_CODE.fullmatch, unsafe + usual)) == unsafe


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
    env += [{"name": "BOTH", "value": "$(SECRET)-$(MY_COLOR)"}, {"name": "LD_PRELOAD", "value": "/evil.so"}]
    fields = {"envFrom": [{"configMapRef": {"name": "a"}, "prefix": "MY_"}], "resources": {"limits": {"memory": "1Gi"}}}
    found = dict(line.split("=", 1) for line in output(cluster, pod(shell("env", env=env, **fields))).splitlines())
    expected = {"BOTH": "v-red", "NAME": "app", "HOSTNAME": "app", "MEMORY": "1024", "CPU": "64"}
    assert found.items() >= (expected | {"IP": cluster.get("Pod", "app")["status"]["podIP"]}).items()
    assert not found.keys() & {"ABSENT", "LD_PRELOAD", "CLOUD_PASSWORD", "KUBECONFIG"}
    assert any("LD_PRELOAD could load code" in line for line in cluster.simulation.gaps())


def test_total_size_is_bounded(cluster: Server) -> None:
    env = [{"name": "A", "value": "x" * 100_000}, *({"name": f"B{n}", "value": "$(A)"} for n in range(1000))]
    cluster.apply(pod(shell("env", env=env)))
    container_status(cluster, lambda status: "at most 8 MiB" in status["state"]["waiting"]["message"])


def test_variables_that_double_do_not_fill_the_memory(cluster: Server) -> None:
    cluster.apply(pod(shell("env", env=[{"name": "A", "value": "x$(A)$(A)"}] * 64)))
    found = container_status(cluster, lambda status: status["state"]["waiting"]["reason"] != "ContainerCreating")
    assert "longer than" in found["state"]["waiting"]["message"]
