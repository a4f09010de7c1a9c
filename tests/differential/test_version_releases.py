"""Shows on a running server that each problem which ``crdkit diff`` reports for a release really occurs."""

import json
from contextlib import closing

import pytest

from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.paths import format_path
from tests.support.checkers.repository import write
from tests.support.checkers.widgets import QUANTITY, SET, array, integer, keyed, mapping, string, struct, version
from tests.support.cli.diff import run
from tests.support.conversion_webhook import conversion_webhook
from tests.support.differential import Cluster

pytestmark = pytest.mark.slow

A = struct({"a": integer()})
AB = struct({"a": integer(), "b": integer()})
SCALE = {"specReplicasPath": ".spec.a", "statusReplicasPath": ".status.a"}
STATUS = {"status": {}}
ITEM = struct({"a": integer()}, required=["a"], **{"x-kubernetes-map-type": "atomic"})
SET_ERROR = "associative list without keys has an element that's a map type"


@pytest.fixture
def cluster(server):
    with closing(server.connect()) as client:
        yield Cluster(client)


def only(changes, text):
    (change,) = [change for change in changes if text in change.message]
    return change


@pytest.mark.parametrize(
    ("settings", "text", "suffix", "status"),
    [
        ({"subresources": {"status": {}}}, "status subresource", "/example/status", 404),
        ({"subresources": {"scale": SCALE}}, "scale subresource", "/example/scale", 404),
        ({"selectableFields": [{"jsonPath": ".spec.a"}]}, "selectable field", "?fieldSelector=spec.a%3D1", 400),
    ],
)
def test_added_version_lacks_a_setting(cluster, settings, text, suffix, status):
    with conversion_webhook(lambda obj, api_version: obj | {"apiVersion": api_version}) as conversion:
        cluster.install(version(A, **settings))
        cluster.create("v1", {"a": 1})
        assert only(cluster.install(version(A, **settings), version(AB, "v2"), conversion=conversion), text)
        assert [cluster.send("GET", cluster.path(name, suffix)).status for name in ("v1", "v2")] == [200, status]


def test_added_version_lacks_the_label_selector(cluster):
    root = struct({"spec": struct({"a": integer(), "pods": string()})})
    first = version(root=root, subresources={"scale": SCALE | {"labelSelectorPath": ".spec.pods"}})
    cluster.install(first)
    cluster.create("v1", {"a": 1, "pods": "app=a"})
    assert only(cluster.install(first, version(name="v2", root=root, subresources={"scale": SCALE})), "label selector")
    scales = [cluster.send("GET", cluster.path(name, "/example/scale")).body for name in ("v1", "v2")]
    assert [scale["status"].get("selector") for scale in scales] == ["app=a", None]


def test_update_through_an_added_version_deletes_the_field_that_it_lacks(cluster):
    cluster.install(version(AB))
    (change,) = cluster.install(version(AB), version(A, "v2"))
    cluster.create("v1", change.proof.example["spec"])
    assert "b" in cluster.get("v1")["spec"]
    cluster.label("v2")
    assert "b" not in cluster.get("v1")["spec"]


def test_field_that_the_storage_version_lacks_is_never_stored(cluster):
    cluster.install(version(A))
    assert only(cluster.install(version(A), version(AB, "v2")), "never stored")
    cluster.create("v2", {"a": 1, "b": 2})
    assert cluster.get("v2")["spec"] == {"a": 1}


def test_field_that_an_old_version_lacks_cannot_be_applied_and_is_deleted(cluster):
    cluster.install(version(A))
    assert cluster.apply("v1", {"a": 1}).status == 201
    assert only(cluster.install(version(A, storage=False), version(AB, "v2", storage=True)), "v1 lacks this field")
    assert ".spec.b: field not declared in schema" in cluster.apply("v2", {"a": 1, "b": 2}).body["message"]
    patched = cluster.send("PATCH", cluster.path("v2"), {"spec": {"b": 2}}, "application/merge-patch+json")
    assert patched.body["spec"] == {"a": 1, "b": 2}
    cluster.label("v1")
    assert cluster.get("v2")["spec"] == {"a": 1}


