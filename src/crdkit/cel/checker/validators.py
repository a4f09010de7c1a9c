"""Compile-time checks of the literals in a CEL expression.

List and map literals may not mix types, and constant arguments such as regular expressions must be valid.
"""

from collections.abc import Iterator, Mapping

from crdkit.cel.ast import Call, ListLiteral, MapLiteral, Node, children, walk
from crdkit.cel.checker.checker import Checked
from crdkit.cel.declarations import Function
from crdkit.cel.source import Issue
from crdkit.cel.types import Type


def check_literals(checked: Checked, functions: Mapping[str, Function]) -> list[Issue]:
    """Report list and map literals that mix types, and invalid constant arguments, as in ``duration('x')``."""
    validator = _HomogeneityValidator(checked, functions)
    issues = [Issue(node.offset, message) for node, message in _check_arguments(checked, functions)]
    validator.visit(checked.root)
    return issues + validator.lists + validator.maps


def _check_arguments(checked: Checked, functions: Mapping[str, Function]) -> Iterator[tuple[Node, str]]:
    for node in walk(checked.root):
        if isinstance(node, Call):
            function = functions.get(node.function)
            if function is not None and function.validate is not None:
                yield from function.validate(node, checked.types)


class _HomogeneityValidator:
    """Finds CEL list and map literals that mix types, such as ``[1, 'a']``.

    The arguments of some functions, such as ``format``, may mix types and are skipped.
    """

    def __init__(self, checked: Checked, functions: Mapping[str, Function]) -> None:
        self.checked = checked
        self.functions = functions
        self.lists: list[Issue] = []
        self.maps: list[Issue] = []

    def visit(self, node: Node) -> None:
        if isinstance(node, Call):
            function = self.functions.get(node.function)
            if function is not None and function.mixed_literals:
                return
        elif isinstance(node, ListLiteral):
            self._list(node)
        elif isinstance(node, MapLiteral):
            self._map(node)
        for child in children(node):
            self.visit(child)

    def _list(self, node: ListLiteral) -> None:
        first: Type | None = None
        for index, element in enumerate(node.elements):
            type_ = self.checked.type(element)
            if index in node.optional and type_.parameters:
                type_ = type_.parameters[0]
            if first is None:
                first = type_
            elif type_ != first:
                self.lists.append(_mismatch(element, first, type_))
                return

    def _map(self, node: MapLiteral) -> None:
        first: tuple[Type, Type] | None = None
        for entry in node.entries:
            key, value = self.checked.type(entry.key), self.checked.type(entry.value)
            if entry.optional and value.parameters:
                value = value.parameters[0]
            if first is None:
                first = key, value
                continue
            if key != first[0]:
                self.maps.append(_mismatch(entry.key, first[0], key))
            if value != first[1]:
                self.maps.append(_mismatch(entry.value, first[1], value))


def _mismatch(node: Node, expected: Type, actual: Type) -> Issue:
    return Issue(node.offset, f"expected type '{expected}' but found '{actual}'")
