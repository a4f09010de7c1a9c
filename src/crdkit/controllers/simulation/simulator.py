"""The base class of the controllers that make workloads, such as Deployments, appear to run."""

from __future__ import annotations

from abc import abstractmethod
from collections.abc import Callable, Sequence
from typing import ClassVar, Final

from typing_extensions import override

from crdkit.auth.user import MASTERS, User
from crdkit.controllers.client import ignore_concurrent_changes
from crdkit.controllers.controller import Controller
from crdkit.controllers.events import warning_event
from crdkit.controllers.simulation.objects import (
    WORKLOADS,
    annotation,
    controller_key,
    digest,
    is_deleted,
    key_of,
)
from crdkit.gocompat import json
from crdkit.meta.status import StatusError
from crdkit.meta.time_slice import time_sliced
from crdkit.meta.types import JsonObject
from crdkit.scheme.equality import semantic_equal
from crdkit.scheme.kinds import EVENT, NAMESPACE, BuiltinKind
from crdkit.storage.types import Event

ANNOTATION: Final = "crdkit/simulate"
USER: Final = User("system:kube-controller-manager", (MASTERS, "system:authenticated"))
_OUTCOMES: Final = ("succeed", "running", "pending", "fail")
_RETRY_SECONDS: Final = 1.0


