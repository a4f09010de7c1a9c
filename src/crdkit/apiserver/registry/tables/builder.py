"""Helpers for defining the ``kubectl get`` columns of built-in kinds, each with a function that computes its value."""

from collections.abc import Callable
from typing import Final

from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apiserver.registry.tables.durations import age
from crdkit.apiserver.registry.tables.table import AGE, CREATED_DESCRIPTION, NAME, Column, Table

type Cell = Callable[[JsonObject], Json]
type TableColumn = tuple[Column, Cell]


def object_name(obj: JsonObject) -> Json:
    """Return an object's name, for the Name column of ``kubectl get``."""
    return obj["metadata"].get("name", "")


NAME_COLUMN: Final[TableColumn] = (NAME, object_name)
AGE_COLUMN: Final[TableColumn] = (AGE, age)
CREATED_AT_COLUMN: Final[TableColumn] = (
    Column("Created At", "date", "", CREATED_DESCRIPTION),
    lambda obj: obj["metadata"].get("creationTimestamp"),
)


def column(name: str, description: str, cell: Cell, *, cell_type: str = "string", wide: bool = False) -> TableColumn:
    """Define a ``kubectl get`` column whose value ``cell`` computes from an object.

    kubectl shows a ``wide`` column only with ``-o wide``.
    """
    return Column(name, cell_type, "", description, int(wide)), cell


def build_table(*columns: TableColumn) -> Table:
    """Return a kind's ``kubectl get`` table, given each column's header and the function that computes its value."""
    metadata_columns = (NAME_COLUMN, AGE_COLUMN, CREATED_AT_COLUMN)
    return Table(
        [definition for definition, _ in columns],
        lambda obj: [cell(obj) for _, cell in columns],
        reads_only_metadata=all(column in metadata_columns for column in columns),
    )
