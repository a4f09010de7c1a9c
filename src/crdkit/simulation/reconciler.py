"""The base class of the simulation's controllers, with the API requests that they share.

Each controller should consist only of its decisions, such as which pods a Job needs next. Everything around those is
the same for all, and is here: which changes queue an object, how orphans are adopted, how pods are created in batches,
and how a rejected request becomes an Event and a retry.
"""

import asyncio
from abc import abstractmethod
from collections.abc import Awaitable, Callable, Iterable, Sequence
from functools import partial
from itertools import islice
from typing import ClassVar, Final, override

from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.status import StatusError, failure
from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apimachinery.scheme.kinds import BuiltinKind
from crdkit.apiserver.auth.user import User
from crdkit.apiserver.controllers.client import controller_user, is_concurrent_change
from crdkit.apiserver.controllers.controller import Controller
from crdkit.apiserver.resources.registry import Registry
from crdkit.apiserver.storage.types import Event
from crdkit.apiserver.trace.decisions import because
from crdkit.apiserver.trace.entries import Category, subject_of
from crdkit.simulation.clock import Clock
from crdkit.simulation.informers import Informers
from crdkit.simulation.objects import (
    POD,
    controller_of,
    controller_reference,
    is_deleted,
    name_of,
    namespace_of,
    selects,
    uid_of,
    with_metadata,
)
from crdkit.simulation.recorder import INVALID_ANNOTATION, NOT_SIMULATED, EventSource, MissingRule, Recorder

MAX_BYTES_PER_KIND: Final = 32 * 1024 * 1024
"""The simulation creates no more objects of a kind once they take this much storage."""
BATCH: Final = 64
"""The most objects that one pass creates or deletes, so that it soon notices changes to their owner."""
_RETRY_SECONDS: Final = 1.0
_PAUSE_PER_POD: Final = 0.0003


@record
class Environment:
    """The parts that the controllers of one simulation share."""

    registry: Registry
    informers: Informers
    recorder: Recorder
    clock: Clock


