"""The columns of a kind's Table representation."""

from collections.abc import Callable, Sequence
from typing import Final

from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.types import Json, JsonObject


@record
class Column:
    """The name, type and description of one column in ``kubectl get`` output."""

    name: str
    type: str
    format: str = ""
    description: str = ""
    priority: int = 0

    def definition(self) -> JsonObject:
        """Return the column as a TableColumnDefinition."""
        return {
            "name": self.name,
            "type": self.type,
            "format": self.format,
            "description": self.description,
            "priority": self.priority,
        }


CREATED_DESCRIPTION: Final = "When the object was created."
NAME: Final = Column("Name", "string", "name", "The name of the object.")
AGE: Final = Column("Age", "string", "", CREATED_DESCRIPTION)


@record
class Table:
    """A kind's ``kubectl get`` output: its ``columns``, and a function ``cells`` that returns an object's row."""

    columns: Sequence[Column]
    cells: Callable[[JsonObject], list[Json]]
    conditions: Callable[[JsonObject], list[JsonObject]] | None = None
    """Returns the conditions of an object's row, for kinds whose rows can have any."""
    reads_managed_fields: bool = False
    """Whether a cell may depend on managedFields. Otherwise they are not parsed."""
    reads_only_metadata: bool = False
    """Whether the rest of an object need not be parsed."""

    def definitions(self) -> list[JsonObject]:
        """Return the Table's ``columnDefinitions`` field."""
        return [column.definition() for column in self.columns]
