"""Divides the manifests of an installation at the hooks of its charts.

Paths are installed in the order in which they are named, and a chart as a whole, with its hooks. Only CRDs and
Namespaces can be named after the objects that need them.
"""

from __future__ import annotations

import glob
from collections.abc import Callable, Sequence
from functools import cache
from pathlib import Path
from typing import Final, NamedTuple

from crdkit.apimachinery.meta.grouping import grouped
from crdkit.apimachinery.scheme.kinds import MUTATING_WEBHOOKS, VALIDATING_WEBHOOKS
from crdkit.checkers.dry_run.crd import is_crd
from crdkit.checkers.manifests import hooks
from crdkit.checkers.manifests.documents import STDIN, Document, Input
from crdkit.checkers.manifests.files import KUSTOMIZATION_NAMES
from crdkit.checkers.manifests.identity import GroupKind, defined_kind, group_kind, object_key
from crdkit.checkers.manifests.origin import PLAIN, Overlay, Tool
from crdkit.checkers.manifests.result import Manifests

_NAMESPACE: Final = GroupKind("", "Namespace")
_WEBHOOK_KINDS: Final = [GroupKind(kind.group, kind.kind) for kind in (MUTATING_WEBHOOKS, VALIDATING_WEBHOOKS)]


class Hooks(NamedTuple):
    """The hooks of one chart for an event such as ``pre-install``, in the order in which they run."""

    event: str
    documents: Sequence[Document]

    @property
    def follow_chart(self) -> bool:
        """Whether the hooks run after the ordinary objects of their chart."""
        return self.event.startswith("post-")


class Stage(NamedTuple):
    """Some hooks, and the ``objects`` to apply before them."""

    objects: Sequence[Document]
    hooks: Hooks


class Order(NamedTuple):
    """The parts of an installation, from first to last."""

    stages: Sequence[Stage] = ()
    objects: Sequence[Document] = ()
    webhooks: Sequence[Document] = ()
    """The webhook configurations, if no pod runs a program. Only a command can serve them, and that starts last."""


def arrange(objects: Sequence[Document], *, has_programs: bool, action: str = "install") -> Order:
    """Return the parts of Helm's ``action``, ``install`` or ``upgrade``, for manifests in the order of their paths."""
    webhooks: list[Document] = []
    if not has_programs:
        webhooks, objects = partition(objects, is_webhook_configuration)
    stages = []
    remaining = list(objects)
    for origin, chart in grouped(filter(_events, objects), lambda hook: hook.origin).items():
        for event in (f"pre-{action}", f"post-{action}"):
            if selected := [hook for hook in chart if event in _events(hook)]:
                due = Hooks(event, sorted(selected, key=hooks.order))
                early, remaining = _split_at_hooks(remaining, due)
                stages.append(Stage(early, due))
        remaining = [document for document in remaining if not (document.origin == origin and _events(document))]
    lasting = [document for document in webhooks if not (_events(document) and hooks.is_temporary(document))]
    return Order(stages, remaining, lasting)


def in_path_order(inputs: Sequence[Input], paths: Sequence[str]) -> list[Input]:
    """Sort manifests by the first of some paths that has them, and drop the copies within each path.

    Within a directory, charts with hooks come first, so that their policies check the other objects.
    """
    names = ["<stdin>" if path == STDIN else path for path in paths]
    matches = [match for name in names for match in (name, *sorted(glob.glob(name, recursive=True)))]  # noqa: PTH207
    roots = {root: index for index, root in enumerate(dict.fromkeys(Path(match).resolve() for match in matches))}
    charts = {item.origin for _, item in inputs if isinstance(item, Document) and _events(item)}

    @cache
    def path_index(file: str, overlay: Overlay) -> int:
        # The file of an overlay's object may be in a base, outside the path that was named.
        entry_points = (
            [] if overlay.is_plain else [Path(overlay.path, name) for name in (*KUSTOMIZATION_NAMES, "Chart.yaml")]
        )
        for place in map(Path.resolve, (*entry_points, Path(file), Path(file).parent)):
            if indexes := [roots[root] for root in (place, *place.parents) if root in roots]:
                return min(indexes)
        return len(roots)

    def position(item: Input) -> tuple[int, bool]:
        origin = item.document.origin if isinstance(item.document, Document) else PLAIN
        return path_index(item.file, origin.overlay), origin not in charts

    groups = grouped(sorted(inputs, key=position), position).values()
    return [item for group in groups for item in Manifests(group).distinct()]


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


def _split_at_hooks(remaining: Sequence[Document], due: Hooks) -> tuple[list[Document], list[Document]]:
    """Return the objects to apply before some hooks, and the other ``remaining`` manifests, which include all hooks."""
    chart = due.documents[0].origin
    unfinished = {document.origin for document in remaining if _events(document)}
    end = max(index for index, document in enumerate(remaining) if document.origin == chart)
    selected = {index for index in range(end + 1) if due.follow_chart or remaining[index].origin != chart}
    # Helm does not create a chart's own Namespace for its hooks.
    namespaces = {object_key(remaining[index].value).namespace for index in selected}
    hook_namespaces = {object_key(hook.value).namespace for hook in due.documents}
    late_kinds = {}
    for index, document in enumerate(remaining):
        key = object_key(document.value)
        if key.group_kind == _NAMESPACE:
            if key.name in namespaces or (key.name in hook_namespaces and document.origin != chart):
                selected.add(index)
        elif document.is_in_crds_directory or (is_crd(document.value) and document.origin not in unfinished):
            selected.add(index)
        elif is_crd(document.value) and (index not in selected or _events(document)):
            late_kinds[defined_kind(document.value)] = document.origin
    early = []
    later = []
    for index, document in enumerate(remaining):
        waits_for_crd = late_kinds.get(group_kind(document.value)) not in (None, document.origin)
        if index in selected and not _events(document) and not waits_for_crd:
            early.append(document)
        else:
            later.append(document)
    return early, later
