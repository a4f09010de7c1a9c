"""Finds the line and the quoting of a field in a YAML document."""

from typing import Any, NamedTuple

from crdkit.apimachinery.gocompat.yaml.scalars import resolve
from crdkit.apimachinery.meta.paths import ANY_KEY, ITEM_NAMES, SPEC, FieldPath, Key, PathStep


class _Position(NamedTuple):
    """A YAML node, and the line of its key or list item."""

    line: int
    node: Any


def line_of(root: Any, path: FieldPath) -> int:
    """Return the 0-based line of a field under a YAML node, or else that of its nearest existing ancestor."""
    if root is None:
        return 0
    return _find(root, path).line


def is_unquoted(root: Any, path: FieldPath, text: str) -> bool:
    """Return whether a field under a YAML node is written as ``text``, without quotes."""
    if root is None:
        return False
    node = _find(root, path).node
    return node.value == text and not node.style


def _find(root: Any, path: FieldPath) -> _Position:
    """Find a field under a YAML node, or else its nearest existing ancestor."""
    position = _start(root)
    for step in path:
        is_field = not isinstance(step, int | Key)
        if is_field and position.node.id == "sequence" and len(position.node.value) == 1:
            position = _start(position.node.value[0])  # The server omits the index from some paths.
        child = _item(position.node, step) if position.node.id == "sequence" else _field(position.node, step)
        if child is None:
            break
        position = child
    return position


def _start(node: Any) -> _Position:
    return _Position(int(node.start_mark.line), node)


def _item(node: Any, step: PathStep) -> _Position | None:
    """Find an item of a YAML list by its index, or by a `Key` that equals the item's ``name`` or ``type``."""
    items = []
    if isinstance(step, int):
        items = node.value[step : step + 1]
    elif isinstance(step, Key):
        items = [item for name in ITEM_NAMES for item in node.value if _has_field(item, name, step)]
    return _start(items[0]) if items else None


def _has_field(node: Any, name: str, value: str) -> bool:
    field = _field(node, name)
    return field is not None and field.node.value == value


def _field(node: Any, name: PathStep) -> _Position | None:
    """Find a field of a YAML mapping. If its key is repeated, the last one counts."""
    if node.id != "mapping":
        return None
    for key, value in reversed(node.value):
        if _key_name(key) == name:
            return _Position(int(key.start_mark.line), value)
    return None


def _key_name(key: Any) -> str:
    """Return the JSON field name for a YAML key.

    Under YAML 1.1, an unquoted ``y`` gives "true" and ``010`` gives "8".
    """
    name = str(key.value)
    if key.id != "scalar" or key.style:
        return name
    value = resolve(name)
    if isinstance(value, int):
        return str(value).lower()
    return name


def schema_path(version: str, field: FieldPath) -> FieldPath:
    """Return the path at which the manifest of a CRD has the schema of a ``field`` of its custom resources."""
    path = (SPEC / "versions").key(version) / "schema" / "openAPIV3Schema"
    for step in field:
        if isinstance(step, str):
            path = (path / "properties").key(step)
        else:
            path /= "additionalProperties" if step is ANY_KEY else "items"
    return path
