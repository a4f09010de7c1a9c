"""Events: one store behind two APIs. What events.k8s.io/v1 reads and writes is stored as core/v1 has it."""

from __future__ import annotations

from crdkit.gocompat import json
from crdkit.meta.errors import FieldError
from crdkit.meta.status import GroupResource
from crdkit.meta.types import JsonObject
from crdkit.meta.version import KubeVersion
from crdkit.registry.encoding.serialization import Parts, SerializationCache
from crdkit.registry.plainresource import PlainEndpoint, PlainResource
from crdkit.resources.core import event
from crdkit.scheme.kinds import EVENTS_V1_EVENT


class EventResource(PlainResource):
    """Events of events.k8s.io/v1."""

    creates_plain = False

    def __init__(self, kube: KubeVersion) -> None:
        super().__init__(EVENTS_V1_EVENT, event.EVENT, kube)
        self.stored_api_version = "v1"
        self.stored_head = self.style.head(self.stored_api_version, self.kind)
        self.serializations = SerializationCache(self.stored_head, self.style.head(self.api_version, self.kind))
        self.main = EventEndpoint(self)

    async def load(self, value: bytes) -> JsonObject:
        return event.from_core(json.decode(value))

    async def dump(self, obj: JsonObject) -> Parts:
        return self.style.parts(event.to_core(obj))

    def supports_field(self, field: str) -> bool:
        return event.NEW_SELECTABLE.get(field) in event.SELECTABLE or super().supports_field(field)

    def unsupported_field_message(self, field: str) -> str:
        return f"field label not supported: {field}"

    def field_value(self, obj: JsonObject, field: str) -> str:
        known = event.NEW_SELECTABLE.get(field)
        return super().field_value(obj, field) if known is None else event.SELECTABLE[known](event.to_core(obj))

    def check_content(self, obj: JsonObject) -> list[FieldError]:
        stored = event.to_core(obj)
        return [*event.check_core(stored, self.kube), *event.check_new(stored, self.kube)]

    def check_change(self, new: JsonObject, old: JsonObject) -> list[FieldError]:
        stored = event.to_core(new)
        return [*event.check_core(stored, self.kube), *event.check_change(stored, event.to_core(old))]


class EventEndpoint(PlainEndpoint):
    """Events as a whole. Refusals tell them as what is stored."""

    def told_as(self, obj: JsonObject) -> GroupResource:
        return GroupResource("", self.kind)

    def is_plain(self, made: JsonObject) -> bool:
        del made
        return False
