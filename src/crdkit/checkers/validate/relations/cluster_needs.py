"""Finds the objects that need something which a live cluster lacks: a Namespace, a ServiceAccount or a version."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from crdkit.apimachinery.meta.paths import METADATA, SPEC
from crdkit.apimachinery.meta.values import string_at
from crdkit.checkers.manifests.documents import Document
from crdkit.checkers.manifests.identity import ObjectKey
from crdkit.checkers.manifests.origin import Tool
from crdkit.checkers.manifests.renderers.helm.flags import boolean_in, namespace_in
from crdkit.checkers.report.findings import Finding
from crdkit.checkers.validate.assumptions import relation_finding
from crdkit.checkers.validate.live.state import NAMESPACE, ClusterState, service_account_of
from crdkit.checkers.validate.plan import Step
from crdkit.checkers.validate.settings import Settings
from crdkit.checkers.validate.updates import is_created


def findings(
    steps: Sequence[Step], checked: Sequence[Step], state: ClusterState, settings: Settings
) -> Iterator[Finding]:
    """Yield the errors that the cluster has for the ``checked`` steps. All ``steps`` can provide what those need."""
    missing = state.absent - {step.key for step in steps}
    existing = {step.key: step.document for step in steps if not step.is_input}
    options = settings.helm_option
    created_by_helm = namespace_in(options) if boolean_in(options, "--create-namespace") else ""
    for step in checked:
        name = step.key.namespace
        is_created = name == created_by_helm and step.document.origin.tool is Tool.HELM
        if ObjectKey(NAMESPACE, "", name) in missing and not is_created:
            yield relation_finding(step, METADATA / "namespace", f'namespaces "{name}" not found')
        elif step.key in existing:
            yield from _outdated(step, existing[step.key])
        elif name in state.terminating:
            message = f"unable to create new content in namespace {name} because it is being terminated"
            yield relation_finding(step, METADATA / "namespace", message)
        elif (account := service_account_of(step.key, step.document.value)) and account in missing:
            message = (
                f'error looking up service account {name}/{account.name}: serviceaccount "{account.name}" not found'
            )
            yield relation_finding(step, SPEC / "serviceAccountName", message)


def _outdated(step: Step, old: Document) -> Iterator[Finding]:
    """Yield an error if a manifest was saved from another version of a live object, or from another object."""
    for field, problem in (("uid", "field is immutable"), ("resourceVersion", "the object has been modified")):
        given, live = (string_at(document.value, "metadata", field) for document in (step.document, old))
        if given not in ("", "0", live) and old.is_exported and not is_created(step.document, old):
            yield relation_finding(step, METADATA / field, f"metadata.{field}: {problem} (remove this field)")
            return
