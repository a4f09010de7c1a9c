"""Renders kustomizations and Helm charts with the user's own tools, and traces the objects back to their files."""

from __future__ import annotations

import os
import re
import shutil
import subprocess
from collections.abc import Iterator, Sequence
from dataclasses import replace
from pathlib import Path
from typing import Final, NamedTuple

from crdkit.meta.types import Json
from crdkit.meta.version import KubeVersion
from crdkit.offline.manifests import documents, sources
from crdkit.offline.manifests.documents import Document, DocumentError, Input, Source
from crdkit.offline.manifests.identity import ObjectKey, object_key

_CHART: Final = "Chart.yaml"
_KUSTOMIZATIONS: Final = ("kustomization.yaml", "kustomization.yml", "Kustomization")
_HELM_SOURCE: Final = re.compile(rb"^# Source: [^/\n]+/(.+?)\r?$", re.MULTILINE)
_TIMEOUT_SECONDS: Final = 300


class Layout(NamedTuple):
    """The input files of ``crdkit validate``, grouped by how they must be read.

    ``manifests`` are read directly. ``roots`` are the charts and kustomizations to run Helm or kustomize on, which
    read their own templates and resources. ``unused`` files are skipped.
    """

    manifests: list[str]
    roots: list[Path]
    """The Chart.yaml of each top-level chart, and each kustomization file that no other one includes."""
    unused: list[str]
    """Files under a kustomization that none refers to, such as disabled patches."""


def classify(files: Sequence[str], named: Sequence[str] = ()) -> Layout:
    """Decide which input files to read directly, which to render with Helm or kustomize, and which to skip.

    A file is skipped if it is in a kustomization's directory but nothing refers to it, like a disabled patch. Files
    ``named`` on the command line are exempt from that. Raises `NoInput` if a kustomization cannot be read.
    """
    paths = {file: Path(file).resolve() for file in files}
    charts = {path.parent for path in paths.values() if path.name == _CHART}
    kustomizations = [path for path in paths.values() if _is_kustomization(path) and charts.isdisjoint(path.parents)]
    directories = {path.parent for path in kustomizations}
    used = _referenced_files(kustomizations)
    layout = Layout([], [], [])
    for file, path in paths.items():
        if file == documents.STDIN or sources.is_remote(file):
            layout.manifests.append(file)
        elif path.name == _CHART and charts.isdisjoint(path.parent.parents):
            layout.roots.append(Path(file))
        elif path in used or not charts.isdisjoint(path.parents):
            continue
        elif path in kustomizations and all(item.value.get("kind") != "Component" for item in _objects(path)):
            layout.roots.append(Path(file))
        elif file in named or directories.isdisjoint(path.parents):
            layout.manifests.append(file)
        else:
            layout.unused.append(file)
    # Kustomizations that include each other have no root. Rendering one of them reports the cycle.
    roots = [root.resolve() for root in layout.roots if root.name != _CHART]
    cyclic = used.intersection(kustomizations) - _referenced_files(roots)
    layout.roots.extend(sorted(cyclic)[:1])
    return layout


def render(root: Path, kube: KubeVersion) -> list[Input]:
    """Run Helm or kustomize for ``root``, a Chart.yaml or kustomization file, and return the objects it produces.

    If rendering fails, the list holds a single error that says why.
    """
    directory = str(root.parent.absolute())
    try:
        if root.name == _CHART:
            command = ["helm", "template", directory, "--include-crds", "--kube-version", f"{kube}.0"]
            return [_trace_template(item, root) for item in _run(command, root)]
        command = ["kustomize", "build"] if shutil.which("kustomize") else ["kubectl", "kustomize"]
        return list(_trace_resources(_run([*command, directory], root), root))
    except DocumentError as error:
        return [Input(str(root), error)]


