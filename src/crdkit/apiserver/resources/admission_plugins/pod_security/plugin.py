"""The PodSecurity admission plugin, which applies the Pod Security level that a namespace's labels select."""

from functools import partial
from typing import Final, override

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.offload import run_by_size
from crdkit.apimachinery.meta.status import GroupResource, invalid
from crdkit.apimachinery.meta.time_slice import time_sliced
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apimachinery.scheme.kinds import NAMESPACE, find_kind
from crdkit.apiserver.registry.admission import AdmissionPlugin
from crdkit.apiserver.registry.context import Cluster, WriteContext
from crdkit.apiserver.resources.admission_plugins.common import rejection
from crdkit.apiserver.resources.admission_plugins.pod_security.controls import find_violations
from crdkit.apiserver.resources.admission_plugins.pod_security.policy import (
    LABEL_PREFIX,
    MODES,
    PRIVILEGED,
    Policy,
    Settings,
    validate_labels,
)
from crdkit.apiserver.resources.admission_plugins.pod_security.subject import plural
from crdkit.apiserver.resources.core.pod.traversal import all_containers

_POD: Final = find_kind("v1", "Pod")
_EXEMPT: Final = f"{LABEL_PREFIX}exempt"


class PodSecurity(AdmissionPlugin):
    """Rejects pods that violate their namespace's policy, and warns about workloads that would create such pods."""

    def __init__(self, cluster: Cluster) -> None:
        super().__init__(cluster)
        self._settings: Settings = cluster.plugin_settings.get("PodSecurity", Settings())
        self._allows_unlabelled = not any(policy.strictness for policy in self._settings.defaults.values())

    @override
    async def validate(self, ctx: WriteContext, new: JsonObject, old: JsonObject | None) -> None:
        settings, annotations = self._settings, ctx.request.annotations
        if ctx.info.kind == NAMESPACE.kind:
            await self._validate_namespace(ctx, new, old)
        elif ctx.request.namespace in settings.namespaces:
            annotations[_EXEMPT] = "namespace"
        elif ctx.request.user.name in settings.usernames:
            annotations[_EXEMPT] = "user"
        elif ctx.info.kind != _POD.kind:
            await self._validate_pod(ctx, _template_of(new), is_template=True)
        elif old is None or _images(new) != _images(old):
            await self._validate_pod(ctx, new, is_template=False)

    async def _validate_pod(self, ctx: WriteContext, pod: JsonObject, *, is_template: bool) -> None:
        annotations = ctx.request.annotations
        namespace = self.cluster.cache.get(NAMESPACE.prefix + ctx.request.namespace)
        if namespace is None or (self._allows_unlabelled and LABEL_PREFIX.encode() not in namespace.value):
            if not is_template:
                annotations[f"{LABEL_PREFIX}enforce-policy"] = str(PRIVILEGED)
            return
        if self._has_exempt_runtime(pod):
            annotations[_EXEMPT] = "runtimeClass"
            return
        policy_for = partial(self._settings.policy_for, _labels(json.decode(namespace.value)))
        if audited := await _describe_violations(ctx, pod, policy_for("audit")):
            annotations[f"{LABEL_PREFIX}audit-violations"] = f"would violate {audited}"
        if not is_template:
            annotations[f"{LABEL_PREFIX}enforce-policy"] = str(policy_for("enforce"))
            if violated := await _describe_violations(ctx, pod, policy_for("enforce")):
                raise rejection(ctx, pod, f"violates {violated}")
        if warned := await _describe_violations(ctx, pod, policy_for("warn")):
            ctx.request.warnings.append(f"would violate {warned}")

    def _has_exempt_runtime(self, pod: JsonObject) -> bool:
        return pod["spec"].get("runtimeClassName") in self._settings.runtime_classes

    async def _validate_namespace(self, ctx: WriteContext, new: JsonObject, old: JsonObject | None) -> None:
        name, label_errors = new["metadata"]["name"], list(validate_labels(_labels(new)))
        if label_errors and label_errors != list(validate_labels(_labels(old))):
            raise invalid(GroupResource("", NAMESPACE.kind), name, label_errors, ctx.info.kube)
        policy, before = (self._settings.policy_for(_labels(obj), "enforce") for obj in (new, old))
        may_be_stricter = policy.strictness > before.strictness or policy.version != before.version
        if old is not None and not (policy.strictness and may_be_stricter):
            return
        if name in self._settings.namespaces:
            ctx.request.warnings += self._exemption_warnings(name, _labels(new))
        elif warnings := await self._existing_pod_warnings(name, policy, ctx.info.kube):
            summary = f'existing pods in namespace "{name}" violate the new PodSecurity enforce level "{policy}"'
            ctx.request.warnings += [summary, *warnings]

    def _exemption_warnings(self, namespace: str, labels: dict[str, str]) -> list[str]:
        """Return a warning if the labels of an exempt namespace ask for other policies than the default ones."""
        policies = {mode: self._settings.policy_for(labels, mode) for mode in MODES}
        strict = {mode: policy for mode, policy in policies.items() if policy.strictness}
        if strict in ({}, {mode: policy for mode, policy in self._settings.defaults.items() if policy.strictness}):
            return []
        modes = {label.removeprefix(LABEL_PREFIX).removesuffix("-version") for label in labels if "/" in label}
        shown = ", ".join(f"{mode}={policy}" for mode, policy in strict.items() if mode in modes)
        return [f'namespace "{namespace}" is exempt from Pod Security, and the policy ({shown}) will be ignored']

    async def _existing_pod_warnings(self, namespace: str, policy: Policy, kube: KubeVersion) -> list[str]:
        """Return one warning for each group of pods that violate a policy for the same reasons."""
        groups: dict[str, list[str]] = {}
        async for entry in time_sliced(self.cluster.cache.list(f"{_POD.prefix}{namespace}/").entries):
            pod = json.decode(entry.value)
            if self._has_exempt_runtime(pod):
                continue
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
