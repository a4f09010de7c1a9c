"""Finds everything that a kustomization refers to, directly or through other kustomizations."""

from __future__ import annotations

import os
import re
from collections.abc import Callable, Iterator
from functools import cached_property, partial
from pathlib import Path
from typing import Final, NamedTuple

from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apimachinery.meta.values import string_at
from crdkit.checkers.manifests import documents, files
from crdkit.checkers.manifests.documents import NoInput
from crdkit.checkers.manifests.tree import Tree

FILE_NAMES: Final = ("kustomization.yaml", "kustomization.yml", "Kustomization")
RESOURCE_FIELDS: Final = ("resources", "bases")
_BASE_FIELDS: Final = (*RESOURCE_FIELDS, "components")
_KINDS: Final = ("", "Kustomization", "Component")
_PLUGIN_FIELDS: Final = ("generators", "transformers", "validators")
_FILE_FIELDS: Final = (
    *("additionalValuesFiles", "configurations", "crds", "env", "envs", "files", "path", "paths"),
    *("patches", "patchesStrategicMerge", "targetFilePath", "valuesFile"),
)
_FIELD_NAMES: Final = {name.casefold(): name for name in (*_BASE_FIELDS, *_PLUGIN_FIELDS, *_FILE_FIELDS)}
"""kustomize ignores the case of field names."""
_REMOTE: Final = re.compile(r"(?i)[a-z+]++://|git::|[\w.-]++@[\w.-]++[:/]|github\.com[:/]")


def is_kustomization(tree: Tree, path: Path) -> bool:
    """Return whether a file is a kustomize configuration, and not a Flux Kustomization with the same file name."""
    return path.name in FILE_NAMES and not any("spec" in document.value for document in tree.objects(path))


def read(tree: Tree, file: Path) -> JsonObject:
    """Return the content of a kustomization, which is empty if the file is malformed."""
    return next((document.value for document in tree.objects(file)), {})


def is_remote(reference: Json) -> bool:
    """Return whether an entry of a kustomization is a URL or a git repository."""
    return isinstance(reference, str) and _REMOTE.match(reference) is not None


class _Target(NamedTuple):
    """What a local reference leads to. ``problem`` says why it must not be read, and ``links`` are on the way."""

    path: Path
    exists: bool
    is_directory: bool
    problem: str
    links: dict[Path, Path]


def _target(checkout: files.Checkout, directory: Path, name: str) -> _Target:
    path = files.absolute(directory / name)
    try:
        checkout.check(path)
        problem = ""
    except NoInput as error:
        problem = str(error)
    if not os.path.exists(path):  # noqa: PTH110 (tolerates long names)
        return _Target(path, False, False, problem, {})
    real = files.real(path)
    steps = () if real == path else filter(Path.is_symlink, (path, *path.parents))
    links = {files.locate(step): files.real(step) for step in steps}
    is_directory = path.is_dir()
    return _Target(real if is_directory or not links else files.locate(path), True, is_directory, problem, links)


