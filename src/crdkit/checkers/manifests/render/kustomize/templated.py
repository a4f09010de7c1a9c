"""Recognizes a kustomization that generates the templates of a Helm chart, and not manifests.

Such a kustomization puts text such as ``{{ .Release.Name }}`` into the metadata of every object. Each object would
get errors at its own file, which lacks that text.
"""

import re
from collections.abc import Iterator, Sequence
from typing import Final

from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import mapping_at, string_at
from crdkit.checkers.manifests.parse.documents import Document, DocumentError
from crdkit.checkers.manifests.parse.identity import group_kind
from crdkit.checkers.manifests.render.kustomize.sources import KustomizationInputs
from crdkit.checkers.manifests.render.tree import Tree

_ACTION: Final = re.compile(r"\{\{[^{}]*+\}\}")
_ANY_NAME_GROUPS: Final = ("rbac.authorization.k8s.io", "certificates.k8s.io")
"""The groups in which a name may have braces."""


def check(tree: Tree, sources: KustomizationInputs, objects: Sequence[Document]) -> None:
    """Raise `DocumentError` if a kustomization or a patch has put a template where a server would reject it."""
    actions = (action for document in objects for text in _names(document.value) for action in _ACTION.findall(text))
    for action in dict.fromkeys(actions):
        for file in (*sources.kustomizations, *sources.settings):
            before, found, _ = tree.content(file).partition(action.encode())
            if not found:
                continue
            line = before.count(b"\n") + 1
            place = "" if file == sources.file else f" from {tree.name(file)}:{line}"
            raise DocumentError(
                f"the kustomization generates templates, and not manifests: {action}{place} ends up in the metadata of"
                " its objects (check the chart that is made from it, and leave this out with --exclude)",
                1 if place else line,
            )


def _names(manifest: JsonObject) -> Iterator[str]:
    """Yield the strings in an object's metadata that may not have braces."""
    yield string_at(manifest, "metadata", "namespace")
    if group_kind(manifest).group not in _ANY_NAME_GROUPS:
        yield string_at(manifest, "metadata", "name")
    for key, value in mapping_at(manifest, "metadata", "labels").items():
        yield f"{key}={value}"
