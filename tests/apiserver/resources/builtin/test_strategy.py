"""The extension points for built-in kinds, exercised with the default strategy and with a small custom one."""

from collections.abc import AsyncIterator

import pytest

from crdkit.apimachinery.meta.status import StatusError
from crdkit.apimachinery.meta.version import V1_36
from crdkit.apimachinery.scheme.kinds import BuiltinKind, all_kinds, find_kind, known_kinds
from crdkit.apiserver.registry.admission import AdmissionChain
from crdkit.apiserver.registry.context import WriteContext
from crdkit.apiserver.registry.encoding.patch_types import APPLY_PATCH, MERGE_PATCH, STRATEGIC_PATCH
from crdkit.apiserver.registry.handlers.create import decode_new_object
from crdkit.apiserver.registry.options import WriteOptions
from crdkit.apiserver.registry.pipeline import prepare_write
from crdkit.apiserver.registry.request import Request, ResponseFormat
from crdkit.apiserver.registry.responses.response_formats import render_entry, render_object
from crdkit.apiserver.resources.builtin import resource
from crdkit.apiserver.resources.builtin.resource import BuiltinResource
from crdkit.apiserver.resources.builtin.strategies import strategy_class
from crdkit.apiserver.resources.builtin.strategy import BuiltinStrategy
from crdkit.apiserver.storage.types import Entry, Revision
from tests.support.apiserver.registry import Api, running

DEPLOYMENTS = {"of": ("apps", "v1", "deployments"), "namespace": "default"}
PODS = {"of": ("", "v1", "pods"), "namespace": "default"}


class RecordingPodStrategy(BuiltinStrategy):
    def __init__(self, *args) -> None:
        super().__init__(*args)
        self.events = []

    async def begin_write(self, ctx, new, old) -> None:
        async def finish() -> None:
            self.events.append("committed" if ctx.committed else "aborted")

        ctx.on_finish.append(finish)

    async def after_delete(self, cluster, obj) -> None:
        self.events.append("deleted")

    def actions(self):
        async def echo(store, resource, ctx, body):
            return body

        return {"eviction": echo}


@pytest.fixture
async def api(monkeypatch: pytest.MonkeyPatch) -> AsyncIterator[Api]:
    overrides = {"Pod": RecordingPodStrategy, "Deployment": BuiltinStrategy}
    monkeypatch.setattr(resource, "strategy_class", lambda kind: overrides.get(kind.kind) or strategy_class(kind))
    async with running(V1_36) as registry:
        yield Api(registry)


def test_every_kind_has_a_loadable_strategy() -> None:
    for kind in all_kinds(V1_36):
        assert BuiltinResource(kind, V1_36).main.table.columns


@pytest.mark.parametrize(
    "kind",
    [kind for kind in known_kinds(V1_36) if "watch" in kind.verbs],
    ids=lambda kind: f"{kind.api_version}/{kind.kind}",
)
async def test_table_shows_the_same_row_without_parsing_managed_fields(kind: BuiltinKind) -> None:
    served = BuiltinResource(kind, V1_36)
    managed_fields = [{"manager": "a", "operation": "Update", "apiVersion": kind.api_version, "fieldsV1": {"f:a": {}}}]
    # Each kind drops the fields that it does not know.
    pod_spec = {"containers": [{"name": "a"}]}
    spec = pod_spec | {
        "template": {"spec": pod_spec},
        "parentRef": {"resource": "services", "name": "a"},
        "cidrs": ["10.0.0.0/8"],
    }
    obj = {"metadata": {"name": "a", "managedFields": managed_fields}, "spec": spec, "template": {"spec": pod_spec}}
    served.main.codec.decode_object(obj)
    entry = Entry(f"{kind.prefix}a", (await served.encode(obj)).data, Revision(1))
    request = Request("get", kind.group, kind.version, kind.plural, response_format=ResponseFormat("Table", "v1"))

    expected = render_object(served.main, request, await served.read(entry))
    assert await render_entry(served.main, request, entry) == expected


