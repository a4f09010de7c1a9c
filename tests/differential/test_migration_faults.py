"""``crdkit versions migrate-storage`` trims ``storedVersions`` only after it has seen every object rewritten."""

import re
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import httpx2
import pytest

from crdkit.checkers.remote import client as client_module
from crdkit.checkers.remote.client import Client, Unreachable
from crdkit.checkers.versions.migration import crds
from scripts.differential.servers import Server
from scripts.support.crds import CRDS, MERGE
from scripts.support.waiting import wait_until
from tests.support.checkers.migration import INTEGER, Apps, error_of, installed_apps, struct

pytestmark = pytest.mark.slow

Json = Any
Send = Callable[[], httpx2.Response]
Fault = Callable[[Send], httpx2.Response]

DISCOVERY = r"GET /apis/example.com/v\d$"
LIST = r"GET /apis/example.com/v\d/app\d+s\?"
READ = r"GET .*/app\d+s/a$"
DRY_RUN = r"PATCH .*/app\d+s/a\?dryRun"
WRITE = r"PATCH .*/app\d+s/a$"
READ_CRD = r"GET .*/customresourcedefinitions/"
TRIM = r"PATCH .*/customresourcedefinitions/.*/status$"
CODES = (400, 401, 403, 404, 405, 409, 410, 413, 422, 429, 500, 503, 504)
NAMESPACES = "/api/v1/namespaces"


class Faults:
    """Replaces the responses to some of the command's requests. The test's own client is not affected."""

    def __init__(self, own: Client, monkeypatch: pytest.MonkeyPatch) -> None:
        self.rules: dict[str, Fault] = {}
        """The fault for each request whose method and path match a regular expression."""
        self.requests: list[str] = []
        send = Client._send

        def intercept(client: Client, method: str, path: str, body: Json, content_type: str) -> httpx2.Response:
            def forward(query: str = "") -> httpx2.Response:
                return send(client, method, path + query, body, content_type)

            if client is own:
                return forward()
            self.requests.append(request := f"{method} {path}")
            fault = next((fault for pattern, fault in self.rules.items() if re.match(pattern, request)), None)
            return fault(forward) if fault else forward()

        monkeypatch.setattr(Client, "_send", intercept)

    def count(self, pattern: str) -> int:
        return sum(bool(re.match(pattern, request)) for request in self.requests)

    def before(self, pattern: str, action: Callable[[], object]) -> None:
        """Do something once, just before the first request that matches."""
        pending = [action]

        def fault(send: Send) -> httpx2.Response:
            if pending:
                pending.pop()()
            return send()

        self.rules[pattern] = fault


def rejection(code: int, **more: Json) -> httpx2.Response:
    return httpx2.Response(code, json={"kind": "Status", "message": f"fault {code}", **more})


@pytest.fixture
def apps(server: Server, tmp_path: Path) -> Iterator[Apps]:
    """Provide a CRD whose storage version is v2, with the object ``a``, which is stored as v1."""
    schema = {"spec": struct(size=INTEGER)}
    with installed_apps(server.url, tmp_path, {"v1": schema, "v2": schema}, lambda obj, _: obj) as apps:
        apps.conversion = {"strategy": "None"}
        apps.apply("user", "v1", spec={"size": 1})
        apps.release("v2", v1=True, v2=True)
        yield apps


@pytest.fixture
def faults(apps: Apps, monkeypatch: pytest.MonkeyPatch) -> Faults:
    monkeypatch.setattr(crds, "_DISCOVERY_SECONDS", 1.0)
    return Faults(apps.client, monkeypatch)


def assert_keeps_old_version(apps: Apps, message: str) -> None:
    result = apps.migrate("--force")
    assert result.exit_code != 0
    assert message in result.stderr
    assert "now stored only" not in result.stdout
    assert apps.stored_versions() == ["v1", "v2"]


def assert_needs_no_old_version(apps: Apps, *names: str) -> None:
    """Migrate, remove v1, and check that the objects can still be read from storage."""
    result = apps.migrate()
    assert (result.exit_code, result.stderr) == (0, "")
    apps.release("v2", v2=True)
    listed = f"/apis/example.com/v2/{apps.singular}s"
    wait_until(lambda: not error_of(lambda: list(apps.client.list(listed))))
    assert [obj["metadata"]["name"] for obj in apps.client.list(listed)] == list(names)


def create_in(apps: Apps, namespace: str) -> str:
    """Create a namespace with the object ``b``, which is stored as v1, and return the namespace's path."""
    apps.release("v1", v1=True, v2=True)
    apps.client.call("POST", NAMESPACES, {"metadata": {"name": namespace}})
    apps.client.call("POST", apps.path("v1", "").replace("default", namespace)[:-1], apps.body("v1", "b"))
    apps.release("v2", v1=True, v2=True)
    return f"{NAMESPACES}/{namespace}"


