"""Finds every file and URL that a kustomization refers to, directly or through other kustomizations.

kustomize later runs on a copy of these files, or of the checkout if the inputs of a plugin are unknown. A reference
that leads out of the checkout is rejected here.

The copy is the workspace, and a file's place is the path at which kustomize looks for it, which may be a link.
A plugin is an entry of ``generators``, ``transformers`` or ``validators``, and its settings are its configuration.
"""

import os
import re
from collections.abc import Callable
from functools import cached_property
from pathlib import Path
from typing import Final, NamedTuple

from crdkit.apimachinery.gocompat import yaml
from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apimachinery.meta.values import string_at
from crdkit.checkers.manifests.find import files
from crdkit.checkers.manifests.find.files import Checkout
from crdkit.checkers.manifests.parse import documents
from crdkit.checkers.manifests.parse.documents import DocumentError, NoInput
from crdkit.checkers.manifests.render.kustomize import remotes
from crdkit.checkers.manifests.render.tree import Tree, once_per_tree

RESOURCE_FIELDS: Final = ("resources", "bases")
_BASE_FIELDS: Final = (*RESOURCE_FIELDS, "components")
_KINDS: Final = ("", "Kustomization", "Component")
PLUGIN_FIELDS: Final = ("generators", "transformers", "validators")
_DIRECTORY_FIELDS: Final = (*_BASE_FIELDS, *PLUGIN_FIELDS)
_INLINE_FIELDS: Final = (*PLUGIN_FIELDS, "patches", "patchesStrategicMerge", "paths")
_DOWNLOADS: Final = ".downloads"
_FILE_FIELDS: Final = (
    *("additionalValuesFiles", "configurations", "crds", "env", "envs", "files", "path", "paths"),
    *("patches", "patchesStrategicMerge", "targetFilePath", "valuesFile"),
)
_FIELD_NAMES: Final = {name.casefold(): name for name in (*_DIRECTORY_FIELDS, *_FILE_FIELDS)}
"""The fields that can hold a path, by their case-folded names, since kustomize ignores the case of field names."""
_REMOTE: Final = re.compile(r"(?i)[a-z+]++://|git::|[\w.-]++@[\w.-]++[:/]|github\.com[:/]")


def is_kustomization(tree: Tree, path: Path) -> bool:
    """Return whether a file is a kustomize configuration, and not a Flux Kustomization with the same file name."""
    return path.name in files.KUSTOMIZATION_NAMES and not any(
        "spec" in document.value for document in tree.objects(path)
    )


def read(tree: Tree, file: Path) -> JsonObject:
    """Return the content of a kustomization, which is empty if the file is malformed."""
    return next((document.value for document in tree.objects(file)), {})


def is_remote(reference: Json) -> bool:
    """Return whether an entry of a kustomization is a URL or a git repository."""
    return isinstance(reference, str) and _REMOTE.match(reference) is not None


def split_key(field: str, reference: str) -> tuple[str, str]:
    """Return the ``KEY=`` with which a generator's file may begin, and the rest of a reference."""
    key, separator, name = reference.partition("=")
    return (key + separator, name) if field == "files" and separator else ("", reference)


class _Reference(NamedTuple):
    """A reference in a ``field``, which is relative to a ``directory``."""

    directory: Path
    field: str
    reference: str
    is_listed: bool
    """Whether the reference is in a kustomization, and so must exist. In a plugin's settings, it may not be a path."""
    plugin_base: Path | None
    """If the reference leads to the settings of plugins, the directory of the kustomization that uses them."""

    @property
    def name(self) -> str:
        return split_key(self.field, self.reference)[1]


class _ResolvedPath(NamedTuple):
    """The file or directory of a local reference. ``problem`` says why it must not be read, or is empty.

    ``named`` is the path as kustomize would join it, and ``real`` has all links resolved. ``path`` identifies the
    target in the `Tree`: it is like ``real``, except that a link to a file keeps its own name.
    """

    named: Path
    path: Path
    real: Path
    exists: bool
    is_directory: bool
    problem: str


@once_per_tree
def _target(_tree: Tree, checkout: Checkout, directory: Path, name: str) -> _ResolvedPath:
    named = files.absolute(directory / name)
    try:
        checkout.check(named)
        problem = ""
    except NoInput as error:
        problem = str(error)
    if not named.exists():
        return _ResolvedPath(named, named, named, False, False, problem)
    real = files.real(named)
    is_directory = named.is_dir()
    # Without a repository, a base can be anywhere. Single files must be below a kustomization or in the checkout.
    if not (problem or is_directory or real.is_relative_to(directory) or checkout.contains(real)):
        problem = f"{name} is outside the working directory; run crdkit in a directory that contains both"
    return _ResolvedPath(
        named, real if is_directory or real == named else files.locate(named), real, True, is_directory, problem
    )


