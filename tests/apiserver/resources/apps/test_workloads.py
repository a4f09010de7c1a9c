"""Deployments, ReplicaSets, DaemonSets and StatefulSets."""

import pytest

from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.version import V1_33, V1_34, V1_36, V1_37
from tests.support.apiserver.registry import Api
from tests.support.apiserver.resources import create_errors, update_errors
from tests.support.apiserver.workloads import ObjectClient, pod_template, workload


@pytest.mark.parametrize("kind", ["Deployment", "ReplicaSet", "DaemonSet", "StatefulSet"])
def test_the_selector_is_immutable(kind: str) -> None:
    changed = workload(selector={"matchExpressions": [{"key": "app", "operator": "Exists"}]})
    assert create_errors(kind, changed) == []
    [error] = update_errors(kind, workload(), changed)
    assert error.endswith("are forbidden" if kind == "StatefulSet" else "field is immutable")


@pytest.mark.parametrize(
    ("limits", "message"),
    [
        ({"maxUnavailable": "0%"}, "cannot be 0 when maxSurge is 0"),
        ({"maxSurge": 1}, "may not be set when maxUnavailable is non-zero"),
        ({"maxUnavailable": "9" * 5000 + "%"}, "must not be greater than 100%"),
    ],
)
def test_validates_the_rolling_update_of_a_daemon_set(limits: JsonObject, message: str) -> None:
    [error] = create_errors("DaemonSet", workload(updateStrategy={"rollingUpdate": limits}))
    assert error.endswith(message)


def test_claim_templates_count_as_volumes() -> None:
    container = {"name": "db", "image": "db:1", "volumeMounts": [{"name": "data", "mountPath": "/data"}]}
    obj = workload(template=pod_template(containers=[container]))
    assert create_errors("StatefulSet", obj, V1_33) == []
    assert create_errors("StatefulSet", obj) == [
        'spec.template.spec.containers[0].volumeMounts[0].name: Not found: "data"'
    ]
    claim = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}
    obj["spec"]["volumeClaimTemplates"] = [{"metadata": {"name": "data"}, "spec": claim}]
    assert create_errors("StatefulSet", obj) == []


@pytest.mark.parametrize(("kube", "kept"), [(V1_34, False), (V1_36, True)])
async def test_terminating_replicas_depend_on_the_release(api: Api, kept: bool) -> None:
    client = ObjectClient(api, "apps/v1/replicasets")
    await client.create(workload())
    response = await client.patch("status", status={"terminatingReplicas": 1})
    assert ("terminatingReplicas" in response.body["status"]) is kept


async def test_a_status_writer_neither_changes_nor_owns_the_labels_of_a_deployment(api: Api) -> None:
    client = ObjectClient(api, "apps/v1/deployments")
    await client.create(workload(), labels={"tier": "web"})
    response = await client.patch("status", metadata={"labels": {"tier": "db"}}, status={"replicas": 1})
    metadata = response.body["metadata"]
    assert metadata["labels"] == {"tier": "web"}
    [entry] = [entry for entry in metadata["managedFields"] if entry["manager"] == "patcher"]
    assert entry["fieldsV1"] == {"f:status": {"f:replicas": {}}}


async def test_a_scale_writer_owns_the_replicas(api: Api) -> None:
    client = ObjectClient(api, "apps/v1/deployments")
    await client.create(workload())
    assert (await client.patch("scale", metadata={"labels": {"a": "not valid"}})).code == 422
    assert (await client.patch("scale", spec={"replicas": 3})).body["spec"] == {"replicas": 3}
    obj = (await client.request("get")).body
    assert (obj["spec"]["replicas"], obj["metadata"]["generation"]) == (3, 2)
    [entry] = [entry for entry in obj["metadata"]["managedFields"] if entry.get("subresource") == "scale"]
    assert entry["fieldsV1"] == {"f:spec": {"f:replicas": {}}}


async def test_rejects_a_malformed_template_generation(api: Api) -> None:
    client = ObjectClient(api, "apps/v1/daemonsets")
    metadata = {"name": "a", "annotations": {"deprecated.daemonset.template.generation": "x"}}
    assert (await client.request("create", workload() | {"metadata": metadata})).code == 400
    await client.create(workload())
    assert "strconv.ParseInt" in (await client.patch(metadata=metadata)).message


@pytest.mark.parametrize(
    ("patch", "generation"),
    [
        ({"spec": {"replicas": 2}}, 2),
        ({"metadata": {"annotations": {"a": "b"}}}, 2),
        ({"metadata": {"labels": {"a": "b"}}}, 1),
    ],
)
async def test_spec_and_annotations_change_the_generation_of_a_deployment(api: Api, patch, generation) -> None:
    client = ObjectClient(api, "apps/v1/deployments")
    await client.create(workload())
    assert (await client.patch(**patch)).body["metadata"]["generation"] == generation


def test_stateful_set_reports_each_immutable_field_from_1_37() -> None:
    changed = workload(serviceName="b", podManagementPolicy="Parallel")
    assert update_errors("StatefulSet", workload(), changed, V1_37) == [
        'spec.serviceName: Invalid value: "b": field is immutable',
        'spec.podManagementPolicy: Invalid value: "Parallel": field is immutable',
    ]
    assert update_errors("StatefulSet", workload(), changed, V1_36) == [
        (
            "spec: Forbidden: updates to statefulset spec for fields other than 'replicas', 'ordinals', 'template', "
            "'updateStrategy', 'revisionHistoryLimit', 'persistentVolumeClaimRetentionPolicy' and 'minReadySeconds' "
            "are forbidden"
        )
    ]
