"""The estimated cost of each rule in a schema, and the size limits that would reduce it. Used by ``crdkit cost``."""

import bisect
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace
from typing import Final

from crdkit.apiextensions.schema.checks.keywords import KeywordChecks
from crdkit.apiextensions.schema.checks.rule_sites import RuleSite
from crdkit.apiextensions.schema.rules.cel_schema import to_cel_schema
from crdkit.apiextensions.schema.rules.checks import view_of
from crdkit.apiextensions.schema.rules.compiler import RuleTypes, compile_rule, types_of
from crdkit.apiextensions.schema.rules.costs import EXPRESSION_LIMIT, SCHEMA_LIMIT, Bound, cardinality, enclosing_bounds
from crdkit.apiextensions.schema.rules.rewrites import rewrite
from crdkit.apiextensions.schema.structural import Structural, build
from crdkit.apimachinery.meta.paths import FieldPath
from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.cel.costs import MAX_COST, Interval
from crdkit.cel.environment import Expression
from crdkit.cel.limits import PER_CALL_LIMIT
from crdkit.cel.openapi.decl_types import MAX_REQUEST_BYTES
from crdkit.cel.openapi.escaping import escape

# An unknown size counts as MAX_COST, which functions scale by factors such as 0.1.
_UNBOUNDED_COST: Final = MAX_COST // 1000
ASSUMED_LENGTH: Final = 63
"""The maxLength that is suggested for a string when a list must be limited too. It suits a DNS label."""
_FIXED_SIZE_FORMATS: Final = frozenset(("date", "date-time", "duration"))


@record
class Suggestion:
    """Advice on which size keywords, such as maxItems, to set so that a CEL expression stays within its cost limit.

    The expression is cheap enough if every keyword in ``bounds`` is set to ``max_value`` or less.
    """

    bounds: tuple[Bound, ...]
    max_value: int
    strings: tuple[Bound, ...] = ()
    """The unbounded strings that must also get a maxLength, of `ASSUMED_LENGTH`."""


@record
class CostEstimate:
    """The worst-case cost of one CEL rule or messageExpression, with advice on reducing it.

    ``at`` is the expression's path in the CRD. If it does not compile, ``error`` says why and the cost is 0.
    """

    at: FieldPath
    expression: str
    per_evaluation: int = 0
    cardinality: int = 1
    """The maximum number of evaluations for one object."""
    error: str = ""
    suggestion: Suggestion | None = None
    """Size limits to add to the schema if the API server would reject the expression as too expensive."""
    runtime_suggestion: Suggestion | None = None
    """Size limits that also ensure that no evaluation exceeds the runtime cost limit."""
    is_unbounded: bool = False
    """Whether the cost depends on a size that no schema can limit."""
    rewrite: str = ""
    """A cheaper way to write the expression, if no size limit can make its cost acceptable."""

    @property
    def may_exceed_runtime_limit(self) -> bool:
        """Whether one evaluation may cost more than the API server allows when it validates an object."""
        return self.per_evaluation > PER_CALL_LIMIT

    @property
    def total(self) -> int:
        """The expression's worst-case cost per object: the cost of one evaluation times the number of evaluations."""
        return min(self.per_evaluation * self.cardinality, MAX_COST)

    @property
    def share_of_rule(self) -> float:
        """This expression's estimated cost as a fraction of the API server's limit for a single expression."""
        return self.total / EXPRESSION_LIMIT

    @property
    def share_of_schema(self) -> float:
        """This expression's estimated cost as a fraction of the API server's limit for all rules of a schema."""
        return self.total / SCHEMA_LIMIT


def estimate_rules(schema: JsonObject, at: FieldPath, kube: KubeVersion) -> list[CostEstimate]:
    """Estimate the cost of every rule and messageExpression in a schema. Raises `NotStructural`."""
    sites = KeywordChecks(schema, at, structural=build(schema), kube=kube).sites
    return [
        estimate for site in sites if (view := view_of(site, kube)) for estimate in _estimate_site(site, view, kube)
    ]


