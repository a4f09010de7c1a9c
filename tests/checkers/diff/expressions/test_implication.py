"""The proofs that a schema and its old CEL rules guarantee a new rule."""

import pytest

from crdkit.apiextensions.schema.structural import build
from crdkit.apimachinery.meta.version import DEFAULT
from crdkit.checkers.cel_terms import parse_term
from crdkit.checkers.diff.expressions import implication
from crdkit.checkers.samples.nodes import Node
from tests.support.checkers.widgets import (
    INT_OR_STRING,
    PRESERVE,
    array,
    boolean,
    integer,
    mapping,
    number,
    string,
    struct,
)

REQUIRED = {
    "n": integer(),
    "digit": integer(minimum=0, maximum=9),
    "ratio": number(),
    "s": string(),
    "t": string(),
    "word": string(minLength=2, maxLength=4),
    "bytes": string(format="byte", minLength=4),
    "period": string(format="duration", enum=["60s"]),
    "mode": string(enum=["a", "b"]),
    "level": integer(enum=[1, 7]),
    "flag": boolean(),
    "maybe": integer(minimum=0, nullable=True),
    "digits": array(integer(minimum=0, maximum=9), minItems=1, maxItems=3),
    "labels": mapping(string(default="a"), minProperties=1, maxProperties=3),
    "anything": PRESERVE,
    "url": string(pattern="^https?://"),
    "port": INT_OR_STRING | {"pattern": "^a"},
    "even": integer(multipleOf=2),
    "checked": string("self != 'a'"),
    "settable": string() | {"x-kubernetes-validations": [{"rule": "oldSelf.hasValue()", "optionalOldSelf": True}]},
    "modes": array(string(enum=["a", "b"])),
}
OPTIONAL = {
    "optional": integer(minimum=0),
    "with-dash": integer(),
    "defaulted": integer(default=1),
    "status": integer(default=1),
    "inner": struct({"a": integer()}, required=["a"]),
    "extras": array(integer(minimum=0)),
    "scheme": string(pattern="^a"),
    "policy": string(enum=["a"]),
}
NODE = Node(build(struct(REQUIRED | OPTIONAL, required=list(REQUIRED))), DEFAULT)


def is_implied(rule, premise="true"):
    return implication.is_implied(parse_term(rule), [parse_term(premise)], NODE)


