import pytest

from tests.support.cel.evaluation import cost, evaluated, failure


@pytest.mark.parametrize(
    ("expression", "value"),
    [
        ("sets.contains([1, 2], [2]) && sets.contains([], [])", True),
        ("sets.contains([1], [1, 2])", False),
        ("sets.contains([dyn(1), dyn('a')], [dyn(1.0)])", True),
        ("sets.equivalent([1, 2, 1], [2, 1])", True),
        ("sets.equivalent([1], [1, 2])", False),
        ("sets.equivalent([1, 2], [1])", False),
        ("sets.intersects([[1], [2]], [[2]])", True),
        ("sets.intersects([], [1])", False),
    ],
)
def test_values(expression: str, value: bool) -> None:
    assert evaluated(expression) is value


def test_cost_is_the_product_of_the_sizes() -> None:
    assert cost("sets.contains([1, 2, 3], [1, 2])") == 7
    assert cost("sets.equivalent([1, 2, 3], [1, 2])") == 13


def test_arguments_must_be_lists() -> None:
    assert failure("sets.contains(dyn(1), [1])") == ("no such overload: sets.contains(int, list)", 2)
