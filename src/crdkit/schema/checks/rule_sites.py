"""The interface between the schema checks and the CEL rule checks, which are imported only if a schema has rules."""

from __future__ import annotations

import enum
from collections.abc import Iterator, Sequence
from typing import Final, NamedTuple, Protocol

from crdkit.meta.errors import FieldError
from crdkit.meta.paths import FieldPath
from crdkit.meta.records import record
from crdkit.meta.types import Json
from crdkit.schema.structural import Structural


class Step(enum.Enum):
    """How a schema node is reached from its parent."""

    ROOT = enum.auto()
    PROPERTY = enum.auto()
    ITEMS = enum.auto()
    VALUES = enum.auto()


@record
class RuleSite:
    """A schema node that may have rules, and its position in the schema."""

    node: Structural
    at: FieldPath
    step: Step
    parent: RuleSite | None
    uncorrelatable: FieldPath | None
    """The outermost ancestor whose children cannot be matched with old values. If set, rules may not use oldSelf."""

    def ancestors(self) -> Iterator[RuleSite]:
        """Yield the enclosing sites from the parent up to the root."""
        site = self.parent
        while site is not None:
            yield site
            site = site.parent


class ExistingRules(NamedTuple):
    """The expressions in the stored CRD. They may use functions that are not yet allowed in new expressions."""

    rules: frozenset[str] = frozenset()
    message_expressions: frozenset[str] = frozenset()


NO_EXISTING_RULES: Final = ExistingRules()


class RuleChecks(Protocol):
    """The checks of one schema that need CEL."""

    def compile(self, sites: Sequence[RuleSite]) -> list[FieldError]:
        """Compile the rules at each site and check their costs. Called once, with children before their parents."""

    def run_on_default(self, node: Structural, default: Json, at: FieldPath, *, is_root: bool) -> list[FieldError]:
        """Run the rules at and below a node on its default. ``is_root`` means that the node describes a resource."""