def _estimate_site(site: RuleSite, view: Structural, kube: KubeVersion) -> Iterator[CostEstimate]:
    types = types_of(to_cel_schema(view, kube))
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
                estimator = _Estimator(expression, view, types, containers, kube)
                estimate = _add_suggestions(CostEstimate(at, rule[field], *estimator.factors()), estimator, site)
                if estimate.is_unbounded:
                    source = rewrite(rule[field], expression)
                    changed = compile_rule({**rule, field: source}, site.node, types, kube)
                    result = changed.expression if field == "rule" else changed.message_expression
                    if result and _Estimator(result, view, types, containers, kube).cost() <= EXPRESSION_LIMIT:
                        estimate = replace(estimate, rewrite=source)
                yield estimate


@record
class _Candidate:
    """One possible way to make a CEL rule cheaper: setting or lowering the limits in ``bounds``, such as a maxItems.

    ``path`` leads from the rule's ``self`` to the field to limit. It is None if the limits are on the lists and maps
    that contain ``self``, which determine how often the rule runs.
    """

    bounds: tuple[Bound, ...]
    path: tuple[str, ...] | None = None
    """In the notation of CEL's cost estimator, with escaped names and steps such as ``@items``."""


class _UnitSizes:
    """Gives the CEL cost estimator the best case, in which every string, list and map has a size of at most 1.

    If a rule is too expensive even then, no maxItems or maxLength can fix it. ``paths`` collects the fields whose
    size the estimator asked for.
    """

    def __init__(self, types: RuleTypes) -> None:
        self._types = types
        self.paths: set[tuple[str, ...]] = set()

    def size_of(self, path: tuple[str, ...]) -> Interval | None:
        if self._types.provider.size_of(path) is None:
            return None
        self.paths.add(path[1:])
        return Interval(0, 1)


@record
class _Estimator:
    """Estimates what a CEL expression would cost if its schema had different maxItems, maxProperties or maxLength."""

    expression: Expression
    view: Structural
    types: RuleTypes
    containers: Sequence[Bound]
    kube: KubeVersion

    def factors(self, candidates: Sequence[_Candidate] = (), value: int = 1) -> tuple[int, int]:
        """Estimate ``(cost of one evaluation, most evaluations per object)`` for the CEL expression.

        To try out a schema change, pass ``candidates``: their limits, such as maxItems, are taken to be ``value``.
        """
        view = self.view
        for candidate in candidates:
            if candidate.path is not None:
                view = _with_limit(view, candidate.path, value)
        types = self.types if view is self.view else RuleTypes(to_cel_schema(view, self.kube))
        changed = {bound for candidate in candidates for bound in candidate.bounds}
        limits = (value if bound in changed else bound.current for bound in self.containers)
        return self.expression.estimate(types.provider).high, cardinality(limits, types.declared.min_size)

    def cost(self, candidates: Sequence[_Candidate] = ()) -> int:
        """Return the CEL expression's total cost if the size keywords in ``candidates``, such as maxItems, were 1."""
        per_evaluation, count = self.factors(candidates)
        return per_evaluation * count

    def suggest(self, candidates: Sequence[_Candidate], evaluation_limit: int) -> Suggestion | None:
        """Suggest limits, such as a maxItems, that make a CEL expression cheap enough. Return None if none do.

        ``evaluation_limit`` is the highest acceptable cost of a single evaluation. An unbounded string counts as
        3 MB, which leaves room for very few list items, so such strings are limited first if that helps.
        """
        plain = self.simplest(candidates, evaluation_limit)
        least = plain.max_value if plain else 0
        strings = [
            option
            for option in candidates
            if option.bounds[0].keyword == "maxLength" and option.bounds[0].current is None
        ]
        if not strings or least >= ASSUMED_LENGTH:
            return plain
        bounds = tuple(candidate.bounds[0] for candidate in strings)
        if (length := self._largest_value(strings, evaluation_limit)) >= ASSUMED_LENGTH:
            return Suggestion(bounds, length)
        view = self.view
        for candidate in strings:
            view = _with_limit(view, candidate.path or (), ASSUMED_LENGTH)
        limited = replace(self, view=view, types=RuleTypes(to_cel_schema(view, self.kube)))
        rest = limited.simplest([option for option in candidates if option not in strings], evaluation_limit)
        return replace(rest, strings=bounds) if rest and rest.max_value > least else plain

    def simplest(self, candidates: Sequence[_Candidate], evaluation_limit: int) -> Suggestion | None:
        """Try changing just one of the ``candidates``, then adding every missing limit, then changing them all."""
        singles = sorted(([candidate] for candidate in candidates), key=self.cost)
        missing = [candidate for candidate in candidates if candidate.bounds[0].current is None]
        for group in (*singles, missing, candidates):
            if value := self._largest_value(group, evaluation_limit):
                return Suggestion(tuple(bound for candidate in group for bound in candidate.bounds), value)
        return None

    def _largest_value(self, candidates: Sequence[_Candidate], evaluation_limit: int) -> int:
        def exceeds(value: int) -> bool:
            per_evaluation, count = self.factors(candidates, value)
            return per_evaluation > evaluation_limit or per_evaluation * count > EXPRESSION_LIMIT

        return 0 if exceeds(1) else bisect.bisect(range(1, MAX_REQUEST_BYTES), 0, key=exceeds)


