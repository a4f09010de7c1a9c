"""Collects the field names and constants that a schema's constraints mention, to guide example generation."""

from collections.abc import Iterator
from dataclasses import field

from crdkit.apiextensions.schema.structural import Structural
from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.types import Json
from crdkit.cel import ast
from crdkit.cel.openapi.escaping import unescape
from crdkit.cel.parser.parser import parse


@record(frozen=False)
class Hints:
    """The field names, constants and regexes that a schema's constraints mention, used to generate example values.

    For instance, the rule ``self.mode == 'fast'`` suggests setting the field ``mode`` and trying the string
    ``fast``.
    """

    fields: set[str] = field(default_factory=set)
    constants: list[Json] = field(default_factory=list)
    patterns: list[str] = field(default_factory=list)

    @classmethod
    def of(cls, *schemas: Structural) -> Hints:
        """Collect the field names, constants and regexes that schemas mention, without visiting nested schemas."""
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
        """The distinct strings that the schema's constraints mention."""
        return list(dict.fromkeys(value for value in self.constants if type(value) is str))

    @property
    def numbers(self) -> list[float]:
        """Each number that the schema's constraints mention, and that number plus and minus one, to test boundaries."""
        numbers = [value for value in self.constants if type(value) in (int, float)]
        return list(dict.fromkeys(number + offset for number in numbers for offset in (0, 1, -1)))

    def sizes(self, limit: int) -> list[int]:
        """Return the string or list lengths to try in generated examples, up to ``limit``.

        They test the boundaries of the schema's constraints. For example, ``size(self) <= 5`` gives 4, 5 and 6.
        """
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
                case ast.Call(function="matches" | "find" | "findAll", arguments=[*_, ast.Literal(value=str(pattern))]):
                    self.patterns.append(pattern)
                case ast.Literal(value=value) if type(value) in (str, int, float):
                    self.constants.append(value)


def junctor_branches(schema: Structural) -> Iterator[Structural]:
    """Yield the branches of a node's allOf, anyOf, oneOf and not."""
    yield from filter(None, (*schema.all_of, *schema.any_of, *schema.one_of, schema.not_))
