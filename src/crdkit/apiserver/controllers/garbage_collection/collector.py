"""The garbage collector, which deletes objects whose ownerReferences all point to deleted owners.

It rebuilds its state from the stored objects at start-up, so an interrupted cascading deletion resumes.
"""

import asyncio
import logging
import time
from collections.abc import Iterable
from typing import Final, override

from crdkit.apimachinery.gocompat import fmt, json
from crdkit.apimachinery.meta.status import PlainTextError, StatusError, internal_error
from crdkit.apimachinery.meta.time_slice import time_sliced
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.scheme.kinds import CUSTOM_RESOURCE_DEFINITION, EVENT
from crdkit.apiserver.aggregation.client import ExtensionError
from crdkit.apiserver.controllers.client import controller_user
from crdkit.apiserver.controllers.controller import Controller
from crdkit.apiserver.controllers.events import new_event
from crdkit.apiserver.controllers.garbage_collection.decision import (
    Delete,
    Owner,
    OwnerState,
    RemoveFinalizer,
    RemoveOwners,
    decide,
    default_policy,
    orphans_dependents,
    waits_for_dependents,
)
from crdkit.apiserver.controllers.garbage_collection.index import DependencyIndex
from crdkit.apiserver.controllers.garbage_collection.kinds import KindMapper
from crdkit.apiserver.controllers.garbage_collection.objects import NotServed, Objects, is_remote
from crdkit.apiserver.controllers.garbage_collection.owners import OwnerResolver
from crdkit.apiserver.controllers.garbage_collection.remote import RemoteObjects
from crdkit.apiserver.controllers.garbage_collection.waitlist import Waitlist
from crdkit.apiserver.controllers.work_queue import WorkQueue
from crdkit.apiserver.registry.encoding.serialization import decode_metadata
from crdkit.apiserver.resources.registry import Registry
from crdkit.apiserver.storage.types import Entry, Event, EventKind
from crdkit.apiserver.trace.decisions import because
from crdkit.apiserver.trace.entries import Category, Note, Subject, subject_of

logger = logging.getLogger(__name__)

_COMPONENT: Final = "garbage-collector-controller"
USER: Final = controller_user("generic-garbage-collector")
_MAX_DESCRIBED_OWNERS: Final = 10
POLL_SECONDS: Final = 5.0
"""How often an extension API server is asked for an owner that no watch has reported."""
REACTION_SECONDS: Final = 0.12
"""About how much longer kube-controller-manager takes to remove a dependent than this collector would.

Tests that were written for a cluster rely on that time. Tekton's delete a PipelineRun, and then read its claim.
"""


