"""Validation of a set of manifests, by applying them to an in-memory cluster."""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Iterator, Sequence
from dataclasses import replace
from functools import partial
from pathlib import PurePath
from typing import Final

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.validation.objectmeta import ANNOTATIONS_LIMIT
from crdkit.apimachinery.meta.values import string_at
from crdkit.apimachinery.meta.version import DEFAULT, KubeVersion
from crdkit.apiserver.registry.encoding.codec import ObjectDecodeError
from crdkit.checkers.dry_run.cluster import (
    DEFAULT_DEPLOYER,
    Deployer,
    Method,
    TargetCluster,
    start_cluster,
    validates_spec,
    without_metadata,
)
from crdkit.checkers.dry_run.crd import is_crd
from crdkit.checkers.dry_run.result import ValidationResult
from crdkit.checkers.dry_run.write import FieldValidation
from crdkit.checkers.manifests import exclusions, kubectl_apply, parallel
from crdkit.checkers.manifests.documents import Document, Input
from crdkit.checkers.manifests.identity import GroupKind, ObjectKey, defined_kind, served_versions
from crdkit.checkers.manifests.origin import NO_OVERLAY, Overlay, Tool
from crdkit.checkers.report.findings import Finding, Report, Severity
from crdkit.checkers.report.progress import NO_PROGRESS, Progress
from crdkit.checkers.validate import (
    batches,
    crd_cache,
    gate_hints,
    guesses,
    json_schemas,
    overlays,
    placeholders,
    pods,
    rule_reads,
    unknown_kinds,
    updates,
)
from crdkit.checkers.validate.library import CATALOG_HINT, CRDLibrary
from crdkit.checkers.validate.plan import Plan, Role, Step
from crdkit.checkers.validate.results import result_findings

_CATALOG_DIFFERS: Final = "If your cluster's CRDs differ from the catalog's, give them with an earlier --crds."
_VALIDATING_POLICY: Final = GroupKind("admissionregistration.k8s.io", "ValidatingAdmissionPolicy")
_STORAGE_CLASS: Final = GroupKind("storage.k8s.io", "StorageClass")
_NOT_CLIENT_SIDE: Final = ("serversideapply=true", "replace=true")
_NO_CRD: Final = "no CRD for "


@record
class Settings:
    """The options of ``crdkit validate``.

    ``validation`` says how to treat unknown fields. ``ignore_kinds`` has names such as ``Issuer`` or
    ``Issuer.cert-manager.io``. ``jobs`` is the number of processes to use.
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


def validate(
    inputs: Sequence[Input],
    settings: Settings,
    *,
    against: Sequence[Input] = (),
    library: CRDLibrary | None = None,
    progress: Progress = NO_PROGRESS,
) -> Report:
    """Validate the manifests in ``inputs`` by applying them to in-memory clusters, and return the findings.

    ``against`` holds the objects that already exist. A manifest for one of those is validated as an update, and any
    other as a create. ``library`` supplies missing CRDs. This function runs its own event loop, so asynchronous code
    must call it in a thread.
    """
    plan = Plan(inputs, against, library or CRDLibrary(), settings.kube)
    steps = overlays.assign(plan.steps)
    clusters = list(overlays.clusters(steps))
    parts = batches.divide(clusters, settings.jobs if parallel.can_fork() else 1)
    is_parallel = settings.jobs > 1 and len(parts) > 1 and parallel.can_fork()
    progress.begin(f"Checking on {settings.kube}", len(parts) if is_parallel else len(inputs))
    advance = (NO_PROGRESS if is_parallel else progress).advance
    tasks = [partial(_run_batch, batch, plan.kinds, settings, advance) for batch in parts]
    report = Report([*plan.parse_errors, *_redefinitions(steps, settings), *_ignored(steps)])
    for part in parallel.run_all(tasks, settings.jobs, progress if is_parallel else NO_PROGRESS, at_once=True):
        report.findings += part.findings
        report.checked += part.checked
        report.skip_reasons |= part.skip_reasons
        report.partial |= part.partial
        report.objects |= part.objects
        report.hints = report.hints or part.hints
    # The order must not depend on the batches. An existing object can be in several, with the same findings.
    report.findings = sorted(dict.fromkeys(report.findings), key=lambda finding: finding.subject.number)
    position = {step.subject: index for index, step in enumerate(steps)}
    report.checked.sort(key=position.__getitem__)
    report.skip_reasons = dict(sorted(report.skip_reasons.items(), key=lambda item: position[item[0]]))
    if any(reason.startswith(_NO_CRD) for reason in report.skipped) and not (library and library.has_catalog):
        report.hints.append(CATALOG_HINT)
    if files := overlays.unapplied(clusters):
        names = files[0] + (f" and {len(files) - 1} more" if files[1:] else "")
        report.hints.append(
            f"Other overlays were not checked against {names}. If they share a cluster, use --against FILE."
        )
    return report


def _run_batch(
    steps: Sequence[Step], kinds: unknown_kinds.KnownKinds, settings: Settings, advance: Callable[[], None]
) -> Report:
    report = Report()  # Not the result of the task, whose repr the runner computes on exit.

    async def run() -> None:
        async with start_cluster(settings.kube) as cluster:
            await _Validator(cluster, steps, kinds, settings, report).run(advance)

    # With a factory, the runner leaves the thread's current event loop alone.
    with asyncio.Runner(loop_factory=asyncio.new_event_loop) as runner:
        runner.run(run())
    return report


async def apply_plan(cluster: TargetCluster, plan: Plan, settings: Settings) -> Report:
    """Apply all of a plan's manifests to one cluster, and return the findings."""
    report = Report([*plan.parse_errors, *_redefinitions(plan.steps, settings)])
    steps = sorted(plan.steps, key=lambda step: step.is_webhook_configuration)  # Their servers may start only later.
    await _Validator(cluster, steps, plan.kinds, settings, report).run(lambda: None)
    return report


