"""Everyday kubectl commands on custom resources."""

import json
import re
import subprocess
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from crdkit.testing import Server
from tests.support.clients.widgets import GROUP, WIDGET_CRD, widget
from tests.support.e2e.kubectl import NEWEST, Kubectl

pytestmark = [pytest.mark.slow, pytest.mark.parametrize("kubectl", NEWEST, indirect=True)]
WIDGET_A = f"widget.{GROUP}/a"


@pytest.fixture(autouse=True)
def _install_crd(apiserver: Server) -> None:
    apiserver.apply(WIDGET_CRD)


def spec(kubectl: Kubectl) -> Any:
    return kubectl.get("wd", "a")["spec"]


def test_client_side_apply_removes_omitted_fields(kubectl: Kubectl) -> None:
    assert kubectl("apply", "-f", "-", stdin=widget("a", size=1, color="red")) == f"{WIDGET_A} created\n"
    assert kubectl("apply", "-f", "-", stdin=widget("a", size=1, color="red")) == f"{WIDGET_A} unchanged\n"
    kubectl("patch", "wd", "a", "--type=merge", "-p", '{"spec":{"parts":[{"name":"arm"}]}}')
    assert kubectl("apply", "-f", "-", stdin=widget("a", size=2)) == f"{WIDGET_A} configured\n"
    assert spec(kubectl) == {"size": 2, "color": "grey", "parts": [{"name": "arm"}]}
    assert "kubectl.kubernetes.io/last-applied-configuration" in kubectl.get("wd", "a")["metadata"]["annotations"]


def test_server_side_apply(kubectl: Kubectl) -> None:
    apply = ("apply", "--server-side", "-f", "-")
    assert kubectl(*apply, stdin=widget("a", size=1, parts=[{"name": "arm"}])) == f"{WIDGET_A} serverside-applied\n"
    kubectl(*apply, "--field-manager=ann", stdin=widget("a", parts=[{"name": "leg"}]))
    stderr = kubectl.fails(*apply, "--field-manager=ann", stdin=widget("a", size=2))
    assert 'Apply failed with 1 conflict: conflict with "kubectl": .spec.size' in stderr
    kubectl(*apply, "--field-manager=ann", "--force-conflicts", stdin=widget("a", size=2))
    assert spec(kubectl) == {"size": 2, "color": "grey", "parts": [{"name": "arm"}]}
    managers = [
        entry["manager"]
        for entry in json.loads(kubectl("get", WIDGET_A, "-o", "json", "--show-managed-fields"))["metadata"][
            "managedFields"
        ]
    ]
    assert sorted(managers) == ["ann", "kubectl"]


def test_upgrade_from_client_side_to_server_side_apply(kubectl: Kubectl) -> None:
    kubectl("apply", "-f", "-", stdin=widget("a", size=1, color="red"))
    kubectl("apply", "--server-side", "-f", "-", stdin=widget("a", size=1))
    assert spec(kubectl) == {"size": 1, "color": "grey"}


def test_diff(kubectl: Kubectl) -> None:
    kubectl("apply", "-f", "-", stdin=widget("a", size=1))
    assert kubectl("diff", "-f", "-", stdin=widget("a", size=1)) == ""
    for flags in (("--server-side=false",), ("--server-side", "--force-conflicts")):
        result = kubectl.run("diff", *flags, "-f", "-", stdin=widget("a", size=2))
        assert result.returncode == 1, result.stderr
        assert {"-  size: 1", "+  size: 2"} <= set(result.stdout.splitlines())


def test_labels_and_annotations(kubectl: Kubectl) -> None:
    kubectl("create", "-f", "-", stdin=widget("a"))
    kubectl("create", "-f", "-", stdin=widget("b"))
    assert kubectl("label", "wd", "a", "team=red") == f"{WIDGET_A} labeled\n"
    assert kubectl("annotate", "wd", "a", "note=mine") == f"{WIDGET_A} annotated\n"
    assert kubectl("get", "wd", "-l", "team in (red, blue)", "-o", "name") == f"{WIDGET_A}\n"
    assert "already has a value (red)" in kubectl.fails("label", "wd", "a", "team=blue")
    kubectl("label", "wd", "a", "team-")
    assert "labels" not in kubectl.get("wd", "a")["metadata"]
    deleted = kubectl("delete", "wd", "--all").splitlines()
    assert [line.removesuffix(" from default namespace") for line in deleted] == [
        f'widget.{GROUP} "{name}" deleted' for name in "ab"
    ]


def test_edit_and_replace(kubectl: Kubectl, monkeypatch: pytest.MonkeyPatch) -> None:
    kubectl("create", "-f", "-", stdin=widget("a", size=1))
    monkeypatch.setenv("KUBE_EDITOR", "sed -i 's/size: 1/size: 2/'")
    assert kubectl("edit", "wd", "a") == f"{WIDGET_A} edited\n"
    assert spec(kubectl)["size"] == 2
    assert kubectl("replace", "-f", "-", stdin=widget("a", size=3)) == f"{WIDGET_A} replaced\n"
    kubectl("replace", "--force", "-f", "-", stdin=widget("a", size=4))
    assert spec(kubectl)["size"] == 4


