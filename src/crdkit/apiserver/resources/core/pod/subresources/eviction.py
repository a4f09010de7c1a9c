"""The pods/eviction subresource: a deletion that respects PodDisruptionBudgets.

See https://kubernetes.io/docs/concepts/scheduling-eviction/api-eviction/.
"""

from typing import Final

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta import time
from crdkit.apimachinery.meta.conditions import find_condition, is_true
from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.paths import ROOT
from crdkit.apimachinery.meta.selectors import structured_selectors
from crdkit.apimachinery.meta.status import (
    GroupResource,
    StatusError,
    bad_request,
    failure,
    forbidden,
    invalid,
    unknown,
)
from crdkit.apimachinery.meta.time_slice import time_sliced
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apiserver.auth.user import API_SERVER
from crdkit.apiserver.registry.context import Cluster, WriteContext
from crdkit.apiserver.registry.delete_options import IGNORE_READ_ERRORS, unsafe_option_error, validated_delete_options
from crdkit.apiserver.registry.field_management import APISERVER_MANAGER
from crdkit.apiserver.registry.handlers.delete import delete_entry
from crdkit.apiserver.registry.request import Request
from crdkit.apiserver.registry.resource import Resource
from crdkit.apiserver.registry.store import Store
from crdkit.apiserver.resources.core.pod.conditions import is_finished, set_condition
from crdkit.apiserver.resources.core.pod.subresources.actions import change_pod, read_pod, success_status

_MAX_DISRUPTED_PODS: Final = 2000
_MAX_ATTEMPTS: Final = 20


async def evict(store: Store, pods: Resource, ctx: WriteContext, eviction: JsonObject) -> JsonObject:
    """Delete a pod gracefully if its disruption budget allows that. Raises `StatusError`."""
    name = ctx.request.name
    if eviction["metadata"].get("name") != name:
        raise bad_request("name in URL does not match name in Eviction object")
    fields = eviction.get("deleteOptions", {})
    if fields.get(IGNORE_READ_ERRORS):
        detail = "can not be set for pod eviction, try after removing the option"
        error = unsafe_option_error(detail, ROOT / "deleteOptions")
        raise invalid(GroupResource("policy", "Eviction"), name, [error], store.kube)
    options = validated_delete_options(fields, store.kube)
    options.dry_run |= ctx.options.dry_run
    pod, entry = await read_pod(store, pods, ctx.request.namespace, name)
    if not (is_finished(pod) or pod["status"].get("phase") == "Pending" or "deletionTimestamp" in pod["metadata"]):
        await _charge_budget(store.cluster, pod, store.kube, dry_run=options.dry_run)

    def mark(current: JsonObject) -> None:
        pods.main.strategy.check_delete_preconditions(current["metadata"], options)
        set_condition(
            current, "DisruptionTarget", "True", reason="EvictionByEvictionAPI", message="Eviction API: evicting"
        )

    if not options.dry_run:
        options.uid = options.uid or pod["metadata"]["uid"]  # A pod that replaces this one has not been charged.
        await change_pod(store, pods, ctx, name, mark, is_for_deletion=True)
        options.resource_version = None
    deletion = await delete_entry(store, pods, entry.key, options)
    return success_status(deletion.entry, store.kube)


async def _charge_budget(cluster: Cluster, pod: JsonObject, kube: KubeVersion, *, dry_run: bool) -> None:
    """Decrement ``disruptionsAllowed`` in the PodDisruptionBudget that covers a pod being evicted, if there is one.

    Raises `StatusError`, usually 429, if the budget does not allow the eviction. A dry run only checks.
    """
    for attempts_left in reversed(range(_MAX_ATTEMPTS)):
        budget = await _find_budget(cluster, pod)
        if budget is None or _is_exempt(pod, budget):
            return
        _check_allowed(budget, kube)
        try:
            if not dry_run:
                await _record_disruption(cluster, pod, budget)
        except StatusError as error:
            if error.status.get("reason") != "Conflict" or not attempts_left:
                raise
        else:
            return


