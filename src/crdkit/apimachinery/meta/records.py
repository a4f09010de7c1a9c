"""Dataclasses that are cheap to define, to keep start-up fast."""

from collections.abc import Callable
from dataclasses import Field, dataclass, field, fields
from operator import attrgetter
from typing import Any, dataclass_transform, overload


@overload
def record[T](cls: type[T], /) -> type[T]: ...
@overload
def record[T](
    *, frozen: bool = True, eq: bool = True, slots: bool = True, kw_only: bool = False
) -> Callable[[type[T]], type[T]]: ...
@dataclass_transform(frozen_default=True, field_specifiers=(field,))
def record[T](
    cls: type[T] | None = None, /, *, frozen: bool = True, eq: bool = True, slots: bool = True, kw_only: bool = False
) -> type[T] | Callable[[type[T]], type[T]]:
    """Turn a class into a dataclass that is frozen and has slots by default. The options are those of `dataclass`.

    `dataclass` compiles the code of ``__eq__``, ``__hash__`` and ``__repr__`` for each class, which this avoids.
    """

    def define(cls: type[T]) -> type[T]:
        defined = dataclass(frozen=frozen, slots=slots, eq=False, repr=False, kw_only=kw_only)(cls)
        if eq:
            _add_equality(defined, hashable=frozen)
        if "__repr__" not in vars(defined):
            _add_repr(defined)
        return defined

    return define if cls is None else define(cls)


def _add_equality(cls: type, *, hashable: bool) -> None:
    compared = _getter(cls, lambda spec: spec.compare)
    hashed = _getter(cls, lambda spec: spec.compare if spec.hash is None else spec.hash)

    def equal(self: object, other: object) -> bool:
        return compared(self) == compared(other) if other.__class__ is self.__class__ else NotImplemented

    def digest(self: object) -> int:
        return hash(hashed(self))

    cls.__eq__ = equal  # type: ignore[assignment]
    cls.__hash__ = digest if hashable else None  # type: ignore[assignment]


def _getter(cls: type, predicate: Callable[[Field[Any]], bool]) -> Callable[[object], object]:
    names = [spec.name for spec in fields(cls) if predicate(spec)]
    return attrgetter(*names) if names else lambda _: ()


def _add_repr(cls: type) -> None:
    names = [spec.name for spec in fields(cls) if spec.repr]

    def represent(self: object) -> str:
        return f"{cls.__qualname__}({', '.join(f'{name}={getattr(self, name)!r}' for name in names)})"

    cls.__repr__ = represent  # type: ignore[assignment]
