"""Decides which existing object a manifest updates, if its deploy tool updates it at all.

Only an update can violate an immutable field or a transition rule. To avoid false errors, a manifest is validated as a
create if its tool would not update the old object (`is_created`), or if the old object may not be its earlier version
(`predecessor`). `expanded` and `with_ignored_fields` account for what a cluster or a tool changes.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Sequence
from contextlib import suppress
from dataclasses import replace
from itertools import takewhile
from pathlib import PurePath
from typing import Final

from crdkit.apimachinery.meta.quantity import QuantityError, parse_quantity
from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apimachinery.meta.values import deep_copy, items_at, string_at, value_at
from crdkit.apimachinery.patch.json_patch import split_pointer
from crdkit.checkers.dry_run.crd import is_crd
from crdkit.checkers.manifests.documents import Document
from crdkit.checkers.manifests.identity import group_kind
from crdkit.checkers.manifests.origin import Assumption, Tool
from crdkit.checkers.report.unchecked import Reason, Unchecked
from crdkit.checkers.validate.plan import Step

_SYNC_OPTIONS: Final = "argocd.argoproj.io/sync-options"
_JQ_STEP: Final = re.compile(r'\.([A-Za-z_]\w*+)|\.?\["([^"]*+)"\]|\."([^"]*+)"|\.?\[([0-9]*+)\]')
"""One step of a jq path: ``.name``, ``["name"]``, ``."name"``, ``[0]`` or ``[]``."""
_MAX_TTL_SECONDS: Final = 7 * 24 * 60 * 60
"""A Job with at most this ``ttlSecondsAfterFinished``, a week, is assumed to be gone by the next deployment.

The week is a guess at the time between two changes to a Job. With a longer TTL, the manifest is validated as an update,
so a change to the immutable template is an error.
"""
_HOOKS: Final = ("helm.sh/hook", "argocd.argoproj.io/hook")
"""The annotations that make an object a hook of Helm or Argo CD."""
_NOT_UPDATED: Final = {
    _SYNC_OPTIONS: ("force=true",),
    "kapp.k14s.io/update-strategy": ("always-replace", "fallback-on-replace", "skip"),
    "kustomize.toolkit.fluxcd.io/force": ("enabled",),
    "kustomize.toolkit.fluxcd.io/reconcile": ("disabled",),
    "kustomize.toolkit.fluxcd.io/ssa": ("ifnotpresent", "ignore"),
}
"""The labels and annotations, with their values, that make a tool leave an existing object alone or recreate it."""
_HONORED: Final = {
    Tool.KUSTOMIZE_CONTROLLER: ("kustomize.toolkit.fluxcd.io/",),
    Tool.HELM: ("helm.sh/",),
    Tool.HELM_CONTROLLER: ("helm.sh/",),
    Tool.ARGO_CD: ("argocd.argoproj.io/", "helm.sh/"),
}
"""The prefixes of the labels and annotations that each tool acts on. For any other tool, all of them count."""


def settings(document: Document, name: str) -> set[str]:
    """Return the comma-separated values of a label or an annotation, in lower case, if the object's tool acts on it.

    For example, ``helm.sh/hook`` has no values for an object that a Flux Kustomization deploys. The sync options
    include those that the object's Application or Flux object sets for all of its objects.
    """
    texts = []
    if name.startswith(_HONORED.get(document.origin.tool, "")):
        texts += [string_at(document.value, "metadata", field, name) for field in ("annotations", "labels")]
    if name == _SYNC_OPTIONS:
        texts += document.origin.sync_options
    return {word.strip().lower() for text in texts for word in text.split(",")} - {""}


def sync_options(document: Document) -> set[str]:
    """Return the options with which an object is applied, in lower case and in the terms of Argo CD."""
    return settings(document, _SYNC_OPTIONS)


def is_hook(document: Document) -> bool:
    """Return whether the tool that deploys an object runs it as a hook."""
    return any(settings(document, name) for name in _HOOKS)


def is_created(document: Document) -> bool:
    """Return whether a deploy tool never updates an object that exists, but recreates it or leaves it alone.

    Helm and Argo CD recreate a hook, unless its delete policy removes it only after a failure. Even then, a hook that
    runs only on installation or in tests is not updated. Other objects need a setting in `_NOT_UPDATED`, or are kept as
    they are by Helm (`Document.is_create_only`).
    """
    for hook in _HOOKS:
        if events := settings(document, hook):
            policies = settings(document, f"{hook}-delete-policy")
            stays = policies and policies <= {"hook-failed", "hookfailed"}
            return not stays or events <= {"pre-install", "post-install", "test", "skip"}
    is_annotated = any(settings(document, name) & {*known} for name, known in _NOT_UPDATED.items())
    is_forced = document.is_create_only or is_annotated
    return is_forced and not is_crd(document.value)  # Recreating a CRD would delete its custom resources.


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


def with_ignored_fields(document: Document, old: JsonObject) -> Document:
    """Return a manifest with the ``old`` values in the fields that its Application's ``ignoreDifferences`` lists.

    Argo CD sends this if the sync option ``RespectIgnoreDifferences=true`` is set. A jq expression counts only if it is
    a plain path. `jq_assumptions` deals with the other expressions.
    """
    value = document.value
    for entry in _ignored_differences(document):
        paths = [split_pointer(str(pointer)) for pointer in items_at(entry, "jsonPointers")]
        for expression in items_at(entry, "jqPathExpressions"):
            path, rest = _split_jq(str(expression))
            if not rest:
                paths.append(path)
        for path in filter(None, paths):
            value = _with_old_value(value, old, path)
    return document if value is document.value else replace(document, value=value)


def jq_assumptions(document: Document, old: JsonObject) -> Iterator[Assumption]:
    """Yield the assumption that a jq expression selects nothing, for each one that is more than a path.

    The alternative is that the expression selects everything below the path with which it begins: all ports, for
    ``.spec.ports[] | select(.port == 80)``. An expression with a second path before its first pipe, such as
    ``.spec.replicas, .spec.selector``, may select the whole object. If the alternative equals the manifest, nothing
    needs to be assumed.
    """
    for entry in _ignored_differences(document):
        for expression in map(str, items_at(entry, "jqPathExpressions")):
            path, rest = _split_jq(expression)
            if not rest:
                continue
            before_pipe = rest.partition("|")[0]
            if "," in before_pipe or "//" in before_pipe:
                path = []
            alternative = _with_old_value(document.value, old, path)
            if alternative != document.value:
                yield Assumption(Unchecked(Reason.UNSUPPORTED, f"the jq expression {expression}"), alternative)


def _ignored_differences(document: Document) -> list[Json]:
    """Return the entries of an Application's ``ignoreDifferences`` that Argo CD respects when it syncs a manifest."""
    if not document.owner or "respectignoredifferences=true" not in sync_options(document):
        return []
    entries = items_at(document.owner.value, "spec", "ignoreDifferences")
    return [entry for entry in entries if _is_selected(document.value, entry)]


