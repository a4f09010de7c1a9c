"""Validation, field selectors and table columns for core/v1 Events.

Events written through events.k8s.io are stored in this version too.
"""

from collections.abc import Iterator, Mapping
from dataclasses import replace
from typing import Final, override

from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.errors import FieldError
from crdkit.apimachinery.meta.paths import ROOT
from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apimachinery.meta.validation import names
from crdkit.apiserver.registry.delete_options import DeleteOptions
from crdkit.apiserver.registry.strategy import FieldGetter
from crdkit.apiserver.registry.tables.builder import column, object_name
from crdkit.apiserver.registry.tables.durations import elapsed
from crdkit.apiserver.registry.tables.table import NAME
from crdkit.apiserver.resources.builtin.checks import QUALIFIED_NAME
from crdkit.apiserver.resources.builtin.fields import string_field
from crdkit.apiserver.resources.builtin.strategy import BuiltinStrategy

REFERENCE_FIELDS: Final = {
    "kind": "Kind",
    "namespace": "Namespace",
    "name": "Name",
    "uid": "UID",
    "apiVersion": "APIVersion",
    "resourceVersion": "ResourceVersion",
    "fieldPath": "FieldPath",
}
"""The JSON and Go names of the fields of an ObjectReference."""
_MAX_BYTES: Final = {"reportingInstance": 128, "action": 128, "reason": 128, "message": 1024}


def _first_seen(event: JsonObject) -> str:
    return elapsed(event.get("firstTimestamp") or event.get("eventTime") or "")


def _last_seen(event: JsonObject) -> str:
    if "series" in event:
        return elapsed(event["series"].get("lastObservedTime") or "")
    return elapsed(event["lastTimestamp"]) if event.get("lastTimestamp") else _first_seen(event)


def _count(event: JsonObject) -> Json:
    return event["series"].get("count", 0) if "series" in event else event.get("count", 1)


def _involved_object(event: JsonObject) -> Json:
    involved = event["involvedObject"]
    kind = involved.get("kind", "").lower()
    return f"{kind}/{involved['name']}" if involved.get("name") else kind


def _source(event: JsonObject) -> str:
    instance = event["source"].get("host") or event["reportingInstance"]
    return f"{_component(event)}, {instance}" if instance else _component(event)


class EventStrategy(BuiltinStrategy):
    """Validates core/v1 Events. Most checks apply only to new-style Events, which have an ``eventTime``."""

    allow_create_on_update = True
    controller_field = "reportingComponent"
    """This API version's name for the reporting controller."""
    validate_name = staticmethod(names.path_segment)
    table_columns = (
        column("Last Seen", "The time since it last happened.", _last_seen),
        column("Type", "Normal or Warning.", string_field("type")),
        column("Reason", "A short code for what happened.", string_field("reason")),
        column("Object", "The kind and name of the affected object.", _involved_object),
        column(
            "Subobject",
            "The part of the object, such as a container.",
            string_field("involvedObject.fieldPath"),
            wide=True,
        ),
        column("Source", "Who reported it.", _source, wide=True),
        column("Message", "An explanation for users.", lambda event: event.get("message", "").strip()),
        column("First Seen", "The time since it first happened.", _first_seen, wide=True),
        column("Count", "How often it happened.", _count, wide=True),
        (replace(NAME, priority=1), object_name),
    )

    @override
    def deletion_finalizers(self, finalizers: list[str], options: DeleteOptions) -> list[str]:
        return finalizers  # The garbage collector ignores Events.

    @override
    def validate_object(self, obj: JsonObject) -> Iterator[FieldError]:
        involved, namespace = obj["involvedObject"].get("namespace", ""), obj["metadata"].get("namespace", "")
        is_legacy = obj.get("eventTime") is None
        if is_legacy:
            namespace_matches = namespace == (involved or "default")
        else:
            namespace_matches = involved or namespace in ("default", "kube-system")
        if not namespace_matches:
            yield errors.invalid(ROOT / "involvedObject" / "namespace", involved, "does not match event.namespace")
        if is_legacy:
            return
        controller = obj["reportingComponent"]
        if not controller:
            yield errors.required(ROOT / self.controller_field)
        yield from QUALIFIED_NAME(controller, ROOT / self.controller_field, self.scope)
        for field, limit in _MAX_BYTES.items():
            if not obj.get(field) and field != "message":
                yield errors.required(ROOT / field)
            if len(obj.get(field, "").encode("utf-8", "surrogatepass")) > limit:
                yield errors.invalid(ROOT / field, "", f"can have at most {limit} characters")

    @override
    def selectable_fields(self) -> Mapping[str, FieldGetter]:
        paths = ("reason", "reportingComponent", "type", *(f"involvedObject.{field}" for field in REFERENCE_FIELDS))
        return {"source": _component, **{path: string_field(path) for path in paths}}


def _component(event: JsonObject) -> str:
    return str(event["source"].get("component") or event["reportingComponent"])
