"""Decides in which order manifests are applied: which go before the hooks of each chart, and which kinds go first.

Paths are installed in the order in which they are named, and a chart as a whole, with its hooks. So the hooks divide
the objects into parts. Only CRDs and Namespaces move to an earlier part, so that they can be named last.
"""

from collections.abc import Callable, Iterator, Sequence
from typing import Final, NamedTuple

from crdkit.apimachinery.meta.grouping import grouped
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.checkers.public import Document, hook_events, hooks, identity, policy_indexes

WORKLOADS: Final = ("Deployment", "StatefulSet", "DaemonSet", "Job", "Pod")
"""The kinds with which manifests start an operator."""
_ADMISSION: Final = "admissionregistration.k8s.io"
_CRD: Final = ("apiextensions.k8s.io", "CustomResourceDefinition")
_NAMESPACE: Final = ("", "Namespace")
_FIRST_KINDS: Final = (
    _CRD,
    _NAMESPACE,
    ("", "LimitRange"),
    ("networking.k8s.io", "IngressClass"),
    ("node.k8s.io", "RuntimeClass"),
    ("scheduling.k8s.io", "PriorityClass"),
    ("storage.k8s.io", "StorageClass"),
)


class Part(NamedTuple):
    """Some ordinary objects, and the hooks that run after them: those of one chart for an event such as pre-install."""

    objects: Sequence[Document]
    event: str = ""
    hooks: Sequence[Document] = ()


def divide_at_hooks(documents: Sequence[Document], action: str) -> Iterator[Part]:
    """Yield the parts of Helm's ``action``, which is install or upgrade. The last part has no hooks."""
    remaining = list(documents)
    for chart, chart_hooks in grouped(filter(hook_events, documents), lambda hook: hook.origin).items():
        for event in (f"pre-{action}", f"post-{action}"):
            due = sorted((hook for hook in chart_hooks if event in hook_events(hook)), key=hooks.order)
            if due:
                indexes = _indexes_before(due, event, remaining)
                yield Part([remaining[index] for index in sorted(indexes)], event, due)
                remaining = [document for index, document in enumerate(remaining) if index not in indexes]
        remaining = [document for document in remaining if not (document.origin == chart and hook_events(document))]
    yield Part(remaining)


def _indexes_before(due: Sequence[Document], event: str, remaining: Sequence[Document]) -> set[int]:
    """Return the indexes of the ``remaining`` manifests that are applied before the ``due`` hooks of one chart.

    ``remaining`` still has the hooks of that chart and of the later ones.
    """
    chart = due[0].origin
    ordinary = {index: document for index, document in enumerate(remaining) if not hook_events(document)}

    # The objects of earlier paths go first. The chart's own go between its pre and post hooks.
    chart_end = max(index for index, document in enumerate(remaining) if document.origin == chart)
    early = {index for index in ordinary if index <= chart_end}
    if event.startswith("pre-"):
        early = {index for index in early if ordinary[index].origin != chart}

    # CRDs move forward, apart from the templates of a chart with hooks, which must keep their place among those.
    charts_with_hooks = {document.origin for document in remaining if hook_events(document)}
    for index, document in ordinary.items():
        if document.is_in_crds_directory or (is_crd(document) and document.origin not in charts_with_hooks):
            early.add(index)

    # A Namespace moves forward if it is needed. But Helm does not create a chart's own Namespace for its hooks.
    object_namespaces = {identity.object_key(ordinary[index].value).namespace for index in early}
    hook_namespaces = {identity.object_key(hook.value).namespace for hook in due}
    for index, document in ordinary.items():
        kind, _, name = identity.object_key(document.value)
        if kind == _NAMESPACE and (name in object_namespaces or (name in hook_namespaces and document.origin != chart)):
            early.add(index)

    # A custom resource stays behind with its CRD, unless Helm would not wait either because one chart has both.
    late_crds = [document for index, document in enumerate(remaining) if is_crd(document) and index not in early]
    crd_origins = {identity.defined_kind(crd.value): crd.origin for crd in late_crds}
    return {
        index
        for index in early
        if crd_origins.get(identity.group_kind(ordinary[index].value)) in (None, ordinary[index].origin)
    }


def by_kind(documents: Sequence[Document], kube: KubeVersion) -> list[Document]:
    """Sort objects so that each exists before those that it affects, in the order of ``crdkit validate``.

    Admission policies come first, with their parameters. CRDs and Namespaces follow, then the objects that admission
    plugins read, and then the others.
    """
    has_policies = any(_is_admission(document, "AdmissionPolicy", "AdmissionPolicyBinding") for document in documents)
    policies = policy_indexes(documents, kube) if has_policies else []
    others = [document for index, document in enumerate(documents) if index not in policies]
    return [*(documents[index] for index in policies), *sorted(others, key=_rank)]


def _rank(document: Document) -> int:
    kind = identity.group_kind(document.value)
    return _FIRST_KINDS.index(kind) if kind in _FIRST_KINDS else len(_FIRST_KINDS)


def is_crd(document: Document) -> bool:
    """Return whether a manifest is a CRD."""
    return identity.group_kind(document.value) == _CRD


def is_webhook_configuration(document: Document) -> bool:
    """Return whether a manifest makes the server call an admission webhook."""
    return _is_admission(document, "WebhookConfiguration")


def _is_admission(document: Document, *suffixes: str) -> bool:
    group, kind = identity.group_kind(document.value)
    return group == _ADMISSION and kind.endswith(suffixes)


def partition(
    documents: Sequence[Document], predicate: Callable[[Document], bool]
) -> tuple[list[Document], list[Document]]:
    """Return the manifests that satisfy a predicate, and the others."""
    groups = grouped(documents, predicate)
    return groups.get(True, []), groups.get(False, [])
