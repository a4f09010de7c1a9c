"""Evaluate CEL expressions against an admission request, within a shared cost budget."""

from collections.abc import Callable, Iterator, Mapping
from types import MappingProxyType
from typing import Final, NamedTuple

from crdkit.apimachinery.meta.offload import BudgetExceeded, run_in_thread
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apiserver.admission.attributes import Attributes, EquivalentResource
from crdkit.apiserver.admission.cel.authorizer import BoundAuthorizer, DecisionNeeded, Decisions
from crdkit.apiserver.admission.cel.compilation import CompiledExpression
from crdkit.apiserver.auth.authorization import Authorizer
from crdkit.cel.errors import CelError, CostLimitExceeded, EvaluationError
from crdkit.cel.interpreter.planner import Program
from crdkit.cel.libraries import authorization
from crdkit.cel.limits import PER_CALL_LIMIT, InlineTimer
from crdkit.cel.values import MISSING, MapValue, Value

POLICY_COST_BUDGET: Final = 10_000_000
_INLINE_COST_BUDGET: Final = 50_000
_MAX_VARIABLE_DEPTH: Final = 100


class OutOfBudget(Exception):
    """Raised when the CEL expressions of a policy or webhook together exceed their runtime cost limit."""

    def __init__(self) -> None:
        super().__init__("validation failed due to running out of cost budget, no further validation rules will be run")


class ExpressionFailed(Exception):
    """An expression failed to compile or evaluate. The message matches kube-apiserver's."""


class Activation(NamedTuple):
    """The data that a CEL admission expression can read, such as ``request``, ``object`` and ``params``.

    A policy or webhook may ask for another API version than the client used. ``matched`` is the resource in that
    version, and the new and old object, ``obj`` and ``old``, have been converted to it.
    """

    attributes: Attributes
    matched: EquivalentResource
    obj: JsonObject | None
    old: JsonObject | None
    authorizer: Authorizer | None = None
    namespace: JsonObject | None = None
    params: JsonObject | None = None
    inline_budget: int | None = None
    """The cost above which evaluation raises `BudgetExceeded`, to be repeated in a worker thread."""
    decisions: Decisions = MappingProxyType({})

    def bindings(self) -> dict[str, Value]:
        """Return the values of ``object``, ``oldObject``, ``request`` and the other predefined CEL variables."""
        attributes = self.attributes
        bindings: dict[str, Value] = {
            "object": self.obj,
            "oldObject": self.old,
            "request": attributes.admission_request(self.matched),
            "namespaceObject": self.namespace,
            "params": self.params,
        }
        if self.authorizer is not None:
            authorizer = BoundAuthorizer(self.decisions, attributes.user)
            group, _, resource = attributes.target.requested.resource
            bindings["authorizer"] = authorization.Authorizer(authorizer)
            bindings["authorizer.requestResource"] = authorization.ResourceCheck(
                authorizer, group, resource, attributes.subresource, attributes.namespace, attributes.name
            )
        return bindings


class Evaluator:
    """Evaluates a series of CEL expressions for one admission request, under a shared cost limit.

    ``variables`` are the policy's ``spec.variables``. ``budget`` is the CEL cost that may still be spent.
    """

    def __init__(
        self, activation: Activation, variables: Mapping[str, CompiledExpression], budget: int = POLICY_COST_BUDGET
    ) -> None:
        self.bindings = activation.bindings()
        if variables:
            self.bindings["variables"] = _LazyVariables(variables, self._run)
        else:
            self.bindings["variables"] = {}  # avoids a reference cycle that would keep the objects alive
        self.budget = budget
        self._inline_budget = activation.inline_budget
        self._timer = InlineTimer()

    def evaluate(self, expression: CompiledExpression) -> Value:
        """Evaluate a CEL expression and return its value, or raise `ExpressionFailed`.

        Raises `OutOfBudget` if the shared cost limit is used up, and `BudgetExceeded` if the work is too expensive
        for the event loop and must be repeated in a thread.
        """
        if expression.program is None:
            raise ExpressionFailed(f"compilation error: {expression.error}")
        result = self._run(expression.program)
        if isinstance(result, CelError):
            raise ExpressionFailed(f"expression '{expression.source}' resulted in error: {result}") from result
        return result

    def _run(self, program: Program) -> Value | CelError:
        """Run a compiled CEL expression and deduct its cost from the budget. A CEL error is returned, not raised."""
        inline_budget = self._inline_budget
        if inline_budget is not None:
            self._timer.check()
        try:
            result, cost = program.evaluate(self.bindings, PER_CALL_LIMIT if inline_budget is None else inline_budget)
        except CelError as error:
            if inline_budget is not None and isinstance(error, CostLimitExceeded):
                raise BudgetExceeded from error
            result, cost = error, error.cost
        if self._inline_budget is not None:
            self._inline_budget -= cost
        self.budget -= cost
        if self.budget < 0:
            raise OutOfBudget
        return result


class _LazyVariables(MapValue):
    """A policy's ``variables`` map. Each variable is evaluated once, on first use."""

    def __init__(
        self, expressions: Mapping[str, CompiledExpression], run: Callable[[Program], Value | CelError]
    ) -> None:
        self._expressions, self._run = expressions, run
        self._results: dict[str, Value | EvaluationError] = {}
        self._depth = 0

    def __len__(self) -> int:
        return len(self._expressions)

    def __iter__(self) -> Iterator[Value]:
        return iter(self._expressions)

    def find(self, key: Value) -> Value:
        if not isinstance(key, str) or key not in self._expressions:
            return MISSING
        if key not in self._results:
            self._results[key] = self._evaluate(key, self._expressions[key])
        result = self._results[key]
        if isinstance(result, EvaluationError):
            raise result
        return result

    def _evaluate(self, name: str, expression: CompiledExpression) -> Value | EvaluationError:
        if expression.program is None:
            return EvaluationError(f'composited variable "{name}" fails to compile: {expression.error}')
        if self._depth >= _MAX_VARIABLE_DEPTH:  # through dyn(variables), a variable can refer to itself
            return EvaluationError("variables are nested too deeply")
        self._depth += 1
        result = self._run(expression.program)
        self._depth -= 1
        if isinstance(result, CelError):
            return EvaluationError(f'composited variable "{name}" fails to evaluate: {result}')
        return result


async def evaluate_without_blocking[T](evaluate: Callable[[Activation], T], activation: Activation) -> T:
    """Return ``evaluate(activation)`` without letting costly CEL expressions stall other requests.

    It is first tried on the event loop with a small cost limit, then run again in a worker thread if it exceeds
    that.
    """
    try:
        return evaluate(activation._replace(inline_budget=_INLINE_COST_BUDGET))
    except BudgetExceeded, DecisionNeeded:  # A check by the authorizer costs more than that limit.
        return await evaluate_in_thread(evaluate, activation)


async def evaluate_in_thread[T](evaluate: Callable[[Activation], T], activation: Activation) -> T:
    """Return ``evaluate(activation)`` from a worker thread, and repeat it after each decision that it needs."""
    while True:
        try:
            return await run_in_thread(evaluate, activation)
        except DecisionNeeded as needed:
            assert activation.authorizer is not None
            decisions = {**activation.decisions, **await needed.decide(activation.authorizer)}
            activation = activation._replace(decisions=decisions)
