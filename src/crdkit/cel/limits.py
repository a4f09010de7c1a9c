"""CPU time and memory limits for evaluating one CEL expression.

Kubernetes' cost limit alone is not enough, because some operations are counted too cheaply: concatenating lists
costs 1, and ``replace`` ignores the size of its result. An expression that exploits this is stopped with a cost
limit error.
"""

from collections.abc import Callable
from contextvars import ContextVar
from time import monotonic, thread_time
from typing import Final

from crdkit.apimachinery.meta.offload import BudgetExceeded
from crdkit.cel.errors import CostLimitExceeded

PER_CALL_LIMIT: Final = 1_000_000
"""kube-apiserver's cost limit for one evaluation."""
ELEMENT_BYTES: Final = 8
"""The memory that one element occupies in a list."""

_MAX_SECONDS: Final = 30.0
_MAX_BYTES: Final = 128 << 20
_INLINE_SECONDS: Final = 0.05
_INLINE_BYTES: Final = 4 << 20
_CHECK_INTERVAL: Final = 0.01


class _Budget:
    """The CPU time and memory that one CEL evaluation may use.

    ``inline`` selects the lower limits for an evaluation on the event loop. CPU time is counted only from the first
    call of `is_out_of_time`, which spares short evaluations the cost of reading the CPU clock.
    """

    __slots__ = ("bytes", "next_check", "seconds", "started")

    def __init__(self, inline: bool) -> None:
        self.seconds = _INLINE_SECONDS if inline else _MAX_SECONDS
        self.bytes = _INLINE_BYTES if inline else _MAX_BYTES
        self.next_check = monotonic() + _CHECK_INTERVAL
        self.started: float | None = None

    def is_out_of_time(self) -> bool:
        """Return whether this CEL evaluation has used up its CPU time.

        If not, set ``next_check`` to when to ask again.
        """
        if self.started is None:
            self.started = thread_time()
        elif thread_time() - self.started > self.seconds:
            return True
        self.next_check = monotonic() + _CHECK_INTERVAL
        return False


class InlineTimer:
    """Limits the total CPU time of several CEL evaluations, so that they cannot block the server's event loop."""

    def __init__(self) -> None:
        self._budget = _Budget(inline=True)

    def check(self) -> None:
        """Raise `BudgetExceeded` if CEL evaluation has blocked the event loop too long and should move to a thread."""
        if monotonic() >= self._budget.next_check and self._budget.is_out_of_time():
            raise BudgetExceeded


_budget: Final[ContextVar[_Budget | None]] = ContextVar("cel_budget", default=None)


def run_limited[T](cost_limit: int, evaluate: Callable[..., T], *arguments: object) -> T:
    """Call ``evaluate(*arguments)`` under the CPU time and memory limits for one CEL expression.

    ``cost_limit`` selects those limits. A value below Kubernetes' limit of 1,000,000 marks a quick first attempt on
    the event loop, which gets much less time and memory. If that attempt raises `CostLimitExceeded`, the caller
    tries again in a worker thread.
    """
    token = _budget.set(_Budget(cost_limit < PER_CALL_LIMIT))
    try:
        return evaluate(*arguments)
    finally:
        _budget.reset(token)


def check_time() -> None:
    """Raise `CostLimitExceeded` if the current evaluation has used up its CPU time."""
    budget = _budget.get()
    if budget is not None and monotonic() >= budget.next_check and budget.is_out_of_time():
        raise CostLimitExceeded


def reserve(size: int) -> None:
    """Count ``size`` bytes against the running CEL evaluation's memory limit, before allocating them.

    Raises `CostLimitExceeded` if the limit is exceeded.
    """
    if (budget := _budget.get()) is not None:
        budget.bytes -= size
        if budget.bytes < 0:
            raise CostLimitExceeded
