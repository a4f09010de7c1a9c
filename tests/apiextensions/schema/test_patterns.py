"""Patterns match as Go's do."""

import weakref

import pytest

from crdkit.apiextensions.schema.patterns import CachedMatcher, compile_pattern


@pytest.mark.parametrize(
    ("pattern", "text", "found"),
    [
        ("b", "abc", True),
        ("(", "(", False),
        (r"\C", "a", False),  # valid in RE2, but not in Go
        ("^a$", "a\n", False),
        ("^.$", "é", True),
        (r"^\d$", "٣", False),
        (r"^[\p{L}]{1,1000}$", "é" * 1000, True),
        (r"^[\p{L}]{1,1000}$", "é" * 1001, False),
        ("(a*)*b", "a" * 10_000, False),
        ("(?P<n>x)(?P<n>y)", "xy", True),
    ],
)
def test_search(pattern: str, text: str, *, found: bool) -> None:
    matcher = compile_pattern(pattern)
    assert [matcher.matches(text), matcher.matches(text)] == [found, found]


def test_the_match_cache_is_bounded() -> None:
    calls: list[str] = []

    def check(text: str) -> bool:
        calls.append(text)
        return text != "bad"

    matches = CachedMatcher(check).matches
    assert [matches("good"), matches("good"), matches("bad"), matches("bad")] == [True, True, False, False]
    assert calls == ["good", "bad", "bad"]
    assert all(matches(str(number)) for number in range(1000))
    assert matches("good")
    assert calls.count("good") == 2


def test_patterns_are_shared_while_in_use_and_then_freed() -> None:
    matcher = compile_pattern("shared")
    assert compile_pattern("shared") is matcher
    reference = weakref.ref(matcher)
    del matcher
    assert reference() is None
