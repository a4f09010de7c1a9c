"""Decides whether one CEL type is acceptable where another is expected, and infers the ``T`` in ``list(T)``."""

from collections.abc import Sequence
from typing import Final

from crdkit.cel.errors import TooComplex
from crdkit.cel.types import DYN, PRIMITIVES, Kind, Type

_NULLABLE: Final = frozenset({Kind.NULL, Kind.OPAQUE, Kind.OBJECT, Kind.DURATION, Kind.TIMESTAMP, Kind.WRAPPER})
_COMPOUND: Final = frozenset({Kind.OPAQUE, Kind.LIST, Kind.MAP})
_WILDCARDS: Final = frozenset({Kind.DYN, Kind.ERROR})
_PRIMITIVES: Final = frozenset(type_.kind for type_ in PRIMITIVES.values())


def is_dyn(type_: Type) -> bool:
    """Return whether a type is ``dyn``, the CEL type that allows any value."""
    return type_.kind is Kind.DYN


def is_dyn_or_error(type_: Type) -> bool:
    """Return whether a CEL type is ``dyn`` (any value) or the placeholder for a subexpression with a type error."""
    return type_.kind in _WILDCARDS


def primitives_conflict(left: Sequence[Type], right: Sequence[Type]) -> bool:
    """Return whether two lists of argument types clearly cannot match, as with ``int`` against ``string``.

    This is a quick way to rule out an overload before the full check.
    """
    for first, second in zip(left, right, strict=True):
        if first.kind is not second.kind and first.kind in _PRIMITIVES and second.kind in _PRIMITIVES:
            return True
    return False


def _unwrap(type_: Type) -> Type:
    """Return the primitive behind a protobuf wrapper type, such as ``int`` for Int64Value; others are unchanged."""
    return type_.parameters[0] if type_.kind is Kind.WRAPPER else type_


class Substitutions:
    """The types inferred so far for type parameters, such as the ``T`` in ``list(T)``, in one CEL expression.

    Raises `TooComplex` after ``max_steps`` steps of work, so that an expression cannot make type checking too slow.
    """

    __slots__ = ("_bindings", "_steps_left", "_undo")

    def __init__(self, max_steps: int) -> None:
        self._bindings: dict[str, Type | None] = {}
        self._undo: dict[str, Type | None] = {}
        self._steps_left = max_steps

    def assign(self, targets: Sequence[Type], types: Sequence[Type]) -> bool:
        """Return whether each CEL type in ``types`` is compatible with the type at the same index in ``targets``.

        On success, the inferred type parameters are saved: matching ``list(int)`` with ``list(T)`` sets ``T = int``.
        """
        self._undo = {}
        assignable = self._assignable_all(targets, types)
        if not assignable:
            self._bindings |= self._undo
        return assignable

    def resolve(self, type_: Type, *, unbound_to_dyn: bool = False) -> Type:
        """Fill in the type parameters inferred so far, turning ``list(T)`` into ``list(int)``, for example.

        With ``unbound_to_dyn``, parameters that are still unknown become ``dyn``, CEL's "any" type.
        """
        self._step()
        if type_.kind is Kind.PARAMETER:
            if (bound := self._bindings.get(type_.name)) is None:
                return DYN if unbound_to_dyn else type_
            return self.resolve(bound, unbound_to_dyn=unbound_to_dyn)
        if not type_.parameters:
            return type_
        parameters = [self.resolve(parameter, unbound_to_dyn=unbound_to_dyn) for parameter in type_.parameters]
        return Type(type_.kind, type_.name, tuple(parameters))

    def _step(self) -> None:
        """Count one step of type inference, and raise `TooComplex` if there have been too many.

        Limiting an expression's length would not bound this work: each ``.map(x, {x: x})`` doubles the size of its
        type.
        """
        self._steps_left -= 1
        if self._steps_left < 0:
            raise TooComplex

    def _bind(self, parameter: Type, type_: Type) -> None:
        self._undo.setdefault(parameter.name, self._bindings.get(parameter.name))
        self._bindings[parameter.name] = type_

    def _assignable_all(self, targets: Sequence[Type], types: Sequence[Type]) -> bool:
        return len(targets) == len(types) and all(map(self._assignable, targets, types))

    def _assignable(self, left: Type, right: Type) -> bool:
        self._step()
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
        return left is right or left == right

    def _unify(self, type_: Type, parameter: Type) -> tuple[bool, bool]:
        """Try to infer that a type ``parameter``, like the ``T`` in ``list(T)``, is ``type_``.

        Returns ``(succeeded, already_inferred)``. For example, trying ``string`` when ``T`` is known to be ``int``
        gives ``(False, True)``.
        """
        if type_ == parameter:
            return True, True
        bound = self._bindings.get(parameter.name)
        if bound is None:
            if not self._absent_from(parameter, type_):
                return False, False
            self._bind(parameter, type_)
            return True, False
        if type_ == bound:
            return True, True
        if not self._assignable(type_, bound):
            return False, True
        general = most_general(type_, bound)
        if self._absent_from(parameter, general):
            self._bind(parameter, general)
        return True, True

    def _absent_from(self, parameter: Type, within: Type) -> bool:
        self._step()
        if parameter == within:
            return False
        if within.kind is Kind.PARAMETER:
            bound = self._bindings.get(within.name)
            return bound is None or self._absent_from(parameter, bound)
        return all(self._absent_from(parameter, inner) for inner in within.parameters)


def most_general(left: Type, right: Type) -> Type:
    """Return the more general of two compatible CEL types, such as ``list(dyn)`` over ``list(int)``."""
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
