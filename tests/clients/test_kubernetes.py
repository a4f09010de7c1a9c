"""The official Python client, `kubernetes`: generated calls, the dynamic client, watch and informer."""

import threading
from collections.abc import Callable, Iterator
from typing import Any, Self

import pytest

from crdkit.testing import Server
from tests.support.clients.widgets import GROUP, VERSION, WIDGET_CRD, WIDGET_RESOURCE, WIDGETS, widget

pytestmark = pytest.mark.slow

urllib3 = pytest.importorskip("urllib3", reason="comes with the Python client")
kubernetes = pytest.importorskip("kubernetes", reason="needs the Python client: pip install kubernetes")

APPLY = "application/apply-patch+yaml"
MERGE = "application/merge-patch+json"
JSON_PATCH = "application/json-patch+json"
TIMEOUT = 10.0


@pytest.fixture
def client(server: Server) -> Iterator[Any]:
    with kubernetes.config.new_client_from_config(server.kubeconfig) as client:
        yield client
        client.rest_client.close()


@pytest.fixture
def api(client: Any) -> Any:
    return kubernetes.client.CustomObjectsApi(client)


@pytest.fixture
def create(api: Any) -> Callable[..., dict[str, Any]]:
    def create(name: str, labels: dict[str, str] | None = None, **spec: Any) -> dict[str, Any]:
        created: dict[str, Any] = api.create_namespaced_custom_object(**WIDGETS, body=widget(name, labels, **spec))
        return created

    return create


def api_error(call: Callable[..., Any], **arguments: Any) -> Any:
    with pytest.raises(kubernetes.client.ApiException) as raised:
        call(**arguments)
    return raised.value


def test_an_object_is_created_read_replaced_and_deleted(api: Any, create: Any) -> None:
    created = create("a", size=1)
    assert created["spec"] == {"size": 1, "color": "grey"}
    assert api.get_namespaced_custom_object(**WIDGETS, name="a") == created
    replaced = api.replace_namespaced_custom_object(**WIDGETS, name="a", body={**created, "spec": {"size": 2}})
    assert (replaced["spec"], replaced["metadata"]["generation"]) == ({"size": 2, "color": "grey"}, 2)
    stale = api_error(api.replace_namespaced_custom_object, **WIDGETS, name="a", body={**created, "spec": {"size": 3}})
    assert (stale.status, stale.reason) == (409, "Conflict")
    deleted = api.delete_namespaced_custom_object(**WIDGETS, name="a")
    assert (deleted["status"], deleted["details"]["name"]) == ("Success", "a")
    assert api_error(api.get_namespaced_custom_object, **WIDGETS, name="a").status == 404


def test_invalid_object_is_rejected(api: Any, create: Any) -> None:
    error = api_error(api.create_namespaced_custom_object, **WIDGETS, body=widget("a", size=-1))
    assert (error.status, error.reason) == (422, "Unprocessable Entity")
    assert "spec.size in body should be greater than or equal to 0" in error.body
    unknown = widget("a", weight=1)
    error = api_error(api.create_namespaced_custom_object, **WIDGETS, body=unknown, field_validation="Strict")
    assert (error.status, 'unknown field \\"spec.weight\\"' in error.body) == (400, True)
    assert api.create_namespaced_custom_object(**WIDGETS, body=unknown, dry_run="All")["spec"] == {"color": "grey"}
    assert api_error(api.get_namespaced_custom_object, **WIDGETS, name="a").status == 404


def test_list_pagination_and_label_selector(api: Any, create: Any) -> None:
    for number in range(5):
        create(f"w{number}", {"even": str(number % 2 == 0)})
    first = api.list_namespaced_custom_object(**WIDGETS, limit=2)
    assert (names(first), first["metadata"]["remainingItemCount"]) == (["w0", "w1"], 3)
    create("late")
    second = api.list_namespaced_custom_object(**WIDGETS, limit=2, _continue=first["metadata"]["continue"])
    third = api.list_namespaced_custom_object(**WIDGETS, limit=2, _continue=second["metadata"]["continue"])
    assert names(second) + names(third) == ["w2", "w3", "w4"]
    assert third["metadata"]["resourceVersion"] == first["metadata"]["resourceVersion"]
    assert names(api.list_namespaced_custom_object(**WIDGETS, label_selector="even=False")) == ["w1", "w3"]
    assert names(api.list_custom_object_for_all_namespaces(**all_namespaces_arguments())) == [
        "late",
        "w0",
        "w1",
        "w2",
        "w3",
        "w4",
    ]


