"""Assembles the REST resource of a built-in kind: its endpoints, its storage encoding and its version conversion."""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from functools import cached_property
from typing import Final, override

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.errors import ConversionFailed
from crdkit.apimachinery.meta.status import internal_error
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apimachinery.scheme.decode_errors import DecodeError
from crdkit.apimachinery.scheme.decoding import normalize
from crdkit.apimachinery.scheme.kinds import STREAMING_SUBRESOURCES, BuiltinKind, Subresource, all_kinds, known_kinds
from crdkit.apiserver.managedfields import type_converter
from crdkit.apiserver.managedfields.typed.schema import Type
from crdkit.apiserver.managedfields.versions import Versions
from crdkit.apiserver.registry.encoding.codec import Codec
from crdkit.apiserver.registry.encoding.patch_types import BUILTIN_PATCH_TYPES
from crdkit.apiserver.registry.encoding.serialization import Encoded
from crdkit.apiserver.registry.handlers.action import ActionEndpoint
from crdkit.apiserver.registry.handlers.virtual import VirtualEndpoint
from crdkit.apiserver.registry.info import ResourceInfo
from crdkit.apiserver.registry.resource import Endpoint, Resource
from crdkit.apiserver.resources.builtin.codec import BuiltinCodec, internal_package
from crdkit.apiserver.resources.builtin.strategies import strategy_class
from crdkit.apiserver.resources.builtin.strategy import BuiltinStrategy, StatusStrategy
from crdkit.apiserver.resources.builtin.streaming import reject_connection
from crdkit.apiserver.resources.builtin.unknown_fields import find_unknown_field
from crdkit.apiserver.storage.types import Entry
from crdkit.options.declarations import Options
from crdkit.options.values import DEFAULT_OPTIONS

_RICHER_IN_BETA: Final = ("PodCertificateRequest",)
"""The kinds whose beta version has fields that would be lost if they were stored in the stable one."""


