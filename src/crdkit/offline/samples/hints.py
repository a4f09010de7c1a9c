"""The fields and constants that a schema's rules and junctors mention, which guide the search for values."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass, field

from crdkit.cel import ast
from crdkit.cel.openapi.escaping import unescape
from crdkit.cel.parser.parser import parse
from crdkit.meta.types import Json
from crdkit.schema.structural import Structural


@dataclass
class Hints:
    """Field names, constants and regular expressions worth trying at or below a schema node."""

    fields: set[str] = field(default_factory=set)
    constants: list[Json] = field(default_factory=list)
    patterns: list[str] = field(default_factory=list)

    @classmethod
    def of(cls, *schemas: Structural) -> Hints:
        """Collect hints from the nodes' own keywords, without visiting their children."""
        hints = cls()
        for schema in schemas:
            hints._add_keywords(schema)
            for rule in schema.validations:
                hints._add_rule(rule["rule"])
            if schema.min_properties or schema.max_properties is not None:
                hints.fields.update(schema.properties)
        return hints

    @property
    def strings(self) -> list[str]:
        """The distinct string constants."""
        return list(dict.fromkeys(value for value in self.constants if type(value) is str))

    @property
    def numbers(self) -> list[float]:
        """The distinct values of n, n + 1 and n - 1 for each numeric constant n."""
        numbers = [value for value in self.constants if type(value) in (int, float)]
        return list(dict.fromkeys(number + offset for number in numbers for offset in (0, 1, -1)))

    def sizes(self, limit: int) -> list[int]:
        """Return lengths worth trying: the `numbers` from 0 to ``limit``, as integers in ascending order."""
        return sorted({int(number) for number in self.numbers if 0 <= number <= limit})

    def _add_keywords(self, schema: Structural) -> None:
        limits = (
            *(schema.minimum, schema.maximum, schema.multiple_of, schema.min_length, schema.max_length),
            *(schema.min_items, schema.max_items, schema.min_properties, schema.max_properties),
        )
        self.constants += [*schema.enum, *(limit for limit in limits if limit is not None)]
        if schema.pattern:
            self.patterns.append(schema.pattern)
        for branch in junctor_branches(schema):
            self._add_branch(branch)

    def _add_branch(self, branch: Structural) -> None:
        self._add_keywords(branch)
        self.fields.update(branch.required, branch.properties)
        for child in filter(None, (*branch.properties.values(), branch.items)):
            self._add_branch(child)

    def _add_rule(self, rule: str) -> None:
        for node in ast.walk(parse(rule, {}).root):
            match node:
                case ast.Select(field=name) | ast.Call(function="_?._", arguments=[_, ast.Literal(value=str(name))]):
                    self.fields.add(unescape(name) or name)
                case ast.Call(function="matches", arguments=[*_, ast.Literal(value=str(pattern))]):
                    self.patterns.append(pattern)
                case ast.Literal(value=value) if type(value) in (str, int, float):
                    self.constants.append(value)


def junctor_branches(schema: Structural) -> Iterator[Structural]:
    """Yield the branches of a node's allOf, anyOf, oneOf and not."""
    yield from filter(None, (*schema.all_of, *schema.any_of, *schema.one_of, schema.not_))
