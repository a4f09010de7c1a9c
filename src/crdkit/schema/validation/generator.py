"""Speeds up validation by translating an OpenAPI schema into Python functions that return True or False.

Each object or list in the schema gets one function, which is compiled on first use. Only common keywords are
translated; for the rest, the generated code calls the slower schema interpreter. Field names, patterns and limits
are passed in as constants, so a schema cannot inject code into the generated source.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextvars import ContextVar
from typing import Any, Final, TypeAlias

from crdkit.meta.types import Json
from crdkit.schema.validation.interpreter import NodeValidator
from crdkit.schema.validation.report import Report

Predicate: TypeAlias = Callable[[Json], bool]

_MAX_PROPERTIES: Final = 200
"""Generated code looks up every property of the schema, so wider objects are faster to interpret."""
_MAX_MATCH_STEPS: Final = 10_000
"""Longer pattern matches are left to the interpreter, which limits their total on the event loop."""

_inline_total: Final[ContextVar[Report | None]] = ContextVar("inline_total", default=None)
"""Counts the values visited by all calls to the interpreter during `run_inline`."""


def generate_predicate(node: NodeValidator) -> Predicate:
    """Translate a schema node into a fast Python function that returns whether a value is valid."""
    return _Function().compile(node) if _is_translatable_container(node) else _interpret(node)


def run_inline(predicate: Predicate, value: Json) -> bool:
    """Return ``predicate(value)``, the result of a generated schema check, without blocking the event loop for long.

    If keywords such as anyOf cause too much work, this raises `BudgetExceeded`, and the caller should retry in a
    worker thread.
    """
    token = _inline_total.set(Report(inline=True))
    try:
        return predicate(value)
    finally:
        _inline_total.reset(token)


def _interpret(node: NodeValidator) -> Predicate:
    def is_valid(value: Json) -> bool:
        total = _inline_total.get()
        report = node.run(value, inline=total is not None)
        if total is not None:
            total.count_visits(1 + report.visits)
        return not report.violations

    return is_valid


def _is_translatable_container(node: NodeValidator) -> bool:
    schema = node.schema
    return (
        node.types.classes in ((dict,), (list,))
        and not (node.has_junctors or node.enum or schema.unique_items or schema.additional_properties is False)
        and len(schema.properties) <= (0 if schema.values else _MAX_PROPERTIES)
    )


class _Function:
    """Generates the Python function that tests an object or a list against one schema node.

    In the generated source, ``value`` is that object or list, and ``child`` is the field or item being tested.
    """

    def __init__(self) -> None:
        self._globals: dict[str, Any] = {}

    def compile(self, node: NodeValidator) -> Predicate:
        (kind,) = node.types.classes
        lines = [
            "def is_valid(value):",
            f"if type(value) is not {kind.__name__}: return {self._constant(_interpret(node))}(value)",
            *(self._object_statements(node) if kind is dict else self._list_statements(node)),
            "return True",
        ]
        exec(compile("\n ".join(lines), "<schema>", "exec"), self._globals)  # noqa: S102 (the source has no user input)
        predicate: Predicate = self._globals["is_valid"]
        return predicate

    def _constant(self, value: object) -> str:
        name = f"c{len(self._globals)}"
        self._globals[name] = value
        return name

    def _lazy_predicate(self, node: NodeValidator) -> str:
        """Return the name by which generated code calls the validation function of a nested schema node.

        The name refers to a stub at first, so that the real function is generated only if a value reaches that node.
        """

        def stub(value: Json) -> bool:
            predicate = self._globals[name] = generate_predicate(node)
            return predicate(value)

        name = self._constant(stub)
        return name

    def _object_statements(self, node: NodeValidator) -> Iterator[str]:
        schema = node.schema
        yield from map(_require, self._length_tests("value", schema.min_properties, schema.max_properties))
        if node.required:
            yield _require(f"value.keys() >= {self._constant(frozenset(node.required))}")
        for name, child in schema.properties.items():
            key = self._constant(name)
            yield f"if {key} in value:"
            yield f" child = value[{key}]"
            yield " " + _require(self._child_test(node.child(child)))
        if schema.values is not None:
            yield "for child in value.values():"
            yield " " + _require(self._child_test(node.child(schema.values)))

    def _list_statements(self, node: NodeValidator) -> Iterator[str]:
        schema = node.schema
        yield from map(_require, self._length_tests("value", schema.min_items, schema.max_items))
        if schema.items is not None:
            yield "for child in value:"
            yield " " + _require(self._child_test(node.child(schema.items)))

    def _child_test(self, node: NodeValidator) -> str:
        """Return Python source that tests a field or list item, held in the variable ``child``, against ``node``.

        The source has the form ``<quick test> or <full check>(child)``. The quick test saves a function call for
        valid strings, integers and booleans.
        """
        kinds = [kind for kind in node.types.classes if not node.has_junctors or kind in node.junctors_accept]
        inline = [" and ".join(self._scalar_tests(node, kind)) for kind in kinds if kind in (str, int, bool)]
        return " or ".join([*inline, f"{self._lazy_predicate(node)}(child)"])

    def _scalar_tests(self, node: NodeValidator, kind: type) -> Iterator[str]:
        yield f"type(child) is {kind.__name__}"
        if kind is str:
            yield from self._length_tests("child", node.schema.min_length, node.schema.max_length)
            if node.pattern is not None:
                yield from self._length_tests("child", None, _MAX_MATCH_STEPS // node.pattern.steps_per_character)
            yield from (f"{self._constant(check.matches)}(child)" for check in (node.pattern, node.format) if check)
        elif kind is int:
            yield f"child in {self._constant(node.numbers.valid_integers)}"
        if node.enum is not None:
            yield f"{self._constant(node.enum.allows)}(child)"

    def _length_tests(self, variable: str, minimum: int | None, maximum: int | None) -> Iterator[str]:
        if minimum is not None:
            yield f"len({variable}) >= {self._constant(minimum)}"
        if maximum is not None:
            yield f"len({variable}) <= {self._constant(maximum)}"


def _require(test: str) -> str:
    return f"if not ({test}): return False"
