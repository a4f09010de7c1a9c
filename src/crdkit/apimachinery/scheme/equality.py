"""Compares parts of built-in objects by meaning (``1000m`` equals ``1``), to see whether an update changes them."""

from crdkit.apimachinery.meta.quantity import parse_quantity
from crdkit.apimachinery.meta.types import Json
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apimachinery.scheme.types import CUSTOM, PRIMITIVES, STRUCT, Field, get_type, json_fields, split_container


def semantic_equal(expression: str, first: Json, second: Json, kube: KubeVersion) -> bool:
    """Return whether two values of a built-in type mean the same, as the quantities ``1000m`` and ``1`` do.

    ``expression`` is their Go type, such as ``[]core.v1.Container``. An omitted field equals an empty or zero one,
    except for Go pointer fields such as ``runAsUser``, where unset differs from 0.
    """
    if first == second:
        return True
    if expression == "resource.Quantity":
        return parse_quantity(first or "0").compare(parse_quantity(second or "0")) == 0
    if expression in PRIMITIVES:
        return not first and not second
    container, element = split_container(expression)
    if container:
        return _items_equal(element, first or {}, second or {}, kube)
    underlying = get_type(expression, kube).underlying
    if underlying == STRUCT:
        fields = json_fields(expression, kube).values()
        return all(_fields_equal(field, first or {}, second or {}, kube) for field in fields)
    return underlying != CUSTOM and semantic_equal(underlying, first, second, kube)


def _items_equal(element: str, first: Json, second: Json, kube: KubeVersion) -> bool:
    left, right = (dict(enumerate(items)) if isinstance(items, list) else items for items in (first, second))
    return left.keys() == right.keys() and all(semantic_equal(element, left[key], right[key], kube) for key in left)


def _fields_equal(field: Field, first: Json, second: Json, kube: KubeVersion) -> bool:
    left, right = first.get(field.name), second.get(field.name)
    if field.pointer and (left is None) != (right is None):
        return False
    return semantic_equal(field.type, left, right, kube)
