"""Removing a CRD version without breaking server-side apply.

Set CRDKIT_REFERENCE_KUBECONFIG to run the same steps on a disposable kube-apiserver.
"""

import os
from contextlib import closing
from pathlib import Path

import pytest
from click.testing import CliRunner

from crdkit.apimachinery.gocompat import json
from crdkit.checkers.remote.client import ApiError, Client
from crdkit.checkers.remote.kubeconfig import load_context
from crdkit.checkers.versions.migration.managed_fields import present_fields
from crdkit.cli.main import main
from crdkit.testing.server import Server
from scripts.support.waiting import wait_until
from tests.support.requirements import Requirement

pytestmark = pytest.mark.slow

CRDS = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
NAME = "ovens.removal.example.com"
APPLY, MERGE = "application/apply-patch+yaml", "application/merge-patch+json"


def crd(storage, **served):
    spec = {"type": "object", "properties": {name: {"type": "integer"} for name in "abcd"}}
    schema = {"openAPIV3Schema": {"type": "object", "properties": {"spec": spec}}}
    versions = [{"name": it, "served": served[it], "storage": it == storage, "schema": schema} for it in served]
    names = {"plural": "ovens", "kind": "Oven"}
    return {
        "apiVersion": "apiextensions.k8s.io/v1",
        "kind": "CustomResourceDefinition",
        "metadata": {"name": NAME},
        "spec": {"group": "removal.example.com", "scope": "Cluster", "names": names, "versions": versions},
    }


@pytest.fixture(params=["crdkit", "kube-apiserver"])
def kubeconfig(request):
    if request.param == "crdkit":
        with Server(controllers=False) as server:
            yield server.kubeconfig
    else:
        yield os.environ.get("CRDKIT_REFERENCE_KUBECONFIG") or Requirement.REAL_CLUSTER.skip()


@pytest.fixture
def api(kubeconfig, monkeypatch, tmp_path):
    monkeypatch.chdir(tmp_path)
    Path("new.json").write_bytes(json.encode(crd("v2", v2=True)))
    monkeypatch.setenv("KUBECONFIG", kubeconfig)
    monkeypatch.setenv("XDG_STATE_HOME", str(tmp_path))
    with closing(Client(load_context([Path(kubeconfig)]))) as api:
        install(api, crd("v1", v1=True))
        apply(api, "v1", a=1, b=1)
        api.call("PATCH", path("v1"), {"spec": {"c": 1}}, content_type=MERGE)
        install(api, crd("v2", v1=False, v2=True))
        api.call("PATCH", path("v2"), {"spec": {"d": 1}}, content_type=MERGE)
        yield api
        api.call("DELETE", f"{CRDS}/{NAME}")
        wait_until(lambda: error_of(api.call, "GET", f"{CRDS}/{NAME}"))


def path(version):
    return f"/apis/removal.example.com/{version}/ovens/a"


def error_of(function, *arguments, **keywords):
    try:
        function(*arguments, **keywords)
    except ApiError as error:
        return str(error)
    return ""


def install(api, manifest):
    api.call("PATCH", f"{CRDS}/{NAME}?fieldManager=test", manifest, content_type=APPLY)
    collection = path(manifest["spec"]["versions"][-1]["name"]).removesuffix("/a")
    wait_until(lambda: not error_of(api.call, "GET", collection))


def apply(api, version, **spec):
    body = {"apiVersion": f"removal.example.com/{version}", "kind": "Oven", "metadata": {"name": "a"}, "spec": spec}
    return api.call("PATCH", f"{path(version)}?fieldManager=deployer", body, content_type=APPLY)


def run(command):
    result = CliRunner().invoke(main, command, catch_exceptions=False)
    return result.exit_code, result.output


def trim_stored_versions(api):
    """Do what a StorageVersionMigration does, which leaves managedFields alone."""
    api.call("PATCH", f"{CRDS}/{NAME}/status", {"status": {"storedVersions": ["v2"]}}, content_type=MERGE)


@pytest.mark.parametrize("is_trimmed", [False, True])
def test_migration_keeps_server_side_apply_working(api, is_trimmed):
    if is_trimmed:
        trim_stored_versions(api)
        assert run("diff cluster: new.json --fail-on warning")[0] == 1
    code, output = run("diff cluster: new.json --objects cluster:")
    assert code == 1
    assert "names the removed version v1" in output
    assert "1 of 1 objects affected" in output
    assert run("versions migrate-storage --dry-run")[0] == 1
    assert "converted the managedFields of 1 object" in run("versions migrate-storage")[1]
    assert run("versions migrate-storage") == (0, "nothing to migrate\n")
    assert run("diff cluster: new.json --objects cluster: --fail-on warning")[0] == 0
    install(api, crd("v2", v2=True))
    assert apply(api, "v2", a=2)["spec"] == {"a": 2, "c": 1, "d": 1}
    assert "2 conflicts" in error_of(apply, api, "v2", c=2, d=2)


@pytest.mark.parametrize("name", [NAME, ""])
def test_migration_repairs_an_early_removal(api, name):
    trim_stored_versions(api)
    install(api, crd("v2", v2=True))
    wait_until(lambda: "invalid group/version" in error_of(apply, api, "v2", a=1, b=1))
    assert run(f"versions migrate-storage --dry-run {name}")[0] == 1
    assert run(f"versions migrate-storage {name}")[0] == 0
    assert apply(api, "v2", a=2)["spec"] == {"a": 2, "c": 1, "d": 1}


def test_present_fields_are_those_at_the_same_path():
    kept = {"f:ports": {'k:{"port":80}': {".": {}, "f:port": {}}}, "f:tags": {'v:"a"': {}}}
    fields = kept | {"f:moved": {}, "f:tags": {'v:"a"': {}, 'v:"b"': {}}, "f:nested": {"f:moved": {}}}
    assert present_fields(fields, {"ports": [{"port": 80}], "tags": ["a"], "nested": {}}) == kept
