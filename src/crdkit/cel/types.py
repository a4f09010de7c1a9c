"""Represents CEL types, such as ``int`` and ``list(string)``, for type checking and for CEL's ``type(x)``.

Element types are known only during type checking. At run time, ``type([1])`` is plain ``list``.
"""

from collections.abc import Mapping
from enum import Enum, auto
from typing import Any, Final, Protocol, override, runtime_checkable

from crdkit.apimachinery.meta.records import record


class Kind(Enum):
    """The category of a CEL type, such as int, list or map, regardless of its element types."""

    __hash__ = object.__hash__  # faster than Enum's; the checker often looks kinds up in sets

    BOOL = auto()
    INT = auto()
    UINT = auto()
    DOUBLE = auto()
    STRING = auto()
    BYTES = auto()
    NULL = auto()
    TIMESTAMP = auto()
    DURATION = auto()
    LIST = auto()
    MAP = auto()
    TYPE = auto()
    OBJECT = auto()
    OPAQUE = auto()
    DYN = auto()
    WRAPPER = auto()
    PARAMETER = auto()
    ERROR = auto()


@record
class Type:
    """A CEL type, such as ``int`` or ``list(string)``. ``str()`` gives the spelling used in compile errors."""

    kind: Kind
    name: str
    parameters: tuple[Type, ...] = ()

    def __str__(self) -> str:
        if name := _DISPLAY_NAMES.get(self.kind):
            return name
        if not self.parameters:
            return self.name
        return f"{self.name}({', '.join(map(str, self.parameters))})"


_DISPLAY_NAMES: Final = {
    Kind.NULL: "null",
    Kind.TIMESTAMP: "timestamp",
    Kind.DURATION: "duration",
    Kind.ERROR: "!error!",
}

BOOL: Final = Type(Kind.BOOL, "bool")
INT: Final = Type(Kind.INT, "int")
UINT: Final = Type(Kind.UINT, "uint")
DOUBLE: Final = Type(Kind.DOUBLE, "double")
STRING: Final = Type(Kind.STRING, "string")
BYTES: Final = Type(Kind.BYTES, "bytes")
NULL: Final = Type(Kind.NULL, "null_type")
TIMESTAMP: Final = Type(Kind.TIMESTAMP, "google.protobuf.Timestamp")
DURATION: Final = Type(Kind.DURATION, "google.protobuf.Duration")
DYN: Final = Type(Kind.DYN, "dyn")
ERROR: Final = Type(Kind.ERROR, "!error!")
LIST: Final = Type(Kind.LIST, "list")
MAP: Final = Type(Kind.MAP, "map")
TYPE: Final = Type(Kind.TYPE, "type")
OPTIONAL: Final = Type(Kind.OPAQUE, "optional_type")


PRIMITIVES: Final = {str(type_): type_ for type_ in (INT, UINT, DOUBLE, BOOL, DURATION, TIMESTAMP, STRING, BYTES)}
"""The scalar types by name. These are also the types that have an ordering."""


def list_of(element: Type) -> Type:
    """Return the type ``list(element)``."""
    return Type(Kind.LIST, "list", (element,))


def map_of(key: Type, value: Type) -> Type:
    """Return the type ``map(key, value)``."""
    return Type(Kind.MAP, "map", (key, value))


def type_of_type(type_: Type) -> Type:
    """Return the CEL type of a type name used as a value: the expression ``int`` has the type ``type(int)``."""
    return Type(Kind.TYPE, "type", (type_,))


def optional_of(type_: Type) -> Type:
    """Return the type ``optional_type(type_)``."""
    return Type(Kind.OPAQUE, "optional_type", (type_,))


def opaque(name: str, *parameters: Type) -> Type:
    """Return a CEL type without fields, such as ``net.IP``, whose values are used only through library functions."""
    return Type(Kind.OPAQUE, name, parameters)


def object_type(name: str) -> Type:
    """Return the CEL object type called ``name``. Its fields are defined separately, by a `TypeProvider`."""
    return Type(Kind.OBJECT, name)


def wrapper_of(type_: Type) -> Type:
    """Return the CEL type for "a primitive or null", as ``google.protobuf.Int64Value`` is for ``int``."""
    return Type(Kind.WRAPPER, "wrapper", (type_,))


def parameter(name: str) -> Type:
    """Return a type parameter, such as the ``A`` in ``list(A)``."""
    return Type(Kind.PARAMETER, name)


def is_optional(type_: Type) -> bool:
    """Return whether a type is an optional type."""
    return type_.kind is Kind.OPAQUE and type_.name == OPTIONAL.name


class TypeProvider(Protocol):
    """Tells the CEL type checker which object types exist and what fields they have, for example from a schema."""

    def find_type(self, name: str) -> Type | None:
        """Return the type with the given name, or None."""

    def find_field(self, type_name: str, field: str) -> Type | None:
        """Return the type of an object type's field, or None if there is no such field."""


@runtime_checkable
class MessageProvider(TypeProvider, Protocol):
    """A `TypeProvider` that can also create objects, which CEL literals such as ``Object{spec: ...}`` require."""

    def make(self, type_name: str, fields: Mapping[str, Any]) -> Any:
        """Build the value of a CEL object literal such as ``Object{spec: ...}``. Raises `EvaluationError`."""


class NoTypes(TypeProvider):
    """A type provider that defines no object types. It is the default for CEL expressions that need none."""

    @override
    def find_type(self, name: str) -> Type | None:
        return None

    @override
    def find_field(self, type_name: str, field: str) -> Type | None:
        return None
