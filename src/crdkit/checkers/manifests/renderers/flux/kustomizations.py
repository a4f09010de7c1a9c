"""Builds the directory of each Flux Kustomization, with the changes and the variables that the Kustomization adds.

See https://fluxcd.io/flux/components/kustomize/kustomizations/.
"""

from __future__ import annotations

import base64
import binascii
import os
from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import replace
from functools import partial
from pathlib import Path
from typing import Final

from typing_extensions import override

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apimachinery.meta.values import items_at, string_at, value_at
from crdkit.checkers.manifests import causes, documents, files, variables
from crdkit.checkers.manifests.documents import Document, DocumentError, Input, NoInput
from crdkit.checkers.manifests.identity import GroupKind, display_name, group_kind
from crdkit.checkers.manifests.origin import NO_OVERLAY, Origin, Overlay, Substitution, Tool
from crdkit.checkers.manifests.renderers import repositories
from crdkit.checkers.manifests.renderers.base import Build, Incomplete, Renderer, failure
from crdkit.checkers.manifests.renderers.kustomize import builds as kustomize
from crdkit.checkers.manifests.tree import Tree
from crdkit.checkers.manifests.variables import OTHERS, UNKNOWN, substitute_all

_KIND: Final = GroupKind("kustomize.toolkit.fluxcd.io", "Kustomization")
_NO_LIMITS: Final = "--load-restrictor=LoadRestrictionsNone"
_SAME_NAMES: Final = {"targetNamespace": "namespace", "namePrefix": "namePrefix", "nameSuffix": "nameSuffix"}


