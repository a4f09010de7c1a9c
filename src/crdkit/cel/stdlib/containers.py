"""CEL's operations on lists and maps, such as ``x[i]``, ``a in x`` and ``size(x)``."""

from typing import Final

from crdkit.cel import macros
from crdkit.cel.comparison import list_contains
from crdkit.cel.costs import by_sizes
from crdkit.cel.declarations import Library, Overload
from crdkit.cel.errors import EvaluationError, Panic, no_such_overload
from crdkit.cel.indexing import describe_value
from crdkit.cel.limits import ELEMENT_BYTES, reserve
from crdkit.cel.types import BOOL, BYTES, INT, STRING, list_of, map_of, parameter
from crdkit.cel.values import LISTS, MAPS, MISSING, MutableMap, Value, find, unknown_operator

LIBRARY: Final = Library("containers")
TWO_VARIABLES: Final = Library("two-variable comprehensions")
TWO_VARIABLES.macros += macros.TWO_VARIABLES

_A: Final = parameter("A")
_B: Final = parameter("B")
_LIST: Final = list_of(_A)
_MAP: Final = map_of(_A, _B)
_SIZED: Final = (str, bytes, *LISTS, *MAPS)


@LIBRARY.operator(
    "@in",
    Overload((_A, _LIST), BOOL, id="in_list", cost=by_sizes(lambda _element, values: values, dynamic=False)),
    Overload((_A, _MAP), BOOL, id="in_map"),
)
def contained(element: Value, container: Value) -> bool:
    """Implement CEL's ``element in container``, which searches the items of a list or the keys of a map."""
    if isinstance(container, LISTS):
        return list_contains(container, element)
    if isinstance(container, MAPS):
        if element.__class__ is bytes:
            raise Panic("runtime error: hash of unhashable type types.Bytes")
        return find(container, element) is not MISSING
    raise no_such_overload()


LIBRARY.declare("_[_]", Overload((_LIST, INT), _A, id="index_list"), Overload((_MAP, _A), _B, id="index_map"))


@LIBRARY.operator(
    "size",
    *(Overload((type_,), INT, member) for type_ in (BYTES, _LIST, _MAP, STRING) for member in (False, True)),
)
def size(value: Value) -> int:
    """Implement CEL's ``size()``: the length of a string (in code points), bytes, list or map."""
    if isinstance(value, _SIZED):
        return len(value)
    raise unknown_operator("size", value)


@TWO_VARIABLES.function("cel.@mapInsert", (_MAP, _A, _B), _MAP)
def insert(target: MutableMap, key: Value, value: Value) -> Value:
    """Add an entry to the map that CEL's ``transformMap`` is building, and return that map.

    Raises `EvaluationError` if the key already exists.
    """
    if target.find(key) is not MISSING:
        raise EvaluationError(f"insert failed: key {describe_value(key)} already exists")
    reserve(16 * ELEMENT_BYTES)
    target.insert(key, value)
    return target


@TWO_VARIABLES.function("cel.@mapInsert", (_MAP, _MAP), _MAP)
def insert_all(target: MutableMap, entries: Value) -> Value:
    """Add several entries to the map that CEL's ``transformMapEntry`` is building, and return that map."""
    for key in entries:
        insert(target, key, find(entries, key))
    return target
