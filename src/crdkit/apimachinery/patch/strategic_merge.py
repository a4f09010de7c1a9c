"""Strategic merge patch: a merge patch that merges certain lists by key and supports ``$`` directives.

See https://kubernetes.io/docs/tasks/manage-kubernetes-objects/update-api-object-kubectl-patch/.
"""

from collections import Counter, deque
from collections.abc import Hashable, Mapping
from typing import Final

from crdkit.apimachinery.gocompat import fmt
from crdkit.apimachinery.meta.types import Json, JsonObject

type MergeKeys = Mapping[str, str]
"""The merge key of each merged list, by its path without indexes (``spec.ports``); empty for a list of scalars.

The path of a map is present if the map is replaced instead of merged.
"""

_PATCH: Final = "$patch"
_RETAIN_KEYS: Final = "$retainKeys"
_SET_ORDER: Final = "$setElementOrder/"
_DELETE_FROM: Final = "$deleteFromPrimitiveList/"
_MAX_REPEATS: Final = 16
"""How often a patch may repeat a merge key. Each repeat merges the whole item again, which takes quadratic time."""


class BadPatch(ValueError):
    """A patch cannot be applied. The message is kube-apiserver's."""


class MalformedPatch(BadPatch):
    """A patch has an invalid format, which is reported as a bad request."""


def apply_patch(target: Json, patch: JsonObject, keys: MergeKeys, path: str = "") -> JsonObject:
    """Apply a strategic merge patch to ``target`` and return the result. Raises `BadPatch`.

    ``keys`` gives the merge key of each list, as in ``{"spec.containers": "name"}``, and ``path`` is the location of
    ``target`` in that notation. ``patch`` may be modified. ``target`` is not, but shares values with the result.
    """
    if _PATCH in patch:
        if patch[_PATCH] not in ("replace", "delete"):
            raise _unknown_directive(patch)
        if patch[_PATCH] == "delete":
            return {}
        del patch[_PATCH]
        return patch
    result: JsonObject = dict(target) if type(target) is dict else {}
    if _RETAIN_KEYS in patch:
        result = _retain_keys(result, patch)
    prefix = f"{path}." if path else ""
    for name in [name.removeprefix(_SET_ORDER) for name in patch if name.startswith(_SET_ORDER)]:
        _merge_with_order(result, patch, name, keys, prefix + name)
    for name, value in patch.items():
        if not name.startswith(_DELETE_FROM):
            _merge_field(result, name, value, keys, prefix + name)
        elif type(result.get(field := name.removeprefix(_DELETE_FROM))) is list and type(value) is list:
            deleted = set(map(_identity, value))
            result[field] = [item for item in result[field] if _identity(item) not in deleted]
    return result


def _retain_keys(target: JsonObject, patch: JsonObject) -> JsonObject:
    """Keep only the fields listed by ``$retainKeys``, which must include every field that the patch sets."""
    names = patch.pop(_RETAIN_KEYS)
    if type(names) is list:
        retained = {name for name in names if type(name) is str}
        if all(patch[name] is None or name.startswith((_DELETE_FROM, _SET_ORDER)) for name in patch.keys() - retained):
            return {name: value for name, value in target.items() if name in retained}
    raise MalformedPatch("invalid patch format of retainKeys")


def _merge_field(result: JsonObject, name: str, value: Json, keys: MergeKeys, path: str) -> None:
    old = result.get(name)
    if type(value) is dict and type(old) is dict:
        result[name] = value if path in keys else apply_patch(old, value, keys, path)
    elif type(value) is list and type(old) is list:
        result[name] = _merge_list(old, value, keys, path) if path in keys else value
    elif value is None or is_directive(value):
        result.pop(name, None)
    else:
        result[name] = strip_directives(value)


def strip_directives(value: Json) -> Json:
    """Clean up a value that a patch adds as a new field, by dropping null fields and nested ``$patch`` objects.

    For example, ``{"a": 1, "b": null, "c": {"$patch": "delete"}}`` gives ``{"a": 1}``.
    """
    if type(value) is dict:
        return {
            name: strip_directives(item) for name, item in value.items() if item is not None and not is_directive(item)
        }
    if type(value) is list:
        return [strip_directives(item) for item in value if not is_directive(item)]
    return value


def is_directive(value: Json) -> bool:
    """Return whether a value is a map with the key ``$patch``."""
    return type(value) is dict and _PATCH in value