class GarbageCollector(Controller):
    """Deletes objects whose owners are gone, and completes foreground and orphan deletions.

    Objects to check are queued by storage key, such as ``/registry/pods/default/web``. An object is checked
    ``delay`` seconds after a change to its owner or dependent.
    """

    prefix = ""
    workers = 20  # as in kube-controller-manager; concurrent writes share a commit

    def __init__(self, registry: Registry, *, delay: float = 0) -> None:
        super().__init__(registry)
        self._delay = delay
        self._due: dict[str, float] = {}
        """For each queued key that is delayed, the monotonic time at which to check it."""
        self._affected_at: dict[str, float] = {}
        """For each key that a change has queued, the monotonic time of the latest such change."""
        self._index = DependencyIndex()
        self._waitlist = Waitlist()
        self._kinds = KindMapper(registry)
        self._remote = RemoteObjects(registry, USER, self.on_event)
        self._remote_queue = WorkQueue(self._reconcile_remote, name="GarbageCollector", workers=self.workers)
        """The keys that may need an extension API server. One that hangs must not keep other objects waiting."""
        self._objects = Objects(self.cache, self.client, self._kinds, self._remote, USER)
        self._owners = OwnerResolver(self.cache, self._objects, self._remote, self._kinds, self._index)
        self._reported: dict[str, set[str]] = {}
        """For each key, the UIDs in the faulty ownerReferences that have already been reported."""

    @override
    async def start(self) -> None:
        await super().start()
        self._remote_queue.start()
        self._remote.follow_discovery()
        self.registry.remote_apis.listeners.add(self._on_api_change)

    @override
    async def stop(self) -> None:
        self.registry.remote_apis.listeners.discard(self._on_api_change)
        await self._remote.stop()
        await super().stop()
        await self._remote_queue.stop()

    def _on_api_change(self, group: str) -> None:
        for uid in self._remote.follow_discovery():
            self.queue.add(*self._index.dependents(uid))
        self.queue.add(*self._waitlist.take(group))

    @override
    def on_event(self, event: Event) -> None:
        key = event.key
        if key.startswith(EVENT.prefix):  # Kubernetes does not collect Events either
            return
        text = event.value
        if key.startswith(CUSTOM_RESOURCE_DEFINITION.prefix):
            text = text[: text.find(b',"spec":{')]  # The schemas are long, and often mention these fields.
            group = key.removeprefix(CUSTOM_RESOURCE_DEFINITION.prefix).partition(".")[2]
            self.queue.add(*self._waitlist.take(group))
        if event.kind is EventKind.DELETE:
            if event.previous is not None and len(self._index):
                uid = decode_metadata(event.previous.value).get("uid", "")
                types = self._kinds.types_at(key) if self._index.summary(uid).some else frozenset()
                self._queue_affected(key, self._index.remove(key, uid, types))
        elif b'"ownerReferences"' in text or b'"deletionTimestamp"' in text or self._index.tracks(key):
            self._queue_affected(key, self._index.put(key, decode_metadata(event.value)))
        if not self._index.tracks(key):
            self._waitlist.remove(key)
            self._reported.pop(key, None)

    def _queue_affected(self, changed_key: str, affected_keys: Iterable[str]) -> None:
        """Queue the objects that a change affects. The changed one has no delay, or frequent writes could keep it."""
        for key in affected_keys:
            self._affected_at[key] = time.monotonic()
            if self._delay and key != changed_key:
                self._due.setdefault(key, time.monotonic() + self._delay)
            self.queue.add(key)

    @override
    async def reconcile(self, key: str) -> None:
        if key in self._due:
            await asyncio.sleep(self._due[key] - time.monotonic())  # `sync` would not wait for a timer of the queue.
            del self._due[key]
        affected_at = self._affected_at.pop(key, 0)
        if self.registry.remote_apis.by_name and self._awaits_collector(key):
            # A client may create a dependent there, and delete its owner at once.
            await self._remote.catch_up(affected_at)
        entry = self._objects.get(key)
        if entry is None:
            return
        metadata = decode_metadata(entry.value)
        if self.registry.remote_apis.by_name and self._needs_extension(key, metadata):
            self._remote_queue.add(key)
        else:
            await self._check(entry, metadata)

    def _awaits_collector(self, key: str) -> bool:
        """Return whether an object is being deleted with a finalizer that the garbage collector removes."""
        entry = self._objects.get(key)
        metadata = decode_metadata(entry.value) if entry else {}
        return orphans_dependents(metadata) or waits_for_dependents(metadata)

    def _needs_extension(self, key: str, metadata: JsonObject) -> bool:
        """Return whether an extension API server has an object, one of its owners, or a dependent that it orphans."""
        if orphans_dependents(metadata) and any(map(is_remote, self._index.dependents(metadata["uid"]))):
            return True
        locations = map(self._kinds.locate, metadata.get("ownerReferences") or ())
        return is_remote(key) or any(location and location.remote for location in locations)

    async def _reconcile_remote(self, key: str) -> None:
        if entry := self._objects.get(key):
            try:
                await self._check(entry, decode_metadata(entry.value))
            except ExtensionError as error:
                raise internal_error(str(error)) from error

    async def _check(self, entry: Entry, metadata: JsonObject) -> None:
        """Decide what to do with an object, and do it."""
        key = entry.key
        owners = await self._classify_owners(entry, metadata)
        decision = decide(metadata, owners, self._index.summary(metadata.get("uid", "")))
        try:
            match decision:
                case Delete():
                    await self._delete_with_reason(entry, metadata, decision)
                case RemoveOwners(uids):
                    with because("one of its owners does not exist"):
                        await self._remove_owners(key, uids)
                case RemoveFinalizer():
                    with because(f"{metadata['name']} was deleted with the finalizer {decision.finalizer}"):
                        await self._remove_finalizer(entry, metadata, decision)
        except NotServed as error:
            self._wait_for_group(error.group, key)
        except PlainTextError:  # the CRD stopped being served during the request
            self.queue.add_after(key, 1.0)
        except StatusError as error:
            if error.status.get("reason") == "Conflict":
                self.queue.add(key)
            elif error.status.get("reason") != "NotFound":
                raise

    def _wait_for_group(self, group: str, key: str) -> None:
        if self._objects.get(key) is not None:
            self._waitlist.add(group, key)

    async def _classify_owners(self, entry: Entry, metadata: JsonObject) -> list[Owner]:
        """Look up each owner in an object's ownerReferences, and return its UID and state, such as present or absent.

        If an owner turns out to be in another namespace, which is not allowed, this also creates a Warning Event.
        """
        namespace = metadata.get("namespace", "")
        owners = []
        async for reference in time_sliced(metadata.get("ownerReferences") or ()):
            state = await self._owners.state(reference, namespace)
            if state is OwnerState.UNKNOWN:
                self._wait_for_group(reference.get("apiVersion", "").rpartition("/")[0], entry.key)
                self._note_unknown_owner(entry, reference)
            elif state is OwnerState.PRESENT and not self._owners.is_watched(reference, namespace):
                self._remote_queue.add_after(entry.key, POLL_SECONDS)
            elif state in (OwnerState.ABSENT, OwnerState.INVALID) and self._owners.is_elsewhere(reference, namespace):
                await self._report_namespace(entry, reference)
            owners.append(Owner(reference.get("uid", ""), state))
        return owners

    def _is_first_report(self, key: str, reference: JsonObject) -> bool:
        """Mark an object's ownerReference as reported, and return whether it had not been."""
        if not self._index.tracks(key) or reference["uid"] in self._reported.setdefault(key, set()):
            return False
        self._reported[key].add(reference["uid"])
        return True

    def _note_unknown_owner(self, entry: Entry, reference: JsonObject) -> None:
        """Record in the trace that an object outlives its owner because of a kind that is not served."""
        trace = self.registry.trace
        if trace is not None and self._owners.was_deleted(reference) and self._is_first_report(entry.key, reference):
            message = (
                "not garbage collected after its owner was deleted, since its ownerReference has the kind "
                f'"{reference["kind"]}" and the apiVersion "{reference["apiVersion"]}", which are not served together'
            )
            trace.add(Note(Category.UNKNOWN_OWNER, message, subject_of(json.decode(entry.value))))

    async def _report_namespace(self, entry: Entry, reference: JsonObject) -> None:
        key = entry.key
        if not self._is_first_report(key, reference):
            return
        event = _invalid_namespace_event(json.decode(entry.value), reference)
        try:
            await self.client.write("create", EVENT, event, USER)
        except StatusError as error:
            logger.info("an Event about %s was rejected: %s", key, error)

    async def _delete_with_reason(self, entry: Entry, metadata: JsonObject, decision: Delete) -> None:
        """Delete an object, and record in the trace what has become of its owners."""
        if self.registry.trace is None:
            await self._delete(entry, metadata, decision)
            return
        namespace = metadata.get("namespace", "")
        references = metadata["ownerReferences"][:_MAX_DESCRIBED_OWNERS]
        reason = ", and ".join(self._owners.describe_absence(reference, namespace) for reference in references)
        is_expected = any(self._owners.was_deleted(reference) for reference in references)
        subject = Subject(self._objects.kind(entry.key), namespace, metadata["name"])
        with because(reason):
            await self._delete(entry, metadata, decision)
        if not is_expected:
            uids = [reference.get("uid", "") for reference in references]
            self.registry.trace.add(Note(Category.NO_OWNER, reason, subject, uids))

    async def _delete(self, entry: Entry, metadata: JsonObject, decision: Delete) -> None:
        references = metadata["ownerReferences"]
        preconditions = {"uid": metadata.get("uid")}
        if decision.unblock and any(reference.get("blockOwnerDeletion") for reference in references):
            unblocked = [{**reference, "blockOwnerDeletion": False} for reference in references]
            await self._objects.patch_metadata(entry, {"ownerReferences": unblocked})
        else:
            preconditions["resourceVersion"] = self._objects.resource_version(entry)
        options = {
            "preconditions": preconditions,
            "propagationPolicy": decision.propagation or default_policy(metadata),
        }
        await self._objects.delete(entry, options)

    async def _remove_owners(self, key: str, uids: frozenset[str]) -> None:
        """Remove owner references from an object, retrying if it changes concurrently."""
        while (entry := self._objects.get(key)) is not None:
            references = decode_metadata(entry.value).get("ownerReferences") or []
            kept = [reference for reference in references if reference.get("uid") not in uids]
            try:
                if len(kept) < len(references):
                    await self._objects.patch_metadata(entry, {"ownerReferences": kept or None})
            except StatusError:
                if self._objects.get(key) is entry:
                    raise
            else:
                return

    async def _remove_finalizer(self, entry: Entry, metadata: JsonObject, decision: RemoveFinalizer) -> None:
        if decision.orphan:
            dependents, uids = self._index.dependents(metadata["uid"]), frozenset((metadata["uid"],))
            for start in range(0, len(dependents), self.workers):
                batch = dependents[start : start + self.workers]
                await asyncio.gather(*(self._remove_owners(key, uids) for key in batch))
        kept = [name for name in metadata["finalizers"] if name != decision.finalizer]
        await self._objects.patch_metadata(entry, {"finalizers": kept or None})


def _invalid_namespace_event(obj: JsonObject, reference: JsonObject) -> JsonObject:
    """Return the Warning Event for an object whose owner reference points into another namespace."""
    namespace = obj["metadata"].get("namespace", "")
    kind = f"{reference.get('apiVersion', '')}/{reference.get('kind', '')}"
    owner = f"[{kind}, namespace: {namespace}, name: {reference.get('name', '')}, uid: {reference.get('uid', '')}]"
    message = f"ownerRef {owner} does not exist in namespace {fmt.quote(namespace)}"
    name = f"{obj['metadata']['name']}.{time.time_ns():016x}"
    event = new_event(
        obj, "Warning", name=name, component=_COMPONENT, reason="OwnerRefInvalidNamespace", message=message
    )
    return event | {"reportingComponent": _COMPONENT}
