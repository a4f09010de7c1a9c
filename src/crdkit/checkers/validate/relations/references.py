"""Follows the references between the objects of Flux and of Argo CD: sources, ``dependsOn`` and projects."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import Final, NamedTuple

from crdkit.apimachinery.meta.types import Json
from crdkit.apimachinery.meta.values import items_at, string_at, value_at
from crdkit.checkers.report.findings import Finding, Severity
from crdkit.checkers.report.unchecked import Reason
from crdkit.checkers.validate.assumptions import weigh_without_alternatives
from crdkit.checkers.validate.plan import Step, grouped

_FLUX: Final = ".toolkit.fluxcd.io"
_ARGO: Final = "argoproj.io"
_SOURCE_FIELDS: Final = {
    "Kustomization": ("spec.sourceRef",),
    "HelmRelease": ("spec.chart.spec.sourceRef", "spec.chartRef"),
    "HelmChart": ("spec.sourceRef",),
}


class _Target(NamedTuple):
    """The object that a reference names. An empty namespace may be set later, and so matches any."""

    kind: str
    namespace: str
    name: str

    def __str__(self) -> str:
        return f"{self.kind} {self.namespace}/{self.name}" if self.namespace else f"{self.kind} {self.name}"

    def matches(self, other: _Target) -> bool:
        """Return whether two targets may be the same object."""
        is_same_namespace = self.namespace == other.namespace or not (self.namespace and other.namespace)
        return is_same_namespace and self.name == other.name


def findings(steps: Sequence[Step]) -> Iterator[Finding]:
    """Yield a warning for each reference that leads to none of ``steps``, and an error for each cycle.

    There is no warning unless the input has other objects of the kind, since it may leave them all to the cluster.
    """
    defined = grouped(dict.fromkeys(target for step in steps for target in _defines(step)), lambda target: target.kind)
    referrers = [step for step in steps if _is_gitops(step) and not _is_unused(step)]
    for step in referrers:
        for field, target in _references(step):
            of_kind = defined.get(target.kind, [])
            if "${" in str(target) or any(map(target.matches, of_kind)):
                continue
            if of_kind and of_kind != [_identity(step)] and not any("${" in str(other) for other in of_kind):
                message = f"{target} is not in the input"
                yield Finding(step.subject, step.document.line(field), Severity.WARNING, field, message)
    for members in grouped(referrers, lambda step: step.overlay).values():
        yield from _cycles(members)


def _is_gitops(step: Step) -> bool:
    group = step.key.group_kind.group
    return group.endswith(_FLUX) or group == _ARGO


def _is_unused(step: Step) -> bool:
    return any(cause.reason is Reason.NOT_DEPLOYED for cause, _ in step.document.assumptions)


def _identity(step: Step) -> _Target:
    return _Target(step.key.group_kind.kind, string_at(step.document.value, "metadata", "namespace"), step.key.name)


def _defines(step: Step) -> Iterator[_Target]:
    """Yield an object itself, or the source and the Kustomization that the Flux Operator makes for it."""
    if _is_gitops(step) or step.key.group_kind == ("", "ConfigMap"):
        yield _identity(step)
    elif step.key.group_kind.kind == "FluxInstance" and (sync := value_at(step.document.value, "spec", "sync")):
        namespace = _identity(step).namespace
        name = string_at(sync, "name") or namespace or "flux-system"
        yield _Target(string_at(sync, "kind"), namespace, name)
        yield _Target("Kustomization", namespace, name)


def _references(step: Step) -> Iterator[tuple[str, _Target]]:
    """Yield the field and the target of each reference in an object."""
    value = step.document.value
    own = _identity(step)
    if step.key.group_kind == (_ARGO, "Application"):
        project = string_at(value, "spec", "project")
        if project not in ("", "default"):  # Argo CD creates that one.
            yield "spec.project", _Target("AppProject", _project_namespace(own.namespace), project)
        return
    for field in _SOURCE_FIELDS.get(own.kind, ()):
        reference = value_at(value, *field.split("."))
        if string_at(reference, "name"):
            yield field, _target(string_at(reference, "kind"), reference, own)
    # Secrets are often only in the cluster, whatever others the input has.
    for field in ("spec.valuesFrom", "spec.postBuild.substituteFrom"):
        for index, reference in enumerate(items_at(value, *field.split("."))):
            if string_at(reference, "kind") == "ConfigMap" and value_at(reference, "optional") is not True:
                yield f"{field}[{index}]", _target("ConfigMap", reference, own)
    yield from _dependencies(step)


def _project_namespace(namespace: str) -> str:
    """Return the namespace of an Application's project. That of Argo CD is known only if it has the usual name."""
    return namespace if namespace == "argocd" else ""


def _dependencies(step: Step) -> Iterator[tuple[str, _Target]]:
    own = _identity(step)
    for index, reference in enumerate(items_at(step.document.value, "spec", "dependsOn")):
        if string_at(reference, "name"):
            yield f"spec.dependsOn[{index}]", _target(own.kind, reference, own)


def _target(kind: str, reference: Json, referrer: _Target) -> _Target:
    return _Target(kind, string_at(reference, "namespace") or referrer.namespace, string_at(reference, "name"))


def _cycles(steps: Sequence[Step]) -> Iterator[Finding]:
    """Yield an error for each entry of ``dependsOn`` that leads back to its object, which then waits forever."""
    edges: dict[_Target, set[_Target]] = {}
    for step in steps:
        targets = {target for _, target in _dependencies(step)}
        # Several definitions may be meant for different clusters, so only what all of them say is certain.
        edges[_identity(step)] = edges.get(_identity(step), targets) & targets
    for step in steps:
        own = _identity(step)
        for field, target in _dependencies(step):
            if target in edges[own] and own in _reachable(target, edges):
                message = f"{target} waits for this object in turn, so neither is ever deployed"
                finding = Finding(step.subject, step.document.line(field), Severity.ERROR, field, message)
                yield weigh_without_alternatives(finding, [step.document])


def _reachable(start: _Target, edges: dict[_Target, set[_Target]]) -> set[_Target]:
    found = {start}
    pending = [start]
    while pending:
        added = edges.get(pending.pop(), set()) - found
        found |= added
        pending += added
    return found
