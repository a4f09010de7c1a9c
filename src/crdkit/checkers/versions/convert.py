"""``crdkit versions convert``: converts custom resources in files to another version, with CRDs from the input.

Each object is pruned and gets its defaults as on a server, since the conversion may rely on that. The result is
validated, and then loses the defaults again. A value is reported as lost if either version prunes it, or if it does not
come back when the result is converted to the original version.
"""

from collections.abc import Iterable, Sequence
from typing import NamedTuple

from crdkit.apiextensions.crd.model import CRDVersion
from crdkit.apimachinery.meta.errors import ConversionFailed
from crdkit.apimachinery.meta.paths import FieldPath
from crdkit.apimachinery.meta.status import StatusError
from crdkit.apimachinery.meta.types import ABSENT, JsonObject
from crdkit.apimachinery.meta.values import deep_copy, deep_equal
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apiserver.conversion.converter import Converter, convert_and_prune
from crdkit.apiserver.conversion.factory import ConverterFactory
from crdkit.apiserver.conversion.function import ConversionFunction, FunctionConverter
from crdkit.apiserver.registry.metadata import metadata_of
from crdkit.apiserver.webhooks.services import ServiceResolver
from crdkit.checkers.comparison import Difference, Outcome, compare_resources
from crdkit.checkers.dry_run.crd import InternalCRD, InvalidCRD
from crdkit.checkers.manifests.parse.documents import Document, NoInput
from crdkit.checkers.manifests.parse.identity import GroupKind, builtin_groups, group_kind, is_crd
from crdkit.checkers.versions.webhooks import GuardedCaller
from crdkit.checkers.versions.written_fields import remove_defaults, with_blanks


class ConversionResult(NamedTuple):
    """The outcome for one object. ``object`` is the original if that needs no conversion, or if the conversion failed.

    ``problems`` has a message for each error and each lost field, and ``notes`` one for anything else to look at.
    """

    object: JsonObject
    problems: Sequence[str] = ()
    notes: Sequence[str] = ()

    def changes_only_version(self, original: JsonObject) -> bool:
        """Return whether the conversion has succeeded, and has changed nothing but ``apiVersion``."""
        return not self.problems and deep_equal(original, self.object | {"apiVersion": original["apiVersion"]})


class TargetVersion:
    """The ``version`` to convert to, such as ``v1`` or ``example.com/v1``, and the CRDs among some documents.

    The constructor raises `NoInput` for an invalid CRD.
    """

    def __init__(self, version: str, documents: Iterable[Document], kube: KubeVersion) -> None:
        self.version = version
        crds = [load_crd(document, kube) for document in documents if is_crd(document.value)]
        self.crds = {GroupKind(crd.group, crd.kind): crd for crd in crds}
        self.kinds = {
            kind
            for kind, crd in self.crds.items()
            if any(version in (other.name, other.api_version) for other in crd.stored.versions)
        }
        """The kinds that have the version."""

    def is_version_of(self, obj: JsonObject) -> bool:
        """Return whether an object has the version already."""
        return f"/{obj.get('apiVersion')}".endswith(f"/{self.version}")

    def needs_conversion(self, obj: JsonObject) -> bool:
        """Return whether an object could have the version, but has another."""
        return group_kind(obj) in self.kinds and not self.is_version_of(obj)


async def convert_all(
    documents: Sequence[Document],
    target: TargetVersion,
    *,
    function: ConversionFunction | None,
    services: ServiceResolver,
    allow_remote: bool,
) -> list[ConversionResult]:
    """Return a result for each document.

    ``function``, if given, stands in for the conversion webhook. Otherwise the webhook is called, as far as
    ``services`` and ``allow_remote`` let a `GuardedCaller`.
    """
    caller = GuardedCaller(services, allow_remote=allow_remote)
    factory = ConverterFactory(caller)
    converters = {kind: converter_for(target.crds[kind], function, factory) for kind in target.kinds}

    async def convert(document: Document) -> ConversionResult:
        obj, kind = document.value, group_kind(document.value)
        if kind not in converters:
            return _leave(obj, target)
        try:
            return await _Conversion(target.crds[kind], converters[kind], obj, target.version).result()
        except (ConversionFailed, StatusError, ValueError) as error:
            return ConversionResult(obj, [str(error)])

    try:
        return [await convert(document) for document in documents]
    finally:
        await caller.close()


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


