"""The paths of custom objects: what a body is read as, how a change is prepared and judged, for the whole and for its status."""

from __future__ import annotations

from collections.abc import Collection, Sequence
from typing import TYPE_CHECKING, Final

from crdkit.admission.attributes import EquivalentResource, GroupVersionKind, GroupVersionResource
from crdkit.crd.model import empty_schema
from crdkit.managedfields import kinds
from crdkit.managedfields.manager import FieldManager
from crdkit.managedfields.typed.schema import Type
from crdkit.meta import objectmeta
from crdkit.meta.errors import FieldError
from crdkit.meta.status import internal_error
from crdkit.meta.types import JsonObject
from crdkit.meta.values import deep_copy
from crdkit.registry import fieldvalidation
from crdkit.registry.comparison import same_but_for_metadata
from crdkit.registry.encoding import bodies
from crdkit.registry.endpoint import Endpoint, Undecodable
from crdkit.registry.field_management import set_owners
from crdkit.registry.metadata import metadata_of
from crdkit.registry.options import IGNORE, STRICT, WriteOptions
from crdkit.registry.request import Request
from crdkit.registry.tables.table import Table
from crdkit.resources.custom import scale_fields

if TYPE_CHECKING:
    from crdkit.resources.custom.resource import CustomResource
    from crdkit.schema.compiled import CompiledSchema

_STATUS: Final = frozenset(("status",))
_METADATA: Final = frozenset(("metadata",))
_FREE_METADATA: Final = frozenset(("labels", "annotations"))
"""What of metadata is changed without a word, and without consequences."""


class CustomEndpoint(Endpoint):
    """Custom objects themselves."""

    resource: CustomResource

    def __init__(self, resource: CustomResource) -> None:
        super().__init__(resource)
        self.kind, self.api_version = resource.kind, resource.api_version

    @property
    def table(self) -> Table:  # type: ignore[override]
        return self.resource.table

    def decode(self, request: Request, options: WriteOptions) -> JsonObject:
        resource = self.resource
        strict = options.field_validation != IGNORE
        body = bodies.read_own(request, resource.kind, resource.api_version, strict=strict)
        if body is None:
            body = bodies.read(request, resource.kind, strict=strict)
        if not body.kind:
            raise bodies.unrecognized(resource.kind, bodies.missing_kind(request.body), request.body)
        obj = bodies.as_object(body)
        if obj.get("apiVersion", "") is None:
            why = ".apiVersion accessor error: <nil> is of the type <nil>, expected string"
            raise bodies.unhandled(body.kind, "", resource.kind, why)
        try:
            unknown = _complete(resource, obj)
        except ValueError as error:
            raise bodies.unhandled(body.kind, body.api_version, resource.kind, str(error)) from error
        if strict and (unknown or body.duplicates):
            problems = body.duplicates + _told(unknown)
            if options.field_validation == STRICT:
                raise bodies.unhandled(
                    body.kind, body.api_version, resource.kind, fieldvalidation.strict_text(problems)
                )
            request.warnings += fieldvalidation.warnings_of(problems)
        if body.api_version != resource.api_version:
            raise bodies.wrong_version(body.api_version, resource.api_version)
        return obj

    def redecode(self, patched: JsonObject, options: WriteOptions, *, converted: bool = False) -> list[str]:
        del converted
        _require_kind(patched)
        if not patched.get("apiVersion"):
            raise internal_error("Object 'apiVersion' is missing in 'object has no apiVersion field'")
        try:
            unknown = _complete(self.resource, patched)
        except ValueError as error:
            raise Undecodable(str(error)) from error
        return _told(unknown) if options.field_validation != IGNORE else []

    def variants(self) -> Sequence[EquivalentResource]:
        resource = self.resource
        return [
            EquivalentResource(
                GroupVersionResource(resource.group, version.name, resource.plural),
                GroupVersionKind(resource.group, version.name, self.kind),
            )
            for version in resource.definition.served_versions
            if not self.subresource or version.has_status
        ]

    def completed(self, patched: JsonObject) -> JsonObject:
        """Fields that are not known stay until the object is stored, nulls to be judged, and metadata is as it comes."""
        _require_kind(patched)
        known = self._schema_of(patched)
        if known is not None:
            known.apply_defaults(patched)
        return patched

    def taken(self, view: JsonObject) -> JsonObject:
        """Metadata of wrong types is dropped."""
        known = self._schema_of(view)
        metadata_of(view)
        (empty_schema(self.resource.kube) if known is None else known).coerce_applied(view)
        return view

    def prune(self, obj: JsonObject) -> None:
        self.resource.compiled.prune(obj)

    def type_in(self, api_version: str) -> Type | None:
        version = self.resource.definition.version(api_version.rpartition("/")[2])
        if version is None:
            return None
        from crdkit.managedfields import type_converter  # noqa: PLC0415 (not all servers merge objects)

        return type_converter.from_structural(version.compiled.structural, self.resource.kube)

    def fill(self, view: JsonObject) -> None:
        """An applied null stays, to be judged."""
        compiled = self.resource.compiled
        compiled.coerce_applied(view)
        compiled.apply_defaults(view)

    def as_applied(self, view: JsonObject) -> JsonObject:
        hidden = {"metadata", "status"} if self.resource.has_status else {"metadata"}
        return {"metadata": view.get("metadata"), **self._content_as_applied(view, view.keys() - hidden)}

    def _content_as_applied(self, view: JsonObject, settable: Collection[str]) -> JsonObject:
        """The content as it is before the metadata of embedded resources is read; where there are none, there is no need to know."""
        compiled = self.resource.compiled
        if not compiled.has_embedded:
            return {}
        content: JsonObject = deep_copy({name: view[name] for name in settable})
        compiled.apply_defaults(content)
        return {name: content[name] for name in settable}

    def field_manager(self) -> FieldManager:
        resource = self.resource
        return kinds.custom(resource.served, resource.in_version_of_owners, subresource=self.subresource)

    def _schema_of(self, obj: JsonObject) -> CompiledSchema | None:
        """The schema of the version that an object says it is of, if it is of this kind at all."""
        group, _, name = (obj.get("apiVersion") or "").rpartition("/")
        if group != self.resource.group or obj.get("kind") != self.kind:
            return None
        version = self.resource.definition.version(name)
        return None if version is None else version.compiled

    def prepare(self, new: JsonObject, old: JsonObject) -> None:
        if self.resource.has_status:
            if "status" in old:
                new["status"] = old["status"]
            else:
                new.pop("status", None)
        if not same_but_for_metadata(new, old):
            new["metadata"]["generation"] = old["metadata"].get("generation", 0) + 1

    def check(self, new: JsonObject, old: JsonObject) -> list[FieldError]:
        resource = self.resource
        found = resource.check_metadata_update(new, old)
        if wrong := resource.check_type(new):
            return found + wrong
        found += resource.compiled.validate(new, old)
        if (scale := resource.served.scale) is not None:
            found += scale_fields.check_all(new, scale)
        return found

    def warnings(self, new: JsonObject, old: JsonObject | None) -> list[str]:
        finalizers = new["metadata"].get("finalizers")
        if not finalizers:
            return []
        before = old["metadata"].get("finalizers") or [] if old else []
        return objectmeta.finalizer_warnings(sorted(set(finalizers)), before)

    def is_clean(self, made: JsonObject) -> bool:
        return not self.resource.compiled.prune(deep_copy(made))

    def is_plain(self, made: JsonObject) -> bool:
        """What is of another type by its own account was not completed by this one's schema."""
        return (
            self.resource.is_stored_version
            and made.get("kind") == self.kind
            and made.get("apiVersion") == self.api_version
        )