def test_field_with_two_types_cannot_be_applied(cluster):
    cluster.install(version(AB))
    assert cluster.apply("v1", {"a": 1}).status == 201
    assert only(cluster.install(version(AB), version(struct({"a": string(), "b": integer()}), "v2")), "has the type")
    assert cluster.get("v2")["spec"] == {"a": 1}
    assert "expected string" in cluster.apply("v2", {"b": 1}).body["message"]


def test_default_in_a_field_that_an_old_version_lacks_breaks_apply(cluster):
    defaulted = struct({"a": integer(), "b": integer(default=1)})
    cluster.install(version(A))
    assert cluster.apply("v1", {"a": 1}).status == 201
    changes = cluster.install(version(A, storage=False), version(defaulted, "v2", storage=True))
    change = only(changes, "gives it a default")
    assert change.verdict == "breaking"
    assert cluster.apply("v1", {"a": 2}).status == 200  # This stores the object as v2.
    response = cluster.apply("v2", {"a": 2})
    assert (response.status, change.proof.outcome.endswith(response.body["message"])) == (500, True)


@pytest.mark.parametrize("is_gradual", [False, True])
def test_release_that_adds_its_storage_version_cannot_be_rolled_back(cluster, is_gradual):
    cluster.install(version(A))
    if is_gradual:
        cluster.install(version(A), version(A, "v2"))
    previous = cluster.installed
    changes = cluster.install(version(A, storage=False), version(A, "v2", storage=True))
    is_reported = any("cannot be rolled back" in change.message for change in changes)
    response = cluster.apply_crd(previous)
    assert (is_reported, response.status) == ((False, 200) if is_gradual else (True, 422))
    assert is_gradual or "status.storedVersions" in response.body["message"]


def test_emptied_unserved_version_loses_the_objects_that_are_stored_in_it(cluster):
    second = version(A, "v2", storage=True)
    cluster.install(version(A))
    cluster.create("v1", {"a": 1})
    cluster.install(version(A, storage=False, served=False), second)
    assert cluster.get("v2")["spec"] == {"a": 1}
    (change,) = cluster.install(version(root=struct({}), storage=False, served=False), second)
    assert (change.verdict, format_path(change.path)) == ("breaking", "spec")
    assert "spec" not in cluster.get("v2")


def test_removed_webhook_loses_the_objects_that_are_stored_in_an_unserved_version(cluster):
    def rename(obj, api_version):
        return obj | {"apiVersion": api_version, "spec": {"b": obj["spec"]["a"]}}

    cluster.install(version(A))
    cluster.create("v1", {"a": 1})
    versions = version(A, storage=False, served=False), version(struct({"b": integer()}), "v2", storage=True)
    with conversion_webhook(rename) as conversion:
        cluster.install(*versions, conversion=conversion)
        assert cluster.get("v2")["spec"] == {"b": 1}
        changes = cluster.install(*versions, conversion={"strategy": "None"})
    assert only(changes, "no longer kept").verdict == "breaking"
    assert cluster.get("v2")["spec"] == {}


def test_set_of_objects_fails_server_side_apply(cluster):
    item = A | {"x-kubernetes-map-type": "atomic"}
    cluster.install(version(struct({"list": array(item)})))
    assert cluster.apply("v1", {"list": [{"a": 1}]}).status == 201
    (change,) = cluster.install(version(struct({"list": array(item, **SET)})))
    cause = f".spec.list: element 0: {SET_ERROR}"
    assert cause in change.proof.outcome
    assert cause in cluster.apply("v1", change.proof.example["spec"]).body["message"]
    assert cause in cluster.apply("v1", {}).body["message"]


@pytest.mark.parametrize("served", [True, False])
def test_field_that_only_the_storage_version_gains_cannot_be_applied(cluster, served):
    cluster.install(version(A), version(A, "v2"))
    assert cluster.apply("v2", {"a": 1}).status == 201
    other = version(A, "v2", served=served)
    cluster.install(version(A), other)
    assert only(cluster.install(version(AB), other), "server-side apply cannot set").verdict == "review"
    assert ".spec.b: field not declared in schema" in cluster.apply("v1", {"a": 1, "b": 2}).body["message"]
    assert cluster.apply("v1", {"a": 2}).status == 200