def _run(command: list[str], root: Path) -> list[Document]:
    """Run a Helm or kustomize command and parse the manifests that it prints. Raises `DocumentError` on failure."""
    name, hint = " ".join(command[:2]), "pipe the rendered manifests to 'crdkit validate -', or use --exclude"
    if shutil.which(command[0]) is None:
        raise DocumentError(f"{root.parent} must be rendered with '{name}': install {command[0]}, {hint}", 1)
    try:
        process = subprocess.run(  # noqa: S603 (a fixed program and an absolute path)
            command, stdin=subprocess.DEVNULL, capture_output=True, timeout=_TIMEOUT_SECONDS, check=False
        )
    except (OSError, subprocess.TimeoutExpired) as error:
        raise DocumentError(f"'{name}' failed: {error}", 1) from error
    if process.returncode:
        reason = " ".join(process.stderr.decode(errors="replace").split())
        raise DocumentError(f"'{name}' failed: {reason} (if it needs options, {hint})", 1)
    rendered = []
    for document in documents.scan_bytes(process.stdout, str(root)):
        if isinstance(document, DocumentError):
            raise DocumentError(f"line {document.line} of the output of '{name}': {document}", 1)
        rendered.append(replace(document, rendered_from=str(root.parent)))
    return rendered


def _trace_template(document: Document, chart: Path) -> Input:
    match = _HELM_SOURCE.search(document.source.data)
    return _at_start_of(chart.parent / os.fsdecode(match[1]) if match else chart, document)


def _trace_resources(rendered: list[Document], kustomization: Path) -> Iterator[Input]:
    """Attribute each object in kustomize's output to its source file, so that errors point at the right lines.

    Objects are matched by kind and name. One without a unique match is attributed to the kustomization file.
    """
    originals: dict[ObjectKey, list[Document]] = {}
    for path in _referenced_files([kustomization]):
        for original in _objects(path) if path.suffix in documents.SUFFIXES else ():
            originals.setdefault(object_key(original.value, namespaced=False), []).append(original)
    for document in rendered:
        match originals.get(object_key(document.value, namespaced=False)):
            case [original]:
                file = original.file if kustomization.is_absolute() else documents.relative_path(original.file)
                yield Input(file, replace(document, file=file, source=original.source, list_path=original.list_path))
            case _:
                yield _at_start_of(kustomization, document)


def _at_start_of(file: Path, document: Document) -> Input:
    duplicates = tuple(replace(duplicate, line=1) for duplicate in document.duplicates)
    return Input(str(file), replace(document, file=str(file), source=Source(b"", 1), duplicates=duplicates))


def _is_kustomization(path: Path) -> bool:
    """Return whether a file is a kustomize configuration, and not a Flux Kustomization with the same file name."""
    return path.name in _KUSTOMIZATIONS and path.is_file() and not any("spec" in item.value for item in _objects(path))


def _referenced_files(kustomizations: Sequence[Path]) -> set[Path]:
    """Return the local files that kustomizations name in any field, directly or through other kustomizations."""
    found: set[Path] = set()
    pending = list(kustomizations)
    while pending:
        kustomization = pending.pop()
        for string in _strings([item.value for item in _objects(kustomization)]):
            target = kustomization.parent / string.rpartition("=")[2]  # Generators take KEY=FILE.
            for path in (target, *(target / name for name in _KUSTOMIZATIONS if target != kustomization.parent)):
                if os.path.isfile(path) and path.resolve() not in found:  # noqa: PTH113 (is_file raises for long names)
                    found.add(path.resolve())
                    pending += [path] if path.name in _KUSTOMIZATIONS else []
    return found


def _strings(value: Json) -> Iterator[str]:
    if isinstance(value, str):
        yield value
    elif isinstance(value, list):
        for item in value:
            yield from _strings(item)
    elif isinstance(value, dict):
        # A namespace or label may happen to equal the name of a directory.
        yield from _strings([item for name, item in value.items() if name == "path" or not isinstance(item, str)])


def _objects(path: Path) -> list[Document]:
    """Return the objects in one of kustomize's input files, skipping malformed ones, which kustomize reports itself."""
    return [document for _, document in sources.read_source(str(path)) if isinstance(document, Document)]
