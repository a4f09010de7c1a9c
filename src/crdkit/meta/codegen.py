"""Reads ``CRDKIT_CODEGEN``, which decides whether schemas and CEL rules are interpreted or compiled to Python.

Compiled code gives the same results several times faster, but compiling is slow. The default, ``auto``, therefore
compiles only what is used often. The values ``always`` and ``never`` are for testing and troubleshooting.
"""

from __future__ import annotations

import math
import os
from typing import Final

ENVIRONMENT_VARIABLE: Final = "CRDKIT_CODEGEN"


def mode() -> str:
    """Read ``CRDKIT_CODEGEN``, which controls whether schemas and CEL rules are compiled to Python.

    Returns ``auto`` (the default), ``always`` or ``never``. Raises `ValueError` for any other value.
    """
    value = os.environ.get(ENVIRONMENT_VARIABLE) or "auto"
    if value not in ("auto", "always", "never"):
        raise ValueError(f"{ENVIRONMENT_VARIABLE} must be auto, always or never, not {value!r}")
    return value


def threshold(auto: int) -> float:
    """Return how much a schema or CEL rule must be used before it is compiled to Python instead of interpreted.

    ``auto`` is the caller's normal threshold, as a number of runs or a CEL cost. ``CRDKIT_CODEGEN=always`` overrides
    it with 0, and ``CRDKIT_CODEGEN=never`` with infinity.
    """
    return {"auto": auto, "always": 0, "never": math.inf}[mode()]
