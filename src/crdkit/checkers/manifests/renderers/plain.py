"""Reads the files that need no rendering, and recognizes those that are not manifests."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterable, Sequence
from functools import cache
from pathlib import Path
from typing import Final

from typing_extensions import override

from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import string_at
from crdkit.apimachinery.meta.version import SUPPORTED
from crdkit.apimachinery.scheme.kinds import all_kinds
from crdkit.checkers.manifests import documents
from crdkit.checkers.manifests.identity import builtin_groups, group_kind
from crdkit.checkers.manifests.origin import PLAIN, Origin
from crdkit.checkers.manifests.renderers.base import Build, Renderer, Stage, Task
from crdkit.checkers.manifests.tree import Tree
from crdkit.checkers.report.unchecked import Reason

_TYPE_FIELD: Final = re.compile(rb"""(?:^|[{,])[ \t]*+["']?(?:apiVersion|kind)["']?[ \t]*+:""", re.MULTILINE)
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
    """Return the fallback build that reads a file as it is."""
    return Build(file=path, sources=[path], origin=origin, trace=lambda _: tree.read(path), is_fallback=True)


def is_readable(tree: Tree, path: Path) -> bool:
    """Return whether a file has manifests. If not, record why it is skipped."""
    if not tree.read(path):
        reason = Reason.EMPTY
    elif has_manifests(tree, path):
        return True
    elif any(_lacks_only_type(document.value) for document in tree.objects(path)):
        reason = Reason.NO_TYPE
    else:
        reason = Reason.NOT_A_MANIFEST
    tree.coverage.skip([path], reason)
    return False


def has_manifests(tree: Tree, path: Path) -> bool:
    """Return whether a file is meant for a cluster, in which case every document in it must be an object."""
    if path in tree.named or str(path) == documents.STDIN:
        return True
    if any(_is_manifest(document.value) for document in tree.objects(path)):
        return True
    has_bad_syntax = any(isinstance(document, documents.DocumentSyntaxError) for _, document in tree.read(path))
    return has_bad_syntax and _TYPE_FIELD.search(tree.content(path)) is not None


def _is_manifest(value: JsonObject) -> bool:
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
