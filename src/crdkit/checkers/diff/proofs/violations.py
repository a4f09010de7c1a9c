"""Builds values that violate a CEL rule, by following the rule's own conditions.

Editing a value at random rarely meets several conditions at once. For example, ``self.type != 'a' || has(self.b)`` is
false only if both operands are, so this module sets ``type`` to ``a`` and removes ``b``.

The results are only candidates: a later edit can undo an earlier edit, so callers must validate them. The limits below
only bound the time. Expressions are *terms*, the nested tuples that `crdkit.checkers.cel_terms` describes.
"""

from collections.abc import Iterator, Sequence
from itertools import islice
from typing import Final

from crdkit.apimachinery.meta import paths
from crdkit.apimachinery.meta.paths import ROOT
from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.types import ABSENT, Json
from crdkit.checkers.cel_terms import COMPARISONS, OLD_SELF, SELF, Term, selection, subterms
from crdkit.checkers.samples.generator import Generator
from crdkit.checkers.samples.hints import Hints
from crdkit.checkers.samples.nodes import Node

_MAX_CANDIDATES: Final = 12
"""How many values are yielded for a rule, and how many list items are built for a loop."""
_MAX_STEPS: Final = 500
"""How many conditions are visited for a rule. Each ``||`` or ``?:`` multiplies the ways to make it false."""
_MAX_VARIANTS: Final = 20
"""How many values are tried to find one that differs from a given value."""
_MAX_ITEMS: Final = 100
"""The most items that are added to a list. A rule that allows 1000 matching items is not violated in this way."""
_REPAIR_ATTEMPTS: Final = 100
"""How many small changes are tried to make the parent of an edited field valid again."""

type _Values = dict[Term, Json]
"""The value of each variable of a rule: ``self``, ``oldSelf`` and those of loops."""


def violating_values(rule: Term, node: Node, generator: Generator) -> Iterator[tuple[Json, Json]]:
    """Yield values of the schema ``node`` for which a CEL rule may be false.

    Each is a pair of ``self`` and ``oldSelf``. The latter is None if the rule does not use it.
    """
    variables = (SELF, OLD_SELF) if OLD_SELF in subterms(rule) else (SELF,)
    builder = _Builder(dict.fromkeys(variables, node), generator)
    start = dict.fromkeys(variables, generator.minimal(node))
    for values in islice(builder.make(rule, start, result=False), _MAX_CANDIDATES):
        yield values[SELF], values.get(OLD_SELF)


