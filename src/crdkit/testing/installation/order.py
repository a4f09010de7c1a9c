"""Divides the manifests of an installation at the hooks of its charts."""

from __future__ import annotations

import itertools
from collections.abc import Callable, Sequence
from pathlib import Path
from typing import Final, NamedTuple, TypeAlias

from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apimachinery.scheme.kinds import MUTATING_WEBHOOKS, VALIDATING_WEBHOOKS
from crdkit.checkers.manifests import hooks
from crdkit.checkers.manifests.documents import Document
from crdkit.checkers.manifests.identity import GroupKind, defined_kind, group_kind, needs_operator
from crdkit.checkers.manifests.origin import Origin, Tool
from crdkit.checkers.validate.plan import grouped

Position: TypeAlias = Callable[[Document], int]
"""Returns a number that orders manifests as the user has named their paths."""

_PREREQUISITES: Final = frozenset((
    "ClusterRole", "ClusterRoleBinding", "ConfigMap", "CustomResourceDefinition", "Namespace", "Node",
    "PersistentVolume", "PersistentVolumeClaim", "PriorityClass", "Role", "RoleBinding", "RuntimeClass", "Secret",
    "ServiceAccount", "StorageClass",
))  # fmt: skip
"""The kinds that a hook gets from other paths in any order. The rest may be subject to its chart's policies."""
_WEBHOOK_KINDS: Final = [GroupKind(kind.group, kind.kind) for kind in (MUTATING_WEBHOOKS, VALIDATING_WEBHOOKS)]


class Hooks(NamedTuple):
    """The hooks of one chart for an event such as ``pre-install``, in the order in which they run."""

    event: str
    documents: Sequence[Document]


class Stage(NamedTuple):
    """The hooks that precede a chart's ordinary objects, and the ``objects`` to apply before those hooks."""

    objects: Sequence[Document]
    hooks: Hooks


class Order(NamedTuple):
    """The parts of an installation, from first to last."""

    stages: Sequence[Stage] = ()
    objects: Sequence[Document] = ()
    final_hooks: Sequence[Hooks] = ()
    webhooks: Sequence[Document] = ()
    """The webhook configurations, if no pod runs a program. Only a command can serve them, and that starts last."""


def arrange(
    objects: Sequence[Document], position: Position, kube: KubeVersion, *, has_programs: bool, action: str = "install"
) -> Order:
    """Return the order in which Helm's ``action``, which is ``install`` or ``upgrade``, applies some manifests."""
    webhooks: list[Document] = []
    if not has_programs:
        webhooks, objects = partition(objects, is_webhook_configuration)
    remaining = [document for document in objects if not _events(document)]
    charts = _hooks_by_chart(objects, f"pre-{action}", position)
    stages = []
    for index, chart in enumerate(charts):
        early, remaining = _split_at_hooks(remaining, [later.documents for later in charts[index:]], position, kube)
        stages.append(Stage(early, chart))
    lasting = [document for document in webhooks if not (_events(document) and hooks.is_temporary(document))]
    return Order(stages, remaining, _hooks_by_chart(objects, f"post-{action}", position), lasting)


def position_in_paths(paths: Sequence[str]) -> Position:
    """Return a function that gives the index of the first of some paths that has a manifest."""
    resolved = [Path(path).resolve() for path in paths]

    def position(document: Document) -> int:
        file = Path(document.file).resolve()
        return next((index for index, path in enumerate(resolved) if file.is_relative_to(path)), len(resolved))

    return position


def position_in_list(objects: Sequence[Document]) -> Position:
    """Return a function that gives the index of a manifest in a list, or that of the first manifest of its chart."""
    indexes = {}
    charts: dict[Origin, int] = {}
    for index, document in enumerate(objects):
        is_from_chart = document.origin.tool is Tool.CHART
        indexes[id(document)] = charts.setdefault(document.origin, index) if is_from_chart else index
    return lambda document: indexes[id(document)]


def partition(
    objects: Sequence[Document], predicate: Callable[[Document], bool]
) -> tuple[list[Document], list[Document]]:
    """Return the manifests that satisfy a predicate, and the others."""
    groups = grouped(objects, predicate)
    return groups.get(True, []), groups.get(False, [])


def is_webhook_configuration(document: Document) -> bool:
    """Return whether a manifest makes the server call an admission webhook."""
    return group_kind(document.value) in _WEBHOOK_KINDS


def _events(document: Document) -> set[str]:
    """Return the events for which an object is a hook. Outside a chart, it is an ordinary object."""
    return hooks.events(document) if document.origin.tool is Tool.CHART else set()


def _hooks_by_chart(objects: Sequence[Document], event: str, position: Position) -> list[Hooks]:
    """Return the hooks for an event of each chart that has some, in the order in which they run."""
    selected = sorted((document for document in objects if event in _events(document)), key=position)
    charts = grouped(selected, lambda hook: hook.origin).values()
    return [Hooks(event, sorted(chart, key=hooks.order)) for chart in charts]


def _split_at_hooks(
    objects: Sequence[Document], pending: Sequence[Sequence[Document]], position: Position, kube: KubeVersion
) -> tuple[list[Document], list[Document]]:
    """Return the objects to apply before the next of some charts' ``pending`` pre-install hooks, and the rest.

    Those are the charts' ``crds``, the prerequisites in other paths, and all of the paths before the chart, apart from
    custom resources whose CRD is not in those paths.
    """
    origins = {chart[0].origin for chart in pending}
    chart_position = position(pending[0][0])
    following = [document for document in objects if position(document) >= chart_position]
    waiting_kinds = {defined_kind(document.value) for document in itertools.chain(following, *pending)}

    def is_early(document: Document) -> bool:
        kind = group_kind(document.value)
        if document.origin in origins:
            return document.is_in_crds_directory
        if position(document) < chart_position:
            return kind not in waiting_kinds
        return kind.kind in _PREREQUISITES and not needs_operator(document.value, kube)

    return partition(objects, is_early)
