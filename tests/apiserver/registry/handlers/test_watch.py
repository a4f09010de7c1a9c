"""Watches: ordering, selectors, bookmarks and CRD changes."""

import asyncio

import pytest

from crdkit.apiserver.registry.handlers import watch as watching
from crdkit.apiserver.resources.registry import Registry
from scripts.support.waiting import eventually
from tests.support.apiserver.registry import CRDS, GROUP, MERGE, Api, Json, kiln


def summarize(events: list[dict[str, object]]) -> list[tuple[object, object]]:
    return [(event["type"], event["object"]["metadata"].get("name")) for event in events]  # type: ignore[index, attr-defined]


async def test_watch_resumes_from_a_resource_version(api: Api) -> None:
    await api.create_crd()
    version = (await api.request("create", body=kiln())).body["metadata"]["resourceVersion"]
    await api.request("patch", "a", {"spec": {"heat": 1}}, type=MERGE)
    await api.request("delete", "a")
    events = await api.watch(f"resourceVersion={version}", count=2)
    assert summarize(events) == [("MODIFIED", "a"), ("DELETED", "a")]
    assert events[1]["object"]["spec"] == {"heat": 1}
    assert int(events[1]["object"]["metadata"]["resourceVersion"]) > int(
        events[0]["object"]["metadata"]["resourceVersion"]
    )


async def test_initial_events_end_with_a_bookmark(api: Api) -> None:
    await api.create_crd()
    for name in ("b", "a"):
        await api.request("create", body=kiln(name))
    events = await api.watch("allowWatchBookmarks=true", count=3)
    assert summarize(events) == [("ADDED", "a"), ("ADDED", "b"), ("BOOKMARK", None)]
    assert events[2]["object"]["metadata"]["annotations"] == {"k8s.io/initial-events-end": "true"}


