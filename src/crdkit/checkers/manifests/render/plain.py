"""Plans the builds of plain manifests, and distinguishes manifests from other YAML, such as a CI configuration.

`has_objects` examines the files that were skipped, which are reported as not checked only if they have an object.
"""

import os
import re
from collections.abc import Iterable
from contextlib import suppress
from dataclasses import replace
from functools import cache
from itertools import chain, takewhile
from pathlib import Path
from typing import Final

from crdkit.apimachinery.gocompat.yaml import YamlError
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import string_at
from crdkit.apimachinery.meta.version import SUPPORTED
from crdkit.apimachinery.scheme.kinds import all_kinds
from crdkit.checkers.manifests.find import files
from crdkit.checkers.manifests.find.git_repository import GitError, GitRepository, NoRepository
from crdkit.checkers.manifests.parse import documents, streams
from crdkit.checkers.manifests.parse.documents import Document, NoInput, ScanResult
from crdkit.checkers.manifests.parse.identity import builtin_groups, group_kind
from crdkit.checkers.manifests.parse.origin import PLAIN, Origin
from crdkit.checkers.manifests.render.build import Build
from crdkit.checkers.manifests.render.tree import Tree, once_per_tree
from crdkit.checkers.report.unchecked import Reason, Unchecked

_TYPE_FIELD: Final = re.compile(rb"""(?:^|[{,])[ \t]*+["']?(?:apiVersion|kind)["']?[ \t]*+:""", re.MULTILINE)
_SECOND_FIELD: Final = re.compile(rb"apiVersion|^metadata:", re.MULTILINE)
"""A second sign of an object, since other files, such as ``.vscode/tasks.json``, often have a ``kind`` too."""
_YTT_FILE: Final = re.compile(rb"#@(?<![^\n]#@)(?: load\(|data/values|overlay/)")
"""Matches at the start of a line. A pattern that starts with plain text is found much faster than one with ``^``."""
_CONFIGURATION_GROUPS: Final = ("config.k8s.io", "config.kubernetes.io")
_TEMPLATE_SUFFIXES: Final = (
    *(".cue", ".erb", ".gotmpl", ".j2", ".jinja", ".jinja2", ".jsonnet", ".libsonnet"),
    *(".mustache", ".template", ".tftpl", ".tmpl", ".tpl"),
)
_PROSE_SUFFIXES: Final = (".adoc", ".html", ".md", ".rst", ".txt")
"""A template for such a file, such as ``README.md.gotmpl``, has objects only as examples."""


def plan(tree: Tree, path: Path, origin: Origin = PLAIN) -> Build:
    """Return the build that reads a file as it is.

    Documents that are ytt templates are left out, unless the user named the file. Raises `NoInput` for an empty pipe.
    """
    inputs = tree.read(path)
    if files.is_pipe(path):
        inputs = streams.read(tree.report_name(path), tree.content(path), inputs)
    build = Build(file=path, sources=[path], origin=origin, inputs=inputs)
    if path in tree.named or str(path) == documents.STDIN or not _YTT_FILE.search(tree.content(path)):
        return build
    templates = _ytt_lines(tree.content(path))
    others = [item for item in inputs if _line(item.document) not in templates]
    return replace(build, inputs=others, unchecked=[Unchecked(Reason.NOT_DEPLOYED, "input of ytt")])


def _line(document: ScanResult) -> int:
    return document.source.first_line if isinstance(document, Document) else document.line


def _ytt_lines(content: bytes) -> set[int]:
    """Return the line numbers of the documents with a ytt annotation (``#@``).

    Comments just before a ``---`` belong to the next document.
    """
    found: set[int] = set()
    comments = b""
    for text, first_line in documents.split(content):
        lines = text.splitlines()
        trailing = list(takewhile(lambda line: line[:1] in (b"", b"#"), reversed(lines)))
        if b"#@" in comments + b"".join(lines[: len(lines) - len(trailing)]):
            found.update(range(first_line, first_line + len(lines)))
        comments = b"".join(trailing)
    return found


def accept(tree: Tree, path: Path) -> bool:
    """Return whether a file has manifests. If not, record why it is skipped."""
    if files.is_pipe(path):
        return True
    if not tree.read(path):
        cause = Unchecked(Reason.NO_OBJECTS, "empty")
    elif has_manifests(tree, path):
        return True
    elif _has_object_list(tree.content(path)):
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
    content = tree.content(path)
    if b"\0" not in content and not _TYPE_FIELD.search(content):  # In what is not text, a search proves nothing.
        return False
    return any(_may_be_object(document) for _, document in tree.read(path))


def _may_be_object(document: ScanResult) -> bool:
    """Return whether a document is a Kubernetes object, or cannot be parsed and so may be one."""
    if isinstance(document, Document):
        return is_manifest(document.value)
    return isinstance(document, documents.DocumentSyntaxError)


