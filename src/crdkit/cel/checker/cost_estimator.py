"""Estimates the minimum and maximum cost of a CEL expression without evaluating it.

The cost of a call depends on the sizes of its arguments, so the estimator also tracks how long each string, list and
map can be. It takes sizes from literals, from the functions that produce a value, and from the schema's limits.
Those are looked up by a path such as ``self.list.@items.name``, where ``@items`` stands for any list element.
"""

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import field
from functools import reduce
from typing import Any, Final, Protocol

from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.cel.ast import (
    ACCUMULATOR,
    Call,
    Comprehension,
    Ident,
    ListLiteral,
    Literal,
    MapLiteral,
    Node,
    ObjectLiteral,
    Select,
)
from crdkit.cel.checker.checker import Checked
from crdkit.cel.costs import LIST_COST, MAP_COST, MAX_COST, OBJECT_COST, ONE, UNKNOWN, ZERO, Interval, string_cost
from crdkit.cel.declarations import Function, Overload
from crdkit.cel.types import Kind, Type, is_optional
from crdkit.cel.values import size_of

_SCALARS: Final = frozenset({Kind.BOOL, Kind.INT, Kind.UINT, Kind.DOUBLE, Kind.DURATION, Kind.TIMESTAMP})
_SELECTABLE: Final = frozenset({Kind.MAP, Kind.OBJECT, Kind.PARAMETER})
_KEEP_UNBOUNDED: Final = frozenset(
    {"_+_", "bytes", "contains", "endsWith", "format", "matches", "startsWith", "string", "strings.quote"}
)
"""The functions whose revised estimate for a string of unknown length is unbounded, and not a tenth of that."""
_ACCESSES: Final = ("_[_]", "_[?_]", "_?._")
_EMPTY: Final = Interval(MAX_COST, 0)

Path = tuple[str, ...]


class SizeHints(Protocol):
    """Tells the CEL cost estimator how long strings, lists and maps can be, for example from a schema's maxItems."""

    def size_of(self, path: Path) -> Interval | None:
        """Return the minimum and maximum length of the value at a path like ``("self", "ports")``; None if unknown."""


def estimate(
    checked: Checked, functions: Mapping[str, Function], hints: SizeHints | None, kube: KubeVersion
) -> Interval:
    """Return the minimum and maximum cost of evaluating an expression."""
    return _Estimator(checked, functions, hints, kube.has(Feature.CEL_REVISED_ESTIMATES)).cost(checked.root)


@record
class _EntrySizes:
    """The estimated minimum and maximum lengths of the keys and the values inside a CEL list or map."""

    kind: Kind
    key: Interval
    value: Interval

    def union(self, right: _EntrySizes) -> _EntrySizes:
        return _EntrySizes(self.kind, self.key.union(right.key), self.value.union(right.value))


@record
class _Local:
    """The estimated size of a CEL loop variable, and the path at which to look up its limits in the schema.

    For ``p`` in ``self.ports.all(p, ...)``, the path is ``("self", "ports", "@items")``.
    """

    path: Path
    size: Interval | None
    entries: _EntrySizes | None = None


@record
class _Argument:
    """An argument of a CEL call with its type and estimated size, from which the call's cost is estimated."""

    hints: SizeHints | None
    node: Node
    computed: Interval | None
    type: Type
    path: Path

    @property
    def size(self) -> Interval:
        return UNKNOWN if self.computed is None else self.computed

    @property
    def literal(self) -> Any:
        return self.node.value if isinstance(self.node, Literal) else None

    @property
    def element(self) -> Interval | None:
        if not self.type.parameters:
            return None
        return (self.hints.size_of((*self.path, "@items")) if self.hints and self.path else None) or UNKNOWN


