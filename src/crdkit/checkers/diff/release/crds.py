"""Compares a CRD before and after an edit, or two API versions (such as v1beta1 and v1) within one CRD.

This module reports the changes to the CRD as a whole: its names, its storage settings, and the versions that it gains
or loses. It also finds what clients cannot use in an added version or an added list. `versions` compares each version
that stays, and `mismatches` and `rule_gaps` check that the versions still fit each other.

A `Sampler` stands for one version of one CRD, and has that version's schema as ``root``.
"""

from collections.abc import Collection, Iterator
from typing import Final

from crdkit.apiextensions.crd.model import CRDVersion
from crdkit.apiextensions.schema.field_paths import scale_field
from crdkit.apiextensions.schema.list_types import is_set_of_objects
from crdkit.apimachinery.meta.paths import ANY_ITEM, ROOT, SPEC, FieldPath
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import deep_copy
from crdkit.checkers.diff.changes import Aspect, CRDChange, Proof, Verdict, compatible_if, version_path
from crdkit.checkers.diff.proofs import release_proofs
from crdkit.checkers.diff.release.mismatches import new_mismatches
from crdkit.checkers.diff.release.rule_gaps import new_rule_gaps
from crdkit.checkers.diff.release.versions import (
    SCALE,
    STATUS_SUBRESOURCE,
    VersionComparison,
    is_in_use,
    storage_sampler,
)
from crdkit.checkers.diff.schema.constraints import describe
from crdkit.checkers.dry_run.crd import InternalCRD
from crdkit.checkers.samples.nodes import Node
from crdkit.checkers.samples.sampler import SampleError, Sampler

_SCALE_FIELDS: Final = {
    "specReplicasPath": "the field for desired replicas",
    "statusReplicasPath": "the field for observed replicas",
    "labelSelectorPath": "the label selector for autoscalers",
}
"""The three paths of the scale subresource, in the order of `CRDVersion.scale`, each with its name in messages."""


def diff_crds(
    old: InternalCRD, new: InternalCRD, *, stored_versions: Collection[str] = (), checks_objects: bool = False
) -> list[CRDChange]:
    """Return the changes from the old to the new definition of one CRD.

    ``stored_versions`` is the old CRD's ``status.storedVersions`` in a cluster. If it is empty, objects may be stored
    in any version. ``checks_objects`` says that the caller also checks that cluster's objects.
    """
    changes = [*_name_changes(old, new), *_storage_changes(old, new)]
    for version in old.stored.versions:
        successor = new.stored.version(version.name)
        stops_serving = version.served and version.name not in new.versions
        if successor is None or stops_serving:
            changes.append(_withdrawn(old, new, version, stored_versions, checks_objects))
        # Under another kind every example is rejected, and would prove nothing about the schema.
        if successor is None or old.kind != new.kind:
            continue
        may_be_stored = version.storage or not stored_versions or version.name in stored_versions
        comparison = VersionComparison(
            Sampler(old, version.name), Sampler(new, version.name), may_be_stored=may_be_stored
        )
        if stops_serving and not version.storage:
            changes += comparison.removed_fields()
        else:
            changes += comparison.changes()
        changes += comparison.storage_losses()
    problems: list[CRDChange] = []
    for name in new.versions:
        if name not in old.versions:
            problems += _missing_settings(old, Sampler(new, name))
        problems += _added_sets(old, Sampler(new, name))
    problems += new_mismatches(old, new, [*changes, *problems])
    return [*changes, *problems, *_added_versions(old, new, problems), *new_rule_gaps(old, new)]


def diff_versions(crd: InternalCRD, old: str, new: str) -> list[CRDChange]:
    """Compare two API versions of one CRD, as seen by a client that changes nothing but its ``apiVersion``.

    ``crdkit diff`` does not use this. The console does, to show how two versions differ. Raises `ValueError` if the CRD
    lacks one of the versions.
    """
    return list(VersionComparison(Sampler(crd, old), Sampler(crd, new), may_be_stored=False).changes())


