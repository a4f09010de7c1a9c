"""The entry point for running the CEL rules of a schema."""

from typing import Final

from crdkit.apiextensions.schema.correlation import Correlated
from crdkit.apiextensions.schema.rules.cel_schema import is_visible
from crdkit.apiextensions.schema.rules.interpreter import Correlation, RuleObserver, RuleResults, RuleRunner
from crdkit.apiextensions.schema.rules.tree import RuleNode
from crdkit.apiextensions.schema.structural import Structural
from crdkit.apimachinery.meta.paths import ROOT, FieldPath
from crdkit.apimachinery.meta.types import Json
from crdkit.apimachinery.meta.version import KubeVersion

BUDGET: Final = 10_000_000
"""The runtime cost limit for all rules on one object."""


class SchemaRules:
    """Runs the CEL rules (``x-kubernetes-validations``) of a schema, including those of its nested fields."""

    def __init__(self, root: RuleNode, kube: KubeVersion) -> None:
        self._root = root
        self._kube = kube
        self.observer: RuleObserver | None = None
        """A callback that receives each evaluated rule and whether it passed, for measuring rule coverage."""

    @classmethod
    def of(cls, schema: Structural, kube: KubeVersion, *, is_root: bool = True) -> SchemaRules | None:
        """Collect the CEL rules of a schema, or return None if it has none.

        ``is_root`` means that the schema describes a whole resource, so rules can read its apiVersion, kind and
        name.
        """
        if not schema.contains_rules:
            return None
        root = RuleNode(schema, schema if is_visible(schema) else None, kube, is_root=is_root)
        return cls(root, kube) if root.has_rules else None

    def validate(self, new: Json, old: Json = None, *, inline_budget: int | None = None, uid: str = "") -> RuleResults:
        """Run the CEL rules on an object. On update, failures in values unchanged from ``old`` become warnings.

        ``inline_budget`` is the CEL cost that may be spent on the event loop. If it is given, `BudgetExceeded` is
        raised when the rules cost more, take too long, are not compiled yet, or report very many errors. The caller
        should then retry in a worker thread.

        Pass the ``uid`` of an object that will be stored, so that its updates can skip the rules of unchanged
        fields.
        """
        correlation = Correlation(self._correlate(new, old), ratchets=True)
        return RuleRunner(self._kube, BUDGET, inline_budget, self.observer, uid).run(self._root, new, ROOT, correlation)

    def validate_value(self, value: Json, old: Json, at: FieldPath, *, budget: int = BUDGET) -> RuleResults:
        """Run the CEL rules on a value that need not be a whole object, such as a field's default.

        ``old`` provides ``oldSelf``. There is no ratcheting: a failure is an error even if the value is unchanged.
        ``at`` is the value's path in error messages, and ``budget`` limits the total CEL cost.
        """
        correlation = Correlation(self._correlate(value, old), ratchets=False)
        return RuleRunner(self._kube, budget).run(self._root, value, at, correlation)

    def _correlate(self, value: Json, old: Json) -> Correlated | None:
        return None if old is None else Correlated(self._root.schema, value, old)
