"""Checks the proofs of compatibility against RE2 and the CEL interpreter, on all small values."""

import random
from itertools import islice, product

import pytest

from crdkit.apiextensions.schema.patterns import compile_pattern
from crdkit.apiextensions.schema.structural import build
from crdkit.apimachinery.meta.version import DEFAULT
from crdkit.checkers.cel_terms import parse_term
from crdkit.checkers.diff.expressions.implication import is_implied
from crdkit.checkers.diff.expressions.patterns import check_inclusion
from crdkit.checkers.samples.nodes import Node
from tests.support.checkers.widgets import PRESERVE, array, boolean, integer, string, struct

PATTERN_ATOMS = ["a", "b", ".", "^", "$", "[^a]", r"\s", r"\W", "[a-b]", ""]
PATTERN_FORMS = ["{}{}", "^{}{}$", "({}|{})", "({})*{}", "({})+", "({}){{1,2}}"]
RULE_ATOMS = [
    *("has(self.n)", "self.n > 0", "self.n == 2", "1 >= self.n", "self.n + 1 == 2", "has(self.b)", "self.b"),
    *("has(self.s)", "self.s == 'a'", "self.s in ['a', '']", "size(self.s) > 0", "self.s.matches('a')"),
    *("self.s.matches('^[ab]')", "has(self.l)", "self.l.all(x, x >= 0)", "self.l.exists(x, x == self.n)"),
    *("self.l.exists(x, x > 0)", "self.l.filter(x, x < 0).size() == 0"),
]
STRING_ATOMS = [
    *("has(self.e)", "self.e.startsWith('b')", "self.e.lowerAscii().endsWith('a')", "size(self.e) == 1"),
    *("has(self.p)", "self.p.startsWith('a')", "self.p.startsWith('b')", "self.p.contains('.')", "self.p == 'b'"),
    *("self.p == 'ab'", "self.p.endsWith('b')", "has(self.l)", "'a' in self.l", "'c' in self.l"),
]
ITEM_CONDITIONS = [
    *("x.a == 1", "has(x.a) && x.a == 1", "!has(x.a) || x.a == 1", "x.a >= 1", "x.a == self.n"),
    *("has(self.n) && has(x.a) && x.a == self.n", "self.l.exists_one(y, y.a == x.a)"),
    "self.l.exists_one(y, has(y.a) && y.a == x.a)",
]
LOOP_ATOMS = [f"self.l.{loop}(x, {test})" for loop in ("all", "exists", "exists_one") for test in ITEM_CONDITIONS]
TRANSITION_ATOMS = [
    *(
        "self == oldSelf",
        "oldSelf == self",
        "self.o == oldSelf.o",
        "self.o.a == oldSelf.o.a",
        "oldSelf.o.a == self.o.a",
    ),
    *("has(self.o) == has(oldSelf.o)", "has(self.o.a) == has(oldSelf.o.a)", "has(oldSelf.o)", "has(self.o.a)"),
    *("self != oldSelf", "self.o.a != oldSelf.o.a"),
]
RULE_FORMS = [
    "({} && {})",
    "({} || {})",
    "(!({}) || {})",
    "(({}) != ({}))",
    "({} ? {} : true)",
    "({} ? false : {})",
    "[{}, {}].exists_one(y, y)",
]


def expressions(atoms, forms, count):
    choose = random.Random(0).choice

    def expression(depth):
        return choose(forms).format(expression(depth - 1), expression(depth - 1)) if depth else choose(atoms)

    return [*atoms, *(expression(choose([1, 1, 2])) for _ in range(count))]


