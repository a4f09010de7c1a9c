"""Declares CEL's logical operators: ``!``, ``&&``, ``||`` and ``? :``.

Only ``!`` is implemented here. The others short-circuit, so the interpreter handles them itself.
"""

from typing import Final

from crdkit.cel import macros
from crdkit.cel.declarations import Library, Overload
from crdkit.cel.errors import no_such_overload
from crdkit.cel.types import BOOL, parameter
from crdkit.cel.values import Value

LIBRARY: Final = Library("logic")
LIBRARY.macros += macros.STANDARD
_A: Final = parameter("A")
_TWO: Final = (BOOL, BOOL)


@LIBRARY.operator("!_", Overload((BOOL,), BOOL))
def logical_not(value: Value) -> bool:
    """Negate a boolean."""
    if value is True:
        return False
    if value is False:
        return True
    raise no_such_overload()


LIBRARY.declare("_&&_", Overload(_TWO, BOOL, id="logical_and"))
LIBRARY.declare("_||_", Overload(_TWO, BOOL, id="logical_or"))


LIBRARY.declare("_?_:_", Overload((BOOL, _A, _A), _A, id="conditional"))

LIBRARY.declare("@not_strictly_false", Overload((BOOL,), BOOL))
