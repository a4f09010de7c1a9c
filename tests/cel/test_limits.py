"""Hostile expressions and values. Without the limits, each of these would crash, run for hours or exhaust memory."""

import pytest

from crdkit.apimachinery.meta.version import V1_36
from crdkit.cel import limits
from crdkit.cel.errors import CostLimitExceeded
from crdkit.cel.openapi.decl_types import schema_decl_type
from crdkit.cel.types import INT, list_of
from tests.support.cel.evaluation import Rule, compiled, evaluated, first_message

STRING = {"type": "string"}
INTEGERS = {"type": "array", "items": {"type": "integer"}}
LONG = 500_000
SHARED = "[1]" + ".map(x, dyn([x, x]))" * 60
"""A list with 2**60 leaves that is cheap to build."""


def short_id(value: object) -> str:
    return str(value)[:20] + str(value)[20:][-20:]


@pytest.mark.parametrize(
    ("expression", "string", "expected"),
    [
        ("isQuantity(self)", "0" * LONG + "!", False),
        ("isQuantity(self)", "1.0000000000000000000e2000000000", True),
        ("isSemver(self)", "1.2." + "3" * LONG, False),
        ("int(self)", "0" * LONG + "7", 7),
        ("duration(self).getSeconds()", "0" * LONG + "7s", 7),
        ("self.format([1.0])", "%." + "0" * LONG + "1f", "1.0"),
        ("(self + self + self).lastIndexOf('ab' + self)", "a" * LONG, -1),
    ],
    ids=short_id,
)
def test_long_strings_are_handled_in_linear_time(expression: str, string: str, expected: object) -> None:
    assert Rule(STRING, expression).value(string) == expected


@pytest.mark.parametrize(
    ("format", "expression", "string", "message"),
    [
        ("", "double(self)", "1" * LONG + "x", "type conversion error"),
        ("", "double(self)", "0x" + "1" * LONG + "x", "type conversion error"),
        ("", "double(self)", "ınf", "type conversion error"),
        ("", "timestamp(0).getHours(self)", "a/" * LONG + "a", "unknown time zone"),
        ("", "timestamp(0).getHours(self)", "9" * 20 + ":00", "strconv.Atoi: parsing"),
        ("", "timestamp(0).getHours(self)", "__init__/a", "unknown time zone"),
        ("duration", "self[0]", "1" * LONG, "Invalid duration"),
        ("duration", "self[0]", "1" * LONG + " days", "Invalid duration"),
        ("date-time", "self[0]", "2024-13-01T00:00:00." + "1" * LONG, "Invalid date-time"),
    ],
    ids=short_id,
)
def test_invalid_strings_fail_cleanly(format: str, expression: str, string: str, message: str) -> None:
    schema, value = ({"type": "array", "items": STRING | {"format": format}}, [string]) if format else (STRING, string)
    assert Rule(schema, expression).failure(value).startswith(message)


@pytest.mark.parametrize(
    ("schema", "expression", "value"),
    [
        (STRING, "self.replace('', self) == ''", "a" * LONG),
        (STRING, "self.split('').join(self) == ''", "a" * LONG),
        (STRING, "self.format(lists.range(50000).map(i, 1.0)) == ''", "%.999999e" * 50_000),
        (STRING, "[dyn(self)]" + ".map(x, x + x)" * 60, "a"),
        (STRING, "self.findAll('a*b|a').size()", "a" * LONG),
        (INTEGERS, "[self]" + ".map(x, x + x)" * 60, [1]),
        (INTEGERS, "sets.contains(self.map(x, x), self.map(x, x))", list(range(30_000))),
        (INTEGERS, "self.all(x, self.filter(y, false).size() == 0)", [1] * LONG),
        (INTEGERS, f"{SHARED} == {SHARED}", []),
        (INTEGERS, f"{SHARED}.flatten(60)", []),
        (INTEGERS, f"{SHARED}.indexOf(1)", []),
        (INTEGERS, f"'%s'.format({SHARED})", []),
    ],
    ids=short_id,
)
def test_undercharged_work_is_stopped(schema: dict, expression: str, value: object) -> None:
    rule = Rule(schema, expression)
    with pytest.raises(CostLimitExceeded):
        rule.expression.program().evaluate({"self": rule.adapt(value)}, limits.PER_CALL_LIMIT - 1)


@pytest.mark.slow
def test_comparing_a_set_with_a_huge_value_is_stopped_in_1_36() -> None:
    rule = Rule(INTEGERS | {"x-kubernetes-list-type": "set"}, f"self == {SHARED}", V1_36)
    with pytest.raises(CostLimitExceeded):
        rule.expression.program().evaluate({"self": rule.adapt([1])}, limits.PER_CALL_LIMIT - 1)


def test_the_full_cost_limit_allows_more_memory_but_not_any_amount() -> None:
    rule = Rule(STRING, "self.replace('a', self).size()")
    assert rule.value("a" * 3000) == 9_000_000
    assert rule.failure("a" * LONG) == "operation cancelled: actual cost limit exceeded"


@pytest.mark.slow
def test_a_map_with_int_keys_is_built_in_linear_time() -> None:
    assert evaluated("lists.range(30000).transformMap(i, v, v).size()") == 30_000


@pytest.mark.slow
@pytest.mark.parametrize(
    ("expression", "message"),
    [
        ("optional.of(1)" + ".optMap(x, x)" * 60, "the expression is too large after macro expansion"),
        ("[1]" + ".map(x, {x: x})" * 60, "the types in the expression are too complex"),
        ("a" + ".b" * 15_000 + ".optMap(x, x)", "max recursion depth exceeded"),
        ("1" * 50_000, "invalid int literal"),
        ("\\'''x'" * 16_000, "Syntax error: token recognition error at: '\\'"),
    ],
    ids=short_id,
)
def test_oversized_expressions_do_not_compile(expression: str, message: str) -> None:
    assert first_message(expression) == message


def test_nested_indexes_are_planned_once() -> None:
    program = compiled("l[0 + " * 60 + "0" + "]" * 60, l=list_of(INT)).program()
    assert program.evaluate({"l": [0]})[0] == 0


def test_the_deepest_allowed_nesting_evaluates() -> None:
    assert Rule(STRING, "size(" + "[" * 247 + "self" + "]" * 247 + ")").value("") == 1


def test_an_optional_element_may_have_type_dyn() -> None:
    assert evaluated("[?dyn(optional.of(1))]") == [1]
    assert evaluated("{?'a': dyn(optional.none())}") == {}


def test_a_long_property_name_is_not_repeated_in_nested_type_names() -> None:
    child = {"type": "object", "properties": {"b": {"type": "object"}}}
    decl_type = schema_decl_type({"type": "object", "properties": {"a" * LONG: child}}, "Item")
    assert [len(nested.type.name) < 1000 for nested in decl_type.objects()] == [True] * 3


def test_a_lower_cost_limit_is_enforced() -> None:
    program = compiled("l.all(x, x > 0)", l=list_of(INT)).program()
    assert program.evaluate({"l": [1] * 100}, 1000)[0] is True
    with pytest.raises(CostLimitExceeded):
        program.evaluate({"l": [1] * 100}, 50)
