"""Limits on the errors reported for one object.

A small object can cause a huge response: each two-byte list item may be an error, and each error repeats the whole
path. Errors beyond the limit are omitted. The first is always kept, so the object is still rejected.
"""

from collections.abc import Iterable
from typing import Final

from crdkit.apimachinery.meta.errors import FieldError
from crdkit.apimachinery.meta.offload import BudgetExceeded
from crdkit.apimachinery.meta.paths import FieldPath
from crdkit.apimachinery.meta.version import KubeVersion

MAX_BYTES: Final = 16 << 20
"""Enough for about 75,000 typical errors."""
_MAX_INLINE_BYTES: Final = 128 << 10
_OVERHEAD_BYTES: Final = 128


class ErrorBudget:
    """Limits the total size, in bytes, of the error messages reported for one object.

    ``inline`` means that the caller runs on the event loop and must finish quickly, so the limit is much lower.
    """

    def __init__(self, *, inline: bool = False) -> None:
        self._inline = inline
        self._remaining = _MAX_INLINE_BYTES if inline else MAX_BYTES

    def spend(self, message: str = "") -> bool:
        """Count an error message against the size limit, and return whether more errors may be reported.

        If the budget was created with ``inline=True``, exceeding it raises `BudgetExceeded` instead, so that
        validation can move from the event loop to a worker thread.
        """
        self._remaining -= _OVERHEAD_BYTES + len(message)
        if self._remaining < 0 and self._inline:
            raise BudgetExceeded
        return self._remaining >= 0


def limit_errors(errors: Iterable[FieldError], kube: KubeVersion, *, inline: bool = False) -> list[FieldError]:
    """Return the errors as a list, cut off once their messages total more than 16 MiB.

    Set ``inline`` when calling from the event loop: more than 128 KiB then raises `BudgetExceeded`, so that the
    caller can retry in a worker thread.
    """
    budget, collected = ErrorBudget(inline=inline), []
    for error in errors:
        collected.append(error)
        if not budget.spend(error.text(kube)):
            break
    return collected


def limit_paths(paths: Iterable[FieldPath]) -> list[FieldPath]:
    """Return field paths as a list, cut off once their texts total about 16 MiB."""
    budget = ErrorBudget()
    collected = []
    for path in paths:
        collected.append(path)
        if not budget.spend(str(path)):
            break
    return collected
