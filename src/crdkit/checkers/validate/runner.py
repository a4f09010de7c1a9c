"""Applies the steps of one batch to one cluster, in order, and reports what the server says about each manifest.

A *step* is a manifest with its `plan.Role`. *Context* is the objects that affect others, such as CRDs, Namespaces and
policies. Context is stored, and all other objects are dry runs. A step for an object that already exists is only
stored (`Runner._add_existing`). `QuotaUsage` stores the quotas of a live cluster before each dry run.
This is what happens to a manifest of the input (`Runner._check`):

1. `_skip_reason`: it is skipped if it cannot be checked, for example because its CRD is missing.
2. `_prepared`: if it is an update, the unknown values in the old manifest get guesses.
3. `Sender.validate`: it is sent as its deploy tool would send it, with guesses for its unknown values.
4. `assumptions.uncertain_errors`: the errors that may be due to an assumption of crdkit's are picked out.
5. `_add_findings` and `_add_advice`: the response becomes findings, in which the uncertain errors are warnings.
"""

import asyncio
from collections.abc import Callable, Mapping, Sequence
from dataclasses import replace
from typing import Final

from crdkit.apimachinery.meta.paths import ROOT, SPEC
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.validation.objectmeta import ANNOTATIONS_LIMIT
from crdkit.apimachinery.meta.values import value_at
from crdkit.checkers.dry_run.cluster import DeployClient, Method, TargetCluster, validates_spec
from crdkit.checkers.dry_run.result import ValidationError, ValidationResult
from crdkit.checkers.dry_run.write import FieldValidation
from crdkit.checkers.manifests.parse import variables
from crdkit.checkers.manifests.parse.documents import Document
from crdkit.checkers.manifests.parse.identity import defined_kind, served_versions
from crdkit.checkers.report.findings import Finding, Report, Severity
from crdkit.checkers.report.unchecked import Reason, Unchecked
from crdkit.checkers.responses import results, unknown_kinds
from crdkit.checkers.validate import assumptions, delivery, gate_hints
from crdkit.checkers.validate.crd_sources import json_schemas
from crdkit.checkers.validate.plan import VALIDATING_POLICY, Plan, Role, Step, is_test_file, missing_identity_field
from crdkit.checkers.validate.quota_usage import QuotaUsage
from crdkit.checkers.validate.sender import Sender
from crdkit.checkers.validate.settings import Settings
from crdkit.checkers.validate.unknown_values import placeholders, secrets

_CATALOG_DIFFERS: Final = "If your cluster's CRDs differ from the catalog's, give them with an earlier --crds."


