"""Lists the differences between each version of a CRD and its storage version.

Without a conversion webhook, all versions read and write the same stored fields, so their schemas have to agree.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from dataclasses import replace
from typing import Final, NamedTuple

from crdkit.apimachinery.meta.paths import ANY_KEY, ROOT, FieldPath, Step, Wildcard
from crdkit.checkers.diff.changes import Aspect, Change, Proof, Verdict
from crdkit.checkers.diff.proofs import release_proofs
from crdkit.checkers.diff.release.versions import is_in_use, storage_sampler
from crdkit.checkers.diff.schema.constraints import show
from crdkit.checkers.diff.schema.schemas import merge_type, type_name
from crdkit.checkers.dry_run.crd import InternalCRD
from crdkit.checkers.samples.nodes import ANY, Node
from crdkit.checkers.samples.sampler import Sampler

_DESCRIPTIONS: Final[dict[Aspect, Callable[[Node], str]]] = {
    Aspect.TYPE: lambda node: f"the type {type_name(node.schema)}",
    Aspect.TOPOLOGY: lambda node: f"the merge strategy {merge_type(node.schema)}",
    Aspect.DEFAULT: lambda node: f"default: {show(node.schema.default)}" if node.schema.has_default else "no default",
    Aspect.NULLABLE: lambda node: f"nullable: {show(node.schema.nullable)}",
}
"""The aspects of a field in which versions have to agree, each with a function that describes it."""
_EFFECTS: Final = {
    Aspect.TYPE: "stored values can have the wrong type, which fails server-side apply",
    Aspect.TOPOLOGY: "server-side apply through one version can fail for a value that the other accepts",
    Aspect.DEFAULT: "the value depends on the version that writes the object",
    Aspect.NULLABLE: "a null can be lost",
}


class _Mismatch(NamedTuple):
    """A difference at ``path`` between a version, ``other``, and the ``storage`` version.

    ``aspect`` is `Aspect.REMOVAL` if only the storage version has the field, and `Aspect.ADDITION` if it lacks it.
    """

    other: Sampler
    storage: Sampler
    path: FieldPath
    aspect: Aspect


def new_mismatches(old: InternalCRD, new: InternalCRD, edits: Sequence[Change]) -> Iterator[Change]:
    """Yield a change for each mismatch that a release brings about. ``edits`` are its changes to single versions."""
    reported = {(edit.version, edit.path, edit.aspect) for edit in edits if edit.verdict is not Verdict.COMPATIBLE}
    storage = new.stored.storage_version.name
    old_storage = storage_sampler(old)
    old_defaults = [mismatch for mismatch in _find_mismatches(old) if _conflicting_defaults(mismatch)]
    for mismatch in _find_mismatches(new):
        name = mismatch.other.version.name
        if _has_new_default(mismatch, old, old_defaults):
            yield _default_change(mismatch)
        if not _is_new(mismatch, old_storage):
            continue
        change = _describe(mismatch, old_storage)
        if not reported & {(name, change.path, change.aspect), (storage, change.path, change.aspect)}:
            yield change


def _is_new(mismatch: _Mismatch, old_storage: Sampler) -> bool:
    """Return whether a mismatch affects the clients of the new release, and did not affect those of the old one."""
    old = old_storage.crd
    name = mismatch.other.version.name
    if is_in_use(old, name):
        return old.uses_webhook or not _existed(mismatch, old_storage)
    if is_in_use(mismatch.other.crd, name):
        return True
    # An unserved version still keeps server-side apply from setting a new field, while managedFields name it.
    is_new_field = mismatch.aspect is Aspect.REMOVAL and old_storage.root.find(mismatch.path) is None
    return is_new_field and old.stored.version(name) is not None


def _existed(mismatch: _Mismatch, old_storage: Sampler) -> bool:
    """Return whether the old release, which has no conversion webhook, had the same mismatch."""
    old = old_storage.crd
    name = mismatch.other.version.name
    own = Sampler(old, name).root.find(mismatch.path)
    counterparts = [old_storage]
    # Unlike a missing field, a differing one has the same effect whichever version is stored.
    if mismatch.aspect in _DESCRIPTIONS and mismatch.storage.version.name in old.versions:
        counterparts.append(Sampler(old, mismatch.storage.version.name))
    return any(mismatch.aspect in _differing_aspects(own, side.root.find(mismatch.path)) for side in counterparts)


def _describe(mismatch: _Mismatch, old_storage: Sampler) -> Change:
    other, storage, path, aspect = mismatch
    name = other.version.name
    storage_name = f"the storage version {storage.version.name}"
    own = other.root.find(path)
    stored = storage.root.find(path)
    if own and stored:
        difference = f"{name} has {_DESCRIPTIONS[aspect](own)} but {storage_name} has {_DESCRIPTIONS[aspect](stored)}"
        return _change(mismatch, f"{difference}, so {_EFFECTS[aspect]}")
    fields = "the arbitrary fields" if path[-1] is ANY_KEY else "this field"
    has_data = old_storage.root.find(path) is not None
    if own and has_data:
        proof = release_proofs.update_through(path, other, storage)
        return _change(mismatch, f"{storage_name} lacks {fields}, so updates delete the data", proof)
    if own:
        return _change(mismatch, f"{storage_name} lacks {fields}, so the data is never stored")
    effect = f"server-side apply cannot set the data while an object's managedFields name {name}"
    if other.version.served:
        effect = f"updates through {name} delete the data, and {effect}"
    proof = release_proofs.update_through(path, storage, other) if has_data else None
    return _change(mismatch, f"{name} lacks {fields}, so {effect}", proof)


def _change(mismatch: _Mismatch, message: str, proof: Proof | None = None) -> Change:
    path = mismatch.path
    is_lacking = mismatch.aspect in (Aspect.REMOVAL, Aspect.ADDITION)
    return Change(
        mismatch.other.crd.name,
        mismatch.other.version.name,
        path.parent if is_lacking and path[-1] is ANY_KEY else path,
        Verdict.BREAKING if proof else Verdict.REVIEW,
        message,
        proof,
        aspect=Aspect.REMOVAL if is_lacking else mismatch.aspect,
        fails_apply=mismatch.aspect is Aspect.TYPE,
    )


def _conflicting_defaults(mismatch: _Mismatch) -> list[FieldPath]:
    """Return the paths of the storage version's defaults that give objects a value which the other cannot hold."""
    if mismatch.aspect not in (Aspect.REMOVAL, Aspect.TYPE):
        return []
    return release_proofs.defaults_that_set(mismatch.path, mismatch.storage.root)


