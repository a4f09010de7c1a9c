"""Tracks the CEL type of each variable in generated Python code, and generates run-time checks of those types."""

from __future__ import annotations

from typing import Final

from crdkit.cel.codegen.writer import CodeWriter, Unsupported
from crdkit.cel.types import BOOL, BYTES, DOUBLE, INT, STRING, UINT, Kind, Type
from crdkit.cel.values import Uint
from crdkit.meta.records import record

SCALARS: Final = frozenset({STRING, INT, BOOL, DOUBLE})
"""The types whose JSON form is also their CEL value."""
SIZED: Final = frozenset({Kind.STRING, Kind.BYTES, Kind.LIST, Kind.MAP})
LITERALS: Final = {str: STRING, int: INT, bool: BOOL, float: DOUBLE, bytes: BYTES, Uint: UINT}
_JSON_CLASSES: Final = {
    Kind.STRING: "str", Kind.INT: "int", Kind.BOOL: "bool", Kind.DOUBLE: "float",
    Kind.LIST: "list", Kind.MAP: "dict", Kind.OBJECT: "dict",
}  # fmt: skip


@record
class Operand:
    """The name and CEL type of a variable in the Python code generated for a CEL expression.

    ``raw`` means that the variable holds plain JSON data, which has not been converted to a CEL value.
    """

    name: str
    type: Type
    raw: bool = False

    @property
    def is_value(self) -> bool:
        """Whether this variable of the generated code holds a CEL value, rather than JSON that needs converting.

        Scalars such as strings are the same in both forms, so they always count as CEL values.
        """
        return not self.raw or self.type in SCALARS


def guard_type(writer: CodeWriter, var: Operand) -> Operand:
    """Generate Python code that checks the value in the variable ``var`` against ``var.type``, and return ``var``.

    On a mismatch, such as a string in an integer field, the generated code hands over to the CEL interpreter.
    """
    if var.type.kind not in _JSON_CLASSES:
        raise Unsupported
    writer.fall_back_if(f"{var.name}.__class__ is not {_JSON_CLASSES[var.type.kind]}")
    return var