@record(frozen=False)
class _Estimator:
    checked: Checked
    functions: Mapping[str, Function]
    hints: SizeHints | None
    is_revised: bool
    """Whether the release has `Feature.CEL_REVISED_ESTIMATES`."""
    paths: dict[int, Path] = field(default_factory=dict)
    sizes: dict[int, Interval] = field(default_factory=dict)
    entries: dict[int, _EntrySizes] = field(default_factory=dict)
    locals: dict[str, list[_Local]] = field(default_factory=dict)

    # Costs.

    def cost(self, node: Node) -> Interval:
        match node:
            case Literal():
                return ZERO
            case Ident():
                local = self.local(node.name)
                self.paths[node.id] = (node.name,) if local is None else local.path
                return ONE
            case Select():
                return self.select(node)
            case Call():
                return self.call(node)
            case ListLiteral():
                return self.list(node)
            case MapLiteral():
                return self.map(node)
            case ObjectLiteral():
                return _total(self.cost(initializer.value) for initializer in node.fields).plus(
                    Interval.exactly(OBJECT_COST)
                )
            case Comprehension():
                return self.bind(node) if node.is_binding() else self.comprehension(node)
            case _:
                return ZERO

    def select(self, node: Select) -> Interval:
        cost = self.cost(node.operand)
        if node.test_only:
            return cost.plus(_branch_cost(node.operand)) if self.is_revised else cost
        if self.is_revised or self.checked.type(node.operand).kind in _SELECTABLE:
            cost = cost.plus(ONE)
        path = self.path(node.operand)
        if path or not self.is_revised:
            self.paths[node.id] = (*path, node.field)
        return cost

    def call(self, node: Call) -> Interval:
        if node.function == "dyn":
            argument = node.arguments[0]
            cost = self.cost(argument).plus(ONE)
            self.copy_sizes(node, argument)
            return cost
        costs = [self.cost(argument) for argument in node.arguments]
        arguments = [self.argument(argument) for argument in node.arguments]
        overloads = self.checked.overloads.get(node.id)
        if not overloads:
            return ZERO
        target = ZERO
        if node.target is not None:
            target = self.cost(node.target)
            arguments.insert(0, self.argument(node.target))
        return target.plus(self.overloads(node, overloads, arguments, costs))

    def overloads(
        self, node: Call, overloads: Sequence[Overload], arguments: list[_Argument], costs: list[Interval]
    ) -> Interval:
        total, size = _EMPTY, None
        for overload in overloads:
            cost, result = self.overload(node, overload, arguments, costs)
            total = total.union(cost)
            if result is not None:
                size = result if size is None else size.union(result)
            size = self.index_size(node, overload, size)
            if size is None:
                size = self.known_size(node)
        if size is not None:
            self.sizes[node.id] = size
        return total

    def index_size(self, node: Call, overload: Overload, size: Interval | None) -> Interval | None:
        """Estimate the length of the result of ``a[b]``, and record the path at which its schema limits are found.

        Returns None if the length is unknown. For a call that is not an index operation, returns ``size`` unchanged.
        """
        step = _INDEX_STEPS.get(overload.id)
        if step is None:
            return size
        entries = self.known_entries(node.arguments[0])
        self.paths[node.id] = (*self.path(node.arguments[0]), step)
        return None if entries is None else entries.value

    def overload(
        self, node: Call, overload: Overload, arguments: list[_Argument], costs: list[Interval]
    ) -> tuple[Interval, Interval | None]:
        """Estimate a CEL call's cost and result size (None if unknown), assuming that it runs ``overload``.

        ``costs`` holds the cost of evaluating each argument, which is included in the estimate. The cost of
        evaluating the receiver, such as ``x`` in ``x.f(y)``, is not included.
        """
        if overload.id in ("logical_and", "logical_or"):
            return Interval(costs[0].low, costs[0].plus(costs[1]).high), None
        if overload.id == "conditional":
            return self.conditional(node, arguments, costs)
        rule = overload.cost
        if (types := self.functions[node.function].type_costs) and arguments[0].type == arguments[1].type:
            rule = types.get(arguments[0].type.name, rule)
        if node.function == "_+_" and overload.size is not None:
            self.merge_entry_sizes(node)
        size = None if overload.size is None else overload.size(arguments)
        cost = rule.estimate(arguments)
        if self.is_revised and node.function in _KEEP_UNBOUNDED and cost.high >= string_cost(MAX_COST):
            cost = Interval(cost.low, MAX_COST)
        return cost.plus(_total(costs)), size

    def conditional(
        self, node: Call, arguments: list[_Argument], costs: list[Interval]
    ) -> tuple[Interval, Interval | None]:
        _, if_true, if_false = arguments
        self.merge_entry_sizes(node)
        return costs[0].plus(costs[1].union(costs[2])), if_true.size.union(if_false.size)

    def merge_entry_sizes(self, node: Call) -> None:
        left, right = (self.known_entries(argument) for argument in node.arguments[-2:])
        if left is not None and right is not None:
            self.entries[node.id] = left.union(right)

    def list(self, node: ListLiteral) -> Interval:
        cost, size = Interval.exactly(LIST_COST), _EMPTY if node.elements else ZERO
        for element in node.elements:
            cost = cost.plus(self.cost(element))
            size = size.union(self.size(element))
        self.entries[node.id] = _EntrySizes(Kind.LIST, ONE, size)
        return cost

    def map(self, node: MapLiteral) -> Interval:
        cost = Interval.exactly(MAP_COST)
        key = value = _EMPTY if node.entries else ZERO
        for entry in node.entries:
            cost = cost.plus(self.cost(entry.key)).plus(self.cost(entry.value))
            key = key.union(self.size(entry.key))
            value = value.union(self.size(entry.value))
        self.entries[node.id] = _EntrySizes(Kind.MAP, key, value)
        return cost

    def comprehension(self, node: Comprehension) -> Interval:
        cost = self.cost(node.range).plus(self.cost(node.init))
        self.push(node.accumulator, self.local_for(node.init))
        for name, local in self.variables(node).items():
            self.push(name, local)
        per_iteration = self.cost(node.condition).plus(self.cost(node.step))
        self.pop(node.variable)
        if node.second_variable:
            self.pop(node.second_variable)
        cost = cost.plus(self.cost(node.result))
        self.pop(node.accumulator)
        iterations = self.size(node.range)
        self.record_result_size(node, iterations)
        return cost.plus(iterations.times(per_iteration))

    def record_result_size(self, node: Comprehension, iterations: Interval) -> None:
        """Estimate how long the result of a CEL loop can be, and save the estimate in ``self.sizes``.

        For example, ``items.map(x, x.name)`` is assumed to produce one element per iteration.
        """
        if isinstance(node.init, Literal):
            size = self.known_size(node.init)
            if size is not None:
                self.sizes[node.id] = size
        elif isinstance(node.init, ListLiteral | MapLiteral):
            is_filter = self.is_revised and _is_conditional(node.step)
            self.sizes[node.id] = Interval(0, iterations.high) if is_filter else iterations
            entries = self.known_entries(node.step)
            if entries is not None:
                self.entries[node.id] = entries

    def variables(self, node: Comprehension) -> dict[str, _Local]:
        """Estimate the size of each variable of a CEL loop, such as ``p`` in ``self.ports.all(p, p > 0)``.

        The result is keyed by variable name. Each entry also has the path of the variable's values in the schema.
        """
        entries, path = self.known_entries(node.range), self.path(node.range)
        is_list = (self.checked.type(node.range).kind if entries is None else entries.kind) is Kind.LIST
        keys = _Local((*path, "@indices" if is_list else "@keys"), None if entries is None else entries.key)
        values = _Local((*path, "@items" if is_list else "@values"), None if entries is None else entries.value)
        if node.second_variable:
            return {node.variable: keys, node.second_variable: values}
        return {node.variable: values if is_list else keys}

    def bind(self, node: Comprehension) -> Interval:
        cost = self.cost(node.range).plus(self.cost(node.init))
        self.push(node.accumulator, self.local_for(node.init))
        cost = cost.plus(self.cost(node.result))
        self.pop(node.accumulator)
        self.copy_sizes(node, node.result)
        return cost

    # Sizes.

    def size(self, node: Node) -> Interval:
        size = self.known_size(node)
        return UNKNOWN if size is None else size

    def known_size(self, node: Node) -> Interval | None:
        if (size := self.sizes.get(node.id)) is not None:
            return size
        if (size := _literal_size(node)) is not None:
            return size
        if self.hints and (size := self.hints.size_of(self.path(node))) is not None:
            self.sizes[node.id] = size
            return size
        if self.is_scalar(self.checked.type(node)):
            return ONE
        local = self.local(node.name) if isinstance(node, Ident) else None
        return None if local is None else local.size

    def is_scalar(self, type_: Type) -> bool:
        if is_optional(type_) and type_.parameters:
            return self.is_scalar(type_.parameters[0])
        return type_.kind in _SCALARS or (self.is_revised and type_.kind is Kind.TYPE)

    def known_entries(self, node: Node) -> _EntrySizes | None:
        if (entries := self.entries.get(node.id)) is not None:
            return entries
        local = self.local(node.name) if isinstance(node, Ident) else None
        return None if local is None else local.entries

    def copy_sizes(self, target: Node, origin: Node) -> None:
        if (size := self.known_size(origin)) is not None:
            self.sizes[target.id] = size
        if (entries := self.known_entries(origin)) is not None:
            self.entries[target.id] = entries

    # Paths and variables.

    def path(self, node: Node) -> Path:
        if isinstance(node, Ident) and (local := self.local(node.name)) is not None:
            return local.path
        return self.paths.get(node.id, ())

    def argument(self, node: Node) -> _Argument:
        path = self.path(node)
        if path and path[0] == ACCUMULATOR:
            path = ()
        return _Argument(self.hints, node, self.known_size(node), self.checked.type(node), path)

    def local_for(self, node: Node) -> _Local:
        return _Local(self.path(node), self.known_size(node), self.known_entries(node))

    def local(self, name: str) -> _Local | None:
        stack = self.locals.get(name)
        return stack[-1] if stack else None

    def push(self, name: str, local: _Local) -> None:
        self.locals.setdefault(name, []).append(local)

    def pop(self, name: str) -> None:
        self.locals[name].pop()


