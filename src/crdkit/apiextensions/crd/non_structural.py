"""The NonStructuralSchema condition, which marks CRDs created through v1beta1 that v1 would reject."""

from typing import Final

from crdkit.apiextensions.crd.conditions import Condition
from crdkit.apiextensions.crd.schemas import version_schema
from crdkit.apiextensions.schema.structural import NotStructural, build
from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.errors import FieldError
from crdkit.apimachinery.meta.paths import ROOT, SPEC
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.version import KubeVersion

NON_STRUCTURAL: Final = "NonStructuralSchema"


def non_structural_condition(crd: JsonObject, kube: KubeVersion) -> Condition | None:
    """Return the NonStructuralSchema condition for a stored CRD, or None if it should not have one.

    Only legacy CRDs with ``spec.preserveUnknownFields: true`` get this condition.
    """
    if not crd["spec"].get("preserveUnknownFields"):
        return None  # Every API version has required structural schemas in order to enable pruning.
    violations = [errors.invalid(SPEC / "preserveUnknownFields", True, "must be false")]
    try:
        violations += _structure_errors(crd, kube)
    except NotStructural as error:
        return Condition(NON_STRUCTURAL, "Unknown", "StructuralError", str(error))
    return Condition(NON_STRUCTURAL, "True", "Violations", errors.aggregate(violations, kube))


def is_structural(crd: JsonObject, kube: KubeVersion) -> bool:
    """Return whether all schemas of a stored CRD are structural."""
    try:
        return not (crd["spec"].get("preserveUnknownFields") and _structure_errors(crd, kube))
    except NotStructural:
        return False


def _structure_errors(crd: JsonObject, kube: KubeVersion) -> list[FieldError]:
    from crdkit.apiextensions.schema.checks.structure import check_structure  # noqa: PLC0415 (keeps start-up fast)

    violations: list[FieldError] = []
    for index, version in enumerate(crd["spec"]["versions"]):
        if (schema := version_schema(version)) is None:
            continue
        try:
            root = build(schema)
        except NotStructural as error:
            raise NotStructural(f"failed to check validation schema for version {version['name']}: {error}") from error
        at = (ROOT / "spec" / "versions").index(index) / "schema" / "openAPIV3Schema"
        violations += check_structure(root, at, kube=kube)
    return violations
