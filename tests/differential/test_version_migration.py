"""Field managers keep their fields through ``crdkit versions migrate-storage``, wherever a webhook moves them."""

import copy
import itertools
import json
from collections import Counter
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import pytest
from click.testing import CliRunner, Result

from crdkit.apiextensions.schema import structural
from crdkit.apiserver.managedfields import type_converter
from crdkit.checkers.remote.client import Client, Unreachable
from crdkit.checkers.versions.migration.managed_fields import read_entries
from crdkit.checkers.versions.migration.object_fields import list_fields
from crdkit.checkers.versions.migration.probes import Effects, Prober
from crdkit.cli.main import main
from scripts.differential.servers import Server
from scripts.support.crds import CRDS, MERGE
from tests.support.checkers.migration import (
    APPLY,
    BOOLEAN,
    INTEGER,
    STRING,
    Apps,
    error_of,
    installed_apps,
    keyed,
    struct,
)

pytestmark = pytest.mark.slow

Json = Any
STRINGS = {"type": "array", "items": STRING}
SET = STRINGS | {"x-kubernetes-list-type": "set"}
IMMUTABLE = STRING | {"x-kubernetes-validations": [{"rule": "self == oldSelf"}]}
V1 = {
    "spec": struct(
        size=INTEGER, image=STRING, hostPort=STRING, user=STRING, domain=STRING, timeout=STRING, left=STRING,
        right=STRING, same=STRING, tags=SET, paused=BOOLEAN, zone=STRING, hosts=STRINGS, legacy=STRING,
        ports=keyed("name", number=INTEGER, note=STRING), env={"type": "object", "additionalProperties": STRING},
        steps={"type": "array", "items": struct(run=STRING)},
    ),
    "status": struct(ready=INTEGER),
}  # fmt: skip
V2 = {
    "spec": struct(
        replicas=INTEGER, template=struct(image=STRING), host=STRING, port=STRING, email=STRING, left=STRING,
        timeoutSeconds=INTEGER, right=STRING, same=STRING, labels=SET, mode=STRING | {"enum": ["Paused", "Active"]},
        region=IMMUTABLE, hostNames=SET | {"minItems": 1}, color=STRING, endpoints=keyed("id", port=INTEGER, note=STRING),
        env=keyed("name", value=STRING),
        steps={"type": "array", "items": struct(run=STRING, shell=STRING | {"default": "sh"})},
    ),
    "status": struct(readyReplicas=INTEGER),
}  # fmt: skip
RENAMED = {"size": "replicas", "tags": "labels", "zone": "region", "hosts": "hostNames"}
RENAMED |= {"left": "right", "right": "left"}


def rename(fields: Json, names: dict[str, str], *, back: bool) -> Json:
    names = {new: old for old, new in names.items()} if back else names
    return {names.get(name, name): value for name, value in fields.items()}


def upgrade(spec: Json, annotations: Json) -> None:
    if "image" in spec:
        spec["template"] = {"image": spec.pop("image")}
    if "hostPort" in spec:
        spec["host"], _, spec["port"] = spec.pop("hostPort").partition(":")
    if "user" in spec or "domain" in spec:
        spec["email"] = f"{spec.pop('user', '')}@{spec.pop('domain', '')}"
    if "timeout" in spec:
        spec["timeoutSeconds"] = int(spec.pop("timeout").removesuffix("s"))
    if "paused" in spec:
        spec["mode"] = "Paused" if spec.pop("paused") else "Active"
    if "ports" in spec:
        spec["endpoints"] = [rename(port, {"name": "id", "number": "port"}, back=False) for port in spec.pop("ports")]
    if "env" in spec:
        spec["env"] = [{"name": name, "value": value} for name, value in sorted(spec["env"].items())]
    if "color" in annotations:
        spec["color"] = annotations.pop("color")
    spec.pop("legacy", None)


