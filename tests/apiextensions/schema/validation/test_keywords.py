"""The errors for each OpenAPI keyword."""

from typing import Any

import pytest

from crdkit.apiextensions.schema.compiled import CompiledSchema
from crdkit.apimachinery.meta.version import V1_33, V1_36, V1_37
from tests.support.apiextensions.schemas import errors_of, schema_of

INT = {"type": "integer"}
STRING = {"type": "string"}


@pytest.mark.parametrize(
    ("field", "value", "errors"),
    [
        (STRING, 5, ['spec.v: Invalid value: "integer": spec.v in body must be of type string: "integer"']),
        (STRING, None, ['spec.v: Invalid value: "null": spec.v in body must be of type string: "null"']),
        ({**STRING, "nullable": True}, None, []),
        (
            {"x-kubernetes-int-or-string": True},
            True,
            ['spec.v: Invalid value: "boolean": spec.v in body must be of type integer,string: "boolean"'],
        ),
        ({**STRING, "maxLength": 3}, "é" * 4, ["spec.v: Too long: may not be more than 3 bytes"]),
        ({**STRING, "maxLength": 3}, "é" * 3, []),
        ({**STRING, "maxLength": 1, "pattern": "^x"}, "ab", ["spec.v: Too long: may not be more than 1 byte"]),
        (
            {**STRING, "minLength": 3},
            "ab",
            ['spec.v: Invalid value: "ab": spec.v in body should be at least 3 chars long'],
        ),
        ({**STRING, "pattern": "^x"}, "a\x00", ["spec.v: Invalid value: \"a\\x00\": spec.v in body should match '^x'"]),
        ({**STRING, "enum": ["b", "a"]}, "c", ['spec.v: Unsupported value: "c": supported values: "b", "a"']),
        (
            {"x-kubernetes-preserve-unknown-fields": True, "enum": [["a"], None, 1]},
            "c",
            ['spec.v: Unsupported value: "c": supported values: "[\\"a\\"]", "null", "1"'],
        ),
        (
            {**INT, "nullable": True, "enum": [None]},
            None,
            ['spec.v: Unsupported value: null: supported values: "null"'],
        ),
        ({**INT, "minimum": 3}, 2, ["spec.v: Invalid value: 2: spec.v in body should be greater than or equal to 3"]),
        (
            {**INT, "minimum": 3, "exclusiveMinimum": True},
            3,
            ["spec.v: Invalid value: 3: spec.v in body should be greater than 3"],
        ),
        (
            {**INT, "maximum": 3, "exclusiveMaximum": True},
            3,
            ["spec.v: Invalid value: 3: spec.v in body should be less than 3"],
        ),
        ({**INT, "multipleOf": 4}, 6, ["spec.v: Invalid value: 6: spec.v in body should be a multiple of 4"]),
        (
            {"type": "number", "maximum": 1234567.5},
            12345678.25,
            ["spec.v: Invalid value: 1.234567825e+07: spec.v in body should be less than or equal to 1.2345675e+06"],
        ),
        (
            {"type": "number", "multipleOf": 0.1},
            4,
            ["spec.v: Invalid value: 0: factor MultipleOf declared for spec.v must be positive: 0"],
        ),
        (
            {"type": "array", "items": INT, "minItems": 2},
            [1],
            ["spec.v: Invalid value: 1: spec.v in body should have at least 2 items"],
        ),
        ({"type": "array", "items": INT, "maxItems": 1}, [1, 2], ["spec.v: Too many: 2: must have at most 1 item"]),
        (
            {"type": "array", "items": INT},
            [1, "x", None],
            [
                'spec.v[1]: Invalid value: "string": spec.v[1] in body must be of type integer: "string"',
                'spec.v[2]: Invalid value: "null": spec.v[2] in body must be of type integer: "null"',
            ],
        ),
        (
            {"type": "object", "additionalProperties": INT, "maxProperties": 1},
            {"a": 1, "b": 2},
            ["spec.v: Too many: 2: must have at most 1 item"],
        ),
        (
            {"type": "object", "additionalProperties": INT, "minProperties": 2},
            {"k.1": "x"},
            [
                "spec.v: Invalid value: 1: spec.v in body should have at least 2 properties",
                'spec.v.k.1: Invalid value: "string": spec.v.k.1 in body must be of type integer: "string"',
            ],
        ),
        ({"type": "object", "properties": {"a": INT}, "required": ["a", "b"]}, {"a": 1}, ["spec.v.b: Required value"]),
        (
            {"type": "object", "additionalProperties": False},
            {"a": 1},
            ['spec.v: Invalid value: "a": spec.v.a in body is a forbidden property'],
        ),
        (
            {"type": "array", "items": STRING, "x-kubernetes-list-type": "set"},
            ["a", "b", "a", "a"],
            ['spec.v[2]: Duplicate value: "a"'],
        ),
        ({"type": "array", "items": {"type": "number"}, "x-kubernetes-list-type": "set"}, [1, 1.0], []),
        (
            {
                "type": "object",
                "additionalProperties": {
                    "type": "array",
                    "items": {"type": "object", "properties": {"name": STRING}},
                    "x-kubernetes-list-type": "map",
                    "x-kubernetes-list-map-keys": ["name"],
                },
            },
            {"k.1": [{"name": "a"}, {"name": "a"}, {}, {}]},
            ['spec.v[k.1][1]: Duplicate value: {"name":"a"}', "spec.v[k.1][3]: Duplicate value: {}"],
        ),
    ],
)
def test_error_messages(field: dict[str, Any], value: object, errors: list[str]) -> None:
    assert errors_of(field, value) == errors


