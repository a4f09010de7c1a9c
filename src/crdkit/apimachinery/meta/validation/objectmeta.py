"""Validation of ObjectMeta on create and update."""

import itertools
from collections.abc import Callable, Iterator
from dataclasses import replace
from typing import Final

from crdkit.apimachinery.gocompat import fmt
from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.errors import ErrorKind, FieldError
from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.paths import METADATA, FieldPath
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.validation import managers, names
from crdkit.apimachinery.meta.version import KubeVersion

ANNOTATIONS_LIMIT: Final = 256 * 1024
"""The maximum total bytes of all annotation keys and values."""


ORPHAN: Final = "orphan"
FOREGROUND_DELETION: Final = "foregroundDeletion"
_STANDARD_FINALIZERS: Final = frozenset((ORPHAN, FOREGROUND_DELETION, "kubernetes"))
NO_STANDARD_FINALIZER: Final = "name is neither a standard finalizer name nor is it fully qualified"
_IMMUTABLE: Final = ("name", "namespace", "uid", "creationTimestamp", "deletionTimestamp", "deletionGracePeriodSeconds")

NameCheck = Callable[[str], list[str]]


def check_create(
    metadata: JsonObject, path: FieldPath, *, namespaced: bool, name_check: NameCheck, kube: KubeVersion
) -> list[FieldError]:
    """Return the errors in the metadata of a new object, after ``generateName`` has been applied.

    ``name_check`` is the kind's rule for names: a function that returns error messages for an invalid one.
    """
    field_errors = [*_check_identity(metadata, path, name_check, namespaced), *_check_common(metadata, path, kube)]
    if finalizers := metadata.get("finalizers"):
        field_errors += check_finalizers(finalizers, path / "finalizers", kube)
    if managed_fields := metadata.get("managedFields"):
        field_errors += managers.check_managed_fields(managed_fields, path / "managedFields", kube)
    return field_errors


def check_update(new: JsonObject, old: JsonObject, path: FieldPath, *, kube: KubeVersion) -> list[FieldError]:
    """Return the errors in updated metadata, including changes to immutable fields."""
    return [
        *check_transition(new, old, path),
        *_check_common(new, path, kube),
        *managers.check_managed_fields(new.get("managedFields") or [], path / "managedFields", kube),
    ]


def check_transition(new: JsonObject, old: JsonObject, path: FieldPath) -> list[FieldError]:
    """Return errors for metadata changes that an update may not make.

    These are changing an immutable field, lowering the generation, omitting the resourceVersion, and adding a
    finalizer during deletion.
    """
    field_errors: list[FieldError] = []
    if old.get("deletionTimestamp") and (finalizers := new.get("finalizers")):
        field_errors += check_no_new_finalizers(finalizers, old.get("finalizers") or [], path / "finalizers")
    if not new.get("resourceVersion"):
        field_errors.append(errors.invalid(path / "resourceVersion", "", "must be specified for an update"))
    if (generation := new.get("generation") or 0) < 0:
        field_errors.append(_negative_generation(generation, path))
    if generation < (old.get("generation") or 0):
        field_errors.append(errors.invalid(path / "generation", generation, "must not be decremented"))
    for field in _IMMUTABLE:
        if new.get(field) != old.get(field):
            field_errors.append(errors.invalid(path / field, _immutable_value(new, field), "field is immutable"))
    return field_errors


def as_declared(error: FieldError, path: FieldPath, kube: KubeVersion) -> FieldError | None:
    """Return the error with which declarative validation replaces one about the metadata at ``path``, if it does."""
    if not kube.has(Feature.DECLARATIVE_METADATA_ERRORS) or not error.path.is_within(path):
        return None
    match error.path[len(path) :]:
        case ("ownerReferences", _, _) if error.kind is ErrorKind.REQUIRED:
            return replace(error, detail="")
        case ("uid" | "creationTimestamp" | "deletionTimestamp" | "deletionGracePeriodSeconds",):
            return replace(error, value=None)
    return None


def with_declared_errors(found: list[FieldError], path: FieldPath, kube: KubeVersion) -> list[FieldError]:
    """Return the errors about the metadata at ``path``, with those that `as_declared` replaces at the end."""
    pairs = [(error, as_declared(error, path, kube)) for error in found]
    return [error for error, declared in pairs if not declared] + [declared for _, declared in pairs if declared]