def downgrade(spec: Json, annotations: Json) -> None:
    spec |= spec.pop("template", {})
    if "host" in spec or "port" in spec:
        spec["hostPort"] = f"{spec.pop('host', '')}:{spec.pop('port', '')}"
    if "email" in spec:
        spec["user"], _, spec["domain"] = spec.pop("email").partition("@")
    if "timeoutSeconds" in spec:
        spec["timeout"] = f"{spec.pop('timeoutSeconds')}s"
    if "mode" in spec:
        spec["paused"] = {"Paused": True, "Active": False}[spec.pop("mode")]
    if "endpoints" in spec:
        spec["ports"] = [rename(port, {"name": "id", "number": "port"}, back=True) for port in spec.pop("endpoints")]
    if "env" in spec:
        spec["env"] = {variable["name"]: variable.get("value", "") for variable in spec["env"]}
    if "steps" in spec:
        spec["steps"] = [{"run": step["run"]} for step in spec["steps"]]
    if "color" in spec:
        annotations["color"] = spec.pop("color")


def convert(obj: Json, api_version: str) -> Json:
    back = api_version.endswith("v1")
    spec = rename(
        {name: value for name, value in (obj.get("spec") or {}).items() if value is not None}, RENAMED, back=back
    )
    annotations = obj["metadata"].pop("annotations", {})
    (downgrade if back else upgrade)(spec, annotations)
    if annotations:
        obj["metadata"]["annotations"] = annotations
    if obj.get("status"):
        obj["status"] = rename(obj["status"], {"ready": "readyReplicas"}, back=back)
    return obj | {"apiVersion": api_version, "spec": spec}


def spec_fields(*names: str) -> Json:
    return {"f:spec": {f"f:{name}": {} for name in names}}


@pytest.fixture
def apps(server: Server, tmp_path: Path) -> Iterator[Apps]:
    with installed_apps(server.url, tmp_path, {"v1": V1, "v2": V2}, convert) as installed:
        yield installed


def assert_keeps_managers(apps: Apps) -> None:
    """Check that only the values of the unserved v1 are in doubt, and migrate nevertheless."""
    result = apps.migrate("--force")
    (message,) = result.stderr.splitlines()
    assert "cannot check which values the webhook would lose, because v1 is not served" in message
    assert result.exit_code == 0


CONFIGURATIONS = {
    "renamed": {"spec": {"size": 3}},
    "nested": {"spec": {"image": "web"}},
    "split": {"spec": {"hostPort": "example.org:80"}},
    "joined": {"spec": {"user": "ann", "domain": "example.org"}},
    "parsed": {"spec": {"timeout": "60s"}},
    "enum": {"spec": {"paused": False}},
    "swapped": {"spec": {"left": "x"}},
    "swapped-back": {"spec": {"right": "x"}},
    "unmoved": {"spec": {"same": "x"}, "metadata": {"labels": {"a": "b"}, "finalizers": ["example.com/a"]}},
    "immutable": {"spec": {"zone": "north"}},
    "item": {"spec": {"ports": [{"name": "http", "number": 80}]}},
    "same-item": {"spec": {"ports": [{"name": "http", "note": "public"}]}},
    "bare-item": {"spec": {"ports": [{"name": "bare"}]}},
    "set": {"spec": {"tags": ["a"]}},
    "same-set": {"spec": {"tags": ["a", "b"]}},
    "atomic-to-set": {"spec": {"hosts": ["a"]}},
    "map-to-list": {"spec": {"env": {"A": "1"}}},
    "same-map": {"spec": {"env": {"B": "1"}}},
    "annotation": {"metadata": {"annotations": {"color": "red"}}},
    "shared": {"spec": {"size": 3}},
    "defaulted-atomic": {"spec": {"steps": [{"run": "make"}]}},
    "status": {"status": {"ready": 2}},
}


@pytest.mark.parametrize("is_served", [False, True])
def test_each_manager_owns_what_it_would_have_applied_in_the_new_version(apps: Apps, *, is_served: bool) -> None:
    for manager, content in CONFIGURATIONS.items():
        apps.apply(manager, "v1", **content)
    apps.release("v2", v1=is_served, v2=True)
    for manager, content in CONFIGURATIONS.items():
        converted = convert(copy.deepcopy({"metadata": {}} | content), "example.com/v2")
        apps.apply(manager, "v2", "b", **{name: value for name, value in converted.items() if value})
    if is_served:
        apps.assert_migrates()
    else:
        assert_keeps_managers(apps)
    assert apps.owners("a") == apps.owners("b")
    assert apps.get("a")["spec"] == apps.get("b")["spec"]


