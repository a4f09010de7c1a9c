"""Finds the hooks that need an object of their own release at a time when that object does not exist.

`schedules` has the *schedule* of a release, which says when each of its objects is created.
Helm waits for a hook that is a Job or a Pod, so such a hook never gets an object that comes later. An object that the
release does not define is assumed to exist.
"""

from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from dataclasses import replace
from typing import Final

from crdkit.apimachinery.meta import paths
from crdkit.apimachinery.meta.grouping import grouped
from crdkit.apimachinery.meta.paths import METADATA, ROOT, SPEC, FieldPath
from crdkit.apimachinery.meta.values import string_at
from crdkit.checkers.manifests.parse import hooks
from crdkit.checkers.manifests.parse.documents import Document
from crdkit.checkers.manifests.parse.identity import GroupKind, ObjectKey, defined_kind, is_crd
from crdkit.checkers.manifests.parse.origin import Tool
from crdkit.checkers.report.findings import Finding, Severity, field_text
from crdkit.checkers.validate import schedules, updates, workloads
from crdkit.checkers.validate.assumptions import relation_finding
from crdkit.checkers.validate.plan import Role, Step
from crdkit.checkers.validate.relations import pod_needs
from crdkit.checkers.validate.schedules import Creation, Phase

type Exists = Callable[[Document], bool]
"""Returns whether the server on which a release is installed already has the object of a manifest."""


_CRD: Final = GroupKind("apiextensions.k8s.io", "CustomResourceDefinition")
_POD_SPECS: Final = {GroupKind("", "Pod"): SPEC, GroupKind("batch", "Job"): SPEC / "template" / "spec"}
_WORKLOAD_POD_SPECS: Final = _POD_SPECS | {
    kind: workloads.template_path(kind.kind) / "spec" for kind in workloads.CONTROLLERS
}
_INITIAL_NAMESPACES: Final = ("default", "kube-node-lease", "kube-public", "kube-system")


def findings(steps: Sequence[Step], exists: Exists = lambda _: False) -> Iterator[Finding]:
    """Yield a finding for each object that a hook lacks because of the order in which its release is applied."""
    deployed = [step for step in steps if step.role is Role.CHECKED and step.document.origin.tool is not Tool.UNKNOWN]
    deployed.sort(key=_output_order)
    releases = grouped(deployed, lambda step: (step.overlay, step.document.origin.label)).values()
    with_hooks = [release for release in releases if any(updates.is_hook(step.document) for step in release)]
    by_target = grouped(steps, _target) if with_hooks else {}
    for release in with_hooks:
        others = [other for step in release for other in by_target[_target(step)] if _exists_before(other, step)]
        yield from _release_findings(release, others, exists)


def _output_order(step: Step) -> tuple[int, int]:
    """Return a key that restores Helm's order of kinds among the objects that need each other."""
    rank = {"Pod": 1, "Job": 1, "RuntimeClass": 2}.get(step.key.group_kind.kind, 0)
    return rank, step.stage


def _release_findings(release: Sequence[Step], others: Sequence[Step], exists: Exists) -> Iterator[Finding]:
    """Yield the findings of one release. ``others`` are the versions of its objects that exist beforehand."""
    old = [step for step in others if step.role is Role.EXISTING and _is_from_release(step.document)]
    old_subjects = {step.subject for step in old}
    foreign = {_target(step) for step in others if step.subject not in old_subjects}
    on_install = _missing(release, "install", foreign, exists)
    if not (old or release[0].document.origin.release):
        yield from on_install
        return
    remaining = {_target(step) for step in old if not hooks.is_temporary(step.document)}
    on_upgrade = list(_missing(release, "upgrade", foreign | remaining, exists))
    yield from on_upgrade
    if not on_upgrade:
        for finding in on_install:
            yield replace(finding, severity=Severity.WARNING, message=f"in a new installation, {finding.message}")


def _target(step: Step) -> ObjectKey:
    """Return the key under which an object is needed. A CRD goes by the kind that it defines."""
    manifest = step.document.value
    return ObjectKey(_CRD, "", str(defined_kind(manifest))) if is_crd(manifest) else step.key


def _exists_before(other: Step, own: Step) -> bool:
    """Return whether an ``other`` manifest may have created an object before the release of ``own`` is applied."""
    if other.overlay.is_plain:
        return True
    if other.overlay == own.overlay:
        return other.role is not Role.CHECKED or other.document.origin.label != own.document.origin.label
    # Overlays share CRDs, Namespaces and classes, but not with a rendering of the same chart with other values.
    return own.is_context and other.role is Role.CHECKED and other.document.template != own.document.template


