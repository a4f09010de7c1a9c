"""Tries each workload with one pod, because the API server accepts workloads whose pods it would reject.

For example, a Deployment with ``hostNetwork`` is accepted in a namespace that enforces the ``baseline`` level of Pod
Security, but never gets a pod. `workloads` builds the pod. Its errors are reported at the workload's own fields.
"""

from collections.abc import Sequence
from dataclasses import replace
from typing import Final

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.errors import warning_about
from crdkit.apimachinery.meta.paths import METADATA, SPEC, FieldPath
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import items_at, string_at, value_at
from crdkit.apiserver.auth.user import AUTHENTICATED, service_account_user
from crdkit.apiserver.registry.resource import Resource
from crdkit.apiserver.resources.admission_plugins.service_account import mount_token
from crdkit.checkers.dry_run.cluster import DeployClient, Method, TargetCluster
from crdkit.checkers.dry_run.result import ValidationError, ValidationResult, check_of
from crdkit.checkers.manifests.parse import variables
from crdkit.checkers.manifests.parse.identity import group_kind
from crdkit.checkers.validate import workloads
from crdkit.checkers.validate.plan import Stage, Step
from crdkit.checkers.validate.unknown_values import guesses

_TOKEN_VOLUME: Final = "kube-api-access-xxxxx"  # noqa: S105 (the name of a volume)
"""The name of the volume for the ServiceAccount's token. Its suffix is random on a real server."""
_OVER_QUOTA: Final = "exceeded quota: "
_POD_COUNTS: Final = ("replicas", "currentNumberScheduled", "active", "succeeded")
"""The fields in the status of workloads that count their pods."""
_SET_BY_OTHER_OBJECTS: Final = {
    "serviceAccountName": ("imagePullSecrets",),
    "priorityClassName": ("priority", "preemptionPolicy"),
    "runtimeClassName": ("overhead", "nodeSelector", "tolerations"),
}
"""The fields of a pod's spec that name another object, each with the fields that admission fills in from it."""


class PodCheck:
    """Creates the first pod of workloads in a cluster, as a dry run. ``steps`` has all manifests of that cluster."""

    def __init__(self, cluster: TargetCluster, steps: Sequence[Step]) -> None:
        self._cluster = cluster
        self._policies = [step.document.value for step in steps if step.stage in (Stage.PARAM, Stage.POLICY)]
        """The admission policies and their parameters."""

    async def check(self, manifest: JsonObject, result: ValidationResult, old: JsonObject) -> ValidationResult:
        """Return the response to a manifest, with errors or warnings added if it is a workload whose pod is rejected.

        A rejection is only a warning if the workload has no pods at present, or if it may be due to a made-up value.
        If the live ``old`` version has the same spec and a pod, no new pod counts against a quota.
        """
        if result.object is None or group_kind(manifest) not in workloads.CONTROLLERS:
            return result
        workload = result.object
        if not string_at(manifest, "metadata", "name"):
            name = workloads.generated_name(workload["metadata"]["generateName"])
            workload = workload | {"metadata": workload["metadata"] | {"name": name}}
        pod = _with_service_account(workloads.first_pod(workload), mounts_token=True)
        response = await self._create(workload, pod)
        has_pod = any(value_at(old, "status", name) for name in _POD_COUNTS)
        is_counted = has_pod and workload.get("spec") == old.get("spec") and _OVER_QUOTA in response.message
        if response.accepted or is_counted:
            return result
        if workloads.is_idle(workload):
            summary = "if it is started, its pods cannot be created"
        elif await self._is_uncertain(workload, pod, response):
            summary = "its pods may be rejected"
        else:
            errors = [_on_workload(workload, error, "its pods cannot be created") for error in response.errors]
            return replace(result, code=response.code, object=None, errors=errors, message=response.message)
        errors = [_on_workload(workload, error, summary) for error in response.errors]
        warnings = [warning_about(error.path, str(error)) for error in errors]
        return replace(result, warnings=[*result.warnings, *warnings])

    async def _create(self, workload: JsonObject, pod: JsonObject) -> ValidationResult:
        """Send a pod as a dry run, as the user of the workload's controller, and return the response.

        A PriorityClass or RuntimeClass that the pod names is assumed to exist. If the cluster lacks the class, a
        stand-in is stored for the duration of the request.
        """
        classes = workloads.assumed_classes(pod["spec"])
        stand_ins = [obj for obj in classes if not self._cluster.contains(self._resource(obj), obj)]
        for obj in stand_ins:
            await self._cluster.restore(self._resource(obj), obj)
        account = service_account_user("kube-system", workloads.CONTROLLERS[group_kind(workload)])
        controller = DeployClient(Method.CREATE, "kube-controller-manager", user=account.with_group(AUTHENTICATED))
        response = await self._cluster.apply(self._resource(pod), pod, controller, dry_run=True)
        for obj in stand_ins:
            await self._cluster.forget(self._resource(obj), obj)
        return response

    def _resource(self, obj: JsonObject) -> Resource:
        resource = self._cluster.find(obj)
        assert resource is not None  # Pods and their classes cannot be turned off.
        return resource

    async def _is_uncertain(self, workload: JsonObject, pod: JsonObject, response: ValidationResult) -> bool:
        """Return whether the real cluster may accept a pod that was rejected here.

        It may if every error depends on something outside the input, or if the pod passes with other made-up details.
        """
        if all(self._depends_on_cluster(error, pod) for error in response.errors):
            return True
        # A shorter template hash may keep a label within its limit, and the ServiceAccount may mount no token.
        other_pod = _with_service_account(workloads.first_pod(workload, workloads.SHORT_HASH), mounts_token=False)
        return (await self._create(workload, other_pod)).accepted

    def _depends_on_cluster(self, error: ValidationError, pod: JsonObject) -> bool:
        """Return whether an error comes from a quota or a policy whose result the input does not determine.

        An update may free some of a quota. A policy is uncertain if it could not run, if any policy or parameter has a
        variable such as ``${REGISTRY}``, or if it reads a field that admission fills in from another object, such as
        the pod's ``priority``.
        """
        if not check_of(error).policy:
            return _OVER_QUOTA in error.message
        if not check_of(error).has_run:  # The policy's parameters are missing, for example.
            return True
        if any(variables.VARIABLE.search(json.encode(policy).decode()) for policy in self._policies):
            return True
        filled_in = [
            name for reference, names in _SET_BY_OTHER_OBJECTS.items() if reference in pod["spec"] for name in names
        ]
        return any(guesses.is_read(error, SPEC / name, is_present=False) for name in filled_in)


