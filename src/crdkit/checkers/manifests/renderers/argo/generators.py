"""Computes the parameters of the list, git, matrix and merge generators of an ApplicationSet.

See https://argo-cd.readthedocs.io/en/stable/operator-manual/applicationset/Generators/.
"""

from __future__ import annotations

import posixpath
import re
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Final

from crdkit.apimachinery.gocompat import fmt, json, yaml
from crdkit.apimachinery.meta import paths
from crdkit.apimachinery.meta.selectors import structured_selectors
from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apimachinery.meta.values import items_at, string_at, value_at
from crdkit.checkers.manifests import documents
from crdkit.checkers.manifests.documents import NoInput
from crdkit.checkers.manifests.renderers import installation, repositories
from crdkit.checkers.manifests.renderers.argo import globs
from crdkit.checkers.manifests.renderers.argo.templates import Templates
from crdkit.checkers.manifests.renderers.kustomize.edits import strings
from crdkit.checkers.manifests.renderers.repositories import Repository
from crdkit.checkers.manifests.tree import Tree
from crdkit.checkers.report.unchecked import NotChecked, Reason, Unchecked

_MAX_PARAMETER_SETS: Final = 5000
_NOT_IN_A_NAME: Final = re.compile(r"[^-a-z0-9.]")


def type_of(generator: Json) -> str:
    """Return the type of a generator, such as ``list``, or an empty string if it has none."""
    names = generator if isinstance(generator, dict) else ()
    return next((name for name in names if name != "selector" and isinstance(generator[name], dict)), "")


