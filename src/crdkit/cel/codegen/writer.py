"""Assembles and compiles the Python source that is generated for a CEL expression."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any, Final

from crdkit.cel.costs import regex_cost, string_cost
from crdkit.cel.limits import check_time
from crdkit.meta.records import record

_MAX_NESTING: Final = 20
"""Python's limit on statically nested blocks."""
_TABLE_SIZE: Final = 4096
STRING_COSTS: Final = [string_cost(size) for size in range(_TABLE_SIZE)]
"""Precomputed costs by length. A longer string raises `IndexError` and is left to the interpreter."""
REGEX_COSTS: Final = [regex_cost(size) for size in range(_TABLE_SIZE)]


class Fallback(Exception):
    """Raised by generated code, for example on a missing field, to have the interpreter evaluate the CEL instead."""


class OverLimit(Fallback):
    """Raised by the Python code generated for a CEL expression when evaluation exceeds the CEL cost limit."""


class Unsupported(Exception):
    """An expression uses something that the code generator does not support."""


@record
class Checkpoint:
    """A position in the generated source that the writer can roll back to."""

    lines: int
    indent: int
    cost: int


class CodeWriter:
    """Builds the Python source of a function that evaluates CEL, line by line.

    The function sums the CEL cost in a local variable ``cost``, and compares it with its parameter ``limit``.
    """

    def __init__(self) -> None:
        self.lines: list[str] = []
        self.globals: dict[str, Any] = {
            "Fallback": Fallback,
            "OverLimit": OverLimit,
            "check_time": check_time,
            "STRING_COSTS": STRING_COSTS,
            "REGEX_COSTS": REGEX_COSTS,
        }
        self._indent = 1
        self._names = 0
        self._cost = 0

    def line(self, code: str) -> None:
        """Append a line to the generated Python source, at the current indentation."""
        self.lines.append(" " * self._indent + code)

    def name(self) -> str:
        """Return an unused variable name for the generated code, such as ``v3``."""
        self._names += 1
        return f"v{self._names}"

    def let(self, expression: str) -> str:
        """Generate an assignment such as ``v3 = <expression>``, and return the new variable's name."""
        name = self.name()
        self.line(f"{name} = {expression}")
        return name

    def constant(self, value: Any) -> str:
        """Make a value available to the generated code as a global variable, and return the variable's name.

        All user input is passed this way and never appears in the source, which rules out code injection.
        """
        name = f"C{len(self.globals)}"
        self.globals[name] = value
        return name

    def call_interpreter(self, evaluate: object, activation: str) -> str:
        """Write a call to the CEL interpreter, for a subexpression that is not translated to Python.

        The code reads ``result, used = evaluate(activation, limit - cost)``, and adds ``used`` to the total cost.
        ``activation`` is the name of a dict of CEL variables. Returns the name chosen for ``result``.
        """
        value, cost = self.name(), self.name()
        self.line(f"{value}, {cost} = {self.constant(evaluate)}({activation}, limit - cost)")
        self.line(f"cost += {cost}")
        return value

    def fall_back_if(self, condition: str) -> None:
        """Generate a check that hands evaluation over to the interpreter if the Python ``condition`` is true."""
        self.line(f"if {condition}: raise Fallback")

    def check_limits(self) -> None:
        """Generate checks that abort evaluation once it exceeds its CEL cost limit or its CPU time limit."""
        self.flush_cost()
        self.line("if cost > limit: raise OverLimit")
        self.line("check_time()")

    def charge(self, cost: int) -> None:
        """Make the generated code add ``cost`` to its running total of CEL cost.

        Consecutive calls are combined: ``charge(1)`` and ``charge(2)`` generate a single ``cost += 3``.
        """
        self._cost += cost

    def flush_cost(self) -> None:
        """Write the fixed CEL costs collected so far as one ``cost += n`` statement. Call this before any branch."""
        if self._cost:
            self.line(f"cost += {self._cost}")
            self._cost = 0

    @contextmanager
    def block(self, head: str) -> Iterator[None]:
        """Generate the line ``head``, such as ``if v1:``, and indent the code generated inside the ``with`` block.

        Raises `Unsupported` if blocks are nested too deeply.
        """
        if self._indent >= _MAX_NESTING:
            raise Unsupported
        self.flush_cost()
        self.line(head)
        self._indent += 1
        start = len(self.lines)
        yield
        self.flush_cost()
        if len(self.lines) == start:
            self.line("pass")
        self._indent -= 1

    def checkpoint(self) -> Checkpoint:
        """Return the current position in the generated source, so that `rollback` can discard what follows."""
        return Checkpoint(len(self.lines), self._indent, self._cost)

    def rollback(self, checkpoint: Checkpoint) -> None:
        """Discard the Python source that was generated after ``checkpoint`` was taken."""
        del self.lines[checkpoint.lines :]
        self._indent, self._cost = checkpoint.indent, checkpoint.cost

    def function(self, result: str, parameters: str) -> Any:
        """Compile the lines written so far into a Python function that ends with ``return <result>``."""
        self.flush_cost()
        self.line(f"return {result}")
        code = "\n".join([f"def evaluate({parameters}):", " cost = 0", *self.lines])
        namespace = self.globals
        exec(compile(code, "<cel>", "exec"), namespace)  # noqa: S102 (contains no user input)
        return namespace["evaluate"]