def _added_versions(old: InternalCRD, new: InternalCRD, problems: list[CRDChange]) -> Iterator[CRDChange]:
    """Yield a compatible change for each version that is added or starts to be served, unless it has ``problems``."""
    affected = {problem.affected_version for problem in problems}
    for version in new.stored.versions:
        is_new = old.stored.version(version.name) is None
        is_newly_served = version.served and version.name not in old.versions
        # A mismatch is always between the storage version and another version, so it concerns both.
        has_problems = bool(problems) if version.storage else version.name in affected
        if (is_new or is_newly_served) and not has_problems:
            message = "version added" if is_new else "version is now served"
            yield CRDChange(new.name, None, version_path(version.name), Verdict.COMPATIBLE, message)


def _name_changes(old: InternalCRD, new: InternalCRD) -> Iterator[CRDChange]:
    """Yield the changes to a CRD's scope and names. Short names and categories are compatible only if they grow."""
    before, after = old.stored.names, new.stored.names
    for path, verdict, old_value, new_value in (
        (SPEC / "scope", Verdict.BREAKING, old.stored.scope, new.stored.scope),
        (SPEC / "names" / "kind", Verdict.BREAKING, before.kind, after.kind),
        (SPEC / "names" / "listKind", Verdict.BREAKING, before.list_kind, after.list_kind),
        (SPEC / "names" / "singular", Verdict.REVIEW, before.singular, after.singular),
    ):
        if old_value != new_value:
            yield CRDChange(new.name, None, path, verdict, describe(str(path[-1]), old_value, new_value))
    for name, old_names, new_names in (
        ("shortNames", before.short_names, after.short_names),
        ("categories", before.categories, after.categories),
    ):
        if set(old_names) != set(new_names):
            message = describe(name, old_names or None, new_names or None)
            yield CRDChange(
                new.name, None, SPEC / "names" / name, compatible_if(set(old_names) < set(new_names)), message
            )


def _storage_changes(old: InternalCRD, new: InternalCRD) -> Iterator[CRDChange]:
    """Yield the changes to the storage version and to the conversion settings, which all need review."""
    before, after = old.stored.storage_version.name, new.stored.storage_version.name
    if before != after:
        message = f"the storage version changed from {before} to {after}; existing objects need a migration"
        yield CRDChange(new.name, None, version_path(after) / "storage", Verdict.REVIEW, message)
    if old.stored.version(after) is None:
        message = (
            f"this release cannot be rolled back: it adds {after} and stores objects in it, so a cluster then rejects "
            f"the old CRD; add {after} in one release, and make it the storage version in the next"
        )
        yield CRDChange(new.name, None, version_path(after) / "storage", Verdict.REVIEW, message)
    if _conversion(old) != _conversion(new):
        before, after = old.stored.conversion["strategy"], new.stored.conversion["strategy"]
        message = "the conversion webhook changed" if before == after else describe("strategy", before, after)
        yield CRDChange(new.name, None, SPEC / "conversion", Verdict.REVIEW, message)


def _conversion(crd: InternalCRD) -> JsonObject:
    """Return the conversion settings without the CA bundle, which is usually injected in the cluster."""
    conversion: JsonObject = deep_copy(crd.stored.conversion)
    conversion.get("webhook", {}).get("clientConfig", {}).pop("caBundle", None)
    return conversion


def _withdrawn(
    old: InternalCRD, new: InternalCRD, version: CRDVersion, stored_versions: Collection[str], checks_objects: bool
) -> CRDChange:
    """Return the change for an API version that was removed from a CRD or is no longer served.

    It is breaking if clients could use the version, or if objects are known to be stored in it. Removing an unserved
    version, as Gateway API 1.2 did with v1alpha2 of ReferenceGrant, otherwise needs review. It is compatible only if a
    cluster's ``stored_versions`` lack the version, and the caller checks the managedFields of that cluster's objects.
    """
    path = version_path(version.name)
    if version.served:
        message = "version is no longer served" if new.stored.version(version.name) else "served version removed"
        return CRDChange(new.name, None, path, Verdict.BREAKING, message, _prove_not_served(old, new, version.name))
    is_stored = version.storage or version.name in stored_versions
    verdict = Verdict.BREAKING if is_stored else compatible_if(stored_versions and checks_objects)
    message = "unserved version removed; a cluster rejects this while status.storedVersions lists it"
    if stored_versions and not is_stored:
        message = "unserved version removed"
    if verdict is Verdict.REVIEW:
        message += "; server-side apply fails for objects whose managedFields name it (check with --objects cluster:)"
    return CRDChange(new.name, None, path, verdict, message)