class Generators:
    """Runs the generators of an ApplicationSet. ``file`` is its manifest, from which the repository is found."""

    def __init__(self, tree: Tree, file: Path, templates: Templates) -> None:
        self._tree = tree
        self._file = file
        self._templates = templates
        self.unsupported: Unchecked | None = None
        """The reason why the parameters are incomplete, once a generator was found that cannot run offline."""
        self.matched_patterns: dict[str, bool] = {}
        """Whether each path of a git generator has matched anything."""

    def parameters(self, generator: Json) -> list[JsonObject]:
        """Return one set of parameters for each Application.

        A generator that needs a cluster or a service sets `unsupported`, and gives one set with only its ``values``.
        Raises `NoInput` or `DocumentError` if Argo CD would fail, and `NotChecked` if the result cannot be computed.
        """
        generators = {"list": self._list, "git": self._git, "matrix": self._matrix, "merge": self._merge}
        name = type_of(generator)
        if name not in generators:
            self.unsupported = Unchecked(Reason.UNSUPPORTED, f"the {name or 'empty'} generator")
            return [self._styled({"values": strings(value_at(generator, name, "values"))})]
        found = generators[name](generator[name])
        _check_count(found)
        selector = generator.get("selector") or {}
        try:
            return [item for item in found if structured_selectors.matches(selector, flattened(item))]
        except (AttributeError, KeyError, TypeError) as error:
            raise NoInput(f"the selector of the {name} generator is malformed") from error

    def _list(self, spec: JsonObject) -> list[JsonObject]:
        elements = items_at(spec, "elements")
        if not all(isinstance(element, dict) for element in elements):
            raise NoInput("each element of a list generator must be a mapping")
        if not self._templates.is_go:
            for path, value in (pair for element in elements for pair in paths.scalars(element)):
                if not isinstance(value, str) or len(path) != (2 if path[0] == "values" else 1):
                    raise NoInput(f"without goTemplate, the parameter {path[0]} of a list generator must be a string")
            elements = list(map(flattened, elements))
        text = string_at(spec, "elementsYaml")
        return [*elements, *(_parse(text.encode(), "elementsYaml") if text.strip() else ())]

    def _git(self, spec: JsonObject) -> list[JsonObject]:
        """Return a set of parameters for each matching directory, or for each mapping in the matching files."""
        repository = Repository(self._tree, self._file, string_at(spec, "repoURL"), string_at(spec, "revision"))
        root = repository.root()
        if repository.other_revision:
            raise NotChecked(*repository.other_revision)
        names = repositories.files_in(self._tree, root)
        if entries := items_at(spec, "directories"):
            directories = sorted({parent.as_posix() for path in names for parent in Path(path).parents[:-1]})
            visible = [path for path in directories if "/." not in f"/{path}"]
            selected = self._selected(visible, entries, are_files=False)
            found = [self._path_parameters(spec, directory, "") for directory in selected]
        else:
            selected = self._selected(names, items_at(spec, "files"), are_files=True)
            found = [parameters for path in selected for parameters in self._file_parameters(spec, root, path)]
        values = strings(spec.get("values"))
        if not values:
            return found
        rendered = self._templates.render(values, found)
        return [parameters | self._styled({"values": texts}) for parameters, texts in zip(found, rendered, strict=True)]

    def _selected(self, paths: Sequence[str], entries: Sequence[Json], *, are_files: bool) -> list[str]:
        """Return the paths that an entry includes, and that none excludes."""
        included: set[str] = set()
        excluded: set[str] = set()
        for entry in entries:
            pattern = string_at(entry, "path")
            if are_files:
                matching = _matching_files(self._tree, pattern, paths)
            else:
                matching = [path for path in paths if globs.matches_path(pattern, path)]
            if value_at(entry, "exclude") is True:
                excluded.update(matching)
            else:
                included.update(matching)
                self.matched_patterns[pattern] = bool(matching)
        return sorted(included - excluded)

    def _file_parameters(self, spec: JsonObject, root: Path, path: str) -> Iterator[JsonObject]:
        file = root / path
        self._tree.scope(self._file).checkout.check(file)
        self._tree.coverage.used.add(file)
        for content in _parse(self._tree.content(file), self._tree.name(file)):
            yield self._styled(content) | self._path_parameters(spec, *posixpath.split(path))

    def _styled(self, parameters: JsonObject) -> JsonObject:
        """Return nested parameters as they are for Go templates, and with dotted names without ``goTemplate``."""
        return parameters if self._templates.is_go else flattened(parameters)

    def _path_parameters(self, spec: JsonObject, directory: str, file_name: str) -> JsonObject:
        """Return the git generator's ``path`` parameters for a directory, and for a file in it if one is named."""
        directory = directory or "."
        parts: JsonObject = {"basename": posixpath.basename(directory)}
        if file_name:
            parts["filename"] = file_name
        parts |= {f"{name}Normalized": _normalized(text) for name, text in parts.items()}
        prefix = string_at(spec, "pathParamPrefix")
        if self._templates.is_go:
            nested = {"path": parts | {"path": directory, "segments": directory.split("/")}}
            return {prefix: nested} if prefix else nested
        name = f"{prefix}.path" if prefix else "path"
        segments = {f"{name}[{index}]": segment for index, segment in enumerate(directory.split("/"))}
        return {name: directory} | flattened({name: parts}) | segments

    def _matrix(self, spec: JsonObject) -> list[JsonObject]:
        """Return every combination of two generators' parameters. The second can use those of the first."""
        children = items_at(spec, "generators")
        if len(children) != 2:
            raise NoInput("a matrix generator needs exactly two generators")
        first, second = children
        first_sets = self.parameters(first)
        # The second generator renders its values itself, with its own parameters.
        name = type_of(second)
        values = value_at(second, name, "values")
        if values is not None:
            second = second | {name: second[name] | {"values": None}}
        found = []
        for outer, generator in zip(first_sets, self._templates.render(second, first_sets), strict=True):
            complete = generator if values is None else generator | {name: generator[name] | {"values": values}}
            found += [self._combined(outer, inner) for inner in self.parameters(complete)]
            _check_count(found)
        return found

    def _combined(self, outer: JsonObject, inner: JsonObject) -> JsonObject:
        """Merge a parameter set of a matrix's first generator (``outer``) with one of its second.

        In a conflict, ``outer`` wins with Go templates. Without them, a conflict raises `NoInput`.
        """
        if self._templates.is_go:
            return overridden(inner, outer)
        outer = flattened(outer)
        for name, value in flattened(inner).items():
            if outer.setdefault(name, value) != value:
                raise NoInput(f"both generators of a matrix have the parameter {name}, with different values")
        return outer

    def _merge(self, spec: JsonObject) -> list[JsonObject]:
        """Return the first generator's sets, each overridden by the later sets that have the same merge keys."""
        children = items_at(spec, "generators")
        keys = [str(key) for key in items_at(spec, "mergeKeys")]
        if len(children) < 2 or not keys:
            raise NoInput("a merge generator needs mergeKeys and at least two generators")
        merged, *overrides = (_by_keys(self.parameters(child), keys) for child in children)
        if self.unsupported:  # Any set may be overridden, so keep only the parameters that no override has.
            names = {name for override in overrides for item in override.values() for name in flattened(item)}
            return [
                {name: text for name, text in flattened(item).items() if name not in names} for item in merged.values()
            ]
        for override in overrides:
            for key in merged.keys() & override.keys():
                merged[key] = overridden(merged[key], override[key])
        return list(merged.values())


