"""Keeps the objects of a cluster, and the operator's requests during a run."""

from __future__ import annotations

import time
from collections import Counter
from collections.abc import Iterable, Iterator
from functools import cache
from typing import Final, NamedTuple

from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apiserver.run import ADMIN
from crdkit.apiserver.test_hooks.matching import WRITE_VERBS, RequestMatcher
from crdkit.apiserver.test_hooks.recorder import RecordedRequest
from crdkit.explore.state import Masks, Snapshot, State, is_derived, is_event_or_lock, label
from crdkit.testing import Rejected, Server
from crdkit.testing.monitor import Monitor

_HARMLESS_CODES: Final = (404, 409, 410, 429)


class Target(NamedTuple):
    """The verb and the object of a request. The name of a create is the name or generateName in its body.

    A discovery request has no resource, and its path as the name.
    """

    verb: str
    group: str
    resource: str
    subresource: str
    namespace: str
    name: str

    def matcher(self, user: str) -> RequestMatcher:
        """Return a matcher that selects this request by ``user``."""
        if not self.resource:
            return RequestMatcher(path=self.name, user=user)
        return RequestMatcher(**self._asdict(), user=user)

    def __str__(self) -> str:
        resource = f"{self.resource}/{self.subresource}".rstrip("/")
        name = f"{self.namespace}/{self.name}".strip("/") if resource not in ("", "namespaces") else self.name
        return " ".join(filter(None, (self.verb, resource, name)))


class Request(NamedTuple):
    """A request of the operator, ``seconds`` after the start of the run. ``object`` is the label of its target."""

    step: int
    seconds: float
    target: Target
    code: int = 200
    changed: bool = False
    object: str = ""
    user: str = ""
    message: str = ""
    allows_stale: bool = False
    fault: str = ""

    @property
    def is_write(self) -> bool:
        """Whether the request tried to change something."""
        return self.target.verb in WRITE_VERBS

    @property
    def is_rejected(self) -> bool:
        """Whether the request failed for a reason that a retry does not remove."""
        is_hopeless = self.code not in _HARMLESS_CODES or (self.code == 404 and self.target.verb == "create")
        return self.code >= 400 and is_hopeless and not self.fault and bool(self.target.resource)

    def __str__(self) -> str:
        return f"{self.seconds:5.1f}s {self.code} {self.target}" + ("  <- the injected fault" if self.fault else "")


def rejections(requests: Iterable[Request]) -> dict[Request, int]:
    """Return the last request for each target that is still being rejected, and in how many seconds it has been.

    A quick series of retries thus counts once, since it may only be waiting for a cache.
    """
    streaks: dict[Target, tuple[Request, int]] = {}
    for request in requests:
        last, count = streaks.pop(request.target, (request, 1))
        if request.is_rejected:
            streaks[request.target] = request, count + (int(request.seconds) > int(last.seconds))
    return dict(streaks.values())


