"""Errors raised while compiling, planning and evaluating CEL expressions."""

from __future__ import annotations


class CelError(Exception):
    """The base class of CEL errors; ``str()`` is kube-apiserver's message."""

    cost: int = 0
    """The cost that the evaluation had accrued when it failed."""


class CompileError(CelError):
    """An expression does not parse or type-check. The message lists each issue with its source location."""


class TooComplex(CelError):
    """An expression exceeds a limit of the parser or checker. It is reported as an issue without a location."""


class ProgramError(CelError):
    """A checked expression cannot be planned because a constant part of it fails, as in ``int('x')``."""


class EvaluationError(CelError):
    """A CEL error value. ``&&`` and ``||`` ignore it if the other operand decides the result."""


class Panic(CelError):
    """An operation that makes cel-go panic. It always ends the evaluation."""

    def __init__(self, message: str) -> None:
        super().__init__(f"internal error: {message}")


class CostLimitExceeded(CelError):
    """An evaluation exceeded its cost limit. It always ends the evaluation."""

    def __init__(self) -> None:
        super().__init__("operation cancelled: actual cost limit exceeded")


def no_such_overload() -> EvaluationError:
    """Return the error for operands whose types do not match any overload."""
    return EvaluationError("no such overload")
