"""Clients that write ``metadata.managedFields`` themselves."""

from typing import Any

import pytest

from tests.support.apiserver.field_managers import SIZES, Scenario, entry

SIZE: Any = {"f:spec": {"f:size": {}}}


@pytest.fixture
def scenario() -> Scenario:
    scenario = Scenario(SIZES)
    scenario.apply("ann", {"size": 1, "color": "red"})
    return scenario


@pytest.mark.parametrize("given", [[], [{}]])
def test_managed_fields_can_be_reset(scenario: Scenario, given: Any) -> None:
    scenario.edit(given)
    assert scenario.entries == []


@pytest.mark.parametrize(
    "given", [None, [{}, {}], [entry("eve", SIZE, operation="Take")], [entry("eve", SIZE), entry("eve", {"x": {}})]]
)
def test_invalid_managed_fields_are_ignored(scenario: Scenario, given: Any) -> None:
    before = scenario.entries
    scenario.edit(given)
    assert scenario.entries == before


@pytest.mark.parametrize(
    "given",
    [
        {**entry("eve", SIZE), "apiVersion": ""},
        {**entry("eve", SIZE), "fieldsType": ""},
        {**entry("eve", SIZE), "fieldsType": "FieldsV2"},
        entry("eve", {"f:spec": []}),
        entry("eve", "x"),
        entry("eve", {"k:{": {}}),
        entry("eve", {"v:": {}}),
        entry("eve", {"i:x": {}}),
        entry("eve", {"i:" + "1" * 5000: {}}),
        entry("eve", {"k:1": {}}),
        entry("eve", {"f": {}}),
    ],
)
def test_one_invalid_entry_invalidates_the_list(scenario: Scenario, given: Any) -> None:
    before = scenario.entries
    scenario.edit([entry("bob", SIZE), given])
    assert scenario.entries == before


def test_valid_list_replaces_all_entries(scenario: Scenario) -> None:
    scenario.edit([entry("eve", SIZE, time="2020-01-01T00:00:00Z"), entry("bob", SIZE, operation="Update")])
    assert scenario.ownership == {"eve": {".size"}, "bob": {".size"}}
    assert scenario.times == {"eve": "00", "bob": None}


def test_elements_are_canonicalized(scenario: Scenario) -> None:
    scenario.edit(
        [entry("eve", {"f:l": {'k:{"b": 1.0,  "a":"<"}': {}, "v: 2.50": {}, "i:007": None, "z:": {}, ".": {}}})]
    )
    assert scenario.entries[0]["fieldsV1"] == {"f:l": {".": {}, "i:7": {}, 'k:{"a":"<","b":1}': {}, "v:2.5": {}}}


def test_empty_entry_is_dropped(scenario: Scenario) -> None:
    scenario.edit([entry("eve", {"z:later": {}})])
    assert scenario.entries == []


def test_claimed_system_field_is_released_when_it_changes(scenario: Scenario) -> None:
    scenario.edit([entry("eve", {"f:metadata": {"f:generation": {}, "f:labels": {}}, **SIZE}, operation="Update")])
    scenario.object["metadata"]["generation"] = 1
    scenario.update("eve", {"size": 1, "color": "blue"}, more={"metadata": {"name": "a", "generation": 2}})
    assert scenario.entries[0]["fieldsV1"] == {"f:metadata": {"f:labels": {}}, "f:spec": {"f:color": {}, "f:size": {}}}


def test_last_entry_of_a_manager_wins(scenario: Scenario) -> None:
    scenario.edit([entry("eve", SIZE), entry("eve", {"f:spec": {"f:color": {}}}, version="v0")])
    assert scenario.ownership == {"ann": {".color", ".size"}}, "the unknown version fails, so the stored entries stay"
    assert scenario.spec == {"size": 1, "color": "red"}


def test_subresource_cannot_edit_managed_fields(scenario: Scenario) -> None:
    before = scenario.entries
    scenario.edit([{}], subresource="status")
    assert scenario.entries == before
