"""Lint rules that inspect one CRD version."""

import enum
import re
from collections.abc import Iterator
from typing import Final

from crdkit.apiextensions.crd.model import CRDVersion
from crdkit.apiextensions.schema.formats.recognized import is_recognized
from crdkit.apiextensions.schema.structural import RESOURCE_FIELDS
from crdkit.apimachinery.meta.paths import ROOT
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.checkers.lint.rules import Rules, Violation, is_property, label, root, schema_path
from crdkit.checkers.report.findings import Severity

_COLUMNS: Final = ROOT / "additionalPrinterColumns"
_COLUMN_TYPES: Final = {
    "integer": ("integer",),
    "number": ("number", "integer"),
    "boolean": ("boolean",),
    "date": ("string",),
}
"""The field types that each column type can display. A string column displays any type."""
RULES: Final = Rules[CRDVersion]()
_JSONPATH_STEP: Final = re.compile(r"\.?(?P<name>(?:\\.|[^.\[\]\\])+)|\[(?P<inside>[^\]]*+)\]?")
_QUOTED: Final = re.compile(r"['\"](.*)['\"]\Z")
_IMPLICIT_FIELDS: Final = ("apiVersion", "kind", "metadata")


@RULES.rule(
    "status-without-subresource",
    why="Users can set the status, status changes increment the generation, and requests to /status return 404.",
    fix="Add subresources: {status: {}} to the version.",
    severity=Severity.NOTE,
)
def status_without_subresource(version: CRDVersion) -> Iterator[Violation]:
    """Report a CRD version whose schema declares ``status`` but which does not enable the status subresource."""
    if "status" in (version.schema.get("properties") or {}) and not version.has_status:
        yield Violation(
            (schema_path(root(version)) / "properties").key("status"),
            "status is declared without the status subresource",
        )


@RULES.rule(
    "column-path",
    why="kubectl get shows an empty column if the field does not exist.",
    fix="Correct the column's jsonPath, or add the field to the schema.",
)
def column_path(version: CRDVersion) -> Iterator[Violation]:
    """Report printer columns whose field is not in the schema."""
    for index, column in enumerate(version.raw.get("additionalPrinterColumns") or ()):
        if schema_at(version.schema, column.get("jsonPath", "")) is Unresolved.MISSING:
            message = f"column {column.get('name')}: {column.get('jsonPath')} {Unresolved.MISSING.value}"
            yield Violation(_COLUMNS.index(index) / "jsonPath", message)


@RULES.rule(
    "column-type",
    why="kubectl get shows an empty column if the value does not have the column's type.",
    fix="Use the field's type for the column, or string, which displays any value.",
)
def column_type(version: CRDVersion) -> Iterator[Violation]:
    """Report printer columns that cannot display their field's type."""
    for index, column in enumerate(version.raw.get("additionalPrinterColumns") or ()):
        node = schema_at(version.schema, column.get("jsonPath", ""))
        expected = _COLUMN_TYPES.get(column.get("type", ""))
        if isinstance(node, Unresolved) or expected is None or not node.get("type") or node["type"] in expected:
            continue
        message = (
            f"column {column.get('name')} is of type {column.get('type')}, but its field is of type {node['type']}"
        )
        yield Violation(_COLUMNS.index(index) / "type", message)


@RULES.rule(
    "scale-path",
    why="kubectl scale and autoscalers use these paths. An undeclared field is pruned, so scaling has no effect.",
    fix="Correct the path, or declare the field: integer for replicas, string for the selector.",
)
def scale_path(version: CRDVersion) -> Iterator[Violation]:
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
        node = schema_at(version.schema, path) if path else Unresolved.UNCONSTRAINED
        if node is Unresolved.MISSING:
            yield Violation(ROOT / "subresources" / "scale" / name, f"{path} {Unresolved.MISSING.value}")
        elif isinstance(node, dict) and node.get("type") not in (expected, None):
            yield Violation(ROOT / "subresources" / "scale" / name, f"{path} has type {node['type']}, not {expected}")