def names(listed: Any) -> list[str]:
    return [item["metadata"]["name"] for item in listed["items"]]


def all_namespaces_arguments() -> dict[str, str]:
    """Return the arguments that identify Widgets in a call across all namespaces."""
    return {"group": GROUP, "version": VERSION, "resource_plural": WIDGET_RESOURCE["plural"]}


def test_json_patch_and_merge_patch(api: Any, create: Any) -> None:
    create("a", size=1)
    operations = [{"op": "test", "path": "/spec/size", "value": 1}, {"op": "replace", "path": "/spec/size", "value": 2}]
    patched = api.patch_namespaced_custom_object(**WIDGETS, name="a", body=operations, _content_type=JSON_PATCH)
    assert patched["spec"] == {"size": 2, "color": "grey"}
    error = api_error(
        api.patch_namespaced_custom_object, **WIDGETS, name="a", body=operations, _content_type=JSON_PATCH
    )
    assert (error.status, "the server rejected our request" in error.body) == (422, True)
    merged = api.patch_namespaced_custom_object(
        **WIDGETS, name="a", body={"spec": {"size": None, "color": "red"}}, _content_type=MERGE
    )
    assert merged["spec"] == {"color": "red"}


def test_server_side_apply_tracks_field_managers(api: Any) -> None:
    def apply(manager: str, body: dict[str, Any], **options: Any) -> Any:
        options = {"field_manager": manager, "_content_type": APPLY, **options}
        api.patch_namespaced_custom_object(**WIDGETS, name="a", body=body, **options)
        # The client discards the response to a patch that returns 201.
        return api.get_namespaced_custom_object(**WIDGETS, name="a")

    assert apply("one", widget("a", size=1, parts=[{"name": "arm"}]))["spec"]["parts"] == [{"name": "arm"}]
    both = apply("two", widget("a", parts=[{"name": "leg", "count": 2}]))
    assert both["spec"]["parts"] == [{"name": "arm"}, {"name": "leg", "count": 2}]
    managers = {(entry["manager"], entry["operation"]) for entry in both["metadata"]["managedFields"]}
    assert managers == {("one", "Apply"), ("two", "Apply")}
    conflict = api_error(lambda: apply("two", widget("a", size=2)))
    assert conflict.status == 409
    assert 'conflict with \\"one\\": .spec.size' in conflict.body
    assert apply("two", widget("a", size=2), force=True)["spec"] == {
        "size": 2,
        "color": "grey",
        "parts": [{"name": "arm"}],
    }


def test_status_and_scale_subresources(api: Any, create: Any) -> None:
    created = create("a", size=1)
    body = {**created, "spec": {"size": 9}, "status": {"size": 1}}
    written = api.replace_namespaced_custom_object_status(**WIDGETS, name="a", body=body)
    assert (written["spec"]["size"], written["status"], written["metadata"]["generation"]) == (1, {"size": 1}, 1)
    patched = api.patch_namespaced_custom_object_status(
        **WIDGETS, name="a", body={"status": {"phase": "on"}}, _content_type=MERGE
    )
    assert patched["status"] == {"size": 1, "phase": "on"}
    api.patch_namespaced_custom_object_scale(**WIDGETS, name="a", body={"spec": {"replicas": 4}}, _content_type=MERGE)
    scale = api.get_namespaced_custom_object_scale(**WIDGETS, name="a")
    assert (scale["kind"], scale["spec"], scale["status"]["replicas"]) == ("Scale", {"replicas": 4}, 1)


def test_delete_options(api: Any, create: Any) -> None:
    created = create("a")
    options = kubernetes.client.V1DeleteOptions(preconditions=kubernetes.client.V1Preconditions(uid="another"))
    error = api_error(api.delete_namespaced_custom_object, **WIDGETS, name="a", body=options)
    assert (error.status, "the UID in the precondition" in error.body) == (409, True)
    options.preconditions.uid = created["metadata"]["uid"]
    options.propagation_policy = "Foreground"
    options.dry_run = ["All"]
    terminating = api.delete_namespaced_custom_object(**WIDGETS, name="a", body=options)
    assert terminating["metadata"]["finalizers"] == ["foregroundDeletion"]
    options.dry_run, options.propagation_policy = None, "Background"
    assert api.delete_namespaced_custom_object(**WIDGETS, name="a", body=options)["status"] == "Success"
    create("b", {"gone": "soon"})
    create("c")
    api.delete_collection_namespaced_custom_object(**WIDGETS, label_selector="gone=soon")
    assert "b" not in names(api.list_namespaced_custom_object(**WIDGETS))


