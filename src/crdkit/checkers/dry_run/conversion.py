"""Conversion of one custom resource between the versions of its CRD."""

from __future__ import annotations

from crdkit.apiextensions.crd.model import CRD, CRDVersion
from crdkit.apimachinery.meta.errors import ConversionFailed
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apiserver.conversion.converter import Converter
from crdkit.apiserver.registry.metadata import metadata_of


def version_of(crd: CRD, api_version: str) -> CRDVersion:
    """Look up a CRD version, served or not, by a name like ``v1`` or ``group/v1``. Raises `ValueError` if missing."""
    group, _, name = api_version.rpartition("/")
    found = crd.version(name) if group in ("", crd.group) else None
    if found is None:
        known = ", ".join(version.name for version in crd.versions)
        msg = f"{crd.name} has the versions {known}, not {api_version!r}"
        raise ValueError(msg)
    return found


async def convert(
    crd: CRD, obj: JsonObject, version: str, converter: Converter, losses: list[str] | None = None
) -> JsonObject:
    """Prune and default ``obj`` in place, convert it to ``version``, and return the pruned result.

    A message for each pruned field is appended to ``losses``.
    Raises `ConversionFailed`, or `ValueError` if the object does not belong to the CRD.
    """
    source, target = version_of(crd, str(obj.get("apiVersion") or "")), version_of(crd, version)
    if obj.get("kind") != crd.names.kind:
        msg = f"{crd.name} defines {crd.names.kind}, not {obj.get('kind')!r}"
        raise ValueError(msg)
    metadata_of(obj)
    _prune(source, obj, losses)
    source.compiled.apply_defaults(obj)
    if source is target:
        return obj
    converted = await converter.convert(obj, target.api_version)
    try:
        _prune(target, converted, losses)
    except ValueError as error:
        raise ConversionFailed(str(error)) from error
    return converted


def _prune(version: CRDVersion, obj: JsonObject, losses: list[str] | None) -> None:
    pruned = version.compiled.coerce(obj)
    if losses is not None:
        losses.extend(f"{path} is lost: it is not in {version.name}" for path in pruned)