class KustomizationInputs:
    """The inputs of the kustomization ``file``, including the remote ones with ``--allow-remote``.

    A file that is overlooked here is missing from the workspace, and so cannot be read.
    """

    def __init__(self, tree: Tree, file: Path) -> None:
        self.file = file
        self.kustomizations = {file: read(tree, file)}
        """The content of each kustomization, beginning with ``file``."""
        self.resources: list[Path] = []
        """The local manifests."""
        self.settings: list[Path] = []
        """Patches, generators' files and the configuration of transformers."""
        self.places: dict[Path, Path] = {file: file} if file.is_file() else {}
        """The file to copy to each path at which kustomize will look for one."""
        self.directories: set[Path] = set()
        """The directories that must exist in the workspace, even if they are empty."""
        self.redirections: dict[tuple[Path, str], Path] = {}
        """The local path that replaces a URL or a link to a directory, by the referring directory and the reference."""
        self.plugin_files: dict[Path, Path] = {}
        """The places of the settings of generators and transformers, each with the directory that uses it."""
        self.remote: list[tuple[str, str]] = []
        """The field and the URL of each remote reference."""
        self.missing: list[str] = []
        """The files and directories that a kustomization names and that do not exist."""
        self.problems: list[str] = []
        """The errors that prevent the build, such as a failed download or a path that leaves the checkout."""
        self.outside: list[str] = []
        """The load restrictor's errors for links that leave a kustomization's directory.

        kustomize cannot report them itself, since the workspace has regular files in place of links.
        """
        self.has_built_plugins = False
        """Whether the settings of a plugin are the output of another kustomization, and so may name any file."""
        self.checkout = tree.scope(file).checkout
        self.remotes = remotes.of_run(tree)
        self._tree = tree
        self._seen: set[tuple[Path, str, Path | None]] = set()
        self._pending: list[tuple[Path, Json, Path | None]] = [(file.parent, self.kustomizations[file], None)]
        """The kustomizations and plugin settings to search, each as its directory, content and ``plugin_base``."""
        own = self._locate(file.parent, file.name)
        if own.exists and own.problem:
            self.problems.append(own.problem)
        self._check_link(file.parent, own)
        for directory, value, plugin_base in self._pending:  # The list grows meanwhile.
            is_listed = string_at(value, "kind") in _KINDS
            for field, reference in _references(value):
                self._add(
                    _Reference(
                        directory, field, reference, is_listed, directory if field in PLUGIN_FIELDS else plugin_base
                    )
                )

    @cached_property
    def files(self) -> list[Path]:
        """The kustomizations, manifests and other files that the build reads, apart from the downloaded ones."""
        paths = [*filter(Path.is_file, self.kustomizations), *self.resources, *self.settings]
        return [path for path in paths if not self.remotes.containing(path)]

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

    def checkout_of(self, directory: Path) -> Checkout:
        """Return the checkout or the downloaded repository that the references in a directory must stay in."""
        download = self.remotes.containing(directory)
        return Checkout(download, is_repository=True) if download else self.checkout

    def _add(self, entry: _Reference) -> None:
        if entry.field in _INLINE_FIELDS and is_inline(entry.reference):
            if entry.field in PLUGIN_FIELDS:
                self._add_plugins(entry.directory, documents.parse(entry.reference.encode(), ""))
        elif is_remote(entry.name):
            self.remote.append((entry.field, entry.name))
            if self._tree.options.allow_remote:
                self._add_remote(entry)
        else:
            self._add_local(entry)

    def _add_remote(self, entry: _Reference) -> None:
        try:
            if entry.field == "components":
                copy = self.remotes.base(entry.name)
            elif entry.field in _DIRECTORY_FIELDS:
                copy = self.remotes.file_or_base(entry.name)
            else:
                copy = self.remotes.file(entry.name)
        except NoInput as error:
            self.problems.append(str(error))
            return
        if copy.is_dir():
            self.redirections[entry.directory, entry.name] = copy
            self._add_directory(entry, copy)
        else:
            place = entry.directory / _DOWNLOADS / copy.name  # kustomize reads files only below the kustomization.
            self.redirections[entry.directory, entry.name] = place
            self._add_file(entry, copy, place)

    def _add_local(self, entry: _Reference) -> None:
        """Add the file or directory that an entry names, or record that it is missing or must not be read."""
        name = entry.name
        target = self._locate(entry.directory, name.replace("\0", "?"))
        # A relative path that leaves the checkout could reach other files from the copy that is built.
        if target.problem and (target.exists or not Path(name).is_absolute()):
            self._add_problem(entry.directory, name, target)
        elif not target.exists:
            if not Path(name).is_absolute():
                self.directories.add(Path(os.path.commonpath([target.path.parent, entry.directory])))
            if entry.is_listed:
                self.missing.append(name)
        elif target.is_directory:
            if entry.field in _DIRECTORY_FIELDS and target.real != target.named and not Path(name).is_absolute():
                self.redirections[entry.directory, name] = target.real
            self._add_directory(entry, target.path)
        elif self.remotes.containing(entry.directory) and not target.real.is_relative_to(entry.directory):
            # No flag lifts this restriction in a remote base.
            self.problems.append(f"security; the file '{name}' of a remote base is not below its kustomization")
        else:
            self._check_link(entry.directory, target)
            self._add_file(entry, target.path, target.named)

    def _locate(self, directory: Path, name: str) -> _ResolvedPath:
        return _target(self._tree, self.checkout_of(directory), directory, name)

    def _add_problem(self, directory: Path, name: str, target: _ResolvedPath) -> None:
        download = self.remotes.containing(directory)
        self.problems.append(f"{name} leads out of {self.remotes.urls[download]}" if download else target.problem)

    def _check_link(self, directory: Path, target: _ResolvedPath) -> None:
        if target.real != target.named and not target.real.is_relative_to(directory):
            name = os.path.relpath(target.named, directory)
            self.outside.append(f"security; the link '{name}' leads to a file that is not below its kustomization")

    def _add_directory(self, entry: _Reference, directory: Path) -> None:
        """Add a directory, and queue its kustomization if the entry's field takes one."""
        self.directories.add(directory)
        if entry.field not in _DIRECTORY_FIELDS:
            return
        found = [target for name in files.KUSTOMIZATION_NAMES if (target := self._locate(directory, name)).exists]
        if not found:
            self.missing.append(entry.name)
        for target in found:
            if target.problem:
                self._add_problem(directory, target.named.name, target)
            elif self._register(entry, target.path, target.named):
                self._check_link(directory, target)
                content = self.kustomizations.setdefault(target.path, read(self._tree, target.path))
                self._pending.append((directory, content, entry.plugin_base))
                self.has_built_plugins |= entry.field in PLUGIN_FIELDS

    def _add_file(self, entry: _Reference, path: Path, place: Path) -> None:
        """Add the file at ``path``, which kustomize will look for at ``place``."""
        if not self._register(entry, path, place):
            return
        if entry.field not in _BASE_FIELDS:
            self.settings.append(path)
        elif not self.remotes.containing(path):
            self.resources.append(path)
        if entry.plugin_base and entry.field in _DIRECTORY_FIELDS:
            self.plugin_files[place] = entry.plugin_base
            self._add_plugins(entry.plugin_base, self._tree.read(path))

    def _register(self, entry: _Reference, path: Path, place: Path) -> bool:
        """Record a file in `places`. Return False if it is not a regular file, or was already seen in the same role."""
        if (place, entry.field, entry.plugin_base) in self._seen:
            return False
        self._seen.add((place, entry.field, entry.plugin_base))
        if not path.is_file():
            self.problems.append(f"{self._tree.name(path)} is not a regular file")
            return False
        self.places[place] = path
        return True

    def _add_plugins(self, directory: Path, configurations: list[documents.Input]) -> None:
        self._pending += [(directory, document.value, None) for document in documents.objects(configurations)]


