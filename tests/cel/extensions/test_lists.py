import pytest

from crdkit.apimachinery.meta.version import V1_33, V1_36
from crdkit.cel.costs import MAX_COST
from crdkit.cel.errors import CostLimitExceeded, Panic
from tests.support.cel.evaluation import Rule, compile_errors, compiled, cost, evaluated, failure


@pytest.mark.parametrize(
    ("expression", "value"),
    [
        ("[1, 2, 3].slice(0, 2)", [1, 2]),
        ("[[1], [2]].flatten()", [1, 2]),
        ("[dyn(1), dyn([dyn(2), dyn([3])])].flatten(2)", [1, 2, 3]),
        ("[2, 1].sort()", [1, 2]),
        ("dyn(['b', 'a']).sort()", ["a", "b"]),
        ("[{'n': 2}, {'n': 1}].sortBy(e, e.n)", [{"n": 1}, {"n": 2}]),
        ("['b', 'a'].sortBy(e, e)", ["a", "b"]),
        ("[1, 2, 1].distinct()", [1, 2]),
        ("[dyn(1), dyn(1.0), dyn('a')].distinct()", [1, "a"]),
        ("[1, 2].reverse()", [2, 1]),
        ("lists.range(3)", [0, 1, 2]),
    ],
)
def test_values(expression: str, value: object) -> None:
    assert evaluated(expression) == value


@pytest.mark.parametrize(
    ("expression", "message"),
    [
        ("[1].slice(0, 2)", "cannot slice(0, 2), list is length 1"),
        ("[1].slice(1, 0)", "cannot slice(1, 0), start index must be less than or equal to end index"),
        ("[1].slice(-1, 0)", "cannot slice(-1, 0), negative indexes not supported"),
        ("[].flatten(-1)", "level must be non-negative"),
        ("lists.range(1000001)", "lists.range: size 1000001 exceeds maximum allowed (1000000)"),
        ("[null].sort()", "list elements must be comparable"),
        ("[dyn(1), dyn('a')].sort()", "list elements must have the same type"),
    ],
)
def test_errors(expression: str, message: str) -> None:
    assert failure(expression)[0] == message


def test_unavailable_before_1_34() -> None:
    assert "undeclared reference to 'distinct'" in compile_errors("[1].distinct()", V1_33)


def test_a_failing_sort_key_panics_in_1_36() -> None:
    with pytest.raises(Panic, match="missing method Add"):
        compiled("[0, 1].sortBy(x, 1 / x) == [] || true", V1_36).program().evaluate({})


def test_a_huge_range_exceeds_the_cost_limit_in_1_36() -> None:
    with pytest.raises(CostLimitExceeded):
        compiled("lists.range(9223372036854775807).size() > 0", V1_36).program().evaluate({})


def test_sort_cost_is_quadratic() -> None:
    assert cost("[1, 2, 3].sort()") == 18 + 11
    assert cost("['a', 'b'].sort()") == 8 + 11
    assert cost("lists.range(5)") == 5 + 11


def test_estimates() -> None:
    schema = {"type": "array", "maxItems": 10, "items": {"type": "integer"}}
    assert Rule(schema, "self.sort() == []").estimate() == (22, 222)
    assert Rule(schema, "self.slice(1, 3) == []").estimate() == (24, 24)
    assert compiled("lists.range(int('1'))").estimate().high == MAX_COST
