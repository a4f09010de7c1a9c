"""Use each main feature once, on any platform.

``scripts/smoke_test.py`` copies this file out of the checkout, so it may import only crdkit and pytest.
"""

import base64
import json
import os
import re
import shutil
import ssl
import subprocess
import sys
import sysconfig
from collections.abc import Iterator
from contextlib import closing, contextmanager
from http.client import HTTPConnection, HTTPSConnection
from importlib.metadata import version
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit

import pytest

from crdkit.cli.main import COMMANDS
from crdkit.testing import Rejected, Server

pytestmark = pytest.mark.slow

PROGRAM = shutil.which("crdkit", path=sysconfig.get_path("scripts"))
WINDOWS = sys.platform == "win32"
MESSAGE = "lines must be ≤ 4"
CRD = f"""
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: kites.example.com
spec:
  group: example.com
  scope: Cluster
  names: {{kind: Kite, plural: kites}}
  versions:
  - name: v1
    served: true
    storage: true
    schema:
      openAPIV3Schema:
        type: object
        properties:
          spec:
            type: object
            x-kubernetes-validations:
            - rule: self.lines <= 4
              message: {MESSAGE}
            properties:
              lines: {{type: integer, default: 1}}
              color: {{type: string, pattern: '^[a-z]+$'}}
"""
KITE = "apiVersion: example.com/v1\nkind: Kite\nmetadata: {name: red}\nspec: {}\n"
INVALID_KITE = KITE.replace("{}", "{lines: 5}")
SERVICE = "apiVersion: v1\nkind: Service\nmetadata: {name: web}\nspec: {ports: [{port: 80}]}\n"
LEAVE_A_PROCESS = """
import subprocess, sys
subprocess.Popen([sys.executable, "-c", "import time; time.sleep(600)"], stdout=sys.stdout, stderr=sys.stderr)
open("started", "w").close()
"""
KITES = "/apis/example.com/v1/kites"
CRDS = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"