@pytest.mark.parametrize(
    ("field", "value", "errors"),
    [
        (
            {"anyOf": [{"required": ["a"]}, {"required": ["b"], "properties": {"c": {"minimum": 3}}}]},
            {"c": 1},
            [
                '<nil>: Invalid value: "": "spec.v" must validate at least one schema (anyOf)',
                "spec.v.c: Invalid value: 1: spec.v.c in body should be greater than or equal to 3",
                "spec.v.b: Required value",
            ],
        ),
        (
            {"oneOf": [{"required": ["a"]}, {"required": ["b"]}]},
            {"a": 1, "b": 1},
            [
                '<nil>: Invalid value: "": "spec.v" must validate one and only one schema (oneOf). Found 2 valid alternatives'
            ],
        ),
        (
            {"oneOf": [{"required": ["a"]}, {"required": ["b"]}]},
            {},
            [
                '<nil>: Invalid value: "": "spec.v" must validate one and only one schema (oneOf). Found none valid',
                "spec.v.a: Required value",
            ],
        ),
        (
            {"allOf": [{"required": ["a"]}, {"required": ["b"]}]},
            {"a": 1},
            ["spec.v.b: Required value", '<nil>: Invalid value: "": "spec.v" must validate all the schemas (allOf)'],
        ),
        (
            {"allOf": [{"required": ["a"]}]},
            {},
            [
                "spec.v.a: Required value",
                '<nil>: Invalid value: "": "spec.v" must validate all the schemas (allOf). None validated',
            ],
        ),
        (
            {"not": {"required": ["a"]}},
            {"a": 1},
            ['<nil>: Invalid value: "": "spec.v" must not validate the schema (not)'],
        ),
    ],
)
def test_junctors(field: dict[str, Any], value: object, errors: list[str]) -> None:
    known = {name: {"type": "integer"} for name in "abc"}
    assert errors_of({"type": "object", "properties": known, **field}, value) == errors


CHECKED = '<nil>: Invalid value: "": Checked value must be of type integer'


