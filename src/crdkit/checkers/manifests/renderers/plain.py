"""Reads the files that need no rendering, and recognizes those that are not manifests."""

from __future__ import annotations

import os
import re
from collections.abc import Collection, Iterable, Sequence
from contextlib import suppress
from dataclasses import replace
from functools import cache
from itertools import chain, takewhile
from pathlib import Path
from typing import Final

from typing_extensions import override

from crdkit.apimachinery.gocompat.yaml import YamlError
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import string_at
from crdkit.apimachinery.meta.version import SUPPORTED
from crdkit.apimachinery.scheme.kinds import all_kinds
from crdkit.checkers.manifests import documents, files
from crdkit.checkers.manifests.documents import Document, ScanResult
from crdkit.checkers.manifests.identity import builtin_groups, group_kind
from crdkit.checkers.manifests.origin import PLAIN, Origin
from crdkit.checkers.manifests.renderers import repositories
from crdkit.checkers.manifests.renderers.base import Build, Renderer, Stage, Task
from crdkit.checkers.manifests.tree import Tree
from crdkit.checkers.report.unchecked import Reason, Unchecked

_TYPE_FIELD: Final = re.compile(rb"""(?:^|[{,])[ \t]*+["']?(?:apiVersion|kind)["']?[ \t]*+:""", re.MULTILINE)
_YTT_FILE: Final = re.compile(rb"^#@(?: load\(|data/values|overlay/)", re.MULTILINE)
_MAX_SEARCHED_BYTES: Final = 8 << 20
_TEMPLATES: Final = (".erb", ".gotmpl", ".in", ".j2", ".jinja", ".jinja2", ".template", ".tftpl", ".tmpl", ".tpl")
_OTHER_LANGUAGES: Final = (
    *(".adoc", ".html", ".md", ".mdx", ".rst"),
    *(".bash", ".go", ".js", ".py", ".sh", ".tf", ".toml", ".ts"),
)
"""The suffixes of files that only quote objects. README.md.gotmpl is the template of such a file."""
_FIRST_FIELD: Final = re.compile(rb"""(?>#.*+|[-\s[{"])*+(?:apiVersion|kind)"?:""")
_CONFIGURATION_GROUPS: Final = ("config.k8s.io", "config.kubernetes.io")


class Plain(Renderer):
    """Claims all files that are left, and reads those that are manifests."""

    _files: Sequence[Path] = ()

    @override
    def claim(self, paths: Sequence[Path]) -> Collection[Path]:
        self.tree.read_all(paths)
        self._files = paths
        return paths

    @override
    def tasks(self) -> Iterable[Task]:
        builds = [prepare(self.tree, path) for path in self._files if is_readable(self.tree, path)]
        return [Task(Stage.STANDALONE, lambda: builds)]


def prepare(tree: Tree, path: Path, origin: Origin = PLAIN) -> Build:
    """Return the fallback build that reads a file as it is, without the documents that are templates for ytt."""
    inputs = tree.read(path)
    build = Build(file=path, sources=[path], origin=origin, trace=lambda _: inputs, is_fallback=True)
    if path in tree.named or str(path) == documents.STDIN or not _YTT_FILE.search(tree.content(path)):
        return build
    templates = _ytt_lines(tree.content(path))
    others = [item for item in inputs if _line(item.document) not in templates]
    return replace(build, trace=lambda _: others, unchecked=[Unchecked(Reason.NOT_DEPLOYED, "input of ytt")])


def _line(document: ScanResult) -> int:
    return document.source.first_line if isinstance(document, Document) else document.line


def _ytt_lines(content: bytes) -> set[int]:
    """Return the lines of the documents that ytt would change. The comments before a separator are about the next."""
    found: set[int] = set()
    comments = b""
    for text, first_line in documents.split(content):
        lines = text.splitlines()
        trailing = list(takewhile(lambda line: line[:1] in (b"", b"#"), reversed(lines)))
        if b"#@" in comments + b"".join(lines[: len(lines) - len(trailing)]):
            found.update(range(first_line, first_line + len(lines)))
        comments = b"".join(trailing)
    return found


def is_readable(tree: Tree, path: Path) -> bool:
    """Return whether a file has manifests. If not, record why it is skipped."""
    if not tree.read(path):
        cause = Unchecked(Reason.NO_OBJECTS, "empty")
    elif has_manifests(tree, path):
        return True
    elif _has_object_list(tree, path):
        cause = Unchecked(Reason.UNSUPPORTED, "a list of objects that is not a List")
    elif any(_lacks_only_type(document.value) for document in tree.objects(path)):
        cause = Unchecked(Reason.UNSUPPORTED, message="a document with a name and a spec has no apiVersion and no kind")
    else:
        cause = Unchecked(Reason.NO_OBJECTS, "not a manifest")
    tree.coverage.skip([path], cause)
    return False


