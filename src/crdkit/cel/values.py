"""The Python representation of CEL values.

``int``, ``float``, ``str``, ``bytes``, ``bool`` and ``None`` represent themselves. A list is a ``list`` or a
`ListValue`, and a map is a ``dict`` with string keys or a `MapValue`. A type is a `Type`. Libraries add their own types
by subclassing `Opaque`.
"""

from abc import abstractmethod
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import field
from typing import Any, ClassVar, Final, override

from crdkit.apimachinery.meta.records import record
from crdkit.cel import types
from crdkit.cel.errors import EvaluationError, no_such_overload
from crdkit.cel.types import Type

type Value = Any
"""Any CEL value."""


MIN_INT: Final = -(2**63)
MAX_INT: Final = 2**63 - 1
MAX_UINT: Final = 2**64 - 1


class Uint(int):
    """A CEL ``uint``. Python arithmetic on it returns a plain ``int``, which callers must convert back."""

    __slots__ = ()


@record
class Timestamp:
    """A point in time, in nanoseconds since the Unix epoch, with its original UTC offset in seconds."""

    nanos: int
    offset: int = field(default=0, compare=False)


@record
class Duration:
    """A length of time in nanoseconds."""

    nanos: int


class Optional:
    """A CEL optional, such as the result of ``optional.of(x)`` or ``self.?name``. The empty one is `NONE`."""

    __slots__ = ("value",)

    def __init__(self, value: Value) -> None:
        self.value = value

    def unwrap(self) -> Value:
        """Return the value inside this CEL optional, or raise the `EvaluationError` that was stored in its place."""
        if self.value.__class__ is EvaluationError:
            raise self.value
        return self.value


NONE: Final = Optional(None)
"""``optional.none()``. Compare by identity: ``optional.of(null)`` is a different object."""


# The abstract classes below do not derive from ABC, which would make every `isinstance` several times slower.
class Opaque:
    """The base class of CEL values whose type a Kubernetes library adds, such as a URL, an IP address or a quantity."""

    __slots__ = ()
    cel_type: ClassVar[Type]

    @abstractmethod
    def equals(self, other: Value) -> bool:
        """Return whether ``self == other``. May raise `EvaluationError` if ``other`` has another type."""

    def size(self) -> int:
        """Return this value's size for CEL's cost formulas, which charge more for larger arguments.

        The default is 1.
        """
        return 1


class ListValue:
    """The base class of CEL lists backed by other data, such as a JSON array in a custom resource.

    Elements are converted to CEL values on access, which raises `EvaluationError` if one has the wrong type.
    """

    __slots__ = ()

    @abstractmethod
    def __len__(self) -> int: ...

    @abstractmethod
    def __getitem__(self, index: int) -> Value: ...

    @abstractmethod
    def __iter__(self) -> Iterator[Value]: ...

    def each(self) -> Iterator[Value]:
        """Yield the list's elements as CEL values, with an `EvaluationError` object in place of each unreadable one."""
        for index in range(len(self)):
            try:
                yield self[index]
            except EvaluationError as error:
                yield error

    @abstractmethod
    def equals(self, other: Value) -> bool:
        """Return whether ``self == other``."""

    @abstractmethod
    def contains(self, element: Value) -> bool:
        """Return whether ``element in self``."""

    def plus(self, other: Value) -> Value:
        """Concatenate this CEL list with ``other``, which must be a non-empty list."""
        return ConcatList([*self, *other]) if len(self) else other


class MutableList(list[Value]):
    """The list being built by a CEL macro such as ``map`` or ``filter``. CEL's ``+`` extends it in place."""

    __slots__ = ()


class MapValue:
    """The base class of CEL maps that a plain ``dict`` cannot represent, such as those with non-string keys."""

    __slots__ = ()

    @abstractmethod
    def __len__(self) -> int: ...

    @abstractmethod
    def __iter__(self) -> Iterator[Value]:
        """Iterate over the keys."""

    @abstractmethod
    def find(self, key: Value) -> Value:
        """Return the value for a key, or `MISSING`. May raise `EvaluationError`."""

    def equals(self, other: Value) -> bool | None:
        """Return whether ``self == other``, or None to use the standard entry-by-entry comparison."""
        return None


class ConcatList(list[Value]):
    """Marks a list as the result of CEL's ``+`` operator.

    This matters in the result of a mutating admission policy, where kube-apiserver can convert ``[[1] + [2]]`` to
    JSON but not ``[[1, 2]]``.
    """

    __slots__ = ()


class StringList(list[Value]):
    """Marks a list as the result of CEL's ``split`` or ``findAll``.

    This matters in the result of a mutating admission policy, where kube-apiserver converts ``['a', 'b']`` to JSON
    but leaves ``'a,b'.split(',')`` as a Go ``[]string``.
    """

    __slots__ = ()


_RECEIVER_TYPES: Final = (str, Timestamp, Duration)
LISTS: Final = (list, ListValue)
MAPS: Final = (dict, MapValue)


