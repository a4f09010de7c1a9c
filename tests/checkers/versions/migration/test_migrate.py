"""`crdkit versions migrate-storage` against a running server."""

from collections import Counter
from collections.abc import Iterator
from contextlib import closing
from pathlib import Path
from typing import Any

import pytest
from click.testing import CliRunner

from crdkit.checkers.remote import client
from crdkit.checkers.remote.kubeconfig import load_context
from crdkit.cli.main import main
from crdkit.testing.server import Server
from tests.support.kubeconfigs import write_kubeconfig

pytestmark = pytest.mark.slow

Json = Any
NAME = "kilns.example.com"


def crd(stored: str, **spec: Json) -> Json:
    schema = {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}
    return {
        "apiVersion": "apiextensions.k8s.io/v1",
        "kind": "CustomResourceDefinition",
        "metadata": {"name": NAME},
        "spec": {
            "group": "example.com",
            "scope": "Namespaced",
            "names": {"plural": "kilns", "kind": "Kiln"},
            "versions": [
                {"name": name, "served": True, "storage": name == stored, "schema": schema}
                for name in ("v1beta1", "v1")
            ],
            **spec,
        },
    }


@pytest.fixture(autouse=True)
def state_directory(monkeypatch, tmp_path):
    monkeypatch.setenv("XDG_STATE_HOME", str(tmp_path))


@pytest.fixture
def server() -> Iterator[Server]:
    with Server(controllers=False) as server:
        yield server


@pytest.fixture
def api(server: Server) -> Iterator[client.Client]:
    with closing(client.Client(load_context([Path(server.kubeconfig)]))) as api:
        yield api


def run(server: Server, *arguments: str) -> tuple[int, str, str]:
    """Run the command, and return its status and output, without the lines that name the saved files."""
    result = CliRunner().invoke(main, ["versions", "migrate-storage", "--kubeconfig", server.kubeconfig, *arguments])
    lines = [line for line in result.stdout.splitlines(keepends=True) if ": saved the objects as " not in line]
    return result.exit_code, "".join(lines), result.stderr


def create_kilns(api: client.Client, count: int) -> None:
    for number in range(count):
        body = {"apiVersion": "example.com/v1beta1", "kind": "Kiln", "metadata": {"name": f"k{number}"}}
        api.call("POST", "/apis/example.com/v1beta1/namespaces/default/kilns", body)


def test_rewrites_objects_and_trims_stored_versions(server, api, monkeypatch):
    monkeypatch.setattr(client, "PAGE_SIZE", 2)
    server.apply(crd("v1beta1"))
    create_kilns(api, 5)
    server.apply(crd("v1"))
    assert run(server, "--dry-run") == (1, f"{NAME}: 5 objects, stored as v1beta1, v1, to be stored as v1\n", "")
    assert run(server) == (0, f"{NAME}: 5 objects written; now stored only as v1\n", "")
    assert run(server) == (0, "nothing to migrate\n", "")
    assert run(server, "--dry-run") == (0, "nothing to migrate\n", "")
    expected = f"{NAME}: 5 objects would be written; storedVersions already has only v1\n"
    assert run(server, "--dry-run", NAME) == (0, expected, "")
    assert run(server, NAME) == (0, f"{NAME}: 5 objects written; now stored only as v1\n", "")
    stored = api.call("GET", f"/apis/apiextensions.k8s.io/v1/customresourcedefinitions/{NAME}")
    assert stored["status"]["storedVersions"] == ["v1"]


def test_skips_a_crd_that_is_not_established(server, api):
    server.apply(crd("v1"))
    rival = crd("v1", names={"plural": "kiln", "singular": "other", "kind": "Kiln"})
    rival["metadata"]["name"] = "kiln.example.com"
    api.call("POST", "/apis/apiextensions.k8s.io/v1/customresourcedefinitions", rival)
    assert run(server) == (0, "nothing to migrate\n", "")


