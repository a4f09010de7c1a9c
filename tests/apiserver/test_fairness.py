"""A slow request must not block other clients."""

import threading

import pytest

from crdkit.apimachinery.gocompat import yaml
from crdkit.testing.server import Server
from scripts.support.waiting import TIMEOUT
from tests.support.apiserver.client import KITES, Client

pytestmark = pytest.mark.slow


def test_large_yaml_body_does_not_block_other_clients(http_server: Server, monkeypatch: pytest.MonkeyPatch) -> None:
    labels = "".join(f"    label-{number}: value\n" for number in range(1000))
    body = f"apiVersion: example.com/v1\nkind: Kite\nmetadata:\n  name: long-yaml\n  annotations:\n{labels}".encode()
    started, release, decode = threading.Event(), threading.Event(), yaml.decode

    def decode_slowly(data: bytes):
        started.set()
        release.wait()
        return decode(data)

    monkeypatch.setattr(yaml, "decode", decode_slowly)
    with Client(http_server) as sender, Client(http_server) as other:
        sender.request(f"POST {KITES}", "Content-Type: application/yaml", body=body)
        try:
            assert started.wait(TIMEOUT)
            assert other.is_served()
        finally:
            release.set()
        assert sender.read_response()[0] == 201
