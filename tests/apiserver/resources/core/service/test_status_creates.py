"""A write to the /status of a missing Service creates it without an address, as on kube-apiserver 1.37.2."""

from collections.abc import Iterator

import pytest

from crdkit.testing import Server

pytestmark = pytest.mark.slow

PATH = "/api/v1/namespaces/default/services/web"
MERGE = "application/merge-patch+json"


@pytest.fixture
def server() -> Iterator[Server]:
    with Server(controllers=False) as running:
        yield running


def service(**spec: object) -> dict[str, object]:
    return {
        "apiVersion": "v1",
        "kind": "Service",
        "metadata": {"name": "web"},
        "spec": {"ports": [{"port": 80}]} | spec,
    }


@pytest.mark.parametrize(("method", "media"), [("PUT", "application/json"), ("PATCH", "application/apply-patch+yaml")])
def test_service_never_gets_an_address(server: Server, method: str, media: str) -> None:
    assert server.request("PATCH", f"{PATH}/status", service(), content_type=MERGE).code == 404
    code, created = server.request(method, f"{PATH}/status?fieldManager=a", service(), content_type=media)
    assert (code, created["spec"].keys() & {"clusterIP", "ipFamilies"}) == (201, set())
    code, updated = server.request("PUT", PATH, service())
    assert (code, updated["spec"].keys() & {"clusterIP", "ipFamilies"}) == (200, {"ipFamilies"})


@pytest.mark.parametrize(
    ("spec", "field"),
    [
        ({"clusterIP": "10.0.0.9"}, "spec.clusterIPs"),
        ({"ipFamilies": ["IPv5"]}, "spec.ipFamilies[0]"),
        ({"type": "LoadBalancer", "externalTrafficPolicy": "Local"}, "spec.healthCheckNodePort"),
    ],
)
def test_service_is_validated_without_the_allocation(server: Server, spec: dict[str, object], field: str) -> None:
    code, status = server.request("PUT", f"{PATH}/status", service(**spec))
    assert (code, [cause["field"] for cause in status["details"]["causes"]]) == (422, [field])


@pytest.mark.parametrize("families", [[], ["IPv4", "IPv6"]])
def test_service_whose_families_do_not_match_its_addresses_can_be_updated(server: Server, families: list[str]) -> None:
    body = service(clusterIP="10.0.0.9", clusterIPs=["10.0.0.9"], ipFamilyPolicy="PreferDualStack", ipFamilies=families)
    assert [server.request("PUT", path, body).code for path in (f"{PATH}/status", PATH)] == [201, 200]
