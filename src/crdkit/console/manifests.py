"""Applies the files given to ``crdkit ui``, and describes their problems for the front end."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace

from crdkit.gocompat import json, yaml
from crdkit.manifests.documents import Document, Input, ScanResult
from crdkit.manifests.identity import defined_kind, group_kind
from crdkit.meta.types import JsonObject
from crdkit.offline.dry_run.cluster import TargetCluster, without_metadata
from crdkit.offline.dry_run.crd import is_crd
from crdkit.offline.dry_run.write import FieldValidation
from crdkit.offline.validate import validator
from crdkit.offline.validate.library import CRDLibrary
from crdkit.offline.validate.plan import Plan
from crdkit.report.findings import Finding, Report, Severity, Subject
from crdkit.report.formats import finding_json
from crdkit.resources.registry import Registry


class Applier:
    """Applies the manifests given to ``crdkit ui`` or ``run``, at start-up and whenever they have been read again."""

    def __init__(self, registry: Registry, field_validation: FieldValidation = FieldValidation.WARN) -> None:
        self._cluster = TargetCluster(registry)
        self._settings = validator.Settings(registry.kube, field_validation, store=True)
        self._applied: set[bytes] = set()

    async def apply(self, inputs: Sequence[Input]) -> tuple[Report, list[JsonObject]]:
        """Apply the manifests that are new, have changed or had problems. Return the report, and its problems as JSON.

        Other objects keep what operators have done to them, unless their CRD has changed.
        """
        contents = [json.encode(it.value) if isinstance(it, Document) else b"" for _, it in inputs]
        is_new = [content not in self._applied for content in contents]
        crds = {
            n: defined_kind(it.value)
            for n, (_, it) in enumerate(inputs)
            if isinstance(it, Document) and is_crd(it.value)
        }
        changed_kinds = {kind for number, kind in crds.items() if is_new[number]}
        numbers = [  # Validation needs all CRDs, and applying one again changes nothing.
            number
            for number, (_, it) in enumerate(inputs)
            if is_new[number] or number in crds or (isinstance(it, Document) and group_kind(it.value) in changed_kinds)
        ]
        selected = [inputs[number] for number in numbers]
        report = await _apply(self._cluster, self._settings, selected)
        self._applied = set(contents) - {b"", *(contents[numbers[it.subject.number]] for it in report.findings)}
        return report, _describe_problems(report, selected)


async def _apply(cluster: TargetCluster, settings: validator.Settings, inputs: Sequence[Input]) -> Report:
    """Apply manifests, and report each object that was rejected, skipped or altered."""
    orphaned = [Input(file, _without_owners(document)) for file, document in inputs]
    plan = Plan(orphaned, (), CRDLibrary(), settings.kube)
    report = await validator.apply_plan(cluster, plan, settings)

    def warn(subject: Subject, path: str, message: str) -> None:
        document = inputs[subject.number].document
        assert isinstance(document, Document)
        report.findings.append(Finding(subject, document.line(path), Severity.WARNING, path, message))

    for subject, reason in report.skip_reasons.items():
        warn(subject, "", f"not applied: {reason}")
    for subject in report.objects:
        if orphaned[subject.number].document is not inputs[subject.number].document:
            warn(subject, "metadata.ownerReferences", "removed, because the owners' UIDs are from another cluster")
    return report


def _describe_problems(report: Report, inputs: Sequence[Input]) -> list[JsonObject]:
    """Return the problems in the manifests given to ``crdkit ui`` as JSON, with one entry per affected object.

    The entry for a CRD includes its source text, so that the user can fix it in the web console's editor.
    """
    by_subject: dict[Subject, list[JsonObject]] = {}
    for finding in report.ordered():
        by_subject.setdefault(finding.subject, []).append(finding_json(finding))
    return [
        {
            "file": subject.file,
            "object": subject.name,
            "findings": findings,
            "crd": _crd_source(inputs[subject.number].document),
        }
        for subject, findings in by_subject.items()
    ]


def _without_owners(document: ScanResult) -> ScanResult:
    """Return a manifest without its ownerReferences.

    Their UIDs come from another cluster, so the garbage collector would find no owner and delete the object.
    """
    match document:
        case Document(value={"metadata": {"ownerReferences": [_, *_]}}):
            return replace(document, value=without_metadata(document.value, "ownerReferences"))
    return document


def _crd_source(document: ScanResult) -> str | None:
    if not isinstance(document, Document) or not is_crd(document.value):
        return None
    is_verbatim = not (document.list_path or document.rendered_from)
    return (document.source.data if is_verbatim else yaml.encode(document.value)).decode(errors="replace")