def test_manager_can_change_and_delete_moved_fields_after_the_old_version_is_removed(apps: Apps) -> None:
    ports = [{"name": "http", "number": 80}, {"name": "dns", "number": 53}]
    apps.apply("deployer", "v1", spec={"size": 3, "hostPort": "a:1", "ports": ports})
    apps.apply("other", "v1", spec={"image": "web"})
    apps.release("v2", v1=False, v2=True)
    assert_keeps_managers(apps)
    apps.release("v2", v2=True)
    changed = {"replicas": 4, "host": "b", "port": "2", "endpoints": [{"id": "http", "port": 81}]}
    assert apps.apply("deployer", "v2", spec=changed)["spec"] == changed | {"template": {"image": "web"}}
    assert 'conflict with "other"' in error_of(apps.apply, "deployer", "v2", spec={"template": {"image": "db"}})
    assert apps.apply("deployer", "v2")["spec"] == {"template": {"image": "web"}}


def test_client_of_a_served_old_version_keeps_its_fields(apps: Apps) -> None:
    apps.apply("deployer", "v1", spec={"size": 3, "image": "web"})
    apps.release("v2", v1=True, v2=True)
    apps.assert_migrates()
    assert apps.apply("deployer", "v1", spec={"size": 4})["spec"] == {"size": 4}


def test_field_without_a_manager_gets_none(apps: Apps) -> None:
    apps.apply("deployer", "v1", spec={"size": 3, "left": "x", "ports": [{"name": "http", "number": 80}]})
    entries = apps.client.call("GET", apps.path("v1"))["metadata"]["managedFields"]
    entries[0]["fieldsV1"] = spec_fields("left")
    apps.update("editor", "v1", metadata={"managedFields": entries})
    apps.release("v2", v1=False, v2=True)
    assert_keeps_managers(apps)
    assert apps.owners() == {"deployer": spec_fields("right")}


def test_manager_of_one_field_does_not_get_the_item_around_it(apps: Apps) -> None:
    apps.apply("deployer", "v2", spec={"endpoints": [{"id": "http"}]})
    apps.update("editor", "v1", spec={"ports": [{"name": "http", "number": 80}]})
    apps.release("v2", v1=False, v2=True)
    assert_keeps_managers(apps)
    assert apps.owners()["editor"] == {"f:spec": {"f:endpoints": {'k:{"id":"http"}': {"f:port": {}}}}}


def test_manager_does_not_get_a_field_that_only_enables_its_own(apps: Apps) -> None:
    def require_mode(obj: Json, api_version: str) -> Json:
        if api_version.endswith("v1") and obj["spec"].get("mode") != "Active":
            obj["spec"].pop("replicas", None)
        return convert(obj, api_version)

    apps.apply("switch", "v2", spec={"mode": "Active"})
    apps.apply("deployer", "v1", spec={"size": 3})
    apps.release("v2", v1=False, v2=True)
    apps.function = require_mode
    assert_keeps_managers(apps)
    assert apps.owners() == {"switch": spec_fields("mode"), "deployer": spec_fields("replicas")}


def test_update_entries_are_converted_and_merged(apps: Apps) -> None:
    apps.apply("deployer", "v1", spec={"ports": [{"name": "http"}]})
    apps.update("editor", "v1", spec={"size": 1, "ports": [{"name": "http", "number": 80}, {"name": "new"}]})
    apps.update("operator", "v1", status={"ready": 1})
    apps.release("v2", v1=False, v2=True)
    apps.update("editor", "v2", spec={"same": "x"})
    assert_keeps_managers(apps)
    endpoints = {'k:{"id":"http"}': {"f:port": {}}, 'k:{"id":"new"}': {".": {}, "f:id": {}}}
    assert apps.owners() == {
        "deployer": {"f:spec": {"f:endpoints": {'k:{"id":"http"}': {".": {}, "f:id": {}}}}},
        "editor": {"f:spec": {"f:endpoints": endpoints, "f:replicas": {}, "f:same": {}}},
        "operator": {"f:status": {".": {}, "f:readyReplicas": {}}},
    }


