"""Trying workloads with one pod."""

from typing import Any

import pytest

from crdkit.apimachinery.meta.version import V1_33
from crdkit.checkers.report.findings import Report
from crdkit.checkers.validate.settings import Settings
from crdkit.checkers.validate.validator import validate
from tests.support.checkers.manifests import placed, policy
from tests.support.checkers.repository import namespace, obj

KINDS = ("Deployment", "ReplicaSet", "ReplicationController", "StatefulSet", "DaemonSet", "Job", "CronJob")
HOST = {"hostNetwork": True}
TEMPLATE = "spec.template"


def workload(kind: str, name: str = "a", pod: dict[str, Any] | None = None, **spec: Any) -> dict[str, Any]:
    pod_spec = {"containers": [{"name": "a", "image": "a"}], **(pod or {})}
    template = {"metadata": {"labels": {"app": "a"}}, "spec": pod_spec}
    metadata = {"namespace": "shop"}
    if kind == "ReplicationController":
        return obj(kind, name, metadata=metadata, spec={"template": template, **spec})
    if kind not in ("Job", "CronJob"):
        spec |= {"selector": {"matchLabels": {"app": "a"}}, "template": template}
        return obj(kind, name, "apps/v1", metadata=metadata, spec=spec)
    pod_spec["restartPolicy"] = "Never"
    spec["template"] = template
    if kind == "CronJob":
        spec = {"schedule": "@daily", "suspend": spec.pop("suspend", False), "jobTemplate": {"spec": spec}}
    return obj(kind, name, "batch/v1", metadata=metadata, spec=spec)


def container(**fields: Any) -> dict[str, Any]:
    return {"containers": [{"name": "a", "image": "a", **fields}]}


def limit_range(**limit: Any) -> dict[str, Any]:
    return obj("LimitRange", "a", metadata={"namespace": "shop"}, spec={"limits": [{"type": "Container", **limit}]})


def pod_policy(expression: str, **spec: Any) -> list[dict[str, Any]]:
    objects = policy({"expression": expression, "message": "not allowed"}, **spec)
    objects[0]["spec"]["matchConstraints"]["resourceRules"][0] |= {"apiGroups": [""], "resources": ["pods"]}
    return objects


def check(*values: Any, **settings: Any) -> Report:
    return validate(placed("a.yaml", *values), Settings(**settings))


def verdicts(*values: Any) -> list[str]:
    """Return the field of each error, and "warning" for each warning about pods."""
    found = []
    for finding in check(*values).findings:
        if finding.severity == "error":
            found.append(finding.field)
        elif "its pods" in finding.message:
            found.append("warning")
    return found


def test_enforced_pod_security_stops_every_kind() -> None:
    report = check(namespace("baseline"), *(workload(kind, pod=HOST) for kind in KINDS))
    errors = [finding for finding in report.findings if finding.severity == "error"]
    assert [error.field for error in errors] == [TEMPLATE] * 6 + ["spec.jobTemplate.spec.template"]
    assert errors[0].message == (
        'its pods cannot be created: pods "a-5d4f8b7c96-xxxxx" is forbidden: '
        'violates PodSecurity "baseline:latest": host namespaces (hostNetwork=true)'
    )


def test_valid_workloads_get_no_findings() -> None:
    assert check(namespace("baseline"), *map(workload, KINDS)).findings == []


def test_warning_of_a_pod_is_not_repeated() -> None:
    (finding,) = check(workload("Deployment", pod={"nodeSelector": {"beta.kubernetes.io/os": "linux"}})).findings
    assert finding.message.startswith("spec.template.spec.nodeSelector")


@pytest.mark.parametrize(
    ("value", "expected"),
    [
        (workload("Deployment", "a" * 253), []),
        (workload("StatefulSet", "a" * 52), []),
        (workload("StatefulSet", "a" * 54), ["warning"]),
        (workload("StatefulSet", "a" * 55), ["metadata.name"]),
        (workload("CronJob", "a" * 52, completionMode="Indexed", completions=2), []),
        (workload("CronJob", "a.b", completionMode="Indexed", completions=2), ["metadata.name"]),
        (workload("DaemonSet", pod=container(image="a ")), [f"{TEMPLATE}.spec.containers[0].image"]),
        (workload("Job", pod={"priorityClassName": "high", "priority": 5, "preemptionPolicy": "Never"}), []),
        (workload("Job", pod={"runtimeClassName": "kata", "overhead": {"cpu": "1"}, "serviceAccountName": "b"}), []),
        (workload("Job", pod={"priorityClassName": "system-node-critical", "priority": 5}), [TEMPLATE]),
    ],
)
def test_names_and_classes(value: dict[str, Any], expected: list[str]) -> None:
    assert verdicts(value) == expected


