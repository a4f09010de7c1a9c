"""Field managers for the kinds there are: those of definitions, and those that are built in."""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Mapping
from typing import Final, TypeAlias

from crdkit.crd.model import CRD, CRDVersion
from crdkit.gocompat import fmt
from crdkit.managedfields import type_converter
from crdkit.managedfields.fieldpath import sets
from crdkit.managedfields.fieldpath.sets import FieldSet
from crdkit.managedfields.manager import FieldManager
from crdkit.managedfields.typed.schema import Type
from crdkit.managedfields.versions import ConversionFailed, UnknownVersion
from crdkit.meta.features import Feature
from crdkit.meta.types import JsonObject
from crdkit.meta.version import KubeVersion
from crdkit.scheme.kinds import BuiltinKind

Convert: TypeAlias = Callable[[JsonObject, str], Awaitable[JsonObject]]
"""Converts an object to an apiVersion. Raises `ConversionFailed`."""

_STATUS: Final = sets.of(("f:status",))
_SPEC: Final = sets.of(("f:spec",))
_SPEC_AND_METADATA: Final = sets.of(("f:spec",), ("f:metadata",))


async def relabel(obj: JsonObject, api_version: str) -> JsonObject:
    """The conversion of definitions that have none of their own: only the version that an object names changes."""
    return {**obj, "apiVersion": api_version}


class CustomVersions:
    """The versions of a definition, served or not. Between two of them an object is converted by way of a third, ``hub``."""

    def __init__(self, definition: CRD, convert: Convert, hub: str) -> None:
        self._definition = definition
        self._convert = convert
        self._hub = hub
        self._types: dict[str, Type] = {}

    def type_in(self, api_version: str) -> Type:
        found = self._types.get(api_version)
        if found is None:
            schema = self._version(api_version).compiled.structural
            found = self._types[api_version] = type_converter.from_structural(schema, self._definition.kube)
        return found

    async def convert(self, obj: JsonObject, api_version: str) -> JsonObject:
        if api_version.rpartition("/")[0] != self._definition.group:
            raise ConversionFailed(_OTHER_GROUP.format(obj["apiVersion"], obj["kind"], fmt.quote(api_version)))
        self._version(api_version)
        if self._hub not in (obj["apiVersion"], api_version):
            obj = await self._convert(obj, self._hub)
        return await self._convert(obj, api_version)

    def _version(self, api_version: str) -> CRDVersion:
        group, _, name = api_version.rpartition("/")
        version = self._definition.version(name) if group == self._definition.group else None
        if version is None:
            raise ConversionFailed(INVALID_VERSION.format(api_version))
        return version


_OTHER_GROUP: Final = "{}, Kind={} is unstructured and is not suitable for converting to {}"
INVALID_VERSION: Final = "request to convert CR to an invalid group/version: {}"


class BuiltinVersions:
    """A built-in kind has one version."""

    def __init__(self, api_version: str, name: str, kube: KubeVersion) -> None:
        self._api_version = api_version
        self._name = name
        self._kube = kube

    def type_in(self, api_version: str) -> Type:
        if api_version != self._api_version:
            raise UnknownVersion(api_version)
        return type_converter.from_builtin(self._name, self._kube)

    async def convert(self, obj: JsonObject, api_version: str) -> JsonObject:
        del obj
        raise UnknownVersion(api_version)


def custom(version: CRDVersion, convert: Convert = relabel, *, subresource: str = "") -> FieldManager:
    """The manager of a definition's version: of its objects (``""``), or of their ``status``. For their scale see `scaling`."""
    definition = version.crd
    return FieldManager(
        api_version=version.api_version,
        kind=definition.names.kind,
        versions=CustomVersions(definition, convert, version.api_version),
        kube=definition.kube,
        subresource=subresource,
        reset=_reset_through_status(version) if subresource else _reset_in_main(version),
    )


def _reset_in_main(version: CRDVersion) -> Mapping[str, FieldSet]:
    return {version.api_version: _STATUS} if version.has_status else {}


def _reset_through_status(version: CRDVersion) -> Mapping[str, FieldSet]:
    """Owners in words of versions that are neither served nor stored lose what requests only seem to change."""
    definition = version.crd
    fields = _SPEC_AND_METADATA if definition.kube.has(Feature.STATUS_RESETS_METADATA) else _SPEC
    if not definition.kube.has(Feature.STATUS_RESETS_ALL_VERSIONS):
        return {version.api_version: fields}
    others = (other for other in definition.versions if other.served or other.storage)
    return {other.api_version: fields for other in others if other.has_status}


def builtin(
    kind: BuiltinKind, kube: KubeVersion, *, subresource: str = "", empty: JsonObject | None = None
) -> FieldManager:
    """The manager of a built-in kind, or of a subresource. ``empty`` is what Go writes of an object in which nothing is set."""
    has_status = any(part.name == "status" for part in kind.subresources)
    fields = _beside_builtin_status(kind, kube) if subresource == "status" else _STATUS if has_status else sets.EMPTY

    return FieldManager(
        api_version=kind.api_version,
        kind=kind.kind,
        versions=BuiltinVersions(kind.api_version, kind.openapi_name, kube),
        kube=kube,
        subresource=subresource,
        reset={kind.api_version: fields},
        empty=empty,
    )


def _beside_builtin_status(kind: BuiltinKind, kube: KubeVersion) -> FieldSet:
    """What cannot be set through the status of a built-in kind: mostly all else, but some real strategies leave metadata out."""
    if kind.kind == "CustomResourceDefinition" and kube.has(Feature.CRD_STATUS_TRACKS_METADATA):
        return _SPEC
    return _SPEC if kind.kind == "Namespace" else _SPEC_AND_METADATA


def scale_versions(kube: KubeVersion) -> BuiltinVersions:
    return BuiltinVersions("autoscaling/v1", "io.k8s.api.autoscaling.v1.Scale", kube)
