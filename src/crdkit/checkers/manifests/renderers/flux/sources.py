"""Resolves the references in Flux objects to sources, ConfigMaps and Secrets among the objects of the input."""

from __future__ import annotations

import base64
from pathlib import Path
from typing import Final, NamedTuple

from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apimachinery.meta.values import string_at, value_at
from crdkit.checkers.manifests import files, variables
from crdkit.checkers.manifests.documents import Document
from crdkit.checkers.manifests.origin import NO_OVERLAY, Overlay
from crdkit.checkers.manifests.renderers.kustomize.edits import strings
from crdkit.checkers.manifests.renderers.repositories import Repository
from crdkit.checkers.manifests.tree import Inventory, Tree, once_per_tree

_COPY_ANNOTATIONS: Final = ("replicator.v1.mittwald.de/replicate-from", "reflector.v1.k8s.emberstack.com/reflects")


def candidates(objects: Inventory, referrer: Document, reference: Json) -> list[Document]:
    """Return the objects that a reference may name. A missing namespace may be set later, and so matches any."""
    wanted = string_at(reference, "namespace") or string_at(referrer.value, "metadata", "namespace")
    kind = string_at(reference, "kind")
    named = objects.named(kind, string_at(reference, "name")) if kind else []
    return [item for item in named if not wanted or string_at(item.value, "metadata", "namespace") in ("", wanted)]


@once_per_tree
def written(tree: Tree) -> Inventory:
    """Return the objects as they are written in the input, before any build, except below ``templates`` directories."""
    paths = (path for path in tree.listing.found if not _is_template(tree, path))
    return Inventory(tree.objects(*paths))


def _is_template(tree: Tree, path: Path) -> bool:
    """Return whether a file is below a ``templates`` directory. The path of the checkout itself does not count."""
    if "templates" not in path.parts:
        return False
    root = files.real(tree.scope(path).checkout.root)
    return any(parent.name == "templates" and not root.is_relative_to(parent) for parent in path.parents)


def find(tree: Tree, referrer: Document, reference: Json, objects: Inventory | None = None) -> Document | None:
    """Return the object that a reference names among ``objects``, by default those built so far, or None.

    Of several, prefer one in the referrer's overlay, then one with a namespace, then the one in the nearest file.
    """
    directories = set(Path(referrer.file).parents)

    def nearness(document: Document) -> tuple[bool, bool, int]:
        has_namespace = bool(string_at(document.value, "metadata", "namespace"))
        shared_directories = len(directories.intersection(Path(document.file).parents))
        return document.origin.overlay == referrer.origin.overlay, has_namespace, shared_directories

    found = max(candidates(objects or tree.built, referrer, reference), key=nearness, default=None)
    return variables.substitute(found, tree.options.variables) if found else None


class FluxSource(NamedTuple):
    """The repository that a ``sourceRef`` names, and the ``ignore`` field of the source."""

    repository: Repository
    ignore: str


def source_of(tree: Tree, referrer: Document, reference: Json) -> FluxSource:
    """Return the source that a ``sourceRef`` names, built or not. Its URL is empty if the input lacks the source."""
    source = find(tree, referrer, reference) or find(tree, referrer, reference, written(tree))
    spec = source.value.get("spec") if source else None
    revisions = (string_at(spec, "ref", field) for field in ("commit", "name", "semver", "tag", "branch"))
    revision = next(filter(None, revisions), "")
    is_git = string_at(reference, "kind") in ("GitRepository", "") and not value_at(spec, "include")
    repository = Repository(tree, files.locate(referrer.file), string_at(spec, "url"), revision, is_git=is_git)
    return FluxSource(repository, string_at(spec, "ignore"))


def is_filled_in_cluster(source: JsonObject) -> bool:
    """Return whether a ConfigMap or Secret is only a stub, into which a controller copies the entries of another."""
    return any(string_at(source, "metadata", "annotations", name) for name in _COPY_ANNOTATIONS)


def cluster_of(tree: Tree, document: Document) -> Overlay:
    """Return the overlay that stands for an object's cluster. For a plain manifest, that is its directory."""
    if document.origin.overlay == NO_OVERLAY:
        return tree.overlay(files.locate(document.file).parent)
    return document.origin.overlay


def data(source: JsonObject) -> dict[str, str]:
    """Return the entries of a ConfigMap or Secret. A value that cannot be decoded is `variables.UNKNOWN`."""
    entries = strings(source.get("data"))
    if source["kind"] == "Secret":
        return {name: _decode(text) for name, text in entries.items()} | strings(source.get("stringData"))
    return entries


def _decode(text: str) -> str:
    try:
        return base64.b64decode(text, validate=True).decode()
    except ValueError:
        return variables.UNKNOWN
