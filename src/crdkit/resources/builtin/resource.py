"""Serves a built-in kind, given its row in `crdkit.scheme.kinds` and its strategy."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import replace
from functools import cached_property

from typing_extensions import override

from crdkit.gocompat import json
from crdkit.meta.types import JsonObject
from crdkit.meta.version import KubeVersion
from crdkit.registry.encoding.codec import Codec
from crdkit.registry.encoding.patch_types import APPLY_PATCH, JSON_PATCH, MERGE_PATCH, STRATEGIC_PATCH
from crdkit.registry.encoding.serialization import Encoded
from crdkit.registry.handlers.action import ActionEndpoint
from crdkit.registry.info import ResourceInfo
from crdkit.registry.resource import Endpoint, Resource
from crdkit.resources.builtin.codec import BuiltinCodec, internal_package
from crdkit.resources.builtin.scale import BuiltinScaleEndpoint
from crdkit.resources.builtin.strategies import strategy_class
from crdkit.resources.builtin.strategy import BuiltinStrategy, StatusStrategy
from crdkit.scheme.decoding import normalize
from crdkit.scheme.kinds import BuiltinKind, Subresource, all_kinds


class BuiltinResource(Resource):
    """One version of a built-in kind. Creating it is cheap: the strategy and types are loaded on first use."""

    patch_types = (JSON_PATCH, MERGE_PATCH, STRATEGIC_PATCH, APPLY_PATCH)

    def __init__(self, kind: BuiltinKind, kube: KubeVersion) -> None:
        # Where kube-apiserver stores a version that it does not serve, we store the served one, which it can read too.
        self._stored_kind = next(
            (row for row in all_kinds(kube) if row.kind == kind.kind and row.api_version == kind.stored_as), kind
        )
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
            )
        )
        self.builtin_kind = kind

    @cached_property
    def strategy(self) -> BuiltinStrategy:
        """The strategy of the main resource."""
        return strategy_class(self.builtin_kind)(self.info, self.builtin_kind)

    @override
    async def decode(self, value: bytes) -> JsonObject:
        return self.strategy.from_storage(json.decode(value))

    @override
    async def encode(self, obj: JsonObject) -> Encoded:
        stored = self.strategy.to_storage(obj)
        # Strategies may add fields in any order and leave empty ones behind.
        content = normalize(self._stored_kind.type_name, stored | {"metadata": {}}, kube=self.info.kube)
        return self.serializations.encode(content | {"metadata": stored["metadata"]})

    @override
    def create_endpoints(self) -> Iterator[Endpoint]:
        strategy, actions = self.strategy, self.strategy.actions()
        strategies = {"status": StatusStrategy(strategy), **strategy.subresource_strategies()}
        codec = self.create_codec("", ("status",) if strategy.has_status else ())
        yield (
            ActionEndpoint(self, codec, strategy, "", actions[""]) if "" in actions else Endpoint(self, codec, strategy)
        )
        for subresource in self.builtin_kind.subresources:
            name = subresource.name
            if name in actions:
                yield ActionEndpoint(self, self._own_kind_codec(subresource), strategy, name, actions[name])
            elif name in strategies:
                yield Endpoint(self, self.create_codec(name, strategies[name].reset_fields), strategies[name], name)
            elif name == "scale":
                yield BuiltinScaleEndpoint(self, self._own_kind_codec(subresource), strategy)

    def create_codec(self, subresource: str, reset_fields: Sequence[str]) -> Codec:
        """Create the codec of an endpoint that accepts the resource's own kind."""
        return BuiltinCodec(self.builtin_kind, self.info.kube, subresource, reset_fields, self.strategy.set_defaults)

    def _own_kind_codec(self, subresource: Subresource) -> Codec:
        group, _, version = (subresource.api_version or self.info.api_version).rpartition("/")
        kind = replace(self.builtin_kind, group=group, version=version, kind=subresource.kind or self.info.kind)
        return BuiltinCodec(kind, self.info.kube, subresource.name)
