"""The public `CRD` class, which validates, prunes, defaults and converts custom resources without a server."""

from collections.abc import Mapping
from dataclasses import replace
from functools import cached_property
from pathlib import Path
from typing import Any

from crdkit.apiextensions.crd import decoding, model, status
from crdkit.apimachinery.meta import time
from crdkit.apimachinery.meta.offload import run_sync
from crdkit.apimachinery.meta.paths import ROOT
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import deep_copy, string_at
from crdkit.apimachinery.meta.version import DEFAULT, KubeVersion
from crdkit.apiserver.conversion.converter import Converter, NoneConverter, convert_and_prune
from crdkit.apiserver.conversion.function import ConversionFunction, FunctionConverter
from crdkit.apiserver.registry.metadata import metadata_of
from crdkit.apiserver.registry.resource import Endpoint
from crdkit.apiserver.resources.apiextensions.crd_resource import CRDResource
from crdkit.apiserver.resources.custom.resource import CustomResource
from crdkit.checkers.dry_run.advice import advice_for
from crdkit.checkers.dry_run.result import ValidationError, ValidationResult, error_at
from crdkit.checkers.dry_run.write import DryRunWrite, FieldValidation
from crdkit.checkers.manifests.parse import documents
from crdkit.checkers.manifests.parse.identity import is_crd


class InvalidCRD(ValueError):
    """The API server would reject the CRD. ``str()`` has the server's message, and ``errors`` lists its causes."""

    def __init__(self, result: ValidationResult) -> None:
        super().__init__(result.message)
        self.errors = result.errors


class NeedsWebhook(Exception):
    """Raised when an object must be converted by its CRD's webhook, which offline validation never calls."""


def load(source: str | Path | Mapping[str, Any], kube_version: str | None = None) -> CRD:
    """Load a CRD from a dictionary, or from a YAML or JSON file that contains exactly one.

    ``kube_version``, such as "1.33", selects the Kubernetes version to emulate; the default is that of ``crdkit
    serve``. In place of a release that crdkit does not know, it emulates the nearest known one, with a warning.

    Raises `InvalidCRD` if the server would reject the CRD, `ValueError` if ``kube_version`` is not a version or the
    file does not contain exactly one CRD, and `OSError` if it cannot be read.
    """
    kube = KubeVersion.parse(kube_version or DEFAULT)
    raw = dict(source) if isinstance(source, Mapping) else read_single_crd(Path(source))
    crd = InternalCRD.from_manifest(raw, kube)
    return CRD(crd.stored, crd.warnings)


def read_single_crd(path: Path) -> JsonObject:
    """Return the manifest of the only CRD in a file. Raises `OSError`, or `ValueError` unless there is exactly one."""
    inputs = documents.parse(documents.read_bytes(str(path)), str(path))
    try:
        crds = [document.value for document in documents.parsed(inputs) if is_crd(document.value)]
    except documents.NoInput as error:
        raise ValueError(str(error)) from error
    if len(crds) != 1:
        names = ", ".join(string_at(crd, "metadata", "name") for crd in crds)
        msg = f"{path} contains {len(crds)} CRDs ({names}), expected one" if crds else f"{path} contains no CRD"
        raise ValueError(msg)
    return crds[0]


