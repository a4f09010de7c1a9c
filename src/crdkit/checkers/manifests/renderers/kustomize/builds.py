"""Finds the files that a kustomization uses, builds it, and traces the objects back to those files."""

from __future__ import annotations

import os
import re
import shutil
import tempfile
from collections import Counter
from collections.abc import Collection, Iterable, Iterator, Sequence
from dataclasses import replace
from functools import partial
from pathlib import Path
from typing import Final

from typing_extensions import override

from crdkit.apimachinery.gocompat import json, yaml
from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apimachinery.meta.values import string_at, value_at
from crdkit.checkers.manifests import documents, files
from crdkit.checkers.manifests.documents import Document, DocumentError, Input, NoInput
from crdkit.checkers.manifests.identity import GroupKind, group_kind, object_key
from crdkit.checkers.manifests.options import NEEDS_NETWORK, ReadOptions
from crdkit.checkers.manifests.origin import PLAIN, Origin, Tool
from crdkit.checkers.manifests.renderers import plain, programs
from crdkit.checkers.manifests.renderers.base import Build, Renderer, failed_build
from crdkit.checkers.manifests.tree import Tree, at_start_of

UNUSED_PATCH: Final = "patch that no kustomization uses"
FILE_NAMES: Final = ("kustomization.yaml", "kustomization.yml", "Kustomization")
_RESOURCE_FIELDS: Final = ("resources", "bases", "components")
_PLUGIN_FIELDS: Final = ("generators", "transformers", "validators")
_FILE_FIELDS: Final = (
    *("additionalValuesFiles", "chartHome", "configurations", "crds", "env", "envs", "files", "path", "paths"),
    *("patches", "patchesStrategicMerge", "repo", "targetFilePath", "valuesFile"),
)
_FIELD_NAMES: Final = {name.lower(): name for name in (*_RESOURCE_FIELDS, *_PLUGIN_FIELDS, *_FILE_FIELDS)}
"""kustomize ignores the case of field names."""
_REMOTE: Final = re.compile(r"(?i)[a-z+]++://|git::|[\w.-]++@[\w.-]++[:/]|github\.com[:/]")
_PATCH_NAME: Final = re.compile(r"(?i)(?<![a-z])patch(?:es)?(?![a-z])")
_ENABLE_HELM: Final = "--enable-helm"
_ORIGIN: Final = "config.kubernetes.io/origin"
_ANNOTATIONS_PATH: Final = re.compile(rb"metadata[./]annotations")
"""Marks a patch or a replacement whose result the origin annotation could change."""


class Kustomize(Renderer):
    """Claims kustomizations, the files that they refer to, and the other files below their directories."""

    marker_files = FILE_NAMES

    def __init__(self, tree: Tree) -> None:
        super().__init__(tree)
        self._sources: dict[Path, Sources] = {}
        self._by_directory: dict[Path, Path] = {}
        self._claimed: list[Path] = []
        self._left_out: list[Path] = []

    @override
    def claim(self, paths: Sequence[Path]) -> Collection[Path]:
        for path in filter(partial(is_kustomization, self.tree), paths):
            own = next((document.value for document in self.tree.objects(path)), {})
            top_level = {name: value for name, value in own.items() if name.lower() in ("buildmetadata", "sortoptions")}
            self._sources[path] = Sources(self.tree, path, {"resources": [str(path.parent)]} | top_level)
            self._by_directory[path.parent] = path
        used = {*self._sources, *(path for sources in self._sources.values() for path in sources.files)}
        self._claimed = [path for path in paths if path in used or self._owner(path)]
        self._left_out = [path for path in self._claimed if path not in used]
        return self._claimed

    @override
    def builds(self) -> Iterable[Build]:
        yield from self._read(self._left_out)
        for path in self._roots():
            origin = Origin(self.tree.name(path.parent), self.tree.overlay(path.parent))
            yield prepare(self.tree, self._sources[path], origin, directory=path.parent)

    @override
    def late_builds(self) -> Iterable[Build]:
        """Read the manifests that only unused components or skipped kustomizations refer to."""
        unused = {path for sources in self._sources.values() for path in sources.resources}
        unused -= {*self.tree.used, *self.tree.reasons}
        builds = list(self._read(filter(unused.__contains__, self._claimed)))
        self.tree.skip(self._claimed, "part of a kustomization that is not built")
        return builds

    def _roots(self) -> list[Path]:
        """Return the kustomizations that the user named or that no other one includes, apart from components."""
        usable = {
            path: sources
            for path, sources in self._sources.items()
            if all(document.value.get("kind") != "Component" for document in self.tree.objects(path))
        }
        included = {path for it in usable.values() if not it.needs_network for path in it.kustomizations[1:]}
        roots = [path for path in usable if path not in included or path.parent in self.tree.named]
        # Kustomizations that include each other have no root. Building one of them reports the cycle.
        reached = {other for path in roots for other in usable[path].kustomizations}
        return roots + [path for path in usable if path not in reached][:1]

    def _owner(self, path: Path) -> Path | None:
        """Return the nearest kustomization above a file, unless the user named the file."""
        if not self._by_directory or path in self.tree.named:
            return None
        return next(filter(None, map(self._by_directory.get, path.parents)), None)

    def _read(self, paths: Iterable[Path]) -> Iterator[Build]:
        """Prepare to read files that no build includes, apart from patches."""
        tree = self.tree
        for path in filter(partial(plain.is_readable, tree), paths):
            if (owner := self._owner(path)) is None:
                yield plain.prepare(tree, path, PLAIN)
            elif _looks_like_patch(tree, path, self._sources[owner]):
                tree.skip([path], UNUSED_PATCH)
            else:
                yield plain.prepare(tree, path, Origin(overlay=tree.overlay(path.parent)._replace(is_left_out=True)))


