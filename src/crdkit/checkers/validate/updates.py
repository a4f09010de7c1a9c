"""Decides which existing object a manifest updates, if its deploy tool updates it at all.

Only an update can violate an immutable field or a transition rule. To avoid false errors, a manifest is validated as a
create if its tool would not update the old object (`is_created`), or if the old object may not be its earlier version
(`predecessor`). `expanded` accounts for what a cluster changes.
"""

from collections.abc import Iterable, Sequence
from contextlib import suppress
from itertools import takewhile
from pathlib import PurePath
from typing import Final

from crdkit.apimachinery.meta.quantity import QuantityError, parse_quantity
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import deep_copy, items_at, string_at, value_at
from crdkit.checkers.dry_run.cluster import Method
from crdkit.checkers.manifests.parse import hooks
from crdkit.checkers.manifests.parse.documents import Document
from crdkit.checkers.manifests.parse.identity import is_crd
from crdkit.checkers.manifests.parse.origin import Tool
from crdkit.checkers.validate.plan import Step

_SYNC_OPTIONS: Final = "argocd.argoproj.io/sync-options"
_MAX_TTL_SECONDS: Final = 7 * 24 * 60 * 60
"""A Job with at most this ``ttlSecondsAfterFinished``, a week, is assumed to be gone by the next deployment.

The week is a guess at the time between two changes to a Job. With a longer TTL, the manifest is validated as an update,
so a change to the immutable template is an error.
"""
HOOKS: Final = ("helm.sh/hook", "argocd.argoproj.io/hook")
"""The annotations that make an object a hook of Helm or Argo CD."""
_KUBECTL_CREATORS: Final = ("autoscale", "client-side-apply", "create", "expose", "run")
"""The ends of the field managers with which kubectl creates an object. Its other commands only change one."""
_NOT_UPDATED: Final = {
    _SYNC_OPTIONS: ("force=true",),
    "kapp.k14s.io/update-strategy": ("always-replace", "fallback-on-replace", "skip"),
    "kustomize.toolkit.fluxcd.io/force": ("enabled",),
    "kustomize.toolkit.fluxcd.io/reconcile": ("disabled",),
    "kustomize.toolkit.fluxcd.io/ssa": ("ifnotpresent", "ignore"),
}
"""The labels and annotations, with their values, that make a tool leave an existing object alone or recreate it."""


def settings(document: Document, name: str) -> set[str]:
    """Return the comma-separated values of a label or an annotation, in lower case, if the object's tool acts on it.

    Helm acts only on its own. If the tool is not known, those of all tools count.
    """
    if document.origin.tool is Tool.HELM and not name.startswith("helm.sh/"):
        return set()
    texts = [string_at(document.value, "metadata", field, name) for field in ("annotations", "labels")]
    return {word.strip().lower() for text in texts for word in text.split(",")} - {""}


def sync_options(document: Document) -> set[str]:
    """Return the options in an object's annotation for Argo CD, such as ``serversideapply=true``, in lower case."""
    return settings(document, _SYNC_OPTIONS)


def is_hook(document: Document) -> bool:
    """Return whether the tool that deploys an object runs it as a hook."""
    return any(settings(document, name) for name in HOOKS)


def is_created(document: Document, old: Document) -> bool:
    """Return whether a deploy tool never updates an object that exists, but recreates it or leaves it alone.

    Helm and Argo CD recreate a hook, unless its delete policy removes it only after a failure. Even then, a hook that
    runs only on installation or in tests is not updated. Other objects need a setting in `_NOT_UPDATED`, or are kept as
    they are by Helm (`Document.is_create_only`).

    If the ``old`` object shows that a cluster still has an upgrade hook of a chart, only the delete policy counts.
    If it shows that kubectl applies a plain manifest, no annotation counts.
    """
    if document.origin.tool is Tool.UNKNOWN and old.is_exported and kubectl_method(old.value):
        return False
    is_upgrade_hook = document.origin.tool is Tool.HELM and hooks.events(document) & {"pre-upgrade", "post-upgrade"}
    if is_upgrade_hook and old.is_exported:
        return hooks.is_recreated(document) or document.is_create_only
    for hook in HOOKS:
        if events := settings(document, hook):
            policies = settings(document, f"{hook}-delete-policy")
            stays = policies and policies <= {"hook-failed", "hookfailed"}
            return not stays or events <= {"pre-install", "post-install", "test", "skip"}
    is_annotated = any(settings(document, name) & {*known} for name, known in _NOT_UPDATED.items())
    is_forced = document.is_create_only or is_annotated
    return is_forced and not is_crd(document.value)  # Recreating a CRD would delete its custom resources.


