"""Decoded and indexed copies of the stored objects, which all parts of the simulation share.

Unlike the informers of client-go, they never lag: a write is visible by the time that it returns.
"""

from collections import Counter
from collections.abc import Callable, Hashable, Iterator, Mapping
from time import monotonic
from typing import Final

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import labels_of
from crdkit.apimachinery.scheme.kinds import BuiltinKind
from crdkit.apiserver.storage.cache import Cache
from crdkit.apiserver.storage.types import Event, EventKind
from crdkit.simulation.objects import (
    BUDGET,
    POD,
    REPLICATION_CONTROLLER,
    SERVICE,
    STATEFUL_SET,
    VOLUME,
    WORKLOADS,
    claims_of,
    controller_of,
    is_deleted,
    namespace_of,
    uid_of,
)

type Handler = Callable[[JsonObject | None, JsonObject | None], None]
"""Receives an object before and after a change, or None where it did not exist."""
_REACTION_SECONDS: Final = 0.02
"""How long controllers leave an object alone after a client has written its spec, as real ones do by being slower."""
_DELETION_SECONDS: Final = 0.12
"""How long a pod that a client has deleted stays, if another with its name may follow.

``kubectl delete`` gets the pod, and then watches its name. It would wait forever for a pod that came in between.
"""
_WORKLOAD_KINDS: Final = frozenset(kind.kind for kind in WORKLOADS)
_KINDS_WITH_RANDOM_NAMES: Final = _WORKLOAD_KINDS - {STATEFUL_SET.kind}
_SELECTING_KINDS: Final = _WORKLOAD_KINDS | {SERVICE.kind, BUDGET.kind}


