"""Base classes for strategies, which hold the defaults and validation of a built-in kind or subresource.

``docs/development/adding-a-kind.md`` shows how to extend them.
"""

from abc import ABC, abstractmethod
from collections.abc import Iterable, Iterator, Mapping, Sequence
from functools import cached_property
from typing import Final, NamedTuple, override

from crdkit.apimachinery.meta.errors import FieldError
from crdkit.apimachinery.meta.paths import ROOT, SPEC, STATUS
from crdkit.apimachinery.meta.selectors import structured_selectors
from crdkit.apimachinery.meta.status import GroupResource, conflict, invalid
from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apimachinery.meta.validation import names, objectmeta
from crdkit.apimachinery.meta.values import deep_copy
from crdkit.apimachinery.scheme.decoding import decode, normalize
from crdkit.apimachinery.scheme.equality import semantic_equal
from crdkit.apimachinery.scheme.kinds import BuiltinKind
from crdkit.apimachinery.scheme.table_files import has_reached
from crdkit.apimachinery.scheme.types import get_type
from crdkit.apiserver.auth.access_control import AccessControl
from crdkit.apiserver.auth.user import User
from crdkit.apiserver.registry.context import WriteContext
from crdkit.apiserver.registry.delete_options import DeleteOptions
from crdkit.apiserver.registry.handlers.action import ActionHandler
from crdkit.apiserver.registry.handlers.virtual import VirtualHandler
from crdkit.apiserver.registry.info import ResourceInfo
from crdkit.apiserver.registry.metadata import METADATA_PATH, reset_metadata
from crdkit.apiserver.registry.resource import Resource
from crdkit.apiserver.registry.store import Store
from crdkit.apiserver.registry.strategy import FieldGetter, Strategy, copy_field
from crdkit.apiserver.resources.builtin.declarative import in_reported_order
from crdkit.apiserver.resources.builtin.fields import string_field
from crdkit.apiserver.resources.builtin.gated_fields import drop_disabled_fields
from crdkit.apiserver.resources.builtin.rules import Check, Scope
from crdkit.apiserver.resources.builtin.updates import immutable_fields


class MetadataRules(NamedTuple):
    """Selects the extra metadata checks that kube-apiserver runs for some kinds but not for others.

    These overlap with the checks for all kinds on purpose: a real cluster also reports some errors twice.
    """

    update_checks: bool = True
    """Whether an update's metadata is compared with the old metadata."""
    create_checks_on_update: bool = False
    """Whether an update's metadata is also validated like a new object's."""
    standard_finalizers: bool = False
    """Whether finalizers must be domain-qualified or defined by Kubernetes."""


CORE_METADATA_RULES: Final = MetadataRules(create_checks_on_update=True, standard_finalizers=True)
"""The rules of most kinds that share the core group's validation code."""


