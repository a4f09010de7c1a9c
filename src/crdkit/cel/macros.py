"""CEL's macros, such as ``has``, ``all`` and ``map``: calls that the parser replaces with other syntax trees.

For example, ``items.all(x, x > 0)`` becomes a loop over ``items``. See "Macros" in the CEL language definition.
"""

import copy
from collections.abc import Callable, Sequence
from typing import Final

from crdkit.apimachinery.meta.records import record
from crdkit.cel.ast import (
    ACCUMULATOR,
    Call,
    Comprehension,
    Ident,
    IdGenerator,
    ListLiteral,
    Literal,
    MapLiteral,
    Node,
    Select,
    walk,
)
from crdkit.cel.values import Value

_UNUSED: Final = "#unused"
_OLD_ACCUMULATOR: Final = "__result__"


Names = tuple[str, str]
"""The iteration variables of a comprehension; the second is empty if there is only one."""


class MacroError(Exception):
    """Raised when a CEL macro has an invalid argument, as in ``has(1)``. ``node`` is that argument's syntax node."""

    def __init__(self, node: Node, message: str) -> None:
        super().__init__(message)
        self.node = node


@record
class NodeFactory:
    """Creates the syntax tree nodes that replace a macro call. Each gets a new ID and the call's source ``offset``."""

    ids: IdGenerator
    offset: int

    def literal(self, value: Value) -> Literal:
        """Create the syntax node for a constant."""
        return Literal(self.ids.next(), self.offset, value)

    def ident(self, name: str) -> Ident:
        """Create the syntax node for a reference to a variable."""
        return Ident(self.ids.next(), self.offset, name)

    def accumulator(self) -> Ident:
        """Create a reference to the hidden variable in which a macro's loop builds its result."""
        return self.ident(ACCUMULATOR)

    def list(self, *elements: Node) -> ListLiteral:
        """Create a list literal."""
        return ListLiteral(self.ids.next(), self.offset, [*elements])

    def map(self) -> MapLiteral:
        """Create an empty map literal."""
        return MapLiteral(self.ids.next(), self.offset, [])

    def call(self, function: str, *arguments: Node) -> Call:
        """Create the syntax node for ``function(arguments)``."""
        return Call(self.ids.next(), self.offset, function, None, [*arguments])

    def member(self, function: str, target: Node, *arguments: Node) -> Call:
        """Create the syntax node for ``target.function(arguments)``."""
        return Call(self.ids.next(), self.offset, function, target, [*arguments])

    def comprehension(
        self, iter_range: Node, names: Names, *, init: Node, condition: Node, step: Node, result: Node
    ) -> Comprehension:
        """Create the syntax node for a CEL loop over ``iter_range``, with the loop variables in ``names``.

        The loop works like a fold. An accumulator starts as ``init``, and is set to ``step`` for each element while
        ``condition`` holds. Finally, the expression ``result`` turns the accumulator into the loop's value.
        """
        return Comprehension(
            self.ids.next(), self.offset, iter_range, names[0], names[1], ACCUMULATOR, init, condition, step, result
        )

    def bind(self, name: str, value: Node, result: Node) -> Comprehension:
        """Create the syntax node for "let ``name`` = ``value`` in ``result``", which CEL encodes as an empty loop."""
        loop = self.literal(False), self.ident(name)
        return Comprehension(self.ids.next(), self.offset, self.list(), _UNUSED, "", name, value, *loop, result)

    def copy(self, node: Node) -> Node:
        """Return a deep copy of an expression with new node IDs."""
        duplicate = copy.deepcopy(node)
        for descendant in walk(duplicate):
            descendant.id = self.ids.next()
        return duplicate


Expand = Callable[[NodeFactory, Node, Sequence[Node]], Node]
"""Expands a macro call, given its target (a placeholder for a global macro) and its arguments."""


@record
class Macro:
    """A CEL macro: its name, its number of arguments and the function that rewrites calls of it.

    ``member`` is true for method-style macros such as ``list.all(x, p)``, and false for ``has(a.b)``.
    """

    name: str
    arguments: int
    member: bool
    expand: Expand

    @property
    def key(self) -> tuple[str, int, bool]:
        """The name, argument count and method-call flag that identify this macro, such as ``("all", 2, True)``."""
        return self.name, self.arguments, self.member


def _simple_name(argument: Node, message: str) -> str:
    if not isinstance(argument, Ident):
        raise MacroError(argument, message)
    return argument.name


def _variable(argument: Node, message: str) -> str:
    name = _simple_name(argument, message)
    _check_accumulator(argument, name)
    return name


def _check_accumulator(argument: Node, name: str) -> None:
    if name in (ACCUMULATOR, _OLD_ACCUMULATOR):
        raise MacroError(argument, "iteration variable overwrites accumulator variable")


def _one_variable(arguments: Sequence[Node]) -> tuple[Names, Sequence[Node]]:
    return (_variable(arguments[0], "argument must be a simple name"), ""), arguments[1:]


def _transform_variable(arguments: Sequence[Node]) -> tuple[Names, Sequence[Node]]:
    return (_variable(arguments[0], "argument is not an identifier"), ""), arguments[1:]


def _two_variables(arguments: Sequence[Node]) -> tuple[Names, Sequence[Node]]:
    first = _simple_name(arguments[0], "argument must be a simple name")
    second = _simple_name(arguments[1], "argument must be a simple name")
    if first == second:
        raise MacroError(arguments[1], f"duplicate variable name: {first}")
    _check_accumulator(arguments[0], first)
    _check_accumulator(arguments[1], second)
    return (first, second), arguments[2:]