def test_fields_of_different_managers_are_joined_only_when_forced(apps: Apps) -> None:
    apps.apply("ann", "v1", spec={"user": "ann"})
    apps.apply("bob", "v1", spec={"domain": "example.org"})
    apps.release("v2", v1=False, v2=True)
    apps.assert_blocked('default/a: spec.email combines fields of the field managers "ann" and "bob"')
    assert apps.migrate("--force").exit_code == 0
    assert apps.owners() == {"ann": spec_fields("email"), "bob": spec_fields("email")}


def test_field_that_the_webhook_does_not_convert_back_is_reported(apps: Apps) -> None:
    def forget_size(obj: Json, api_version: str) -> Json:
        obj.get("spec", {}).pop("replicas", None)
        return convert(obj, api_version)

    for name in "ab":
        apps.apply("deployer", "v1", name, spec={"size": 3, "image": "web"})
    apps.release("v2", v1=False, v2=True)
    apps.function = forget_size
    apps.assert_blocked('default/a and 1 other object: cannot find spec.size of field manager "deployer"')
    assert apps.migrate("--force").exit_code == 0
    assert apps.owners() == {"deployer": {"f:spec": {"f:template": {"f:image": {}}}}}


def test_field_that_is_converted_back_to_another_field_is_reported(apps: Apps) -> None:
    def replace_legacy(obj: Json, api_version: str) -> Json:
        if "legacy" in obj.get("spec", {}):
            obj["spec"]["tags"] = obj["spec"].pop("legacy").split()
        return convert(obj, api_version)

    apps.apply("deployer", "v1", spec={"legacy": "a b"})
    apps.function = replace_legacy
    apps.release("v2", v1=False, v2=True)
    apps.assert_blocked('default/a: cannot find spec.legacy of field manager "deployer"')


@pytest.mark.parametrize(("value", "is_served"), [("", False), ("", True), ("default", False)])
def test_one_way_move_between_fields_of_both_versions_is_reported(apps: Apps, value: str, *, is_served: bool) -> None:
    def replace_legacy(obj: Json, api_version: str) -> Json:
        if api_version.endswith("v2") and "legacy" in obj.get("spec", {}):
            obj["spec"]["same"] = obj["spec"].pop("legacy")
        return obj | {"apiVersion": api_version}

    apps.apply("deployer", "v1", spec={"legacy": value})
    apps.function = replace_legacy
    apps.schemas["v2"] = {"spec": struct(same=STRING | {"default": "default"}, legacy=STRING)}
    apps.release("v2", v1=is_served, v2=True)
    lost_manager = 'cannot find spec.legacy of field manager "deployer"'
    apps.assert_blocked(f"default/a: {'spec.legacy would be lost' if is_served else lost_manager}")


def omit_zero_values(obj: Json, api_version: str) -> Json:
    """Convert as a webhook does whose Go types have ``omitempty``."""
    obj["spec"] = {name: value for name, value in obj.get("spec", {}).items() if value}
    return convert(obj, api_version)


def test_webhook_may_omit_zero_values_that_can_still_be_read(apps: Apps) -> None:
    spec = {"size": 0, "image": "", "paused": False, "hosts": [], "env": {}, "left": "x"}
    apps.apply("deployer", "v1", spec=spec)
    apps.function = omit_zero_values
    apps.release("v2", v1=False, v2=True)
    apps.assert_blocked('default/a: cannot find spec.size of field manager "deployer"')
    apps.release("v2", v1=True, v2=True)
    result = apps.migrate()
    assert result.exit_code == 0
    assert "warning: default/a: spec.size may change its meaning: 0 comes back as no value" in result.stderr
    assert apps.owners() == {"deployer": spec_fields("right")}


def test_webhook_may_add_zero_values_of_other_types(apps: Apps) -> None:
    def add_zero_values(obj: Json, api_version: str) -> Json:
        converted = omit_zero_values(obj, api_version)
        converted["spec"].setdefault("same", "0s")
        converted["metadata"]["annotations"] = {"converted": "yes"}
        for item in converted["spec"].get("endpoints", ()):
            item.setdefault("note", "")
        return converted

    spec = {"ports": [{"name": "http"}], "paused": False, "env": {}}
    apps.apply("deployer", "v1", spec=spec, metadata={"labels": {}})
    apps.function = add_zero_values
    apps.release("v2", v1=True, v2=True)
    assert apps.migrate().exit_code == 0
    assert apps.owners() == {"deployer": {"f:spec": {"f:endpoints": {'k:{"id":"http"}': {".": {}, "f:id": {}}}}}}