def has_manifests(tree: Tree, path: Path) -> bool:
    """Return whether a file is meant for a cluster, in which case every document in it must be an object."""
    if path in tree.named or str(path) == documents.STDIN:
        return True
    if not _TYPE_FIELD.search(tree.content(path)):
        return False
    has_bad_syntax = any(isinstance(document, documents.DocumentSyntaxError) for _, document in tree.read(path))
    return has_bad_syntax or any(is_manifest(document.value) for document in tree.objects(path))


def _has_object_list(tree: Tree, path: Path) -> bool:
    """Return whether a file has a bare list of objects, which only tools such as Ansible accept."""
    items = []
    for text, _ in documents.split(tree.content(path)):
        with suppress(YamlError):  # A malformed document is not a list.
            if b"apiVersion" in text and isinstance(value := documents.read_yaml(text)[0], list):
                items += value
    return any(isinstance(item, dict) and "metadata" in item and is_manifest(item) for item in items)


def has_objects(tree: Tree, path: Path) -> bool:
    """Return whether a file or a hidden directory that no build has used has a Kubernetes object."""
    if path in tree.listing.found:
        return has_manifests(tree, path) or _has_object_list(tree, path)
    if not tree.options.follow_releases:  # Only validation promises to account for everything.
        return False
    candidates = _files_to_search(tree, path) if path in tree.listing.hidden else [path]
    unused = (file for file in candidates if tree.coverage.used.isdisjoint([file, files.real(file)]))
    return any(_is_unread_manifest(tree, file) for file in unused)


def _is_helm_template(path: Path) -> bool:
    """Return whether Helm takes a file for a template of objects, which it does whatever the extension is."""
    charts = [parent.parent for parent in path.parents if parent.name == "templates"]
    return path.name != "NOTES.txt" and any(files.is_file(chart / "Chart.yaml") for chart in charts)


def _files_to_search(tree: Tree, entry: Path) -> Iterable[Path]:
    """Return the files at or below a hidden path that are searched for objects."""
    if not tree.options.searches_ignored:
        return repositories.hidden_files(tree).get(entry, [])
    scope = tree.listing.hidden[entry]
    if scope.is_excluded(entry):
        return []
    return (path for path in chain([entry], files.walk(entry)) if not scope.is_excluded(path))


def _is_unread_manifest(tree: Tree, path: Path) -> bool:
    """Return whether a file has objects or templates of them, and does not only quote them as a README does."""
    suffixes = [suffix.lower() for suffix in path.suffixes]
    language = next((suffix for suffix in reversed(suffixes) if suffix not in _TEMPLATES), "")
    is_template = language not in _OTHER_LANGUAGES and any(suffix in _TEMPLATES for suffix in suffixes)
    is_helm_template = _is_helm_template(path)
    has_suffix = is_template or is_helm_template or any(suffix in files.SUFFIXES for suffix in suffixes)
    if path.is_symlink() and not files.Checkout.around(path.parent).contains(path):
        return has_suffix or path.is_dir()  # The target must not be read, so it may have any content.
    if not files.is_file(path) or not os.access(path, os.R_OK):
        return False
    with path.open("rb") as file:
        text = documents.to_utf8(file.read(documents.MAX_BYTES if has_suffix else _MAX_SEARCHED_BYTES))
    if language not in files.SUFFIXES and not is_helm_template:
        text = text.partition(b"\n```")[0]  # What follows is a block of code in Markdown.
    if b"apiVersion" not in text and not (is_helm_template and b"metadata:" in text):
        return False  # Only a Helm template is expected to include its apiVersion from elsewhere.
    looks_like_manifest = has_suffix or bool(_FIRST_FIELD.match(text))
    if path.stat().st_size > _MAX_SEARCHED_BYTES:
        return looks_like_manifest
    is_well_formed = len(tree.objects(path)) == len(tree.read(path))
    return (looks_like_manifest or is_well_formed) and (has_manifests(tree, path) or _has_object_list(tree, path))


def is_manifest(value: JsonObject) -> bool:
    """Return whether a document is a Kubernetes object, however faulty, rather than the configuration of a tool."""
    if string_at(value, "metadata", "annotations", "config.kubernetes.io/local-config") == "true":
        return False
    group, kind = group_kind(value)
    body = value.keys() & {"metadata", "spec"}
    if kind and value.get("apiVersion") and kind not in _builtin_kinds():
        is_served = group in builtin_groups() or ("." in group and not group.endswith(_CONFIGURATION_GROUPS))
        return len(body) >= (1 if is_served else 2)
    if "apiVersion" in value:
        return "kind" in value or bool(body)
    return "kind" in value and ("metadata" in body or ("spec" in body and kind in _builtin_kinds()))


def _lacks_only_type(value: JsonObject) -> bool:
    """Return whether a document would be a complete object if it had an apiVersion and a kind."""
    has_type = value.keys() & {"apiVersion", "kind"}
    return not has_type and "spec" in value and bool(string_at(value, "metadata", "name"))


@cache
def _builtin_kinds() -> frozenset[str]:
    return frozenset(kind.kind for kind in all_kinds(max(SUPPORTED)))
