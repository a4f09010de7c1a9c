"""Finds the objects that need something which a live cluster lacks: a Namespace, a ServiceAccount or a version."""

from collections.abc import Iterator, Sequence

from crdkit.apimachinery.meta.grouping import grouped
from crdkit.apimachinery.meta.paths import METADATA, SPEC, FieldPath
from crdkit.apimachinery.meta.values import string_at
from crdkit.checkers.manifests.parse.documents import Document
from crdkit.checkers.manifests.parse.identity import ObjectKey
from crdkit.checkers.manifests.parse.origin import Tool
from crdkit.checkers.manifests.render.helm.flags import CREATE_NAMESPACE, boolean_in, namespace_in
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
    providers = grouped((step for step in steps if step.key in state.absent), lambda step: step.key)
    existing = {step.key: step.document for step in steps if not step.is_input}
    options = settings.helm_option
    created_by_helm = namespace_in(options) if boolean_in(options, CREATE_NAMESPACE) else ""

    for step in checked:
        name = step.key.namespace
        is_created = name == created_by_helm and step.document.origin.tool is Tool.HELM
        namespace, account = ObjectKey(NAMESPACE, "", name), service_account_of(step.key, step.document.value)
        if namespace in state.absent and not is_created:
            message = f'namespaces "{name}" not found'
            yield from _lacking(step, METADATA / "namespace", message, providers.get(namespace, ()))
        elif step.key in existing:
            yield from _outdated(step, existing[step.key])
        elif name in state.terminating:
            message = f"unable to create new content in namespace {name} because it is being terminated"
            yield relation_finding(step, METADATA / "namespace", message)
        elif account and account in state.absent:
            problem = f'serviceaccount "{account.name}" not found'
            message = f"error looking up service account {name}/{account.name}: {problem}"
            yield from _lacking(step, SPEC / "serviceAccountName", message, providers.get(account, ()))


def _lacking(step: Step, field: FieldPath, message: str, providers: Sequence[Step]) -> Iterator[Finding]:
    """Yield a finding for an object that a step needs and the cluster lacks, unless a provider comes in time.

    kubectl keeps the order of manifests that are not rendered. Across files, the user may choose another one.
    """
    if not providers:
        yield relation_finding(step, field, message)
    elif all(_is_sent_later(provider, step) for provider in providers):
        first, kind = providers[0].document, providers[0].key.group_kind.kind
        if first.file == step.document.file:
            yield relation_finding(step, field, f"{message} (move the {kind} up from line {first.line()})")
        else:
            yield step.finding(field, f"{message}, unless {first.file} is applied first")


def _is_sent_later(provider: Step, step: Step) -> bool:
    is_rendered = provider.document.origin.label or step.document.origin.label
    return provider.is_input and not is_rendered and provider.subject.number > step.subject.number


def _outdated(step: Step, old: Document) -> Iterator[Finding]:
    """Yield an error if a manifest was saved from another version of a live object, or from another object."""
    for field, problem in (("uid", "field is immutable"), ("resourceVersion", "the object has been modified")):
        given, live = (string_at(document.value, "metadata", field) for document in (step.document, old))
        if given not in ("", "0", live) and old.is_exported and not is_created(step.document, old):
            yield relation_finding(step, METADATA / field, f"metadata.{field}: {problem} (remove this field)")
            return
