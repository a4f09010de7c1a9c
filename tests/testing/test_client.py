"""Reading, changing and waiting for objects."""

import asyncio

import pytest

from crdkit.testing import Rejected, Server, WaitTimeout
from tests.support.testing.kites import CRD, KITE, KITES, kite

pytestmark = pytest.mark.slow


@pytest.mark.parametrize(
    ("name", "api_version"),
    [
        ("Kite", "example.com/v1"),
        ("kites.example.com", "example.com/v1"),
        ("kite.v1beta1.example.com", "example.com/v1beta1"),
        ("deploy", "apps/v1"),
        ("Event", "v1"),
    ],
)
def test_resolves_names_like_kubectl(server: Server, name: str, api_version: str) -> None:
    assert server._resolve(name).api_version == api_version


def test_unknown_and_ambiguous_kinds_are_named(server: Server) -> None:
    with pytest.raises(Rejected, match='resource type "Kit"'):
        server.list("Kit")
    with pytest.raises(WaitTimeout, match=r'resource type "Kit"\. It is misspelled'):
        server.wait_for_deletion("Kit", "a", timeout=0)
    server.apply(CRD.replace("example.com", "example.org"))
    with pytest.raises(Rejected, match=r"use one of kites.example.com, kites.example.org"):
        server.list("Kite")


def test_list_filters(server: Server) -> None:
    server.apply([kite("a"), {**kite(), "metadata": {"name": "b", "namespace": "kube-public", "labels": {"x": "y"}}}])

    def names(**options) -> list[str]:
        return [obj["metadata"]["name"] for obj in server.list("Kite", **options)]

    assert (names(), names(namespace=None)) == (["a"], ["a", "b"])
    assert names(namespace=None, labels={"x": "y"}) == names(namespace=None, fields="metadata.name=b") == ["b"]
    assert server.list("ns")[0]["kind"] == "Namespace"


def test_patch_type_follows_the_body(server: Server) -> None:
    server.apply(kite(lines=1))
    assert server.request("PATCH", f"{KITES}/a", {"spec": {"color": "red"}}).code == 200
    assert server.patch("Kite", "a", [{"op": "remove", "path": "/spec/lines"}])["spec"] == {"color": "red"}
    assert server.patch("Kite", "a", kite(lines=2), patch_type="apply")["spec"] == {"color": "red", "lines": 2}


def test_delete_and_wait_for_finalizers(server: Server) -> None:
    server.apply({**kite(), "metadata": {"name": "a", "finalizers": ["example.com/x"]}})
    with pytest.raises(ValueError, match="name must not be empty"):
        server.delete("Kite", "")
    server.delete("Kite", "a")
    with pytest.raises(WaitTimeout, match=r"- example.com/x"):
        server.wait_for_deletion("Kite", "a", timeout=0)
    server.patch("Kite", "a", {"metadata": {"finalizers": None}})
    server.wait_for_deletion("Kite", "a")
    with pytest.raises(Rejected, match="not found"):
        server.get("Kite", "a")


async def test_waits_for_a_condition_of_the_current_generation(server: Server) -> None:
    waiting = asyncio.create_task(server.aio.wait_for("Kite", "a", "Ready"))
    await server.aio.apply(kite())
    status = {"conditions": [{"type": "Ready", "status": "True", "observedGeneration": 1}]}
    await server.aio.patch("Kite", "a", {"status": status}, subresource="status")
    assert (await waiting)["status"] == status
    await server.aio.apply(kite(lines=2))
    with pytest.raises(WaitTimeout, match="the condition Ready is not met"):
        await server.aio.wait_for("Kite", "a", "Ready", timeout=0)


def test_timeout_shows_the_last_state_and_related_events(server: Server) -> None:
    server.apply(kite(lines=2))
    for name in ("a", "another"):
        event = {"involvedObject": {"name": name, "namespace": "default"}, "type": "Warning", "reason": "NoWind"}
        server.apply({"apiVersion": "v1", "kind": "Event", "metadata": {"name": name}, "message": name, **event})
    with pytest.raises(WaitTimeout, match=r"the predicate raised KeyError\('status'\)") as raised:
        server.wait_for("Kite", "a", lambda obj: obj["status"]["flying"], timeout=0)
    assert str(raised.value).endswith("    lines: 2\nEvents:\n  Warning NoWind: a")
    assert "managedFields" not in str(raised.value)


def test_wait_for_deletion_fails_for_an_object_that_never_existed(server: Server) -> None:
    server.apply(KITE)
    server.delete("Kite", "a")
    server.wait_for_deletion("Kite", "a")
    for name, namespace in (("typo", "default"), ("a", "kube-public")):
        with pytest.raises(AssertionError, match=f"deletion of Kite {name}: it has never existed"):
            server.wait_for_deletion("Kite", name, namespace=namespace)
        assert f"Kite {namespace}/{name}: the last read" in server.summary()
