"""Applies manifests to a running server, for ``crdkit ui`` and for the installer."""

from __future__ import annotations

import asyncio
import copy
from collections.abc import Sequence
from typing import Final, NamedTuple

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.paths import METADATA, ROOT, SPEC
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apiserver.resources.registry import Registry
from crdkit.checkers.dry_run.cluster import DeployClient, Method, TargetCluster, without_metadata
from crdkit.checkers.dry_run.crd import is_crd
from crdkit.checkers.dry_run.result import ValidationResult
from crdkit.checkers.dry_run.write import FieldValidation
from crdkit.checkers.manifests.documents import Document, Input, ScanResult, objects
from crdkit.checkers.manifests.identity import GroupKind, defined_kind, group_kind
from crdkit.checkers.report.findings import Report, Severity, Subject
from crdkit.checkers.report.unchecked import Reason, Unchecked
from crdkit.checkers.responses import results, unknown_kinds
from crdkit.checkers.validate.crd_sources.crd_cache import without_placeholder_ca
from crdkit.checkers.validate.crd_sources.library import CRDLibrary
from crdkit.checkers.validate.plan import Plan, Step, is_test_file
from crdkit.checkers.validate.relations import definitions
from crdkit.checkers.validate.unknown_values.secrets import is_encrypted

_DEPLOYER: Final = DeployClient(Method.CLIENT_SIDE, "kubectl-client-side-apply", annotates=False)
_VALIDATING_POLICY: Final = GroupKind("admissionregistration.k8s.io", "ValidatingAdmissionPolicy")


class Outcome(NamedTuple):
    """The result of applying some manifests."""

    report: Report
    responses: dict[Subject, ValidationResult]
    """The server's response to each manifest that was sent."""
    deferred: list[Document]
    """The custom resources that were neither sent nor reported, because their CRD may yet be created."""


