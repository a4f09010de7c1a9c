"""Finds the files that a kustomization uses, builds it, and traces the objects back to those files."""

from __future__ import annotations

import os
import re
import shutil
import tempfile
from collections.abc import Iterator, Sequence
from dataclasses import replace
from pathlib import Path
from typing import Final

from crdkit.gocompat import json
from crdkit.manifests import documents, files
from crdkit.manifests.documents import Document, Input, NoInput
from crdkit.manifests.identity import GroupKind, ObjectKey, group_kind, object_key
from crdkit.manifests.options import ReadOptions
from crdkit.manifests.renderers import programs
from crdkit.manifests.tree import Tree, at_start_of
from crdkit.meta.types import Json, JsonObject
from crdkit.meta.values import string_at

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


class Sources:
    """The files that a kustomization refers to, directly or through other kustomizations.

    ``content`` is the kustomization, whose paths are relative to ``directory``.
    """

    def __init__(self, tree: Tree, checkout: files.Checkout, directory: Path, content: Json) -> None:
        self.kustomizations: list[Path] = []
        self.resources: list[Path] = []
        self.others: list[Path] = []
        """Patches, generators' files and the configuration of transformers."""
        self.remote: list[str] = []
        self.problems: list[str] = []
        """Why the kustomization must not be built."""
        self.is_plain = True
        """Whether it only lists local resources."""
        self._tree, self._checkout = tree, checkout
        self._seen: set[tuple[Path, str]] = set()
        self._pending = [(directory, content)]
        for base, value in self._pending:  # The list grows meanwhile.
            self.is_plain &= isinstance(value, dict) and value.keys() <= {"apiVersion", "kind", "resources"}
            for field, reference in _references(value):
                self._add(base, field, reference)

    @property
    def files(self) -> list[Path]:
        """All local files."""
        return [*self.kustomizations, *self.resources, *self.others]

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


def command() -> list[str]:
    """Return the command that builds a kustomization."""
    return ["kustomize", "build"] if shutil.which("kustomize") else ["kubectl", "kustomize"]


def build(directory: Path, options: ReadOptions, *flags: str) -> list[Document]:
    """Build the kustomization in a directory. Raises `DocumentError`."""
    arguments = [*command(), str(directory), *options.kustomize_option, *flags]
    return programs.run(arguments, allow_remote=options.allow_remote)


def build_generated(content: JsonObject, options: ReadOptions) -> list[Document]:
    """Build a kustomization with absolute paths, whose files may lie anywhere, as in Flux. Raises `DocumentError`."""
    with tempfile.TemporaryDirectory(prefix="crdkit-") as name:
        directory = files.real(name)
        paths = {
            field: [path if _REMOTE.match(path) else os.path.relpath(path, directory) for path in content[field]]
            for field in content.keys() & _RESOURCE_FIELDS
        }
        (directory / FILE_NAMES[0]).write_bytes(json.encode(content | paths))
        return build(directory, options, "--load-restrictor=LoadRestrictionsNone")


def trace(rendered: Sequence[Document], originals: Sequence[Document], kustomization: str) -> Iterator[Input]:
    """Attribute each object in kustomize's output to its source file, so that errors point at the right lines.

    The original has the same kind, and a name to which at most a prefix and a suffix were added. An object without
    one best match is attributed to the file ``kustomization``.
    """
    by_kind: dict[GroupKind, list[Document]] = {}
    by_name: dict[ObjectKey, list[Document]] = {}
    for original in originals:
        by_kind.setdefault(group_kind(original.value), []).append(original)
        by_name.setdefault(object_key(original.value, namespaced=False), []).append(original)
    for document in rendered:
        key = object_key(document.value, namespaced=False)
        candidates = by_name.get(key) or by_kind.get(key.group_kind, [])
        scores = [(_likeness(other.value, document.value), other) for other in candidates]
        best = max((score for score, _ in scores), default=None)
        match [other for score, other in scores if score == best and score[0]]:
            case [found]:
                yield Input(found.file, replace(found, value=document.value))
            case _:
                yield at_start_of(kustomization, document)


def _likeness(original: JsonObject, rendered: JsonObject) -> tuple[int, bool, bool, bool]:
    name = string_at(original, "metadata", "name")
    is_renamed = original.get("kind") == "Namespace"
    length = len(name) if name in string_at(rendered, "metadata", "name") else int(is_renamed)
    same_namespace = string_at(original, "metadata", "namespace") == string_at(rendered, "metadata", "namespace")
    same_version, same_spec = (original.get(field) == rendered.get(field) for field in ("apiVersion", "spec"))
    return length, same_version, same_namespace, same_spec


def looks_like_patch(name: Path, content: Sequence[Document], resources: Sequence[Document]) -> bool:
    """Return whether a file that no kustomization uses is a patch, and so cannot be checked on its own.

    ``name`` is its path below the nearest kustomization. A patch is named so, has a ``$patch`` directive, or repeats
    some but not all fields of one of that kustomization's ``resources``.
    """
    partial = [
        b"$patch" in document.source.data or any(_is_part_of(document.value, other.value) for other in resources)
        for document in content
    ]
    return _PATCH_NAME.search(name.as_posix()) is not None or (bool(partial) and all(partial))


def _is_part_of(part: JsonObject, whole: JsonObject) -> bool:
    if any(string_at(part, *path) != string_at(whole, *path) for path in (("kind",), ("metadata", "name"))):
        return False
    specs = [spec if isinstance(spec := value.get("spec"), dict) else {} for value in (part, whole)]
    return bool(specs[1].keys() - specs[0].keys())
