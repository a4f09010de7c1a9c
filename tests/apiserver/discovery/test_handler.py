"""Routing and content negotiation for discovery."""

import pytest

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.status import StatusError
from crdkit.apimachinery.meta.types import Json
from crdkit.apimachinery.meta.version import V1_36
from crdkit.apimachinery.scheme.kinds import all_kinds
from crdkit.apiserver.discovery.handler import DiscoveryHandler
from crdkit.apiserver.endpoints.messages import Headers, HttpRequest, HttpResponse, Query
from tests.support.apiserver.kites import FakeCRDLister, kite, version

V2 = "application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList"
V2_BETA = V2.replace("v=v2", "v=v2beta1")


def handler(lister: FakeCRDLister | None = None) -> DiscoveryHandler:
    return DiscoveryHandler(lister or FakeCRDLister(kite()), all_kinds(V1_36), V1_36, address="127.0.0.1:6443")


def http_request(path: str, accept: str = "", method: str = "GET", **more: str) -> HttpRequest:
    fields = [(b"accept", accept.encode())] if accept else []
    fields += [(name.replace("_", "-").encode(), value.encode()) for name, value in more.items()]
    return HttpRequest(method, path, Query.parse(""), Headers(fields))


async def send_request(path: str, accept: str = "", method: str = "GET", **more: str) -> HttpResponse:
    response = await handler().handle(http_request(path, accept, method, **more))
    assert response is not None
    return response


async def kind(path: str, accept: str = "", method: str = "GET") -> Json:
    return json.decode((await send_request(path, accept, method)).body)["kind"]


@pytest.mark.parametrize(
    ("path", "expected"),
    [
        ("/api", "APIVersions"),
        ("/api/v1", "APIResourceList"),
        ("/apis/", "APIGroupList"),
        ("/apis/apiextensions.k8s.io", "APIGroup"),
        ("/apis/apiextensions.k8s.io/v1", "APIResourceList"),
        ("/apis/example.com/", "APIGroup"),
        ("/apis/example.com/v1", "APIResourceList"),
    ],
)
async def test_document_kind_by_path(path: str, expected: str) -> None:
    assert await kind(path) == expected


@pytest.mark.parametrize(
    "path", ["/", "/api/v2", "/apis/nope.example.com", "/apis/example.com/v2", "/apis/example.com/v1/kites", "/apix"]
)
async def test_other_paths_are_not_handled(path: str) -> None:
    assert await handler().handle(http_request(path)) is None


@pytest.mark.parametrize("path", ["/apis", "/apis/example.com", "/apis/example.com/v1", "/apis/apiextensions.k8s.io"])
async def test_most_documents_allow_any_method(path: str) -> None:
    assert (await send_request(path, method="POST")).code == 200


@pytest.mark.parametrize("path", ["/api", "/api/v1", "/apis/apiextensions.k8s.io/v1"])
async def test_builtin_versions_allow_only_get(path: str) -> None:
    with pytest.raises(StatusError) as error:
        await send_request(path, method="HEAD")
    assert error.value.code == 405


@pytest.mark.parametrize(
    "accept", [V2, f"{V2_BETA},{V2},application/json", f"application/json,{V2}", f"{V2};q=0.1,application/json"]
)
async def test_aggregated_discovery_takes_precedence(accept: str) -> None:
    response = await send_request("/apis", accept)
    assert (json.decode(response.body)["kind"], response.content_type) == ("APIGroupDiscoveryList", V2)
    assert response.cache_control == "public"


async def test_aggregated_v2beta1_is_not_served() -> None:
    assert await kind("/apis", f"{V2_BETA},application/json") == "APIGroupList"
    with pytest.raises(StatusError, match="only the following media types are accepted"):
        await send_request("/apis", V2_BETA)


async def test_single_group_cannot_be_aggregated() -> None:
    with pytest.raises(StatusError, match="only the following media types are accepted"):
        await send_request("/apis/example.com", V2)


async def test_core_group_lists_its_media_types() -> None:
    with pytest.raises(
        StatusError, match="406: Not Acceptable\n\nAvailable representations: application/json, application/yaml"
    ):
        await send_request("/api", "text/html")


async def test_matching_etag_returns_304() -> None:
    response = await send_request("/apis", V2)
    tag = dict(response.headers)["ETag"]
    again = await send_request("/apis", V2, if_none_match=tag)
    assert (again.code, again.body) == (304, b"")


async def test_yaml_encoding() -> None:
    response = await send_request("/apis/example.com", "application/yaml")
    assert response.content_type == "application/yaml"
    assert response.body.decode() == (
        "apiVersion: v1\nkind: APIGroup\nname: example.com\npreferredVersion:\n  groupVersion: example.com/v1\n  version: v1\n"
        "versions:\n- groupVersion: example.com/v1\n  version: v1\n"
    )


async def test_protobuf_encoding() -> None:
    response = await send_request("/apis/example.com", "application/vnd.kubernetes.protobuf")
    one = b"\x0a\x0eexample.com/v1\x12\x02v1"
    group = b"\x0a\x0bexample.com" + b"\x12" + bytes((len(one),)) + one + b"\x1a" + bytes((len(one),)) + one
    meta = b"\x0a\x02v1\x12\x08APIGroup"
    head = b"k8s\x00" + b"\x0a" + bytes((len(meta),)) + meta
    assert response.body == head + b"\x12" + bytes((len(group),)) + group + b'\x1a\x00"\x00'


async def test_documents_reflect_crd_changes() -> None:
    lister = FakeCRDLister()
    served = handler(lister)
    assert await served.handle(http_request("/apis/example.com")) is None
    lister.put(kite(version(), version("v2")))
    response = await served.handle(http_request("/apis/example.com"))
    assert response is not None
    assert json.decode(response.body)["preferredVersion"]["version"] == "v2"