class Applier:
    """Applies manifests to a running server, and remembers which of them it has applied.

    ``crdkit ui`` calls `apply` again whenever a file is saved. The installer calls `send` for each part of an
    installation. Unlike ``kubectl apply``, it creates missing namespaces and does not write the last-applied
    annotation.

    With ``webhooks``, admission webhook configurations are applied too, after everything else.
    """

    def __init__(self, registry: Registry, validation: FieldValidation, *, webhooks: bool) -> None:
        self.cluster = TargetCluster(registry)
        self.kube = registry.kube
        self._remote_apis = registry.remote_apis
        self._validation = validation
        self._applies_webhooks = webhooks
        self._applied: set[bytes] = set()
        self._kinds: dict[GroupKind, list[str]] = {}
        """The kinds of all calls, so that a wrong version of an earlier CRD does not look like a missing CRD."""
        self._unusable_crds: dict[GroupKind, str] = {}
        """The kinds whose CRD could not be stored or served, each with the reason, such as ``is invalid``."""

    def copy(self) -> Applier:
        """Return an independent applier that remembers what this one has applied so far."""
        other = copy.copy(self)
        other.cluster = self.cluster.copy()
        other._kinds = dict(self._kinds)  # noqa: SLF001 (the same class)
        other._unusable_crds = dict(self._unusable_crds)  # noqa: SLF001 (the same class)
        return other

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
        self._unusable_crds.clear()
        report = (await self.send(selected)).report
        with_findings = [selected[finding.subject.number] for finding in report.findings]
        self._applied = _contents(inputs) - _contents(with_findings)
        return report, selected

    async def delete(self, manifest: JsonObject) -> None:
        """Delete an object if it exists, and wait until it is gone. Raises `StatusError`."""
        resource = self.cluster.find(manifest)
        if resource and self.cluster.contains(resource, manifest):
            await self.cluster.delete(resource, manifest)

    def _must_apply(self, document: ScanResult, changed_kinds: set[GroupKind]) -> bool:
        """Return whether `apply` selects a document. A syntax error is selected, so that it is reported again."""
        if not isinstance(document, Document) or is_crd(document.value):
            return True
        return json.encode(document.value) not in self._applied or group_kind(document.value) in changed_kinds

    async def send(self, inputs: Sequence[Input], *, defer: bool = False) -> Outcome:
        """Apply manifests, and report each object that was rejected, skipped or altered.

        With ``defer``, a custom resource without a CRD is returned instead of being reported.
        """
        plan = Plan(inputs, (), CRDLibrary(), self.kube)
        self._kinds |= plan.kinds
        report = Report([*plan.parse_errors, *definitions.repeated(plan.steps, is_one_cluster=True)])
        outcome = Outcome(report, {}, [])
        # Webhook configurations come last, because their servers may start only later.
        for index, step in enumerate(sorted(plan.steps, key=lambda step: step.is_webhook_configuration)):
            if index % 16 == 0:
                await asyncio.sleep(0)  # A write need not yield to the event loop, which also serves clients.
            cause = self._skip_reason(step)
            if cause is None:
                await self._send_one(step, outcome)
            elif defer and cause.reason is Reason.NO_CRD:
                outcome.deferred.append(step.document)
            else:
                self._skip(step, cause, report)
        for step in plan.steps:  # Type checking needs the CRDs, which come after the policies.
            if step.key.group_kind == _VALIDATING_POLICY and step.subject in report.objects:
                for path, message in self.cluster.policy_mistakes(report.objects[step.subject]):
                    report.findings.append(step.finding(path, f"{path}: type checking: {message}"))
        return outcome

    def _skip_reason(self, step: Step) -> Unchecked | None:
        """Return why a manifest cannot be applied, or None if it can be tried."""
        manifest = step.document.value
        kind = step.key.group_kind
        if is_test_file(manifest):
            return Unchecked(Reason.NO_OBJECTS, "input of crdkit test")
        if is_encrypted(manifest):
            return Unchecked(Reason.NEEDS_CLUSTER, "encrypted with SOPS")
        if step.is_webhook_configuration and not self._applies_webhooks:
            return Unchecked(Reason.NOT_APPLICABLE, "its webhook server is not running")
        if problem := self._unusable_crds.get(kind):
            return Unchecked(Reason.OTHER_FINDING, f"the CRD for {kind} {problem}")
        if api := self._remote_apis.for_path(f"/apis/{manifest.get('apiVersion')}"):
            return Unchecked(Reason.UNSUPPORTED, f"{kind} belongs to APIService {api.name}; apply it with a client")
        if not self.cluster.find(manifest) and unknown_kinds.may_have_crd(manifest, self._kinds):
            return Unchecked(Reason.NO_CRD, str(kind))
        return None

    def _skip(self, step: Step, cause: Unchecked, report: Report) -> None:
        """Report that a manifest was not applied, with a hint if its kind resembles a known one."""
        report.skip(step.subject, cause)
        if cause.reason is Reason.NO_CRD and (
            mistake := unknown_kinds.likely_mistake(step.document.value, self._kinds)
        ):
            path, hint = mistake
            report.findings.append(step.finding(path, f"{cause} ({hint})"))
        report.findings.append(step.finding(ROOT, f"not applied: {cause}"))

    async def _send_one(self, step: Step, outcome: Outcome) -> None:
        """Send a manifest, and add the response and its findings to ``outcome``."""
        report = outcome.report
        manifest = _without_owners(step.document.value)
        if resource := self.cluster.find(manifest):
            result = await self.cluster.apply(resource, without_placeholder_ca(manifest), _DEPLOYER, dry_run=False)
            outcome.responses[step.subject] = result
        else:
            result = unknown_kinds.not_served(manifest, self._kinds, self.kube)
        report.checked.append(step.subject)
        report.findings += results.result_findings(step.document, step.subject, result, self._validation)
        if result.object is not None:
            report.objects[step.subject] = result.object
            if manifest is not step.document.value:
                message = "removed, because the owners' UIDs are from another cluster"
                report.findings.append(step.field_finding(METADATA / "ownerReferences", message))
        if is_crd(manifest):
            self._check_crd(step, outcome)

    def _check_crd(self, step: Step, outcome: Outcome) -> None:
        """Note whether the kind of a CRD can be used, and report a CRD that is stored but not served."""
        kind = defined_kind(step.document.value)
        self._unusable_crds.pop(kind, None)
        if step.subject not in outcome.responses:
            self._unusable_crds[kind] = "has an unsupported apiVersion"
        elif not outcome.responses[step.subject].accepted:
            self._unusable_crds[kind] = "is invalid"
        elif problems := self.cluster.crd_problems(step.key.name):
            self._unusable_crds[kind] = "would not be served"
            message = f"the CRD would not be served: {problems[0]}"
            outcome.report.findings.append(step.finding(SPEC / "names", message, Severity.ERROR))


def _contents(inputs: Sequence[Input]) -> set[bytes]:
    """Return the JSON text of each manifest, by which a later call recognizes that it has not changed."""
    return {json.encode(document.value) for document in objects(inputs)}


def _without_owners(manifest: JsonObject) -> JsonObject:
    """Return a manifest without its ownerReferences, or the same object if it has none.

    Their UIDs come from another cluster, so the garbage collector would find no owner and delete the object.
    """
    match manifest:
        case {"metadata": {"ownerReferences": [_, *_]}}:
            return without_metadata(manifest, "ownerReferences")
    return manifest