def test_owned_field_that_the_webhook_drops_is_lost_only_when_forced(apps: Apps) -> None:
    apps.apply("deployer", "v1", spec={"size": 3, "legacy": "x"})
    apps.release("v2", v1=False, v2=True)
    apps.assert_blocked('default/a: cannot find spec.legacy of field manager "deployer"')
    assert apps.migrate("--force").exit_code == 0
    apps.release("v2", v1=True, v2=True)
    assert apps.client.call("GET", apps.path("v1"))["spec"] == {"size": 3}


def test_unchanged_fields_that_are_hard_to_observe_keep_their_managers(apps: Apps) -> None:
    schema = struct(
        free={"x-kubernetes-preserve-unknown-fields": True},
        fixed=keyed("name") | {"maxItems": 5, "x-kubernetes-validations": [{"rule": "self == oldSelf"}]},
        filled=struct(size=INTEGER | {"default": 1}),
    )
    apps.schemas = {"v1": {"spec": schema}, "v2": {"spec": schema}}
    apps.function = lambda obj, api_version: obj | {"apiVersion": api_version}
    apps.release("v1", v1=True, v2=True)
    apps.apply("deployer", "v1", spec={"fixed": [{"name": "a"}], "filled": {}})
    entries = apps.update("editor", "v1", spec={"free": {"a": {"b": 1}}})["metadata"]["managedFields"]
    apps.release("v2", v1=False, v2=True)
    assert_keeps_managers(apps)
    assert apps.owners() == {entry["manager"]: entry["fieldsV1"] for entry in entries}


def test_webhook_that_rejects_every_change_to_a_field_is_reported(apps: Apps) -> None:
    def require_web(obj: Json, api_version: str) -> Json:
        converted = convert(obj, api_version)
        assert converted["spec"] in ({"image": "web"}, {"template": {"image": "web"}})
        return converted

    apps.apply("deployer", "v1", spec={"image": "web"})
    apps.release("v2", v1=False, v2=True)
    apps.function = require_web
    apps.assert_blocked("default/a: cannot determine the field manager of spec.template.image")


def test_webhook_that_is_down_is_reported_although_the_object_is_readable(apps: Apps) -> None:
    apps.apply("deployer", "v1", spec={"size": 3})
    apps.release("v2", v1=False, v2=True)
    apps.update("editor", "v2", spec={"same": "x"})
    apps.function = lambda obj, api_version: obj["down"]
    apps.assert_blocked("default/a: cannot determine the field managers: ")


@pytest.mark.parametrize("keeps_webhook", [True, False])
def test_moved_fields_of_a_removed_version_are_reported_until_it_is_back(apps: Apps, *, keeps_webhook: bool) -> None:
    apps.apply("deployer", "v1", spec={"size": 3})
    apps.release("v2", v1=False, v2=True)
    apps.update("editor", "v2", spec={"same": "x"})
    apps.client.call("PATCH", f"{CRDS}/{apps.name}/status", {"status": {"storedVersions": ["v2"]}}, content_type=MERGE)
    webhook = apps.conversion
    if not keeps_webhook:
        apps.conversion = {"strategy": "None"}
    apps.release("v2", v2=True)
    apps.assert_blocked('default/a: cannot determine where the fields of field manager "deployer" have moved; add v1')
    apps.conversion = webhook
    apps.release("v2", v1=False, v2=True)
    apps.assert_migrates()
    assert apps.owners()["deployer"] == spec_fields("replicas")


PAIRS = keyed("name", value=STRING | {"default": ""})
MAP = {"type": "object", "additionalProperties": STRING}
ATOMIC_PAIRS = {"type": "array", "items": PAIRS["items"]}
ITEMS = [{"name": "a", "value": "1"}, {"name": "b", "value": "2"}]
MERGE_TYPE_CHANGES = {
    "atomic-to-map-list": (ATOMIC_PAIRS, PAIRS, ITEMS),
    "map-list-to-atomic": (PAIRS, ATOMIC_PAIRS, ITEMS),
    "other-keys": (PAIRS, PAIRS | {"x-kubernetes-list-map-keys": ["name", "value"]}, ITEMS),
    "atomic-to-set": (STRINGS, SET, ["a", "b"]),
    "atomic-to-granular-map": (MAP | {"x-kubernetes-map-type": "atomic"}, MAP, {"a": "1", "b": "2"}),
}


