"""The types of decoded JSON."""

import enum
from typing import Any, Final

type Json = Any
"""A dict, list, str, int (within int64), float, bool or None."""

type JsonObject = dict[str, Any]


class Absent(enum.Enum):
    """The type of `ABSENT`, which distinguishes a missing value from null."""

    ABSENT = enum.auto()


ABSENT: Final = Absent.ABSENT
