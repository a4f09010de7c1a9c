import pytest

from crdkit.apimachinery.meta.version import V1_33
from crdkit.cel.types import BOOL, DYN, INT, STRING, list_of, map_of
from tests.support.cel.evaluation import Rule, compile_errors, compiled, first_message


@pytest.mark.parametrize(
    ("expression", "type_"),
    [
        ("1 + 1", "int"),
        ("[1, 2]", "list(int)"),
        ("[]", "list(dyn)"),
        ("[[], [1]]", "list(list(int))"),
        ("{'a': 1.5}", "map(string, double)"),
        ("{}", "map(dyn, dyn)"),
        ("null", "null"),
        ("type(1)", "type(int)"),
        ("int", "type(int)"),
        ("timestamp('2024-01-01T00:00:00Z')", "timestamp"),
        ("optional.of(1)", "optional_type(int)"),
        ("[1].map(x, string(x))", "list(string)"),
        ("{'a': 1}.map(k, k)", "list(string)"),
        ("dyn(1) + 1", "int"),
        ("dyn(1) + dyn(1)", "dyn"),
        ("true ? 1 : 2", "int"),
        ("{'a': 1}.?b", "optional_type(int)"),
        ("[1].transformMap(i, v, v)", "map(int, int)"),
    ],
)
def test_types(expression: str, type_: str) -> None:
    assert str(compiled(expression).type) == type_


def test_a_leading_dot_skips_comprehension_variables() -> None:
    assert first_message("[1, 2].all(x, .x > 0)") == "undeclared reference to '.x'"
    assert compiled("[1].all(x, .x.y == 1)", x=map_of(STRING, INT)).variables == {"x"}


@pytest.mark.parametrize(
    ("expression", "message"),
    [
        ("x", "undeclared reference to 'x'"),
        ("f(1)", "undeclared reference to 'f'"),
        ("1 + 'a'", "found no matching overload for '_+_' applied to '(int, string)'"),
        ("1 == 1.0", "found no matching overload for '_==_' applied to '(int, double)'"),
        ("'a'.startsWith(1)", "found no matching overload for 'startsWith' applied to 'string.(int)'"),
        ("(1).a", "type 'int' does not support field selection"),
        ("1 && true", "expected type 'bool' but found 'int'"),
        ("true ? 1 : 'a'", "found no matching overload for '_?_:_' applied to '(bool, int, string)'"),
        (
            "1.all(x, true)",
            "expression of type 'int' cannot be range of a comprehension (must be list, map, or dynamic)",
        ),
        ("[1, 'a']", "expected type 'int' but found 'string'"),
        ("{'a': 1, 2: 2}", "expected type 'string' but found 'int'"),
        ("[?1]", "expected type 'optional_type(int)' but found 'int'"),
        ("int{}", "'int' is not a message type"),
        ("Foo{}", "undeclared reference to 'Foo'"),
        ("duration('x')", "invalid duration argument"),
        ("timestamp('x')", "invalid timestamp argument"),
        ("'a'.matches('(')", "invalid matches argument"),
        ("[1].all(2, true)", "argument must be a simple name"),
        ("[1].map(2, true)", "argument is not an identifier"),
        ("[1].all(__result__, true)", "iteration variable overwrites accumulator variable"),
        ("[1].all(i, i, true)", "duplicate variable name: i"),
        ("has(1)", "invalid argument to has() macro"),
        ("optional.of(1).optMap(1, 1)", "optMap() variable name must be a simple identifier"),
    ],
)
def test_messages(expression: str, message: str) -> None:
    assert first_message(expression) == message


def test_errors_are_in_source_order() -> None:
    assert compile_errors("f(y) +\n  x") == (
        "ERROR: <input>:1:2: undeclared reference to 'f'\n | f(y) +\n | .^\n"
        "ERROR: <input>:1:3: undeclared reference to 'y'\n | f(y) +\n | ..^\n"
        "ERROR: <input>:2:3: undeclared reference to 'x'\n |   x\n | ..^"
    )


def test_the_caret_line_uses_wide_dots_under_non_ascii_characters() -> None:
    assert compile_errors("'é' + x") == "ERROR: <input>:1:7: undeclared reference to 'x'\n | 'é' + x\n | .\uff0e....^"


def test_the_101st_error_is_only_counted() -> None:
    expression = compile_errors("[" + ",".join(f"x{i}" for i in range(102)) + "]")
    assert expression.endswith("\n2 more errors were truncated")
    assert expression.count("ERROR") == 100


def test_a_comprehension_variable_shadows_a_global() -> None:
    assert compiled("[true].all(x, x)", x=INT).type == BOOL


def test_qualified_functions_take_precedence_over_members() -> None:
    assert str(compiled("optional.none()").type) == "optional_type(dyn)"


def test_numbers_are_ordered_across_types() -> None:
    assert compiled("1 < 1.5 && 1u >= 1").type == BOOL


def test_a_variable_of_an_object_type_has_only_its_fields() -> None:
    schema = {"type": "object", "properties": {"a": {"type": "string"}, "namespace": {"type": "integer"}}}
    assert str(Rule(schema, "self.namespace").expression.type) == "int"
    assert str(Rule(schema, "self.__namespace__").expression.type) == "int"
    with pytest.raises(Exception, match="undefined field 'b'"):
        Rule(schema, "self.b")


def test_newer_functions_are_undeclared_in_older_versions() -> None:
    assert compiled("l.sort()", l=list_of(INT)).type == list_of(INT)
    assert "undeclared reference to 'sort'" in compile_errors("l.sort()", V1_33, l=list_of(INT))


def test_map_value_types_are_unified() -> None:
    assert compiled("m['a'] == s", m=map_of(STRING, STRING), s=STRING).type == BOOL
    assert compiled("d.a.b", d=DYN).type == DYN
