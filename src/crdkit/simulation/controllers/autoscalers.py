"""The part of the HorizontalPodAutoscaler controller that needs no metrics: it enforces the limits on replicas.

See https://kubernetes.io/docs/concepts/workloads/autoscaling/horizontal-pod-autoscale/.
"""

from typing import Final, override

from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.status import PlainTextError, StatusError
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.scheme.kinds import find_kind
from crdkit.apiserver.registry.resource import Resource
from crdkit.apiserver.storage.types import Event
from crdkit.simulation.objects import namespace_of, seconds_of, timestamp_of, with_condition, with_spec
from crdkit.simulation.reconciler import Reconciler, RequestFailed

_RETRY_SECONDS: Final = 1.0
SYNC_SECONDS: Final = 15
"""The period of the real controller, and so the least time between two changes to one target."""


def limited_replicas(spec: JsonObject, replicas: int) -> int:
    """Return the replicas within an autoscaler's limits that are closest to the present ones. Zero turns it off."""
    if replicas == 0:
        return 0
    return int(min(max(replicas, spec["minReplicas"]), spec["maxReplicas"]))


class AutoscalerController(Reconciler):
    """Scales the target of a HorizontalPodAutoscaler if it is below ``minReplicas`` or above ``maxReplicas``."""

    kind = find_kind("autoscaling/v2", "HorizontalPodAutoscaler")
    component = "horizontal-pod-autoscaler"

    @override
    def setup(self) -> None:
        self.subscribe("/registry/", self._on_any_change)  # A target may be of any kind.

    def _on_any_change(self, event: Event) -> None:
        namespace, name = event.key.split("/")[-2:]
        for autoscaler in self.objects.in_namespace(namespace):
            if autoscaler["spec"]["scaleTargetRef"]["name"] == name:
                self.queue.add(self.key_of(autoscaler))

    @override
    async def sync_object(self, obj: JsonObject) -> None:
        try:
            resource, scale = await self._read_scale(obj)
        except LookupError as error:
            self.warn(obj, "FailedGetScale", str(error))
            message = f"the HPA controller was unable to get the target's current scale: {error}"
            await self._report(obj, {}, False, "FailedGetScale", message)
            self.queue.add_after(self.key_of(obj), _RETRY_SECONDS)  # Its CRD may gain the subresource, for example.
            return
        current = scale.get("spec", {}).get("replicas", 0)
        desired = limited_replicas(obj["spec"], current)
        last_time = obj["status"].get("lastScaleTime")
        if desired == current:
            message = "the HPA controller was able to get the target's current scale"
            await self._report(obj, {"currentReplicas": current}, True, "SucceededGetScale", message)
        elif last_time and seconds_of(last_time) + SYNC_SECONDS > self.clock.now():
            self.wake_at(obj, seconds_of(last_time) + SYNC_SECONDS)
        else:
            await self._rescale(obj, resource, scale, desired)

    async def _read_scale(self, obj: JsonObject) -> tuple[Resource, JsonObject]:
        """Return the resource and the Scale of a target, in any served version. Raises `LookupError`."""
        target = obj["spec"]["scaleTargetRef"]
        group = target.get("apiVersion", "").rpartition("/")[0]
        resource = self._find_resource(group, target["kind"])
        try:
            return resource, await self.client.read_scale(resource, namespace_of(obj), target["name"], self.user(obj))
        except StatusError as error:
            raise LookupError(str(error)) from error
        except PlainTextError as error:
            raise LookupError("the server could not find the requested resource") from error

    def _find_resource(self, group: str, kind: str) -> Resource:
        api_versions = [builtin.api_version for builtin in self.registry.kinds() if builtin.group == group]
        for crd in self.registry.crds.served():
            if crd.group == group:
                api_versions += [f"{group}/{version.name}" for version in crd.served_versions]
        for api_version in dict.fromkeys(api_versions):
            info = self.registry.resolve_kind(api_version, kind)
            if info and (resource := self.registry.find(info.group, info.version, info.plural)):
                return resource
        raise LookupError(f'no matches for kind "{kind}" in group "{group}"')

    async def _rescale(self, obj: JsonObject, resource: Resource, scale: JsonObject, desired: int) -> None:
        current = scale["spec"]["replicas"]
        try:
            await self.client.write_scale(resource, with_spec(scale, replicas=desired), self.user(obj))
        except StatusError as error:
            raise RequestFailed("FailedRescale", error.status) from error
        limit = "below Spec.MinReplicas" if current < desired else "above Spec.MaxReplicas"
        self.notify(obj, "SuccessfulRescale", f"New size: {desired}; reason: Current number of replicas {limit}")
        fields = {"currentReplicas": current, "desiredReplicas": desired}
        fields["lastScaleTime"] = timestamp_of(self.clock.now())
        if self.registry.kube.has(Feature.HPA_GENERATION):
            fields["observedGeneration"] = obj["metadata"].get("generation")
        message = f"the HPA controller was able to update the target scale to {desired}"
        await self._report(obj, fields, True, "SucceededRescale", message)

    async def _report(self, obj: JsonObject, fields: JsonObject, is_able: bool, reason: str, message: str) -> None:
        """Set some fields of an autoscaler's status, and its condition AbleToScale."""
        status = obj["status"] | fields
        status = with_condition(status, "AbleToScale", is_able, self.clock.now(), reason=reason, message=message)
        await self.update_status(self.kind, obj, status)