def test_webhook_that_is_down_keeps_stored_versions(server, api):
    server.apply(crd("v1beta1"))
    create_kilns(api, 1)
    conversion = {
        "strategy": "Webhook",
        "webhook": {"conversionReviewVersions": ["v1"], "clientConfig": {"url": "https://127.0.0.1:1/c"}},
    }
    server.apply(crd("v1", conversion=conversion))
    code, out, err = run(server, NAME, "--force")
    assert (code, out) == (1, "")
    assert "would be lost: cannot read default/k0 from storage: conversion webhook for " in err
    assert "cannot be migrated, even with --force; repair the conversion webhook" in err
    code, out, err = run(server, NAME)
    assert (code, out, err.splitlines()[-1]) == (1, "", "crdkit: nothing was written")
    assert run(server, "--dry-run")[:2] == (1, f"{NAME}: 1 object, stored as v1beta1, v1, to be stored as v1\n")


def test_nothing_is_written_if_the_watch_cache_may_not_be_restarted(server, api):
    server.apply(crd("v1beta1"))
    create_kilns(api, 1)
    webhook = {"conversionReviewVersions": ["v1"], "clientConfig": {"service": {"namespace": "a", "name": "a"}}}
    server.apply(crd("v1", conversion={"strategy": "Webhook", "webhook": webhook}))
    server.webhooks.convert("Kiln", lambda obj, api_version: obj | {"apiVersion": api_version})
    server.faults.fail(403, verb="patch", kind="CustomResourceDefinition", times=None)
    assert run(server, NAME, "--force")[:2] == (2, "")


def test_keeps_fields_only_in_the_storage_version(server, api):
    """Writing through any other version, even the preferred one, would prune the field."""

    def version(name: str, field: str, *, storage: bool) -> Json:
        spec = {"type": "object", "properties": {field: {"type": "string"}}}
        schema = {"openAPIV3Schema": {"type": "object", "properties": {"spec": spec}}}
        return {"name": name, "served": True, "storage": storage, "schema": schema}

    def stored_as(name: str) -> Json:
        fields = {"v1beta1": "old", "v1": "old", "v2": "new"}
        return crd("", versions=[version(entry, field, storage=entry == name) for entry, field in fields.items()])

    server.apply(stored_as("v1beta1"))
    body = {"apiVersion": "example.com/v1", "kind": "Kiln", "metadata": {"name": "a"}, "spec": {"old": "kept"}}
    api.call("POST", "/apis/example.com/v1/namespaces/default/kilns", body)
    server.apply(stored_as("v1"))
    assert run(server) == (0, f"{NAME}: 1 object written; now stored only as v1\n", "")
    assert api.call("GET", "/apis/example.com/v1/namespaces/default/kilns/a")["spec"] == {"old": "kept"}


def renaming_crd(stored: str) -> Json:
    manifest = crd(stored)
    for version, field in zip(manifest["spec"]["versions"], ("color", "colour"), strict=True):
        version["schema"] = {"openAPIV3Schema": {"type": "object", "properties": {field: {"type": "string"}}}}
    return manifest


def test_loses_fields_only_when_forced(server, api):
    kilns = "/apis/example.com/v1beta1/namespaces/default/kilns"
    server.apply(renaming_crd("v1beta1"))
    server.apply({"apiVersion": "example.com/v1beta1", "kind": "Kiln", "metadata": {"name": "a"}, "color": "blue"})
    server.apply(renaming_crd("v1"))
    loss = f'{NAME}: default/a: color would be lost: "blue" comes back as no value\n'
    assert run(server, "--dry-run")[::2] == (1, loss)
    assert run(server) == (
        1,
        "",
        f"{loss}crdkit: nothing was written; correct that, or use --force to accept these losses\n",
    )
    server.apply(renaming_crd("v1beta1"))
    assert api.call("GET", f"{kilns}/a")["color"] == "blue"
    server.apply(renaming_crd("v1"))
    done = f"{NAME}: 1 object written; now stored only as v1\n{NAME}: converted the managedFields of 1 object\n"
    assert run(server, "--force") == (0, done, loss)


