"""Changes the output of Helm as Flux does for a HelmRelease, by running kustomize on it."""

from __future__ import annotations

from collections import Counter
from collections.abc import Sequence
from dataclasses import replace
from typing import NamedTuple

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import string_at
from crdkit.checkers.manifests.documents import Document, DocumentError
from crdkit.checkers.manifests.identity import display_name, object_key
from crdkit.checkers.manifests.renderers import programs
from crdkit.checkers.manifests.renderers.helm.charts import Chart
from crdkit.checkers.manifests.renderers.programs import Workspace, WorkspacePath
from crdkit.checkers.manifests.tree import Tree


class PostRenderers(NamedTuple):
    """The changes that a HelmRelease asks Flux to make to the objects that Helm has rendered."""

    kustomizations: Sequence[JsonObject]
    """The patches and images to apply, in order."""
    skips_hooks: bool
    """Whether Helm hooks bypass the post-renderers."""
    replaces_crds: bool
    """Whether an upgrade updates the CRDs in the chart's ``crds`` directory."""


def post_render(
    tree: Tree, settings: PostRenderers, chart: Chart, rendered: Sequence[Document], *, has_all_values: bool
) -> list[Document]:
    """Return a release's objects after its post-renderers and common metadata, which skip the CRDs in ``crds``.

    Raises `DocumentError` if a post-renderer fails. Flux always runs one, to add its labels, and that rejects a
    repeated object or key. ``has_all_values`` is false if the chart was rendered without some of its deployed values.
    """
    untouched = []
    objects = []
    for document in rendered:
        if document.is_in_crds_directory:
            document.is_create_only |= not settings.replaces_crds
            untouched.append(document)
        elif _is_hook(document) and settings.skips_hooks:
            untouched.append(document)
        else:
            objects.append(document)
    for document in objects:
        for duplicate in document.duplicates:
            # Keys that are computed from missing values may collide, so without all values only a literal key counts.
            if has_all_values or _has_literal_key(chart, duplicate.key):
                raise DocumentError(f"{document.template}: {duplicate.message}, which Flux's post-renderer rejects", 1)
    named = [item.value for item in objects if not _is_hook(item) and string_at(item.value, "metadata", "name")]
    counts = Counter((string_at(value, "apiVersion"), display_name(value)) for value in named)
    for (_, name), count in counts.items():
        if count > 1:
            raise DocumentError(f"the chart renders {name} {count} times, which Flux's post-renderer rejects", 1)
    for content in settings.kustomizations:
        if objects and content:
            objects = _kustomized(tree, objects, content)
    return untouched + objects


def _has_literal_key(chart: Chart, key: str) -> bool:
    """Return whether a template of a chart spells out a key, with or without quotes."""
    spellings = {f"{quote}{key}{quote}:".encode() for quote in ("", '"', "'")}
    return bool(key) and not spellings.isdisjoint(chart.templates.split())


def _is_hook(document: Document) -> bool:
    return bool(string_at(document.value, "metadata", "annotations", "helm.sh/hook"))


def _kustomized(tree: Tree, objects: Sequence[Document], content: JsonObject) -> list[Document]:
    """Return objects after the patches and other changes in a kustomization. Raises `DocumentError`."""
    stream = b"".join(b"---\n# \n%b\n" % json.encode(document.value) for document in objects)
    kustomization = json.encode(content | {"resources": ["objects.yaml"]})
    workspace = Workspace(
        files={"post-renderer/objects.yaml": stream, "post-renderer/kustomization.yaml": kustomization}
    )
    output = programs.render(tree, [*programs.kustomize_command(), WorkspacePath("post-renderer")], workspace)
    originals = {object_key(document.value): document for document in objects}
    return [
        replace(originals.get(object_key(document.value), document), value=document.value)
        for document in programs.parse(tree, " ".join(programs.kustomize_command()), output)
    ]
