"""Validates a CRD's CEL rules: they must compile and fit the cost limits, and the schema's defaults must pass them."""

from collections.abc import Iterator, Sequence

from crdkit.apiextensions.schema.checks.rule_sites import NO_EXISTING_RULES, ExistingRules, Position, RuleSite
from crdkit.apiextensions.schema.error_limits import limit_errors
from crdkit.apiextensions.schema.go_structs import rule_struct
from crdkit.apiextensions.schema.rules import costs
from crdkit.apiextensions.schema.rules.cel_schema import NO_CEL_TYPE, as_resource, is_visible, to_cel_schema
from crdkit.apiextensions.schema.rules.compiler import RuleTypes, compile_rule, types_of
from crdkit.apiextensions.schema.rules.rule_set import BUDGET, SchemaRules
from crdkit.apiextensions.schema.structural import Structural
from crdkit.apimachinery.meta.errors import FieldError, internal, invalid
from crdkit.apimachinery.meta.paths import FieldPath
from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.cel.costs import MAX_COST
from crdkit.cel.openapi.escaping import escape


class RuleChecker:
    """Checks the CEL rules in a CRD's schema: they must compile, be cheap enough and accept the schema's defaults.

    An instance adds up the estimated cost of all rules, so use one per schema. ``enforce_expression_limit`` also
    limits the cost of each rule on its own. ``existing`` holds the expressions already stored in the CRD, which may
    use CEL functions that are too recent to be allowed in new expressions.
    """

    def __init__(
        self, kube: KubeVersion, existing: ExistingRules = NO_EXISTING_RULES, *, enforce_expression_limit: bool = True
    ) -> None:
        self._kube = kube
        self._existing = existing
        self._enforce_expression_limit = enforce_expression_limit
        self._defaults_budget = BUDGET
        self._costs: list[tuple[FieldPath, int]] = []

    def compile(self, sites: Sequence[RuleSite]) -> list[FieldError]:
        """Compile the CEL rules of the given schema nodes, and report those that are invalid or too expensive."""
        errors = limit_errors((error for site in sites for error in self._check_site(site)), self._kube)
        if sites:
            *_, root = sites[0], *sites[0].ancestors()
            errors += costs.check_total(self._costs, root.at)
        return errors

    def _check_site(self, site: RuleSite) -> Iterator[FieldError]:
        at, view = site.at / "x-kubernetes-validations", view_of(site, self._kube)
        if view is None:
            yield internal(
                at,
                "internal error: failed to construct type information for x-kubernetes-validations rules: "
                "unable to convert structural schema to CEL declarations",
            )
        elif _is_item_of_non_list(site) and any(ancestor.node.validations for ancestor in site.ancestors()):
            yield internal(at, NO_CEL_TYPE)
        else:
            types = types_of(to_cel_schema(view, self._kube))
            for index, rule in enumerate(site.node.validations):
                yield from self._check_rule(rule, at.index(index), site, types)

    def _check_rule(self, rule: JsonObject, at: FieldPath, site: RuleSite, types: RuleTypes) -> Iterator[FieldError]:
        compiled = compile_rule(rule, site.node, types, self._kube, self._existing)
        if compiled.error:
            yield invalid(at / "rule", rule_struct(rule), compiled.error)
        elif compiled.expression is not None:
            limits = (bound.current for bound in costs.enclosing_bounds(site))
            cardinality = costs.cardinality(limits, types.declared.min_size)
            if compiled.max_cost is None:
                compiled.max_cost = compiled.expression.estimate(types.provider).high
            cost = min(compiled.max_cost * cardinality, MAX_COST)
            yield from self._add_cost(at, "rule", cost)
        if compiled.message_error:
            yield invalid(at / "messageExpression", rule_struct(rule), compiled.message_error)
        elif compiled.message_expression is not None:
            cost = compiled.message_expression.estimate(types.provider).high
            yield from self._add_cost(at, "messageExpression", cost)
        if compiled.uses_old_self and site.uncorrelatable is not None:
            detail = f"oldSelf cannot be used on the uncorrelatable portion of the schema within {site.uncorrelatable}"
            yield invalid(at / "rule", rule["rule"], detail)
        if not compiled.uses_old_self and (optional := rule.get("optionalOldSelf")) is not None:
            yield invalid(at / "optionalOldSelf", optional, "may not be set if oldSelf is not used in rule")

    def _add_cost(self, at: FieldPath, field: str, cost: int) -> Iterator[FieldError]:
        self._costs.append((at / field, cost))
        if self._enforce_expression_limit and cost > costs.EXPRESSION_LIMIT:
            yield costs.over_limit(at / field, f"estimated {field} cost", cost, costs.EXPRESSION_LIMIT)

    def run_on_default(self, node: Structural, default: Json, at: FieldPath, *, is_root: bool) -> list[FieldError]:
        """Check a schema node's default value against the CEL rules of that node and its descendants.

        The rules run twice: with ``oldSelf`` equal to the default, as on update, and without it, as on create.
        ``is_root`` means that the node describes a whole resource.
        """
        rules, budget = SchemaRules.of(node, self._kube, is_root=is_root), self._defaults_budget
        if rules is None or budget < 0:
            return []
        for old in (default, None):
            results = rules.validate_value(default, old, at, budget=budget)
            self._defaults_budget = min(self._defaults_budget, results.budget)
            if results.errors:
                return results.errors
        return []


def view_of(site: RuleSite, kube: KubeVersion) -> Structural | None:
    """Return the schema of ``self`` for the CEL rules at ``site``, a position in a CRD's schema.

    The result includes fields that CEL can read without their being declared, such as ``metadata.name``. It is None
    if CEL has no type for the field at ``site``, or for a field through which an enclosing rule would reach it.
    """
    chain = [site, *site.ancestors()]
    while len(chain) > 1 and not chain[-1].node.validations:
        chain.pop()
    view = None
    for current in reversed(chain):
        inherited = view and _child_view(view, current)
        node = inherited if inherited and is_visible(inherited) else current.node
        if not is_visible(node):
            return None
        view = as_resource(node, kube, is_root=current.parent is None)
    return view


def _child_view(parent: Structural, site: RuleSite) -> Structural | None:
    """Return the direct subschema of ``parent`` that ``site`` names: a property, the list items or the map values.

    Returns None if there is no such subschema, or if the property's name cannot be written in CEL.
    """
    if site.position is Position.ITEMS:
        return parent.items
    if site.position is Position.VALUES:
        return parent.values
    name = str(site.at[-1])
    return None if escape(name) is None else parent.properties.get(name)


def _is_item_of_non_list(site: RuleSite) -> bool:
    parent = site.parent
    return (
        site.position is Position.ITEMS
        and parent is not None
        and parent.node.type != "array"
        and not parent.node.values
    )