@record(frozen=False)
class _Builder:
    """Edits the values of a rule's variables, so that a condition has a chosen result.

    ``nodes`` has the schema of each variable. ``steps`` counts the conditions visited, to end a long search.
    """

    nodes: dict[Term, Node]
    generator: Generator
    steps: int = 0

    def make(self, term: Term, values: _Values, *, result: bool) -> Iterator[_Values]:
        """Yield edited copies of ``values`` for which a condition should have ``result``."""
        self.steps += 1
        if self.steps > _MAX_STEPS:
            return
        match term:
            case ("const", _, value):
                if value is result:
                    yield values
            case ("!_", operand):
                yield from self.make(operand, values, result=not result)
            # A true && and a false || need that result from every operand. Otherwise one operand is enough.
            case ("_&&_" | "_||_" as function, *operands) if result is (function == "_&&_"):
                yield from self._make_all([(operand, result) for operand in operands], values)
            case ("_&&_" | "_||_", *operands):
                for operand in operands:
                    yield from self.make(operand, values, result=result)
            case ("_?_:_", condition, if_true, if_false):
                yield from self._make_all([(condition, True), (if_true, result)], values)
                yield from self._make_all([(condition, False), (if_false, result)], values)
            case _:
                yield from self._make_test(term, values, result=result)

    def _make_all(self, goals: Sequence[tuple[Term, bool]], values: _Values) -> Iterator[_Values]:
        """Yield edited copies of ``values`` that meet all ``goals``: conditions with their wanted results."""
        if not goals:
            yield values
            return
        term, result = goals[0]
        for edited in self.make(term, values, result=result):
            yield from self._make_all(goals[1:], edited)

    def _make_test(self, term: Term, values: _Values, *, result: bool) -> Iterator[_Values]:
        """Yield edited copies of ``values`` in which a condition that is not a logical operator should have ``result``.

        The known forms are ``has(a)``, ``exists`` and ``all``, ``has(a) == has(b)``, ``size(list.filter(...)) <= 1``
        with any comparison, ``a == b``, and a boolean field. Any other condition leaves the values as they are.
        """
        match term:
            case ("has", field) if self._node(field):
                yield self._assign(field, self._value(field, values) if result else ABSENT, values)
            # One more item can make exists() true or all() false.
            case ("exists" | "all" as function, collection, _, _) if result is (function == "exists"):
                yield from self._append(term, collection, 1, values, result=result)
            case ("_==_" | "_!=_" as function, ("has", _) as left, ("has", _) as right):
                is_equal = result is (function == "_==_")
                yield from self._make_all([(left, True), (right, is_equal)], values)
                yield from self._make_all([(left, False), (right, not is_equal)], values)
            case (function, ("size", ("filter", collection, _, _) as loop), ("const", _, int(limit))) if (
                function in COMPARISONS
            ):
                for count in (limit - 1, limit, limit + 1):
                    if 0 <= count <= _MAX_ITEMS and COMPARISONS[function](count, limit) is result:
                        yield from self._append(loop, collection, count, values, result=True)
            case ("_==_" | "_!=_" as function, left, right) if node := self._node(left):
                yield from self._compare(left, node, right, values, is_equal=result is (function == "_==_"))
            case _ if (node := self._node(term)) and node.schema.type == "boolean":
                yield self._assign(term, result, values)
            case _:
                yield values  # The condition may have the result by chance.

    def _compare(self, field: Term, node: Node, other: Term, values: _Values, *, is_equal: bool) -> Iterator[_Values]:
        """Yield values in which ``field``, of the schema ``node``, equals or differs from a constant or field."""
        if other[0] == "const" and other[1] in (bool, int, float, str):
            value = other[2]
        elif self._node(other):
            value = self._value(other, values)
            values = self._assign(other, value, values)
        else:
            yield values
            return
        if is_equal:
            if node.accepts(value):
                yield self._assign(field, value, values)
            return
        variants = islice(self.generator.variants(node, Hints(set(node.properties))), _MAX_VARIANTS)
        for variant in (self._value(field, values), *variants):
            if variant != value and node.accepts(variant):
                yield self._assign(field, variant, values)
                return

    def _append(self, loop: Term, collection: Term, count: int, values: _Values, *, result: bool) -> Iterator[_Values]:
        """Yield values in which a list has ``count`` more items for which the condition of ``loop`` has ``result``."""
        node = self._node(collection)
        if node is None or node.items is None or node.schema.type != "array":
            yield values
            return
        _, _, variable, predicate = loop
        self.nodes[variable] = node.items
        with_item = values | {variable: self.generator.minimal(node.items)}
        # A later loop uses the same variable with another schema, so list() finishes this loop's edits first.
        for edited in list(islice(self.make(predicate, with_item, result=result), _MAX_CANDIDATES)):
            items = self._value(collection, edited) + [edited[variable]] * count
            yield self._assign(collection, items, edited)

    def _node(self, term: Term) -> Node | None:
        """Return the schema of an expression such as ``self.a.b``, or None if it is not a variable or its field."""
        variable, path = selection(term)
        return self.nodes[variable].find(path) if variable in self.nodes else None

    def _value(self, field: Term, values: _Values) -> Json:
        """Return the value of a field, or a minimal one if it is not set."""
        variable, path = selection(field)
        value = paths.get(values[variable], path)
        node = self._node(field)
        assert node is not None
        return self.generator.minimal(node) if value is ABSENT else value

    def _assign(self, field: Term, value: Json, values: _Values) -> _Values:
        """Return a copy of ``values`` in which a field has ``value``, or is removed if ``value`` is `ABSENT`.

        Each parent of the field is then repaired: the generator edits its other fields to make it valid again.
        """
        if field[0] != "field":
            return values | {field: value}
        _, parent, name = field
        node = self._node(parent)
        fields = self._value(parent, values)
        assert node is not None
        if not isinstance(fields, dict):  # A field without a type may have been given a scalar.
            fields = {}
        edited = {key: item for key, item in (fields | {name: value}).items() if item is not ABSENT}
        return self._assign(parent, self.generator.repair(node, edited, ROOT / name, _REPAIR_ATTEMPTS), values)
