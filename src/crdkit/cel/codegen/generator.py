"""Translates a type-checked CEL expression into a Python function with the same result and CEL cost."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from typing import Any, Final, Protocol, cast, runtime_checkable

from crdkit.cel.ast import Call, Comprehension, Ident, ListLiteral, Literal, Node, Select, free_identifiers, walk
from crdkit.cel.checker.checker import Checked
from crdkit.cel.codegen.comprehensions import emit_comprehension
from crdkit.cel.codegen.operands import LITERALS, SCALARS, SIZED, Operand, guard_type
from crdkit.cel.codegen.writer import CodeWriter, Unsupported
from crdkit.cel.costs import LIST_COST, Cost
from crdkit.cel.declarations import Function, Overload
from crdkit.cel.interpreter import calls
from crdkit.cel.interpreter.planner import plan
from crdkit.cel.interpreter.special_forms import SPECIAL_FORMS
from crdkit.cel.types import BOOL, INT, STRING, Kind, Type, TypeProvider
from crdkit.cel.values import Value

Evaluate = Callable[[Mapping[str, Value], int], tuple[Value, int]]
"""Takes the variables by name and a cost limit, and returns the value and the cost. May raise `Fallback`."""

_INT_RANGE: Final = "-9223372036854775808 <= {0} <= 9223372036854775807"
_MAX_NODES: Final = 1000
_INDEXES: Final = frozenset({"index_list", "index_map"})


@runtime_checkable
class Layout(Protocol):
    """Tells the CEL-to-Python translator where an object's fields are in its JSON.

    This lets ``self.a__dash__b`` become a plain dict lookup of the key ``a-b``.
    """

    def find_field(self, type_name: str, field: str) -> Type | None:
        """Return the type of an object type's field, or None if there is no such field."""

    def json_name(self, type_name: str, field: str) -> str | None:
        """Return the JSON key for a field of a CEL object type, such as ``a-b`` for ``a__dash__b``.

        Returns None if values of that type are not JSON objects.
        """

    def json_of(self, value: Value) -> Any:
        """Return the JSON dict or list that a CEL value wraps. Any other value is returned unchanged."""


def layout_of(provider: TypeProvider | None) -> Layout | None:
    """Return ``provider`` if it can also map CEL fields to JSON keys (the `Layout` protocol), and otherwise None.

    This is tested with ``issubclass``, because ``isinstance`` is slow for protocols.
    """
    return cast("Layout", provider) if issubclass(type(provider), Layout) else None


def generate(checked: Checked, functions: Mapping[str, Function], layout: Layout) -> Evaluate | None:
    """Translate a type-checked CEL expression into a Python function, or return None if that is not possible.

    The function takes the variables by name and a cost limit, and returns the value and its cost. ``layout`` maps
    CEL field names to JSON properties.
    """
    try:
        return Generator(checked, functions, layout).run()
    except Unsupported:
        return None


def check_size(root: Node) -> None:
    """Raise `Unsupported` for an expression so large that generating its code would stall other requests."""
    if sum(1 for _ in walk(root)) > _MAX_NODES:
        raise Unsupported


