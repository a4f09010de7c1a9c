"""Property tests for compare, merge and the ownership rules."""

import copy
from typing import Any

import orjson
import pytest
from hypothesis import given
from hypothesis import strategies as st

from crdkit.apiextensions.schema.structural import build
from crdkit.apimachinery.meta.version import V1_36
from crdkit.apiserver.managedfields import type_converter
from crdkit.apiserver.managedfields.fieldpath import sets
from crdkit.apiserver.managedfields.typed.compare import compare
from crdkit.apiserver.managedfields.typed.merge import merge
from crdkit.apiserver.managedfields.typed.to_field_set import to_field_set
from tests.apiserver.managedfields import reference
from tests.apiserver.managedfields.strategies import EVERYTHING, SPECS
from tests.support.apiserver.field_managers import Scenario

pytestmark = pytest.mark.slow

TYPE = type_converter.from_structural(build(EVERYTHING), V1_36)


def fields_in(managed: Any) -> Any:
    return {each["manager"]: each["fieldsV1"] for each in managed}


@given(SPECS, SPECS)
def test_compare_matches_the_reference(old: Any, new: Any) -> None:
    result = compare(TYPE, old, new)
    expected = reference.compare(EVERYTHING, old, new)
    assert set(sets.paths(result.written)) == (expected.modified | expected.added) - {()}
    assert set(sets.paths(result.removed)) == expected.removed - {()}


@given(SPECS, SPECS)
def test_field_sets_have_sorted_keys(old: Any, new: Any) -> None:
    written, specified = compare(TYPE, old, new).written, to_field_set(TYPE, old)
    field_sets = [written, specified, sets.union(written, specified), sets.difference(written, specified)]
    assert orjson.dumps(field_sets) == orjson.dumps(field_sets, option=orjson.OPT_SORT_KEYS)


@given(SPECS, SPECS)
def test_merge_matches_the_reference(live: Any, applied: Any) -> None:
    before = copy.deepcopy([live, applied])
    merged = merge(TYPE, live, applied)
    assert reference.as_tree(EVERYTHING, merged) == reference.merge(EVERYTHING, live, applied)
    assert [live, applied] == before


@given(SPECS, SPECS)
def test_merging_keeps_both_orders(live: Any, applied: Any) -> None:
    """Applied items keep the applied order, and the others keep the live order."""
    merged = merge(TYPE, live, applied).get("tags") or []
    ours, theirs = live.get("tags") or [], applied.get("tags") or []
    assert [tag for tag in merged if tag in theirs] == theirs
    assert [tag for tag in merged if tag not in theirs] == [tag for tag in ours if tag not in theirs]


@given(SPECS)
def test_field_set_has_only_paths_of_the_value(applied: Any) -> None:
    assert set(sets.paths(to_field_set(TYPE, applied))) <= reference.table(EVERYTHING, applied).keys()


@given(SPECS, SPECS)
def test_apply_is_idempotent(others: Any, spec: Any) -> None:
    scenario = Scenario(EVERYTHING)
    scenario.update("upd", others)
    scenario.apply("ann", spec, force=True)
    before = copy.deepcopy(scenario.object)
    scenario.apply("ann", spec)
    assert scenario.object == before


@given(SPECS, SPECS)
def test_applied_fields_are_set_and_owned(others: Any, spec: Any) -> None:
    scenario = Scenario(EVERYTHING)
    scenario.update("upd", others)
    scenario.apply("ann", spec, force=True)
    assert merge(TYPE, scenario.spec or {}, spec) == (scenario.spec or {})
    owned = fields_in(scenario.entries).get("ann", {}).get("f:spec", {})
    assert sets.difference(to_field_set(TYPE, spec), owned) == {}


@given(SPECS, SPECS)
def test_noop_update_keeps_ownership(mine: Any, yours: Any) -> None:
    scenario = Scenario(EVERYTHING)
    scenario.apply("ann", mine)
    scenario.apply("bob", yours, force=True)
    before = scenario.entries
    scenario.update("upd", copy.deepcopy(scenario.spec))
    assert scenario.entries == before


@given(SPECS, SPECS)
def test_applying_current_values_keeps_other_managers(mine: Any, yours: Any) -> None:
    scenario = Scenario(EVERYTHING)
    scenario.apply("ann", mine)
    scenario.update("upd", yours)
    before = fields_in(scenario.entries)
    scenario.apply("bob", copy.deepcopy(scenario.spec))
    after = fields_in(scenario.entries)
    assert {name: after[name] for name in before} == before


@given(SPECS)
def test_empty_apply_removes_the_appliers_fields(spec: Any) -> None:
    scenario = Scenario(EVERYTHING)
    scenario.apply("ann", {**spec, "size": 1})
    scenario.apply("ann")
    assert scenario.entries == []
    assert {name: value for name, value in (scenario.spec or {}).items() if value != []} == {}


@given(SPECS, SPECS)
def test_empty_apply_keeps_other_managers_fields(mine: Any, yours: Any) -> None:
    scenario = Scenario(EVERYTHING)
    scenario.apply("bob", yours)
    before = copy.deepcopy(scenario.spec)
    scenario.apply("ann", {name: value for name, value in mine.items() if name not in yours})
    scenario.apply("ann")
    kept = {name: value for name, value in (scenario.spec or {}).items() if value != []}
    assert kept == {name: value for name, value in before.items() if value != []}


@given(SPECS, SPECS)
def test_create_equals_an_update_of_an_empty_object(first: Any, second: Any) -> None:
    manager = Scenario(EVERYTHING).manager("v1")

    def created(spec: Any) -> Any:
        thing: Any = {"apiVersion": "g/v1", "kind": "Thing", "metadata": {"name": "a"}, "spec": spec}
        manager.create(thing, "ann", "2026-01-01T00:00:00Z")
        return thing["metadata"]["managedFields"][0]["fieldsV1"]

    for spec in (first, second, first):
        written = compare(TYPE, {}, spec).written
        assert created(spec) == {"f:spec": {".": {}, **written} if written else {}}


@given(SPECS, SPECS, st.sampled_from([{}, {"size": "text"}, {"nested": {"deep": 1}}, {"unknown": 1}]))
def test_update_drops_managed_fields_only_on_a_schema_mismatch(mine: Any, yours: Any, mismatch: Any) -> None:
    scenario = Scenario(EVERYTHING, kube=V1_36)  # Later releases keep them.
    scenario.update("ann", mine)
    scenario.update("bob", {**yours, **mismatch})
    assert bool(scenario.entries) is not bool(mismatch)
