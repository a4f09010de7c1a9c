"""The columns of a kind's Table representation."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import Final

from crdkit.meta.records import record
from crdkit.meta.types import Json, JsonObject

NAME_DESCRIPTION: Final = (
    "Name must be unique within a namespace. Is required when creating resources, although some resources may allow a"
    " client to request the generation of an appropriate name automatically. Name is primarily intended for creation "
    "idempotence and configuration definition. Cannot be updated. More info: "
    "https://kubernetes.io/docs/concepts/overview/working-with-objects/names#names"
)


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


CREATED_DESCRIPTION: Final = (
    "CreationTimestamp is a timestamp representing the server time when this object was created. It is not guaranteed"
    " to be set in happens-before order across separate operations. Clients may not set this value. It is represented"
    " in RFC3339 form and is in UTC.\n\nPopulated by the system. Read-only. Null for lists. More info: "
    "https://git.k8s.io/community/contributors/devel/sig-architecture/api-conventions.md#metadata"
)
NAME: Final = Column("Name", "string", "name", NAME_DESCRIPTION)


AGE: Final = Column("Age", "string", "", CREATED_DESCRIPTION)


@record
class Table:
    """A kind's ``kubectl get`` output: its ``columns``, and a function ``cells`` that returns an object's row."""

    columns: Sequence[Column]
    cells: Callable[[JsonObject], list[Json]]
    conditions: Callable[[JsonObject], list[JsonObject]] | None = None
    """Returns the conditions of an object's row, for kinds whose rows can have any."""

    def definitions(self) -> list[JsonObject]:
        """Return the Table's ``columnDefinitions`` field."""
        return [column.definition() for column in self.columns]
