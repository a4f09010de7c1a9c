"""The ClusterRole aggregation controller.

See https://kubernetes.io/docs/reference/access-authn-authz/rbac/#aggregated-clusterroles.
"""

from __future__ import annotations

import contextlib
from collections.abc import Sequence
from itertools import product
from typing import Final

from typing_extensions import override

from crdkit.controllers.controller import Controller
from crdkit.gocompat import json
from crdkit.meta import time
from crdkit.meta.selectors import structured_selectors
from crdkit.meta.time_slice import time_sliced
from crdkit.meta.types import JsonObject
from crdkit.scheme.kinds import CLUSTER_ROLE
from crdkit.storage.types import Conflict, Entry, Event

_FIELD_MANAGER: Final = "clusterrole-aggregation-controller"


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


class RoleAggregationController(Controller):
    """Recomputes the rules of every ClusterRole with an ``aggregationRule`` whenever any ClusterRole changes."""

    prefix = CLUSTER_ROLE.prefix

    @override
    def on_event(self, event: Event) -> None:
        self.queue.add(CLUSTER_ROLE.plural)

    @override
    async def reconcile(self, key: str) -> None:
        entries = self.cache.list(self.prefix).entries
        roles = [json.decode(entry.value) async for entry in time_sliced(entries)]
        # In reverse order, the default roles settle in one pass: view is part of edit, which is part of admin.
        async for entry, role in time_sliced(zip(reversed(entries), reversed(roles), strict=True)):
            if role.get("aggregationRule") and role["metadata"].get("deletionTimestamp") is None:
                rules = await _aggregated_rules(role, roles)
                if rules != (role.get("rules") or []):
                    await self._apply(entry, role, rules)

    async def _apply(self, entry: Entry, role: JsonObject, rules: list[JsonObject]) -> None:
        resource = self.registry.resource_of(CLUSTER_ROLE)
        config = {
            "apiVersion": role["apiVersion"],
            "kind": role["kind"],
            "metadata": {"name": role["metadata"]["name"]},
        }
        if rules:
            config["rules"] = rules
        field_manager = resource.main.codec.field_manager
        applied = await field_manager.apply(role, config, _FIELD_MANAGER, force=True, now=time.now())
        encoded = await resource.encode({**role, "metadata": applied["metadata"], "rules": rules or None})
        with contextlib.suppress(Conflict):  # the concurrent write has queued another pass
            await self.registry.store.put(resource, entry.key, encoded, entry.revision)
            role["rules"] = rules
