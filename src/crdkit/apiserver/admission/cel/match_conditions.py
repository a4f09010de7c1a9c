"""Evaluation of ``matchConditions``, the CEL filters that decide whether a webhook or policy sees a request."""

from typing import Final

from crdkit.apimachinery.meta.errors import join_messages
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apiserver.admission.cel.compilation import Compiler
from crdkit.apiserver.admission.cel.evaluation import Activation, Evaluator, ExpressionFailed, OutOfBudget

_COST_BUDGET: Final = 2_500_000


class MatchConditions:
    """The compiled matchConditions of a webhook or a policy spec."""

    def __init__(self, spec: JsonObject, compiler: Compiler) -> None:
        self._expressions = [compiler.condition(item["expression"]) for item in spec.get("matchConditions") or ()]
        self._variables = compiler.variables
        self._ignores_failures = spec["failurePolicy"] == "Ignore"

    def match(self, activation: Activation) -> bool:
        """Return whether a request satisfies all of the matchConditions.

        If a condition cannot be evaluated and none is false, this raises `ExpressionFailed`, or returns False under
        ``failurePolicy: Ignore``.
        """
        if not self._expressions:
            return True
        # kube-apiserver gives conditions the requested resource, even if an equivalent one matched.
        matched = activation.matched._replace(resource=activation.attributes.target.requested.resource)
        evaluator = Evaluator(activation._replace(matched=matched, namespace=None), self._variables, _COST_BUDGET)
        errors: list[str] = []
        any_false = False
        for expression in self._expressions:
            try:
                any_false |= evaluator.evaluate(expression) is False
            except ExpressionFailed as error:
                errors.append(str(error))
            except OutOfBudget as error:
                errors, any_false = [str(error)], False
                break
        if errors and not any_false and not self._ignores_failures:
            raise ExpressionFailed(join_messages(errors))
        return not errors and not any_false
