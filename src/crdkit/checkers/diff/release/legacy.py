"""Loads and compares the old CRDs that a cluster can hold although it would no longer create them.

Such a CRD was usually created through ``apiextensions.k8s.io/v1beta1``. It may lack a structural schema, and has
``spec.preserveUnknownFields: true`` by default, which turns pruning off for all its objects.
"""

from collections.abc import Iterator
from typing import Final

from crdkit.apiextensions.crd import decoding, v1beta1
from crdkit.apiextensions.crd.preparing import prepare_create
from crdkit.apimachinery.meta.paths import SPEC
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import deep_copy, mapping_at, string_at, value_at
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apiserver.resources.apiextensions.crd_resource import CRDResource, decode_crd
from crdkit.checkers.diff.changes import CRDChange, Proof, Verdict
from crdkit.checkers.dry_run import kubectl_apply
from crdkit.checkers.dry_run.crd import InternalCRD, InvalidCRD, validate_crd
from crdkit.checkers.dry_run.result import ValidationResult
from crdkit.checkers.dry_run.write import DryRunWrite
from crdkit.checkers.samples.sampler import SampleError, sample

_PRESERVE: Final = "preserveUnknownFields"


def load_stored(manifest: JsonObject, kube: KubeVersion) -> InternalCRD:
    """Load a CRD that a cluster holds, without validating it."""
    stored = decoding.normalize(_as_stored(manifest, kube), kube=kube)
    return InternalCRD.from_result(ValidationResult(200, stored, []), kube)


def load_installed(manifest: JsonObject, kube: KubeVersion) -> InternalCRD:
    """Load a CRD that is already installed. Raises `InvalidCRD` if a server would reject even an unchanged update.

    An update is exempt from the requirements that are newer than the CRD, such as a structural schema.
    """
    if manifest["apiVersion"] == v1beta1.API_VERSION:
        try:
            manifest = v1beta1.to_v1(manifest)
        except (AttributeError, KeyError, TypeError) as error:
            raise InvalidCRD(ValidationResult(400, None, [], message="the v1beta1 CRD has a malformed spec")) from error
    result = validate_crd(manifest, kube)
    if result.accepted:
        return InternalCRD.from_result(result, kube)
    if result.code == 422:
        result = _update_unchanged(manifest, kube)
    if not result.accepted:
        raise InvalidCRD(result)
    return load_stored(manifest, kube)


def _as_stored(manifest: JsonObject, kube: KubeVersion) -> JsonObject:
    """Return a CRD manifest with the defaults and the status that a create gives it, without validating it."""
    stored = decode_crd(deep_copy(manifest), kube)
    prepare_create(stored)
    return stored


def _update_unchanged(manifest: JsonObject, kube: KubeVersion) -> ValidationResult:
    """Return the response of a server that holds a CRD to an update that does not change it."""
    return DryRunWrite(CRDResource(kube).main, deep_copy(manifest)).update(_as_stored(manifest, kube))


def pruning_changes(
    old: InternalCRD, new: InternalCRD, old_manifest: JsonObject, new_manifest: JsonObject
) -> Iterator[CRDChange]:
    """Yield the changes that result if only the old CRD has ``spec.preserveUnknownFields: true``.

    The field becomes false if the new manifest says so, or if the previously applied manifest set the field, because
    ``kubectl apply`` then removes it. Objects then lose their unknown fields.

    Otherwise the field stays true. The cluster then rejects a new CRD that needs pruning, such as a CRD with defaults.
    """
    if not old.stored.spec.get(_PRESERVE) or new.stored.spec.get(_PRESERVE):
        return
    path = SPEC / _PRESERVE
    is_set = value_at(new_manifest, "spec", _PRESERVE) is False
    is_pruned = is_set or _was_applied(old_manifest)
    if is_pruned:
        proof = _prove_pruning(old, new)
        verdict = Verdict.BREAKING if proof else Verdict.REVIEW
        yield CRDChange(new.name, None, path, verdict, "now false, so objects lose their unknown fields", proof)
        # A file without a uid may be an export from which someone removed the uid. The server's default then set the
        # field, and it stays true, so that outcome is reported as well.
        if is_set or string_at(old_manifest, "metadata", "uid"):
            return
    applied = new.stored.raw | {"spec": new.stored.spec | {_PRESERVE: True}}
    if errors := _update_unchanged(applied, new.kube).errors:
        message = (
            f"stays true when the new CRD is applied, so a cluster rejects it ({'; '.join(map(str, errors))}); "
            "set it to false, which prunes unknown fields"
        )
        if is_pruned:
            message = f"if the cluster has set it by default, it {message}"
        yield CRDChange(new.name, None, path, Verdict.BREAKING, message)
    elif not is_pruned:
        message = "stays true when the new CRD is applied; if it is replaced instead, objects lose their unknown fields"
        yield CRDChange(new.name, None, path, Verdict.REVIEW, message)


def _was_applied(crd: JsonObject) -> bool:
    """Return whether a CRD has ``spec.preserveUnknownFields`` from its manifest, and not from the server's default.

    The manifest is in the annotation of ``kubectl apply``. A CRD with neither that annotation nor a uid was probably
    not exported from a cluster, so it is taken to be the manifest itself.
    """
    applied = kubectl_apply.recorded(crd)
    if applied is None and not string_at(crd, "metadata", "uid"):
        applied = crd
    return _PRESERVE in mapping_at(applied, "spec")


def _prove_pruning(old: InternalCRD, new: InternalCRD) -> Proof | None:
    """Return an object with an unknown field in its spec or at its root, which only the new CRD prunes."""
    try:
        valid = sample(new)
    except SampleError:
        return None
    unknown = {"unknownField": "example"}
    for example in (valid | {"spec": mapping_at(valid, "spec") | unknown}, valid | unknown):
        pruned = new.admit(example).unknown_fields
        if pruned and old.admit(example).accepted:
            return Proof(example, f"pruned: {', '.join(pruned)}")
    return None