def _has_object_list(content: bytes) -> bool:
    """Return whether a file has a bare list of objects, which only tools such as Ansible accept."""
    items = []
    for text, _ in documents.split(content):
        with suppress(YamlError):  # A malformed document is not a list.
            if b"apiVersion" in text and isinstance(value := documents.read_yaml(text)[0], list):
                items += value
    return any(isinstance(item, dict) and "metadata" in item and is_manifest(item) for item in items)


def has_objects(tree: Tree, path: Path) -> bool:
    """Return whether a path that no build has used is a manifest or a template, or a hidden directory with one."""
    if path in tree.listing.found:
        return has_manifests(tree, path) or _has_object_list(tree.content(path))
    if not tree.options.reports_skipped_objects:
        return False
    candidates = _files_to_search(tree, path) if path in tree.listing.hidden else [path]
    for file in candidates:
        if not tree.coverage.used.isdisjoint([file, files.real(file)]):
            continue
        if file.is_symlink() and not files.Checkout.around(file.parent).contains(file):
            if _has_manifest_or_template_name(file) or file.is_dir():  # The target must not be read.
                return True
        elif _has_manifest_or_template_name(file) and file.is_file() and _contains_object(tree, file):
            return True
    return False


def _has_manifest_or_template_name(path: Path) -> bool:
    """Return whether a file is named like ``app.yaml``, ``app.yaml.in`` or ``app.j2``, or is a chart's template."""
    suffixes = [suffix.lower() for suffix in path.suffixes]
    if any(suffix in files.SUFFIXES for suffix in suffixes):
        return True
    if path.suffix.lower() in _TEMPLATE_SUFFIXES and not any(suffix in _PROSE_SUFFIXES for suffix in suffixes):
        return True
    charts = [parent.parent for parent in path.parents if parent.name == "templates"]
    return path.name != "NOTES.txt" and any((chart / "Chart.yaml").is_file() for chart in charts)


def _contains_object(tree: Tree, path: Path) -> bool:
    """Return whether a skipped file has a Kubernetes object, or cannot be read and so may have one."""
    if path.suffix.lower() == ".jsonnet":  # It usually gets its objects from libraries, so its text shows nothing.
        return True
    try:
        content = tree.content(path)
    except NoInput:
        return True
    if not (_TYPE_FIELD.search(content) and _SECOND_FIELD.search(content)):
        return False
    if path.suffix.lower() in (".cue", ".libsonnet"):  # These can happen to be valid YAML, with another meaning.
        return True
    # Unlike `Tree.read`, this stops at the first object and keeps no document in memory.
    return any(map(_may_be_object, documents.scan_text(content, str(path)))) or _has_object_list(content)


def _files_to_search(tree: Tree, entry: Path) -> Iterable[Path]:
    """Return the files to search at or below a hidden path. Files that git ignores need ``fail_on_unchecked``."""
    if not tree.options.fail_on_unchecked:
        return _hidden_files(tree).get(entry, [])
    scope = tree.listing.hidden[entry]
    if scope.is_excluded(entry):
        return []
    return (path for path in chain([entry], files.walk(entry)) if not scope.is_excluded(path))


@once_per_tree
def _hidden_files(tree: Tree) -> dict[Path, list[Path]]:
    """Return the files at or below each hidden path of the input, apart from those that git ignores."""
    hidden = tree.listing.hidden
    candidates: set[Path] = set()
    for checkout in {scope.checkout for scope in hidden.values()}:
        root = files.real(checkout.root)
        known_to_git = _known_to_git(tree, root) if checkout.is_repository else []
        candidates.update(root / name for name in known_to_git if files.is_hidden(name))
        for entry, scope in hidden.items():
            if scope.checkout == checkout and not known_to_git and not entry.is_symlink():
                candidates.update([entry], files.walk(entry))
    found: dict[Path, list[Path]] = {}
    for path in sorted(filter(Path.is_file, candidates)):
        for entry in hidden.keys() & {path, *path.parents}:
            if hidden[entry].checkout.contains(path) and not hidden[entry].is_excluded(path):
                found.setdefault(entry, []).append(path)
    return found


def _known_to_git(tree: Tree, root: Path) -> list[str]:
    """Return the relative paths of a repository's files that are not ignored, or none if git cannot list them."""
    try:
        output = GitRepository(root).run("ls-files", "-z", "--cached", "--others", "--exclude-standard")
    except NoRepository:
        return []
    except GitError as error:
        tree.options.notices.add(f"The ignored files of {root} are unknown: {error}")
        return []
    return list(filter(None, os.fsdecode(output).split("\0")))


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
