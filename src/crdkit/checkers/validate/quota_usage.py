"""Follows how the input uses up the ResourceQuotas of a live cluster, which dry runs alone would not show.

The manifests that are applied together begin with the cluster's usage, and each gets what the earlier ones have left.
The in-memory server does the rejecting: before each manifest, it is given the quotas that this manifest would find.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import Final

from crdkit.apimachinery.meta.grouping import grouped
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.checkers.dry_run.cluster import TargetCluster
from crdkit.checkers.manifests.identity import GroupKind, ObjectKey, object_key
from crdkit.checkers.manifests.origin import Tool
from crdkit.checkers.validate import order, releases
from crdkit.checkers.validate.delivery import is_sent_by_helm
from crdkit.checkers.validate.live import quotas
from crdkit.checkers.validate.live.state import POD, ClusterState
from crdkit.checkers.validate.order import Creation, Phase
from crdkit.checkers.validate.plan import Plan, Role, Step
from crdkit.checkers.validate.settings import Settings

_QUOTA: Final = GroupKind("", "ResourceQuota")


def adds_record(release: Sequence[Step], state: ClusterState, settings: Settings) -> bool:
    """Return whether Helm needs room for one more Secret to record a release, before it sends any of its objects."""
    live = [state.objects[step.key] for step in release if step.key in state.objects]
    is_helm = is_sent_by_helm(release[0].document, settings)
    return is_helm and not releases.find(live, state.records, settings.helm_option).has_full_history


class QuotaUsage:
    """What is left of the quotas in a ``state`` while the ``steps`` of a batch are sent to a ``cluster``."""

    def __init__(
        self, cluster: TargetCluster, steps: Sequence[Step], plan: Plan, state: ClusterState, settings: Settings
    ) -> None:
        self._cluster = cluster
        self._state = state
        self._kube = settings.kube
        self._updates = {
            (step.document.origin.label, step.key): step
            for step in plan.steps
            if step.is_input and step.key.group_kind == _QUOTA
        }
        self._creations: dict[int, Creation] = {}
        """When each manifest is first sent, by its number. A hook that does not run is missing."""
        self._left: dict[tuple[str, str], list[JsonObject]] = {}
        """The quotas with their usage so far, by the result of `order.applied_with` and the namespace."""
        self._written: dict[tuple[str, ObjectKey], JsonObject] = {}
        checked = (step for step in steps if step.role is Role.CHECKED)
        for name, together in grouped(checked, lambda step: order.applied_with(step.document)).items():
            for creation in self._schedule(together):
                self._creations.setdefault(creation.step.subject.number, creation)
            namespace = together[0].document.release_namespace
            if namespace in state.quotas and adds_record(together, state, settings):
                self._left[name, namespace] = [
                    quotas.after_write(quota, "secrets", None, {}, self._kube) for quota in state.quotas[namespace]
                ]

    def in_order(self, steps: Sequence[Step]) -> list[Step]:
        """Return the steps of a batch with the hooks in their places before and after the other objects."""
        return sorted(steps, key=lambda step: (step.stage, step.is_input, self._phase(step)))

    async def prepare(self, step: Step) -> None:
        """Store the quotas of a step's namespace as its request would find them."""
        resource = self._resource(step)
        # The server subtracts the usage of the object that is updated. One that is recreated frees its share.
        updated = self._state.objects.get(step.key) if step.previous else None
        for quota in self._quotas(step):
            if step.subject.number in self._creations:
                found = quotas.after_write(quota, resource, self._counted(step), updated, self._kube)
                await self._cluster.restore_quota(self._with_new_limits(found, step))
            else:
                await self._cluster.restore_quota(quota | {"status": {}})

    def charge(self, step: Step, obj: JsonObject) -> None:
        """Count the object that the server has made of a manifest, unless it is a hook that frees its share again."""
        creation = self._creations.get(step.subject.number)
        if creation is None or creation.is_temporary or (creation.event and step.key.group_kind == POD):
            return
        name, resource, old = order.applied_with(step.document), self._resource(step), self._counted(step)
        left = [quotas.after_write(quota, resource, old, obj, self._kube) for quota in self._quotas(step)]
        self._left[name, step.key.namespace] = left
        if left and step.key.name:
            self._written[name, step.key] = obj

    def _schedule(self, together: Sequence[Step]) -> Iterator[Creation]:
        if together[0].document.origin.tool is Tool.UNKNOWN:
            return (Creation(step, Phase.MAIN) for step in together)
        is_installed = any(releases.key_of(self._state.objects.get(step.key, {})) for step in together)
        operation = "upgrade" if is_installed else "install"
        return order.schedule(order.rendered_for(together, operation), operation)

    def _phase(self, step: Step) -> Phase:
        creation = None if step.is_context else self._creations.get(step.subject.number)
        return creation.phase if creation else Phase.MAIN

    def _quotas(self, step: Step) -> list[JsonObject]:
        namespace = step.key.namespace
        return self._left.get((order.applied_with(step.document), namespace)) or self._state.quotas.get(namespace, [])

    def _counted(self, step: Step) -> JsonObject | None:
        """Return the version of a step's object that the usage so far includes."""
        return self._written.get((order.applied_with(step.document), step.key)) or self._state.objects.get(step.key)

    def _resource(self, step: Step) -> str:
        resource = self._cluster.find(step.document.value)
        return str(resource.info.group_resource) if resource else ""

    def _with_new_limits(self, quota: JsonObject, step: Step) -> JsonObject:
        """Return a quota with the limits from a step's own rendering or from a plain file, unless those come later."""
        key = object_key(quota)
        own = self._updates.get((step.document.origin.label, key))
        update = own or self._updates.get(("", key))
        is_before_own = own and self._phase(step) < self._phase(own)
        if update is None or is_before_own or order.is_earlier_in_file(step, update):
            return quota
        return quotas.with_limits_of(update.document.value, quota)
