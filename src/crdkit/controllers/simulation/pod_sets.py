"""Simplified StatefulSet and DaemonSet controllers, which create pods and report status under ``--simulate``."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Final

from typing_extensions import override

from crdkit.controllers.simulation.objects import (
    CLAIM,
    DAEMON_SET,
    POD,
    STATEFUL_SET,
    digest,
    key_of,
    label,
    owned_metadata,
    with_labels,
)
from crdkit.controllers.simulation.workloads import MAX_PODS, WorkloadSimulator, count_ready, new_pod
from crdkit.meta.time_slice import time_sliced
from crdkit.meta.types import JsonObject
from crdkit.resources.core.pod.conditions import has_condition, is_finished

_REVISION: Final = "controller-revision-hash"


class DaemonSetSimulator(WorkloadSimulator):
    """Gives each DaemonSet exactly one pod, since the simulated cluster has one node."""

    kind, prefix = DAEMON_SET, DAEMON_SET.prefix

    @override
    async def simulate(self, obj: JsonObject) -> None:
        revision, pods = digest(obj["spec"]["template"]), await self.dependents(POD, obj)
        rolling = obj["spec"]["updateStrategy"]["type"] == "RollingUpdate"
        kept = [pod for pod in pods if not is_finished(pod) and (_is_updated(pod, revision) or not rolling)][:1]
        await self.delete(POD, [pod for pod in pods if pod not in kept])
        if not kept:
            await self.create_pods(obj, [new_pod(obj, {_REVISION: revision})])
        obj["status"].update(
            observedGeneration=obj["metadata"]["generation"],
            desiredNumberScheduled=1,
            currentNumberScheduled=len(kept),
            updatedNumberScheduled=sum(_is_updated(pod, revision) for pod in kept),
            numberReady=count_ready(kept),
            numberAvailable=count_ready(kept),
            numberUnavailable=1 - count_ready(kept),
        )


class StatefulSetSimulator(WorkloadSimulator):
    """Creates the numbered pods of each StatefulSet, and their PersistentVolumeClaims.

    All pods are created at once. A rolling update replaces them one by one, from the highest ordinal down.
    """

    kind, prefix = STATEFUL_SET, STATEFUL_SET.prefix

    @override
    async def simulate(self, obj: JsonObject) -> None:
        spec, name = obj["spec"], obj["metadata"]["name"]
        revision, start = f"{name}-{digest(spec['template'])}", spec.get("ordinals", {}).get("start", 0)
        ordinals = {f"{name}-{ordinal}": ordinal for ordinal in range(start, start + min(spec["replicas"], MAX_PODS))}
        pods = {pod["metadata"]["name"]: pod for pod in await self.dependents(POD, obj)}
        await self.delete(POD, [pod for name, pod in pods.items() if name not in ordinals or is_finished(pod)])
        missing = [
            await self._prepare_pod(obj, ordinal, revision)
            async for name, ordinal in time_sliced(ordinals.items())
            if not self.cache.get(key_of(POD, obj, name))
        ]
        await self.create_pods(obj, missing, spec["replicas"])
        if spec["updateStrategy"]["type"] == "RollingUpdate":
            partition = spec["updateStrategy"].get("rollingUpdate", {}).get("partition", 0)
            await self._replace_next([pods.get(name) for name in ordinals][partition:], revision)
        _set_stateful_status(obj, list(pods.values()), revision)

    async def _replace_next(self, pods: Sequence[JsonObject | None], revision: str) -> None:
        """Advance a rolling update: delete the last pod that is not at ``revision``, if all pods after it are ready.

        ``pods`` is sorted by ordinal, with None for a missing pod.
        """
        for pod in reversed(pods):
            if pod and not _is_updated(pod, revision):
                await self.delete(POD, [pod])
                return
            if not (pod and has_condition(pod, "Ready")):
                return

    async def _prepare_pod(self, owner: JsonObject, ordinal: int, revision: str) -> JsonObject:
        """Create the PersistentVolumeClaims for one StatefulSet replica, and return the manifest of its pod."""
        spec, name = owner["spec"], f"{owner['metadata']['name']}-{ordinal}"
        identity = {"statefulset.kubernetes.io/pod-name": name, "apps.kubernetes.io/pod-index": str(ordinal)}
        pod = new_pod(owner, {_REVISION: revision, **identity})
        volumes = {volume["name"]: volume for volume in pod["spec"].get("volumes", ())}
        for template in spec.get("volumeClaimTemplates", ()):
            claim, volume = (
                with_labels(template, spec["selector"].get("matchLabels", {})),
                template["metadata"].get("name", ""),
            )
            claim["metadata"].update(name=f"{volume}-{name}", namespace=owner["metadata"]["namespace"])
            if spec.get("persistentVolumeClaimRetentionPolicy", {}).get("whenDeleted") == "Delete":
                claim["metadata"].update(owned_metadata(owner))
            await self.ensure(CLAIM, claim)
            volumes[volume] = {"name": volume, "persistentVolumeClaim": {"claimName": claim["metadata"]["name"]}}
        pod["metadata"]["name"] = name
        pod["spec"].update(hostname=name, subdomain=spec.get("serviceName", ""), volumes=list(volumes.values()))
        return pod


def _is_updated(pod: JsonObject, revision: str) -> bool:
    # A pod without the label counts as updated. Otherwise a webhook that removes it would cause endless replacement.
    return label(pod, _REVISION, revision) == revision


def _set_stateful_status(obj: JsonObject, pods: Sequence[JsonObject], revision: str) -> None:
    updated, ready = sum(_is_updated(pod, revision) for pod in pods), count_ready(pods)
    complete = updated == ready == len(pods) == obj["spec"]["replicas"]
    current = revision if complete else obj["status"].get("currentRevision", revision)
    obj["status"].update(
        observedGeneration=obj["metadata"]["generation"],
        replicas=len(pods),
        readyReplicas=ready,
        availableReplicas=ready,
        updateRevision=revision,
        updatedReplicas=updated,
        currentRevision=current,
        currentReplicas=sum(_is_updated(pod, current) for pod in pods),
    )
