"""Request metrics and the /metrics endpoint."""

from collections.abc import Iterator
from typing import Any

import pytest
from prometheus_client.parser import text_string_to_metric_families

from crdkit.apiserver.endpoints.messages import Headers, HttpRequest, HttpResponse
from crdkit.apiserver.endpoints.request_info import parse
from crdkit.apiserver.observability.metrics import MAX_SERIES, SWEEP_EVERY, Metrics, RequestLabels
from crdkit.apiserver.registry.request import Query
from crdkit.testing import User
from crdkit.testing.server import Server
from tests.support.apiserver.client import KITES, Client, kite, kite_crd


def http_request(
    method: str, path: str, *headers: tuple[bytes, bytes], query: str = "", routed: bool = True
) -> HttpRequest:
    return HttpRequest(method, path, Query.parse(query), Headers(headers), info=parse(method, path), routed=routed)


def count_requests(*requests: HttpRequest, code: int = 200) -> dict[RequestLabels, int]:
    metrics = Metrics(lambda group, version, resource: (group, version, resource) == ("example.com", "v1", "kites"))
    for one in requests:
        metrics.observe(one, HttpResponse(b"", code), 0.03)
    return {key: series.count for key, series in metrics.series().items()}


def test_requests_are_counted_by_verb_and_scope() -> None:
    assert count_requests(
        http_request("GET", f"{KITES}/a"), http_request("GET", f"{KITES}/b"), http_request("GET", KITES)
    ) == {
        RequestLabels("get", "example.com", "v1", "kites", "", "resource", "", 200): 2,
        RequestLabels("list", "example.com", "v1", "kites", "", "namespace", "", 200): 1,
    }


def test_apply_and_dry_run_labels() -> None:
    applied = http_request(
        "PATCH", f"{KITES}/a", (b"content-type", b"application/apply-patch+yaml"), query="dryRun=All&dryRun=All"
    )
    assert count_requests(applied) == {
        RequestLabels("apply", "example.com", "v1", "kites", "", "resource", "All", 200): 1
    }


@pytest.mark.parametrize(
    ("path", "key"),
    [
        (f"{KITES}/a/zz", RequestLabels("get", "example.com", "v1", "kites", "", "", "", 404)),
        ("/apis/example.com/v1/namespaces/default/made-up", RequestLabels("list", "", "", "", "", "", "", 404)),
        ("/made/up", RequestLabels("get", "", "", "", "", "", "", 404)),
        ("/healthz", RequestLabels("get", "", "", "", "/healthz", "", "", 404)),
    ],
)
def test_unserved_names_do_not_become_labels(path: str, key: RequestLabels) -> None:
    assert count_requests(http_request("GET", path, routed=False), code=404) == {key: 1}


def test_latency_buckets() -> None:
    metrics = Metrics(lambda *_: True)
    for seconds in (0.001, 0.005, 0.03, 100):
        metrics.observe(http_request("GET", f"{KITES}/a"), HttpResponse(b"", 200), seconds)
    (series,) = metrics.series().values()
    assert (series.buckets[0], series.buckets[2], series.buckets[-1], series.count) == (2, 1, 1, 4)


@pytest.mark.slow
def test_number_of_series_is_bounded() -> None:
    metrics = Metrics(lambda *_: True)
    for code in range(MAX_SERIES + 10):
        metrics.observe(http_request("GET", f"{KITES}/a"), HttpResponse(b"", code), 0.01)
    assert len(metrics.series()) == MAX_SERIES


def test_series_of_deleted_resources_are_dropped() -> None:
    served = True
    metrics = Metrics(lambda *_: served)
    for code in range(SWEEP_EVERY - 1):
        metrics.observe(http_request("GET", f"{KITES}/a"), HttpResponse(b"", code), 0.01)
    assert len(metrics.series()) == SWEEP_EVERY - 1
    served = False
    metrics.observe(http_request("GET", "/healthz"), HttpResponse(b"", 200), 0.01)
    assert [key.resource for key in metrics.series()] == [""]