def test_update_that_sets_a_field_which_another_version_lacks_is_not_tracked(cluster, server):
    cluster.install(version(A), version(A, "v2"))
    assert cluster.apply("v2", {"a": 1}).status == 201
    assert only(cluster.install(version(AB), version(A, "v2")), "v2 lacks this field")
    patched = cluster.send("PATCH", cluster.path("v1"), {"spec": {"b": 2}}, "application/merge-patch+json")
    assert patched.body["spec"] == {"a": 1, "b": 2}
    managers = [entry["manager"] for entry in patched.body["metadata"].get("managedFields", ())]
    assert managers == (["a"] if server.kube.has(Feature.FAILED_TRACKING_KEEPS_MANAGERS) else [])


def test_storage_version_that_lacks_a_field_deletes_it_from_older_objects(cluster):
    cluster.install(version(AB))
    cluster.create("v1", {"a": 1, "b": 2})
    changes = cluster.install(version(AB, storage=False, served=False), version(A, "v2", storage=True))
    assert only(changes, "updates delete the data").verdict == "breaking"
    cluster.label("v2")
    cluster.install(version(AB), version(A, "v2"))
    assert cluster.get("v1")["spec"] == {"a": 1}


def test_update_through_an_added_version_resets_a_field_to_its_default(cluster):
    defaulted = struct({"a": integer(), "b": integer(default=1)})
    cluster.install(version(defaulted))
    spec = only(cluster.install(version(defaulted), version(A, "v2")), "delete the data").proof.example["spec"]
    cluster.create("v1", spec)
    cluster.label("v2")
    assert cluster.get("v1")["spec"]["b"] == 1 != spec["b"]


def test_update_through_a_version_that_is_not_nullable_deletes_a_null(cluster):
    first = version(struct({"a": integer(nullable=True)}))
    cluster.install(first)
    cluster.create("v1", {"a": None})
    assert only(cluster.install(first, version(A, "v2")), "a null can be lost")
    assert cluster.get("v1")["spec"] == {"a": None}
    cluster.label("v2")
    assert cluster.get("v1")["spec"] == {}


def test_default_depends_on_the_version_that_writes(cluster):
    first = version(struct({"a": integer(default=1)}))
    cluster.install(first)
    assert only(cluster.install(first, version(struct({"a": integer(default=2)}), "v2")), "the value depends")
    cluster.create("v2", {})
    assert cluster.get("v1")["spec"] == {"a": 2}


def test_scale_path_to_an_undeclared_field_has_no_effect(cluster):
    first = version(A, subresources={"scale": SCALE})
    cluster.install(first)
    cluster.create("v1", {"a": 1})
    second = version(A, "v2", subresources={"scale": SCALE | {"specReplicasPath": ".spec.undeclared"}})
    assert only(cluster.install(first, second), "desired replicas")
    cluster.send(
        "PATCH", cluster.path("v2", "/example/scale"), {"spec": {"replicas": 5}}, "application/merge-patch+json"
    )
    assert cluster.get("v1")["spec"] == {"a": 1}


def test_list_that_is_a_map_in_another_version_rejects_duplicates(cluster):
    spec = [{"a": 1}, {"a": 1}]
    cluster.install(version(array(ITEM)))
    assert cluster.apply("v1", spec).status == 201
    assert only(cluster.install(version(array(ITEM)), version(array(ITEM, **keyed("a")), "v2")), "merge strategy")
    assert "duplicate entries" in cluster.apply("v2", spec).body["message"]


@pytest.mark.parametrize(
    ("section", "schema", "served"),
    [
        ("status", AB | {"default": {"b": 1}}, True),
        ("status", struct({"a": integer(), "b": integer(default=1)}), True),
        ("spec", AB | {"default": {"b": 1}}, True),
        ("spec", struct({"a": integer(), "b": integer(default=1)}), False),
        ("spec", struct({"a": string(default="text")}), True),
    ],
)
def test_example_for_a_default_fails_server_side_apply(cluster, section, schema, served):
    def release(stored, *, served):
        other = version(name="v2", root=struct({section: A}), subresources=STATUS, served=served)
        return cluster.install(version(root=struct({section: stored}), subresources=STATUS), other)

    def apply(example, version_name, suffix=""):
        path = cluster.path(version_name, f"/example{suffix}?fieldManager=a")
        obj = example | {"apiVersion": f"example.com/{version_name}"}
        return cluster.send("PATCH", path, obj, "application/apply-patch+yaml")

    release(A, served=served)
    proof = only(release(schema, served=served), "gives it a default").proof
    release(A, served=True)
    assert apply(proof.example, "v2").status == 201
    if proof.subresource:
        assert apply(proof.example, "v2", "/status").status == 200
    release(schema, served=served)
    response = apply(proof.example, "v1")
    assert (response.status, f".{section}." in response.body["message"]) == (500, True)


