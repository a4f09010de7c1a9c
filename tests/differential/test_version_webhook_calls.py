"""Which requests need the conversion webhook, and which are served from the watch cache while it is down."""

import itertools
import json
from collections.abc import Iterator
from contextlib import closing
from typing import Any

import pytest

from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.version import KubeVersion
from scripts.differential.servers import RELEASE, Server
from scripts.support.client import Client, Response
from scripts.support.crds import CRDS, MERGE, build_crd
from scripts.support.waiting import wait_until
from tests.support.conversion_webhook import conversion_webhook

pytestmark = pytest.mark.slow

_numbers = itertools.count()


class Kilns:
    """A CRD with a webhook that can be turned off, and two objects that are stored as v1."""

    def __init__(self, client: Client, kube: KubeVersion) -> None:
        self.client = client
        self.reads_cache = kube.has(Feature.OBJECTS_READ_FROM_CACHE)
        self.singular = f"kiln{next(_numbers)}"
        self.crd_path = f"{CRDS}/{self.singular}s.example.com"
        self.is_down = False
        self.revision = ""
        self.converted: set[tuple[str, str]] = set()

    def convert(self, obj: Any, api_version: str) -> Any:
        if self.is_down:
            raise ConnectionError
        self.converted.add((obj["metadata"]["name"], api_version))
        return obj | {"apiVersion": api_version}

    def install(self, conversion: Any) -> None:
        crd = build_crd(self.singular, {}, versions=("v1", "v2"))
        crd["spec"]["conversion"] = conversion
        assert self.send("POST", CRDS, crd).status == 201
        wait_until(lambda: self.request("GET", "v1").status == 200)
        for name in ("a", "b"):
            body = {"apiVersion": "example.com/v1", "kind": self.singular.title(), "metadata": {"name": name}}
            self.revision = self.request("POST", "v1", body=body).body["metadata"]["resourceVersion"]
        self.wait_for_cache("v2")

    def wait_for_cache(self, version: str) -> None:
        wait_until(lambda: len(self.request("GET", version, "?resourceVersion=0").body.get("items", ())) == 2)

    def path(self, version: str) -> str:
        return f"/apis/example.com/{version}/namespaces/default/{self.singular}s"

    def request(self, method: str, version: str, suffix: str = "", body: Any = None) -> Response:
        return self.send(method, self.path(version) + suffix, body)

    def send(self, method: str, path: str, body: Any = None) -> Response:
        headers = {"Content-Type": MERGE if method == "PATCH" else "application/json"}
        return self.client.request(method, path, body and json.dumps(body).encode(), headers)


@pytest.fixture
def kilns(server: Server) -> Iterator[Kilns]:
    with closing(server.connect()) as client:
        kilns = Kilns(client, server.kube)
        with conversion_webhook(kilns.convert) as conversion:
            kilns.install(conversion)
            yield kilns


@pytest.mark.parametrize("suffix", ["/a", ""])
def test_deletes_call_the_webhook(kilns: Kilns, suffix: str) -> None:
    kilns.is_down = True
    response = kilns.request("DELETE", "v2", suffix)
    assert response.status == 500
    source = "v2" if kilns.reads_cache else "v1"
    assert f"conversion webhook for example.com/{source}" in response.body["message"]
    assert len(kilns.request("GET", "v1").body["items"]) == 2
    kilns.is_down = False
    assert kilns.request("DELETE", "v2", suffix).status == 200


def test_gets_and_dry_runs_call_the_webhook_unless_they_read_the_cache(kilns: Kilns) -> None:
    kilns.is_down = True
    code = 200 if kilns.reads_cache else 500
    assert kilns.request("GET", "v2", "/a").status == code
    assert kilns.request("DELETE", "v2", "/a?dryRun=All").status == code
    kilns.is_down = False
    assert kilns.request("GET", "v2", "/a").status == 200


def test_consistent_lists_succeed_while_the_webhook_is_down(kilns: Kilns, request: pytest.FixtureRequest) -> None:
    """The etcd of ``make tools`` is too old for kube-apiserver to serve these from its watch cache."""
    has_old_etcd = request.node.callspec.params["server"] == "kube-apiserver" and RELEASE is None
    kilns.is_down = True
    for query in ("", "limit=1", "labelSelector=none", "fieldSelector=metadata.name=a"):
        assert kilns.request("GET", "v2", f"?{query}").status == (500 if has_old_etcd else 200)


