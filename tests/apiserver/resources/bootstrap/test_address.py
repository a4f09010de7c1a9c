"""The endpoints of the Service default/kubernetes."""

from crdkit.apiserver.resources.bootstrap.address import publish_address
from crdkit.testing import Server
from tests.support.apiserver.registry import Api


def test_endpoints_hold_the_address_of_the_server(apiserver: Server) -> None:
    port = int(apiserver.url.rpartition(":")[2])
    ports = [{"name": "https", "port": port, "protocol": "TCP"}]
    assert apiserver.get("Endpoints", "kubernetes")["subsets"] == [{"addresses": [{"ip": "127.0.0.1"}], "ports": ports}]
    endpoint_slice = apiserver.get("EndpointSlice", "kubernetes")
    assert (endpoint_slice["endpoints"][0]["addresses"], endpoint_slice["ports"]) == (["127.0.0.1"], ports)
    assert apiserver.get("Service", "kubernetes")["spec"]["ports"][0]["targetPort"] == port


async def test_restart_on_another_address_updates_them(api: Api) -> None:
    await publish_address(api.registry.cache, api.registry.builtin(), "127.0.0.1", 1000)
    await publish_address(api.registry.cache, api.registry.builtin(), "::1", 2000)
    slices = ("discovery.k8s.io", "v1", "endpointslices")
    stored = (await api.request("get", "kubernetes", of=slices, namespace="default")).body
    assert (stored["addressType"], stored["ports"][0]["port"]) == ("IPv6", 2000)
