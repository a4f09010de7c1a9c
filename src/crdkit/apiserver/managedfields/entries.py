"""Encoding and decoding of the entries in ``metadata.managedFields``."""

from collections.abc import Iterable
from typing import Final, NamedTuple

from crdkit.apimachinery.gocompat import fmt, json
from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apiserver.managedfields.fieldpath import sets
from crdkit.apiserver.managedfields.fieldpath.elements import InvalidElement
from crdkit.apiserver.managedfields.fieldpath.sets import FieldSet

APPLY: Final = "Apply"
UPDATE: Final = "Update"
_FIELDS_TYPE: Final = "FieldsV1"
_UNESCAPED: Final = (b"<", b">", b"&", b"\xe2", rb"\\b", rb"\\f")
"""What the JSON of a FieldsV1 tree may contain if `sets.unescaped` has changed it."""


class InvalidManagedFields(ValueError):
    """The managedFields sent by a client or a webhook are malformed."""


class ManagerId(NamedTuple):
    """The values that identify one entry in managedFields: manager name, operation, API version and subresource.

    ``api_version`` is empty for the Apply operation, where a manager has a single entry whichever version it uses.
    """

    name: str
    operation: str
    api_version: str
    subresource: str

    def sort_key(self) -> str:
        """Return a key that sorts field managers as kube-apiserver does, such as in conflict messages.

        The key is this identity as a JSON string: ``{"manager":"kubectl","operation":"Apply"}``.
        """
        parts = zip(("manager", "operation", "apiVersion", "subresource"), self, strict=True)
        return fmt.to_json(fmt.Ordered({name: value for name, value in parts if value}))

    def __str__(self) -> str:
        description = fmt.quote(self.name)
        if self.subresource:
            description += f" with subresource {fmt.quote(self.subresource)}"
        return f"{description} using {self.api_version}" if self.operation == UPDATE else description


@record
class VersionedSet:
    """The fields that a manager owns, their API version, and the time of its last change, if known."""

    fields: FieldSet
    api_version: str
    time: str = ""

    def with_fields(self, fields: FieldSet) -> VersionedSet:
        """Return a copy with the owned fields replaced by ``fields``, keeping the API version and time."""
        return VersionedSet(fields, self.api_version, self.time)


type ManagedFields = dict[ManagerId, VersionedSet]


def read(entries: Iterable[JsonObject]) -> ManagedFields:
    """Index the managedFields of a stored object by field manager, without validating them again."""
    managed: ManagedFields = {}
    for entry in entries:
        operation, api_version = entry["operation"], entry["apiVersion"]
        manager = ManagerId(
            entry.get("manager", ""), operation, "" if operation == APPLY else api_version, entry.get("subresource", "")
        )
        managed[manager] = VersionedSet(_canonical(entry.get("fieldsV1")), api_version, entry.get("time") or "")
    return managed


def _canonical(fields: FieldSet | None) -> FieldSet:
    """Return stored fields in the spelling of sets. Few need a change, and searching their JSON shows that quickly."""
    if not fields:
        return sets.EMPTY
    data = json.encode_without_floats(fields)
    return sets.decode(fields) if any(map(data.__contains__, _UNESCAPED)) else fields


def decode(entries: Iterable[JsonObject]) -> ManagedFields:
    """Validate and load managedFields from a client or a webhook. Raises `InvalidManagedFields`."""
    return read(_canonical_entry(entry, index) for index, entry in enumerate(entries))


def _canonical_entry(entry: JsonObject, index: int) -> JsonObject:
    if entry.get("operation") not in (APPLY, UPDATE):
        raise InvalidManagedFields("operation must be `Apply` or `Update`")
    if not entry.get("apiVersion"):
        raise InvalidManagedFields("apiVersion must not be empty")
    if not (fields_type := entry.get("fieldsType")):
        raise InvalidManagedFields(f"missing fieldsType in managed fields entry {index}")
    if fields_type != _FIELDS_TYPE:
        raise InvalidManagedFields(f"invalid fieldsType {fmt.quote(fields_type)} in managed fields entry {index}")
    try:
        return {**entry, "fieldsV1": sets.decode(entry.get("fieldsV1"))}
    except InvalidElement as error:
        raise InvalidManagedFields(f"error decoding set: {error}") from error


def encode(managed: ManagedFields, kube: KubeVersion) -> list[JsonObject]:
    """Return the JSON list for ``metadata.managedFields``, sorted as in kube-apiserver.

    The order is by operation, time, manager name, API version and subresource.
    """
    result = [_encode_entry(manager, owned) for manager, owned in sorted(managed.items(), key=_entry_order)]
    if kube.has(Feature.UNESCAPED_FIELD_KEYS) and rb"\\u" in json.encode_without_floats(result):
        for entry in result:
            entry["fieldsV1"] = sets.unescaped(entry["fieldsV1"])
    return result


def _entry_order(entry: tuple[ManagerId, VersionedSet]) -> tuple[str, ...]:
    manager, owned = entry
    return manager.operation, owned.time, manager.name, owned.api_version, manager.subresource


def _encode_entry(manager: ManagerId, owned: VersionedSet) -> JsonObject:
    entry: JsonObject = {"apiVersion": owned.api_version, "fieldsType": _FIELDS_TYPE, "fieldsV1": owned.fields}
    if manager.name:
        entry["manager"] = manager.name
    entry["operation"] = manager.operation
    if manager.subresource:
        entry["subresource"] = manager.subresource
    if owned.time:
        entry["time"] = owned.time
    return entry