def test_wait_for_condition_and_deletion(kubectl: Kubectl) -> None:
    kubectl("create", "-f", "-", stdin=widget("a"))
    status = json.dumps({"status": {"conditions": [{"type": "Ready", "status": "True"}], "phase": "on"}})
    kubectl("patch", "wd", "a", "--subresource=status", "--type=merge", "-p", status)
    assert kubectl("wait", "--for=condition=Ready", "wd/a", "--timeout=10s") == f"{WIDGET_A} condition met\n"
    assert (
        kubectl("wait", "--for=jsonpath={.status.phase}=on", "wd/a", "--timeout=10s") == f"{WIDGET_A} condition met\n"
    )
    assert kubectl("wait", "--for=condition=Established", f"crd/widgets.{GROUP}", "--timeout=10s").endswith(
        " condition met\n"
    )
    kubectl("delete", "wd", "a", "--wait=false")
    kubectl("wait", "--for=delete", "wd/a", "--timeout=10s")


@pytest.fixture
def watch_output(kubectl: Kubectl) -> Iterator[Any]:
    """Provide the standard output of ``kubectl get --watch``."""
    command = [*kubectl.command, "get", "wd", "--watch", "--output-watch-events"]
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as process:
        yield process.stdout
        process.terminate()


def test_get_watch(kubectl: Kubectl, watch_output: Any) -> None:
    kubectl("create", "-f", "-", stdin=widget("a"))
    assert re.split(r"\s{2,}", watch_output.readline().strip()) == ["EVENT", "NAME", "AGE"]
    assert watch_output.readline().split()[:2] == ["ADDED", "a"]
    kubectl("label", "wd", "a", "team=red")
    assert watch_output.readline().split()[:2] == ["MODIFIED", "a"]
    kubectl("delete", "wd", "a")
    assert watch_output.readline().split()[:2] == ["DELETED", "a"]


def test_get_in_chunks(kubectl: Kubectl) -> None:
    kubectl("create", "-f", "-", stdin=[widget(f"w{number}", size=9 - number) for number in range(7)])
    listed = kubectl("get", "wd", "--chunk-size=3", "--sort-by=.spec.size", "--no-headers")
    assert [line.split()[0] for line in listed.splitlines()] == ["w6", "w5", "w4", "w3", "w2", "w1", "w0"]


def test_discovery_commands(kubectl: Kubectl) -> None:
    row = next(
        line for line in kubectl("api-resources", f"--api-group={GROUP}").splitlines() if line.startswith("widgets")
    )
    assert row.split() == ["widgets", "wd", f"{GROUP}/v1", "true", "Widget"]
    assert f"{GROUP}/v1" in kubectl("api-versions").splitlines()
    assert kubectl("auth", "can-i", "delete", "widgets") == "yes\n"


def test_apply_prune(kubectl: Kubectl, tmp_path: Path) -> None:
    labels = {"app": "x"}
    prune = ("apply", "--prune", "-l", "app=x", "--prune-allowlist", f"{GROUP}/v1/Widget", "-f", "-")
    kubectl(*prune, stdin=[widget("a", labels), widget("b", labels)])
    assert kubectl(*prune, stdin=[widget("a", labels)]).splitlines() == [
        f"{WIDGET_A} unchanged",
        f"widget.{GROUP}/b pruned",
    ]


def test_describe(kubectl: Kubectl) -> None:
    kubectl("create", "-f", "-", stdin=widget("a", size=1))
    output = kubectl("describe", "wd", "a")
    assert re.search(r"^Name: +a$", output, re.MULTILINE)
    assert re.search(r"^Spec:\n  Color: +grey\n  Size: +1$", output, re.MULTILINE)
    assert re.search(r"^Events: +<none>$", output, re.MULTILINE)


def dependent(owner: dict[str, Any]) -> dict[str, Any]:
    reference = {"apiVersion": owner["apiVersion"], "kind": owner["kind"], "name": "a", "uid": owner["metadata"]["uid"]}
    return {
        "apiVersion": "v1",
        "kind": "ConfigMap",
        "metadata": {"name": "of-a", "ownerReferences": [{**reference, "blockOwnerDeletion": True}]},
    }


@pytest.mark.parametrize("cascade", ["background", "foreground", "orphan"])
def test_cascading_deletion(kubectl: Kubectl, cascade: str) -> None:
    kubectl("create", "-f", "-", stdin=widget("a"))
    kubectl("create", "-f", "-", stdin=dependent(kubectl.get("wd", "a")))
    kubectl("delete", "wd", "a", f"--cascade={cascade}")
    if cascade == "orphan":
        assert "ownerReferences" not in kubectl.get("configmap", "of-a")["metadata"]
    else:
        kubectl("wait", "--for=delete", "configmap/of-a", "--timeout=10s")
