"""The CEL type checker: looks up variables and functions, and determines the type of every subexpression."""

from collections import defaultdict
from collections.abc import Callable, Mapping, Sequence
from dataclasses import field
from typing import Final, cast

from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.cel.ast import (
    Call,
    Comprehension,
    FieldValue,
    Ident,
    ListLiteral,
    Literal,
    MapLiteral,
    Node,
    ObjectLiteral,
    Select,
)
from crdkit.cel.checker.suggestions import similar_names
from crdkit.cel.checker.unification import Substitutions, is_dyn, is_dyn_or_error, most_general, primitives_conflict
from crdkit.cel.declarations import Function, Overload
from crdkit.cel.parser.builder import Macros
from crdkit.cel.parser.parser import Parsed
from crdkit.cel.source import MAX_ERRORS, Issue
from crdkit.cel.types import (
    BOOL,
    DYN,
    ERROR,
    INT,
    Kind,
    MessageProvider,
    Type,
    TypeProvider,
    is_optional,
    list_of,
    map_of,
    optional_of,
    type_of_type,
)
from crdkit.cel.types import parameter as type_parameter
from crdkit.cel.values import Value, type_of
from crdkit.cel.well_known_types import MESSAGES

OPTIONAL_SELECT: Final = "_?._"


@record(frozen=False)
class Checked:
    """The result of type-checking a CEL expression: its syntax tree and any errors (``issues``).

    ``types`` holds each node's type and ``overloads`` the signatures that each call may use, both by node ID.
    """

    root: Node
    types: dict[int, Type]
    overloads: dict[int, list[Overload]] = field(default_factory=dict)
    issues: list[Issue] = field(default_factory=list)
    make: Callable[[str, Mapping[str, Value]], Value] | None = None
    """Creates the value of an object literal such as ``Object{spec: ...}``, or None if those are not supported."""

    def type(self, node: Node) -> Type:
        """Return the type of a node."""
        return self.types[node.id]


_OTHER_SUGGESTED: Final = ("in", "_in_", "list", "null_type", "google.protobuf.Duration", "google.protobuf.Timestamp")
"""The former names of an operator, and the standard types that have no function or macro of the same name."""


@record
class Declarations:
    """The functions, types and variables that an expression may reference."""

    functions: Mapping[str, Function]
    types: Mapping[str, Type]
    variables: Mapping[str, Type]
    provider: TypeProvider
    macros: Macros
    kube: KubeVersion

    def global_name(self, name: str) -> Type | None:
        """Return the type of a global identifier, which is a variable or a type name; None if it is undeclared."""
        name = name.removeprefix(".")
        if (variable := self.variables.get(name)) is not None:
            return variable
        found = self.named_type(name)
        return None if found is None else type_of_type(found)

    def named_type(self, name: str) -> Type | None:
        """Return the type with the given name, or None."""
        return self.types.get(name) or self.provider.find_type(name)

    def suggestions(self, name: str) -> list[str]:
        """Return the declared names that an error suggests for an undeclared one, if the release does that."""
        if not self.kube.has(Feature.CEL_NAME_SUGGESTIONS):
            return []
        macros = (macro.name for macro in self.macros.values())
        return similar_names(name, {*self.functions, *self.variables, *macros, *_OTHER_SUGGESTED})


def check(parsed: Parsed, declarations: Declarations) -> Checked:
    """Type-check an expression. Errors are returned in `Checked.issues`. Raises `TooComplex`."""
    return _Checker(declarations, Substitutions(max_steps=30 * len(parsed.source.text) + 100_000)).run(parsed.root)