class Sources:
    """The files that a kustomization refers to, directly or through other kustomizations.

    ``content`` is a kustomization with absolute paths, which is built on behalf of ``file``.
    """

    def __init__(self, tree: Tree, file: Path, content: JsonObject) -> None:
        self.file, self.content = file, content
        self.kustomizations: list[Path] = []
        self.resources: list[Path] = []
        self.others: list[Path] = []
        """Patches, generators' files and the configuration of transformers."""
        self.remote: list[str] = []
        self.problems: list[str] = []
        """Why the kustomization must not be built."""
        self.is_plain = True
        """Whether it only lists local resources."""
        self.has_charts = False
        self._tree, self._checkout = tree, tree.scope(file).checkout
        self._seen: set[tuple[Path, str]] = set()
        self._pending: list[tuple[Path, Json]] = [(file.parent, content)]
        for base, value in self._pending:  # The list grows meanwhile.
            self.is_plain &= isinstance(value, dict) and value.keys() <= {"apiVersion", "kind", "resources"}
            self.has_charts |= bool(value_at(value, "helmCharts"))
            for field, reference in _references(value):
                self._add(base, field, reference)

    @property
    def files(self) -> list[Path]:
        """All local files."""
        return [*self.kustomizations, *self.resources, *self.others]

    @property
    def needs_network(self) -> bool:
        """Whether the kustomization refers to a URL, which the user has not allowed."""
        return bool(self.remote) and not self._tree.options.allow_remote

    def _add(self, directory: Path, field: str, reference: str) -> None:
        if "\n" in reference or reference.startswith("{"):  # an inline patch or plugin configuration
            inline = documents.objects(documents.parse(reference.encode(), "")) if field in _PLUGIN_FIELDS else ()
            self._pending += [(directory, document.value) for document in inline]
            return
        name = reference.split("=", 1)[-1] if field == "files" else reference  # Generators take KEY=FILE.
        if _REMOTE.match(name):
            self.remote.append(name)
            self.is_plain = False
        elif "\0" not in name and os.path.exists(target := directory / name):  # noqa: PTH110 (tolerates long names)
            if target.is_dir():
                is_base = field in (*_RESOURCE_FIELDS, *_PLUGIN_FIELDS)
                found = [target / file for file in FILE_NAMES if is_base and (target / file).exists()]
            else:
                found = [target]
            for file in found:
                self._add_file(file, field, is_base=file != target)
            self.is_plain &= bool(found)
        else:
            self.is_plain = False  # kustomize reports the missing file.

    def _add_file(self, file: Path, field: str, *, is_base: bool) -> None:
        try:
            self._checkout.check(file)
        except NoInput as error:
            self.problems.append(str(error))
            return
        path = files.locate(file)
        if (path, field) in self._seen:
            return
        self._seen.add((path, field))
        if not path.is_file():
            self.problems.append(f"{self._tree.name(path)} is not a regular file")
            return
        (self.kustomizations if is_base else self.resources if field in _RESOURCE_FIELDS else self.others).append(path)
        if is_base or field in _PLUGIN_FIELDS:
            self._pending += [(path.parent, document.value) for document in self._tree.objects(path)]


def _references(value: Json, field: str = "") -> Iterator[tuple[str, str]]:
    """Yield each string that kustomize may load as a file, a directory or a URL, with the name of its field."""
    if isinstance(value, str) and field.lower() in _FIELD_NAMES:
        yield field, value
    elif isinstance(value, list):
        for item in value:
            yield from _references(item, field)
    elif isinstance(value, dict) and not field.lower().endswith(("annotations", "labels", "valuesinline")):
        for name, item in value.items():
            yield from _references(item, _FIELD_NAMES.get(name.lower()) or name)


