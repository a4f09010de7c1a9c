"""The JSONPath dialect of printer columns and selectable fields.

See https://kubernetes.io/docs/reference/kubectl/jsonpath/.
"""

import operator
import re
from collections.abc import Callable, Iterable, Iterator
from functools import partial
from itertools import takewhile
from typing import Final

from crdkit.apimachinery.meta.types import Json

MAX_COST: Final = 100_000
"""Values that an evaluation may visit. Unions and recursive descent can multiply the results exponentially."""

_INTEGER: Final = r"-?[0-9]{1,18}+"
_NAME: Final = re.compile(r"(?>\\.|[^\s.,\[\]$@{}\\])*+", re.DOTALL)
_INDEXES: Final = re.compile(rf"\A{_INTEGER}(?>,{_INTEGER})*+\Z")
_SLICE: Final = re.compile(rf"\A({_INTEGER})?:({_INTEGER})?(?::({_INTEGER})?)?\Z")
_QUOTED: Final = re.compile(r"\A'((?>\\.|[^'\\])*+)'\Z")
_ESCAPE: Final = re.compile(r"\\(.)")
_COMPARISON: Final = re.compile(r"(==|!=|<=|>=|<|>)")
_ORDERINGS: Final = {"<": operator.lt, "<=": operator.le, ">": operator.gt, ">=": operator.ge}


class JSONPathError(ValueError):
    """A string is not a valid JSONPath."""


class LookupFailed(Exception):
    """A path cannot be evaluated on an object, for example because an index is out of range."""


class Budget:
    """Limits how many JSON values JSONPath evaluations may visit, so that a costly path cannot stall the server."""

    def __init__(self) -> None:
        self.remaining = MAX_COST

    def spend(self, count: int = 1) -> None:
        """Record that a JSONPath visited ``count`` more JSON values.

        Raises `LookupFailed` if that exceeds the limit.
        """
        self.remaining -= count
        if self.remaining < 0:
            raise LookupFailed("the path visits too many values")


_Step = Callable[[Json, Budget], Iterable[Json]]
_Operand = Callable[[Json, Budget], list[Json]]


class JSONPath:
    """A parsed JSONPath such as ``.spec.replicas``, without kubectl's braces. Invalid syntax raises `JSONPathError`."""

    __slots__ = ("_leading_names", "_steps")

    def __init__(self, source: str) -> None:
        parts = list(_compile(source))
        self._leading_names = list(takewhile(lambda part: isinstance(part, str), parts))
        self._steps = tuple(_join_fields(parts))

    def may_read(self, *field: str) -> bool:
        """Return whether the result may depend on a field, such as ``("spec", "size")``, or on something inside it."""
        return all(name == other for name, other in zip(self._leading_names, field, strict=False))

    def find(self, root: Json, budget: Budget | None = None) -> list[Json]:
        """Return every value in ``root`` that the path selects, in order. A missing field selects nothing.

        Raises `LookupFailed` if, for example, an index is out of range or more values are visited than ``budget``
        allows.
        """
        budget = budget or Budget()
        results = [root]
        for step in self._steps:
            values, results = results, []
            for value in values:
                found = list(step(value, budget))
                budget.spend(len(found))
                results += found
            if not results:
                break
        return results

    def first(self, root: Json, budget: Budget | None = None) -> tuple[bool, Json]:
        """Return ``(True, first result)``, or ``(False, None)`` if there is no result or the lookup fails."""
        try:
            results = self.find(root, budget)
        except LookupFailed:
            return False, None
        return (True, results[0]) if results else (False, None)


# Parsing


def _join_fields(parts: Iterable[_Step | str]) -> Iterator[_Step]:
    """Speed up a parsed JSONPath by combining consecutive field names into one lookup function.

    For example, the four parts of ``.spec.ports[0].name`` become three: ``.spec.ports``, ``[0]`` and ``.name``.
    """
    names: list[str] = []
    for part in parts:
        if isinstance(part, str):
            names.append(part)
            continue
        if names:
            yield partial(_fields, names)
            names = []
        yield part
    if names:
        yield partial(_fields, names)


def _compile(source: str) -> Iterator[_Step | str]:
    position = 0
    while position < len(source):
        char = source[position]
        if source.startswith("..", position):
            yield _descendants
            # In "..name", the second dot also starts a field.
            position += 1 if source[position + 2 : position + 3].isalnum() else 2
        elif char == "[":
            end = _closing_bracket(source, position)
            yield _parse_subscript(source[position + 1 : end])
            position = end + 1
        elif char == ".":
            match = _NAME.match(source, position + 1)
            assert match is not None
            if name := match.group().replace("\\", ""):
                yield _children if name == "*" else name
            position = match.end()
        elif char in " @$":
            position += 1
        else:
            raise JSONPathError(f"unrecognized character in action: U+{ord(char):04X} {char!r}")


