"""A migration after a faulty release of the webhook has filled the watch cache, on a server that reads from that."""

from collections.abc import Iterator
from contextlib import closing
from pathlib import Path

import pytest

from crdkit.checkers.remote.client import Client
from crdkit.checkers.remote.kubeconfig import load_context
from crdkit.testing.server import Server
from tests.support.checkers.migration import BOOLEAN, STRING, Apps, Function, Json, struct
from tests.support.conversion_webhook import conversion_webhook

pytestmark = pytest.mark.slow

SPEC = {"captain": "Ann", "heated": False}


def keep_all(obj: Json, api_version: str) -> Json:
    return obj | {"apiVersion": api_version}


@pytest.fixture
def server() -> Iterator[Server]:
    with Server(controllers=False) as server:
        yield server


@pytest.fixture
def apps(server: Server) -> Iterator[Apps]:
    """Provide the objects ``a`` and ``b``, which are stored in v1."""
    schema = {"spec": struct(captain=STRING, heated=BOOLEAN | {"default": True})}
    with closing(Client(load_context([Path(server.kubeconfig)]))) as client:
        apps = Apps(client, Path(server.kubeconfig), {"v1": schema, "v2": schema}, keep_all)
        with conversion_webhook(lambda obj, version: apps.function(obj, version)) as apps.conversion:  # noqa: PLW0108
            apps.release("v1", v1=True, v2=True)
            for name in "ab":
                apps.apply("deployer", "v1", name, spec=SPEC)
            yield apps


def cache_without(apps: Apps, field: str) -> None:
    """Switch to v2 with a webhook that drops a field, and then correct the webhook."""

    def drop(obj: Json, api_version: str) -> Json:
        obj.get("spec", {}).pop(field, None)
        return keep_all(obj, api_version)

    apps.function = drop
    apps.release("v2", v1=True, v2=True)
    assert [apps.get(name)["spec"].get(field) for name in "ab"] == [None] * 2
    apps.function = keep_all


def test_corrected_webhook_is_not_blamed_for_a_zero_that_the_cache_lacks(apps: Apps) -> None:
    cache_without(apps, "heated")
    apps.assert_migrates()
    assert apps.get()["spec"] == SPEC


def test_one_forbidden_object_does_not_make_the_others_lose_values(server: Server, apps: Apps) -> None:
    cache_without(apps, "captain")
    server.faults.fail(403, verb="patch", kind=apps.singular.title(), name="b", times=None)
    assert apps.migrate("--force").exit_code == 1
    apps.release("v2", v1=True, v2=True)  # This empties the cache.
    assert apps.get()["spec"] == SPEC


def test_force_writes_nothing_from_the_cache_while_the_webhook_is_down(apps: Apps) -> None:
    def fail(obj: Json, api_version: str) -> Json:
        raise ConnectionError

    cache_without(apps, "captain")
    apps.function = fail
    result = apps.migrate("--force")
    assert (result.exit_code, result.stderr.splitlines()[-1]) == (1, "crdkit: nothing was written")
    apps.function = keep_all
    apps.assert_migrates()
    assert apps.get()["spec"] == SPEC


def test_force_migrates_an_object_that_cannot_be_converted_to_the_old_version(apps: Apps) -> None:
    def only_up(obj: Json, api_version: str) -> Json:
        if obj.get("spec", {}).get("captain") == "Bob" and api_version.endswith("/v1"):
            raise ConnectionError
        return keep_all(obj, api_version)

    apps.release("v2", v1=True, v2=True)
    apps.function = only_up
    apps.apply("deployer", "v2", "0", spec={"captain": "Bob"})
    assert (apps.migrate().exit_code, apps.migrate("--force").exit_code) == (1, 0)
    assert apps.stored_versions() == ["v2"]


def test_force_writes_nothing_from_the_cache_after_a_failed_list(server: Server, apps: Apps) -> None:
    cache_without(apps, "captain")
    server.faults.fail(500, verb="list", kind=apps.singular.title(), times=2)  # One list in each version.
    apps.migrate("--force")
    apps.release("v2", v1=True, v2=True)  # This empties the cache.
    assert apps.get()["spec"] == SPEC


def test_cache_is_kept_if_the_webhook_forgets_a_zero_that_it_always_returns(apps: Apps) -> None:
    def forget(obj: Json, api_version: str) -> Json:
        """Convert as Go does if v1 has a plain bool, v2 has a pointer, and nothing copies the field."""
        obj.get("spec", {}).pop("heated", None)
        if "spec" in obj and api_version.endswith("/v1"):
            obj["spec"]["heated"] = False
        return keep_all(obj, api_version)

    apps.release("v2", v1=True, v2=True)
    assert [apps.get(name)["spec"] for name in "ab"] == [SPEC] * 2
    apps.function = forget
    assert apps.migrate().exit_code == 1
    assert apps.get()["spec"] == SPEC


