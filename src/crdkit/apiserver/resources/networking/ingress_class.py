"""Defaults, validation and table columns for IngressClasses (networking.k8s.io/v1)."""

from collections.abc import Iterator
from typing import Final, override

from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.errors import FieldError
from crdkit.apimachinery.meta.paths import FieldPath
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import annotations_of
from crdkit.apiserver.registry.tables.builder import AGE_COLUMN, NAME_COLUMN, column
from crdkit.apiserver.resources.builtin.checks import (
    DNS_LABEL,
    DNS_SUBDOMAIN,
    DOMAIN_PREFIXED_PATH,
    PATH_SEGMENT,
    max_bytes,
    one_of,
)
from crdkit.apiserver.resources.builtin.fields import string_field
from crdkit.apiserver.resources.builtin.rules import Required, Scope, all_of, struct
from crdkit.apiserver.resources.builtin.strategy import CORE_METADATA_RULES, BuiltinStrategy

CLASS_ANNOTATION: Final = "kubernetes.io/ingress.class"
"""The predecessor of an Ingress's ingressClassName."""


def is_default_ingress_class(obj: JsonObject) -> bool:
    """Return whether an IngressClass is marked as the default."""
    return annotations_of(obj).get("ingressclass.kubernetes.io/is-default-class") == "true"


def _validate_namespace(parameters: JsonObject, path: FieldPath, scope: Scope) -> Iterator[FieldError]:
    namespace, detail = parameters.get("namespace"), f"`parameters.scope` is set to '{parameters['scope']}'"
    if parameters["scope"] == "Namespace" and namespace is None:
        yield errors.required(path / "namespace", detail)
    elif parameters["scope"] == "Namespace":
        yield from DNS_LABEL(namespace, path / "namespace", scope)
    elif parameters["scope"] == "Cluster" and namespace is not None:
        yield errors.forbidden(path / "namespace", detail)


OBJECT_REFERENCE: Final = struct(apiGroup=DNS_SUBDOMAIN, kind=Required(PATH_SEGMENT), name=Required(PATH_SEGMENT))
_SPEC: Final = struct(
    controller=Required(max_bytes(250), DOMAIN_PREFIXED_PATH),
    parameters=all_of(OBJECT_REFERENCE, struct(_validate_namespace, scope=one_of("Cluster", "Namespace"))),
)


def _parameters_cell(obj: JsonObject) -> str:
    if (parameters := obj["spec"].get("parameters")) is None:
        return "<none>"
    group = f".{parameters['apiGroup']}" if "apiGroup" in parameters else ""
    return f"{parameters['kind']}{group}/{parameters['name']}"


class IngressClassStrategy(BuiltinStrategy):
    """Defaults and validates IngressClasses, and defines their ``kubectl get`` columns."""

    tracks_generation = True
    metadata_rules = CORE_METADATA_RULES
    spec_check = staticmethod(_SPEC)
    table_columns = (
        NAME_COLUMN,
        column("Controller", "The controller that implements the class.", string_field("spec.controller")),
        column("Parameters", "The object that configures the controller.", _parameters_cell),
        AGE_COLUMN,
    )

    @override
    def set_defaults(self, obj: JsonObject) -> None:
        if (parameters := obj["spec"].get("parameters")) and parameters["scope"] is None:
            parameters["scope"] = "Cluster"

    @override
    def validate_update(self, new: JsonObject, old: JsonObject) -> Iterator[FieldError]:
        yield from self.validate_unchanged(new, old, "spec.controller")
        yield from self.validate_object(new)
