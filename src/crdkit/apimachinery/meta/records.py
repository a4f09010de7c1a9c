"""Dataclasses that are cheap to define, to keep start-up fast."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import Field, dataclass, field, fields
from operator import attrgetter
from typing import Any, TypeVar, dataclass_transform, overload

T = TypeVar("T")


@overload
def record(cls: type[T], /) -> type[T]: ...
@overload
def record(*, frozen: bool = True, kw_only: bool = False) -> Callable[[type[T]], type[T]]: ...
@dataclass_transform(frozen_default=True, field_specifiers=(field,))
def record(
    cls: type[T] | None = None, /, *, frozen: bool = True, kw_only: bool = False
) -> type[T] | Callable[[type[T]], type[T]]:
    """Turn a class into a slotted dataclass, with about a sixth of the import time of ``dataclass(frozen=True)``.

    The time is saved by generating code only for ``__init__``. As a result, only mypy enforces ``frozen``.
    """

    def define(cls: type[T]) -> type[T]:
        slotted = dataclass(slots=True, eq=False, repr=False, kw_only=kw_only)(cls)
        _add_equality(slotted, hashable=frozen)
        _add_repr(slotted)
        return slotted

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
