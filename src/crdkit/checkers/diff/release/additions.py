"""Finds what clients cannot use in a version or a list that a release adds."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Final

from crdkit.apiextensions.schema.field_paths import scale_field
from crdkit.apiextensions.schema.list_types import is_set_of_objects
from crdkit.apimachinery.meta.paths import ANY_ITEM, ROOT, FieldPath
from crdkit.checkers.diff.changes import Aspect, Change, Proof, Verdict, version_path
from crdkit.checkers.diff.proofs import release_proofs
from crdkit.checkers.diff.release.versions import SCALE, STATUS_SUBRESOURCE, is_in_use, storage_sampler
from crdkit.checkers.dry_run.crd import InternalCRD
from crdkit.checkers.samples.nodes import Node
from crdkit.checkers.samples.sampler import Sampler

_SCALE_FIELDS: Final = {
    "specReplicasPath": "the field for desired replicas",
    "statusReplicasPath": "the field for observed replicas",
    "labelSelectorPath": "the label selector for autoscalers",
}


def missing_settings(old: InternalCRD, added: Sampler) -> Iterator[Change]:
    """Yield a change for each subresource or selectable field that ``old`` offers and an added version lacks."""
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
            yield Change(old.name, None, version_path(name).join(path), Verdict.REVIEW, message)


def _settings(sampler: Sampler, *, shares_fields: bool) -> list[tuple[FieldPath, str]]:
    """Return the path and a description of each subresource, working scale path and selectable field of a version.

    ``shares_fields`` says that a field has the same path in all versions, so that the scale paths must be equal.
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


def added_sets(old: InternalCRD, new: Sampler) -> Iterator[Change]:
    """Yield a change for each set of objects in a served version that was not a list in that version of ``old``."""
    name = new.version.name
    previous = Sampler(old, name) if name in old.versions else None
    for path in _sets_of_objects(new.root, ROOT):
        node = previous.root.find(path) if previous else None
        if node and node.schema.type == "array":
            continue
        proof = _prove_set(path, old, previous, new)
        yield Change(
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
    if is_set_of_objects(node.schema):
        yield path
    for step, child in node.children.items():
        yield from _sets_of_objects(child, path / step)


def _prove_set(path: FieldPath, old: InternalCRD, previous: Sampler | None, new: Sampler) -> Proof | None:
    """Prove that server-side apply fails for an existing object, whose list has a default or has items already."""
    if previous is None and new.crd.uses_webhook:
        return None
    source = previous or storage_sampler(old)
    defaults = release_proofs.defaults_that_set(path / ANY_ITEM, new.root)
    proofs = (release_proofs.apply_again(default, source, new) for default in defaults)
    return release_proofs.apply_list(path, source, new) or next(filter(None, proofs), None)
