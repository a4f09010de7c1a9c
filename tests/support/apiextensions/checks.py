"""Helpers for testing the schema checks."""

from crdkit.apiextensions.schema.checks import RuleChecks, check_schema
from crdkit.apimachinery.meta.paths import ROOT
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.version import V1_36, KubeVersion


def schema_errors(
    schema: JsonObject, *, kube: KubeVersion = V1_36, status: bool = False, rules: RuleChecks | None = None
) -> list[str]:
    """Return the sorted error messages for a schema at the path ``S``."""
    errors = check_schema(
        schema, ROOT / "S", kube=kube, status_subresource=status, rule_checker=(lambda: rules) if rules else None
    )
    return sorted(error.text(kube) for error in errors)


def spec(node: JsonObject) -> JsonObject:
    """Return a root schema with ``node`` as ``spec``."""
    return {"type": "object", "properties": {"spec": node}}


def field(node: JsonObject) -> JsonObject:
    """Return a root schema with ``node`` as ``spec.v``."""
    return spec({"type": "object", "properties": {"v": node}})
