"""The options for the address that a server publishes, for the addresses that it calls, and for its watch cache."""

import pytest

from crdkit.apimachinery.meta.version import V1_33, V1_38
from crdkit.apiserver.proxy.endpoint_routing import find_endpoint
from crdkit.apiserver.resources.bootstrap.address import external_address
from crdkit.options.values import DEFAULT_OPTIONS
from crdkit.testing import Server
from tests.support.apiserver.objects import Objects
from tests.support.apiserver.registry import running


@pytest.mark.parametrize(
    ("options", "expected"),
    [
        ({}, "localhost:1"),
        ({"advertise_address": "2001:db8::1"}, "[2001:db8::1]:1"),
        ({"advertise_address": "::"}, "localhost:1"),
        ({"advertise_address": "192.0.2.1", "external_hostname": "a"}, "a:1"),
        ({"external_hostname": "a:2"}, "a:2"),
    ],
)
def test_external_address(options, expected):
    assert external_address("localhost:1", DEFAULT_OPTIONS | options) == expected


def test_the_advertised_address_is_the_endpoint():
    with Server(tls=False, advertise_address="192.0.2.1") as server:
        assert server.get("Endpoints", "kubernetes")["subsets"][0]["addresses"] == [{"ip": "192.0.2.1"}]
    with Server(tls=False, endpoint_reconciler_type="none") as server:
        assert server.list("Endpoints") == []


async def test_without_a_watch_cache_every_list_has_pages():
    async with running(V1_38, DEFAULT_OPTIONS | {"watch_cache": False}) as registry:
        response = await Objects(registry).request("list", "Namespace", "", query="resourceVersion=0&limit=1")
    assert len(response.body["items"]) == 1


@pytest.mark.parametrize(("kube", "expected"), [(V1_33, "192.0.2.1:1"), (V1_38, "[2001:db8::2]:2")])
async def test_a_service_is_routed_to_a_ready_endpoint(kube, expected):
    async with running(kube) as registry:
        objects = Objects(registry)
        service = await objects.create("Service", spec={"ports": [{"name": "p", "port": 443}]})
        for spec, port, message in (
            (service["spec"], 443, "endpoints"),
            (service["spec"], 80, "no service port 80"),
            ({"type": "ExternalName"}, 443, "unsupported service type"),
        ):
            with pytest.raises(LookupError, match=message):
                find_endpoint(registry.cache, service | {"spec": spec}, port, kube)
        await objects.create(
            "Endpoints", subsets=[{"addresses": [{"ip": "192.0.2.1"}], "ports": [{"name": "p", "port": 1}]}]
        )
        await objects.create(
            "EndpointSlice",
            metadata={"name": "a", "labels": {"kubernetes.io/service-name": "a"}},
            addressType="IPv6",
            endpoints=[{"addresses": ["2001:db8::1"], "conditions": {"ready": False}}, {"addresses": ["2001:db8::2"]}],
            ports=[{"name": "other", "port": 3}, {"name": "p", "port": 2}],
        )
        assert find_endpoint(registry.cache, service, 443, kube) == expected