class BuiltinResource(Resource):
    """The REST resource for one API version of a built-in kind, such as apps/v1 deployments.

    Creating it is cheap, because the kind's validation code and type definitions are loaded on first use.
    """

    patch_types = BUILTIN_PATCH_TYPES

    def __init__(self, kind: BuiltinKind, kube: KubeVersion, options: Options = DEFAULT_OPTIONS) -> None:
        self._versions = {row.api_version: row for row in known_kinds(kube) if row.kind == kind.kind}
        # Where kube-apiserver stores an optional version, we store the most stable one, which it can read too.
        stored = self._versions.get(kind.stored_as, kind)
        is_replaced = stored.optional and kind.kind not in _RICHER_IN_BETA
        self._stored_kind = next(iter(self._versions.values())) if is_replaced else stored
        super().__init__(
            ResourceInfo(
                kube=kube,
                group=kind.group,
                version=kind.version,
                plural=kind.plural,
                kind=kind.kind,
                list_kind=kind.list_kind,
                namespaced=kind.namespaced,
                prefix=kind.prefix,
                stored_api_version=self._stored_kind.api_version,
                verbs=kind.verbs,
                go_package=internal_package(kind.group),
                cluster_options=options,
            )
        )
        self.builtin_kind = kind

    @cached_property
    def strategy(self) -> BuiltinStrategy:
        """The object that implements this kind's defaults and validation. Its module is imported on first access."""
        return strategy_class(self.builtin_kind)(self.info, self.builtin_kind)

    @override
    async def decode(self, value: bytes) -> JsonObject:
        # An earlier release may have stored a beta version with the same fields.
        return self.strategy.from_storage(json.decode(value)) | {"apiVersion": self.info.api_version}

    @override
    async def encode(self, obj: JsonObject) -> Encoded:
        stored = self.strategy.to_storage(obj)
        # Strategies may add fields in any order and leave empty ones behind.
        content = normalize(self._stored_kind.type_name, stored | {"metadata": {}}, kube=self.info.kube)
        return self.serializations.encode(content | {"metadata": stored["metadata"]})

    @override
    def check_replaceable(self, entry: Entry) -> None:
        kube = self.info.kube
        if field := find_unknown_field(json.decode(entry.value), self._stored_kind.type_name, kube):
            raise internal_error(
                f"{entry.key} has the field {field}, which a write would lose because Kubernetes {kube} lacks it;"
                " start the server with the --kube-version that stored the object"
            )

    @cached_property
    def _other_versions(self) -> dict[str, BuiltinResource]:
        others = self._versions.keys() - {self.info.api_version}
        return {api_version: BuiltinResource(self._versions[api_version], self.info.kube) for api_version in others}

    @override
    def served_versions(self, subresource: str) -> Sequence[str]:
        return self._served_versions

    @cached_property
    def _served_versions(self) -> list[str]:
        return [kind.api_version for kind in all_kinds(self.info.kube) if kind.kind == self.info.kind]

    @override
    def codec_for_version(self, api_version: str) -> Codec | None:
        other = self._other_versions.get(api_version)
        return other.main.codec if other else None

    @override
    async def convert(self, obj: JsonObject, api_version: str) -> JsonObject:
        source, target = (self._other_versions.get(name, self).strategy for name in (obj["apiVersion"], api_version))
        stored = source.to_storage(obj) | {"apiVersion": self.info.stored_api_version}
        return target.from_storage(stored) | {"apiVersion": api_version}

    @override
    def create_endpoints(self) -> Iterator[Endpoint]:
        strategy, actions = self.strategy, self.strategy.actions()
        strategies = {"status": StatusStrategy(strategy), **strategy.subresource_strategies()}
        codec = self.create_codec("", ("status",) if strategy.ignores_status else ())
        if "" in actions:
            yield ActionEndpoint(self, codec, strategy, "", actions[""])
        elif handler := strategy.virtual_handler():
            yield VirtualEndpoint(self, codec, strategy, "", handler)
        else:
            yield Endpoint(self, codec, strategy)
        for subresource in self.builtin_kind.subresources:
            name = subresource.name
            if name in actions:
                yield ActionEndpoint(self, self._subresource_codec(subresource), strategy, name, actions[name])
            elif name in strategies:
                yield Endpoint(self, self.create_codec(name, strategies[name].reset_fields), strategies[name], name)
            elif name in STREAMING_SUBRESOURCES:
                yield VirtualEndpoint(self, codec, strategy, name, reject_connection)
            elif name == "scale":
                from crdkit.apiserver.resources.builtin.scale import BuiltinScaleEndpoint  # noqa: PLC0415 (start-up time)

                yield BuiltinScaleEndpoint(self, self._subresource_codec(subresource), strategy)

    def create_codec(self, subresource: str, reset_fields: Sequence[str]) -> Codec:
        """Create the `Codec` that decodes and defaults request bodies for ``subresource`` ("" for the main resource).

        ``reset_fields`` are the fields that such a request cannot change, such as ``spec`` for /status, so the
        client does not become their owner in managedFields.
        """
        return BuiltinCodec(
            self.builtin_kind,
            self.info.kube,
            subresource,
            (*reset_fields, *self.strategy.unowned_fields),
            self.strategy.set_defaults,
            _ManagedFieldsVersions(self, self._versions),
            self.strategy.keeps_empty_values,
        )

    def _subresource_codec(self, subresource: Subresource) -> Codec:
        """Create the `Codec` that decodes request bodies for a subresource with its own kind, such as Scale."""
        group, _, version = (subresource.api_version or self.info.api_version).rpartition("/")
        kind = replace(self.builtin_kind, group=group, version=version, kind=subresource.kind or self.info.kind)
        return BuiltinCodec(kind, self.info.kube, subresource.name)


class _ManagedFieldsVersions(Versions):
    """Gives server-side apply the schema of each API version of a built-in kind, and converts between them.

    This is needed because each managedFields entry lists its fields in the API version that its manager used.
    """

    def __init__(self, resource: Resource, kinds: Mapping[str, BuiltinKind]) -> None:
        self._resource, self._kinds = resource, kinds

    @override
    def merge_type(self, api_version: str) -> Type:
        return type_converter.from_builtin(self._kinds[api_version].openapi_name, self._resource.info.kube)

    @override
    async def convert(self, obj: JsonObject, api_version: str) -> JsonObject | None:
        if api_version not in self._kinds:
            return None
        try:  # The result of an apply has not been decoded yet.
            obj = normalize(self._kinds[obj["apiVersion"]].type_name, obj, kube=self._resource.info.kube)
        except DecodeError as error:
            raise ConversionFailed(str(error)) from error
        return await self._resource.convert(obj, api_version)