class Runner:
    """Applies the ``steps`` of a plan to a cluster, and adds the outcome to ``report``."""

    def __init__(
        self, cluster: TargetCluster, steps: Sequence[Step], plan: Plan, settings: Settings, report: Report
    ) -> None:
        self._cluster = cluster
        live = settings.cluster
        self._quotas = QuotaUsage(cluster, steps, live, settings) if live and live.quotas else None
        self._steps = self._quotas.as_sent(steps) if self._quotas else steps
        self._kinds = plan.kinds
        self._patches = plan.patches
        self._settings = settings
        self._report = report
        self._sender = Sender(cluster, steps, plan, settings)
        self._catalog = {
            defined_kind(step.document.value): step.document.value for step in steps if step.role is Role.CATALOG
        }
        self._crds_with_variants = {
            defined_kind(step.document.value): step.subject for step in steps if step.has_variants
        }
        self._policies: list[tuple[Step, JsonObject]] = []
        self._gate_hints = gate_hints.GateHints(settings.kube)

    async def run(self, advance: Callable[[], None]) -> None:
        """Apply all steps, calling ``advance`` after each one that is checked."""
        for index, step in enumerate(self._steps):
            if self._quotas and not step.is_context:  # Storing the context must not use them up.
                await self._quotas.prepare(step)
            await self._run_step(step)
            # A step need not yield to the event loop. Yielding now and then is enough, and the interval is arbitrary.
            if index % 16 == 0:
                await asyncio.sleep(0)  # Lets Ctrl-C cancel the run.
            if step.role is Role.CHECKED:
                advance()
        for step, policy in self._policies:  # Type checking needs the CRDs, which come after the policies.
            for path, message in self._cluster.policy_mistakes(policy):
                self._report.findings.append(step.finding(path, f"{path}: type checking: {message}"))
        self._report.findings += await self._gate_hints.findings()

    async def _run_step(self, step: Step) -> None:
        """Check a manifest of the input, or store an existing object, unless ``--ignore-kind`` names its kind."""
        is_ignored = self._settings.ignores(step.key.group_kind)
        if is_ignored and step.role is Role.CHECKED:
            self._report.skip(step.subject, Unchecked(Reason.EXCLUDED, f"--ignore-kind {step.key.group_kind}"))
        if is_ignored and not step.is_context:  # An ignored CRD, Namespace or policy still affects other objects.
            return
        # The findings about a manifest that is applied only for the sake of other objects are discarded.
        is_silent = step.role is Role.CONTEXT or (is_ignored and step.role is Role.CHECKED)
        report = Report() if is_silent else self._report
        if step.is_input:
            await self._check(step, report)
        elif self._sender.existing[step.key] is step and not missing_identity_field(step.document.value):
            await self._add_existing(step)
        if problem := self._sender.unserved_crds.get(step.subject):
            message = f"the CRD would not be served: {problem}"
            report.findings.append(step.finding(SPEC / "names", message, Severity.ERROR))

    async def _check(self, step: Step, report: Report) -> None:
        """Validate one manifest of the input, in the order that the module's docstring lists."""
        if cause := self._skip_reason(step, report):
            report.skip(step.subject, cause)
            return
        old = self._sender.old_version(step)
        if old and step.role is Role.CHECKED and step.is_context and self._sender.keeps_old_version(step):
            await self._check_create_only(step, old, report)
            return
        prepared = await self._prepared(step)
        outcome = await self._sender.validate(prepared, store=self._must_store(step))
        if step.document.is_approximate:
            outcome = outcome._replace(result=assumptions.without_placeholder_errors(step.document, outcome.result))
        is_made_up = outcome.guessed or step.document.is_approximate or step.document.is_unused
        if self._quotas and outcome.result.object and not is_made_up:
            self._quotas.charge(step, outcome.result.object)
        uncertain = await assumptions.uncertain_errors(prepared, outcome.result, self._sender, self._settings)
        uncertain |= assumptions.patched_errors(prepared, outcome.result, self._patches)
        if self._settings.cluster:
            uncertain |= assumptions.parameter_errors(outcome.result, self._sender.inputs)
        self._add_findings(prepared, outcome, uncertain, report)
        self._add_advice(prepared, outcome.result, report)
        if report is self._report and not step.document.is_approximate:
            self._gate_hints.add(prepared, outcome.result)

    def _skip_reason(self, step: Step, report: Report) -> Unchecked | None:
        """Return why a manifest cannot be checked, or None if it can.

        A warning is added to ``report`` if the cause may be a mistake: a version that the catalog lacks, or a kind
        without a CRD that resembles a known kind.
        """
        manifest = step.document.value
        kind = step.key.group_kind
        if is_test_file(manifest):
            return Unchecked(Reason.NO_OBJECTS, "input of crdkit test")
        if secrets.is_encrypted(manifest) and kind.kind.startswith("ENC["):
            return Unchecked(Reason.NEEDS_CLUSTER, "encrypted with SOPS")
        if problem := self._sender.unusable_crds.get(kind):
            return Unchecked(Reason.OTHER_FINDING, f"the CRD for {kind} {problem}")
        if unknown_kinds.is_newer(manifest, served_versions(self._catalog.get(kind, {}))):
            cause = Unchecked(Reason.INEXACT_CRD, f"the catalog has only older versions of {kind}")
            report.findings.append(step.finding(ROOT / "apiVersion", str(cause)))
            return cause
        is_served = self._cluster.find(manifest)  # A running server may have CRDs that are not in the input.
        if self._settings.cluster and not is_served:
            return self._settings.cluster.why_not_emulated(manifest, has_crd=kind in self._kinds)
        if is_served or not unknown_kinds.may_have_crd(manifest, self._kinds):
            return None
        cause = Unchecked(Reason.NO_CRD, str(kind))
        if mistake := unknown_kinds.likely_mistake(manifest, self._kinds):
            report.findings.append(step.finding(mistake[0], f"{cause} ({mistake[1]})"))
        return cause

    async def _prepared(self, step: Step) -> Step:
        """Return a step with guesses for unknown values in its old manifest, which could not be stored otherwise."""
        previous = step.previous
        if previous is None or secrets.is_encrypted(previous.value):
            return step
        if not (previous.unresolved or variables.may_have_variables(previous) or secrets.hidden_values(previous)):
            return step
        as_create = await self._sender.validate(step._replace(document=previous, previous=None))
        return step._replace(previous=replace(previous, value=as_create.guessed or previous.value))

    def _must_store(self, step: Step) -> bool:
        """Return whether a manifest is stored and not a dry run. Of several for one context object, the last is."""
        return step.is_context and self._sender.inputs[step.key].subject == step.subject

    async def _check_create_only(self, step: Step, old: Document, report: Report) -> None:
        """Check a context object that its tool installs but never upgrades, such as a CRD in a chart's ``crds``.

        The manifest is validated as a create, and the other objects are validated against the ``old`` version.
        """
        result = await self._sender.apply(step, step.document.value, DeployClient(Method.CREATE), store=False)
        if result.code == 409:  # AlreadyExists is expected, and comes only after validation has passed.
            result = replace(result, errors=[])
        self._add_findings(step, placeholders.Outcome(result), {}, report)
        self._add_advice(step, result, report)
        # The rest of the spec has defaults, by which a CRD from a cluster always differs from its manifest.
        has_changed = value_at(old.value, "spec", "versions") != value_at(step.document.value, "spec", "versions")
        if has_changed and not old.is_stored:
            message = "Helm does not upgrade the CRDs in crds/, so the existing one stays"
            report.findings.append(replace(step.finding(ROOT, message), can_fail=False))

    def _add_findings(
        self, step: Step, outcome: placeholders.Outcome, uncertain: Mapping[ValidationError, Unchecked], report: Report
    ) -> None:
        """Record an object as checked, with its errors and warnings, and each reason why the check is partial."""
        result = outcome.result
        report.checked.append(step.subject)
        if outcome.update_problem:
            report.findings.append(_not_an_update(step, outcome.update_problem))
        report.findings += results.result_findings(
            step.document, step.subject, result, self._settings.validation, uncertain
        )
        report.findings += [step.finding(path, message) for path, message in outcome.warnings]
        gaps = self._settings.cluster.gaps(step.key) if self._settings.cluster else ()
        for cause in filter(None, (*uncertain.values(), outcome.unchecked, self._partial_reason(step), *gaps)):
            report.add_partial(step.subject, cause)
        if result.object is not None and self._settings.keep_objects:
            report.objects[step.subject] = result.object
        is_reported = step.role is Role.CHECKED and not self._settings.ignores(step.key.group_kind)
        if result.object is not None and is_reported and step.key.group_kind == VALIDATING_POLICY:
            self._policies.append((step, result.object))

    def _add_advice(self, step: Step, result: ValidationResult, report: Report) -> None:
        """Point out an object that is too large for client-side apply, and errors that may be a catalog's fault."""
        is_method_unknown = delivery.is_method_unknown(step.document, self._settings.deployer)
        if result.accepted and is_method_unknown and delivery.is_too_large_to_apply(step):
            message = f"too large for client-side apply: annotations may not be more than {ANNOTATIONS_LIMIT} bytes"
            report.findings.append(step.finding(ROOT, f"{message} (choose a method with --method)"))
        if (result.errors or result.unknown_fields) and step.key.group_kind in self._catalog:
            report.add_hint(_CATALOG_DIFFERS)

    def _partial_reason(self, step: Step) -> Unchecked | None:
        """Return why the schema or the rules for an object's kind may be incomplete, or None if they are exact."""
        if json_schemas.is_converted(self._catalog.get(step.key.group_kind, {})):
            return Unchecked(Reason.INEXACT_CRD, "only a JSON Schema is known")
        if crd := self._crds_with_variants.get(step.key.group_kind):
            return Unchecked(Reason.INEXACT_CRD, f"other overlays differ from {crd.file}")
        resource = self._cluster.find(step.document.value)
        if resource and not validates_spec(resource):
            return Unchecked(Reason.UNSUPPORTED, f"only the types and metadata of {resource.info.kind} are validated")
        return None

    async def _add_existing(self, step: Step) -> None:
        """Store an existing context object. If the server rejects it, report what follows from that for the run."""
        rejection = await self._sender.store_existing(step)
        if rejection is None:
            return
        update = self._sender.inputs.get(step.key)
        if step.role is Role.CATALOG:
            self._report.findings.append(step.finding(ROOT, f"the catalog's CRD is unusable: {rejection.message}"))
        elif update is None and step.document.is_in_base:
            self._report.findings.append(step.finding(ROOT, f"not compared: {rejection.message}"))
        elif update is None:  # The user has given it with --against or --crds, and can correct it.
            self._report.findings += results.result_findings(
                step.document, step.subject, rejection, FieldValidation.IGNORE
            )
        elif update.role is Role.CHECKED:
            self._report.findings.append(_not_an_update(update, rejection.message))


def _not_an_update(step: Step, problem: str) -> Finding:
    """Return the warning that the old version of an object could not be stored. It never fails a run."""
    return replace(
        step.finding(ROOT / "apiVersion", f"validated as a create, not an update: {problem}"), can_fail=False
    )
