"""Run ``crdkit ui`` as a subprocess, and find a browser for it."""

import base64
import json
import os
import re
import shutil
import ssl
import subprocess
import sys
import tempfile
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path

import httpx2

from scripts.support import ROOT
from scripts.support.waiting import TIMEOUT, wait_until

DEMO = ROOT / "examples/console"
CHROMIUM = next(filter(None, map(shutil.which, ("google-chrome", "chromium", "chromium-browser"))), None)


class ConsoleProcess:
    """A running ``crdkit ui``. ``http`` calls the console."""

    def __init__(self, process: subprocess.Popen[bytes], output: str) -> None:
        self.process, self.output = process, output
        self.link = re.search(r"Console: (\S+)", output)[1]
        self.url, _, self.code = self.link.partition("#code=")
        self.http = httpx2.Client(base_url=self.url, trust_env=False, timeout=TIMEOUT)


class UiProcess(ConsoleProcess):
    """A running ``crdkit ui`` with an API server, which ``api`` calls as its administrator."""

    def __init__(self, process: subprocess.Popen[bytes], output: str) -> None:
        super().__init__(process, output)
        self.kubeconfig = Path(re.search(r"KUBECONFIG=(.+)", output)[1].strip("'"))
        config = json.loads(self.kubeconfig.read_text())
        self.token, cluster = config["users"][0]["user"]["token"], config["clusters"][0]["cluster"]
        tls = ssl.create_default_context(cadata=base64.b64decode(cluster["certificate-authority-data"]).decode())
        options = {"verify": tls, "trust_env": False, "timeout": TIMEOUT}
        self.api = httpx2.Client(base_url=cluster["server"], headers=bearer(self.token), **options)

    def sign_in(self, credential: str = "") -> str:
        """Return the ID of a new console session, by default the administrator's."""
        response = self.http.post("/console/session", headers=bearer(credential or self.token))
        return response.raise_for_status().json()["id"]

    def create(self, path: str, name: str, metadata: dict | None = None, **fields) -> dict:
        response = self.api.post(path, json={"metadata": {"name": name, **(metadata or {})}, **fields})
        assert response.is_success, response.text
        return response.json()

    def patch(self, path: str, **fields) -> None:
        response = self.api.patch(path, json=fields, headers={"Content-Type": "application/merge-patch+json"})
        assert response.is_success, response.text

    def viewer_token(self, name: str) -> str:
        """Return the token of a new ServiceAccount that may only read the ConfigMaps of the default namespace."""
        accounts, rbac = (
            "/api/v1/namespaces/default/serviceaccounts",
            "/apis/rbac.authorization.k8s.io/v1/namespaces/default",
        )
        self.create(accounts, name)
        self.create(
            f"{rbac}/roles", name, rules=[{"apiGroups": [""], "resources": ["configmaps"], "verbs": ["list", "watch"]}]
        )
        self.create(
            f"{rbac}/rolebindings",
            name,
            roleRef={"kind": "Role", "name": name},
            subjects=[{"kind": "ServiceAccount", "name": name}],
        )
        return self.create(f"{accounts}/{name}/token", name)["status"]["token"]

    def run_demo_operator(self) -> None:
        subprocess.run([sys.executable, DEMO / "reconcile.py", self.kubeconfig], check=True)


def bearer(credential: str) -> dict[str, str]:
    return {"Authorization": f"Bearer {credential}"}


@contextmanager
def ui_process(*arguments: str | Path, browser_command: str = "") -> Iterator[UiProcess]:
    """Run ``crdkit ui`` with an API server."""
    with _running(arguments, browser_command) as started:
        ui = UiProcess(*started)
        with ui.api, ui.http:
            yield ui


@contextmanager
def viewer_process(trace: Path, *options: str) -> Iterator[ConsoleProcess]:
    """Run ``crdkit ui`` on a trace."""
    with _running([trace, *options], "") as started:
        viewer = ConsoleProcess(*started)
        with viewer.http:
            yield viewer


@contextmanager
def _running(arguments: Sequence[str | Path], browser_command: str) -> Iterator[tuple[subprocess.Popen[bytes], str]]:
    """Start ``crdkit ui``, and provide it and its output. On exit, stop it and check that it logged no traceback."""
    command = [sys.executable, "-m", "crdkit", "ui", *arguments, *([] if browser_command else ["--no-browser"])]
    with tempfile.TemporaryDirectory() as scratch:
        log = Path(scratch, "log")
        env = os.environ | {"BROWSER": browser_command, "TMPDIR": scratch}
        with log.open("wb") as output, subprocess.Popen(command, stdout=output, stderr=output, env=env) as process:
            try:
                wait_until(lambda: "Ctrl-C" in log.read_text() or process.poll() is not None, seconds=3 * TIMEOUT)
                assert process.poll() is None, log.read_text()
                yield process, log.read_text()
                process.terminate()
                assert process.wait(TIMEOUT) == 0
            finally:
                process.kill()
        assert "Traceback" not in log.read_text(), log.read_text()
