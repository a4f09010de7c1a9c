"""Finds the objects that need something which a live cluster lacks: a Namespace, a ServiceAccount or a version."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from crdkit.apimachinery.meta.grouping import grouped
from crdkit.apimachinery.meta.paths import METADATA, SPEC
from crdkit.apimachinery.meta.values import string_at
from crdkit.checkers.manifests.documents import Document
from crdkit.checkers.manifests.identity import ObjectKey
from crdkit.checkers.manifests.origin import Tool
from crdkit.checkers.manifests.renderers.helm.flags import CREATE_NAMESPACE, boolean_in, namespace_in
from crdkit.checkers.report.findings import Finding
from crdkit.checkers.validate import order
from crdkit.checkers.validate.assumptions import relation_finding
from crdkit.checkers.validate.live.state import NAMESPACE, ClusterState, service_account_of
from crdkit.checkers.validate.plan import Step
from crdkit.checkers.validate.settings import Settings
from crdkit.checkers.validate.updates import is_created


def findings(
    steps: Sequence[Step], checked: Sequence[Step], state: ClusterState, settings: Settings
) -> Iterator[Finding]:
    """Yield the errors that the cluster has for the ``checked`` steps. All ``steps`` can provide what those need."""
    providers = grouped((step for step in steps if step.key in state.absent), lambda step: step.key)
    existing = {step.key: step.document for step in steps if not step.is_input}
    options = settings.helm_option
    created_by_helm = namespace_in(options) if boolean_in(options, CREATE_NAMESPACE) else ""

    def is_missing(key: ObjectKey, step: Step) -> bool:
        return key in state.absent and all(order.is_earlier_in_file(step, other) for other in providers.get(key, ()))

    for step in checked:
        name = step.key.namespace
        is_created = name == created_by_helm and step.document.origin.tool is Tool.HELM
        namespace, account = ObjectKey(NAMESPACE, "", name), service_account_of(step.key, step.document.value)
        if not is_created and is_missing(namespace, step):
            message = f'namespaces "{name}" not found{_advice(providers.get(namespace))}'
            yield relation_finding(step, METADATA / "namespace", message)
        elif step.key in existing:
            yield from _outdated(step, existing[step.key])
        elif name in state.terminating:
            message = f"unable to create new content in namespace {name} because it is being terminated"
            yield relation_finding(step, METADATA / "namespace", message)
        elif account and is_missing(account, step):
            problem = f'serviceaccount "{account.name}" not found{_advice(providers.get(account))}'
            message = f"error looking up service account {name}/{account.name}: {problem}"
            yield relation_finding(step, SPEC / "serviceAccountName", message)


def _advice(late: Sequence[Step] | None) -> str:
    return f" (move the {late[0].key.group_kind.kind} up from line {late[0].document.line()})" if late else ""


def _outdated(step: Step, old: Document) -> Iterator[Finding]:
    """Yield an error if a manifest was saved from another version of a live object, or from another object."""
    for field, problem in (("uid", "field is immutable"), ("resourceVersion", "the object has been modified")):
        given, live = (string_at(document.value, "metadata", field) for document in (step.document, old))
        if given not in ("", "0", live) and old.is_exported and not is_created(step.document, old):
            yield relation_finding(step, METADATA / field, f"metadata.{field}: {problem} (remove this field)")
            return
