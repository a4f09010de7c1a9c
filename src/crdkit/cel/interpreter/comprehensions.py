"""Runs the loops behind CEL's macros, such as ``all``, ``exists``, ``map`` and ``filter``."""

from collections.abc import Iterable

from crdkit.apimachinery.meta.records import record
from crdkit.cel.errors import EvaluationError
from crdkit.cel.indexing import go_type_name
from crdkit.cel.interpreter.plans import UNSET, Evaluator, Frame, value_or_error
from crdkit.cel.limits import check_time
from crdkit.cel.values import LISTS, MAPS, MutableList, MutableMap, Value, elements_or_errors, find_or_error, make_map


@record
class Loop:
    """The executable form of a CEL loop such as ``list.all(x, x > 0)``.

    ``range``, ``condition``, ``step`` and ``result`` are functions that evaluate the parts of the loop.
    ``accumulator`` (the result so far), ``variable`` and ``second_variable`` are indexes into the interpreter's list
    of variable values.
    """

    range: Evaluator
    condition: Evaluator
    step: Evaluator
    result: Evaluator
    accumulator: int
    variable: int
    second_variable: int | None

    def evaluate(self, frame: Frame) -> Value:
        """Run the loop of a CEL macro and return its result.

        An error in one iteration does not end the loop: ``exists`` still succeeds if a later element matches.
        """
        iter_range, slots, second = self.range(frame), frame.slots, self.second_variable
        slots[self.accumulator] = UNSET
        for item in _elements(iter_range) if second is None else _pairs(iter_range):
            if second is None:
                slots[self.variable] = item
            else:
                slots[self.variable], slots[second] = item
            if self.condition(frame) is False:
                break
            slots[self.accumulator] = value_or_error(self.step, frame)
            check_time()
        value = self.result(frame)
        if value.__class__ is MutableList:
            return list(value)
        return make_map(value.entries()) if value.__class__ is MutableMap else value


def accumulator_initializer(init: Evaluator) -> Evaluator:
    """Return a function like ``init`` that gives a mutable CEL list or map in place of ``[]`` or ``{}``.

    ``init`` computes the value that a loop starts from. With a mutable value, a macro such as ``map`` can append to
    its result instead of copying it in each iteration.
    """

    def evaluate(frame: Frame) -> Value:
        value = init(frame)
        if value.__class__ is list and not value:
            return MutableList()
        return MutableMap(()) if value.__class__ is dict and not value else value

    return evaluate


def _elements(iter_range: Value) -> Iterable[Value]:
    """Return the elements of a list or the keys of a map."""
    if not isinstance(iter_range, (*LISTS, *MAPS)):
        raise EvaluationError(f"got '{go_type_name(iter_range)}', expected iterable type")
    return elements_or_errors(iter_range)


def _pairs(iter_range: Value) -> Iterable[Value]:
    """Return the pairs that a two-variable CEL loop visits: (index, element) for a list, (key, value) for a map."""
    if isinstance(iter_range, MAPS):
        return ((key, find_or_error(iter_range, key)) for key in iter_range)
    if isinstance(iter_range, LISTS):
        return enumerate(elements_or_errors(iter_range))
    raise EvaluationError(f"unsupported comprehension range type: {go_type_name(iter_range)}")
