"""Finds the problems that a release creates between the versions of a CRD, which all share the same objects."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace

from crdkit.apiextensions.crd.model import CRDVersion
from crdkit.checkers.diff import release_proofs
from crdkit.checkers.diff.changes import Aspect, Change, Difference, Verdict
from crdkit.checkers.diff.declarations import declaration
from crdkit.checkers.diff.schemas import compare_schemas, type_name
from crdkit.checkers.dry_run.crd import CRD
from crdkit.checkers.samples.nodes import SchemaPath, format_path
from crdkit.checkers.samples.sampler import Sampler


def compare_with_others(name: str, old: CRD, new: CRD) -> Iterator[Change]:
    """Yield the ways in which a version that ``new`` starts to serve does not fit the versions that ``old`` uses.

    Fields are compared only if there is no conversion webhook.
    """
    added = Sampler(new, name)
    in_use = [version for version in old.stored.versions if version.name != name and _is_in_use(version)]
    in_use.sort(key=lambda version: not version.storage)
    yield from _missing_settings(added, in_use)
    if new.uses_webhook:
        return
    changes: dict[str, Change] = {}
    for version in in_use:
        if new.stored.version(version.name):
            other = Sampler(new, version.name)
            for change in (*_missing_fields(added, other), *_extra_fields(added, other)):
                changes.setdefault(change.path, change)
    yield from changes.values()


def _is_in_use(version: CRDVersion) -> bool:
    return version.served or version.storage


def _missing_settings(added: Sampler, others: list[CRDVersion]) -> Iterator[Change]:
    """Yield a change for each subresource or selectable field that one of ``others`` has and an added version lacks."""
    own = _settings(added.version)
    holders: dict[tuple[str, str], list[str]] = {}
    for other in others:
        for setting in _settings(other):
            if setting not in own:
                holders.setdefault(setting, []).append(other.name)
    for (path, description), names in holders.items():
        message = f"the added version lacks {description} of {', '.join(names)}"
        yield Change(added.crd.name, None, f"spec.versions[{added.version.name}].{path}", Verdict.REVIEW, message)


def _settings(version: CRDVersion) -> list[tuple[str, str]]:
    """Return the path and a description of each subresource and selectable field of a version."""
    settings = [("selectableFields", f"the selectable field {path}") for path in version.selectable_fields]
    if version.has_status:
        settings.append(("subresources.status", "the status subresource"))
    if version.scale:
        settings.append(("subresources.scale", "the scale subresource"))
    if version.scale and version.scale.label_selector_path:
        settings.append(("subresources.scale.labelSelectorPath", "the label selector for autoscalers"))
    return settings


def _missing_fields(added: Sampler, other: Sampler) -> Iterator[Change]:
    """Yield a change for each field of the version ``other`` that an added version lacks, or has with another type."""
    name, other_name = added.version.name, other.version.name
    storage = Sampler(added.crd, added.crd.stored.storage_version.name)
    for difference in compare_schemas(other.root, added.root):
        if difference.aspect is Aspect.TYPE:
            before, after = (side.root.find(difference.path) for side in (other, added))
            assert before is not None
            assert after is not None
            types = f"{type_name(after.schema)} in the added version but {type_name(before.schema)} in {other_name}"
            yield _change(difference, other, added, f"the type is {types}, and there is no conversion webhook")
        elif path := _pruned_path(difference):
            if other.version.served and storage.root.find(path) is None:
                continue  # The storage version prunes the field for clients of `other` too, which is reported there.
            message = f"the added version lacks {_pruned_part(difference)} of {other_name}"
            change = _change(difference, other, added, f"{message}, so updates through {name} delete the data")
            proof = release_proofs.update_through(path, other, added)
            yield replace(change, verdict=Verdict.BREAKING, proof=proof) if proof else change


def _extra_fields(added: Sampler, other: Sampler) -> Iterator[Change]:
    """Yield a change for each field of an added version that the version ``other`` lacks."""
    name = other.version.name
    storage = Sampler(added.crd, added.crd.stored.storage_version.name)
    for difference in compare_schemas(added.root, other.root):
        path = _pruned_path(difference)
        if not path:
            continue
        part = _pruned_part(difference)
        if storage.root.find(path) is None:
            message = f"the storage version {storage.version.name} lacks {part}, so the data is never stored"
        else:
            effects = ["server-side apply cannot set the data while an object's managedFields name that version"]
            if other.version.served:
                effects.insert(0, f"updates through {name} delete the data")
            message = f"{name} lacks {part}, so {', and '.join(effects)}"
        yield _change(difference, other, added, message)


def _pruned_path(difference: Difference) -> SchemaPath:
    """Return the path of a field that a difference prunes, or the empty path if it prunes none."""
    return difference.probe.path if difference.aspect is Aspect.REMOVAL and difference.probe else ()


def _pruned_part(difference: Difference) -> str:
    return "this field" if _pruned_path(difference) == difference.path else "the arbitrary fields"


def _change(difference: Difference, other: Sampler, added: Sampler, message: str) -> Change:
    path, declared = format_path(difference.path), declaration(difference, other.root, added.root)
    return Change(added.crd.name, added.version.name, path, Verdict.REVIEW, message, declaration=declared)


def defaults_that_break_apply(old: CRD, new: CRD) -> Iterator[Change]:
    """Yield a change for each default of the storage version that starts to be in a field that another version lacks.

    Server-side apply converts an object to each version in its managedFields, without pruning it, and fails on a field
    that the version does not declare. Every stored object has such a default, whatever its manifest says.
    """
    known = set(_undeclared_defaults(old, old))
    storage = new.stored.storage_version.name
    for name, path in _undeclared_defaults(new, old):
        if (name, path) in known:
            continue
        lacking = Sampler(new, name)
        targets = (Sampler(new, version) for version in new.versions if version != name)
        proofs = (release_proofs.apply_in_other_version(path, lacking, target) for target in targets)
        proof = next(filter(None, proofs), None)
        message = (
            f"{name} lacks this field, and the storage version gives it a default, so server-side apply through a "
            f"version that has it fails for the objects stored as {storage} whose managedFields name {name}"
        )
        verdict = Verdict.BREAKING if proof else Verdict.REVIEW
        yield Change(new.name, storage, format_path(path), verdict, message, proof)


def _undeclared_defaults(crd: CRD, previous: CRD) -> Iterator[tuple[str, SchemaPath]]:
    """Yield a version's name and a path, for each field with a default in the storage version that it lacks.

    Only versions that ``crd`` or its ``previous`` release serves count, and none do if there is a conversion webhook.
    """
    if crd.uses_webhook:
        return
    storage = Sampler(crd, crd.stored.storage_version.name)
    for version in crd.stored.versions:
        if not version.storage and (version.served or version.name in previous.versions):
            for difference in compare_schemas(storage.root, Sampler(crd, version.name).root):
                node = storage.root.find(difference.path)
                if _pruned_path(difference) == difference.path and node and node.schema.has_default:
                    yield version.name, difference.path