async def test_bookmark_is_sent_before_the_timeout(api: Api, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(watching, "LAST_BOOKMARK", 599.9)
    await api.create_crd()
    version = (await api.request("create", body=kiln())).body["metadata"]["resourceVersion"]
    (event,) = await api.watch(f"allowWatchBookmarks=true&timeoutSeconds=600&resourceVersion={version}", count=1)
    assert (event["type"], event["object"]["metadata"]) == ("BOOKMARK", {"resourceVersion": version})


async def test_objects_move_in_and_out_of_a_selector(api: Api) -> None:
    await api.create_crd()
    version = (await api.request("create", body=kiln())).body["metadata"]["resourceVersion"]
    await api.request("patch", "a", {"metadata": {"labels": {"tier": "hot"}}}, type=MERGE)
    await api.request("patch", "a", {"spec": {"heat": 1}}, type=MERGE)
    await api.request("patch", "a", {"metadata": {"labels": None}}, type=MERGE)
    events = await api.watch(f"resourceVersion={version}&labelSelector=tier%3Dhot", count=3)
    assert summarize(events) == [("ADDED", "a"), ("MODIFIED", "a"), ("DELETED", "a")]
    assert events[2]["object"]["metadata"]["labels"] == {"tier": "hot"}


async def test_a_version_that_is_too_old_ends_the_watch_with_an_error(api: Api) -> None:
    await api.create_crd()
    [event] = await api.watch("resourceVersion=1", count=2)
    assert (event["type"], event["object"]["code"], event["object"]["reason"]) == ("ERROR", 410, "Expired")
    assert event["object"]["message"].startswith("too old resource version: 1 (")


async def test_initial_events_at_a_future_version_time_out(api: Api, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("crdkit.apiserver.registry.handlers.resource_version.FUTURE_WAIT", 0.01)
    await api.create_crd()
    [event] = await api.watch("sendInitialEvents=true&resourceVersionMatch=NotOlderThan&resourceVersion=99999", count=2)
    assert (event["type"], event["object"]["code"], event["object"]["reason"]) == ("ERROR", 504, "Timeout")
    assert event["object"]["message"].startswith("Timeout: Too large resource version: 99999, current: ")


async def test_only_the_first_table_event_has_column_definitions(api: Api) -> None:
    await api.create_crd()
    for name in ("a", "b"):
        await api.request("create", body=kiln(name))
    events = await api.watch(count=2, form=("Table", "v1"))
    assert [event["object"]["columnDefinitions"] is None for event in events] == [False, True]


async def test_watch_ends_shortly_after_its_crd_spec_changes(
    api: Api, registry: Registry, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("crdkit.apiserver.resources.apiextensions.crd_index.WATCH_GRACE_SECONDS", 600)
    await api.create_crd()
    watching = await start_watch(api, registry)
    await api.request("create", body=kiln())
    resource = registry.find(GROUP, "v1", "kilns")
    await api.request("patch", f"kilns.{GROUP}", {"metadata": {"labels": {"x": "y"}}}, type=MERGE, of=CRDS)
    assert not resource.retired  # so no grace period has begun
    assert not watching.done()
    await api.request("patch", f"kilns.{GROUP}", {"spec": {"names": {"shortNames": ["kn"]}}}, type=MERGE, of=CRDS)
    await api.request("create", body=kiln("b"))
    asyncio.get_running_loop().call_later(0.01, registry.crds._closing[resource]._run)  # ends the grace period
    assert summarize(await watching) == [("ADDED", "a"), ("ADDED", "b")]


async def test_watch_ends_when_the_server_stops(api: Api, registry: Registry, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("crdkit.apiserver.resources.apiextensions.crd_index.WATCH_GRACE_SECONDS", 600)
    await api.create_crd()
    watching = await start_watch(api, registry)
    await api.request("patch", f"kilns.{GROUP}", {"spec": {"names": {"shortNames": ["kn"]}}}, type=MERGE, of=CRDS)
    registry.crds.stop()
    assert await watching == []


async def test_watch_ends_before_an_object_in_an_unknown_version(api: Api, registry: Registry) -> None:
    await api.create_crd()
    watching = await start_watch(api, registry)
    versions = (await api.request("get", f"kilns.{GROUP}", of=CRDS)).body["spec"]["versions"]
    newer = [{**versions[0], "storage": False}, {**versions[0], "name": "v2"}]
    await api.request("patch", f"kilns.{GROUP}", {"spec": {"versions": newer}}, type=MERGE, of=CRDS)
    await api.request("create", body=kiln("b", version="v2"), version="v2")
    await api.request("create", body=kiln("c", version="v1"))
    assert summarize(await watching) == []
    assert summarize(await api.watch(count=2)) == [("ADDED", "b"), ("ADDED", "c")]


async def start_watch(api: Api, registry: Registry) -> asyncio.Task[list[Json]]:
    """Start a watch and wait until it is subscribed."""
    watching = asyncio.create_task(api.watch(count=10))
    resource = registry.crds.resource(GROUP, "v1", "kilns")
    assert resource is not None
    await eventually(lambda: resource.watches)
    return watching


async def test_event_is_encoded_once_for_all_watchers(api: Api, registry: Registry) -> None:
    await api.create_crd()
    resource = registry.crds.resource(GROUP, "v1", "kilns")
    assert resource is not None
    encoded = []
    original = resource.render_at

    async def counted(*of: object) -> bytes:
        encoded.append(of)
        return await original(*of)  # type: ignore[arg-type]

    resource.render_at = counted  # type: ignore[method-assign, assignment]
    stays_open = asyncio.create_task(api.watch(count=2))  # A lone watcher does not use the cache.
    watches = [asyncio.create_task(api.watch(count=1)) for _ in range(10)]
    await eventually(lambda: len(resource.watches) == 11)
    await api.request("create", body=kiln())
    assert [summarize(events) for events in await asyncio.gather(*watches)] == [[("ADDED", "a")]] * 10
    assert len(encoded) == 2  # The create's response and the event.
    stays_open.cancel()
