"""Validation, warnings and table columns for RuntimeClasses (node.k8s.io/v1)."""

from collections.abc import Iterator
from typing import Final, override

from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.errors import FieldError, field_warning
from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.paths import ROOT, FieldPath
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.scheme.error_values import error_value
from crdkit.apiserver.registry.tables.builder import AGE_COLUMN, NAME_COLUMN, column
from crdkit.apiserver.resources.builtin.checks import DNS_LABEL, LABELS
from crdkit.apiserver.resources.builtin.declarative import declared_immutable, promoted
from crdkit.apiserver.resources.builtin.field_types.node_selectors import deprecated_labels
from crdkit.apiserver.resources.builtin.fields import string_field
from crdkit.apiserver.resources.builtin.rules import Scope, not_empty, repeated, reported_as, since, struct
from crdkit.apiserver.resources.builtin.strategy import BuiltinStrategy, MetadataRules
from crdkit.apiserver.resources.core.pod.validation.requirements import validate_overhead
from crdkit.apiserver.resources.core.pod.validation.scheduling import TOLERATIONS


def _validate_tolerations(tolerations: list[JsonObject], path: FieldPath, scope: Scope) -> Iterator[FieldError]:
    reported = path if scope.kube.has(Feature.RUNTIME_TOLERATION_PATHS) else path / "tolerations"
    yield from TOLERATIONS(tolerations, reported, scope)
    identities = (tuple(map(item.get, ("key", "operator", "value", "effect"))) for item in tolerations)
    for index, _ in repeated(identities):
        yield errors.duplicate(path.index(index), error_value("core.v1.Toleration", tolerations[index], scope.kube))


_FIELDS: Final = struct(
    handler=since(Feature.RUNTIME_HANDLER_REQUIRED, promoted(not_empty(DNS_LABEL)), before=DNS_LABEL),
    overhead=struct(podFixed=reported_as("", validate_overhead)),
    scheduling=struct(nodeSelector=LABELS, tolerations=_validate_tolerations),
)


class RuntimeClassStrategy(BuiltinStrategy):
    """Validates RuntimeClasses, and defines their ``kubectl get`` columns."""

    allow_create_on_update = True
    allow_unconditional_update = False
    metadata_rules = MetadataRules(create_checks_on_update=True)
    object_check = staticmethod(_FIELDS)
    table_columns = (
        NAME_COLUMN,
        column("Handler", "The container runtime configuration that runs the pods.", string_field("handler")),
        AGE_COLUMN,
    )

    @override
    def validate_update(self, new: JsonObject, old: JsonObject) -> Iterator[FieldError]:
        yield from self.validate_object(new)
        yield from declared_immutable(self.validate_unchanged(new, old, "handler"), self.kube)

    @override
    def warnings(self, new: JsonObject, old: JsonObject | None) -> Iterator[str]:
        for key in new.get("scheduling", {}).get("nodeSelector", ()):
            if advice := deprecated_labels(self.kube).get(key):
                yield field_warning(ROOT / "scheduling" / "nodeSelector", advice)