def events(api: Any, count: int, **options: Any) -> list[tuple[str, str]]:
    """Return the type and object name of the first ``count`` events of a watch."""
    watch = kubernetes.watch.Watch()
    seen: list[tuple[str, str]] = []
    for event in watch.stream(api.list_namespaced_custom_object, **WIDGETS, timeout_seconds=int(TIMEOUT), **options):
        seen.append((event["type"], event["object"]["metadata"]["name"]))
        if len(seen) == count:
            watch.stop()
    return seen


def test_watch_resumes_from_a_resource_version(api: Any, create: Any) -> None:
    create("a")
    version = api.list_namespaced_custom_object(**WIDGETS)["metadata"]["resourceVersion"]
    created = create("b")
    api.patch_namespaced_custom_object(**WIDGETS, name="a", body={"spec": {"size": 1}}, _content_type=MERGE)
    api.delete_namespaced_custom_object(**WIDGETS, name="b")
    assert events(api, 3, resource_version=version) == [("ADDED", "b"), ("MODIFIED", "a"), ("DELETED", "b")]
    assert events(api, 2, resource_version=created["metadata"]["resourceVersion"]) == [
        ("MODIFIED", "a"),
        ("DELETED", "b"),
    ]
    assert events(api, 1) == [("ADDED", "a")]


def test_watch_from_an_expired_resource_version_fails(api: Any, create: Any) -> None:
    create("a")
    expired = api_error(lambda: events(api, 1, resource_version="1"))
    assert (expired.status, expired.reason.partition(" (")[0]) == (410, "Expired: too old resource version: 1")


class Reflector:
    """Keeps a local cache by watching, and lists again when its resourceVersion has expired."""

    def __init__(self, api: Any, start: str) -> None:
        self.objects: dict[str, Any] = {}
        self.lists = 0
        self._api, self._version, self._watch = api, start, kubernetes.watch.Watch()
        self._changed = threading.Condition()
        self._stopped = False
        self._thread = threading.Thread(target=self._run)

    def __enter__(self) -> Self:
        self._thread.start()
        return self

    def __exit__(self, *_: object) -> None:
        self._stopped = True
        self._watch.stop()
        self._thread.join(TIMEOUT)

    def converges_to(self, **sizes: int) -> bool:
        """Wait until the cache holds exactly these names and sizes. Return False on timeout."""
        with self._changed:
            return self._changed.wait_for(
                lambda: {name: obj["spec"]["size"] for name, obj in self.objects.items()} == sizes, TIMEOUT
            )

    def _run(self) -> None:
        while not self._stopped:
            try:
                for event in self._watch.stream(
                    self._api.list_namespaced_custom_object, **WIDGETS, resource_version=self._version
                ):
                    self._handle_event(event["type"], event["object"])
            except kubernetes.client.ApiException as error:
                assert error.status == 410  # noqa: PT017 (the loop continues)
                self._list()
            except urllib3.exceptions.ProtocolError:
                assert self._stopped, "the server dropped the watch"

    def _list(self) -> None:
        listed = self._api.list_namespaced_custom_object(**WIDGETS)
        with self._changed:
            self.lists += 1
            self.objects = {item["metadata"]["name"]: item for item in listed["items"]}
            self._version = listed["metadata"]["resourceVersion"]
            self._changed.notify()

    def _handle_event(self, kind: str, obj: Any) -> None:
        with self._changed:
            if kind == "DELETED":
                del self.objects[obj["metadata"]["name"]]
            else:
                self.objects[obj["metadata"]["name"]] = obj
            self._version = obj["metadata"]["resourceVersion"]
            self._changed.notify()


def test_reflector_stays_in_sync(api: Any, create: Any) -> None:
    create("a", size=1)
    with Reflector(api, start="1") as reflector:
        assert reflector.converges_to(a=1)
        create("b", size=2)
        api.patch_namespaced_custom_object(**WIDGETS, name="a", body={"spec": {"size": 3}}, _content_type=MERGE)
        assert reflector.converges_to(a=3, b=2)
        api.delete_namespaced_custom_object(**WIDGETS, name="a")
        assert reflector.converges_to(b=2)
        assert reflector.lists == 1


