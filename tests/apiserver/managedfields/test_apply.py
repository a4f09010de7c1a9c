"""The effect of server-side apply on an object and its managedFields."""

from typing import Any

import pytest

from crdkit.apimachinery.meta.version import V1_33, KubeVersion
from tests.support.apiserver.field_managers import (
    BAG,
    LISTENERS,
    PORTS,
    PRESERVE_UNKNOWN,
    SIZES,
    TAGS,
    Conflict,
    Scenario,
    entry,
    obj,
    rejection,
)


def test_first_apply_creates_the_object() -> None:
    scenario = Scenario(SIZES)
    scenario.apply("ann", {"size": 1, "nested": {"a": "x"}})
    assert scenario.object["metadata"]["managedFields"] == [
        entry("ann", {"f:spec": {"f:nested": {"f:a": {}}, "f:size": {}}}, time="2026-01-01T00:00:01Z")
    ]
    assert scenario.spec == {"size": 1, "nested": {"a": "x"}}


def test_different_fields_do_not_conflict() -> None:
    scenario = Scenario(SIZES)
    scenario.apply("ann", {"size": 1})
    scenario.apply("bob", {"color": "red"})
    assert scenario.spec == {"size": 1, "color": "red"}
    assert scenario.ownership == {"ann": {".size"}, "bob": {".color"}}


def test_changing_another_managers_field_conflicts() -> None:
    scenario = Scenario(SIZES)
    scenario.apply("ann", {"size": 1, "color": "red"})
    scenario.apply("bob", {"size": 2, "color": "red"}, conflicts=[Conflict('"ann"', ".size")])
    assert scenario.spec == {"size": 1, "color": "red"}


def test_forcing_an_apply_takes_the_field_over() -> None:
    scenario = Scenario(PORTS)
    scenario.apply("helm", {"ports": [{"name": "web", "port": 80}]})
    scenario.apply(
        "team", {"ports": [{"name": "web", "port": 81}]}, conflicts=[Conflict('"helm"', '.ports[name="web"].port')]
    )
    scenario.apply("team", {"ports": [{"name": "web", "port": 81}]}, force=True)
    assert scenario.ownership["helm"] == {'.ports[name="web"]', '.ports[name="web"].name'}
    assert scenario.ownership["team"] == {'.ports[name="web"]', '.ports[name="web"].name', '.ports[name="web"].port'}


def test_equal_values_share_ownership() -> None:
    scenario = Scenario(SIZES)
    scenario.apply("ann", {"size": 1})
    scenario.apply("bob", {"size": 1})
    assert scenario.ownership == {"ann": {".size"}, "bob": {".size"}}
    assert scenario.times == {"ann": "01", "bob": None}


def test_changing_a_shared_field_conflicts() -> None:
    scenario = Scenario(SIZES)
    scenario.apply("ann", {"size": 1})
    scenario.apply("bob", {"size": 1})
    scenario.apply("ann", {"size": 2}, conflicts=[Conflict('"bob"', ".size")])


def test_omitted_field_is_pruned() -> None:
    scenario = Scenario(SIZES)
    scenario.apply("ann", {"size": 1, "nested": {"a": "x", "b": "y"}})
    scenario.apply("ann", {"size": 1, "nested": {"b": "y"}})
    assert scenario.spec == {"size": 1, "nested": {"b": "y"}}
    assert scenario.ownership == {"ann": {".size", ".nested.b"}}


def test_shared_field_is_not_pruned() -> None:
    scenario = Scenario(SIZES)
    scenario.apply("ann", {"size": 1, "color": "red"})
    scenario.apply("bob", {"size": 1})
    scenario.apply("ann", {"color": "red"})
    assert scenario.spec == {"size": 1, "color": "red"}
    assert scenario.ownership == {"ann": {".color"}, "bob": {".size"}}


def test_parent_is_pruned_with_its_last_field() -> None:
    scenario = Scenario(SIZES)
    scenario.apply("ann", {"nested": {"a": "x"}})
    scenario.apply("ann")
    assert "spec" not in scenario.object
    assert scenario.entries == []


def test_owned_empty_parent_is_kept() -> None:
    scenario = Scenario(SIZES, kube=KubeVersion(1, 36, 2))
    scenario.update("upd", {"nested": {}})
    scenario.apply("ann", {"nested": {"a": "x"}})
    scenario.apply("ann", {})
    assert scenario.spec == {"nested": {}}
    assert scenario.ownership["upd"] == {".", ".nested"}


