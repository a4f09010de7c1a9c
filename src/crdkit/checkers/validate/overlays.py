"""Decides which objects share a cluster, and which context each cluster takes from the others.

An *overlay* is a kustomization or a chart. Each is a cluster of its own, because
``prod`` and ``test`` may define the same Namespace differently. *Plain* manifests belong to no overlay. A *left-out*
manifest lies below a kustomization that does not list it, and counts as plain.

*Context* is the objects that affect others: CRDs, Namespaces, policies and classes. An overlay uses its own context
first. Next it borrows the context of the plain manifests, and of overlays that have nothing but context. From other
overlays it borrows only CRDs, PriorityClasses and RuntimeClasses, without which its objects could not be checked or
would be rejected. For example, an application gets its CRD from the overlay that installs the operator.
"""

from collections.abc import Collection, Iterator, Sequence
from dataclasses import replace
from itertools import chain
from pathlib import PurePath
from typing import Final, NamedTuple

from crdkit.apimachinery.meta.grouping import grouped
from crdkit.apimachinery.meta.values import string_at, value_at
from crdkit.checkers.manifests.find.files import relative_path
from crdkit.checkers.manifests.parse.documents import Document
from crdkit.checkers.manifests.parse.identity import GroupKind, ObjectKey, is_crd
from crdkit.checkers.manifests.parse.origin import NO_OVERLAY, Overlay
from crdkit.checkers.validate import updates, workloads
from crdkit.checkers.validate.plan import Role, Stage, Step

_PERMISSIVE_KINDS: Final = ("CustomResourceDefinition", "PriorityClass", "RuntimeClass")
"""The kinds that every cluster borrows from other overlays, since their absence would cause false results.

For example, a pod is rejected if its PriorityClass is missing. A policy is not among them: a borrowed policy would
reject objects for which it was never meant.
"""
_KINDS_WITH_PODS: Final = (GroupKind("", "Pod"), *workloads.CONTROLLERS)
"""The kinds to which the Pod Security level of a Namespace matters."""


class Contents(NamedTuple):
    """The objects of one cluster."""

    checked: list[Step]
    """The manifests of the input that are checked in this cluster."""
    existing: list[Step]
    """The context that exists already."""
    borrowed: dict[ObjectKey, Step]
    """The context that comes from other overlays and from plain manifests."""


def assign(steps: Sequence[Step]) -> list[Step]:
    """Return the steps, each with the overlay in which it is checked.

    A directory of plain manifests becomes an overlay if another directory defines the same context differently. An
    existing object joins the overlay with which it is to be compared. That is usually its own, but an object of
    ``envs/prod`` joins ``clusters/prod`` if the change has moved the directory there.
    """
    checked = [step for step in steps if step.role is Role.CHECKED]
    directories = _conflicting_directories(checked)
    new = {_own_overlay(step, directories) for step in checked}
    old = {step.overlay for step in steps if step.role is not Role.CHECKED} - {NO_OVERLAY}
    successors = {overlay: _successor(overlay, old, new) for overlay in old}
    assigned = []
    for step in steps:
        if step.role is Role.CHECKED:
            overlay = _own_overlay(step, directories)
        else:
            overlay = successors.get(step.overlay, NO_OVERLAY)
        assigned.append(step if overlay == step.overlay else _moved(step, overlay))
    return assigned


def _moved(step: Step, overlay: Overlay) -> Step:
    return step._replace(document=replace(step.document, origin=step.document.origin._replace(overlay=overlay)))


def _own_overlay(step: Step, conflicting_directories: Collection[PurePath]) -> Overlay:
    """Return the overlay of a manifest. A plain file gets the nearest conflicting directory above it, if any."""
    if conflicting_directories and step.overlay == NO_OVERLAY:
        for parent in PurePath(step.document.file).parents:
            if parent in conflicting_directories:
                return Overlay(relative_path(str(parent)))
    return step.overlay