def _merge_list(old: list[Json], patch: list[Json], keys: MergeKeys, path: str) -> list[Json]:
    if len({type(item) for item in (*old, *patch)}) > 1:
        raise BadPatch(f"list element types are not identical: {fmt.format_value([old, patch])}")
    key = keys[path]
    if not key:
        return _reorder(list({_identity(item): item for item in (*old, *patch)}.values()), patch, old, key)
    old, patch = _apply_list_directives(old, patch, key)
    identities = [_required_identity(item, key) for item in patch]
    if max(Counter(identities).values(), default=0) > _MAX_REPEATS:
        raise MalformedPatch(f"{path}: more than {_MAX_REPEATS} items of the patch have the same {key}")
    items, positions = list(old), _positions(old, key)
    for identity, item in zip(identities, patch, strict=True):
        position = positions.setdefault(identity, len(items))
        if position == len(items):
            items.append(item)
        else:
            items[position] = apply_patch(items[position], item, keys, path)
    return _reorder(items, patch, old, key)


def _apply_list_directives(old: list[Json], patch: list[Json], key: str) -> tuple[list[Json], list[Json]]:
    """Apply the ``$patch: delete`` and ``$patch: replace`` items of a patch to the list ``old``.

    ``key`` is the list's merge key. Returns the resulting list and the patch items that remain to be merged into it.
    """
    remaining, deleted, replace = [], set(), False
    for item in patch:
        if not is_directive(item):
            remaining.append(item)
        elif item[_PATCH] == "replace":
            replace = True
        elif item[_PATCH] == "delete":
            deleted.add(_required_identity(item, key))
        elif item[_PATCH] == "merge":
            raise BadPatch("merging lists cannot yet be specified in the patch")
        else:
            raise _unknown_directive(item)
    return (remaining, []) if replace else ([item for item in old if _identity(item, key) not in deleted], remaining)


def _merge_with_order(result: JsonObject, patch: JsonObject, name: str, keys: MergeKeys, path: str) -> None:
    """Merge the list ``patch[name]`` into ``result[name]``, and sort it as ``$setElementOrder/<name>`` specifies.

    Both keys are removed from ``patch``, so that the caller does not apply them again.
    """
    key = keys.get(path, "")
    order, old, items = map(
        _require_list, (patch.pop(_SET_ORDER + name, []), result.get(name, []), patch.pop(name, []))
    )
    upcoming = (_required_identity(entry, key) for entry in order)
    if order and not all(is_directive(item) or _required_identity(item, key) in upcoming for item in items):
        raise BadPatch(
            f"The order in patch list:\n{fmt.format_value(items)}\n"
            f" doesn't match $setElementOrder list:\n{fmt.format_value(order)}\n"
        )
    if items:
        _merge_field(result, name, items, keys, path)
    if name in result:
        result[name] = _reorder(result[name], order, old, key)


def _require_list(value: Json) -> list[Json]:
    if type(value) is not list:
        raise BadPatch(f"expected a []interface {{}}, but received a {fmt.type_of(value)}")
    return value


def _reorder(items: list[Json], order: list[Json], old: list[Json], key: str) -> list[Json]:
    """Sort a patched list, ``items``, into the given ``order``. The field ``key`` identifies each item.

    Items that are not in ``order`` are placed by their position in ``old``, the list before the patch. For example,
    if ``old`` is ``[x, a, b]`` and ``order`` is ``[b, a]``, the result is ``[x, b, a]``.
    """
    new_positions, old_positions = _positions(order, key), _positions(old, key)

    def old_position(item: Json) -> int:
        return old_positions.get(_identity(item, key), -1)

    listed = [item for item in items if _required_identity(item, key) in new_positions]
    others = deque(sorted((item for item in items if _identity(item, key) not in new_positions), key=old_position))
    result: list[Json] = []
    for item in sorted(listed, key=lambda item: new_positions[_identity(item, key)]):
        while others and 0 <= old_position(others[0]) < old_position(item):
            result.append(others.popleft())
        result.append(item)
    return [*result, *others]


def _positions(items: list[Json], key: str) -> dict[Hashable, int]:
    """Return the index at which each item first occurs in a list, keyed by ``_identity(item, key)``."""
    return {_identity(items[index], key): index for index in reversed(range(len(items)))}


def _identity(item: Json, key: str = "") -> Hashable:
    """Return a hashable ID by which to match a list item in a patch with an item in the patched list.

    An object is identified by its field ``key``, such as a container's ``name``, and any other item by its value.
    """
    value: Json = item.get(key) if type(item) is dict else item
    return type(value).__name__, fmt.to_json(value) if type(value) in (dict, list) else value


def _required_identity(item: Json, key: str) -> Hashable:
    if key and type(item) is not dict:
        raise BadPatch(f"expected a map[string]interface {{}}, but received a {fmt.type_of(item)}")
    if key and key not in item:
        raise BadPatch(f"map: {fmt.format_value(item)} does not contain declared merge key: {key}")
    return _identity(item, key)


def _unknown_directive(patch: JsonObject) -> BadPatch:
    return BadPatch(f"unknown patch type: {fmt.format_value(patch[_PATCH])} in map: {fmt.format_value(patch)}")
