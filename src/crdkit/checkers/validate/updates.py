"""Decides which existing object a manifest updates, if its deploy tool updates it at all."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from contextlib import suppress
from itertools import takewhile
from pathlib import PurePath
from typing import Final

from crdkit.apimachinery.meta.quantity import QuantityError, parse_quantity
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import deep_copy, string_at, value_at
from crdkit.checkers.dry_run.crd import is_crd
from crdkit.checkers.manifests.documents import Document
from crdkit.checkers.manifests.origin import Tool
from crdkit.checkers.validate.plan import Step

_HOOKS: Final = ("helm.sh/hook", "argocd.argoproj.io/hook")
_NOT_UPDATED: Final = {
    "argocd.argoproj.io/sync-options": ("force=true",),
    "kapp.k14s.io/update-strategy": ("always-replace", "fallback-on-replace", "skip"),
    "kustomize.toolkit.fluxcd.io/force": ("enabled",),
    "kustomize.toolkit.fluxcd.io/reconcile": ("disabled",),
    "kustomize.toolkit.fluxcd.io/ssa": ("ifnotpresent", "ignore"),
}
"""The labels and annotations with which an existing object is left alone, or is recreated if an update fails."""
_HONORED: Final = {
    Tool.KUSTOMIZE_CONTROLLER: ("kustomize.toolkit.fluxcd.io/",),
    Tool.HELM_CONTROLLER: ("helm.sh/",),
    Tool.ARGO_CD: ("argocd.argoproj.io/", "helm.sh/"),
}
"""The prefixes of those that a tool acts on. If it is not known, all count."""


def settings(document: Document, name: str) -> set[str]:
    """Return the words, in lower case, of a label or an annotation that the tool which deploys an object acts on."""
    texts = [string_at(document.value, "metadata", field, name) for field in ("annotations", "labels")]
    texts = texts if name.startswith(_HONORED.get(document.origin.tool, "")) else []
    texts += document.origin.sync_options if name.endswith("/sync-options") else ()
    return {word.strip().lower() for text in texts for word in text.split(",")} - {""}


def is_created(document: Document) -> bool:
    """Return whether the tool that deploys an object creates it, or does nothing, even though it exists."""
    for hook in _HOOKS:
        if events := settings(document, hook):
            policies = settings(document, f"{hook}-delete-policy")
            stays = policies and policies <= {"hook-failed", "hookfailed"}
            return not stays or events <= {"pre-install", "post-install", "test", "skip"}
    is_forced = document.is_kept or any(settings(document, name) & {*known} for name, known in _NOT_UPDATED.items())
    return is_forced and not is_crd(document.value)  # Recreating a CRD would delete its custom resources.


def expanded(old: JsonObject, new: JsonObject) -> JsonObject:
    """Return the earlier manifest of a claim with its new size if that is larger, since a bound claim can grow."""
    if old.get("kind") != "PersistentVolumeClaim" or old.get("status"):
        return old
    before, after = (value_at(it, "spec", "resources", "requests", "storage") for it in (old, new))
    with suppress(QuantityError):  # The server reports it.
        if parse_quantity(str(after)).compare(parse_quantity(str(before))) > 0:
            old = deep_copy(old)
            old["spec"]["resources"]["requests"]["storage"] = after
    return old


def predecessor(step: Step, candidates: Sequence[Step], rivals: Iterable[Step]) -> Step | None:
    """Return the existing object that a manifest updates, unless one of its ``rivals`` has a better claim to it.

    All have the same name. Examples and environments often share one, so each is compared with its own earlier self.
    """
    best = max(reversed(candidates), key=lambda old: _likeness(step, old), default=None)
    if best is None or is_created(step.document) or best.document.is_uncertain > step.document.is_uncertain:
        return None
    rivals = (rival for rival in rivals if not rival.document.is_kept)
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
