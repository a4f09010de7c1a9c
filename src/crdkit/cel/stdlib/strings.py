"""The standard string functions: ``contains``, ``startsWith``, ``endsWith`` and ``matches``."""

from collections.abc import Callable, Iterator, Mapping
from typing import Final

from crdkit.cel.ast import Call, Literal, Node
from crdkit.cel.costs import Cost, by_sizes, regex_cost, string_cost, traversal
from crdkit.cel.declarations import Implementation, Library, Overload
from crdkit.cel.errors import EvaluationError, no_such_overload
from crdkit.cel.stdlib.patterns import Pattern
from crdkit.cel.types import BOOL, STRING, Type
from crdkit.cel.values import Value

LIBRARY: Final = Library("strings of the base language")
_MATCH_COST: Final = by_sizes(lambda string, pattern: string_cost(string + 1) * regex_cost(pattern), dynamic=False)
_CONTAINS_COST: Final = by_sizes(lambda string, substring: string_cost(string) * string_cost(substring), dynamic=False)
_AFFIX_COST: Final = traversal(1, dynamic=False)
_LEGACY_AFFIX_COST: Final = Cost(traversal(1).estimate, traversal(0).actual, dynamic=False)

LEGACY_COSTS: Final = Library("legacy costs of strings")
"""Overrides for Kubernetes versions that charge an affix test by the whole string, and ``matches(a, b)`` only 1."""
LEGACY_COSTS.declare("startsWith", Overload((STRING, STRING), BOOL, member=True, cost=_LEGACY_AFFIX_COST))
LEGACY_COSTS.declare("endsWith", Overload((STRING, STRING), BOOL, member=True, cost=_LEGACY_AFFIX_COST))
LEGACY_COSTS.declare("matches", Overload((STRING, STRING), BOOL))


def _declare_predicate(name: str, cost: Cost, predicate: Callable[[str, str], bool]) -> None:
    @LIBRARY.operator(name, Overload((STRING, STRING), BOOL, member=True, cost=cost))
    def impl(string: Value, other: Value) -> bool:
        if string.__class__ is str and other.__class__ is str:
            return predicate(string, other)
        raise no_such_overload()


_declare_predicate("contains", _CONTAINS_COST, lambda string, substring: substring in string)
_declare_predicate("startsWith", _AFFIX_COST, str.startswith)
_declare_predicate("endsWith", _AFFIX_COST, str.endswith)


@LIBRARY.operator(
    "matches",
    Overload((STRING, STRING), BOOL, cost=_MATCH_COST),
    Overload((STRING, STRING), BOOL, member=True, cost=_MATCH_COST),
)
def matches(string: Value, pattern: Value) -> bool:
    """Return whether a regular expression matches anywhere in a string."""
    if string.__class__ is not str:
        raise EvaluationError("no such overload: matches")
    if pattern.__class__ is not str:
        raise no_such_overload()
    return Pattern(pattern).matches(string)


def precompile_matches(pattern: str) -> Implementation:
    """Compile a constant regular expression once, and return a version of CEL's ``matches`` that uses it."""
    compiled = Pattern(pattern)

    def impl(string: Value, _pattern: str) -> bool:
        if string.__class__ is not str:
            raise no_such_overload()
        return compiled.matches(string)

    return impl


LIBRARY.declare("matches").precompile = precompile_matches


def validate_pattern(call: Call, _types: Mapping[int, Type]) -> Iterator[tuple[Node, str]]:
    """Yield a compile error for an invalid constant regular expression, as in ``s.matches('(')``.

    Like cel-go, this always takes the first argument for the pattern, although that is wrong for ``matches(s,
    '(')``.
    """
    argument = call.arguments[0] if call.arguments else None
    if not isinstance(argument, Literal) or argument.value.__class__ is not str:
        return
    try:
        Pattern(argument.value)
    except EvaluationError:
        yield argument, "invalid matches argument"


LIBRARY.declare("matches").validate = validate_pattern