def test_set_of_objects_in_an_added_version_fails_server_side_apply_in_both(cluster):
    first = version(array(ITEM))
    cluster.install(first)
    (change,) = cluster.install(first, version(array(ITEM, **SET), "v2"))
    assert SET_ERROR in cluster.apply("v2", change.proof.example["spec"]).body["message"]
    cluster.create("v2", [])
    assert SET_ERROR in cluster.apply("v1", change.proof.example["spec"]).body["message"]


@pytest.mark.parametrize(
    ("default", "spec", "verdict"), [({}, {"list": [{"a": 1}]}, "review"), ({"default": [{"a": 1}]}, {}, "breaking")]
)
def test_added_set_of_objects_fails_server_side_apply(cluster, default, spec, verdict):
    cluster.install(version(A))
    assert cluster.apply("v1", {"a": 1}).status == 201
    changes = cluster.install(version(struct({"a": integer(), "list": array(ITEM, **SET, **default)})))
    assert only(changes, "sets of scalars").verdict == verdict
    assert SET_ERROR in cluster.apply("v1", spec).body["message"]


def test_rollback_of_an_added_version_breaks_apply_for_the_objects_that_used_it(cluster):
    cluster.install(version(A), version(A, "v2"))
    assert cluster.apply("v2", {"a": 1}).status == 201
    cluster.install(version(A))
    assert "invalid group/version: example.com/v2" in cluster.apply("v1", {"a": 2}).body["message"]


def test_new_default_changes_an_existing_object(cluster, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    cluster.install(version(AB))
    cluster.create("v1", {"a": 1})
    write({"old.json": cluster.installed, "object.json": cluster.get("v1")})
    cluster.install(version(struct({"a": integer(default=5), "b": integer(default=2)})))
    write({"new.json": cluster.installed})
    report = json.loads(run("diff old.json new.json --objects object.json -o json").stdout)
    assert [affected["defaulted"] for affected in report["objects"]["affected"]] == [{"spec.b": 2}]
    assert cluster.get("v1")["spec"] == {"a": 1, "b": 2}


def test_immutable_section_rejects_a_quantity_that_is_written_back(cluster, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    cluster.install(version(struct({"cpu": QUANTITY}, "self == oldSelf")))
    write({"crd.json": cluster.installed})
    (finding,) = json.loads(run("lint crd.json --only-rule immutable-quantity -o json").stdout)["findings"]
    cluster.create("v1", finding["example"]["spec"])
    cluster.label("v1")
    written_back = cluster.get("v1") | {"spec": {"cpu": "1"}}
    response = cluster.send("PUT", cluster.path("v1"), written_back)
    assert (response.status, "failed rule: self == oldSelf" in response.body["message"]) == (422, True)
    cluster.install(version(struct({"cpu": QUANTITY}, "quantity(string(self.cpu)) == quantity(string(oldSelf.cpu))")))
    assert cluster.send("PUT", cluster.path("v1"), written_back).status == 200


def test_recommended_rule_for_a_map_of_quantities_accepts_only_another_form(cluster):
    is_same = "k in oldSelf && quantity(string(self[k])) == quantity(string(oldSelf[k]))"
    rule = f"self.size() == oldSelf.size() && self.all(k, {is_same})"
    cluster.install(version(mapping(QUANTITY | {"maxLength": 20}, rule, maxProperties=10)))
    cluster.create("v1", {"cpu": 1})
    for spec, status in (({"cpu": "1"}, 200), ({"cpu": "2"}, 422), ({"memory": "1"}, 422)):
        assert cluster.send("PUT", cluster.path("v1"), cluster.get("v1") | {"spec": spec}).status == status