def _add_suggestions(estimate: CostEstimate, estimator: _Estimator, site: RuleSite) -> CostEstimate:
    sizes = _UnitSizes(estimator.types)
    if min(estimate.total, estimator.expression.estimate(sizes).high) >= _UNBOUNDED_COST:
        return replace(estimate, is_unbounded=True)
    candidates = [*_value_candidates(site, estimator.view, sizes.paths), *_container_candidates(estimator.containers)]
    if estimate.total > EXPRESSION_LIMIT:
        estimate = replace(estimate, suggestion=estimator.suggest(candidates, EXPRESSION_LIMIT))
    if estimate.may_exceed_runtime_limit:
        estimate = replace(estimate, runtime_suggestion=estimator.suggest(candidates, PER_CALL_LIMIT))
    return estimate


def _with_limit(node: Structural, path: tuple[str, ...], limit: int) -> Structural:
    """Return a copy of a schema in which the string, list or map at ``path`` has the maximum size ``limit``."""
    if not path:
        return replace(node, max_items=limit, max_properties=limit, max_length=limit)
    step, rest = path[0], path[1:]
    if step == "@items" and node.items:
        return replace(node, items=_with_limit(node.items, rest, limit))
    if step == "@values" and node.values:
        return replace(node, additional_properties=_with_limit(node.values, rest, limit))
    name = next(name for name in node.properties if escape(name) == step)
    return replace(node, properties={**node.properties, name: _with_limit(node.properties[name], rest, limit)})


def _container_candidates(containers: Sequence[Bound]) -> list[_Candidate]:
    """Return the ways to make a CEL rule run less often, by limiting the size of the lists and maps around it.

    If some of these ``containers`` have no maxItems or maxProperties, the only way is to limit all of those.
    Otherwise there is one way per container: lowering its limit.
    """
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
            yield _Candidate((Bound(at, "maxLength", node.max_length),), path)


def _resolve(
    at: FieldPath, node: Structural, view: Structural, path: tuple[str, ...]
) -> tuple[FieldPath, Structural] | None:
    """Find where a CRD declares a field that a CEL rule reads, and return that location and the field's schema.

    The search follows ``path``, such as ``("ports", "@items")``, from the schema ``node`` at location ``at``.
    ``view`` is the same schema as CEL sees it. Returns None for a field such as metadata.name, whose schema in
    ``view`` comes from Kubernetes instead of the CRD.
    """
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