def release_without_webhook(apps: Apps, old: Json, new: Json) -> None:
    """Install a CRD in which ``spec.field`` has the schema ``old`` in v1 and ``new`` in v2."""
    apps.conversion = {"strategy": "None"}
    apps.schemas = {"v1": {"spec": struct(field=old)}, "v2": {"spec": struct(field=new)}}
    apps.release("v1", v1=True, v2=True)


@pytest.mark.parametrize("change", MERGE_TYPE_CHANGES)
def test_manager_keeps_a_field_whose_merge_type_changes_without_a_webhook(apps: Apps, change: str) -> None:
    old, new, value = MERGE_TYPE_CHANGES[change]
    release_without_webhook(apps, old, new)
    apps.apply("deployer", "v1", spec={"field": value})
    apps.release("v2", v1=False, v2=True)
    apps.apply("deployer", "v2", "b", spec={"field": value})
    apps.assert_migrates()
    assert apps.owners("a") == apps.owners("b")


@pytest.mark.parametrize("change", MERGE_TYPE_CHANGES)
def test_changed_merge_type_of_a_removed_version_is_reported(apps: Apps, change: str) -> None:
    old, new, value = MERGE_TYPE_CHANGES[change]
    release_without_webhook(apps, old, new)
    apps.apply("deployer", "v1", spec={"field": value})
    apps.release("v2", v1=False, v2=True)
    apps.update("editor", "v2", metadata={"labels": {"a": "b"}})
    apps.client.call("PATCH", f"{CRDS}/{apps.name}/status", {"status": {"storedVersions": ["v2"]}}, content_type=MERGE)
    apps.release("v2", v2=True)
    apps.assert_blocked('default/a: cannot determine where the fields of field manager "deployer" have moved; add v1')


def test_list_of_two_managers_that_becomes_atomic_without_a_webhook_is_reported(apps: Apps) -> None:
    release_without_webhook(apps, PAIRS, ATOMIC_PAIRS)
    apps.apply("ann", "v1", spec={"field": ITEMS[:1]})
    apps.apply("bob", "v1", spec={"field": ITEMS[1:]})
    apps.release("v2", v1=False, v2=True)
    apps.assert_blocked('default/a: spec.field combines fields of the field managers "ann" and "bob"')


def test_diff_reports_managers_that_need_a_removed_webhook(apps: Apps, tmp_path: Path) -> None:
    apps.apply("deployer", "v1", spec={"size": 3})
    apps.release("v2", v1=True, v2=True)
    crd = apps.manifest("v2", {"v1": False, "v2": True})
    crd["spec"]["conversion"] = {"strategy": "None"}
    (tmp_path / "new.json").write_text(json.dumps(crd))
    arguments = ["diff", "cluster:", str(tmp_path / "new.json"), "--objects", "cluster:"]
    runner = CliRunner(env={"KUBECONFIG": str(apps.kubeconfig)})
    assert "1 of 1 objects affected" in runner.invoke(main, arguments).output
    apps.assert_migrates()
    assert "0 of 1 objects affected" in runner.invoke(main, arguments).output


def intercept(monkeypatch: pytest.MonkeyPatch, number: int, action: Callable[[], None]) -> list[str]:
    """Run ``action`` before the command's request with this number, and return the list of requests so far."""
    requests: list[str] = []

    class Intercepted(Client):
        def call(self, method: str, path: str, *arguments: Json, **keywords: Json) -> Json:
            if "example.com" in path:  # The search for dependents also lists all built-in resources.
                requests.append(f"{method} {path}")
                if len(requests) == number:
                    action()
            return super().call(method, path, *arguments, **keywords)

    monkeypatch.setattr("crdkit.cli.commands.versions.migrate_storage.Client", Intercepted)
    return requests


