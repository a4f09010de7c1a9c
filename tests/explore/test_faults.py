"""The choice of faults, and single runs with one."""

from __future__ import annotations

import sys
from collections import Counter
from collections.abc import Iterator
from contextlib import closing
from typing import Any

import pytest

from crdkit.apimachinery.meta.types import JsonObject
from crdkit.checkers.manifests.options import ReadOptions
from crdkit.checkers.report.progress import NO_PROGRESS
from crdkit.explore import faults, reference, run, scenario
from crdkit.explore.cluster import Settings
from crdkit.explore.comparison import Difference
from crdkit.explore.explorer import Explorer
from crdkit.explore.journal import Request, Target
from crdkit.explore.run import Context, Result
from crdkit.explore.state import Masks, Snapshot, State, label
from tests.explore.test_explorer import OPERATOR, SCENARIO, WAIT

SETUP = "setup: [{apiVersion: v1, kind: Secret, metadata: {name: old}}]\n"


def request(step: int, verb: str, resource: str, name: str = "a", **details: Any) -> Request:
    return Request(step, 0, Target(verb, "", resource, "", "", name), **{"changed": True, "object": resource} | details)


def planned(*runs: list[Request], changes: int = 1) -> list[str]:
    steps = [scenario.Step("")] * 3
    context = Context(scenario.Scenario("", [], steps), scenario.Release([]), Settings(), 1, Masks())
    history = reference.Reference(0, changes=Counter({(1, "secrets"): changes}))
    context.references = [Result(history, requests=each) for each in runs]
    return [each.id.removeprefix("faults:") for each in faults.plan(context)]


def test_creates_come_first_and_only_informers_get_stale_lists() -> None:
    requests = [
        request(0, "list", "pods", changed=False, allows_stale=True),
        request(0, "watch", "pods", changed=False),
        request(1, "patch", "secrets", changed=False),
        request(1, "patch", "secrets"),
        request(2, "create", "pods"),
    ]
    assert planned(requests) == [
        *(f"{fault}:2:create:pods:a:1" for fault in ("kill", "error", "lost")),
        *("lag:2:watch:pods:1", "stale:2:create:pods:a:1"),
        *(f"{fault}:1:patch:secrets:a:1" for fault in ("kill", "error", "lost", "down")),
    ]


def test_periodic_and_rare_updates_get_no_fault() -> None:
    patches = [request(1, "patch", "secrets")] * 3
    assert {each[-1] for each in planned(patches, changes=2)} == {"1", "2"}
    assert {each[-1] for each in planned(patches, patches[:1], changes=3)} == {"1"}


def test_only_the_discovery_of_groups_in_use_fails() -> None:
    paths = "/api", "/apis", "/apis", "/apis/apps/v1", "/apis/batch/v1"
    requests = [request(0, "get", "", path, changed=False) for path in paths]
    requests.append(Request(0, 0, Target("list", "apps", "deployments", "", "", "")))
    assert planned(requests) == [
        f"discovery:0:get:{each}" for each in ("/api:1", "/apis:1", "/apis/apps/v1:1", "/apis:2")
    ]


@pytest.mark.parametrize(
    ("kind", "metadata", "is_excused"),
    [("PersistentVolumeClaim", {}, True), ("Secret", {}, True), ("Secret", {"ownerReferences": [{}]}, False)],
)
def test_only_a_leftover_of_skipped_work_may_be_missing(kind: str, metadata: JsonObject, *, is_excused: bool) -> None:
    def state(*objects: JsonObject) -> State:
        return State(Snapshot(objects, list(map(label, objects))), Masks())

    leftover = {"apiVersion": "v1", "kind": kind, "metadata": {"name": "a"} | metadata}
    deleted = {"apiVersion": "v1", "kind": "Service", "metadata": {"name": "a"}}
    expected = [state(), state(leftover, deleted), state(leftover)]
    assert faults.is_skipped_leftover(expected, 1, Difference("missing", f"{kind} a")) is is_excused
    child = deleted | {"metadata": {"name": "a", "ownerReferences": [{}]}}
    without_deletion = [state(), state(leftover, child), state(leftover)]
    assert faults.is_skipped_leftover(without_deletion, 1, Difference("missing", f"{kind} a")) is (kind != "Secret")
    assert not faults.is_skipped_leftover(expected, 1, Difference("different", f"{kind} a"))
    assert not faults.is_skipped_leftover([state(leftover), *expected[1:]], 1, Difference("missing", f"{kind} a"))


@pytest.fixture(scope="module")
def learned(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Context]:
    """Provide a context with the states of an undisturbed run."""
    path = tmp_path_factory.mktemp("explore") / "scenario.yaml"
    path.write_text(SETUP + SCENARIO + WAIT)
    loaded = scenario.load([str(path)], ReadOptions())
    release = scenario.Release(loaded.setup, [*OPERATOR, "replace"])
    context = Context(loaded, release, Settings(), 2, Masks(["Secret: data"]))
    with closing(Explorer(context, NO_PROGRESS)) as explorer, pytest.MonkeyPatch.context() as patch:
        patch.setattr(reference, "QUIET_SECONDS", run.QUIET_SECONDS)
        patch.setattr(reference, "RUNS", 1)
        explorer.learn()
        yield context


@pytest.mark.skipif(sys.platform != "linux", reason="needs adoption of orphans")
@pytest.mark.parametrize(("verb", "name"), [pytest.param("create", "a", marks=pytest.mark.slow), ("delete", "old")])
def test_harm_long_after_a_lost_response_is_found(
    learned: Context, monkeypatch: pytest.MonkeyPatch, verb: str, name: str
) -> None:
    def retry_after_back_off() -> None:
        learned.clusters[0].server.apply({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "duplicate"}})

    monkeypatch.setattr(learned.slots, "release", retry_after_back_off)
    monkeypatch.setattr(learned.slots, "acquire", lambda: True)
    experiment = faults.Experiment("lost", 1, Target(verb, "", "secrets", "", "default", name), 1, "operator")
    (result,) = faults.perform(learned, [experiment])
    assert list(map(str, result.differences)) == ["Secret default/duplicate: should not exist"]