def test_field_taken_by_an_updater_is_not_pruned() -> None:
    scenario = Scenario(SIZES)
    scenario.apply("ann", {"size": 1, "color": "red"})
    scenario.update("upd", {"size": 2, "color": "red"})
    scenario.apply("ann", {"color": "red"})
    assert scenario.spec == {"size": 2, "color": "red"}
    assert scenario.ownership == {"ann": {".color"}, "upd": {".size"}}


def test_item_is_pruned_even_if_an_updater_owns_a_field_in_it() -> None:
    scenario = Scenario(PORTS)
    scenario.apply("ann", {"ports": [{"name": "a"}, {"name": "b"}]})
    scenario.update("upd", {"ports": [{"name": "a", "note": "n"}, {"name": "b"}]})
    scenario.apply("ann", {"ports": [{"name": "b"}]})
    assert scenario.spec == {"ports": [{"name": "b"}]}


def test_repeated_apply_is_a_noop() -> None:
    scenario = Scenario(SIZES)
    scenario.apply("ann", {"size": 1})
    before = scenario.object
    scenario.apply("ann", {"size": 1})
    assert scenario.object == before


def test_change_updates_the_timestamp() -> None:
    scenario = Scenario(SIZES)
    scenario.apply("ann", {"size": 1})
    scenario.apply("ann", {"size": 2})
    assert scenario.times == {"ann": "02"}


def test_items_of_a_set_never_conflict() -> None:
    scenario = Scenario(TAGS)
    scenario.apply("ann", {"tags": ["a", "b"]})
    scenario.apply("bob", {"tags": ["b", "c"]})
    assert scenario.spec == {"tags": ["a", "b", "c"]}
    assert scenario.ownership == {"ann": {'.tags[="a"]', '.tags[="b"]'}, "bob": {'.tags[="b"]', '.tags[="c"]'}}


def test_empty_set_is_not_owned() -> None:
    scenario = Scenario(TAGS)
    scenario.apply("ann", {"tags": []})
    assert scenario.spec == {"tags": []}
    assert scenario.entries == []


def test_missing_list_key_uses_its_default() -> None:
    scenario = Scenario(LISTENERS)
    scenario.apply("ann", {"listeners": [{"port": 80}]})
    scenario.apply("bob", {"listeners": [{"port": 80, "proto": "TCP", "note": "n"}, {"port": 80, "proto": "UDP"}]})
    assert scenario.ownership["ann"] == {'.listeners[port=80,proto="TCP"]', '.listeners[port=80,proto="TCP"].port'}
    assert scenario.spec == {"listeners": [{"port": 80, "proto": "TCP", "note": "n"}, {"port": 80, "proto": "UDP"}]}


def test_preserved_unknown_fields_are_granular() -> None:
    scenario = Scenario(obj(free=PRESERVE_UNKNOWN))
    scenario.apply("ann", {"free": {"a": {"b": 1}, "l": [1, 2]}})
    scenario.apply("bob", {"free": {"a": {"c": 2}}})
    assert scenario.spec == {"free": {"a": {"b": 1, "c": 2}, "l": [1, 2]}}
    assert scenario.ownership["ann"] == {".free.a", ".free.a.b", ".free.l"}


def test_empty_map_prunes_only_the_appliers_entries() -> None:
    scenario = Scenario(BAG)
    scenario.apply("ann", {"bag": {"a": "1"}, "size": 1})
    scenario.apply("bob", {"bag": {"b": "2"}})
    scenario.apply("ann", {"bag": {}, "size": 1})
    assert scenario.spec == {"bag": {"b": "2"}, "size": 1}
    assert scenario.ownership["ann"] == {".bag", ".size"}


def test_untracked_fields_go_to_before_first_apply() -> None:
    scenario = Scenario(SIZES)
    scenario.update("upd", {"size": 1})
    scenario.edit([{}])
    assert scenario.entries == []
    scenario.apply("ann", {"size": 2}, conflicts=[Conflict('"before-first-apply" using g/v1', ".size")])
    scenario.apply("ann", {"color": "red"})
    assert scenario.ownership == {"ann": {".color"}, "before-first-apply": {".", ".size"}}