async def _find_budget(cluster: Cluster, pod: JsonObject) -> JsonObject | None:
    if (info := cluster.resolve_kind("policy/v1", "PodDisruptionBudget")) is None:
        return None
    matching: list[JsonObject] = []
    async for entry in time_sliced(cluster.cache.list(info.key(pod["metadata"]["namespace"], "")).entries):
        budget = json.decode(entry.value)
        selector = budget["spec"].get("selector")
        if selector is not None and structured_selectors.matches(selector, pod["metadata"].get("labels", {})):
            budget["metadata"]["resourceVersion"] = str(entry.revision)
            matching.append(budget)
    if len(matching) > 1:
        raise unknown(
            "This pod has more than one PodDisruptionBudget, which the eviction subresource does not support."
        )
    return matching[0] if matching else None


def _is_exempt(pod: JsonObject, budget: JsonObject) -> bool:
    """Return whether a pod is not ready and may therefore be evicted without using up its PodDisruptionBudget.

    That requires the AlwaysAllow policy for unhealthy pods, or a budget that has enough healthy ones.
    """
    always = budget["spec"].get("unhealthyPodEvictionPolicy") == "AlwaysAllow"
    satisfied = budget["status"]["currentHealthy"] >= budget["status"]["desiredHealthy"] > 0
    return bool(always or satisfied) and not is_true(pod, "Ready")


def _check_allowed(budget: JsonObject, kube: KubeVersion) -> None:
    name, status = budget["metadata"]["name"], budget["status"]
    if status.get("observedGeneration", 0) < budget["metadata"].get("generation", 0):
        raise _blocked(f"{name} is still being processed by the server.", retryAfterSeconds=10)
    if len(status.get("disruptedPods", ())) > _MAX_DISRUPTED_PODS:
        raise _too_many_pending(name, kube)
    if status["disruptionsAllowed"] <= 0:
        raise _blocked(f"{name} {_exhaustion_cause(budget, kube)}")


def _too_many_pending(name: str, kube: KubeVersion) -> StatusError:
    detail = "DisruptedPods map too big - too many evictions not confirmed by PDB controller"
    error = forbidden(GroupResource("policy", "poddisruptionbudget"), name, detail)
    if kube.has(Feature.FORBIDDEN_EVICTION_CAUSE):
        cause = "does not allow evicting pods currently: too many pending evictions not confirmed by PDB controller"
        error.status["details"]["causes"] = _causes(f"{name} {cause}")
    return error


def _exhaustion_cause(budget: JsonObject, kube: KubeVersion) -> str:
    current, desired = budget["status"]["currentHealthy"], budget["status"]["desiredHealthy"]
    condition = find_condition(budget, "DisruptionAllowed")
    message = condition.get("status") == "False" and condition["message"]
    if kube.has(Feature.EVICTION_CAUSES):
        if message and condition["reason"] == "SyncFailed":
            return f"does not allow evicting pods currently because it failed sync: {message}"
        if current > desired:
            return "does not allow evicting pods currently" + (
                f" ({condition['reason']}): {message}" if message else ""
            )
    return f"needs {desired} healthy pods and has {current} currently"


def _causes(cause: str) -> list[JsonObject]:
    return [{"reason": "DisruptionBudget", "message": f"The disruption budget {cause}"}]


def _blocked(cause: str, **details: int) -> StatusError:
    message = "Cannot evict pod as it would violate the pod's disruption budget."
    return StatusError(failure(429, "TooManyRequests", message, {"causes": _causes(cause), **details}))


async def _record_disruption(cluster: Cluster, pod: JsonObject, budget: JsonObject) -> None:
    status = budget["status"]
    status["disruptionsAllowed"] -= 1
    status.setdefault("disruptedPods", {})[pod["metadata"]["name"]] = time.now()
    if not status["disruptionsAllowed"]:
        generation = status.get("observedGeneration")
        set_condition(budget, "DisruptionAllowed", "False", reason="InsufficientPods", observedGeneration=generation)
    request = Request(
        "update",
        "policy",
        "v1",
        "poddisruptionbudgets",
        "status",
        namespace=budget["metadata"]["namespace"],
        name=budget["metadata"]["name"],
        body=json.encode(budget),
        user=API_SERVER,
        user_agent=APISERVER_MANAGER,
    )
    await cluster.handle(request)