def _immutable_value(metadata: JsonObject, field: str) -> object:
    value = metadata.get(field)
    if field == "deletionTimestamp" and value is not None:
        return fmt.Typed(value, str(value))  # 1.33 prints times without quotes
    return "" if value is None and field in ("name", "namespace", "uid") else value


def _check_identity(
    metadata: JsonObject, path: FieldPath, name_check: NameCheck, namespaced: bool
) -> Iterator[FieldError]:
    """Yield the errors in generateName, name, namespace and generation."""
    if prefix := metadata.get("generateName"):
        # A random suffix will follow, so a trailing dash is allowed. kube-apiserver also skips what precedes it.
        masked = prefix[:-2] + "a" if prefix.endswith("-") and len(prefix) > 1 else prefix
        for message in name_check(masked):
            yield errors.invalid(path / "generateName", prefix, message)
    if name := metadata.get("name"):
        for message in name_check(name):
            yield errors.invalid(path / "name", name, message)
    else:
        yield errors.required(path / "name", "name or generateName is required")
    namespace = metadata.get("namespace")
    if namespace and namespaced:
        for message in names.dns1123_label(namespace):
            yield errors.invalid(path / "namespace", namespace, message)
    elif namespace:
        yield errors.forbidden(path / "namespace", "not allowed on this type")
    elif namespaced:
        yield errors.required(path / "namespace")
    if (generation := metadata.get("generation") or 0) < 0:
        yield _negative_generation(generation, path)


def _negative_generation(generation: int, path: FieldPath) -> FieldError:
    return errors.invalid(path / "generation", generation, "must be greater than or equal to 0")


def _check_common(metadata: JsonObject, path: FieldPath, kube: KubeVersion) -> list[FieldError]:
    field_errors: list[FieldError] = []
    if labels := metadata.get("labels"):
        field_errors += check_labels(labels, path / "labels", kube)
    if annotations := metadata.get("annotations"):
        field_errors += check_annotations(annotations, path / "annotations", kube)
    if owners := metadata.get("ownerReferences"):
        field_errors += check_owners(owners, path / "ownerReferences", kube)
    return field_errors


def check_labels(labels: dict[str, str], path: FieldPath, kube: KubeVersion) -> Iterator[FieldError]:
    """Yield an error for each invalid label key or value. All are reported at ``path``, without the key appended."""
    for key, value in labels.items():
        for message in names.label_key(key, kube):
            yield errors.invalid(path, key, message)
        for message in names.label_value(value, kube):
            yield errors.invalid(path, value, message)


def check_annotations(annotations: dict[str, str], path: FieldPath, kube: KubeVersion) -> Iterator[FieldError]:
    """Yield an error for each malformed annotation key, and one if the annotations exceed 256 KiB in total."""
    for key in annotations:
        for message in names.label_key(key.lower(), kube):
            yield errors.invalid(path, key, message)
    if len("".join((*annotations, *annotations.values())).encode("utf-8", "surrogatepass")) > ANNOTATIONS_LIMIT:
        yield errors.too_long(path, ANNOTATIONS_LIMIT, kube)


def check_owners(owners: list[JsonObject], path: FieldPath, kube: KubeVersion) -> Iterator[FieldError]:
    """Yield the errors in owner references."""
    controllers: list[str] = []
    for index, owner in enumerate(owners):
        yield from _check_owner(owner, path.index(index) if kube.has(Feature.INDEXED_OWNER_ERRORS) else path, kube)
        if owner.get("controller"):
            controllers.append(f"{owner.get('kind', '')}/{owner.get('name', '')}")
            if 1 < len(controllers) <= 8:  # each error quotes the whole list, so their number is limited
                detail = (
                    "Only one reference can have Controller set to true. "
                    f'Found "true" in references for {controllers[0]} and {controllers[-1]}'
                )
                yield errors.invalid(path, _owners_value(owners), detail)


def _check_owner(owner: JsonObject, path: FieldPath, kube: KubeVersion) -> Iterator[FieldError]:
    api_version = owner.get("apiVersion") or ""
    group, _, version = api_version.rpartition("/")
    reports_required = kube.has(Feature.INDEXED_OWNER_ERRORS)
    if reports_required and not api_version:
        yield errors.required(path / "apiVersion", "must not be empty")
    elif not version or "/" in group:
        detail = "must be <group>/<version> or <version>" if reports_required else "version must not be empty"
        yield errors.invalid(path / "apiVersion", api_version, detail)
    for field in ("kind", "name", "uid"):
        if not owner.get(field):
            empty = "must not be empty" if kube.has(Feature.SHORT_ERROR_DETAILS) else f"{field} must not be empty"
            yield errors.required(path / field, empty) if reports_required else errors.invalid(path / field, "", empty)
    if not group and version == "v1" and owner.get("kind") == "Event":
        yield errors.invalid(path, _owner_value(owner), "/v1, Kind=Event is disallowed from being an owner")


