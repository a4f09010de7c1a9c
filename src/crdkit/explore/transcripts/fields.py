"""Reduces an object to its fields, so that two objects can be compared whatever the order of their lists.

`crdkit.checkers.comparison.compare` cannot take the place of `flatten`. It names the items of a list by their index,
and it reports an absent map as one difference. Masks and exemptions need the same path for a scalar in every run.
"""

import re
import time
from collections.abc import Iterable, Iterator, Sequence
from typing import Any, Final

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta import paths
from crdkit.apimachinery.meta.paths import METADATA, ROOT, STATUS, FieldPath, Key, format_path
from crdkit.apimachinery.meta.types import ABSENT, JsonObject
from crdkit.apimachinery.meta.values import is_empty
from crdkit.checkers.manifests.parse.identity import ObjectKey

Fields = dict[FieldPath, str]
"""The scalars and the lists of strings in an object, each as JSON. A `Key` in a path always names a list item."""

IDENTIFIER: Final = re.compile(r"[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}|\b\d{1,3}(?:\.\d{1,3}){3}\b")
"""A UID or an IPv4 address."""
_BOOKKEEPING: Final = ("managedFields", "resourceVersion", "generation", "creationTimestamp", "uid")
"""The fields of metadata that the server sets, and that differ between two correct runs."""
_COUNTERS: Final = (
    METADATA / "annotations" / "deployment.kubernetes.io/revision",
    METADATA / "annotations" / "deprecated.daemonset.template.generation",
    STATUS / "kopf" / "dummy",
)
"""The fields that depend on an object's past by design, such as the number of a Deployment's rollouts."""
ORDERED_LISTS: Final = ("args", "command", "initContainers")
"""The lists whose order has a meaning. In other lists of strings or of named items, the order is ignored."""
_DATE: Final = re.compile(
    r"\b(\d{4})-?(\d\d)-?(\d\d)[T _-]?\d\d[:-]?\d\d(?:[:-]?\d\d)?(?:\.\d+)?(?:Z|[+-]\d\d:\d\d)?(?!\d)"
)
"""A date with a time of day, such as ``2027-01-15T10:30:00Z`` or ``20270115-1030``."""
_UNIX_TIME: Final = re.compile(r"(?<![\d.])(\d{10})(?:\d{3}){0,3}(?:\.\d+)?(?!\d)")
"""Ten digits of seconds since 1970, which milliseconds, microseconds or nanoseconds may follow."""
_DAY: Final = 86400
TIME: Final = "<time>"
"""The placeholder with which `without_times` replaces a time."""


def without_bookkeeping(obj: JsonObject) -> JsonObject:
    """Return an object without the metadata that the server maintains, which differs between correct runs."""
    metadata = {name: value for name, value in obj["metadata"].items() if name not in _BOOKKEEPING}
    return obj | {"metadata": metadata}


def flatten(obj: JsonObject) -> Fields:
    """Return the fields of an object, such as ``spec.ports[http].port`` with the value ``80``.

    Most empty values count as absent, since clients add and drop them freely.
    """
    return dict(_flatten(obj, ROOT))


def changed_paths(before: Fields, after: Fields) -> list[FieldPath]:
    """Return the fields that two objects do not have in common, in the order of their text."""
    return sorted({path for path, _ in before.items() ^ after.items()}, key=format_path)


def sorted_fields(fields: Iterable[tuple[ObjectKey, FieldPath]]) -> list[tuple[ObjectKey, FieldPath]]:
    """Sort the fields of several objects. Paths have no order of their own, since they mix names and indexes."""
    return sorted(fields, key=lambda field: (field[0], format_path(field[1])))


def has_index(path: FieldPath) -> bool:
    """Return whether a path leads through a list item that only its position identifies.

    Such a path may mean another item in another run, as ``subjects[0].name`` does once a subject is put first.
    """
    return any(isinstance(step, int) for step in path)


