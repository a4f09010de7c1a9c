"""Finds the objects that Flux's objects refer to, and the files that a source leaves out.

See https://fluxcd.io/flux/components/source/gitrepositories/.
"""

from __future__ import annotations

import base64
import re
from collections.abc import Callable, Iterable, Sequence
from functools import cache, partial
from pathlib import Path
from typing import Final, NamedTuple

from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apimachinery.meta.values import string_at, value_at
from crdkit.checkers.manifests import documents, files, variables
from crdkit.checkers.manifests.documents import Document
from crdkit.checkers.manifests.origin import NO_OVERLAY, Overlay
from crdkit.checkers.manifests.renderers.kustomize.edits import strings
from crdkit.checkers.manifests.renderers.repositories import Repository
from crdkit.checkers.manifests.tree import Inventory, Tree

_IGNORE_FILE: Final = ".sourceignore"
_COPY_ANNOTATIONS: Final = ("replicator.v1.mittwald.de/replicate-from", "reflector.v1.k8s.emberstack.com/reflects")
_IGNORED_BY_DEFAULT: Final = (
    *("*.jpg", "*.jpeg", "*.gif", "*.png", "*.wmv", "*.flv", "*.tar.gz", "*.zip", ".github/", ".circleci/"),
    *(".travis.yml", ".gitlab-ci.yml", "appveyor.yml", ".drone.yml", "cloudbuild.yaml", "codeship-services.yml"),
    *("codeship-steps.yml", ".goreleaser.yml", ".sops.yaml", ".flux.yaml"),
)
"""What a source leaves out if it has no patterns of its own."""


def candidates(objects: Inventory, referrer: Document, reference: Json) -> list[Document]:
    """Return the objects that a reference may name. A missing namespace may be set later, and so matches any."""
    wanted = string_at(reference, "namespace") or string_at(referrer.value, "metadata", "namespace")
    kind = string_at(reference, "kind")
    named = objects.named(kind, string_at(reference, "name")) if kind else []
    return [item for item in named if not wanted or string_at(item.value, "metadata", "namespace") in ("", wanted)]


def written(tree: Tree) -> Inventory:
    """Return the objects as they are in the files of the input, before any build."""

    def read() -> Inventory:
        paths = (path for path in tree.listing.found if "templates" not in path.parts)
        return Inventory(tree.objects(*paths))

    return tree.once(written, read)


def find(tree: Tree, referrer: Document, reference: Json, objects: Inventory | None = None) -> Document | None:
    """Return the built object that a reference names. Of several, it is the one that is deployed nearest to it."""
    directories = set(Path(referrer.file).parents)

    def nearness(document: Document) -> tuple[bool, bool, int]:
        has_namespace = bool(string_at(document.value, "metadata", "namespace"))
        shared_directories = len(directories.intersection(Path(document.file).parents))
        return document.origin.overlay == referrer.origin.overlay, has_namespace, shared_directories

    found = max(candidates(objects or tree.built, referrer, reference), key=nearness, default=None)
    return variables.substitute(found, tree.options.variables) if found else None


class Source(NamedTuple):
    """The repository that a ``sourceRef`` names, and the ``ignore`` field of the source."""

    repository: Repository
    ignore: str


def source_of(tree: Tree, referrer: Document, reference: Json) -> Source:
    """Return what is known about the source of an object, even if that has not been built yet."""
    source = find(tree, referrer, reference) or find(tree, referrer, reference, written(tree))
    spec = source.value.get("spec") if source else None
    revisions = (string_at(spec, "ref", field) for field in ("commit", "name", "semver", "tag", "branch"))
    revision = next(filter(None, revisions), "")
    is_git = string_at(reference, "kind") in ("GitRepository", "") and not value_at(spec, "include")
    repository = Repository(tree, files.locate(referrer.file), string_at(spec, "url"), revision, is_git=is_git)
    return Source(repository, string_at(spec, "ignore"))


class _Pattern(NamedTuple):
    """A pattern from an ignore file. ``prefix`` is its directory with a final separator."""

    prefix: str
    regex: re.Pattern[str]
    is_negated: bool


def ignore_rule(tree: Tree, root: Path, ignore: str) -> Callable[[Path], bool]:
    """Return a function that reports whether a source at ``root`` leaves out a file."""
    return tree.once((ignore_rule, root, ignore), lambda: cache(partial(_is_ignored, _patterns(tree, root, ignore))))


def _patterns(tree: Tree, root: Path, ignore: str) -> list[_Pattern]:
    names = [name for name in tree.listing.skipped if name.endswith(_IGNORE_FILE)]
    ignore_files = sorted({root / _IGNORE_FILE, *map(files.locate, names)}, key=lambda path: len(path.parts))
    patterns = []
    for file in ignore_files:
        if file.is_relative_to(root) and files.is_file(file) and files.Checkout.around(file).contains(file):
            text = documents.read_bytes(str(file)).decode(errors="replace")
            patterns += _parse(file.parent, text.splitlines())
    patterns += _parse(root, ignore.splitlines())
    return patterns or _parse(root, _IGNORED_BY_DEFAULT)


def _parse(directory: Path, lines: Iterable[str]) -> list[_Pattern]:
    from pathspec import GitIgnoreSpec  # noqa: PLC0415 (start-up time)

    patterns = []
    for line in lines:
        try:
            spec = GitIgnoreSpec.from_lines([line.removeprefix("!")])
        except (ValueError, re.error):  # In Flux, a malformed pattern matches nothing.
            continue
        regexes = filter(None, (pattern.regex for pattern in spec.patterns))  # Comments and empty lines have none.
        patterns += [_Pattern(f"{directory.as_posix()}/", regex, line.startswith("!")) for regex in regexes]
    return patterns


def _is_ignored(patterns: Sequence[_Pattern], path: Path) -> bool:
    """Return the verdict of the last pattern that matches a file or a directory above it.

    Unlike git, Flux can include a file again that is below an ignored directory.
    """
    names = [path.as_posix(), *(f"{parent.as_posix()}/" for parent in path.parents)]
    for prefix, regex, is_negated in reversed(patterns):
        relative_names = [name.removeprefix(prefix) for name in names if name.startswith(prefix) and name != prefix]
        if any(map(regex.search, relative_names)):
            return not (is_negated or path.is_dir())
    return False


def is_filled_in_cluster(source: JsonObject) -> bool:
    """Return whether a ConfigMap or Secret is only a stub, into which a controller copies the entries of another."""
    return any(string_at(source, "metadata", "annotations", name) for name in _COPY_ANNOTATIONS)


def cluster_of(tree: Tree, document: Document) -> Overlay:
    """Return the overlay of an object. A plain manifest has that of its directory."""
    if document.origin.overlay == NO_OVERLAY:
        return tree.overlay(files.locate(document.file).parent)
    return document.origin.overlay


def data(source: JsonObject) -> dict[str, str]:
    """Return the entries of a ConfigMap or Secret. Those that cannot be decoded are `variables.UNKNOWN`."""
    entries = strings(source.get("data"))
    if source["kind"] == "Secret":
        return {name: _decode(text) for name, text in entries.items()} | strings(source.get("stringData"))
    return entries


def _decode(text: str) -> str:
    try:
        return base64.b64decode(text, validate=True).decode()
    except ValueError:
        return variables.UNKNOWN
