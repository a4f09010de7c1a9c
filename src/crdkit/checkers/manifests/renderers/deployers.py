"""Provides the base class for the renderers of HelmReleases, Applications and ApplicationSets."""

from __future__ import annotations

from collections.abc import Iterable
from functools import partial
from typing import ClassVar, Final

from typing_extensions import override

from crdkit.apimachinery.meta.values import string_at
from crdkit.checkers.manifests import files, variables
from crdkit.checkers.manifests.documents import Document
from crdkit.checkers.manifests.identity import GroupKind, display_name, group_kind
from crdkit.checkers.manifests.origin import Origin, Substitution, Tool
from crdkit.checkers.manifests.renderers.base import Build, Renderer, Stage, Task
from crdkit.checkers.manifests.tree import Tree
from crdkit.checkers.report.unchecked import NotChecked, Reason

_MAX_NESTED: Final = 1000
_MAX_REPEATS: Final = 5
"""How often one file may be on the way to an object. More is taken for a cycle."""


class Deployer(Renderer):
    """Builds what each object of one ``kind`` deploys, in a ``stage`` in which the objects that it needs are known."""

    kind: ClassVar[GroupKind]
    tool: ClassVar[Tool]
    stage: ClassVar[Stage]

    def __init__(self, tree: Tree) -> None:
        super().__init__(tree)
        self._seen: dict[str, list[Document]] = {}
        self._nested = 0

    def prepare(self, owner: Document, origin: Origin) -> Iterable[Build]:
        """Return the builds of an object. Raises `NotChecked`, or `NoInput` or `DocumentError` if it cannot work."""
        raise NotImplementedError

    def is_same_place(self, document: Document, other: Document) -> bool:
        """Return whether two objects with the same name and spec would have the same results."""
        overlays = {document.origin.overlay, other.origin.overlay}
        if len(overlays) == 1 or any(overlay.is_plain for overlay in overlays):
            return True
        # The earlier one is gone if it came from a fallback build, which this one's build has replaced.
        return not any(built is other for built in self.tree.built.of_kind(self.kind.kind))

    @override
    def follow(self, document: Document) -> Iterable[Task]:
        value = document.value
        if self.tree.options.follow_releases and group_kind(value) == self.kind and isinstance(value.get("spec"), dict):
            yield Task(self.stage, partial(self._builds, document), document)

    def _builds(self, owner: Document) -> Iterable[Build]:
        seen = self._seen.setdefault(string_at(owner.value, "metadata", "name"), [])
        if any(self._is_repeat(owner, other) for other in seen):
            return ()
        seen.append(owner)
        origin = self._origin(owner)
        repeats = origin.ancestors.count(origin.ancestors[-1])
        if repeats > 1:
            self._nested += 1
        if repeats > _MAX_REPEATS or (repeats > 1 and self._nested > _MAX_NESTED):
            raise NotChecked(Reason.UNSUPPORTED, "too deeply nested")
        return self.prepare(variables.substitute(owner, self.tree.options.variables), origin)

    def _is_repeat(self, document: Document, other: Document) -> bool:
        """Return whether an object deploys the same as an earlier one, as when an Application manages itself."""
        namespaces = {string_at(item.value, "metadata", "namespace") for item in (document, other)} - {""}
        if len(namespaces) > 1 or (other.assumptions and not document.assumptions):
            return False
        if document.value["spec"] != other.value["spec"]:
            return False
        return document.is_unused or self.is_same_place(document, other)

    def _origin(self, owner: Document) -> Origin:
        parent = owner.origin
        file = files.locate(owner.file)
        is_substituted = owner.unresolved is not None or self.tree.options.variables
        substitution = Substitution.NEVER if is_substituted else parent.substitution
        overlay = self.tree.overlay(file.parent) if parent.overlay.is_plain else parent.overlay
        label = display_name(owner.value)
        if parent.label and file not in parent.ancestors and files.locate(parent.label) not in file.parents:
            label += f" in {parent.label}"  # Several overlays may patch the same file.
        return Origin(label, overlay, substitution, (*parent.ancestors, file), self.tool)
