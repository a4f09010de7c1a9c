"""``crdkit versions convert``: converts custom resources in files to another version, with CRDs from the input."""

from __future__ import annotations

from collections.abc import Iterable
from typing import NamedTuple

from crdkit.apimachinery.meta.errors import ConversionFailed
from crdkit.apimachinery.meta.status import StatusError
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import deep_copy
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apiserver.conversion.converter import Converter
from crdkit.apiserver.conversion.factory import ConverterFactory
from crdkit.apiserver.conversion.function import ConversionFunction, FunctionConverter
from crdkit.apiserver.webhooks.client import HttpCaller
from crdkit.apiserver.webhooks.services import ServiceResolver
from crdkit.checkers.dry_run import conversion
from crdkit.checkers.dry_run.crd import CRD, InvalidCRD, is_crd
from crdkit.checkers.manifests.documents import Document, Input, NoInput, parsed
from crdkit.checkers.manifests.identity import group_kind


class ConversionResult(NamedTuple):
    """The outcome of converting one custom resource to another version.

    ``object`` is None if the conversion failed. ``problems`` has a message for each error and each lost field.
    """

    object: JsonObject | None
    problems: list[str]


async def convert_all(
    inputs: Iterable[Input],
    version: str,
    *,
    kube: KubeVersion,
    function: ConversionFunction | None,
    services: ServiceResolver,
) -> list[ConversionResult]:
    """Convert each custom resource in the input to ``version``, and validate it against that version's schema.

    ``function``, if given, stands in for the conversion webhook. Otherwise the webhook is called, and ``services``
    resolves its Service to an address. Raises `NoInput` for a malformed document or an invalid CRD.
    """
    crds, objects = split_inputs(inputs, kube)
    caller = HttpCaller(services)
    try:
        factory = ConverterFactory(caller)
        return [await _convert_document(document, crds, version, function, factory) for document in objects]
    finally:
        await caller.close()


def split_inputs(inputs: Iterable[Input], kube: KubeVersion) -> tuple[dict[tuple[str, str], CRD], list[Document]]:
    """Separate parsed manifests into CRDs, keyed by ``(group, kind)``, and all other documents.

    Raises `NoInput` for a malformed document or an invalid CRD.
    """
    crds: dict[tuple[str, str], CRD] = {}
    objects: list[Document] = []
    for document in parsed(inputs):
        if not is_crd(document.value):
            objects.append(document)
            continue
        try:
            crd = CRD.from_manifest(document.value, kube)
        except InvalidCRD as error:
            raise NoInput(f"{document.file}:{document.line()}: {error}") from error
        crds[crd.group, crd.kind] = crd
    return crds, objects


def converter_for(crd: CRD, function: ConversionFunction | None, factory: ConverterFactory) -> Converter:
    """Return a version converter that calls the user's ``function``, or else follows the CRD's ``spec.conversion``."""
    if function is not None:
        return FunctionConverter(function, kube=crd.kube_version)
    return factory.converter(crd.name, crd.stored.conversion, crd.kube_version)


async def _convert_document(
    document: Document,
    crds: dict[tuple[str, str], CRD],
    version: str,
    function: ConversionFunction | None,
    factory: ConverterFactory,
) -> ConversionResult:
    obj, location = document.value, f"{document.file}:{document.line()}"
    group, kind = group_kind(obj)
    crd = crds.get((group, kind))
    if crd is None:
        return ConversionResult(None, [f"{location}: no CRD for {kind}.{group} in the input"])
    problems: list[str] = []
    try:
        converted = await conversion.convert(crd.stored, obj, version, converter_for(crd, function, factory), problems)
        problems += _validate(crd, deep_copy(converted))
    except (ConversionFailed, StatusError, ValueError) as error:
        return ConversionResult(None, [f"{location}: {error}"])
    return ConversionResult(converted, [f"{location}: {problem}" for problem in problems])


def _validate(crd: CRD, obj: JsonObject) -> list[str]:
    """Validate a converted object against its new version and return the error messages. This modifies ``obj``."""
    version = conversion.version_of(crd.stored, obj["apiVersion"])
    version.compiled.apply_defaults(obj)
    # A create alone would ignore the status, and is impossible in a version that is not served.
    errors = [error.text(crd.kube_version) for error in version.compiled.validate(obj)]
    if version.served and not errors:
        errors = [str(error) for error in crd.admit(obj).errors]
    return [f"invalid in {version.name}: {error}" for error in errors]