def is_kustomization(tree: Tree, path: Path) -> bool:
    """Return whether a file is a kustomize configuration, and not a Flux Kustomization with the same file name."""
    return path.name in FILE_NAMES and not any("spec" in document.value for document in tree.objects(path))


def prepare(tree: Tree, sources: Sources, origin: Origin, *flags: str, directory: Path | None = None) -> Build:
    """Return the build of a kustomization, or of the ``directory`` that it only wraps. ``flags`` are for kustomize."""
    file = sources.file

    def not_built(reason: str, warning: str, unchecked: str) -> Build:
        tree.skip([file, *sources.others], reason)
        return Build(file=file, trace=lambda _: (), warnings=[warning], unchecked=unchecked)

    if sources.needs_network:
        warning = f"not built, because {sources.remote[0]} {NEEDS_NETWORK}"
        return not_built(NEEDS_NETWORK, warning, f"kustomization needs --allow-remote: {sources.remote[0]}")
    has_helm = any(it.startswith(_ENABLE_HELM) for it in tree.options.kustomize_option)
    if sources.has_charts and not has_helm and origin.tool is not Tool.KUSTOMIZE_CONTROLLER:  # Flux has no such option.
        reason = f"kustomization needs --kustomize-option={_ENABLE_HELM}"
        return not_built(reason, f"not built: {reason}", reason)
    if sources.problems:
        return failed_build(file, sources.files, sources.problems[0])
    build = Build(file=file, sources=sources.files, origin=origin, trace=partial(_trace, tree, sources))
    if sources.is_plain and not shutil.which(_command()[0]):
        return replace(build, trace=lambda _: [item for path in sources.resources for item in tree.read(path)])
    return replace(build, run=partial(_build, tree, sources, directory, flags))


def _command() -> list[str]:
    return ["kustomize", "build"] if shutil.which("kustomize") else ["kubectl", "kustomize"]


def _run(directory: Path, options: ReadOptions, *flags: str) -> list[Document]:
    command = [*_command(), str(directory), *options.kustomize_option, *flags]
    return programs.parse(command, programs.run(command, allow_remote=options.allow_remote, hint="--kustomize-option"))


def _build(tree: Tree, sources: Sources, directory: Path | None, flags: Sequence[str]) -> list[Document]:
    """Run kustomize, and set each object's ``file`` to the one that kustomize took it from. Raises `DocumentError`."""
    content, options = sources.content, tree.options
    exact = partial(_run, directory, options) if directory else partial(_run_generated, content, options, *flags)
    given = content.get("buildMetadata") or []
    try:
        metadata = [*given, "originAnnotations"] if isinstance(given, list) else given
        traced = _run_generated(content | {"buildMetadata": metadata}, options, *flags)
    except DocumentError:
        return exact()  # This gives the message that the user would see.
    texts = (json.encode(content), *map(tree.content, (*sources.kustomizations, *sources.others)))
    if not any(map(_ANNOTATIONS_PATH.search, texts)):
        return traced
    origins = {object_key(document.value): document.file for document in traced}
    return [replace(document, file=origins.get(object_key(document.value), "")) for document in exact()]


def _run_generated(content: JsonObject, options: ReadOptions, *flags: str) -> list[Document]:
    with tempfile.TemporaryDirectory(prefix="crdkit-") as name:
        directory = files.real(name)
        listed = {field: content[field] for field in content.keys() & _RESOURCE_FIELDS}
        relative = {path: os.path.relpath(path, directory) for paths in listed.values() for path in paths}
        generated = content | {field: list(map(relative.get, paths)) for field, paths in listed.items()}
        (directory / FILE_NAMES[0]).write_bytes(json.encode(generated))
        try:
            return [_with_origin(document, directory) for document in _run(directory, options, *flags)]
        except DocumentError as error:
            message = str(error).replace(str(directory), "the generated kustomization")
            for path, written in relative.items():  # The message must be the same on every run.
                message = message.replace(f"'{written}'", f"'{path}'")
            raise DocumentError(message, 1) from error