def test_removed_field_counts_only_if_an_object_has_it_or_cannot_be_read(server, api):
    server.apply(renaming_crd("v1beta1"))
    create_kilns(api, 1)
    unserved = renaming_crd("v1")
    unserved["spec"]["versions"][0]["served"] = False
    server.apply(unserved)
    assert "color would be lost: it is in v1beta1 but not in v1" in run(server)[2]
    server.apply(renaming_crd("v1"))
    assert run(server)[::2] == (0, "")


def test_nothing_is_lost_without_objects(server):
    server.apply(renaming_crd("v1beta1"))
    server.apply(renaming_crd("v1"))
    assert run(server) == (0, f"{NAME}: 0 objects written; now stored only as v1\n", "")


def test_reports_losses_from_writing_through_another_version(server, api):
    manifest = renaming_crd("v1")
    manifest["spec"]["versions"][1]["served"] = False
    server.apply(manifest)
    create_kilns(api, 1)
    code, _, err = run(server, NAME)
    assert (code, err.splitlines()[0]) == (1, f"{NAME}: colour would be lost: it is in v1 but not in v1beta1")


def test_reports_a_crd_without_served_versions(server):
    server.apply(crd("v1beta1"))
    unserved = crd("v1")
    for entry in unserved["spec"]["versions"]:
        entry["served"] = False
    server.apply(unserved)
    assert run(server) == (1, f"{NAME}: 0 objects written\n", f"{NAME}: no version is served\n")


@pytest.mark.parametrize(
    ("arguments", "message"),
    [
        (
            ("nothing.example.com",),
            'crdkit: customresourcedefinitions.apiextensions.k8s.io "nothing.example.com" not found\n',
        ),
        (("--context", "other"), "crdkit: the kubeconfig has no context named 'other'\n"),
        (("--kubeconfig", "/none"), "crdkit: cannot read /none: No such file or directory\n"),
    ],
)
def test_usage_errors(server, arguments, message):
    assert run(server, *arguments) == (2, "", message)


def test_unreachable_server(tmp_path):
    path = write_kubeconfig(tmp_path, {"server": "https://127.0.0.1:1"})
    result = CliRunner().invoke(main, ["versions", "migrate-storage", "--kubeconfig", str(path)])
    assert result.exit_code == 2
    assert result.stderr.startswith("crdkit: cannot reach https://127.0.0.1:1: ")


def stored_crd(**spec: Json) -> Json:
    return crd("v1", **spec) | {"status": {"acceptedNames": {"plural": "kilns"}, "storedVersions": ["v1"]}}


@pytest.mark.parametrize("names", [[NAME], []])
@pytest.mark.parametrize(
    ("response", "problem"),
    [
        ({"metadata": {"name": NAME}, "spec": {"versions": None}}, "exactly one storage version"),
        ({"metadata": {"name": NAME}}, "exactly one storage version"),
        (stored_crd(versions="v1"), "cannot unmarshal string"),
        (stored_crd(versions=[None]), "lacks name, served or storage"),
        (stored_crd(names=None), "it has no spec.names.plural"),
        (crd("v1"), "it has no status.acceptedNames.plural"),
        (crd("v1") | {"status": {"acceptedNames": {"plural": "kilns"}}}, "it has no status.storedVersions"),
    ],
)
def test_malformed_crd_is_an_error(tmp_path, monkeypatch, names, response, problem):
    monkeypatch.setattr(client.Client, "call", lambda *_, **__: response if names else {"items": [response]})
    path = write_kubeconfig(tmp_path, {"server": "https://127.0.0.1:1"})
    result = CliRunner().invoke(main, ["versions", "migrate-storage", "--kubeconfig", str(path), *names])
    assert result.exit_code == 2
    assert result.stderr.startswith(f"crdkit: unexpected response for {NAME}: ")
    assert problem in result.stderr


def test_listed_object_without_a_uid_is_an_error(server, monkeypatch):
    server.apply(crd("v1"))
    monkeypatch.setattr(client.Client, "list", lambda *_, **__: [{"metadata": {"name": "a"}}])
    code, _, stderr = run(server, NAME)
    assert (code, "unexpected response for a: it has no metadata.uid" in stderr) == (1, True)


