"""Generates loops for the one-variable macros ``all``, ``exists``, ``exists_one``, ``map`` and ``filter``."""

from __future__ import annotations

from collections.abc import Callable
from contextlib import AbstractContextManager
from typing import Protocol

from crdkit.cel.ast import ACCUMULATOR, Call, Comprehension, Ident, ListLiteral, Literal, Node
from crdkit.cel.codegen.operands import SCALARS, Operand, guard_type
from crdkit.cel.codegen.writer import CodeWriter, Unsupported
from crdkit.cel.types import BOOL, Kind, Type
from crdkit.meta.records import record


class Emitter(Protocol):
    """The methods of the CEL-to-Python translator that are needed to translate a loop such as ``all`` or ``map``."""

    writer: CodeWriter

    def node(self, node: Node) -> Operand:
        """Emit the code that evaluates a syntax tree node, and return the variable that holds its value."""

    def condition(self, node: Node) -> Operand:
        """Generate Python code for a boolean CEL expression, and return the variable that holds its value."""

    def bind(self, variable: str, var: Operand) -> AbstractContextManager[None]:
        """Make the CEL name ``variable`` refer to the Python variable ``var`` inside a ``with`` block."""


@record
class _Quantifier:
    """The parts of a CEL ``all`` or ``exists`` loop that are needed to generate Python for it.

    ``predicate`` is the test for each element. ``short_circuit_on`` is the outcome that ends the loop early: False
    for ``all``, True for ``exists``. ``condition`` is the CEL cost of checking, in each iteration, whether to stop.
    """

    short_circuit_on: bool
    condition: int
    predicate: Node


def emit_comprehension(generator: Emitter, node: Comprehension, type_: Type) -> Operand:
    """Generate a Python loop for a CEL macro such as ``all`` or ``map``, and return the variable with its result.

    Raises `Unsupported` for loops that only the interpreter can run, such as those with two variables.
    """
    if node.second_variable or node.accumulator != ACCUMULATOR:
        raise Unsupported
    iter_range = generator.node(node.range)
    if iter_range.type.kind not in (Kind.LIST, Kind.MAP) or (iter_range.type.kind is Kind.MAP and not iter_range.raw):
        raise Unsupported
    if isinstance(node.init, ListLiteral):
        return _Loop(generator, node, iter_range).collect(type_)
    if isinstance(node.init, Literal) and node.init.value.__class__ is int:
        return _Loop(generator, node, iter_range).count()
    quantifier = _quantifier(node)
    if quantifier is None:
        raise Unsupported
    return _Loop(generator, node, iter_range).quantify(quantifier)


@record
class _Loop:
    generator: Emitter
    node: Comprehension
    iter_range: Operand

    def element(self) -> Operand:
        """Create the Python variable that holds the current element in the generated loop."""
        iter_range = self.iter_range
        var = Operand(self.generator.writer.name(), iter_range.type.parameters[0], raw=iter_range.raw)
        if not iter_range.raw and var.type not in SCALARS:
            raise Unsupported
        return var

    def emit_if(self, node: Node, then: Callable[[], None]) -> None:
        """Emit an ``if`` statement that tests the CEL expression ``node``; ``then`` emits its body."""
        generator = self.generator
        predicate = generator.condition(node)
        with generator.writer.block(f"if {predicate.name}:"):
            then()

    def emit_loop(self, element: Operand, body: Callable[[], None], *, cost: int = 0, until: str = "") -> None:
        """Generate the Python ``for`` loop of a CEL macro, with ``element`` as the loop variable.

        Each iteration adds ``cost`` to the CEL cost, breaks if the Python expression ``until`` is true, and then
        runs the code that the callback ``body`` generates.
        """
        writer = self.generator.writer
        with writer.block(f"for {element.name} in {self.iter_range.name}:"):
            writer.charge(cost)
            if until:
                with writer.block(f"if {until}:"):
                    writer.line("break")
            if element.raw:
                guard_type(writer, element)
            with self.generator.bind(self.node.variable, element):
                body()
            writer.check_limits()

    def quantify(self, quantifier: _Quantifier) -> Operand:
        """Generate the Python loop for CEL's ``all`` or ``exists``, and return the variable with its result.

        Once the result is known, the loop starts one more iteration before it breaks. cel-go does the same, and the
        CEL costs must match.
        """
        writer, generator = self.generator.writer, self.generator
        result, element = writer.let(str(not quantifier.short_circuit_on)), self.element()
        decided = f"{'' if quantifier.short_circuit_on else 'not '}{result}"

        def body() -> None:
            writer.charge(1)
            predicate = generator.condition(quantifier.predicate)
            writer.line(f"{result} = {predicate.name}")

        self.emit_loop(element, body, cost=quantifier.condition, until=decided)
        writer.charge(1)
        return Operand(result, BOOL)

    def count(self) -> Operand:
        """Emit the loop of the ``exists_one`` macro, which counts the matching elements."""
        step = self.node.step
        if not isinstance(step, Call) or step.function != "_?_:_":
            raise Unsupported
        writer = self.generator.writer
        counted, element = writer.let("0"), self.element()

        def increment() -> None:
            writer.charge(2)
            writer.line(f"{counted} += 1")

        self.emit_loop(element, lambda: self.emit_if(step.arguments[0], increment))
        writer.charge(2)
        return Operand(writer.let(f"{counted} == 1"), BOOL)

    def collect(self, type_: Type) -> Operand:
        """Emit the loop of the ``map`` or ``filter`` macro, which builds a list."""
        writer, element = self.generator.writer, self.element()
        collected = writer.let("[]")
        step, predicate = self.node.step, None
        if isinstance(step, Call) and step.function == "_?_:_":
            predicate, step = step.arguments[0], step.arguments[1]
        transformed = _appended(step)
        raws: list[bool] = []

        def append() -> None:
            writer.charge(2 if isinstance(transformed, Literal) else 12)
            var = self.generator.node(transformed)
            raws.append(not var.is_value)
            writer.line(f"{collected}.append({var.name})")

        self.emit_loop(element, append if predicate is None else lambda: self.emit_if(predicate, append))
        writer.charge(1)
        return Operand(collected, type_, raw=raws[0])


def _appended(step: Node) -> Node:
    """Return the expression whose value a ``map`` or ``filter`` loop appends to its result.

    Raises `Unsupported` unless ``step``, the loop's body, has the form ``result + [expression]``.
    """
    if isinstance(step, Call) and step.function == "_+_" and isinstance(step.arguments[1], ListLiteral):
        elements = step.arguments[1]
        if len(elements.elements) == 1 and not elements.optional and _is_accumulator(step.arguments[0]):
            return elements.elements[0]
    raise Unsupported


def _is_accumulator(node: Node) -> bool:
    return isinstance(node, Ident) and node.name == ACCUMULATOR


def _quantifier(node: Comprehension) -> _Quantifier | None:
    step = node.step
    if not isinstance(step, Call) or not isinstance(node.result, Ident) or not _is_accumulator(step.arguments[0]):
        return None
    match step.function:
        case "_&&_":
            return _Quantifier(short_circuit_on=False, condition=2, predicate=step.arguments[1])
        case "_||_":
            return _Quantifier(short_circuit_on=True, condition=3, predicate=step.arguments[1])
        case _:
            return None
