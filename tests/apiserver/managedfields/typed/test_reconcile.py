"""Field sets recorded under an earlier schema."""

from typing import Any

import pytest

from crdkit.apimachinery.meta.version import V1_36
from tests.support.apiserver.field_managers import STRING, TAGS, Conflict, Scenario, obj

ATOMIC: Any = {"type": "array", "items": STRING}
BAG: Any = {"type": "object", "additionalProperties": STRING}


def test_set_becomes_atomic() -> None:
    scenario = Scenario(TAGS)
    scenario.apply("ann", {"tags": ["a"]})
    scenario.apply("bob", {"tags": ["b"]})
    scenario.change_schema(obj(tags=ATOMIC))
    scenario.apply("carl", {"tags": ["c"]}, conflicts=[Conflict('"ann"', ".tags"), Conflict('"bob"', ".tags")])
    scenario.update("upd", {"tags": ["c"]})
    assert scenario.ownership == {"upd": {".tags"}}


def test_map_becomes_atomic() -> None:
    scenario = Scenario(obj(bag=BAG))
    scenario.apply("ann", {"bag": {"a": "1", "b": "2"}})
    scenario.change_schema(obj(bag={**BAG, "x-kubernetes-map-type": "atomic"}, other=STRING))
    scenario.update("upd", {"bag": {"a": "1", "b": "2"}, "other": "x"})
    assert scenario.ownership == {"ann": {".bag"}, "upd": {".other"}}


def test_atomic_list_becomes_a_set() -> None:
    scenario = Scenario(obj(tags=ATOMIC))
    scenario.apply("ann", {"tags": ["a"]})
    scenario.change_schema(TAGS)
    scenario.apply("bob", {"tags": ["b"]})
    assert scenario.spec == {"tags": ["a", "b"]}
    assert scenario.ownership == {"ann": {".tags"}, "bob": {'.tags[="b"]'}}
    scenario.apply("ann", {"tags": ["a"]})
    assert scenario.ownership == {"ann": {'.tags[="a"]'}, "bob": {'.tags[="b"]'}}


def test_removed_field_stays_owned_until_the_next_apply() -> None:
    scenario = Scenario(obj(a=STRING, b=STRING))
    scenario.apply("ann", {"a": "x", "b": "y"})
    scenario.change_schema(obj(a=STRING))
    scenario.object["spec"] = {"a": "x"}
    scenario.update("upd", {"a": "z"})
    assert scenario.ownership == {"ann": {".b"}, "upd": {".a"}}
    scenario.apply("ann", {"a": "z"})
    assert scenario.ownership == {"ann": {".a"}, "upd": {".a"}}


def test_updating_a_mismatched_object_drops_managed_fields() -> None:
    for spec in ({"size": "1", "color": "red"}, {"size": 1, "color": "red"}):
        scenario = Scenario(obj(size=STRING, color=STRING), kube=V1_36)  # Later releases keep them.
        scenario.apply("ann", {"size": "1"})
        scenario.change_schema(obj(size={"type": "integer"}, color=STRING))
        scenario.update("upd", spec)
        assert scenario.entries == []


@pytest.mark.parametrize("values", [{"x-kubernetes-int-or-string": True}, STRING | {"format": "date"}])
def test_map_of_untyped_values_keeps_its_owners_when_it_becomes_atomic(values: Any) -> None:
    scenario = Scenario(obj(bag=BAG))
    scenario.apply("ann", {"bag": {"a": "1"}})
    atomic = BAG | {"additionalProperties": values, "x-kubernetes-map-type": "atomic"}
    scenario.change_schema(obj(bag=atomic, other=STRING))
    scenario.update("upd", {"bag": {"a": "1"}, "other": "x"})
    assert scenario.ownership == {"ann": {".bag.a"}, "upd": {".other"}}