class BuiltinStrategy(Strategy):
    """The base class for a built-in kind's defaults and validation. Each kind overrides the hooks that it needs.

    The base class validates metadata and, if the kind has /status, ignores status in writes to the main resource.
    Objects are decoded before any hook sees them, so their fields have the right types.
    """

    allow_unconditional_update = True
    metadata_rules = MetadataRules()
    has_declarative_validation = True
    tracks_generation = False
    keeps_status_on_create = False
    unowned_fields: tuple[str, ...] = ()
    """The top-level fields, besides status, that managedFields do not track."""
    status_resets_metadata = False
    """Whether a write to /status ignores changes to metadata."""
    object_check: Check | None = None
    """Validates a whole object, for a kind without a spec. Wrap this and the next two checks in `staticmethod`."""
    spec_check: Check | None = None
    """Validates the spec."""
    status_check: Check | None = None
    """Validates the status in a write to /status."""
    immutable_paths: tuple[str, ...] = ()
    """The fields that an update may not change, such as ``spec.selector``."""
    selectable_paths: tuple[str, ...] = ()
    """The string fields that field selectors may use, such as ``status.phase``."""
    always_keeps_empty_values = False
    """Whether `keeps_empty_values` is true for every object."""

    def __init__(self, info: ResourceInfo, kind: BuiltinKind) -> None:
        super().__init__(info)
        self.kind = kind
        self.scope = Scope(self.kube)
        self.options = info.cluster_options

    @cached_property
    def ignores_status(self) -> bool:
        """Whether writes to the main resource leave the status unchanged."""
        return any(subresource.name == "status" for subresource in self.kind.subresources)

    # Hooks for the main resource

    def set_defaults(self, obj: JsonObject) -> None:
        """Apply defaults in place. Runs after every decode and patch, so it must be idempotent."""

    def keeps_empty_values(self, obj: JsonObject) -> bool:
        """Return whether decoding keeps the optional fields of ``obj`` that a client sent as ``[]`` or ``{}``.

        By default they are dropped before validation. They are never stored, so keeping them makes an update differ
        from the stored object. kube-apiserver behaves that way for a few kinds, such as immutable ConfigMaps.
        """
        return self.always_keeps_empty_values

    def prepare_for_create(self, obj: JsonObject) -> None:
        """Set or clear the server-controlled fields of an object that is being created.

        If the kind has /status, the caller has already reset the status, unless ``keeps_status_on_create`` is set.
        """

    def prepare_for_update(self, new: JsonObject, old: JsonObject) -> None:
        """Set or restore the server-controlled fields of ``new`` before an update is validated.

        If the kind has /status, the caller has already copied the status from ``old``.
        """

    def changes_generation(self, new: JsonObject, old: JsonObject) -> bool:
        """Return whether an update increments the generation, if the kind tracks one."""
        ignored = dict.fromkeys(("metadata", "status"))
        return not semantic_equal(self.kind.type_name, new | ignored, old | ignored, self.kube)

    def validate_name(self, name: str, /) -> list[str]:
        """Return the reasons why a name is invalid."""
        return names.dns1123_subdomain(name)

    def validate_object(self, obj: JsonObject) -> Iterable[FieldError]:
        """Validate a new object, apart from its metadata."""
        if self.spec_check:
            return self.spec_check(obj["spec"], SPEC, self.scope)
        return self.object_check(obj, ROOT, self.scope) if self.object_check else ()

    def validate_update(self, new: JsonObject, old: JsonObject) -> Iterable[FieldError]:
        """Validate an update, apart from its metadata."""
        return [*self.validate_object(new), *self.validate_unchanged(new, old, *self.immutable_paths)]

    # Hooks for subresources and versions

    def prepare_for_status_update(self, new: JsonObject, old: JsonObject) -> None:
        """Set or clear fields of ``new`` before a write to /status is validated.

        The caller has already discarded any changes to the spec.
        """

    def validate_status_update(self, new: JsonObject, old: JsonObject) -> Iterable[FieldError]:
        """Validate a write to /status, apart from its metadata."""
        return self.status_check(new["status"], STATUS, self.scope) if self.status_check else ()

    def status_warnings(self, new: JsonObject, old: JsonObject) -> Iterable[str]:
        """Return the warnings for a valid write to /status."""
        return ()

    def scale_selector(self, obj: JsonObject) -> str:
        """Return the label selector string that /scale reports."""
        return structured_selectors.to_string(obj["spec"].get("selector") or {})

    def subresource_strategies(self) -> Mapping[str, SubresourceStrategy]:
        """Return the strategy of each subresource that updates the object, by name, such as a Pod's ``resize``.

        ``status`` needs an entry only to replace the default `StatusStrategy`.
        """
        return {}

    def actions(self) -> Mapping[str, ActionHandler]:
        """Return the handlers for POST requests that perform an action instead of storing the posted object.

        Keys are subresource names, such as ``eviction``. The key "" stands for the main resource, as for
        TokenReview.
        """
        return {}

    def virtual_handler(self) -> VirtualHandler | None:
        """Return a function that handles every request for this kind, or None to serve the kind from storage.

        Override this for a read-only kind whose objects are computed on request, such as ComponentStatus.
        """
        return None

    def to_storage(self, obj: JsonObject) -> JsonObject:
        """Return ``obj`` converted to the API version in which the kind is stored. ``obj`` must not be modified."""
        return obj

    def from_storage(self, obj: JsonObject) -> JsonObject:
        """Return a stored object converted to the API version that is being served. ``obj`` must not be modified."""
        return obj

    @override
    def selectable_fields(self) -> Mapping[str, FieldGetter]:
        return {path: string_field(path) for path in self.selectable_paths}

    @override
    def deprecation_warning(self) -> str | None:
        lifecycle = get_type(self.kind.type_name, self.kube).options if self.kind.optional else {}
        if "deprecated" not in lifecycle or not has_reached(self.kube, lifecycle["deprecated"]):
            return None
        warning = f"{self.kind.api_version} {self.kind.kind} is deprecated in v{lifecycle['deprecated']}+"
        if "removed" in lifecycle:
            warning += f", unavailable in v{lifecycle['removed']}+"
        if "replacement" in lifecycle:
            warning += "; use {}/{} {}".format(*lifecycle["replacement"].split(","))
        return warning

    # The pipeline stages, in terms of the hooks

    @override
    def prepare(self, ctx: WriteContext, new: JsonObject, old: JsonObject | None) -> None:
        if old is None:
            if self.ignores_status and not self.keeps_status_on_create:
                self.ignore_field(new, {}, "status")
                new |= deep_copy(self._empty_status)
            if self.tracks_generation:
                new["metadata"]["generation"] = 1
            drop_disabled_fields(self.kind.type_name, new, None, self.kube)
            self.prepare_for_create(new)
            return
        if self.ignores_status:
            self.ignore_field(new, old, "status")
            new["status"] = deep_copy(old.get("status", {}))
        drop_disabled_fields(self.kind.type_name, new, old, self.kube)
        self.prepare_for_update(new, old)
        if self.tracks_generation and self.changes_generation(new, old):
            new["metadata"]["generation"] = old["metadata"].get("generation", 0) + 1

    @override
    def defaults_of(self, obj: JsonObject, name: str) -> Sequence[Json]:
        probe = deep_copy(obj | {name: normalize(self.kind.type_name, {}, kube=self.kube).get(name, {})})
        self.set_defaults(probe)
        return [probe[name]]

    @cached_property
    def _empty_status(self) -> JsonObject:
        """The blank status for a new object, such as ``{"status": {"loadBalancer": {}}}``, or ``{}`` if it has none."""
        empty = normalize(self.kind.type_name, {}, kube=self.kube)
        return {"status": empty["status"]} if "status" in empty else {}

    @override
    def validate(self, ctx: WriteContext, new: JsonObject, old: JsonObject | None) -> list[FieldError]:
        if old is None:
            return [*self.validate_metadata(new), *self.validate_object(new)]
        repeated = self.validate_metadata(new) if self.metadata_rules.create_checks_on_update else ()
        return [*self.validate_metadata_update(new, old), *repeated, *self.validate_update(new, old)]

    @override
    def arrange_errors(self, found: list[FieldError]) -> list[FieldError]:
        return in_reported_order(found, self.kube) if self.has_declarative_validation else found

    def validate_metadata(self, obj: JsonObject) -> Iterator[FieldError]:
        """Validate an object's name, namespace, labels and other metadata by the rules that apply on create."""
        yield from objectmeta.check_create(
            obj["metadata"],
            METADATA_PATH,
            namespaced=self.info.namespaced,
            name_check=self.validate_name,
            kube=self.kube,
        )
        yield from self._validate_finalizers(obj)

    def validate_metadata_update(self, new: JsonObject, old: JsonObject) -> Iterator[FieldError]:
        """Reject forbidden metadata changes, such as a new UID, if ``metadata_rules.update_checks`` is set."""
        if self.metadata_rules.update_checks:
            yield from objectmeta.check_update(new["metadata"], old["metadata"], METADATA_PATH, kube=self.kube)
            yield from self._validate_finalizers(new)

    def validate_unchanged(self, new: JsonObject, old: JsonObject, *paths: str) -> Iterator[FieldError]:
        """Reject an update that changes the fields at the dotted ``paths``, such as ``spec.selector``."""
        return immutable_fields(self.kind.type_name, new, old, self.kube, *paths)

    def _validate_finalizers(self, obj: JsonObject) -> Iterator[FieldError]:
        if self.metadata_rules.standard_finalizers and (finalizers := obj["metadata"].get("finalizers")):
            yield from objectmeta.check_standard_finalizers(finalizers, METADATA_PATH / "finalizers")


