"""Decodes and stores CRDs.

Unlike other built-in kinds, a decoded CRD keeps its empty lists and maps, because validation distinguishes them from
absent ones. They are dropped (*normalized*) for storage and for clients.
"""

from collections.abc import Sequence
from typing import Final, NamedTuple, override

from crdkit.apiextensions.crd import decoding, defaulting
from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.gocompat.lru import LRUCache
from crdkit.apimachinery.meta.offload import is_large, run_in_thread_if
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apimachinery.scheme.decoding import Decoded
from crdkit.apimachinery.scheme.kinds import CUSTOM_RESOURCE_DEFINITION
from crdkit.apiserver.registry.context import WriteContext
from crdkit.apiserver.registry.encoding import bodies
from crdkit.apiserver.registry.encoding.codec import Codec
from crdkit.apiserver.registry.encoding.serialization import Encoded, Serialization
from crdkit.apiserver.resources.builtin.codec import BuiltinCodec
from crdkit.apiserver.resources.builtin.resource import BuiltinResource
from crdkit.apiserver.storage.types import Entry

_CACHED_BYTES: Final = 2 * 1024 * 1024


def decode_crd(raw: JsonObject, kube: KubeVersion) -> JsonObject:
    """Decode and default a parsed CRD. Raises `DecodeError`."""
    crd: JsonObject = decoding.decode(raw, kube=kube).value
    defaulting.set_defaults(crd)
    return crd


class _Written(NamedTuple):
    """A recently written CRD, cached both as JSON (``data``) and in decoded form (``crd``).

    ``data[spec_range]`` is the JSON of the spec, which a status update can reuse.
    """

    data: bytes
    crd: JsonObject
    spec_range: slice


class CRDResource(BuiltinResource):
    """The customresourcedefinitions resource.

    CRDs are large, and every create is followed by several reads and status updates, so recent ones are kept decoded.
    """

    def __init__(self, kube: KubeVersion) -> None:
        super().__init__(CUSTOM_RESOURCE_DEFINITION, kube)
        self._recent: LRUCache[str, _Written] = LRUCache(_CACHED_BYTES)

    def decode_shared(self, entry: Entry) -> JsonObject:
        """Return the CRD in a storage entry. The result is shared and must not be modified."""
        recent = self._recent.get(entry.key)
        if recent is not None and recent.data == entry.value:
            return recent.crd
        return decode_crd(json.decode(entry.value), self.info.kube)

    def normalize(self, crd: JsonObject) -> JsonObject:
        """Return a CRD without its empty optional fields, which is the form that is stored and sent to clients."""
        recent = self._written_with_spec_of(crd)
        if recent is None:
            return decoding.normalize(crd, kube=self.info.kube)
        if crd is recent.crd:
            return {**crd, "metadata": dict(crd["metadata"])}
        return decoding.normalize({**crd, "spec": {}}, kube=self.info.kube) | {"spec": crd["spec"]}

    def _written_with_spec_of(self, crd: JsonObject) -> _Written | None:
        """Return the cached copy of this CRD if its ``spec`` is the very same dict as that of ``crd``, or else None.

        That is the case when the server itself updates the status. It can then skip normalizing and encoding the
        large spec.
        """
        recent = self._recent.get(self.info.key("", crd["metadata"].get("name", "")))
        return recent if recent is not None and recent.crd["spec"] is crd["spec"] else None

    @override
    def create_codec(self, subresource: str, reset_fields: Sequence[str]) -> Codec:
        return _CRDCodec(self, subresource, reset_fields)

    @override
    async def decode(self, value: bytes) -> JsonObject:
        return self.normalize(decode_crd(json.decode(value), self.info.kube))

    @override
    async def serialize(self, entry: Entry) -> Serialization:
        crd = await run_in_thread_if(is_large(entry.value), lambda: self.normalize(self.decode_shared(entry)))
        return self.serializations.add(entry, self.serializations.encode(crd))

    @override
    async def read(self, entry: Entry, revision: int | None = None) -> JsonObject:
        if self.serializations.get(entry) is None:
            await self.serialize(entry)  # Parsing the result is much faster than decoding or copying a CRD.
        return await super().read(entry, revision)

    @override
    async def encode(self, obj: JsonObject) -> Encoded:
        crd, recent = self.normalize(obj), self._written_with_spec_of(obj)
        spec = recent.data[recent.spec_range] if recent else json.encode(crd["spec"])
        metadata = self.serializations.encode({"metadata": crd["metadata"]})
        head = metadata.data.removesuffix(b"}") + b',"spec":'
        data = b"".join((head, spec, b',"status":', json.encode(crd["status"]), b"}"))
        crd["metadata"].pop("resourceVersion", None)
        defaulting.set_defaults(crd)
        written = _Written(data, crd, slice(len(head), len(head) + len(spec)))
        self._recent.put(self.info.key("", crd["metadata"]["name"]), written, len(data))
        return metadata._replace(data=data, source=None)

    @override
    def reads_back_unchanged(self, ctx: WriteContext, obj: JsonObject, encoded: Encoded) -> bool:
        return ctx.request.verb == "create"  # An update can clear fields that reading defaults again.

    @override
    def forget(self, key: str) -> None:
        super().forget(key)
        self._recent.discard(key)


class _CRDCodec(BuiltinCodec):
    def __init__(self, resource: CRDResource, subresource: str, reset_fields: Sequence[str]) -> None:
        super().__init__(
            resource.builtin_kind, resource.info.kube, subresource, reset_fields, resource.strategy.set_defaults
        )
        self._resource = resource

    @override
    def decode_fields(self, value: JsonObject, duplicates: Sequence[str], *, converted: bool) -> Decoded:
        return decoding.decode(value, kube=self.kube, duplicates=duplicates, converted=converted)

    @override
    def has_version(self, api_version: str) -> bool:
        return api_version.rpartition("/")[0] == self._resource.info.group

    @override
    def wrong_kind_message(self, kind: str, api_version: str) -> str:
        return bodies.not_registered(kind, api_version, "pkg/apiserver/apiserver.go:55")

    @override
    def to_external(self, obj: JsonObject) -> JsonObject:
        return self._resource.normalize(obj)

    @override
    def from_external(self, obj: JsonObject) -> JsonObject:
        self.decode_object(obj)
        return obj
