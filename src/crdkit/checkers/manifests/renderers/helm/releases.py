"""Plans the build of a chart for a Flux HelmRelease or an Argo CD Application, and locates its objects and errors.

Helm values are read as documents with line numbers, so that a finding can point to the value that has caused it.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from dataclasses import replace
from pathlib import Path
from typing import Final

from crdkit.apimachinery.gocompat import yaml
from crdkit.apimachinery.meta.paths import METADATA, FieldPath
from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.checkers.manifests import documents, files, helm_values
from crdkit.checkers.manifests.documents import Document, DocumentError, DocumentText, Input, NoInput
from crdkit.checkers.manifests.identity import display_name
from crdkit.checkers.manifests.origin import Origin, Substitution
from crdkit.checkers.manifests.renderers.build import Build, at_line
from crdkit.checkers.manifests.renderers.helm import template
from crdkit.checkers.manifests.renderers.helm.charts import VALUES
from crdkit.checkers.manifests.renderers.helm.rendering import ChartBuild, Release, preload
from crdkit.checkers.manifests.tree import Tree, once_per_tree

_SCHEMA_PATH: Final = re.compile(r"at '([^']*+)': (?:additional properties '([^']*+)'|(?!'|validation failed))")
"""The JSON pointer in Helm's message about a schema violation, and the key that is not allowed there, if any."""
_SHARED_FLAGS: Final = ("--api-versions=", "--skip-schema-validation")
"""The values of ``--helm-option`` that describe the cluster or the check, and so apply to releases too."""


@record(kw_only=True)
class ReleaseBuild(ChartBuild):
    """The build of a chart for a HelmRelease or an Application, with what is needed to locate its findings."""

    manifest: Document
    """The HelmRelease or the Application, with its variables substituted."""
    namespace: str
    default_values: Sequence[Document]
    """The chart's values.yaml, if that file is in the input."""
    given_values: Sequence[Document]
    """The values that override the defaults. They serve only to locate findings; Helm gets those of ``release``."""


def plan(
    tree: Tree, owner: Document, origin: Origin, release: Release, namespace: str, parameters: Sequence[Document] = ()
) -> Build:
    """Return the build of a release that ``owner``, a HelmRelease or an Application, installs in a namespace.

    ``parameters`` give the lines of the values that ``release.flags`` set. Raises `NotChecked` if Helm is missing, and
    `NoInput` or `DocumentError` if the chart is unusable.
    """
    template.require_helm(tree)
    chart = release.chart
    shared = [flag for flag in tree.options.helm_option if flag.startswith(_SHARED_FLAGS)]
    flags = [f"--namespace={namespace or 'default'}", *shared, *release.flags]
    unknown = release.unknown | (owner.unresolved or frozenset())
    preload(tree, chart)
    given = [*release.values, *parameters]
    if owner.template:  # Its inline values come from those of the chart that has rendered it.
        given += owner.values
    defaults_file = chart.directory / VALUES
    defaults = tree.objects(defaults_file) if defaults_file in tree.listing.found else []
    value_files = [files.locate(document.file) for document in release.values if document.file != owner.file]
    return ReleaseBuild(
        file=origin.ancestors[-1],  # The owner's file.
        sources=[chart.file, defaults_file, *value_files],
        origin=origin,
        release=replace(release, flags=flags, unknown=unknown),
        manifest=owner,
        namespace=namespace,
        default_values=defaults,
        given_values=given,
    )


def locate_objects(tree: Tree, build: ReleaseBuild, rendered: Sequence[Document]) -> Iterator[Input]:
    """Attribute each object to the name of its HelmRelease or Application, and record its template as used."""
    line = build.manifest.line(METADATA / "name")
    for document in rendered:
        tree.coverage.used.add(build.release.chart.source(document.template))
        placed = in_namespace(at_line(build.manifest.file, line, document), build.namespace)
        # If an input was missing or guessed, it may override the defaults, so no finding points to those.
        placed.values = build.given_values if placed.assumptions else [*build.default_values, *build.given_values]
        if build.origin.substitution is not Substitution.NEVER:
            placed.unresolved = None  # Its variables may still be substituted.
        yield Input(placed.file, placed)


def locate_error(build: ReleaseBuild, error: DocumentError) -> Input:
    """Attribute a failure to the value that the chart's schema rejects, or else to the release."""
    place = None
    if match := _SCHEMA_PATH.search(str(error)):
        keys = [*match[1].split("/")[1:], *filter(None, [match[2]])]
        place = helm_values.at([*build.default_values, *build.given_values], keys) if keys else None
    file, line = place or (build.manifest.file, build.manifest.line(METADATA / "name"))
    return Input(file, DocumentError(f"{display_name(build.manifest.value)}: {error}", line))


def read_values(tree: Tree, path: Path, checkout: files.Checkout) -> list[Document]:
    """Return the documents of a value file. Raises `NoInput` if it is malformed, missing or outside a checkout."""
    if not checkout.contains(path):
        raise NoInput(f"the value file {path.name} is outside the checkout")
    if not files.is_file(path):
        raise NoInput(f"the value file {tree.name(path)} does not exist")
    return _parse_value_file(tree, files.locate(path))


@once_per_tree
def _parse_value_file(tree: Tree, file: Path) -> list[Document]:
    return parse_values(tree.content(file), tree.name(file), 1)


def parse_values(text: bytes, file: str, line: int) -> list[Document]:
    """Return the Helm values in YAML that begins at a line of a file. Raises `NoInput` if they are malformed."""
    result = []
    for part, first_line in documents.split(text, line):
        try:
            value = yaml.read(part, strict_merges=False).value
        except yaml.YamlError as error:
            raise NoInput(f"the values in {file} are malformed: {error}") from error
        if not isinstance(value, dict | None):
            raise NoInput(f"the values in {file} are not a mapping")
        if value:
            result.append(Document(file, value, DocumentText(part, first_line)))
    return result


def parse_embedded(document: Document, path: FieldPath, text: str) -> list[Document]:
    """Parse the Helm values in ``text``, the YAML string at ``path`` in a document. Raises `NoInput`.

    The values have their own lines if the string is a block scalar (``|``), and otherwise the line of the field.
    """
    line = document.line(path)
    values = parse_values(text.encode(), document.file, line + 1)
    own_line = b"".join(document.source.data.splitlines()[line - document.source.first_line :][:1])
    is_block = own_line.partition(b":")[2].strip().startswith(b"|")
    if is_block and all(part.strip().encode() in document.source.data for part in text.splitlines()):
        return values
    return [replace(value, source=DocumentText(b"", line)) for value in values]


def embedded(document: Document, path: FieldPath, value: JsonObject) -> Document:
    """Return Helm values as a document whose line numbers are those of the field at ``path`` in another document."""
    return Document(document.file, value, document.source, document.list_path.join(path))


def in_namespace(document: Document, namespace: str) -> Document:
    """Return an object with a namespace, unless it has one. That of a cluster-scoped object is ignored later."""
    metadata = document.value.get("metadata")
    if not isinstance(metadata, dict) or metadata.get("namespace") or not namespace:
        return document
    return replace(document, value=document.value | {"metadata": metadata | {"namespace": namespace}})
