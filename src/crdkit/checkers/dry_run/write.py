"""Runs the server's decoding, defaulting and validation for a create or update, without storing the object."""

import enum
from dataclasses import field
from typing import Final

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.offload import run_sync
from crdkit.apimachinery.meta.paths import FieldPath
from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.status import StatusError
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apiserver.registry import metadata
from crdkit.apiserver.registry.admission import AdmissionChain
from crdkit.apiserver.registry.context import WriteContext
from crdkit.apiserver.registry.encoding import bodies
from crdkit.apiserver.registry.encoding.codec import ObjectDecodeError, apply_field_validation
from crdkit.apiserver.registry.options import IGNORE, STRICT, WARN, WriteOptions
from crdkit.apiserver.registry.pipeline import prepare_write
from crdkit.apiserver.registry.request import Request
from crdkit.apiserver.registry.resource import Endpoint
from crdkit.checkers.dry_run.result import (
    ValidationError,
    ValidationResult,
    error_at,
    status_errors,
    unknown_field_paths,
)
from crdkit.checkers.manifests.parse.identity import DEFAULT_NAMESPACE

_GENERATED_SUFFIX: Final = "xxxxx"
"""Replaces the random suffix of a generated name, so that results are reproducible."""
_PLACEHOLDER_RESOURCE_VERSION: Final = "1"


class FieldValidation(enum.StrEnum):
    """How unknown and duplicate fields are handled: the values of the fieldValidation query parameter."""

    STRICT = STRICT
    WARN = WARN
    IGNORE = IGNORE


@record(frozen=False)
class DryRunWrite:
    """A simulated create or update of ``obj``, which is modified in place but not stored.

    ``endpoint`` is the resource or subresource that the request is sent to.
    """

    endpoint: Endpoint
    obj: JsonObject
    validation: FieldValidation = FieldValidation.WARN
    warnings: list[str] = field(default_factory=list)
    unknown_paths: list[FieldPath] = field(default_factory=list)

    def create(self) -> ValidationResult:
        """Return a server's response to creating the object."""
        result = self._run_pipeline(None)
        if result.object is not None:
            metadata.wipe_system_fields(result.object["metadata"])
        return result

    def update(self, old: JsonObject) -> ValidationResult:
        """Simulate updating the stored object ``old`` to ``self.obj``, and return the validation result."""
        resource_version = old["metadata"].get("resourceVersion")
        old["metadata"]["resourceVersion"] = _PLACEHOLDER_RESOURCE_VERSION
        result = self._run_pipeline(old)
        if result.object is not None and resource_version:
            result.object["metadata"]["resourceVersion"] = resource_version
        return result

    def _run_pipeline(self, old: JsonObject | None) -> ValidationResult:
        info = self.endpoint.resource.info
        request = Request("update" if old else "create", info.group, info.version, info.plural, warnings=self.warnings)
        ctx = WriteContext(info, request, WriteOptions(field_validation=self.validation))
        try:
            obj = run_sync(prepare_write(ctx, self.endpoint, self._build, old, AdmissionChain()))
        except StatusError as error:
            return ValidationResult(
                error.code, None, self._causes(error), self.warnings, self.unknown_paths, str(error)
            )
        for name in ("managedFields", "resourceVersion", *(["name"] if ctx.generated_name else [])):
            obj["metadata"].pop(name, None)
        return ValidationResult(200 if old else 201, obj, [], self.warnings, self.unknown_paths)

    async def _build(self, ctx: WriteContext, old: JsonObject | None) -> JsonObject:
        """Prune and default the submitted object, fill in its metadata, and return it ready for validation.

        A ``generateName`` gets a fixed suffix, so that results are repeatable. An update gets a dummy
        resourceVersion.
        """
        self._decode(ctx)
        meta = metadata.metadata_of(self.obj)
        metadata.ensure_namespace(meta, ctx.info, meta.get("namespace") or DEFAULT_NAMESPACE)
        metadata.dedupe_owner_references(meta, self.warnings)
        if old is not None:
            meta["resourceVersion"] = _PLACEHOLDER_RESOURCE_VERSION
            return self.obj
        metadata.wipe_system_fields(meta)
        if meta.get("generateName") and not meta.get("name"):
            meta["name"] = metadata.generate_name(meta["generateName"])[: -len(_GENERATED_SUFFIX)] + _GENERATED_SUFFIX
            ctx.generated_name = True
        return self.obj

    def _decode(self, ctx: WriteContext) -> None:
        """Prune and default the object in place. Raises `StatusError` (400)."""
        codec = self.endpoint.codec
        kind, api_version = self.obj.get("kind"), self.obj.get("apiVersion") or ""
        try:
            strict_errors = codec.decode_object(self.obj)
        except ObjectDecodeError as error:
            if kind and isinstance(kind, str) and isinstance(api_version, str):
                raise bodies.cannot_be_handled(kind, api_version, codec.kind, str(error)) from error
            ctx.request.body = json.encode(self.obj, sort=True)
            raise bodies.status_error(bodies.BodyError(error), ctx.request, codec.kind) from error
        if self.validation is not FieldValidation.IGNORE:
            self.unknown_paths += unknown_field_paths(strict_errors)
        if message := apply_field_validation(strict_errors, ctx.request, ctx.options):
            raise bodies.cannot_be_handled(self.obj["kind"], api_version, codec.kind, message)
        if api_version != codec.api_version:
            raise bodies.wrong_version(api_version, codec.api_version)

    def _causes(self, error: StatusError) -> list[ValidationError]:
        reason = error.status.get("reason", "")
        if self.validation is FieldValidation.STRICT and self.unknown_paths:
            return [error_at(path, f'unknown field "{path}"', reason) for path in self.unknown_paths]
        return status_errors(error)
