"""``crdkit serve`` as a process, and the options that it rejects before it starts."""

import base64
import contextlib
import json
import os
import signal
import socket
import ssl
import stat
import subprocess
import sys
import urllib.error
import urllib.request
from pathlib import Path

import pytest

from crdkit.apiserver.http import certificates
from scripts.support.server_process import get, server_process
from scripts.support.waiting import TIMEOUT
from tests.support.cli.commands import crdkit

pytestmark = pytest.mark.slow


def test_serves_tls_and_shows_a_private_kubeconfig(tmp_path: Path) -> None:
    with server_process(tmp_path, "--memory") as server:
        assert get(server, "/healthz", ca_file=tmp_path / "certificates" / "ca.crt") == (200, b"ok")
        kubeconfig = Path(server.kubeconfig)
        assert stat.S_IMODE(kubeconfig.stat().st_mode) == 0o600
        config = json.loads(kubeconfig.read_text())
        assert config["clusters"][0]["cluster"]["server"] == server.url
        assert config["users"][0]["user"]["token"] == server.token
        output, errors = server.stop(signal.SIGTERM)
    assert (server.process.returncode, errors) == (0, "")
    assert f"Kubeconfig: {server.kubeconfig}" in output
    assert f"export KUBECONFIG={server.kubeconfig}" in output


def test_objects_and_credentials_survive_a_restart(tmp_path: Path) -> None:
    body = json.dumps({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "kept"}}).encode()
    with server_process(tmp_path) as first:
        ca_file = tmp_path / "certificates" / "ca.crt"
        original = ca_file.read_bytes()
        headers = {"Authorization": f"Bearer {first.token}", "Content-Type": "application/json"}
        request = urllib.request.Request(f"{first.url}/api/v1/namespaces", data=body, headers=headers)
        with urllib.request.urlopen(request, context=ssl.create_default_context(cafile=ca_file)) as response:
            assert response.status == 201
    with server_process(tmp_path) as second:
        assert second.token == first.token
        assert ca_file.read_bytes() == original
        assert get(second, "/api/v1/namespaces/kept", ca_file=ca_file)[0] == 200


def test_users_come_from_a_token_file(tmp_path: Path) -> None:
    tokens = tmp_path / "tokens.csv"
    tokens.write_text('alicetoken,alice,alice-uid,"dev,ops"\n')
    with server_process(tmp_path, "--memory", "--http", "--token-file", str(tokens)) as server:
        code, body = get(server, "/api/v1/namespaces", token="alicetoken")
        assert (code, json.loads(body)["message"]) == (
            403,
            'namespaces is forbidden: User "alice" cannot list resource "namespaces" in API group "" at the cluster scope',
        )
        assert get(server, "/version", token="nobody")[0] == 401


@pytest.mark.parametrize(("mode", "step"), [("RBAC", "curl -H"), ("AlwaysAllow", "kubectl get crds")])
def test_plain_http_banner_suggests_a_working_client(tmp_path: Path, mode: str, step: str) -> None:
    with server_process(tmp_path, "--memory", "--http", "--authorization-mode", mode) as server:
        output, _ = server.stop(signal.SIGTERM)
        assert step in output


def test_memory_mode_has_its_own_default_directory(tmp_path: Path) -> None:
    environment = {**os.environ, "HOME": str(tmp_path), "XDG_DATA_HOME": str(tmp_path), "LOCALAPPDATA": str(tmp_path)}
    command = [sys.executable, "-m", "crdkit", "serve", "--port", "0", "--output=json"]
    paths = set()
    with contextlib.ExitStack() as running:
        for options in ([], ["--memory"], ["--memory"]):
            process = subprocess.Popen([*command, *options], stdout=subprocess.PIPE, text=True, env=environment)
            running.callback(process.communicate, timeout=TIMEOUT)
            running.callback(process.terminate)
            assert process.stdout is not None
            paths.add(json.loads(process.stdout.readline())["kubeconfig"])
    assert len(paths) == 3


def test_json_is_one_line(tmp_path: Path) -> None:
    with server_process(tmp_path, "--memory", "--http", "--output=json") as server:
        output, _ = server.stop(signal.SIGINT)
        assert [json.loads(line) for line in output.splitlines()] == [
            {"url": server.url, "token": server.token, "kubeconfig": server.kubeconfig}
        ]
        assert not server.ready_file.exists()


READY = '{"url":"https://127.0.0.1:1","token":"a","kubeconfig":"b"}\n'


def test_a_server_that_cannot_start_keeps_the_ready_file_of_another(tmp_path: Path) -> None:
    other = tmp_path / "ready.json"
    other.write_text(READY)
    tokens = tmp_path / "broken.csv"
    tokens.write_text("token")
    assert crdkit("serve", "--token-file", tokens, "--ready-file", other, "--data-dir", tmp_path).exit_code == 1
    assert other.read_text() == READY


@pytest.mark.parametrize(
    ("option", "exit_code"),
    [("--help", 0), ("--port=x", 2), ("--service-resolver=foo", 2), ("--ui-port=1", 2), ("--unknown", 2)],
)
def test_ready_file_is_kept_if_no_server_is_started(tmp_path: Path, option: str, exit_code: int) -> None:
    ready_file = tmp_path / "ready.json"
    ready_file.write_text(READY)
    assert crdkit("serve", "--ready-file", ready_file, option).exit_code == exit_code
    assert ready_file.read_text() == READY