def _closing_bracket(source: str, opening: int) -> int:
    depth, quote = 0, ""
    for index in range(opening, len(source)):
        char = source[index]
        if quote:
            if char == quote and source[index - 1] != "\\":
                quote = ""
        elif char in "'\"":
            quote = char
        elif char == "[":
            depth += 1
        elif char == "]":
            depth -= 1
            if not depth:
                return index
    raise JSONPathError("unterminated array")


def _parse_subscript(source: str) -> _Step | str:
    if source in ("*", "'*'"):
        return _children
    if match := _QUOTED.match(source):
        return _ESCAPE.sub(r"\1", match[1])
    if _INDEXES.match(source):
        return partial(_items_at, [int(index) for index in source.split(",")])
    if match := _SLICE.match(source):
        start, end, stride = (int(group) if group else None for group in match.groups())
        if stride is not None and stride <= 0:
            raise JSONPathError("step must be > 0")
        return partial(_slice, start or 0, end, stride)
    if source.startswith("?(") and source.endswith(")"):
        return partial(_filter, _parse_predicate(source[2:-1]))
    raise JSONPathError(f"invalid array index {source}")


def _parse_predicate(source: str) -> Callable[[Json, Budget], object]:
    """Parse a comparison such as ``@.a == "b"``, or an existence test such as ``@.a``."""
    parts = _COMPARISON.split(source, maxsplit=1)
    left = _parse_operand(parts[0].strip())
    if len(parts) == 1:
        return left
    right = _parse_operand(parts[2].strip())
    return lambda item, budget: _compare(left(item, budget), parts[1], right(item, budget))


def _parse_operand(source: str) -> _Operand:
    if not source.startswith("@"):
        constant = _parse_constant(source)
        return lambda *_: [constant]
    if "[?(" in source:
        raise JSONPathError("filters cannot be nested")
    return JSONPath(source).find


def _parse_constant(source: str) -> Json:
    if len(source) > 1 and source[0] == source[-1] and source[0] in "'\"":
        return source[1:-1]
    if source in ("true", "false"):
        return source == "true"
    try:
        return float(source) if "." in source else int(source)
    except ValueError as error:
        raise JSONPathError(f"unrecognized operand {source}") from error


# Evaluation


def _fields(names: list[str], value: Json, budget: Budget) -> Iterable[Json]:
    for name in names:
        if not isinstance(value, dict) or name not in value:
            return ()
        value = value[name]
        budget.remaining -= 1
    return (value,)


def _children(value: Json, _: Budget) -> Iterable[Json]:
    if isinstance(value, dict):
        return value.values()
    return value if isinstance(value, list) else ()


def _descendants(value: Json, budget: Budget) -> Iterable[Json]:
    """Yield every object and array in ``value``, depth first, starting with itself."""
    stack = [value]
    while stack:
        budget.spend()
        if isinstance(node := stack.pop(), dict | list):
            yield node
            stack += reversed(list(_children(node, budget)))


def _items_at(indexes: list[int], value: Json, budget: Budget) -> Iterable[Json]:
    if value is None:
        return
    budget.spend(len(indexes))  # in advance, since a failed step has no results to charge for
    for index in indexes:
        if not isinstance(value, list) or not -len(value) <= index < len(value):
            raise LookupFailed(f"no item at index {index}")
        yield value[index]


def _slice(start: int, end: int | None, stride: int | None, value: Json, _: Budget) -> Iterable[Json]:
    if value is None:
        return ()
    if not isinstance(value, list):
        raise LookupFailed("not an array")
    size = len(value)
    first, last = (bound + size if bound < 0 else bound for bound in (start, size if end is None else end))
    if first != last and not 0 <= first < last <= size:
        raise LookupFailed("array index out of bounds")
    return value[first:last:stride]


def _filter(predicate: Callable[[Json, Budget], object], value: Json, budget: Budget) -> Iterable[Json]:
    for item in value if isinstance(value, list) else ():
        budget.spend()
        if predicate(item, budget):
            yield item


def _compare(left: list[Json], comparison: str, right: list[Json]) -> bool:
    if not left or not right:
        return False
    first, second = left[0], right[0]
    if isinstance(first, dict | list) or isinstance(second, dict | list):
        raise LookupFailed("invalid type for comparison")
    if comparison in ("==", "!="):
        return bool(first == second) == (comparison == "==")
    if first is None or type(first) is not type(second):
        raise LookupFailed("incompatible types for comparison")
    return bool(_ORDERINGS[comparison](first, second))