def transform(objects: Sequence[Document], content: JsonObject, options: ReadOptions) -> list[Document]:
    """Return objects after the patches and other changes in a kustomization. Raises `DocumentError`."""
    with tempfile.TemporaryDirectory(prefix="crdkit-") as name:
        directory, known = files.real(name), {object_key(document.value): document for document in objects}
        (directory / "objects.yaml").write_bytes(b"".join(b"---\n# \n%b\n" % json.encode(it.value) for it in objects))
        (directory / FILE_NAMES[0]).write_bytes(json.encode(content | {"resources": ["objects.yaml"]}))
        try:
            output = _run(directory, options)
        except DocumentError as error:
            raise DocumentError(str(error).replace(str(directory), "the post-renderer"), 1) from error
    return [replace(known.get(object_key(it.value), it), value=it.value) for it in output]


def _with_origin(document: Document, directory: Path) -> Document:
    """Move the path in an object's origin annotation, which is relative to ``directory``, to the object's ``file``."""
    try:
        origin = yaml.read(string_at(document.value, "metadata", "annotations", _ORIGIN).encode()).value
    except yaml.YamlError:
        origin = None
    if isinstance(origin, dict):
        metadata = document.value["metadata"]
        del metadata["annotations"][_ORIGIN]
        if not metadata["annotations"]:
            del metadata["annotations"]
    path = string_at(origin, "path") or string_at(origin, "configuredIn")
    if not path or "\0" in path or string_at(origin, "configuredBy", "kind").endswith("Transformer"):
        return replace(document, file="")  # A patch has replaced all annotations.
    return replace(document, file=string_at(origin, "repo") or str(files.locate(directory / path)))


def _trace(tree: Tree, sources: Sources, rendered: Sequence[Document]) -> Iterator[Input]:
    """Attribute each object in kustomize's output to its place in a source file, or else to the kustomization."""
    known = {str(path): path for path in sources.files}
    groups: dict[tuple[str, GroupKind], list[Document]] = {}
    for document in rendered:
        groups.setdefault((document.file, group_kind(document.value)), []).append(document)
    originals: dict[int, Document] = {}
    for (file, kind), group in groups.items():
        paths = [known[file]] if file in known else [] if file else sources.resources
        written = [it for it in tree.objects(*paths) if group_kind(it.value) == kind]
        originals |= {id(document): original for document, original in _pair(group, written)}
    for document in rendered:
        if original := originals.get(id(document)):
            others = tree.objects(*sources.others) if document.value.get("kind") == "HelmRelease" else []
            patches = [it for it in others if _is_same(it.value, original.value)]
            yield Input(original.file, replace(original, value=document.value, values=patches))
        else:
            yield at_start_of(tree.name(known.get(document.file, sources.file)), document)


def _pair(rendered: Sequence[Document], written: Sequence[Document]) -> Iterator[tuple[Document, Document]]:
    """Yield the objects of one kind from one file with their originals, leaving out any that are ambiguous.

    kustomize adds the same prefix and suffix to all their names, so those that explain the most names are assumed.
    """
    if len(written) == 1:
        yield from ((document, written[0]) for document in rendered)
        return
    names = [(string_at(original.value, "metadata", "name"), original) for original in written]
    readings = [
        [
            ((name[:start], name[start + len(old) :]), original)
            for old, original in names
            if old in name
            for start in range(len(name))
            if name.startswith(old, start)
        ]
        for name in (string_at(document.value, "metadata", "name") for document in rendered)
    ]
    counts = Counter(affixes for candidates in readings for affixes in dict(candidates))
    for document, candidates in zip(rendered, readings, strict=True):
        key = object_key(document.value)
        scores = [(counts[affixes], object_key(it.value).namespace == key.namespace) for affixes, it in candidates]
        if scores and scores.count(max(scores)) == 1:
            yield document, candidates[scores.index(max(scores))][1]


def _looks_like_patch(tree: Tree, path: Path, nearest: Sources) -> bool:
    """Return whether a file that no kustomization uses is a patch, and so cannot be checked on its own.

    A patch is named so, has a ``$patch`` directive, or repeats some but not all fields of one of the resources of the
    ``nearest`` kustomization.
    """
    resources = tree.objects(*nearest.resources)
    is_partial = [
        b"$patch" in document.source.data or any(_is_part_of(document.value, other.value) for other in resources)
        for document in tree.objects(path)
    ]
    name = path.relative_to(nearest.file.parent).as_posix()
    return _PATCH_NAME.search(name) is not None or (bool(is_partial) and all(is_partial))


def _is_same(left: JsonObject, right: JsonObject) -> bool:
    return all(string_at(left, *path) == string_at(right, *path) for path in (("kind",), ("metadata", "name")))


def _is_part_of(part: JsonObject, whole: JsonObject) -> bool:
    if not _is_same(part, whole):
        return False
    specs = [spec if isinstance(spec := value.get("spec"), dict) else {} for value in (part, whole)]
    return bool(specs[1].keys() - specs[0].keys())