def test_lists_and_watches_get_429_until_the_watch_cache_can_be_filled(kilns: Kilns) -> None:
    kilns.is_down = True
    assert kilns.send("PATCH", kilns.crd_path, {"spec": {"names": {"categories": ["ovens"]}}}).status == 200
    for query in ("?resourceVersion=0", "?watch=true&timeoutSeconds=1"):
        wait_until(lambda: "conversion webhook for" in str(kilns.request("GET", "v2", "?resourceVersion=0").body))
        response = kilns.request("GET", "v2", query)
        assert response.status == 429
        assert response.body["message"].startswith("storage is (re)initializing")
        assert int(response.headers["Retry-After"]) >= 1
    assert kilns.request("GET", "v2", "/a").status == 500
    kilns.is_down = False
    kilns.wait_for_cache("v2")


def test_reads_from_the_watch_cache_succeed_while_the_webhook_is_down(kilns: Kilns) -> None:
    kilns.is_down = True
    for revision in ("0", kilns.revision):
        assert kilns.request("GET", "v2", f"/a?resourceVersion={revision}").body["apiVersion"] == "example.com/v2"
        assert len(kilns.request("GET", "v2", f"?resourceVersion={revision}").body["items"]) == 2
    assert len(kilns.request("GET", "v2", "?resourceVersion=0&limit=500").body["items"]) == 2
    assert kilns.request("GET", "v2", "?fieldSelector=metadata.name=none").body["items"] == []
    # Without a resourceVersion, kube-apiserver's cache must first catch up with any other write, which needs a newer etcd.
    assert len(kilns.client.watch(f"{kilns.path('v2')}?watch=true&resourceVersion=0", {}, 2, 30)["events"]) == 2


def test_a_write_is_converted_for_the_watch_cache_before_any_read(kilns: Kilns) -> None:
    body = {"apiVersion": "example.com/v1", "kind": kilns.singular.title(), "metadata": {"name": "c"}}
    assert kilns.request("POST", "v1", body=body).status == 201
    wait_until(lambda: ("c", "example.com/v2") in kilns.converted)
    kilns.is_down = True
    wait_until(lambda: len(kilns.request("GET", "v2", "?resourceVersion=0").body["items"]) == 3)


def test_requests_in_the_stored_version_need_no_webhook(kilns: Kilns) -> None:
    kilns.is_down = True
    assert kilns.request("GET", "v1", "/a").status == 200
    assert kilns.request("DELETE", "v1", "/a").status == 200
    assert len(kilns.request("DELETE", "v1").body["items"]) == 1


def test_crd_with_objects_in_an_old_version_needs_the_webhook_unless_they_are_cached(
    kilns: Kilns, request: pytest.FixtureRequest
) -> None:
    versions = build_crd(kilns.singular, {}, versions=("v1", "v2"), storage="v2")["spec"]["versions"]
    versions[1]["deprecated"] = True  # The warning shows that the new spec is being served.
    assert kilns.send("PATCH", kilns.crd_path, {"spec": {"versions": versions}}).status == 200
    wait_until(lambda: "Warning" in kilns.request("GET", "v2").headers)
    kilns.wait_for_cache("v2")
    kilns.is_down = True
    assert kilns.send("DELETE", kilns.crd_path).status == 200
    if not kilns.reads_cache:
        wait_until(lambda: "conversion webhook for" in str(kilns.send("GET", kilns.crd_path).body["status"]))
        assert len(kilns.request("GET", "v1").body["items"]) == 2
        kilns.is_down = False
        if request.node.callspec.params["server"] == "kube-apiserver":
            # Its finalizer stops retrying after a conflict with its own write of the status, until the CRD changes.
            assert kilns.send("PATCH", kilns.crd_path, {"metadata": {"labels": {"retry": "now"}}}).status in (200, 404)
    wait_until(lambda: kilns.send("GET", kilns.crd_path).status == 404)
