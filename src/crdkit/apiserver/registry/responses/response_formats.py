"""Rendering in the format that the Accept header requests: full objects, Tables or metadata only."""

from collections.abc import Awaitable, Callable, Sequence
from functools import partial
from itertools import batched
from typing import Final

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.offload import is_large, run_in_thread
from crdkit.apimachinery.meta.paths import ROOT
from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.status import StatusError, bad_request, failure, unknown
from crdkit.apimachinery.meta.time_slice import time_sliced
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.version import DEFAULT, KubeVersion
from crdkit.apimachinery.scheme.types import OBJECT_META, json_fields
from crdkit.apiserver.registry.chunked_body import Batch, EncodedBatch, ListBody
from crdkit.apiserver.registry.encoding.serialization import Encoded
from crdkit.apiserver.registry.request import Request
from crdkit.apiserver.registry.resource import Endpoint, Resource
from crdkit.apiserver.registry.responses import list_cache
from crdkit.apiserver.storage.types import Entry

_METADATA_ORDER: Final = tuple(json_fields(OBJECT_META, DEFAULT))
_META: Final = "meta.k8s.io"
INITIAL_EVENTS_END: Final = "k8s.io/initial-events-end"

type ObjectReader = Callable[[Entry, int], Awaitable[JsonObject]]
"""Decodes a stored object, and gives it a revision as its resourceVersion."""


@record(frozen=False)
class ListMeta:
    """The metadata of one page of a list. The last page has no continue token."""

    revision: int
    continue_token: str = ""
    remaining: int | None = None
    shard_selector: str = ""

    def fields(self) -> JsonObject:
        """Return the list's ``metadata`` field."""
        fields: JsonObject = {"resourceVersion": str(self.revision)}
        if self.continue_token:
            fields["continue"] = self.continue_token
        if self.remaining is not None:
            fields["remainingItemCount"] = self.remaining
        if self.shard_selector:
            fields["shardInfo"] = {"selector": self.shard_selector}
        return fields


def include_object_policy(request: Request, kube: KubeVersion) -> str:
    """Return the ``includeObject`` query parameter, which says how much of each object a Table's rows contain.

    Returns "" if it is unset or the client did not ask for a Table. Raises `StatusError` (400) if it is invalid.
    """
    if request.response_format.kind != "Table":
        return ""
    policy = request.query.first("includeObject") or ""
    if policy not in ("", "None", "Metadata", "Object"):
        error = errors.invalid(ROOT / "includeObject", policy, "must be 'Metadata', 'Object', 'None', or empty")
        raise bad_request(f"Unable to convert to Table as requested: {error.text(kube)}")
    return policy


def object_reader(endpoint: Endpoint, request: Request) -> ObjectReader:
    """Return a function that decodes as much of a stored object as the requested Table or metadata needs."""
    is_table = request.response_format.kind == "Table"
    needs_whole_object = is_table and (
        endpoint.table.reads_managed_fields or request.query.first("includeObject") == "Object"
    )
    if needs_whole_object or endpoint.has_own_kind:
        return endpoint.read
    return partial(endpoint.resource.read_summary, only_metadata=not is_table or endpoint.table.reads_only_metadata)


async def render_entry(endpoint: Endpoint, request: Request, entry: Entry) -> bytes:
    """Return a stored object as a JSON response body: in full, as a Table or as metadata, as the client asked."""
    if request.response_format.kind:
        return render_object(endpoint, request, await object_reader(endpoint, request)(entry, entry.revision))
    if endpoint.has_own_kind:
        return json.encode(await endpoint.read(entry))
    return await endpoint.resource.render_at(entry, entry.revision)


def render_unstored(endpoint: Endpoint, request: Request, served: Encoded, revision: int) -> bytes:
    """Return the response body for an object that is not in storage, such as the result of a dry run.

    The body is the JSON in ``served``, with ``revision`` as its resourceVersion (0 for none). It is converted to a
    Table or PartialObjectMetadata if the client asked for one.
    """
    body = endpoint.render_unstored(served, revision)
    return render_object(endpoint, request, json.decode(body)) if request.response_format.kind else body


def render_object(endpoint: Endpoint, request: Request, obj: JsonObject) -> bytes:
    """Render a decoded object as the requested Table or PartialObjectMetadata."""
    kind, version = request.response_format.kind, request.response_format.version
    if kind == "Table":
        return json.encode(
            object_table(endpoint, version, obj, include_object_policy(request, endpoint.resource.info.kube))
        )
    if kind == "PartialObjectMetadataList":
        raise _object_as_list_error(endpoint)
    return json.encode(partial_metadata(obj, version))


async def render_list(
    endpoint: Endpoint, request: Request, entries: Sequence[Entry], meta: ListMeta
) -> bytes | ListBody:
    """Render stored objects as a list in the requested format."""
    kind, version, resource = request.response_format.kind, request.response_format.version, endpoint.resource
    if not kind:
        return wrap_items(resource, meta, await list_cache.batches(resource, entries))
    if kind == "PartialObjectMetadata":
        raise _list_as_object_error(resource)
    envelope: JsonObject = {"kind": kind, "apiVersion": f"{_META}/{version}", "metadata": meta.fields()}
    if kind == "Table":
        policy = include_object_policy(request, resource.info.kube)
        envelope["metadata"].pop("shardInfo", None)
        envelope |= {"columnDefinitions": endpoint.table.definitions(), "rows": []}
        items = await _encode_items(endpoint, request, entries, partial(_encode_row, endpoint, version, policy))
    elif entries:
        envelope["items"] = []
        items = await _metadata_items(endpoint, request, entries)
    else:
        return json.encode({**envelope, "items": None})
    return ListBody(json.encode_without_floats(envelope).removesuffix(b"]}"), items, b"]}")


