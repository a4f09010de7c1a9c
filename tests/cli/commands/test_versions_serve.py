"""``crdkit versions serve``, the example that deploys it, and the option ``--using`` of ``serve`` and ``run``."""

import json
import os
import signal
import socket
import subprocess
import sys
import time
from contextlib import closing
from pathlib import Path
from typing import Any

import pytest
import yaml

from crdkit.apiserver.conversion.review import encode_request
from scripts.support import ROOT
from scripts.support.certificate_authority import CertificateAuthority
from scripts.support.server_process import server_process
from scripts.support.waiting import TIMEOUT
from tests.support.apiserver.conversion_doubles import ferry, hostport
from tests.support.cli.commands import crdkit
from tests.support.cli.webhook_process import HOSTPORT, webhook_process
from tests.support.programs import needs_kubectl, require_user_namespaces

EXAMPLE = ROOT / "examples/kopf-operator"
DOMAIN = "{apiVersion: example.com/v1beta1, kind: Domain, metadata: {name: a}, spec: {host: b}}"
needs_unix = pytest.mark.skipif(sys.platform == "win32", reason="needs a shell and signals")


def stops_its_server(obj: Any, api_version: str) -> Any:
    os.kill(os.getpid(), signal.SIGTERM)
    time.sleep(0.3)
    return hostport(obj, api_version)


@pytest.mark.slow
@needs_unix
def test_sigterm_lets_a_request_finish(tmp_path: Path) -> None:
    with webhook_process(tmp_path, f"{__name__}:stops_its_server") as webhook, closing(webhook.connect()) as connection:
        connection.request("POST", "/", encode_request("v1", "7", ferry(hostPort="a:1"), "example.com/v1"))
        assert json.load(connection.getresponse())["response"]["result"] == {"status": "Success"}
        assert webhook.process.wait(TIMEOUT) == 0
        assert len(webhook.log.read_text().splitlines()) == 1


@pytest.mark.slow
def test_a_running_webhook_presents_a_renewed_certificate(tmp_path: Path) -> None:
    with webhook_process(tmp_path) as webhook, closing(webhook.connect()) as connection:
        webhook.authority.issue(tmp_path, common="renewed")
        connection.connect()
        assert connection.sock.getpeercert()["subject"] == ((("commonName", "renewed"),),)


@pytest.mark.slow
def test_converts_a_list_that_is_far_larger_than_an_object(tmp_path: Path) -> None:
    review = json.loads(encode_request("v1", "7", ferry(hostPort=f"{'a' * 10_000}:1"), "example.com/v1"))
    review["request"]["objects"] *= 4000
    with webhook_process(tmp_path) as webhook, closing(webhook.connect()) as connection:
        connection.request("POST", "/", json.dumps(review))
        assert len(json.load(connection.getresponse())["response"]["convertedObjects"]) == 4000


def test_says_why_it_cannot_start(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(sys, "path", list(sys.path))
    CertificateAuthority().issue(tmp_path)
    pair, empty = tmp_path / "server.pem", tmp_path / "empty"
    empty.touch()
    with socket.create_server(("127.0.0.1", 0)) as taken:
        port = taken.getsockname()[1]
        for function, key, message in (
            ("json:nothing", pair, "crdkit: --using json:nothing: AttributeError"),
            (HOSTPORT, empty, f"crdkit: cannot serve: {empty}: not an unencrypted PEM private key"),
            (HOSTPORT, pair, f"crdkit: cannot serve: 127.0.0.1:{port}: "),
        ):
            files = (f"--tls-cert-file={pair}", f"--tls-private-key-file={key}")
            result = crdkit("versions", "serve", f"--port={port}", f"--using={function}", *files)
            assert (result.exit_code, result.stderr.startswith(message)) == (2, True), result.stderr


def test_a_server_rejects_a_missing_function(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(sys, "path", list(sys.path))
    result = crdkit("serve", "--http", "--port=0", f"--data-dir={tmp_path}", "--using=json")
    assert (result.exit_code, result.stderr) == (2, "crdkit: --using json: not of the form MODULE:FUNCTION\n")


def run(*arguments: str | Path, script: str) -> str:
    """Run a script in the directory of the kopf example, and return its output."""
    command = [sys.executable, "-B", "-m", "crdkit", "run", *arguments, "--", "sh", "-ec", script]
    result = subprocess.run(command, cwd=EXAMPLE, capture_output=True, text=True, check=False, timeout=2 * TIMEOUT)
    assert result.returncode == 0, result.stderr
    return result.stdout


@needs_kubectl
@needs_unix
def test_run_converts_its_manifests_with_a_function(tmp_path: Path) -> None:
    (tmp_path / "a.yaml").write_text(DOMAIN)
    script = "kubectl get domain a -o jsonpath={.spec}"
    assert run("--using=test_conversion:convert", "domains.yaml", tmp_path, script=script) == '{"hostname":"b"}'


@needs_kubectl
def test_serve_converts_with_a_function(tmp_path: Path) -> None:
    (tmp_path / "a.yaml").write_text(DOMAIN)
    options = ("--memory", "--using=test_conversion:convert")
    with server_process(tmp_path / "data", *options, env={"PYTHONPATH": str(EXAMPLE)}) as server:
        kubectl = ["kubectl", f"--kubeconfig={server.kubeconfig}", f"--cache-dir={tmp_path}"]
        for file in (EXAMPLE / "domains.yaml", tmp_path / "a.yaml"):
            subprocess.run([*kubectl, "create", "-f", file], check=True)
        assert subprocess.check_output([*kubectl, "get", "domain", "a", "-ojsonpath={.spec}"]) == b'{"hostname":"b"}'


@needs_kubectl
def test_the_deployment_of_the_kopf_example_converts(tmp_path: Path) -> None:
    require_user_namespaces()
    crd = yaml.safe_load((EXAMPLE / "domains.yaml").read_text())
    crd["metadata"]["annotations"] = {"cert-manager.io/inject-ca-from": "system/hooks"}  # as in the guide
    (tmp_path / "crd.json").write_text(json.dumps(crd))
    script = f"echo '{DOMAIN}' | kubectl create -f -; kubectl get domain a -o jsonpath={{.spec}}"
    program = f"--exec=example.com/domain-webhook:*={sys.executable} -B -m crdkit"
    assert run(program, tmp_path, "webhook/deployment.yaml", script=script).endswith('{"hostname":"b"}')
