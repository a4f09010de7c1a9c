"""Evaluates a CEL expression from assumptions about an object, instead of from a real object.

`implication` proves a CEL rule by dividing all objects that a schema accepts into *cases*. A `Case` stands for the
objects that meet its assumptions. When an evaluation needs a fact that is not assumed yet, it raises `Undecided` with
all possible values of the fact, and `implication` tries a case for each. These facts are assumed:

- Whether an optional field is set.
- The value of a boolean or enum field.
- A *representative* of an integer, a size or a string that is compared with constants. It stands for all values that
  compare with the rules' constants in the same way. If the only constant is 5, then 6 stands for 7 and 100.
- The result of an *opaque* condition, which this module cannot analyze, such as ``self.a == self.b``. It may be true,
  false or an error, but is the same wherever the condition is repeated.

The values that are offered for a fact must cover every real object, or the proof is unsound. Offering an impossible
value is harmless. Expressions are *terms*, the nested tuples that `crdkit.checkers.cel_terms` describes.
"""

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
"""CEL's string tests, each with the template that turns its argument into an equivalent regular expression."""


class _Result(enum.Enum):
    """The results that are not values: evaluation fails (``ERROR``), or the expression is opaque (``UNKNOWN``)."""

    ERROR = enum.auto()
    UNKNOWN = enum.auto()


_ERROR: Final = _Result.ERROR
_UNKNOWN: Final = _Result.UNKNOWN


class Undecided(Exception):
    """Raised when an evaluation needs a fact that the case does not assume yet, such as whether ``self.a`` is set.

    ``term`` is the fact's key in `Case.assumptions`, and ``options`` are all its possible values, such as True and
    False.
    """

    def __init__(self, term: Term, options: Sequence[Any]) -> None:
        self.term = term
        self.options = options


def for_any_item(loop: Term) -> Term:
    """Return the predicate of a CEL loop for one arbitrary item: ``self.all(x, x > 0)`` gives ``<item of self> > 0``.

    Only the schema is known about the item, so whatever is proven for it holds for every item.
    """
    _, collection, variable, predicate = loop
    return substitute(predicate, variable, ("item", collection, variable[1]))


