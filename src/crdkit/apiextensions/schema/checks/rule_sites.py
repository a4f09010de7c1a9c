"""The interface between the validation of a CRD's schema and the code that checks its CEL rules.

It is a separate module so that the CEL package, which is slow to import, loads only if a schema has rules.
"""

import enum
from collections.abc import Iterator, Sequence
from typing import Final, NamedTuple, Protocol

from crdkit.apiextensions.schema.structural import Structural
from crdkit.apimachinery.meta.errors import FieldError
from crdkit.apimachinery.meta.paths import FieldPath
from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.types import Json


class Position(enum.Enum):
    """Whether a schema node is the root, a property, a list's items or a map's values (additionalProperties)."""

    ROOT = enum.auto()
    PROPERTY = enum.auto()
    ITEMS = enum.auto()
    VALUES = enum.auto()


@record
class RuleSite:
    """A schema node that may have CEL validation rules, with its path in the CRD and a link to its parent."""

    node: Structural
    at: FieldPath
    position: Position
    parent: RuleSite | None
    uncorrelatable: FieldPath | None
    """The outermost ancestor whose children cannot be matched with old values. If set, rules may not use oldSelf."""

    def ancestors(self) -> Iterator[RuleSite]:
        """Yield the schema nodes that contain this one, from its parent up to the root."""
        site = self.parent
        while site is not None:
            yield site
            site = site.parent


class ExistingRules(NamedTuple):
    """The CEL expressions that a CRD already had before an update.

    These may keep using the newest CEL functions, which Kubernetes forbids in added or edited expressions.
    """

    rules: frozenset[str] = frozenset()
    message_expressions: frozenset[str] = frozenset()


NO_EXISTING_RULES: Final = ExistingRules()


class RuleChecks(Protocol):
    """The parts of validating a CRD's schema that need CEL: compiling its rules and running them on default values."""

    def compile(self, sites: Sequence[RuleSite]) -> list[FieldError]:
        """Compile a schema's CEL rules and report those that are invalid or too expensive.

        ``sites`` lists all schema nodes that have rules, children before their parents.
        """

    def run_on_default(self, node: Structural, default: Json, at: FieldPath, *, is_root: bool) -> list[FieldError]:
        """Check a schema node's default value against the CEL rules of that node and its descendants.

        ``is_root`` means that the node describes a whole resource, with apiVersion, kind and metadata.
        """
