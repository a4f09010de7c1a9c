"""Follows the references between the objects of Flux and of Argo CD: sources, ``dependsOn``, values and projects.

A reference whose target is not in the input gets a warning, since the target may exist only in the cluster. Objects
that wait for each other get an error. To find those, each object has two *events*, being applied and being ready, and
`_order` says which event waits for which.
"""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Iterator, Sequence
from dataclasses import replace
from difflib import SequenceMatcher
from itertools import chain
from pathlib import PurePath
from typing import Final, NamedTuple

from crdkit.apimachinery.meta import paths
from crdkit.apimachinery.meta.grouping import grouped
from crdkit.apimachinery.meta.paths import SPEC, FieldPath
from crdkit.apimachinery.meta.types import Json
from crdkit.apimachinery.meta.values import items_at, string_at, value_at
from crdkit.checkers.manifests.origin import Tool
from crdkit.checkers.report.findings import Finding, field_text
from crdkit.checkers.validate.assumptions import relation_finding
from crdkit.checkers.validate.plan import Step

_FLUX: Final = ".toolkit.fluxcd.io"
_ARGO: Final = "argoproj.io"
_MIN_SIMILARITY: Final = 0.85
"""The ratio of `difflib` from which a name counts as a misspelling. ``flux-sytem`` has 0.95 with ``flux-system``.

The threshold is a guess, which lies above related names: ``infra-base`` has 0.8 with ``infra-apps``. A name below it
gets no suggestion.
"""
_SOURCE_FIELDS: Final = {
    "Kustomization": (SPEC / "sourceRef",),
    "HelmRelease": (SPEC / "chart" / "spec" / "sourceRef", SPEC / "chartRef"),
    "HelmChart": (SPEC / "sourceRef",),
}
"""The fields in which each of Flux's kinds names its source."""


class _Target(NamedTuple):
    """The object that a reference names. An empty namespace may be set later, and so matches any."""

    kind: str
    namespace: str
    name: str

    def __str__(self) -> str:
        return f"{self.kind} {self.namespace}/{self.name}" if self.namespace else f"{self.kind} {self.name}"

    def matches(self, other: _Target) -> bool:
        """Return whether two targets may have the same namespace and name. Their kinds are not compared."""
        is_same_namespace = self.namespace == other.namespace or not (self.namespace and other.namespace)
        return is_same_namespace and self.name == other.name

    def is_misspelling_of(self, other: _Target) -> bool:
        """Return whether two targets differ in only one of kind, namespace and name, and only slightly."""
        differences = [
            (own, theirs) for own, theirs in zip(self, other, strict=True) if own != theirs and own and theirs
        ]
        return len(differences) == 1 and SequenceMatcher(None, *differences[0]).ratio() >= _MIN_SIMILARITY


def findings(steps: Sequence[Step]) -> Iterator[Finding]:
    """Yield an error for each cycle, and the warnings of `_missing_targets` for references that lead nowhere."""
    referrers = [step for step in steps if _is_gitops(step) and not step.document.is_unused]
    yield from _missing_targets(referrers, steps)
    # A cycle counts only within one cluster: an overlay with the plain manifests that deploy it, or a plain directory.
    for members in grouped(referrers, lambda step: step.overlay).values():
        owner_files = {step.document.owner.file for step in members if step.document.owner}
        roots = [step for step in referrers if step.overlay.is_plain and step.document.file in owner_files]
        yield from _cycles([*members, *roots])
    plain = [step for step in referrers if step.overlay.is_plain]
    for members in grouped(plain, lambda step: PurePath(step.document.file).parent).values():
        yield from _cycles(members)


def _missing_targets(referrers: Sequence[Step], steps: Sequence[Step]) -> Iterator[Finding]:
    """Yield a warning for each reference in ``referrers`` whose target is not among ``steps``.

    Two cases are too uncertain for that warning. The input may have no other object of the target's kind, so that all
    GitRepositories, say, may exist only in the cluster. Or an object of that kind may have a variable in its name, and
    so may be the target.

    A likely misspelling is reported even then. The intended name is that of an object in the input, or one that more
    references use, as when five name ``flux-system`` and one ``flux-sytem``.
    """
    defined = grouped(dict.fromkeys(target for step in steps for target in _defines(step)), lambda target: target.kind)
    uses = Counter(target for step in referrers for _, target in _references(step))
    for step in referrers:
        for field, target in _references(step):
            of_kind = defined.get(target.kind, [])
            if "${" in str(target) or any(map(target.matches, of_kind)):
                continue
            message = f"{target} is not in the input"
            more_frequent = (other for other, count in uses.items() if count > uses[target])
            all_defined = (other for targets in defined.values() for other in targets if other != _identity(step))
            if intended := next(filter(target.is_misspelling_of, chain(all_defined, more_frequent)), None):
                message += f"; did you mean {intended}?"
            elif not of_kind or of_kind == [_identity(step)] or any("${" in str(other) for other in of_kind):
                continue
            yield step.field_finding(field, message)


def _is_gitops(step: Step) -> bool:
    group = step.key.group_kind.group
    return group.endswith(_FLUX) or group == _ARGO


def _identity(step: Step) -> _Target:
    return _Target(step.key.group_kind.kind, string_at(step.document.value, "metadata", "namespace"), step.key.name)


