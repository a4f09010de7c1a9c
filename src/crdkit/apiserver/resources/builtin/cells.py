"""Formats labels and long lists for the columns that ``kubectl get`` shows for built-in kinds."""

import itertools
from collections.abc import Iterable, Mapping
from typing import Final

from crdkit.apimachinery.meta.selectors import structured_selectors

_MAX_ITEMS: Final = 3


def labels_cell(labels: Mapping[str, str] | None) -> str:
    """Format labels as ``a=b,c=d``, or as ``<none>``."""
    return structured_selectors.to_string({"matchLabels": labels or {}}) or "<none>"


def abbreviate(items: Iterable[str], count: int) -> str:
    """Join the first few items for a table cell and say how many are left out, as in ``a,b,c + 2 more...``.

    ``count`` is the length of the whole list, which is 5 in this example.
    """
    shown = ",".join(itertools.islice(items, _MAX_ITEMS))
    return f"{shown} + {count - _MAX_ITEMS} more..." if count > _MAX_ITEMS else shown