def _redefinitions(steps: Sequence[Step], settings: Settings) -> Iterator[Finding]:
    """Warn about each manifest that has the same kind, namespace and name as an earlier one for the same cluster.

    Harmless duplicates get no warning. A CRD, policy or other object that affects validation may be repeated with
    identical content. An ordinary object may appear once in each Helm chart or kustomize overlay.
    """
    seen: dict[tuple[ObjectKey, Role, Overlay, str], Step] = {}
    for step in steps:
        document, is_stored = step.document, step.is_context
        if not is_stored and (step.role is Role.EXISTING or document.is_kept):  # These are never applied together.
            continue
        overlay = NO_OVERLAY if settings.store else step.overlay
        scope = step.key, step.role, overlay, "" if is_stored else document.origin.label or _applied_with(document.file)
        previous, seen[scope] = seen.get(scope), step
        if previous is None or not step.key.name or _is_skipped(step, settings):
            continue
        if not is_stored or (
            previous.document.value != document.value and previous.document.source is not document.source
        ):
            message = f"also defined at {previous.document.file}:{previous.document.line()}"
            yield _finding(step, "", message + ("; the last definition is used" if is_stored else ""))


def _applied_with(file: str) -> str:
    """Return what identifies the plain manifests that are applied together: a directory, or one example or test."""
    return file if exclusions.test_directory(file) else str(PurePath(file).parent)


def _ignored(steps: Sequence[Step]) -> Iterator[Finding]:
    for step in steps:
        if step.role is Role.EXISTING and (field := _missing_identity_field(step.document.value)):
            yield _finding(step, field, f"existing object ignored: {field} is missing or not a string")


def _is_skipped(step: Step, settings: Settings) -> bool:
    return step.key.group_kind.kind in settings.ignore_kinds or str(step.key.group_kind) in settings.ignore_kinds


def _finding(step: Step, path: str, message: str, severity: Severity = Severity.WARNING) -> Finding:
    return Finding(step.subject, step.document.line(path), severity, "", message)


