"""Serves one version of a CRD: its endpoints, and conversion from and to the storage version."""

from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from typing import override

from crdkit.apiextensions.crd.model import CRDVersion
from crdkit.apimachinery.gocompat import fmt, json
from crdkit.apimachinery.meta.errors import ConversionFailed
from crdkit.apimachinery.meta.paths import FieldPath
from crdkit.apimachinery.meta.status import StatusError, unknown
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.scheme.kinds import CUSTOM_RESOURCE_DEFINITION
from crdkit.apiserver.conversion.converter import Converter, NoneConverter, convert_and_prune
from crdkit.apiserver.managedfields.kinds import CRDVersions
from crdkit.apiserver.registry.cache_health import CacheHealth
from crdkit.apiserver.registry.context import WriteContext
from crdkit.apiserver.registry.encoding.serialization import Encoded, Serialization
from crdkit.apiserver.registry.info import ResourceInfo
from crdkit.apiserver.registry.resource import Endpoint, Resource, ResourceChanged
from crdkit.apiserver.registry.unreadable import UnreadableObject, max_reported
from crdkit.apiserver.resources.custom.codec import CustomCodec
from crdkit.apiserver.resources.custom.conversion_calls import ConversionCalls
from crdkit.apiserver.resources.custom.scale import CustomScaleEndpoint
from crdkit.apiserver.resources.custom.strategy import CustomStatusStrategy, CustomStrategy, FindCRD
from crdkit.apiserver.storage.types import Entry, Precondition, Revision
from crdkit.apiserver.trace.decisions import note_dropped_in_storage


