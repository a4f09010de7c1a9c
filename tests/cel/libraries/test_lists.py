import pytest

from crdkit.apimachinery.meta.version import V1_37
from crdkit.cel.environment import environment
from crdkit.cel.values import Duration, Uint
from tests.support.cel.evaluation import Rule, compile_errors, cost, evaluated, failure


@pytest.mark.parametrize(
    ("expression", "value"),
    [
        ("[1, 2, 2].isSorted() && !['b', 'a'].isSorted() && [].isSorted()", True),
        ("[1, 2].sum()", 3),
        ("[1u, 2u].sum()", Uint(3)),
        ("[1.5].sum()", 1.5),
        ("[duration('1s'), duration('1m')].sum()", Duration(61 * 10**9)),
        ("[].sum()", 0),
        ("[3, 1, 2].min() + [3, 1, 2].max()", 4),
        ("['b', 'a'].min() + ['b', 'a'].max()", "ab"),
        ("[1.0, 0.0 / 0.0].max()", 1.0),
        ("[dyn(1), dyn('a')].min()", 1),
        ("[1, 2, 2].indexOf(2) + [1, 2, 2].lastIndexOf(2) + [1].indexOf(3)", 2),
        ("dyn(['a']).max()", "a"),
    ],
)
def test_values(expression: str, value: object) -> None:
    assert evaluated(expression) == value


@pytest.mark.parametrize(
    ("expression", "message"),
    [
        ("[].min()", "min called on empty list"),
        ("[null].min()", "no such overload: min(list)"),
        ("[9223372036854775807, 1].sum()", "integer overflow"),
        ("[dyn(1), dyn(2.5)].sum()", "no such overload"),
        ("[dyn('a'), dyn(1)].sum()", "no such overload: sum(list)"),
        ("dyn(1).sum()", "no such overload: sum(int)"),
    ],
)
def test_errors(expression: str, message: str) -> None:
    assert failure(expression)[0] == message


def test_min_requires_comparable_elements() -> None:
    assert "found no matching overload for 'min'" in compile_errors("[[1]].min()")


def test_short_strings_cost_nothing_to_compare() -> None:
    assert cost("['a', 'b'].min()") == 0
    assert cost("[1, 2].min()") == 2


def test_estimates_count_elements_and_their_sizes() -> None:
    strings = {"type": "array", "maxItems": 3, "items": {"type": "string", "maxLength": 5}}
    assert Rule(strings, "self.isSorted()").estimate() == (1, 10)
    numbers = {"type": "array", "maxItems": 3, "items": {"type": "integer"}}
    assert Rule(numbers, "self.isSorted()").estimate() == (1, 4)


@pytest.mark.parametrize(
    ("source", "expected"),
    [
        ("[1, 2].includes(2)", True),
        ("[1, 2].includes('2')", False),
        ("'ab'.includes('ab')", True),
        ("'ab'.includes('a')", False),
    ],
)
def test_includes_in_stored_expressions(source: str, expected: bool) -> None:
    assert environment(V1_37, stored=True).compile(source, {}).program().evaluate({})[0] is expected
