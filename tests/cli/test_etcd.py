"""The serve, backup and restore commands with etcd, run as processes."""

import importlib
import json
import socket
import subprocess
import sys
from base64 import b64encode
from pathlib import Path

import httpx2
import pytest
from click.testing import CliRunner

from crdkit.apiserver.storage.errors import StorageError
from crdkit.apiserver.storage.etcd.settings import Endpoint
from crdkit.cli.main import main
from scripts.support.etcd import Etcd
from scripts.support.server_process import ServerProcess, get, server_process
from tests.support.programs import needs_etcd
from tests.support.storage.etcd_certificates import write_certificates


def crdkit(*arguments: str) -> tuple[int, str]:
    process = subprocess.run(
        [sys.executable, "-m", "crdkit", *arguments], capture_output=True, text=True, check=False, timeout=30
    )
    return process.returncode, process.stdout + process.stderr


def namespaces(server: ServerProcess) -> list[str]:
    _, body = get(server, "/api/v1/namespaces")
    return [item["metadata"]["name"] for item in json.loads(body)["items"]]


@needs_etcd
def test_two_servers_a_backup_and_a_restore(etcd: Etcd, tmp_path: Path) -> None:
    (tmp_path / "one").mkdir()
    (tmp_path / "two").mkdir()
    etcd_flags = ("--etcd-endpoints", etcd.endpoint)
    with (
        server_process(tmp_path / "one", "--http", *etcd_flags) as one,
        server_process(tmp_path / "two", "--http", "--etcd-shared", *etcd_flags) as two,
    ):
        assert namespaces(one) == namespaces(two) != []
        code, message = crdkit("storage", "backup", str(tmp_path / "backup"), *etcd_flags)
        assert code == 0
        assert message.endswith(f" objects written to {tmp_path / 'backup'}.\n")
        code, message = crdkit("storage", "restore", str(tmp_path / "backup"), *etcd_flags)
        assert code == 1
        assert message.startswith("Error: the store already contains ")
        assert message.endswith(" objects: use --replace to delete them\n")
        assert crdkit("storage", "restore", str(tmp_path / "backup"), "--replace", *etcd_flags)[0] == 0
        assert namespaces(one) == namespaces(two)
    # Restore the etcd backup to a data directory.
    assert crdkit("storage", "restore", str(tmp_path / "backup"), "--data-dir", str(tmp_path / "three"))[0] == 0
    with server_process(tmp_path / "three", "--http") as three:
        assert "kube-system" in namespaces(three)
        code, message = crdkit(
            "storage", "restore", str(tmp_path / "backup"), "--data-dir", str(tmp_path / "three"), "--replace"
        )
        assert code == 1
        assert message.startswith(
            f"Error: the data directory {tmp_path / 'three' / 'store'} is in use by another process (pid "
        )
        assert crdkit("storage", "backup", str(tmp_path / "again"), "--data-dir", str(tmp_path / "three"))[0] == 0


@needs_etcd
def test_a_backup_that_lacks_an_object_fails_and_replaces_no_other(etcd: Etcd, tmp_path: Path) -> None:
    flags = ("--etcd-endpoints", etcd.endpoint, "--etcd-prefix", "/damaged")
    with server_process(tmp_path, "--http", *flags) as server:
        assert namespaces(server)
    assert crdkit("storage", "backup", str(tmp_path / "old"), *flags)[0] == 0
    content = (tmp_path / "old").read_bytes()
    pair = {"key": b64encode(b"/damaged/configmaps/default/a").decode(), "value": b64encode(b"\0").decode()}
    httpx2.post(f"{etcd.endpoint}/v3/kv/put", json=pair, trust_env=False).raise_for_status()

    code, message = crdkit("storage", "backup", str(tmp_path / "old"), *flags)
    assert (code, "was not replaced" in message, (tmp_path / "old").read_bytes()) == (1, True, content)
    code, message = crdkit("storage", "backup", str(tmp_path / "new"), *flags)
    assert (code, "/damaged/configmaps/default/a" in message, "has only the others" in message) == (1, True, True)
    assert crdkit("storage", "restore", str(tmp_path / "new"), "--data-dir", str(tmp_path / "restored"))[0] == 0


