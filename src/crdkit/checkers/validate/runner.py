"""Applies manifests one by one to a cluster, and reports the errors and warnings that it returns."""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Sequence
from dataclasses import replace
from functools import partial
from typing import Final

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta import paths
from crdkit.apimachinery.meta.paths import METADATA, ROOT, SPEC, FieldPath
from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.validation.objectmeta import ANNOTATIONS_LIMIT
from crdkit.apimachinery.meta.values import mapping_at, string_at
from crdkit.apimachinery.meta.version import DEFAULT, KubeVersion
from crdkit.apiserver.registry.encoding.codec import ObjectDecodeError
from crdkit.checkers.dry_run import kubectl_apply
from crdkit.checkers.dry_run.cluster import (
    DEFAULT_DEPLOYER,
    Deployer,
    Method,
    TargetCluster,
    validates_spec,
    without_metadata,
)
from crdkit.checkers.dry_run.crd import is_crd
from crdkit.checkers.dry_run.result import ValidationError, ValidationResult
from crdkit.checkers.dry_run.write import FieldValidation
from crdkit.checkers.manifests import variables
from crdkit.checkers.manifests.documents import Document
from crdkit.checkers.manifests.identity import GroupKind, ObjectKey, defined_kind, served_versions
from crdkit.checkers.manifests.origin import Assumption, Tool
from crdkit.checkers.report.findings import Finding, Report, Severity
from crdkit.checkers.report.unchecked import Reason, Unchecked
from crdkit.checkers.responses import results, unknown_kinds
from crdkit.checkers.validate import assumptions, delivery, gate_hints, pods, updates
from crdkit.checkers.validate.crd_sources import crd_cache, json_schemas
from crdkit.checkers.validate.plan import Plan, Role, Step
from crdkit.checkers.validate.unknown_values import guesses, placeholders

_CATALOG_DIFFERS: Final = "If your cluster's CRDs differ from the catalog's, give them with an earlier --crds."
_USE_SERVER_SIDE: Final = "Argo CD can apply a large object with the sync option ServerSideApply=true."
_VALIDATING_POLICY: Final = GroupKind("admissionregistration.k8s.io", "ValidatingAdmissionPolicy")
_STORAGE_CLASS: Final = GroupKind("storage.k8s.io", "StorageClass")
_NOT_CLIENT_SIDE: Final = ("serversideapply=true", "replace=true")
_NOT_TYPED: Final = 500
"""The status of a server-side apply whose object does not fit its schema."""


@record
class Settings:
    """The options of ``crdkit validate``.

    ``validation`` says how to treat unknown fields. ``deployer`` is for the objects whose tool is not known.
    ``ignore_kinds`` has names such as ``Issuer`` or ``Issuer.cert-manager.io``. ``jobs`` is the number of processes.
    """

    kube: KubeVersion = DEFAULT
    validation: FieldValidation = FieldValidation.STRICT
    deployer: Deployer = DEFAULT_DEPLOYER
    ignore_kinds: tuple[str, ...] = ()
    jobs: int = 1
    store: bool = False
    """Whether to store every valid object, instead of only those that affect others. Unknown values are not guessed."""
    webhooks: bool = False
    """Whether to store admission webhook configurations, whose servers must then be running."""
    keep_objects: bool = True
    """Whether to fill in `Report.objects`."""

    def ignores(self, kind: GroupKind) -> bool:
        """Return whether the objects of a kind are not to be checked."""
        return kind.kind in self.ignore_kinds or str(kind) in self.ignore_kinds


