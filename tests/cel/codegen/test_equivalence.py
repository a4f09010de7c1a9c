"""For random rules and data, generated code either falls back or returns the interpreter's value and cost."""

from __future__ import annotations

from hypothesis import given, settings
from hypothesis import strategies as st

from crdkit.cel.codegen.generator import generate
from crdkit.cel.codegen.writer import Fallback
from crdkit.cel.errors import CelError
from crdkit.cel.program import PER_CALL_LIMIT
from tests.cel.helpers import Rule

SCHEMA = {
    "type": "object",
    "properties": {
        "s": {"type": "string"},
        "i": {"type": "integer"},
        "b": {"type": "boolean"},
        "o": {"type": "object", "properties": {"s": {"type": "string"}, "i": {"type": "integer"}}},
        "l": {"type": "array", "items": {"type": "string"}},
        "lo": {
            "type": "array",
            "items": {"type": "object", "properties": {"s": {"type": "string"}, "i": {"type": "integer"}}},
        },
        "m": {"type": "object", "additionalProperties": {"type": "string"}},
    },
}

ints = st.recursive(
    st.sampled_from(["self.i", "self.o.i", "3", "0", "self.l.size()", "size(self.m)", "size(self.s)", "self.lo[0].i"]),
    lambda child: st.one_of(
        st.builds("({} {} {})".format, child, st.sampled_from(["+", "-", "*", "/", "%"]), child),
        st.builds("(self.b ? {} : {})".format, child, child),
        st.builds("self.lo.filter(e, e.i > {}).size()".format, child),
    ),
    max_leaves=4,
)
strings = st.recursive(
    st.sampled_from(["self.s", "self.o.s", "'a'", "''", "self.l[0]", "self.m.k", "self.m['k']", "string(self.i)"]),
    lambda child: st.one_of(
        st.builds("({} + {})".format, child, child),
        st.builds("{}.lowerAscii()".format, child),
        st.builds("(self.b ? {} : {})".format, child, child),
    ),
    max_leaves=4,
)
booleans = st.recursive(
    st.one_of(
        st.sampled_from(
            [
                "self.b",
                "true",
                "has(self.o)",
                "has(self.o.s)",
                "has(self.m.k)",
                "self.s in self.l",
                "'k' in self.m",
                "dyn(self.b)",
            ]
        ),
        st.builds("{} {} {}".format, ints, st.sampled_from(["<", "<=", "==", "!=", ">"]), ints).map("({})".format),
        st.builds("{} {} {}".format, strings, st.sampled_from(["<", "==", "!="]), strings).map("({})".format),
        st.builds("{}.{}({})".format, strings, st.sampled_from(["startsWith", "contains", "endsWith"]), strings),
        st.builds("{}.matches('^a*$')".format, strings),
        st.builds("{} in ['a', 'ab']".format, strings).map("({})".format),
    ),
    lambda child: st.one_of(
        st.builds("({} {} {})".format, child, st.sampled_from(["&&", "||"]), child),
        st.builds("!{}".format, child),
        st.builds("({} ? {} : {})".format, child, child, child),
        st.builds(
            "self.l.{}(x, x == {} || {})".format, st.sampled_from(["all", "exists", "exists_one"]), strings, child
        ),
        st.builds(
            "self.lo.{}(e, e.i > {} && {})".format, st.sampled_from(["all", "exists", "exists_one"]), ints, child
        ),
        st.builds("self.m.all(k, self.m[k] == {} || {})".format, strings, child),
        st.builds("self.l.map(x, {}, x + 'z').exists(y, y == {})".format, child, strings),
        st.builds("(self.b ? self.o : self.lo[0]).i > 0 && {}".format, child).map("({})".format),
    ),
    max_leaves=6,
)

some_string = st.sampled_from(["", "a", "ab", "abcdefghijklm"])
some_int = st.sampled_from([0, 1, 5, 2**63 - 1, -(2**63)])
objects = st.fixed_dictionaries({}, optional={"s": some_string, "i": some_int})
mistyped = st.sampled_from([None, 1.5, True, [], {}])
data = st.fixed_dictionaries(
    {},
    optional={
        "s": some_string | mistyped,
        "i": some_int | mistyped,
        "b": st.booleans(),
        "o": objects | mistyped,
        "l": st.lists(some_string | mistyped, max_size=4),
        "lo": st.lists(objects | mistyped, max_size=3),
        "m": st.dictionaries(st.sampled_from(["k", "a"]), some_string | mistyped),
    },
)


@settings(max_examples=400, deadline=None)
@given(booleans, st.lists(data, min_size=1, max_size=4))
def test_generated_code_matches_or_falls_back(expression: str, objects: list[object]) -> None:
    try:
        rule = Rule(SCHEMA, expression)
        evaluate = generate(rule.expression.checked, rule.expression.functions, rule.provider)
    except CelError:
        return
    for raw in objects if evaluate is not None else ():
        try:
            found = evaluate({"self": rule.adapt(raw)}, PER_CALL_LIMIT)
        except (Fallback, CelError, LookupError):
            continue
        assert found == rule.evaluate(raw)
