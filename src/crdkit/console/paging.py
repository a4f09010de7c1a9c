"""Divides the long lists of the web console into pages."""

import math
import re
from collections.abc import Callable, Sequence

from crdkit.apimachinery.meta.status import bad_request
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apiserver.registry.request import Query


def number(query: Query, name: str, default: int = 0) -> int:
    """Return a query parameter that counts from 0. Raises `StatusError` (400)."""
    value = query.first(name) or str(default)
    if not re.fullmatch("[0-9]{1,9}", value):
        raise bad_request(f"{name} must be a number")
    return int(value)


def page_of[T](
    items: Sequence[T], query: Query, size: int, describe: Callable[[T], JsonObject], default_page: int = 0
) -> JsonObject:
    """Describe the items on the page that a query names, or on the last page if there are fewer pages.

    Raises `StatusError` (400) if the page is not a number.
    """
    pages = max(math.ceil(len(items) / size), 1)
    page = min(number(query, "page", default_page), pages - 1)
    shown = items[page * size : (page + 1) * size]
    return {"items": list(map(describe, shown)), "total": len(items), "page": page, "pages": pages}
