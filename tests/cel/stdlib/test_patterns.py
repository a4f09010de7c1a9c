import pytest

from crdkit.cel.errors import EvaluationError
from crdkit.cel.stdlib.patterns import Pattern


@pytest.mark.parametrize(
    ("pattern", "string", "found"),
    [
        ("a*", "baac", ["", "aa", ""]),
        ("", "hél", ["", "", "", ""]),
        (r"\b", "a b", ["", "", "", ""]),
        ("^a", "aaa", ["a"]),
        ("é", "éaé", ["é", "é"]),
        ("x", "abc", []),
    ],
)
def test_all_matches(pattern: str, string: str, found: list[str]) -> None:
    assert Pattern(pattern).find_all(string) == found


def test_a_limit() -> None:
    assert Pattern("a").find_all("aaa", 2) == ["a", "a"]
    assert Pattern("a").find_all("aaa", 0) == []


def test_the_first_match() -> None:
    assert Pattern("(a|b)+").find("xxabax") == "aba"
    assert Pattern("y").find("x") == ""
    assert Pattern("é").matches("aé")


def test_an_invalid_pattern() -> None:
    with pytest.raises(EvaluationError, match=r"^error parsing regexp: missing closing \): `\(`$"):
        Pattern("(")
