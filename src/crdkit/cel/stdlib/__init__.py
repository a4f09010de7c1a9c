"""The CEL standard library, and the optional type."""

from crdkit.cel.stdlib import arithmetic, comparisons, containers, conversions, logic, optionals, strings, time

LIBRARIES = tuple(
    module.LIBRARY for module in (logic, comparisons, arithmetic, containers, conversions, strings, time, optionals)
)
