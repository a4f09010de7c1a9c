"""Compare CEL evaluation with other Python engines, using the same expressions and object.

Programs are compiled in advance. A server validates each object once, so every evaluation starts from decoded JSON. A
separate row gives the other engines an object that is already converted to their value types.
"""

from __future__ import annotations

import math
from collections.abc import Callable, Iterator
from importlib.util import find_spec
from typing import Any, Final

from benchmarks import parcels
from benchmarks.results import Row, microseconds
from crdkit.meta.version import DEFAULT
from crdkit.schema.compiled import CompiledSchema

Evaluate = Callable[[], Any]
_RULES: Final = "x-kubernetes-validations"

EXPRESSIONS: Final = (
    "self.spec.fewest <= self.spec.pieces && self.spec.pieces <= self.spec.most",
    "!has(self.spec.insurance) || self.spec.insurance.share < 50 || self.spec.service != 'express'",
    "self.spec.notes.all(n, !n.name.startsWith('INTERNAL_'))",
    "!has(self.status) || !has(self.status.pieces) || self.status.pieces >= 0",
    "self.spec.service in ['letter', 'standard', 'express']",
    "self.spec.service == 'express' ? self.spec.pieces < 5 : self.spec.pieces < 50",
    "size(self.spec.regions) > 0",
    "self.spec.regions.exists(r, r == 'b')",
    "self.spec.regions.exists_one(r, r == 'c')",
    "self.spec.stops.all(s, s.number > 0 && s.number < 65536)",
    "self.spec.stops.exists(s, s.mode == 'AIR')",
    "self.spec.stops.filter(s, s.mode == 'ROAD').size() == 2",
    "self.spec.stops.map(s, s.number).all(n, n > 10)",
    "self.spec.notes.all(n, size(n.name) < 64 && size(n.text) < 1025)",
    "self.spec.notes.exists(n, n.name == 'CUSTOMS' && n.private)",
    "self.spec.carrier.contains('/') && !self.spec.carrier.endsWith('/')",
    "self.spec.carrier.startsWith('carriers.')",
    "self.spec.carrier.matches('^[a-z0-9./:@_-]+$')",
    "size(self.spec.carrier) <= 253",
    "self.metadata.name == 'a-parcel'",
    "has(self.spec.handling) && 'side' in self.spec.handling",
    "self.spec.handling['temperature'] == 'cold'",
    "self.spec.handling.all(key, size(key) < 20)",
    "self.spec.pieces * 2 + 1 == 7",
    "(self.spec.most - self.spec.pieces) % 7 == 0",
    "self.spec.insurance.policy + '-' + self.spec.service == 'x-parcel-standard'",
    "self.spec.notes.map(n, n.name) == ['FRAGILE', 'SENDER', 'CUSTOMS', 'CONTACT', 'FLOOR']",
    "self.spec.regions.all(r, self.spec.regions.exists_one(o, o == r))",
    "self.spec.stops.all(s, self.spec.stops.exists_one(o, o.number == s.number && o.mode == s.mode))",
    "self.spec.due > timestamp('2030-01-01T00:00:00Z')",
)
_USES_TIMESTAMPS: Final = frozenset(("self.spec.due > timestamp('2030-01-01T00:00:00Z')",))
"""Expressions that need an explicit ``timestamp()`` in engines without a schema."""


def _object() -> dict[str, Any]:
    schema, obj = CompiledSchema(parcels.schema(), kube=DEFAULT), parcels.parcel()
    schema.coerce(obj)
    schema.apply_defaults(obj)
    obj["metadata"] = {"name": obj["metadata"]["name"]}
    return obj


def crdkit_engine() -> Callable[[str], Evaluate]:
    """Return a compiler that evaluates expressions as CRD validation rules, including cost tracking."""
    obj = _object()

    def compiled(expression: str) -> Evaluate:
        schema = {"type": "object", _RULES: [{"rule": expression}], "properties": parcels.schema()["properties"]}
        for part in ("spec", "status"):
            schema["properties"][part].pop(_RULES, None)
        schema["properties"]["spec"]["properties"]["notes"].pop(_RULES)
        rules = CompiledSchema(schema, kube=DEFAULT).rules
        assert rules is not None
        return lambda: not rules.validate(obj).errors

    return compiled


def cel_python(*, preconverted: bool) -> Callable[[str], Evaluate]:
    """Return a compiler for https://pypi.org/project/cel-python/."""
    import celpy  # noqa: PLC0415 (optional dependency)
    from celpy.adapter import json_to_cel  # noqa: PLC0415

    obj, engine = _object(), celpy.Environment()
    activation = {"self": json_to_cel(obj)}

    def compiled(expression: str) -> Evaluate:
        program = engine.program(engine.compile(_for_untyped(expression)))
        return lambda: program.evaluate(activation if preconverted else {"self": json_to_cel(obj)})

    return compiled


def common_expression_language(*, preconverted: bool) -> Callable[[str], Evaluate]:
    """Return a compiler for https://pypi.org/project/common-expression-language/."""
    import cel  # noqa: PLC0415 (optional dependency)

    obj = _object()
    activation = cel.Context(variables={"self": obj})

    def compiled(expression: str) -> Evaluate:
        program = cel.compile(_for_untyped(expression))
        return lambda: program.execute(activation if preconverted else {"self": obj})

    return compiled


def _for_untyped(expression: str) -> str:
    return (
        expression.replace("self.spec.due", "timestamp(self.spec.due)")
        if expression in _USES_TIMESTAMPS
        else expression
    )


OTHER_ENGINES: Final = (
    ("cel-python", "celpy", cel_python, 100, 20),
    ("common-expression-language", "cel", common_expression_language, 20, 5),
)
"""For each engine: name, module, factory, and our goals for the geometric mean and the minimum speedup."""


def measure(seconds: float) -> Iterator[Row]:
    """Measure crdkit's evaluation time and its speedup over each installed engine."""
    each = seconds / 10
    ours = _time_expressions(crdkit_engine(), each)
    yield Row("an expression (geometric mean)", _geometric_mean(ours), "µs")
    for name, module, engine, mean, minimum in OTHER_ENGINES:
        if find_spec(module) is None:
            continue
        ratios = _ratios(ours, _time_expressions(engine(preconverted=False), each))
        yield Row(f"{name} takes longer, on average", _geometric_mean(ratios), "times", goal=mean)
        yield Row(f"{name} takes longer, at least", min(ratios), "times", goal=minimum)
        ratios = _ratios(ours, _time_expressions(engine(preconverted=True), each))
        yield Row(f"{name}, preconverted", _geometric_mean(ratios), "times")


def _ratios(ours: list[float], theirs: list[float]) -> list[float]:
    return [other / own for own, other in zip(ours, theirs, strict=True)]


def _time_expressions(engine: Callable[[str], Evaluate], seconds: float) -> list[float]:
    samples = []
    for expression in EXPRESSIONS:
        evaluate = engine(expression)
        if not (result := evaluate()):
            raise RuntimeError(f"{expression}: {result!r}")
        samples.append(microseconds(evaluate, seconds))
    return samples


def _geometric_mean(values: list[float]) -> float:
    return math.exp(sum(math.log(value) for value in values) / len(values))
