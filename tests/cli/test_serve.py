"""``crdkit serve`` as a process."""

from __future__ import annotations

import base64
import json
import os
import signal
import ssl
import stat
import subprocess
import sys
import time
import urllib.error
import urllib.request
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import pytest

from crdkit.server.http import certificates

TIMEOUT = 20.0


@contextmanager
def serving(directory: Path, *options: str) -> Iterator[tuple[subprocess.Popen[str], dict[str, str]]]:
    ready = directory / "ready.json"
    ready.unlink(missing_ok=True)
    command = [
        sys.executable,
        "-m",
        "crdkit",
        "serve",
        "--port",
        "0",
        "--data-dir",
        str(directory),
        "--ready-file",
        str(ready),
        *options,
    ]
    process = subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
    try:
        end = time.monotonic() + TIMEOUT
        while not ready.exists():
            assert process.poll() is None, process.communicate()
            assert time.monotonic() < end
            time.sleep(0.01)
        yield process, json.loads(ready.read_text())
    finally:
        if process.poll() is None:
            process.send_signal(signal.SIGTERM)
        process.communicate(timeout=TIMEOUT)


def get(
    address: dict[str, str], path: str, *, ca_file: Path | None = None, token: str | None = None
) -> tuple[int, bytes]:
    context = ssl.create_default_context(cafile=ca_file) if ca_file else None
    headers = {"Authorization": f"Bearer {token or address['token']}"}
    try:
        with urllib.request.urlopen(
            urllib.request.Request(address["url"] + path, headers=headers), context=context
        ) as response:
            return response.status, response.read()
    except urllib.error.HTTPError as error:
        with error:
            return error.code, error.read()


def test_serves_tls_and_writes_a_private_kubeconfig(tmp_path: Path) -> None:
    with serving(tmp_path, "--memory") as (_, address):
        assert get(address, "/healthz", ca_file=tmp_path / "certificates" / "ca.crt") == (200, b"ok")
        kubeconfig = Path(address["kubeconfig"])
        assert stat.S_IMODE(kubeconfig.stat().st_mode) == 0o600
        config = json.loads(kubeconfig.read_text())
        assert config["clusters"][0]["cluster"]["server"] == address["url"]
        assert config["users"][0]["user"]["token"] == address["token"]


def test_objects_and_credentials_survive_a_restart(tmp_path: Path) -> None:
    body = json.dumps({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "kept"}}).encode()
    with serving(tmp_path) as (_, first):
        ca_file = tmp_path / "certificates" / "ca.crt"
        original = ca_file.read_bytes()
        headers = {"Authorization": f"Bearer {first['token']}", "Content-Type": "application/json"}
        request = urllib.request.Request(f"{first['url']}/api/v1/namespaces", data=body, headers=headers)
        with urllib.request.urlopen(request, context=ssl.create_default_context(cafile=ca_file)) as response:
            assert response.status == 201
    with serving(tmp_path) as (_, second):
        assert second["token"] == first["token"]
        assert ca_file.read_bytes() == original
        assert get(second, "/api/v1/namespaces/kept", ca_file=ca_file)[0] == 200


def test_users_come_from_a_token_file(tmp_path: Path) -> None:
    tokens = tmp_path / "tokens.csv"
    tokens.write_text('alicetoken,alice,alice-uid,"dev,ops"\n')
    with serving(tmp_path, "--memory", "--http", "--token-file", str(tokens)) as (_, address):
        code, body = get(address, "/api/v1/namespaces", token="alicetoken")
        assert (code, json.loads(body)["message"]) == (
            403,
            'namespaces is forbidden: User "alice" cannot list resource "namespaces" in API group "" at the cluster scope',
        )
        assert get(address, "/version", token="nobody")[0] == 401


def test_banner_shows_the_kubeconfig(tmp_path: Path) -> None:
    with serving(tmp_path, "--memory") as (process, address):
        process.send_signal(signal.SIGTERM)
        output, errors = process.communicate(timeout=TIMEOUT)
        assert process.returncode == 0
        assert errors == ""
        assert f"Kubeconfig: {address['kubeconfig']}" in output
        assert f"export KUBECONFIG={address['kubeconfig']}" in output


@pytest.mark.parametrize(("mode", "step"), [("RBAC", "curl -H"), ("AlwaysAllow", "kubectl get crds")])
def test_plain_http_banner_suggests_a_working_client(tmp_path: Path, mode: str, step: str) -> None:
    with serving(tmp_path, "--memory", "--http", "--authorization-mode", mode) as (process, _):
        process.send_signal(signal.SIGTERM)
        output, _ = process.communicate(timeout=TIMEOUT)
        assert step in output