def _is_selected(manifest: JsonObject, entry: Json) -> bool:
    """Return whether an entry of ``ignoreDifferences`` applies to a manifest, by group, kind, name and namespace."""
    group, kind = group_kind(manifest)
    types = (string_at(entry, "group"), group), (string_at(entry, "kind"), kind)
    names = (string_at(entry, field) in ("", string_at(manifest, "metadata", field)) for field in ("name", "namespace"))
    return all(pattern in ("*", text) for pattern, text in types) and all(names)


def _split_jq(expression: str) -> tuple[list[str], str]:
    """Return the keys and indexes with which a jq expression begins, and the rest of the expression.

    An empty key stands for all items. For example, ``.spec.ports[]? | select(.port == 80)`` gives the path
    ``["spec", "ports", ""]`` and the rest ``| select(.port == 80)``.
    """
    text = expression.strip().replace("?", "")
    path = []
    position = 0
    while step := _JQ_STEP.match(text, position):
        path.append(next(group for group in step.groups() if group is not None))
        position = step.end()
    return path, text[position:].strip()


def _with_old_value(new: Json, old: Json, path: Sequence[str]) -> Json:
    """Return ``new`` with the value that ``old`` has at a path, or without the field if ``old`` lacks it.

    In the path, a number can be an index or a key, and an empty string selects all items of a list.
    """
    if not path:
        return old
    key, *rest = path
    if isinstance(new, list) and isinstance(old, list):
        selected = [index for index in range(min(len(new), len(old))) if key in ("", str(index))]
        return [
            _with_old_value(item, old[index], rest) if index in selected else item for index, item in enumerate(new)
        ]
    if not (isinstance(new, dict) and isinstance(old, dict)):
        return new
    if key in old and (key in new or not rest):
        return new | {key: _with_old_value(new.get(key), old[key], rest)}
    return new if rest else {name: item for name, item in new.items() if name != key}


def predecessor(step: Step, candidates: Sequence[Step], definitions: Iterable[Step]) -> Document | None:
    """Return the old version against which a manifest is validated as an update, or None for a create.

    ``candidates`` are existing objects and ``definitions`` are manifests of the input, all with the same kind,
    namespace and name as ``step``. For example, ``prod/web.yaml`` and ``test/web.yaml`` may both define ``web``, and
    each must be compared with its own old file. So the manifest takes the candidate with the highest `_likeness`,
    unless another manifest resembles that candidate more.
    """
    best = max(reversed(candidates), key=lambda old: _likeness(step, old), default=None)
    new = step.document
    if best is None or is_created(new) or _is_gone(best.document):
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
    return new if is_same_release and _post_rendering(new) == _post_rendering(old) else old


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

    That is so if its chart takes values from a Secret that only the cluster has, for example.
    """
    return any(assumption.alternative is None for assumption in document.assumptions)


def _post_rendering(document: Document) -> list[Json]:
    """Return the settings with which an object's HelmRelease changes the output of Helm.

    If they have changed, the object may differ from its old version although the release has not changed.
    """
    owner = document.owner.value if document.owner else {}
    return [value_at(owner, "spec", name) for name in ("postRenderers", "commonMetadata")]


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
