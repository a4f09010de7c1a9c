"""Defines `FieldManager`, the entry point for server-side apply and for updating ``metadata.managedFields``.

In its methods, ``live`` is the stored object, ``manager`` is the name of the client's field manager, and ``now`` is
an RFC 3339 time. ``live`` is never modified, but results share nested values with it and with the applied
configuration. The `kinds` module creates the instances.
"""

from collections.abc import Mapping
from contextlib import suppress
from typing import Final

from crdkit.apimachinery.meta.errors import ConversionFailed
from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.status import bad_request, unknown
from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apimachinery.meta.values import string_at
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apiserver.managedfields import entries, last_applied
from crdkit.apiserver.managedfields.capping import cap_update_managers
from crdkit.apiserver.managedfields.conflicts import reject_conflicts
from crdkit.apiserver.managedfields.entries import APPLY, UPDATE, InvalidManagedFields, ManagedFields, ManagerId
from crdkit.apiserver.managedfields.fieldpath.sets import EMPTY, FieldSet
from crdkit.apiserver.managedfields.manager_names import UNKNOWN
from crdkit.apiserver.managedfields.typed.list_items import InvalidListItem, has_optional_keys
from crdkit.apiserver.managedfields.typed.validate import ValidationErrors, find_errors, validate
from crdkit.apiserver.managedfields.updater import Updater
from crdkit.apiserver.managedfields.value import equals
from crdkit.apiserver.managedfields.versions import TypedObject, Versions


