"""The schemas that server-side apply works with, which this package calls merge schemas.

They give the type of each field, which maps and lists are atomic, and which keys identify the items of other lists.
"""

import enum
from dataclasses import field
from typing import Final

from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.types import Json


class Scalar(enum.Enum):
    """The scalar types that server-side apply distinguishes, each with the Python classes that it accepts."""

    NUMERIC = (int, float)
    STRING = (str,)
    BOOLEAN = (bool,)
    UNTYPED = (str, int, float, bool)


@record(frozen=False, eq=False)
class MapType:
    """The server-side apply schema of a JSON object.

    ``fields`` has the types of the declared properties. ``values`` is the type of any others, or None if they are
    not allowed. An ``atomic`` object is replaced and owned as a whole.
    """

    fields: dict[str, Type] = field(default_factory=dict)
    defaults: dict[str, Json] = field(default_factory=dict)
    values: Type | None = None
    atomic: bool = False


@record(frozen=False, eq=False)
class ListType:
    """The server-side apply schema of a list.

    An ``atomic`` list is replaced and owned as a whole. Otherwise items are merged individually, identified by the
    fields in ``keys`` (list type ``map``) or, without keys, by their value (list type ``set``).
    """

    items: Type
    keys: tuple[str, ...] = ()
    atomic: bool = True
    needs_all_keys: bool = False
    """Whether every list map key must be set or have a default. Otherwise one key is enough."""


type Atom = MapType | ListType | Scalar


@record(frozen=False, eq=False)
class Type:
    """The server-side apply schema of a value: a scalar, a list, a map or, for untyped fields, any of the three.

    A type may refer to itself. It must not be changed once it is in use.
    """

    scalar: Scalar | None = None
    list: ListType | None = None
    map: MapType | None = None
    scalar_classes: tuple[type, ...] = field(init=False)
    """The Python classes of the scalars that this type allows."""

    def __post_init__(self) -> None:
        self.scalar_classes = self.scalar.value if self.scalar else ()

    def atom(self, value: Json) -> Atom:
        """Return this type's map schema if ``value`` is a dict, its list schema for a list, or else its scalar schema.

        Most types have only one of the three. If the matching one is missing or ``value`` is null, the first that
        exists is returned, in the order map, scalar, list.
        """
        kind = type(value)
        fitting = self.map if kind is dict or value is None else self.list if kind is list else self.scalar
        atom = fitting or self.map or self.scalar or self.list
        assert atom is not None
        return atom


UNTYPED_ATOMIC: Final = Type(scalar=Scalar.UNTYPED)
"""The type of a schemaless value that a field manager owns as a whole."""
UNTYPED_ATOMIC.list = ListType(UNTYPED_ATOMIC)
UNTYPED_ATOMIC.map = MapType(values=UNTYPED_ATOMIC, atomic=True)

DEDUCED: Final = Type(scalar=Scalar.UNTYPED, list=ListType(UNTYPED_ATOMIC))
"""The type of a schemaless value whose map entries are owned separately and whose lists are atomic."""
DEDUCED.map = MapType(values=DEDUCED)
