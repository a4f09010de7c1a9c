"""The Kubernetes regex library: ``find`` and ``findAll``."""

from typing import Final

from crdkit.cel.costs import CallSite, Cost, Interval, by_sizes, regex_cost, string_cost
from crdkit.cel.declarations import Implementation, Library
from crdkit.cel.errors import EvaluationError, no_such_overload
from crdkit.cel.stdlib.patterns import Pattern
from crdkit.cel.types import INT, STRING, list_of
from crdkit.cel.values import StringList, Value

LIBRARY: Final = Library("kubernetes.regex")

_COST: Final[Cost] = by_sizes(lambda string, pattern, *_: string_cost(string + 1) * regex_cost(pattern))


def _result_size(site: CallSite) -> Interval:
    return Interval(0, site[0].size.high)


def _compile(pattern: str) -> Pattern:
    try:
        return Pattern(pattern)
    except EvaluationError as error:
        raise EvaluationError(f"Illegal regex: {error}") from error


@LIBRARY.member("find", (STRING, STRING), STRING, cost=_COST, size=_result_size)
def find(string: str, pattern: str) -> str:
    """Return the first match, or an empty string: ``'abc 123'.find('[0-9]+') == '123'``."""
    return _compile(pattern).find(string)


@LIBRARY.member("findAll", (STRING, STRING), list_of(STRING), cost=_COST, size=_result_size)
@LIBRARY.member("findAll", (STRING, STRING, INT), list_of(STRING), cost=_COST, size=_result_size)
def find_all(string: str, pattern: str, limit: int = -1) -> list[str]:
    """Implement CEL's ``findAll``: ``'a1 b22'.findAll('[0-9]+') == ['1', '22']``.

    At most ``limit`` matches are returned. A negative ``limit`` means no limit.
    """
    return StringList(_compile(pattern).find_all(string, limit))


def precompile_find(pattern: str) -> Implementation:
    """Compile a constant regular expression once, and return a version of CEL's ``find`` that uses it."""
    search = Pattern(pattern).find

    def impl(string: Value, _pattern: str) -> str:
        if string.__class__ is not str:
            raise no_such_overload()
        return search(string)

    return impl


LIBRARY.declare("find").precompile = precompile_find


def precompile_find_all(pattern: str) -> Implementation:
    """Compile a constant regular expression once, and return a version of CEL's ``findAll`` that uses it."""
    search = Pattern(pattern).find_all

    def impl(string: Value, _pattern: str, limit: Value = -1) -> list[str]:
        if string.__class__ is not str or limit.__class__ is not int:
            raise no_such_overload()
        return StringList(search(string, limit))

    return impl


LIBRARY.declare("findAll").precompile = precompile_find_all
