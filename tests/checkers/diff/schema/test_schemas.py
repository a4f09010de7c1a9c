"""The differences between two schemas, with the verdicts that stand if no example proves them breaking."""

import pytest

from crdkit.apiextensions.schema.structural import build
from crdkit.apimachinery.meta.paths import format_path
from crdkit.apimachinery.meta.version import DEFAULT
from crdkit.checkers.diff.schema.schemas import compare_schemas
from crdkit.checkers.samples.nodes import Node
from tests.support.checkers.widgets import (
    INT_OR_STRING,
    PRESERVE,
    SET,
    array,
    integer,
    keyed,
    mapping,
    number,
    string,
    struct,
)

A = {"a": integer()}
AB = {"a": integer(), "b": integer()}
DEFAULTED = {"a": integer(default=1), "b": integer()}
FIXED = "self == oldSelf"
APPLY = "which affects server-side apply"


def differences(old, new):
    """Return each difference as text. The verdict ``storage`` is a review for changing what is stored."""
    found = compare_schemas(Node(build(old), DEFAULT), Node(build(new), DEFAULT))
    return [f"{'storage' if it.affects_storage else it.verdict} {format_path(it.path)}: {it.message}" for it in found]


def with_rule(schema, rule, **details):
    rules = [*schema.get("x-kubernetes-validations", ()), {"rule": rule, **details}]
    return schema | {"x-kubernetes-validations": rules}


