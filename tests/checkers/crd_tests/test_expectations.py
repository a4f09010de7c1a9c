"""The format of test cases, and the comparison of a write's result with what a case expects."""

import pytest

from crdkit.apimachinery.meta.errors import Check
from crdkit.apimachinery.meta.paths import ROOT
from crdkit.checkers.crd_tests.expectations import failures
from crdkit.checkers.crd_tests.file_format import json_schema, validate_case, validate_suite
from crdkit.checkers.dry_run.result import ValidationError, ValidationResult

ACCEPTED = ValidationResult(201, {"a": [{"b": 1, "c": True}], "d": "é"}, warnings=["old version", "odd name"])
NO_KEY = 'spec: Invalid value: "object": no such key: a evaluating rule: a must be positive'
CASE = {"name": "a", "object": {}}
RULES_NOT_CHECKED = "some validation rules were not checked"
NOT_TEXT = "must be a non-empty string; quote it if it contains a colon"


def rejected(*messages):
    checks = {RULES_NOT_CHECKED: Check(has_run=False), NO_KEY: Check(problem="no such key: a evaluating rule: ")}
    errors = [ValidationError("", text, "", _check=checks.get(text, Check())) for text in messages]
    return ValidationResult(422, None, errors)


@pytest.mark.parametrize(
    ("expect", "result", "expected"),
    [
        ({}, ACCEPTED, []),
        ({"errors": []}, ACCEPTED, []),
        ({"errors": ["a", "b"]}, ACCEPTED, ['expected an error containing "a", but the object was accepted']),
        ({"warnings": ["odd", "old"]}, ACCEPTED, []),
        ({"warnings": ["old"]}, ACCEPTED, ["unexpected warning: odd name"]),
        ({"warnings": []}, ACCEPTED, ["unexpected warning: old version", "unexpected warning: odd name"]),
        ({"object": {"a": [{"b": 1.0}], "missing": None}}, ACCEPTED, []),
        (
            {"object": {"a": [{"b": 2, "c": 1}]}},
            ACCEPTED,
            ["a[0].b: expected 2, got 1", "a[0].c: expected 1, got true"],
        ),
        ({"object": {"d": {}, "e": []}}, ACCEPTED, ['d: expected {}, got "é"', "e: expected [], got no value"]),
        ({"object": {"a": 1}}, rejected("bad"), ["unexpected error: bad"]),
        ({"errors": ["big", "odd"]}, rejected("too odd", "too big"), []),
        ({"errors": ["big"]}, rejected("too big", RULES_NOT_CHECKED), []),
        ({"errors": ["big"]}, rejected("too odd"), ['no error contains "big"', "unexpected error: too odd"]),
    ],
)
def test_failures(expect, result, expected):
    assert list(failures(expect, result)) == expected


@pytest.mark.parametrize(
    ("fragment", "is_met"),
    [
        ("no such key", True),
        ("evaluating rule", True),
        ("rule: a must be positive", True),
        ('"object": no such key', True),
        ("a", True),
        ("must be positive", False),
        (": a must be positive", False),
        ("spec: Invalid value", False),
        ("other", False),
    ],
)
def test_evaluation_error_must_be_expected_by_its_reason(fragment, is_met):
    unmet = [f'no error contains "{fragment}"', f"unexpected evaluation error: {NO_KEY}"]
    assert list(failures({"errors": [fragment]}, rejected(NO_KEY))) == ([] if is_met else unmet)


@pytest.mark.parametrize(
    ("fields", "expected"),
    [
        ({"old": {}, "subresource": "status", "expect": {"errors": [], "object": {}}}, []),
        ({"old": {}, "subresource": "scale"}, ["subresource: must be status, and needs an old object"]),
        ({"name": 1, "expect": []}, ["name: must be a string", "expect: must be a mapping"]),
        ({"expect": {"errors": "a"}}, ["expect.errors: must be a list"]),
        (
            {"expect": {"errors": ["a", ""], "warnings": [1]}},
            [f"expect.errors[1]: {NOT_TEXT}", f"expect.warnings[0]: {NOT_TEXT}"],
        ),
    ],
)
def test_format_of_a_case(fields, expected):
    assert [f"{path}: {message}" for path, message in validate_case(CASE | fields, ROOT)] == expected


@pytest.mark.parametrize(
    ("suite", "expected"),
    [
        ({"crd": "a", "cases": [CASE], "base": {}}, []),
        ({"crd": ""}, ["cases: is required", "crd: must not be empty"]),
        (
            {"cases": [CASE], "bases": {}},
            ["bases: unknown field; expected one of crd, base, cases", "crd: is required"],
        ),
    ],
)
def test_format_of_a_suite(suite, expected):
    assert [f"{path}: {message}" for path, message in validate_suite(suite)] == expected


def test_json_schema_requires_the_same_fields():
    suite = json_schema()
    case = suite["properties"]["cases"]["items"]
    assert (suite["required"], case["required"]) == (["crd", "cases"], ["name", "object"])
    assert case["properties"]["expect"]["additionalProperties"] is False
