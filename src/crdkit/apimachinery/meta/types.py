"""Type aliases for decoded JSON."""

from __future__ import annotations

from typing import Any, TypeAlias

Json: TypeAlias = Any
"""A dict, list, str, int (within int64), float, bool or None."""

JsonObject: TypeAlias = dict[str, Any]
