"""Evaluates CEL expressions from assumptions about an object."""

from __future__ import annotations

import enum
import re
from collections.abc import Callable, Iterable, Sequence
from itertools import permutations
from typing import Any, Final

from crdkit.apimachinery.gocompat import regexp
from crdkit.apimachinery.meta.records import record
from crdkit.checkers.cel_terms import (
    COMPARISONS,
    EQUALITY,
    LOOPS,
    OLD_SELF,
    SELF,
    Term,
    constant,
    substitute,
)
from crdkit.checkers.diff.expressions.patterns import check_inclusion
from crdkit.checkers.samples.nodes import Node

_SEARCHES: Final = {"matches": "{}", "contains": "{}", "startsWith": "^{}", "endsWith": "{}$"}


class _Result(enum.Enum):
    ERROR = enum.auto()
    UNKNOWN = enum.auto()


_ERROR: Final = _Result.ERROR
_UNKNOWN: Final = _Result.UNKNOWN


class Undecided(Exception):
    """Raised when a proof about a CEL rule needs the value of a subexpression, ``term``, such as ``has(self.a)``.

    The caller then tries the proof again for each possible value in ``options``, such as True and False.
    """

    def __init__(self, term: Term, options: Sequence[Any]) -> None:
        self.term = term
        self.options = options


def for_any_item(loop: Term) -> Term:
    """Rewrite a CEL loop as a condition on one item: ``self.all(x, x > 0)`` becomes ``<any item of self> > 0``."""
    _, collection, variable, predicate = loop
    return substitute(predicate, variable, ("item", collection, variable[1]))