def _has_new_default(mismatch: _Mismatch, old: InternalCRD, old_defaults: Sequence[_Mismatch]) -> bool:
    """Return whether a default starts to conflict with a version that managedFields can name, served or not."""
    version = mismatch.other.version
    if not (version.served or old.stored.version(version.name)) or not _conflicting_defaults(mismatch):
        return False
    known = (earlier.path for earlier in old_defaults if earlier.other.version.name == version.name)
    return not any(map(mismatch.path.is_within, known))


def _default_change(mismatch: _Mismatch) -> Change:
    """Report a conflicting default.

    Server-side apply converts an object to each version in its managedFields, without pruning it, and fails on a field
    that the version does not declare. Every stored object has such a default, whatever its manifest says.
    """
    crd = mismatch.storage.crd
    name = mismatch.other.version.name
    storage = mismatch.storage.version.name
    targets = [Sampler(crd, version) for version in crd.versions if version != name]
    defaults = _conflicting_defaults(mismatch)
    proofs = (release_proofs.apply_again(path, mismatch.other, target) for path in defaults for target in targets)
    problem = "lacks this field" if mismatch.aspect is Aspect.REMOVAL else "has another type for this field"
    message = (
        f"{name} {problem}, and the storage version gives it a default, so server-side apply through another "
        f"version fails for the objects stored as {storage} whose managedFields name {name}"
    )
    change = _change(mismatch, message, next(filter(None, proofs), None))
    return replace(change, version=storage, fails_apply=True)


def _find_mismatches(crd: InternalCRD) -> Iterator[_Mismatch]:
    """Yield the mismatches of all versions, served or not. A CRD with a conversion webhook has none."""
    if crd.uses_webhook:
        return
    storage = storage_sampler(crd)
    for version in crd.stored.versions:
        if not version.storage:
            other = Sampler(crd, version.name)
            for path, aspect in _differences(other.root, storage.root, ROOT):
                yield _Mismatch(other, storage, path, aspect)


def _differences(own: Node | None, stored: Node | None, path: FieldPath) -> Iterator[tuple[FieldPath, Aspect]]:
    aspects = _differing_aspects(own, stored)
    yield from ((path, aspect) for aspect in aspects)
    if own and stored and own.schema is not ANY and Aspect.TYPE not in aspects:
        steps: list[Step] = [*(stored.properties | own.properties), *Wildcard]
        for step in steps:
            yield from _differences(own.child(step), stored.child(step), path / step)


def _differing_aspects(own: Node | None, stored: Node | None) -> list[Aspect]:
    """Return how a version's schema of a field differs from the storage version's. None stands for a pruned field."""
    if own is None:
        return [Aspect.REMOVAL] if stored else []
    if stored is None:
        return [Aspect.ADDITION]
    if own.schema is ANY:  # A version that preserves a field without declaring it keeps any value.
        return []
    aspects = [aspect for aspect, describe in _DESCRIPTIONS.items() if describe(own) != describe(stored)]
    return [Aspect.TYPE] if Aspect.TYPE in aspects else aspects
