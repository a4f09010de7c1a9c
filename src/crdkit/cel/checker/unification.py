"""Type assignability, and the unification of type parameters."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Final

from crdkit.cel.types import DYN, Kind, Type, list_of, map_of, opaque, type_of_type

_NULLABLE: Final = frozenset(
    {Kind.NULL, Kind.OPAQUE, Kind.OBJECT, Kind.ANY, Kind.DURATION, Kind.TIMESTAMP, Kind.WRAPPER}
)
_COMPOUND: Final = frozenset({Kind.OPAQUE, Kind.LIST, Kind.MAP})
_WILDCARDS: Final = frozenset({Kind.DYN, Kind.ANY, Kind.ERROR})
_PRIMITIVES: Final = frozenset(
    {Kind.BOOL, Kind.INT, Kind.UINT, Kind.DOUBLE, Kind.STRING, Kind.BYTES, Kind.TIMESTAMP, Kind.DURATION}
)


def is_dyn(type_: Type) -> bool:
    """Return whether a type allows any value."""
    return type_.kind is Kind.DYN or type_.kind is Kind.ANY


def is_dyn_or_error(type_: Type) -> bool:
    """Return whether a type allows any value or results from an earlier error."""
    return type_.kind in _WILDCARDS


def primitives_conflict(left: Sequence[Type], right: Sequence[Type]) -> bool:
    """Return whether two signatures have different primitive types at some position, which rules out a match."""
    for first, second in zip(left, right, strict=True):
        if first.kind is not second.kind and first.kind in _PRIMITIVES and second.kind in _PRIMITIVES:
            return True
    return False


def _unwrap(type_: Type) -> Type:
    """Return the primitive type of a wrapper type; return any other type unchanged."""
    return type_.parameters[0] if type_.kind is Kind.WRAPPER else type_


class Substitutions:
    """The types bound to type parameters. Raises `TooComplex` after ``max_steps`` steps of work."""

    __slots__ = ("_bindings",)

    def __init__(self, bound: dict[Type, Type] | None = None) -> None:
        self._bindings: dict[Type, Type] = {} if bound is None else bound

    def assign(self, to: Sequence[Type], types: Sequence[Type]) -> Substitutions | None:
        """What is known if each of ``types`` goes where ``to`` is wanted; None if it does not."""
        attempt = Substitutions(self._bindings.copy())
        return attempt if attempt._assignable_all(to, types) else None

    def resolve(self, type_: Type, *, unbound_to_dyn: bool = False) -> Type:
        """The type with its parameters replaced by what they stand for; those that are open stay, or become dyn."""
        while type_.kind is Kind.PARAMETER:
            bound = self._bindings.get(type_)
            if bound is None:
                return DYN if unbound_to_dyn else type_
            type_ = bound
        if not type_.parameters:
            return type_
        parameters = [self.resolve(parameter, unbound_to_dyn=unbound_to_dyn) for parameter in type_.parameters]
        match type_.kind:
            case Kind.LIST:
                return list_of(parameters[0])
            case Kind.MAP:
                return map_of(parameters[0], parameters[1])
            case Kind.TYPE:
                return type_of_type(parameters[0])
            case Kind.OPAQUE:
                return opaque(type_.name, *parameters)
            case _:
                return type_

    def _assignable_all(self, to: Sequence[Type], types: Sequence[Type]) -> bool:
        if len(to) != len(types):
            return False
        for left, right in zip(to, types, strict=True):  # noqa: SIM110 (a generator takes twice as long)
            if not self._assignable(left, right):
                return False
        return True

    def _assignable(self, left: Type, right: Type) -> bool:
        if right.kind is Kind.PARAMETER:
            valid, bound = self._unify(left, right)
            if valid or bound:
                return valid
        if left.kind is Kind.PARAMETER:
            return self._unify(right, left)[0]
        if left.kind in _WILDCARDS or right.kind in _WILDCARDS:
            return True
        if left.kind is Kind.NULL:
            return right.kind in _NULLABLE
        if right.kind is Kind.NULL:
            return left.kind in _NULLABLE
        return self._same_kind(left, right)

    def _same_kind(self, left: Type, right: Type) -> bool:
        if left.kind is Kind.WRAPPER or right.kind is Kind.WRAPPER:
            return _unwrap(left) == _unwrap(right)
        if left.kind is Kind.TYPE:
            return right.kind is Kind.TYPE
        if left.kind in _COMPOUND:
            return (
                left.kind is right.kind
                and left.name == right.name
                and self._assignable_all(left.parameters, right.parameters)
            )
        return left == right

    def _unify(self, type_: Type, parameter: Type) -> tuple[bool, bool]:
        """Try to bind a parameter to a type; return whether that succeeded and whether it was already bound."""
        if type_ == parameter:
            return True, True
        bound = self._bindings.get(parameter)
        if bound is None:
            if not self._absent_from(parameter, type_):
                return False, False
            self._bindings[parameter] = type_
            return True, False
        if type_ == bound:
            return True, True
        if not self._assignable(type_, bound):
            return False, True
        general = most_general(type_, bound)
        if self._absent_from(parameter, general):
            self._bindings[parameter] = general
        return True, True

    def _absent_from(self, parameter: Type, within: Type) -> bool:
        if parameter == within:
            return False
        if within.kind is Kind.PARAMETER:
            bound = self._bindings.get(within)
            return bound is None or self._absent_from(parameter, bound)
        return all(self._absent_from(parameter, inner) for inner in within.parameters)


def most_general(left: Type, right: Type) -> Type:
    """Return the more general of two compatible types."""
    return left if _at_most_as_specific(left, right) else right


def _at_most_as_specific(left: Type, right: Type) -> bool:
    if is_dyn(left) or left.kind is Kind.PARAMETER:
        return True
    if is_dyn(right) or right.kind is Kind.PARAMETER or left.kind is not right.kind:
        return False
    if left.kind is Kind.TYPE:
        return True
    if left.kind in _COMPOUND:
        return (
            left.name == right.name
            and len(left.parameters) == len(right.parameters)
            and all(_at_most_as_specific(*pair) for pair in zip(left.parameters, right.parameters, strict=True))
        )
    return left == right
