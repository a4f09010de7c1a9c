"""Compares a CRD before and after an edit, or two API versions (such as v1beta1 and v1) within one CRD."""

from __future__ import annotations

from collections.abc import Collection, Iterator

from crdkit.apiextensions.crd.model import CRDVersion
from crdkit.apimachinery.meta.paths import SPEC
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import deep_copy
from crdkit.checkers.diff.changes import Change, Proof, Verdict, compatible_if, version_path
from crdkit.checkers.diff.release.additions import added_sets, missing_settings
from crdkit.checkers.diff.release.coexistence import new_mismatches
from crdkit.checkers.diff.release.versions import VersionComparison
from crdkit.checkers.diff.schema.constraints import describe
from crdkit.checkers.dry_run.crd import InternalCRD
from crdkit.checkers.samples.sampler import SampleError, Sampler


def diff_crds(
    old: InternalCRD, new: InternalCRD, *, stored_versions: Collection[str] = (), checks_objects: bool = False
) -> list[Change]:
    """Return the changes from one revision of a CRD to another.

    ``stored_versions`` is the old CRD's ``status.storedVersions`` in a cluster, if known. ``checks_objects`` says
    that the caller also checks that cluster's objects.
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
    problems: list[Change] = []
    for name in new.versions:
        if name not in old.versions:
            problems += missing_settings(old, Sampler(new, name))
        problems += added_sets(old, Sampler(new, name))
    problems += new_mismatches(old, new, [*changes, *problems])
    return [*changes, *problems, *_added_versions(old, new, problems)]


def diff_versions(crd: InternalCRD, old: str, new: str) -> list[Change]:
    """Compare two API versions of one CRD, as seen by a client that changes nothing but its ``apiVersion``.

    Raises `ValueError` if the CRD lacks one of the versions.
    """
    return list(VersionComparison(Sampler(crd, old), Sampler(crd, new), may_be_stored=False).changes())


def _added_versions(old: InternalCRD, new: InternalCRD, problems: list[Change]) -> Iterator[Change]:
    """Yield a compatible change for each version that is added or starts to be served, unless it has ``problems``."""
    affected = {problem.affected_version for problem in problems}
    for version in new.stored.versions:
        is_new = old.stored.version(version.name) is None
        is_newly_served = version.served and version.name not in old.versions
        # A mismatch is always between the storage version and another version, so it concerns both.
        has_problems = bool(problems) if version.storage else version.name in affected
        if (is_new or is_newly_served) and not has_problems:
            message = "version added" if is_new else "version is now served"
            yield Change(new.name, None, version_path(version.name), Verdict.COMPATIBLE, message)


def _name_changes(old: InternalCRD, new: InternalCRD) -> Iterator[Change]:
    before, after = old.stored.names, new.stored.names
    for path, verdict, old_value, new_value in (
        (SPEC / "scope", Verdict.BREAKING, old.stored.scope, new.stored.scope),
        (SPEC / "names" / "kind", Verdict.BREAKING, before.kind, after.kind),
        (SPEC / "names" / "listKind", Verdict.BREAKING, before.list_kind, after.list_kind),
        (SPEC / "names" / "singular", Verdict.REVIEW, before.singular, after.singular),
    ):
        if old_value != new_value:
            yield Change(new.name, None, path, verdict, describe(str(path[-1]), old_value, new_value))
    for name, old_names, new_names in (
        ("shortNames", before.short_names, after.short_names),
        ("categories", before.categories, after.categories),
    ):
        if set(old_names) != set(new_names):
            message = describe(name, old_names or None, new_names or None)
            yield Change(new.name, None, SPEC / "names" / name, compatible_if(set(old_names) < set(new_names)), message)


def _storage_changes(old: InternalCRD, new: InternalCRD) -> Iterator[Change]:
    before, after = old.stored.storage_version.name, new.stored.storage_version.name
    if before != after:
        message = f"the storage version changed from {before} to {after}; existing objects need a migration"
        yield Change(new.name, None, version_path(after) / "storage", Verdict.REVIEW, message)
    if old.stored.version(after) is None:
        message = (
            f"this release cannot be rolled back: it adds {after} and stores objects in it, so a cluster then rejects "
            f"the old CRD; add {after} in one release, and make it the storage version in the next"
        )
        yield Change(new.name, None, version_path(after) / "storage", Verdict.REVIEW, message)
    if _conversion(old) != _conversion(new):
        before, after = old.stored.conversion["strategy"], new.stored.conversion["strategy"]
        message = "the conversion webhook changed" if before == after else describe("strategy", before, after)
        yield Change(new.name, None, SPEC / "conversion", Verdict.REVIEW, message)


def _conversion(crd: InternalCRD) -> JsonObject:
    """Return the conversion settings without the CA bundle, which is usually injected in the cluster."""
    conversion: JsonObject = deep_copy(crd.stored.conversion)
    conversion.get("webhook", {}).get("clientConfig", {}).pop("caBundle", None)
    return conversion


def _withdrawn(
    old: InternalCRD, new: InternalCRD, version: CRDVersion, stored_versions: Collection[str], checks_objects: bool
) -> Change:
    """Report that an API version was removed from a CRD or is no longer served.

    This is breaking if clients could use the version, or if objects are still stored in it.
    """
    path = version_path(version.name)
    if version.served:
        message = "version is no longer served" if new.stored.version(version.name) else "served version removed"
        return Change(new.name, None, path, Verdict.BREAKING, message, _prove_not_served(old, new, version.name))
    is_stored = version.storage or version.name in stored_versions
    verdict = Verdict.BREAKING if is_stored else compatible_if(stored_versions and checks_objects)
    message = "unserved version removed; a cluster rejects this while status.storedVersions lists it"
    if stored_versions and not is_stored:
        message = "unserved version removed"
    if verdict is Verdict.REVIEW:
        message += "; server-side apply fails for objects whose managedFields name it (check with --objects cluster:)"
    return Change(new.name, None, path, verdict, message)


def _prove_not_served(old: InternalCRD, new: InternalCRD, version: str) -> Proof | None:
    try:
        example = Sampler(old, version).sample()
    except SampleError:
        return None  # the change is breaking with or without an example
    return Proof(example, f"rejected: {new.admit(example).message}")
