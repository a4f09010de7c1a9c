"""The OpenAPI endpoints."""

import gzip

import pytest

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.version import V1_36
from crdkit.apimachinery.scheme.kinds import all_kinds
from crdkit.apiserver.endpoints.messages import Headers, HttpRequest, HttpResponse, Query
from crdkit.apiserver.openapi.handler import OpenAPIHandler
from tests.support.apiserver.kites import FakeCRDLister, kite, version

KITES = "/openapi/v3/apis/example.com/v1"
GNOSTIC = "application/com.github.proto-openapi.spec.v2.v1.0+protobuf"


def make_handler(lister: FakeCRDLister | None = None) -> OpenAPIHandler:
    return OpenAPIHandler(lister or FakeCRDLister(kite()), all_kinds(V1_36), V1_36)


async def get(openapi: OpenAPIHandler, path: str, accept: str = "", query: str = "", **headers: str) -> HttpResponse:
    fields = [(b"accept", accept.encode())] if accept else []
    fields += [(name.replace("_", "-").encode(), value.encode()) for name, value in headers.items()]
    response = await openapi.handle(HttpRequest("GET", path, Query.parse(query), Headers(fields)))
    assert response is not None
    return response


async def url(openapi: OpenAPIHandler) -> str:
    index = json.decode((await get(openapi, "/openapi/v3")).body)
    location: str = index["paths"]["apis/example.com/v1"]["serverRelativeURL"]
    return location


async def test_index_links_to_immutable_documents() -> None:
    openapi = make_handler()
    path, _, query = (await url(openapi)).partition("?")
    response = await get(openapi, path, query=query)
    assert (response.code, response.cache_control) == (200, "public, immutable")
    assert "Expires" in dict(response.headers)
    assert json.decode(response.body)["info"] == {"title": "Kubernetes CRD Swagger", "version": "v0.1.0"}


async def test_stale_hash_redirects() -> None:
    openapi = make_handler()
    response = await get(openapi, KITES, query="hash=ABC")
    assert (response.code, response.body) == (301, b"")
    assert dict(response.headers)["Location"] == await url(openapi)


async def test_empty_hash_is_ignored() -> None:
    response = await get(make_handler(), KITES, query="hash=")
    assert (response.code, response.cache_control) == (200, "no-cache, private")


async def test_matching_etag_returns_304() -> None:
    openapi = make_handler()
    tag = dict((await get(openapi, KITES)).headers)["ETag"]
    assert (await get(openapi, KITES, if_none_match=tag)).code == 304
    assert (await get(openapi, KITES, if_none_match='"ABC"')).code == 200


@pytest.mark.parametrize("path", ["/openapi/v3/apis/example.com/v2", "/openapi/v3/apis/example.com", "/openapi/v3/"])
async def test_missing_document_returns_an_empty_404(path: str) -> None:
    response = await get(make_handler(), path)
    assert (response.code, response.body, response.content_type) == (404, b"", "")


@pytest.mark.parametrize("path", ["/openapi", "/openapi/v1", "/openapi/v", "/version"])
async def test_other_paths_are_not_handled(path: str) -> None:
    assert await make_handler().handle(HttpRequest("GET", path, Query.parse(""), Headers([]))) is None


@pytest.mark.slow
@pytest.mark.parametrize(
    ("accept", "expected"),
    [
        ("", "application/json"),
        ("*/*", "application/json"),
        ("application/com.github.proto-openapi.spec.v2@v1.0+protobuf", GNOSTIC),
        (f"{GNOSTIC}, application/json;q=0.5", GNOSTIC),
    ],
)
async def test_v2_is_served_as_json_or_protobuf(accept: str, expected: str) -> None:
    response = await get(make_handler(), "/openapi/v2", accept)
    assert (response.code, response.content_type) == (200, expected)


@pytest.mark.parametrize("path", ["/openapi/v2", KITES])
async def test_other_media_types_return_an_empty_406(path: str) -> None:
    response = await get(make_handler(), path, "text/html")
    assert (response.code, response.body, response.content_type) == (406, b"", "")


async def test_documents_are_compressed_on_request() -> None:
    openapi = make_handler()
    uncompressed = await get(openapi, "/openapi/v2", accept_encoding="br")
    compressed = await get(openapi, "/openapi/v2", accept_encoding="gzip, br")
    assert dict(compressed.headers)["Content-Encoding"] == "gzip"
    assert gzip.decompress(compressed.body) == uncompressed.body


async def test_documents_follow_crd_changes() -> None:
    lister = FakeCRDLister(kite())
    openapi = make_handler(lister)
    before = await url(openapi)
    lister.put(kite(version(schema={"type": "object", "description": "Kites fly."})))
    path, _, query = (await url(openapi)).partition("?")
    assert f"{path}?{query}" != before
    assert b"Kites fly." in (await get(openapi, path, query=query)).body
    assert b"Kites fly." in (await get(openapi, "/openapi/v2")).body
    lister.put()
    assert (await get(openapi, path)).code == 404


async def test_crd_status_does_not_affect_the_hash() -> None:
    lister = FakeCRDLister(kite())
    openapi = make_handler(lister)
    before = await url(openapi)
    lister.put(kite(conditions=("Established", "NamesAccepted", "Terminating")))
    assert await url(openapi) == before


@pytest.mark.parametrize("separator", ".@")
async def test_v3_is_served_as_protobuf(separator: str) -> None:
    media_type = "application/com.github.proto-openapi.spec.v3{}v1.0+protobuf"
    openapi = make_handler()
    response = await get(openapi, KITES, media_type.format(separator))
    assert (response.code, response.content_type) == (200, media_type.format("."))
    assert response.body.startswith(b"\n\x053.0.0")
    assert json.decode((await get(openapi, KITES)).body)["openapi"] == "3.0.0"
