"""Applies manifests to a running server, for ``crdkit run`` and ``crdkit ui``."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.paths import METADATA, ROOT
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apiserver.resources.registry import Registry
from crdkit.checkers.dry_run.cluster import Deployer, Method, TargetCluster, without_metadata
from crdkit.checkers.dry_run.crd import is_crd
from crdkit.checkers.dry_run.write import FieldValidation
from crdkit.checkers.manifests.documents import Document, Input, ScanResult, objects
from crdkit.checkers.manifests.identity import GroupKind, defined_kind, group_kind
from crdkit.checkers.report.findings import Report
from crdkit.checkers.validate.crd_sources.library import CRDLibrary
from crdkit.checkers.validate.plan import Plan
from crdkit.checkers.validate.relations import definitions
from crdkit.checkers.validate.runner import Runner
from crdkit.checkers.validate.settings import Settings


class Applier:
    """Applies manifests to a running server, and remembers which of them it has applied.

    ``crdkit ui`` calls `apply` again whenever a file is saved. ``crdkit run`` calls it for each part of an
    installation. Unlike ``kubectl apply``, it creates missing namespaces and does not write the last-applied
    annotation.

    With ``webhooks``, admission webhook configurations are applied too, after everything else.
    """

    def __init__(self, registry: Registry, validation: FieldValidation, *, webhooks: bool) -> None:
        self._cluster = TargetCluster(registry)
        deployer = Deployer(Method.CLIENT_SIDE, annotates=False)
        self._settings = Settings(registry.kube, validation, deployer=deployer, store=True, webhooks=webhooks)
        self._applied: set[bytes] = set()
        self._kinds: dict[GroupKind, list[str]] = {}

    async def apply(self, inputs: Sequence[Input]) -> tuple[Report, list[Input]]:
        """Apply the manifests that are new, have changed or had findings. Return the report and the inputs it covers.

        An unchanged manifest is not sent again, so that the changes which clients have made to its object survive. The
        exception is a custom resource whose CRD has changed. CRDs are always applied, because the plan needs to know
        their kinds, and applying a CRD again changes nothing. The ``number`` of a finding's subject is an index into
        the returned inputs.
        """
        changed = [item.value for item in objects(inputs) if json.encode(item.value) not in self._applied]
        changed_kinds = {defined_kind(manifest) for manifest in changed if is_crd(manifest)}
        selected = [item for item in inputs if self._must_apply(item.document, changed_kinds)]
        report = await self._apply(selected)
        with_findings = [selected[finding.subject.number] for finding in report.findings]
        self._applied = _contents(inputs) - _contents(with_findings)
        return report, selected

    async def delete(self, manifest: JsonObject) -> None:
        """Delete an object if it exists, and wait until it is gone. Raises `StatusError`.

        The next call of `apply` sends all its manifests.
        """
        self._applied.clear()
        resource = self._cluster.find(manifest)
        if resource and self._cluster.contains(resource, manifest):
            await self._cluster.delete(resource, manifest)

    def _must_apply(self, document: ScanResult, changed_kinds: set[GroupKind]) -> bool:
        """Return whether `apply` selects a document. A syntax error is selected, so that it is reported again."""
        if not isinstance(document, Document) or is_crd(document.value):
            return True
        return json.encode(document.value) not in self._applied or group_kind(document.value) in changed_kinds

    async def _apply(self, inputs: Sequence[Input]) -> Report:
        """Apply manifests, and report each object that was rejected, skipped or altered."""
        orphaned = [Input(file, _without_owners(document)) for file, document in inputs]
        plan = Plan(orphaned, (), CRDLibrary(), self._settings.kube)
        self._kinds |= plan.kinds
        plan.kinds = self._kinds  # A wrong version of an earlier call's CRD must not look like a missing CRD.
        report = Report([*plan.parse_errors, *definitions.repeated(plan.steps, is_one_cluster=True)])
        # Webhook configurations come last, because their servers may start only later.
        steps = sorted(plan.steps, key=lambda step: step.is_webhook_configuration)
        await Runner(self._cluster, steps, plan, self._settings, report).run(lambda: None)
        by_subject = {step.subject: step for step in steps}
        for subject, reason in report.skip_reasons.items():
            report.findings.append(by_subject[subject].finding(ROOT, f"not applied: {reason}"))
        for subject in report.objects:
            if orphaned[subject.number].document is not inputs[subject.number].document:
                message = "removed, because the owners' UIDs are from another cluster"
                report.findings.append(by_subject[subject].field_finding(METADATA / "ownerReferences", message))
        return report


def _contents(inputs: Sequence[Input]) -> set[bytes]:
    """Return the JSON text of each manifest, by which a later call recognizes that it has not changed."""
    return {json.encode(document.value) for document in objects(inputs)}


def _without_owners(document: ScanResult) -> ScanResult:
    """Return a manifest without its ownerReferences, or the same object if it has none.

    Their UIDs come from another cluster, so the garbage collector would find no owner and delete the object.
    """
    match document:
        case Document(value={"metadata": {"ownerReferences": [_, *_]}}):
            return replace(document, value=without_metadata(document.value, "ownerReferences"))
    return document
