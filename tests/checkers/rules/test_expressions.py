"""Selecting the field that an expression sees as ``self``, and printing the expression's value."""

import pytest

from crdkit.apimachinery.meta import paths
from crdkit.apimachinery.meta.version import DEFAULT
from crdkit.checkers.rules.expressions import (
    CompiledExpression,
    FieldPathError,
    Variables,
    field_value,
    find_field,
    format_value,
)
from tests.support.checkers.widgets import PRESERVE, array, integer, manifest, mapping, string, struct, version, widget

SPEC = struct(
    {"list": array(integer()), "map": mapping(string()), "any": PRESERVE, "period": string(format="duration")}
)
CRD = manifest(version(integer(), "v2"), version(SPEC))


def selected(path):
    obj = widget({"list": [1, 2], "map": {"a.b": "c"}, "pruned": 1})
    return field_value(obj, find_field(CRD, paths.parse(path)), is_resource=True)


@pytest.mark.parametrize(
    ("path", "value"),
    [
        (".spec.list[1]", 2),
        ("spec.map['a.b']", "c"),
        ("spec", {"list": [1, 2], "map": {"a.b": "c"}}),
    ],
)
def test_field_of_an_object(path, value):
    assert selected(path) == value


@pytest.mark.parametrize(
    ("path", "message"),
    [
        ("spec.list[*]", "does not select a single value"),
        ("spec.map.*", "does not select a single value"),
        ("spec.list[2]", "the object has no field or item 2"),
        ("spec.list[a]", "the object has no field or item 'a'"),
        ("spec.pruned", "the schema has no field spec.pruned"),
    ],
)
def test_path_that_selects_nothing(path, message):
    with pytest.raises(FieldPathError, match=message):
        selected(path)


def test_version_defaults_to_the_storage_version():
    assert [find_field(CRD, paths.parse("spec"), name).node.type for name in (None, "v1", "v2")] == [
        "object",
        "object",
        "integer",
    ]
    with pytest.raises(FieldPathError, match="has no version v3"):
        find_field(CRD, paths.parse("spec"), "v3")
    with pytest.raises(FieldPathError, match="has no storage version"):
        find_field({}, paths.parse("spec"))


def test_field_without_a_type_is_not_accessible():
    with pytest.raises(FieldPathError, match="not accessible from CEL"):
        CompiledExpression("true", Variables({}, find_field(CRD, paths.parse("spec.any"))), DEFAULT)


def test_only_self_and_old_self_have_the_type_of_the_field():
    inputs = Variables(dict.fromkeys(("self", "oldSelf", "other"), "1m"), find_field(CRD, paths.parse("spec.period")))
    expression = CompiledExpression("[dyn(self), dyn(oldSelf), other]", inputs, DEFAULT)
    assert format_value(expression.evaluate()[0]) == '[duration("60s"), duration("60s"), "1m"]'
    assert expression.estimate is None


@pytest.mark.parametrize(
    "literal",
    [
        *("false", "null", "1u", "-1", "-1.0", "1.5", '{"a": [1]}', 'timestamp("2025-01-01T00:00:00Z")'),
        *("optional.none()", 'optional.of("a")'),
    ],
)
def test_value_is_printed_as_its_literal(literal):
    assert format_value(CompiledExpression(literal, Variables({}), DEFAULT).evaluate()[0]) == literal
