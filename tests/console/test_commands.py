"""``crdkit ui`` and ``crdkit serve --ui``."""

import json
import os
import signal
import socket
import subprocess
import sys

import httpx2
import psutil
import pytest

from scripts.support.server_process import server_process
from scripts.support.waiting import TIMEOUT, wait_until
from tests.support.console.ui_process import DEMO, bearer, ui_process
from tests.support.requirements import Requirement

pytestmark = pytest.mark.slow

MANIFESTS = """\
apiVersion: v1
kind: Pod
metadata:
  name: exported
  namespace: new
  ownerReferences: [{apiVersion: apps/v1, kind: ReplicaSet, name: gone, uid: gone}]
spec: {containers: [{name: app, image: app}]}
---
{apiVersion: v1, kind: ConfigMap, metadata: {name: INVALID}}
---
{apiVersion: other.example/v1, kind: Unknown, metadata: {name: a}}
---
{apiVersion: admissionregistration.k8s.io/v1, kind: ValidatingWebhookConfiguration, metadata: {name: a}}
---
not an object
"""


def test_every_object_is_applied_or_reported(tmp_path) -> None:
    (tmp_path / "mixed.yaml").write_text(MANIFESTS)
    with ui_process(tmp_path, DEMO, "--kube-version", "1.33") as ui:
        assert "Applied 7 of 11 objects.\nServing Kubernetes 1.33" in ui.output
        for location in ("6: warning", "9: error", "11: warning", "13: warning", "15: error"):
            assert f"mixed.yaml:{location}" in ui.output
        assert ui.api.get("/api/v1/namespaces/new/pods/exported").status_code == 200
        admin, viewer = (
            ui.http.get("/console/session", headers=bearer(ui.sign_in(token))).json()["fileProblems"]
            for token in (ui.token, ui.viewer_token("viewer"))
        )
        assert (len(admin), viewer) == (5, None)


def test_browser_gets_its_own_link_and_exit_cleans_up(tmp_path) -> None:
    opened = tmp_path / "opened"
    with ui_process(browser_command=f"sh -c 'echo $0 > {opened}' %s") as ui:
        link = wait_until(lambda: opened.exists() and opened.read_text().strip())
        assert link != ui.link
        ui.http.post("/console/tools", headers=bearer(ui.sign_in(link.partition("#code=")[2])))
        (worker,) = psutil.Process(ui.process.pid).children()
        ui.process.terminate()
        ui.process.wait(TIMEOUT)
        assert not worker.is_running()
        assert not ui.kubeconfig.parent.exists()


@Requirement.ROOT.skip_unless(sys.platform == "linux" and os.geteuid() == 0)
def test_another_user_cannot_use_the_link_of_the_browser(tmp_path) -> None:
    opened = tmp_path / "opened"
    with ui_process(browser_command=f"sh -c 'echo $0 > {opened}' %s") as ui:
        code = wait_until(lambda: opened.exists() and opened.read_text().strip()).partition("#code=")[2]
        assert status_of_sign_in_as_nobody(ui.url, code) == 401
        assert ui.sign_in(code)
        assert status_of_sign_in_as_nobody(ui.url, ui.code) == 201


def status_of_sign_in_as_nobody(url: str, code: str) -> int:
    script = """
import http.client, os, sys, encodings.idna
os.setuid(65534)
connection = http.client.HTTPConnection(sys.argv[1])
connection.request("POST", "/console/session", headers={"Authorization": "Bearer " + sys.argv[2]})
print(connection.getresponse().status)
"""
    return int(subprocess.check_output([sys.executable, "-c", script, url.split("/")[2], code], timeout=TIMEOUT))


@pytest.mark.parametrize("name", ["SIGINT", "SIGHUP"])
def test_signal_interrupts_applying_and_cleans_up(tmp_path, name) -> None:
    items = [{"metadata": {"name": f"item-{number}"}} for number in range(5000)]
    (path := tmp_path / "many.json").write_text(json.dumps({"apiVersion": "v1", "kind": "SecretList", "items": items}))
    command = [sys.executable, "-m", "crdkit", "ui", "--no-browser", path]
    previous = signal.signal(signal.SIGHUP, signal.SIG_DFL)  # in case the tests run under nohup
    with subprocess.Popen(command, stdout=subprocess.PIPE, env=os.environ | {"TMPDIR": str(tmp_path)}) as process:
        signal.signal(signal.SIGHUP, previous)
        try:
            wait_until(lambda: list(tmp_path.glob("*/kubeconfig")))
            process.send_signal(signal.Signals[name])
            assert (process.wait(TIMEOUT), process.stdout.read()) == (0, b"")
        finally:
            process.kill()
    assert list(tmp_path.iterdir()) == [path]


def test_console_of_an_exposed_server_stays_private(tmp_path) -> None:
    with server_process(tmp_path, "--memory", "--ui", "--host", "0.0.0.0") as server:
        sockets = [each.laddr for each in psutil.Process(server.pid).net_connections() if each.status == "LISTEN"]
        assert [address.ip for address in sockets if address.port != server.port] == ["127.0.0.1"]


def test_console_needs_a_token_even_without_rbac(tmp_path) -> None:
    with server_process(tmp_path, "--memory", "--ui", "--authorization-mode", "AlwaysAllow") as server:
        url, _, code = json.loads(server.ready_file.read_text())["console"].partition("#code=")
        with httpx2.Client(base_url=url, trust_env=False, timeout=TIMEOUT) as client:
            assert client.post("/console/session").status_code == 401
            assert client.post("/console/session", headers=bearer(code)).status_code == 201


@pytest.mark.parametrize(
    ("arguments", "message"),
    [
        ("ui missing.yaml", "the path missing.yaml does not exist"),
        ("ui --ui-port {taken}", "choose another with --ui-port"),
        ("serve --ui-port 1", "--ui-port needs --ui"),
    ],
)
def test_start_up_errors(arguments, message) -> None:
    with socket.create_server(("127.0.0.1", 0)) as taken:
        command = [sys.executable, "-m", "crdkit", *arguments.format(taken=taken.getsockname()[1]).split()]
        result = subprocess.run(command, capture_output=True, text=True, check=False)
    assert result.returncode != 0
    assert message in result.stderr


def test_serve_does_not_import_the_console() -> None:
    code = "import sys, crdkit.cli.commands.serve, crdkit.apiserver.process; sys.exit('crdkit.console' in sys.modules)"
    assert subprocess.run([sys.executable, "-c", code], check=False).returncode == 0