class Flux(Renderer):
    """Follows the Flux Kustomizations in the output of other builds, so that they have had their own patches."""

    def __init__(self, tree: Tree) -> None:
        super().__init__(tree)
        self._files: Sequence[Path] = ()
        self._requested: list[tuple[Overlay, Path, JsonObject]] = []
        self._may_lack_variables = False
        """Whether the patches of a Kustomization that is not built give variables to others."""
        self._unbuilt: list[Document] = []
        self._unplaced: list[dict[str, str]] = []
        """The variables of the Kustomizations whose directories are unknown."""

    @override
    def claim(self, paths: Sequence[Path]) -> Collection[Path]:
        self.tree.read_all(paths)
        self._files = paths  # They stay with other renderers, in case no build asks for them after all.
        return ()

    @override
    def reserved(self) -> Iterable[Path]:
        for path in self._files:
            for value in filter(_is_kustomization, (document.value for document in self.tree.objects(path))):
                if (directory := self._target(value, path)) and directory not in path.parents:
                    yield from self._entries(directory)

    @override
    def follow(self, objects: Sequence[Document]) -> Iterable[Build]:
        for document in objects:
            if _is_kustomization(document.value) and document.origin.substitution is Substitution.NEVER:
                self.tree.mark(document, "Kustomization in a chart is not built")
            elif _is_kustomization(document.value):
                yield from self._follow(document)

    @override
    def late_builds(self) -> Iterable[Build]:
        """Report each path that was not built, now that the sources are known."""
        while self._unbuilt:
            document = self._unbuilt.pop()
            spec = document.value["spec"]
            source, path = repository(self.tree, document, spec.get("sourceRef")), string_at(spec, "path")
            try:
                root, directory = source.find(path)
                if directory != root or not source.is_own:
                    self.tree.mark(document, f"path not in the input: {path or './'}")
            except Incomplete as error:
                self.tree.mark(document, error.reason, warn=error.is_suspicious)
            except NoInput as error:
                yield from failure(self.tree, document, str(error), "spec.path")

    @override
    def finish(self, inputs: list[Input]) -> list[Input]:
        """Give the variables of the Kustomizations whose directories are unknown to all that Flux has not built."""
        shared = _agreed(self._unplaced)
        return substitute_all(inputs, shared | self.tree.options.variables, Substitution.POSSIBLE) if shared else inputs

    def _follow(self, document: Document) -> Iterable[Build]:
        tree, value, file, parent = self.tree, document.value, files.locate(document.file), document.origin
        is_other = tree.options.follow_releases and repository(tree, document, value["spec"].get("sourceRef")).is_other
        directory = None if is_other else self._target(value, file)
        entries = self._entries(directory) if directory else []
        if not entries:
            tree.omitted[string_at(value, "spec", "path") or "./"] = "Flux path that is not built"
            self._unbuilt += [document] if tree.options.follow_releases else []
        if directory is None or directory in parent.ancestors or directory in file.parents:
            self._unplaced += [] if is_other else [self._variables(value, parent.overlay) or {}]
            self._may_lack_variables |= b"postBuild" in json.encode(value["spec"].get("patches"))
            if entries and transformations(value["spec"], file.parent):
                tree.mark(document, "patches are not applied: the Kustomization is in its own path")
            return
        overlay = tree.overlay(file.parent) if parent.overlay == NO_OVERLAY else parent.overlay
        if not entries or (request := (overlay, directory, value["spec"])) in self._requested:
            return
        self._requested.append(request)
        resources = [str(path.parent if kustomize.is_kustomization(tree, path) else path) for path in entries]
        content = {"resources": resources} | transformations(value["spec"], directory)
        label, ancestors = tree.name(directory), (*parent.ancestors, directory)
        options = ("Force=true",) if value["spec"].get("force") is True else ()
        origin = Origin(label, overlay, Substitution.POST_BUILD, ancestors, Tool.KUSTOMIZE_CONTROLLER, options)
        build = kustomize.prepare(tree, kustomize.Sources(tree, entries[0], content), origin, _NO_LIMITS)
        yield replace(build, owner=document, post_build=partial(self._substitute, value, overlay))

    def _target(self, value: JsonObject, file: Path) -> Path | None:
        """Return the local directory that the Flux Kustomization in ``file`` builds, or None if there is none.

        The root of its source is not stated anywhere, so the outermost fitting directory above is assumed.
        """
        path = os.path.normpath(string_at(value, "spec", "path").lstrip("/") or ".")
        # An ExternalArtifact can rearrange directories, so a short path could match another one by chance.
        is_rearranged = string_at(value, "spec", "sourceRef", "kind") == "ExternalArtifact" and os.sep not in path
        if path == "." or "\0" in path or is_rearranged or file not in self.tree.listing.found:
            return None
        found = (root / path for root in repositories.roots(self.tree, file))
        return next(map(files.real, filter(os.path.isdir, found)), None)

    def _entries(self, directory: Path) -> list[Path]:
        """Return the kustomization in a directory, or else the manifests and kustomizations below it."""
        prefix = f"{directory}{os.sep}"
        below = [path for path in self._files if str(path).startswith(prefix)]
        kustomizations = {path for path in below if kustomize.is_kustomization(self.tree, path)}
        tops = {path.parent for path in kustomizations}
        return [
            path
            for path in below
            if tops.isdisjoint(path.parent.parents if path in kustomizations else path.parents)
            and (path in kustomizations or self.tree.has_manifests(path))
        ]

    def _substitute(self, value: JsonObject, overlay: Overlay, inputs: list[Input]) -> list[Input]:
        values = self._variables(value, overlay)
        if values is None:
            return inputs
        inputs, post_build = substitute_all(inputs, values | self.tree.options.variables), value["spec"]["postBuild"]
        # Without any variables, Flux does not substitute. An optional source may exist only in the cluster.
        has_optional = any(value_at(it, "optional") is True for it in items_at(post_build, "substituteFrom"))
        is_strict = (values or post_build.get("substituteStrategy") == "Always") and OTHERS not in values
        if not (is_strict and self.tree.options.follow_releases) or has_optional:
            return inputs
        known = values.keys() | self.tree.options.variables.keys()
        unset = [error for it in documents.objects(inputs) for error in _unset_variables(it, known)]
        if self._may_lack_variables or not self.tree.is_whole:  # Another Kustomization may patch in more sources.
            self.tree.warnings += [(file, str(error)) for file, error in unset]
            return inputs
        return inputs + unset

    def _variables(self, value: JsonObject, overlay: Overlay) -> dict[str, str] | None:
        """Return the variables of a Flux Kustomization, or None if it does not substitute."""
        if not isinstance(post_build := value["spec"].get("postBuild"), dict):
            return None
        own, written = [it for it in self.tree.built if it.origin.overlay == overlay], self.tree.objects(*self._files)
        found: dict[str, str] = {}
        for reference in items_at(post_build, "substituteFrom"):
            for objects in (own, self.tree.built, written):
                if sources := [it.value for it in objects if _is_source(it.value, reference, value)]:
                    found |= _agreed(map(data, sources))
                    break
            else:
                if value_at(reference, "optional") is not True:
                    found = {OTHERS: UNKNOWN}  # The cluster has this source, and it can override any earlier value.
        found |= _strings(post_build.get("substitute"))
        # The value of an encrypted or unresolved entry is unknown, but it still overrides earlier ones.
        return {name: UNKNOWN if "ENC[" in it or "${" in it else it.replace("\n", "") for name, it in found.items()}


def _is_kustomization(value: JsonObject) -> bool:
    return group_kind(value) == _KIND and isinstance(value.get("spec"), dict)


