"""Finds the schema of the field that a JSONPath selects, such as a printer column's ``.status.phase``.

JSONPath is Kubernetes' own syntax, with filters, slices and recursive descent that a `FieldPath` cannot express.
"""

from __future__ import annotations

import enum
import re
from typing import Final

from crdkit.apimachinery.meta.types import JsonObject

_STEP: Final = re.compile(r"\.?(?P<name>(?:\\.|[^.\[\]\\])+)|\[(?P<inside>[^\]]*+)\]?")
_QUOTED: Final = re.compile(r"['\"](.*)['\"]\Z")
_IMPLICIT_FIELDS: Final = ("apiVersion", "kind", "metadata")


class Unresolved(enum.Enum):
    """The reason why no schema was found for a JSONPath.

    Either the field is not declared, or it is in a part of the object where the schema allows any content.
    """

    MISSING = "is not in the schema"
    UNCONSTRAINED = "can have any value"


def find(root: JsonObject, path: str) -> JsonObject | Unresolved:
    """Return the schema of the values selected by a path such as ``.status.conditions[0].status``."""
    node: JsonObject = root
    if ".." in path:
        return Unresolved.UNCONSTRAINED
    for position, step in enumerate(_STEP.finditer(path.strip().removeprefix("$"))):
        name = _name(step)
        if position == 0 and name in _IMPLICIT_FIELDS:
            return Unresolved.UNCONSTRAINED
        child = _child(node, name)
        if isinstance(child, Unresolved):
            return child
        node = child
    return node


def _name(step: re.Match[str]) -> str | None:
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
