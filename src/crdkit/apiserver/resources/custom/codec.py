"""Decodes custom resources: coerces their metadata, prunes unknown fields and applies the schema's defaults."""

from __future__ import annotations

from typing import TYPE_CHECKING, override

from crdkit.apiextensions.crd.model import CRDVersion, empty_schema
from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.status import internal_error
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import deep_copy
from crdkit.apimachinery.scheme.decode_errors import unknown_field
from crdkit.apiserver.managedfields import kinds as field_managers
from crdkit.apiserver.managedfields.manager import FieldManager
from crdkit.apiserver.managedfields.typed.schema import Type
from crdkit.apiserver.registry.encoding import bodies
from crdkit.apiserver.registry.encoding.applied_values import AppliedValues
from crdkit.apiserver.registry.encoding.codec import Codec, ObjectDecodeError, type_of
from crdkit.apiserver.registry.metadata import metadata_of
from crdkit.apiserver.registry.options import IGNORE, WriteOptions
from crdkit.apiserver.registry.request import Request
from crdkit.apiserver.trace.decisions import is_recording, note_dropped

if TYPE_CHECKING:
    from crdkit.apiextensions.schema.compiled import CompiledSchema


class CustomCodec(Codec):
    """Decodes, prunes and defaults the custom resources that clients send to one CRD version or its /status.

    ``versions`` covers all versions of the CRD, because managedFields entries may refer to any of them.
    """

    def __init__(self, version: CRDVersion, versions: field_managers.CRDVersions, subresource: str = "") -> None:
        self.kind, self.api_version = version.crd.names.kind, version.api_version
        self._version, self._crd = version, version.crd
        self._subresource = subresource
        self._versions = versions

    @override
    def decode(self, request: Request, options: WriteOptions) -> JsonObject:
        try:
            body = bodies.parse_object(request, self._crd.kube, strict=options.field_validation != IGNORE)
        except bodies.BodyError as error:
            raise bodies.status_error(error, request, self.kind) from error
        if not body.kind:
            raise bodies.status_error(bodies.BodyError(bodies.missing_kind(request.body)), request, self.kind)
        if body.value.get("apiVersion", "") is None:
            raise self.body_error(body, ".apiVersion accessor error: <nil> is of the type <nil>, expected string")
        try:
            unknown_fields = self._prune_and_default(body.value)
        except ObjectDecodeError as error:
            raise self.body_error(body, str(error)) from error
        self.report_strict_errors(body.duplicates + unknown_fields, body, request, options)
        if body.api_version != self.api_version:
            raise bodies.wrong_version(body.api_version, self.api_version)
        return body.value

    @override
    def decode_object(self, obj: JsonObject, *, converted: bool = False) -> list[str]:
        _require_kind(obj)
        if not obj.get("apiVersion"):
            raise internal_error("Object 'apiVersion' is missing in 'object has no apiVersion field'")
        return self._prune_and_default(obj)

    @override
    def decode_applied(self, obj: JsonObject, request: Request) -> AppliedValues:
        """Normalize the metadata and apply the defaults of an object that server-side apply has merged, in place.

        Normalizing drops or changes some values that must still be stored, such as ``labels: {}``. They are returned
        as `AppliedValues`, so that the caller can put them back. Invalid nulls are left for validation to reject.
        """
        schema = self._version.compiled
        applied = {} if self._subresource else {"metadata": obj.get("metadata")}
        if schema.has_embedded:
            content = deep_copy({name: value for name, value in obj.items() if self._is_writable(name)})
            written = list(content)
            schema.apply_defaults(content)
            applied |= {name: content[name] for name in written}
        schema.coerce_applied(obj)
        schema.apply_defaults(obj)
        return AppliedValues(applied, obj)

    @override
    def create_field_manager(self) -> FieldManager:
        return field_managers.custom(self._version, self._versions, subresource=self._subresource)

    @override
    def merge_type(self, api_version: str) -> Type | None:
        return self._versions.merge_type(api_version) if self._crd.version(api_version.rpartition("/")[2]) else None

    @override
    def default_mutated(self, obj: JsonObject, *, converted: bool = False) -> JsonObject:
        _require_kind(obj)
        if (schema := self._schema_for(obj)) is not None:
            schema.apply_defaults(obj)
            if is_recording():  # The unknown fields are stored, but each read prunes them.
                note_dropped(schema.prune(deep_copy(obj)))
        return obj

    @override
    def from_external(self, obj: JsonObject) -> JsonObject:
        metadata_of(obj)
        (self._schema_for(obj) or empty_schema(self._crd.kube)).coerce_applied(obj)
        return obj

    def _is_writable(self, field: str) -> bool:
        """Return whether writes to this endpoint can change a top-level field. ``metadata`` does not count.

        /status can change only ``status``. The main resource can change the other fields, and also ``status`` if the
        CRD has no status subresource.
        """
        if self._subresource:
            return field == "status"
        return field != "metadata" and not (field == "status" and self._version.has_status)

    def _schema_for(self, obj: JsonObject) -> CompiledSchema | None:
        """Return the schema of the CRD version that an object's apiVersion names, or an empty one if there is none.

        Returns None if the object does not belong to this CRD at all, because it has another group or kind.
        """
        group, _, name = (obj.get("apiVersion") or "").rpartition("/")
        if group != self._crd.group or obj.get("kind") != self.kind:
            return None
        version = self._crd.version(name)
        return empty_schema(self._crd.kube) if version is None else version.compiled

    def _prune_and_default(self, obj: JsonObject) -> list[str]:
        schema = self._schema_for(obj)
        try:
            paths = self._version.compiled.coerce_metadata(obj) if schema is None else schema.prune_and_default(obj)
        except ValueError as error:
            raise ObjectDecodeError(str(error)) from error
        return [unknown_field(path) for path in paths]


def _require_kind(obj: JsonObject) -> None:
    if not type_of(obj)[0]:
        raise ObjectDecodeError(bodies.missing_kind(json.encode(obj, sort=True)))