@pytest.fixture(scope="module")
def server() -> Iterator[Server]:
    with Server(tls=False, tokens={"alice": User("alice", ("dev",), "alice-uid")}) as server:
        changed = kite_crd()
        changed["spec"]["versions"].append(
            {**changed["spec"]["versions"][0], "name": "v1beta1", "storage": False, "deprecated": True}
        )
        server.apply(changed)
        server.apply([kite("a"), kite("b")])
        yield server


def scrape(server: Server) -> dict[str, list[tuple[dict[str, str], float]]]:
    client = Client(server)
    client.request("GET /metrics")
    code, head = client.read_head()
    body = client.file.read(int(head["content-length"])).decode()
    client.close()
    assert (code, head["content-type"]) == (200, "text/plain; version=0.0.4; charset=utf-8")
    found: dict[str, list[tuple[dict[str, str], float]]] = {}
    for family in text_string_to_metric_families(body):
        for sample in family.samples:
            found.setdefault(sample.name, []).append((sample.labels, sample.value))
    return found


def value(samples: list[tuple[dict[str, str], float]], **labels: Any) -> list[float]:
    return [number for found, number in samples if labels.items() <= found.items()]


@pytest.mark.slow
def test_metrics_can_be_scraped(server: Server) -> None:
    server.request("GET", "/apis/example.com/v1beta1/namespaces/default/kites/a")
    server.request("GET", f"{KITES}/none")
    metrics = scrape(server)
    labels = {"group": "example.com", "version": "v1", "resource": "kites", "component": "apiserver"}
    assert value(metrics["apiserver_request_total"], **labels, verb="POST", code="201", scope="namespace") == [2]
    # Apply also looked for each of the two objects before creating it.
    assert value(metrics["apiserver_request_total"], **labels, verb="GET", code="404", scope="resource") == [3]
    assert value(metrics["apiserver_request_duration_seconds_count"], **labels, verb="POST") == [2]
    assert value(metrics["apiserver_request_duration_seconds_bucket"], **labels, verb="POST", le="+Inf") == [2]
    deprecated = {
        "group": "example.com",
        "version": "v1beta1",
        "resource": "kites",
        "subresource": "",
        "removed_release": "",
    }
    assert metrics["apiserver_requested_deprecated_apis"] == [(deprecated, 1)]
    assert value(metrics["apiserver_storage_objects"], resource="kites.example.com") == [2]
    assert value(metrics["apiserver_storage_objects"], resource="customresourcedefinitions.apiextensions.k8s.io") == [1]
    assert metrics["process_resident_memory_bytes"][0][1] > 0


@pytest.mark.slow
def test_crd_with_a_broken_conversion_webhook_is_counted(server: Server) -> None:
    broken = kite_crd()
    broken["metadata"]["name"] = "boats.example.com"
    broken["spec"]["names"] = {"plural": "boats", "kind": "Boat"}
    broken["spec"]["conversion"] = {
        "strategy": "Webhook",
        "webhook": {
            "conversionReviewVersions": ["v1"],
            "clientConfig": {"url": "https://localhost/", "caBundle": "bm90IFBFTQ=="},
        },
    }
    created = server.request("POST", "/apis/apiextensions.k8s.io/v1/customresourcedefinitions", broken)
    assert created.code == 201
    assert server.request("GET", "/apis/example.com/v1/boats").code == 500
    assert value(scrape(server)["apiserver_request_total"], resource="boats", code="500") == [1]


@pytest.mark.slow
def test_metrics_require_authorization(server: Server) -> None:
    client = Client(server)
    client.token = "alice"
    client.request("GET /metrics")
    code, body = client.read_response()
    client.close()
    assert (code, b'User \\"alice\\" cannot get path \\"/metrics\\"' in body) == (403, True)