async def _metadata_items(endpoint: Endpoint, request: Request, entries: Sequence[Entry]) -> Sequence[Batch]:
    """Return stored objects as the items of a PartialObjectMetadataList."""

    def encode(obj: JsonObject) -> bytes:
        return json.encode_without_floats(partial_metadata(obj, request.response_format.version))

    if endpoint.resource.info.typed:  # The stored metadata has its fields in the right order.
        return await list_cache.batches(endpoint.resource, entries, encode({"metadata": {}}).removesuffix(b"}}"))
    return await _encode_items(endpoint, request, entries, encode)


async def _encode_items(
    endpoint: Endpoint, request: Request, entries: Sequence[Entry], encode: Callable[[JsonObject], bytes]
) -> Sequence[Batch]:
    """Call ``encode`` on each stored object, and return the results as the items of a list response."""
    await endpoint.resource.prefetch(entries)
    read = object_reader(endpoint, request)
    items = []
    async for entry in time_sliced(entries):
        obj = await read(entry, entry.revision)
        items.append(json.compact(await run_in_thread(encode, obj) if is_large(entry.value) else encode(obj)))
    return list(map(EncodedBatch, batched(items, list_cache.ITEMS_PER_CHUNK, strict=False)))


def wrap_items(resource: Resource, meta: ListMeta, items: Sequence[Batch]) -> ListBody:
    """Build a complete list response, such as a PodList, from its ``items``.

    The layout follows kube-apiserver, which writes an empty ``metadata.continue`` only for custom resources.
    """
    encode = json.encode_without_floats
    version, kind = encode(resource.info.api_version), encode(resource.info.list_kind)
    if resource.info.typed:
        opening = b'{"kind":%s,"apiVersion":%s,"metadata":%s,"items":[' % (kind, version, encode(meta.fields()))
        closing = b"]}"
    else:
        fields = encode({"continue": "", **meta.fields()}, sort=True)
        opening = b'{"apiVersion":%s,"items":[' % version
        closing = b'],"kind":%s,"metadata":%s}' % (kind, fields)
    return ListBody(opening, items, closing)


def _list_as_object_error(resource: Resource) -> StatusError:
    go_type = (
        f"{resource.info.go_package}.{resource.info.list_kind}"
        if resource.info.go_package
        else "unstructured.UnstructuredList"
    )
    return _not_acceptable(f"you requested PartialObjectMetadata, but the requested object is a list (*{go_type})")


def _object_as_list_error(endpoint: Endpoint) -> StatusError:
    """Return the error for a request that asks for a single object as a PartialObjectMetadataList.

    As in kube-apiserver, the status is 406 for built-in kinds and 500 for custom resources.
    """
    if go_type := endpoint.codec.go_type:
        return _not_acceptable(
            f"you requested PartialObjectMetadataList, but the requested object is not a list (*{go_type})"
        )
    return unknown("content is not a list")


def _not_acceptable(message: str) -> StatusError:
    return StatusError(failure(406, "NotAcceptable", message))


def partial_metadata(obj: JsonObject, version: str) -> JsonObject:
    """Return an object as PartialObjectMetadata, with fields in the order of Go's ObjectMeta."""
    metadata = obj["metadata"]
    ordered = {name: metadata[name] for name in _METADATA_ORDER if name in metadata}
    return {"kind": "PartialObjectMetadata", "apiVersion": f"{_META}/{version}", "metadata": ordered}


def object_table(endpoint: Endpoint, version: str, obj: JsonObject, policy: str) -> JsonObject:
    """Return a meta.k8s.io Table whose only row shows ``obj``.

    ``version`` is the Table's own API version, such as ``v1``. ``policy`` is the request's includeObject parameter.
    """
    resource_version = obj["metadata"].get("resourceVersion")
    return {
        "kind": "Table",
        "apiVersion": f"{_META}/{version}",
        "metadata": {"resourceVersion": resource_version} if resource_version else {},
        "columnDefinitions": endpoint.table.definitions(),
        "rows": [_row(endpoint, version, obj, policy)],
    }


def _encode_row(endpoint: Endpoint, version: str, policy: str, obj: JsonObject) -> bytes:
    row = _row(endpoint, version, obj, policy)
    may_have_floats = policy == "Object" or float in map(type, row["cells"])
    return json.encode(row) if may_have_floats else json.encode_without_floats(row)


def _row(endpoint: Endpoint, version: str, obj: JsonObject, policy: str) -> JsonObject:
    cells = endpoint.table.cells(obj)
    included: JsonObject | None
    if policy == "Object":
        included = obj
    elif policy == "None" and INITIAL_EVENTS_END not in (obj["metadata"].get("annotations") or {}):
        included = None
    else:
        included = partial_metadata(obj, version)
    if endpoint.table.conditions and (conditions := endpoint.table.conditions(obj)):
        return {"cells": cells, "conditions": conditions, "object": included}
    return {"cells": cells, "object": included}