def without_items(path: FieldPath) -> FieldPath:
    """Return a path from `flatten` without the steps to list items.

    For example, ``spec.ports[http].port`` becomes ``spec.ports.port``, which is the same for every item.
    """
    return FieldPath(step for step in path if not isinstance(step, int | Key))


def json_patch(stored: JsonObject, wanted: JsonObject, path: FieldPath) -> list[JsonObject]:
    """Return the JSON Patch (RFC 6902) that makes one field of the object ``stored`` as it is in ``wanted``.

    If either lacks a parent of the field, the patch adds or removes that parent.
    """
    for length in range(1, len(path) + 1):
        old = paths.get(stored, path[:length])
        new = paths.get(wanted, path[:length])
        pointer = paths.json_pointer(path[:length])
        if new is ABSENT:
            return [] if old is ABSENT else [{"op": "remove", "path": pointer}]
        if old is ABSENT:
            return [{"op": "add", "path": pointer, "value": new}]
        if length == len(path) or None in (old, new):
            return [{"op": "replace", "path": pointer, "value": new}]
    return []


def without_times(value: str, now: float) -> str:
    """Replace the times in a value that an operator has probably taken from its clock with a placeholder.

    These are the dates with a time of day from the day before ``now`` until the year 2199, which includes the expiry of
    a new certificate, and the Unix times within a day of ``now``. Pepr puts such a Unix time into a label. An older
    date is probably the user's, and another number with ten digits may be a size, such as 1073741824.
    """
    yesterday = time.strftime("%Y%m%d", time.gmtime(now - _DAY))

    def replace_date(match: re.Match[str]) -> str:
        is_recent = yesterday <= "".join(match.groups()) < "22"
        return TIME if is_recent else match[0]

    def replace_unix_time(match: re.Match[str]) -> str:
        is_recent = abs(int(match[1]) - now) < _DAY
        return TIME if is_recent else match[0]

    return _UNIX_TIME.sub(replace_unix_time, _DATE.sub(replace_date, value))


def _flatten(value: Any, path: FieldPath) -> Iterator[tuple[FieldPath, str]]:
    if _is_counter(path) or (is_empty(value) and not _differs_from_absent(value, path)):
        return
    if isinstance(value, dict) and value:
        for name, item in value.items():
            yield from _flatten(item, path / name)
    elif isinstance(value, list) and not all(isinstance(item, str) for item in value):
        for step, item in zip(_item_steps(path, value), value, strict=True):
            yield from _flatten(item, path / step)
    elif isinstance(value, list) and path[-1] not in ORDERED_LISTS:
        yield path, json.encode(sorted(value)).decode()
    else:
        yield path, json.encode(value).decode()


def _differs_from_absent(empty: Any, path: FieldPath) -> bool:
    """Return whether an empty value means something else than an absent field.

    An empty string does, as in ``storageClassName: ""``. So does ``{}`` as a list item or in a field whose name ends in
    ``selector`` or ``Selector``, where it matches everything. This is a guess, since a transcript has no schemas.
    """
    if empty == {}:
        return isinstance(path[-1], int) or str(path[-1]).endswith("elector")
    return isinstance(empty, str)


def _is_counter(path: FieldPath) -> bool:
    """Return whether a field only counts the rollouts of a workload, or is what kopf writes to trigger a watch."""
    return path in _COUNTERS or (len(path) == 3 and str(path[-1]).endswith("/touch-dummy"))


def _item_steps(path: FieldPath, items: list[Any]) -> Sequence[Key | int]:
    """Return what identifies each item of a list whatever the order: its name or type, or failing that its index."""
    if path[-1] not in ORDERED_LISTS and all(isinstance(item, dict) for item in items):
        for name in paths.ITEM_NAMES:
            keys = [item.get(name) for item in items]
            if all(isinstance(key, str) for key in keys) and len(set(keys)) == len(keys):
                return list(map(Key, keys))
    return range(len(items))