def _prove_not_served(old: InternalCRD, new: InternalCRD, version: str) -> Proof | None:
    """Return a valid object of the old ``version``, with the error that the new CRD gives for it."""
    try:
        example = Sampler(old, version).sample()
    except SampleError:
        return None  # the change is breaking with or without an example
    return Proof(example, f"rejected: {new.admit(example).message}")


def _missing_settings(old: InternalCRD, added: Sampler) -> Iterator[CRDChange]:
    """Yield a change for each subresource or selectable field that ``old`` offers and an added version lacks.

    For example, if v1 has the scale subresource and the added v2 does not, ``kubectl scale`` fails for v2. A missing
    scale subresource is reported once, and not again for each of its paths.
    """
    name = added.version.name
    shares_fields = not (old.uses_webhook or added.crd.uses_webhook)
    own = _settings(added, shares_fields=shares_fields)
    versions_with: dict[tuple[FieldPath, str], list[str]] = {}
    for other in old.stored.versions:
        if other.name != name and is_in_use(old, other.name):
            for setting in _settings(Sampler(old, other.name), shares_fields=shares_fields):
                versions_with.setdefault(setting, []).append(other.name)
    for (path, description), names in versions_with.items():
        is_in_missing_scale = path.parent == SCALE and not added.version.scale
        if (path, description) not in own and not is_in_missing_scale:
            message = f"the added version lacks {description} of {', '.join(names)}"
            yield CRDChange(old.name, None, version_path(name).join(path), Verdict.REVIEW, message)


def _settings(sampler: Sampler, *, shares_fields: bool) -> list[tuple[FieldPath, str]]:
    """Return the path and a description of each subresource, scale path and selectable field of a version.

    A scale path counts only if the schema keeps its field. Callers compare the descriptions. ``shares_fields`` says
    that there is no conversion webhook, so the scale paths of all versions must be equal, and the description includes
    them.
    """
    version = sampler.version
    settings = [(ROOT / "selectableFields", f"the selectable field {path}") for path in version.selectable_fields]
    if version.has_status:
        settings.append((STATUS_SUBRESOURCE, "the status subresource"))
    if version.scale:
        settings.append((SCALE, "the scale subresource"))
        for (keyword, noun), json_path in zip(_SCALE_FIELDS.items(), version.scale, strict=True):
            if json_path and sampler.root.find(scale_field(json_path)):
                settings.append((SCALE / keyword, f"{noun} ({json_path})" if shares_fields else noun))
    return settings


def _added_sets(old: InternalCRD, new: Sampler) -> Iterator[CRDChange]:
    """Yield a change for each new list of objects or lists that has the list type ``set``.

    Server-side apply supports only sets of scalars, and fails for an object with an item in such a list. A field that
    was already a list in this version of ``old`` is left to the comparison of the schemas.
    """
    name = new.version.name
    previous = Sampler(old, name) if name in old.versions else None
    for path in _sets_of_objects(new.root, ROOT):
        node = previous.root.find(path) if previous else None
        if node and node.schema.type == "array":
            continue
        proof = _prove_set(path, old, previous, new)
        yield CRDChange(
            old.name,
            name,
            path,
            Verdict.BREAKING if proof else Verdict.REVIEW,
            "the added list is a set of objects or lists, but server-side apply supports only sets of scalars",
            proof,
            aspect=Aspect.TOPOLOGY,
            fails_apply=True,
        )


def _sets_of_objects(node: Node, path: FieldPath) -> Iterator[FieldPath]:
    """Yield the paths of the sets of objects or lists at or below ``node``, which is the schema at ``path``."""
    if is_set_of_objects(node.schema):
        yield path
    for step, child in node.children.items():
        yield from _sets_of_objects(child, path / step)


def _prove_set(path: FieldPath, old: InternalCRD, previous: Sampler | None, new: Sampler) -> Proof | None:
    """Prove that server-side apply fails for an existing object, because the new set at ``path`` has an item.

    The item is either in the object already, or comes from a default. ``previous`` is the same version in the old CRD,
    or None for an added version, whose objects are then taken from the old storage version.
    """
    if previous is None and new.crd.uses_webhook:
        return None
    source = previous or storage_sampler(old)
    defaults = release_proofs.defaults_that_set(path / ANY_ITEM, new.root)
    proofs = (release_proofs.apply_again(default, source, new) for default in defaults)
    return release_proofs.apply_list(path, source, new) or next(filter(None, proofs), None)