class Journal:
    """Follows a server. Call `begin` after each reset, and `update` regularly."""

    def __init__(self, server: Server, monitor: Monitor, masks: Masks) -> None:
        self._server, self._monitor, self._masks = server, monitor, masks
        self._kind_of = cache(self._look_up_kind)
        self.objects: dict[str, JsonObject] = {}
        """The objects apart from Events, by storage key."""
        self._forget_run()

    def _forget_run(self) -> None:
        self.step, self._began = 0, time.monotonic()
        self.requests: list[Request] = []
        """The operator's requests, apart from those about Events and locks."""
        self.changes = Counter[tuple[int, str]]()
        """How often each object has changed in more than its timestamps, by step and label."""
        self.names: set[str] = set()
        """The names of the objects that have been compared at any time."""
        self.locks: set[str] = set()
        """The labels of the Leases and other locks that the operator has written."""
        self._written: set[str] = set()
        self._with_status: set[str] = set()
        self._touched: set[str] = set()
        self._deleted: list[JsonObject] = []
        self._identifiers: dict[str, str] = {}
        self._states: dict[str, State] = {}

    def begin(self) -> None:
        """Forget the previous run."""
        self.update()
        self._forget_run()

    @property
    def seconds(self) -> float:
        """The time since the start of the run."""
        return time.monotonic() - self._began

    def update(self) -> tuple[bool, bool]:
        """Take in the latest requests and changes. Return whether anything happened, and whether objects changed."""
        changes, recorded, is_busy = self._monitor.poll()
        locks = {label(obj) for _, obj in changes if obj and is_event_or_lock(obj)}
        requests = [it for each in recorded if each.user != ADMIN.name and (it := self._on_request(each, locks))]
        self.requests += requests
        has_changed = sum(self._on_change(key, obj) for key, obj in changes) > 0
        return is_busy or has_changed or any(each.is_write for each in requests), has_changed

    def _on_request(self, recorded: RecordedRequest, locks: set[str]) -> Request | None:
        info = recorded.target
        if info.resource == "events":
            return None
        name = info.name if info.is_resource else info.path
        target = Target(info.verb, info.group, info.resource, info.subresource, info.namespace, name)
        place = "" if info.resource == "namespaces" else info.namespace
        subject = f"{self._kind_of(info.resource, info.group)} " + f"{place}/{info.name}".lstrip("/")
        if (info.resource == "leases" and recorded.code != 403) or subject in locks or subject in self.locks:
            self.locks.update([subject] if info.verb in WRITE_VERBS else ())
            return None
        if recorded.changed:
            self._written.add(subject)
            self._with_status.update([subject] if info.subresource == "status" else ())
        details = recorded.user, recorded.message or f"status {recorded.code}", recorded.allows_stale, recorded.fault
        return Request(self.step, self.seconds, target, recorded.code, recorded.changed, subject, *details)

    def _look_up_kind(self, resource: str, group: str) -> str:
        try:
            return self._server.resolve(f"{resource}.{group}".rstrip(".")).resource.kind
        except Rejected:  # The operator has asked for something that is not installed.
            return resource

    def _on_change(self, key: str, new: JsonObject | None) -> bool:
        """Store an object, or remove it. Return whether more than a timestamp or an ignored field has changed."""
        old = self.objects.pop(key, None)
        if (obj := new or old) is None or (is_event_or_lock(obj) and obj["kind"] == "Event"):
            return False
        if new:
            self.objects[key] = new
        if is_event_or_lock(obj):
            return False
        name, namespace = label(obj), obj["metadata"].get("namespace", "")
        self._states = {scope: state for scope, state in self._states.items() if scope not in ("", namespace)}
        self._touched.add(name)
        self._identifiers |= dict.fromkeys(_identifiers(obj), str(obj["kind"]))
        if not self._is_compared(obj):
            return not self._masks.is_ignored(name)
        self.names.add(obj["metadata"]["name"])
        if not new:
            self._deleted.append(obj)
        before, after = (State(Snapshot([it] if it else [], [name]), self._masks) for it in (old, new))
        has_changed = any(before.group(each) != after.group(each) for each in before.names | after.names)
        self.changes[self.step, name] += has_changed
        return has_changed

    def _is_compared(self, obj: JsonObject) -> bool:
        name = label(obj)
        collection = name.removesuffix(obj["metadata"]["name"])
        return name in self._touched and (not is_derived(obj) or not self._written.isdisjoint((name, collection)))

    def snapshot(self, namespace: str = "") -> Snapshot:
        """Return the objects in a namespace, or by default in the whole cluster."""
        objects, deleted = (
            [obj for obj in each if namespace in ("", obj["metadata"].get("namespace")) and not is_event_or_lock(obj)]
            for each in (self.objects.values(), self._deleted)
        )
        identifiers = {it: f"<old {_sort(it)} of a {kind}>" for it, kind in self._identifiers.items()}
        identifiers |= {
            it: f"<{_sort(it)} of a {obj['kind']}>" for obj in self.objects.values() for it in _identifiers(obj)
        }
        compared = {label(obj) for obj in objects if self._is_compared(obj)}
        return Snapshot(objects, compared, deleted, identifiers, set(self._with_status))

    def state(self, namespace: str = "") -> State:
        """Return the state of a namespace, or by default of the whole cluster."""
        if namespace not in self._states:
            self._states[namespace] = State(self.snapshot(namespace), self._masks)
        return self._states[namespace]


def _identifiers(obj: JsonObject) -> Iterator[str]:
    """Yield the UID and the IP addresses that the cluster has assigned to an object."""
    yield obj["metadata"].get("uid", "")
    if obj["apiVersion"] == "v1" and obj["kind"] in ("Pod", "Service"):
        yield from (each["ip"] for each in obj["status"].get("podIPs", ()))
        yield from (each.get("ip", "") for each in obj["status"].get("loadBalancer", {}).get("ingress", ()))
        yield from obj["spec"].get("clusterIPs", ())


def _sort(identifier: str) -> str:
    return "address" if "." in identifier else "UID"