@RULES.rule(
    "deprecated-without-replacement",
    why="Clients get a warning on every request that does not say what to use instead.",
    fix="Serve a newer version that is not deprecated, or give instructions in deprecationWarning.",
    severity=Severity.NOTE,
)
def deprecated_without_replacement(version: CRDVersion) -> Iterator[Violation]:
    """Report a deprecated version whose warning names no replacement."""
    if (
        version.served
        and version.deprecated
        and "deprecationWarning" not in version.raw
        and "; use " not in (version.deprecation_warning or "")
    ):
        yield Violation(ROOT / "deprecated", f"{version.name} is deprecated and no newer version is served")


@RULES.rule(
    "no-description",
    why="kubectl explain and generated documentation show nothing for these fields.",
    fix="Add a description to the schema and its fields.",
    severity=Severity.NOTE,
)
def no_description(version: CRDVersion) -> Iterator[Violation]:
    """Report how many fields of a CRD version lack a description, as a single violation."""
    fields = [
        node
        for node in root(version).walk()
        if node.parent is None or (is_property(node) and node.field[0] not in RESOURCE_FIELDS)
    ]
    undocumented = [node for node in fields if not node.source.get("description")]
    if undocumented:
        first = label(undocumented[0]) if undocumented[0].field else "the root"
        yield Violation(
            schema_path(undocumented[0]),
            f"{len(undocumented)} of {len(fields)} fields of {version.name} have no description, including {first}",
        )


@RULES.rule(
    "unknown-format",
    why="The API server ignores formats that it does not recognize.",
    fix="Correct the format, or validate the values with a pattern or a CEL rule.",
    severity=Severity.NOTE,
)
def unknown_format(version: CRDVersion) -> Iterator[Violation]:
    """Report each schema ``format`` that the API server does not validate, at the first field that uses it."""
    reported = set()
    for node in root(version).walk():
        name = node.source.get("format")
        if name and name not in reported and not is_recognized(name, node.source.get("type", ""), version.crd.kube):
            reported.add(name)
            yield Violation(schema_path(node) / "format", f"the format {name!r} of {label(node)} is not checked")


class Unresolved(enum.Enum):
    """The reason why no schema was found for a JSONPath.

    Either the field is not declared, or it is in a part of the object where the schema allows any content.
    """

    MISSING = "is not in the schema"
    UNCONSTRAINED = "can have any value"


def schema_at(root: JsonObject, path: str) -> JsonObject | Unresolved:
    """Return the schema of the values selected by a JSONPath such as ``.status.conditions[0].status``.

    JSONPath is Kubernetes' own syntax, with filters, slices and recursive descent that a `FieldPath` cannot express.
    """
    node: JsonObject = root
    if ".." in path:
        return Unresolved.UNCONSTRAINED
    for position, step in enumerate(_JSONPATH_STEP.finditer(path.strip().removeprefix("$"))):
        name = _step_name(step)
        if position == 0 and name in _IMPLICIT_FIELDS:
            return Unresolved.UNCONSTRAINED
        child = _child(node, name)
        if isinstance(child, Unresolved):
            return child
        node = child
    return node


def _step_name(step: re.Match[str]) -> str | None:
    """Return the field name in one step of a JSONPath: ``a`` for ``.a`` or ``['a']``, and None for ``[0]``."""
    if step["name"] is not None:
        return re.sub(r"\\(.)", r"\1", step["name"])
    quoted = _QUOTED.match(step["inside"])
    return quoted[1] if quoted else None


def _child(node: JsonObject, name: str | None) -> JsonObject | Unresolved:
    declared, values = node.get("properties") or {}, node.get("additionalProperties")
    if name is None:
        child = node.get("items")
        if child is None and isinstance(values, dict):
            child = values
    else:
        child = declared.get(name, values if isinstance(values, dict) else None)
    if child is not None:
        return child or Unresolved.UNCONSTRAINED
    is_open = (
        node.get("x-kubernetes-preserve-unknown-fields") or node.get("x-kubernetes-embedded-resource") or values is True
    )
    return Unresolved.UNCONSTRAINED if is_open or name == "*" else Unresolved.MISSING