class _Validator:
    """Applies manifests one by one to an in-memory cluster, and reports the errors and warnings that it returns."""

    def __init__(
        self,
        cluster: TargetCluster,
        steps: Sequence[Step],
        kinds: unknown_kinds.KnownKinds,
        settings: Settings,
        report: Report,
    ) -> None:
        self._cluster, self._steps, self._kinds, self._settings, self._report = cluster, steps, kinds, settings, report
        # Of several manifests for one object, the last takes effect.
        self._inputs = {step.key: step for step in steps if step.role in (Role.CHECKED, Role.CONTEXT)}
        self._existing = {step.key: step for step in steps if step.role in (Role.EXISTING, Role.CATALOG)}
        self._catalog = {defined_kind(it.document.value): it.document.value for it in steps if it.role is Role.CATALOG}
        self._disputed = {defined_kind(it.document.value): it.subject for it in steps if it.is_disputed}
        self._unusable_crds: dict[GroupKind, str] = {}
        self._policies: list[tuple[Step, JsonObject]] = []
        self._stored_policies: list[JsonObject] = []
        self._pods = pods.PodCheck(cluster, steps, self._stored_policies)
        self._gate_hints = gate_hints.GateHints(settings.kube)
        # An old manifest was deployed by the same field manager, but what is checked about deploying does not apply.
        is_server_side = settings.deployer.method is Method.SERVER_SIDE
        self._earlier = settings.deployer if is_server_side else DEFAULT_DEPLOYER

    async def run(self, advance: Callable[[], None]) -> None:
        for index, step in enumerate(self._steps):
            await self._run_step(step)
            if index % 16 == 0:
                await asyncio.sleep(0)  # Lets Ctrl-C cancel the run.
            if step.role is Role.CHECKED:
                advance()
        for step, policy in self._policies:  # last, because CRDs are created after policies
            for path, message in self._cluster.policy_mistakes(policy):
                self._report.findings.append(_finding(step, path, f"{path}: type checking: {message}"))
        self._report.findings += await self._gate_hints.findings()

    async def _run_step(self, step: Step) -> None:
        is_skipped = _is_skipped(step, self._settings)
        if is_skipped and step.role is Role.CHECKED:
            self._report.skip(step.subject, f"--ignore-kind {step.key.group_kind}")
        if is_skipped and not step.is_context:  # A skipped CRD, Namespace or policy still affects others.
            return
        if step.role in (Role.CHECKED, Role.CONTEXT):
            await self._check(step, Report() if is_skipped or step.role is Role.CONTEXT else self._report)
        elif self._existing[step.key] is step and not _missing_identity_field(step.document.value):
            await self._add_existing(step)

    async def _check(self, step: Step, report: Report) -> None:
        if reason := self._skip_reason(step, report):
            report.skip(step.subject, reason)
            return
        settings = self._settings
        store = settings.store or (step.is_context and self._inputs[step.key] is step)
        old = it.document if (it := self._existing.get(step.key)) else step.previous
        if old and step.document.is_kept and step.role is Role.CHECKED and step.is_context:
            await self._check_kept(step, old, report)
            return
        if step.previous and (problem := await self._store_old(step, step.previous)):
            report.findings.append(_not_an_update(step, problem))

        async def send(manifest: JsonObject, *, final: bool) -> ValidationResult:
            result = await self._apply(step, manifest, settings.deployer, report, store=store and final)
            return result if settings.store else await self._pods.check(manifest, result)

        if settings.store:
            outcome = placeholders.Outcome(await send(step.document.value, final=True))
        else:
            target = guesses.Target(send, partial(self._rules, step), old.value if old else {})
            outcome = await placeholders.check(step.document, target)
        if step.previous and (resource := self._cluster.find(step.previous.value)):
            await self._cluster.forget(resource, step.previous.value)
        self._record(step, outcome, report)
        if report is self._report and not settings.store:
            self._gate_hints.add(step, outcome.result)

    async def _check_kept(self, step: Step, old: Document, report: Report) -> None:
        """Check a CRD as a create, and leave the existing one in place for the other objects, as Helm does."""
        result = await self._apply(step, step.document.value, Deployer(Method.CREATE), report, store=False)
        self._record(step, placeholders.Outcome(replace(result, errors=[]) if result.code == 409 else result), report)
        if old.value.get("spec") != step.document.value.get("spec") and not old.is_stored:
            message = "Helm does not upgrade the CRDs in crds/, so the existing one stays"
            report.findings.append(replace(_finding(step, "", message), can_fail=False))

    def _record(self, step: Step, outcome: placeholders.Outcome, report: Report) -> None:
        result, settings = outcome.result, self._settings
        report.checked.append(step.subject)
        report.findings += result_findings(step.document, step.subject, result, settings.validation)
        report.findings += [_finding(step, path, message) for path, message in outcome.warnings]
        if result.object is not None and step.role is Role.CHECKED and step.key.group_kind == _VALIDATING_POLICY:
            self._policies.append((step, result.object))
        if result.accepted and self._is_too_large_to_apply(step):
            message = f"too large for client-side apply: annotations may not be more than {ANNOTATIONS_LIMIT} bytes"
            is_argo = step.document.origin.tool is Tool.ARGO_CD
            remedy = "set the sync option ServerSideApply=true" if is_argo else "choose a method with --method"
            severity = Severity.ERROR if is_argo else Severity.WARNING
            report.findings.append(_finding(step, "", f"{message} ({remedy})", severity))
        if reason := outcome.unchecked or self._partial_reason(step):
            report.partial[step.subject] = reason
        if (result.errors or result.unknown_fields) and step.key.group_kind in self._catalog:
            report.hints = [_CATALOG_DIFFERS]
        if result.object is not None and settings.keep_objects:
            report.objects[step.subject] = result.object

    def _rules(self, step: Step) -> Iterator[rule_reads.Rule]:
        """Yield the CEL rules that may apply to an object."""
        if resource := self._cluster.find(step.document.value):
            yield from rule_reads.schema_rules(self._cluster.schema(resource))
        for policy in self._stored_policies:
            yield from rule_reads.policy_rules(policy)
        yield from self._pods.rules(step.document.value)

    def _is_too_large_to_apply(self, step: Step) -> bool:
        """Return whether the user has not said how an object is deployed, and ``kubectl apply`` would fail."""
        manifest, settings = step.document.value, self._settings
        options = updates.settings(step.document, "argocd.argoproj.io/sync-options")
        tool = step.document.origin.tool
        is_client_side = tool in (Tool.UNKNOWN, Tool.ARGO_CD) and options.isdisjoint(_NOT_CLIENT_SIDE)
        if settings.deployer.method is not Method.CREATE_OR_UPDATE or not is_client_side:
            return False
        text = json.encode(manifest)
        if 2 * len(text) + 5 * sum(map(text.count, b"<>&\xe2")) < ANNOTATIONS_LIMIT - 200:  # Go escapes these.
            return False
        annotations = kubectl_apply.annotated(manifest, step.key.namespace)["metadata"]["annotations"]
        return sum(len(f"{name}{text}".encode()) for name, text in annotations.items()) > ANNOTATIONS_LIMIT

    def _partial_reason(self, step: Step) -> str:
        if json_schemas.is_converted(self._catalog.get(step.key.group_kind, {})):
            return "JSON Schema instead of a CRD"
        if crd := self._disputed.get(step.key.group_kind):
            return f"one of several different CRDs: {crd.file}"
        resource = self._cluster.find(step.document.value)
        return (
            "" if resource is None or validates_spec(resource) else f"only types and metadata of {resource.info.kind}"
        )

    def _skip_reason(self, step: Step, report: Report) -> str | None:
        manifest, kind = step.document.value, step.key.group_kind
        if _is_test_file(manifest):
            return "cases for crdkit test"
        if placeholders.is_encrypted(manifest) and (self._settings.store or kind.kind.startswith("ENC[")):
            return placeholders.ENCRYPTED
        if self._settings.store and step.is_webhook_configuration and not self._settings.webhooks:
            return "its webhook server is not running"
        if problem := self._unusable_crds.get(kind):
            return f"the CRD for {kind} {problem}"
        if unknown_kinds.is_newer(manifest, served_versions(self._catalog.get(kind, {}))):
            reason = f"the catalog has only older versions of {kind}"
            report.findings.append(_finding(step, "apiVersion", reason))
            return reason
        is_served = self._cluster.find(manifest)  # A running server may have CRDs that are not in the input.
        if is_served or not unknown_kinds.may_have_crd(manifest, self._kinds):
            return None
        if mistake := unknown_kinds.likely_mistake(manifest, self._kinds):
            report.findings.append(_finding(step, mistake[0], f"{_NO_CRD}{kind} ({mistake[1]})"))
        return f"{_NO_CRD}{kind}"

    async def _apply(
        self, step: Step, manifest: JsonObject, deployer: Deployer, report: Report, *, store: bool
    ) -> ValidationResult:
        if resource := self._cluster.find(manifest):
            dry_run = not store or (step.is_webhook_configuration and not self._settings.webhooks)
            result = await self._cluster.apply(
                resource, crd_cache.without_placeholder_ca(manifest), deployer, dry_run=dry_run
            )
        else:
            result = unknown_kinds.not_served(manifest, self._kinds, self._settings.kube)
        if store and result.object is not None and step.key.group_kind == _VALIDATING_POLICY:
            self._stored_policies.append(result.object)
        if store and is_crd(manifest):
            kind = defined_kind(manifest)
            self._unusable_crds.pop(kind, None)
            if not result.accepted:
                self._unusable_crds[kind] = "is invalid" if resource else "has an unsupported apiVersion"
            elif problems := self._cluster.crd_problems(step.key.name):
                message = f"the CRD would not be served: {problems[0]}"
                report.findings.append(_finding(step, "spec.names", message, Severity.ERROR))
                self._unusable_crds[kind] = "would not be served"
        return result

    async def _add_existing(self, step: Step) -> None:
        """Store an existing object that affects others, such as a CRD or a policy, unless it will be recreated."""
        update = self._inputs.get(step.key)
        if step.document.is_stored:
            await self._cluster.restore_crd(step.document.value)
        elif not (update and updates.is_created(update.document)):
            manifest = without_metadata(step.document.value, "uid", "managedFields")
            result = await self._apply(step, manifest, self._earlier, self._report, store=True)
            if not (problem := result.message):
                await self._cluster.restore_stored_versions(manifest)
            elif step.role is Role.CATALOG:
                self._report.findings.append(_finding(step, "", f"the catalog's CRD is unusable: {problem}"))
            elif update is None:
                self._report.findings += result_findings(step.document, step.subject, result, FieldValidation.IGNORE)
            elif update.role is Role.CHECKED:
                self._report.findings.append(_not_an_update(update, problem))

    async def _store_old(self, step: Step, existing: Document) -> str:
        """Store the object that a manifest updates. Return an error message, or "" on success."""
        new_api_version = string_at(step.document.value, "apiVersion")
        class_name = string_at(existing.value, "spec", "storageClassName")
        storage_class = self._inputs.get(ObjectKey(_STORAGE_CLASS, "", class_name))
        can_grow = storage_class is None or storage_class.document.value.get("allowVolumeExpansion") is True
        old = updates.expanded(existing.value, step.document.value) if can_grow else existing.value
        if _missing_identity_field(old) or not self._cluster.find(step.document.value):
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
            result = await self._cluster.apply(resource, old, self._earlier, dry_run=False)
            if result.accepted or resource.info.typed:
                return result.message
        try:
            await self._cluster.restore(resource, old)
        except ObjectDecodeError as error:
            return str(error)
        return ""


def _not_an_update(step: Step, problem: str) -> Finding:
    return replace(_finding(step, "apiVersion", f"validated as a create, not an update: {problem}"), can_fail=False)


def _missing_identity_field(manifest: JsonObject) -> str | None:
    """Return the first of ``apiVersion``, ``kind`` and ``metadata.name`` that a manifest needs but lacks, or None."""
    if _is_test_file(manifest) or string_at(manifest, "metadata", "generateName"):
        return None
    fields = ("apiVersion", "kind", "metadata.name")
    return next((field for field in fields if not string_at(manifest, *field.split("."))), None)


def _is_test_file(document: JsonObject) -> bool:
    return document.keys() - {"base"} == {"crd", "cases"}
