"""Decides which objects share a cluster, and what each cluster takes from the others.

An overlay is a kustomization, a chart or a tree of Flux Kustomizations. Its *context* is the objects that affect
others: CRDs, Namespaces, policies and classes. An overlay sees its own context first, then that of the plain manifests,
and last the CRDs and classes of other overlays, which can only permit more.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator, Sequence
from dataclasses import replace
from pathlib import PurePath
from typing import Final, NamedTuple

from crdkit.apimachinery.meta.values import string_at
from crdkit.checkers.dry_run.crd import is_crd
from crdkit.checkers.manifests.documents import Document
from crdkit.checkers.manifests.files import relative_path
from crdkit.checkers.manifests.identity import GroupKind, ObjectKey
from crdkit.checkers.manifests.origin import NO_OVERLAY, Overlay
from crdkit.checkers.validate import updates, workloads
from crdkit.checkers.validate.plan import Role, Stage, Step, grouped

_PERMISSIVE_KINDS: Final = ("CustomResourceDefinition", "PriorityClass", "RuntimeClass")
_KINDS_WITH_PODS: Final = (GroupKind("", "Pod"), *workloads.CONTROLLERS)


class Contents(NamedTuple):
    """The objects of one cluster."""

    checked: list[Step]
    existing: list[Step]
    """The context that exists already."""
    borrowed: dict[ObjectKey, Step]
    """The context that comes from other overlays and from plain manifests."""


def assign(steps: Sequence[Step]) -> list[Step]:
    """Return the steps, each with the overlay in which it is checked.

    Directories of plain manifests that define an object differently are overlays too. An existing object belongs to
    the overlay that has taken the place of its own.
    """
    directories = _rival_directories([step for step in steps if step.role is Role.CHECKED])

    def own_overlay(step: Step) -> Overlay:
        parents = PurePath(step.document.file).parents if directories and step.overlay == NO_OVERLAY else ()
        return next((Overlay(relative_path(str(it))) for it in parents if it in directories), step.overlay)

    new = {own_overlay(step) for step in steps if step.role is Role.CHECKED}
    old = {step.overlay for step in steps if step.role is not Role.CHECKED} - {NO_OVERLAY}
    successors = {overlay: _successor(overlay, old, new) for overlay in old}
    return [
        _moved(step, own_overlay(step) if step.role is Role.CHECKED else successors.get(step.overlay, NO_OVERLAY))
        for step in steps
    ]


def _moved(step: Step, overlay: Overlay) -> Step:
    if overlay == step.overlay:
        return step
    return step._replace(document=replace(step.document, origin=step.document.origin._replace(overlay=overlay)))


def _rival_directories(steps: Sequence[Step]) -> set[PurePath]:
    found = set()
    plain = [step for step in steps if step.is_context and step.overlay == NO_OVERLAY]
    for rivals in grouped(plain, lambda step: step.key).values():
        directories = {PurePath(step.document.file).parent for step in rivals}
        if len(directories) > 1 and not _agree(rivals):
            found |= directories
    return found


def _successor(overlay: Overlay, old: Collection[Overlay], new: set[Overlay]) -> Overlay:
    """Return an old overlay itself if it still exists, or else the added one whose path ends most like its own."""

    def common_ending(other: Overlay) -> int:
        return updates.common_ending(overlay.path, other.path)

    if overlay in new:
        return overlay
    added = [it for it in sorted(new.difference(old)) if it._replace(path=overlay.path) == overlay]
    if common_ending(best := max(added, key=common_ending, default=NO_OVERLAY)):
        return best
    has_other_values = any(it.path == overlay.path for it in new)
    return NO_OVERLAY if len(old) == 1 and not has_other_values else overlay  # One describes the cluster of all input.


def clusters(steps: Sequence[Step]) -> Iterator[Contents]:
    """Yield the contents of each cluster, so that every checked step is in exactly one."""
    old = [step for step in steps if step.role is not Role.CHECKED]
    checked = grouped([step for step in steps if step.role is Role.CHECKED], lambda step: step.overlay)
    existing = grouped(old, lambda step: step.overlay)
    context = [step for step in (*old, *(step for own in checked.values() for step in own)) if step.is_context]
    candidates, shared = grouped(context, lambda step: step.key), _shared_context(checked)
    steps_by_key = grouped(steps, lambda step: step.key)
    checked = {overlay: _with_predecessors(own, steps_by_key) for overlay, own in checked.items()}
    for members in _overlays_by_cluster(checked, existing):
        first = members[0]
        own_old = existing.get(NO_OVERLAY, []) + (existing.get(first, []) if first != NO_OVERLAY else [])
        borrowed = _agreed_context(candidates, {step.key for step in own_old}, is_plain=first.is_plain) | shared
        yield Contents(
            [step for member in members for step in checked[member]],
            [step for step in own_old if step.is_context],
            {key: step._replace(is_disputed=_is_disputed(step, candidates[key])) for key, step in borrowed.items()},
        )


def _with_predecessors(steps: Sequence[Step], by_key: dict[ObjectKey, list[Step]]) -> list[Step]:
    """Give each ordinary object the one that it updates: that of its own overlay, or else one that it can reach."""

    def is_reachable(step: Step, old: Step) -> bool:
        old_name, name = (it.document.origin.label.partition(" in ")[0] for it in (old, step))
        is_gone = not any(it.role is Role.CHECKED and it.overlay == old.overlay for it in by_key[step.key])
        is_same_release = is_gone and old_name == name != "" and old.overlay.variant == step.overlay.variant
        return step.overlay.is_plain or old.overlay == NO_OVERLAY or is_same_release

    def previous(step: Step) -> Document | None:
        old = [it for it in by_key[step.key] if it.role is Role.EXISTING and step.key.name and not step.is_context]
        own = [it for it in old if it.overlay == step.overlay]
        new = (it for it in by_key[step.key] if it.role is Role.CHECKED and (not own or it.overlay == step.overlay))
        found = updates.predecessor(step, own or [it for it in old if is_reachable(step, it)], new)
        return found.document if found else None

    return [step._replace(previous=previous(step)) for step in steps]


def _overlays_by_cluster(checked: dict[Overlay, list[Step]], existing: Collection[Overlay]) -> list[list[Overlay]]:
    """Group the overlays. Those without context or history of their own share a cluster, which saves time."""

    def cluster(overlay: Overlay) -> tuple[bool, Overlay | None]:
        is_distinct = overlay == NO_OVERLAY or overlay in existing or any(step.is_context for step in checked[overlay])
        return overlay.is_plain, overlay if is_distinct else None

    return list(grouped(checked, cluster).values())


def _shared_context(checked: dict[Overlay, list[Step]]) -> dict[ObjectKey, Step]:
    """Return the context for all clusters: that of overlays that have nothing else, and that of plain manifests."""
    meant_for_others = [
        step
        for overlay, own in checked.items()
        if not overlay.is_plain and all(step.is_context for step in own)
        for step in own
    ]
    return {step.key: step for step in (*meant_for_others, *checked.get(NO_OVERLAY, ())) if step.is_context}


def _agreed_context(
    candidates: dict[ObjectKey, list[Step]], existing: Collection[ObjectKey], *, is_plain: bool
) -> dict[ObjectKey, Step]:
    """Return the permissive context of all overlays. Plain manifests also take whatever the overlays agree on."""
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


def _is_disputed(step: Step, others: Sequence[Step]) -> bool:
    def versions(crd: Step) -> object:
        return spec.get("versions") if isinstance(spec := crd.document.value.get("spec"), dict) else None

    rivals = (it for it in others if it.role is Role.CHECKED and not it.overlay.is_left_out)
    is_borrowed_crd = is_crd(step.document.value) and step.overlay != NO_OVERLAY
    return is_borrowed_crd and any(versions(rival) != versions(step) for rival in rivals)


def _agree(steps: Sequence[Step]) -> bool:
    return all(step.document.value == steps[0].document.value for step in steps)


def unapplied(all_contents: Sequence[Contents]) -> list[str]:
    """Return the files whose policies or Pod Security levels some objects are not checked against."""
    files = set()
    restrictions = [step for contents in all_contents for step in contents.checked if _is_restriction(step)]
    for checked, existing, borrowed in all_contents if restrictions else ():
        ordinary = [step.key for step in checked if not step.is_context]
        present = {*borrowed, *(step.key for step in (*checked, *existing))}
        with_pods = {key.namespace for key in ordinary if key.group_kind in _KINDS_WITH_PODS}
        for rule in restrictions if ordinary else ():
            if rule.key not in present and (rule.stage is Stage.BINDING or rule.key.name in with_pods):
                files.add(rule.subject.file)
    return sorted(files)


def _is_restriction(step: Step) -> bool:
    level = string_at(step.document.value, "metadata", "labels", "pod-security.kubernetes.io/enforce")
    is_enforcing = step.key.group_kind.kind == "Namespace" and level not in ("", "privileged")
    return (step.stage is Stage.BINDING or is_enforcing) and not step.overlay.is_left_out
