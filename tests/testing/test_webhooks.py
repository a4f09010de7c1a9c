"""Functions and local servers as webhooks."""

import sys
import time

import httpx2
import pytest
import yaml
from aiohttp import web

from crdkit.apiserver.registry import cache_health
from crdkit.testing import AdmissionRequest, Denied, Rejected, Server
from scripts.support.waiting import eventually
from tests.support.testing.kites import CRD, KITES, kite

pytestmark = pytest.mark.slow


def test_admission_functions(server: Server, http: httpx2.Client) -> None:
    async def paint(request: AdmissionRequest) -> None:
        request.object["spec"]["color"] = request.user
        request.warnings.append("painted")

    def only_one(request: AdmissionRequest) -> None:
        if server.list("Kite"):
            raise Denied("the sky is full")

    server.webhooks.mutate("Kite", paint)
    server.webhooks.validate("Kite", only_one, operations=["CREATE"])
    response = http.post(KITES, json=kite())
    assert (response.json()["spec"], response.headers["Warning"]) == ({"color": "admin"}, '299 - "painted"')
    assert server.apply(kite(lines=1))[0]["spec"] == {"color": "admin", "lines": 1}
    with pytest.raises(Rejected, match="denied the request: the sky is full"):
        server.apply(kite("b"))


@pytest.mark.parametrize(
    ("function", "message"),
    [
        (lambda request: request.object["nope"], "KeyError: 'nope'"),
        (lambda request: False, "must return None"),
        (lambda request: sys.exit("stop"), "SystemExit: stop"),
    ],
)
def test_broken_function_fails_the_request(
    server: Server, function, message: str, caplog: pytest.LogCaptureFixture
) -> None:
    server.webhooks.validate("Kite", function)
    with pytest.raises(Rejected, match=f"failed calling webhook .*{message}"):
        server.apply(kite())
    assert "Traceback" in caplog.text


def test_conversion_function(server: Server) -> None:
    server.apply(kite())
    server.webhooks.convert("Kite", lambda obj, version: {**obj, "apiVersion": version, "spec": {"color": version}})
    assert server.get("kites.v1beta1.example.com", "a")["spec"] == {"color": "example.com/v1beta1"}


async def test_service_on_the_event_loop_of_the_test(apiserver: Server) -> None:
    async def convert(request: web.BaseRequest) -> web.Response:
        review = await request.json()
        asked = review.pop("request")
        objects = [
            {**obj, "apiVersion": asked["desiredAPIVersion"], "spec": {"color": request.path}}
            for obj in asked["objects"]
        ]
        review["response"] = {"uid": asked["uid"], "result": {"status": "Success"}, "convertedObjects": objects}
        return web.json_response(review, headers={"Connection": "close"})

    crd = yaml.safe_load(CRD)
    config = {"service": {"name": "hooks", "namespace": "system", "path": "/convert"}}
    crd["spec"]["conversion"] = {
        "strategy": "Webhook",
        "webhook": {"clientConfig": config, "conversionReviewVersions": ["v1"]},
    }
    endpoint = apiserver.webhooks.service("hooks", namespace="system")
    runner = web.ServerRunner(web.Server(convert))
    await runner.setup()
    await web.TCPSite(runner, endpoint.host, endpoint.port, ssl_context=endpoint.ssl_context()).start()
    try:
        _, applied = await apiserver.aio.apply([crd, {**kite(), "apiVersion": "example.com/v1beta1"}])
        await eventually(lambda: not runner.server.connections)
    finally:
        await runner.cleanup()
    assert applied["spec"] == {"color": "/convert"}


def test_failed_assertion_in_a_function_is_raised_when_the_server_stops() -> None:
    def check(request: AdmissionRequest) -> None:
        assert request.user == "somebody else"

    def use_server() -> None:
        with Server() as server:
            server.webhooks.validate("Namespace", check)
            assert server.request("POST", "/api/v1/namespaces", {"metadata": {"name": "a"}}).code == 500

    with pytest.raises(AssertionError, match="somebody else"):
        use_server()


def test_failed_assertion_in_a_conversion_that_follows_a_write_is_raised() -> None:
    def convert(obj, api_version):
        time.sleep(0.4)  # The server would have stopped by then.
        assert api_version == "another version"

    def use_server() -> None:
        with Server(controllers=False) as server:
            server.apply(CRD)
            server.webhooks.convert("Kite", convert)
            server.apply(kite())

    with pytest.raises(AssertionError, match="another version"):
        use_server()


@pytest.mark.parametrize(
    ("version", "is_enabled", "codes"),
    [("1.37", True, [409, 200, 200]), ("1.37", False, [403, 500, 500]), ("1.36", True, [422, 422, 200])],
)
def test_feature_gate_allows_unsafe_deletion_without_admission(version: str, is_enabled: bool, codes) -> None:
    def deny(request: AdmissionRequest) -> None:
        raise Denied("keep it")

    unsafe = "a?ignoreStoreReadErrorWithClusterBreakingPotential=true"
    unreadable = f"{KITES.replace('/v1/', '/v1beta1/')}/{unsafe}"
    with Server(kube_version=version, feature_gates={"AllowUnsafeMalformedObjectDeletion": is_enabled}) as server:
        server.apply(CRD)
        server.apply(kite())
        server.webhooks.validate("Kite", deny, operations=["DELETE"])
        server.webhooks.convert("Kite", lambda obj, api_version: obj["tail"])
        paths = (f"{KITES}/{unsafe}", f"{unreadable}&dryRun=All", unreadable)
        assert [server.request("DELETE", path).code for path in paths] == codes
        assert len(server.list("Kite")) == (0 if is_enabled else 1)


def test_reset_forgets_failed_conversions(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(cache_health, "MAX_STALL_SECONDS", 0)
    monkeypatch.setattr(cache_health, "MAX_WAIT_SECONDS", 60)
    cached = f"{KITES.replace('/v1/', '/v1beta1/')}?resourceVersion=0"
    with Server(controllers=False) as server:
        server.apply(CRD)
        server.webhooks.convert("Kite", lambda obj, api_version: obj["tail"])
        server.checkpoint()
        for _ in range(2):
            server.apply(kite())
            assert [server.request("GET", cached).code for _ in range(2)] == [200, 429]
            server.reset()
