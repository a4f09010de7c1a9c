"""The priority order of API version names ("Version priority" in the Kubernetes documentation on CRD versioning)."""

import re
from collections.abc import Iterable
from typing import Final

from crdkit.apimachinery.gocompat.numeric import parse_decimal

_KUBERNETES_VERSION: Final = re.compile(r"v([0-9]++)(?:(alpha|beta)([0-9]++))?")
_STABILITY_ORDER: Final = (None, "beta", "alpha")


def priority_key(name: str) -> tuple[int, int, int, str]:
    """Return a key that sorts names like ``v1beta2`` by stability, newest first, and then others alphabetically."""
    if match := _KUBERNETES_VERSION.fullmatch(name):
        major, minor = parse_decimal(match[1]), parse_decimal(match[3] or "0")
        if max(major, minor) < 1 << 63:
            return _STABILITY_ORDER.index(match[2]), -major, -minor, ""
    return len(_STABILITY_ORDER), 0, 0, name


def outranks(name: str, other: str) -> bool:
    """Return whether the API version ``name`` has a higher priority than ``other``, as ``v1`` has over ``v2beta1``."""
    return priority_key(name) < priority_key(other)


def sort_by_priority(names: Iterable[str]) -> list[str]:
    """Sort version names as discovery lists them. Names of equal priority (``v1``, ``v01``) keep their order."""
    return sorted(names, key=priority_key)
