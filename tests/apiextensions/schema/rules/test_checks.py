import pytest

from crdkit.apiextensions.schema.checks import ExistingRules
from crdkit.apimachinery.meta.version import V1_33
from tests.support.apiextensions.rules import Schema, schema_errors, spec_schema, with_rules

V = "S.properties[spec].properties[v]"
RULE = f"{V}.x-kubernetes-validations[0]"
STRING = {"type": "string", "maxLength": 9}


def struct(rule: str, message_expression: str = "") -> str:
    """Render a rule as Kubernetes 1.36 prints it."""
    return f'{{"Rule":"{rule}","Message":"","MessageExpression":"{message_expression}","Reason":null,"FieldPath":"","OptionalOldSelf":null}}'


def test_compile_errors_show_their_position() -> None:
    assert schema_errors(spec_schema(v=with_rules(STRING, "self.x == 1"))) == [
        (
            f"{RULE}.rule: Invalid value: {struct('self.x == 1')}: compilation failed:"
            " ERROR: <input>:1:5: type 'string' does not support field selection\n | self.x == 1\n | ....^"
        )
    ]


def test_the_type_decides_which_keywords_rules_see() -> None:
    array = {"type": "array", "maxItems": 3, "items": STRING, "properties": {"a": STRING}}
    assert schema_errors(spec_schema(v=with_rules(array, "self.all(x, x == 'a')"))) == []


def test_rules_of_a_default_without_a_type_cannot_be_run() -> None:
    node = with_rules({"x-kubernetes-preserve-unknown-fields": True, "default": 1}, "true")
    detail = "rule compiler initialization error: failed to convert to declType for CEL validation rules"
    assert schema_errors(spec_schema(v=node)) == [f'{V}.default: Invalid value: "": {detail}']


def test_1_33_shows_rules_in_go_syntax() -> None:
    (error,) = schema_errors(spec_schema(v=with_rules(STRING, "self")), kube=V1_33)
    assert error.startswith(f'{RULE}.rule: Invalid value: apiextensions.ValidationRule{{Rule:"self", Message:""')
    assert error.endswith(": cel expression must evaluate to a bool")


@pytest.mark.parametrize(
    ("rule", "detail"),
    [
        ("self", "cel expression must evaluate to a bool"),
        (
            "self.matches('a{2,1}')",
            "compilation failed: ERROR: <input>:1:14: invalid matches argument\n | self.matches('a{2,1}')\n | .............^",
        ),
        ("int('x') == 1", "program instantiation failed: type conversion error from 'string' to 'int'"),
    ],
)
def test_invalid_rules(rule: str, detail: str) -> None:
    assert schema_errors(spec_schema(v=with_rules(STRING, rule))) == [
        f"{RULE}.rule: Invalid value: {struct(rule)}: {detail}"
    ]


@pytest.mark.parametrize(
    ("message", "detail"),
    [
        ("1", "messageExpression must evaluate to a string"),
        (
            "self.y",
            "messageExpression compilation failed: ERROR: <input>:1:5: type 'string' does not support field selection\n | self.y\n | ....^",
        ),
        ("string(int('x'))", "messageExpression instantiation failed: type conversion error from 'string' to 'int'"),
    ],
)
def test_invalid_message_expressions(message: str, detail: str) -> None:
    rule = {"rule": "self != ''", "messageExpression": message}
    assert schema_errors(spec_schema(v=with_rules(STRING, rule))) == [
        f"{RULE}.messageExpression: Invalid value: {struct(chr(115) + 'elf != ' + chr(39) * 2, message)}: {detail}"
    ]


def test_the_message_of_an_invalid_rule_is_not_compiled() -> None:
    assert len(schema_errors(spec_schema(v=with_rules(STRING, {"rule": "self", "messageExpression": "1"})))) == 1


def test_rules_on_untyped_values_are_rejected() -> None:
    hidden = {"x-kubernetes-preserve-unknown-fields": True}
    assert schema_errors(spec_schema(v=with_rules(hidden, "true"))) == [
        (
            f"{V}.x-kubernetes-validations: Internal error: internal error: failed to construct type information for"
            " x-kubernetes-validations rules: unable to convert structural schema to CEL declarations"
        )
    ]


def test_rules_below_untyped_values_compile_unless_an_ancestor_has_rules() -> None:
    hidden = {"x-kubernetes-preserve-unknown-fields": True, "properties": {"a": with_rules(STRING, "self != ''")}}
    assert schema_errors(spec_schema(v=hidden)) == []
    (error,) = schema_errors(with_rules(spec_schema(v=hidden), "true"))
    assert error.startswith(f"{V}.properties[a].x-kubernetes-validations: Internal error: ")


def test_untyped_fields_are_hidden_from_parent_rules() -> None:
    (error,) = schema_errors(
        spec_schema(
            v=with_rules(
                {"type": "object", "properties": {"h": {"x-kubernetes-preserve-unknown-fields": True}}}, "has(self.h)"
            )
        )
    )
    assert "undefined field 'h'" in error


def test_rules_see_only_the_names_in_metadata() -> None:
    assert (
        schema_errors(
            with_rules(
                spec_schema(v=STRING), "self.metadata.name != '' && self.kind != '' && !has(self.metadata.generateName)"
            )
        )
        == []
    )
    (error,) = schema_errors(with_rules(spec_schema(v=STRING), "has(self.metadata.labels)"))
    assert "undefined field 'labels'" in error


