"""Generates the Applications of each Argo CD ApplicationSet.

See https://argo-cd.readthedocs.io/en/stable/operator-manual/applicationset/.
"""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace
from itertools import takewhile
from typing import Final

from typing_extensions import override

from crdkit.apimachinery.gocompat import yaml
from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apimachinery.meta.validation import names
from crdkit.apimachinery.meta.values import deep_copy, items_at, string_at, value_at
from crdkit.apimachinery.patch import merge_patch
from crdkit.checkers.manifests import fields, files
from crdkit.checkers.manifests.documents import Document, DocumentError, Input, NoInput
from crdkit.checkers.manifests.identity import GroupKind
from crdkit.checkers.manifests.origin import Origin, Tool
from crdkit.checkers.manifests.renderers import repositories
from crdkit.checkers.manifests.renderers.argo import generators
from crdkit.checkers.manifests.renderers.argo.templates import Templates
from crdkit.checkers.manifests.renderers.base import Build, Stage, failure
from crdkit.checkers.manifests.renderers.deployers import Deployer
from crdkit.checkers.report.unchecked import NotChecked, Reason, Unchecked

_METADATA_FIELDS: Final = ("name", "labels", "annotations", "finalizers")
_ACTION: Final = re.compile(r"\{\{[^{}]*+\}\}")


class ApplicationSets(Deployer):
    """Generates Applications, which are then built like those that are written out."""

    kind = GroupKind("argoproj.io", "ApplicationSet")
    tool = Tool.UNKNOWN
    stage = Stage.ARGO_CD

    @override
    def prepare(self, owner: Document, origin: Origin) -> Iterable[Build]:
        spec = owner.value["spec"]
        templates = Templates(self.tree, spec)
        all_generators = generators.Generators(self.tree, files.locate(owner.file), templates)
        applications: list[JsonObject] = []
        for generator in items_at(spec, "generators"):
            template = _template(spec, generator)
            try:
                applications += _applications(owner, templates, template, all_generators.parameters(generator))
            except DocumentError as error:
                yield failure(owner, str(error), "spec.template")
                return
            except NotChecked as error:
                self.tree.coverage.mark(owner, error.record)
                for source in (value_at(template, "spec", "source"), *items_at(template, "spec", "sources")):
                    self._find_path(owner, _with_values(source, generator), error.record)
        for pattern, has_matched in all_generators.matched_patterns.items():
            if not has_matched:
                cause = Unchecked(Reason.NOT_IN_INPUT, pattern, "the git generator matches nothing")
                self.tree.coverage.mark(owner, cause)
        valid = []
        counts = Counter(string_at(application, "metadata", "name") for application in applications)
        for name, count in counts.items():
            if problems := names.dns1123_subdomain(name):
                yield failure(
                    owner, f'the Application name "{name}" is invalid: {problems[0]}', "spec.template.metadata.name"
                )
            elif count > 1:
                yield failure(owner, f'{count} Applications are named "{name}"', "spec.template.metadata.name")
            else:
                valid.append(name)
        place = f"{owner.list_path}.spec.template".lstrip(".")
        inputs = [
            Input(owner.file, replace(owner, value=application, list_path=place, duplicates=(), assumptions=()))
            for application in applications
            if application["metadata"].get("name") in valid
        ]
        yield Build(file=origin.ancestors[-1], origin=origin, trace=lambda _: inputs)

    def _find_path(self, owner: Document, source: JsonObject, cause: Unchecked) -> None:
        """Look for the path of a source whose generator cannot run, with ``*`` in place of each parameter."""
        file = files.locate(owner.file)
        pattern = _ACTION.sub("*", string_at(source, "path"))
        if not pattern.strip("*/"):
            return
        if isinstance(source.get("helm"), dict) or source.get("plugin") is not None:
            for directory in repositories.directories(self.tree, file, pattern):
                self.tree.coverage.uncertain[directory] = cause
        fixed_part = "/".join(takewhile(lambda part: "*" not in part, pattern.split("/")))
        url = string_at(source, "repoURL")
        repository = repositories.Repository(self.tree, file, url, string_at(source, "targetRevision"))
        try:
            repository.find(fixed_part)
        except NotChecked as error:
            self.tree.coverage.mark(owner, error.record)
        except NoInput as error:
            self.tree.coverage.mark(owner, Unchecked(Reason.NOT_IN_INPUT, message=str(error)))


def _with_values(source: Json, generator: Json) -> JsonObject:
    """Return a source whose path has the ``values`` of a generator filled in, where those are the same throughout."""
    texts: dict[str, set[str]] = {}
    for path, value in fields.scalars(generator):
        name = ".".join(map(str, path)).rpartition(".values.")[2]
        texts.setdefault(f"values.{name}", set()).add(str(value))

    def replacement(action: re.Match[str]) -> str:
        candidates = texts.get(action[0].strip("{} ."), ())
        return min(candidates) if len(candidates) == 1 else action[0]

    return source | {"path": _ACTION.sub(replacement, string_at(source, "path"))} if isinstance(source, dict) else {}


def _template(spec: JsonObject, generator: Json) -> JsonObject:
    """Return the template of an ApplicationSet, with what a generator's own template sets."""
    shared = spec.get("template")
    own = value_at(generator, generators.type_of(generator), "template")
    template = shared if isinstance(shared, dict) else {}
    return generators.overridden(template, _without_empty_fields(own)) if isinstance(own, dict) else template


def _without_empty_fields(value: JsonObject) -> JsonObject:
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
    patched = merge_patch.apply_patch(deep_copy(application), patch)
    return generators.overridden(patched, {"spec": {"project": string_at(application, "spec", "project")}})