@pytest.mark.parametrize("request_", [DISCOVERY, LIST, READ, WRITE, READ_CRD, TRIM])
def test_no_error_counts_as_a_write(apps: Apps, faults: Faults, request_: str, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(crds, "_DISCOVERY_SECONDS", 0.0)
    deleted = {"group": "example.com", "kind": f"{apps.singular}s", "name": "a"}
    if request_ == READ:  # An object is read by itself only if no list has provided it.
        faults.rules[r"GET /apis/example.com/v2/app\d+s\?"] = lambda _: rejection(500)
    for code in CODES:
        faults.rules[request_] = lambda _, code=code: rejection(code, details=deleted)
        assert_keeps_old_version(apps, f"fault {code}")
    faults.rules[request_] = lambda _: httpx2.Response(200, text="<html>")
    assert_keeps_old_version(apps, "unexpected response")

    def time_out(_: Send) -> httpx2.Response:
        raise Unreachable("timed out")

    faults.rules[request_] = time_out
    assert_keeps_old_version(apps, "timed out")
    faults.rules.clear()
    assert_needs_no_old_version(apps, "a")


@pytest.mark.parametrize("request_", [LIST, READ_CRD])
def test_error_after_the_writes_prevents_the_trim(apps: Apps, faults: Faults, request_: str) -> None:
    for code in CODES:
        faults.requests.clear()
        faults.rules[request_] = lambda send, code=code: rejection(code) if faults.count(WRITE) else send()
        assert_keeps_old_version(apps, f"fault {code}")


def test_dry_run_that_is_not_found_is_no_proof_that_nothing_is_lost(apps: Apps, faults: Faults) -> None:
    faults.rules[DRY_RUN] = lambda _: rejection(404)
    apps.assert_blocked("default/a: cannot check which values would be lost: fault 404")


def test_throttled_write_is_repeated(apps: Apps, faults: Faults) -> None:
    throttled = httpx2.Response(429, headers={"Retry-After": "0"})
    faults.rules[WRITE] = lambda send: send() if faults.count(WRITE) > 2 else throttled
    assert_needs_no_old_version(apps, "a")


def test_object_in_a_namespace_that_was_finalized_by_force(apps: Apps) -> None:
    name = f"gone-{apps.singular}"
    path = create_in(apps, name)
    namespace = apps.client.call("DELETE", path)
    apps.client.call("PUT", f"{path}/finalize", namespace | {"spec": {"finalizers": []}})
    obj = apps.path("v2", "b").replace("default", name)
    wait_until(lambda: error_of(apps.client.call, "PATCH", f"{obj}?dryRun=All", {}, content_type=MERGE))
    remedy = f'namespaces "{name}" not found; create the namespace again'
    apps.assert_blocked(f"{name}/b: cannot check which values would be lost: {remedy}")
    assert_keeps_old_version(apps, f"{name}/b: it exists, but cannot be written: {remedy}")
    apps.client.call("POST", NAMESPACES, {"metadata": {"name": name}})
    assert_needs_no_old_version(apps, "a", "b")


def test_object_in_a_terminating_namespace_is_written(apps: Apps) -> None:
    apps.client.call("DELETE", create_in(apps, f"ending-{apps.singular}"))
    assert_needs_no_old_version(apps, "a", "b")


@pytest.mark.parametrize("request_", [DRY_RUN, WRITE])
def test_deleted_object_needs_no_write(apps: Apps, faults: Faults, request_: str) -> None:
    faults.before(request_, lambda: apps.client.call("DELETE", apps.path("v2")))
    assert_needs_no_old_version(apps)


def test_object_that_others_keep_changing_is_written(apps: Apps, faults: Faults) -> None:
    apps.apply("user", "v2", spec={"size": 1})

    def change_first(send: Send) -> httpx2.Response:
        apps.apply("user", "v2", spec={"size": len(faults.requests)})
        return send()

    faults.rules[WRITE] = change_first
    assert_needs_no_old_version(apps, "a")
    assert faults.count(WRITE) == 2


def test_object_that_the_first_list_has_missed_is_written(apps: Apps, faults: Faults) -> None:
    create_in(apps, f"late-{apps.singular}")

    def without_b(send: Send) -> httpx2.Response:
        page = send().json()
        return httpx2.Response(200, json=page if faults.count(WRITE) else page | {"items": page["items"][:1]})

    faults.rules[LIST] = without_b
    assert_needs_no_old_version(apps, "a", "b")


@pytest.mark.parametrize("offers_token", [True, False])
def test_expired_continue_token(
    apps: Apps, faults: Faults, monkeypatch: pytest.MonkeyPatch, *, offers_token: bool
) -> None:
    monkeypatch.setattr(client_module, "PAGE_SIZE", 1)
    create_in(apps, f"paged-{apps.singular}")
    next_page = rf"{LIST}.*continue=."

    def expire(send: Send) -> httpx2.Response:
        if not offers_token:
            return rejection(410)
        token = httpx2.URL(faults.requests[-1].split()[1]).params["continue"]
        return rejection(410, metadata={"continue": token}) if faults.count(next_page) % 2 else send()

    faults.rules[next_page] = expire
    if offers_token:
        assert_needs_no_old_version(apps, "a", "b")
    else:
        assert_keeps_old_version(apps, "fault 410")


def test_nothing_is_sent_until_the_server_uses_the_storage_version(apps: Apps, faults: Faults) -> None:
    apps.release("v1", v1=True, v2=True)
    apps.assert_migrates()  # This waits for discovery.
    stale = httpx2.Response(200, json=apps.client.call("GET", "/apis/example.com/v2"))
    apps.release("v2", v1=True, v2=True)
    faults.requests.clear()
    faults.rules[DISCOVERY] = lambda _: stale
    assert_keeps_old_version(apps, "cannot confirm that the server stores objects as v2")
    assert faults.count("PATCH") == 0
    faults.requests.clear()
    faults.rules[DISCOVERY] = lambda send: send() if faults.count(DISCOVERY) > 1 else stale
    assert_needs_no_old_version(apps, "a")


def test_storage_version_that_changes_and_changes_back(apps: Apps, faults: Faults) -> None:
    faults.before(WRITE, lambda: apps.release("v1", v1=True, v2=True))
    faults.rules[READ_CRD] = lambda send: (faults.count(WRITE) and apps.release("v2", v1=True, v2=True), send())[1]
    assert_keeps_old_version(apps, "the CRD was modified during the migration")


def test_crd_that_changes_just_before_the_trim(apps: Apps, faults: Faults) -> None:
    faults.before(TRIM, lambda: apps.release("v2", v1=True, v2=True))
    assert_keeps_old_version(apps, "the object has been modified")


def test_version_that_is_no_longer_served(apps: Apps, faults: Faults) -> None:
    def stop_serving() -> None:
        manifest = apps.manifest("v2", {"v1": True, "v2": False})
        apps.client.call("PATCH", f"{CRDS}/{apps.name}", {"spec": manifest["spec"]}, content_type=MERGE)
        wait_until(lambda: error_of(apps.get))

    faults.before(WRITE, stop_serving)
    assert_keeps_old_version(apps, "default/a: it exists, but cannot be written")


def test_crd_that_is_created_again_with_the_same_generation(apps: Apps, faults: Faults) -> None:
    path = f"{CRDS}/{apps.name}"
    generation = apps.client.call("GET", path)["metadata"]["generation"]

    def recreate_after_the_writes(send: Send) -> httpx2.Response:
        if faults.count(WRITE):
            apps.client.call("DELETE", path)
            wait_until(lambda: error_of(apps.client.call, "GET", path))
            apps.release("v1", v1=True, v2=True)
            apps.apply("user", "v1", spec={"size": 2})
            apps.release("v2", v1=True, v2=True)
            assert apps.client.call("GET", path)["metadata"]["generation"] == generation
        return send()

    faults.rules[READ_CRD] = recreate_after_the_writes
    assert_keeps_old_version(apps, "the CRD was modified during the migration")


def test_write_that_is_only_a_dry_run(apps: Apps, faults: Faults) -> None:
    faults.rules[WRITE] = lambda send: send("?dryRun=All")
    assert_keeps_old_version(apps, "the server has accepted the write, but has not stored it")


def test_write_that_a_webhook_undoes(apps: Apps, faults: Faults) -> None:
    faults.rules[WRITE] = lambda _: httpx2.Response(200, json=apps.get())
    assert_keeps_old_version(apps, "its managedFields still name another version")


def test_trim_that_a_webhook_undoes(apps: Apps, faults: Faults) -> None:
    faults.rules[TRIM] = lambda _: httpx2.Response(200, json=apps.client.call("GET", f"{CRDS}/{apps.name}"))
    assert_keeps_old_version(apps, "the server has kept storedVersions as v1, v2")


def test_write_that_changes_no_field_still_migrates(apps: Apps) -> None:
    apps.release("v1", v1=True, v2=True)
    apps.apply("user", "v2", spec={"size": 2})
    apps.release("v2", v1=True, v2=True)
    assert_needs_no_old_version(apps, "a")


def test_write_that_an_admission_webhook_rejects(apps: Apps) -> None:
    rule = {"apiGroups": ["*"], "apiVersions": ["*"], "operations": ["UPDATE"], "resources": [f"{apps.singular}s"]}
    webhook = {"name": "down.example.com", "rules": [rule], "clientConfig": {"url": "https://127.0.0.1:1"}}
    webhook |= {"sideEffects": "None", "admissionReviewVersions": ["v1"]}
    configuration = {"metadata": {"name": apps.singular}, "webhooks": [webhook]}
    apps.client.call("POST", "/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations", configuration)
    wait_until(lambda: error_of(apps.client.call, "PATCH", f"{apps.path('v2')}?dryRun=All", {}, content_type=MERGE))
    assert_keeps_old_version(apps, 'failed calling webhook "down.example.com"')