MISSING: Final = object()
"""The result of looking up a key that does not exist. It is never a CEL value."""

_NUMERIC_KEY_FALLBACKS: Final[dict[type, tuple[type, ...]]] = {int: (Uint,), Uint: (int,), float: (int, Uint)}
"""The other numeric types under which a missing numeric key is looked up."""


class GenericMap(MapValue):
    """A CEL map whose keys need not be strings.

    Unlike a ``dict``, it can hold the int ``1``, the uint ``1u`` and ``true`` as separate keys. A lookup without an
    exact match falls back to an equal int or uint, so ``{1: 'a'}[1u]`` finds ``'a'``.
    """

    __slots__ = ("_entries",)

    def __init__(self, entries: Iterable[tuple[Value, Value]]) -> None:
        self._entries: dict[tuple[type, Value], tuple[Value, Value]] = {
            _hash_key(key): (key, value) for key, value in entries
        }

    def __len__(self) -> int:
        return len(self._entries)

    def __iter__(self) -> Iterator[Value]:
        return (key for key, _ in self._entries.values())

    @override
    def find(self, key: Value) -> Value:
        found = self._entries.get(_hash_key(key))
        if found is None:
            for other in _NUMERIC_KEY_FALLBACKS.get(key.__class__, ()):
                if (found := self._entries.get((other, key))) is not None:
                    break
        return MISSING if found is None else found[1]

    def entries(self) -> list[tuple[Value, Value]]:
        """Return the key-value pairs."""
        return list(self._entries.values())


class MutableMap(GenericMap):
    """The map being built by CEL's ``transformMap`` or ``transformMapEntry`` macro."""

    __slots__ = ()

    def insert(self, key: Value, value: Value) -> None:
        """Add an entry in place."""
        self._entries[_hash_key(key)] = key, value


def _hash_key(key: Value) -> tuple[type, Value]:
    """Return a Python dict key for a CEL map key, in which ``1``, ``1u`` and ``true`` stay distinct."""
    return key.__class__, id(key) if isinstance(key, (*LISTS, *MAPS)) else key


_TYPES: Final[dict[type, Type]] = {
    bool: types.BOOL,
    int: types.INT,
    Uint: types.UINT,
    float: types.DOUBLE,
    str: types.STRING,
    bytes: types.BYTES,
    type(None): types.NULL,
    Timestamp: types.TIMESTAMP,
    Duration: types.DURATION,
    list: types.LIST,
    dict: types.MAP,
    Optional: types.OPTIONAL,
    Type: types.TYPE,
}


def type_of(value: Value) -> Type:
    """Return the run-time type of a value."""
    if (known := _TYPES.get(value.__class__)) is not None:
        return known
    if isinstance(value, Opaque):
        return value.cel_type
    if isinstance(value, ListValue | list):
        return types.LIST
    if isinstance(value, MapValue | dict):
        return types.MAP
    raise TypeError(f"not a value: {value.__class__.__name__}")


def unknown_operator(name: str, operand: Value) -> EvaluationError:
    """Return the error ``no such overload: <name>`` for a CEL operator that does not support the type of ``operand``.

    For a string, timestamp or duration, the message is just ``no such overload``, as in cel-go.
    """
    return no_such_overload() if isinstance(operand, _RECEIVER_TYPES) else EvaluationError(f"no such overload: {name}")


def overload_mismatch(name: str, arguments: Sequence[Value]) -> EvaluationError:
    """Return the error for a function call whose argument types match no overload."""
    return EvaluationError(f"no such overload: {name}({', '.join(type_of(argument).name for argument in arguments)})")


def size_of(value: Value) -> int:
    """Return a value's size for computing CEL costs: the length of a string, bytes, list or map, or 1 for a scalar."""
    if hasattr(value, "__len__"):
        return len(value)
    if isinstance(value, Optional) and value is not NONE:
        return size_of(value.value)
    return value.size() if isinstance(value, Opaque) else 1


def find(container: Value, key: Value) -> Value:
    """Return the value for a key in any kind of map, or `MISSING`."""
    if isinstance(container, dict):
        return container.get(key, MISSING) if key.__class__ is str else MISSING
    return container.find(key)


def find_or_error(container: Value, key: Value) -> Value:
    """Look up a key in a CEL map. Return its value, `MISSING`, or the `EvaluationError` of a failed lookup."""
    try:
        return find(container, key)
    except EvaluationError as error:
        return error


def elements_or_errors(values: Value) -> Iterable[Value]:
    """Iterate over a CEL list without raising: an element that does not match its schema appears as an error object."""
    return values.each() if isinstance(values, ListValue) else values


def make_map(entries: Sequence[tuple[Value, Value]]) -> Value:
    """Create a map from key-value pairs; the last of duplicate keys wins."""
    if all(key.__class__ is str for key, _ in entries):
        return dict(entries)
    return GenericMap(entries)
