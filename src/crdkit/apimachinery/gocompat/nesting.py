"""The limit on the nesting depth of values.

kube-apiserver allows 10,000 levels. crdkit allows fewer because it walks values recursively.
"""

import sys
from typing import Final

MAX_DEPTH: Final = 1_024
"""Equal to orjson's limit, so values that it decodes need no further check."""
_FRAMES: Final = 12_000
"""The recursion limit, which allows about twelve Python frames per level of nesting.

Calls between Python functions use no native stack, but generators and callbacks from C do. The deepest value has to
fit in a stack of 2 MB, which holds about three generators or one callback for each level of nesting.
"""


class TooDeep(RecursionError):
    """A patch or a conversion produced a value nested deeper than `MAX_DEPTH`."""


def raise_recursion_limit() -> None:
    """Raise Python's recursion limit so that recursive code can walk JSON nested `MAX_DEPTH` levels deep."""
    if sys.getrecursionlimit() < _FRAMES:
        sys.setrecursionlimit(_FRAMES)
