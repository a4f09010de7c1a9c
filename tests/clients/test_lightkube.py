"""The lightkube client."""

from collections.abc import Iterator
from typing import Any

import pytest

from crdkit.testing import Server
from tests.support.clients.widgets import GROUP, VERSION, widget

pytestmark = pytest.mark.slow

lightkube = pytest.importorskip("lightkube", reason="needs lightkube: pip install lightkube")
generic = pytest.importorskip("lightkube.generic_resource")
PatchType = pytest.importorskip("lightkube.types").PatchType


@pytest.fixture
def client(server: Server) -> Iterator[Any]:
    config = lightkube.KubeConfig.from_file(server.kubeconfig)
    with lightkube.Client(config=config, namespace="default", field_manager="light") as client:
        yield client


@pytest.fixture
def Widget() -> Any:  # noqa: N802 (a class)
    return generic.create_namespaced_resource(GROUP, VERSION, "Widget", "widgets")


def test_generic_resource_is_loaded_from_the_crd(client: Any) -> None:
    generic.load_in_cluster_generic_resources(client)
    resource = generic.get_generic_resource(f"{GROUP}/{VERSION}", "Widget")
    assert client.create(resource(widget("a")), namespace="default").spec == {"color": "grey"}
    assert [item.metadata.name for item in client.list(resource)] == ["a"]


def test_an_object_is_created_replaced_patched_and_deleted(client: Any, Widget: Any) -> None:  # noqa: N803
    created = client.create(Widget(widget("a", size=1)))
    created["spec"]["size"] = 2
    assert client.replace(created).metadata.generation == 2
    assert client.patch(Widget, "a", {"spec": {"color": "red"}}, patch_type=PatchType.MERGE).spec == {
        "size": 2,
        "color": "red",
    }
    operations = [{"op": "remove", "path": "/spec/size"}]
    assert client.patch(Widget, "a", operations, patch_type=PatchType.JSON).spec == {"color": "red"}
    client.delete(Widget, "a")
    with pytest.raises(lightkube.ApiError) as gone:
        client.get(Widget, "a")
    assert (gone.value.status.code, gone.value.status.message) == (404, f'widgets.{GROUP} "a" not found')


def test_a_list_is_read_in_chunks_and_by_label(client: Any, Widget: Any) -> None:  # noqa: N803
    for number in range(5):
        client.create(Widget(widget(f"w{number}", {"even": str(number % 2 == 0)})))
    listed = client.list(Widget, chunk_size=2)
    assert [item.metadata.name for item in listed] == ["w0", "w1", "w2", "w3", "w4"]
    assert [item.metadata.name for item in client.list(Widget, labels={"even": "False"})] == ["w1", "w3"]


def test_an_object_is_applied(client: Any, Widget: Any) -> None:  # noqa: N803
    assert client.apply(Widget(widget("a", size=1))).spec == {"size": 1, "color": "grey"}
    with pytest.raises(lightkube.ApiError) as conflict:
        client.apply(Widget(widget("a", size=2)), field_manager="other")
    assert conflict.value.status.code == 409
    assert client.apply(Widget(widget("a", size=2)), field_manager="other", force=True).spec["size"] == 2
    assert client.apply(Widget(widget("a"))).spec["size"] == 2


def test_apply_to_status(client: Any, Widget: Any) -> None:  # noqa: N803
    client.create(Widget(widget("a", size=1)))
    status = client.apply(Widget.Status({**widget("a"), "status": {"size": 1}})).status
    assert status == {"size": 1}
    assert client.get(Widget, "a").status == {"size": 1}


def test_watch(client: Any, Widget: Any) -> None:  # noqa: N803
    version = client.create(Widget(widget("a"))).metadata.resourceVersion
    client.patch(Widget, "a", {"spec": {"size": 1}}, patch_type=PatchType.MERGE)
    client.delete(Widget, "a")
    events = client.watch(Widget, resource_version=version, server_timeout=10)
    assert [(event_type, obj.metadata.name) for event_type, obj in (next(events), next(events))] == [
        ("MODIFIED", "a"),
        ("DELETED", "a"),
    ]
    events.close()


def test_wait_for_condition(client: Any, Widget: Any) -> None:  # noqa: N803
    client.create(Widget(widget("a")))
    status = {"status": {"conditions": [{"type": "Ready", "status": "True"}]}}
    client.patch(Widget.Status, "a", status, patch_type=PatchType.MERGE)
    assert client.wait(Widget, "a", for_conditions=["Ready"]).metadata.name == "a"