class CRD:
    """Validates, prunes, defaults and converts the custom resources of one CRD without a server.

    Get one from `load`. No method modifies its arguments. Where ``version`` is optional, it selects
    the CRD version to use, such as ``v1``, and defaults to the one in the object's apiVersion.
    """

    def __init__(self, stored: model.CRD, warnings: list[str]) -> None:
        self._stored = stored
        self.warnings = warnings
        """The warnings that the server returns when the CRD is created."""
        self._resources: dict[str, CustomResource] = {}

    def __repr__(self) -> str:
        return f"<CRD {self.name} {', '.join(self.versions)}>"

    @property
    def name(self) -> str:
        """The CRD's name, ``PLURAL.GROUP``."""
        return self._stored.name

    @property
    def group(self) -> str:
        """The API group of the custom resources."""
        return self._stored.group

    @property
    def kind(self) -> str:
        """The kind of the custom resources."""
        return self._stored.names.kind

    @property
    def namespaced(self) -> bool:
        """Whether the scope is Namespaced."""
        return self._stored.namespaced

    @property
    def kube_version(self) -> str:
        """The emulated Kubernetes version, such as ``1.34``."""
        return str(self._stored.kube)

    @cached_property
    def versions(self) -> list[str]:
        """The names of the served versions."""
        return [version.name for version in self._stored.versions if version.served]

    @property
    def uses_webhook(self) -> bool:
        """Whether the conversion strategy is Webhook."""
        return self._stored.conversion.get("strategy") == "Webhook"

    def validate(
        self, obj: JsonObject, old: JsonObject | None = None, version: str | None = None
    ) -> list[ValidationError]:
        """Return the errors for creating ``obj``, or for updating ``old`` to it. Unknown fields are errors."""
        return self.admit(obj, old, version=version, field_validation=FieldValidation.STRICT).errors

    def admit(
        self,
        obj: JsonObject,
        old: JsonObject | None = None,
        *,
        version: str | None = None,
        subresource: str = "",
        field_validation: str = "Warn",
    ) -> ValidationResult:
        """Return the server's response to creating ``obj``, or to updating ``old`` to it.

        ``old`` may be a manifest or a stored object. ``subresource="status"`` updates its status.
        ``field_validation`` is Strict, Warn or Ignore. The namespace defaults to ``default``.

        Raises `NeedsWebhook` if ``old`` would have to be converted by a webhook, and `ValueError` for a subresource
        that is unknown or given without ``old``.
        """
        if subresource and old is None:
            raise ValueError(f"the {subresource} subresource can only be updated, so pass old")
        obj, old, validation = deep_copy(obj), deep_copy(old), FieldValidation(field_validation)
        name = self._version_of(obj) if version is None else version
        resource = self._resource(name)
        if resource is None:
            return self._not_served(obj, name)
        warnings = [resource.served.deprecation_warning] if resource.served.deprecation_warning is not None else []
        write = DryRunWrite(self._endpoint(resource, subresource), obj, validation, warnings)
        result = write.create() if old is None else write.update(self._as_stored(old, resource))
        if result.object is not None:
            self._round_trip_storage(result.object, resource)
        return result

    def _round_trip_storage(self, obj: JsonObject, resource: CustomResource) -> None:
        """Apply to ``obj``, in place, the pruning and defaulting caused by saving it in the CRD's storage version."""
        storage = self._stored.storage_version
        if resource.served.storage or self.uses_webhook:
            resource.served.compiled.apply_defaults(obj)  # a status that was dropped may have a default
            return
        obj["apiVersion"] = storage.api_version
        storage.compiled.coerce(obj)
        storage.compiled.apply_defaults(obj)
        obj["apiVersion"] = resource.info.api_version
        resource.served.compiled.coerce(obj)

    def convert(self, obj: JsonObject, version: str, using: ConversionFunction | None = None) -> JsonObject:
        """Return the object in ``version`` (``v1`` or ``group/v1``), which need not be served.

        ``using(obj, api_version)`` replaces the conversion webhook and returns the converted object, which is
        validated like a webhook response. Raises `ConversionFailed` if it fails, `NeedsWebhook` if it is required
        but missing, and `ValueError` if the object or version does not belong to this CRD.
        """
        source = self._stored.require_version(str(obj.get("apiVersion") or ""))
        target = self._stored.require_version(version)
        if obj.get("kind") != self.kind:
            raise ValueError(f"{self.name} defines {self.kind}, not {obj.get('kind')!r}")
        if using is not None:
            converter: Converter = FunctionConverter(using, kube=self._stored.kube)
        elif self.uses_webhook and source is not target:
            raise NeedsWebhook(f"{self.name} converts with a webhook")
        else:
            converter = NoneConverter()
        decoded: JsonObject = deep_copy(obj)
        metadata_of(decoded)
        source.compiled.prune_and_default(decoded)
        converted, _ = run_sync(convert_and_prune(converter, decoded, target))
        return converted

    def prune(self, obj: JsonObject, version: str | None = None) -> JsonObject:
        """Return a copy of the object without unknown fields. Raises `ValueError` if the version is not served."""
        result: JsonObject = deep_copy(obj)
        self._require_resource(result, version).served.compiled.prune(result)
        return result

    def default(self, obj: JsonObject, version: str | None = None) -> JsonObject:
        """Return a copy of the object with defaults applied. Raises `ValueError` if the version is not served."""
        result: JsonObject = deep_copy(obj)
        compiled = self._require_resource(result, version).served.compiled
        compiled.drop_nulls(result)
        compiled.apply_defaults(result)
        return result

    def _version_of(self, obj: JsonObject) -> str:
        group, _, version = str(obj.get("apiVersion") or "").rpartition("/")
        return version if group == self.group else ""

    def _resource(self, version: str) -> CustomResource | None:
        resource = self._resources.get(version)
        if resource is None:
            crd_version = self._stored.version(version)
            if crd_version is None or not crd_version.served:
                return None
            resource = self._resources[version] = CustomResource(crd_version, lambda _: self._stored)
        return resource

    def _require_resource(self, obj: JsonObject, version: str | None) -> CustomResource:
        name = version or self._version_of(obj) or (self.versions[0] if len(self.versions) == 1 else "")
        resource = self._resource(name)
        if resource is None:
            raise ValueError(f"{self.name} serves {', '.join(self.versions)}, not {name or obj.get('apiVersion')!r}")
        return resource

    @staticmethod
    def _endpoint(resource: CustomResource, subresource: str) -> Endpoint:
        endpoint = resource.endpoint(subresource)
        if endpoint is None:
            raise ValueError(f"{resource.info.api_version} {resource.info.kind} has no subresource {subresource!r}")
        return endpoint

    def _not_served(self, obj: JsonObject, version: str) -> ValidationResult:
        """Return the error that kubectl reports when discovery does not list a version."""
        api_version = f"{self.group}/{version}" if version else obj.get("apiVersion") or ""
        message = f'no matches for kind "{obj.get("kind") or ""}" in version "{api_version}"'
        return ValidationResult(404, None, [error_at(ROOT / "apiVersion", message, "NotFound")], message=message)

    def _as_stored(self, old: JsonObject, resource: CustomResource) -> JsonObject:
        """Prune, default and convert an update's old object in place, as reading it from storage would."""
        name = self._version_of(old)
        version = self._stored.version(name)
        if version is None:
            raise ValueError(f"the old object's apiVersion {old.get('apiVersion')!r} is not a version of {self.name}")
        metadata_of(old)
        version.compiled.coerce(old, drop_invalid=True)
        version.compiled.apply_defaults(old)
        old["metadata"].setdefault("generation", 1)
        if self.namespaced:
            old["metadata"].setdefault("namespace", "default")
        if name != resource.info.version:
            if self.uses_webhook:
                raise NeedsWebhook(f"{self.name} converts {name} to {resource.info.version} with a webhook")
            old["apiVersion"] = resource.info.api_version
            resource.served.compiled.coerce(old)
        return old


