"""Lint rules that inspect one CRD version."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Final

from crdkit.crd.model import CRDVersion
from crdkit.offline.lint import schema_paths
from crdkit.offline.lint.rules import Concern, VersionRule, root, rule
from crdkit.offline.lint.schema_paths import Outcome
from crdkit.schema.formats.recognized import is_recognized

_COLUMN_TYPES: Final = {
    "integer": ("integer",),
    "number": ("number", "integer"),
    "boolean": ("boolean",),
    "date": ("string",),
}
"""The field types that each column type can display. A string column displays any type."""


@rule(
    "status-without-subresource",
    why="Without the status subresource a status is written as part of the object: users may set it, writing it raises the generation, and"
    " controllers that write to /status get a 404.",
    fix="Add subresources: {status: {}} to the version.",
)
def status_without_subresource(version: CRDVersion) -> Iterator[Concern]:
    """Report a status field without the status subresource."""
    if "status" in (version.schema.get("properties") or {}) and not version.has_status:
        yield Concern("schema.openAPIV3Schema.properties[status]", "there is a status, but no status subresource")


@rule(
    "column-path",
    why="kubectl get shows an empty column where a path leads to nothing.",
    fix="Correct the column's jsonPath, or add the field to the schema.",
)
def column_path(version: CRDVersion) -> Iterator[Concern]:
    """Report printer columns whose field is not in the schema."""
    for index, column in enumerate(version.raw.get("additionalPrinterColumns") or ()):
        if schema_paths.find(version.schema, column.get("jsonPath", "")) is Outcome.NOWHERE:
            detail = f"the column {column.get('name')}: {column.get('jsonPath')} {Outcome.NOWHERE.value}"
            yield Concern(f"additionalPrinterColumns[{index}].jsonPath", detail)


@rule(
    "column-type",
    why="A column is empty where the value is not of the column's type.",
    fix="Give the column the type of its field, or string, which shows all.",
)
def column_type(version: CRDVersion) -> Iterator[Concern]:
    """Report printer columns that cannot display their field's type."""
    for index, column in enumerate(version.raw.get("additionalPrinterColumns") or ()):
        node = schema_paths.find(version.schema, column.get("jsonPath", ""))
        expected = _COLUMN_TYPES.get(column.get("type", ""))
        if isinstance(node, Outcome) or expected is None or not node.get("type") or node["type"] in expected:
            continue
        detail = f"the column {column.get('name')} is of type {column.get('type')}, its field of type {node['type']}"
        yield Concern(f"additionalPrinterColumns[{index}].type", detail)


@rule(
    "scale-path",
    why="kubectl scale and autoscalers read and write the replicas by these paths: a field that the schema does not have is pruned, and"
    " scaling does nothing.",
    fix="Correct the path, or add the field: replicas of type integer, the selector of type string.",
)
def scale_path(version: CRDVersion) -> Iterator[Concern]:
    """Report scale subresource paths whose field is missing or has the wrong type."""
    if version.scale is None:
        return
    paths = zip(
        ("specReplicasPath", "statusReplicasPath", "labelSelectorPath"),
        version.scale,
        ("integer", "integer", "string"),
        strict=True,
    )
    for name, path, expected in paths:
        node = schema_paths.find(version.schema, path) if path else Outcome.ANYTHING
        if node is Outcome.NOWHERE:
            yield Concern(f"subresources.scale.{name}", f"{path} {Outcome.NOWHERE.value}")
        elif isinstance(node, dict) and node.get("type") not in (expected, None):
            yield Concern(
                f"subresources.scale.{name}", f"{path} leads to a field of type {node['type']}, not {expected}"
            )


@rule(
    "deprecated-without-replacement",
    why="Clients are warned on each request, but not told what to use instead.",
    fix="Serve a newer version that is not deprecated, or say in deprecationWarning what to do.",
)
def deprecated_without_replacement(version: CRDVersion) -> Iterator[Concern]:
    """Report a deprecated version whose warning names no replacement."""
    if (
        version.served
        and version.deprecated
        and "deprecationWarning" not in version.raw
        and "; use " not in (version.deprecation_warning or "")
    ):
        yield Concern("deprecated", f"{version.name} is deprecated, and nothing newer is served")


@rule(
    "no-description",
    why="kubectl explain and generated documentation have nothing to say.",
    fix="Add a description to the schema and its fields.",
)
def no_description(version: CRDVersion) -> Iterator[Concern]:
    """Report fields without a description, once per version."""
    standard = (".apiVersion", ".kind", ".metadata")
    fields = [
        node
        for node in root(version).all()
        if not node.field.startswith(standard) and not node.field.endswith(("[]", ".*"))
    ]
    undocumented = [node for node in fields if not node.schema.get("description")]
    if undocumented:
        first = undocumented[0].field or "the root"
        yield Concern(
            undocumented[0].at,
            f"{len(undocumented)} of {len(fields)} nodes of {version.name} have no description, {first} among them",
        )


@rule(
    "unknown-format",
    why="A format that a server does not know is not checked at all.",
    fix="Correct the format, or check the values by a pattern or a rule.",
)
def unknown_format(version: CRDVersion) -> Iterator[Concern]:
    """Report formats that the API server does not validate."""
    for node in root(version).all():
        if node.schema.get("format") and not is_recognized(
            node.schema["format"], node.schema.get("type", ""), version.crd.kube
        ):
            yield Concern(f"{node.at}.format", f"the format {node.schema['format']!r} of {node.field} is not checked")


RULES: Final[tuple[VersionRule, ...]] = (
    status_without_subresource,
    column_path,
    column_type,
    scale_path,
    deprecated_without_replacement,
    no_description,
    unknown_format,
)
