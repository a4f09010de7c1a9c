"""Generates the Applications of an Argo CD ApplicationSet, by rendering its template with each set of parameters.

A generator that needs a cluster cannot run here. The paths in the template are then only checked for existence, with a
wildcard for each unknown action (``{{ ... }}``).
See https://argo-cd.readthedocs.io/en/stable/operator-manual/applicationset/.
"""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace
from typing import Final

from crdkit.apimachinery.gocompat import yaml
from crdkit.apimachinery.meta.paths import SPEC
from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apimachinery.meta.validation import names
from crdkit.apimachinery.meta.values import items_at, mapping_at, string_at, value_at
from crdkit.apimachinery.patch import merge_patch
from crdkit.checkers.manifests import files
from crdkit.checkers.manifests.documents import Document, DocumentError, Input, NoInput
from crdkit.checkers.manifests.identity import GroupKind
from crdkit.checkers.manifests.origin import Origin
from crdkit.checkers.manifests.renderers import repositories
from crdkit.checkers.manifests.renderers.argo import generators
from crdkit.checkers.manifests.renderers.argo.templates import Templates
from crdkit.checkers.manifests.renderers.build import Build, ReadyBuild, invalid_owner
from crdkit.checkers.manifests.tree import Tree
from crdkit.checkers.report.unchecked import NotChecked, Reason, Unchecked

KIND: Final = GroupKind("argoproj.io", "ApplicationSet")
_METADATA_FIELDS: Final = ("name", "labels", "annotations", "finalizers")
_NO_MATCH: Final = "the git generator matches nothing"
_ACTION: Final = re.compile(r"\{\{[^{}]*+\}\}")
_NAME_OR_LABEL: Final = re.compile(r"\{\{ *\.?(?:name|nameNormalized|metadata\.labels\.[\w./-]+) *\}\}")
"""A parameter of the cluster generator whose value has no slash."""


def plan(tree: Tree, owner: Document, origin: Origin) -> Iterable[Build]:
    """Yield a build whose objects are the Applications that the ApplicationSet ``owner`` generates.

    Each invalid or repeated name gives a failed build instead of an Application. If a template fails, one failed build
    is all that is yielded.
    """
    applications: list[JsonObject] = []
    try:
        for generator in items_at(owner.value, "spec", "generators"):
            applications += _generate(tree, owner, generator)
    except DocumentError as error:
        yield invalid_owner(owner, str(error), SPEC / "template")
        return
    valid = []
    name_field = SPEC / "template" / "metadata" / "name"
    counts = Counter(string_at(application, "metadata", "name") for application in applications)
    for name, count in counts.items():
        if problems := names.dns1123_subdomain(name):
            yield invalid_owner(owner, f'the Application name "{name}" is invalid: {problems[0]}', name_field)
        elif count > 1:
            yield invalid_owner(owner, f'{count} Applications are named "{name}"', name_field)
        else:
            valid.append(name)
    place = owner.list_path / "spec" / "template"
    inputs = [
        Input(owner.file, replace(owner, value=application, list_path=place, duplicates=(), assumptions=()))
        for application in applications
        if application["metadata"].get("name") in valid
    ]
    yield ReadyBuild(file=origin.ancestors[-1], origin=origin, inputs=inputs)


def _generate(tree: Tree, owner: Document, generator: Json) -> list[JsonObject]:
    """Return the Applications of one generator.

    If the generator cannot run offline, record the ApplicationSet as not fully checked, check that the source paths in
    its template exist, and return no Applications.
    """
    templates = Templates(tree, owner.value["spec"])
    template = _template(owner.value["spec"], generator)
    run = generators.Generators(tree, files.locate(owner.file), templates)
    parameter_sets: list[JsonObject] = [{}]
    try:
        parameter_sets = run.parameters(generator)
        for pattern, has_matched in run.matched_patterns.items():
            if not has_matched and "{{" not in pattern and "<no value>" not in pattern:
                tree.coverage.mark(owner, Unchecked(Reason.NOT_IN_INPUT, pattern, _NO_MATCH))
        if not run.unsupported:
            return list(_applications(owner, templates, template, parameter_sets))
        cause = run.unsupported
    except NotChecked as error:
        cause = run.unsupported or error.record
    except (NoInput, DocumentError):
        if not run.unsupported:
            raise
        cause = run.unsupported  # The failure may be due to the parameters that are missing.
    tree.coverage.mark(owner, cause)
    for source in (value_at(template, "spec", "source"), *items_at(template, "spec", "sources")):
        paths = {_with_known_parameters(source, parameters) for parameters in parameter_sets or [{}]}
        for path in sorted(paths):
            if pattern := _glob_pattern(path):
                _mark_uncertain(tree, owner, source, pattern, cause)
            if pattern := _glob_pattern(_predictable_part(path)):
                _mark_if_missing(tree, owner, source, pattern)
    return []