async def test_default_strategy_checks_types_and_metadata(api: Api) -> None:
    assert (await api.request("create", body={"metadata": {"name": "A"}}, **DEPLOYMENTS)).code == 422
    assert (await api.request("create", body={"spec": {"replicas": "x"}}, **DEPLOYMENTS)).code == 400


async def test_spec_and_status_are_written_separately(api: Api) -> None:
    async def write(verb: str, replicas: int, subresource: str = "") -> tuple[int, int | None]:
        body = {"metadata": {"name": "a"}, "spec": {"replicas": replicas}, "status": {"replicas": replicas}}
        obj = (
            await api.request(verb, "a" if verb == "update" else "", body, subresource=subresource, **DEPLOYMENTS)
        ).body
        return obj["spec"]["replicas"], obj["status"].get("replicas")

    assert await write("create", 1) == (1, None)
    assert await write("update", 2, "status") == (1, 2)
    assert await write("update", 3) == (3, 2)


@pytest.mark.parametrize("patch_type", [MERGE_PATCH, STRATEGIC_PATCH, APPLY_PATCH])
async def test_scale_updates_the_parent(api: Api, patch_type: str) -> None:
    selector = {"matchLabels": {"b": "c"}, "matchExpressions": [{"key": "a", "operator": "In", "values": ["y", "x"]}]}
    await api.request(
        "create", body={"metadata": {"name": "a"}, "spec": {"replicas": 1, "selector": selector}}, **DEPLOYMENTS
    )
    patch = {"apiVersion": "autoscaling/v1", "kind": "Scale", "metadata": {"name": "a"}, "spec": {"replicas": 4}}
    query = "fieldManager=hpa&force=true" if patch_type == APPLY_PATCH else "fieldManager=hpa"
    scale = (
        await api.request("patch", "a", patch, subresource="scale", type=patch_type, query=query, **DEPLOYMENTS)
    ).body
    assert scale["status"] == {"replicas": 0, "selector": "a in (x,y),b=c"}
    parent = (await api.request("get", "a", **DEPLOYMENTS)).body
    (entry,) = (entry for entry in parent["metadata"]["managedFields"] if entry["manager"] == "hpa")
    assert (parent["spec"]["replicas"], entry["subresource"]) == (4, "scale")
    assert (
        await api.request("update", "a", scale | {"spec": {"replicas": -1}}, subresource="scale", **DEPLOYMENTS)
    ).code == 422


async def test_action_receives_a_body_of_its_own_kind(api: Api) -> None:
    response = await api.request("create", "a", {"metadata": {"name": "a"}, "spec": {}}, subresource="eviction", **PODS)
    assert (response.code, response.body["apiVersion"], response.body["kind"]) == (201, "policy/v1", "Eviction")
    assert response.warnings == ['unknown field "spec"']


async def test_strategy_learns_the_outcome_of_each_write(api: Api) -> None:
    for query in ("dryRun=All", "", ""):
        await api.request("create", body={"metadata": {"name": "a"}}, query=query, **PODS)
    await api.request("delete", "a", **PODS)
    strategy = api.registry.resource_of(find_kind("v1", "Pod")).strategy
    assert isinstance(strategy, RecordingPodStrategy)
    assert strategy.events == ["aborted", "committed", "aborted", "deleted"]


async def test_pipeline_runs_without_a_cluster() -> None:
    endpoint = BuiltinResource(find_kind("v1", "ConfigMap"), V1_36).main
    request = Request(
        "create", "", "v1", "configmaps", namespace="x", body=b'{"metadata":{"name":"a"},"data":{"/":""}}'
    )
    ctx = WriteContext(endpoint.resource.info, request, WriteOptions())
    with pytest.raises(StatusError, match=r'ConfigMap "a" is invalid: data\[/\]'):
        await prepare_write(ctx, endpoint, lambda ctx, _: decode_new_object(ctx, endpoint), None, AdmissionChain())
