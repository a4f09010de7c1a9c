"""Reduces an object to its fields, so that two objects can be compared whatever the order of their lists."""

from __future__ import annotations

import re
import time
from collections.abc import Iterator, Sequence
from typing import Any, Final

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.types import JsonObject

Path = tuple[str, ...]
"""The keys that lead to a field. That of a list item is its name, type or index in square brackets."""
Fields = dict[Path, str]
"""The scalars and the lists of strings in an object, each as JSON."""

READY_STATUS: Final = ("status", "conditions", "[Ready]", "status")
IDENTIFIER: Final = re.compile(r"[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}|\b\d{1,3}(?:\.\d{1,3}){3}\b")
"""A UID or an IPv4 address."""
_BOOKKEEPING: Final = ("managedFields", "resourceVersion", "generation", "creationTimestamp", "uid")
_COUNTERS: Final = (("metadata", "annotations", "deployment.kubernetes.io/revision"), ("status", "kopf", "dummy"))
ORDERED_LISTS: Final = ("args", "command", "initContainers")
_DATE: Final = re.compile(
    r"\b(\d{4})-?(\d\d)-?(\d\d)[T _-]?\d\d[:-]?\d\d(?:[:-]?\d\d)?(?:\.\d+)?(?:Z|[+-]\d\d:\d\d)?(?!\d)"
)
_UNIX_TIME: Final = re.compile(r"(?<![\d.])(\d{10})(?:\d{3}){0,3}(?:\.\d+)?(?!\d)")
_DAY: Final = 86400
_TIME: Final = "<time>"


def without_bookkeeping(obj: JsonObject) -> JsonObject:
    """Return an object without the metadata that the server changes with each write."""
    metadata = {name: value for name, value in obj["metadata"].items() if name not in _BOOKKEEPING}
    return obj | {"metadata": metadata}


def flatten(obj: JsonObject) -> Fields:
    """Return the fields of an object. Nulls and empty lists count as absent."""
    return dict(_flatten(obj, ()))


def format_path(path: Path) -> str:
    """Return the path of a field in the form ``status.conditions[Ready].reason``."""
    return ".".join(path).replace(".[", "[")


def has_index(path: Path) -> bool:
    """Return whether a path leads through a list item that only its position identifies."""
    return any(part.startswith("[") and part.strip("[]").isdecimal() for part in path)


def without_items(path: Path) -> Path:
    """Return a path without the keys of list items."""
    return tuple(part for part in path if not part.startswith("["))


def without_times(value: str, now: float) -> str:
    """Replace the dates since the day before ``now``, and the Unix times within a day of it, with a placeholder."""
    yesterday = time.strftime("%Y%m%d", time.gmtime(now - _DAY))

    def replace_date(match: re.Match[str]) -> str:
        is_recent = yesterday <= "".join(match.groups()) < "22"
        return _TIME if is_recent else match[0]

    def replace_unix_time(match: re.Match[str]) -> str:
        is_recent = abs(int(match[1]) - now) < _DAY
        return _TIME if is_recent else match[0]

    return _UNIX_TIME.sub(replace_unix_time, _DATE.sub(replace_date, value))


def _flatten(value: Any, path: Path) -> Iterator[tuple[Path, str]]:
    if value is None or value == [] or _is_counter(path):
        return
    if value == {} and path[-1].endswith(("]", "elector")):  # These mean "everything", unlike an absent one.
        yield path, "{}"
    elif isinstance(value, dict):
        for key, item in value.items():
            yield from _flatten(item, (*path, key))
    elif isinstance(value, list) and not all(isinstance(item, str) for item in value):
        for key, item in zip(_item_keys(path[-1], value), value, strict=True):
            yield from _flatten(item, (*path, f"[{key}]"))
    elif isinstance(value, list) and path[-1] not in ORDERED_LISTS:
        yield path, json.encode(sorted(value)).decode()
    else:
        yield path, json.encode(value).decode()


def _is_counter(path: Path) -> bool:
    """Return whether a field only counts the rollouts of a Deployment, or is what kopf writes to trigger a watch."""
    return path in _COUNTERS or (len(path) == 3 and path[-1].endswith("/touch-dummy"))


def _item_keys(field: str, items: list[Any]) -> Sequence[object]:
    """Return what identifies each item of a list whatever the order: its name or type, or failing that its index."""
    if field not in ORDERED_LISTS and all(isinstance(item, dict) for item in items):
        for name in ("name", "type"):
            keys = [item.get(name) for item in items]
            if all(isinstance(key, str) for key in keys) and len(set(keys)) == len(keys):
                return keys
    return range(len(items))
