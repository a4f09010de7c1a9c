"""Limits on the errors reported for one object.

A small object can cause a huge response: each two-byte list item may be an error, and each error repeats the whole
path. Errors beyond the limit are omitted. The first is always kept, so the object is still rejected.
"""

from __future__ import annotations

from collections.abc import Iterable
from typing import Final

from crdkit.meta.errors import FieldError
from crdkit.meta.offload import BudgetExceeded
from crdkit.meta.paths import FieldPath
from crdkit.meta.version import KubeVersion

MAX_BYTES: Final = 16 << 20
"""Enough for about 75,000 typical errors."""
_MAX_INLINE_BYTES: Final = 128 << 10
_OVERHEAD_BYTES: Final = 128


class ErrorBudget:
    """The space left for error messages. ``inline`` selects the much smaller budget of the event loop."""

    def __init__(self, *, inline: bool = False) -> None:
        self._inline = inline
        self._remaining = _MAX_INLINE_BYTES if inline else MAX_BYTES

    def spend(self, message: str = "") -> bool:
        """Subtract the size of one error from the budget, and return whether more errors may be reported.

        An ``inline`` budget raises `BudgetExceeded` instead of returning False.
        """
        self._remaining -= _OVERHEAD_BYTES + len(message)
        if self._remaining < 0 and self._inline:
            raise BudgetExceeded
        return self._remaining >= 0


def limit_errors(errors: Iterable[FieldError], kube: KubeVersion, *, inline: bool = False) -> list[FieldError]:
    """Collect errors until an `ErrorBudget` is used up."""
    budget, collected = ErrorBudget(inline=inline), []
    for error in errors:
        collected.append(error)
        if not budget.spend(error.text(kube)):
            break
    return collected


def format_paths(paths: Iterable[FieldPath]) -> list[str]:
    """Convert the paths of unknown fields to strings until an `ErrorBudget` is used up."""
    budget, formatted = ErrorBudget(), []
    for path in map(str, paths):
        formatted.append(path)
        if not budget.spend(path):
            break
    return formatted