class Sources:
    """The inputs of the kustomization ``file``.

    ``content`` takes the place of the file, which then need not exist. Files that are ``is_ignored`` count as
    missing.
    """

    def __init__(
        self,
        tree: Tree,
        file: Path,
        content: JsonObject | None = None,
        is_ignored: Callable[[Path], bool] = lambda _: False,
    ) -> None:
        self.file = file
        self.is_edited = content is not None
        self.kustomizations = {file: read(tree, file) if content is None else content}
        """The content of each kustomization, beginning with ``file``."""
        self.resources: list[Path] = []
        self.others: list[Path] = []
        """Patches, generators' files and the configuration of transformers."""
        self.directories: set[Path] = set()
        self.links: dict[Path, Path] = {}
        """The links on the way to all these, each with its final target."""
        self.remote: list[tuple[str, str]] = []
        """The field and the URL of each remote reference."""
        self.missing: list[str] = []
        """The files and directories that a kustomization names and that do not exist."""
        self.problems: list[str] = []
        """Why the kustomization must not be built."""
        self.has_plugins = False
        """Whether a generator or transformer may read files that are not known here."""
        self.has_built_plugins = False
        """Whether the settings of one are the output of another kustomization, and so may name any file."""
        self.checkout = tree.scope(file).checkout
        self._tree = tree
        self._is_ignored = is_ignored
        self._seen: set[tuple[Path, str]] = set()
        self._pending: list[tuple[Path, Json]] = [(file.parent, self.kustomizations[file])]
        self.links |= self._locate(file.parent, file.name).links
        for directory, value in self._pending:  # The list grows meanwhile.
            for field, reference in _references(value):
                self._add(directory, field, reference, is_listed=string_at(value, "kind") in _KINDS)

    @cached_property
    def files(self) -> list[Path]:
        """All local files."""
        return [*filter(files.is_file, self.kustomizations), *self.resources, *self.others]

    @property
    def remote_changes(self) -> list[str]:
        """The remote components, patches and other files, which unlike remote resources can change local objects."""
        return [url for field, url in self.remote if field not in RESOURCE_FIELDS]

    @property
    def is_plain(self) -> bool:
        """Whether the kustomizations do nothing but list resources, which exist or are remote."""
        fields = {name for content in self.kustomizations.values() for name in content}
        is_well_formed = all(self.kustomizations.values())
        return is_well_formed and fields <= {"apiVersion", "kind", "resources"} and not self.missing

    def _add(self, directory: Path, field: str, reference: str, *, is_listed: bool) -> None:
        """Add a reference. If it ``is_listed`` in a kustomization, and not in a plugin's settings, it must exist."""
        if "\n" in reference or reference.startswith("{"):  # an inline patch or plugin configuration
            if field in _PLUGIN_FIELDS:
                self._add_plugins(directory, documents.parse(reference.encode(), ""))
            return
        name = reference.split("=", 1)[-1] if field == "files" else reference  # Generators take KEY=FILE.
        if is_remote(name):
            self.remote.append((field, name))
            return
        target = self._locate(directory, name.replace("\0", "?"))
        exists = target.exists and not self._is_ignored(target.path)
        # A relative path that leaves the checkout could reach other files from the copy that is built.
        if target.problem and (exists or not Path(name).is_absolute()):
            self.problems.append(target.problem)
        elif not exists:
            if not Path(name).is_absolute():
                self.directories.add(Path(os.path.commonpath([target.path.parent, directory])))
            if is_listed:
                self.missing.append(name)
        else:
            self.links |= target.links
            if target.is_directory:
                self._add_directory(target.path, field, name)
            else:
                self._add_file(target.path, field, is_kustomization=False)

    def _locate(self, directory: Path, name: str) -> _Target:
        return self._tree.once((_Target, directory, name), partial(_target, self.checkout, directory, name))

    def _add_directory(self, directory: Path, field: str, name: str) -> None:
        self.directories.add(directory)
        if field not in (*_BASE_FIELDS, *_PLUGIN_FIELDS):
            return
        candidates = (self._locate(directory, file_name) for file_name in FILE_NAMES)
        found = [target for target in candidates if target.exists and not self._is_ignored(target.path)]
        if not found:
            self.missing.append(name)
        for target in found:
            if target.problem:
                self.problems.append(target.problem)
                continue
            self.links |= target.links
            self._add_file(target.path, field, is_kustomization=True)
            self.has_built_plugins |= field in _PLUGIN_FIELDS
            self.has_plugins |= self.has_built_plugins

    def _add_file(self, path: Path, field: str, *, is_kustomization: bool) -> None:
        if (path, field) in self._seen:
            return
        self._seen.add((path, field))
        if not path.is_file():
            self.problems.append(f"{self._tree.name(path)} is not a regular file")
        elif is_kustomization:
            content = self.kustomizations.setdefault(path, read(self._tree, path))
            self._pending.append((path.parent, content))
        elif field in _BASE_FIELDS:
            self.resources.append(path)
        else:
            self.others.append(path)
            if field in _PLUGIN_FIELDS:
                self._add_plugins(path.parent, self._tree.read(path))

    def _add_plugins(self, directory: Path, configurations: list[documents.Input]) -> None:
        for document in documents.objects(configurations):
            self._pending.append((directory, document.value))
            is_built_in = string_at(document.value, "apiVersion") == "builtin"
            self.has_plugins |= not is_built_in or string_at(document.value, "kind").startswith("HelmChart")


def _references(value: Json, field: str = "") -> Iterator[tuple[str, str]]:
    """Yield each string that kustomize may load as a file, a directory or a URL, with the name of its field."""
    if isinstance(value, str) and field.casefold() in _FIELD_NAMES:
        yield field, value
    elif isinstance(value, list):
        for item in value:
            yield from _references(item, field)
    elif isinstance(value, dict) and not field.casefold().endswith(("annotations", "labels", "valuesinline")):
        for name, item in value.items():
            yield from _references(item, _FIELD_NAMES.get(name.casefold()) or name)
