from __future__ import annotations

from types import CodeType

import pytest

from crdkit.cel.codegen import writer
from crdkit.cel.codegen.generator import Layout, generate
from crdkit.cel.codegen.writer import Fallback
from crdkit.cel.errors import CelError, CostLimitExceeded
from crdkit.cel.program import PER_CALL_LIMIT, Program
from tests.cel.helpers import Rule

SCHEMA = {
    "type": "object",
    "properties": {
        "a-b": {"type": "integer"},
        "s": {"type": "string"},
        "b": {"type": "boolean"},
        "n": {"type": "number"},
        "i": {"type": "integer"},
        "o": {"type": "object", "properties": {"x": {"type": "integer"}}},
        "l": {"type": "array", "items": {"type": "object", "properties": {"name": {"type": "string"}}}},
        "names": {"type": "array", "items": {"type": "string"}},
        "m": {"type": "object", "additionalProperties": {"type": "string"}},
    },
}
FULL = {
    "a-b": 3, "s": "hello", "b": True, "n": 1.5, "i": 7, "o": {"x": 1}, "m": {"k": "v", "kk": "w"},
    "l": [{"name": "a"}, {"name": "bb"}], "names": ["x", "y"],
}  # fmt: skip
GENERATED = [
    "self.i > 3 && self.s == 'hello'",
    "self.i < 3 || self.b",
    "self.a__dash__b + self.i * 2 - 1 == 16",
    "has(self.o) && has(self.o.x) && self.o.x >= 1",
    "!has(self.o) || self.o.x == 2",
    "self.l.all(e, e.name.startsWith('a') || size(e.name) == 2)",
    "self.l.exists(e, e.name == 'bb')",
    "self.l.exists(e, e.name == 'zz')",
    "self.l.all(e, e.name == 'a')",
    "self.names.all(x, self.names.exists(y, x == y))",
    "self.m.all(k, k.matches('^k+$'))",
    "self.s in ['hello', 'bye']",
    "self.b ? self.s == 'hello' : self.i == 0",
    "(self.b ? self.i : 0) == 7",
    "size(self.l) == 2 && self.m.size() == 2 && self.s.size() == 5",
    "self.s.contains('ell') && self.s.endsWith('lo') && self.s + 'x' == 'hellox'",
    "self.n == 1.5",
    "timestamp('2024-01-01T00:00:00Z') < timestamp('2025-01-01T00:00:00Z') && self.b",
    "quantity('1k').isGreaterThan(quantity('5')) && self.b",
    "self.s.matches('^h') && !self.s.matches('^x')",
    "'x' == self.s || self.s <= 'zzz'",
    "self.l.map(e, e.name).size() == 2 && self.l.filter(e, e.name == 'a').size() == 1",
    "self.l.exists_one(e, e.name == 'a') && !self.names.exists_one(x, x == 'q')",
    "self.l.filter(e, e.name == 'a').all(e, e.name.size() == 1)",
    "self.names.map(x, x != 'x', x + 'z') == ['yz']",
    "[has(self.o), has(self.l)].filter(x, x == true).size() == 2",
    "self.l[0].name == 'a' && self.names[1] == 'y' && self.m['k'] == 'v' && self.m.k == 'v'",
    "'x' in self.names && !('z' in self.names) && 'k' in self.m",
    "(self.b ? self.o : self.o).x == 1",
    "dyn(self.b) && true && self.names.join(',') == 'x,y'",
    "self.m.all(k, self.m[k] == 'v' || self.m[k] == 'w')",
]


def generated(rule: Rule) -> object:
    assert isinstance(rule.provider, Layout)
    return generate(rule.expression.checked, rule.expression.functions, rule.provider)


@pytest.mark.parametrize("expression", GENERATED)
def test_generated_code_matches_the_interpreter(expression: str) -> None:
    rule = Rule(SCHEMA, expression)
    evaluate = generated(rule)
    assert callable(evaluate)
    assert evaluate({"self": rule.adapt(FULL)}, PER_CALL_LIMIT) == rule.evaluate(FULL)


@pytest.mark.parametrize("expression", GENERATED)
@pytest.mark.parametrize(
    "raw", [{}, {**FULL, "s": 1, "o": [], "l": {}, "m": []}, {**FULL, "l": [None, {"name": 2}], "names": [1]}]
)
def test_invalid_data_matches_or_falls_back(expression: str, raw: object) -> None:
    rule = Rule(SCHEMA, expression)
    evaluate = generated(rule)
    assert callable(evaluate)
    try:
        found = evaluate({"self": rule.adapt(raw)}, PER_CALL_LIMIT)
    except (Fallback, CelError):
        return
    assert found == rule.evaluate(raw)


@pytest.mark.parametrize(
    "expression", ["dyn(self) == self", "self.o == self.o", "self.l", "self.l.transformList(i, e, e.name)"]
)
def test_unsupported_expressions_are_interpreted(expression: str) -> None:
    assert generated(Rule(SCHEMA, expression)) is None


def test_user_input_never_appears_in_generated_source(monkeypatch: pytest.MonkeyPatch) -> None:
    sources: list[str] = []

    def recording(expression: str, *rest: str) -> CodeType:
        sources.append(expression)
        return compile(expression, *rest)

    monkeypatch.setattr(writer, "compile", recording, raising=False)
    hostile = "'); import os #"
    schema = {"type": "object", "properties": {"s": {"type": "string"}}, "additionalProperties": False}
    assert callable(
        generated(Rule(schema, f'self.s == "{hostile}" || self.s in ["{hostile}"] || self.s.matches("{hostile[2:]}")'))
    )
    assert len(sources) == 1
    assert "import os" not in sources[0]


@pytest.mark.parametrize(
    ("mode", "runs", "expected"), [("auto", 10, 0), ("auto", 5000, 1), ("always", 1, 1), ("never", 5000, 0)]
)
def test_the_codegen_setting_decides_when_code_is_generated(
    monkeypatch: pytest.MonkeyPatch, mode: str, runs: int, expected: int
) -> None:
    monkeypatch.setenv("CRDKIT_CODEGEN", mode)
    rule = Rule(SCHEMA, "self.i > 3")
    calls: list[int] = []
    program = Program(rule.expression.program()._interpretable, lambda: calls.append(1))
    for _ in range(runs):
        assert program.evaluate({"self": rule.adapt(FULL)}) == (True, 3)
    assert len(calls) == expected


def test_errors_come_from_the_interpreter(codegen_mode: str) -> None:
    assert Rule(SCHEMA, "self.l.all(e, e.name != 'zz') && self.i > 3").failure({}) == "no such key: l"


def test_nested_loops_stop_at_the_cost_limit() -> None:
    rule = Rule(SCHEMA, "self.names.all(x, self.names.all(y, x != y || x == y))")
    evaluate = generated(rule)
    assert callable(evaluate)
    with pytest.raises(Fallback):
        evaluate({"self": rule.adapt({"names": [str(number) for number in range(3000)]})}, PER_CALL_LIMIT)


def test_a_lower_cost_limit_is_enforced(codegen_mode: str) -> None:
    rule = Rule(SCHEMA, "self.names.all(x, x != '')")
    program, activation = rule.expression.program(), {"self": rule.adapt({"names": ["a"] * 100})}
    assert program.evaluate(activation, 1000)[0] is True
    with pytest.raises(CostLimitExceeded):
        program.evaluate(activation, 50)