def for_each_request(apps: Apps, monkeypatch: pytest.MonkeyPatch, action: Callable[[], None]) -> Iterator[Result]:
    """Migrate a new object again and again, each time with ``action`` before a later request."""
    for number in itertools.count(1):
        apps.release("v1", v1=True, v2=True)
        apps.apply("deployer", "v1", spec={"size": 3, "steps": [{"run": "make"}]})
        apps.release("v2", v1=True, v2=True)
        with monkeypatch.context() as patch:
            requests = intercept(patch, number, action)
            result = apps.migrate()
        if len(requests) < number:
            assert number > 10
            return
        yield result
        error_of(apps.client.call, "DELETE", apps.path("v2"))


@pytest.mark.timeout(600)
def test_interruption_at_any_request_loses_nothing(apps: Apps, monkeypatch: pytest.MonkeyPatch) -> None:
    errors = itertools.cycle([KeyboardInterrupt(), Unreachable("the connection is lost")])

    def interrupt() -> None:
        raise next(errors)

    for result in for_each_request(apps, monkeypatch, interrupt):
        assert result.exit_code != 0
        assert "v1" in apps.stored_versions()
        apps.assert_migrates()
        assert apps.stored_versions() == ["v2"]
        assert apps.get()["spec"] == {"replicas": 3, "steps": [{"run": "make", "shell": "sh"}]}
        assert apps.owners() == {"deployer": spec_fields("replicas", "steps")}


@pytest.mark.timeout(600)
def test_concurrent_write_at_any_request_is_kept(apps: Apps, monkeypatch: pytest.MonkeyPatch) -> None:
    def scale() -> None:
        path = f"{apps.path('v2')}?fieldManager=scaler&force=true"
        apps.client.call("PATCH", path, apps.body("v2", "a", spec={"replicas": 9}), content_type=APPLY)

    for result in for_each_request(apps, monkeypatch, scale):
        assert (result.exit_code, result.stderr) == (0, "")
        assert apps.get()["spec"]["replicas"] == 9
        assert apps.owners() == {"deployer": spec_fields("steps"), "scaler": spec_fields("replicas")}


@pytest.mark.timeout(600)
def test_object_deleted_at_any_request_stays_deleted(apps: Apps, monkeypatch: pytest.MonkeyPatch) -> None:
    for result in for_each_request(apps, monkeypatch, lambda: apps.client.call("DELETE", apps.path("v2"))):
        assert (result.exit_code, result.stderr) == (0, "")
        assert "not found" in error_of(apps.get)


def test_similar_objects_share_their_dry_runs(apps: Apps, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("crdkit.checkers.versions.migration.objects._THREADS", 1)
    for size, name in enumerate("abc", start=1):
        apps.apply("deployer", "v1", name, spec={"size": size})
    apps.release("v2", v1=False, v2=True)
    requests = intercept(monkeypatch, 0, pytest.fail)
    assert_keeps_managers(apps)
    dry_runs = Counter(request.partition("?")[0] for request in requests if "dryRun" in request)
    assert {dry_runs[f"PATCH {apps.path('v2', name)}"] for name in "bc"} == {1}  # It checks the values.
    assert apps.owners("c") == {"deployer": spec_fields("replicas")}


def test_failed_conversion_of_the_status_differs_from_no_effect(server: Server, tmp_path: Path) -> None:
    def convert_status(obj: Json, version: str) -> Json:
        obj["apiVersion"] = version
        if "status" not in obj:
            return obj
        if obj["status"].get("ready") != 1:
            raise ValueError("unsupported status")
        return obj | {"status": {"ready": 1, "derived": 1} if version.endswith("v2") else {"ready": 1}}

    schemas = {"v1": {"status": struct(ready=INTEGER)}, "v2": {"status": struct(ready=INTEGER, derived=INTEGER)}}
    schema = structural.build(struct(**schemas["v2"]))
    with installed_apps(server.url, tmp_path, schemas, convert_status) as apps:
        apps.apply("user", "v1", metadata={"labels": {"app": "a"}})
        apps.apply("operator", "v1", status={"ready": 1})
        apps.release("v2", v1=True, v2=True)
        obj = apps.get()
        prober = Prober(apps.client, apps.path("v2"), "status", obj, read_entries(obj))
        fields = list_fields(obj, type_converter.from_structural(schema, server.kube), schema)
        by_name = {field.path[-1]: field for field in fields}
        assert prober.effects(by_name["f:ready"]) is None
        assert prober.effects(by_name["f:derived"]) == Effects()