_INDEX_STEPS: Final = {"index_list": "@items", "index_map": "@values"}


def _total(costs: Iterable[Interval]) -> Interval:
    return reduce(Interval.plus, costs, ZERO)


def _literal_size(node: Node) -> Interval | None:
    if isinstance(node, ListLiteral | MapLiteral):
        return Interval.exactly(len(node.elements if isinstance(node, ListLiteral) else node.entries))
    return Interval.exactly(size_of(node.value)) if isinstance(node, Literal) else None


def _is_conditional(node: Node) -> bool:
    return isinstance(node, Call) and node.function == "_?_:_"


def _branch_cost(node: Node) -> Interval:
    """Return what ``has((a ? b : c).field)`` costs more, for an operand whose branches are no variables or fields."""
    while (operand := _accessed(node)) is not None:
        node = operand
    if not isinstance(node, Call) or not _is_conditional(node):
        return ZERO
    costs = []
    for branch in node.arguments[1:]:
        is_attribute = isinstance(branch, Ident) or _is_conditional(branch) or _accessed(branch) is not None
        costs.append(_branch_cost(branch) if is_attribute else ONE)
    return costs[0].union(costs[1])


def _accessed(node: Node) -> Node | None:
    """Return the operand of a field selection or an index, or None for any other expression."""
    if isinstance(node, Select) and not node.test_only:
        return node.operand
    return node.arguments[0] if isinstance(node, Call) and node.function in _ACCESSES else None
