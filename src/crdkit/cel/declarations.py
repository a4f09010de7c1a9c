"""Registers Python functions as CEL functions, each with its argument types, result type and cost formula.

>>> LIBRARY = Library("strings")
>>> @LIBRARY.member("lowerAscii", (STRING,), STRING, cost=traversal(0), size=same_size(0))
... def lower_ascii(string: str) -> str:
...     return string.lower()

An implementation is only called with arguments of the declared types, although only the first element of a list is
checked. It raises `EvaluationError` to fail. If a call with a low CEL cost can still take a lot of time or memory, the
implementation must guard against that with `crdkit.cel.limits`.
"""

from collections.abc import Callable, Iterator, Mapping
from dataclasses import field

from crdkit.apimachinery.meta.records import record
from crdkit.cel.ast import Call, Node
from crdkit.cel.costs import CONSTANT, Cost, Estimate
from crdkit.cel.macros import Macro
from crdkit.cel.types import Type
from crdkit.cel.values import Value

Implementation = Callable[..., Value]
Signature = tuple[Type, ...]


@record(frozen=False)
class Overload:
    """One signature of a CEL function, with its cost and implementation.

    ``member`` means that it is called like a method, ``x.f(y)``. The type of ``x`` then comes first in
    ``arguments``.
    """

    arguments: Signature
    result: Type
    member: bool = False
    cost: Cost = CONSTANT
    size: Estimate | None = None
    """Estimates the size of the result."""
    impl: Implementation | None = None
    id: str = ""
    """cel-go's overload ID, for the overloads that the cost estimator or planner treats specially."""


@record(frozen=False)
class Function:
    """A CEL function: its name, all its overloads, and options that affect how calls of it are compiled."""

    name: str
    overloads: list[Overload] = field(default_factory=list)
    dispatch: Implementation | None = None
    """A single implementation for all overloads, which checks the types of its arguments itself."""
    foldable: bool = False
    """Whether a call with one constant argument, such as ``int('1')``, is evaluated once, ahead of time."""
    precompile: Callable[[str], Implementation] | None = None
    """Returns a specialized implementation if the second argument is a constant regular expression."""
    validate: Callable[[Call, Mapping[int, Type]], Iterator[tuple[Node, str]]] | None = None
    """Yields a node and a message for each invalid literal in a call, given the types by node ID."""
    mixed_literals: bool = False
    """Whether list and map literals in the arguments may mix types."""
    type_costs: dict[str, Cost] = field(default_factory=dict)
    """Cost rules by type name, for calls whose arguments all have that type."""
    variadic: bool = False
    """Whether cel-go evaluates even a call with two arguments as a variadic call."""
    special_form: str = ""
    """The name of the interpreter's special form that evaluates calls, if that is not the function's own name."""

    def merged(self, other: Function) -> Function:
        """Combine two declarations of a function; ``other`` replaces overloads that have the same signature."""
        overloads = {(overload.member, overload.arguments): overload for overload in self.overloads + other.overloads}
        return Function(
            self.name,
            list(overloads.values()),
            other.dispatch or self.dispatch,
            self.foldable or other.foldable,
            other.precompile or self.precompile,
            other.validate or self.validate,
            self.mixed_literals or other.mixed_literals,
            self.type_costs | other.type_costs,
            self.variadic or other.variadic,
            other.special_form or self.special_form,
        )


class Library:
    """A set of CEL functions, macros and type names that are enabled together, such as Kubernetes' URL library."""

    def __init__(self, name: str) -> None:
        self.name = name
        self.functions: dict[str, Function] = {}
        self.macros: list[Macro] = []
        self.types: list[Type] = []

    def declare(self, name: str, *overloads: Overload) -> Function:
        """Add overloads to the function with the given name, creating it if necessary, and return it."""
        function = self.functions.setdefault(name, Function(name))
        function.overloads += overloads
        return function

    def function[F: Implementation](
        self, name: str, arguments: Signature, result: Type, *, cost: Cost = CONSTANT, size: Estimate | None = None
    ) -> Callable[[F], F]:
        """Return a decorator that registers a Python function as a CEL function, called as ``name(x, y)``.

        ``size`` estimates the length of the result, for cost estimation.
        """
        return self._register(name, Overload(arguments, result, cost=cost, size=size))

    def member[F: Implementation](
        self, name: str, arguments: Signature, result: Type, *, cost: Cost = CONSTANT, size: Estimate | None = None
    ) -> Callable[[F], F]:
        """Return a decorator that registers a Python function as a CEL method, called as ``x.name(y)``.

        ``arguments`` starts with the type of ``x``. ``size`` estimates the length of the result, for cost
        estimation.
        """
        return self._register(name, Overload(arguments, result, member=True, cost=cost, size=size))

    def _register[F: Implementation](self, name: str, overload: Overload) -> Callable[[F], F]:
        def register(impl: F) -> F:
            overload.impl = impl
            self.declare(name, overload)
            return impl

        return register

    def operator[F: Implementation](self, name: str, *overloads: Overload) -> Callable[[F], F]:
        """Return a decorator that makes one Python function implement all ``overloads`` of a CEL operator or function.

        For example, one function implements ``+`` for numbers, strings and lists. It can be called with arguments of
        any type, so it must check them.
        """

        def register(impl: F) -> F:
            self.declare(name, *overloads).dispatch = impl
            return impl

        return register

    def equality(self, type_: Type, cost: Cost) -> None:
        """Set the CEL cost of comparing two values of ``type_`` with ``==``. By default it depends on their sizes."""
        self.declare("_==_").type_costs[type_.name] = cost
