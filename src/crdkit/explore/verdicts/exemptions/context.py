"""`Context`, the evidence by which an exemption decides."""

from __future__ import annotations

from collections.abc import Sequence

from crdkit.apimachinery.meta.records import record
from crdkit.checkers.manifests.identity import ObjectKey
from crdkit.explore.traces.ignore import Ignore
from crdkit.explore.verdicts.comparison import Comparison
from crdkit.explore.verdicts.differences import Difference, Rule


@record
class Context:
    """A comparison, and what the user has said."""

    comparison: Comparison
    ignore: Ignore
    given: frozenset[str]
    """The scalars that the user has set, in the scenario or by the edit, as JSON."""
    installed: frozenset[ObjectKey]
    """The objects in the manifests of the releases, each with an empty namespace."""
    remaining: Sequence[Difference] = ()
    """For a decision about a whole step, the differences that are not exempt."""

    def has(self, *rules: Rule) -> bool:
        """Return whether one of the remaining differences has one of some rules."""
        return any(difference.rule in rules for difference in self.remaining)