class Informer:
    """The objects of one kind. They lack managedFields, and must not be modified."""

    def __init__(self, cache: Cache, kind: BuiltinKind) -> None:
        self.kind = kind
        self.size = 0
        """The number of bytes that the objects take in storage."""
        self.handlers: list[Handler] = []
        self.own_deletions: set[str] = set()
        """The storage keys of the objects that the simulation itself is deleting."""
        self._objects: dict[str, JsonObject] = {}
        self._undisturbed_until: dict[str, float] = {}
        self._indexes: dict[Hashable, dict[str, JsonObject]] = {}
        self._selector_keys: dict[str, Counter[tuple[str, ...]]] = {}
        """For each namespace: how many selectors require each combination of label keys."""
        for entry in cache.list(kind.prefix).entries:
            self._on_event(Event(EventKind.PUT, entry.key, entry.value, entry.revision, None))
        self._undisturbed_until.clear()
        self.stop = cache.subscribe(kind.prefix, self._on_event)

    def key(self, namespace: str, name: str) -> str:
        """Return the storage key of an object. The namespace is ignored if the kind has none."""
        return f"{self.kind.prefix}{namespace}/{name}" if self.kind.namespaced else self.kind.prefix + name

    def at(self, key: str) -> JsonObject | None:
        """Return the object at a storage key, or None."""
        return self._objects.get(key)

    def get(self, namespace: str, name: str) -> JsonObject | None:
        """Return an object, or None. The namespace is ignored if the kind has none."""
        return self._objects.get(self.key(namespace, name))

    def all(self) -> list[JsonObject]:
        """Return all objects."""
        return list(self._objects.values())

    def in_namespace(self, namespace: str) -> list[JsonObject]:
        """Return the objects in a namespace."""
        return self.indexed("namespace", namespace)

    def controlled_by(self, owner: JsonObject) -> list[JsonObject]:
        """Return the objects whose controller is ``owner``."""
        return self.indexed("controller", namespace_of(owner), uid_of(owner))

    def orphans(self, namespace: str, labels: Mapping[str, str]) -> list[JsonObject]:
        """Return the objects in a namespace that have no controller, and have some labels."""
        return self._with_labels(("controller", namespace, ""), namespace, labels)

    def labeled(self, namespace: str, labels: Mapping[str, str]) -> list[JsonObject]:
        """Return the objects in a namespace that have some labels."""
        return self._with_labels(("namespace", namespace), namespace, labels)

    def _with_labels(self, term: tuple[str, ...], namespace: str, labels: Mapping[str, str]) -> list[JsonObject]:
        terms = (term, *(("label", namespace, *label) for label in labels.items()))
        indexes = [self._indexes.get(required, {}) for required in terms]
        smallest, *others = sorted(indexes, key=len)
        return [obj for key, obj in smallest.items() if all(key in other for other in others)]

    def selecting(self, obj: JsonObject) -> list[JsonObject]:
        """Return the Services, workloads or budgets in an object's namespace whose selectors may match it.

        The object has all labels that these selectors list. Their ``matchExpressions`` are not evaluated.
        """
        namespace, labels = namespace_of(obj), labels_of(obj)
        return [
            found
            for keys in self._selector_keys.get(namespace, ())
            if all(key in labels for key in keys)
            for found in self.indexed("selector", namespace, *keys, *(labels[key] for key in keys))
        ]

    def indexed(self, *term: str) -> list[JsonObject]:
        """Return the objects that are indexed under a term, such as ``("node", "a")``."""
        return list(self._indexes.get(term, {}).values())

    def reaction_delay(self, key: str) -> float:
        """Return the seconds to wait before reconciling an object, so that a client's second write comes first."""
        return max(self._undisturbed_until.get(key, 0) - monotonic(), 0)

    def _terms(self, obj: JsonObject) -> Iterator[tuple[str, ...]]:
        namespace = namespace_of(obj)
        yield "namespace", namespace
        yield "controller", namespace, controller_of(obj).get("uid", "")
        for label in labels_of(obj).items():
            yield "label", namespace, *label
        if self.kind.kind in _SELECTING_KINDS:
            required = self._required_labels(obj)
            yield "selector", namespace, *required, *required.values()
        if self.kind is VOLUME:
            yield "claim", *(obj["spec"].get("claimRef", {}).get(field, "") for field in ("namespace", "name"))
        if self.kind is POD:
            yield "node", obj["spec"].get("nodeName", "")
            yield "address", obj["status"].get("podIP", "")
            yield from (("claim", namespace, name) for name in claims_of(obj))
            if "podAntiAffinity" in obj["spec"].get("affinity", ()):
                yield ("anti-affinity",)

    def _required_labels(self, obj: JsonObject) -> dict[str, str]:
        selector = obj["spec"].get("selector") or {}
        labels = selector if self.kind in (SERVICE, REPLICATION_CONTROLLER) else selector.get("matchLabels", {})
        return dict(sorted(labels.items()))

    def _count_selector(self, obj: JsonObject, change: int) -> None:
        namespace, keys = namespace_of(obj), tuple(self._required_labels(obj))
        counts = self._selector_keys.setdefault(namespace, Counter())
        counts[keys] += change
        if not counts[keys]:
            del counts[keys]
        if not counts:
            del self._selector_keys[namespace]

    def _seconds_to_react(self, key: str, old: JsonObject | None, new: JsonObject) -> float:
        """Return how long controllers leave an object alone after a change."""
        controller_kind = controller_of(new).get("kind")
        is_pod_deletion = self.kind is POD and old is not None and is_deleted(new) and not is_deleted(old)
        if is_pod_deletion and key not in self.own_deletions and controller_kind not in _KINDS_WITH_RANDOM_NAMES:
            return _DELETION_SECONDS
        is_new_spec = not old or old["metadata"].get("generation") != new["metadata"].get("generation")
        return _REACTION_SECONDS if is_new_spec and controller_kind not in _WORKLOAD_KINDS else 0

    def _on_event(self, event: Event) -> None:
        old, new = self._objects.pop(event.key, None), None
        self.size += len(event.value) - (len(event.previous.value) if event.previous else 0)
        for term in self._terms(old) if old else ():
            del self._indexes[term][event.key]
            if not self._indexes[term]:
                del self._indexes[term]
        if event.kind is EventKind.PUT:
            new = self._objects[event.key] = json.decode(event.value)
            new["metadata"].pop("managedFields", None)  # An update without them keeps the stored ones.
            new["metadata"]["resourceVersion"] = str(event.revision)
            for term in self._terms(new):
                self._indexes.setdefault(term, {})[event.key] = new
            if seconds := self._seconds_to_react(event.key, old, new):
                self._undisturbed_until[event.key] = monotonic() + seconds
        else:
            self._undisturbed_until.pop(event.key, None)
        if self.kind.kind in _SELECTING_KINDS:
            if old:
                self._count_selector(old, -1)
            if new:
                self._count_selector(new, 1)
        for handler in self.handlers:
            handler(old, new)


class Informers:
    """Starts the `Informer` of a kind on first use, as in ``informers[POD]``."""

    def __init__(self, cache: Cache) -> None:
        self._cache = cache
        self._by_kind: dict[str, Informer] = {}

    def __getitem__(self, kind: BuiltinKind) -> Informer:
        if kind.kind not in self._by_kind:
            self._by_kind[kind.kind] = Informer(self._cache, kind)
        return self._by_kind[kind.kind]

    def controller(self, obj: JsonObject, kinds: tuple[BuiltinKind, ...]) -> JsonObject | None:
        """Return the controller of an object, or None unless it exists and is of one of ``kinds``."""
        link = controller_of(obj)
        for kind in kinds if link else ():
            if link["kind"] == kind.kind and (owner := self[kind].get(namespace_of(obj), link["name"])):
                return owner if uid_of(owner) == link["uid"] else None
        return None

    def workload(self, obj: JsonObject) -> JsonObject:
        """Return the workload that a pod or ReplicaSet belongs to, such as a Deployment, or else the object itself."""
        for _ in range(2):
            obj = self.controller(obj, WORKLOADS) or obj
        return obj

    def stop(self) -> None:
        """Stop following changes."""
        for informer in self._by_kind.values():
            informer.stop()
