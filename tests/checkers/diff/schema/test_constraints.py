"""Which changes to bounds, patterns, formats, enums and junctors count as safe before any example is tried."""

import pytest

from crdkit.apiextensions.schema.structural import build
from crdkit.apimachinery.meta.version import DEFAULT
from crdkit.checkers.diff.schema.constraints import Constraints, show
from crdkit.checkers.samples.nodes import Node
from tests.support.checkers.widgets import (
    INT_OR_STRING,
    PRESERVE,
    SET,
    array,
    boolean,
    integer,
    mapping,
    number,
    string,
    struct,
)

AB = {"a": integer(), "b": integer()}
HAS_A, HAS_B, HAS_PRUNED = ({"required": [name]} for name in ("a", "b", "pruned"))
REQUIRES_A = struct(AB, **HAS_A)
LETTERS = string(pattern="^[a-z]{2,8}$")
CHOICE = string(enum=["a", "b"])


def differences(old, keywords):
    return list(Constraints(*(Node(build(it), DEFAULT) for it in (old, old | keywords)), ()).differences())


def none_of(*branches):
    return {"not": {"anyOf": list(branches)}}


@pytest.mark.parametrize(
    ("old", "safe", "unsafe"),
    [
        (string(), {"minLength": 0}, {"minLength": 1}),
        (string(minLength=3), {"minLength": 2}, {"minLength": 4}),
        (string(maxLength=3), {"maxLength": 4}, {"maxLength": 2}),
        (string(maxLength=3), {"maxLength": None}, {"maxLength": 0}),
        (string(), {"maxItems": 1}, {"maxLength": 9}),
        (INT_OR_STRING, {"minLength": 0}, {"maxLength": 9}),
        (string(format="uuid"), {"minLength": 32}, {"minLength": 33}),
        (string(format="uuid"), {"maxLength": 36}, {"maxLength": 35}),
        (string(format="date"), {"maxLength": 10}, {"maxLength": 9}),
        (PRESERVE | {"format": "date"}, {"minItems": 0}, {"maxItems": 10}),
        (string("self != ''"), {"minLength": 1}, {"minLength": 2}),
        (LETTERS, {"minLength": 2}, {"minLength": 3}),
        (LETTERS, {"maxLength": 8}, {"maxLength": 7}),
        (string(enum=["a", "bb"]), {"maxLength": 2}, {"maxLength": 1}),
        (string(enum=["a", "bb", "ccc"], maxLength=2), {"pattern": "^[ab]"}, {"pattern": "^a"}),
        (array(string(), minItems=2), {"minItems": 1}, {"minItems": 3}),
        (array(CHOICE, **SET), {"maxItems": 2}, {"maxItems": 1}),
        (array(CHOICE), {"minItems": 0}, {"maxItems": 2}),
        (array(string(), **SET), {"minItems": 0}, {"maxItems": 2}),
        (array(CHOICE | {"nullable": True}, **SET), {"minItems": 0}, {"maxItems": 2}),
        (struct(AB, required=["a", "a"]), {"minProperties": 1}, {"minProperties": 2}),
        (struct(AB), {"maxProperties": 2}, {"maxProperties": 1}),
        (struct(AB, **PRESERVE), {"minProperties": 0}, {"maxProperties": 2}),
        (mapping(string(), maxProperties=2), {"maxProperties": 3}, {"maxProperties": 1}),
        (integer(minimum=1), {"minimum": 0}, {"minimum": 2}),
        (integer(maximum=1), {"maximum": 2}, {"maximum": 0}),
        (integer(maximum=1), {"maximum": None}, {"exclusiveMaximum": True}),
        (integer(maximum=5, exclusiveMaximum=True), *({"maximum": n, "exclusiveMaximum": False} for n in (4, 3))),
        (number(maximum=5, exclusiveMaximum=True), *({"maximum": n, "exclusiveMaximum": False} for n in (5, 4))),
        (number(minimum=0.5), {"minimum": 0.25}, {"minimum": 0.75}),
        (number(minimum=0.5), {"minimum": None}, {"exclusiveMinimum": True}),
        (string(), {"maximum": 1}, {"pattern": "a"}),
        (string(), {"multipleOf": 2}, {"format": "date"}),
        (INT_OR_STRING, {"pattern": ".*"}, {"maximum": 1}),
        (INT_OR_STRING, {"format": "unrecognized"}, {"pattern": "a"}),
        (integer(), {"multipleOf": 1}, {"multipleOf": 2}),
        (integer(multipleOf=6), {"multipleOf": 3}, {"multipleOf": 4}),
        (integer(multipleOf=6), {"multipleOf": None}, {"multipleOf": 1.5}),
        (integer(multipleOf=6), {"multipleOf": 2}, {"multipleOf": -2}),
        (number(), {"pattern": "a"}, {"multipleOf": 1}),
        (LETTERS, {"pattern": "^[a-z]+$"}, {"pattern": "^[a-y]+$"}),
        (string(pattern="(?i)a"), {"pattern": ""}, {"pattern": "(?i)b"}),
        (string(format="date"), {"format": ""}, {"format": "date-time"}),
        (string(), {"format": "password"}, {"format": "byte"}),
        (number(), {"format": "double"}, {"format": "float"}),
        (integer(), {"format": "int64"}, {"format": "int32"}),
        (integer(minimum=-(2**31), maximum=2**31 - 1), {"format": "int32"}, {"maximum": 0}),
        (integer(minimum=0), {"format": "int64"}, {"format": "int32"}),
        (integer(minimum=0, maximum=2**31), {"format": "int64"}, {"format": "int32"}),
        (integer(minimum=-(2**31) - 1, maximum=0), {"format": "int64"}, {"format": "int32"}),
        (INT_OR_STRING | {"minimum": -(2**31), "maximum": 2**31 - 1}, {"format": "int32"}, {"format": "date"}),
        (CHOICE, {"enum": ["a", "b", "c"]}, {"enum": ["a"]}),
        (number(enum=[1, 2]), {"enum": []}, {"enum": [1]}),
        (boolean(), {"enum": [True, False]}, {"enum": [True]}),
        (boolean(nullable=True), {"minLength": 1}, {"enum": [True, False]}),
        (number(), {"format": "double"}, {"enum": [1]}),
        (struct(AB, allOf=[HAS_A, HAS_B]), {"allOf": [HAS_B]}, {"allOf": [HAS_A, HAS_PRUNED]}),
        (REQUIRES_A, {"allOf": [HAS_A]}, {"allOf": [HAS_A, HAS_B]}),
        (REQUIRES_A, {"allOf": [{"type": "object"}]}, {"allOf": [{"type": "string"}]}),
        (REQUIRES_A, {"anyOf": [HAS_A, HAS_B]}, {"anyOf": [HAS_A | {"minProperties": 2}]}),
        (struct(AB, anyOf=[HAS_A, HAS_B]), {"anyOf": [HAS_B, HAS_A, HAS_PRUNED]}, {"anyOf": [HAS_A]}),
        (struct(AB, oneOf=[HAS_A, HAS_B]), {"anyOf": [HAS_A, HAS_B]}, {"anyOf": [HAS_A]}),
        (INT_OR_STRING, {"anyOf": [integer(), string()]}, {"anyOf": [integer()]}),
        (PRESERVE, {"anyOf": [{}]}, {"anyOf": [integer(), string()]}),
        (struct(AB, oneOf=[HAS_A]), {"oneOf": [HAS_PRUNED, HAS_A]}, {"oneOf": [HAS_A, HAS_B]}),
        (struct(AB, oneOf=[HAS_A, HAS_B]), {"oneOf": []}, {"oneOf": [HAS_A]}),
        (struct(AB, oneOf=[HAS_A, HAS_B]), {"oneOf": [HAS_B, HAS_A]}, {"oneOf": [HAS_A, HAS_B, HAS_B]}),
        (REQUIRES_A, {"oneOf": [HAS_A, HAS_PRUNED]}, {"oneOf": [HAS_A, HAS_B]}),
        (REQUIRES_A, {"oneOf": [HAS_A]}, {"oneOf": [HAS_PRUNED]}),
        (
            struct(AB, oneOf=[HAS_A, none_of(HAS_A)]),
            {"oneOf": [HAS_A, none_of(HAS_A, HAS_PRUNED)]},
            {"oneOf": [HAS_A, none_of(HAS_A, HAS_B)]},
        ),
        (struct(AB), {"not": {"required": ["a", "pruned"]}}, {"not": HAS_A}),
        (string(**{"not": {"enum": ["a"]}}), {"not": None}, {"not": HAS_PRUNED}),
    ],
    ids=str,
)
def test_change_is_compatible_only_if_every_valid_value_stays_valid(old, safe, unsafe):
    assert [it.verdict for it in differences(old, safe)] == ["compatible"]
    assert [(it.verdict, bool(it.probe)) for it in differences(old, unsafe)] == [("review", True)]


