"""Shows on a running server that each problem which ``crdkit diff`` reports for a release really occurs."""

import json
import subprocess
from contextlib import closing
from itertools import count

import pytest

import crdkit
from crdkit.checkers.diff.crds import diff_crds
from tests.checkers.manifests.repository import write
from tests.checkers.widgets import SET, array, integer, manifest, string, struct, version
from tests.cli.commands.test_diff import run
from tests.support.conversion_webhook import conversion_webhook
from tests.support.programs import needs_helm
from tests.support.waiting import wait_until

CRDS = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
A = struct({"a": integer()})
AB = struct({"a": integer(), "b": integer()})
SCALE = {"specReplicasPath": ".spec.a", "statusReplicasPath": ".status.a"}
_NUMBERS = count()


class Cluster:
    """Installs the releases of one CRD on a server, and works with its object ``example``."""

    def __init__(self, client):
        self.client = client
        self.plural = f"release{next(_NUMBERS)}s"
        self.installed = None
        self._installations = 0

    def crd(self, *versions, **spec):
        """Return a manifest. Its number is in a printer column, which shows when a server has started to use it."""
        self._installations += 1
        column = {"name": f"n{self._installations}", "type": "string", "jsonPath": ".kind"}
        marked = [definition | {"additionalPrinterColumns": [column]} for definition in versions]
        return manifest(*marked, plural=self.plural, **spec)

    def send(self, method, path, body=None, content_type="application/json"):
        return self.client.request(method, path, body and json.dumps(body).encode(), {"Content-Type": content_type})

    def apply_crd(self, crd):
        return self.send(
            "PATCH", f"{CRDS}/{self.plural}.example.com?fieldManager=a", crd, "application/apply-patch+yaml"
        )

    def install(self, *versions, **spec):
        """Install a release, and return the changes that are not compatible with the previous one."""
        crd, previous = self.crd(*versions, **spec), self.installed
        response = self.apply_crd(crd)
        assert response.status in (200, 201), response.body
        self.wait_for(crd)
        self.installed = crd
        changes = diff_crds(crdkit.load(previous), crdkit.load(crd)) if previous else []
        return [change for change in changes if change.verdict != "compatible"]

    def wait_for(self, crd):
        served = [definition for definition in crd["spec"]["versions"] if definition["served"]][-1]
        path, headers = self.path(served["name"], ""), {"Accept": "application/json;as=Table;v=v1;g=meta.k8s.io"}

        def columns():
            table = self.client.request("GET", path, headers=headers).body
            return [column["name"] for column in table.get("columnDefinitions", [])] if isinstance(table, dict) else []

        wait_until(lambda: served["additionalPrinterColumns"][0]["name"] in columns())

    def path(self, version_name, suffix="/example"):
        return f"/apis/example.com/{version_name}/namespaces/default/{self.plural}{suffix}"

    def object(self, version_name, spec):
        kind = self.plural[:-1].title()
        return {
            "apiVersion": f"example.com/{version_name}",
            "kind": kind,
            "metadata": {"name": "example"},
            "spec": spec,
        }

    def apply(self, version_name, spec):
        path = self.path(version_name, "/example?fieldManager=a")
        return self.send("PATCH", path, self.object(version_name, spec), "application/apply-patch+yaml")

    def create(self, version_name, spec):
        response = self.send("POST", self.path(version_name, ""), self.object(version_name, spec))
        assert response.status == 201, response.body

    def get(self, version_name):
        return self.send("GET", self.path(version_name)).body

    def label(self, version_name):
        """Read the object, and write it back with a label."""
        obj = self.get(version_name)
        obj["metadata"]["labels"] = {"updated": "yes"}
        assert self.send("PUT", self.path(version_name), obj).status == 200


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
    assert only(cluster.install(version(AB), version(struct({"a": string(), "b": integer()}), "v2")), "the type is")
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
    assert (change.verdict, change.path) == ("breaking", "spec")
    assert "spec" not in cluster.get("v2")


def test_set_of_objects_fails_server_side_apply(cluster):
    item = A | {"x-kubernetes-map-type": "atomic"}
    cluster.install(version(struct({"list": array(item)})))
    assert cluster.apply("v1", {"list": [{"a": 1}]}).status == 201
    (change,) = cluster.install(version(struct({"list": array(item, **SET)})))
    cause = ".spec.list: element 0: associative list without keys has an element that's a map type"
    assert cause in change.proof.outcome
    assert cause in cluster.apply("v1", change.proof.example["spec"]).body["message"]
    assert cause in cluster.apply("v1", {}).body["message"]


@needs_helm
def test_helm_upgrade_leaves_the_crds_of_a_chart_alone(server, cluster, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    first, added = cluster.crd(version(A)), manifest(plural="lateaddeds")
    chart = {"apiVersion": "v2", "name": "chart", "version": "1.0.0"}
    kubeconfig = {
        "current-context": "a",
        "contexts": [{"name": "a", "context": {"cluster": "a", "user": "a"}}],
        "clusters": [{"name": "a", "cluster": {"server": server.url, "insecure-skip-tls-verify": True}}],
        "users": [{"name": "a", "user": {"token": "admintoken"}}],
    }
    write({"config": kubeconfig, "old/Chart.yaml": chart, "old/crds/a.yaml": first})
    write({"new/Chart.yaml": chart, "new/crds/a.yaml": cluster.crd(version(AB)), "new/crds/b.yaml": added})
    assert run("diff old new").stdout.count("helm upgrade skips") == 2
    for directory in ("old", "new"):
        subprocess.run(["helm", "upgrade", "--install", "--kubeconfig=config", "release", directory], check=True)
    cluster.wait_for(first)
    cluster.create("v1", {"a": 1, "b": 2})
    assert cluster.get("v1")["spec"] == {"a": 1}
    assert cluster.send("GET", f"{CRDS}/lateaddeds.example.com").status == 404
