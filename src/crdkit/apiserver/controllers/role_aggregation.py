"""The ClusterRole aggregation controller.

See https://kubernetes.io/docs/reference/access-authn-authz/rbac/#aggregated-clusterroles.
"""

from collections.abc import Sequence
from itertools import product
from typing import Final, override

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.selectors import structured_selectors
from crdkit.apimachinery.meta.status import StatusError
from crdkit.apimachinery.meta.time_slice import time_sliced
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.scheme.kinds import CLUSTER_ROLE
from crdkit.apiserver.controllers.client import controller_user, ignore_concurrent_changes
from crdkit.apiserver.controllers.controller import Controller
from crdkit.apiserver.registry.encoding.selectable import decode_labels
from crdkit.apiserver.resources.registry import Registry
from crdkit.apiserver.storage.types import Event

_NAME: Final = "clusterrole-aggregation-controller"
_ALL: Final = CLUSTER_ROLE.plural
"""The item in the work queue that recomputes all rules. Any other is the storage key of a role that has changed."""


async def _aggregated_rules(role: JsonObject, roles: Sequence[JsonObject]) -> list[JsonObject]:
    """Compute the rules of the aggregated ClusterRole ``role`` from the ``roles`` that its selectors match.

    Duplicate rules are dropped. Rules found through the first selector come first.
    """
    rules: dict[bytes, JsonObject] = {}
    async for selector, other in time_sliced(product(role["aggregationRule"].get("clusterRoleSelectors") or (), roles)):
        if other is not role and structured_selectors.matches(selector, other["metadata"].get("labels") or {}):
            async for rule in time_sliced(other.get("rules") or ()):
                rules.setdefault(json.encode(rule, sort=True), rule)
    return list(rules.values())


def _selectors_of(stored: bytes) -> list[JsonObject] | None:
    """Return the selectors of a stored ClusterRole, or None if it is not aggregated."""
    rule = json.decode(stored).get("aggregationRule") if b'"aggregationRule"' in stored else None
    return rule.get("clusterRoleSelectors") or [] if rule else None


async def _takes_part(stored: bytes, selectors: Sequence[JsonObject]) -> bool:
    """Return whether a stored ClusterRole is aggregated, or matches one of the ``selectors`` of those that are."""
    labels = decode_labels(stored)
    async for selector in time_sliced(selectors):
        if structured_selectors.matches(selector, labels):
            return True
    return _selectors_of(stored) is not None


class RoleAggregationController(Controller):
    """Recomputes the rules of all ClusterRoles with an ``aggregationRule`` when one of them or their parts changes."""

    prefix = CLUSTER_ROLE.prefix

    def __init__(self, registry: Registry) -> None:
        super().__init__(registry)
        self._selectors: list[JsonObject] | None = None
        """The selectors of all aggregated roles, as of the last time that their rules were computed."""
        self._used: set[str] = set()
        """The storage keys of the roles that took part in that."""

    @override
    def on_event(self, event: Event) -> None:
        self.queue.add(_ALL if self._selectors is None else event.key)

    @override
    async def reconcile(self, key: str) -> None:
        if key == _ALL:
            await self._aggregate(await self._roles_that_take_part())
        elif key in self._used or (
            (entry := self.cache.get(key)) and await _takes_part(entry.value, self._selectors or ())
        ):
            self.queue.add(_ALL)

    async def _roles_that_take_part(self) -> list[JsonObject]:
        entries = self.cache.list(self.prefix).entries
        selectors = []
        async for entry in time_sliced(entries):
            if of_role := _selectors_of(entry.value):
                selectors.extend(of_role)
        used = [entry async for entry in time_sliced(entries) if await _takes_part(entry.value, selectors)]
        self._selectors, self._used = selectors, {entry.key for entry in used}
        return [json.decode(entry.value) async for entry in time_sliced(used)]

    async def _aggregate(self, roles: Sequence[JsonObject]) -> None:
        failure = None
        # In reverse order, the default roles settle in one pass: view is part of edit, which is part of admin.
        async for role in time_sliced(reversed(roles)):
            if role.get("aggregationRule") and role["metadata"].get("deletionTimestamp") is None:
                try:
                    await self._apply(role, await _aggregated_rules(role, roles))
                except StatusError as error:  # One rejected role must not hold up the others.
                    failure = error
        if failure is not None:
            raise failure

    async def _apply(self, role: JsonObject, rules: list[JsonObject]) -> None:
        if rules == (role.get("rules") or []):
            return
        # The UID keeps the apply from recreating a role that has just been deleted.
        metadata = {name: role["metadata"][name] for name in ("name", "uid")}
        config = {"metadata": metadata, "rules": rules}
        with ignore_concurrent_changes():
            await self.client.apply(CLUSTER_ROLE, config, controller_user(_NAME), _NAME)
            role["rules"] = rules