@pytest.mark.parametrize(
    ("field", "value", "new", "old"),
    [
        (
            INT,
            1.5,
            [
                'spec.v: Invalid value: "number": spec.v in body must be of type integer: "number"',
                f"{CHECKED} (default format) in spec.v",
            ],
            ['spec.v: Invalid value: "number": spec.v in body must be of type integer: "number"'],
        ),
        ({**INT, "format": "int32"}, 2**31, [f"{CHECKED} with format int32 in spec.v"], []),
        (
            {**INT, "maximum": 1.9},
            1,
            ['<nil>: Invalid value: "": Maximum boundary value must be of type integer (default format) in spec.v'],
            [],
        ),
        (INT, 1.0000000000001, [f"{CHECKED} (default format) in spec.v"], []),
        (INT, 1e15, [], []),
        (
            {"type": "number", "multipleOf": 0.01},
            4.02,
            [],
            ["spec.v: Invalid value: 4.02: spec.v in body should be a multiple of 0.01"],
        ),
        (
            {**STRING, "maxLength": 1},
            "ab",
            ["spec.v: Too long: may not be more than 1 byte"],
            ["spec.v: Too long: may not be more than 1 bytes"],
        ),
        (
            {**STRING, "format": "k8s-short-name"},
            "A",
            ['spec.v: Invalid value: "A": spec.v in body must be of type k8s-short-name: "A"'],
            [],
        ),
        (
            {"type": "boolean", "format": "date"},
            "x",
            ['spec.v: Invalid value: "string": spec.v in body must be of type boolean: "string"'],
            ['spec.v: Invalid value: "x": spec.v in body must be of type date: "x"'],
        ),
        (
            {"type": "array", "items": {"type": "array", "items": INT}, "x-kubernetes-list-type": "set"},
            [[1], [1]],
            ["spec.v[1]: Duplicate value: [1]"],
            ["spec.v[1]: Duplicate value: []interface {}{1}"],
        ),
    ],
)
def test_versions_differ(field: dict[str, Any], value: object, new: list[str], old: list[str]) -> None:
    assert errors_of(field, value, kube=V1_37) == new
    assert errors_of(field, value, kube=V1_33) == old


def test_errors_at_the_root_have_no_name() -> None:
    schema = schema_of(INT, minProperties=2, required=["spec", "other"])
    actual = CompiledSchema(schema, kube=V1_36).validate({"spec": {}})
    assert [error.text(V1_36) for error in actual] == [
        "<nil>: Invalid value: 1:  in body should have at least 2 properties",
        "other: Required value",
    ]


def test_status_errors_use_names_relative_to_status() -> None:
    compiled = CompiledSchema(
        {"type": "object", "properties": {"status": {"type": "object", "properties": {"load": INT}}}}, kube=V1_36
    )
    actual = compiled.validate_status({"spec": "not looked at", "status": {"load": "x"}})
    assert [error.text(V1_36) for error in actual] == [
        'status.load: Invalid value: "string": load in body must be of type integer: "string"'
    ]
    actual = compiled.validate_status({"status": []})
    assert [error.text(V1_36) for error in actual] == [
        'status: Invalid value: "array":  in body must be of type object: "array"'
    ]
    assert compiled.validate_status({"spec": {}}) == []


@pytest.mark.parametrize(
    ("field", "value", "blocks"),
    [
        (STRING, 1, True),
        ({**STRING, "maxLength": 1}, "ab", True),
        ({**STRING, "enum": ["a"]}, "b", True),
        ({**STRING, "format": "date"}, "b", True),
        ({**STRING, "pattern": "a"}, "b", False),
        ({**INT, "minimum": 2}, 1, False),
        ({"type": "array", "items": STRING, "x-kubernetes-list-type": "set"}, ["a", "a"], False),
    ],
)
def test_some_errors_block_rules(field: dict[str, Any], value: object, *, blocks: bool) -> None:
    compiled = CompiledSchema(schema_of(field), kube=V1_36)
    assert compiled.blocks_rules(compiled.validate({"spec": {"v": value}})) is blocks


HOSTILE_STRINGS = ('"', "'", '"""', "\\", "\n", "{v}", "__import__('os')", "v", "return True", "#")


@pytest.mark.parametrize("text", HOSTILE_STRINGS)
def test_schema_strings_cannot_inject_code(text: str) -> None:
    field = {
        "type": "object",
        "properties": {text: {"type": "string", "enum": [text, "ok"], "default": text}},
        "required": [text],
        "anyOf": [{"required": [text]}],
    }
    compiled = CompiledSchema(schema_of(field), kube=V1_36)
    obj: dict[str, Any] = {"spec": {"v": {}}}
    compiled.apply_defaults(obj)
    assert obj == {"spec": {"v": {text: text}}}
    assert compiled.prune(obj) == []
    assert compiled.validate(obj) == []
    assert len(compiled.validate({"spec": {"v": {text: "other"}}})) == 1
