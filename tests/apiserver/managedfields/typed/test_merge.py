"""Merging and removing fields."""

from typing import Any

import pytest

from crdkit.apiextensions.schema.structural import build
from crdkit.apimachinery.meta.version import V1_33, V1_36, KubeVersion
from crdkit.apiserver.managedfields import type_converter
from crdkit.apiserver.managedfields.fieldpath import sets
from crdkit.apiserver.managedfields.typed.merge import merge
from crdkit.apiserver.managedfields.typed.remove import remove
from crdkit.apiserver.managedfields.typed.schema import Type
from tests.support.apiserver.field_managers import BAG, PORTS, PRESERVE_UNKNOWN, SIZES, TAGS, obj

V1_36_2 = KubeVersion(1, 36, 2)


def type_of(schema: Any) -> Type:
    return type_converter.from_structural(build(schema), V1_36)


@pytest.mark.parametrize(
    ("live", "applied", "merged"),
    [
        ("abc", "cab", "cab"),
        ("abc", "xcyaz", "bxcyaz"),
        ("ca", "ba", "cba"),
        ("xyz", "nzmxk", "ynzmxk"),
        ("abc", "", "abc"),
        ("", "ab", "ab"),
        ("abcd", "db", "acdb"),
        ("abcd", "bxd", "abcxd"),
        ("aab", "b", "aab"),
        ("aab", "ab", "ab"),
    ],
)
def test_items_of_both_lists_follow_the_applied_order(live: str, applied: str, merged: str) -> None:
    result = merge(type_of(TAGS), {"tags": list(live)}, {"tags": list(applied)})
    assert "".join(result["tags"]) == merged


def test_items_are_merged_by_their_keys() -> None:
    live = {"ports": [{"name": "a", "port": 1}, {"name": "b", "port": 2}]}
    applied = {"ports": [{"name": "b", "note": "n"}, {"name": "a", "port": 3}]}
    assert merge(type_of(PORTS), live, applied) == {
        "ports": [{"name": "b", "port": 2, "note": "n"}, {"name": "a", "port": 3}]
    }


@pytest.mark.parametrize(
    ("live", "applied", "merged"),
    [
        ({"a": 1}, 5, 5),
        (5, {"a": 1}, {"a": 1}),
        ({"a": 1}, [1], [1]),
        ({"a": 1}, None, {"a": 1}),
        ({}, None, None),
        (None, {}, {}),
        ({"a": 1}, {}, {"a": 1}),
        (1, 1.0, 1.0),
    ],
)
def test_values_of_different_types(live: Any, applied: Any, merged: Any) -> None:
    result = merge(type_of(obj(free=PRESERVE_UNKNOWN)), {"free": {"x": live}}, {"free": {"x": applied}})["free"]["x"]
    assert (result, type(result)) == (merged, type(merged))


def test_noop_merge_returns_the_live_object() -> None:
    live = {"size": 1, "bag": {"a": "1", "b": "2"}}
    assert merge(type_of(BAG), live, {"size": 1, "bag": {"b": "2"}}) is live


@pytest.mark.parametrize(
    ("kube", "left"), [(V1_36_2, {"nested": {}}), (V1_36, {"nested": None}), (V1_33, {"nested": None})]
)
def test_an_object_whose_fields_are_all_removed(kube: KubeVersion, left: Any) -> None:
    gone = sets.from_paths(("f:nested", "f:a"), ("f:nested", "f:b"))
    assert remove(type_of(SIZES), {"nested": {"a": "x", "b": "y"}}, gone, kube) == left


@pytest.mark.parametrize(("kube", "left"), [(V1_36_2, {}), (V1_36, None), (V1_33, None)])
def test_an_item_whose_fields_are_all_removed(kube: KubeVersion, left: Any) -> None:
    gone = sets.from_paths(("f:ports", 'k:{"name":"a"}', "f:name"))
    assert remove(type_of(PORTS), {"ports": [{"name": "a"}]}, gone, kube) == {"ports": [left]}
