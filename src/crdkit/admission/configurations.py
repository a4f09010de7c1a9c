"""Webhook configurations, policies and bindings, kept in sync with the storage cache."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping, Sequence
from functools import partial
from typing import Final

from crdkit.gocompat import json
from crdkit.meta.types import JsonObject
from crdkit.scheme.kinds import (
    MUTATING_POLICY,
    MUTATING_POLICY_BINDING,
    MUTATING_WEBHOOKS,
    VALIDATING_POLICY,
    VALIDATING_POLICY_BINDING,
    VALIDATING_WEBHOOKS,
    BuiltinKind,
)
from crdkit.storage.cache import Cache
from crdkit.storage.types import Event, EventKind

_WEBHOOK_KINDS: Final = (MUTATING_WEBHOOKS, VALIDATING_WEBHOOKS)
_POLICY_KINDS: Final = (MUTATING_POLICY, VALIDATING_POLICY)
KINDS: Final = (*_WEBHOOK_KINDS, *_POLICY_KINDS, MUTATING_POLICY_BINDING, VALIDATING_POLICY_BINDING)
_MATCH_ALL: Final = {"apiGroups": ["*"], "operations": ["*"], "resources": ["*/*"]}


class Configurations:
    """An up-to-date, in-memory view of all webhook configurations, admission policies and policy bindings.

    ``generation`` increases whenever one of them changes.
    """

    def __init__(self, cache: Cache) -> None:
        self._cache = cache
        self._objects: dict[str, dict[str, JsonObject]] = {kind.plural: {} for kind in KINDS}
        self._rules_by_group: dict[str, list[JsonObject]] | None = None
        self._unsubscribe: list[Callable[[], None]] = []
        self.generation = 0

    def start(self) -> None:
        """Load the stored objects and subscribe to changes."""
        for kind in KINDS:
            self._cache.require_readable(kind.prefix)  # skipping one would let requests bypass it
            self._unsubscribe.append(self._cache.subscribe(kind.prefix, partial(self._on_event, kind)))
            for entry in self._cache.list(kind.prefix).entries:
                self._objects[kind.plural][entry.key.removeprefix(kind.prefix)] = json.decode(entry.value)
        self._invalidate()

    def stop(self) -> None:
        """Unsubscribe from the storage cache."""
        while self._unsubscribe:
            self._unsubscribe.pop()()

    def objects(self, kind: BuiltinKind) -> Mapping[str, JsonObject]:
        """Return the stored objects of one kind, such as ValidatingAdmissionPolicy, by name.

        An update produces a new dict, so callers can detect changes with ``is``.
        """
        return self._objects[kind.plural]

    def rules_by_group(self) -> Mapping[str, Sequence[JsonObject]]:
        """Return the rules of all webhooks and policies, indexed by each API group (or ``*``) that they list."""
        if self._rules_by_group is None:
            index: dict[str, list[JsonObject]] = {}
            for rule in self._rules():
                for group in set(rule.get("apiGroups") or ()):
                    index.setdefault(group, []).append(rule)
            self._rules_by_group = index
        return self._rules_by_group

    def _rules(self) -> Iterator[JsonObject]:
        for kind in _WEBHOOK_KINDS:
            for configuration in self.objects(kind).values():
                for webhook in configuration.get("webhooks") or ():
                    yield from webhook.get("rules") or ()
        for kind in _POLICY_KINDS:
            for policy in self.objects(kind).values():
                yield from policy["spec"]["matchConstraints"].get("resourceRules") or (_MATCH_ALL,)

    def _on_event(self, kind: BuiltinKind, event: Event) -> None:
        objects, name = self._objects[kind.plural], event.key.removeprefix(kind.prefix)
        if event.kind is EventKind.DELETE:
            objects.pop(name, None)
        else:
            objects[name] = json.decode(event.value)
        self._invalidate()

    def _invalidate(self) -> None:
        self.generation += 1
        self._rules_by_group = None
