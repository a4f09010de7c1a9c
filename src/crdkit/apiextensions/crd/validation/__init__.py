"""Validation of CRDs, with kube-apiserver's errors in its order. Each module covers one part of a CRD."""

from collections.abc import Iterator
from itertools import chain

from crdkit.apiextensions.crd import approval
from crdkit.apiextensions.crd.schemas import all_nodes
from crdkit.apiextensions.crd.validation.conversion import check_conversion
from crdkit.apiextensions.crd.validation.internal_spec import InternalSpec
from crdkit.apiextensions.crd.validation.names import (
    check_group,
    check_names,
    check_required,
    check_scope,
    crd_name_check,
)
from crdkit.apiextensions.crd.validation.options import ValidationOptions, update_options
from crdkit.apiextensions.crd.validation.status import check_status, check_stored_versions
from crdkit.apiextensions.crd.validation.versions import check_schemas_present, check_shared_fields, check_versions
from crdkit.apiextensions.schema.error_limits import limit_errors
from crdkit.apimachinery.meta import errors, paths
from crdkit.apimachinery.meta.conditions import is_true
from crdkit.apimachinery.meta.errors import FieldError
from crdkit.apimachinery.meta.paths import METADATA, ROOT, SPEC
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.validation import objectmeta
from crdkit.apimachinery.meta.values import deep_copy
from crdkit.apimachinery.meta.version import KubeVersion

__all__ = ["validate_create", "validate_status_update", "validate_update"]


def validate_create(crd: JsonObject, *, kube: KubeVersion) -> list[FieldError]:
    """Validate a new CRD. Its defaults, initial status and generation must already be set."""
    name_check = crd_name_check(crd["spec"])
    found = objectmeta.check_create(crd["metadata"], METADATA, namespaced=False, name_check=name_check, kube=kube)
    metadata = objectmeta.with_declared_errors(found, METADATA, kube)
    spec = _check_spec(crd, ValidationOptions(kube))
    return limit_errors(chain(metadata, spec, _check_status_and_policies(crd, None)), kube)


def validate_update(new: JsonObject, old: JsonObject, *, kube: KubeVersion) -> list[FieldError]:
    """Validate an update of a CRD. The defaults, status and generation of ``new`` must already be set."""
    metadata = _check_metadata_update(new, old, kube)
    spec = _check_spec(new, update_options(new, old, kube=kube))
    return limit_errors(chain(metadata, spec, _check_immutable(new, old), _check_status_and_policies(new, old)), kube)


def validate_status_update(new: JsonObject, old: JsonObject, *, kube: KubeVersion) -> list[FieldError]:
    """Validate a write to a CRD's ``/status``, which may set any conditions and storedVersions."""
    metadata = _check_metadata_update(new, old, kube)
    return limit_errors(chain(metadata, check_status(new["status"], ROOT / "status")), kube)


def _check_metadata_update(new: JsonObject, old: JsonObject, kube: KubeVersion) -> list[FieldError]:
    found = objectmeta.check_update(new["metadata"], old["metadata"], METADATA, kube=kube)
    return objectmeta.with_declared_errors(found, METADATA, kube)


def _check_spec(crd: JsonObject, options: ValidationOptions) -> Iterator[FieldError]:
    spec, at = crd["spec"], ROOT / "spec"
    internal = InternalSpec.of(crd, kube=options.kube)
    yield from check_group(spec["group"], at / "group")
    yield from check_scope(spec["scope"], at / "scope")
    yield from check_schemas_present(spec, at, options)
    if spec.get("preserveUnknownFields") and any("default" in node for node in all_nodes(crd)):
        yield errors.invalid(at / "preserveUnknownFields", True, "must be false in order to use defaults in the schema")
    yield from check_versions(internal, at, options)
    yield from check_required(spec["names"], at / "names")
    yield from check_names(spec["names"], at / "names")
    yield from check_shared_fields(internal, at, options)
    if shared_schema := internal.shared.get("schema"):  # Its defaults were normalized only in the first version.
        for version in spec["versions"][1:]:
            version["schema"] = deep_copy(shared_schema)
    conversion = spec["conversion"]
    if spec.get("preserveUnknownFields") and conversion["strategy"] != "None":
        detail = "must be None if spec.preserveUnknownFields is true"
        yield errors.invalid(at / "conversion" / "strategy", conversion["strategy"], detail)
    yield from check_conversion(conversion, at / "conversion", options)


def _check_immutable(new: JsonObject, old: JsonObject) -> Iterator[FieldError]:
    """Reject changes to a CRD's group and plural name. Once it is Established, its scope and kind are fixed too."""
    once_established = (SPEC / "scope", SPEC / "names" / "kind") if is_true(old, "Established") else ()
    for path in (*once_established, SPEC / "group", SPEC / "names" / "plural"):
        value = paths.get(new, path)
        if value != paths.get(old, path):
            yield errors.invalid(path, value, "field is immutable")


def _check_status_and_policies(new: JsonObject, old: JsonObject | None) -> Iterator[FieldError]:
    status, at = new["status"], ROOT / "status"
    yield from check_status(status, at)
    yield from check_stored_versions(status["storedVersions"], new["spec"]["versions"], at / "storedVersions")
    yield from _check_approval(new, old)
    if new["spec"].get("preserveUnknownFields") and not (old and old["spec"].get("preserveUnknownFields")):
        detail = (
            "cannot set to true, set x-kubernetes-preserve-unknown-fields to true in spec.versions[*].schema instead"
        )
        yield errors.invalid(SPEC / "preserveUnknownFields", True, detail)


def _check_approval(new: JsonObject, old: JsonObject | None) -> Iterator[FieldError]:
    """Require a valid ``api-approved.kubernetes.io`` annotation on CRDs in the k8s.io and kubernetes.io groups.

    An update is exempt if the stored CRD had the same problem.
    """
    if not approval.is_protected(new["spec"]["group"]):
        return
    state, message = approval.approval_of(new["metadata"])
    if old is not None and approval.approval_of(old["metadata"]).state is state:
        return
    at = (ROOT / "metadata" / "annotations").key(approval.ANNOTATION)
    if state is approval.ApprovalState.MISSING:
        yield errors.required(at, message)
    elif state is approval.ApprovalState.INVALID:
        yield errors.invalid(at, new["metadata"]["annotations"][approval.ANNOTATION], message)
