"""Follows the objects of a cluster, and the requests and the output of its operator during a run.

The journal only collects, over the whole run. A `Recorder` cuts its content into steps. Events and *locks*, the objects
of leader election, are kept apart, since they change all the time and would keep a run from coming to rest.
"""

import time
from collections import deque
from collections.abc import Iterator
from functools import cache
from typing import Final, NamedTuple

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.shortening import cut
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apiserver.run import ADMIN
from crdkit.apiserver.test_hooks.matching import WRITE_VERBS, target_of
from crdkit.apiserver.trace.entries import RequestEntry
from crdkit.checkers.manifests.parse.identity import GroupKind, ObjectKey, group_kind
from crdkit.explore.transcripts import keys
from crdkit.explore.transcripts.fields import IDENTIFIER, changed_paths, flatten, without_bookkeeping, without_times
from crdkit.explore.transcripts.ignore import Ignore
from crdkit.explore.transcripts.keys import key_of
from crdkit.explore.transcripts.output import is_panic, last_lines, panic_origin
from crdkit.explore.transcripts.requests import Request, Target
from crdkit.explore.transcripts.secrets import decoded
from crdkit.explore.transcripts.stack_traces import logged_exceptions
from crdkit.explore.transcripts.transcript import OUTDATED, Change, Line, Snapshot, WarningEvent
from crdkit.simulation.objects import digest, is_ready
from crdkit.simulation.programs.containers.output import plain_text
from crdkit.testing import Rejected
from crdkit.testing.harness import Monitor, MonitoredServer

_MAX_LINE_LENGTH: Final = 2000
"""Where a line or a message is cut. The limits here only bound the memory that a noisy operator can take."""
_MAX_LINES: Final = 20_000
"""How many of the last lines of output are kept. `last_lines` also keeps some earlier panics and exceptions."""
_MAX_EVENTS: Final = 2000
"""How many different warning Events are kept. Later ones are dropped."""
_MAX_LATEST_CHANGES: Final = 1000
_MAX_STACK_LINES: Final = 60
"""How many earlier lines are searched again when output arrives, since a stack trace can come in pieces.

It is also how many lines of a panic are searched for its origin.
"""
_MAX_PARTIAL_BYTES: Final = 64 * 1024
"""How much of a line is kept while its line break has not arrived."""


class Activity(NamedTuple):
    """Whether anything has happened in some period, and whether objects have changed in more than their timestamps."""

    is_active: bool
    has_changed: bool


