"""Decoding of paths and query strings."""

import pytest

from crdkit.apiserver.endpoints import target


def test_path_escapes_are_decoded() -> None:
    assert target.split(b"/a%2Fb/%C3%A9?x=%31")[0] == "/a/b/é"


def test_invalid_path_escape_is_rejected() -> None:
    with pytest.raises(target.MalformedPathError):
        target.split(b"/kites/%zz")


@pytest.mark.parametrize(
    ("query", "values"),
    [
        ("a=1&a=2&b", {"a": ["1", "2"], "b": [""]}),
        ("a=%zz&b=2", {"b": ["2"]}),
        ("a=1;b=2&c=3", {"c": ["3"]}),
        ("a=x+y%20z", {"a": ["x y z"]}),
        ("", {}),
    ],
)
def test_malformed_query_parameters_are_ignored(query: str, values: dict[str, list[str]]) -> None:
    parsed = target.parse_query(query.encode())
    assert {name: list(parsed.all(name)) for name in parsed} == values
