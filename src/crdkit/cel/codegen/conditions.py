"""Translates several boolean CEL expressions, such as the validation rules of one field, into one Python function."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from functools import partial
from typing import Any, TypeAlias

from crdkit.cel.ast import free_identifiers
from crdkit.cel.checker.checker import Checked
from crdkit.cel.codegen.generator import Generator, Layout, check_size
from crdkit.cel.codegen.operands import Operand, guard_type
from crdkit.cel.codegen.writer import CodeWriter, Fallback, Unsupported
from crdkit.cel.declarations import Function
from crdkit.cel.interpreter.planner import plan
from crdkit.cel.limits import run_limited
from crdkit.cel.values import Value
from crdkit.meta.records import record
from crdkit.meta.types import Json

EvaluateConditions: TypeAlias = Callable[[Json, Json, list[Any]], int]
"""Takes the new value, the old value and a list; appends the name of each false condition and returns the cost.

Raises `Fallback`, `CelError` or `LookupError` if the interpreter must decide.
"""
Bind: TypeAlias = Callable[[Json, Json], Mapping[str, Value]]


@record
class Condition:
    """A boolean CEL expression, such as a validation rule, to be translated into Python.

    ``name`` identifies it in the list of failures. ``is_transition`` marks a rule that needs ``oldSelf`` and is
    skipped if there is no old value.
    """

    name: object
    checked: Checked
    functions: Mapping[str, Function]
    layout: Layout
    is_transition: bool = False
    is_optional: bool = False
    """Whether the variable for the old value has an optional type."""


@record
class Variables:
    """The names by which CEL rules refer to a field's ``new`` and ``old`` value, usually ``self`` and ``oldSelf``.

    Generated Python code works on plain JSON, but the CEL interpreter needs CEL values. Before calling the
    interpreter, the code converts both values with ``bind``, or with ``bind_optional`` if ``oldSelf`` is optional.
    """

    new: str
    old: str
    bind: Bind
    bind_optional: Bind


def generate_conditions(conditions: Sequence[Condition], variables: Variables, *, limit: int) -> EvaluateConditions:
    """Translate boolean CEL expressions into one Python function, called as ``function(new, old, failed)``.

    ``new`` and ``old`` are a field's JSON values. The function appends the name of each false condition to the list
    ``failed`` and returns the CEL cost. It may give up by raising an exception, for example when a loop exceeds the
    cost ``limit``. The caller must then evaluate the conditions with the CEL interpreter.
    """
    return _ConditionsGenerator(variables).write(conditions, limit)


def _record_failure(failed: list[Any], result: object, name: object) -> None:
    """Append a CEL condition's ``name`` to ``failed``. Generated code calls this when ``result`` is not True.

    If the result is not a boolean at all, raise `Fallback` instead, so that the interpreter handles the condition.
    """
    if result is not False:
        raise Fallback
    failed.append(name)


class _ConditionsGenerator:
    def __init__(self, variables: Variables) -> None:
        self._writer = CodeWriter()
        self._variables = variables
        self._used: dict[str, Bind] = {}
        self._on_failure = self._writer.constant(_record_failure)

    def write(self, conditions: Sequence[Condition], limit: int) -> EvaluateConditions:
        writer = self._writer
        for condition in conditions:
            if condition.is_transition:
                with writer.block("if old is not None:"):
                    self._condition(condition)
            else:
                self._condition(condition)
        writer.flush_cost()
        writer.lines[:0] = [f" {name} = {writer.constant(bind)}(new, old)" for name, bind in self._used.items()]
        return partial(run_limited, limit, writer.function("cost", f"new, old, failed, limit={limit:d}"))

    def _condition(self, condition: Condition) -> None:
        writer = self._writer
        checkpoint = writer.checkpoint()
        generator = Generator(condition.checked, condition.functions, condition.layout, writer)
        generator.activation = "optional" if condition.is_optional else "activation"
        try:
            check_size(condition.checked.root)
            self._declare_variables(generator, condition)
            result = generator.condition(condition.checked.root).name
        except Unsupported:
            writer.rollback(checkpoint)
            generator.uses_interpreter = True
            result = writer.call_interpreter(
                plan(condition.checked, condition.functions).evaluate, generator.activation
            )
        if generator.uses_interpreter:
            self._used[generator.activation] = (
                self._variables.bind_optional if condition.is_optional else self._variables.bind
            )
        writer.line(f"if {result} is not True: {self._on_failure}(failed, {result}, {writer.constant(condition.name)})")

    def _declare_variables(self, generator: Generator, condition: Condition) -> None:
        for ident in free_identifiers(condition.checked.root):
            name = {self._variables.new: "new", self._variables.old: "old"}.get(ident.name)
            if (
                name is not None
                and ident.name not in generator.globals
                and not (condition.is_optional and name == "old")
            ):
                generator.globals[ident.name] = guard_type(self._writer, Operand(name, generator.type(ident), raw=True))