def _conflicting_directories(steps: Sequence[Step]) -> set[PurePath]:
    """Return the directories whose plain manifests define the same context object differently.

    For example, ``prod/`` and ``test/`` may give one Namespace different labels. They cannot be meant for one cluster.
    """
    found = set()
    plain = [step for step in steps if step.is_context and step.overlay == NO_OVERLAY]
    for definitions in grouped(plain, lambda step: step.key).values():
        directories = {PurePath(step.document.file).parent for step in definitions}
        if len(directories) > 1 and not _agree(definitions):
            found |= directories
    return found


def _successor(overlay: Overlay, old: Collection[Overlay], new: set[Overlay]) -> Overlay:
    """Return the overlay of the input with which the objects of an ``old`` overlay are compared.

    That is the same overlay if it still exists. If it was moved, as from ``envs/prod`` to ``clusters/prod``, it is the
    added overlay whose path has the longest ending in common with the old path.

    Otherwise the old overlay is returned, which matches no cluster, so its objects are not compared. But if it is the
    only old overlay, the result is usually `NO_OVERLAY`, whose objects exist in every cluster.
    """
    if overlay in new:
        return overlay
    added = [other for other in sorted(new.difference(old)) if other._replace(path=overlay.path) == overlay]
    best = max(added, key=lambda other: updates.common_ending(overlay.path, other.path), default=NO_OVERLAY)
    if updates.common_ending(overlay.path, best.path):
        return best
    has_other_values = any(other.path == overlay.path for other in new)
    # A single old overlay, as with --against DIRECTORY, describes the cluster of the whole input. It does not if it is
    # a chart that the input renders with other value files.
    if len(old) == 1 and not has_other_values:
        return NO_OVERLAY
    return overlay


def clusters(steps: Sequence[Step]) -> Iterator[Contents]:
    """Yield the contents of each cluster, so that every checked step is in exactly one."""
    old = [step for step in steps if step.role is not Role.CHECKED]
    checked = grouped([step for step in steps if step.role is Role.CHECKED], lambda step: step.overlay)
    existing = grouped(old, lambda step: step.overlay)
    context = [step for step in chain(old, *checked.values()) if step.is_context]
    candidates = grouped(context, lambda step: step.key)
    shared = _shared_context(checked)
    old_keys = {step.key for step in old}
    steps_by_key = grouped([step for step in steps if step.key in old_keys], lambda step: step.key)
    for members in _overlays_by_cluster(checked, existing):
        own_new = []
        for member in members:
            own_new += [
                step._replace(previous=_previous(step, steps_by_key[step.key])) if step.key in old_keys else step
                for step in checked[member]
            ]
        first = members[0]
        own_old = list(existing.get(NO_OVERLAY, []))
        if first != NO_OVERLAY:
            own_old += existing.get(first, [])
        available = _agreed_context(candidates, {step.key for step in own_old}, is_plain=first.is_plain) | shared
        borrowed = {
            key: step._replace(has_variants=_has_variants(step, candidates[key])) for key, step in available.items()
        }
        yield Contents(own_new, [step for step in own_old if step.is_context], borrowed)


def _previous(step: Step, same_name: Sequence[Step]) -> Document | None:
    """Return the old version of an ordinary object, or None if its manifest is validated as a create.

    ``same_name`` has all steps with the object's kind, namespace and name. An old object of the step's own overlay is
    preferred. Without one, a plain manifest may update any object, and any manifest may update a plain one.
    """
    if step.is_context or not step.key.name:
        return None
    old = [other for other in same_name if other.role is Role.EXISTING]
    new = [other for other in same_name if other.role is Role.CHECKED]
    if in_same_overlay := [other for other in old if other.overlay == step.overlay]:
        return updates.predecessor(step, in_same_overlay, [other for other in new if other.overlay == step.overlay])
    candidates = [other for other in old if step.overlay.is_plain or other.overlay == NO_OVERLAY]
    return updates.predecessor(step, candidates, new)


def _overlays_by_cluster(checked: dict[Overlay, list[Step]], existing: Collection[Overlay]) -> list[list[Overlay]]:
    """Return the overlays of each cluster.

    An overlay with context or old objects of its own gets its own cluster. The other overlays would get identical
    clusters, so they share one to save time. Left-out manifests share a separate one, since they borrow more.
    """

    def cluster(overlay: Overlay) -> tuple[bool, Overlay | None]:
        if overlay == NO_OVERLAY or overlay in existing or any(step.is_context for step in checked[overlay]):
            return overlay.is_plain, overlay
        return overlay.is_plain, None

    return list(grouped(checked, cluster).values())


