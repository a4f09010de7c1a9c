"""The standard library: operators, conversions, strings, time, containers, optionals."""

from __future__ import annotations

from crdkit.cel.stdlib.arithmetic import LIBRARY as ARITHMETIC
from crdkit.cel.stdlib.comparisons import LIBRARY as COMPARISONS
from crdkit.cel.stdlib.containers import LIBRARY as CONTAINERS
from crdkit.cel.stdlib.conversions import LIBRARY as CONVERSIONS
from crdkit.cel.stdlib.logic import LIBRARY as LOGIC
from crdkit.cel.stdlib.optionals import LIBRARY as OPTIONALS
from crdkit.cel.stdlib.strings import LIBRARY as STRINGS
from crdkit.cel.stdlib.time import LIBRARY as TIME

__all__ = ["ARITHMETIC", "COMPARISONS", "CONTAINERS", "CONVERSIONS", "LOGIC", "OPTIONALS", "STRINGS", "TIME"]