@record
class Case:
    """One case in a proof about CEL rules: a set of ``assumptions``, such as "``self.a`` is set and equals 3".

    ``root`` is the schema of ``self`` and ``oldSelf``. ``literals`` are the integer and string constants in the rules,
    from which representatives are chosen. ``always_holds`` returns whether the schema alone proves a condition.

    A loop over a list is usually opaque, so nothing would link a loop in the new rule to a reworded loop in an old
    rule. ``stand_ins`` makes that link. For example, it maps the new ``self.exists(x, has(x.a) && x.a > 0)`` to the old
    ``self.exists(x, x.a > 0)``. If the old loop is true or false in this case, the new loop gets the same result. If
    the old loop is an error, the new loop is evaluated by itself.
    """

    root: Node
    literals: list[Any]
    stand_ins: dict[Term, Term]
    assumptions: dict[Term, Any]
    always_holds: Callable[[Term], bool]

    def truth(self, term: Term) -> Any:
        """Evaluate a CEL condition: ``self.a > 0`` is True if ``self.a`` is assumed to be 3.

        Returns True, False or `_ERROR`. The result of an opaque condition is itself an assumption. Raises `Undecided`
        if the result depends on a fact that is not assumed yet.
        """
        if term[0] == "_?_:_":
            return self._choose(term[1], term[2], term[3], self.truth)
        if term in self.stand_ins and (value := self.truth(self.stand_ins[term])) is not _ERROR:
            return value
        value = self._evaluate(term)
        return self._assume(term, (True, False, _ERROR)) if value is _UNKNOWN else value

    def is_possible(self) -> bool:
        """Return False if the assumptions contradict the schema or each other, so that the proof may skip this case.

        A field cannot have a value that its schema rejects. And if a string matches one pattern, it matches every wider
        pattern: no string matches ``^a+$`` but fails to match ``^[a-z]+$``.
        """
        calls = [(term[1], regex, value) for term, value in self.assumptions.items() if (regex := _as_regex(term))]
        return not any(map(self._is_rejected, self.assumptions)) and not any(
            string == other and matches is True and also_matches is not True and check_inclusion(narrow, wide).proven
            for (string, narrow, matches), (other, wide, also_matches) in permutations(calls, 2)
        )

    def _is_rejected(self, key: Term) -> bool:
        """Return whether the assumption ``key`` gives a field a literal value that the field's schema rejects.

        With ``multipleOf: 2``, the case ``self.a == 3`` is impossible. This is sound only for a literal of the rules,
        which represents just itself. If 3 merely represents all numbers above 2, it also stands for the valid 4.
        """
        value = self.assumptions[key]
        node = self._declared(key[1]) if key[0] == "representative" and value in self.literals else None
        # `accepts` validates a create. With optionalOldSelf, an update may set a value that a create cannot.
        return bool(
            node
            and not any(rule.get("optionalOldSelf") for rule in node.schema.validations)
            and not node.accepts(value)
        )

    def _assume(self, term: Term, options: Sequence[Any]) -> Any:
        """Return the assumed value of the fact ``term``, or raise `Undecided` to have each of ``options`` tried."""
        if term not in self.assumptions:
            raise Undecided(term, options)
        return self.assumptions[term]

    def _evaluate(self, term: Term) -> Any:
        """Return the value of a CEL expression in this case, `_ERROR` if it fails, or `_UNKNOWN` if it is opaque.

        ``in`` is rewritten by its definition: ``x in [1, 2]`` as ``x == 1 || x == 2``, and ``1 in self.list`` as
        ``self.list.exists(x, x == 1)``.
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
        """Evaluate a string test, a comparison, a loop or a function. Any other term is evaluated as a field."""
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
        """Evaluate ``condition ? if_true : if_false``. As in CEL, an error in the branch not taken is ignored."""
        value = self.truth(condition)
        if not isinstance(value, bool):
            return _ERROR
        return evaluate(if_true if value else if_false)

    def _search(self, operand: Term, regex: str) -> Any:
        """Return whether a string matches ``regex``, if its assumed value or its schema's ``pattern`` decides that.

        For example, every value of a field with the pattern ``^https?://`` starts with ``http``, and none starts with
        ``oci``. The field must be a string, since a pattern does not restrict the integers of an int-or-string.
        """
        if isinstance(value := self._evaluate(operand), str):
            return regexp.compile_pattern(regex).matches(value)
        node = self._resolve(operand)
        if isinstance(node, Node) and node.schema.type == "string" and node.schema.pattern:
            for result in (True, False):
                if check_inclusion(node.schema.pattern, regex, negate=not result).proven:
                    return result
        return _ERROR if value is _ERROR else _UNKNOWN

    def _resolve(self, term: Term) -> Node | _Result:
        """Return the schema of the field that a CEL expression such as ``self.a.b`` reads, if the field has a value.

        Returns `_ERROR` if the field or a parent is unset in this case, since reading it then fails in CEL. Returns
        `_UNKNOWN` if ``term`` is not a field, or if the field is nullable, since no assumption stands for a null.
        """
        if term[0] == "field" and (is_set := self._has(*term[1:])) is not True:
            return _UNKNOWN if is_set is _UNKNOWN else _ERROR
        node = self._declared(term)
        return _UNKNOWN if node is None or node.schema.nullable else node

    def _declared(self, term: Term) -> Node | None:
        """Return the schema of ``self``, ``oldSelf`` or a field or item in them, set or not. Other terms give None."""
        if term[0] in ("field", "item") and (parent := self._declared(term[1])):
            return parent.child(term[2]) if term[0] == "field" else parent.items
        return self.root if term in (SELF, OLD_SELF) else None

    def _has(self, operand: Term, name: str) -> Any:
        """Evaluate ``has(operand.name)``.

        A field that the schema prunes is never set. A required or defaulted field is always set, because rules run
        after defaulting, and an object without a required field is invalid anyway. Any other field may be set or not. A
        nullable field, or a parent that is not declared as an object, gives `_UNKNOWN`.
        """
        parent = self._resolve(operand)
        if not isinstance(parent, Node):
            return parent
        child = parent.child(name)
        if parent.schema.type != "object" or (child and child.schema.nullable):
            return _UNKNOWN
        if child is None:
            return False
        # A default does not guarantee a status: the status subresource removes it from a create after defaulting.
        defaulted = name in parent.properties and child.schema.has_default and name != "status"
        return defaulted or name in parent.schema.required or self._assume(("set", operand, name), (True, False))

    def _enumerate(self, term: Term) -> Any:
        """Return the value that this case assumes for a boolean or enum field, such as ``self.enabled``.

        Each of the field's values gets a case. Returns `_ERROR` if the field is unset, and `_UNKNOWN` if ``term`` is
        not such a field. An enum with a format is opaque, because CEL may see another type: ``60s`` as a duration.
        """
        node = self._resolve(term)
        if not isinstance(node, Node):
            return node
        options = node.finite_values
        return self._assume(term, options) if options and not node.schema.format else _UNKNOWN

    def _compare(self, function: str, left: Term, right: Term) -> Any:
        """Evaluate a comparison such as ``self.a > 5``, if both sides have known values of the same type.

        A field gets a representative only if the other side is a constant. Representatives say nothing about
        ``self.a < self.b``: 7 and 100 may both be represented by 6.
        """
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
        """Return the representative that this case assumes for ``term``, such as the ``self.a`` in ``self.a > 5``.

        An integer or a size gets the values of `_integers`, within the bounds of its schema. The length limits of a
        string with a format are not used, because CEL sees decoded bytes for the format ``byte``.

        A string is represented by each string literal of the rules, and by one string that differs from them all. That
        covers ``==`` and ``!=``, but not ``<``, so the operator ``function`` matters.

        Returns `_ERROR` for an unset field, and `_UNKNOWN` for any other type, such as a floating-point number.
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
        """Evaluate ``all``, ``exists``, ``exists_one`` or ``filter``, if the items are known or cannot matter.

        The items of a list such as ``[has(self.a), has(self.b)]`` are known, so the predicate is evaluated for each.
        The items of a list field cannot matter if the schema decides the predicate: with ``minimum: 0`` for the items,
        ``all(x, x >= 0)`` is true and ``exists(x, x < 0)`` is false for any list, as they are for an empty list.
        """
        function, collection, variable, predicate = term
        items = self._evaluate(collection)
        if items is _UNKNOWN and isinstance(self._resolve(collection), Node):
            # If no item can affect the result, the loop behaves as it does on an empty list.
            condition = for_any_item(term)
            if self.always_holds(condition if function == "all" else ("!_", condition)):
                items = []
        if not isinstance(items, list) or any(isinstance(item, list) for item in items):
            return _ERROR if items is _ERROR else _UNKNOWN
        # Representatives are chosen around the rules' literals, so they must not be compared with other constants.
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
    """Evaluate a list literal or a simple function for known ``values``. A sum that may overflow is `_UNKNOWN`."""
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
    """Return representatives for an integer between ``minimum`` and ``maximum`` that is compared with ``literals``.

    All integers between two neighboring literals compare alike with every literal. So it is enough to try the minimum,
    each literal, and the numbers next to each literal. The literal 5 and the minimum 0 give ``[0, 4, 5, 6]``.
    """
    low, high = -(2**63) if minimum is None else int(minimum), 2**63 if maximum is None else int(maximum)
    near = {literal + offset for literal in literals if type(literal) is int for offset in (-1, 0, 1)}
    return sorted({low, *(number for number in near if low <= number <= high)})