@pytest.fixture(autouse=True)
def project(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Work in a directory with an awkward name, on files with Windows line endings."""
    directory = tmp_path / "my 凧 #1"
    directory.mkdir()
    monkeypatch.chdir(directory)
    monkeypatch.setenv("PATH", sysconfig.get_path("scripts"), prepend=os.pathsep)
    files = {"crd": CRD, "new": CRD.replace("a-z", "a-f"), "kite": KITE, "invalid": INVALID_KITE, "service": SERVICE}
    files["kites.test"] = (
        "crd: crd.yaml\ncases: [{name: a, object: {spec: {lines: 5}}, expect: {errors: [lines must]}}]\n"
    )
    files["versions"] = CRD + CRD.partition("  versions:\n")[2].replace("v1", "v2").replace("age: true", "age: false")
    for name, content in files.items():
        Path(f"{name}.yaml").write_text(content, encoding="utf-8", newline="\r\n")


def crdkit(arguments: str, status: int = 0) -> str:
    result = subprocess.run([PROGRAM, *arguments.split()], capture_output=True, encoding="utf-8", check=False)
    assert result.returncode == status, result.stdout + result.stderr
    assert "Traceback" not in result.stderr, result.stderr
    return result.stdout + result.stderr


@contextmanager
def running(arguments: str) -> Iterator[dict[str, str]]:
    """Run ``crdkit serve`` and yield the connection details that it prints."""
    command = [PROGRAM, "serve", "--port=0", "--output=json", *arguments.split()]
    with subprocess.Popen(command, stdout=subprocess.PIPE) as process:
        try:
            yield json.loads(process.stdout.readline())
            process.terminate()
            assert process.wait(30) == (1 if WINDOWS else 0)  # Windows has no SIGTERM
        finally:
            process.kill()


def request(server: dict[str, str], path: str, body: str = "") -> tuple[int, Any]:
    """Send a GET, or a POST if there is a body. Return the status code and the first JSON document received."""
    kubeconfig = Path(server["kubeconfig"]).read_text(encoding="utf-8")
    ca_bundle = re.search(r"certificate-authority-data\W+([\w+/=]+)", kubeconfig)[1]
    context = ssl.create_default_context(cadata=base64.b64decode(ca_bundle).decode())
    headers = {"Authorization": f"Bearer {server['token']}", "Content-Type": "application/yaml"}
    with closing(HTTPSConnection(server["url"].removeprefix("https://"), context=context)) as connection:
        connection.request("POST" if body else "GET", path, body.encode(), headers)
        response = connection.getresponse()
        return response.status, json.loads(response.readline())


def test_version() -> None:
    assert version("crdkit") in crdkit("--version")


@pytest.mark.parametrize("command", COMMANDS)
def test_command_loads_without_optional_dependencies(command: str) -> None:
    assert "Usage:" in crdkit(f"{command} --help")


def test_serve_back_up_and_restore() -> None:
    with running("--data-dir=first") as server:
        assert request(server, CRDS, CRD)[0] == 201
        while request(server, KITES)[0] == 404:  # until the CRD is established
            pass
        assert MESSAGE in request(server, KITES, INVALID_KITE)[1]["message"]
        assert request(server, KITES, KITE)[0] == 201
        assert request(server, f"{KITES}?watch=true")[1]["type"] == "ADDED"
        assert request(server, "/api/v1/namespaces/default/services", SERVICE)[1]["spec"]["type"] == "ClusterIP"
        assert "io.k8s.api.core.v1.Pod" in request(server, "/openapi/v3/api/v1")[1]["components"]["schemas"]
        assert "in use by another process" in crdkit("serve --port=0 --data-dir=first", 1)
        assert "address is in use" in crdkit(f"serve --port={server['url'].split(':')[-1]} --data-dir=other", 1)
        crdkit("storage backup backup.db --data-dir=first")
    crdkit("storage restore backup.db --data-dir=second")
    with running("--data-dir=second") as server:
        assert request(server, f"{KITES}/red")[1]["spec"] == {"lines": 1}


@pytest.mark.parametrize(
    ("arguments", "status", "expected"),
    [
        ("validate crd.yaml kite.yaml service.yaml", 0, "3 objects checked"),
        ("validate crd.yaml invalid.yaml", 1, MESSAGE),
        ("lint crd.yaml", 0, "0 errors"),
        ("cost crd.yaml -o json", 0, "self.lines <= 4"),
        ("diff crd.yaml new.yaml", 1, "spec.color"),
        ("test kites.test.yaml", 0, "1 passed"),
        ("generate sample crd.yaml --full", 0, "color:"),
        ("versions convert crd.yaml kite.yaml --to v1", 0, "kind: Kite"),
        ("versions test versions.yaml", 0, "0 errors"),
        ("versions upgrade-v1beta1 crd.yaml", 0, MESSAGE),
        ("cel timestamp('1960-01-01T03:00:00Z').getHours('Asia/Tokyo')", 0, "12"),
    ],
)
def test_offline_command(arguments: str, status: int, expected: str) -> None:
    assert expected in crdkit(arguments, status)


@pytest.mark.parametrize("options", ["", "--simulate"])
def test_run_a_command_against_a_server(options: str) -> None:
    command = f"run crd.yaml kite.yaml {options} -- crdkit validate invalid.yaml --crds cluster:"
    assert MESSAGE in crdkit(command, 1)


@pytest.mark.skipif(sys.platform == "darwin", reason="macOS has no way to find such a process")
def test_run_stops_what_its_command_leaves_behind() -> None:
    Path("start.py").write_text(LEAVE_A_PROCESS, encoding="utf-8")
    crdkit("run crd.yaml -- python start.py")  # This would wait for the process, which has inherited the output.
    assert Path("started").exists()


@pytest.mark.skipif(not WINDOWS, reason="only Windows lacks these commands")
@pytest.mark.parametrize(
    "arguments", ["run --exec a=b crd.yaml -- a", "explore crd.yaml kite.yaml -- a", "envtest -- a"]
)
def test_a_command_for_unix_says_what_it_needs(arguments: str) -> None:
    (line,) = crdkit(arguments, 2).splitlines()
    assert "WSL" in line


def test_pytest_fixture(apiserver: Server) -> None:
    apiserver.apply(["crd.yaml", "kite.yaml", "service.yaml"])
    assert apiserver.get("Kite", "red")["spec"] == {"lines": 1}
    assert apiserver.get("Service", "web")["spec"]["ports"][0]["protocol"] == "TCP"
    with pytest.raises(Rejected, match=MESSAGE):
        apiserver.apply(INVALID_KITE)
    assert MESSAGE in crdkit("validate invalid.yaml --crds cluster:", 1)


def test_console() -> None:
    def fetch(method: str, path: str, credential: str = "", body: str | None = None) -> bytes:
        host = urlsplit(server["console"]).netloc
        with closing(HTTPConnection(host)) as connection:
            connection.request(
                method, path, body, {"Authorization": f"Bearer {credential}", "Origin": f"http://{host}"}
            )
            response = connection.getresponse()
            assert response.status in (200, 201), (path, response.read())
            return response.read()

    with running("--memory --ui --data-dir=data") as server:
        assets = re.findall(r'(?:src|href)="(/[^"]+)"', fetch("GET", "/").decode())
        assert "/app.js" in assets
        assert all(fetch("GET", path) for path in [*assets, "/vendor.js", "/THIRD_PARTY_NOTICES.txt"])
        session = json.loads(fetch("POST", "/console/session", server["token"]))["id"]
        body = json.dumps({"tool": "analyze", "crd": CRD, "kubeVersion": "1.36"})
        assert b"self.lines" in fetch("POST", "/console/tools", session, body)