IMMUTABLE = {"x-kubernetes-validations": [{"rule": "self == oldSelf"}]}


def moving(old: str, new: str, *, forgets: bool = False) -> Function:
    """Return a conversion between two names of a field. If it ``forgets``, v1 always gets false, as a plain bool does."""

    def convert(obj: Json, api_version: str) -> Json:
        source, target = (old, new) if api_version.endswith("/v2") else (new, old)
        spec = obj.get("spec", {})
        value = spec.pop(source, None)
        if forgets:
            value = False if "spec" in obj and api_version.endswith("/v1") else None
        if value is not None:
            spec[target] = value
        return keep_all(obj, api_version)

    return convert


@pytest.mark.parametrize("name", ["heated", "warm"])
@pytest.mark.parametrize("rules", [{}, IMMUTABLE], ids=["mutable", "immutable"])
@pytest.mark.parametrize("is_cache_faulty", [False, True])
def test_zero_survives_a_faulty_webhook_until_it_is_corrected(
    apps: Apps, name: str, rules: Json, is_cache_faulty: bool
) -> None:
    apps.schemas = {
        "v1": {"spec": struct(captain=STRING, heated=BOOLEAN | rules)},
        "v2": {"spec": struct(captain=STRING, **{name: BOOLEAN | {"default": True}})},
    }
    expected = {"captain": "Ann", name: False}
    apps.function = moving("heated", name, forgets=is_cache_faulty)
    apps.release("v2", v1=True, v2=True)
    cached = [apps.get(each)["spec"] for each in "ab"]
    assert (cached[0] == expected) is not is_cache_faulty
    apps.function = moving("heated", name, forgets=True)
    assert apps.migrate().exit_code == 1
    assert [apps.get(each)["spec"] for each in "ab"] == cached
    apps.function = moving("heated", name)
    assert apps.migrate().exit_code == 0
    assert apps.get()["spec"] == expected


def test_correct_webhook_passes_although_a_rule_allows_no_other_value(apps: Apps) -> None:
    rule = {"x-kubernetes-validations": [{"rule": "!self.heated || has(self.boiler)"}]}
    schema = {"spec": struct(captain=STRING, boiler=STRING, heated=BOOLEAN | {"default": True}) | rule}
    apps.schemas = {"v1": schema, "v2": schema}
    apps.release("v2", v1=True, v2=True)
    apps.assert_migrates()
    assert apps.get()["spec"] == SPEC


def test_forgotten_zero_is_found_if_its_new_parent_is_absent(apps: Apps) -> None:
    """The default applies as soon as a client writes ``cabin: {}``, as one in Go does for a plain struct."""
    apps.schemas = {
        "v1": {"spec": struct(captain=STRING, heated=BOOLEAN)},
        "v2": {"spec": struct(captain=STRING, cabin=struct(heated=BOOLEAN | {"default": True}))},
    }
    apps.function = moving("heated", "cabin", forgets=True)
    apps.release("v2", v1=True, v2=True)
    assert apps.migrate().exit_code == 1


def test_forgotten_zero_is_found_if_its_field_has_become_an_object(apps: Apps) -> None:
    apps.schemas = {
        "v1": {"spec": struct(captain=STRING, heated=BOOLEAN)},
        "v2": {"spec": struct(captain=STRING, heated=struct(enabled=BOOLEAN | {"default": True}))},
    }
    apps.function = moving("heated", "heated", forgets=True)
    apps.release("v2", v1=True, v2=True)
    assert "spec.heated would be lost: it is false" in apps.migrate().stderr
    assert apps.stored_versions() == ["v1", "v2"]


def test_moved_zero_that_cannot_be_checked_stops_the_migration(server: Server, apps: Apps) -> None:
    apps.schemas = {
        "v1": {"spec": struct(captain=STRING, heated=BOOLEAN | IMMUTABLE)},
        "v2": {"spec": struct(captain=STRING, warm=BOOLEAN | {"default": True})},
    }
    apps.function = moving("heated", "warm")
    apps.release("v2", v1=True, v2=True)
    server.faults.fail(403, verb="create", kind=apps.singular.title(), times=None)
    assert "no dry run shows that the webhook converts the field" in apps.migrate().stderr
    assert apps.stored_versions() == ["v1", "v2"]