@pytest.mark.parametrize(
    ("old", "new", "expected"),
    [
        (integer(), number(), ["compatible .: type changed from integer to number"]),
        (string(), number(maximum=1), ["review .: type changed from string to number"]),
        (number(), INT_OR_STRING, ["review .: type changed from number to int-or-string"]),
        (array(string()), PRESERVE, ["review .: type changed from array to any"]),
        (struct({}, **PRESERVE), PRESERVE, ["review .: type changed from object to any"]),
        (integer("self > 0"), number("self > 0"), ["review .: type changed from integer to number"]),
        (string(nullable=True), string(), ["review .: no longer nullable"]),
        (string(), string(nullable=True), ["compatible .: now nullable"]),
        (string(enum=["a"]), string(enum=["a"], nullable=True), ["review .: now nullable"]),
        (string(default="a"), string(default="a", nullable=True), ["storage .: now nullable"]),
        (string(nullable=True), string(nullable=True, minLength=0), ["compatible .: minLength 0 added"]),
        (string(format="date"), string(), ['compatible .: format "date" removed']),
        (string(FIXED, format="uuid"), string(FIXED), ['compatible .: format "uuid" removed']),
        (
            string(FIXED, format="date"),
            string(FIXED),
            ['compatible .: format "date" removed', "review .: the format changes the type that CEL rules see"],
        ),
        (string(FIXED, format="date"), string(FIXED, format="date", minLength=0), ["compatible .: minLength 0 added"]),
        (mapping(integer()), mapping(integer(default=1)), ["storage *: default 1 added"]),
        (array(string()), array(string(), **SET), [f"storage .: list type changed from atomic to set, {APPLY}"]),
        (array(struct(AB), **keyed("a", "b")), array(struct(AB), **keyed("b", "a")), []),
        (
            array(struct(AB), **keyed("a")),
            array(struct(AB), **keyed("b", "a")),
            [f"storage .: list type changed from map (keys a) to map (keys a, b), {APPLY}"],
        ),
        (struct(A), struct(A, **{"x-kubernetes-map-type": "granular"}), []),
        (
            struct(A),
            struct(A, **{"x-kubernetes-map-type": "atomic"}),
            [f"storage .: map type changed from granular to atomic, {APPLY}"],
        ),
        (
            struct(AB, required=["a"]),
            struct(AB, required=["b"]),
            ["review b: now required", "compatible a: no longer required"],
        ),
        (struct(A, required=["a"]), struct(AB, required=["a"]), ["compatible b: field added"]),
        (struct(A), struct(AB, required=["b"]), ["review b: now required"]),
        (struct(AB, required=["b"]), struct(A), ["review b: field removed"]),
        (struct({"b": integer()}), struct(DEFAULTED), ["storage a: field added with the default 1"]),
        (struct(DEFAULTED), struct(AB), ["storage a: default 1 removed"]),
        (
            struct(AB, required=["a"]),
            struct(DEFAULTED, required=["a"]),
            ["compatible a: no longer required", "compatible a: default 1 added"],
        ),
        (
            struct({"status": integer(default=1)}),
            struct({"status": integer(default=1)}, required=["status"]),
            ["review status: now required"],
        ),
        (
            struct({"a": struct({"status": integer(default=1)})}),
            struct({"a": struct({"status": integer(default=1)}, required=["status"])}),
            [],
        ),
        (struct(A, **PRESERVE), struct(A), ["review .: fields other than the properties are no longer kept"]),
        (struct(A), struct(A, **PRESERVE), ["compatible .: fields other than the properties are now kept"]),
        (struct({}), mapping(False), ["review .: unknown fields are now rejected instead of pruned"]),
        (mapping(False), mapping(False, minProperties=0), ["compatible .: minProperties 0 added"]),
        (PRESERVE, PRESERVE | {"items": string()}, ["review .: a schema for list items was added"]),
        (string(), PRESERVE, ["compatible .: type changed from string to any"]),
        (mapping(string()), mapping(string(maxLength=1)), ["review *: maxLength 1 added"]),
        (integer("self > 0"), integer("self>0"), []),
        (integer("self  >\n0"), integer(), ["compatible .: rule removed: self > 0"]),
        (
            integer("self > 0"),
            with_rule(integer(), "self > 0", message="too small"),
            ["compatible .: error details changed for rule self > 0"],
        ),
        (
            integer(FIXED),
            with_rule(integer(), FIXED, optionalOldSelf=True),
            [f"review .: rule changed from `{FIXED}` to `{FIXED}` with optionalOldSelf"],
        ),
        (integer("self > 5"), integer("self > 3"), ["compatible .: rule changed from `self > 5` to `self > 3`"]),
        (
            integer("self > 0 && self < 9"),
            integer("self > 0", "self != 5", "self < 9"),
            ["review .: rule changed from `self > 0 && self < 9` to `self > 0` and `self != 5` and `self < 9`"],
        ),
        (
            integer("self > 0", "self < 9"),
            integer("self > 0 && self < 9"),
            ["compatible .: rules changed from `self > 0` and `self < 9` to `self > 0 && self < 9`"],
        ),
        (
            struct(AB, "self.a > 5", "self.b > 5"),
            struct(AB, "self.b > 6", "self.a > 4"),
            [
                "review .: rule changed from `self.b > 5` to `self.b > 6`",
                "compatible .: rule changed from `self.a > 5` to `self.a > 4`",
            ],
        ),
        (
            struct(AB, "self.a > 5"),
            struct(AB, "self.b > 5"),
            ["review .: rule added: self.b > 5", "compatible .: rule removed: self.a > 5"],
        ),
        (
            struct({"x": struct({"a": array(integer(), **SET)})}, FIXED, required=["x"]),
            struct({"x": struct({"a": array(integer())})}, "self.x == oldSelf.x", required=["x"]),
            [
                f"review .: rule changed from `{FIXED}` to `self.x == oldSelf.x`",
                f"storage x.a: list type changed from set to atomic, {APPLY}",
            ],
        ),
        (integer("{1: 2}[self] == 2"), integer("{1: 2}[self] == 2", "true"), ["compatible .: rule added: true"]),
    ],
    ids=str,
)
def test_differences(old, new, expected):
    assert differences(old, new) == expected


@pytest.mark.parametrize(("prefix", "verdict"), [("OCI", "compatible"), ("Git", "review")])
def test_rule_that_only_a_new_enum_value_can_violate(prefix, verdict):
    rule = f"!self.type.startsWith('{prefix}') || self.url.startsWith('https')"
    old, new = (
        struct({"type": string(enum=["Git", "Web", *added]), "url": string()}, required=["type"])
        for added in ([], ["OCITag"])
    )
    assert differences(old, with_rule(new, rule))[0] == f"{verdict} .: rule added: {rule}"


def test_added_rule_with_a_map_literal():
    rule = "self in {'a': 1}"
    assert differences(string(), string(rule)) == [f"review .: rule added: {rule}"]


def test_embedded_resource_needs_review():
    embedded = struct({}, **PRESERVE, **{"x-kubernetes-embedded-resource": True})
    expected = "review .: x-kubernetes-embedded-resource changed from true to false"
    assert differences(embedded, struct({}, **PRESERVE))[0] == expected