def test_stored_version_that_the_crd_does_not_have(server, api):
    server.apply(crd("v1"))
    path = f"/apis/apiextensions.k8s.io/v1/customresourcedefinitions/{NAME}/status"
    api.call("PATCH", path, {"status": {"storedVersions": ["v0", "v1"]}}, content_type="application/merge-patch+json")
    assert run(server, "--dry-run", NAME) == (0, f"{NAME}: 0 objects, stored as v0, v1, to be stored as v1\n", "")


def record_object_requests(monkeypatch, before=lambda method, path: None) -> list[tuple[str, str]]:
    """Record the method and the path of each request for one Kiln. ``before`` is called for every request."""
    requests, call = [], client.Client.call

    def record(self, method, path, *arguments, **options):
        before(method, path)
        if "/kilns/" in path:
            requests.append((method, path.removeprefix("/apis/example.com/")))
        return call(self, method, path, *arguments, **options)

    monkeypatch.setattr(client.Client, "call", record)
    return requests


def test_an_object_takes_one_dry_run_and_one_write(server, api, monkeypatch):
    monkeypatch.setattr(client, "PAGE_SIZE", 2)
    server.apply(crd("v1beta1"))
    create_kilns(api, 5)
    server.apply(crd("v1"))
    requests = record_object_requests(monkeypatch)
    assert run(server, NAME)[0] == 0
    kinds = Counter((method, path.partition("/")[0], "dryRun" in path) for method, path in requests)
    assert kinds == {("PATCH", "v1beta1", True): 5, ("PATCH", "v1", False): 5}


def test_a_new_default_is_a_warning(server, api):
    server.apply(crd("v1beta1"))
    create_kilns(api, 1)
    defaulting, schema = crd("v1"), {"type": "object", "properties": {"heat": {"type": "integer", "default": 900}}}
    defaulting["spec"]["versions"][1]["schema"] = {"openAPIV3Schema": schema}
    server.apply(defaulting)
    warning = f"{NAME}: warning: default/k0: heat would be added: no value comes back as 900\n"
    assert run(server, NAME)[::2] == (0, warning)


@pytest.mark.parametrize("is_dry_run", [True, False])
def test_an_object_that_changes_after_its_list_is_read_again(server, api, monkeypatch, is_dry_run):
    server.apply(crd("v1beta1"))
    body = {"apiVersion": "example.com/v1beta1", "kind": "Kiln", "metadata": {"name": "k0"}, "spec": {"heat": 20}}
    api.call("POST", "/apis/example.com/v1beta1/namespaces/default/kilns", body)
    server.apply(crd("v1"))
    url, pending = "/apis/example.com/v1beta1/namespaces/default/kilns/k0", [{"spec": {"heat": 900}}]

    def interfere(method, path):
        if pending and method == "PATCH" and ("dryRun" in path) == is_dry_run:
            api.call("PATCH", f"{url}?fieldManager=potter", pending.pop(), content_type="application/merge-patch+json")

    requests = record_object_requests(monkeypatch, interfere)
    assert run(server, NAME)[0] == 0
    assert ("GET", "v1/namespaces/default/kilns/k0") in requests
    kiln = api.call("GET", url)
    assert kiln["spec"] == {"heat": 900}
    entries = {entry["manager"]: entry for entry in kiln["metadata"]["managedFields"]}
    assert (entries["potter"]["apiVersion"], entries["potter"]["fieldsV1"]) == (
        "example.com/v1",
        {"f:spec": {"f:heat": {}}},
    )


def test_objects_are_read_one_by_one_if_a_version_cannot_be_listed(server, api, monkeypatch):
    server.apply(crd("v1beta1"))
    create_kilns(api, 2)
    server.apply(crd("v1"))

    def fail_lists(_method, path):
        if path.startswith("/apis/example.com/v1/kilns?"):
            raise client.ApiError(500, "conversion failed", {})

    requests = record_object_requests(monkeypatch, fail_lists)
    assert run(server, NAME) == (0, f"{NAME}: 2 objects written; now stored only as v1\n", "")
    assert ("GET", "v1/namespaces/default/kilns/k1") in requests
