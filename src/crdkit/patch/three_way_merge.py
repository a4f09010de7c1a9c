"""Merges a manifest into a live object as client-side ``kubectl apply`` does.

See https://kubernetes.io/docs/tasks/manage-kubernetes-objects/declarative-config/#merge-patch-calculation.
"""

from __future__ import annotations

from collections import Counter
from typing import Final

from crdkit.meta.types import Json, JsonObject
from crdkit.patch.strategic_merge import MergeKeys

_UNIONS: Final = ("spec.strategy",)
"""Fields of built-in kinds with the retainKeys strategy, whose defaults must go when their ``type`` changes."""


def merge(live: Json, last_applied: Json, desired: Json, keys: MergeKeys, path: str = "") -> Json:
    """Merge the manifest ``desired`` into the ``live`` object as ``kubectl apply`` does, and return the result.

    Fields that are in ``last_applied`` but not in ``desired`` are removed. Lists are replaced, unless ``keys`` gives
    them a merge key, as in ``{"spec.containers": "name"}``. ``path`` is the current location in recursive calls.
    """
    if type(desired) is dict and type(live) is dict and path not in keys:
        return _merge_map(live, last_applied if type(last_applied) is dict else {}, desired, keys, path)
    if type(desired) is list and type(live) is list and path in keys:
        old, last, new = (_by_merge_key(items or [], keys[path]) for items in (live, last_applied, desired))
        merged = [
            _merge_map(old[key], last.get(key, {}), item, keys, path) if key in old and type(item) is dict else item
            for key, item in new.items()
        ]
        return merged + [item for key, item in old.items() if key not in last and key not in new]
    return desired


def _merge_map(live: JsonObject, last: JsonObject, desired: JsonObject, keys: MergeKeys, path: str) -> JsonObject:
    if keys and path in _UNIONS and desired.get("type") not in (None, live.get("type")):
        return desired
    result = dict(live)
    for name in last | desired:
        if name in desired and desired[name] is not None:
            result[name] = merge(live.get(name), last.get(name), desired[name], keys, f"{path}.{name}".lstrip("."))
        elif (path, name) == ("metadata", "annotations"):  # kubectl always sends this map, so other entries survive.
            result[name] = merge(live.get(name), last.get(name), {}, keys)
        else:
            result.pop(name, None)
    return result


def _by_merge_key(items: list[Json], key: str) -> dict[tuple[str, int], Json]:
    """Index list items by their field ``key``, numbering duplicates so that none is lost.

    For example, the TCP and UDP entries for port 53 get the keys ``("53", 0)`` and ``("53", 1)``.
    """
    seen: Counter[str] = Counter()
    indexed = {}
    for item in items:
        identity = repr(item.get(key) if type(item) is dict else item)
        indexed[identity, seen[identity]] = item
        seen[identity] += 1
    return indexed