@pytest.mark.parametrize(
    ("old", "keywords", "messages"),
    [
        (string(minLength=1), {"minLength": None, "maxLength": 2}, ["minLength 1 removed", "maxLength 2 added"]),
        (integer(minimum=1), {"minimum": 2}, ["minimum changed from 1 to 2"]),
        (
            integer(),
            {"maximum": 2, "exclusiveMaximum": True},
            ["maximum 2 added, exclusiveMaximum changed from false to true"],
        ),
        (string(pattern="a"), {"pattern": "", "format": "date"}, ['pattern "a" removed', 'format "date" added']),
        (string(format="date"), {"pattern": "é", "format": ""}, ['pattern "é" added', 'format "date" removed']),
        (CHOICE, {"enum": ["b", "c"]}, ['enum values ["a"] removed', 'enum values ["c"] added']),
        (CHOICE, {"enum": ["b", "a"]}, []),
        (CHOICE, {"enum": []}, ['enum ["a", "b"] removed']),
        (string(), {"enum": ["a"]}, ['enum ["a"] added']),
        (
            struct(AB, allOf=[HAS_A], anyOf=[HAS_A]),
            {"allOf": [HAS_B], "anyOf": [], "oneOf": [HAS_A]},
            ["allOf changed", "anyOf removed", "oneOf added"],
        ),
    ],
    ids=str,
)
def test_messages(old, keywords, messages):
    assert [found.message.partition(" (digest ")[0] for found in differences(old, keywords)] == messages


def test_long_values_are_shortened():
    assert show("a" * 118) == f'"{"a" * 118}"'
    assert show("a" * 119) == f'"{"a" * 119}... (digest 67f00d9a)'
