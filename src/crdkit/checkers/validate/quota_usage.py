"""Follows how the input uses up the ResourceQuotas of a live cluster, which dry runs alone would not show.

The manifests that are sent together are those of one rendering, of one stream, or the plain ones, unless `overlays` has
divided those. Each such group begins with the cluster's quotas, and each of its manifests finds them as the earlier
ones have left them. The in-memory server does the rejecting.
"""

import os
from collections.abc import Iterator, Sequence
from typing import Final

from crdkit.apimachinery.meta.grouping import grouped
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.checkers.dry_run.cluster import TargetCluster
from crdkit.checkers.manifests.parse.identity import GroupKind, ObjectKey, object_key
from crdkit.checkers.manifests.parse.origin import Overlay, Tool
from crdkit.checkers.validate import releases, schedules
from crdkit.checkers.validate.delivery import is_sent_by_helm
from crdkit.checkers.validate.live import quotas
from crdkit.checkers.validate.live.state import POD, ClusterState
from crdkit.checkers.validate.plan import Role, Step
from crdkit.checkers.validate.schedules import Creation, Phase
from crdkit.checkers.validate.settings import Settings

_QUOTA: Final = GroupKind("", "ResourceQuota")


def adds_record(release: Sequence[Step], state: ClusterState, settings: Settings) -> bool:
    """Return whether Helm creates one more Secret to record a release, before it sends any of its objects."""
    uses_secrets = os.environ.get("HELM_DRIVER", "") in ("", "secret", "secrets")
    if not (uses_secrets and is_sent_by_helm(release[0].document, settings)):
        return False
    live = [state.objects[step.key] for step in release if step.key in state.objects]
    return not releases.find(release[0].document, live, state.records, settings.helm_option).has_full_history


class QuotaUsage:
    """The quotas of a ``state``, as they change while the ``steps`` of a batch are sent to a ``cluster``."""

    def __init__(self, cluster: TargetCluster, steps: Sequence[Step], state: ClusterState, settings: Settings) -> None:
        self._cluster = cluster
        self._state = state
        self._groups: dict[tuple[Overlay, str], _Quotas] = {}
        self._creations: dict[int, Creation] = {}
        """When each manifest is first sent, by its number. One that this install or upgrade leaves out is missing."""
        checked = (step for step in steps if step.role is Role.CHECKED)
        for name, together in grouped(checked, _group_of).items():
            self._groups[name] = group = _Quotas(state, settings)
            if adds_record(together, state, settings):
                group.count(together[0].document.release_namespace, "secrets", None, {})
            for creation in self._schedule(together):
                self._creations.setdefault(creation.step.subject.number, creation)

    def as_sent(self, steps: Sequence[Step]) -> list[Step]:
        """Return the steps of a batch with the hooks in their places before and after the other objects."""

        def place(step: Step) -> tuple[Phase, int]:
            creation = None if step.is_context else self._creations.get(step.subject.number)
            return (creation.phase, creation.position) if creation else (Phase.MAIN, 0)

        return sorted(steps, key=lambda step: (step.stage, step.is_input, place(step)))

    async def prepare(self, step: Step) -> None:
        """Store the quotas of a step's namespace as its request would find them."""
        if creation := self._creations.get(step.subject.number):
            found = self._groups[_group_of(step)].found_by(creation, self._resource(step))
        else:  # A quota without a status rejects nothing.
            found = [quota | {"status": {}} for quota in self._state.quotas.get(step.key.namespace, ())]
        for quota in found:
            await self._cluster.restore_quota(quota)

    def charge(self, step: Step, obj: JsonObject) -> None:
        """Count the object that the server has made of a step's manifest."""
        if (creation := self._creations.get(step.subject.number)) and step.key.namespace in self._state.quotas:
            self._groups[_group_of(step)].write(creation, self._resource(step), obj)

    def _schedule(self, together: Sequence[Step]) -> Iterator[Creation]:
        if together[0].document.origin.tool is Tool.UNKNOWN:
            return (Creation(step, Phase.MAIN) for step in together)
        is_installed = any(releases.key_of(self._state.objects.get(step.key, {})) for step in together)
        operation = "upgrade" if is_installed else "install"
        return schedules.schedule(schedules.rendered_for(together, operation), operation)

    def _resource(self, step: Step) -> str:
        resource = self._cluster.find(step.document.value)
        return str(resource.info.group_resource) if resource else ""


def _group_of(step: Step) -> tuple[Overlay, str]:
    origin = step.document.origin
    return step.overlay, step.document.file if origin.is_stream else origin.label


class _Quotas:
    """The quotas of each namespace, with the limits and the usage that the writes of one group have given them."""

    def __init__(self, state: ClusterState, settings: Settings) -> None:
        self._live = state.objects
        self._kube = settings.kube
        self._quotas = dict(state.quotas)
        self._written: dict[ObjectKey, JsonObject] = {}
        self._temporary: list[tuple[Creation, str, JsonObject]] = []
        """The hooks that are deleted at the end of the present phase, each with its resource and its object."""

    def found_by(self, creation: Creation, resource: str) -> list[JsonObject]:
        """Return the quotas to store for the next request, which is for an object of a ``resource``."""
        while self._temporary and self._temporary[-1][0].phase < creation.phase:
            hook, its_resource, obj = self._temporary.pop()
            self.count(hook.step.key.namespace, its_resource, obj, None)
        # The server subtracts the usage of the live object that it updates. One that is recreated frees its share.
        key = creation.step.key
        updated = self._live.get(key) if creation.step.previous else None
        found = self._quotas.get(key.namespace, ())
        return [quotas.after_write(quota, resource, self._counted(key), updated, self._kube) for quota in found]

    def write(self, creation: Creation, resource: str, obj: JsonObject) -> None:
        """Count an object in place of its earlier version. If it is a quota, its limits apply from now on."""
        key = creation.step.key
        if creation.event and key.group_kind == POD:  # Helm waits until it has finished, and so uses nothing.
            return
        self.count(key.namespace, resource, self._counted(key), obj)
        if key.name:
            self._written[key] = obj
        if creation.is_temporary:
            self._temporary.append((creation, resource, obj))
        if key.group_kind == _QUOTA:
            self._quotas[key.namespace] = [
                quotas.with_limits_of(obj, quota) if object_key(quota) == key else quota
                for quota in self._quotas[key.namespace]
            ]

    def count(self, namespace: str, resource: str, old: JsonObject | None, new: JsonObject | None) -> None:
        """Apply `quotas.after_write` to the quotas of a namespace."""
        found = self._quotas.get(namespace, ())
        self._quotas[namespace] = [quotas.after_write(quota, resource, old, new, self._kube) for quota in found]

    def _counted(self, key: ObjectKey) -> JsonObject | None:
        """Return the version of an object that the usage includes."""
        return self._written.get(key) or self._live.get(key)