class CustomResource(Resource):
    """The REST resource that serves the custom resources of one CRD version.

    A new instance replaces it when the CRD's spec or accepted names change. ``served_since`` is the storage revision
    at which that last happened, or at which the server started.
    """

    def __init__(
        self, version: CRDVersion, find_crd: FindCRD, converter: Converter | None = None, served_since: int = 0
    ) -> None:
        crd = version.crd
        super().__init__(
            ResourceInfo(
                kube=crd.kube,
                group=crd.group,
                version=version.name,
                plural=crd.names.plural,
                kind=crd.names.kind,
                list_kind=crd.names.list_kind,
                namespaced=crd.namespaced,
                prefix=f"/registry/{crd.group}/{crd.spec_names.plural}/",
                stored_api_version=crd.storage_version.api_version,
            )
        )
        self.crd = crd
        self.served = version
        self._find_crd = find_crd
        self._converter = converter or NoneConverter()
        self.uses_webhook = not isinstance(self._converter, NoneConverter)
        self._calls = ConversionCalls(self._serialize_converted, self.serializations)
        self.cache_health = CacheHealth(self, served_since)
        self._readable_heads = self._heads_without_conversion()

    def reset_watch_cache(self, revision: Revision) -> None:
        """Forget the results and failures of conversions, as if the server had started at ``revision``."""
        if self.cache_health:
            self.cache_health.close()
        self.cache_health = CacheHealth(self, revision)
        if self.uses_webhook:
            self._calls = ConversionCalls(self._serialize_converted, self.serializations)
            for key in self.cached_keys():
                self.forget(key)

    def _heads_without_conversion(self) -> tuple[bytes, ...]:
        """Return how the stored JSON begins for those objects that can always be read in this version."""
        if self.uses_webhook:
            return (self.serializations.served_head,)
        return tuple(b'{"apiVersion":' + json.encode(version.api_version) for version in self.crd.versions)

    @override
    def create_endpoints(self) -> Iterator[Endpoint]:
        version, convert = self.served, self._convert_for_managed_fields
        strategy = CustomStrategy(self.info, version, self._find_crd)
        versions = CRDVersions(version, convert)
        yield Endpoint(self, CustomCodec(version, versions), strategy)
        if version.has_status:
            status_strategy = CustomStatusStrategy(self.info, version, self._find_crd)
            yield Endpoint(self, CustomCodec(version, versions, "status"), status_strategy, "status")
        if version.scale is not None:
            yield CustomScaleEndpoint(self, strategy, self.crd, version.scale)

    @override
    def served_versions(self, subresource: str) -> Sequence[str]:
        return [
            version.api_version
            for version in self.crd.served_versions
            if not subresource or (version.has_status if subresource == "status" else version.scale is not None)
        ]

    @override
    def default_growth(self) -> int:
        return max(self.served.compiled.default_growth, self.crd.storage_version.compiled.default_growth)

    @override
    def preconditions(self) -> list[Precondition]:
        current = self._find_crd(self.crd.name)
        if self.retired or current is None:
            raise ResourceChanged
        return [Precondition(CUSTOM_RESOURCE_DEFINITION.prefix + current.name, Revision(current.revision))]

    @override
    async def decode(self, value: bytes) -> JsonObject:
        converted, _ = await self._convert_and_prune(self._decode_stored(value), self.served)
        return converted

    @override
    async def encode(self, obj: JsonObject) -> Encoded:
        if not self.served.storage:
            copy: JsonObject = json.decode(json.encode(obj))
            copy["metadata"].pop("resourceVersion", None)
            obj, pruned = await self._convert_and_prune(copy, self.crd.storage_version)
            note_dropped_in_storage(pruned)
        return self.serializations.encode(obj)

    @override
    def reads_back_unchanged(self, ctx: WriteContext, obj: JsonObject, encoded: Encoded) -> bool:
        schema = self.served.compiled
        status = (self.served.schema.get("properties") or {}).get("status") or {}
        if "status" not in obj and status.get("default") is not None:
            return False
        # Apply and defaults can store nulls that reading drops.
        if (ctx.applied is not None or schema.has_null_values) and b":null" in encoded.data:
            return False
        # Apply also stores unknown fields. ``obj`` is already encoded, so pruning is harmless.
        return ctx.applied is None or not schema.prune(obj)

    @override
    async def convert(self, obj: JsonObject, api_version: str) -> JsonObject:
        group, _, name = (obj.get("apiVersion") or "").rpartition("/")
        if group != self.crd.group:
            raise ConversionFailed(
                f"{group}/{name}, Kind={obj['kind']} is unstructured "
                f"and is not suitable for converting to {fmt.quote(api_version)}"
            )
        if self.crd.version(name) is None:
            raise ConversionFailed(f"request to convert CR from an invalid group/version: {obj['apiVersion']}")
        return await self._converter.convert(obj, api_version)

    @override
    def may_be_unreadable(self, entry: Entry) -> bool:
        return not entry.value.startswith(self._readable_heads)

    async def convert_for_cache(self, entry: Entry) -> None:
        """Convert an object that has just been written, if reading it in this version needs the webhook."""
        if self.may_be_unreadable(entry):
            with suppress(UnreadableObject):  # The next read calls the webhook again, and reports the error.
                await self._calls.convert(entry)

    @override
    async def prefetch(self, entries: Sequence[Entry]) -> Mapping[str, Serialization]:
        if not self.uses_webhook:
            return {}
        pending = [entry for entry in entries if self.may_be_unreadable(entry) and not self.serializations.get(entry)]
        converted, errors = await self._calls.convert_all(pending)
        if errors:
            raise errors[0]
        return converted

    @override
    async def find_unreadable(self, entries: Sequence[Entry], *, refresh: bool) -> Sequence[UnreadableObject]:
        pending = [entry for entry in entries if self.may_be_unreadable(entry)]
        _, errors = await self._calls.convert_all(pending, refresh=refresh, max_failures=max_reported(self.info.kube))
        return errors

    @override
    async def serialize(self, entry: Entry) -> Serialization:
        return await (self._calls.convert(entry) if self.may_be_unreadable(entry) else super().serialize(entry))

    def _decode_stored(self, value: bytes) -> JsonObject:
        """Parse a stored custom resource, then prune and default it by the schema of its own apiVersion."""
        obj: JsonObject = json.decode(value)
        group, _, name = obj["apiVersion"].rpartition("/")
        version = self.crd.version(name) if group == self.crd.group else None
        if version is None:
            raise unknown(f"request to convert CR from an invalid group/version: {obj['apiVersion']}")
        obj["kind"] = self.info.kind
        version.compiled.prune_and_default(obj, drop_invalid=True)
        obj["metadata"].setdefault("generation", 1)
        return obj

    async def _convert_and_prune(self, obj: JsonObject, version: CRDVersion) -> tuple[JsonObject, list[FieldPath]]:
        """Convert a custom resource to ``version``, and prune it by that version's schema.

        Returns the result and the pruned fields. The input may be modified. Raises `StatusError` on failure.
        """
        try:
            return await convert_and_prune(self._converter, obj, version)
        except (ConversionFailed, ValueError) as error:
            raise unknown(str(error)) from error

    async def _convert_for_managed_fields(self, obj: JsonObject, api_version: str) -> JsonObject:
        if obj.keys() == {"apiVersion", "kind"}:  # Apply has pruned everything else; webhooks never get such an object.
            return obj | {"apiVersion": api_version}
        return await self._converter.convert(obj, api_version)

    async def _serialize_converted(self, entry: Entry) -> Encoded:
        async def convert() -> Encoded:
            return self.serializations.encode(await self.decode(entry.value))

        try:
            converted = await self._run(convert(), entry.value)
        except StatusError as error:
            raise UnreadableObject(entry, str(error), self.info.kube) from error
        # The webhook's response may differ from an earlier one.
        self.labels.forget(entry.key)
        self.fields.forget(entry.key)
        return converted
