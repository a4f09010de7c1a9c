"""The estimated cost of each rule in a schema, and the size limits that would reduce it. Used by ``crdkit cost``."""

from __future__ import annotations

import bisect
from collections.abc import Iterable, Iterator, Sequence
from typing import Final

from crdkit.cel.costs import MAX_COST, Interval
from crdkit.cel.environment import Expression
from crdkit.cel.openapi.decl_types import MAX_REQUEST_BYTES
from crdkit.cel.openapi.escaping import escape
from crdkit.meta.paths import FieldPath
from crdkit.meta.records import record
from crdkit.meta.types import JsonObject
from crdkit.meta.version import KubeVersion
from crdkit.schema.checks.keywords import KeywordChecks
from crdkit.schema.checks.rule_sites import RuleSite
from crdkit.schema.rules.cel_schema import to_cel_schema
from crdkit.schema.rules.checks import view_of
from crdkit.schema.rules.compiler import RuleTypes, compile_rule, types_of
from crdkit.schema.rules.costs import EXPRESSION_LIMIT, SCHEMA_LIMIT, Bound, cardinality, enclosing_bounds
from crdkit.schema.structural import Structural, build

_MAX_BYTES_PER_CHARACTER: Final = 4
_FIXED_SIZE_FORMATS: Final = frozenset(("date", "date-time", "duration"))


@record
class Suggestion:
    """Size limits that reduce a cost when all are set to the same value.

    ``min_cost`` is the cost with a value of 1. ``max_value`` is the largest value at which the rule is accepted, or
    None if there is none or the rule is accepted already.
    """

    bounds: tuple[Bound, ...]
    min_cost: int
    max_value: int | None


@record
class CostEstimate:
    """The estimated cost of an expression, or its compilation ``error``."""

    at: FieldPath
    expression: str
    per_evaluation: int = 0
    cardinality: int = 1
    """The maximum number of evaluations for one object."""
    error: str = ""
    suggestions: tuple[Suggestion, ...] = ()
    """The most effective single limit, followed by all missing limits together if that one is not enough."""

    @property
    def total(self) -> int:
        """The cost of all evaluations for one object."""
        return min(self.per_evaluation * self.cardinality, MAX_COST)

    @property
    def share_of_rule(self) -> float:
        """The total as a fraction of the limit for one expression."""
        return self.total / EXPRESSION_LIMIT

    @property
    def share_of_schema(self) -> float:
        """The total as a fraction of the limit for a schema."""
        return self.total / SCHEMA_LIMIT


def estimate_rules(schema: JsonObject, at: FieldPath, kube: KubeVersion) -> list[CostEstimate]:
    """Estimate the cost of every rule and messageExpression in a schema. Raises `NotStructural`."""
    sites = KeywordChecks(schema, at, structural=build(schema), kube=kube).sites
    return [
        estimate for site in sites if (view := view_of(site, kube)) for estimate in _estimate_site(site, view, kube)
    ]


def _estimate_site(site: RuleSite, view: Structural, kube: KubeVersion) -> Iterator[CostEstimate]:
    types = types_of(to_cel_schema(view))
    for index, rule in enumerate(site.node.validations):
        compiled = compile_rule(rule, site.node, types, kube)
        for field, expression, error, containers in (
            ("rule", compiled.expression, compiled.error, tuple(enclosing_bounds(site))),
            ("messageExpression", compiled.message_expression, compiled.message_error, ()),
        ):
            at = (site.at / "x-kubernetes-validations").index(index) / field
            if error:
                yield CostEstimate(at, rule[field], error=error)
            elif expression is not None:
                estimator = _Estimator(expression, types, containers)
                per_evaluation, count = estimator.factors()
                candidates = [*_value_candidates(site, view, estimator.paths_used), *_container_candidates(containers)]
                suggestions = tuple(_suggest(estimator, candidates))
                yield CostEstimate(at, rule[field], per_evaluation, count, suggestions=suggestions)


@record
class _Candidate:
    """Limits to try: on the value at ``path`` below ``self``, or without a path on the containers around the rule."""

    bounds: tuple[Bound, ...]
    path: tuple[str, ...] | None = None
    unit_size: int = 1


