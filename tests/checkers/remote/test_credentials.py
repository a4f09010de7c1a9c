"""Tokens, client certificates and exec credential plugins."""

import base64
import json
import os
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

import pytest
from cryptography.hazmat.primitives.asymmetric import ec

from crdkit.checkers.remote import credentials
from crdkit.checkers.remote.client import ApiError, Unreachable
from crdkit.checkers.remote.kubeconfig import ConfigError, load_context
from tests.support.certificates import issue, name
from tests.support.checkers.remote import is_admin, user_info
from tests.support.kubeconfigs import write_kubeconfig

Json = Any
GROUP = "client.authentication.k8s.io"
PAST, FUTURE = "2020-01-01T00:00:00Z", "2999-01-01T00:00:00Z"


def exec_user(directory: Path, script: str, version: str = "v1", **settings: Json) -> Json:
    plugin = directory / "plugin"
    plugin.write_text(f"#!{sys.executable} -S\nimport json, os, sys\n{script}")
    plugin.chmod(0o700)
    return {"exec": {"apiVersion": f"{GROUP}/{version}", "command": "./plugin", **settings}}


def returning(*statuses: Json) -> str:
    """Return a plugin that returns the next of ``statuses`` each time, and logs its requests beside itself."""
    return f"""
request = os.environ["KUBERNETES_EXEC_INFO"]
with open(sys.argv[0] + ".log", "a+") as log:
    print(request, file=log)
    log.seek(0)
    print(json.dumps(json.loads(request) | {{"status": {statuses!r}[len(log.readlines()) - 1]}}))
"""


def plugin_requests(directory: Path) -> list[Json]:
    return [json.loads(line) for line in (directory / "plugin.log").read_text().splitlines()]


def test_client_certificate_in_files_or_embedded(cluster, connect, tmp_path):
    pem = cluster.certificate("ann")
    (tmp_path / "ann.pem").write_text(pem)
    data = base64.b64encode(pem.encode()).decode()
    assert user_info(connect({"client-certificate": "ann.pem", "client-key": "ann.pem"}))["username"] == "ann"
    assert user_info(connect({"client-certificate-data": data, "client-key-data": data}))["username"] == "ann"


def test_client_certificate_of_another_authority_is_rejected(connect, tmp_path):
    path = issue(tmp_path, name("others"), ec.generate_private_key(ec.SECP256R1()), name("ann"))
    with pytest.raises((ApiError, Unreachable)):
        user_info(connect({"client-certificate": str(path), "client-key": str(path)}))


def test_client_certificate_without_a_key(cluster, connect, tmp_path):
    (tmp_path / "ann.pem").write_text(cluster.certificate("ann").partition("-----BEGIN PRIVATE")[0])
    with pytest.raises(ConfigError, match="cannot use context 'x'"):
        user_info(connect({"client-certificate": "ann.pem"}))


def test_token_file_is_read_again_after_a_rejection(cluster, connect, tmp_path):
    (tmp_path / "token").write_text("old")
    client = connect({"tokenFile": "token", "token": cluster.token})
    with pytest.raises(ApiError, match="Unauthorized"):
        user_info(client)
    (tmp_path / "token").write_text(f"{cluster.token}\n")
    assert is_admin(client)


def test_missing_token_file(cluster, connect):
    assert is_admin(connect({"tokenFile": "missing", "token": cluster.token}))
    with pytest.raises(ConfigError, match=r"cannot read .*missing"):
        user_info(connect({"tokenFile": "missing"}))


def test_malformed_token_is_not_shown(connect):
    with pytest.raises(ConfigError, match=r"^the bearer token has characters that are not allowed in an HTTP header$"):
        user_info(connect({"token": "sec\nret"}))


def test_username_and_password(tmp_path):
    path = write_kubeconfig(tmp_path, {"server": "https://a"}, {"username": "a", "password": "b"})
    assert credentials.obtain(load_context([path])).authorization == "Basic YTpi"