def test_null_keeps_other_managers_fields() -> None:
    scenario = Scenario(BAG)
    scenario.update("upd", {"bag": {"a": "1"}})
    scenario.apply("ann", {"bag": None})
    assert scenario.spec == {"bag": {"a": "1"}}


@pytest.mark.parametrize(
    ("spec", "expected"),
    [
        ({"nope": 1}, ".spec.nope: field not declared in schema"),
        ({"ports": [{"name": "a", "nope": 1}]}, '.spec.ports[name="a"].nope: field not declared in schema'),
        ({"ports": [{"name": "a"}, {"name": "a"}]}, '.spec.ports: duplicate entries for key [name="a"]'),
        (5, ".spec: expected map, got &{5}"),
        (
            {"ports": [{"port": "x", "name": 1}]},
            (
                "errors:\n  .spec.ports[name=1].port: expected numeric (int or float), got string"
                "\n  .spec.ports[name=1].name: expected string, got &value.valueUnstructured{Value:1}"
            ),
        ),
    ],
)
def test_schema_mismatch_is_rejected(spec: object, expected: str) -> None:
    scenario = Scenario(PORTS)
    assert rejection(lambda: scenario.apply("ann", spec)) == (
        500,
        f"failed to create typed patch object (/a; g/v1, Kind=Thing): {expected}",
    )


@pytest.mark.parametrize(
    ("more", "formatted"),
    [
        ({"kind": "Other"}, "g/v1, Kind=Other"),
        ({"apiVersion": "v1"}, "/v1, Kind=Thing"),
        ({"apiVersion": None}, "/, Kind=Thing"),
        ({"apiVersion": "a/b/c"}, "/, Kind="),
        ({"apiVersion": "g/v2"}, "g/v2, Kind=Thing"),
    ],
)
def test_wrong_kind_is_rejected(more: dict[str, str | None], formatted: str) -> None:
    scenario = Scenario(SIZES)
    assert rejection(lambda: scenario.apply("ann", {"size": 1}, more=more)) == (
        400,
        f"invalid object type: {formatted}",
    )


def test_managed_fields_in_a_configuration_are_rejected() -> None:
    scenario = Scenario(SIZES)
    metadata = {"metadata": {"name": "a", "managedFields": []}}
    assert rejection(lambda: scenario.apply("ann", {"size": 1}, more=metadata)) == (
        400,
        "metadata.managedFields must be nil",
    )


def test_conflicts_are_grouped_by_manager() -> None:
    scenario = Scenario(SIZES)
    scenario.apply("zoe", {"size": 1})
    scenario.update("upd", {"size": 1, "color": "red", "nested": {"a": "x"}})
    code, message = rejection(lambda: scenario.apply("ann", {"size": 2, "color": "blue", "nested": {"a": "y"}}))
    assert code == 409
    assert message == (
        'Apply failed with 3 conflicts: conflicts with "upd" using g/v1:\n- .spec.color\n- .spec.nested.a\nconflicts with "zoe":\n- .spec.size'
    )


def test_conflict_path_includes_list_keys() -> None:
    scenario = Scenario(LISTENERS)
    scenario.apply("ann", {"listeners": [{"port": 1000000, "note": "n"}]})
    message = rejection(lambda: scenario.apply("bob", {"listeners": [{"port": 1000000, "note": "m"}]}))[1]
    assert message == 'Apply failed with 1 conflict: conflict with "ann": .spec.listeners[port=1e+06,proto="TCP"].note'


@pytest.mark.parametrize(
    ("kube", "several", "one"),
    [(KubeVersion(1, 36, 2), [{}, {"proto": "UDP"}], [{}]), (V1_33, [{"proto": "UDP"}], None)],
    ids=["1.36.2", "1.33"],
)
def test_pruning_every_field_of_an_item_with_a_default_key(kube: KubeVersion, several: Any, one: Any) -> None:
    items = {
        "type": "object",
        "properties": {"proto": {"type": "string", "default": "TCP"}, "note": {"type": "string"}},
    }
    listed = {"type": "array", "x-kubernetes-list-type": "map", "x-kubernetes-list-map-keys": ["proto"], "items": items}
    for named, left in (([{}, {"proto": "UDP"}], several), ([{}], one)):
        scenario = Scenario(obj(listed=listed), kube=kube)
        scenario.apply("ann", {"listed": [{"proto": "TCP", "note": "x"}, {"proto": "UDP"}]})
        scenario.apply("ann", {"listed": named})
        assert scenario.spec == {"listed": left}