def test_kube_version_option(tmp_path: Path) -> None:
    with server_process(tmp_path, "--memory", "--http", "--kube-version", "1.33") as server:
        assert json.loads(get(server, "/version")[1])["minor"] == "33"


@pytest.mark.parametrize("first", [[], ["--memory"]])
@pytest.mark.parametrize("second", [[], ["--memory"], ["--etcd-endpoints=127.0.0.1:1"]])
def test_locked_data_directory_is_reported(tmp_path: Path, first: list[str], second: list[str]) -> None:
    with server_process(tmp_path, "--http", *first) as server:
        before = Path(server.kubeconfig).read_bytes()
        command = [sys.executable, "-m", "crdkit", "serve", "--port", "0", "--data-dir", str(tmp_path), *second]
        done = subprocess.run(command, capture_output=True, text=True, timeout=TIMEOUT, check=False)
        assert Path(server.kubeconfig).read_bytes() == before
    expected = (
        f"the data directory {tmp_path} is in use by another process (pid {server.pid}); choose another with --data-dir"
    )
    assert (done.returncode, done.stderr) == (1, f"Error: {expected}\n")


@pytest.mark.parametrize(
    ("options", "message"),
    [
        (["--kube-version", "latest"], "'latest' is not a Kubernetes version"),
        (
            ["--token-file", "{tmp}/broken.csv"],
            "token file '{tmp}/broken.csv' must have at least 3 columns (token, user name, user uid), found 1",
        ),
        (
            ["--ready-file", "{tmp}/none/ready"],
            "Invalid value for --ready-file: directory {tmp}/none does not exist",
        ),
        (
            ["--service-resolver", "x"],
            "Invalid value for --service-resolver: 'x' is not of the form name.namespace=host:port",
        ),
        (["--tls-cert-file", "{tmp}/broken.csv"], "--tls-cert-file needs --tls-private-key-file"),
        (["--http", "--client-ca-file", "{tmp}/broken.csv"], "--http cannot be used with"),
        (["--runtime-config", "x/v1"], "group version x/v1 has not been registered"),
        (["--feature-gates", "X=true"], "unrecognized feature gate: X"),
    ],
)
def test_invalid_options_are_reported(tmp_path: Path, options: list[str], message: str) -> None:
    (tmp_path / "broken.csv").write_text("token\n")
    arguments = [option.format(tmp=tmp_path) for option in options]
    result = crdkit("serve", "--memory", "--data-dir", tmp_path / "other", *arguments)
    assert result.exit_code != 0
    assert message.format(tmp=tmp_path) in result.stderr


@pytest.mark.parametrize(
    ("options", "message"),
    [
        (["--port", "{taken}"], "cannot serve on 127.0.0.1:{taken}: the address is in use; choose another with --port"),
        (
            ["--port", "0", "--audit-log-path", "{tmp}/none/audit.log"],
            "cannot serve: {tmp}/none/audit.log: No such file or directory",
        ),
        (
            ["--port", "0", "--client-ca-file", "{tmp}/broken.csv"],
            "cannot serve: {tmp}/broken.csv: no PEM certificates found",
        ),
        (["--port", "0", "--service-account-key-file", "{tmp}/broken.csv"], "no RSA or ECDSA key found"),
    ],
)
def test_startup_errors_have_no_traceback(tmp_path: Path, options: list[str], message: str) -> None:
    (tmp_path / "broken.csv").write_text("token\n")
    with socket.create_server(("127.0.0.1", 0)) as listener:
        paths = {"tmp": str(tmp_path), "taken": listener.getsockname()[1]}
        command = [sys.executable, "-m", "crdkit", "serve", "--memory", "--data-dir", str(tmp_path / "other")]
        command += [option.format(**paths) for option in options]
        done = subprocess.run(
            command, capture_output=True, text=True, timeout=TIMEOUT, env={**os.environ, "COLUMNS": "200"}, check=False
        )
    assert done.returncode != 0
    assert message.format(**paths) in done.stderr
    assert "Traceback" not in done.stderr


def test_serves_a_provided_certificate(tmp_path: Path) -> None:
    certificates.generate(tmp_path / "tls", ["127.0.0.1"])
    ca_file, key_file, chain = tmp_path / "tls" / "ca.crt", tmp_path / "tls" / "server.crt", tmp_path / "chain.pem"
    chain.write_bytes(key_file.read_bytes() + ca_file.read_bytes())
    with server_process(
        tmp_path, "--memory", "--tls-cert-file", str(chain), "--tls-private-key-file", str(key_file)
    ) as server:
        assert get(server, "/healthz", ca_file=ca_file) == (200, b"ok")
        cluster = json.loads(Path(server.kubeconfig).read_text())["clusters"][0]["cluster"]
    bundle = base64.b64decode(cluster["certificate-authority-data"])
    assert ca_file.read_bytes() in bundle
    assert b"PRIVATE KEY" not in bundle
    assert not (tmp_path / "certificates").exists()