class Reconciler(Controller):
    """A controller for the objects of one ``kind``. Subclasses implement `sync`, and call `watch` for related kinds.

    ``component`` names the controller in Events, and is the name of its ServiceAccount.
    """

    kind: BuiltinKind
    component: ClassVar[str]
    workers = 4

    def __init__(self, environment: Environment, kind: BuiltinKind | None = None) -> None:
        super().__init__(environment.registry)
        self.kind = kind or self.kind
        self.prefix = self.kind.prefix
        self.informers, self.clock, self._recorder = environment.informers, environment.clock, environment.recorder
        self.objects = self.informers[self.kind]
        self._child_kinds: list[BuiltinKind] = []
        self.setup()

    def setup(self) -> None:
        """Create the controller's own state, and `watch` the kinds that it depends on."""

    def is_relevant(self, obj: JsonObject) -> bool:
        """Return whether the controller has anything to do with an object. This must be quick."""
        return True

    @abstractmethod
    async def sync_object(self, obj: JsonObject) -> None:
        """Bring the cluster a step closer to what ``obj`` asks for. A `StatusError` is reported and retried."""

    async def sync_absent(self, key: str) -> None:
        """Clean up after the object at a storage key, which no longer exists or is no longer relevant."""

    def user(self, obj: JsonObject) -> User:
        """Return the user that writes ``obj``."""
        return controller_user(self.component)

    def selector(self, obj: JsonObject) -> JsonObject:
        """Return the LabelSelector of a workload's children."""
        selector: JsonObject = obj["spec"]["selector"]
        return selector

    def changing_pods(self, obj: JsonObject) -> int:
        """Return the number of a workload's pods that are about to change, and so to cause further passes."""
        return 0

    # The work queue

    @override
    def on_event(self, event: Event) -> None:
        if (obj := self.objects.at(event.key)) is None or self.is_relevant(obj):
            self.queue.add(event.key)

    @override
    async def reconcile(self, key: str) -> None:
        if (delay := self.objects.reaction_delay(key)) and not self._is_urgent(key):
            await asyncio.sleep(delay)
        self.clock.cancel((self, key))
        obj = self.objects.at(key)
        try:
            with because(f"{subject_of(obj)} was reconciled" if obj else ""):
                await (self.sync_object(obj) if obj and self.is_relevant(obj) else self.sync_absent(key))
        except StatusError as error:
            self.queue.add_after(key, _RETRY_SECONDS)
            if obj is not None and (error.status.get("reason") == "AlreadyExists" or not is_concurrent_change(error)):
                self.warn(obj, error.reason if isinstance(error, RequestFailed) else "FailedSync", str(error))
        if obj is not None:
            await self.pace(self.changing_pods(obj))

    def _is_urgent(self, key: str) -> bool:
        """Return whether a workload has orphans to adopt, or is being deleted so that its successor may have some.

        Real controllers adopt within milliseconds, and a client that deletes the new workload at once relies on that.
        """
        obj = self.objects.at(key)
        if obj is None or not self._child_kinds:
            return False
        orphans = (orphan for kind in self._child_kinds for orphan in self._orphans(obj, kind))
        return is_deleted(obj) or any(selects(self.selector(obj), orphan) for orphan in orphans)

    def _orphans(self, owner: JsonObject, kind: BuiltinKind) -> list[JsonObject]:
        """Return the orphans that have the ``matchLabels`` of a workload."""
        return self.informers[kind].orphans(namespace_of(owner), self.selector(owner).get("matchLabels", {}))

    async def pace(self, pods: int) -> None:
        """Pause after a pass over many pods, so that the next pass handles many of their changes at once."""
        if pods > BATCH:
            await asyncio.sleep(pods * _PAUSE_PER_POD)

    def key_of(self, obj: JsonObject) -> str:
        """Return the work queue key of an object of this controller's kind."""
        return self.objects.key(namespace_of(obj), name_of(obj))

    def watch(self, kind: BuiltinKind, affected: Callable[[JsonObject], Iterable[JsonObject | None]]) -> None:
        """Reconcile the objects that ``affected`` returns for an object of ``kind``, before and after it changes."""

        def on_change(*versions: JsonObject | None) -> None:
            keys = [self.key_of(obj) for version in versions if version for obj in affected(version) if obj]
            if keys:
                self.queue.add(*keys)

        self.informers[kind].handlers.append(on_change)

    def watch_children(self, kind: BuiltinKind) -> None:
        """Reconcile an object when a child of ``kind`` changes, or an orphan that it might adopt."""

        def owners(child: JsonObject) -> list[JsonObject | None]:
            if controller_of(child):
                return [self.informers.controller(child, (self.kind,))]
            if self.informers[kind].get(namespace_of(child), name_of(child)):
                return [*self.objects.selecting(child)]
            return [*self.objects.in_namespace(namespace_of(child))]  # Any of them may be waiting for its name.

        self._child_kinds.append(kind)
        self.watch(kind, owners)

    def wake_at(self, obj: JsonObject, due: float) -> None:
        """Reconcile an object again at a time on the simulation's clock. Infinity means never."""
        if due != float("inf"):
            key = self.key_of(obj)
            self.clock.call_at((self, key), due, partial(self.queue.add, key))

    # Events

    def notify(self, obj: JsonObject, reason: str, message: str) -> None:
        """Report a Normal Event about an object."""
        self._recorder.record(obj, "Normal", reason, message, EventSource(self.component, self.user(obj)))

    def warn(self, obj: JsonObject, reason: str, message: str, category: Category = Category.BLOCKED) -> None:
        """Report a Warning Event about an object. One that a real cluster lacks is also a note of some category."""
        if reason in (NOT_SIMULATED, INVALID_ANNOTATION):
            self.note(
                obj, category, f"{message}; {MissingRule.remedy}" if isinstance(message, MissingRule) else message
            )
        self._recorder.record(obj, "Warning", reason, message, EventSource(self.component, self.user(obj)))

    def note(self, obj: JsonObject, category: Category, message: str) -> None:
        """Add a decision about an object to the trace, without an Event. For a pod, it is about its workload."""
        if self.registry.trace is not None:
            self._recorder.note(self.informers.workload(obj) if self.kind is POD else obj, category, message)

    # Requests

    async def create(self, kind: BuiltinKind, obj: JsonObject) -> JsonObject:
        """Create an object and return it. Raises `RequestFailed` if it is rejected, or the kind is at its limit."""
        if self.informers[kind].size >= MAX_BYTES_PER_KIND:
            message = f"the simulation creates no more {kind.plural} once they take {MAX_BYTES_PER_KIND >> 20} MiB"
            raise RequestFailed(NOT_SIMULATED, failure(403, "Forbidden", message))
        try:
            return await self.client.write("create", kind, obj, self.user(obj))
        except StatusError as error:
            raise RequestFailed("FailedCreate", error.status) from error

    async def update(self, kind: BuiltinKind, obj: JsonObject) -> JsonObject:
        """Update an object, provided that it still has the same resourceVersion, and return it."""
        return await self.client.write("update", kind, obj, self.user(obj))

    async def update_status(self, kind: BuiltinKind, obj: JsonObject, status: JsonObject) -> JsonObject:
        """Replace the status of an object unless it is equivalent, and return the object."""
        if is_equivalent(status, obj["status"]):
            return obj
        return await self.client.write("update", kind, obj | {"status": status}, self.user(obj), "status")

    async def delete(self, kind: BuiltinKind, obj: JsonObject, **options: Json) -> None:
        """Delete an object, unless it is already gone. ``options`` are fields of the DeleteOptions."""
        informer = self.informers[kind]
        key = informer.key(namespace_of(obj), name_of(obj))
        options = {"preconditions": {"uid": uid_of(obj)}, "propagationPolicy": "Background"} | options
        informer.own_deletions.add(key)
        try:
            await self.client.delete(self.registry.resource_of(kind), key, options, self.user(obj))
        except StatusError as error:
            if not is_concurrent_change(error):
                raise RequestFailed("FailedDelete", error.status) from error
        finally:
            informer.own_deletions.discard(key)

    async def create_pods(self, owner: JsonObject, pods: Iterable[JsonObject]) -> None:
        """Create a batch of the pods for ``owner``. Their events cause another pass, which creates more."""

        async def create(pod: JsonObject) -> None:
            self.notify(owner, "SuccessfulCreate", f"Created pod: {name_of(await self.create(POD, pod))}")

        await self.in_batches(create, pods)

    async def delete_pods(self, owner: JsonObject, pods: Iterable[JsonObject]) -> None:
        """Delete a batch of the pods of ``owner``."""

        async def delete(pod: JsonObject) -> None:
            await self.delete(POD, pod)
            self.notify(owner, "SuccessfulDelete", f"Deleted pod: {name_of(pod)}")

        await self.in_batches(delete, pods)

    async def in_batches(self, request: Callable[[JsonObject], Awaitable[object]], items: Iterable[JsonObject]) -> None:
        """Send a request for each of the first `BATCH` items: one, then two at once, then four, until one fails."""
        remaining, size = islice(items, BATCH), 1
        while batch := list(islice(remaining, size)):
            for result in await asyncio.gather(*map(request, batch), return_exceptions=True):
                if isinstance(result, BaseException):
                    raise result
            size = min(2 * size, 16)

    async def claim(
        self, owner: JsonObject, kind: BuiltinKind, belongs: Callable[[JsonObject], bool]
    ) -> Sequence[JsonObject]:
        """Return the objects of ``kind`` that ``owner`` controls, after adopting orphans and releasing strays.

        ``belongs`` decides whether an object should be controlled by ``owner``.
        """
        informer = self.informers[kind]
        strays = [child for child in informer.controlled_by(owner) if not belongs(child)]
        await self.release_and_adopt(owner, kind, strays, belongs)
        return informer.controlled_by(owner)

    async def release_and_adopt(
        self, owner: JsonObject, kind: BuiltinKind, strays: Iterable[JsonObject], belongs: Callable[[JsonObject], bool]
    ) -> None:
        """Release some children of ``owner``, and adopt the orphans that its selector and ``belongs`` accept."""
        if is_deleted(owner):
            return
        for child in strays:
            await self.update(kind, with_metadata(child, ownerReferences=_other_owners(child, owner)))
        for child in self._orphans(owner, kind):
            if not is_deleted(child) and belongs(child):
                owners = [*_other_owners(child, owner), controller_reference(owner)]
                await self.update(kind, with_metadata(child, ownerReferences=owners))


class RequestFailed(StatusError):
    """A controller's request was rejected. ``reason`` is that of the Event which reports it, such as FailedCreate."""

    def __init__(self, reason: str, status: JsonObject) -> None:
        super().__init__(status)
        self.reason = reason


def is_equivalent(first: Json, second: Json) -> bool:
    """Return whether two JSON values differ only in fields that are null, zero, false or empty, which the API omits."""
    if first == second:
        return True
    if isinstance(first, list) and isinstance(second, list):
        return len(first) == len(second) and all(map(is_equivalent, first, second))
    if isinstance(first, dict) and isinstance(second, dict):
        return all(is_equivalent(first.get(name), second.get(name)) for name in first.keys() | second.keys())
    return _is_empty(first) and _is_empty(second)


def _is_empty(value: Json) -> bool:
    if isinstance(value, dict):
        return all(map(_is_empty, value.values()))
    return not value


def _other_owners(child: JsonObject, owner: JsonObject) -> list[JsonObject]:
    return [
        reference for reference in child["metadata"].get("ownerReferences", ()) if reference["uid"] != uid_of(owner)
    ]