def _mark_uncertain(tree: Tree, owner: Document, source: JsonObject, pattern: str, cause: Unchecked) -> None:
    """Record that a plugin or Helm deploys the directories that match a glob pattern, with unknown settings.

    Those directories are still built on their own, but their errors are then warnings.
    """
    for directory in repositories.directories(tree, files.locate(owner.file), pattern):
        if source.get("plugin") is not None:
            tree.coverage.uncertain[directory] = cause
        elif isinstance(source.get("helm"), dict):
            tree.coverage.uncertain[directory] = cause._replace(reason=Reason.NEEDS_CLUSTER)


def _mark_if_missing(tree: Tree, owner: Document, source: JsonObject, pattern: str) -> None:
    """Record the ApplicationSet as not fully checked if a glob pattern is not found in a source's repository."""
    file = files.locate(owner.file)
    url = string_at(source, "repoURL")
    try:
        repositories.Repository(tree, file, url, string_at(source, "targetRevision")).find(pattern)
    except NotChecked as error:
        tree.coverage.mark(owner, error.record)
    except NoInput as error:
        tree.coverage.mark(owner, Unchecked(Reason.NOT_IN_INPUT, message=str(error)))


def _with_known_parameters(source: Json, parameters: JsonObject) -> str:
    """Return the path of a source with the known parameters filled in. The other actions stay as they are."""
    known = generators.flattened(parameters)
    return _ACTION.sub(lambda action: known.get(action[0].strip("{} ."), action[0]), string_at(source, "path"))


def _predictable_part(path: str) -> str:
    """Return a path that ends with ``*`` in place of the first action that may give any number of directories.

    Only a cluster's name or label is known to give one: ``a/{{name}}/{{values.x}}/b`` becomes ``a/{{name}}/*``.
    """
    for action in _ACTION.finditer(path):
        if not _NAME_OR_LABEL.fullmatch(action[0]):
            return f"{path[: action.start()].rstrip()}*"
    return path


def _glob_pattern(path: str) -> str:
    """Return a path with ``*`` for each action, or "" if the path does not begin with a literal name."""
    pattern = _ACTION.sub("*", path).removesuffix("/*")  # An action at the end may render as "".
    return "" if pattern.lstrip("./")[:1] in ("", "*") else pattern


def _template(spec: JsonObject, generator: Json) -> JsonObject:
    """Return the template of an ApplicationSet, overridden by the fields of a generator's own ``template``."""
    own = mapping_at(generator, generators.type_of(generator), "template")
    return generators.overridden(mapping_at(spec, "template"), _without_empty_fields(own))


def _without_empty_fields(value: JsonObject) -> JsonObject:
    """Remove the fields that have Go's zero values, which Argo CD does not let override others."""
    return {
        name: _without_empty_fields(item) if isinstance(item, dict) else item for name, item in value.items() if item
    }


def _applications(
    owner: Document, templates: Templates, template: JsonObject, parameter_sets: Sequence[JsonObject]
) -> Iterator[JsonObject]:
    """Yield an Application for each set of parameters. Raises `NoInput`, `DocumentError` or `NotChecked`."""
    patch_template = string_at(owner.value, "spec", "templatePatch")
    for rendered, patch in templates.render([template, patch_template], parameter_sets):
        application = _patched(rendered, patch) if patch.strip() else rendered
        given = application.get("metadata")
        metadata = {name: value_at(given, name) for name in _METADATA_FIELDS if value_at(given, name)}
        if namespace := string_at(owner.value, "metadata", "namespace"):
            metadata["namespace"] = namespace
        yield {
            "apiVersion": owner.value["apiVersion"],
            "kind": "Application",
            "metadata": metadata,
            "spec": application.get("spec"),
        }


def _patched(application: JsonObject, text: str) -> JsonObject:
    """Apply a rendered ``templatePatch``, which cannot change the project."""
    try:
        patch = yaml.read(text.encode(), strict_merges=False).value or {}
    except yaml.YamlError as error:
        raise NoInput(f"the templatePatch is malformed: {error}") from error
    if not isinstance(patch, dict):
        raise NoInput("the templatePatch is not a mapping")
    patched = merge_patch.apply_patch(application, patch)
    return generators.overridden(patched, {"spec": {"project": string_at(application, "spec", "project")}})