class Generator:
    """Translates one type-checked CEL expression into Python source code."""

    activation = "activation"
    """The name, in generated code, of the mapping from CEL variable names to their values."""

    def __init__(
        self, checked: Checked, functions: Mapping[str, Function], layout: Layout, writer: CodeWriter | None = None
    ) -> None:
        self.writer = writer or CodeWriter()
        self._checked = checked
        self._functions = functions
        self._layout = layout
        self._locals: dict[str, list[Operand]] = {}
        self.globals: dict[str, Operand] = {}
        """The operands that hold the expression's variables, by name."""
        self.uses_interpreter = False
        """Whether the generated code calls the interpreter for some subexpression."""

    def run(self) -> Evaluate:
        """Translate the CEL expression and return it as a Python function. Raises `Unsupported` if that fails."""
        root = self._checked.root
        check_size(root)
        json_of = self.writer.constant(self._layout.json_of)
        for ident in free_identifiers(root):
            if self.type(ident).kind is not Kind.TYPE and ident.name not in self.globals:
                fetched = self.writer.let(f"{json_of}(activation[{self.writer.constant(ident.name)}])")
                self.globals[ident.name] = guard_type(self.writer, Operand(fetched, self.type(ident), raw=True))
        result = self._emit(root)
        if not result.is_value:
            raise Unsupported
        evaluate: Evaluate = self.writer.function(f"{result.name}, cost", "activation, limit")
        return evaluate

    def type(self, node: Node) -> Type:
        """Return the type that the CEL type checker inferred for a subexpression."""
        return self._checked.type(node)

    @contextmanager
    def bind(self, variable: str, var: Operand) -> Iterator[None]:
        """Make the CEL name ``variable`` refer to the Python variable ``var`` inside a ``with`` block."""
        self._locals.setdefault(variable, []).append(var)
        yield
        self._locals[variable].pop()

    def condition(self, node: Node) -> Operand:
        """Generate Python code for a boolean CEL subexpression, and return the variable that holds its value.

        Raises `Unsupported` if the subexpression is not a boolean or cannot be translated.
        """
        var = self.node(node)
        if var.type != BOOL:
            raise Unsupported
        return var

    def node(self, node: Node) -> Operand:
        """Generate Python code for a CEL subexpression, and return the variable that holds its value.

        A subexpression that cannot be translated becomes a call to the interpreter. Raises `Unsupported` if even
        that is impossible, because the subexpression uses a loop variable or has a non-scalar result.
        """
        checkpoint, names = self.writer.checkpoint(), {name: len(operands) for name, operands in self._locals.items()}
        try:
            return self._emit(node)
        except Unsupported:
            self.writer.rollback(checkpoint)
            for name, operands in self._locals.items():
                del operands[names.get(name, 0) :]
            return self._delegate(node)

    def _emit(self, node: Node) -> Operand:
        match node:
            case Literal():
                return self._literal(node.value)
            case ListLiteral():
                return self._list(node)
            case Comprehension():
                return emit_comprehension(self, node, self.type(node))
            case Ident() | Select():
                return self._attribute(node)
            case Call():
                return self._attribute(node) if self._is_index(node) else self._call(node)
            case _:
                raise Unsupported

    def _delegate(self, node: Node) -> Operand:
        type_ = self.type(node)
        if (
            isinstance(node, Literal | Ident)
            or type_ not in SCALARS
            or any(self._locals.get(i.name) for i in free_identifiers(node))
        ):
            raise Unsupported
        self.uses_interpreter = True
        evaluate = plan(Checked(node, self._checked.types, self._checked.overloads), self._functions).evaluate
        return guard_type(self.writer, Operand(self.writer.call_interpreter(evaluate, self.activation), type_))

    def _literal(self, value: Value) -> Operand:
        type_ = LITERALS.get(value.__class__)
        if type_ is None:
            raise Unsupported
        return Operand(self.writer.constant(value), type_)

    def _list(self, node: ListLiteral) -> Operand:
        operands = [self.node(element) for element in node.elements]
        if not operands or node.optional or any(not var.is_value or var.type != operands[0].type for var in operands):
            raise Unsupported
        if all(var.name in self.writer.globals for var in operands):
            return Operand(self.writer.constant([self.writer.globals[var.name] for var in operands]), self.type(node))
        self.writer.charge(LIST_COST)
        return Operand(self.writer.let(f"[{', '.join(var.name for var in operands)}]"), self.type(node))

    # Attributes.

    def _is_index(self, node: Node) -> bool:
        overloads = self._checked.overloads.get(node.id, ())
        return isinstance(node, Call) and len(overloads) == 1 and overloads[0].id in _INDEXES

    def _attribute(self, node: Node) -> Operand:
        """Generate Python code that evaluates a CEL access such as ``a.b[0]`` and counts its runtime cost.

        That example costs 3: one each for ``a``, ``.b`` and ``[0]``.
        """
        var = self.resolve(node)
        if not (isinstance(node, Select) and node.test_only) and not self._selects_from_conditional(node):
            self.writer.charge(1)
        return var

    def _selects_from_conditional(self, node: Node) -> bool:
        """Return whether a CEL field or index access reads from the result of ``? :``, as ``(c ? a : b).x[0]`` does.

        This matters for the runtime cost: cel-go charges 1 for the ``a`` in ``a.x``, but not in ``(c ? a : b).x``.
        """
        while isinstance(node, Select) or (isinstance(node, Call) and self._is_index(node)):
            node = node.operand if isinstance(node, Select) else node.arguments[0]
        overloads = self._checked.overloads.get(node.id, ())
        return len(overloads) == 1 and overloads[0].id == "conditional"

    def resolve(self, node: Node) -> Operand:
        """Generate code for a CEL access such as ``a.b[0]``, and return the Python variable that holds the result.

        The code counts a runtime cost of 1 for ``.b`` and 1 for ``[0]``. The cost of reading ``a`` depends on the
        surrounding expression, so the caller adds it.
        """
        if isinstance(node, Ident):
            stack = self._locals.get(node.name)
            found = stack[-1] if stack else self.globals.get(node.name)
            if found is None:
                raise Unsupported
            return found
        if isinstance(node, Select):
            operand = self.resolve(node.operand)
            self.writer.charge(1)
            return self._presence_test(operand, node.field) if node.test_only else self._field(operand, node)
        if isinstance(node, Call) and self._is_index(node):
            operand, key = self.resolve(node.arguments[0]), self.resolve(node.arguments[1])
            self.writer.charge(1)
            return self._element(operand, key, self.type(node))
        return self.node(node)

    def _key(self, operand: Operand, field: str) -> str:
        name: str | None = None
        if operand.raw and operand.type.kind is Kind.MAP:
            name = field
        elif operand.raw and operand.type.kind is Kind.OBJECT:
            name = self._layout.json_name(operand.type.name, field)
        if name is None:
            raise Unsupported
        return self.writer.constant(name)

    def _presence_test(self, operand: Operand, field: str) -> Operand:
        writer, is_map = self.writer, operand.type.kind is Kind.MAP
        key = self._key(operand, field)
        field_type = operand.type.parameters[1] if is_map else self._layout.find_field(operand.type.name, field)
        if field_type is None:
            raise Unsupported
        found = writer.let(f"{operand.name}.get({key})")
        if is_map:
            writer.fall_back_if(f"{found} is None and {key} in {operand.name}")
        present = writer.let(f"{found} is not None")
        with writer.block(f"if {present}:"):
            guard_type(writer, Operand(found, field_type, raw=True))
        return Operand(present, BOOL)

    def _field(self, operand: Operand, node: Select) -> Operand:
        key = self._key(operand, node.field)
        return guard_type(
            self.writer, Operand(self.writer.let(f"{operand.name}.get({key})"), self.type(node), raw=True)
        )

    def _element(self, operand: Operand, key: Operand, type_: Type) -> Operand:
        writer = self.writer
        if operand.type.kind is Kind.LIST and key.type == INT:
            writer.fall_back_if(f"not 0 <= {key.name} < len({operand.name})")
            name = writer.let(f"{operand.name}[{key.name}]")
        elif operand.type.kind is Kind.MAP and operand.raw and key.type == STRING:
            name = writer.let(f"{operand.name}.get({key.name})")
        else:
            raise Unsupported
        return guard_type(writer, Operand(name, type_, raw=operand.raw))

    # Calls.

    def _call(self, node: Call) -> Operand:
        function = self._functions[node.function]
        overloads = self._checked.overloads.get(node.id, [])
        if len(overloads) != 1:
            raise Unsupported
        match overloads[0].id:
            case "logical_and":
                return self._logical(node, short_circuit_on=False)
            case "logical_or":
                return self._logical(node, short_circuit_on=True)
            case "conditional":
                return self._conditional(node)
            case "in_list" | "in_map":
                return self._membership(*node.arguments)
        if function.name in SPECIAL_FORMS:
            raise Unsupported
        return self._function_call(node, function, overloads[0])

    def _logical(self, node: Call, *, short_circuit_on: bool) -> Operand:
        writer = self.writer
        first = self.condition(node.arguments[0])
        result = writer.name()
        with writer.block(f"if {'not ' if short_circuit_on else ''}{first.name}:"):
            second = self.condition(node.arguments[1])
            writer.line(f"{result} = {second.name}")
        with writer.block("else:"):
            writer.line(f"{result} = {short_circuit_on}")
        return Operand(result, BOOL)

    def _conditional(self, node: Call) -> Operand:
        writer = self.writer
        condition = self.condition(node.arguments[0])
        result, raws = writer.name(), []
        for head, branch in zip((f"if {condition.name}:", "else:"), node.arguments[1:], strict=True):
            with writer.block(head):
                var = self.resolve(branch)
                raws.append(not var.is_value)
                writer.line(f"{result} = {var.name}")
        if raws[0] is not raws[1]:
            raise Unsupported
        return Operand(result, self.type(node), raw=raws[0])

    def _membership(self, element: Node, container: Node) -> Operand:
        """Generate Python code for CEL's ``element in container``, such as ``self.mode in ['a', 'b']``.

        Raises `Unsupported` for cases that need the interpreter, such as an element that is not a string.
        """
        writer, var = self.writer, self.node(element)
        if var.type != STRING:
            raise Unsupported
        if isinstance(container, ListLiteral):
            values = [literal.value for literal in container.elements if isinstance(literal, Literal)]
            if not values or len(values) != len(container.elements) or container.optional:
                raise Unsupported
            return Operand(writer.let(f"{var.name} in {writer.constant(frozenset(values))}"), BOOL)
        collection = self.node(container)
        found = writer.let(f"{var.name} in {collection.name}")
        if collection.type.kind is Kind.LIST and collection.type.parameters[0] == STRING:
            writer.line(f"cost += len({collection.name})")
            with writer.block(f"if not {found}:"), writer.block(f"for other in {collection.name}:"):
                guard_type(writer, Operand("other", STRING))
        elif collection.type.kind is Kind.MAP and collection.raw:
            writer.charge(1)
            with writer.block(f"if {found}:"):
                entry = writer.let(f"{collection.name}[{var.name}]")
                guard_type(writer, Operand(entry, collection.type.parameters[1], raw=True))
        else:
            raise Unsupported
        return Operand(found, BOOL)

    def _function_call(self, node: Call, function: Function, overload: Overload) -> Operand:
        operands = [self.node(operand) for operand in node.operands()]
        if any(var.type.kind is Kind.PARAMETER for var in operands):
            raise Unsupported
        if function.foldable and len(operands) == 1 and operands[0].name in self.writer.globals:
            value = calls.dispatcher(function, [overload])(self.writer.globals[operands[0].name])
            return Operand(self.writer.constant(value), self.type(node))
        if function.foldable and next(free_identifiers(node), None) is None:
            raise Unsupported
        builtin_types = all(var.type in SCALARS or var.type.kind in SIZED for var in operands)
        cost = overload.cost if builtin_types else calls.runtime_cost(function, [overload])
        if not cost.uses_result:
            self._charge(cost, operands, "None")
        result = self._invoke(node, function, overload, operands)
        if cost.uses_result:
            self._charge(cost, operands, result.name)
        return result

    def _invoke(self, node: Call, function: Function, overload: Overload, operands: Sequence[Operand]) -> Operand:
        writer, type_ = self.writer, self.type(node)
        if overload.inline is not None and _can_inline(overload, operands):
            name = writer.let(overload.inline.format(*[var.name for var in operands]))
            if type_ == INT:
                writer.fall_back_if(f"not {_INT_RANGE.format(name)}")
            return Operand(name, type_)
        if not all(var.is_value for var in operands) or type_.kind in (Kind.DYN, Kind.PARAMETER):
            raise Unsupported
        impl = calls.dispatcher(function, [overload])
        match node.operands():
            case [_, Literal(value=str(pattern)), *_] if function.precompile:
                impl = function.precompile(pattern)
        return Operand(writer.let(f"{writer.constant(impl)}({', '.join(var.name for var in operands)})"), type_)

    def _charge(self, cost: Cost, operands: Sequence[Operand], result: str) -> None:
        writer = self.writer
        if cost.fixed is not None:
            writer.charge(cost.fixed)
            return
        sizes = [f"len({var.name})" if var.type.kind in SIZED else "1" for var in operands]
        if cost.inline is None:
            arguments = ", ".join(var.name for var in operands)
            writer.line(f"cost += {writer.constant(cost.actual)}(({arguments},), {result})")
            writer.check_limits()
        elif all(size == "1" for size in sizes):
            writer.charge(cost.actual([0] * len(sizes), None))
        else:
            writer.line(f"cost += {cost.inline.format(*sizes)}")


def _can_inline(overload: Overload, operands: Sequence[Operand]) -> bool:
    """Return whether the operands' types allow translating a CEL call to a plain Python expression.

    For example, CEL's ``a == b`` can use Python's ``==`` for two strings, but not for two lists.
    """
    for expected, var in zip(overload.arguments, operands, strict=True):
        if expected.kind is Kind.PARAMETER and (var.type not in SCALARS or var.type != operands[0].type):
            return False
        if expected.kind not in (Kind.PARAMETER, var.type.kind):
            return False
    return True
