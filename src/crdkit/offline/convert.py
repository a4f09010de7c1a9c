"""Conversion of the custom resources in a set of manifests, using the CRDs among them."""

from __future__ import annotations

from collections.abc import Iterable

from crdkit.conversion.converter import ConversionFailed, Converter
from crdkit.conversion.factory import ConverterFactory
from crdkit.conversion.function import ConversionFunction, FunctionConverter
from crdkit.meta.types import JsonObject
from crdkit.meta.version import KubeVersion
from crdkit.offline.dry_run import conversion
from crdkit.offline.dry_run.crd import Definition, DefinitionRefused, is_definition
from crdkit.offline.manifests.documents import Document, Unreadable
from crdkit.offline.validate.validator import Input
from crdkit.webhooks.client import HttpCaller
from crdkit.webhooks.services import ServiceResolver


class Unusable(Exception):
    """A malformed document or an invalid CRD prevents the whole conversion."""


async def convert_all(
    inputs: Iterable[Input],
    version: str,
    *,
    kube: KubeVersion,
    function: ConversionFunction | None,
    services: ServiceResolver,
) -> list[JsonObject | str]:
    """Return each custom resource in ``version``, or an error message in its place. Raises `InvalidInput`."""
    definitions: dict[tuple[str, str], Definition] = {}
    objects: list[Document] = []
    for file, found in inputs:
        if isinstance(found, Unreadable):
            raise Unusable(f"{file}:{found.line}: {found}")
        if not is_definition(found.value):
            objects.append(found)
            continue
        try:
            definition = Definition.of(found.value, kube)
        except DefinitionRefused as error:
            raise Unusable(f"{file}:{found.line()}: {error}") from error
        definitions[definition.group, definition.kind] = definition
    caller = HttpCaller(services)
    try:
        factory = ConverterFactory(caller)
        return [await _convert_document(document, definitions, version, function, factory) for document in objects]
    finally:
        await caller.close()


async def _convert_document(
    document: Document,
    definitions: dict[tuple[str, str], Definition],
    version: str,
    function: ConversionFunction | None,
    factory: ConverterFactory,
) -> JsonObject | str:
    obj = document.value
    group, kind = str(obj.get("apiVersion") or "").rpartition("/")[0], str(obj.get("kind") or "")
    definition = definitions.get((group, kind))
    if definition is None:
        return f"{document.file}:{document.line()}: no definition of {kind}.{group} is among the files"
    stored = definition.stored
    converter: Converter = (
        factory.converter(stored.name, stored.conversion, stored.kube)
        if function is None
        else FunctionConverter(function, kube=stored.kube)
    )
    try:
        return await conversion.convert(stored, obj, version, converter)
    except (ConversionFailed, ValueError) as error:
        return f"{document.file}:{document.line()}: {error}"
