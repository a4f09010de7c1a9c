"""Ownership after creates, updates and patches."""

from typing import Any

import pytest

from tests.support.apiserver.field_managers import BAG, PORTS, PRESERVE_UNKNOWN, SIZES, TAGS, Scenario, entry, obj


def test_creator_owns_every_field() -> None:
    scenario = Scenario(SIZES)
    scenario.update("upd", {"size": 1, "nested": {"a": "x"}})
    fields = {"f:spec": {".": {}, "f:nested": {".": {}, "f:a": {}}, "f:size": {}}}
    assert scenario.entries == [entry("upd", fields, operation="Update", time="2026-01-01T00:00:01Z")]


def test_system_metadata_is_not_owned() -> None:
    scenario = Scenario(SIZES)
    metadata = {"name": "a", "namespace": "n", "labels": {"a": "b"}, "finalizers": ["g/f"], "generateName": "a-"}
    scenario.update("upd", more={"metadata": metadata})
    owned = {
        "f:metadata": {"f:finalizers": {".": {}, 'v:"g/f"': {}}, "f:generateName": {}, "f:labels": {".": {}, "f:a": {}}}
    }
    assert scenario.entries[0]["fieldsV1"] == owned


def test_object_created_empty_is_not_tracked() -> None:
    scenario = Scenario(SIZES)
    scenario.update("upd")
    scenario.update("upd", {"size": 1})
    assert scenario.entries == []


def test_changed_field_moves_to_the_updater() -> None:
    scenario = Scenario(SIZES)
    scenario.update("ann", {"size": 1, "color": "red"})
    scenario.update("bob", {"size": 2, "color": "red"})
    assert scenario.ownership == {"ann": {".", ".color"}, "bob": {".size"}}
    assert scenario.times == {"ann": "01", "bob": "02"}


def test_writing_the_same_value_keeps_ownership() -> None:
    scenario = Scenario(SIZES)
    scenario.apply("ann", {"size": 1})
    before = scenario.object
    scenario.update("upd", {"size": 1.0})
    assert scenario.entries == before["metadata"]["managedFields"]


def test_removed_field_is_not_owned() -> None:
    scenario = Scenario(SIZES)
    scenario.apply("ann", {"size": 1, "color": "red"})
    scenario.update("upd", {"size": 1})
    assert scenario.ownership == {"ann": {".size"}}
    assert scenario.times == {"ann": "01"}


def test_empty_entry_is_dropped() -> None:
    scenario = Scenario(SIZES)
    scenario.apply("ann", {"size": 1})
    scenario.update("upd", {"size": 2})
    assert scenario.ownership == {"upd": {".size"}}


def test_emptied_map_keeps_its_manager() -> None:
    scenario = Scenario(BAG)
    scenario.update("ann", {"bag": {"a": "1"}})
    scenario.update("bob", {"bag": {}})
    assert scenario.entries[0]["fieldsV1"] == {"f:spec": {".": {}, "f:bag": {}}}


@pytest.mark.parametrize(
    ("schema", "before", "after"),
    [
        (TAGS, {"tags": ["a", "b"]}, {"tags": ["b", "a"]}),
        (PORTS, {"ports": [{"name": "a"}, {"name": "b"}]}, {"ports": [{"name": "b"}, {"name": "a"}]}),
    ],
    ids=["a set", "a map list"],
)
def test_reordering_an_associative_list_is_not_a_change(schema: Any, before: Any, after: Any) -> None:
    scenario = Scenario(schema)
    scenario.update("ann", before)
    scenario.update("bob", after)
    assert scenario.ownership.keys() == {"ann"}
    assert scenario.spec == after


def test_reordering_an_atomic_list_is_a_change() -> None:
    scenario = Scenario(obj(l={"type": "array", "items": {"type": "string"}}))
    scenario.update("ann", {"l": ["a", "b"]})
    scenario.update("bob", {"l": ["b", "a"]})
    assert scenario.ownership == {"ann": {"."}, "bob": {".l"}}


def test_updater_owns_an_added_item_and_its_fields() -> None:
    scenario = Scenario(PORTS)
    scenario.update("ann", {"ports": [{"name": "a", "port": 1}]})
    scenario.update("bob", {"ports": [{"name": "a", "port": 1}, {"name": "b", "port": 2}]})
    assert scenario.ownership["bob"] == {'.ports[name="b"]', '.ports[name="b"].name', '.ports[name="b"].port'}


def test_duplicate_items_are_atomic() -> None:
    scenario = Scenario(PORTS)
    scenario.update("ann", {"ports": [{"name": "a", "port": 1}, {"name": "a", "port": 2}]})
    assert scenario.ownership["ann"] == {".", ".ports", '.ports[name="a"]'}
    scenario.update("bob", {"ports": [{"name": "a", "port": 1}]})
    assert scenario.ownership == {
        "ann": {".", ".ports"},
        "bob": {'.ports[name="a"]', '.ports[name="a"].name', '.ports[name="a"].port'},
    }


def test_true_differs_from_1() -> None:
    scenario = Scenario(obj(free=PRESERVE_UNKNOWN))
    scenario.update("ann", {"free": {"a": 1, "b": [1]}})
    scenario.update("bob", {"free": {"a": True, "b": [True]}})
    assert scenario.ownership["bob"] == {".free.a", ".free.b"}


def test_value_changes_type() -> None:
    scenario = Scenario(obj(free=PRESERVE_UNKNOWN))
    scenario.update("ann", {"free": {"a": {"x": 1}, "b": 1}})
    scenario.update("bob", {"free": {"a": 1, "b": {"x": 1}}})
    assert scenario.ownership == {"ann": {".", ".free"}, "bob": {".free.a", ".free.b", ".free.b.x"}}


def test_a_set_of_objects_cannot_be_tracked() -> None:
    scenario = Scenario(
        obj(
            s={
                "type": "array",
                "x-kubernetes-list-type": "set",
                "items": {**obj(a={"type": "string"}), "x-kubernetes-map-type": "atomic"},
            }
        )
    )
    scenario.update("ann", {"s": [{"a": "x"}]})
    assert scenario.entries == []


def test_negative_zero_is_the_same_set_item_as_zero() -> None:
    scenario = Scenario(obj(numbers={"type": "array", "x-kubernetes-list-type": "set", "items": {"type": "number"}}))
    scenario.update("ann", {"numbers": [-0.0, 1]})
    scenario.object["spec"] = {"numbers": [0, 1]}  # as read back from storage
    scenario.update("bob", {"numbers": [1]})
    assert scenario.ownership == {"ann": {".", ".numbers", ".numbers[=1]"}}
