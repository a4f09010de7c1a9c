import pytest

from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apimachinery.meta.version import V1_33
from tests.support.apiextensions.checks import field, schema_errors

V = "S.properties[spec].properties[v]"
PATTERN: list[JsonObject] = [{"type": "integer"}, {"type": "string"}]


@pytest.mark.parametrize(
    ("keyword", "value", "expected"),
    [
        ("type", "string", "empty"),
        ("title", "t", "empty"),
        ("description", "d", "empty"),
        ("default", 0, "undefined"),
        ("nullable", True, "false"),
        ("additionalProperties", {"minimum": 1}, "undefined"),
        ("additionalProperties", True, "undefined"),
        ("x-kubernetes-preserve-unknown-fields", True, "false"),
        ("x-kubernetes-int-or-string", True, "false"),
        ("x-kubernetes-validations", [{"rule": "true"}], "empty"),
    ],
)
@pytest.mark.parametrize("junctor", ["allOf", "anyOf", "oneOf", "not"])
def test_branches_reject_structural_keywords(junctor: str, keyword: str, value: Json, expected: str) -> None:
    branch: JsonObject = {keyword: value}
    at = f"{V}.not" if junctor == "not" else f"{V}.{junctor}[0]"
    schema = field({"type": "object", junctor: branch if junctor == "not" else [branch]})
    assert schema_errors(schema) == [f"{at}.{keyword}: Forbidden: must be {expected} to be structural"]


@pytest.mark.parametrize(
    "branch", [{"additionalProperties": False}, {"nullable": False}, {"title": ""}, {"example": 1}, {"minimum": 1}]
)
def test_a_branch_may_validate_and_have_empty_keywords(branch: JsonObject) -> None:
    assert schema_errors(field({"type": "object", "anyOf": [branch]})) == []


def test_branches_may_not_specify_metadata() -> None:
    schema = field({"type": "object", "not": {"properties": {"metadata": {"required": ["a"]}}}})
    assert schema_errors(schema) == [
        f"{V}.not.properties[metadata]: Forbidden: must not be specified in a nested context"
    ]


@pytest.mark.parametrize("node", [{"anyOf": PATTERN}, {"allOf": [{"anyOf": PATTERN, "minimum": 1}, {"maximum": 2}]}])
def test_int_or_string_allows_explicit_type_branches(node: JsonObject) -> None:
    assert schema_errors(field({"x-kubernetes-int-or-string": True, **node})) == []


def test_int_or_string_branch_allows_additional_properties_false() -> None:
    assert (
        schema_errors(
            field(
                {
                    "x-kubernetes-int-or-string": True,
                    "anyOf": [PATTERN[0] | {"additionalProperties": False}, PATTERN[1]],
                }
            )
        )
        == []
    )


@pytest.mark.parametrize("empty", [{"required": []}, {"properties": {}}])
def test_empty_keywords_defeat_the_int_or_string_exception(empty: JsonObject) -> None:
    assert schema_errors(field({"x-kubernetes-int-or-string": True, "anyOf": [PATTERN[0] | empty, PATTERN[1]]})) == [
        f"{V}.anyOf[{index}].type: Forbidden: must be empty to be structural" for index in (0, 1)
    ]


def test_the_int_or_string_exception_needs_an_exact_match() -> None:
    assert schema_errors(field({"x-kubernetes-int-or-string": True, "anyOf": PATTERN[::-1]})) == [
        f"{V}.anyOf[0].type: Forbidden: must be empty to be structural",
        f"{V}.anyOf[1].type: Forbidden: must be empty to be structural",
    ]
    later = {"x-kubernetes-int-or-string": True, "allOf": [{"minimum": 1}, {"anyOf": PATTERN}]}
    assert schema_errors(field(later)) == [
        f"{V}.allOf[1].anyOf[0].type: Forbidden: must be empty to be structural",
        f"{V}.allOf[1].anyOf[1].type: Forbidden: must be empty to be structural",
    ]


def test_1_33_ignores_examples_in_int_or_string_branches() -> None:
    schema = field(
        {"x-kubernetes-int-or-string": True, "anyOf": [{"type": "integer", "example": 1}, {"type": "string"}]}
    )
    assert schema_errors(schema, kube=V1_33) == []
    assert schema_errors(schema) == [
        f"{V}.anyOf[0].type: Forbidden: must be empty to be structural",
        f"{V}.anyOf[1].type: Forbidden: must be empty to be structural",
    ]


def test_patterns_must_be_valid_go_regexps() -> None:
    schema = field({"type": "integer", "pattern": "(?!a)", "not": {"pattern": "a**"}})
    assert schema_errors(schema) == [
        (
            f'{V}.not.pattern: Invalid value: "a**": must be a valid regular expression, but isn\'t: '
            "error parsing regexp: invalid nested repetition operator: `**`"
        ),
        (
            f'{V}.pattern: Invalid value: "(?!a)": must be a valid regular expression, but isn\'t: '
            "error parsing regexp: invalid or unsupported Perl syntax: `(?!`"
        ),
    ]