class FieldManager:
    """Performs server-side apply and updates managedFields for one API version of a resource or subresource.

    ``reset`` gives, per API version, the fields that requests here cannot change, such as ``status``.

    For a built-in kind, pass ``empty``: the JSON that Go produces for an object with nothing set, such as ``{"spec":
    {}}``. Creating an object gives no ownership of those fields. Passing it also lets `create` and `update` skip
    most type checks, since built-in kinds are checked when the request is decoded.
    """

    def __init__(
        self,
        *,
        api_version: str,
        kind: str,
        versions: Versions,
        kube: KubeVersion,
        subresource: str = "",
        reset: Mapping[str, FieldSet] | None = None,
        empty: JsonObject | None = None,
    ) -> None:
        self.api_version: Final = api_version
        self.kind: Final = kind
        self.subresource: Final = subresource
        self._kube = kube
        self._updater = Updater(versions, reset or {}, kube)
        self._keeps_entries_on_failure = kube.has(Feature.FAILED_TRACKING_KEEPS_MANAGERS)
        self._type = versions.merge_type(api_version)
        self._needs_type_check = empty is None or has_optional_keys(self._type)
        self._empty = self._typed({"metadata": {}, **(empty or {}), "apiVersion": api_version, "kind": kind})

    @property
    def empty(self) -> JsonObject:
        """The blank object from which a create starts. It must not be modified."""
        blank: JsonObject = self._empty.value
        return blank

    def create(self, obj: JsonObject, manager: str, now: str) -> None:
        """Set the managedFields of an object being created, so that ``manager`` owns its fields, including defaults.

        If the client has sent entries, call `update` with the `empty` object instead.
        """
        obj["metadata"].pop("managedFields", None)
        if self._needs_type_check and find_errors(self._type, obj | {"metadata": None}, duplicates=True):
            return
        try:
            managed = self._updater.create(self._empty, obj, self._updater_id(manager), now)
        except InvalidListItem:
            return
        _set_managed_fields(obj, managed, self._kube)

    async def update(self, live: JsonObject, new: JsonObject, manager: str, now: str) -> None:
        """Set the managedFields of ``new`` so that ``manager`` owns the fields changed from the stored object ``live``.

        This is for updates and for patches other than apply. If the client sent valid managedFields in ``new``, they
        are the starting point. If ownership cannot be computed, for example because conversion fails, the write still
        succeeds, as in kube-apiserver. The object then keeps its stored managedFields or, before 1.37, loses them.
        """
        managed = self._initial_entries(live, new["metadata"].pop("managedFields", None))
        if not managed and live["metadata"].get("uid"):
            return
        updated = await self._updated_entries(live, new, managed, manager, now)
        if updated is not None:
            cap_update_managers(updated)
            _set_managed_fields(new, updated, self._kube)
        elif self._keeps_entries_on_failure and (stored := live["metadata"].get("managedFields")):
            new["metadata"]["managedFields"] = stored

    async def _updated_entries(
        self, live: JsonObject, new: JsonObject, managed: ManagedFields, manager: str, now: str
    ) -> ManagedFields | None:
        """Return the managedFields after an update from ``live`` to ``new``, or None if they cannot be computed."""
        if not _is_same_group_kind(live, new):
            return None
        if self._needs_type_check and (
            find_errors(self._type, _content(new, shared_with=live), duplicates=True)
            or find_errors(self._type, _differing_content(live, new), duplicates=True)
        ):
            return None
        try:
            return await self._updater.update(self._typed(live), new, managed, self._updater_id(manager), now)
        except ConversionFailed, InvalidListItem:
            return None

    async def apply(
        self, live: JsonObject | None, config: JsonObject, manager: str, *, force: bool, now: str
    ) -> JsonObject:
        """Server-side apply ``config`` to the stored object ``live`` (None on create), and return the merged object.

        The result has updated managedFields, but still needs defaulting and validation. Raises `StatusError`: 400
        for the wrong kind, 409 for conflicts unless ``force`` is set, and 500 for a schema mismatch or failed
        conversion.
        """
        self._check_kind(config)
        live = live or self._empty.value
        old = self._typed(live)
        managed = entries.read(live["metadata"].get("managedFields") or ()) or self._before_first_apply(old.value, now)
        if _has_managed_fields(config):
            raise bad_request("metadata.managedFields must be nil")
        self._validate(config, "failed to create typed patch object ({})", duplicates=False)
        if find_errors(self._type, _differing_content(old.value, config), duplicates=True):
            self._validate(old.value, "failed to create typed live object ({})", duplicates=True)

        applier = ManagerId(manager or UNKNOWN, APPLY, "", self.subresource)
        try:
            merged, managed, conflicts = await self._updater.apply(old, config, managed, applier, now)
        except (ConversionFailed, InvalidListItem) as error:
            raise unknown(str(error)) from error
        is_kubectl = manager == last_applied.KUBECTL
        if conflicts and not force:
            reject_conflicts(conflicts, allowed=last_applied.allowed_conflicts(old) if is_kubectl else EMPTY)

        new = without_managed_fields(merged)
        _set_managed_fields(new, managed, self._kube)
        if is_kubectl:
            last_applied.update_annotation(new, config)
        return new

    def _typed(self, obj: JsonObject) -> TypedObject:
        return TypedObject(without_managed_fields(obj), self._type, self.api_version)

    def _updater_id(self, manager: str) -> ManagerId:
        return ManagerId(manager or UNKNOWN, UPDATE, self.api_version, self.subresource)

    def _initial_entries(self, live: JsonObject, requested: Json) -> ManagedFields:
        """Choose the managedFields to which an update's changes will be added.

        Normally these are the ones in the stored object ``live``. Except through a subresource, a client can replace
        them by sending valid ones (``requested``), or clear them by sending ``[]`` or ``[{}]``.
        """
        stored = live["metadata"].get("managedFields")
        if requested is not None and not self.subresource and requested != stored:
            if requested in ([], [{}]):
                return {}
            with suppress(InvalidManagedFields):
                return entries.decode(requested)
        return entries.read(stored or ())

    def _before_first_apply(self, live: JsonObject, now: str) -> ManagedFields:
        """Return managedFields for an object that has none, giving all its fields to ``before-first-apply``.

        With that placeholder manager, a server-side apply that changes an existing field gets a conflict.
        """
        context = "failed to create manager for existing fields: failed to convert new object ({}) to smd typed"
        self._validate(live, context, duplicates=True)
        return self._updater.create(self._empty, live, self._updater_id("before-first-apply"), now)

    def _check_kind(self, config: JsonObject) -> None:
        api_version, kind = string_at(config, "apiVersion"), string_at(config, "kind")
        if (api_version, kind) != (self.api_version, self.kind):
            if api_version.count("/") > 1:
                api_version = kind = ""
            raise bad_request(f"invalid object type: {_format_kind(api_version, kind)}")

    def _validate(self, obj: JsonObject, context: str, *, duplicates: bool) -> None:
        """Raise `StatusError` (500) if an object has wrong types or unknown fields, which prevent server-side apply.

        ``context`` is a format string for the message's prefix, where ``{}`` becomes the object's name and kind.
        List items with the same key are also an error, unless ``duplicates`` is true.
        """
        try:
            validate(self._type, obj, duplicates=duplicates)
        except ValidationErrors as error:
            raise unknown(f"{context.format(self.describe(obj))}: {error}") from error

    def describe(self, obj: JsonObject) -> str:
        """Identify an object in an error message: ``namespace/name; group/version, Kind=Kind``."""
        namespace, name = (string_at(obj, "metadata", field) for field in ("namespace", "name"))
        return f"{namespace}/{name}; {_format_kind(self.api_version, self.kind)}"