@record
class Case:
    """One case in a proof about CEL rules: a set of assumptions, such as "``self.a`` is set and equals 3".

    Its methods evaluate CEL expressions from those assumptions, without a real object. ``root`` is the schema of
    ``self``. ``literals`` are the constants in the rules, from which the values to assume are chosen.
    ``stand_ins`` is the result of `_stand_ins`.
    """

    root: Node
    literals: list[Any]
    stand_ins: dict[Term, Term]
    assumptions: dict[Term, Any]
    always_holds: Callable[[Term], bool]

    def truth(self, term: Term) -> Any:
        """Evaluate a CEL condition from assumed field values: ``self.a > 0`` is True if ``self.a`` is assumed to be 3.

        Returns True, False or `_ERROR`. Raises `Undecided` if the result depends on a value that is not assumed
        yet.
        """
        if term[0] == "_?_:_":
            return self._choose(term[1], term[2], term[3], self.truth)
        if term in self.stand_ins and (value := self.truth(self.stand_ins[term])) is not _ERROR:
            return value
        value = self._evaluate(term)
        return self._assume(term, (True, False, _ERROR)) if value is _UNKNOWN else value

    def is_possible(self) -> bool:
        """Return whether the field values and string tests that a proof has assumed might all hold at once.

        For example, no string can match ``^a+$`` but fail to match ``^[a-z]+$``.
        """
        calls = [(term[1], regex, value) for term, value in self.assumptions.items() if (regex := _as_regex(term))]
        return not any(map(self._is_rejected, self.assumptions)) and not any(
            string == other and matches is True and also_matches is not True and check_inclusion(narrow, wide).proven
            for (string, narrow, matches), (other, wide, also_matches) in permutations(calls, 2)
        )

    def _is_rejected(self, key: Term) -> bool:
        """Return whether the assumption ``key`` gives a field a literal value that the field's schema rejects."""
        value = self.assumptions[key]
        node = self._declared(key[1]) if key[0] == "representative" and value in self.literals else None
        # `accepts` validates a create. With optionalOldSelf, an update may set a value that a create cannot.
        return bool(
            node
            and not any(rule.get("optionalOldSelf") for rule in node.schema.validations)
            and not node.accepts(value)
        )

    def _assume(self, term: Term, options: Sequence[Any]) -> Any:
        if term not in self.assumptions:
            raise Undecided(term, options)
        return self.assumptions[term]

    def _evaluate(self, term: Term) -> Any:
        """Evaluate a CEL expression from assumptions such as "``self.a`` equals 3", instead of from a real object.

        Returns its value, `_ERROR` if it would fail, or `_UNKNOWN` if this kind of expression cannot be analyzed.
        """
        match term:
            case ("const", kind, value):
                return value if kind in (bool, int, str) else _UNKNOWN
            case ("_&&_" | "_||_" as function, *operands):
                return self._logical(operands, decisive=function == "_||_")
            case ("!_", operand):
                return self._choose(operand, constant(False), constant(True), self._evaluate)
            case ("_?_:_", condition, if_true, if_false):
                return self._choose(condition, if_true, if_false, self._evaluate)
            case ("has", ("field", parent, name)):
                return self._has(parent, name)
            case ("@in", operand, ("list", *elements)) if elements and all(item[0] == "const" for item in elements):
                return self._logical([("_==_", operand, element) for element in elements], decisive=True)
            case ("@in", ("const", *_) as element, collection) if (node := self._declared(collection)) and node.items:
                return self._loop(("exists", collection, ("var", "@in"), ("_==_", ("var", "@in"), element)))
        return self._call(term)

    def _call(self, term: Term) -> Any:
        match term:
            case (_, operand, _) if regex := _as_regex(term):
                return self._search(operand, regex)
            case (function, left, right) if function in COMPARISONS:
                return self._compare(function, left, right)
            case (function, _, ("var", _), _) if function in LOOPS:
                return self._loop(term)
            case ("list" | "size" | "_+_" | "lowerAscii" | "upperAscii" as function, *operands):
                return _apply(function, [self._evaluate(operand) for operand in operands])
        return self._enumerate(term)

    def _logical(self, operands: Iterable[Term], *, decisive: bool) -> Any:
        """Evaluate CEL's ``||`` (``decisive=True``) or ``&&`` (``decisive=False``).

        An operand with the value ``decisive`` settles the result, even if another operand is an error.
        """
        result: Any = not decisive
        for value in map(self.truth, operands):
            if value is decisive:
                return decisive
            if not isinstance(value, bool):
                result = _ERROR
        return result

    def _choose(self, condition: Term, if_true: Term, if_false: Term, evaluate: Callable[[Term], Any]) -> Any:
        value = self.truth(condition)
        if not isinstance(value, bool):
            return _ERROR
        return evaluate(if_true if value else if_false)

    def _search(self, operand: Term, regex: str) -> Any:
        """Return whether a string matches ``regex``, if its assumed value or its schema's ``pattern`` decides that."""
        if isinstance(value := self._evaluate(operand), str):
            return regexp.compile_pattern(regex).matches(value)
        node = self._resolve(operand)
        if isinstance(node, Node) and node.schema.type == "string" and node.schema.pattern:
            for result in (True, False):
                if check_inclusion(node.schema.pattern, regex, negate=not result).proven:
                    return result
        return _ERROR if value is _ERROR else _UNKNOWN

    def _resolve(self, term: Term) -> Node | _Result:
        """Return the schema of the field that a CEL expression such as ``self.a.b`` refers to.

        Returns `_ERROR` if this case of the proof assumes that the field is unset. Returns `_UNKNOWN` if the field
        is nullable or ``term`` is not a field.
        """
        if term[0] == "field" and (is_set := self._has(*term[1:])) is not True:
            return _UNKNOWN if is_set is _UNKNOWN else _ERROR
        node = self._declared(term)
        return _UNKNOWN if node is None or node.schema.nullable else node

    def _declared(self, term: Term) -> Node | None:
        if term[0] in ("field", "item") and (parent := self._declared(term[1])):
            return parent.child(term[2]) if term[0] == "field" else parent.items
        return self.root if term in (SELF, OLD_SELF) else None

    def _has(self, operand: Term, name: str) -> Any:
        parent = self._resolve(operand)
        if not isinstance(parent, Node):
            return parent
        child = parent.child(name)
        if parent.schema.type != "object" or (child and child.schema.nullable):
            return _UNKNOWN
        if child is None:
            return False
        defaulted = name in parent.properties and child.schema.has_default and name != "status"
        return defaulted or name in parent.schema.required or self._assume(("set", operand, name), (True, False))

    def _enumerate(self, term: Term) -> Any:
        """Return the value that this case of a proof assumes for a boolean or enum field, such as ``self.enabled``.

        If no value is assumed yet, raises `Undecided`, which makes the proof try each one. Returns `_ERROR` if the
        field is assumed to be unset, and `_UNKNOWN` if ``term`` is not such a field.
        """
        node = self._resolve(term)
        if not isinstance(node, Node):
            return node
        options = node.finite_values
        return self._assume(term, options) if options and not node.schema.format else _UNKNOWN

    def _compare(self, function: str, left: Term, right: Term) -> Any:
        values = []
        for operand, other in ((left, right), (right, left)):
            value = self._evaluate(operand)
            values.append(self._represent(operand, function) if value is _UNKNOWN and other[0] == "const" else value)
        if _ERROR in values:
            return _ERROR
        if {type(value) for value in values} in ({bool}, {int}, {str}):
            return COMPARISONS[function](*values)
        return _UNKNOWN

    def _represent(self, term: Term, function: str) -> Any:
        """Return the value that this case of a proof assumes for ``term``, such as the ``self.a`` in ``self.a > 5``.

        A proof cannot try every number or string, so it tries a few that cover every outcome, such as 4, 5 and 6.
        ``function`` is the comparison operator. Returns `_ERROR` for an unset field, and `_UNKNOWN` if no such
        values can be chosen.
        """
        is_size = term[0] == "size"
        node = self._resolve(term[1] if is_size else term)
        if not isinstance(node, Node):
            return node
        schema, key = node.schema, ("representative", term)
        if schema.type == "string" and not schema.format and not is_size and function in EQUALITY:
            strings = sorted({literal for literal in self.literals if type(literal) is str})
            return self._assume(key, [*strings, "".join(strings) + "?"])
        bounds = {
            (False, "integer"): (schema.minimum, schema.maximum),
            (True, "array"): (schema.min_items or 0, schema.max_items),
            (True, "object"): (schema.min_properties or 0, schema.max_properties),
            (True, "string"): (0, None) if schema.format else (schema.min_length or 0, schema.max_length),
        }.get((is_size, schema.type))
        return self._assume(key, _integers(self.literals, *bounds)) if bounds else _UNKNOWN

    def _loop(self, term: Term) -> Any:
        function, collection, variable, predicate = term
        items = self._evaluate(collection)
        if items is _UNKNOWN and isinstance(self._resolve(collection), Node):
            # If no item can affect the result, the loop behaves as it does on an empty list.
            condition = for_any_item(term)
            if self.always_holds(condition if function == "all" else ("!_", condition)):
                items = []
        if not isinstance(items, list) or any(isinstance(item, list) for item in items):
            return _ERROR if items is _ERROR else _UNKNOWN
        # Representatives are chosen around the rules' literals, so comparing one with any other constant is unsound.
        if any(type(item) is not bool and item not in self.literals for item in items):
            return _UNKNOWN
        conditions = [substitute(predicate, variable, constant(item)) for item in items]
        if function in ("all", "exists"):
            return self._logical(conditions, decisive=function == "exists")
        results = [self.truth(condition) for condition in conditions]
        if _ERROR in results:
            return _ERROR
        selected = [item for item, result in zip(items, results, strict=True) if result is True]
        return selected if function == "filter" else len(selected) == 1


