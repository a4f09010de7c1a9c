"""Field sets, checked against Python sets of paths."""

from functools import partial
from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from crdkit.apimachinery.gocompat import json
from crdkit.apiserver.managedfields.fieldpath import elements, sets

ELEMENTS = st.sampled_from(("f:a", "f:b", 'k:{"n":1}', 'k:{"n":"x"}', "v:1", 'v:"a"', "i:0"))
PATHS = st.lists(ELEMENTS, min_size=1, max_size=4).map(tuple)
PATH_SETS = st.sets(PATHS, max_size=8)


def to_set(paths: Any) -> Any:
    return sets.from_paths(*paths)


def to_paths(fields: Any) -> set[Any]:
    result = list(sets.paths(fields))
    assert len(result) == len(set(result))
    return set(result)


@given(PATH_SETS)
def test_set_contains_its_paths(paths: Any) -> None:
    assert to_paths(to_set(paths)) == paths
    assert all(sets.has(to_set(paths), path) for path in paths)


@pytest.mark.slow
@given(PATH_SETS)
def test_encoding_round_trips(paths: Any) -> None:
    written = json.encode(to_set(paths))
    assert to_paths(sets.decode(json.decode(written))) == paths
    assert json.encode(sets.decode(json.decode(written))) == written


@pytest.mark.slow
@given(PATH_SETS, PATH_SETS)
def test_union_intersection_and_difference(one: Any, other: Any) -> None:
    assert to_paths(sets.union(to_set(one), to_set(other))) == one | other
    assert to_paths(sets.intersection(to_set(one), to_set(other))) == one & other
    assert to_paths(sets.difference(to_set(one), to_set(other))) == one - other


@pytest.mark.slow
@given(PATH_SETS, PATH_SETS)
def test_recursive_difference_removes_descendants(one: Any, other: Any) -> None:
    rest = {path for path in one if not any(path[:length] in other for length in range(1, len(path) + 1))}
    assert to_paths(sets.difference(to_set(one), to_set(other), recursive=True)) == rest


@pytest.mark.slow
@given(PATH_SETS, PATH_SETS)
def test_operands_are_not_modified(one: Any, other: Any) -> None:
    first, second = to_set(one), to_set(other)
    before = json.encode([first, second])
    for operation in (sets.union, sets.intersection, sets.difference, partial(sets.difference, recursive=True)):
        operation(first, second)
    assert json.encode([first, second]) == before


def test_members_are_listed_before_descendants() -> None:
    fields = to_set(
        [
            ("f:b",),
            ("f:a", "f:x"),
            ("f:c",),
            ("f:c", "f:y"),
            ('k:{"n":10}',),
            ('k:{"n":9}',),
            ('v:"a"',),
            ("v:true",),
            ("v:3",),
        ]
    )
    formatted = [sets.format_path(path) for path in sets.paths(fields)]
    assert formatted == [".b", ".c", "[n=9]", "[n=10]", "[=3]", '[="a"]', "[=true]", ".a.x", ".c.y"]


@pytest.mark.parametrize(
    ("item", "element"),
    [
        ("a", 'v:"a"'),
        ('<"\b\u2028', 'v:"\\u003c\\"\\u0008\\u2028"'),
        (1, "v:1"),
        (1.0, "v:1"),
        (2.5, "v:2.5"),
        (1e21, "v:1e+21"),
        (1e-7, "v:1e-07"),
        (True, "v:true"),
    ],
)
def test_value_elements_use_go_formatting(item: Any, element: str) -> None:
    assert elements.value(item) == element
    assert elements.canonical(element) == element


@pytest.mark.parametrize(
    ("element", "formatted"),
    [
        ("f:a.b/c", ".a.b/c"),
        ('k:{"name":"a\\u003c","port":80}', '[name="a<",port=80]'),
        ("v:null", "[=null]"),
        ("v:1234567", "[=1.234567e+06]"),
        ('v:"a\\"b"', '[="a\\"b"]'),
        ("i:3", "[3]"),
    ],
)
def test_element_format_in_messages(element: str, formatted: str) -> None:
    assert elements.format_element(element) == formatted


@pytest.mark.parametrize("text", ["", "f", "\u00e9", "\u00e9:a"])
def test_element_prefix_is_one_byte(text: str) -> None:
    with pytest.raises(elements.InvalidElement, match="missing colon"):
        elements.canonical(text)


@pytest.mark.slow
@given(st.lists(PATH_SETS, min_size=1, max_size=6))
def test_union_of_many_sets(parts: Any) -> None:
    assert json.encode(sets.union_all([to_set(paths) for paths in parts])) == json.encode(to_set(set().union(*parts)))