@pytest.mark.parametrize(
    ("guaranteed", "not_guaranteed"),
    [
        ("has(self.n)", "has(self.optional)"),
        ("has(self.defaulted)", "has(self.status)"),
        ("!has(self.pruned)", "!has(self.optional)"),
        ("!has(self.not__dash__declared)", "!has(self.with__dash__dash)"),
        ("has(self.digit)", "has(dyn(self.labels).digit)"),
        ("has(oldSelf.n)", "has(self.maybe)"),
        ("has(self.labels)", "has(self.labels.a)"),
        ("has(self.labels.a) || !has(self.labels.a)", "has(self.anything.a) || !has(self.anything.a)"),
        ("!has(self.inner) || has(self.inner.a)", "has(self.inner.a)"),
        ("!has(self.optional) || self.optional >= 0", "self.optional >= 0"),
        ("self.optional >= 0 || true", "!(self.optional < 0)"),
        ("has(self.optional) ? self.optional >= 0 : true", "self.optional >= 0 ? true : true"),
        ("!(self.optional < 0 && false)", "!(self.optional < 0 || false)"),
        ("self.digit >= 0", "self.digit > 0"),
        ("self.digit <= 9", "self.digit < 9"),
        ("10 > self.digit", "self.maybe >= 0"),
        ("self.digit != 10", "self.digit != 5"),
        ("self.n <= 0 || self.n >= 1", "self.ratio <= 0 || self.ratio >= 1"),
        ("self.n < 5 || self.n >= 5", "self.n < 5 || self.n > 5"),
        ("1 == 1", "1.0 != 1"),
        ("size(self.word) >= 2", "size(self.word) >= 3"),
        ("size(self.word) <= 4", "size(self.word) <= 3"),
        ("size(self.bytes) >= 0", "size(self.bytes) >= 4"),
        ("size(self.period) >= 0", "self.bytes == 'a' || self.bytes != 'a'"),
        ("size(self.word) != 1", "size(self.word) != 2"),
        ("size(self.extras) >= 0 || true", "self.n == self.digit"),
        ("self.s != 'a' || self.s != 'b'", "self.s == self.t"),
        ("self.digit in [0] || self.digit > 0", "!(self.optional in [])"),
        ("size([1]) == 1", "size([self.ratio]) == 1"),
        ("!(1 in [2])", "[null].all(x, x == null)"),
        ("size(self.s) >= 0", "size(self.s) > 0"),
        ("size(self.digits) >= 1 && size(self.digits) <= 3", "size(self.digits) < 3"),
        ("size(self.labels) >= 1 && size(self.labels) <= 3", "size(self.labels) > 1"),
        ("self.mode in ['a', 'b']", "self.mode in ['a', 'c']"),
        ("self.mode != 'c'", "self.period == '60s'"),
        ("self.s == 'a' || self.s != 'a'", "self.s in ['', 'a']"),
        ("self.mode >= 'a'", "self.s >= 'a'"),
        ("!self.mode.startsWith('c')", "!self.mode.startsWith('a')"),
        ("!self.mode.endsWith('.')", "!self.mode.matches('.')"),
        ("!self.mode.contains('ab')", "!self.mode.contains('')"),
        ("self.mode.matches('^[ab]$')", "self.mode.matches('^a$')"),
        ("['c'].all(x, !self.mode.matches(x))", "['('].all(x, !self.mode.matches(x))"),
        ("self.mode.upperAscii() != 'a'", "self.mode.lowerAscii() != 'a'"),
        ("size(self.mode) == 1", "size(self.mode) == 2"),
        ("!has(self.policy) || !self.policy.contains('b')", "!self.policy.contains('b')"),
        ("self.url.startsWith('http')", "self.url.startsWith('https')"),
        ("!self.url.startsWith('oci')", "!self.url.contains('oci')"),
        ("!has(self.scheme) || self.scheme.startsWith('a')", "self.scheme.startsWith('a')"),
        ("self.url.contains('://')", "self.port.startsWith('a')"),
        ("self.url != 'oci'", "self.url == 'oci'"),
        ("self.word != ''", "self.word != 'ab'"),
        ("self.checked != 'a'", "self.settable != 'a'"),
        ("self.even != 3", "self.even <= 0 || self.even >= 3"),
        ("self.even != 1", "(self.even <= 0 || self.even >= 3) == true"),
        ("!('c' in self.modes)", "!('b' in self.modes)"),
        ("!has(self.extras) || !(-1 in self.extras)", "!(-1 in self.extras)"),
        ("self.modes.all(x, !x.startsWith('c'))", "!('a' in self.labels)"),
        ("self.flag || !self.flag", "self.flag"),
        ("self.level + 1 != 3", "self.level + 1 != 8"),
        ("self.level + 1 > 0", "self.level + 9223372036854775801 > 0"),
        ("self.digit < 10", "self.digit <= self.n"),
        ("size([self.flag, true]) == 2", "size([has(self.inner.a), true]) == 2"),
        ("[self.flag, !self.flag].exists_one(x, x)", "[self.flag, true].exists_one(x, x)"),
        ("[self.flag, true].exists(x, x)", "[self.flag, true].all(x, x)"),
        ("[self.flag, false].filter(x, x).size() <= 1", "[self.flag, true].filter(x, x).size() <= 1"),
        ("[1, 2].all(x, x > 0)", "[self.level].all(x, self.n != x)"),
        ("[true].exists_one(x, x)", "[true, false].exists_one(x, x || self.optional < 0)"),
        ("self.digits.all(x, x >= 0)", "self.digits.all(x, x > 0)"),
        ("!self.digits.exists(x, x > 9)", "!self.digits.exists(x, x > 8)"),
        ("!has(self.extras) || self.extras.all(x, x >= 0)", "self.extras.all(x, x >= 0)"),
    ],
)
def test_schema_guarantees_a_rule(guaranteed, not_guaranteed):
    assert (is_implied(guaranteed), is_implied(not_guaranteed)) == (True, False)


