"""Evaluation of a compiled CEL expression: interpreted at first, then as generated Python code if it is used often."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from typing import Final

from crdkit.cel.codegen.generator import Evaluate
from crdkit.cel.codegen.writer import Fallback, OverLimit
from crdkit.cel.errors import CelError, CostLimitExceeded
from crdkit.cel.interpreter.planner import Interpretable
from crdkit.cel.limits import PER_CALL_LIMIT, run_limited
from crdkit.cel.values import Value
from crdkit.meta import codegen

__all__ = ["PER_CALL_LIMIT", "Program"]

_CODEGEN_COST: Final = 10_000
"""Generating code pays off once the interpreted evaluations have cost this much in total."""


class Program:
    """A thread-safe evaluator for one CEL expression.

    The expression is interpreted at first. Once it has run enough to be worth speeding up, the ``generate`` callback
    translates it into a Python function, which later evaluations use.
    """

    __slots__ = ("_cost_until_codegen", "_generate", "_generated", "_interpretable")

    def __init__(self, interpretable: Interpretable, generate: Callable[[], Evaluate | None]) -> None:
        self._interpretable = interpretable
        self._generate: Callable[[], Evaluate | None] | None = generate
        self._generated: Evaluate | None = None
        self._cost_until_codegen = codegen.threshold(_CODEGEN_COST)

    def evaluate(self, activation: Mapping[str, Value], limit: int = PER_CALL_LIMIT) -> tuple[Value, int]:
        """Evaluate the CEL expression and return its value and cost. ``activation`` maps variable names to values.

        Raises `EvaluationError` or `Panic` if evaluation fails, and `CostLimitExceeded` if the cost exceeds
        ``limit``. Any ``limit`` below the default also selects the much lower CPU time and memory limits for the
        event loop.
        """
        if self._cost_until_codegen <= 0 and (generate := self._generate) is not None:
            self._generated, self._generate = generate(), None
        if self._generated is not None:
            try:
                result = run_limited(limit, self._generated, activation, limit)
                if result[1] <= limit:
                    return result
            except (OverLimit, CostLimitExceeded) as error:
                if limit < PER_CALL_LIMIT:  # the caller will start over, so it does not need the exact cost
                    raise CostLimitExceeded from error
            except (Fallback, CelError, LookupError):
                pass  # the interpreter determines the exact error and cost
        try:
            result = run_limited(limit, self._interpretable.evaluate, activation, limit)
        except CelError as error:
            self._cost_until_codegen -= error.cost
            raise
        self._cost_until_codegen -= result[1]
        return result
