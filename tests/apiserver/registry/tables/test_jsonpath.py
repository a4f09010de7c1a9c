"""The JSONPath dialect of printer columns."""

from typing import Any

import pytest

from crdkit.apiserver.registry.tables.jsonpath import MAX_COST, Budget, JSONPath, JSONPathError, LookupFailed

OBJECT = {
    "metadata": {"annotations": {"example.com/mood": "calm"}},
    "spec": {
        "parts": [{"kind": "lid", "size": 3}, {"kind": "leg", "size": 5}, {"kind": "leg", "extra": True}],
        "none": None,
    },
}


@pytest.mark.parametrize(
    ("path", "expected"),
    [
        (".spec.parts[0].kind", ["lid"]),
        (".spec.parts[-1].extra", [True]),
        (".spec.parts[*].kind", ["lid", "leg", "leg"]),
        (".spec.parts[0:2].kind", ["lid", "leg"]),
        (".spec.parts[0,2].kind", ["lid", "leg"]),
        ('.spec.parts[?(@.kind=="leg")].size', [5]),
        (".spec.parts[?(@.size>3)].kind", ["leg"]),
        (".spec.parts[?(@.extra)].kind", ["leg"]),
        (r".metadata.annotations.example\.com/mood", ["calm"]),
        (".metadata.annotations['example\\.com/mood']", ["calm"]),
        ("..extra", [True]),
        (".spec.none", [None]),
        (".spec.missing.below", []),
        (".spec.parts.kind", []),
    ],
)
def test_find(path: str, expected: list[Any]) -> None:
    assert JSONPath(path).find(OBJECT) == expected


@pytest.mark.parametrize("path", [".spec.parts[9].kind", ".spec[0]", ".spec.parts[0:9]", ".spec.parts[?(@<@)]"])
def test_failed_lookup(path: str) -> None:
    with pytest.raises(LookupFailed):
        JSONPath(path).find(OBJECT)
    assert JSONPath(path).first(OBJECT) == (False, None)


@pytest.mark.parametrize(
    "path", [".spec.parts[", ".spec.parts[x]", "#spec", ".a[-]", ".a[1:-]", f".a[{'9' * 50}]", ".a[?(@[?(@.b)])]"]
)
def test_invalid_path(path: str) -> None:
    with pytest.raises(JSONPathError):
        JSONPath(path)


@pytest.mark.slow
@pytest.mark.parametrize("step", ["[0,0]", ".."])
def test_exponential_path_exceeds_its_budget(step: str) -> None:
    nested: list[Any] = []
    for _ in range(50):
        nested = [nested]
    with pytest.raises(LookupFailed, match="too many values"):
        JSONPath(step * 40).find(nested)


def test_failed_lookup_is_charged_for_the_items_it_visited() -> None:
    budget = Budget()
    assert JSONPath(f"[{'0,' * 100}1]").first(["a"], budget) == (False, None)
    assert budget.remaining <= MAX_COST - 100


@pytest.mark.parametrize(
    ("source", "expected"),
    [
        (".spec.parts[0].kind", True),
        (".spec['parts']", True),
        (".spec", True),
        ("..kind", True),
        (".spec.*", True),
        (".spec.none", False),
        (".metadata..kind", False),
    ],
)
def test_may_read(source: str, expected: bool) -> None:
    assert JSONPath(source).may_read("spec", "parts") is expected