def _defines(step: Step) -> Iterator[_Target]:
    """Yield the targets that a manifest provides: the object itself, if references can lead to its kind.

    For a FluxInstance with ``sync``, they are the source and the Kustomization that the Flux Operator creates.
    """
    if _is_gitops(step) or step.key.group_kind == ("", "ConfigMap"):
        yield _identity(step)
    elif step.key.group_kind.kind == "FluxInstance" and (sync := value_at(step.document.value, "spec", "sync")):
        namespace = _identity(step).namespace
        name = string_at(sync, "name") or namespace or "flux-system"
        yield _Target(string_at(sync, "kind"), namespace, name)
        yield _Target("Kustomization", namespace, name)


def _references(step: Step) -> Iterator[tuple[FieldPath, _Target]]:
    """Yield the field and the target of each reference in an object."""
    value = step.document.value
    own = _identity(step)
    if step.key.group_kind == (_ARGO, "Application"):
        project = string_at(value, "spec", "project")
        if project not in ("", "default"):  # Argo CD creates the default project itself.
            yield SPEC / "project", _Target("AppProject", "", project)  # The namespace of Argo CD is not known.
        return
    for field in _SOURCE_FIELDS.get(own.kind, ()):
        reference = paths.get(value, field)
        if string_at(reference, "name"):
            yield field, _target(string_at(reference, "kind"), reference, own)
    # References to Secrets are not checked: a Secret is often only in the cluster, even if the input has others.
    for field in (SPEC / "valuesFrom", SPEC / "postBuild" / "substituteFrom"):
        for index, reference in enumerate(items_at(paths.get(value, field))):
            if string_at(reference, "kind") == "ConfigMap" and value_at(reference, "optional") is not True:
                yield field.index(index), _target("ConfigMap", reference, own)
    yield from _dependencies(step)


def _dependencies(step: Step) -> Iterator[tuple[FieldPath, _Target]]:
    """Yield the field and the target of each entry of ``dependsOn``, which names an object of the same kind."""
    own = _identity(step)
    for index, reference in enumerate(items_at(step.document.value, "spec", "dependsOn")):
        if string_at(reference, "name"):
            yield (SPEC / "dependsOn").index(index), _target(own.kind, reference, own)


def _target(kind: str, reference: Json, referrer: _Target) -> _Target:
    """Return the target of a reference. Without a namespace, it is in the namespace of the ``referrer``."""
    return _Target(kind, string_at(reference, "namespace") or referrer.namespace, string_at(reference, "name"))


class _Event(NamedTuple):
    """The moment at which Flux has applied what an object deploys, or at which the object is ready."""

    target: _Target
    is_ready: bool


def _cycles(steps: Sequence[Step]) -> Iterator[Finding]:
    """Yield an error for each entry of ``dependsOn`` that leads back to its object, which then waits forever."""
    by_identity = grouped(steps, _identity)
    prerequisites: dict[_Event, set[_Event]] = defaultdict(set)
    for definitions in by_identity.values():
        # Several manifests for one object may be meant for different clusters, so a wait counts only if all have it.
        for event, earlier in set.intersection(*(set(_order(step)) for step in definitions)):
            prerequisites[event].add(earlier)
    for step in steps:
        applied = _Event(_identity(step), is_ready=False)
        for field, target in _dependencies(step):
            ready = _Event(target, is_ready=True)
            if ready in prerequisites[applied] and applied in _reachable(ready, prerequisites):
                message = f"{target} waits for this object in turn, so neither is ever deployed"
                yield replace(relation_finding(step, field, message), field=field_text(field))


def _order(step: Step) -> Iterator[tuple[_Event, _Event]]:
    """Yield pairs of an event and an earlier event that it waits for, as far as they follow from one object.

    The object is ready only after it is applied. It is applied only after its dependencies are ready, and after its
    parent, the Kustomization that deploys it, is applied. With ``wait`` or a health check for the object, the parent is
    ready only after the object is. A parent with ``kubeConfig`` deploys to another cluster, and is left out.
    """
    applied = _Event(_identity(step), is_ready=False)
    ready = applied._replace(is_ready=True)
    yield ready, applied
    for entry in items_at(step.document.value, "spec", "dependsOn"):
        if not value_at(entry, "readyExpr"):  # With readyExpr, the dependency need not be ready.
            yield applied, _Event(_target(applied.target.kind, entry, applied.target), is_ready=True)
    owner = step.document.owner
    if not owner or step.document.origin.tool is not Tool.KUSTOMIZE_CONTROLLER or "kubeConfig" in owner.value["spec"]:
        return
    parent = _Target("Kustomization", *(string_at(owner.value, "metadata", name) for name in ("namespace", "name")))
    # A Kustomization that deploys itself, as flux-system does, was first applied by the bootstrap.
    if parent.matches(applied.target) and applied.target.kind == parent.kind:
        return
    yield applied, _Event(parent, is_ready=False)
    checks = [
        _target(string_at(entry, "kind"), entry, parent) for entry in items_at(owner.value, "spec", "healthChecks")
    ]
    if value_at(owner.value, "spec", "wait") is True or applied.target in checks:
        yield _Event(parent, is_ready=True), ready


def _reachable(start: _Event, prerequisites: dict[_Event, set[_Event]]) -> set[_Event]:
    """Return an event and all events that it waits for, directly or indirectly."""
    found = {start}
    pending = [start]
    while pending:
        added = prerequisites[pending.pop()] - found
        found |= added
        pending += added
    return found
