"""Fault injection from Python."""

import json
import time

import httpx2
import pytest

from crdkit.testing import Server
from tests.support.testing.kites import KITES, kite

pytestmark = pytest.mark.slow


@pytest.mark.parametrize(
    ("code", "reason", "retry_after"),
    [(409, "Conflict", None), (429, "TooManyRequests", "1"), (500, "InternalError", None)],
)
def test_fails_the_next_requests(
    server: Server, http: httpx2.Client, code: int, reason: str, retry_after: str | None
) -> None:
    fault = server.faults.fail(code, times=2, verb="write", kind="Kite")
    server.apply(kite("exempt"))
    responses = [http.post(KITES, json=kite()) for _ in range(3)]
    assert [response.status_code for response in responses] == [code, code, 201]
    assert (responses[0].json()["reason"], responses[0].headers.get("Retry-After")) == (reason, retry_after)
    assert fault.hits == 2
    assert [(request.fault, request.body) for request in server.requests()][1:] == [("error", kite()), ("", kite())]


@pytest.mark.parametrize(
    "other", [{"verb": "write"}, {"kind": "Pod"}, {"subresource": ""}, {"namespace": "x"}, {"name": "x"}, {"user": "x"}]
)
@pytest.mark.filterwarnings("ignore::crdkit.testing.UnusedFaultWarning")
def test_every_criterion_must_match(server: Server, http: httpx2.Client, other: dict) -> None:
    match = {
        "verb": "get",
        "kind": "Kite",
        "subresource": "status",
        "namespace": "default",
        "name": "a",
        "user": "admin",
    }
    server.faults.fail(500, **match | other)
    server.faults.fail(503, **match)
    assert http.get(f"{KITES}/a/status").status_code == 503


def test_delay_lasts_until_cleared(server: Server, http: httpx2.Client) -> None:
    server.faults.delay(50, times=None)
    assert [http.get(f"{KITES}?timeout=10ms").status_code for _ in range(2)] == [504, 504]
    server.faults.clear()
    fault = server.faults.delay(0.01)
    assert (http.get(KITES).status_code, fault.hits) == (200, 1)


def test_drops_the_response_of_a_committed_write(
    server: Server, http: httpx2.Client, caplog: pytest.LogCaptureFixture
) -> None:
    server.faults.drop_response(kind="Kite")
    assert http.get(KITES).status_code == 200
    assert http.post(KITES, json=kite(lines="invalid")).status_code == 422
    with pytest.raises(httpx2.TransportError):
        http.post(KITES, json=kite())
    assert http.post(KITES, json=kite()).json()["reason"] == "AlreadyExists"
    assert caplog.messages == []


def test_closes_and_expires_matching_watches(server: Server, http: httpx2.Client) -> None:
    with http.stream("GET", f"{KITES}?watch=1") as kites, http.stream("GET", "/api/v1/pods?watch=1") as pods:
        assert server.faults.expire_watches(kind="Kite") == 1
        assert server.faults.close_watches() == 1
        event = json.loads(kites.read())
        assert (event["type"], event["object"]["code"], event["object"]["reason"]) == ("ERROR", 410, "Expired")
        assert pods.read() == b""


def test_selects_the_nth_create_by_name(server: Server, http: httpx2.Client) -> None:
    server.faults.fail(500, nth=2, verb="create", kind="Kite", name="b")
    assert [http.post(KITES, json=kite(name)).status_code for name in "ababb"] == [201, 201, 409, 500, 409]
    assert [request.changed for request in server.requests(name="b")] == [True, False, False]


def test_selects_a_create_by_its_generate_name(server: Server, http: httpx2.Client) -> None:
    server.faults.fail(500, verb="create", name="a-")
    assert http.post(KITES, content=b"{", headers={"Content-Type": "application/json"}).status_code == 400
    assert http.post(KITES, json=kite() | {"metadata": {"generateName": "a-"}}).status_code == 500


def test_delays_the_events_of_an_open_watch(server: Server, http: httpx2.Client) -> None:
    with http.stream("GET", f"{KITES}?watch=1") as watch:
        fault, start = server.faults.delay_events(0.3, kind="Kite"), time.monotonic()
        server.apply(kite())
        assert json.loads(next(watch.iter_lines()))["type"] == "ADDED"
    assert time.monotonic() - start >= 0.3
    assert fault.hits == 1


def test_only_a_list_that_accepts_any_version_is_stale(server: Server, http: httpx2.Client) -> None:
    version = server.apply(kite())[0]["metadata"]["resourceVersion"]
    server.delete("Kite", "a")
    server.faults.stale_list(version, kind="Kite")
    queries = ["", "resourceVersion=0&limit=500", "resourceVersion=0"]
    assert [len(http.get(f"{KITES}?{query}").json()["items"]) for query in queries] == [0, 1, 0]