def _shared_context(checked: dict[Overlay, list[Step]]) -> dict[ObjectKey, Step]:
    """Return the context that every cluster gets. For one object, a plain manifest wins over an overlay.

    It comes from the plain manifests, and from each overlay that has only context. For example, a kustomization with
    nothing but policies would be pointless unless it were meant for the objects of other overlays.
    """
    steps = []
    for overlay, own in checked.items():
        if not overlay.is_plain and all(step.is_context for step in own):
            steps += own
    steps += checked.get(NO_OVERLAY, [])
    return {step.key: step for step in steps if step.is_context}


def _agreed_context(
    candidates: dict[ObjectKey, list[Step]], existing: Collection[ObjectKey], *, is_plain: bool
) -> dict[ObjectKey, Step]:
    """Return the context that a cluster borrows from all other overlays. ``candidates`` has each object's manifests.

    Every cluster gets CRDs, PriorityClasses and RuntimeClasses. A cluster of plain manifests (``is_plain``) also gets
    any other context on which the overlays agree. An object in ``existing``, which the cluster has already, is borrowed
    only if the input has a new version of it. Left-out manifests are a last resort, and only for the three kinds.
    """
    found = {}
    for key, steps in candidates.items():
        deployed = [step for step in steps if not step.overlay.is_left_out]
        new = [step for step in deployed if step.role is Role.CHECKED]
        if key in existing and not new:
            continue
        if key.group_kind.kind in _PERMISSIVE_KINDS:
            found[key] = (deployed or steps)[-1]
        elif is_plain and (chosen := new or deployed) and _agree(chosen):
            found[key] = chosen[-1]
    return found


def _has_variants(step: Step, others: Sequence[Step]) -> bool:
    """Return whether a step is an overlay's CRD, and ``others`` from the input give that CRD different versions.

    A cluster that borrows the CRD may then get the wrong schema, so its custom resources count as checked in part.
    """
    if not is_crd(step.document.value) or step.overlay == NO_OVERLAY:
        return False
    versions = value_at(step.document.value, "spec", "versions")
    definitions = [other for other in others if other.role is Role.CHECKED and not other.overlay.is_left_out]
    return any(value_at(definition.document.value, "spec", "versions") != versions for definition in definitions)


def _agree(steps: Sequence[Step]) -> bool:
    """Return whether some manifests are identical."""
    return all(step.document.value == steps[0].document.value for step in steps)


def unapplied(all_contents: Sequence[Contents]) -> list[str]:
    """Return the files with a policy binding or a Pod Security level that has not reached some other cluster.

    The report says so, since the overlays may share a real cluster. A Namespace's level matters only to a cluster with
    pods or workloads in that namespace.
    """
    restrictions = [step for contents in all_contents for step in contents.checked if _is_restriction(step)]
    files = set()
    for checked, existing, borrowed in all_contents:
        ordinary = [step.key for step in checked if not step.is_context]
        if not (ordinary and restrictions):
            continue
        present = {step.key for step in chain(checked, existing)}.union(borrowed)
        namespaces_with_pods = {key.namespace for key in ordinary if key.group_kind in _KINDS_WITH_PODS}
        for restriction in restrictions:
            is_relevant = restriction.stage is Stage.BINDING or restriction.key.name in namespaces_with_pods
            if is_relevant and restriction.key not in present:
                files.add(restriction.subject.file)
    return sorted(files)


def _is_restriction(step: Step) -> bool:
    """Return whether a step is a deployed policy binding, or a deployed Namespace that enforces Pod Security."""
    level = string_at(step.document.value, "metadata", "labels", "pod-security.kubernetes.io/enforce")
    is_enforcing = step.key.group_kind.kind == "Namespace" and level not in ("", "privileged")
    return (step.stage is Stage.BINDING or is_enforcing) and not step.overlay.is_left_out
