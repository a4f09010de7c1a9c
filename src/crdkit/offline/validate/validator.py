"""Validation of a set of manifests, by applying them to an in-memory cluster."""

from __future__ import annotations

import asyncio
import re
from collections.abc import Callable, Sequence
from typing import Final

from crdkit.meta.records import record
from crdkit.meta.types import JsonObject
from crdkit.meta.values import deep_copy, string_at
from crdkit.meta.version import DEFAULT, KubeVersion
from crdkit.offline.dry_run.cluster import Cluster, start_cluster, without_metadata
from crdkit.offline.dry_run.crd import is_crd
from crdkit.offline.dry_run.result import ValidationResult
from crdkit.offline.dry_run.write import FieldValidation
from crdkit.offline.manifests.documents import Input
from crdkit.offline.manifests.identity import GroupKind, ObjectKey, defined_kind
from crdkit.offline.report.findings import Finding, Report, Severity
from crdkit.offline.validate import unknown_kinds
from crdkit.offline.validate.library import CRDLibrary
from crdkit.offline.validate.plan import Plan, Stage, Step
from crdkit.offline.validate.results import result_findings
from crdkit.registry.encoding.codec import ObjectDecodeError

_BASE64: Final = re.compile(r"[A-Za-z0-9+/]+={0,2}")


@record
class Settings:
    """The options of ``crdkit validate``.

    ``validation`` says how to treat unknown fields. ``strict_kinds`` makes an object without a CRD an error instead
    of skipping it. ``server_side`` uses server-side apply. ``skip_kinds`` has names such as ``Issuer`` or
    ``Issuer.cert-manager.io``.
    """

    kube: KubeVersion = DEFAULT
    validation: FieldValidation = FieldValidation.STRICT
    strict_kinds: bool = False
    server_side: bool = False
    skip_kinds: tuple[str, ...] = ()
    store: bool = False
    """Whether to store every valid object, instead of only those that affect others."""


def validate(
    inputs: Sequence[Input],
    settings: Settings,
    *,
    against: Sequence[Input] = (),
    library: CRDLibrary | None = None,
    advance: Callable[[], None] = lambda: None,
) -> Report:
    """Validate the manifests in ``inputs`` by applying them to an in-memory cluster, and return the findings.

    ``against`` holds the objects that already exist. A manifest for one of those is validated as an update, and any
    other as a create. ``library`` supplies missing CRDs. ``advance`` is called after each manifest, to show
    progress. This function runs its own event loop, so asynchronous code must call it in a thread.
    """
    plan = Plan(inputs, against, library or CRDLibrary(), settings.kube)
    reports: list[Report] = []  # Not the result of the task, whose repr the runner computes on exit.

    async def run() -> None:
        async with start_cluster(settings.kube, server_side=settings.server_side) as cluster:
            reports.append(await apply_plan(cluster, plan, settings, advance))

    # With a factory, the runner leaves the thread's current event loop alone.
    with asyncio.Runner(loop_factory=asyncio.new_event_loop) as runner:
        runner.run(run())
    return reports[0]


async def apply_plan(
    cluster: Cluster, plan: Plan, settings: Settings, advance: Callable[[], None] = lambda: None
) -> Report:
    """Apply a plan's manifests to a cluster and return the findings. ``advance`` is called after each manifest."""
    report = Report(plan.parse_errors)
    validator = _Validator(cluster, plan, settings, report)
    for step in plan.steps:
        await validator.run(step)
        await asyncio.sleep(0)  # Lets Ctrl-C cancel the run.
        if not step.existing:
            advance()
    return report


