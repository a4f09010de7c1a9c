"""A schema reduced to the nodes that have CEL rules and their ancestors, so that validation skips everything else.

Each node's rules are compiled on first use.
"""

import itertools
from collections.abc import Callable
from functools import cached_property
from typing import Final, NamedTuple

from crdkit.apiextensions.schema.rules.cel_schema import as_resource, element_schema, is_visible, to_cel_schema
from crdkit.apiextensions.schema.rules.compiler import OLD_SELF, CompiledRule, compile_rule, types_of
from crdkit.apiextensions.schema.structural import Structural
from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.cel.openapi.adapters import value_adapter
from crdkit.cel.openapi.escaping import escape
from crdkit.cel.values import Value

_serials: Final = itertools.count()


class ValidationRule(NamedTuple):
    """An entry of ``x-kubernetes-validations`` and its compiled form."""

    spec: JsonObject
    compiled: CompiledRule


class RuleNode:
    """A schema node with its CEL rules, and links to those children that contain further rules.

    ``schema`` is the node as the CRD declares it. ``view`` is the node as CEL rules see it, or None if it has no CEL
    type. For example, rules can read ``metadata.name`` even if the CRD does not declare it.
    """

    def __init__(
        self, schema: Structural, view: Structural | None, kube: KubeVersion, *, is_root: bool = False
    ) -> None:
        self.schema = schema
        self.view = view and as_resource(view, kube, is_root=is_root)
        self.serial = next(_serials)
        """Identifies this node in cache keys."""
        self._kube = kube
        self._is_root = is_root
        element = self.view and element_schema(self.view)
        self.items: RuleNode | None = self._child(schema.items, element)
        self.values: RuleNode | None = self._child(schema.values, element)
        self.properties: dict[str, RuleNode] = {}
        fields = self.view.properties if self.view and self.view.type == "object" else {}
        for name, child in schema.properties.items():
            if not child.contains_rules:
                continue
            # Rules on a field that is hidden from its parent's type are not run.
            child_view = child if escape(name) is None else fields.get(name)
            if child_view and is_visible(child_view) and (node := self._child(child, child_view)):
                self.properties[name] = node

    def _child(self, schema: Structural | None, view: Structural | None) -> RuleNode | None:
        node = RuleNode(schema, view, self._kube) if schema and schema.contains_rules else None
        return node if node and node.has_rules else None

    @property
    def has_rules(self) -> bool:
        """Whether this schema node or any of its descendants has CEL validation rules."""
        return bool(self.schema.validations or self.properties or self.items or self.values)

    @cached_property
    def may_use_old_self(self) -> bool:
        """Whether a rule at or below this node mentions oldSelf."""
        children = filter(None, (*self.properties.values(), self.items, self.values))
        return any(OLD_SELF in (rule.get("rule") or "") for rule in self.schema.validations) or any(
            child.may_use_old_self for child in children
        )

    @property
    def needs_compiling(self) -> bool:
        """Whether this node's CEL rules must be compiled before they next run."""
        return "rules" not in self.__dict__

    @cached_property
    def to_cel(self) -> Callable[[Json], Value]:
        """A function that converts the JSON value of this schema node's field to the CEL value for ``self``."""
        return value_adapter(
            to_cel_schema(as_resource(self.schema, self._kube, is_root=self._is_root), self._kube), self._kube
        )

    @cached_property
    def rules(self) -> list[ValidationRule]:
        """The compiled CEL rules declared on this schema node itself, without those of its children."""
        assert self.view is not None
        types = types_of(to_cel_schema(self.view, self._kube))
        return [
            ValidationRule(rule, compile_rule(rule, self.schema, types, self._kube, existing=None))
            for rule in self.schema.validations
        ]

    @cached_property
    def uses_old_self(self) -> bool:
        """Whether any CEL rule on this schema node refers to ``oldSelf``, not counting messageExpressions."""
        return any(rule.compiled.uses_old_self for rule in self.rules)