def test_null_that_is_no_longer_defaulted_is_not_compatible():
    old, new = (Node(build(string(default="a", nullable=it)), DEFAULT) for it in (False, True))
    assert [it.verdict for it in compare_schemas(old, new)] == ["review"]


@pytest.mark.parametrize(("old", "new"), [(integer(), number()), (integer(), integer(nullable=True))], ids=str)
@pytest.mark.parametrize(
    ("parent", "verdict"),
    [
        (lambda it: struct({"a": it, "b": integer()}, "has(self.b)"), "compatible"),
        (lambda it: struct({"a": it}, "has(self.a)"), "review"),
        (lambda it: struct({"a": it}, oneOf=[{"required": ["a"]}]), "review"),
        (lambda it: struct({"a": it}, maxProperties=1), "review"),
        (lambda it: struct({"b": struct({"a": it})}, "has(self.b.a)"), "review"),
        (lambda it: struct({"a": array(it)}, "has(self.a)"), "review"),
        (mapping, "compatible"),
        (lambda it: mapping(it, "size(self) < 2"), "review"),
        (lambda it: mapping(it, maxProperties=1), "review"),
        (lambda it: array(struct({"a": it}), "size(self) < 2"), "compatible"),
    ],
)
def test_wider_field_needs_review_if_a_parent_validates_it(parent, verdict, old, new):
    assert [line.split()[0] for line in differences(parent(old), parent(new))] == [verdict]


@pytest.mark.parametrize(
    ("old", "new"),
    [
        (integer(), number()),
        (integer(), integer(default=1)),
        (integer(), integer(nullable=True)),
        (integer(nullable=True), integer()),
        (string(format="date"), string()),
        (array(integer()), array(integer(default=1))),
        (array(integer(), **SET), array(integer())),
        (struct(A, **PRESERVE), struct(A)),
        (struct(AB), struct(DEFAULTED)),
        (struct(AB), struct({"b": integer()})),
    ],
    ids=str,
)
def test_old_rule_proves_nothing_about_a_field_whose_value_may_change(old, new):
    premise = "self.x == self.x && self.y.a > 0"
    rule = f"{premise} || false"
    before, after = (struct({"x": it, "y": struct(A)}, premise) for it in (old, new))
    assert differences(before, with_rule(before, rule)) == [f"compatible .: rule added: {rule}"]
    assert differences(before, with_rule(after, rule))[0] == f"review .: rule added: {rule}"


@pytest.mark.parametrize(
    ("old", "rule", "details", "verdict"),
    [
        (integer("self > 1"), "self > 0", {}, "compatible"),
        (integer("self > 1 && self >= oldSelf"), "self > 0", {}, "review"),
        (integer("self > 1 && self >= oldSelf"), "self >= oldSelf", {}, "compatible"),
        (integer("self > 1"), "self > 0 || self >= oldSelf", {}, "compatible"),
        (integer("self > 1"), "self > 0 || oldSelf.hasValue()", {"optionalOldSelf": True}, "review"),
        (with_rule(integer(), "self > 1", optionalOldSelf=True), "self > 0", {}, "review"),
    ],
    ids=str,
)
def test_added_rule_follows_only_from_rules_that_run_whenever_it_does(old, rule, details, verdict):
    assert differences(old, with_rule(old, rule, **details)) == [f"{verdict} .: rule added: {rule}"]


@pytest.mark.parametrize(
    ("outer", "field", "verdict"),
    [
        ({"rule": FIXED}, struct(AB, FIXED), "compatible"),
        ({"rule": "oldSelf.x == self.x"}, struct(AB, "oldSelf == self"), "compatible"),
        ({"rule": "self.y == oldSelf.y"}, struct(AB, FIXED), "review"),
        ({"rule": "self.x.a == oldSelf.x.a"}, struct(AB, FIXED), "review"),
        ({"rule": FIXED, "optionalOldSelf": True}, struct(AB, FIXED), "review"),
        ({"rule": FIXED}, with_rule(struct(AB), FIXED, optionalOldSelf=True), "review"),
        ({"rule": FIXED}, struct(AB, "self != oldSelf"), "review"),
        ({"rule": FIXED}, struct(DEFAULTED, FIXED), "review"),
    ],
    ids=str,
)
def test_field_of_an_immutable_parent_can_be_made_immutable(outer, field, verdict):
    old, new = (with_rule(struct({"x": it, "y": integer()}), **outer) for it in (struct(AB), field))
    assert differences(old, new)[0].startswith(f"{verdict} x: rule added")