def test_errors_of_children_come_first() -> None:
    schema = spec_schema(v=with_rules(STRING, "self"))
    schema["properties"]["spec"] = with_rules(schema["properties"]["spec"], "self")
    assert [error.partition(": ")[0] for error in schema_errors(schema)] == [
        f"{RULE}.rule",
        "S.properties[spec].x-kubernetes-validations[0].rule",
    ]


class TestOldSelf:
    def test_requires_a_correlatable_node(self) -> None:
        items = with_rules({"type": "object", "properties": {"a": STRING}}, "self == oldSelf")
        assert schema_errors(spec_schema(v={"type": "array", "maxItems": 2, "items": items})) == [
            (
                f'{V}.items.x-kubernetes-validations[0].rule: Invalid value: "self == oldSelf":'
                f" oldSelf cannot be used on the uncorrelatable portion of the schema within {V}"
            )
        ]

    @pytest.mark.parametrize("kind", [{"x-kubernetes-map-type": "atomic"}, {"x-kubernetes-map-type": "granular"}, {}])
    def test_properties_are_always_correlatable(self, kind: Schema) -> None:
        assert (
            schema_errors(
                spec_schema(v={"type": "object", "properties": {"a": with_rules(STRING, "self == oldSelf")}, **kind})
            )
            == []
        )

    def test_any_variable_named_old_self_makes_a_transition_rule(self) -> None:
        rule = {"rule": "[1].all(oldSelf, oldSelf > 0)", "optionalOldSelf": True}
        assert schema_errors(spec_schema(v=with_rules(STRING, rule))) == []

    @pytest.mark.parametrize("value", [True, False])
    def test_optional_old_self_requires_old_self(self, value: bool) -> None:
        rule = {"rule": "self != ''", "optionalOldSelf": value}
        assert schema_errors(spec_schema(v=with_rules(STRING, rule))) == [
            f"{RULE}.optionalOldSelf: Invalid value: {str(value).lower()}: may not be set if oldSelf is not used in rule"
        ]


class TestCosts:
    def test_the_expression_limit(self) -> None:
        assert schema_errors(
            spec_schema(
                v={"type": "array", "maxItems": 40, "items": with_rules({"type": "string"}, "self.contains('xyz')")}
            )
        ) == [
            (
                f"{V}.items.x-kubernetes-validations[0].rule: Forbidden: estimated rule cost exceeds budget by factor of 1.258296x"
                " (try simplifying the rule, or adding maxItems, maxProperties, and maxLength where arrays, maps, and strings are declared)"
            )
        ]

    def test_an_unchanged_schema_is_exempt_from_the_expression_limit(self) -> None:
        schema = spec_schema(
            v={"type": "array", "maxItems": 40, "items": with_rules({"type": "string"}, "self.contains('xyz')")}
        )
        assert len(schema_errors(schema)) == 1
        assert schema_errors(schema, enforce_expression_limit=False) == []

    def test_the_schema_limit(self) -> None:
        field = with_rules(
            {"type": "array", "maxItems": 30, "items": {"type": "string"}}, "self.all(x, x.contains('xyz'))"
        )
        found = schema_errors(spec_schema(**{f"v{number}": field for number in range(12)}))
        assert len(found) == 5
        assert found[0] == (
            "S.properties[spec].properties[v0].x-kubernetes-validations[0].rule: Forbidden:"
            " contributed to estimated rule cost total exceeding cost limit for entire OpenAPIv3 schema"
        )
        assert found[-1].startswith(
            "S: Forbidden: x-kubernetes-validations estimated rule cost total for entire OpenAPIv3 schema exceeds budget by factor of 1.1"
        )

    def test_message_expression_cost_is_not_multiplied_by_cardinality(self) -> None:
        rule = {"rule": "true", "messageExpression": "'bad: ' + self"}
        assert schema_errors(spec_schema(v={"type": "array", "items": with_rules({"type": "string"}, rule)})) == []


def test_new_functions_are_allowed_only_in_existing_rules() -> None:
    rule = "isSemver(self)"
    schema = spec_schema(v=with_rules(STRING, rule))
    assert len(schema_errors(schema, kube=V1_33)) == 1
    assert schema_errors(schema, kube=V1_33, known=ExistingRules(frozenset({rule}))) == []


class TestDefaults:
    def test_a_default_must_obey_the_rules_of_its_node_and_below(self) -> None:
        node = {"type": "object", "default": {"a": "x"}, "properties": {"a": with_rules(STRING, "self == 'y'")}}
        assert schema_errors(spec_schema(v=node)) == [f"{V}.default.a: Invalid value: \"x\": failed rule: self == 'y'"]

    def test_defaults_are_validated_as_updates_and_as_creates(self) -> None:
        rule = {"rule": "oldSelf.hasValue()", "optionalOldSelf": True}
        assert schema_errors(spec_schema(v=with_rules({**STRING, "default": "x"}, rule))) == [
            f'{V}.default: Invalid value: "x": failed rule: oldSelf.hasValue()'
        ]


def test_rules_on_items_of_a_non_array_are_rejected_if_an_ancestor_has_rules() -> None:
    odd = {"type": "object", "items": with_rules(STRING, "self != ''")}
    assert schema_errors(spec_schema(v=odd)) == []
    assert schema_errors(spec_schema(v=with_rules(odd, "true"))) == [
        f"{V}.items.x-kubernetes-validations: Internal error: failed to convert to declType for CEL validation rules"
    ]
