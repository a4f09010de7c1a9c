"""Parsing clientConfig objects and service mappings."""

import base64

import pytest

from crdkit.apimachinery.meta.version import V1_37, KubeVersion
from crdkit.apiserver.webhooks.client_config import ClientConfig, Service
from crdkit.apiserver.webhooks.services import ServiceResolver
from crdkit.options.syntax import parse_services


@pytest.mark.parametrize(
    ("config", "url"),
    [
        ({"url": "https://a.example"}, "https://a.example/?timeout=30s"),
        ({"url": "https://a.example:8443/x/"}, "https://a.example:8443/x?timeout=30s"),
        ({"url": "https://a.example//x/./y"}, "https://a.example/x/y?timeout=30s"),
        ({"url": 'https://[::1]/a b%20c/{"d":1}'}, "https://[::1]/a%20b%20c/%7B%22d%22:1%7D?timeout=30s"),
        ({"service": {"namespace": "ns", "name": "hooks"}}, "https://hooks.ns.svc:443/?timeout=30s"),
        (
            {"service": {"namespace": "ns", "name": "hooks", "port": 8443, "path": "/c"}},
            "https://hooks.ns.svc:8443/c?timeout=30s",
        ),
    ],
)
def test_request_url(config, url):
    assert ClientConfig.parse(config, KubeVersion(1, 37, 2)).url(30) == url


def test_blank_ca_bundle_is_empty():
    config = {"url": "https://a", "caBundle": base64.b64encode(b" \n").decode()}
    assert ClientConfig.parse(config, V1_37).ca_bundle == b""


def test_services_are_found_by_name_and_namespace():
    services = ServiceResolver(parse_services(["hooks.prod=127.0.0.1:9443", "hooks.test=[::1]:9444"]))
    assert services.find(Service("prod", "hooks")) == "127.0.0.1:9443"
    assert services.find(Service("test", "hooks", 8443)) == "[::1]:9444"
    assert services.find(Service("default", "hooks")) is None


@pytest.mark.parametrize(
    "mapping",
    ["", "hooks", "hooks=a:1", "hooks.prod", "hooks.prod=a", "hooks.prod=a:x", "hooks.prod=a:70000", ".prod=a:1"],
)
def test_malformed_service_mapping(mapping):
    with pytest.raises(ValueError, match=r"is not of the form name\.namespace=host:port"):
        ServiceResolver(parse_services([mapping]))


@pytest.mark.parametrize(("before", "since"), [("1.35.10", "1.35.11"), ("1.36.6", "1.36.7"), ("1.37.2", "1.37.3")])
def test_escapes_in_the_path_of_a_url(before: str, since: str) -> None:
    config = {"url": "https://example.com/a%20b"}
    paths = [ClientConfig.parse(config, KubeVersion.parse(release)).path for release in (before, since)]
    assert paths == ["/a%20b", "/a%2520b"]