class Runner:
    """Applies the ``steps`` of a plan to a cluster, and adds the outcome to ``report``."""

    def __init__(
        self, cluster: TargetCluster, steps: Sequence[Step], plan: Plan, settings: Settings, report: Report
    ) -> None:
        self._cluster = cluster
        self._steps = steps
        self._plan = plan
        self._settings = settings
        self._report = report
        # Of several manifests for one object, the last takes effect.
        self._inputs = {step.key: step for step in steps if step.role in (Role.CHECKED, Role.CONTEXT)}
        self._existing = {step.key: step for step in steps if step.role in (Role.EXISTING, Role.CATALOG)}
        from_catalog = [step.document.value for step in steps if step.role is Role.CATALOG]
        self._catalog = {defined_kind(crd): crd for crd in from_catalog}
        self._crds_with_variants = {
            defined_kind(step.document.value): step.subject for step in steps if step.has_variants
        }
        self._unusable_crds: dict[GroupKind, str] = {}
        self._policies: list[tuple[Step, JsonObject]] = []
        self._pods = pods.PodCheck(cluster, steps)
        self._gate_hints = gate_hints.GateHints(settings.kube)

    async def run(self, advance: Callable[[], None]) -> None:
        """Apply all steps, calling ``advance`` after each one that is checked."""
        for index, step in enumerate(self._steps):
            await self._run_step(step)
            if index % 16 == 0:
                await asyncio.sleep(0)  # Lets Ctrl-C cancel the run.
            if step.role is Role.CHECKED:
                advance()
        for step, policy in self._policies:  # last, because CRDs are created after policies
            for path, message in self._cluster.policy_mistakes(policy):
                self._report.findings.append(step.finding(path, f"{path}: type checking: {message}"))
        self._report.findings += await self._gate_hints.findings()

    async def _run_step(self, step: Step) -> None:
        is_ignored = self._settings.ignores(step.key.group_kind)
        if is_ignored and step.role is Role.CHECKED:
            self._report.skip(step.subject, Unchecked(Reason.EXCLUDED, f"--ignore-kind {step.key.group_kind}"))
        if is_ignored and not step.is_context:  # An ignored CRD, Namespace or policy still affects others.
            return
        if step.role in (Role.CHECKED, Role.CONTEXT):
            await self._check(step, self._report_for(step))
        elif self._existing[step.key] is step and not missing_identity_field(step.document.value):
            await self._add_existing(step)

    def _report_for(self, step: Step) -> Report:
        """Return the report of the run, or one to discard if an object is applied only for the sake of others."""
        is_ignored = step.role is Role.CHECKED and self._settings.ignores(step.key.group_kind)
        return Report() if is_ignored or step.role is Role.CONTEXT else self._report

    def _delivery(self, step: Step) -> delivery.Delivery:
        if self._settings.store:
            return delivery.Delivery(self._settings.deployer)
        if step.role is Role.CONTEXT:  # How it is deployed is checked elsewhere.
            return delivery.Delivery(DEFAULT_DEPLOYER)
        return delivery.of(step.document, self._settings.deployer)

    def _earlier_deployer(self, step: Step) -> Deployer:
        """Return the client for an object's old manifest. Of the checks on deploying, none applies to that."""
        deployer = self._delivery(step).deployer
        return deployer if deployer.method is Method.SERVER_SIDE else DEFAULT_DEPLOYER

    async def _check(self, step: Step, report: Report) -> None:
        if cause := self._skip_reason(step, report):
            report.skip(step.subject, cause)
            return
        existing = self._existing.get(step.key)
        old = existing.document if existing else step.previous
        if old and step.document.is_kept and step.role is Role.CHECKED and step.is_context:
            await self._check_kept(step, old, report)
            return
        if old:
            step = step._replace(document=updates.with_ignored_fields(step.document, old.value))
        if step.previous:
            old = await self._with_guesses(step, step.previous)
            step = step._replace(previous=old)
            if problem := await self._store_old(step, old):
                report.findings.append(_not_an_update(step, problem))
        store = self._settings.store or (step.is_context and self._inputs[step.key].subject == step.subject)
        outcome = await self._outcome(step, old, store=store)
        await self._forget_old(step)
        result = outcome.result
        if step.document.is_approximate:
            result = assumptions.without_placeholder_errors(step.document, result)
        uncertain = {} if self._settings.store else await self._uncertain_errors(step, old, result)
        report.findings += results.result_findings(
            step.document, step.subject, result, self._settings.validation, uncertain
        )
        for cause in uncertain.values():
            report.add_partial(step.subject, cause)
        self._record(step, outcome, report)
        if report is self._report and not (self._settings.store or step.document.is_approximate):
            self._gate_hints.add(step, result)

    def _errors(self, result: ValidationResult) -> list[ValidationError]:
        is_strict = self._settings.validation is FieldValidation.STRICT
        return [*result.errors, *(results.unknown_field_errors(result) if is_strict else [])]

    async def _uncertain_errors(
        self, step: Step, old: Document | None, result: ValidationResult
    ) -> dict[ValidationError, Unchecked]:
        """Return the errors of an object that may depend on an assumption."""
        errors = self._errors(result)
        caused_by_change = []
        if errors and step.previous and assumptions.have_same_unknowns(step.document, step.previous):
            as_create = await self._outcome(step, None, store=False)
            caused_by_change = [error for error in result.errors if error not in as_create.result.errors]
        errors_of_alternative = partial(self._errors_of_alternative, step, old)
        return await assumptions.uncertain_errors(step.document, errors, errors_of_alternative, caused_by_change)

    async def _errors_of_alternative(
        self, step: Step, old: Document | None, assumption: Assumption
    ) -> list[ValidationError]:
        """Return the errors of an object's alternative form, as an update if the object is one."""
        step = step._replace(document=replace(step.document, value=assumption.alternative or {}))
        if step.previous:
            await self._store_old(step, step.previous)
        outcome = await self._outcome(step, old, store=False)
        await self._forget_old(step)
        return self._errors(outcome.result)

    async def _with_guesses(self, step: Step, old: Document) -> Document:
        """Return an earlier manifest with a guess for each variable without a value, so that it can be stored."""
        if not (old.unresolved or variables.may_have_variables(old)):
            return old
        outcome = await self._outcome(step._replace(document=old), None, store=False)
        return replace(old, value=outcome.guessed or old.value)

    async def _forget_old(self, step: Step) -> None:
        if step.previous and (resource := self._cluster.find(step.previous.value)):
            await self._cluster.forget(resource, step.previous.value)

    async def _outcome(self, step: Step, old: Document | None, *, store: bool) -> placeholders.Outcome:
        """Return the response to an object, without the errors that its unknown values may cause."""
        if self._settings.store:
            result = await self._apply(step, step.document.value, self._settings.deployer, store=store)
            return placeholders.Outcome(result)

        async def send(manifest: JsonObject, *, final: bool) -> ValidationResult:
            result = await self._deliver(step, manifest, store=store and final)
            return await self._pods.check(manifest, result)

        target = guesses.Target(send, old.value if old else {})
        return await placeholders.check(step.document, target)

    async def _deliver(self, step: Step, manifest: JsonObject, *, store: bool) -> ValidationResult:
        """Send a manifest as its tool would."""
        way = self._delivery(step)
        manifest = way.prepared(manifest)
        result = await self._apply(step, manifest, way.deployer, store=store)
        if result.code == _NOT_TYPED and way.tool is not Tool.UNKNOWN:
            # Server-side apply stops at these errors and gives no paths. A plain request reports them all.
            plain = await self._apply(step, manifest, DEFAULT_DEPLOYER, store=store)
            if plain.errors or plain.unknown_fields:
                result = plain
        is_namespaced = bool(self._plan.is_namespaced(step.key.group_kind))
        if errors := way.errors(step.document, manifest, is_namespaced=is_namespaced):
            return replace(result, object=None, errors=[*errors, *result.errors])
        return result

    async def _check_kept(self, step: Step, old: Document, report: Report) -> None:
        """Check a CRD as a create, and leave the existing one in place for the other objects, as Helm does."""
        result = await self._apply(step, step.document.value, Deployer(Method.CREATE), store=False)
        if result.code == 409:
            result = replace(result, errors=[])
        report.findings += results.result_findings(step.document, step.subject, result, self._settings.validation)
        self._record(step, placeholders.Outcome(result), report)
        if old.value.get("spec") != step.document.value.get("spec") and not old.is_stored:
            message = "Helm does not upgrade the CRDs in crds/, so the existing one stays"
            report.findings.append(replace(step.finding(ROOT, message), can_fail=False))

    def _record(self, step: Step, outcome: placeholders.Outcome, report: Report) -> None:
        """Record that an object has been checked, with the warnings and hints about how."""
        result = outcome.result
        way = self._delivery(step)
        report.checked.append(step.subject)
        report.findings += [step.finding(path, message) for path, message in outcome.warnings]
        if result.object is not None and step.role is Role.CHECKED and step.key.group_kind == _VALIDATING_POLICY:
            self._policies.append((step, result.object))
        if result.accepted and self._may_be_applied_client_side(step) and _is_too_large_to_apply(step):
            message = f"too large for client-side apply: annotations may not be more than {ANNOTATIONS_LIMIT} bytes"
            report.findings.append(step.finding(ROOT, f"{message} (choose a method with --method)"))
        is_client_side_in_argo = way.tool is Tool.ARGO_CD and way.deployer.method is Method.CLIENT_SIDE
        if result.errors and is_client_side_in_argo and _is_too_large_to_apply(step):
            report.add_hint(_USE_SERVER_SIDE)
        if (result.errors or result.unknown_fields) and step.key.group_kind in self._catalog:
            report.add_hint(_CATALOG_DIFFERS)
        for cause in filter(None, (outcome.unchecked, self._partial_reason(step))):
            report.add_partial(step.subject, cause)
        if result.object is not None and self._settings.keep_objects:
            report.objects[step.subject] = result.object

    def _may_be_applied_client_side(self, step: Step) -> bool:
        """Return whether neither the user nor the repository has said how an object is deployed."""
        is_unsaid = (
            self._settings.deployer.method is Method.CREATE_OR_UPDATE and step.document.origin.tool is Tool.UNKNOWN
        )
        return is_unsaid and updates.sync_options(step.document).isdisjoint(_NOT_CLIENT_SIDE)

    def _partial_reason(self, step: Step) -> Unchecked | None:
        if json_schemas.is_converted(self._catalog.get(step.key.group_kind, {})):
            return Unchecked(Reason.INEXACT_CRD, "only a JSON Schema is known")
        if crd := self._crds_with_variants.get(step.key.group_kind):
            return Unchecked(Reason.INEXACT_CRD, f"other overlays differ from {crd.file}")
        resource = self._cluster.find(step.document.value)
        if resource and not validates_spec(resource):
            return Unchecked(Reason.UNSUPPORTED, f"only the types and metadata of {resource.info.kind} are validated")
        return None

    def _skip_reason(self, step: Step, report: Report) -> Unchecked | None:
        manifest = step.document.value
        kind = step.key.group_kind
        if _is_test_file(manifest):
            return Unchecked(Reason.NO_OBJECTS, "input of crdkit test")
        if placeholders.is_encrypted(manifest) and (self._settings.store or kind.kind.startswith("ENC[")):
            return Unchecked(Reason.NEEDS_CLUSTER, "encrypted with SOPS")
        if self._settings.store and step.is_webhook_configuration and not self._settings.webhooks:
            return Unchecked(Reason.NOT_APPLICABLE, "its webhook server is not running")
        if problem := self._unusable_crds.get(kind):
            return Unchecked(Reason.OTHER_FINDING, f"the CRD for {kind} {problem}")
        if unknown_kinds.is_newer(manifest, served_versions(self._catalog.get(kind, {}))):
            cause = Unchecked(Reason.INEXACT_CRD, f"the catalog has only older versions of {kind}")
            report.findings.append(step.finding(ROOT / "apiVersion", str(cause)))
            return cause
        is_served = self._cluster.find(manifest)  # A running server may have CRDs that are not in the input.
        if is_served or not unknown_kinds.may_have_crd(manifest, self._plan.kinds):
            return None
        cause = Unchecked(Reason.NO_CRD, str(kind))
        if mistake := unknown_kinds.likely_mistake(manifest, self._plan.kinds):
            report.findings.append(step.finding(mistake[0], f"{cause} ({mistake[1]})"))
        return cause

    async def _apply(self, step: Step, manifest: JsonObject, deployer: Deployer, *, store: bool) -> ValidationResult:
        if resource := self._cluster.find(manifest):
            dry_run = not store or (step.is_webhook_configuration and not self._settings.webhooks)
            result = await self._cluster.apply(
                resource, crd_cache.without_placeholder_ca(manifest), deployer, dry_run=dry_run
            )
        else:
            result = unknown_kinds.not_served(manifest, self._plan.kinds, self._settings.kube)
        if store and is_crd(manifest):
            kind = defined_kind(manifest)
            self._unusable_crds.pop(kind, None)
            if not result.accepted:
                self._unusable_crds[kind] = "is invalid" if resource else "has an unsupported apiVersion"
            elif problems := self._cluster.crd_problems(step.key.name):
                message = f"the CRD would not be served: {problems[0]}"
                self._report_for(step).findings.append(step.finding(SPEC / "names", message, Severity.ERROR))
                self._unusable_crds[kind] = "would not be served"
        return result

    async def _add_existing(self, step: Step) -> None:
        """Store an existing object that affects others, such as a CRD or a policy, unless it will be recreated."""
        update = self._inputs.get(step.key)
        if step.document.is_stored:
            await self._cluster.restore_crd(step.document.value)
        elif not (update and updates.is_created(update.document)):
            manifest = without_metadata(step.document.value, "uid", "managedFields")
            result = await self._apply(step, manifest, self._earlier_deployer(update or step), store=True)
            if not (problem := result.message):
                await self._cluster.restore_stored_versions(manifest)
            elif step.role is Role.CATALOG:
                self._report.findings.append(step.finding(ROOT, f"the catalog's CRD is unusable: {problem}"))
            elif update is None and step.document.is_in_base:
                self._report.findings.append(step.finding(ROOT, f"not compared: {problem}"))
            elif update is None:
                self._report.findings += results.result_findings(
                    step.document, step.subject, result, FieldValidation.IGNORE
                )
            elif update.role is Role.CHECKED:
                self._report.findings.append(_not_an_update(update, problem))

    async def _store_old(self, step: Step, existing: Document) -> str:
        """Store the object that a manifest updates. Return an error message, or "" on success."""
        new_api_version = string_at(step.document.value, "apiVersion")
        class_name = string_at(existing.value, "spec", "storageClassName")
        storage_class = self._inputs.get(ObjectKey(_STORAGE_CLASS, "", class_name))
        can_grow = storage_class is None or storage_class.document.value.get("allowVolumeExpansion") is True
        old = updates.expanded(existing.value, step.document.value) if can_grow else existing.value
        if missing_identity_field(old) or not self._cluster.find(step.document.value):
            return ""
        if (resource := self._cluster.find(old)) is None:
            return unknown_kinds.not_served(old, {}).message
        if step.is_webhook_configuration or placeholders.is_encrypted(old):
            return ""
        uses_webhook = self._cluster.uses_conversion_webhook(resource)
        if uses_webhook and old["apiVersion"] != new_api_version:
            versions = f"{resource.info.version} to {new_api_version.rpartition('/')[2]}"
            return f"{resource.info.group_resource} converts {versions} with a webhook"
        # A manifest needs the fields that a create generates; an object exported from a cluster has them.
        is_exported = string_at(old, "metadata", "uid") or (old.get("status") and not resource.info.typed)
        if not (is_exported or uses_webhook):
            result = await self._cluster.apply(resource, old, self._earlier_deployer(step), dry_run=False)
            if result.accepted or resource.info.typed:
                return result.message
        try:
            await self._cluster.restore(resource, old)
        except ObjectDecodeError as error:
            return str(error)
        return ""


