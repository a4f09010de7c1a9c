"""Implements the CEL operators that control how their operands are evaluated, such as ``&&``, ``? :`` and ``orValue``.

Indexing and lookups in constant lists are here too, since they do not run as ordinary function calls either.
"""

from collections.abc import Callable
from functools import partial
from typing import Final

from crdkit.cel.errors import EvaluationError, no_such_overload
from crdkit.cel.indexing import check_key
from crdkit.cel.interpreter.attributes import evaluator, qualify, resolver
from crdkit.cel.interpreter.plans import Conditional, Constant, Frame, Plan, Qualifier, value_or_error
from crdkit.cel.values import NONE, Optional, Uint, Value

_HASHABLE: Final = frozenset({bool, int, Uint, float, str})


def _logical(*operands: Plan, short_circuit_on: bool) -> Plan:
    """Return a function that evaluates CEL's ``||`` (if ``short_circuit_on`` is True) or ``&&`` (if it is False).

    An operand that decides the result hides an error in the other, so ``1/0 > 0 || true`` is true.
    """
    evaluators = [evaluator(operand) for operand in operands]

    def evaluate(frame: Frame) -> Value:
        failure: EvaluationError | None = None
        for operand in evaluators:
            try:
                value = operand(frame)
            except EvaluationError as error:
                failure = failure or error.with_traceback(None)
                continue
            if value is short_circuit_on:
                return value
            if value.__class__ is not bool:
                failure = failure or no_such_overload()
        if failure is not None:
            raise failure
        return not short_circuit_on

    return evaluate


def _not_strictly_false(operand: Plan) -> Plan:
    """Return a function that decides whether a CEL ``all`` or ``exists`` loop goes on to the next element.

    ``operand`` is the loop's condition, which for ``all`` is "every element so far has passed". Only false stops the
    loop. An error does not, because a later element may still decide the result.
    """
    argument = evaluator(operand)

    def evaluate(frame: Frame) -> Value:
        value = value_or_error(argument, frame)
        frame.charge(1)
        return value is not False

    return evaluate


def _index(operand: Plan, key: Plan, *, optional: bool) -> Plan:
    """Compile the CEL access ``operand[key]``, or with ``optional``, ``operand[?key]`` or ``operand.?key``."""
    if isinstance(key, Constant):
        return qualify(operand, Qualifier(check_key(key.value), optional=optional))
    return qualify(operand, Qualifier(None, resolver(key), optional))


def _optional_or(target: Plan, alternative: Plan, *, unwrap: bool, lenient: bool = False) -> Plan:
    """Return a function that evaluates CEL's ``target.or(alternative)``, or with ``unwrap``, ``orValue``.

    The alternative is evaluated only if ``target`` is an empty optional. A target that is not an optional is an error,
    or with ``lenient``, the result.
    """
    first, second = evaluator(target), evaluator(alternative)

    def evaluate(frame: Frame) -> Value:
        value = first(frame)
        if value.__class__ is not Optional:
            if lenient:
                return value
            raise no_such_overload()
        if value is NONE:
            return second(frame)
        return value.unwrap() if unwrap else value

    return evaluate


SPECIAL_FORMS: Final[dict[str, Callable[..., Plan]]] = {
    "_&&_": partial(_logical, short_circuit_on=False),
    "_||_": partial(_logical, short_circuit_on=True),
    "_?_:_": lambda condition, if_true, if_false: Conditional(evaluator(condition), if_true, if_false),
    "@not_strictly_false": _not_strictly_false,
    "_[_]": partial(_index, optional=False),
    "_[?_]": partial(_index, optional=True),
    "_?._": partial(_index, optional=True),
    "or": partial(_optional_or, unwrap=False),
    "orValue": partial(_optional_or, unwrap=True),
    "lenient or": partial(_optional_or, unwrap=False, lenient=True),
    "lenient orValue": partial(_optional_or, unwrap=True, lenient=True),
}
"""The functions that plan these calls from the plans of their operands, by function name."""


def set_membership(element: Plan, container: Plan) -> Plan | None:
    """Optimize a CEL test such as ``x in [1, 2, 3]`` into a set lookup, which, as in cel-go, adds nothing to the cost.

    Returns None if that is impossible because ``container`` is not a constant list of strings, numbers or booleans.
    """
    if not isinstance(container, Constant) or any(value.__class__ not in _HASHABLE for value in container.value):
        return None
    members = {(value.__class__, value) for value in container.value}
    for kind, value in list(members):
        if kind in (int, Uint, float):
            members |= {(int, value), (Uint, value), (float, float(value))}
    argument = evaluator(element)

    def evaluate(frame: Frame) -> Value:
        value = argument(frame)
        return value.__class__ in _HASHABLE and (value.__class__, value) in members

    return evaluate if members else Constant(False)
