"""Creates the Events of the simulation in the background, so that reporting never slows or fails the work itself."""

import hashlib
import logging
from typing import Final, NamedTuple, override

from crdkit.apimachinery.gocompat.lru import ENTRY_OVERHEAD, LRUCache
from crdkit.apimachinery.meta.shortening import abbreviate
from crdkit.apimachinery.meta.status import StatusError
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.scheme.kinds import EVENT
from crdkit.apiserver.auth.user import User
from crdkit.apiserver.controllers.controller import Controller
from crdkit.apiserver.controllers.events import new_event
from crdkit.apiserver.resources.registry import Registry
from crdkit.apiserver.storage.types import Event
from crdkit.apiserver.trace.entries import Category, Note, subject_of
from crdkit.simulation.objects import name_of, namespace_of, uid_of

logger = logging.getLogger(__name__)

NOT_SIMULATED: Final = "NotSimulated"
INVALID_ANNOTATION: Final = "InvalidAnnotation"
"""The reasons of the Events that report where the simulation differs from what a test expects."""
MAX_EVENTS_PER_OBJECT: Final = 25
"""The most Normal Events about one generation of an object, like the burst that client-go allows."""
MAX_EVENTS: Final = 20_000
"""Normal Events are dropped while the server has this many Events, and Warnings while it has twice as many."""
_REMEMBERED_BYTES: Final = MAX_EVENTS * (ENTRY_OVERHEAD + 1)
"""The size of a cache with as many entries as there can be Events."""
_MAX_GAPS: Final = 100
_MAX_MESSAGE_LENGTH: Final = 1024
_MAX_NOTE_LENGTH: Final = 20_000


class MissingRule(str):
    """The message for a gap that a simulation rule would close, such as a command without an exec handler."""

    __slots__ = ()
    remedy = "a rule in --simulation-rules (in pytest, apiserver.simulation) or --exec can supply it"


class EventSource(NamedTuple):
    """The ``component`` that reports an Event, as a ``user``. A kubelet also names its ``host``."""

    component: str
    user: User
    host: str = ""


class Recorder(Controller):
    """Creates Events. One that repeats an existing Event is dropped, so that retries write nothing."""

    prefix = EVENT.prefix
    workers = 8

    def __init__(self, registry: Registry) -> None:
        super().__init__(registry)
        self._pending: dict[str, tuple[JsonObject, User]] = {}
        self._counts: LRUCache[str, int] = LRUCache(_REMEMBERED_BYTES)
        self._noted: LRUCache[int, bool] = LRUCache(_REMEMBERED_BYTES)
        self._stored = 0
        self._gaps: dict[str, dict[str, None]] = {}
        """The messages of the Events that say what was not simulated, each with the objects that it is about."""

    def gaps(self) -> list[str]:
        """Return one line for each thing that was not simulated, with the objects that have relied on it."""
        lines = []
        for message, subjects in self._gaps.items():
            names = list(subjects)
            line = f"{abbreviate(names)}: {message}"
            lines.append(MissingRule(line) if isinstance(message, MissingRule) else line)
        return lines

    def subjects_of(self, message: str) -> list[str]:
        """Return the objects, such as ``Job a``, that have relied on a gap with this message, also deleted ones."""
        return list(self._gaps.get(message, ()))

    def note(self, obj: JsonObject, category: Category, message: str) -> None:
        """Add a decision about an object to the server's trace, if it has one and lacks that decision."""
        identity = hash((uid_of(obj), message))
        if self.registry.trace is not None and not self._noted.get(identity):
            self._noted.put(identity, True, 1)
            self.registry.trace.add(Note(category, message[:_MAX_NOTE_LENGTH], subject_of(obj)))

    def record(
        self, obj: JsonObject, kind: str, reason: str, message: str, source: EventSource, field_path: str = ""
    ) -> None:
        """Report an Event of the type ``kind``, Normal or Warning, about an object or its part at ``field_path``."""
        identity = f"{uid_of(obj)} {reason} {field_path} {message}".encode(errors="replace")
        name = f"{name_of(obj)[:200].rstrip('.-')}.{hashlib.sha256(identity).hexdigest()[:16]}"
        key = f"{self.prefix}{namespace_of(obj) or 'default'}/{name}"
        subject = f"{uid_of(obj)}/{obj['metadata'].get('generation')}/{'' if kind == 'Normal' else reason}"
        count = self._counts.get(subject) or 0
        is_full = self._stored + len(self._pending) >= MAX_EVENTS * (1 if kind == "Normal" else 2)
        if count >= MAX_EVENTS_PER_OBJECT or is_full or key in self._pending or not self.cache.missing([key]):
            return
        message = type(message)(message[:_MAX_MESSAGE_LENGTH])  # A `MissingRule` must remain one.
        event = new_event(obj, kind, name=name, component=source.component, reason=reason, message=message)
        if field_path:
            event["involvedObject"]["fieldPath"] = field_path
        if source.host:
            event["source"]["host"] = source.host
            event |= {"reportingComponent": source.component, "reportingInstance": source.host}
        self._counts.put(subject, count + 1, 1)
        self._pending[key] = event, source.user
        if reason in (NOT_SIMULATED, INVALID_ANNOTATION) and len(self._gaps) < _MAX_GAPS:
            self._gaps.setdefault(message, {})[f"{obj['kind']} {name_of(obj)}"] = None
        self.queue.add(key)

    @override
    def on_event(self, event: Event) -> None:
        self._stored += bool(event.value) - bool(event.previous)

    @override
    async def reconcile(self, key: str) -> None:
        if pending := self._pending.pop(key, None):
            try:
                await self.client.write("create", EVENT, *pending)
            except StatusError as error:  # Events are best effort, and cannot be created in a terminating namespace.
                logger.debug("dropped the Event %s: %s", key, error)