def test_claim_templates_become_volumes() -> None:
    def stateful_set(claim: str) -> dict[str, Any]:
        spec = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}
        claims = [{"metadata": {"name": name}, "spec": spec} for name in ("data", claim)]
        pod = container(volumeMounts=[{"name": "data", "mountPath": "/data"}])
        return workload("StatefulSet", pod=pod, volumeClaimTemplates=claims)

    assert verdicts(stateful_set("logs")) == []
    report = check(stateful_set("my.logs"), kube=V1_33)  # Later versions reject the StatefulSet itself.
    assert "spec.volumeClaimTemplates" in [finding.field for finding in report.findings]


def test_missing_class_hides_no_other_error() -> None:
    value = workload("Deployment", pod=HOST | {"priorityClassName": "high", "runtimeClassName": "kata"})
    pod = obj("Pod", "a", spec=container() | {"priorityClassName": "high"})
    assert verdicts(namespace("baseline"), value, pod) == [TEMPLATE, ""]


def test_workload_without_pods_gets_a_warning() -> None:
    idle = [
        workload("StatefulSet", pod=HOST, replicas=0),
        workload("Deployment", pod=HOST, paused=True),
        workload("Job", pod=HOST, managedBy="example.com/queue"),
        workload("CronJob", pod=HOST, suspend=True),
        workload("CronJob", "b", pod=HOST, parallelism=0),
    ]
    assert verdicts(namespace("baseline"), *idle) == ["warning"] * len(idle)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("maximum", "request_", "expected"),
    [
        ("1Gi", "1Gi", []),
        ("1Gi", "2Gi", [f"{TEMPLATE}.spec.containers[0].resources.requests"]),
        ("1Gi", "${X}Gi", []),
        ("1Gi", "${X}", []),
        ("${X}", "2Gi", []),
    ],
)
def test_limit_range(maximum: str, request_: str, expected: list[str]) -> None:
    value = workload("Deployment", pod=container(resources={"requests": {"memory": request_}}))
    assert verdicts(limit_range(min={"memory": "64Mi"}, max={"memory": maximum}), value) == expected


@pytest.mark.slow
@pytest.mark.parametrize(
    ("expression", "value", "expected"),
    [
        ("request.userInfo.username.endsWith(':kube-system:job-controller')", workload("CronJob"), []),
        ("'system:masters' in request.userInfo.groups", workload("Job"), [TEMPLATE]),
        ("object.metadata.ownerReferences[0].kind == 'ReplicaSet'", workload("Deployment"), []),
        ("object.metadata.labels['job-name'].startsWith('a-')", workload("CronJob"), []),
        ("object.spec.tolerations.all(t, t.effect != 'NoSchedule')", workload("DaemonSet"), [TEMPLATE]),
        ("object.spec.serviceAccountName != '' && size(object.spec.volumes) == 1", workload("Job"), []),
        ("!has(object.spec.volumes)", workload("Job"), ["warning"]),
        ("has(object.spec.imagePullSecrets)", workload("Job"), ["warning"]),
        ("object.spec.priority > 0", workload("Job", pod={"priorityClassName": "high"}), ["warning"]),
        ("object.spec.priority > 0", workload("Job"), [TEMPLATE]),
        ("object.spec.containers.all(c, c.image == 'b/a')", workload("Job", pod=container(image="${X}/a")), []),
        ("object.spec.containers.all(c, c.name == 'b')", workload("Job", pod=container(image="${X}/a")), [TEMPLATE]),
        ("object.metadata.name.startsWith('web-')", workload("Deployment", "${X}"), []),
        ("object.spec.containers.all(c, c.image == '${IMAGE}')", workload("Job"), ["warning"]),
    ],
)
def test_policy_on_pods(expression: str, value: dict[str, Any], expected: list[str]) -> None:
    assert verdicts(*pod_policy(expression), value) == expected


def test_unknown_object_may_satisfy_pod_security() -> None:
    assert verdicts(namespace("restricted"), workload("Job", pod=container(securityContext="${X}"))) == []


def test_parameters_of_a_policy_may_exist_in_the_cluster() -> None:
    rules, binding = pod_policy("false", paramKind={"apiVersion": "v1", "kind": "ConfigMap"})
    binding["spec"]["paramRef"] = {"name": "a", "namespace": "default", "parameterNotFoundAction": "Deny"}
    assert verdicts(rules, binding, workload("Job")) == ["warning"]
    assert verdicts(rules, binding, workload("Job"), obj("ConfigMap", "a")) == [TEMPLATE]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("pod", "expected"),
    [
        (HOST | container(image="${X}", env=[{"name": "A", "value": "${Y}"}]), [TEMPLATE]),
        (HOST | {"priorityClassName": "${X}"}, [TEMPLATE]),
        ({"hostNetwork": "${X}"}, []),
        (container(securityContext={"capabilities": {"add": ["${X}"]}}), []),
        ({"securityContext": {"sysctls": [{"name": "${X}", "value": "1"}]}}, []),
    ],
)
def test_pod_security_with_variables(pod: dict[str, Any], expected: list[str]) -> None:
    assert verdicts(namespace("baseline"), workload("Deployment", pod=pod)) == expected
