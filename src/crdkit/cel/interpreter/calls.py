"""Evaluates CEL function calls: picks the overload that fits the arguments, calls it and counts its cost."""

import enum
from collections.abc import Sequence

from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.cel.costs import CONSTANT, Cost
from crdkit.cel.declarations import Function, Implementation, Overload
from crdkit.cel.errors import EvaluationError, Panic
from crdkit.cel.interpreter.plans import Evaluator, Frame, value_or_error
from crdkit.cel.limits import check_time
from crdkit.cel.types import Kind, Type
from crdkit.cel.values import Opaque, Value, find, overload_mismatch, type_of


def dispatcher(function: Function, overloads: Sequence[Overload]) -> Implementation:
    """Return a Python callable for a CEL function that picks the overload by the run-time types of its arguments.

    ``overloads`` are the signatures that passed type checking. If exactly one did, only that one is tried.
    Otherwise, as in cel-go, all of the function's overloads with that number of arguments are tried.
    """
    if function.dispatch is not None:
        return function.dispatch
    if len(overloads) > 1:
        overloads = [other for other in function.overloads if len(other.arguments) == len(overloads[0].arguments)]
    candidates = [(overload.arguments, overload.impl) for overload in overloads if overload.impl is not None]

    def dispatch(*arguments: Value) -> Value:
        check_time()
        for types, impl in candidates:
            if all(map(_has_type, types, arguments)):
                return impl(*arguments)
        raise overload_mismatch(function.name, arguments)

    return dispatch


def _has_type(type_: Type, value: Value) -> bool:
    """Return whether the argument ``value`` of a CEL call fits the parameter type ``type_``.

    As in cel-go, only the first element of a list or map is checked, so ``[1, 'a']`` fits ``list(int)``.
    """
    if type_of(value).name != type_.name:
        return type_.kind in (Kind.DYN, Kind.PARAMETER)
    if type_.kind not in (Kind.LIST, Kind.MAP) or not len(value):
        return True
    first = next(iter(value))
    return _has_type(type_.parameters[0], first) and (
        type_.kind is Kind.LIST or _has_type(type_.parameters[1], find(value, first))
    )


def runtime_cost(function: Function, overloads: Sequence[Overload]) -> Cost:
    """Return the formula that computes how much a call of a CEL function counts toward the cost limit.

    ``overloads`` are the signatures that the type checker found possible for the call. If there are several, the
    choice of formula is based on the last signature.
    """
    cost = overloads[-1].cost if len(overloads) == 1 or overloads[-1].cost.dynamic else CONSTANT

    def by_type(arguments: Sequence[Value], result: Value) -> int:
        first = arguments[0]
        rule = function.type_costs.get(first.cel_type.name, cost) if isinstance(first, Opaque) else cost
        return rule.actual(arguments, result)

    return Cost(cost.estimate, by_type) if function.type_costs else cost


class OnError(enum.Enum):
    """What a call still does after an argument has failed. This makes the total cost equal to cel-go's."""

    NOTHING = enum.auto()
    CHARGE = enum.auto()
    """It skips the later arguments, and counts its cost."""
    CHARGE_IF_LAST = enum.auto()
    """It skips the later arguments, and counts its cost only if there are none."""
    EVALUATE_AND_CHARGE = enum.auto()
    """It evaluates the later arguments, and counts its cost."""


def on_error(function: str, arity: int, kube: KubeVersion, *, variadic: bool) -> OnError:
    """Return what a call of a function with some number of arguments does after one of them has failed."""
    if kube.has(Feature.CEL_ERRORS_SKIP_CALLS):
        return OnError.CHARGE if function in ("_==_", "_!=_", "!_") else OnError.NOTHING
    return OnError.EVALUATE_AND_CHARGE if arity == 2 and not variadic else OnError.CHARGE_IF_LAST


def call(impl: Implementation, cost: Cost, arguments: Sequence[Evaluator], after_error: OnError) -> Evaluator:
    """Return a function that evaluates the arguments of a CEL call, counts its ``cost`` and calls ``impl``."""

    def evaluate(frame: Frame) -> Value:
        values: list[Value] = []
        for argument in arguments:
            try:
                values.append(argument(frame))
            except EvaluationError as error:
                values.append(error)
                for skipped in arguments[len(values) :]:
                    if after_error is OnError.EVALUATE_AND_CHARGE:
                        values.append(value_or_error(skipped, frame))
                    elif after_error is OnError.CHARGE:
                        values.append(error)
                if len(values) == len(arguments) and after_error is not OnError.NOTHING:
                    frame.charge(cost.actual(values, error))
                raise
        if cost.uses_result:
            return _call_then_charge(impl, cost, values, frame)
        # Charge first, so that a call that exceeds the limit never runs.
        charged = cost.fixed or cost.actual(values, None)
        frame.charge(charged)
        try:
            return impl(*values)
        except Panic:
            frame.cost -= charged
            raise

    return evaluate


def _call_then_charge(impl: Implementation, cost: Cost, arguments: Sequence[Value], frame: Frame) -> Value:
    try:
        result = impl(*arguments)
    except EvaluationError as error:
        frame.charge(cost.actual(arguments, error))
        raise
    frame.charge(cost.actual(arguments, result))
    return result