_OWNER_FIELDS: Final = ("apiVersion", "kind", "name", "uid")
_addresses: Final = itertools.count(0x1000, 8)
_OWNER_FLAGS: Final = ("controller", "blockOwnerDeletion")
_GO_NAMES: Final = {
    "apiVersion": "APIVersion", "kind": "Kind", "name": "Name", "uid": "UID",
    "controller": "Controller", "blockOwnerDeletion": "BlockOwnerDeletion",
}  # fmt: skip


def _address() -> str:
    """Make up a memory address for an error message in which kube-apiserver prints a Go pointer.

    Every call gives a new one, as in Go, so that otherwise identical errors are not merged.
    """
    return f"0xc{next(_addresses):09x}"


def _owner_value(owner: JsonObject) -> fmt.Typed:
    identity = {field: owner.get(field) or "" for field in _OWNER_FIELDS}
    flags = {field: owner[field] for field in _OWNER_FLAGS if owner.get(field) is not None}
    fields = [f"{_GO_NAMES[field]}:{fmt.quote(identity[field])}" for field in _OWNER_FIELDS]
    fields += [f"{_GO_NAMES[field]}:(*bool)({_address() if field in flags else 'nil'})" for field in _OWNER_FLAGS]
    return fmt.Typed(fmt.Ordered({**identity, **flags}), "v1.OwnerReference{" + ", ".join(fields) + "}")


def _owners_value(owners: list[JsonObject]) -> fmt.Typed:
    values = [_owner_value(owner) for owner in owners]
    return fmt.Typed(values, "[]v1.OwnerReference{" + ", ".join(value.go for value in values) + "}")


def check_finalizers(finalizers: list[str], path: FieldPath, kube: KubeVersion) -> Iterator[FieldError]:
    """Yield errors for invalid finalizer names, and for having both ``orphan`` and ``foregroundDeletion``."""
    for finalizer in finalizers:
        for message in names.label_key(finalizer, kube):
            yield errors.invalid(path, finalizer, message)
    if ORPHAN in finalizers and FOREGROUND_DELETION in finalizers:
        detail = f"finalizer {ORPHAN} and {FOREGROUND_DELETION} cannot be both set"
        yield errors.invalid(path, fmt.strings(finalizers), detail)


def check_standard_finalizers(finalizers: list[str], path: FieldPath) -> Iterator[FieldError]:
    """Yield an error for each finalizer that has no domain prefix and is not one of Kubernetes' own.

    Only built-in kinds reject such finalizers.
    """
    for position, finalizer in enumerate(finalizers):
        if not is_standard_finalizer(finalizer):
            yield errors.invalid(path.index(position), finalizer, NO_STANDARD_FINALIZER)


def is_standard_finalizer(name: str) -> bool:
    """Return whether a finalizer is domain-qualified or defined by Kubernetes."""
    return "/" in name or name in _STANDARD_FINALIZERS


def check_no_new_finalizers(new: list[str], old: list[str], path: FieldPath) -> Iterator[FieldError]:
    """Yield an error if finalizers were added to an object that is being deleted."""
    if extra := sorted(set(new) - set(old)):
        detail = (
            "no new finalizers can be added if the object is being deleted, found new finalizers "
            + fmt.strings(extra).go
        )
        yield errors.forbidden(path, detail)


def finalizer_warnings(finalizers: list[str], old: list[str]) -> list[str]:
    """Return a warning for each newly added finalizer that is not domain-qualified."""
    warnings: list[str] = []
    existing = set(old)
    for finalizer in finalizers:
        if finalizer in existing or is_standard_finalizer(finalizer):
            continue
        hint = "including a path (/) " if "." in finalizer else ""
        detail = (
            f"{fmt.quote(finalizer)}: prefer a domain-qualified finalizer name {hint}"
            "to avoid accidental conflicts with other finalizer writers"
        )
        warnings.append(errors.field_warning(METADATA / "finalizers", detail))
    return warnings
