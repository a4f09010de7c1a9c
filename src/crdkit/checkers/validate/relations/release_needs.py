"""Finds the Helm releases whose record Helm cannot read or store in a live cluster. It does both before any object."""

from collections.abc import Iterator, Sequence

from crdkit.apimachinery.meta.grouping import grouped
from crdkit.apimachinery.meta.paths import METADATA, ROOT
from crdkit.apimachinery.meta.shortening import abbreviate
from crdkit.apimachinery.meta.values import string_at
from crdkit.checkers.manifests.parse.identity import ObjectKey, defined_kind, group_kind, is_crd, served_versions
from crdkit.checkers.manifests.render.helm.flags import CREATE_NAMESPACE, boolean_in
from crdkit.checkers.report.findings import Finding, Severity
from crdkit.checkers.validate import releases
from crdkit.checkers.validate.assumptions import relation_finding
from crdkit.checkers.validate.delivery import is_sent_by_helm
from crdkit.checkers.validate.live import quotas
from crdkit.checkers.validate.live.state import NAMESPACE, ClusterState
from crdkit.checkers.validate.plan import Step
from crdkit.checkers.validate.quota_usage import adds_record
from crdkit.checkers.validate.settings import Settings


def findings(
    steps: Sequence[Step], checked: Sequence[Step], state: ClusterState, settings: Settings
) -> Iterator[Finding]:
    """Yield the errors of the releases among the ``checked`` steps. All ``steps`` can provide a Namespace."""
    sent = (step for step in checked if is_sent_by_helm(step.document, settings))
    for release in grouped(sent, lambda step: step.document.origin.label).values():
        yield from _unserved_in_record(release, steps, state, settings)
        namespace = ObjectKey(NAMESPACE, "", release[0].document.release_namespace)
        if namespace in state.absent:
            yield from _without_namespace(release, namespace, steps, settings)
        elif namespace.name in state.quotas and adds_record(release, state, settings):
            yield from _over_quota(release, state, settings)


def _unserved_in_record(
    release: Sequence[Step], steps: Sequence[Step], state: ClusterState, settings: Settings
) -> Iterator[Finding]:
    """Yield the error of a release whose recorded manifests have an apiVersion that the cluster no longer serves."""
    first = release[0]
    live = [state.objects[step.key] for step in release if step.key in state.objects]
    installed = releases.find(first.document, live, state.records, settings.helm_option)
    # A CRD of the release itself comes too late to serve the version again.
    others = (step for step in steps if step.is_input and step.document.origin.label != first.document.origin.label)
    crds = {defined_kind(step.document.value): step.document.value for step in others if is_crd(step.document.value)}
    unserved = {
        f"{group_kind(manifest).kind} of {string_at(manifest, 'apiVersion')}"
        for manifest in installed.manifests or ()
        if not state.may_serve(manifest)
        if string_at(manifest, "apiVersion") not in served_versions(crds.get(group_kind(manifest), {}))
    }
    if unserved:
        problem = f"its recorded manifest has {abbreviate(sorted(unserved))}, which the cluster no longer serves"
        advice = "serve that version again until the release is upgraded, or rewrite the record with helm mapkubeapis"
        message = f"Helm cannot upgrade the release {'/'.join(installed.key)}: {problem} ({advice})"
        yield first.finding(ROOT, message, Severity.ERROR)


def _without_namespace(
    release: Sequence[Step], namespace: ObjectKey, steps: Sequence[Step], settings: Settings
) -> Iterator[Finding]:
    """Yield the error of a release whose namespace is missing, unless one of its objects gets that error anyway."""
    origin = release[0].document.origin
    providers = [step for step in steps if step.key == namespace]
    if any(step.document.origin.label != origin.label or not step.document.template for step in providers):
        return
    if not boolean_in(settings.helm_option, CREATE_NAMESPACE):
        if providers or all(step.key.namespace != namespace.name for step in release):
            message = f'namespaces "{namespace.name}" not found, in which Helm must first store the release'
            yield relation_finding(release[0], ROOT, f"{message} (use --helm-option={CREATE_NAMESPACE})")
    elif not origin.is_server_side:
        for step in (step for step in providers if releases.is_member(step.document)):
            message = f'namespaces "{namespace.name}" already exists, because of {CREATE_NAMESPACE}'
            yield relation_finding(step, METADATA / "name", f"{message} (remove the Namespace from the chart)")


def _over_quota(release: Sequence[Step], state: ClusterState, settings: Settings) -> Iterator[Finding]:
    for quota in state.quotas[release[0].document.release_namespace]:
        if problem := quotas.why_no_secret_fits(quota, settings.kube):
            yield relation_finding(release[0], ROOT, f"Helm cannot store the Secret of the release: {problem}")
