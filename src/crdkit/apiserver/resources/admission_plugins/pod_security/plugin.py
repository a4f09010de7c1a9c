"""The PodSecurity admission plugin, which applies the Pod Security level that a namespace's labels select."""

from typing import Final, override

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.offload import run_by_size
from crdkit.apimachinery.meta.status import GroupResource, invalid
from crdkit.apimachinery.meta.time_slice import time_sliced
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apimachinery.scheme.kinds import NAMESPACE, find_kind
from crdkit.apiserver.registry.admission import AdmissionPlugin
from crdkit.apiserver.registry.context import WriteContext
from crdkit.apiserver.resources.admission_plugins.common import rejection
from crdkit.apiserver.resources.admission_plugins.pod_security.controls import find_violations
from crdkit.apiserver.resources.admission_plugins.pod_security.policy import (
    LABEL_PREFIX,
    PRIVILEGED,
    Policy,
    policy_for,
    validate_labels,
)
from crdkit.apiserver.resources.admission_plugins.pod_security.subject import plural
from crdkit.apiserver.resources.core.pod.traversal import all_containers

_POD: Final = find_kind("v1", "Pod")


class PodSecurity(AdmissionPlugin):
    """Rejects pods that violate their namespace's policy, and warns about workloads that would create such pods."""

    @override
    async def validate(self, ctx: WriteContext, new: JsonObject, old: JsonObject | None) -> None:
        if ctx.info.kind == NAMESPACE.kind:
            await self._validate_namespace(ctx, new, old)
            return
        is_pod = ctx.info.kind == _POD.kind
        if is_pod and old is not None and _images(new) == _images(old):
            return
        namespace = self.cluster.cache.get(NAMESPACE.prefix + ctx.request.namespace)
        if namespace is None or LABEL_PREFIX.encode() not in namespace.value:
            if is_pod:
                ctx.request.annotations[f"{LABEL_PREFIX}enforce-policy"] = str(PRIVILEGED)
            return
        labels = _labels(json.decode(namespace.value))
        pod = new if is_pod else _template_of(new)
        if audited := await _describe_violations(ctx, pod, policy_for(labels, "audit")):
            ctx.request.annotations[f"{LABEL_PREFIX}audit-violations"] = f"would violate {audited}"
        if is_pod:
            enforced = policy_for(labels, "enforce")
            ctx.request.annotations[f"{LABEL_PREFIX}enforce-policy"] = str(enforced)
            if violated := await _describe_violations(ctx, pod, enforced):
                raise rejection(ctx, new, f"violates {violated}")
        if warned := await _describe_violations(ctx, pod, policy_for(labels, "warn")):
            ctx.request.warnings.append(f"would violate {warned}")

    async def _validate_namespace(self, ctx: WriteContext, new: JsonObject, old: JsonObject | None) -> None:
        name, label_errors = new["metadata"]["name"], list(validate_labels(_labels(new)))
        if label_errors and label_errors != list(validate_labels(_labels(old))):
            raise invalid(GroupResource("", NAMESPACE.kind), name, label_errors, ctx.info.kube)
        policy, before = policy_for(_labels(new), "enforce"), policy_for(_labels(old), "enforce")
        may_be_stricter = policy.strictness > before.strictness or policy.version != before.version
        if may_be_stricter and (warnings := await self._existing_pod_warnings(name, policy, ctx.info.kube)):
            summary = f'existing pods in namespace "{name}" violate the new PodSecurity enforce level "{policy}"'
            ctx.request.warnings += [summary, *warnings]

    async def _existing_pod_warnings(self, namespace: str, policy: Policy, kube: KubeVersion) -> list[str]:
        """Return one warning for each group of pods that violate a policy for the same reasons."""
        groups: dict[str, list[str]] = {}
        async for entry in time_sliced(self.cluster.cache.list(f"{_POD.prefix}{namespace}/").entries):
            pod = json.decode(entry.value)
            if violations := await run_by_size(find_violations, len(entry.value), find_violations, pod, policy, kube):
                groups.setdefault(", ".join(reason for reason, _ in violations), []).append(pod["metadata"]["name"])
        return sorted(
            f"{first} (and {len(rest)} other {plural('pod', rest)}): {reasons}" if rest else f"{first}: {reasons}"
            for reasons, (first, *rest) in groups.items()
        )


async def _describe_violations(ctx: WriteContext, pod: JsonObject, policy: Policy) -> str:
    violations = await ctx.run(find_violations, pod, policy, ctx.info.kube)
    details = ", ".join(f"{reason} ({detail})" for reason, detail in violations)
    return details and f'PodSecurity "{policy}": {details}'


def _labels(namespace: JsonObject | None) -> dict[str, str]:
    return (namespace and namespace["metadata"].get("labels")) or {}


def _images(pod: JsonObject) -> list[str]:
    return [container.get("image", "") for container in all_containers(pod["spec"])]


def _template_of(obj: JsonObject) -> JsonObject:
    """Return the pod template of a workload, CronJob or PodTemplate."""
    spec = obj.get("spec", obj)
    return _template_of(spec["jobTemplate"]) if "jobTemplate" in spec else spec["template"]
