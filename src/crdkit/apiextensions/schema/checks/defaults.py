"""Validation of the defaults in a schema against that schema."""

import dataclasses
from collections.abc import Iterator
from typing import Final

from crdkit.apiextensions.schema.checks.rule_sites import RuleChecks
from crdkit.apiextensions.schema.embedded import CoercionError, EmbeddedResources
from crdkit.apiextensions.schema.error_limits import limit_errors
from crdkit.apiextensions.schema.pruning import prune
from crdkit.apiextensions.schema.structural import RESOURCE_FIELDS, Structural
from crdkit.apiextensions.schema.validation.validator import Validator
from crdkit.apimachinery.meta import errors, paths
from crdkit.apimachinery.meta.errors import FieldError, invalid
from crdkit.apimachinery.meta.paths import ANY_ITEM, ROOT, FieldPath
from crdkit.apimachinery.meta.types import Json
from crdkit.apimachinery.meta.values import deep_copy
from crdkit.apimachinery.meta.version import KubeVersion

_RESOURCE: Final = Structural(embedded_resource=True)
_PLACEHOLDER_TYPE: Final = {"apiVersion": "validation/v1", "kind": "Validation"}


def check_defaults(root: Structural, at: FieldPath, *, kube: KubeVersion, rules: RuleChecks | None) -> list[FieldError]:
    """Return the errors in a CRD schema's ``default`` values, such as a default of the wrong type.

    Like kube-apiserver, this skips defaults under additionalProperties. As a side effect, it normalizes the metadata
    of any embedded resource in a default.
    """
    root = dataclasses.replace(root, embedded_resource=True)
    return limit_errors(_DefaultChecker(kube, rules).visit(root, at, ROOT), kube)


class _DefaultChecker:
    def __init__(self, kube: KubeVersion, rules: RuleChecks | None) -> None:
        self._kube = kube
        self._rules = rules

    def visit(self, node: Structural, at: FieldPath, field: FieldPath) -> Iterator[FieldError]:
        """Validate the default values of a schema node and its descendants.

        ``at`` is the node's path in the CRD, for error messages. ``field`` is the path of the corresponding field in
        the custom resource or embedded resource, such as ``metadata.labels``.
        """
        if node.embedded_resource:
            field = ROOT
        if node.has_default:
            yield from self._check_default(node, at / "default", field)
        if node.items is not None and node.items.contains_defaults:
            yield from self.visit(node.items, at / "items", field / ANY_ITEM)
        for name, child in node.properties.items():
            if child.contains_defaults:
                yield from self.visit(child, (at / "properties").key(name), field / name)

    def _check_default(self, node: Structural, at: FieldPath, field: FieldPath) -> Iterator[FieldError]:
        if field and field[0] in RESOURCE_FIELDS:
            yield from self._metadata_errors(node.default, at, field) or self._value_errors(node, at)
            return
        if isinstance(node.default, dict | list) and prune(node, deep_copy(node.default), is_resource=False):
            yield invalid(at, deep_copy(node.default), "must not have unknown fields")
        yield from self._resource_errors(node, node.default, at) or self._value_errors(node, at)

    def _metadata_errors(self, default: Json, at: FieldPath, field: FieldPath) -> list[FieldError]:
        if causes := self._resource_errors(
            _RESOURCE, paths.replace(_PLACEHOLDER_TYPE, field, deep_copy(default)), ROOT
        ):
            return [invalid(at, default, f"must result in valid metadata: {errors.aggregate(causes, self._kube)}")]
        return []

    def _value_errors(self, node: Structural, at: FieldPath) -> list[FieldError]:
        if type(node.default) is node.always_valid:
            return []
        violations = Validator(node, self._kube, for_default=True).validate(node.default, at)
        if violations or self._rules is None:
            return violations
        return self._rules.run_on_default(node, node.default, at, is_root=node.embedded_resource)

    def _resource_errors(self, node: Structural, value: Json, at: FieldPath) -> list[FieldError]:
        if not node.contains_embedded:
            return []
        embedded = EmbeddedResources(node, self._kube)
        try:
            embedded.coerce(value, at)
        except CoercionError as failure:
            return [failure.error]
        return limit_errors(embedded.validate(value, at), self._kube)