def test_shared_informer_tracks_crds(client: Any) -> None:
    informer = pytest.importorskip("kubernetes.informer", reason="this Python client has no informer")
    extensions = kubernetes.client.ApiextensionsV1Api(client)
    added, deleted = threading.Event(), threading.Event()
    shared = informer.SharedInformer(extensions.list_custom_resource_definition)
    shared.add_event_handler("ADDED", lambda _: added.set())
    shared.add_event_handler("DELETED", lambda _: deleted.set())
    shared.start()
    try:
        assert added.wait(TIMEOUT)
        assert [item.metadata.name for item in shared.cache.list()] == [WIDGET_CRD["metadata"]["name"]]
        extensions.delete_custom_resource_definition(WIDGET_CRD["metadata"]["name"])
        assert deleted.wait(TIMEOUT)
        assert shared.cache.list() == []
    finally:
        shared.stop()


def test_typed_crd_client(client: Any) -> None:
    extensions = kubernetes.client.ApiextensionsV1Api(client)
    body = {
        **WIDGET_CRD,
        "metadata": {"name": "gears.example.com"},
        "spec": {**WIDGET_CRD["spec"], "names": {"plural": "gears", "kind": "Gear"}},
    }
    created = extensions.create_custom_resource_definition(body)
    assert (created.spec.names.singular, created.spec.conversion.strategy) == ("gear", "None")
    watch = kubernetes.watch.Watch()
    options = {"field_selector": "metadata.name=gears.example.com", "timeout_seconds": int(TIMEOUT)}
    for event in watch.stream(extensions.list_custom_resource_definition, **options):
        conditions = {item.type: item.status for item in event["object"].status.conditions or ()}
        if conditions.get("Established") == "True":
            watch.stop()
    assert conditions == {"NamesAccepted": "True", "Established": "True"}
    read = extensions.read_custom_resource_definition("gears.example.com")
    assert read.spec.versions[0].schema.open_apiv3_schema.properties["spec"].properties["color"].default == "grey"
    extensions.delete_custom_resource_definition("gears.example.com")
    for event in watch.stream(
        extensions.list_custom_resource_definition, **options, resource_version=read.metadata.resource_version
    ):
        if event["type"] == "DELETED":
            watch.stop()
    assert api_error(extensions.read_custom_resource_definition, name="gears.example.com").status == 404


def test_dynamic_client_discovery_and_verbs(client: Any) -> None:
    dynamic = kubernetes.dynamic.DynamicClient(client)
    widgets = dynamic.resources.get(api_version=f"{GROUP}/{VERSION}", kind="Widget")
    assert (widgets.name, widgets.namespaced, widgets.short_names, sorted(widgets.subresources)) == (
        "widgets",
        True,
        ["wd"],
        ["scale", "status"],
    )
    created = widgets.create(body=widget("a", size=1), namespace="default")
    assert created.spec.color == "grey"
    patched = widgets.patch(body={"spec": {"size": 2}}, name="a", namespace="default", content_type=MERGE)
    assert patched.spec.size == 2
    patched = widgets.status.patch(body={"status": {"size": 2}}, name="a", namespace="default", content_type=MERGE)
    assert patched.status.size == 2
    event = next(widgets.watch(namespace="default", name="a", timeout=int(TIMEOUT)))
    assert (event["type"], event["object"].metadata.name) == ("ADDED", "a")
    with pytest.raises(kubernetes.dynamic.exceptions.ConflictError):
        widgets.create(body=widget("a"), namespace="default")
    widgets.delete(name="a", namespace="default")
    with pytest.raises(kubernetes.dynamic.exceptions.NotFoundError):
        widgets.get(name="a", namespace="default")


def test_the_dynamic_client_applies(client: Any) -> None:
    widgets = kubernetes.dynamic.DynamicClient(client).resources.get(api_version=f"{GROUP}/{VERSION}", kind="Widget")
    widgets.server_side_apply(body=widget("a", size=1), namespace="default", field_manager="one")
    with pytest.raises(kubernetes.dynamic.exceptions.ConflictError):
        widgets.server_side_apply(body=widget("a", size=2), namespace="default", field_manager="two")
    applied = widgets.server_side_apply(
        body=widget("a", size=2), namespace="default", field_manager="two", force_conflicts=True
    )
    assert applied.spec.size == 2