def _leave(obj: JsonObject, target: TargetVersion) -> ConversionResult:
    """Leave an object whose kind does not have the version. Say so if the user has probably meant to convert it."""
    kind = group_kind(obj)
    if target.kinds:
        is_meant = any(kind.group == other.group for other in target.kinds) and not target.is_version_of(obj)
    else:
        is_meant = kind.group not in builtin_groups()
    if not is_meant:
        return ConversionResult(obj)
    if (crd := target.crds.get(kind)) is None:
        return ConversionResult(obj, [f"no CRD for {kind} in the input"])
    names = ", ".join(version.name for version in crd.stored.versions)
    reason = f"{crd.name} has the versions {names}, not {target.version!r}"
    return ConversionResult(obj, notes=[reason]) if target.kinds else ConversionResult(obj, [reason])


class _Conversion:
    """Converts one object. Raises `ConversionFailed`, `StatusError` or `ValueError`."""

    def __init__(self, crd: InternalCRD, converter: Converter, obj: JsonObject, version: str) -> None:
        self._crd, self._converter, self._original = crd, converter, obj
        self._source = crd.stored.require_version(obj["apiVersion"])
        self._target = crd.stored.require_version(version)
        self._coerced: JsonObject = deep_copy(obj)
        metadata_of(self._coerced)  # The conversion expects metadata, so this adds an empty mapping if there is none.
        self._unknown = _describe_pruned(self._source.compiled.coerce(self._coerced), self._source)

    async def result(self) -> ConversionResult:
        """Convert the object, so that it means the same with the defaults of its new version."""
        defaulted: JsonObject = deep_copy(self._coerced)
        self._source.compiled.apply_defaults(defaulted)
        converted, pruned = await self._convert(defaulted)
        errors = _validate(self._crd, deep_copy(converted))
        kept: list[FieldPath] = []
        if not deep_equal(defaulted, self._coerced):
            schema = self._target.compiled.structural
            try:  # Without the defaults, the conversion shows where the fields of the manifest go.
                written, lost = await self._convert(self._coerced)
            except ConversionFailed:  # It needs them, so only a field that keeps its path is known to be written.
                list(remove_defaults(converted, self._coerced, schema))
            else:
                kept = list(remove_defaults(converted, written, schema))
                pruned = [path for path in pruned if path in lost]
        notes = [f"{path} is now set, since it has no such default in {self._target.name}" for path in kept]
        problems = [*_describe_pruned(pruned, self._target), *errors] or await self._losses(defaulted, converted)
        restored = with_blanks(converted, self._original, self._coerced, self._target)
        return ConversionResult(restored, [*self._unknown, *problems], notes)

    async def _losses(self, defaulted: JsonObject, converted: JsonObject) -> list[str]:
        """Convert a result back as a server would, and describe each value that does not return."""
        stored: JsonObject = deep_copy(converted)
        self._target.compiled.apply_defaults(stored)
        try:
            returned, _ = await convert_and_prune(self._converter, stored, self._source)
        except ConversionFailed as error:
            return [f"cannot check for lost values, since converting back to {self._source.name} fails: {error}"]
        self._source.compiled.apply_defaults(returned)
        # A status that is only a default was not converted.
        before = {name: value for name, value in defaulted.items() if name != "status" or name in self._original}
        return [
            f"{difference.path} does not survive the conversion to {self._target.name} and back: {difference}"
            for difference in compare_resources(before, returned, self._source.compiled.structural)
            if _is_loss(difference)
        ]

    async def _convert(self, obj: JsonObject) -> tuple[JsonObject, list[FieldPath]]:
        converted, pruned = await convert_and_prune(self._converter, deep_copy(obj), self._target)
        if "status" not in self._original and (self._target.has_status or not converted.get("status")):
            converted.pop("status", None)  # It is from a default, or from a webhook that writes every struct.
        return converted, pruned


def _is_loss(difference: Difference) -> bool:
    """Return whether a value of a manifest is lost or changed. Somebody wrote it, so a zero or "" counts too."""
    if difference.before is ABSENT or (difference.outcome is Outcome.ADDED and isinstance(difference.before, dict)):
        return False
    return difference.outcome is not Outcome.EQUIVALENT or difference.before == ""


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