class SubresourceStrategy(Strategy):
    """The base class for subresources like /status, which receive a whole object but save only part of it."""

    reset_fields: tuple[str, ...] = ("status",)
    """The fields, such as ``spec`` or ``metadata.labels``, that the subresource ignores and its writers do not own."""

    def __init__(self, parent: BuiltinStrategy) -> None:
        super().__init__(parent.info)
        self.parent = parent
        self.allow_unconditional_update = parent.allow_unconditional_update

    def prepare_for_update(self, new: JsonObject, old: JsonObject) -> None:
        """Set or clear fields of ``new`` before a write to this subresource is validated.

        The caller has already discarded changes to the fields that this subresource ignores.
        """

    def validate_update(self, new: JsonObject, old: JsonObject) -> Iterable[FieldError]:
        """Validate an update, apart from its metadata."""
        return ()

    @override
    def prepare(self, ctx: WriteContext, new: JsonObject, old: JsonObject | None) -> None:
        assert old is not None
        for name in self.reset_fields:
            if name == "metadata":
                reset_metadata(new, old)
            elif name.startswith("metadata."):
                copy_field(new["metadata"], old["metadata"], name.removeprefix("metadata."))
            else:
                self.ignore_field(new, old, name)
        drop_disabled_fields(self.parent.kind.type_name, new, old, self.kube)
        self.prepare_for_update(new, old)

    @override
    def defaults_of(self, obj: JsonObject, name: str) -> Sequence[Json]:
        return self.parent.defaults_of(obj, name)

    @override
    def validate(self, ctx: WriteContext, new: JsonObject, old: JsonObject | None) -> list[FieldError]:
        assert old is not None
        return [*self.parent.validate_metadata_update(new, old), *self.validate_update(new, old)]

    @override
    def arrange_errors(self, found: list[FieldError]) -> list[FieldError]:
        return self.parent.arrange_errors(found)


