"""Copying and strict comparison of JSON values."""

import json

from hypothesis import example, given
from hypothesis import strategies as st

from crdkit.apimachinery.meta.values import deep_copy, deep_equal, mapping_at

VALUES = st.recursive(
    st.sampled_from((None, True, 1, 1.0, "1")),
    lambda items: st.lists(items, max_size=2) | st.dictionaries(st.sampled_from("ab"), items),
    max_leaves=3,
)


@given(VALUES, VALUES)
@example({"a": [1]}, {"a": [True]})
@example([{"a": 1}], [{"a": 1.0}])
def test_values_are_equal_if_their_encodings_are(left, right) -> None:
    assert deep_equal(left, right) is (json.dumps(left, sort_keys=True) == json.dumps(right, sort_keys=True))
    assert deep_equal(left, deep_copy(left))


def test_copy_shares_no_container() -> None:
    original = {"a": [{"b": 1}]}
    deep_copy(original)["a"][0].clear()
    assert original == {"a": [{"b": 1}]}


def test_anything_but_a_mapping_is_read_as_an_empty_one() -> None:
    value = {"a": {"b": {"c": 1}, "list": [{}]}}
    assert mapping_at(value, "a", "b") == {"c": 1}
    assert mapping_at(value, "a", "list") == {}
    assert mapping_at(value, "missing", "b") == {}