def is_inline(reference: str) -> bool:
    """Return whether an entry is the text of a patch or of a plugin's settings, and not a path."""
    if "\n" not in reference and not reference.startswith("{"):
        return False
    try:
        return any(isinstance(yaml.read(text).value, dict | list) for text, _ in documents.split(reference.encode()))
    except yaml.YamlError, DocumentError:
        return False


def rewritten(value: Json, rewrite: Callable[[str, str], str], field: str = "") -> Json:
    """Return a value in which each string that kustomize may load is replaced with ``rewrite(field, string)``."""
    if isinstance(value, str) and field.casefold() in _FIELD_NAMES:
        return rewrite(field, value)
    if isinstance(value, list):
        return [rewritten(item, rewrite, field) for item in value]
    if isinstance(value, dict) and not field.casefold().endswith(("annotations", "labels", "valuesinline")):
        return {
            name: rewritten(item, rewrite, _FIELD_NAMES.get(name.casefold()) or name) for name, item in value.items()
        }
    return value


def _references(value: Json) -> list[tuple[str, str]]:
    """Return each string that kustomize may load as a file, a directory or a URL, with the name of its field."""
    found = []

    def collect(field: str, reference: str) -> str:
        found.append((field, reference))
        return reference

    rewritten(value, collect)
    return found
