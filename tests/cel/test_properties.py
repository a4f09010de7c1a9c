"""Arbitrary input raises only CEL errors, and unparsed trees parse back to themselves."""

from contextlib import suppress

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from crdkit.apimachinery.meta.version import DEFAULT
from crdkit.cel import macros
from crdkit.cel.ast import Call, Ident, ListLiteral, Literal, MapEntry, MapLiteral, Node, Select
from crdkit.cel.environment import environment
from crdkit.cel.errors import CelError
from crdkit.cel.parser.parser import parse
from crdkit.cel.types import BOOL, DYN, INT, STRING, list_of
from crdkit.cel.values import Uint
from tests.support.cel.unparser import printed, source

pytestmark = pytest.mark.slow

MACROS = {macro.key: macro for macro in (*macros.STANDARD, *macros.OPTIONAL, *macros.TWO_VARIABLES)}
VARIABLES = {"i": INT, "s": STRING, "b": BOOL, "d": DYN, "l": list_of(INT)}
BINDINGS = {"i": 3, "s": "abc", "b": True, "d": {"a": [1, "x", None, 1.5]}, "l": [1, 2, 3]}

names = st.sampled_from(["i", "s", "b", "d", "l", "x"])
literals = st.one_of(
    st.none(), st.booleans(), st.integers(0, 2**63 - 1), st.floats(0, allow_infinity=False, allow_nan=False), st.text(max_size=5),
    st.binary(max_size=3), st.integers(0, 2**64 - 1).map(Uint),
)  # fmt: skip


def make(kind: type, *parts: object) -> Node:
    return kind(0, 0, *parts)


def calls(child: st.SearchStrategy[Node]) -> st.SearchStrategy[Node]:
    two = ["_+_", "_-_", "_*_", "_/_", "_%_", "_==_", "_!=_", "_<_", "_>=_", "_&&_", "_||_", "@in", "_[_]", "_[?_]"]
    return st.one_of(
        st.builds(lambda f, a, b: make(Call, f, None, [a, b]), st.sampled_from(two), child, child),
        st.builds(
            lambda f, a: make(Call, f, None, [a]),
            st.sampled_from(["!_", "-_", "size", "int", "string", "dyn", "type"]),
            child,
        ),
        st.builds(lambda a, b, c: make(Call, "_?_:_", None, [a, b, c]), child, child, child),
        st.builds(
            lambda f, a, b: make(Call, f, a, [b]),
            st.sampled_from(["startsWith", "contains", "matches", "or"]),
            child,
            child,
        ),
        st.builds(lambda a: make(ListLiteral, a, frozenset()), st.lists(child, max_size=3)),
        st.builds(
            lambda pairs: make(MapLiteral, [MapEntry(k, v, False) for k, v in pairs]),
            st.lists(st.tuples(child, child), max_size=2),
        ),
        st.builds(lambda a, f: make(Select, a, f), child, st.sampled_from(["a", "b"])),
    )


nodes = st.recursive(
    st.one_of(literals.map(lambda value: make(Literal, value)), names.map(lambda name: make(Ident, name))),
    calls,
    max_leaves=12,
)
pieces = st.sampled_from(
    ["1", "a", "b.c", "'x'", "[", "]", "{", "}", "(", ")", ".", ",", "?", ":", "+", "-", "!", "&&", "||", "in", "==", "<", "has(", "x.all(",
     "true", "null", "1u", "1.5", "b'x'", "'", '"', "\\", "`", "@", "\n", " ", "é", "as", "//"]
)  # fmt: skip


def run(expression: str) -> None:
    with suppress(CelError):
        compiled = environment(DEFAULT).compile(expression, VARIABLES)
        compiled.estimate()
        compiled.program().evaluate(BINDINGS, limit=10_000)


@given(st.text(max_size=60))
def test_arbitrary_strings_raise_only_cel_errors(expression: str) -> None:
    run(expression)


@settings(max_examples=300)
@given(st.lists(pieces, max_size=25).map("".join))
def test_arbitrary_tokens_raise_only_cel_errors(expression: str) -> None:
    run(expression)


@settings(max_examples=300)
@given(nodes)
def test_arbitrary_expressions_raise_only_cel_errors(node: Node) -> None:
    run(source(node))


@settings(max_examples=200)
@given(nodes)
def test_unparsing_round_trips(node: Node) -> None:
    assert printed(parse(source(node), MACROS).root) == printed(node)


@settings(max_examples=200)
@given(nodes)
def test_the_cost_stays_near_the_estimate(node: Node) -> None:
    """The bound is loose because cel-go's estimate is too low for some sizes that it cannot infer."""
    expression = source(node)
    with suppress(CelError):
        compiled = environment(DEFAULT).compile(expression, VARIABLES)
        high = compiled.estimate().high
        _, cost = compiled.program().evaluate(BINDINGS)
        assert cost <= max(high * 2, high + 20)