class StatusEndpoint(CustomEndpoint):
    """The status of custom objects: all else of what is sent is overlooked."""

    subresource = "status"

    def as_applied(self, view: JsonObject) -> JsonObject:
        return self._content_as_applied(view, view.keys() & _STATUS)

    def prepare(self, new: JsonObject, old: JsonObject) -> None:
        status = new.get("status")
        has_status = "status" in new
        owners = new["metadata"].get("managedFields")
        new.clear()
        new.update(old)
        new["metadata"] = dict(old["metadata"])
        set_owners(new, owners)
        if has_status:
            new["status"] = status
        else:
            new.pop("status", None)

    def check(self, new: JsonObject, old: JsonObject) -> list[FieldError]:
        resource = self.resource
        found = resource.check_metadata_update(new, old)
        found += resource.compiled.validate_status(new, old)
        if (scale := resource.served.scale) is not None:
            found += scale_fields.check_status(new, scale)
        return found

    def warnings(self, new: JsonObject, old: JsonObject | None) -> list[str]:
        del new, old
        return []


def _require_kind(obj: JsonObject) -> None:
    """Raises `Undecodable` for what does not tell its kind."""
    try:
        bodies.require_kind(obj)
    except bodies.Unreadable as error:
        raise Undecodable(str(error)) from error


def _complete(resource: CustomResource, obj: JsonObject) -> list[str]:
    group, _, version = (obj.get("apiVersion") or "").rpartition("/")
    if group != resource.group or obj.get("kind") != resource.kind:
        return resource.compiled.coerce_metadata(obj)
    known = resource.definition.version(version)
    schema = known.compiled if known is not None else empty_schema(resource.kube)
    return schema.prune_and_default(obj)


def _told(unknown: list[str]) -> list[str]:
    """Unknown fields in the words of strict decoding."""
    return [f'unknown field "{path}"' for path in unknown]
