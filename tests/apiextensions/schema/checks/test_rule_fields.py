from collections.abc import Sequence

import pytest

from crdkit.apiextensions.schema.checks import Position, RuleSite
from crdkit.apiextensions.schema.structural import Structural
from crdkit.apimachinery.meta.errors import FieldError, invalid
from crdkit.apimachinery.meta.paths import FieldPath
from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apimachinery.meta.version import V1_33
from tests.support.apiextensions.checks import field, schema_errors, spec

RULES = "S.properties[spec].properties[v].x-kubernetes-validations[0]"


def with_rules(rule: JsonObject, **node: Json) -> JsonObject:
    return field({"type": "object", "x-kubernetes-validations": [rule], **node})


@pytest.mark.parametrize(
    ("rule", "error"),
    [
        ({}, ".rule: Required value: rule is not specified"),
        ({"rule": " \n", "message": " "}, ".rule: Required value: rule is not specified"),
        ({"rule": "true", "message": " "}, '.message: Invalid value: " ": must be non-empty if specified'),
        ({"rule": "true", "message": "a\rb"}, '.message: Invalid value: "a\\rb": must not contain line breaks'),
        ({"rule": "a\n||b"}, ".message: Required value: message must be specified if rule contains line breaks"),
        (
            {"rule": "true", "messageExpression": " "},
            ".messageExpression: Required value: messageExpression must be non-empty if specified",
        ),
        (
            {"rule": "true", "reason": "No<pe"},
            (
                '.reason: Unsupported value: "No\\u003cpe": supported values: '
                '"FieldValueDuplicate", "FieldValueForbidden", "FieldValueInvalid", "FieldValueRequired"'
            ),
        ),
        ({"rule": "true", "fieldPath": "a"}, '.fieldPath: Invalid value: "a": must be a valid path'),
    ],
)
def test_invalid_rule_fields(rule: JsonObject, error: str) -> None:
    assert schema_errors(with_rules(rule)) == [RULES + error]


@pytest.mark.parametrize("rule", [{"rule": "\ntrue\n", "message": "\nm\n"}, {"rule": "a\n||b", "message": "m"}])
def test_surrounding_line_breaks_are_allowed(rule: JsonObject) -> None:
    assert schema_errors(with_rules(rule)) == []


def test_field_path_must_name_a_field() -> None:
    assert (
        schema_errors(
            with_rules(
                {"rule": "true", "fieldPath": "['a.b'].c"},
                properties={"a.b": {"type": "object", "properties": {"c": {"type": "string"}}}},
            )
        )
        == []
    )
    assert schema_errors(with_rules({"rule": "true", "fieldPath": " \n"})) == [
        f'{RULES}.fieldPath: Invalid value: " \\n": must be a valid path',
        f'{RULES}.fieldPath: Invalid value: " \\n": must be non-empty if specified',
        f'{RULES}.fieldPath: Invalid value: " \\n": must not contain line breaks',
    ]


def test_1_33_repeats_the_field_name() -> None:
    rule = {"rule": "true", "message": "a\nb", "fieldPath": ".x"}
    assert schema_errors(with_rules(rule), kube=V1_33) == [
        f'{RULES}.fieldPath: Invalid value: ".x": fieldPath must be a valid path',
        f'{RULES}.message: Invalid value: "a\\nb": message must not contain line breaks',
    ]


class Recorder:
    """Records the rules it is asked to compile and the defaults it is asked to validate."""

    def __init__(self) -> None:
        self.sites: list[RuleSite] | None = None
        self.defaults: list[str] = []

    def compile(self, sites: Sequence[RuleSite]) -> list[FieldError]:
        self.sites = list(sites)
        return [invalid(site.at, None, "compiled") for site in sites]

    def run_on_default(self, node: Structural, default: Json, at: FieldPath, *, is_root: bool) -> list[FieldError]:
        del node, default, is_root
        self.defaults.append(str(at))
        return []


RULE: JsonObject = {"x-kubernetes-validations": [{"rule": "true"}]}


def test_children_are_compiled_first() -> None:
    recorder = Recorder()
    items = {"type": "object", **RULE}
    schema = spec({"type": "object", **RULE, "properties": {"l": {"type": "array", "items": items}}})
    assert schema_errors(schema, rules=recorder) == [
        "S.properties[spec].properties[l].items: Invalid value: null: compiled",
        "S.properties[spec]: Invalid value: null: compiled",
    ]
    assert recorder.sites
    inner, outer = recorder.sites
    assert (inner.position, str(inner.uncorrelatable), inner.parent and inner.parent.parent) == (
        Position.ITEMS,
        "S.properties[spec].properties[l]",
        outer,
    )
    assert (outer.position, outer.uncorrelatable, outer.parent and outer.parent.position) == (
        Position.PROPERTY,
        None,
        Position.ROOT,
    )


def test_only_errors_at_or_below_a_node_skip_its_rules() -> None:
    bad = {"type": "string", "uniqueItems": True}
    schema = spec({"type": "object", **RULE, "properties": {"bad": bad, "good": {"type": "string", **RULE}}})
    assert schema_errors(schema, rules=Recorder()) == [
        (
            "S.properties[spec].properties[bad].uniqueItems: Forbidden:"
            " uniqueItems cannot be set to true since the runtime complexity becomes quadratic"
        ),
        "S.properties[spec].properties[good]: Invalid value: null: compiled",
    ]


@pytest.mark.parametrize(
    "flaw", [{"type": "array"}, {"type": "integer", "default": "x"}, {"type": "string", "id": "x"}]
)
def test_structure_and_default_errors_skip_rule_compilation(flaw: JsonObject) -> None:
    recorder = Recorder()
    schema_errors({"type": "object", "properties": {"a": {"type": "string", **RULE}, "b": flaw}}, rules=recorder)
    assert recorder.sites is None


def test_rules_run_on_defaults_that_pass() -> None:
    recorder = Recorder()
    assert schema_errors(field({"type": "integer", "default": 1, **RULE}), rules=recorder) == [
        "S.properties[spec].properties[v]: Invalid value: null: compiled",
    ]
    assert recorder.defaults == ["S.properties[spec].properties[v].default"]
