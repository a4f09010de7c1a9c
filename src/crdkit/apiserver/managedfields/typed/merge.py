"""Merging an applied configuration into a live object."""

from collections import deque

from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apimachinery.meta.values import same_fingerprint
from crdkit.apiserver.managedfields.fieldpath.elements import Element
from crdkit.apiserver.managedfields.typed.list_items import item_element
from crdkit.apiserver.managedfields.typed.schema import ListType, MapType, Type


def merge(type_: Type, live: Json, applied: Json) -> Json:
    """Merge the value sent in a server-side apply into the stored value ``live``. Both must match ``type_``.

    Maps and lists are merged item by item: applying ``{"b": 2}`` to ``{"a": 1}`` gives both keys, and applying null
    changes nothing. Scalars and atomic maps and lists are replaced. The result shares nested values with the inputs.
    """
    atom = type_.atom(applied)
    if live and isinstance(atom, MapType) and not atom.atomic and type(live) is dict:
        return _merge_maps(atom, live, applied or {})
    if live and isinstance(atom, ListType) and not atom.atomic and type(live) is list:
        return _merge_lists(atom, live, applied or [])
    return applied


def _merge_maps(map_: MapType, live: JsonObject, applied: JsonObject) -> JsonObject:
    """Merge two maps. Returns ``live`` itself if nothing changes, so that later comparisons can skip it."""
    changed: JsonObject = {}
    for name, value in applied.items():
        old = live.get(name)
        if value == old and (type(value) is str or (name in live and same_fingerprint(old, value))):
            continue
        if type(old) in (dict, list) and (type_ := map_.fields.get(name, map_.values)):
            if (merged := merge(type_, old, value)) is not old:
                changed[name] = merged
        elif value != old or type(value) is not type(old) or name not in live:
            changed[name] = value
    return live | changed if changed else live


def _merge_lists(list_: ListType, live: list[Json], applied: list[Json]) -> list[Json]:
    """Merge an applied list into the stored one, matching items by their key fields or, in a set, by value.

    Applied items appear in the applied order. Items that are only in ``live`` stay next to their old neighbours.
    """
    live_items = [(item_element(list_, item), item) for item in live]
    originals: dict[Element, Json] = {}
    for key, item in live_items:
        originals[key] = None if key in originals else item  # duplicates are replaced, not merged
    merged: dict[Element, Json] = {}
    for item in applied:
        key = item_element(list_, item)
        merged[key] = merge(list_.items, originals.get(key), item)

    pending = deque(merged)
    shared = deque(key for key in merged if key in originals)
    result: list[Json] = []
    for key, item in live_items:
        if key not in merged:
            result.append(item)
        elif not shared and pending:
            result.append(merged[pending.popleft()])
        elif shared and key == shared[0]:
            shared.popleft()
            while (preceding := pending.popleft()) != key:
                result.append(merged[preceding])
            result.append(merged[key])
    return result + [merged[key] for key in pending]
