"""Tables for custom resources, built from a CRD's additionalPrinterColumns."""

import math
from collections.abc import Callable, Sequence
from functools import partial
from typing import Final

from crdkit.apiextensions.crd import model as definitions
from crdkit.apimachinery.gocompat import fmt
from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apiserver.registry.tables.durations import elapsed
from crdkit.apiserver.registry.tables.jsonpath import Budget, JSONPath, JSONPathError
from crdkit.apiserver.registry.tables.table import NAME, Column, Table

_INT64_MIN: Final = -(1 << 63)
_INT64_MAX: Final = (1 << 63) - 1
_MAX_PATH_BYTES: Final = 32 * 1024
"""Limit on the combined length of a table's paths, which are compiled on the event loop."""


def custom_table(columns: Sequence[definitions.PrinterColumn]) -> Table:
    """Build the ``kubectl get`` table of a CRD version: a Name column followed by its additionalPrinterColumns.

    As in kube-apiserver, the first column with an invalid JSONPath is dropped together with all that follow it.
    """
    headers = [NAME]
    paths: list[tuple[JSONPath, str]] = []
    size = 0
    for column in columns:
        size += len(column.json_path)
        if size > _MAX_PATH_BYTES:
            break
        try:
            paths.append((JSONPath(column.json_path), column.type))
        except JSONPathError:
            break
        description = (
            column.description or f"Custom resource definition column (in JSONPath format): {column.json_path}"
        )
        headers.append(Column(column.name, column.type, column.format, description, column.priority))
    reads_managed_fields = any(path.may_read("metadata", "managedFields") for path, _ in paths)
    return Table(headers, partial(_cells, paths), reads_managed_fields=reads_managed_fields)


def _cells(paths: Sequence[tuple[JSONPath, str]], obj: JsonObject) -> list[Json]:
    """Return a custom resource's ``kubectl get`` row: its name, then a cell for each ``(JSONPath, type)`` pair.

    If the JSONPaths take too much work or produce too much text, the remaining cells are None.
    """
    budget = Budget()
    cells = [obj["metadata"].get("name", "")]
    for path, column_type in paths:
        found, value = path.first(obj, budget) if budget.remaining > 0 else (False, None)
        cell = _CONVERSIONS[column_type](value) if found else None
        if isinstance(cell, str):
            budget.remaining -= len(cell) // 2
        cells.append(cell)
    return cells


def _string(value: Json) -> Json:
    if value is None:
        return "<no value>"
    if isinstance(value, str):
        return value
    if isinstance(value, dict | list):
        return fmt.to_json(value)
    return fmt.format_value(value)


def _integer(value: Json) -> Json:
    if isinstance(value, bool) or not isinstance(value, int | float):
        return None
    if isinstance(value, int):
        return value
    whole = math.trunc(value)
    return whole if _INT64_MIN <= whole <= _INT64_MAX else _INT64_MIN


def _number(value: Json) -> Json:
    if isinstance(value, bool) or not isinstance(value, int | float):
        return None
    return float(value)


def _boolean(value: Json) -> Json:
    return value if isinstance(value, bool) else None


def _date(value: Json) -> Json:
    return elapsed(value) if isinstance(value, str) else None


_CONVERSIONS: Final[dict[str, Callable[[Json], Json]]] = {
    "string": _string,
    "integer": _integer,
    "number": _number,
    "boolean": _boolean,
    "date": _date,
}
