"""Creates the `FieldManager`, which performs server-side apply and tracks managedFields, for a CRD or built-in kind."""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Iterable
from typing import TYPE_CHECKING, Final, NamedTuple

from crdkit.apimachinery.gocompat import fmt
from crdkit.apimachinery.meta.errors import ConversionFailed
from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.paths import parse_constant
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apimachinery.scheme.kinds import BuiltinKind, known_kinds
from crdkit.apiserver.managedfields import type_converter
from crdkit.apiserver.managedfields.fieldpath import sets
from crdkit.apiserver.managedfields.fieldpath.sets import FieldSet
from crdkit.apiserver.managedfields.manager import FieldManager
from crdkit.apiserver.managedfields.typed.schema import Type
from crdkit.apiserver.managedfields.versions import Versions

if TYPE_CHECKING:
    from crdkit.apiextensions.crd.model import CRDVersion

type Convert = Callable[[JsonObject, str], Awaitable[JsonObject]]
"""Converts an object to an apiVersion. Raises `ConversionFailed`."""

INVALID_VERSION: Final = "request to convert CR to an invalid group/version: {}"


async def set_api_version(obj: JsonObject, api_version: str) -> JsonObject:
    """Return a copy of a custom resource with only its apiVersion changed, as for a CRD without a webhook."""
    return {**obj, "apiVersion": api_version}


class CRDVersions:
    """Gives server-side apply the schemas of all versions of a CRD, and converts objects between those versions.

    ``hub`` is the version in the request's URL, and all conversions go through it. If it is v2, for example, an
    object is converted from v1 to v3 by way of v2.
    """

    def __init__(self, hub: CRDVersion, convert: Convert = set_api_version) -> None:
        self._crd = hub.crd
        self._hub = hub.api_version
        self._convert = convert
        self._versions = {version.api_version: version for version in hub.crd.versions}
        self._types: dict[str, Type] = {}

    def merge_type(self, api_version: str) -> Type:
        """Return the schema by which server-side apply merges objects of ``api_version``, building it on first use."""
        if api_version not in self._types:
            schema = self._versions[api_version].compiled.structural
            self._types[api_version] = type_converter.from_structural(schema, self._crd.kube)
        return self._types[api_version]

    async def convert(self, obj: JsonObject, api_version: str) -> JsonObject:
        """Convert a custom resource to ``api_version``.

        Raises `ConversionFailed` if the CRD has no such version or the conversion fails.
        """
        if api_version.rpartition("/")[0] != self._crd.group:
            raise ConversionFailed(
                f"{obj['apiVersion']}, Kind={obj['kind']} is unstructured "
                f"and is not suitable for converting to {fmt.quote(api_version)}"
            )
        if api_version not in self._versions:
            raise ConversionFailed(INVALID_VERSION.format(api_version))
        if self._hub not in (obj["apiVersion"], api_version):
            obj = await self._convert(obj, self._hub)
        return await self._convert(obj, api_version)


class SingleVersion(NamedTuple):
    """Gives server-side apply the schema of a built-in kind that has only one API version and needs no conversion."""

    type: Type

    def merge_type(self, api_version: str) -> Type:
        """Return the schema by which server-side apply merges objects of this kind, whatever ``api_version`` is."""
        return self.type

    async def convert(self, obj: JsonObject, api_version: str) -> None:
        """Return None to tell the caller that this kind has no other API version to convert to."""


def custom(version: CRDVersion, versions: CRDVersions, *, subresource: str = "") -> FieldManager:
    """Return the object that handles server-side apply and managedFields for a CRD version or its /status.

    ``versions`` provides the schemas of all the CRD's versions and converts between them. It is needed because each
    managedFields entry may have been written through a different version.
    """
    return FieldManager(
        api_version=version.api_version,
        kind=version.crd.names.kind,
        versions=versions,
        kube=version.crd.kube,
        subresource=subresource,
        reset=_custom_reset_fields(version, subresource),
    )


def _custom_reset_fields(version: CRDVersion, subresource: str) -> dict[str, FieldSet]:
    if not subresource:
        return {version.api_version: _field_set(["status"])} if version.has_status else {}
    crd = version.crd
    fields = _field_set(["spec", "metadata"] if crd.kube.has(Feature.STATUS_RESETS_METADATA) else ["spec"])
    if not crd.kube.has(Feature.STATUS_RESETS_ALL_VERSIONS):
        return {version.api_version: fields}
    return {other.api_version: fields for other in crd.versions if other.has_status and (other.served or other.storage)}


def builtin(
    kind: BuiltinKind,
    kube: KubeVersion,
    *,
    subresource: str = "",
    reset: Iterable[str] = (),
    empty: JsonObject | None = None,
    versions: Versions | None = None,
) -> FieldManager:
    """Return the `FieldManager` that handles server-side apply and managedFields for a built-in kind or subresource.

    ``reset`` lists the dotted paths of the fields that such writes cannot change, such as ``status``.

    ``empty`` is the JSON of an object of this kind with nothing set, such as ``{"spec": {}}``. A client that creates
    an object owns only the fields that differ from it.

    ``versions`` provides schemas and conversion if the kind has several API versions.
    """
    return FieldManager(
        api_version=kind.api_version,
        kind=kind.kind,
        versions=versions or SingleVersion(type_converter.from_builtin(kind.openapi_name, kube)),
        kube=kube,
        subresource=subresource,
        reset=dict.fromkeys((row.api_version for row in known_kinds(kube) if row.kind == kind.kind), _field_set(reset)),
        empty=empty,
    )


def _field_set(paths: Iterable[str]) -> FieldSet:
    return sets.from_paths(*([f"f:{name}" for name in parse_constant(path)] for path in paths))