def test_conflicting_options() -> None:
    etcd_flags = ("--etcd-endpoints", "http://127.0.0.1:1")
    for arguments, message in (
        (("--simulate", "--etcd-shared", *etcd_flags), "--simulate cannot be used with --etcd-shared"),
        (("--memory", *etcd_flags), "--memory cannot be used with --etcd-endpoints"),
        (("--etcd-shared",), "--etcd-shared needs --etcd-endpoints"),
        (("--etcd-endpoints", "ftp://x"), "'ftp://x' is not a valid etcd endpoint: expected https://host:2379"),
        (("--etcd-certfile", __file__, "--etcd-endpoints", "x"), "--etcd-certfile needs --etcd-keyfile"),
        (("--etcd-cafile", __file__, *etcd_flags), "'http://127.0.0.1:1' would ignore the TLS options"),
        (("--etcd-cafile", __file__), "--etcd-cafile needs --etcd-endpoints"),
    ):
        result = CliRunner().invoke(main, ["serve", *arguments])
        assert result.exit_code == 2
        assert message in " ".join(result.output.split())


@needs_etcd
def test_endpoint_without_a_scheme_uses_the_tls_options(etcd: Etcd, tmp_path: Path) -> None:
    write_certificates(tmp_path)
    address = etcd.endpoint.removeprefix("http://")
    options = ("--etcd-endpoints", address, "--etcd-cafile", str(tmp_path / "ca.crt"))
    code, output = crdkit("storage", "backup", str(tmp_path / "backup"), *options)
    assert code != 0
    (line,) = output.splitlines()
    assert f"the TLS handshake with etcd at {address} failed: it may not be serving TLS" in line


def test_missing_grpc_library_gives_an_install_hint(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setitem(sys.modules, "grpc", None)
    monkeypatch.delitem(sys.modules, "crdkit.apiserver.storage.etcd.client", raising=False)
    with pytest.raises(StorageError, match=r"crdkit, install '\.\[etcd\]' in place of"):
        importlib.import_module("crdkit.apiserver.storage.etcd.client")


@pytest.mark.slow
@pytest.mark.parametrize("endpoints", ["", " ,"])
def test_empty_endpoints_do_not_select_the_data_directory(endpoints: str, tmp_path: Path) -> None:
    code, message = crdkit("storage", "restore", __file__, "--data-dir", str(tmp_path), "--etcd-endpoints", endpoints)
    assert code == 2
    assert "expected at least one URL" in message


@needs_etcd
@pytest.mark.parametrize("host", ["127.0.0.1", "localhost"])
def test_loopback_is_never_proxied(etcd: Etcd, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, host: str) -> None:
    with socket.create_server(("127.0.0.1", 0)) as proxy:
        for name in ("grpc_proxy", "https_proxy", "http_proxy"):
            monkeypatch.setenv(name, f"http://127.0.0.1:{proxy.getsockname()[1]}")
        for name in ("no_proxy", "no_grpc_proxy"):
            monkeypatch.delenv(name, raising=False)
        options = ("--etcd-endpoints", etcd.endpoint.replace("127.0.0.1", host), "--etcd-prefix", "/empty")
        assert "the store has no objects" in crdkit("storage", "backup", str(tmp_path / "backup"), *options)[1]
        proxy.setblocking(False)
        with pytest.raises(BlockingIOError):
            proxy.accept()


def test_loopback_endpoints() -> None:
    local = ["LOCALHOST", "127.9.9.9:1", "[::1]", "https://[::ffff:127.0.0.1]:1"]
    remote = ["10.0.0.1", "localhost.example.com", "[2001:db8::1]"]
    assert [address for address in (*local, *remote) if Endpoint.parse(address).is_loopback] == local
