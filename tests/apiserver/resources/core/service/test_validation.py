"""Validation of Services."""

import pytest

from tests.support.apiserver.registry import Api, Json
from tests.support.apiserver.services import create, patch


@pytest.mark.parametrize(
    ("change", "cause"),
    [
        ({"clusterIP": "10.0.0.8"}, 'spec.clusterIPs[0]: Invalid value: ["10.0.0.8"]: may not change once set'),
        ({"healthCheckNodePort": 30001}, "spec.healthCheckNodePort: Forbidden: field is immutable"),
        ({"loadBalancerClass": "a"}, 'spec.loadBalancerClass: Invalid value: "a": may not change once set'),
        ({"ports": None}, "spec.ports: Required value"),
        ({"externalIPs": ["::"]}, 'spec.externalIPs[0]: Invalid value: "::": may not be unspecified (::)'),
        (
            {"type": "ClusterIP", "ports": [{"port": 80, "nodePort": 30001}]},
            "spec.ports[0].nodePort: Forbidden: may not be used when `type` is 'ClusterIP'",
        ),
    ],
)
async def test_invalid_update(api: Api, change: Json, cause: str) -> None:
    await create(api, "a", type="LoadBalancer", externalTrafficPolicy="Local")
    assert (await patch(api, "a", **change)).causes == [cause]


async def test_node_ports_follow_port_names(api: Api) -> None:
    ports = [{"name": "a", "port": 80}, {"name": "b", "port": 81}]
    created = (await create(api, "a", type="NodePort", ports=ports)).body["spec"]["ports"]
    assert (await patch(api, "a", ports=ports[::-1])).body["spec"]["ports"] == created[::-1]
