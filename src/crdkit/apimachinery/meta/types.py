"""The types of decoded JSON."""

from __future__ import annotations

import enum
from typing import Any, Final, TypeAlias

Json: TypeAlias = Any
"""A dict, list, str, int (within int64), float, bool or None."""

JsonObject: TypeAlias = dict[str, Any]


class Absent(enum.Enum):
    """The type of `ABSENT`, which distinguishes a missing value from null."""

    ABSENT = enum.auto()


ABSENT: Final = Absent.ABSENT
