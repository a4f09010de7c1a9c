"""Applies manifests to a running server, for ``crdkit run`` and ``crdkit ui``."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.paths import METADATA, ROOT, FieldPath
from crdkit.apiserver.resources.registry import Registry
from crdkit.checkers.dry_run.cluster import Deployer, Method, TargetCluster, without_metadata
from crdkit.checkers.dry_run.crd import is_crd
from crdkit.checkers.dry_run.write import FieldValidation
from crdkit.checkers.manifests.documents import Document, Input, ScanResult
from crdkit.checkers.manifests.identity import defined_kind, group_kind
from crdkit.checkers.report.findings import Finding, Report, Severity, Subject, field_text
from crdkit.checkers.validate import validator
from crdkit.checkers.validate.crd_sources.library import CRDLibrary
from crdkit.checkers.validate.plan import Plan
from crdkit.checkers.validate.settings import Settings


class Applier:
    """Applies manifests as ``kubectl apply`` does, at start-up and whenever they have been read again.

    With ``webhooks``, admission webhook configurations are applied too, after everything else.
    """

    def __init__(self, registry: Registry, validation: FieldValidation, *, webhooks: bool) -> None:
        self._cluster = TargetCluster(registry)
        deployer = Deployer(Method.CLIENT_SIDE, annotates=False)
        self._settings = Settings(registry.kube, validation, deployer=deployer, store=True, webhooks=webhooks)
        self._applied: set[bytes] = set()

    async def apply(self, inputs: Sequence[Input]) -> tuple[Report, list[Input]]:
        """Apply the manifests that are new, have changed or had problems. Return the report, and those manifests.

        Other objects keep what operators have done to them, unless their CRD has changed.
        """
        contents = [json.encode(document.value) if isinstance(document, Document) else b"" for _, document in inputs]
        is_new = [content not in self._applied for content in contents]
        crds = {
            n: defined_kind(document.value)
            for n, (_, document) in enumerate(inputs)
            if isinstance(document, Document) and is_crd(document.value)
        }
        changed_kinds = {kind for number, kind in crds.items() if is_new[number]}
        numbers = [  # Validation needs all CRDs, and applying one again changes nothing.
            number
            for number, (_, document) in enumerate(inputs)
            if is_new[number]
            or number in crds
            or (isinstance(document, Document) and group_kind(document.value) in changed_kinds)
        ]
        selected = [inputs[number] for number in numbers]
        report = await self._apply(selected)
        self._applied = set(contents) - {
            b"",
            *(contents[numbers[finding.subject.number]] for finding in report.findings),
        }
        return report, selected

    async def _apply(self, inputs: Sequence[Input]) -> Report:
        """Apply manifests, and report each object that was rejected, skipped or altered."""
        orphaned = [Input(file, _without_owners(document)) for file, document in inputs]
        plan = Plan(orphaned, (), CRDLibrary(), self._settings.kube)
        report = await validator.apply_plan(self._cluster, plan, self._settings)

        def warn(subject: Subject, path: FieldPath, message: str) -> None:
            document = inputs[subject.number].document
            assert isinstance(document, Document)
            report.findings.append(Finding(subject, document.line(path), Severity.WARNING, field_text(path), message))

        for subject, reason in report.skip_reasons.items():
            warn(subject, ROOT, f"not applied: {reason}")
        for subject in report.objects:
            if orphaned[subject.number].document is not inputs[subject.number].document:
                warn(
                    subject, METADATA / "ownerReferences", "removed, because the owners' UIDs are from another cluster"
                )
        return report


def _without_owners(document: ScanResult) -> ScanResult:
    """Return a manifest without its ownerReferences.

    Their UIDs come from another cluster, so the garbage collector would find no owner and delete the object.
    """
    match document:
        case Document(value={"metadata": {"ownerReferences": [_, *_]}}):
            return replace(document, value=without_metadata(document.value, "ownerReferences"))
    return document
