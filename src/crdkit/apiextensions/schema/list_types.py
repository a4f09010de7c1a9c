"""Duplicate detection in lists whose ``x-kubernetes-list-type`` is ``set`` or ``map``."""

from collections.abc import Iterable, Iterator, Sequence

from crdkit.apiextensions.schema.structural import Structural
from crdkit.apiextensions.schema.traversal import NodeFilter
from crdkit.apimachinery.gocompat import fmt
from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.errors import FieldError
from crdkit.apimachinery.meta.paths import ROOT, FieldPath
from crdkit.apimachinery.meta.types import ABSENT, Json


def is_set_of_objects(schema: Structural) -> bool:
    """Return whether a list is a set of objects or of lists. A CRD may have one, but server-side apply rejects it."""
    return schema.list_type == "set" and schema.items is not None and schema.items.type in ("object", "array")


class UniqueLists:
    """Finds duplicate items in the lists that a schema marks as ``x-kubernetes-list-type`` ``set`` or ``map``."""

    def __init__(self, schema: Structural) -> None:
        self._nodes = NodeFilter(
            schema, lambda node: node.list_type in ("set", "map"), lambda node: node.contains_unique_lists
        )

    def validate(self, obj: Json) -> Iterator[FieldError]:
        """Yield a "Duplicate value" error for each repeated item or key in an object's ``set`` and ``map`` lists."""
        for schema, items, at in self._nodes.find(obj, ROOT):
            if not isinstance(items, list):
                continue
            if schema.list_type == "map":
                yield from _validate_map_list(items, schema.list_map_keys, at)
            else:
                for index in duplicate_indexes(items):
                    yield errors.duplicate(at.index(index), items[index])


def _validate_map_list(items: list[Json], keys: Sequence[str], at: FieldPath) -> Iterator[FieldError]:
    for index, item in enumerate(items):
        if item is not None and not isinstance(item, dict):
            yield errors.invalid(at.index(index), item, "must be an object for an array of list-type map")
            return
    if len(items) < 2:
        return
    objects = [item or {} for item in items]
    if len(keys) == 1:
        identities = [item.get(keys[0], ABSENT) for item in objects]
    else:
        identities = [tuple(_key_part(item.get(key, ABSENT)) for key in keys) for item in objects]
    for index in duplicate_indexes(identities):
        yield errors.duplicate(at.index(index), {key: objects[index][key] for key in keys if key in objects[index]})


def _key_part(value: Json) -> object:
    """Make the value of a list item's key field hashable, so that items with duplicate keys can be found.

    This is for lists with several ``x-kubernetes-list-map-keys``, in which kube-apiserver treats 1 and 1.0 as equal.
    """
    if type(value) is str or value is ABSENT:
        return value
    return (str(value) if type(value) is int else fmt.to_json(value),)


def duplicate_indexes(items: Iterable[Json]) -> list[int]:
    """Return the index at which each duplicated item first repeats: ``["a", "b", "a", "a"]`` gives ``[2]``.

    Scalars of different types, such as 1 and 1.0, are distinct. Lists and objects are compared by their JSON text.
    """
    counts: dict[object, int] = {}
    indexes = []
    for index, item in enumerate(items):
        kind = type(item)
        identity = kind, fmt.to_json(item) if kind is dict or kind is list else item
        count = counts[identity] = counts.get(identity, 0) + 1
        if count == 2:
            indexes.append(index)
    return indexes
