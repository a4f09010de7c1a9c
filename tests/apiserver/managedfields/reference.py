"""Naive implementations of compare and merge, as an oracle for property tests."""

import json
from typing import Any, NamedTuple

Schema = dict[str, Any]
Path = tuple[str, ...]

PARTS = "parts"
"""The placeholder for a granular value, whose children are owned separately."""


def is_untyped(schema: Schema) -> bool:
    return bool(schema.get("x-kubernetes-preserve-unknown-fields") or schema.get("x-kubernetes-int-or-string"))


def parts(schema: Schema, value: Any) -> dict[str, tuple[Schema, Any]] | None:
    """Return the schema and value of each child by path element, or None for an atomic value."""
    if isinstance(value, dict) and schema.get("x-kubernetes-map-type") != "atomic":
        fields = schema.get("properties", {})
        others = schema.get("additionalProperties") or {"x-kubernetes-preserve-unknown-fields": True}
        return {f"f:{name}": (fields.get(name, others), child) for name, child in value.items()}
    if isinstance(value, list) and not is_untyped(schema):
        kind = schema.get("x-kubernetes-list-type")
        if kind == "set":
            return {f"v:{json.dumps(item)}": (schema["items"], item) for item in value}
        if kind == "map":
            return {name_of(schema, item): (schema["items"], item) for item in value}
    return None


def name_of(schema: Schema, item: Any) -> str:
    fields = schema["items"]["properties"]
    keys = {key: item.get(key, fields[key].get("default")) for key in sorted(schema["x-kubernetes-list-map-keys"])}
    return f"k:{json.dumps(keys, separators=(',', ':'))}"


def table(schema: Schema, value: Any, path: Path = ()) -> dict[Path, Any]:
    """Map every path in a value to its JSON encoding, which distinguishes 1 from true."""
    children = parts(schema, value)
    text = json.dumps(value, sort_keys=True)
    result = {path: PARTS if children else f"{text} as one" if isinstance(value, list) and is_untyped(schema) else text}
    for name, (child_schema, child) in (children or {}).items():
        result |= table(child_schema, child, (*path, name))
    return result


class Changes(NamedTuple):
    removed: set[Path]
    modified: set[Path]
    added: set[Path]


def compare(schema: Schema, old: Any, new: Any) -> Changes:
    """Return the changed paths. A granular value is itself modified only if it becomes atomic."""
    before, after = table(schema, old), table(schema, new)
    modified = {path for path in before.keys() & after.keys() if _differs(before[path], after[path])}
    return Changes(before.keys() - after.keys(), modified, after.keys() - before.keys())


def _differs(old: Any, new: Any) -> bool:
    empty = ("null", "{}", "[]")
    if PARTS in (old, new):
        return (new if old == PARTS else old) not in (*empty, PARTS)
    return bool(old != new)


def merge(schema: Schema, live: Any, applied: Any) -> Any:
    """Merge two values into nested dictionaries, ignoring the order of lists."""
    ours, theirs = parts(schema, live), parts(schema, applied)
    if theirs is None:
        return applied
    if not theirs and not ours:
        return applied
    result = {name: as_tree(child_schema, child) for name, (child_schema, child) in (ours or {}).items()}
    for name, (child_schema, child) in theirs.items():
        result[name] = (
            merge(child_schema, ours[name][1], child) if ours and name in ours else as_tree(child_schema, child)
        )
    return result


def as_tree(schema: Schema, value: Any) -> Any:
    """Convert a value to nested dictionaries keyed by path element."""
    children = parts(schema, value)
    return (
        {name: as_tree(child_schema, child) for name, (child_schema, child) in children.items()} if children else value
    )
