"""The names, order, number and timestamps of managedFields entries."""

from typing import Any

import pytest

from crdkit.apiserver.managedfields.manager import ignore_timestamp_changes
from crdkit.apiserver.managedfields.manager_names import manager_name
from tests.support.apiserver.field_managers import BAG, Scenario, entry, managers_of

SIZE: Any = {"f:spec": {"f:size": {}}}


@pytest.mark.parametrize(
    ("field_manager", "user_agent", "name"),
    [
        ("ann", "kubectl/v1", "ann"),
        ("", "kubectl/v1.36 (linux/amd64)", "kubectl"),
        ("", "my tool", "my tool"),
        ("", "a\x07b\u00a0c", "abc"),
        ("", "", "unknown"),
        ("", "/x", "unknown"),
        ("", "é" * 70, "é" * 64),
        ("", "a" * 127 + "é", "a" * 127),
        ("", "a\udc80", "a\ufffd"),
    ],
)
def test_manager_name_falls_back_to_the_user_agent(field_manager: str, user_agent: str, name: str) -> None:
    assert manager_name(field_manager, user_agent) == name


def test_entries_are_sorted_by_operation_and_time() -> None:
    listed = managers_of(
        entry("c", SIZE, operation="Update", time="2026-01-01T00:00:02Z"),
        entry("b", SIZE, operation="Update", time="2026-01-01T00:00:02Z"),
        entry("a", SIZE, operation="Update", time="2026-01-01T00:00:03Z"),
        entry("z", SIZE, operation="Update"),
        entry("b", SIZE, time="2026-01-01T00:00:09Z"),
        entry("b", SIZE, operation="Update", time="2026-01-01T00:00:02Z", subresource="status"),
        entry("b", SIZE, operation="Update", time="2026-01-01T00:00:02Z", version="v0"),
    )
    formatted = [(each["operation"], each["manager"], each["apiVersion"], each.get("subresource")) for each in listed]
    assert formatted == [
        ("Apply", "b", "g/v1", None),
        ("Update", "z", "g/v1", None),
        ("Update", "b", "g/v0", None),
        ("Update", "b", "g/v1", None),
        ("Update", "b", "g/v1", "status"),
        ("Update", "c", "g/v1", None),
        ("Update", "a", "g/v1", None),
    ]


def test_oldest_updaters_are_merged_beyond_ten() -> None:
    scenario = Scenario(BAG)
    scenario.apply("applier", {"size": 1})
    bag: dict[str, str] = {}
    for number in range(12):
        bag[f"k{number}"] = "v"
        scenario.update(f"m{number:02}", {"bag": dict(bag), "size": 1})
    names = [each["manager"] for each in scenario.entries]
    assert names == ["applier", "ancient-changes", *(f"m{number:02}" for number in range(3, 12))]
    assert scenario.ownership["ancient-changes"] == {".bag", ".bag.k0", ".bag.k1", ".bag.k2"}
    assert scenario.times["ancient-changes"] == "04"


def test_timestamp_only_change_is_ignored() -> None:
    live = {"metadata": {"managedFields": [entry("a", SIZE, time="t1")]}, "spec": {"size": 1}}
    new = {"metadata": {"managedFields": [entry("a", SIZE, time="t2")]}, "spec": {"size": 1}}
    changed = {"metadata": {"managedFields": [entry("a", SIZE, time="t2")]}, "spec": {"size": 2}}
    ignore_timestamp_changes(new, live)
    ignore_timestamp_changes(changed, live)
    assert new == live
    assert changed["metadata"]["managedFields"][0]["time"] == "t2"