class _Checker:
    def __init__(self, declarations: Declarations, substitutions: Substitutions) -> None:
        self._declarations = declarations
        self._scopes: list[dict[str, Type]] = []
        self._substitutions = substitutions
        self._types: dict[int, Type] = {}
        self._overloads: dict[int, list[Overload]] = {}
        self._issues: list[Issue] = []
        self._parameter_count = 0

    def run(self, root: Node) -> Checked:
        root = self._check(root)
        types = {node: self._substitutions.resolve(type_, unbound_to_dyn=True) for node, type_ in self._types.items()}
        provider = self._declarations.provider
        make = cast("MessageProvider", provider).make if issubclass(type(provider), MessageProvider) else None
        return Checked(root, types, self._overloads, self._issues, make)

    def _check(self, node: Node) -> Node:
        """Type-check a node of the syntax tree, and return the node to use in its place.

        That is usually the same node. A name like ``net.IP``, parsed as a field access, becomes one identifier.
        """
        match node:
            case Ident():
                return self._ident(node)
            case Select():
                return self._select(node)
            case Call():
                self._call(node)
            case Literal():
                self._types[node.id] = type_of(node.value)
            case ListLiteral():
                self._list(node)
            case MapLiteral():
                self._map(node)
            case Comprehension():
                self._comprehension(node)
            case ObjectLiteral():
                self._object(node)
            case _:
                self._types[node.id] = ERROR
        return node

    def _ident(self, node: Ident) -> Node:
        found = self._resolve(node.name)
        if found is None:
            self._types[node.id] = ERROR
            self._undeclared(node, node.name)
            return node
        node.name, self._types[node.id] = found
        return node

    def _resolve(self, name: str) -> tuple[str, Type] | None:
        """Return the canonical name and the type of an identifier or qualified name, or None if it is undeclared."""
        unqualified = name.removeprefix(".")
        has_strict_scopes = self._declarations.kube.has(Feature.CEL_STRICT_SCOPES)
        if has_strict_scopes and self._local(unqualified.partition(".")[0]) is not None:
            # The dot stays, so that the planner does not take the name for the loop variable.
            found = self._declarations.global_name(name) if name.startswith(".") else self._local(name)
            return None if found is None else (name, found)
        found = self._local(unqualified) or self._declarations.global_name(unqualified)
        return None if found is None else (unqualified, found)

    def _local(self, name: str) -> Type | None:
        for scope in reversed(self._scopes):
            if (found := scope.get(name)) is not None:
                return found
        return None

    def _select(self, node: Select) -> Node:
        if (names := _qualifiers(node)) is not None and (found := self._resolve(".".join(names))) is not None:
            name, self._types[node.id] = found
            return Ident(node.id, node.offset, name)
        if names is not None and self._report_misspelling(node, names):
            return node
        node.operand = self._check(node.operand)
        result = self._field(node, node.operand, node.field, optional=False)
        self._types[node.id] = BOOL if node.test_only else self._substitutions.resolve(result)
        return node

    def _field(self, node: Node, operand: Node, name: str, *, optional: bool) -> Type:
        target = self._substitutions.resolve(self._types[operand.id])
        if is_optional(target) and target.parameters:
            target, optional = target.parameters[0], True
        result = self._selected_type(node, target, name)
        return optional_of(result) if optional else result

    def _selected_type(self, node: Node, target: Type, name: str) -> Type:
        if target.kind is Kind.MAP:
            return target.parameters[1]
        if target.kind is Kind.OBJECT:
            return self._field_type(node, target.name, name)
        if target.kind is Kind.PARAMETER:
            self._assign(DYN, target)
        elif not is_dyn_or_error(target):
            self._report(node, f"type '{target}' does not support field selection")
        return DYN

    def _field_type(self, node: Node, type_name: str, name: str) -> Type:
        found = self._declarations.provider.find_field(type_name, name)
        if found is not None:
            return found
        if self._declarations.named_type(type_name) is None:
            self._report(node, f"unexpected failed resolution of '{type_name}'")
        else:
            self._report(node, f"undefined field '{name}'")
        return ERROR

    def _call(self, node: Call) -> None:
        if node.function == OPTIONAL_SELECT:
            self._optional_select(node)
            return
        node.arguments = [self._check(argument) for argument in node.arguments]
        if node.target is not None and (names := _qualifiers(node.target)) is not None:
            name = ".".join([*names, node.function])
            if (function := self._function(name)) is not None:
                node.target, node.function = None, function.name
                self._resolve_call(node, function)
                return
            if self._report_misspelling(node, [*names, node.function]):
                return
        if node.target is not None:
            node.target = self._check(node.target)
        function = self._function(node.function)
        if function is None:
            self._undeclared(node, node.function)
            self._types[node.id] = ERROR
            return
        node.function = function.name
        self._resolve_call(node, function)

    def _function(self, name: str) -> Function | None:
        return self._declarations.functions.get(name.removeprefix("."))

    def _optional_select(self, node: Call) -> None:
        operand, name = node.arguments
        operand = node.arguments[0] = self._check(operand)
        assert isinstance(name, Literal)
        self._types[name.id] = type_of(name.value)
        self._types[node.id] = self._substitutions.resolve(self._field(node, operand, name.value, optional=True))
        self._overloads[node.id] = self._declarations.functions[OPTIONAL_SELECT].overloads[:1]

    def _resolve_call(self, node: Call, function: Function) -> None:
        operands = node.operands()
        types = [self._types[operand.id] for operand in operands]
        if function.name in ("_&&_", "_||_"):
            self._logical(node, function, operands, types)
            return
        member, result = node.target is not None, None
        overloads: list[Overload] = []
        for overload in function.overloads:
            if overload.member is not member or (matched := self._match(overload, types)) is None:
                continue
            overloads.append(overload)
            if result is None:
                result = matched
            elif not is_dyn(result) and matched != result:
                result = DYN
        if result is None:
            self._no_overload(node, function.name, types)
            result = ERROR
        else:
            self._overloads[node.id] = overloads
        self._types[node.id] = result

    def _match(self, overload: Overload, types: Sequence[Type]) -> Type | None:
        """Return the result type if the overload accepts these argument types, otherwise None."""
        if len(types) != len(overload.arguments) or primitives_conflict(types, overload.arguments):
            return None
        fresh: dict[str, Type] = defaultdict(self._new_parameter)
        *expected, result = [_instantiate(type_, fresh) for type_ in (*overload.arguments, overload.result)]
        return self._substitutions.resolve(result) if self._substitutions.assign(types, expected) else None

    def _logical(self, node: Call, function: Function, operands: Sequence[Node], types: Sequence[Type]) -> None:
        failed = False
        for operand, type_ in zip(operands, types, strict=True):
            if not self._assign(type_, BOOL):
                failed = True
                self._mismatch(operand, BOOL, type_)
        self._types[node.id] = ERROR if failed else BOOL
        self._overloads[node.id] = function.overloads

    def _no_overload(self, node: Call, name: str, types: Sequence[Type]) -> None:
        names = [str(self._substitutions.resolve(type_, unbound_to_dyn=True)) for type_ in types]
        detail = f"({', '.join(names)})" if node.target is None else f"{names[0]}.({', '.join(names[1:])})"
        self._report(node, f"found no matching overload for '{name}' applied to '{detail}'")

    def _list(self, node: ListLiteral) -> None:
        joined: Type | None = None
        for index, unchecked in enumerate(node.elements):
            element = node.elements[index] = self._check(unchecked)
            type_ = self._types[element.id]
            if index in node.optional:
                type_ = self._unwrap(element, type_)
            joined = self._join(joined, type_)
        self._types[node.id] = list_of(self._new_parameter() if joined is None else joined)

    def _map(self, node: MapLiteral) -> None:
        keys: Type | None = None
        values: Type | None = None
        for entry in node.entries:
            entry.key = self._check(entry.key)
            keys = self._join(keys, self._types[entry.key.id])
            entry.value = self._check(entry.value)
            type_ = self._types[entry.value.id]
            if entry.optional:
                type_ = self._unwrap(entry.value, type_)
            values = self._join(values, type_)
        if keys is None or values is None:
            keys, values = self._new_parameter(), self._new_parameter()
        self._types[node.id] = map_of(keys, values)

    def _unwrap(self, node: Node, type_: Type) -> Type:
        if is_optional(type_) and type_.parameters:
            return type_.parameters[0]
        if not is_dyn(type_):
            self._mismatch(node, optional_of(type_), type_)
        return type_

    def _join(self, previous: Type | None, current: Type) -> Type:
        if previous is None:
            return current
        return most_general(previous, current) if self._assign(previous, current) else DYN

    def _object(self, node: ObjectLiteral) -> None:
        name = node.type_name.removeprefix(".")
        message = MESSAGES.get(name)
        found = self._declarations.named_type(name) if message is None else message.type
        if found is None:
            self._undeclared(node, node.type_name)
            self._types[node.id] = ERROR
            return
        node.type_name = name
        if message is None and found.kind is not Kind.OBJECT:
            self._report(node, f"'{found.name}' is not a message type")
            found = ERROR
        self._types[node.id] = found
        for initializer in node.fields:
            initializer.value = self._check(initializer.value)
            expected = ERROR if found is ERROR else self._initializer_type(initializer.offset, name, initializer.field)
            type_ = self._types[initializer.value.id]
            if initializer.optional:
                type_ = self._unwrap(initializer.value, type_)
            if not self._assign(expected, type_):
                detail = f"expected type of field '{initializer.field}' is '{expected}' but provided type is '{type_}'"
                self._report(initializer, detail)

    def _initializer_type(self, offset: int, type_name: str, name: str) -> Type:
        message = MESSAGES.get(type_name)
        found = self._declarations.provider.find_field(type_name, name) if message is None else message.fields.get(name)
        if found is None:
            self._issues.append(Issue(offset, f"undefined field '{name}'"))
            return ERROR
        return found

    def _comprehension(self, node: Comprehension) -> None:
        node.range = self._check(node.range)
        node.init = self._check(node.init)
        accumulated = self._types[node.init.id]
        self._scopes.append({node.accumulator: accumulated})
        self._scopes.append(self._variables(node))
        node.condition = self._check(node.condition)
        self._expect(node.condition, BOOL)
        node.step = self._check(node.step)
        self._expect(node.step, accumulated)
        self._scopes.pop()
        node.result = self._check(node.result)
        self._scopes.pop()
        self._types[node.id] = self._substitutions.resolve(self._types[node.result.id])

    def _variables(self, node: Comprehension) -> dict[str, Type]:
        range_type = self._substitutions.resolve(self._types[node.range.id])
        if range_type.kind is Kind.LIST:
            first, second = (INT, range_type.parameters[0]) if node.second_variable else (range_type.parameters[0], DYN)
        elif range_type.kind is Kind.MAP:
            first, second = range_type.parameters
        elif range_type.kind in (Kind.DYN, Kind.ERROR, Kind.PARAMETER):
            self._assign(DYN, range_type)
            first = second = DYN
        else:
            detail = (
                f"expression of type '{range_type}' cannot be range of a comprehension (must be list, map, or dynamic)"
            )
            self._report(node.range, detail)
            first = second = ERROR
        variables = {node.variable: first}
        if node.second_variable:
            variables[node.second_variable] = second
        return variables

    def _new_parameter(self) -> Type:
        fresh = type_parameter(f"_var{self._parameter_count}")
        self._parameter_count += 1
        return fresh

    def _assign(self, target: Type, type_: Type) -> bool:
        return self._substitutions.assign((target,), (type_,))

    def _expect(self, node: Node, expected: Type) -> None:
        if not self._assign(expected, self._types[node.id]):
            self._mismatch(node, expected, self._types[node.id])

    def _mismatch(self, node: Node, expected: Type, found: Type) -> None:
        self._report(node, f"expected type '{expected}' but found '{found}'")

    def _suggestions(self, name: str) -> list[str]:
        """Return the names to suggest for an undeclared one. The search is slow, so errors that are cut get none."""
        return self._declarations.suggestions(name) if len(self._issues) < MAX_ERRORS else []

    def _undeclared(self, node: Node, name: str) -> None:
        message = f"undeclared reference to '{name}'"
        suggestions = self._suggestions(name)
        if not self._declarations.kube.has(Feature.CEL_NAME_SUGGESTIONS):
            message += " (in container '')"
        elif suggestions and name not in suggestions:
            message += f" (did you mean {' or '.join(map(repr, suggestions))}?)"
        self._report(node, message)

    def _report_misspelling(self, node: Node, names: Sequence[str]) -> bool:
        """Report a qualified name as a whole if it resembles a declared one, and return whether it does."""
        if any(self._resolve(".".join(names[:end])) for end in range(1, len(names))):
            return False
        name = ".".join(names)
        if not self._suggestions(name):
            return False
        self._undeclared(node, name)
        self._types[node.id] = ERROR
        return True

    def _report(self, node: Node | FieldValue, message: str) -> None:
        self._issues.append(Issue(node.offset, message))


def _qualifiers(node: Node) -> list[str] | None:
    """Return the parts of a qualified name such as ``a.b.c``, or None for any other expression."""
    names: list[str] = []
    while isinstance(node, Select) and not node.test_only:
        names.append(node.field)
        node = node.operand
    if not isinstance(node, Ident):
        return None
    names.append(node.name)
    names.reverse()
    return names


def _instantiate(type_: Type, fresh: Mapping[str, Type]) -> Type:
    """Substitute the type parameters in a CEL type: ``list(T)`` becomes ``list(T1)`` if ``fresh`` maps T to T1.

    This lets the checker infer ``T`` separately for each call of a generic function.
    """
    if not type_.parameters:
        return fresh[type_.name] if type_.kind is Kind.PARAMETER else type_
    return Type(type_.kind, type_.name, tuple(_instantiate(parameter, fresh) for parameter in type_.parameters))
