"""Reports the mismatches between the versions of a CRD that the new definition has and the old definition did not.

Without a conversion webhook, all versions read and write the same stored fields, so their schemas have to agree. A
*mismatch* is a field in which a version disagrees with the storage version. For example, if v1 lacks ``spec.a`` of the
storage version v2, a client that reads an object through v1 and writes it back deletes ``spec.a``. The type, the list
or map type, the default and ``nullable`` must agree too. Constraints, such as a maximum, may differ.

Even an unserved version matters while the managedFields of an object name it, because server-side apply converts the
object to each of those versions. A `Sampler` stands for one version of one CRD, and has its schema as ``root``.
"""

from collections.abc import Callable, Iterator, Sequence
from dataclasses import replace
from typing import Final, NamedTuple

from crdkit.apimachinery.meta.paths import ANY_KEY, ROOT, FieldPath, PathStep, Wildcard
from crdkit.checkers.diff.changes import Aspect, CRDChange, Proof, Verdict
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
"""The consequence of a mismatch in each of those aspects."""


class _Mismatch(NamedTuple):
    """A difference at ``path`` between a version, ``other``, and the ``storage`` version.

    ``aspect`` is `Aspect.REMOVAL` if only the storage version has the field, and `Aspect.ADDITION` if only ``other``
    has.
    """

    other: Sampler
    storage: Sampler
    path: FieldPath
    aspect: Aspect


def new_mismatches(old: InternalCRD, new: InternalCRD, edits: Sequence[CRDChange]) -> Iterator[CRDChange]:
    """Yield a change for each mismatch that the new CRD introduces.

    ``edits`` are the changes that were already found in single versions. A mismatch that one of them reports for the
    same field and aspect, such as a field removed from v1 only, is not reported again.
    """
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
    """Return whether a mismatch affects the clients of the new CRD, and did not affect the clients of the old CRD.

    A version is *in use* if it is served or stored. If the old CRD had a conversion webhook, no mismatch affected them.
    """
    old = old_storage.crd
    name = mismatch.other.version.name
    if is_in_use(old, name):
        return old.uses_webhook or not _existed(mismatch, old_storage)
    if is_in_use(mismatch.other.crd, name):
        return True
    # While an object's managedFields name an unserved version, server-side apply cannot set a field that it lacks.
    is_new_field = mismatch.aspect is Aspect.REMOVAL and old_storage.root.find(mismatch.path) is None
    return is_new_field and old.stored.version(name) is not None


def _existed(mismatch: _Mismatch, old_storage: Sampler) -> bool:
    """Return whether the old CRD, which has no conversion webhook, had the same mismatch."""
    old = old_storage.crd
    name = mismatch.other.version.name
    own = Sampler(old, name).root.find(mismatch.path)
    counterparts = [old_storage]
    # A field that differs, unlike a missing field, has the same effect whichever version is stored. So the mismatch
    # is not new if the two versions already differed before the storage version moved.
    if mismatch.aspect in _DESCRIPTIONS and mismatch.storage.version.name in old.versions:
        counterparts.append(Sampler(old, mismatch.storage.version.name))
    return any(mismatch.aspect in _differing_aspects(own, side.root.find(mismatch.path)) for side in counterparts)


def _describe(mismatch: _Mismatch, old_storage: Sampler) -> CRDChange:
    """Return the change that explains a mismatch and its effect.

    A field that one of the two versions lacks is breaking if the old storage version has the field, so that objects may
    hold data in it, and an example shows an update deleting that data. Any other mismatch needs review.
    """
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


def _change(mismatch: _Mismatch, message: str, proof: Proof | None = None) -> CRDChange:
    """Return the change for a mismatch, which is breaking if there is a ``proof``, and otherwise needs review.

    A missing field is reported as a removal whichever version lacks it. Missing map values are reported at the map.
    """
    path = mismatch.path
    is_lacking = mismatch.aspect in (Aspect.REMOVAL, Aspect.ADDITION)
    return CRDChange(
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
    """Return the paths of the storage version's defaults that set a field which the other version cannot hold.

    The other version cannot hold a field that it lacks, or for which it has another type.
    """
    if mismatch.aspect not in (Aspect.REMOVAL, Aspect.TYPE):
        return []
    return release_proofs.defaults_that_set(mismatch.path, mismatch.storage.root)


def _has_new_default(mismatch: _Mismatch, old: InternalCRD, old_defaults: Sequence[_Mismatch]) -> bool:
    """Return whether a mismatch has a conflicting default that the old CRD did not have at that field or a parent.

    ``old_defaults`` are the old CRD's mismatches with such defaults. A version that is new and unserved does not count,
    because no managedFields can name it.
    """
    version = mismatch.other.version
    if not (version.served or old.stored.version(version.name)) or not _conflicting_defaults(mismatch):
        return False
    known = (earlier.path for earlier in old_defaults if earlier.other.version.name == version.name)
    return not any(map(mismatch.path.is_within, known))


def _default_change(mismatch: _Mismatch) -> CRDChange:
    """Return the change for a default of the storage version that another version cannot hold.

    Server-side apply converts an object to each version in its managedFields, without pruning it, and fails on a field
    that the version does not declare. A default puts that field in stored objects even if no client ever set it.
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
    """Yield the path and the aspect of each mismatch at or below ``path``.

    ``own`` is a version's schema of the field, and ``stored`` is the storage version's. The fields inside are not
    compared if the types differ, or if the version keeps any value there.
    """
    aspects = _differing_aspects(own, stored)
    yield from ((path, aspect) for aspect in aspects)
    if own and stored and own.schema is not ANY and Aspect.TYPE not in aspects:
        steps: list[PathStep] = [*(stored.properties | own.properties), *Wildcard]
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