def _with_service_account(pod: JsonObject, *, mounts_token: bool) -> JsonObject:
    """Change a pod as the ServiceAccount admission plugin would if the account existed, and return the pod.

    ``mounts_token`` stands for the account's ``automountServiceAccountToken``, which the pod can override.
    """
    spec = pod["spec"]
    spec.setdefault("serviceAccountName", "default")
    if spec.get("automountServiceAccountToken", mounts_token):
        mount_token(spec, _TOKEN_VOLUME)
    return pod


def _on_workload(workload: JsonObject, error: ValidationError, summary: str) -> ValidationError:
    """Return a pod's error as an error of its workload, with ``summary`` before the message.

    The error is placed at the field of the template, or at the workload's field from which the controller derives the
    pod's. An error without a field, such as a denial by a policy, is placed at the template as a whole.
    """
    template = workloads.template_path(workload["kind"])
    message = f"{summary}: {error.message}"
    if not error.field:
        check = replace(check_of(error), path=template)
        return replace(error, field=str(template), message=message, path=template, _check=check)
    if source := _source_outside_template(workload, error.path):
        return replace(error, field=str(source), message=f"{summary}: {error}", path=source)
    return replace(error, field=f"{template}.{error.field}", message=message, path=template.join(error.path))


def _source_outside_template(workload: JsonObject, path: FieldPath) -> FieldPath | None:
    """Return the field of a workload from which its controller derives a field of the pod, or else None.

    For example, a StatefulSet's name is part of a label of its pods, and can make that label too long.
    """
    # The template's labels and host name have passed with the workload, so only what is made from its name can fail.
    if path in (METADATA / "name", METADATA / "generateName", METADATA / "labels", SPEC / "hostname"):
        return METADATA / "name"
    if workload["kind"] != "StatefulSet":
        return None
    own_volumes = items_at(workload, "spec", "template", "spec", "volumes")
    match path:
        case ("spec", "subdomain"):
            return SPEC / "serviceName"
        case ("spec", "volumes", int(index), *_) if index >= len(own_volumes):
            return SPEC / "volumeClaimTemplates"
    return None