class _Estimator:
    """Estimates the cost of one expression under hypothetical size limits."""

    def __init__(self, expression: Expression, types: RuleTypes, containers: Sequence[Bound]) -> None:
        self._expression = expression
        self._types = types
        self._containers = containers
        self._overrides: dict[tuple[str, ...] | None, int] = {}
        self.paths_used: set[tuple[str, ...]] = set()

    def size_of(self, path: tuple[str, ...]) -> Interval | None:
        """Supply the size of a value to the CEL cost estimator, and record that the cost depends on it."""
        size = self._types.provider.size_of(path)
        if size is None:
            return None
        self.paths_used.add(path[1:])
        override = self._overrides.get(path[1:])
        return size if override is None else Interval(0, min(size.high, override))

    def factors(self, candidates: Sequence[_Candidate] = (), value: int = 1) -> tuple[int, int]:
        """Return the cost per evaluation and the cardinality, with the candidate limits set to ``value``."""
        self._overrides = {candidate.path: value * candidate.unit_size for candidate in candidates}
        changed = {bound for candidate in candidates for bound in candidate.bounds}
        limits = (value if bound in changed else bound.current for bound in self._containers)
        return self._expression.estimate(self).high, cardinality(limits, self._types.declared.min_size)

    def cost(self, candidates: Sequence[_Candidate] = (), value: int = 1) -> int:
        """Return the total cost, with the candidate limits set to ``value``."""
        per_evaluation, count = self.factors(candidates, value)
        return min(per_evaluation * count, MAX_COST)

    def suggestion(self, candidates: Sequence[_Candidate]) -> Suggestion:
        """Search for the largest value of the candidate limits at which the expression is accepted."""
        bounds = tuple(dict.fromkeys(bound for candidate in candidates for bound in candidate.bounds))
        min_cost, max_value = self.cost(candidates), None
        if min_cost <= EXPRESSION_LIMIT < self.cost():
            max_value = bisect.bisect(
                range(1, MAX_REQUEST_BYTES), EXPRESSION_LIMIT, key=lambda value: self.cost(candidates, value)
            )
        return Suggestion(bounds, min_cost, max_value)


def _suggest(estimator: _Estimator, candidates: list[_Candidate]) -> Iterator[Suggestion]:
    best = min(candidates, key=lambda candidate: estimator.cost([candidate]), default=None)
    if best is None or (single := estimator.suggestion([best])).min_cost >= estimator.cost():
        return
    yield single
    missing = [candidate for candidate in candidates if candidate.bounds[0].current is None]
    if single.min_cost > EXPRESSION_LIMIT and len(missing) > 1:
        yield estimator.suggestion(missing)


def _container_candidates(containers: Sequence[Bound]) -> list[_Candidate]:
    """Group all missing limits into one candidate, because a single unbounded container makes the others irrelevant."""
    missing = tuple(bound for bound in containers if bound.current is None)
    return [_Candidate(missing)] if missing else [_Candidate((bound,)) for bound in containers]


def _value_candidates(site: RuleSite, view: Structural, paths: Iterable[tuple[str, ...]]) -> Iterator[_Candidate]:
    for path in sorted(paths):
        if (resolved := _resolve(site.at, site.node, view, path)) is None:
            continue
        at, node = resolved
        is_string = node.int_or_string or (node.type == "string" and node.format not in _FIXED_SIZE_FORMATS)
        if node.type == "array":
            yield _Candidate((Bound(at, "maxItems", node.max_items),), path)
        elif node.type == "object" and node.values is not None:
            yield _Candidate((Bound(at, "maxProperties", node.max_properties),), path)
        elif is_string and (node.max_length is not None or not node.enum):
            unit_size = 1 if node.format == "byte" else _MAX_BYTES_PER_CHARACTER
            yield _Candidate((Bound(at, "maxLength", node.max_length),), path, unit_size)


def _resolve(
    at: FieldPath, node: Structural, view: Structural, path: tuple[str, ...]
) -> tuple[FieldPath, Structural] | None:
    """Follow a path of the cost estimator through a schema. Return None for implicit fields such as metadata.name."""
    if not path:
        return at, node
    step, rest = path[0], path[1:]
    if step == "@items" and node.items and view.items:
        return _resolve(at / "items", node.items, view.items, rest)
    if step == "@values" and node.values and view.values:
        return _resolve(at / "additionalProperties", node.values, view.values, rest)
    for name, child in node.properties.items():
        if escape(name) == step and view.properties.get(name) is child:
            return _resolve((at / "properties").key(name), child, child, rest)
    return None