def _unset_variables(document: Document, known: Collection[str]) -> Iterable[Input]:
    """Report the variables that make kustomize-controller fail the build, as it does by default from version 1.9."""
    for name in sorted(each for each in document.unresolved or () if each not in known):
        path = next((at for at, it in causes.scalars(document.value) if f"${{{name}" in str(it)), ())
        message = f"{display_name(document.value)}: Flux has no value for ${{{name}}}; set it, or write $${{{name}}}"
        yield Input(document.file, DocumentError(message, document.line(causes.field_path(path))))


def find_object(tree: Tree, referrer: Document, reference: Json) -> Document | None:
    """Return the built object that a reference names. Of several, it is the one that is deployed nearest to it."""
    namespace = string_at(reference, "namespace") or string_at(referrer.value, "metadata", "namespace")
    holder = {"metadata": {"namespace": namespace}}

    def nearness(it: Document) -> tuple[bool, bool, int]:
        is_same_namespace = string_at(it.value, "metadata", "namespace") == namespace
        shared = {*Path(it.file).parents} & {*Path(referrer.file).parents}
        return it.origin.overlay == referrer.origin.overlay, is_same_namespace, len(shared)

    found = max((it for it in tree.built if _is_source(it.value, reference, holder)), key=nearness, default=None)
    return variables.substitute(found, tree.options.variables) if found and found.unresolved is None else found


def repository(tree: Tree, referrer: Document, reference: Json) -> repositories.Repository:
    """Return the repository that the ``sourceRef`` of an object names."""
    spec = source.value.get("spec") if (source := find_object(tree, referrer, reference)) else None
    revisions = (string_at(spec, "ref", field) for field in ("commit", "name", "semver", "tag", "branch"))
    is_git = string_at(reference, "kind") in ("GitRepository", "") and not value_at(spec, "include")
    url, revision = string_at(spec, "url"), next(filter(None, revisions), "")
    return repositories.Repository(tree, files.locate(referrer.file), url, revision, is_git=is_git)


def transformations(spec: Json, directory: Path) -> JsonObject:
    """Return the kustomize fields that a Flux Kustomization adds to the kustomization in ``directory``."""
    fields: JsonObject = {name: spec[field] for field, name in _SAME_NAMES.items() if string_at(spec, field)}
    components = [directory / name for name in items_at(spec, "components") if isinstance(name, str)]
    optional = value_at(spec, "ignoreMissingComponents") is True
    present = [str(path) for path in components if not optional or os.path.isdir(path)]  # noqa: PTH112
    return fields | ({"components": present} if present else {}) | patches(spec)


def patches(spec: Json) -> JsonObject:
    """Return the kustomize fields for the ``images``, inline ``patches`` and ``commonMetadata`` in a spec."""
    inline = [it for it in items_at(spec, "patches") if string_at(it, "patch")]
    found = [{name: patch[name] for name in ("patch", "target") if name in patch} for patch in inline]
    metadata = {name: _strings(value_at(spec, "commonMetadata", name)) for name in ("labels", "annotations")}
    if metadata := {name: values for name, values in metadata.items() if values}:
        patch = {"apiVersion": "v1", "kind": "Any", "metadata": {"name": "any"} | metadata}
        found.append({"patch": json.encode(patch).decode(), "target": {"kind": ".*"}})
    return {name: field for name, field in (("images", items_at(spec, "images")), ("patches", found)) if field}


def _agreed(mappings: Iterable[Mapping[str, str]]) -> dict[str, str]:
    """Merge sets of variables. Those that have different values become unknown."""
    values: dict[str, set[str]] = {}
    for mapping in mappings:
        for name, text in mapping.items():
            values.setdefault(name, set()).add(text)
    return {name: min(texts) if len(texts) == 1 else UNKNOWN for name, texts in values.items()}


def _is_source(value: JsonObject, reference: Json, kustomization: JsonObject) -> bool:
    if value.get("kind") != string_at(reference, "kind"):
        return False
    namespaces = {string_at(it, "metadata", "namespace") for it in (value, kustomization)} - {""}  # May be set later.
    return string_at(value, "metadata", "name") == string_at(reference, "name") and len(namespaces) < 2


def data(source: JsonObject) -> dict[str, str]:
    """Return the entries of a ConfigMap or Secret. Those that cannot be decoded are `UNKNOWN`."""
    entries = _strings(source.get("data"))
    if source["kind"] == "Secret":
        entries = {name: _decode(text) for name, text in entries.items()} | _strings(source.get("stringData"))
    return entries


def _decode(text: str) -> str:
    try:
        return base64.b64decode(text, validate=True).decode()
    except (binascii.Error, ValueError):
        return UNKNOWN


def _strings(value: Json) -> dict[str, str]:
    return {name: text for name, text in value.items() if isinstance(text, str)} if isinstance(value, dict) else {}
