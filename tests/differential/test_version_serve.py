"""``crdkit versions serve`` as the conversion webhook of each server."""

import json
from contextlib import closing
from pathlib import Path
from typing import Any

import pytest

from scripts.differential.servers import Server
from scripts.support.client import Response
from scripts.support.crds import CRDS, build_crd
from scripts.support.waiting import wait_until
from tests.support.cli.webhook_process import webhook_process

pytestmark = pytest.mark.slow
SPEC = {"type": "object", "properties": {"note": {"type": "string"}}}


def convert(obj: Any, api_version: str) -> Any:
    spec = obj.get("spec", {})
    if spec.get("note") == "hunter2":
        raise ValueError(f"cannot parse {spec['note']}")
    return {"metadata": {}, **obj, "apiVersion": api_version, "spec": {key: spec[key].swapcase() for key in spec}}


@pytest.mark.parametrize("review_version", ["v1", "v1beta1"])
def test_converts_and_fails_as_a_server_expects(server: Server, tmp_path: Path, review_version: str) -> None:
    singular = f"urn{review_version}"
    with closing(server.connect()) as client, webhook_process(tmp_path, f"{__name__}:convert") as webhook:

        def send(method: str, version: str, name: str = "", note: str = "") -> Response:
            path = f"/apis/example.com/{version}/namespaces/default/{singular}s"
            obj = {"apiVersion": f"example.com/{version}", "kind": singular.title(), "metadata": {"name": name}}
            body = json.dumps(obj | {"spec": {"note": note}}).encode() if name else None
            return client.request(method, path, body, {"Content-Type": "application/json"})

        crd = build_crd(singular, {"spec": SPEC}, versions=("v1", "v2"))
        crd["spec"]["conversion"] = webhook.conversion(review_version)
        assert (
            client.request("POST", CRDS, json.dumps(crd).encode(), {"Content-Type": "application/json"}).status == 201
        )
        wait_until(lambda: send("GET", "v2").status == 200)
        assert [send("POST", "v2", name, name * 1_000_000).status for name in "abcde"] == [201] * 5
        for version, notes in (("v1", "ABCDE"), ("v2", "abcde")):
            assert [item["spec"]["note"][0] for item in send("GET", version).body["items"]] == list(notes)

        failed = send("POST", "v2", "f", "hunter2")
        assert failed.status == 500
        assert f"Kind={singular.title()} failed: ValueError: cannot parse hunter2 (" in failed.body["message"]
        assert "the conversion function failed: ValueError" in webhook.log.read_text()
        assert "hunter2" not in webhook.log.read_text()
        assert client.request("DELETE", f"{CRDS}/{singular}s.example.com").status == 200
