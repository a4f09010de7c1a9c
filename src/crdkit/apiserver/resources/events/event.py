"""Serves events.k8s.io/v1 Events, which are stored as core/v1 Events but have other field names and stricter rules."""

from collections.abc import Iterator, Mapping
from typing import Final, override

from crdkit.apimachinery.gocompat import fmt
from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.errors import FieldError
from crdkit.apimachinery.meta.paths import ROOT
from crdkit.apimachinery.meta.status import GroupResource
from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apimachinery.meta.validation import names, objectmeta
from crdkit.apimachinery.scheme.decoding import normalize
from crdkit.apimachinery.scheme.kinds import EVENT, BuiltinKind
from crdkit.apiserver.registry.metadata import METADATA_PATH
from crdkit.apiserver.registry.strategy import FieldGetter
from crdkit.apiserver.registry.tables.table import Table
from crdkit.apiserver.resources.builtin.fields import internal_struct, string_field
from crdkit.apiserver.resources.core import event as core_event

_CORE_NAMES: Final = {
    "reportingController": "reportingComponent",
    "regarding": "involvedObject",
    "note": "message",
    "deprecatedSource": "source",
    "deprecatedFirstTimestamp": "firstTimestamp",
    "deprecatedLastTimestamp": "lastTimestamp",
    "deprecatedCount": "count",
}
_EVENTS_NAMES: Final = {core: name for name, core in _CORE_NAMES.items()}
# kube-apiserver checks reason twice, and clients see both errors.
_IMMUTABLE: Final = (
    "involvedObject",
    "reason",
    "message",
    "source",
    "firstTimestamp",
    "lastTimestamp",
    "count",
    "reason",
    "type",
    "eventTime",
    "action",
    "related",
    "reportingComponent",
    "reportingInstance",
)


class EventStrategy(core_event.EventStrategy):
    """Validates events.k8s.io Events and converts them to and from core/v1.

    Validation runs on the core/v1 form, so errors name its fields, such as ``involvedObject`` for ``regarding``.
    """

    controller_field = "reportingController"

    @override
    def to_storage(self, obj: JsonObject) -> JsonObject:
        return self._convert(obj, EVENT, _CORE_NAMES)

    @override
    def from_storage(self, obj: JsonObject) -> JsonObject:
        return self._convert(obj, self.kind, _EVENTS_NAMES)

    def _convert(self, event: JsonObject, kind: BuiltinKind, new_names: Mapping[str, str]) -> JsonObject:
        renamed = {new_names.get(name, name): value for name, value in event.items()}
        return normalize(kind.type_name, renamed | {"apiVersion": kind.api_version}, kube=self.kube)

    @override
    def validate_object(self, obj: JsonObject) -> Iterator[FieldError]:
        event = self.to_storage(obj)
        yield from super().validate_object(event)
        yield from objectmeta.check_create(
            event["metadata"], METADATA_PATH, namespaced=True, name_check=names.dns1123_subdomain, kube=self.kube
        )
        yield from _validate_series(event.get("series"))
        if event.get("eventTime") is None:
            yield errors.required(ROOT / "eventTime")
        if (event_type := event.get("type", "")) not in ("Normal", "Warning"):
            yield errors.invalid(ROOT / "type", "", f"has invalid value: {event_type}")
        for field in ("firstTimestamp", "lastTimestamp", "count", "source"):
            if event.get(field):
                yield errors.invalid(ROOT / field, "", "needs to be unset")

    @override
    def validate_update(self, new: JsonObject, old: JsonObject) -> Iterator[FieldError]:
        new, old = self.to_storage(new), self.to_storage(old)
        yield from super().validate_object(new)
        if new.get("series") != old.get("series"):
            yield from _validate_series(new.get("series"))
        for field in _IMMUTABLE:
            if new.get(field) != old.get(field):
                path = ROOT / (self.controller_field if field == "reportingComponent" else field)
                yield errors.invalid(path, _error_value(field, new.get(field)), "field is immutable")

    @override
    def error_group_kind(self, obj: JsonObject) -> GroupResource:
        return GroupResource("", "Event")

    @override
    def selectable_fields(self) -> Mapping[str, FieldGetter]:
        regarding = (f"regarding.{field}" for field in core_event.REFERENCE_FIELDS)
        return {path: string_field(path) for path in ("reason", "reportingController", "type", *regarding)}

    @override
    def table(self) -> Table:
        core_table = super().table()
        # The conversion visits every field.
        return Table(
            core_table.columns, lambda event: core_table.cells(self.to_storage(event)), reads_managed_fields=True
        )


def _validate_series(series: JsonObject | None) -> Iterator[FieldError]:
    if series is None:
        return
    if series.get("count", 0) < 2:
        yield errors.invalid(ROOT / "series" / "count", "", "should be at least 2")
    if series.get("lastObservedTime") is None:
        yield errors.required(ROOT / "series" / "lastObservedTime")


def _error_value(field: str, value: Json) -> Json:
    """Return the value to show for an Event's ``field`` in a "field is immutable" error, as kube-apiserver does.

    For example, an unset ``count`` is shown as 0, and ``source`` as the Go struct ``core.EventSource``.
    """
    match field:
        case "involvedObject":
            return internal_struct("core.ObjectReference", value, core_event.REFERENCE_FIELDS)
        case "related":
            return (
                None if value is None else internal_struct("&core.ObjectReference", value, core_event.REFERENCE_FIELDS)
            )
        case "source":
            return internal_struct("core.EventSource", value, {"component": "Component", "host": "Host"})
        case "firstTimestamp" | "lastTimestamp" | "eventTime":
            return value or fmt.Typed(None, "null")
        case _:
            return value or (0 if field == "count" else "")
