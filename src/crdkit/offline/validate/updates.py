"""Decides which existing object a manifest updates, if its deploy tool updates it at all."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from itertools import takewhile
from pathlib import PurePath
from typing import Final

from crdkit.manifests.documents import Document
from crdkit.meta.values import string_at
from crdkit.offline.dry_run.crd import is_crd
from crdkit.offline.validate.plan import Step

_HOOKS: Final = {
    "helm.sh/hook": "helm.sh/hook-delete-policy",
    "argocd.argoproj.io/hook": "argocd.argoproj.io/hook-delete-policy",
}
_NOT_UPDATED: Final = {
    "argocd.argoproj.io/sync-options": ("force=true",),
    "kapp.k14s.io/update-strategy": ("always-replace", "fallback-on-replace", "skip"),
    "kustomize.toolkit.fluxcd.io/force": ("enabled",),
    "kustomize.toolkit.fluxcd.io/reconcile": ("disabled",),
    "kustomize.toolkit.fluxcd.io/ssa": ("ifnotpresent", "ignore"),
}
"""The labels and annotations with which an existing object is left alone, or is recreated if an update fails."""


def is_created(document: Document) -> bool:
    """Return whether the tool that deploys an object creates it, or does nothing, even though it exists."""

    def values(name: str) -> set[str]:
        texts = (string_at(document.value, "metadata", field, name) for field in ("annotations", "labels"))
        return {word.strip().lower() for text in texts for word in text.split(",")} - {""}

    for hook, policy in _HOOKS.items():
        if events := values(hook):
            stays = values(policy) and values(policy) <= {"hook-failed", "hookfailed"}
            return not stays or events <= {"pre-install", "post-install", "test", "skip"}
    is_forced = document.origin.is_forced or any(values(name) & {*known} for name, known in _NOT_UPDATED.items())
    return is_forced and not is_crd(document.value)  # Recreating a CRD would delete its custom resources.


def predecessor(step: Step, candidates: Sequence[Step], rivals: Iterable[Step]) -> Step | None:
    """Return the existing object that a manifest updates, unless one of its ``rivals`` has a better claim to it.

    All have the same name. Examples and environments often share one, so each is compared with its own earlier self.
    """
    best = max(reversed(candidates), key=lambda old: _likeness(step, old), default=None)
    if best is None or is_created(step.document):
        return None
    return None if any(_likeness(rival, best) > _likeness(step, best) for rival in rivals) else best


def _likeness(new: Step, old: Step) -> tuple[int, bool, bool]:
    """Return how alike the files, the origins and the contents of two objects are. One from a cluster is like none."""
    left, right = new.document, old.document
    if string_at(right.value, "metadata", "uid"):
        return 0, False, False
    ending = common_ending(left.file, right.file.rpartition(":")[2])
    return ending, left.origin.label == right.origin.label, left.value == right.value


def common_ending(left: str, right: str) -> int:
    """Return the number of final parts that two paths have in common."""
    pairs = zip(reversed(PurePath(left).parts), reversed(PurePath(right).parts), strict=False)
    return len(list(takewhile(lambda pair: pair[0] == pair[1], pairs)))