class Journal:
    """Follows a server. Call `begin` after each reset, and `update` regularly."""

    def __init__(self, server: MonitoredServer, monitor: Monitor, ignore: Ignore) -> None:
        self._server = server
        self._monitor = monitor
        self._ignore = ignore
        self._kind_of = cache(self._look_up_kind)
        self.objects: dict[str, JsonObject] = {}
        """The objects apart from Events, by storage key."""
        self._forget_run()

    def _forget_run(self) -> None:
        self.start_time = time.time()
        self._began = time.monotonic()
        self.last_update = 0.0
        """The time in the run of the last call of `update`."""
        self.requests: list[Request] = []
        """The operator's requests, apart from the allowed ones about Events and locks."""
        self.last_event = 0.0
        """The time in the run at which the operator last wrote an Event."""
        self.changes: list[Change] = []
        """The changes of more than timestamps. Those of ignored objects and fields are never recorded."""
        self.latest_changes: deque[Change] = deque(maxlen=_MAX_LATEST_CHANGES)
        """The last changes, including those of timestamps alone. Their times do not depend on that of `update`."""
        self.events: dict[tuple[ObjectKey, str], WarningEvent] = {}
        """The latest warning Event for each object and message."""
        self.output: list[Line] = []
        """The end of the operator's output, and earlier panics."""
        self.locks: set[ObjectKey] = set()
        """The Leases and other locks that the operator has written."""
        self.aliases: dict[str, str] = {}
        """The namespace of the samples, for each namespace with a copy of them."""
        self._touched: dict[str, JsonObject] = {}
        self._originals: dict[str, JsonObject | None] = {}
        """Each written object as it was before its first write, or None if that has created it."""
        self._written: set[ObjectKey] = set()
        self._with_status: set[ObjectKey] = set()
        self._deleted: list[JsonObject] = []
        self._kinds_of_identifiers: dict[str, str] = {}
        self._partial_line = b""

    def begin(self) -> None:
        """Forget the previous run."""
        self.update()
        self._forget_run()

    @property
    def seconds(self) -> float:
        """The time since the start of the run."""
        return time.monotonic() - self._began

    def update(self) -> Activity:
        """Take in the latest requests and changes."""
        observation = self._monitor.poll()
        locks = {key_of(obj) for _, _, obj in observation.changes if obj and keys.is_lock(obj)}
        known_requests = len(self.requests)
        for recorded in observation.requests:
            if recorded.user != ADMIN.name and recorded.info.is_resource:
                self._on_request(recorded, locks)
        has_changed = False
        for written, storage_key, obj in observation.changes:
            if self._on_change(written, storage_key, obj):
                has_changed = True
        self.last_update = self.seconds
        has_written = any(request.is_write for request in self.requests[known_requests:])
        return Activity(observation.is_busy or has_changed or has_written, has_changed)

    def add_output(self, data: bytes) -> None:
        """Take in what the operator has printed, and mark the lines that report a panic or an exception."""
        *lines, rest = (self._partial_line + data).split(b"\n")
        self._partial_line = rest[:_MAX_PARTIAL_BYTES]
        if not lines:
            return
        seconds = self.seconds
        # The stack trace of a recent panic or exception may continue in the new lines.
        recent = self.output[-_MAX_STACK_LINES:]
        del self.output[-_MAX_STACK_LINES:]
        pending = recent + [Line(seconds, plain_text(line)) for line in lines]
        for found in logged_exceptions([line.text for line in pending]):
            if found.end >= len(recent):  # An earlier call has marked the exceptions that end earlier.
                pending[found.line] = pending[found.line]._replace(origin=found.origin, exception=found.text)
        for index, line in enumerate(pending):
            origin = line.origin
            is_shortened = len(line.text) == _MAX_LINE_LENGTH
            if is_panic(line.text) and not is_shortened:
                origin = panic_origin([later.text for later in pending[index : index + _MAX_STACK_LINES]])
            text = line.text
            if len(text) > _MAX_LINE_LENGTH:
                text = f"{text[: _MAX_LINE_LENGTH - 1]}…"
            self.output.append(line._replace(text=text, origin=origin))
        self.output = last_lines(self.output, _MAX_LINES)

    def snapshot(self, namespace: str = "") -> Snapshot:
        """Return the objects that have been written in a namespace, or by default in the whole cluster."""
        objects = [obj for obj in self._touched.values() if namespace in ("", obj["metadata"].get("namespace"))]
        unready = [obj for obj in objects if key_of(obj).group_kind == keys.POD and not is_ready(obj)]
        originals = [] if namespace else list(filter(None, self._originals.values()))
        return Snapshot(
            objects=objects,
            compared=frozenset(key_of(obj) for obj in objects if self._is_compared(obj)),
            deleted=[obj for obj in self._deleted if namespace in ("", key_of(obj).namespace)],
            originals=originals,
            with_status=frozenset(key for key in self._with_status if namespace in ("", key.namespace)),
            scripted=frozenset(map(key_of, self._monitor.scripted_to_fail(unready))),
            identifiers=self._placeholders(objects + originals),
        )

    def _placeholders(self, objects: list[JsonObject]) -> dict[str, str]:
        """Return a placeholder for each UID and address in some objects that the cluster has assigned.

        Examples are ``<UID of a Secret>``, and ``<old UID of a Secret>`` if that Secret is gone. So two runs can be
        compared, and a reference to a deleted object still shows.
        """
        current = {identifier: obj["kind"] for obj in self.objects.values() for identifier in _identifiers(obj)}
        placeholders = {}
        for identifier in set(IDENTIFIER.findall(json.encode(objects).decode())):
            noun = "address" if "." in identifier else "UID"
            if identifier in current:
                placeholders[identifier] = f"<{noun} of a {current[identifier]}>"
            elif identifier in self._kinds_of_identifiers:
                placeholders[identifier] = f"{OUTDATED}{noun} of a {self._kinds_of_identifiers[identifier]}>"
        return placeholders

    def _on_request(self, recorded: RequestEntry, locks: set[ObjectKey]) -> None:
        """Record a request of the operator, unless it is about an Event or a lock and is allowed."""
        info = target_of(recorded)
        if info.resource == "events" and recorded.denial is None:
            if recorded.changed:
                self.last_event = self.seconds
            return
        kind = self._kind_of(info.resource, info.group)
        namespace = "" if kind == keys.NAMESPACE else info.namespace
        key = ObjectKey(kind, namespace, info.name)
        if (info.resource == "leases" and recorded.code != 403) or key in locks or key in self.locks:
            if info.verb in WRITE_VERBS:
                self.locks.add(key)
            return
        if recorded.changed:
            self._written.add(key)
            if info.subresource == "status":
                self._with_status.add(key)
        request = Request(
            seconds=self.seconds,
            target=Target(info.verb, info.group, info.resource, info.subresource, info.namespace, info.name),
            key=key,
            code=recorded.code,
            changed=recorded.changed,
            user=recorded.user,
            message=recorded.short_message,
            allows_stale=recorded.allows_stale,
            fault=recorded.fault,
        )
        self.requests.append(request)

    def _look_up_kind(self, resource: str, group: str) -> GroupKind:
        try:
            return GroupKind(group, self._server.resolve(f"{resource}.{group}".rstrip(".")).resource.kind)
        except Rejected:  # The operator has asked for something that is not installed.
            return GroupKind(group, resource)

    def _on_change(self, written: float, storage_key: str, stored: JsonObject | None) -> bool:
        """Store an object, or remove it. Return whether more than a timestamp or an ignored field has changed."""
        old = self.objects.pop(storage_key, None)
        if stored and keys.is_event(stored):
            self._note_event(stored)
            return False
        new = _reduced(stored) if stored else None
        if new:
            self.objects[storage_key] = new
        obj = new or old
        if obj is None or keys.is_lock(obj):
            return False
        self._note_write(storage_key, old, new)
        key = key_of(obj)
        self._kinds_of_identifiers |= dict.fromkeys(_identifiers(obj), key.group_kind.kind)
        original_key = key._replace(namespace=self.aliases.get(key.namespace, key.namespace))
        is_significant = True
        if self._is_compared(obj):
            if not new:
                self._deleted.append(_names_of(obj))
            elif old:
                pairs = self._changed_values(original_key, old, new)
                if not pairs:
                    return False
                is_significant = any(before != after for before, after in pairs)
        if self._ignore.matches(original_key):
            return False
        self.latest_changes.append(Change(written - self.start_time, key))
        if is_significant:
            self.changes.append(Change(self.seconds, key))
        return is_significant

    def _note_event(self, event: JsonObject) -> None:
        """Keep an Event unless its type is Normal. Those of both API groups are stored as core/v1."""
        subject = event.get("involvedObject") or {}
        key = ObjectKey(group_kind(subject), subject.get("namespace", ""), subject.get("name", ""))
        text = cut(event.get("message", ""), _MAX_LINE_LENGTH)
        if event.get("type") != "Normal" and len(self.events) < _MAX_EVENTS:
            self.events[key, text] = WarningEvent(self.seconds, key, text)

    def _note_write(self, storage_key: str, old: JsonObject | None, new: JsonObject | None) -> None:
        """Note an object for snapshots. If it is from the setup, also keep it as it was before its first write."""
        self._originals.setdefault(storage_key, old)
        if new:
            self._touched[storage_key] = new
        else:
            self._touched.pop(storage_key, None)

    def _changed_values(self, key: ObjectKey, old: JsonObject, new: JsonObject) -> list[tuple[str, str]]:
        """Return the old and the new value of each changed field that is not ignored, with placeholders for times."""
        before = flatten(without_bookkeeping(old))
        after = flatten(without_bookkeeping(new))
        return [
            (without_times(before.get(path, ""), self.start_time), without_times(after.get(path, ""), self.start_time))
            for path in changed_paths(before, after)
            if not self._ignore.matches(key, path)
        ]

    def _is_compared(self, obj: JsonObject) -> bool:
        """Return whether verdicts compare an object: Kubernetes has not derived it, or the operator has written it."""
        key = key_of(obj)
        return not keys.is_derived(obj) or key in self._written or key._replace(name="") in self._written


