"""``crdkit versions convert``: converts custom resources in files to another version, with CRDs from the input.

Each object is pruned and gets its defaults as on a server, is converted, and is validated in the new version. The
fields that either version prunes are reported as lost.
"""

from collections.abc import Iterable
from typing import NamedTuple

from crdkit.apiextensions.crd.model import CRDVersion
from crdkit.apimachinery.meta.errors import ConversionFailed
from crdkit.apimachinery.meta.paths import FieldPath
from crdkit.apimachinery.meta.status import StatusError
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import deep_copy
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apiserver.conversion.converter import Converter, convert_and_prune
from crdkit.apiserver.conversion.factory import ConverterFactory
from crdkit.apiserver.conversion.function import ConversionFunction, FunctionConverter
from crdkit.apiserver.registry.metadata import metadata_of
from crdkit.apiserver.webhooks.services import ServiceResolver
from crdkit.checkers.dry_run.crd import InternalCRD, InvalidCRD
from crdkit.checkers.manifests.parse.documents import Document, Input, NoInput, parsed
from crdkit.checkers.manifests.parse.identity import group_kind, is_crd
from crdkit.checkers.versions.webhooks import GuardedCaller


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
    allow_remote: bool,
) -> list[ConversionResult]:
    """Convert each custom resource in the input to ``version``, and validate it against that version's schema.

    ``function``, if given, stands in for the conversion webhook. Otherwise the webhook is called, as far as
    ``services`` and ``allow_remote`` let a `GuardedCaller`.

    Raises `NoInput` for a malformed document or an invalid CRD.
    """
    crds, objects = _split_inputs(inputs, kube)
    caller = GuardedCaller(services, allow_remote=allow_remote)
    try:
        factory = ConverterFactory(caller)
        return [await _convert_document(document, crds, version, function, factory) for document in objects]
    finally:
        await caller.close()


def _split_inputs(
    inputs: Iterable[Input], kube: KubeVersion
) -> tuple[dict[tuple[str, str], InternalCRD], list[Document]]:
    """Separate parsed manifests into CRDs, keyed by ``(group, kind)``, and all other documents.

    Raises `NoInput` for a malformed document or an invalid CRD.
    """
    crds: dict[tuple[str, str], InternalCRD] = {}
    objects: list[Document] = []
    for document in parsed(inputs):
        if not is_crd(document.value):
            objects.append(document)
            continue
        crd = load_crd(document, kube)
        crds[crd.group, crd.kind] = crd
    return crds, objects


def load_crd(document: Document, kube: KubeVersion) -> InternalCRD:
    """Return the CRD in a manifest. Raises `NoInput` if the server would reject it."""
    try:
        return InternalCRD.from_manifest(document.value, kube)
    except InvalidCRD as error:
        raise NoInput(f"{document.file}:{document.line()}: {error}") from error


def converter_for(crd: InternalCRD, function: ConversionFunction | None, factory: ConverterFactory) -> Converter:
    """Return a version converter that calls the user's ``function``, or else follows the CRD's ``spec.conversion``."""
    if function is not None:
        return FunctionConverter(function, kube=crd.kube)
    return factory.converter(crd.name, crd.stored.conversion, crd.kube)


async def _convert_document(
    document: Document,
    crds: dict[tuple[str, str], InternalCRD],
    version: str,
    function: ConversionFunction | None,
    factory: ConverterFactory,
) -> ConversionResult:
    """Convert one custom resource to ``version``. Each message in the result starts with its file and line."""
    obj = document.value
    location = f"{document.file}:{document.line()}"
    group, kind = group_kind(obj)
    crd = crds.get((group, kind))
    if crd is None:
        return ConversionResult(None, [f"{location}: no CRD for {kind}.{group} in the input"])
    try:
        source = crd.stored.require_version(obj["apiVersion"])
        target = crd.stored.require_version(version)
        # The steps below expect the object to have metadata, so this adds an empty mapping if it has none.
        metadata_of(obj)
        problems = _describe_pruned(source.compiled.prune_and_default(obj), source)
        converted, pruned = await convert_and_prune(converter_for(crd, function, factory), obj, target)
        problems += _describe_pruned(pruned, target)
        problems += _validate(crd, deep_copy(converted))
    except (ConversionFailed, StatusError, ValueError) as error:
        return ConversionResult(None, [f"{location}: {error}"])
    return ConversionResult(converted, [f"{location}: {problem}" for problem in problems])


def _describe_pruned(paths: list[FieldPath], version: CRDVersion) -> list[str]:
    return [f"{path} is lost: it is not in {version.name}" for path in paths]


def _validate(crd: InternalCRD, obj: JsonObject) -> list[str]:
    """Validate a converted object against its new version and return the error messages. This modifies ``obj``."""
    version = crd.stored.require_version(obj["apiVersion"])
    version.compiled.apply_defaults(obj)
    # A create alone would ignore the status, and is impossible in a version that is not served.
    errors = [error.text(crd.kube) for error in version.compiled.validate(obj)]
    if version.served and not errors:
        errors = [str(error) for error in crd.admit(obj).errors]
    return [f"invalid in {version.name}: {error}" for error in errors]