@pytest.mark.slow
def test_pattern_inclusion_agrees_with_re2():
    strings = ["".join(letters) for length in range(4) for letters in product("ab\n\vü", repeat=length)]
    matchers = {pattern: compile_pattern(pattern).matches for pattern in expressions(PATTERN_ATOMS, PATTERN_FORMS, 50)}
    matched = {pattern: set(filter(matches, strings)) for pattern, matches in matchers.items()}
    for old, new in product(matchers, repeat=2):
        disjoint, common = check_inclusion(old, new, negate=True)
        assert not matched[old] & matched[new] if disjoint else matchers[old](common) and matchers[new](common)
        proven, counterexample = check_inclusion(old, new, min_length=2)
        if proven:
            assert all(len(text) < 2 for text in matched[old] - matched[new]), (old, new)
        else:
            assert len(counterexample) >= 2
        proven, counterexample = check_inclusion(old, new)
        if proven:
            assert matched[old] <= matched[new], (old, new)
        else:
            assert (matchers[old](counterexample), matchers[new](counterexample)) == (True, False), (old, new)


@pytest.mark.parametrize("pattern", ["(?i)a", "[[:alpha:]]", r"\pL", r"a\b", "a{,2}", "é", "(a{1000}){1000}"])
def test_unsupported_patterns_are_undecided(pattern):
    assert check_inclusion(pattern, "a") == (False, None)


def test_empty_string_is_a_counterexample():
    assert check_inclusion("$^", "a") == (False, "")


@pytest.mark.slow
def test_implied_rules_accept_all_that_their_premise_accepts():
    fields = {"n": integer(), "s": string(), "b": boolean(nullable=True), "l": array(integer(minimum=0))}
    rows = product([..., 0, 1, 2, 3], [..., "", "a", "b", "ca"], [..., None, True, False], [..., [], [0, 1]])
    values = [{name: value for name, value in zip(fields, row, strict=True) if value is not ...} for row in rows]
    assert_sound(fields, values, RULE_ATOMS)


@pytest.mark.slow
def test_proofs_from_enums_and_patterns_hold_for_all_valid_values():
    fields = {"e": string(enum=["a", "bA"]), "p": string(pattern="^a.?$"), "l": array(string(enum=["a", "b"]))}
    rows = product([..., "a", "bA"], [..., "a", "aa", "ab", "a."], [..., [], ["a"], ["b"]])
    values = [{name: value for name, value in zip(fields, row, strict=True) if value is not ...} for row in rows]
    assert_sound(fields, values, STRING_ATOMS)


@pytest.mark.slow
def test_loops_with_different_conditions_are_compared_soundly():
    fields = {"n": integer(), "l": array(struct({"a": integer()}))}
    lists = [list(items) for size in range(3) for items in product([{}, {"a": 0}, {"a": 1}, {"a": 2}], repeat=size)]
    values = [{}, *({"l": items} | other for items, other in product(lists, [{}, {"n": 1}]))]
    assert_sound(fields, values, LOOP_ATOMS, count=25)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("name", "schema", "options"),
    [
        ("b", boolean(), [..., True]),
        ("b", boolean(nullable=True), [..., None]),
        ("b", PRESERVE, [..., True]),
        ("b__dot__c", boolean(), [..., True]),
    ],
)
def test_proofs_from_equal_objects_hold_for_all_updates(name, schema, options):
    fields = {"o": struct({"a": integer()}), name: schema}
    rows = product([..., {}, {"a": 0}, {"a": 1}], options)
    values = [{key: value for key, value in zip(fields, row, strict=True) if value is not ...} for row in rows]
    assert_sound(fields, values, TRANSITION_ATOMS, count=25, old_values=values)


def assert_sound(fields, values, atoms, count=50, old_values=(None,)):
    node = Node(build(struct(fields)), DEFAULT)
    accepted = {}
    for rule in expressions(atoms, RULE_FORMS, count):
        ruled = node.replace(validations=({"rule": rule},))
        accepted[parse_term(rule)] = {
            repr(pair) for pair in product(values, old_values) if not ruled.count_errors(*pair)
        }
    pairs = list(product(accepted, repeat=2))
    refuted = [(old, new) for old, new in pairs if not accepted[old] <= accepted[new]]
    assert [(old, new) for old, new in refuted if is_implied(new, [old], node)] == []
    # An implementation that proves nothing would be sound too.
    proven = (new for old, new in pairs if accepted[old] <= accepted[new] and is_implied(new, [old], node))
    enough = int(1.5 * len(accepted)) + 1
    assert len(list(islice(proven, enough))) == enough