def _is_from_release(old: Document) -> bool:
    """Return whether an existing object was rendered as part of a release, or was installed in a cluster by Helm."""
    release_name = string_at(old.value, "metadata", "annotations", "meta.helm.sh/release-name")
    return old.origin.tool is not Tool.UNKNOWN or bool(release_name)


def _missing(
    release: Sequence[Step], operation: str, existing: Collection[ObjectKey], exists: Exists
) -> Iterator[Finding]:
    """Yield the findings for an ``operation``, ``install`` or ``upgrade``, in a cluster with ``existing`` objects."""
    schedule = list(schedules.schedule(release, operation))
    creations = grouped(schedule, lambda creation: _target(creation.step))
    defined = {_target(step): step for step in release if not step.document.is_unused}
    yield from _deleted_too_early(schedule, creations)
    for hook in (creation for creation in schedule if creation.event):
        for target, field in _needs(hook.step).items():
            if target in existing or target not in defined:
                continue
            needed = defined[target]
            if cause := _why_absent(creations.get(target, []), hook, is_on_server=exists(needed.document)):
                message = f"this {hook.event} hook needs {target.group_kind.kind} {needed.key.name}, which {cause}"
                yield _finding(hook.step, field, message, needed)


def _deleted_too_early(
    schedule: Sequence[Creation], creations: Mapping[ObjectKey, Sequence[Creation]]
) -> Iterator[Finding]:
    """Yield a finding for each hook that an ordinary workload needs, but that is deleted before it is created."""
    for workload in (entry.step for entry in schedule if not entry.event):
        path = _WORKLOAD_POD_SPECS.get(workload.key.group_kind)
        if path is None:
            continue
        for target, field in _pod_targets(workload, path).items():
            entries = creations.get(target)
            if entries and all(entry.is_temporary and entry.phase is Phase.PRE for entry in entries):
                message = (
                    f"these pods need the hook {target.group_kind.kind} {target.name}, which its delete policy has "
                    "removed by then; remove hook-succeeded from that policy"
                )
                yield _finding(workload, field, message, entries[0].step)


def _finding(step: Step, field: FieldPath, message: str, needed: Step) -> Finding:
    """Return the finding for a field that names a ``needed`` object which is absent."""
    finding = relation_finding(step, field, message, [needed.document])
    if step.document.origin.tool is Tool.CHART:  # Argo CD may deploy it, in its own order.
        finding = replace(finding, severity=Severity.WARNING)
    return replace(finding, field=field_text(field))


def _why_absent(creations: Sequence[Creation], hook: Creation, *, is_on_server: bool) -> str:
    """Return why an object does not exist when a hook runs, and the remedy. Return "" if it exists then.

    ``creations`` are the entries of the schedule that create the object. Such an entry can also delete an object that
    ``is_on_server`` before the installation.
    """
    earlier = [entry for entry in creations if (entry.phase, entry.position) <= (hook.phase, hook.position)]
    if any(entry.phase is hook.phase or not entry.is_temporary for entry in earlier):
        return ""
    if is_on_server and not earlier:
        return ""
    state = "its delete policy has removed by then" if earlier else "does not exist yet"
    return f"{state}; make that a {hook.event} hook with a lower weight"


def _needs(hook: Step) -> dict[ObjectKey, FieldPath]:
    """Return the objects without which a hook fails, each with the first field that names it."""
    document = hook.document
    namespace = hook.key.namespace
    found = {ObjectKey(_CRD, "", str(hook.key.group_kind)): ROOT / "kind"}
    if namespace not in ("", document.release_namespace, *_INITIAL_NAMESPACES):
        found[ObjectKey(GroupKind("", "Namespace"), "", namespace)] = METADATA / "namespace"
    if path := _POD_SPECS.get(hook.key.group_kind):
        found |= _pod_targets(hook, path)
    return found


def _pod_targets(step: Step, path: FieldPath) -> dict[ObjectKey, FieldPath]:
    """Return the objects that the pod spec at a path needs, each with the first field that names it."""
    found: dict[ObjectKey, FieldPath] = {}
    for field, kind, name in pod_needs.needs(paths.get(step.document.value, path), path):
        found.setdefault(ObjectKey(kind, "" if kind.kind.endswith("Class") else step.key.namespace, name), field)
    return found
