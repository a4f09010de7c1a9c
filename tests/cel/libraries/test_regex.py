import pytest

from crdkit.cel.errors import ProgramError
from tests.support.cel.evaluation import compiled, cost, evaluated, failure


@pytest.mark.parametrize(
    ("expression", "value"),
    [
        ("'abc 123'.find('[0-9]+')", "123"),
        ("'abc'.find('[0-9]' + '+')", ""),
        ("'1 and 2'.findAll('[0-9]')", ["1", "2"]),
        ("'1 and 2'.findAll('[0-9]', 1)", ["1"]),
        ("'1 and 2'.findAll('[0-9' + ']', 0)", []),
    ],
)
def test_values(expression: str, value: object) -> None:
    assert evaluated(expression) == value


def test_an_invalid_constant_pattern_is_a_program_error() -> None:
    with pytest.raises(ProgramError, match=r"^error parsing regexp: missing closing \): `\(`$"):
        compiled("'a'.find('(')").program()


def test_an_invalid_computed_pattern_is_an_evaluation_error() -> None:
    assert failure("'a'.find('(' + '')")[0] == "Illegal regex: error parsing regexp: missing closing ): `(`"


def test_a_precompiled_search_has_a_shorter_overload_error() -> None:
    assert failure("dyn(1).find('a')")[0] == "no such overload"
    assert failure("dyn(1).find('a' + '')")[0] == "no such overload: find(int, string)"


def test_find_costs_as_much_as_matches() -> None:
    assert cost(f"'{'a' * 99}'.find('{'b' * 8}')") == 20
