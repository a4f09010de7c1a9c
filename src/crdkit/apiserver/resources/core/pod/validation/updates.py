"""The changes that an update may make to the spec of a Pod, which is otherwise immutable."""

from collections.abc import Iterator
from typing import Final

from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.errors import FieldError
from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.paths import SPEC
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apimachinery.scheme.equality import semantic_equal
from crdkit.apimachinery.scheme.error_values import error_value
from crdkit.apiserver.registry.strategy import copy_field
from crdkit.apiserver.resources.builtin.checks import MAX_INT32
from crdkit.apiserver.resources.builtin.fields import items
from crdkit.apiserver.resources.builtin.rules import Required, Scope, each, struct
from crdkit.apiserver.resources.builtin.updates import describe_changes
from crdkit.apiserver.resources.core.pod.traversal import REQUIRED
from crdkit.apiserver.resources.core.pod.validation.common import TRIMMED_IMAGE
from crdkit.apiserver.resources.core.pod.validation.scheduling import TOLERATIONS

_IMMUTABLE: Final = (
    "pod updates may not change fields other than `spec.containers[*].image`,`spec.initContainers[*].image`,"
    "`spec.activeDeadlineSeconds`,`spec.tolerations` (only additions to existing tolerations),"
    "`spec.terminationGracePeriodSeconds` (allow it to be set to 1 if it was previously negative)"
)
_MUTABLE_WHILE_GATED: Final = (
    ",`spec.schedulingGates` (only deletions of existing scheduling gates),"
    "`spec.nodeSelector` (only additions, and only while the pod has scheduling gates),"
    "`spec.affinity.nodeAffinity` (only while the pod has scheduling gates)"
)
_IMAGES: Final = each(struct(image=Required(TRIMMED_IMAGE)))


def validate_spec_update(new: JsonObject, old: JsonObject, scope: Scope) -> Iterator[FieldError]:
    """Validate that an update changes only the mutable parts of a Pod's spec, such as images and tolerations.

    The new values of those parts are checked too. As in kube-apiserver, that can repeat an error from the validation
    of the whole Pod.
    """
    if new == old:
        return
    for name in ("containers", "initContainers"):
        if len(new.get(name) or ()) != len(old.get(name, ())):
            yield errors.forbidden(SPEC / name, "pod updates may not add or remove containers")
            return
        yield from _IMAGES(new.get(name, ()), SPEC / name, scope)
    if detail := _deadline_problem(new.get("activeDeadlineSeconds"), old.get("activeDeadlineSeconds")):
        yield errors.invalid(SPEC / "activeDeadlineSeconds", new.get("activeDeadlineSeconds"), detail)
        if "activeDeadlineSeconds" in new:
            return
    yield from _validate_tolerations_and_gates(new, old, scope)
    if "schedulingGates" in old:
        yield from _validate_narrowed_placement(new, old, scope.kube)
    remaining = _without_allowed_changes(new, old)
    if not semantic_equal("core.v1.PodSpec", remaining, old, scope.kube):
        changes = describe_changes("core.v1.PodSpec", remaining, old, scope.kube)
        placement = _MUTABLE_WHILE_GATED if scope.kube.has(Feature.POD_UPDATE_LISTS_PLACEMENT) else ""
        yield errors.forbidden(SPEC, f"{_IMMUTABLE}{placement}\n{changes}")


def _without_allowed_changes(new: JsonObject, old: JsonObject) -> JsonObject:
    """Return a copy of the new spec of a pod in which the mutable fields have their old values."""
    spec = new | {name: old.get(name) for name in ("activeDeadlineSeconds", "schedulingGates", "tolerations")}
    for name in old.keys() & {"containers", "initContainers"}:
        pairs = zip(new[name], old[name], strict=True)
        spec[name] = [container | {"image": stored.get("image")} for container, stored in pairs]
    if "schedulingGates" in old:
        spec["nodeSelector"] = old.get("nodeSelector")
        affinity = dict(new.get("affinity", {}))
        copy_field(affinity, old.get("affinity", {}), "nodeAffinity")
        if affinity != new.get("affinity", {}):
            spec["affinity"] = affinity if affinity or "affinity" in old else None
    return spec


def _deadline_problem(new: int | None, old: int | None) -> str | None:
    if new is None:
        return None if old is None else "must not update from a positive integer to nil value"
    if not 0 <= new <= MAX_INT32:
        return f"must be between 0 and {MAX_INT32}, inclusive"
    return "must be less than or equal to previous value" if old is not None and new > old else None


def _tolerated(spec: JsonObject) -> set[tuple[str | None, ...]]:
    return {tuple(map(item.get, ("key", "operator", "value", "effect"))) for item in spec.get("tolerations", ())}


def _validate_tolerations_and_gates(new: JsonObject, old: JsonObject, scope: Scope) -> Iterator[FieldError]:
    if _tolerated(old) <= _tolerated(new):
        yield from TOLERATIONS(new.get("tolerations", ()), SPEC / "tolerations", scope)
    else:
        yield errors.forbidden(
            SPEC / "tolerations", "existing toleration can not be modified except its tolerationSeconds"
        )
    existing = {gate["name"] for gate in old.get("schedulingGates", ())}
    for gate, path in items(new, "schedulingGates", SPEC):
        if gate["name"] not in existing:
            yield errors.forbidden(
                path / "name", f"only deletion is allowed, but found new scheduling gate '{gate['name']}'"
            )


def _validate_narrowed_placement(new: JsonObject, old: JsonObject, kube: KubeVersion) -> Iterator[FieldError]:
    """Validate that an update only adds restrictions to a pod's nodeSelector and required node affinity.

    Such updates are allowed while the pod has scheduling gates (KEP-3838).
    """
    if not old.get("nodeSelector", {}).items() <= new.get("nodeSelector", {}).items():
        value = error_value("map[string]string", new.get("nodeSelector"), kube)
        yield errors.invalid(
            SPEC / "nodeSelector", value, "only additions to spec.nodeSelector are allowed (no mutations or deletions)"
        )
    terms, old_terms = (
        spec.get("affinity", {}).get("nodeAffinity", {}).get(REQUIRED, {}).get("nodeSelectorTerms")
        for spec in (new, old)
    )
    path = SPEC / "affinity" / "nodeAffinity" / REQUIRED / "nodeSelectorTerms"
    if old_terms and len(terms or ()) != len(old_terms):
        value = error_value("[]core.v1.NodeSelectorTerm", terms, kube)
        yield errors.invalid(path, value, "no additions/deletions to non-empty NodeSelectorTerms list are allowed")
        return
    for index, old_term in enumerate(old_terms or ()):
        term = terms[index]
        extends = all(term.get(name, [])[: len(prefix)] == prefix for name, prefix in old_term.items())
        if not extends or (term and not old_term):  # An empty term matches no node.
            value = error_value("core.v1.NodeSelectorTerm", term, kube)
            yield errors.invalid(path.index(index), value, "only additions are allowed (no mutations or deletions)")