class Simulator(Controller):
    """The base class of controllers that imitate what a real cluster does with one ``kind``, such as Deployment.

    Subclasses implement `simulate`. The objects that they write, such as pods, go through admission like any others.
    """

    kind: ClassVar[BuiltinKind]
    depends_on: ClassVar[tuple[BuiltinKind, ...]] = ()
    """A change to an object of these kinds queues its controlling owner, or else every object in its namespace."""

    @abstractmethod
    async def simulate(self, obj: JsonObject) -> None:
        """Do what a real cluster would for an object, such as creating its pods, and edit its status in place.

        The caller saves the status. Raises `StatusError` if a write is rejected.
        """

    @override
    async def start(self) -> None:
        await super().start()
        for kind in self.depends_on:
            self.subscribe(kind.prefix, self._on_dependency_event)
        for kind in (NAMESPACE, *WORKLOADS):
            self.subscribe(kind.prefix, self._on_annotation_event)

    @override
    def on_event(self, event: Event) -> None:
        self.queue.add(event.key)

    def affected_keys(self, dependency: JsonObject) -> list[str]:
        """Return the storage keys of the objects to reconcile when a related object, such as a pod, changes.

        A key that ends in ``/`` stands for all objects under that prefix.
        """
        return [controller_key(dependency, [self.kind]) or key_of(self.kind, dependency)]

    def _on_dependency_event(self, event: Event) -> None:
        for value in filter(None, _values(event)):
            self.queue.add(*self.affected_keys(json.decode(value)))

    def _on_annotation_event(self, event: Event) -> None:
        new, old = (annotation(json.decode(value), ANNOTATION) if value else "" for value in _values(event))
        if new != old:
            self.queue.add(self.prefix)

    @override
    async def reconcile(self, key: str) -> None:
        if key.endswith("/"):
            self.queue.add(*(entry.key for entry in self.cache.list(key).entries))
        elif (obj := self.get(key)) and not is_deleted(obj):
            try:
                await self.simulate(obj)
                await self.update(self.kind, obj, "status")
            except StatusError as error:
                await self.retry(obj, error, "FailedSync")

    async def retry(self, obj: JsonObject, error: StatusError, reason: str) -> None:
        """Schedule another attempt to reconcile an object after a write failed with ``error``.

        Unless the error is a 404 or 409, it is also reported in a Warning Event with the given ``reason``.
        """
        self.queue.add_after(key_of(self.kind, obj, obj["metadata"]["name"]), _RETRY_SECONDS)
        if error.code not in (404, 409):
            await self.warn(obj, reason, str(error))

    async def outcome(self, obj: JsonObject) -> str:
        """Return how an object should behave in the simulation: ``succeed``, ``running``, ``pending`` or ``fail``.

        This is the ``crdkit/simulate`` annotation of the object, or else of its nearest owning workload, or else of
        its namespace. The default is ``succeed``. An invalid value causes a Warning Event and counts as ``pending``.
        """
        sources = [obj]
        while len(sources) < 3 and (key := controller_key(sources[-1], WORKLOADS)) and (owner := self.get(key)):
            sources.append(owner)
        sources += filter(None, [self.get(NAMESPACE.prefix + obj["metadata"]["namespace"])])
        value = next(filter(None, (annotation(source, ANNOTATION) for source in sources)), "succeed")
        if value in _OUTCOMES:
            return value
        await self.warn(obj, "InvalidAnnotation", f"{ANNOTATION} must be one of {', '.join(_OUTCOMES)}, not {value!r}")
        return "pending"

    def get(self, key: str) -> JsonObject | None:
        """Return a copy of the object at a storage key, or None."""
        if (entry := self.cache.get(key)) is None:
            return None
        obj: JsonObject = json.decode(entry.value)
        obj["metadata"]["resourceVersion"] = str(entry.revision)
        return obj

    async def scan(self, prefix: str, is_candidate: Callable[[bytes], bool]) -> list[JsonObject]:
        """List the objects under a key prefix, such as ``/registry/pods/default/``, that are not being deleted.

        ``is_candidate`` is a cheap filter on the stored JSON, which avoids decoding irrelevant objects.
        """
        return [
            obj
            async for entry in time_sliced(self.cache.list(prefix).entries)
            if is_candidate(entry.value) and (obj := self.get(entry.key)) and not is_deleted(obj)
        ]

    async def create(self, kind: BuiltinKind, obj: JsonObject) -> JsonObject:
        """Create an object and return it as stored."""
        return await self.client.write("create", kind, obj | {"apiVersion": kind.api_version, "kind": kind.kind}, USER)

    async def ensure(self, kind: BuiltinKind, obj: JsonObject) -> JsonObject:
        """Return the stored object with the name of ``obj``, creating it if it is missing."""
        return self.get(key_of(kind, obj, obj["metadata"]["name"])) or await self.create(kind, obj)

    async def update(self, kind: BuiltinKind, obj: JsonObject, subresource: str = "") -> None:
        """Write ``obj`` to the server if it differs from the stored object, and copy the response into ``obj``."""
        stored = self.get(key_of(kind, obj, obj["metadata"]["name"]))
        if stored and not semantic_equal(kind.type_name, obj, stored, self.registry.kube):
            obj.update(await self.client.write("update", kind, obj, USER, subresource))

    async def delete(self, kind: BuiltinKind, objects: Sequence[JsonObject]) -> None:
        """Delete those of the objects that are not terminating already."""
        async for obj in time_sliced([obj for obj in objects if not is_deleted(obj)]):
            key = key_of(kind, obj, obj["metadata"]["name"])
            options = {"preconditions": {"uid": obj["metadata"]["uid"]}}
            with ignore_concurrent_changes():
                await self.client.delete(self.registry.resource_of(kind), key, options, USER)

    async def warn(self, obj: JsonObject, reason: str, message: str) -> None:
        """Create a Warning Event about ``obj``, at most once for each ``reason`` and ``metadata.generation``."""
        metadata = obj["metadata"]
        namespace = self.get(NAMESPACE.prefix + metadata.get("namespace", "default"))
        if namespace is None or is_deleted(namespace):
            return
        name = f"{self.kind.kind.lower()}.{digest([metadata['uid'], metadata.get('generation'), reason])}"
        event = warning_event(obj, name=name, component="crdkit-simulation", reason=reason, message=message)
        await self.ensure(EVENT, event)


def _values(event: Event) -> tuple[bytes, bytes]:
    """Return an object's stored JSON after and before a change, with empty bytes where it did not exist."""
    return event.value, event.previous.value if event.previous else b""
