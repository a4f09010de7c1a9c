"""The exceptions raised while CEL expressions are compiled and evaluated."""

from collections.abc import Callable


class CelError(Exception):
    """The base class of CEL errors; ``str()`` is kube-apiserver's message."""

    cost: int = 0
    """The cost that the evaluation had accrued when it failed."""


class CompileError(CelError):
    """An expression does not parse or type-check. The message lists each issue with its source location."""


class TooComplex(CelError):
    """Raised when a CEL expression is too large or too deeply nested to parse or type-check."""


class ProgramError(CelError):
    """Raised before evaluation when a constant part of a CEL expression is bound to fail, as in ``int('x')``."""


class EvaluationError(CelError):
    """A run-time error in a CEL expression, such as a missing key or a division by zero.

    ``&&`` and ``||`` ignore it if their other operand decides the result.
    """


class Panic(CelError):
    """Raised where cel-go would panic and report an "internal error". ``&&`` and ``||`` cannot suppress it."""

    def __init__(self, message: str) -> None:
        super().__init__(f"internal error: {message}")


class CostLimitExceeded(CelError):
    """Raised when a CEL expression exceeds its cost limit. Unlike most errors, ``&&`` and ``||`` cannot suppress it."""

    def __init__(self) -> None:
        super().__init__("operation cancelled: actual cost limit exceeded")


def no_such_overload() -> EvaluationError:
    """Return CEL's "no such overload" error, which means that an operation got operands of the wrong types."""
    return EvaluationError("no such overload")


def succeeds(parse: Callable[..., object], error: type[Exception]) -> Callable[..., bool]:
    """Return a CEL function such as ``isIP``, which tests whether ``parse`` takes its arguments without ``error``."""

    def test(*arguments: object) -> bool:
        try:
            parse(*arguments)
        except error:
            return False
        return True

    return test
