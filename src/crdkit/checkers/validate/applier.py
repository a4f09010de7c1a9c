"""Sends manifests to a running server and turns its responses into findings, for ``run``, ``ui`` and ``explore``."""

import asyncio
import copy
from collections.abc import Callable, Sequence
from typing import Final, NamedTuple

from crdkit.apimachinery.meta.paths import METADATA, ROOT, SPEC
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apiserver.resources.registry import Registry
from crdkit.checkers.dry_run.cluster import DeployClient, Method, TargetCluster, without_metadata
from crdkit.checkers.dry_run.result import ValidationResult
from crdkit.checkers.dry_run.write import FieldValidation
from crdkit.checkers.manifests.parse.documents import Input
from crdkit.checkers.manifests.parse.identity import GroupKind, defined_kind, is_crd
from crdkit.checkers.report.findings import Report, Severity, Subject
from crdkit.checkers.report.unchecked import Reason, Unchecked
from crdkit.checkers.responses import results, unknown_kinds
from crdkit.checkers.validate.crd_sources.crd_cache import without_placeholder_ca
from crdkit.checkers.validate.crd_sources.library import CRDLibrary
from crdkit.checkers.validate.plan import VALIDATING_POLICY, Plan, Step, is_test_file
from crdkit.checkers.validate.relations import definitions
from crdkit.checkers.validate.unknown_values.secrets import is_encrypted

_DEPLOYER: Final = DeployClient(Method.CLIENT_SIDE, "kubectl-client-side-apply", annotates=False)


class Outcome(NamedTuple):
    """The result of applying some manifests."""

    report: Report
    responses: dict[Subject, ValidationResult]
    """The server's response to each manifest that was sent."""


class Applier:
    """Applies manifests to a running server. `crdkit.testing.installation` decides in which order.

    Unlike ``kubectl apply``, it creates missing namespaces and does not write the last-applied annotation. Without
    ``webhooks``, admission webhook configurations are skipped.
    """

    def __init__(self, registry: Registry, validation: FieldValidation, *, webhooks: bool) -> None:
        self.cluster = TargetCluster(registry)
        self._kube = registry.kube
        self._has_trace = registry.trace is not None
        self._remote_apis = registry.remote_apis
        self._validation = validation
        self._applies_webhooks = webhooks
        self._kinds: dict[GroupKind, list[str]] = {}
        """The kinds of all calls, so that a wrong version of an earlier CRD does not look like a missing CRD."""
        self.unusable_crds: dict[GroupKind, str] = {}
        """The kinds whose CRD could not be stored or served, each with the reason, such as ``is invalid``."""

    def copy(self) -> Applier:
        """Return an independent applier that remembers what this one has applied so far."""
        other = copy.copy(self)
        other.cluster = self.cluster.copy()
        other._kinds = dict(self._kinds)  # noqa: SLF001 (the same class)
        other.unusable_crds = dict(self.unusable_crds)
        return other

    async def send(
        self, inputs: Sequence[Input], known: Callable[[int], ValidationResult | None] = lambda _: None
    ) -> Outcome:
        """Apply manifests in order, and report each one that was malformed, rejected, skipped or altered.

        The ``number`` of a subject is an index into the ``inputs``. If the response for a number is ``known``, it is
        reported, and the manifest is not sent.
        """
        plan = Plan(inputs, (), CRDLibrary(), self._kube)
        self._kinds |= plan.kinds
        report = Report([*plan.parse_errors, *definitions.repeated(plan.steps, is_one_cluster=True)])
        outcome = Outcome(report, {})
        for index, step in enumerate(sorted(plan.steps, key=lambda step: step.subject.number)):
            if index % 16 == 0:
                await asyncio.sleep(0)  # A write need not yield to the event loop, which also serves clients.
            if cause := self._skip_reason(step):
                self._skip(step, cause, report)
            else:
                await self._send_one(step, outcome, known(step.subject.number))
        for step in plan.steps:  # Type checking needs the CRDs, which come after the policies.
            if step.key.group_kind == VALIDATING_POLICY and step.subject in report.objects:
                for path, message in self.cluster.policy_mistakes(report.objects[step.subject]):
                    report.findings.append(step.finding(path, f"{path}: type checking: {message}"))
        report.findings = plan.finished(report.findings, has_server=self._has_trace)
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
        if problem := self.unusable_crds.get(kind):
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

    async def _send_one(self, step: Step, outcome: Outcome, known: ValidationResult | None) -> None:
        """Send a manifest unless its response is ``known``, and add the response and its findings to ``outcome``."""
        report = outcome.report
        manifest = _without_owners(step.document.value)
        if resource := self.cluster.find(manifest):
            sent = without_placeholder_ca(manifest)
            result = known or await self.cluster.apply(resource, sent, _DEPLOYER, dry_run=False)
            outcome.responses[step.subject] = result
        else:
            result = unknown_kinds.not_served(manifest, self._kinds, self._kube)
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
        self.unusable_crds.pop(kind, None)
        if step.subject not in outcome.responses:
            self.unusable_crds[kind] = "has an unsupported apiVersion"
        elif not outcome.responses[step.subject].accepted:
            self.unusable_crds[kind] = "is invalid"
        elif problems := self.cluster.crd_problems(step.key.name):
            self.unusable_crds[kind] = "would not be served"
            message = f"the CRD would not be served: {problems[0]}"
            outcome.report.findings.append(step.finding(SPEC / "names", message, Severity.ERROR))


def _without_owners(manifest: JsonObject) -> JsonObject:
    """Return a manifest without its ownerReferences, or the same object if it has none.

    Their UIDs come from another cluster, so the garbage collector would find no owner and delete the object.
    """
    match manifest:
        case {"metadata": {"ownerReferences": [_, *_]}}:
            return without_metadata(manifest, "ownerReferences")
    return manifest