class StatusStrategy(SubresourceStrategy):
    """The default behavior of /status: it ignores spec changes and leaves status validation to the kind's strategy."""

    def __init__(self, parent: BuiltinStrategy) -> None:
        super().__init__(parent)
        self.reset_fields = ("spec", "metadata") if parent.status_resets_metadata else ("spec",)
        self.status_write_creates = parent.status_write_creates

    @override
    def prepare_for_update(self, new: JsonObject, old: JsonObject) -> None:
        self.parent.prepare_for_status_update(new, old)

    @override
    def validate_update(self, new: JsonObject, old: JsonObject) -> Iterable[FieldError]:
        return self.parent.validate_status_update(new, old)

    @override
    def warnings(self, new: JsonObject, old: JsonObject | None) -> Iterable[str]:
        assert old is not None
        return self.parent.status_warnings(new, old)


class ReviewStrategy(BuiltinStrategy, ABC):
    """The base for kinds such as TokenReview, which are evaluated instead of stored."""

    @abstractmethod
    async def review(self, obj: JsonObject, user: User, access: AccessControl) -> JsonObject:
        """Evaluate a review, such as a TokenReview, that ``user`` has sent, and return it with its status filled in.

        ``obj`` has passed validation. Raises `StatusError` to reject the request.
        """

    @override
    def actions(self) -> Mapping[str, ActionHandler]:
        return {"": self._create}

    async def _create(self, store: Store, resource: Resource, ctx: WriteContext, obj: JsonObject) -> JsonObject:
        await ctx.run(self._check, obj)
        result = await self.review(obj, ctx.request.user, store.cluster.access_control)
        result |= {"kind": self.info.kind, "apiVersion": self.info.api_version}
        response: JsonObject = (await ctx.run(decode, self.kind.type_name, result, kube=self.kube)).value
        return response

    def _check(self, obj: JsonObject) -> None:
        if field_errors := list(self.validate_object(obj)):
            raise invalid(GroupResource(self.info.group, ""), "", field_errors, self.kube)


def check_storage_preconditions(
    info: ResourceInfo, metadata: JsonObject, options: DeleteOptions, prefix: str = "Precondition failed"
) -> None:
    """Raise `StatusError` (409) if an object does not match a delete request's UID or resourceVersion precondition.

    This is for Namespaces and CRDs, for which kube-apiserver words the error differently than for other kinds.
    """
    if mismatch := options.failed_precondition(metadata):
        name, expected, actual = mismatch
        message = f"{prefix}: {name} in precondition: {expected}, {name} in object meta: {actual}"
        raise conflict(info.group_resource, metadata["name"], message)