def overridden(base: JsonObject, override: JsonObject) -> JsonObject:
    """Return the recursive merge of two mappings, in which the values of ``override`` win."""
    result = dict(base)
    for name, value in override.items():
        is_nested = isinstance(value, dict) and isinstance(base.get(name), dict)
        result[name] = overridden(base[name], value) if is_nested else value
    return result


def _check_count(parameter_sets: Sequence[JsonObject]) -> None:
    if len(parameter_sets) > _MAX_PARAMETER_SETS:
        raise NotChecked(Reason.UNSUPPORTED, f"a generator of more than {_MAX_PARAMETER_SETS} Applications")


def _by_keys(parameter_sets: Sequence[JsonObject], keys: Sequence[str]) -> dict[bytes, JsonObject]:
    """Index parameter sets by the values of their merge keys. Raises `NoInput` if two sets have the same values."""
    result = {}
    for parameters in parameter_sets:
        key = json.encode({name: parameters.get(name) for name in keys})
        if key in result:
            raise NoInput(f"a generator of a merge has the key {key.decode()} twice")
        result[key] = parameters
    return result


def flattened(parameters: JsonObject) -> dict[str, str]:
    """Return parameters as strings, with names such as ``cluster.name``."""
    return {".".join(map(str, path)): fmt.format_value(value) for path, value in paths.scalars(parameters)}


def _normalized(name: str) -> str:
    return _NOT_IN_A_NAME.sub("-", name.lower())[:253].strip("-.")


def _parse(content: bytes, name: str) -> list[JsonObject]:
    """Return the parameter sets in the first YAML document, a mapping or a list of mappings. Raises `NoInput`."""
    parts = [part for part, _ in documents.split(content) if part.strip()]
    try:
        values = [yaml.read(part, strict_merges=False).value for part in parts]
    except yaml.YamlError as error:
        raise NoInput(f"{name} is malformed: {error}") from error
    value: Json = next((value for value in values if value is not None), {})
    mappings = value if isinstance(value, list) else [value]
    if not all(isinstance(mapping, dict) for mapping in mappings):
        raise NoInput(f"{name} must have a mapping or a list of them")
    return mappings


def _matching_files(tree: Tree, pattern: str, paths: Sequence[str]) -> list[str]:
    """Return the paths that a pattern of the git file generator matches."""
    pattern = posixpath.normpath(pattern)
    if installation.has_new_file_globbing(tree):
        return [path for path in paths if globs.matches_path(pattern.lstrip("/"), path, double_star=True)]
    # As in "git ls-files", * also matches slashes, and a directory stands for all that is below it.
    return [path for path in paths if path.startswith(f"{pattern}/") or globs.matches_text(pattern, path, braces=False)]
