"""The kr8s client."""

from typing import Any

import pytest

from crdkit.testing import Server
from tests.support.clients.widgets import GROUP, VERSION, widget

kr8s = pytest.importorskip("kr8s", reason="needs kr8s: pip install kr8s")
objects = pytest.importorskip("kr8s.asyncio.objects")
# kr8s warns about Kubernetes versions newer than itself, and does not close its temporary files.
pytestmark = [
    pytest.mark.slow,
    pytest.mark.filterwarnings(
        "ignore:Kubernetes version .* is not supported",
        "ignore:Implicitly cleaning up <_TemporaryFileWrapper:ResourceWarning",
    ),
]


@pytest.fixture
async def api(server: Server) -> Any:
    api = await kr8s.asyncio.api(kubeconfig=server.kubeconfig, namespace="default")
    yield api
    await api._session.aclose()


@pytest.fixture
def Widget() -> Any:  # noqa: N802 (a class)
    return objects.new_class(
        "Widget", f"{GROUP}/{VERSION}", asyncio=True, namespaced=True, scalable=True, scalable_spec="size"
    )


async def test_an_object_is_created_patched_scaled_and_deleted(api: Any, Widget: Any) -> None:  # noqa: N803
    obj = await Widget(widget("a", size=1), api=api)
    await obj.create()
    assert obj.spec == {"size": 1, "color": "grey"}
    await obj.patch({"spec": {"color": "red"}})
    await obj.patch([{"op": "replace", "path": "/spec/size", "value": 2}], type="json")
    await obj.patch({"status": {"size": 2}}, subresource="status")
    assert (obj.spec, obj.status) == ({"size": 2, "color": "red"}, {"size": 2})
    await obj.label({"kind": "first"})
    await obj.annotate(note="mine")
    fetched = await Widget.get("a", api=api)
    assert (fetched.labels, fetched.annotations) == ({"kind": "first"}, {"note": "mine"})
    await obj.delete()
    assert not await obj.exists()


async def test_a_kind_is_looked_up_by_its_name(api: Any, Widget: Any) -> None:  # noqa: N803
    await (await Widget(widget("a", {"team": "red"}), api=api)).create()
    await (await Widget(widget("b"), api=api)).create()
    for name in ("widgets", "wd", f"widgets.{VERSION}.{GROUP}"):
        assert [item.name async for item in api.get(name)] == ["a", "b"]
    assert [item.name async for item in api.get("widgets", label_selector={"team": "red"})] == ["a"]
    assert [item async for item in api.get("widgets", "c")] == []


async def test_watch(api: Any, Widget: Any) -> None:  # noqa: N803
    obj = await Widget(widget("a", size=1), api=api)
    await obj.create()
    events = []
    async for event_type, seen in api.watch("widgets"):
        events.append((event_type, seen.spec.get("size")))
        if event_type == "ADDED":
            await obj.patch({"spec": {"size": 2}})
        elif event_type == "MODIFIED":
            await obj.delete()
        else:
            break
    assert events == [("ADDED", 1), ("MODIFIED", 2), ("DELETED", 2)]


async def test_server_side_apply(api: Any, Widget: Any) -> None:  # noqa: N803
    """kr8s has no apply method, so its users send the raw request."""
    request = {
        "version": f"{GROUP}/{VERSION}",
        "namespace": "default",
        "url": "widgets/a",
        "params": {"fieldManager": "script"},
        "headers": {"content-type": "application/apply-patch+yaml"},
        "json": widget("a", size=1),
    }
    async with api.call_api("PATCH", **request) as response:
        assert response.status_code == 201
    assert (await Widget.get("a", api=api)).metadata.managedFields[0].operation == "Apply"


async def test_wait_for_condition(api: Any, Widget: Any) -> None:  # noqa: N803
    obj = await Widget(widget("a"), api=api)
    await obj.create()
    await obj.patch({"status": {"conditions": [{"type": "Ready", "status": "True"}]}}, subresource="status")
    await obj.wait("condition=Ready", timeout=30)


async def test_invalid_object_is_rejected(api: Any, Widget: Any) -> None:  # noqa: N803
    with pytest.raises(kr8s.ServerError, match=r"spec\.size in body should be greater than or equal to 0"):
        await (await Widget(widget("a", size=-1), api=api)).create()
