"""Run a kopf operator as a subprocess."""

import os
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any, Final

import pytest

from crdkit.testing import Server
from scripts.support.waiting import wait_until
from tests.support.clients.widgets import GROUP, VERSION, widget

pytestmark = pytest.mark.slow

pytest.importorskip("kopf", reason="needs kopf: pip install kopf")
pytest.importorskip("kubernetes", reason="needs the Python client: pip install kubernetes")

HANDLERS: Final = Path(__file__).with_name("widget_operator.py")
WIDGETS: Final = f"/apis/{GROUP}/{VERSION}/namespaces/default/widgets"
WIDGET_A: Final = f"{WIDGETS}/a"
CONFIG_MAP: Final = "/api/v1/namespaces/default/configmaps/a-label"
MERGE: Final = "application/merge-patch+json"
TIMEOUT: Final = 20.0
FINALIZER: Final = "example.com/kopf"


@pytest.fixture
def operator(server: Server, tmp_path: Path) -> Iterator[None]:
    """Run the operator. Its log is shown if the test fails."""
    log = tmp_path / "operator.log"
    command = [sys.executable, "-m", "kopf", "run", "--standalone", "--namespace", "default", str(HANDLERS)]
    with log.open("wb") as output:
        process = subprocess.Popen(
            command, env={**os.environ, "KUBECONFIG": server.kubeconfig}, stdout=output, stderr=output
        )
    yield
    process.terminate()
    process.wait(TIMEOUT)
    print(log.read_text())
    assert process.returncode == 0


def test_operator_handles_create_update_and_delete(server: Server, operator: None) -> None:
    def read(path: str) -> dict[str, Any]:
        response = server.request("GET", path)
        return response.body if response.code == 200 else {}

    assert server.request("POST", WIDGETS, widget("a", size=1)).code == 201
    created = wait_until(lambda: "label" in read(WIDGET_A).get("status", {}) and read(WIDGET_A))
    assert created["metadata"]["finalizers"] == [FINALIZER]
    assert (created["status"]["size"], created["status"]["label"]) == (1, {"labelled": 1})
    assert created["metadata"]["generation"] == 1
    child = read(CONFIG_MAP)
    assert (child["data"], child["metadata"]["ownerReferences"][0]["uid"]) == (
        {"size": "1"},
        created["metadata"]["uid"],
    )

    server.request("PATCH", WIDGET_A, {"spec": {"size": 2}}, content_type=MERGE)
    wait_until(lambda: read(WIDGET_A)["status"].get("label") == {"labelled": 2})
    assert read(CONFIG_MAP)["data"] == {"size": "2"}

    def event_messages() -> set[str]:
        events = read("/api/v1/namespaces/default/events?fieldSelector=reason=Labelled")["items"]
        return {event["message"] for event in events if event["involvedObject"]["uid"] == created["metadata"]["uid"]}

    assert wait_until(lambda: len(event_messages()) == 2 and event_messages()) == {"size 1", "size 2"}

    deleted = server.request("DELETE", WIDGET_A).body
    assert (deleted["metadata"]["finalizers"], "deletionTimestamp" in deleted["metadata"]) == ([FINALIZER], True)
    wait_until(lambda: not read(WIDGET_A))
    assert read(CONFIG_MAP) == {}


def test_operator_handles_existing_objects(server: Server, request: pytest.FixtureRequest) -> None:
    server.apply(widget("a", size=5))
    request.getfixturevalue("operator")
    wait_until(lambda: server.request("GET", WIDGET_A).body.get("status", {}).get("label") == {"labelled": 5})
