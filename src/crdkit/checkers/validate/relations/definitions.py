"""Finds the objects that are defined twice, and the custom resources that are installed before their CRDs."""

from collections.abc import Iterator, Sequence
from functools import cache
from pathlib import PurePath

from crdkit.apimachinery.meta.grouping import grouped
from crdkit.apimachinery.meta.paths import ROOT
from crdkit.checkers.manifests.find import exclusions
from crdkit.checkers.manifests.parse.identity import defined_kind, is_crd
from crdkit.checkers.manifests.parse.origin import NO_OVERLAY, Origin, Tool
from crdkit.checkers.report.findings import Finding
from crdkit.checkers.validate import updates
from crdkit.checkers.validate.assumptions import relation_finding
from crdkit.checkers.validate.plan import Role, Step


def repeated(steps: Sequence[Step], *, is_one_cluster: bool) -> Iterator[Finding]:
    """Warn about each manifest that has the same kind, namespace and name as an earlier one for the same cluster.

    Context, such as a CRD or a policy, gets a warning only if the two manifests differ. Any other object gets one only
    if both manifests are applied together: from one rendering, or from one directory of plain manifests. Each overlay
    is a cluster of its own, unless ``is_one_cluster`` is set.
    """
    seen: dict[object, Step] = {}
    applied_with = cache(_applied_with)
    for step in steps:
        document = step.document
        # The user cannot correct a duplicate in the base revision. An ordinary object that already exists, or that Helm
        # never upgrades, is not applied together with the input, so it overwrites nothing.
        if document.is_in_base or (not step.is_context and (step.role is Role.EXISTING or document.is_create_only)):
            continue
        overlay = NO_OVERLAY if is_one_cluster else step.overlay
        unit = "" if step.is_context else applied_with(document.file, document.origin)
        scope = step.key, step.role, overlay, unit
        previous = seen.get(scope)
        seen[scope] = step
        if previous is None or not step.key.name:
            continue
        message = f"also defined at {previous.document.file}:{previous.document.line()}"
        if not step.is_context:
            yield step.finding(ROOT, message)
        elif previous.document.value != document.value and previous.document.source is not document.source:
            yield step.finding(ROOT, f"{message}; the last definition is used")


def _applied_with(file: str, origin: Origin) -> str:
    """Return a name that the manifests which are applied together share: their rendering, or else their directory.

    Each stream stands alone, and so does each file in a directory such as ``examples`` or ``tests``.
    """
    if origin.is_stream:
        return file
    if origin.label:
        return origin.label
    return file if exclusions.test_directory(file) else str(PurePath(file).parent)


def installed_too_early(steps: Sequence[Step], checked: Sequence[Step]) -> Iterator[Finding]:
    """Yield an error for each custom resource whose only CRD is among the templates of the same Helm release.

    Helm looks up the kinds of all templates before it creates any of them.
    See https://helm.sh/docs/chart_best_practices/custom_resource_definitions/.
    """
    all_crds = (step for step in steps if is_crd(step.document.value))
    crds_by_kind = grouped(all_crds, lambda step: defined_kind(step.document.value))
    for step in checked:
        document = step.document
        if document.origin.tool is not Tool.HELM or updates.is_hook(document):
            continue
        crds = crds_by_kind.get(step.key.group_kind, [])
        own = [crd.document for crd in crds if crd.document.origin == document.origin]
        if not own or own[0].is_in_crds_directory:
            continue
        # If the CRD exists already or also comes from another source, the installation may succeed.
        if all(crd.role is Role.CHECKED and crd.document.template == own[0].template for crd in crds):
            message = f"Helm cannot install it together with its CRD from {own[0].template}; move that to crds/"
            yield relation_finding(step, ROOT / "kind", message)