def ignore_timestamp_changes(new: JsonObject, live: JsonObject) -> None:
    """Avoid a needless write when ``new`` differs from the stored object ``live`` only in managedFields timestamps.

    In that case the stored managedFields are put into ``new``, which makes the two objects equal.
    """
    updated, stored = new["metadata"].get("managedFields"), live["metadata"].get("managedFields")
    if (
        updated
        and stored
        and len(updated) == len(stored)
        and updated != stored
        and equals(without_managed_fields(new), without_managed_fields(live))
        and [{**entry, "time": ""} for entry in updated] == [{**entry, "time": ""} for entry in stored]
    ):
        new["metadata"]["managedFields"] = stored


def without_managed_fields(obj: JsonObject) -> JsonObject:
    """Return a shallow copy of an object without ``metadata.managedFields``."""
    metadata = dict(obj.get("metadata") or ())  # an apply may have set it to null
    metadata.pop("managedFields", None)
    return {**obj, "metadata": metadata}


def _content(obj: JsonObject, *, shared_with: JsonObject) -> JsonObject:
    """Return the top-level fields that an update replaced, other than metadata, so that only they are type-checked.

    A field of ``obj`` counts as replaced unless the stored object, ``shared_with``, holds the very same Python
    value.
    """
    return {name: value for name, value in obj.items() if name != "metadata" and value is not shared_with.get(name, ())}


def _differing_content(obj: JsonObject, validated: JsonObject) -> JsonObject:
    """Return the top-level fields of ``obj`` that still need a type check, given that ``validated`` has passed one.

    Fields with equal values in both are left out, and so is metadata.
    """
    return {name: value for name, value in obj.items() if name != "metadata" and value != validated.get(name)}


def _set_managed_fields(obj: JsonObject, managed: ManagedFields, kube: KubeVersion) -> None:
    if managed:
        obj["metadata"]["managedFields"] = entries.encode(managed, kube)


def _has_managed_fields(config: JsonObject) -> bool:
    """Return whether the body of a server-side apply has a ``metadata.managedFields`` list, which is not allowed."""
    metadata = config.get("metadata")
    value = metadata.get("managedFields") if isinstance(metadata, dict) else None
    return isinstance(value, list) and all(isinstance(entry, dict) for entry in value)


def _is_same_group_kind(live: JsonObject, new: JsonObject) -> bool:
    """Return whether an update keeps the object's API group and kind. Omitted values count as unchanged."""
    if new.get("kind") and new["kind"] != live.get("kind"):
        return False
    if new.get("apiVersion") == live.get("apiVersion"):
        return True
    api_version = string_at(new, "apiVersion")
    return not api_version or api_version.rpartition("/")[0] == string_at(live, "apiVersion").rpartition("/")[0]


def _format_kind(api_version: str, kind: str) -> str:
    group, _, version = api_version.rpartition("/")
    return f"{group}/{version}, Kind={kind}"