class InternalCRD(CRD):
    """A `CRD` with the members that the checkers need and that users must not rely on."""

    @classmethod
    def from_manifest(cls, raw: JsonObject, kube: KubeVersion) -> InternalCRD:
        """Build a CRD from its manifest. Raises `InvalidCRD` if the Kubernetes release ``kube`` would reject it."""
        result = validate_crd(raw, kube)
        if result.object is None:
            advice = " ".join(text for error in result.errors for text in advice_for(raw, error) if text)
            raise InvalidCRD(replace(result, message=f"{result.message}. {advice}") if advice else result)
        return cls.from_result(result, kube)

    @classmethod
    def from_result(cls, result: ValidationResult, kube: KubeVersion) -> InternalCRD:
        """Build a CRD from a successful result of `validate_crd`, without validating the manifest again."""
        assert result.object is not None
        return cls(model.CRD(_established(result.object, kube), 0, kube), result.warnings)

    @classmethod
    def from_public(cls, crd: CRD) -> InternalCRD:
        """Return the internal form of a CRD that a user has got from `load`."""
        return cls(crd._stored, crd.warnings)  # noqa: SLF001 (a member of the base class)

    def serving_all(self) -> InternalCRD:
        """Return a copy that serves every version, so that an object can be validated in any of them."""
        spec = self._stored.spec | {"versions": [version.raw | {"served": True} for version in self._stored.versions]}
        stored = model.CRD(self._stored.raw | {"spec": spec}, 0, self.kube)
        stored.reuse_compiled(self._stored)
        return InternalCRD(stored, self.warnings)

    @property
    def stored(self) -> model.CRD:
        """The server's own representation of the CRD."""
        return self._stored

    @property
    def kube(self) -> KubeVersion:
        """The emulated Kubernetes version, with its feature gates."""
        return self._stored.kube


def validate_crd(raw: JsonObject, kube: KubeVersion) -> ValidationResult:
    """Return the server's response to creating a CRD."""
    result = DryRunWrite(CRDResource(kube).main, deep_copy(raw)).create()
    return result if result.object is None else replace(result, object=decoding.normalize(result.object, kube=kube))


def _established(raw: JsonObject, kube: KubeVersion) -> JsonObject:
    """Return a CRD manifest with the status that it would get in a cluster: names accepted, and Established."""
    while (updated := status.next_status(raw, [raw], time.now(), kube)) is not None:
        raw = updated
    return raw