class _Validator:
    """Applies manifests one by one to an in-memory cluster, and reports the errors and warnings that it returns."""

    def __init__(self, cluster: Cluster, plan: Plan, settings: Settings, report: Report) -> None:
        self._cluster, self._kinds, self._settings, self._report = cluster, plan.kinds, settings, report
        # Of several manifests for one object, the last takes effect.
        self._inputs = {step.key: step for step in plan.steps if not step.existing}
        self._existing = {step.key: step for step in plan.steps if step.existing}
        self._previous: dict[tuple[ObjectKey, bool, str], Step] = {}
        self._unusable_crds: dict[GroupKind, str] = {}

    async def run(self, step: Step) -> None:
        kind = step.key.group_kind
        if kind.kind in self._settings.skip_kinds or str(kind) in self._settings.skip_kinds:
            if not step.existing:
                self._report.skip(step.subject, f"--skip-kind {kind}")
            return
        self._warn_if_redefined(step)
        if not step.existing:
            await self._check(step)
        elif field := _missing_identity_field(step.document.value):
            self._add_finding(step, field, f"existing object ignored: {field} is missing or not a string")
        elif self._existing[step.key] is step:
            await self._add_existing(step)

    async def _check(self, step: Step) -> None:
        if reason := self._skip_reason(step):
            self._report.skip(step.subject, reason)
            return
        store = self._settings.store or (step.stage is not Stage.DRY_RUN and self._inputs[step.key] is step)
        result = await self._apply(step, step.document.value, store=store)
        self._report.checked.append(step.subject)
        self._report.findings += result_findings(step.document, step.subject, result, self._settings.validation)
        if result.object is not None:
            self._report.objects[step.subject] = result.object

    def _skip_reason(self, step: Step) -> str | None:
        if _is_test_file(step.document.value):
            return "cases for crdkit test"
        kind = step.key.group_kind
        if self._settings.store and _is_unsafe_to_store(kind):
            return "its webhook server is not running"
        if problem := self._unusable_crds.get(kind):
            return f"the CRD for {kind} {problem}"
        if self._settings.strict_kinds or not unknown_kinds.may_have_crd(step.document.value, self._kinds):
            return None
        if group := unknown_kinds.similar_group(kind, self._kinds):
            self._add_finding(step, "apiVersion", f"no CRD for {kind} (did you mean the group {group}?)")
        return f"no CRD for {kind}"

    async def _apply(self, step: Step, manifest: JsonObject, *, store: bool) -> ValidationResult:
        if resource := self._cluster.find(manifest):
            dry_run = not store or _is_unsafe_to_store(step.key.group_kind)
            result = await self._cluster.apply(resource, _without_ca_bundle(manifest), dry_run=dry_run)
        else:
            result = unknown_kinds.not_served(manifest, self._kinds)
        if store and is_crd(manifest):
            kind = defined_kind(manifest)
            self._unusable_crds.pop(kind, None)
            if not result.accepted:
                self._unusable_crds[kind] = "is invalid" if resource else "has an unsupported apiVersion"
            elif problems := self._cluster.crd_problems(step.key.name):
                self._add_finding(step, "spec.names", f"the CRD would not be served: {problems[0]}", Severity.ERROR)
                self._unusable_crds[kind] = "would not be served"
        return result

    async def _add_existing(self, step: Step) -> None:
        """Load an existing object, given with ``--against``, into the in-memory cluster if it is needed.

        It is needed if a manifest updates it, or if it affects other objects, as a CRD or a policy does.
        """
        update, problem = self._inputs.get(step.key), ""
        if step.stage is not Stage.DRY_RUN:
            result = await self._apply(step, without_metadata(step.document.value, "uid", "managedFields"), store=True)
            problem = result.message
            if problem and update is None:
                self._report.findings += result_findings(step.document, step.subject, result, FieldValidation.IGNORE)
        elif update and step.key.name and self._cluster.find(update.document.value):
            problem = await self._store_old(step, update.document.value["apiVersion"])
        if problem and update:
            self._add_finding(update, "apiVersion", f"validated as a create, not an update: {problem}")

    async def _store_old(self, step: Step, new_api_version: str) -> str:
        """Store an object given with ``--against``, so that its new manifest is later validated as an update.

        ``new_api_version`` is the apiVersion of the new manifest. Returns an error message, or "" on success.
        """
        old = step.document.value
        if (resource := self._cluster.find(old)) is None:
            return unknown_kinds.not_served(old, {}).message
        if _is_unsafe_to_store(step.key.group_kind):
            return ""
        uses_webhook = self._cluster.uses_conversion_webhook(resource)
        if uses_webhook and old["apiVersion"] != new_api_version:
            versions = f"{resource.info.version} to {new_api_version.rpartition('/')[2]}"
            return f"{resource.info.group_resource} converts {versions} with a webhook"
        # A manifest needs the fields that a create generates; an object exported from a cluster has them.
        is_exported = string_at(old, "metadata", "uid") or (old.get("status") and not resource.info.typed)
        if not (is_exported or uses_webhook):
            result = await self._cluster.apply(resource, old, dry_run=False)
            if result.accepted or resource.info.typed:
                return result.message
        try:
            await self._cluster.restore(resource, old)
        except ObjectDecodeError as error:
            return str(error)
        return ""

    def _warn_if_redefined(self, step: Step) -> None:
        """Warn if an earlier manifest has the same kind, namespace and name as the manifest in ``step``.

        Harmless duplicates get no warning. A CRD, policy or other object that affects validation may be repeated
        with identical content. An ordinary object may appear once in each Helm chart or kustomize overlay.
        """
        document, is_stored = step.document, step.stage is not Stage.DRY_RUN
        scope = step.key, step.existing, "" if is_stored else document.rendered_from
        previous, self._previous[scope] = self._previous.get(scope), step
        if previous is None or not step.key.name or (is_stored and previous.document.value == document.value):
            return
        message = f"also defined at {previous.document.file}:{previous.document.line()}"
        self._add_finding(step, "", message + ("; the last definition is used" if is_stored else ""))

    def _add_finding(self, step: Step, path: str, message: str, severity: Severity = Severity.WARNING) -> None:
        self._report.findings.append(Finding(step.subject, step.document.line(path), severity, "", message))


def _missing_identity_field(manifest: JsonObject) -> str | None:
    """Return the first of ``apiVersion``, ``kind`` and ``metadata.name`` that a manifest needs but lacks, or None."""
    if _is_test_file(manifest) or string_at(manifest, "metadata", "generateName"):
        return None
    fields = ("apiVersion", "kind", "metadata.name")
    return next((field for field in fields if not string_at(manifest, *field.split("."))), None)


def _is_test_file(document: JsonObject) -> bool:
    return document.keys() - {"base"} == {"crd", "cases"}


def _is_unsafe_to_store(kind: GroupKind) -> bool:
    """Return whether a kind is a webhook configuration, which must not take effect during offline validation."""
    return kind.group == "admissionregistration.k8s.io" and kind.kind.endswith("WebhookConfiguration")


def _without_ca_bundle(manifest: JsonObject) -> JsonObject:
    """Return a CRD without the ``caBundle`` of its conversion webhook. Other manifests are returned unchanged.

    Manifests often have a placeholder there, such as ``Cg==``, which would keep the CRD from being served. A bundle
    that is not even base64 is kept, so that validation reports it.
    """
    bundle = string_at(manifest, "spec", "conversion", "webhook", "clientConfig", "caBundle")
    if is_crd(manifest) and len(bundle) % 4 == 0 and _BASE64.fullmatch(bundle):
        manifest = deep_copy(manifest)
        del manifest["spec"]["conversion"]["webhook"]["clientConfig"]["caBundle"]
    return manifest