def _as_regex(term: Term) -> str | None:
    """Return the regex that a CEL string test searches for, such as ``^a`` for ``self.startsWith('a')``."""
    match term:
        case (function, _, ("const", _, str(text))) if function in _SEARCHES:
            regex = _SEARCHES[function].format(text if function == "matches" else re.escape(text))
            return None if regexp.compile_error(regex) else regex
    return None


def _apply(function: str, values: list[Any]) -> Any:
    if _ERROR in values:
        return _ERROR
    match function, values:
        case "list", _ if _UNKNOWN not in values:
            return values
        case "size", [list(items) | str(items)]:
            return len(items)
        case "lowerAscii" | "upperAscii", [str(text)] if text.isascii():
            return text.lower() if function == "lowerAscii" else text.upper()
        case "_+_", [int(left), int(right)] if abs(left + right) < 2**63:
            return left + right
    return _UNKNOWN


def _integers(literals: list[Any], minimum: float | None, maximum: float | None) -> list[int]:
    """Return test values for an integer field, to search for one that an old CEL rule accepts and a new one rejects.

    ``literals`` are the constants in the rules. Only values near them can change a comparison's outcome, so the
    constant 5 and the minimum 0 give ``[0, 4, 5, 6]``.
    """
    low, high = -(2**63) if minimum is None else int(minimum), 2**63 if maximum is None else int(maximum)
    near = {literal + offset for literal in literals if type(literal) is int for offset in (-1, 0, 1)}
    return sorted({low, *(number for number in near if low <= number <= high)})
