"""Identifies list items for server-side apply: by value in a ``set`` list, and by key fields in a ``map`` list."""

from crdkit.apimachinery.gocompat import fmt
from crdkit.apimachinery.meta.types import Json
from crdkit.apiserver.managedfields.fieldpath import elements
from crdkit.apiserver.managedfields.fieldpath.elements import Element
from crdkit.apiserver.managedfields.typed.schema import ListType, Type


class InvalidListItem(ValueError):
    """Server-side apply cannot identify an item of a ``map`` or ``set`` list, for example because a key is missing."""


def item_element(list_: ListType, item: Json) -> Element:
    """Return the FieldsV1 key of a list item, such as ``k:{"name":"web"}`` or ``v:"a"``. Raises `InvalidListItem`."""
    if list_.keys:
        return elements.keyed(item_keys(list_, item))
    if isinstance(item, dict):
        raise InvalidListItem("associative list without keys has an element that's a map type")
    if isinstance(item, list):
        raise InvalidListItem("not supported: associative list with lists as elements")
    if item is None:
        raise InvalidListItem("associative list without keys has an element that's an explicit null")
    return elements.value(item)


def has_optional_keys(root: Type) -> bool:
    """Return whether a schema has, at any depth, an ``x-kubernetes-list-map-keys`` field without a default.

    A list item may lack such a key, in which case server-side apply may be unable to identify the item.
    """
    pending: list[Type | None] = [root]
    seen = set()
    while pending:
        if (type_ := pending.pop()) is None or type_ in seen:
            continue
        seen.add(type_)
        if type_.map:
            pending += (*type_.map.fields.values(), type_.map.values)
        if list_ := type_.list:
            if list_.items.map and set(list_.keys) - list_.items.map.defaults.keys():
                return True
            pending.append(list_.items)
    return False


def item_keys(list_: ListType, item: Json) -> list[tuple[str, Json]]:
    """Return a list item's ``x-kubernetes-list-map-keys`` fields as ``(name, value)`` pairs, sorted by name.

    An omitted key takes its schema default. Raises `InvalidListItem` if the item cannot be identified.
    """
    if item is None:
        raise InvalidListItem("associative list with keys may not have a null element")
    if not isinstance(item, dict):
        raise InvalidListItem("associative list with keys may not have non-map elements")
    keys = []
    for name in list_.keys:
        if name in item:
            keys.append((name, item[name]))
        elif list_.items.map and (default := list_.items.map.defaults.get(name)) is not None:
            keys.append((name, default))
        elif list_.needs_all_keys:
            raise InvalidListItem(
                f"associative list with keys has an element that omits key field {fmt.quote(name)} "
                "(and doesn't have default value)"
            )
    if not keys:
        names = " ".join(map(fmt.quote, list_.keys))
        raise InvalidListItem(
            f"associative list with keys has an element that omits all key fields [{names}] "
            "(and doesn't have default values for any key fields)"
        )
    keys.sort()
    return keys
