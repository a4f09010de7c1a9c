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
from crdkit.apiserver.storage.types import Event

_NAME: Final = "clusterrole-aggregation-controller"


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
        roles = [json.decode(entry.value) async for entry in time_sliced(self.cache.list(self.prefix).entries)]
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