def _not_an_update(step: Step, problem: str) -> Finding:
    return replace(
        step.finding(ROOT / "apiVersion", f"validated as a create, not an update: {problem}"), can_fail=False
    )


def missing_identity_field(manifest: JsonObject) -> FieldPath | None:
    """Return the first of ``apiVersion``, ``kind`` and ``metadata.name`` that a manifest needs but lacks, or None."""
    if _is_test_file(manifest) or string_at(manifest, "metadata", "generateName"):
        return None
    fields = (ROOT / "apiVersion", ROOT / "kind", METADATA / "name")
    return next((field for field in fields if not string_at(paths.get(manifest, field))), None)


def _is_test_file(document: JsonObject) -> bool:
    return document.keys() - {"base"} == {"crd", "cases"}


def _is_too_large_to_apply(step: Step) -> bool:
    """Return whether the copy of a manifest that client-side apply keeps in an annotation would exceed the limit."""
    text = json.encode(step.document.value)
    if 2 * len(text) + 5 * sum(map(text.count, b"<>&\xe2")) < ANNOTATIONS_LIMIT - 200:  # Go escapes these.
        return False
    annotated = kubectl_apply.annotated(step.document.value, step.key.namespace)
    annotations = mapping_at(annotated, "metadata", "annotations")
    return sum(len(f"{name}{value}".encode()) for name, value in annotations.items()) > ANNOTATIONS_LIMIT
