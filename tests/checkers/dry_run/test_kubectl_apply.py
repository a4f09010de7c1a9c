"""Client-side apply, in the fixture, the checkers and ``crdkit run``, compared with the real kubectl."""

import json
import subprocess
from pathlib import Path
from typing import Any, NamedTuple

import pytest

from crdkit.apimachinery.meta.version import DEFAULT
from crdkit.checkers.dry_run import kubectl_apply
from crdkit.checkers.dry_run.cluster import DeployClient, Method, start_cluster
from crdkit.testing import Server
from scripts.support.programs import KUBECTL
from tests.support.checkers.crontabs import crontab, make_crd, schema, version
from tests.support.checkers.repository import config_map, deployment, obj
from tests.support.programs import needs_kubectl

OPEN_CRD = make_crd(version(openapi=schema({"type": "object", "x-kubernetes-preserve-unknown-fields": True})))
EMPTY_DIR, CONFIG_MAP = {"name": "v", "emptyDir": {}}, {"name": "v", "configMap": {"name": "a"}}
DNS = {"containerPort": 53, "protocol": "UDP"}
ONE, TWO = ({"name": name, "value": "a"} for name in ("ONE", "TWO"))


def workload(strategy: Any = None, volume: Any = None, **container: Any) -> dict[str, Any]:
    value = deployment(**container)
    value["spec"] |= {"strategy": strategy} if strategy else {}
    value["spec"]["template"]["spec"] |= {"volumes": [volume]} if volume else {}
    return value


def budget(**labels: str) -> dict[str, Any]:
    return obj("PodDisruptionBudget", "a", "policy/v1", spec={"selector": {"matchLabels": labels}})


def with_metadata(value: dict[str, Any], **metadata: Any) -> dict[str, Any]:
    return value | {"metadata": value["metadata"] | metadata}


class Case(NamedTuple):
    """Another tool creates ``existing``, and then kubectl applies the manifests. ``expected`` is at ``path``."""

    existing: dict[str, Any] | None
    manifests: list[dict[str, Any]]
    path: str
    expected: Any


CONTAINER = "spec.template.spec.containers.0"
CASES = {
    "null on create": Case(None, [config_map("a", a="b", c=None) | {"gone": None}], "data", {"a": "b"}),
    "null in a new list": Case(None, [crontab(items=[{"a": None}, None])], "spec.items", [{}, None]),
    "null in a new map": Case(crontab(), [crontab(map={"a": None, "b": 1})], "spec.map", {"b": 1}),
    "null in a replaced list": Case(crontab(items=[]), [crontab(items=[{"a": None}])], "spec.items", [{}]),
    "new item": Case(workload(env=[ONE]), [workload(env=[TWO])], f"{CONTAINER}.env", [TWO, ONE]),
    "null removes a field": Case(config_map("a", a="b", c="d"), [config_map("a", a=None)], "data", {"c": "d"}),
    "own field": Case(crontab(a=1), [crontab(b=2), crontab(c=3)], "spec", {"schedule": "* *", "a": 1, "c": 3}),
    "own item": Case(workload(env=[ONE]), [workload(env=[TWO]), workload(env=[])], f"{CONTAINER}.env", [ONE]),
    "own field in an item": Case(
        None, [workload(env=[ONE]), workload(env=[{"name": "ONE"}])], f"{CONTAINER}.env", [{"name": "ONE"}]
    ),
    "atomic list": Case(workload(args=["a"]), [workload(args=["b"])], f"{CONTAINER}.args", ["b"]),
    "atomic map": Case(budget(a="b"), [budget(c="d")], "spec.selector", {"matchLabels": {"c": "d"}}),
    "list of scalars": Case(
        with_metadata(config_map("a"), finalizers=["a.b/c"]),
        [with_metadata(config_map("a"), finalizers=["a.b/d"])],
        "metadata.finalizers",
        ["a.b/d", "a.b/c"],
    ),
    "annotations": Case(
        with_metadata(config_map("a"), annotations={"a": "b"}),
        [with_metadata(config_map("a"), annotations={"c": "d"}), config_map("a")],
        "metadata.annotations",
        {"a": "b"},
    ),
    "own annotation": Case(
        with_metadata(config_map("a"), annotations={"a": "b"}),
        [with_metadata(config_map("a"), annotations={"c": "d"})],
        "metadata.annotations",
        {"a": "b", "c": "d"},
    ),
    "repeated key": Case(
        workload(ports=[DNS | {"protocol": "TCP"}, DNS]),
        [workload(ports=[DNS | {"protocol": "TCP"}, DNS])],
        f"{CONTAINER}.ports",
        [DNS | {"protocol": "TCP"}, DNS],
    ),
    "union": Case(workload(), [workload({"type": "Recreate"})], "spec.strategy", {"type": "Recreate"}),
    "union in a list": Case(
        workload(volume=CONFIG_MAP), [workload(volume=EMPTY_DIR)], "spec.template.spec.volumes", [EMPTY_DIR]
    ),
}
each_case = pytest.mark.parametrize("case", CASES.values(), ids=CASES)


def field(value: Any, path: str) -> Any:
    value["metadata"].get("annotations", {}).pop("kubectl.kubernetes.io/last-applied-configuration", None)
    for name in path.split("."):
        value = value[int(name) if name.isdecimal() else name]
    return value


def create(server: Server, value: dict[str, Any] | None) -> None:
    server.apply(OPEN_CRD)
    if value:
        assert server.request("POST", server._resolve(value["kind"]).path("default"), value).code == 201


@needs_kubectl
@each_case
def test_real_kubectl(case: Case, apiserver: Server, tmp_path: Path) -> None:
    create(apiserver, case.existing)
    command = [KUBECTL, "--kubeconfig", apiserver.kubeconfig, "--cache-dir", str(tmp_path), "apply", "-f", "-"]
    subprocess.run(command, input="\n".join(map(json.dumps, case.manifests)), text=True, check=True)
    assert field(apiserver.get(case.manifests[0]["kind"], "a"), case.path) == case.expected


@each_case
def test_fixture(case: Case, apiserver: Server) -> None:
    create(apiserver, case.existing)
    assert field(apiserver.apply(case.manifests)[-1], case.path) == case.expected


@each_case
@pytest.mark.parametrize("annotates", [True, False])
async def test_commands(case: Case, *, annotates: bool) -> None:
    async with start_cluster(DEFAULT) as cluster:
        await cluster.apply(cluster.find(OPEN_CRD), OPEN_CRD, dry_run=False)
        resource = cluster.find(case.manifests[0])
        if case.existing:
            await cluster.restore(resource, case.existing)
        for manifest in case.manifests:
            result = await cluster.apply(
                resource, manifest, DeployClient(Method.CLIENT_SIDE, annotates=annotates), dry_run=False
            )
    assert (result.message, result.unknown_fields, field(result.object, case.path)) == ("", [], case.expected)


def test_fixture_removes_the_fields_that_kubectl_recorded(apiserver: Server) -> None:
    create(apiserver, kubectl_apply.annotated(config_map("a", a="b"), "default"))
    assert apiserver.apply(config_map("a", c="d"))[0]["data"] == {"c": "d"}


def test_annotation_has_the_manifest_with_its_namespace_and_without_itself() -> None:
    twice = kubectl_apply.annotated(kubectl_apply.annotated(config_map("a"), "shop"), "shop")
    assert kubectl_apply.recorded(twice) == with_metadata(config_map("a"), namespace="shop", annotations={})
    assert kubectl_apply.recorded(config_map("a")) is None
