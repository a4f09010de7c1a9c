"""Speeds up frequently used CEL rules by translating all rules of a schema node into one Python function."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from typing import Final, TypeAlias

from crdkit.cel.codegen.conditions import Condition, Variables, generate_conditions
from crdkit.cel.codegen.writer import Fallback
from crdkit.cel.errors import CelError
from crdkit.cel.values import NONE, Optional, Value
from crdkit.meta.types import Json
from crdkit.schema.rules.compiler import OLD_SELF, SELF, CompiledRule

Outcome: TypeAlias = tuple[int, list[int]]
"""The CEL cost of a node's rules, and the indexes of those that evaluated to false."""
GeneratedRules: TypeAlias = Callable[[Json, Json], Outcome | None]
"""Runs a node's rules on a value and its old value. Returns None if the interpreter must decide."""

_MAX_COST: Final = 20_000
"""A few milliseconds. More expensive runs are left to the interpreter, which enforces the budgets."""


def generate_rules(rules: Sequence[CompiledRule], to_cel: Callable[[Json], Value]) -> GeneratedRules | None:
    """Translate a schema node's CEL rules into one fast Python function, or return None if that is not possible.

    The generated function takes the new and the old JSON value, and returns the CEL cost and the indexes of the
    failed rules. It returns None if the caller must use the CEL interpreter instead, for example to report an
    evaluation error or run a messageExpression. ``to_cel`` converts a JSON value to a CEL value.
    """
    conditions = []
    for index, rule in enumerate(rules):
        expression = rule.expression
        if rule.error or expression is None or expression.layout is None:
            return None
        conditions.append(
            Condition(
                index,
                expression.checked,
                expression.functions,
                expression.layout,
                is_transition=rule.uses_old_self and not rule.optional_old_self,
                is_optional=rule.optional_old_self,
            )
        )

    def bind(new: Json, old: Json) -> Mapping[str, Value]:
        return {SELF: to_cel(new)} if old is None else {SELF: to_cel(new), OLD_SELF: to_cel(old)}

    def bind_optional(new: Json, old: Json) -> Mapping[str, Value]:
        return {SELF: to_cel(new), OLD_SELF: NONE if old is None else Optional(to_cel(old))}

    try:
        evaluate = generate_conditions(conditions, Variables(SELF, OLD_SELF, bind, bind_optional), limit=_MAX_COST)
    except RecursionError:
        return None

    def run(new: Json, old: Json) -> Outcome | None:
        failed: list[int] = []
        try:
            cost = evaluate(new, old, failed)
        except (Fallback, CelError, LookupError, RecursionError):
            return None
        if cost > _MAX_COST or (failed and any(rules[index].message for index in failed)):
            return None
        return cost, failed

    return run