def test_memory_mode_has_its_own_default_directory(tmp_path: Path) -> None:
    environment = {**os.environ, "HOME": str(tmp_path), "XDG_DATA_HOME": str(tmp_path), "LOCALAPPDATA": str(tmp_path)}
    command = [sys.executable, "-m", "crdkit", "serve", "--port", "0", "--json"]
    paths = []
    for options in ([], ["--memory"]):
        process = subprocess.Popen([*command, *options], stdout=subprocess.PIPE, text=True, env=environment)
        try:
            assert process.stdout is not None
            paths.append(json.loads(process.stdout.readline())["kubeconfig"])
        finally:
            process.terminate()
            process.communicate(timeout=TIMEOUT)
    on_disk, in_memory = paths
    assert on_disk != in_memory


def test_json_is_one_line(tmp_path: Path) -> None:
    with serving(tmp_path, "--memory", "--http", "--json") as (process, address):
        process.send_signal(signal.SIGINT)
        output, _ = process.communicate(timeout=TIMEOUT)
        assert [json.loads(line) for line in output.splitlines()] == [address]
        assert not (tmp_path / "ready.json").exists()


def test_stale_ready_file_is_removed(tmp_path: Path) -> None:
    old = tmp_path / "ready.json"
    old.write_text("{}")
    command = [sys.executable, "-m", "crdkit", "serve", "--ready-file", str(old), "--data-dir", str(tmp_path)]
    done = subprocess.run([*command, "--runtime-config", "foo"], capture_output=True, timeout=TIMEOUT, check=False)
    assert done.returncode == 2
    assert not old.exists()


def test_kube_version_option(tmp_path: Path) -> None:
    with serving(tmp_path, "--memory", "--http", "--kube-version", "1.33") as (_, address):
        assert json.loads(get(address, "/version")[1])["minor"] == "33"


def test_in_memory_servers_can_share_a_directory(tmp_path: Path) -> None:
    with serving(tmp_path, "--memory") as (_, first), serving(tmp_path, "--memory") as (_, second):
        port = second["url"].rpartition(":")[2]
        assert first["kubeconfig"] == str(tmp_path / "kubeconfig")
        assert second["kubeconfig"] == str(tmp_path / f"kubeconfig-{port}")
        assert first["url"] in Path(first["kubeconfig"]).read_text()
        assert second["url"] in Path(second["kubeconfig"]).read_text()
        assert first["token"] == second["token"]


def test_locked_data_directory_is_reported(tmp_path: Path) -> None:
    with serving(tmp_path, "--http") as (process, _):
        command = [sys.executable, "-m", "crdkit", "serve", "--port", "0", "--data-dir", str(tmp_path)]
        done = subprocess.run(command, capture_output=True, text=True, timeout=TIMEOUT, check=False)
    expected = f"the data directory {tmp_path / 'store'} is in use by another process (pid {process.pid}); choose another with --data-dir"
    assert (done.returncode, done.stderr) == (1, f"Error: {expected}\n")


@pytest.mark.parametrize(
    ("options", "message"),
    [
        (["--kube-version", "1.20"], "unsupported Kubernetes version '1.20': supported versions are 1.36, 1.33"),
        (
            ["--token-file", "{tmp}/broken.csv"],
            "token file '{tmp}/broken.csv' must have at least 3 columns (token, user name, user uid), found 1",
        ),
        (["--port", "{taken}"], "cannot serve on 127.0.0.1:{taken}: the address is in use; choose another with --port"),
        (
            ["--port", "0", "--audit-log-path", "{tmp}/none/audit.log"],
            "cannot serve: {tmp}/none/audit.log: No such file or directory",
        ),
        (
            ["--ready-file", "{tmp}/none/ready"],
            "Invalid value for --ready-file: directory {tmp}/none does not exist",
        ),
        (
            ["--service-resolver", "x"],
            "Invalid value for --service-resolver: 'x' is not of the form name.namespace=host:port",
        ),
        (["--tls-cert-file", "{tmp}/broken.csv"], "--tls-cert-file and --tls-private-key-file must be used together"),
        (["--http", "--client-ca-file", "{tmp}/broken.csv"], "--http cannot be used with"),
        (["--runtime-config", "x"], "Invalid value for --runtime-config: 'x' cannot be configured; supported APIs:"),
        (
            ["--port", "0", "--client-ca-file", "{tmp}/broken.csv"],
            "cannot serve: {tmp}/broken.csv: no PEM certificates found",
        ),
    ],
)
def test_startup_errors_have_no_traceback(tmp_path: Path, options: list[str], message: str) -> None:
    (tmp_path / "broken.csv").write_text("token\n")
    with serving(tmp_path, "--memory", "--http") as (_, address):
        paths = {"tmp": str(tmp_path), "taken": address["url"].rpartition(":")[2]}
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
    with serving(tmp_path, "--memory", "--tls-cert-file", str(chain), "--tls-private-key-file", str(key_file)) as (
        _,
        address,
    ):
        assert get(address, "/healthz", ca_file=ca_file) == (200, b"ok")
        cluster = json.loads(Path(address["kubeconfig"]).read_text())["clusters"][0]["cluster"]
    bundle = base64.b64decode(cluster["certificate-authority-data"])
    assert ca_file.read_bytes() in bundle
    assert b"PRIVATE KEY" not in bundle
    assert not (tmp_path / "certificates").exists()