def kubectl_method(live: JsonObject) -> Method | None:
    """Return the method of ``kubectl apply`` that suits an object, or None if kubectl has not created or applied it."""
    entries = items_at(live, "metadata", "managedFields")
    managers = {(string_at(entry, "manager"), string_at(entry, "operation")) for entry in entries}
    if ("kubectl", "Apply") in managers:  # kubectl scale has the same name, and the operation Update.
        return Method.SERVER_SIDE
    return Method.CLIENT_SIDE if any((f"kubectl-{end}", "Update") in managers for end in _KUBECTL_CREATORS) else None


def expanded(old: JsonObject, new: JsonObject) -> JsonObject:
    """Return the old manifest of a PersistentVolumeClaim with the new size, if the claim grows.

    The server lets only a bound claim grow, and no claim is bound here. Giving the old claim the new size hides the
    change. A claim with a status comes from a cluster and is returned as it is, like an object of any other kind.
    """
    if old.get("kind") != "PersistentVolumeClaim" or old.get("status"):
        return old
    before = value_at(old, "spec", "resources", "requests", "storage")
    after = value_at(new, "spec", "resources", "requests", "storage")
    with suppress(QuantityError):  # The server reports it.
        if parse_quantity(str(after)).compare(parse_quantity(str(before))) > 0:
            old = deep_copy(old)
            old["spec"]["resources"]["requests"]["storage"] = after
    return old


def predecessor(step: Step, candidates: Sequence[Step], definitions: Iterable[Step]) -> Document | None:
    """Return the old version against which a manifest is validated as an update, or None for a create.

    ``candidates`` are existing objects and ``definitions`` are manifests of the input, all with the same kind,
    namespace and name as ``step``. For example, ``prod/web.yaml`` and ``test/web.yaml`` may both define ``web``, and
    each must be compared with its own old file. So the manifest takes the candidate with the highest `_likeness`,
    unless another manifest resembles that candidate more.
    """
    best = max(reversed(candidates), key=lambda old: _likeness(step, old), default=None)
    new = step.document
    if best is None or is_created(new, best.document) or _is_gone(best.document):
        return None
    old = best.document
    # A difference may be due to a placeholder, or to a value that was unknown in the old version and is known now.
    if old.is_approximate or new.is_approximate or (_lacks_values(old) and not _lacks_values(new)):
        return None
    updatable = (other for other in definitions if not other.document.is_create_only)
    if any(_likeness(other, best) > _likeness(step, best) for other in updatable):
        return None
    # A release that has not changed is not upgraded, so the random values of its chart stay as they are. The manifest
    # is therefore its own old version.
    is_same_release = bool(new.release_digest) and new.release_digest == old.release_digest
    return new if is_same_release else old


def _is_gone(old: Document) -> bool:
    """Return whether an old manifest is of a Job that the cluster has probably deleted after it finished.

    A suspended Job does not finish, and a Job with a UID was read from a cluster that still has it.
    """
    seconds = value_at(old.value, "spec", "ttlSecondsAfterFinished")
    if old.value.get("kind") != "Job" or not isinstance(seconds, int) or seconds > _MAX_TTL_SECONDS:
        return False
    return not (value_at(old.value, "spec", "suspend") or string_at(old.value, "metadata", "uid"))


def _lacks_values(document: Document) -> bool:
    """Return whether an object has an assumption without an alternative.

    That is so if its chart requires a value that no file supplies, for example.
    """
    return any(assumption.alternative is None for assumption in document.assumptions)


def _likeness(new: Step, old: Step) -> tuple[int, bool, bool]:
    """Return a key that is higher the more likely it is that ``old`` is the earlier version of ``new``.

    The common ending of the file paths counts first, then whether both were rendered from the same thing, and then
    whether they are equal. An object with a UID was exported from a cluster, and gets the lowest key for any manifest.
    """
    left = new.document
    right = old.document
    if string_at(right.value, "metadata", "uid"):
        return 0, False, False
    ending = common_ending(left.file, right.file.rpartition(":")[2])
    return ending, left.origin.label == right.origin.label, left.value == right.value


def common_ending(left: str, right: str) -> int:
    """Return the number of final parts that two paths have in common.

    For ``old/prod/web.yaml`` and ``new/prod/web.yaml``, that is 2. It is used to pair a moved file with its old
    version.
    """
    pairs = zip(reversed(PurePath(left).parts), reversed(PurePath(right).parts), strict=False)
    return len(list(takewhile(lambda pair: pair[0] == pair[1], pairs)))