@pytest.mark.slow
@pytest.mark.parametrize("version", ["v1", "v1beta1"])
def test_plugin_runs_once_with_its_arguments_and_the_cluster(cluster, connect, tmp_path, version):
    script = "assert (sys.argv[1], os.environ['NAME']) == ('login', 'ann')"
    script += returning({"token": cluster.token, "expirationTimestamp": FUTURE})
    env = [{"name": "NAME", "value": "ann"}]
    user = exec_user(tmp_path, script, version, args=["login"], env=env, provideClusterInfo=True)
    client = connect(user, {"extensions": [{"name": f"{GROUP}/exec", "extension": {"audience": "a"}}]})
    with ThreadPoolExecutor(4) as threads:
        assert all(threads.map(is_admin, [client] * 4))
    spec = {"interactive": False, "cluster": cluster.settings | {"config": {"audience": "a"}}}
    assert plugin_requests(tmp_path) == [{"kind": "ExecCredential", "apiVersion": f"{GROUP}/{version}", "spec": spec}]


@pytest.mark.slow
def test_expired_certificate_from_a_plugin_is_replaced(cluster, connect, tmp_path):
    def status(user: str, expiry: str) -> Json:
        certificate, separator, key = cluster.certificate(user).partition("-----BEGIN PRIVATE")
        return {"clientCertificateData": certificate, "clientKeyData": separator + key, "expirationTimestamp": expiry}

    client = connect(exec_user(tmp_path, returning(status("ann", PAST), status("bob", FUTURE))))
    assert [user_info(client)["username"] for _ in range(3)] == ["ann", "bob", "bob"]


@pytest.mark.slow
def test_rejected_token_from_a_plugin_is_replaced_once_per_request(cluster, connect, tmp_path):
    client = connect(exec_user(tmp_path, returning({"token": "a"}, {"token": "b"}, {"token": cluster.token})))
    with pytest.raises(ApiError, match="Unauthorized"):
        user_info(client)
    assert is_admin(client)


def test_token_takes_precedence_over_a_plugin(cluster, connect, tmp_path):
    assert is_admin(connect(exec_user(tmp_path, "sys.exit(1)") | {"token": cluster.token}))


@pytest.mark.slow
@pytest.mark.parametrize(("mode", "typed"), [("Always", "yes"), ("IfAvailable", "yes"), ("Never", "")])
def test_interactive_plugin_reads_the_terminal(cluster, connect, tmp_path, monkeypatch, mode, typed):
    script = f"assert sys.stdin.readline().strip() == {typed!r}" + returning({"token": cluster.token})
    keyboard, terminal = os.openpty()
    with os.fdopen(keyboard, "wb", buffering=0) as keys, os.fdopen(terminal) as stdin:
        keys.write(b"yes\n")
        monkeypatch.setattr(sys, "stdin", stdin)
        assert is_admin(connect(exec_user(tmp_path, script, interactiveMode=mode)))
    assert plugin_requests(tmp_path)[0]["spec"] == {"interactive": bool(typed)}


@pytest.mark.slow
def test_errors_of_a_plugin_are_shown(connect, tmp_path, capfd):
    with pytest.raises(ConfigError, match="plugin exited with status 1"):
        user_info(connect(exec_user(tmp_path, "sys.exit('please log in')")))
    assert "please log in" in capfd.readouterr().err


@pytest.mark.slow
@pytest.mark.parametrize(
    ("script", "settings", "message"),
    [
        ("print('hello')", {}, f"did not print an ExecCredential of {GROUP}/v1"),
        ("print('{}')", {}, f"did not print an ExecCredential of {GROUP}/v1"),
        (returning({}), {}, "returned neither a token nor a client certificate"),
        (returning({"token": "a", "expirationTimestamp": "soon"}), {}, "invalid expirationTimestamp: soon"),
        (returning({"clientCertificateData": "a"}), {}, "only one of a client certificate and its key"),
        (returning({"clientCertificateData": "a", "clientKeyData": "b"}), {}, "cannot use context 'x'"),
        ("", {"command": "no-such-plugin", "installHint": "Install it."}, "no-such-plugin'\nInstall it."),
        ("", {"interactiveMode": "Always"}, "needs a terminal"),
    ],
    ids=range(8),
)
def test_unusable_plugin(connect, tmp_path, script, settings, message):
    with pytest.raises(ConfigError, match=message):
        user_info(connect(exec_user(tmp_path, script, **settings)))