def _reduced(obj: JsonObject) -> JsonObject:
    """Return an object without managedFields, a Secret decoded, and a CRD with a hash in place of each schema.

    This keeps transcripts small. A Secret is decoded so that its values can be compared word by word.
    """
    obj["metadata"].pop("managedFields", None)
    if key_of(obj).group_kind == keys.CRD:
        for version in obj["spec"]["versions"]:
            version["schema"] = digest(version.get("schema"))
    elif key_of(obj).group_kind == keys.SECRET and "data" in obj:
        obj["data"] = {name: decoded(value or "") for name, value in obj["data"].items()}
    return obj


def _names_of(obj: JsonObject) -> JsonObject:
    """Return only the kind and the names of a deleted object, which is enough to count its deletions."""
    metadata = {name: value for name, value in obj["metadata"].items() if name in ("namespace", "name", "generateName")}
    return {"apiVersion": obj["apiVersion"], "kind": obj["kind"], "metadata": metadata}


def _identifiers(obj: JsonObject) -> Iterator[str]:
    """Yield the UID and the IP addresses that the cluster has assigned to an object."""
    yield obj["metadata"].get("uid", "")
    if obj["apiVersion"] == "v1" and obj["kind"] in ("Pod", "Service"):
        yield from (address["ip"] for address in obj["status"].get("podIPs", ()))
        yield from (address.get("ip", "") for address in obj["status"].get("loadBalancer", {}).get("ingress", ()))
        yield from obj["spec"].get("clusterIPs", ())
