"""Asks an extension API server which resources and OpenAPI documents it has for an API version."""

from collections.abc import Iterable
from typing import Final

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.gocompat.json_scanner import JsonError
from crdkit.apimachinery.meta.offload import run_by_size, run_in_thread
from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apimachinery.meta.values import value_at
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apimachinery.scheme.decode_errors import DecodeError
from crdkit.apimachinery.scheme.decoding import decode
from crdkit.apiserver.aggregation.client import ExtensionClient, ExtensionError, ExtensionResponse
from crdkit.apiserver.aggregation.remote_apis import Discovered, RemoteAPI
from crdkit.apiserver.auth.user import MASTERS, User

AGGREGATOR: Final = User("system:kube-aggregator", (MASTERS,))
_OPENAPI_USER: Final = User("system:aggregator")
_AGGREGATED_KIND: Final = "as=APIGroupDiscoveryList"
_ACCEPT_AGGREGATED: Final = f"application/json;g=apidiscovery.k8s.io;v=v2;{_AGGREGATED_KIND}"
_MAX_VALUES: Final = 1_000_000
"""The limit on the JSON values in a document, whose parser cannot be interrupted."""
_MAX_ITEMS: Final = 100_000
"""The limit on the items of arrays, other than strings. Decoding fills in fields, so even null takes much memory."""
_MAX_URL_LENGTH: Final = 2048
_NO_KIND: Final = {"group": "", "version": "", "kind": ""}


async def discover(client: ExtensionClient, api: RemoteAPI, kube: KubeVersion) -> Discovered:
    """Return what the server of an API serves. Raises `ExtensionError` if it does not list its resources."""
    return Discovered(await _resources(client, api, kube), await _openapi_urls(client, api))


async def _resources(client: ExtensionClient, api: RemoteAPI, kube: KubeVersion) -> list[JsonObject]:
    response = await client.request(api.target, "GET", "/apis", AGGREGATOR, accept=_ACCEPT_AGGREGATED)
    if response.status == 200 and _AGGREGATED_KIND in response.content_type:
        document = await decode_response(response, "apidiscovery.v2.APIGroupDiscoveryList", kube)
        return await run_in_thread(_resources_of_version, document, api)
    # Servers older than Kubernetes 1.30, and those that are not built on its libraries, have only this form.
    response = await client.request(api.target, "GET", f"/apis/{api.api_version}", User(AGGREGATOR.name))
    document = await decode_response(response, "meta.v1.APIResourceList", kube)
    return await run_in_thread(aggregated_resources, document["resources"] or ())


async def decode_response(response: ExtensionResponse, type_name: str, kube: KubeVersion) -> JsonObject:
    """Return the body of a successful response as an object of a built-in type. Raises `ExtensionError`.

    Checking the types keeps one server's malformed document from breaking discovery for every client.
    """
    try:
        decoded = await run_by_size(
            __name__, len(response.body), lambda: decode(type_name, _parse(response), kube=kube)
        )
    except (DecodeError, RecursionError) as error:
        raise ExtensionError(f"malformed response: {error}") from error
    document: JsonObject = decoded.value
    return document


def _parse(response: ExtensionResponse) -> Json:
    """Return the JSON of a successful response, unless it is too large to decode. Raises `ExtensionError`."""
    if response.status != 200:
        raise ExtensionError(f"the server responded with the status {response.status}")
    # One of these characters precedes every value in an array or an object.
    if sum(map(response.body.count, b",[{")) > _MAX_VALUES:
        raise ExtensionError(f"the response has more than {_MAX_VALUES} JSON values")
    try:
        document: Json = json.decode(response.body)
        items = _count_items(document)
    except (JsonError, RecursionError) as error:
        raise ExtensionError(f"malformed response: {error}") from error
    if items > _MAX_ITEMS:
        raise ExtensionError(f"the response has more than {_MAX_ITEMS} items")
    return document


def _count_items(value: Json) -> int:
    """Count the items other than strings in all arrays of a JSON value."""
    if isinstance(value, dict):
        return sum(map(_count_items, value.values()))
    if isinstance(value, list):
        return sum(1 + _count_items(item) for item in value if not isinstance(item, str))
    return 0


def _resources_of_version(document: JsonObject, api: RemoteAPI) -> list[JsonObject]:
    """Return the resources of one API version in an APIGroupDiscoveryList, each with a ``responseKind``."""
    groups = [group for group in document["items"] or () if group["metadata"].get("name") == api.group]
    versions = [version for group in groups for version in group.get("versions", ())]
    resources: list[JsonObject] = next(
        (version.get("resources", []) for version in versions if version["version"] == api.version), []
    )
    for resource in resources:
        for entry in (resource, *resource.get("subresources", ())):
            entry.setdefault("responseKind", _NO_KIND)  # Older versions of client-go crash without it.
    return resources


def aggregated_resources(entries: Iterable[JsonObject]) -> list[JsonObject]:
    """Convert the entries of an APIResourceList to the form of aggregated discovery, which nests subresources."""
    resources: dict[str, JsonObject] = {}
    for entry in sorted(entries, key=lambda entry: "/" in entry["name"]):
        name, _, subresource = entry["name"].partition("/")
        scope = "Namespaced" if entry["namespaced"] else "Cluster"
        kind = {field: entry.get(field, "") for field in _NO_KIND}
        # A metrics adapter has subresources, such as pods/requests, without their resource.
        empty = {"resource": name, "responseKind": _NO_KIND, "scope": scope, "singularResource": "", "verbs": None}
        resource = resources.setdefault(name, empty)
        if subresource:
            nested = {"subresource": subresource, "responseKind": kind, "verbs": entry["verbs"]}
            resource.setdefault("subresources", []).append(nested)
        else:
            resource |= {"responseKind": kind, "singularResource": entry["singularName"], "verbs": entry["verbs"]}
            resource |= {field: entry[field] for field in ("shortNames", "categories") if field in entry}
    return list(resources.values())


async def _openapi_urls(client: ExtensionClient, api: RemoteAPI) -> dict[str, str]:
    """Return the entries of the server's OpenAPI v3 index for an API's own group and version, if it has an index."""
    try:
        response = await client.request(api.target, "GET", "/openapi/v3", _OPENAPI_USER)
        index = await run_by_size(__name__, len(response.body), _parse, response)
    except ExtensionError:
        return {}  # As on a cluster, an API works without OpenAPI.
    urls = {}
    for key in (f"apis/{api.group}", f"apis/{api.api_version}"):
        url = value_at(index, "paths", key, "serverRelativeURL")
        if isinstance(url, str) and len(url) <= _MAX_URL_LENGTH and url.partition("?")[0] == f"/openapi/v3/{key}":
            urls[key] = url
    return urls
