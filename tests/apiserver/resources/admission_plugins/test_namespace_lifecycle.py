"""Writes to objects whose namespace has been removed."""

import pytest

from crdkit.apimachinery.meta.version import V1_34, V1_36, V1_37
from crdkit.apiserver.registry.encoding.patch_types import APPLY_PATCH
from tests.support.apiserver.objects import Objects, pod_spec
from tests.support.apiserver.registry import GROUP, MERGE, Json, kiln

pytestmark = pytest.mark.slow

NOT_FOUND = (404, 'namespaces "gone" not found')
POD = {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "a"}, "spec": pod_spec()}


@pytest.mark.parametrize(("kube", "expected"), [(V1_34, NOT_FOUND), (V1_36, NOT_FOUND), (V1_37, (200, None))])
@pytest.mark.parametrize(("of", "body"), [((GROUP, "v1", "kilns"), kiln()), (("", "v1", "pods"), POD)])
async def test_updates_need_the_namespace_before_1_37(
    objects: Objects, of: tuple[str, str, str], body: Json, expected: tuple[int, str | None]
) -> None:
    api, target = objects.api, {"of": of, "namespace": "gone"}
    await api.create_crd()
    await objects.create("Namespace", "gone")
    await api.request("create", body=body, **target)
    await objects.delete("Namespace", "gone")
    while_terminating = await api.request("patch", "a", {"metadata": {"labels": {"a": "b"}}}, type=MERGE, **target)
    assert while_terminating.code == 200
    namespace = await objects.get("Namespace", "gone")
    await objects.request("update", "Namespace", "gone", namespace | {"spec": {}}, subresource="finalize")
    assert await objects.get("Namespace", "gone") is None

    responses = [
        await api.request("update", "a", while_terminating.body, **target),
        await api.request("patch", "a", {"metadata": {"labels": None}}, type=MERGE, **target),
        await api.request("patch", "a", {"status": {"phase": "Failed"}}, type=MERGE, subresource="status", **target),
        await api.request("patch", "a", body, type=APPLY_PATCH, query="fieldManager=test", **target),
    ]
    assert [(response.code, response.body.get("message")) for response in responses] == [expected] * 4
    assert (await api.request("delete", "a", **target)).code == 200
    recreated = await api.request("patch", "a", body, type=APPLY_PATCH, query="fieldManager=test", **target)
    assert (recreated.code, recreated.message) == NOT_FOUND
