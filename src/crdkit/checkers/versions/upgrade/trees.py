"""Lenient access to unvalidated YAML. Values of the wrong type are skipped here and reported by validation."""

from __future__ import annotations

from typing import Any

from ruamel.yaml.comments import CommentedMap


def fields(value: Any) -> Any:
    """Return the value if it is a mapping, otherwise an empty mapping."""
    return value if isinstance(value, CommentedMap) else CommentedMap()


def objects(value: Any) -> list[Any]:
    """Return the items of a YAML list that are mappings. If ``value`` is not a list, return an empty list."""
    return [item for item in value if isinstance(item, CommentedMap)] if isinstance(value, list) else []
