"""etcd with TLS and with authentication."""

from dataclasses import replace
from pathlib import Path

import pytest

from crdkit.apiserver.storage.errors import StorageError
from crdkit.apiserver.storage.etcd import driver as driver_module
from crdkit.apiserver.storage.etcd import handshake
from crdkit.apiserver.storage.etcd.driver import EtcdDriver
from crdkit.apiserver.storage.types import ABSENT
from scripts.support.etcd import Etcd
from scripts.support.waiting import TIMEOUT
from tests.support.programs import needs_etcd
from tests.support.storage.etcd_certificates import write_certificates

pytestmark = needs_etcd


async def test_mutual_tls(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    write_certificates(tmp_path)
    ca_file, certificate, key = tmp_path / "ca.crt", tmp_path / "peer.crt", tmp_path / "peer.key"
    options = (
        f"--cert-file={certificate}",
        f"--key-file={key}",
        f"--trusted-ca-file={ca_file}",
        "--client-cert-auth",
    )
    etcd = Etcd(*options, scheme="https")
    etcd.start()
    try:
        settings = etcd.settings(ca_file=ca_file, certificate=certificate, key=key)
        driver = await EtcdDriver.open(settings)
        await driver.put("/registry/a", b"1", expected=ABSENT)
        await driver.close()
        monkeypatch.setattr(driver_module, "OPEN_SECONDS", 0.5)
        monkeypatch.setattr(handshake, "_SECONDS", TIMEOUT)
        (other := tmp_path / "other").mkdir()
        write_certificates(other)
        for changes, message in (
            ({"certificate": None, "key": None}, "handshake .* it requires a client certificate"),
            ({"ca_file": other / "ca.crt"}, "handshake .* its certificate cannot be verified"),
            ({"key": other / "peer.key"}, "cannot be loaded: key values mismatch"),
            ({"ca_file": tmp_path / "nothing"}, "cannot be read: No such file or directory"),
        ):
            with pytest.raises(StorageError, match=message):
                await EtcdDriver.open(replace(settings, **changes))
    finally:
        etcd.remove()


def string_field(number: int, content: str) -> bytes:
    return bytes((number << 3 | 2, len(content))) + content.encode()


async def enable_authentication(driver: EtcdDriver) -> None:
    """Require authentication, with one root user."""
    for method, request in (
        ("UserAdd", string_field(1, "root") + string_field(2, "secret")),
        ("RoleAdd", string_field(1, "root")),
        ("UserGrantRole", string_field(1, "root") + string_field(2, "root")),
        ("AuthEnable", b""),
    ):
        await driver.client.call(f"/etcdserverpb.Auth/{method}", request)
