"""Strategic merge patch."""

from typing import Any

import pytest

from crdkit.apimachinery.patch.strategic_merge import BadPatch, apply_patch

KEYS = {"items": "name", "plain": ""}


@pytest.mark.parametrize(
    ("before", "patch", "after"),
    [
        ({"other": [1]}, {"other": [2]}, {"other": [2]}),
        ({"a": {"b": 1}}, {"a": {"c": 2, "b": None}}, {"a": {"c": 2}}),
        ({"a": {"b": 1}}, {"a": {"$patch": "replace", "c": 2}}, {"a": {"c": 2}}),
        ({"a": {"b": 1}}, {"a": {"$patch": "delete"}}, {"a": {}}),
        (
            {"items": [{"name": "x", "v": 1}]},
            {"items": [{"name": "x", "w": 2}, {"name": "y"}]},
            {"items": [{"name": "x", "v": 1, "w": 2}, {"name": "y"}]},
        ),
        (
            {"items": [{"name": "x"}, {"name": "y"}]},
            {"items": [{"name": "x", "$patch": "delete"}]},
            {"items": [{"name": "y"}]},
        ),
        ({"items": [{"name": "x"}]}, {"items": [{"$patch": "replace"}, {"name": "z"}]}, {"items": [{"name": "z"}]}),
        ({"plain": ["a"]}, {"plain": ["a", "b"]}, {"plain": ["a", "b"]}),
        ({"plain": ["a", "b"]}, {"$deleteFromPrimitiveList/plain": ["a"]}, {"plain": ["b"]}),
        (
            {"items": [{"name": "x"}, {"name": "y"}]},
            {"$setElementOrder/items": [{"name": "y"}, {"name": "x"}]},
            {"items": [{"name": "y"}, {"name": "x"}]},
        ),
        ({"a": 1, "b": 2}, {"$retainKeys": ["b"], "b": 3}, {"b": 3}),
    ],
)
def test_a_patch_is_merged(before: Any, patch: Any, after: Any) -> None:
    assert apply_patch(before, patch, KEYS) == after


def test_target_is_not_modified() -> None:
    before = {"items": [{"name": "x", "v": 1}]}
    apply_patch(before, {"items": [{"name": "x", "v": 2}]}, KEYS)
    assert before == {"items": [{"name": "x", "v": 1}]}


@pytest.mark.parametrize(
    ("patch", "reason"),
    [
        ({"a": {"$patch": "grow"}}, "unknown patch type: grow in map: map[$patch:grow]"),
        ({"items": [{"v": 1}]}, "map: map[v:1] does not contain declared merge key: name"),
        ({"items": [5]}, "list element types are not identical: [[map[name:x]] [5]]"),
        ({"plain": ["b", 5]}, "list element types are not identical: [[a] [b 5]]"),
        ({"$setElementOrder/items": "x"}, "expected a []interface {}, but received a string"),
        ({"$setElementOrder/a": ["x"]}, "expected a []interface {}, but received a map[string]interface {}"),
        ({"$setElementOrder/items": ["x"], "items": "x"}, "expected a []interface {}, but received a string"),
        (
            {"$setElementOrder/items": [5], "items": [{"name": "x"}]},
            "expected a map[string]interface {}, but received a int64",
        ),
        (
            {"$setElementOrder/items": [{"name": "y"}], "items": [{"name": "x"}]},
            "The order in patch list:\n[map[name:x]]\n doesn't match $setElementOrder list:\n[map[name:y]]\n",
        ),
        (
            {"$setElementOrder/plain": ["b", "a"], "plain": ["a", "b"]},
            "The order in patch list:\n[a b]\n doesn't match $setElementOrder list:\n[b a]\n",
        ),
    ],
)
def test_invalid_patch_is_rejected(patch: Any, reason: str) -> None:
    with pytest.raises(BadPatch) as raised:
        apply_patch({"a": {}, "items": [{"name": "x"}], "plain": ["a"]}, patch, KEYS)
    assert str(raised.value) == reason


@pytest.mark.slow
@pytest.mark.timeout(120)
def test_long_lists_are_merged_in_linear_time() -> None:
    """At this size, a quadratic step would exceed the test timeout."""
    old, new = ([f"{prefix}{number}" for number in range(20_000)] for prefix in "ab")
    assert apply_patch({"plain": old}, {"plain": new}, KEYS) == {"plain": new + old}
    assert apply_patch({"plain": old + new}, {"$deleteFromPrimitiveList/plain": new}, KEYS) == {"plain": old}
    old_items, new_items = ([{"name": name} for name in names] for names in (old, new))
    patch = {
        "$setElementOrder/items": new_items,
        "items": new_items + [{**item, "$patch": "delete"} for item in old_items],
    }
    assert apply_patch({"items": old_items}, patch, KEYS) == {"items": new_items}


def test_merge_key_cannot_be_repeated_without_limit() -> None:
    with pytest.raises(BadPatch, match="more than 16 items of the patch have the same name"):
        apply_patch({"items": []}, {"items": [{"name": "x"}] * 17}, KEYS)


def test_existing_item_needs_its_merge_key() -> None:
    with pytest.raises(BadPatch, match=r"^map: map\[\] does not contain declared merge key: name$"):
        apply_patch({"items": [{}]}, {"items": [{"name": "x"}]}, KEYS)