@pytest.mark.parametrize(
    ("premise", "follows", "does_not_follow"),
    [
        ("self.n > 5", "self.n >= 6", "self.n > 6"),
        ("self.n > 5", "self.n != 5", "oldSelf.n > 5"),
        ("self.n > 5 && self.flag", "self.flag", "!self.flag"),
        ("self.optional > 0", "has(self.optional)", "has(self.inner)"),
        ("self.s.startsWith('a')", "self.s.startsWith('a') || self.flag", "self.s.startsWith('b')"),
        ("self.s.matches('^a+$')", "self.s.matches('^[a-z]+$')", "self.t.matches('^[a-z]+$')"),
        ("self.s.matches('^[a-z]+$')", "self.s.matches('[a-z]')", "self.s.matches('^a+$')"),
        ("!self.s.matches('^a+$')", "!self.s.matches('^a+$') || false", "self.s.matches('^[a-z]+$')"),
        ("self.s.matches('^a+$') && self.s.matches('a')", "self.s.matches('^a')", "self.flag"),
        ("self.s.startsWith('ab')", "self.s.contains('b')", "self.s.endsWith('b')"),
        ("self.s.matches(self.t)", "self.s.matches(self.t) || false", "self.s.matches('t')"),
        (
            "self.flag ? self.s.matches(self.t) : true",
            "self.flag && self.n > 0 ? self.s.matches(self.t) : true",
            "self.flag || self.n > 0 ? self.s.matches(self.t) : true",
        ),
        ("self.inner == oldSelf.inner", "self.inner.a == oldSelf.inner.a", "self.n == oldSelf.n"),
        (
            "self.digits.exists_one(x, x == self.optional)",
            "self.digits.exists_one(x, has(self.optional) && x == self.optional)",
            "self.digits.exists_one(x, self.flag || x == self.optional)",
        ),
        ("self.digits.all(x, x != self.n)", "self.digits.all(y, y != self.n)", "self.digits.all(x, x == self.n)"),
    ],
)
def test_old_rule_guarantees_a_rule(premise, follows, does_not_follow):
    assert (is_implied(follows, premise), is_implied(does_not_follow, premise)) == (True, False)


@pytest.mark.parametrize(
    ("rule", "expected"),
    [
        ("self.flag || oldSelf.n == self.n", True),
        ("self.flag || has(self.inner) == has(oldSelf.inner)", True),
        ("self.flag || !has(self.inner) || self.inner.a == oldSelf.inner.a", True),
        ("self.flag || self.inner == oldSelf.inner", False),
        ("self.n == oldSelf.n", False),
    ],
)
def test_equal_objects_have_equal_fields(rule, expected):
    fields = {"n": integer(), "flag": boolean(), "inner": OPTIONAL["inner"]}
    node = Node(build(struct(fields, required=["n", "flag"])), DEFAULT)
    assert implication.is_implied(parse_term(rule), [parse_term("self.flag || self == oldSelf")], node) is expected


@pytest.mark.parametrize(("premise", "expected"), [("self.all(y, y > 1)", True), ("self.exists(y, y > 1)", False)])
def test_only_a_rule_about_all_items_applies_to_each(premise, expected):
    node = Node(build(array(integer())), DEFAULT)
    assert implication.is_implied(parse_term("self.all(x, x > 0)"), [parse_term(premise)], node) is expected


def test_proof_that_runs_out_of_cases_fails(monkeypatch):
    monkeypatch.setattr(implication, "_MAX_CASES", 2)
    assert not is_implied("self.flag || !self.flag")


@pytest.mark.parametrize(
    ("left", "right", "is_same"),
    [
        ("self.all(x, x == 'a')", '.self.all(y,y=="a")', True),
        ("self.all(x, self.all(y, x < y))", "self.all(x, self.all(y, y < x))", False),
        ("self == 1", "self == true", False),
        ("self == [a]", "self == [?a]", False),
        ("self == {1: 2}", "self == {1: 3}", False),
    ],
)
def test_terms_are_equal_only_for_the_same_expression(left, right, is_same):
    assert (parse_term(left) == parse_term(right)) is is_same