SplitArguments = Callable[[Sequence[Node]], tuple[Names, Sequence[Node]]]


def _quantifier(split: SplitArguments, *, every: bool) -> Expand:
    """Return the expansion of ``all`` if ``every`` is true, and otherwise that of ``exists``."""

    def expand(factory: NodeFactory, target: Node, arguments: Sequence[Node]) -> Node:
        names, (predicate,) = split(arguments)
        init = factory.literal(every)
        undecided = factory.accumulator() if every else factory.call("!_", factory.accumulator())
        condition = factory.call("@not_strictly_false", undecided)
        step = factory.call("_&&_" if every else "_||_", factory.accumulator(), predicate)
        return factory.comprehension(
            target, names, init=init, condition=condition, step=step, result=factory.accumulator()
        )

    return expand


def _exists_one(split: SplitArguments) -> Expand:
    def expand(factory: NodeFactory, target: Node, arguments: Sequence[Node]) -> Node:
        names, (predicate,) = split(arguments)
        increment = factory.call("_+_", factory.accumulator(), factory.literal(1))
        step = factory.call("_?_:_", predicate, increment, factory.accumulator())
        result = factory.call("_==_", factory.accumulator(), factory.literal(1))
        return factory.comprehension(
            target, names, init=factory.literal(0), condition=factory.literal(True), step=step, result=result
        )

    return expand


def _collect(
    factory: NodeFactory, target: Node, names: Names, *, init: Node, filters: Sequence[Node], step: Node
) -> Node:
    for predicate in filters:
        step = factory.call("_?_:_", predicate, step, factory.accumulator())
    return factory.comprehension(
        target, names, init=init, condition=factory.literal(True), step=step, result=factory.accumulator()
    )


def _map(split: SplitArguments) -> Expand:
    def expand(factory: NodeFactory, target: Node, arguments: Sequence[Node]) -> Node:
        names, (*filters, transform) = split(arguments)
        step = factory.call("_+_", factory.accumulator(), factory.list(transform))
        return _collect(factory, target, names, init=factory.list(), filters=filters, step=step)

    return expand


def _filter(factory: NodeFactory, target: Node, arguments: Sequence[Node]) -> Node:
    names, filters = _transform_variable(arguments)
    step = factory.call("_+_", factory.accumulator(), factory.list(arguments[0]))
    return _collect(factory, target, names, init=factory.list(), filters=filters, step=step)


def _transform_map(factory: NodeFactory, target: Node, arguments: Sequence[Node]) -> Node:
    names, (*filters, transform) = _two_variables(arguments)
    step = factory.call("cel.@mapInsert", factory.accumulator(), factory.ident(names[0]), transform)
    return _collect(factory, target, names, init=factory.map(), filters=filters, step=step)


def _transform_entries(factory: NodeFactory, target: Node, arguments: Sequence[Node]) -> Node:
    names, (*filters, transform) = _two_variables(arguments)
    step = factory.call("cel.@mapInsert", factory.accumulator(), transform)
    return _collect(factory, target, names, init=factory.map(), filters=filters, step=step)


def _has(factory: NodeFactory, _target: Node, arguments: Sequence[Node]) -> Node:
    tested = arguments[0]
    if not isinstance(tested, Select) or tested.test_only:
        raise MacroError(tested, "invalid argument to has() macro")
    return Select(factory.ids.next(), factory.offset, tested.operand, tested.field, test_only=True)


def _opt_map(factory: NodeFactory, target: Node, arguments: Sequence[Node]) -> Node:
    name = _simple_name(arguments[0], "optMap() variable name must be a simple identifier")
    bound = factory.bind(name, factory.member("value", factory.copy(target)), arguments[1])
    has_value = factory.member("hasValue", target)
    return factory.call("_?_:_", has_value, factory.call("optional.of", bound), factory.call("optional.none"))


def _opt_flat_map(factory: NodeFactory, target: Node, arguments: Sequence[Node]) -> Node:
    name = _simple_name(arguments[0], "optFlatMap() variable name must be a simple identifier")
    bound = factory.bind(name, factory.member("value", factory.copy(target)), arguments[1])
    has_value = factory.member("hasValue", target)
    return factory.call("_?_:_", has_value, bound, factory.call("optional.none"))


expand_map: Final = _map(_transform_variable)
STANDARD: Final = (
    Macro("has", 1, False, _has),
    Macro("all", 2, True, _quantifier(_one_variable, every=True)),
    Macro("exists", 2, True, _quantifier(_one_variable, every=False)),
    Macro("exists_one", 2, True, _exists_one(_one_variable)),
    Macro("map", 2, True, expand_map),
    Macro("map", 3, True, expand_map),
    Macro("filter", 2, True, _filter),
)
OPTIONAL: Final = (Macro("optMap", 2, True, _opt_map), Macro("optFlatMap", 2, True, _opt_flat_map))
TWO_VARIABLES: Final = (
    Macro("all", 3, True, _quantifier(_two_variables, every=True)),
    Macro("exists", 3, True, _quantifier(_two_variables, every=False)),
    Macro("existsOne", 3, True, _exists_one(_two_variables)),
    Macro("exists_one", 3, True, _exists_one(_two_variables)),
    Macro("transformList", 3, True, _map(_two_variables)),
    Macro("transformList", 4, True, _map(_two_variables)),
    Macro("transformMap", 3, True, _transform_map),
    Macro("transformMap", 4, True, _transform_map),
    Macro("transformMapEntry", 3, True, _transform_entries),
    Macro("transformMapEntry", 4, True, _transform_entries),
)
