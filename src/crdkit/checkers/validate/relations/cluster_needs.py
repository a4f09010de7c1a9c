"""Finds the objects that need a Namespace or a ServiceAccount which neither a live cluster nor the input has."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from crdkit.apimachinery.meta.paths import METADATA, SPEC
from crdkit.checkers.manifests.identity import ObjectKey
from crdkit.checkers.manifests.origin import Tool
from crdkit.checkers.manifests.renderers.helm.flags import boolean_in, namespace_in
from crdkit.checkers.report.findings import Finding
from crdkit.checkers.validate.assumptions import relation_finding
from crdkit.checkers.validate.live.state import NAMESPACE, ClusterState, service_account_of
from crdkit.checkers.validate.plan import Step


def findings(
    steps: Sequence[Step], checked: Sequence[Step], state: ClusterState, helm_option: Sequence[str]
) -> Iterator[Finding]:
    """Yield the errors that the cluster has for the ``checked`` steps. All ``steps`` can provide what those need."""
    missing = state.absent - {step.key for step in steps}
    existing = {step.key for step in steps if not step.is_input}
    created_by_helm = namespace_in(helm_option) if boolean_in(helm_option, "--create-namespace") else ""
    for step in checked:
        name = step.key.namespace
        is_created = name == created_by_helm and step.document.origin.tool is Tool.HELM
        if ObjectKey(NAMESPACE, "", name) in missing and not is_created:
            yield relation_finding(step, METADATA / "namespace", f'namespaces "{name}" not found')
        elif step.key in existing:
            continue
        elif name in state.terminating:
            message = f"unable to create new content in namespace {name} because it is being terminated"
            yield relation_finding(step, METADATA / "namespace", message)
        elif (account := service_account_of(step.key, step.document.value)) and account in missing:
            message = (
                f'error looking up service account {name}/{account.name}: serviceaccount "{account.name}" not found'
            )
            yield relation_finding(step, SPEC / "serviceAccountName", message)
