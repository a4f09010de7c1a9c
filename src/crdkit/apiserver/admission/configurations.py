"""Webhook configurations, policies and bindings, kept in sync with the storage cache."""

from collections.abc import Callable, Collection, Mapping
from functools import partial
from typing import Final

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.scheme.kinds import (
    MUTATING_POLICY,
    MUTATING_POLICY_BINDING,
    MUTATING_WEBHOOKS,
    VALIDATING_POLICY,
    VALIDATING_POLICY_BINDING,
    VALIDATING_WEBHOOKS,
    BuiltinKind,
)
from crdkit.apiserver.storage.cache import Cache
from crdkit.apiserver.storage.types import Event, EventKind

WEBHOOK_KINDS: Final = (MUTATING_WEBHOOKS, VALIDATING_WEBHOOKS)
_POLICY_KINDS: Final = (MUTATING_POLICY, VALIDATING_POLICY)
KINDS: Final = (*WEBHOOK_KINDS, *_POLICY_KINDS, MUTATING_POLICY_BINDING, VALIDATING_POLICY_BINDING)
DYNAMIC_PLUGINS: Final = {
    "MutatingAdmissionPolicy": (MUTATING_POLICY, MUTATING_POLICY_BINDING),
    "MutatingAdmissionWebhook": (MUTATING_WEBHOOKS,),
    "ValidatingAdmissionPolicy": (VALIDATING_POLICY, VALIDATING_POLICY_BINDING),
    "ValidatingAdmissionWebhook": (VALIDATING_WEBHOOKS,),
}
"""The admission plugins that run webhooks and policies, each with the kinds that configure it."""
_EFFECTIVE_FIELDS: Final = ("spec", "webhooks")
"""Admission reads only these fields and the name, so a write to a policy's status, for example, changes nothing."""


class Configurations:
    """An up-to-date, in-memory view of all webhook configurations, admission policies and policy bindings.

    ``generation`` increases whenever one of them changes in more than its metadata and status, which may be outdated.
    The objects for the ``disabled_plugins`` are left out, so that they have no effect.
    """

    def __init__(self, cache: Cache, disabled_plugins: Collection[str] = ()) -> None:
        self._kinds = [
            kind for name, kinds in DYNAMIC_PLUGINS.items() if name not in disabled_plugins for kind in kinds
        ]
        self._cache = cache
        self._objects: dict[str, dict[str, JsonObject]] = {kind.plural: {} for kind in KINDS}
        self._unsubscribe: list[Callable[[], None]] = []
        self.generation = 0

    def start(self) -> None:
        """Load the webhook configurations, policies and bindings from storage, and start following their changes."""
        for kind in self._kinds:
            self._cache.require_readable(kind.prefix)  # an ignored configuration would let requests bypass admission
            self._unsubscribe.append(self._cache.subscribe(kind.prefix, partial(self._on_event, kind)))
            for entry in self._cache.list(kind.prefix).entries:
                self._objects[kind.plural][entry.key.removeprefix(kind.prefix)] = json.decode(entry.value)
        self.generation += 1

    def stop(self) -> None:
        """Stop following changes to webhook configurations, policies and bindings."""
        while self._unsubscribe:
            self._unsubscribe.pop()()

    def objects(self, kind: BuiltinKind) -> Mapping[str, JsonObject]:
        """Return the stored objects of one kind, such as ValidatingAdmissionPolicy, keyed by name.

        An updated object is replaced, never modified, so callers can use ``is`` to see whether an object changed.
        """
        return self._objects[kind.plural]

    def _on_event(self, kind: BuiltinKind, event: Event) -> None:
        objects, name = self._objects[kind.plural], event.key.removeprefix(kind.prefix)
        if event.kind is EventKind.DELETE:
            objects.pop(name, None)
        else:
            new, old = json.decode(event.value), objects.get(name)
            if old is not None and all(new.get(field) == old.get(field) for field in _EFFECTIVE_FIELDS):
                return
            objects[name] = new
        self.generation += 1
