"""Sets of field paths, represented as the FieldsV1 trees that managedFields uses.

For example, ``{"f:spec": {"f:size": {}}}`` contains only ``.spec.size``. A ``"."`` key beside ``"f:size"`` would add
``.spec`` itself. A path that the set contains is called a member.

Sets are never modified, so a function's result may share nodes with its arguments. Keys are kept sorted, so a set
can be serialized as it is.
"""

from collections.abc import Callable, Iterator, Sequence
from typing import Any, Final

from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apiserver.managedfields.fieldpath import elements
from crdkit.apiserver.managedfields.fieldpath.elements import Element, InvalidElement

type FieldSet = dict[str, Any]
type Path = tuple[Element, ...]

SELF: Final = "."
LEAF: Final[FieldSet] = {}
EMPTY: Final[FieldSet] = {}


def from_paths(*paths: Sequence[Element]) -> FieldSet:
    """Build a set of fields, as a FieldsV1 tree, from paths such as ``("f:spec", "f:replicas")``."""
    fields = EMPTY
    for path in paths:
        node = LEAF
        for element in reversed(path):
            node = {element: node}
        fields = union(fields, node)
    return fields


def is_member(node: FieldSet) -> bool:
    """Return whether a field's FieldsV1 subtree includes the field itself, and not just fields nested in it.

    This is true for ``{}`` and ``{".": {}, "f:a": {}}``, and false for ``{"f:a": {}}``.
    """
    return not node or SELF in node


def make_node(children: FieldSet, *, member: bool) -> FieldSet | None:
    """Build a field's FieldsV1 subtree from its nested fields, ``children``. ``member`` adds the field itself.

    For example, ``{"f:a": {}}`` with ``member`` gives ``{".": {}, "f:a": {}}``. Returns None if there are no
    children and ``member`` is false.
    """
    if not children:
        return LEAF if member else None
    return {SELF: LEAF, **children} if member else children


def sorted_node(node: FieldSet) -> FieldSet:
    """Return a node of a FieldsV1 tree with its keys sorted. The keys of nested nodes are left as they are."""
    return dict(sorted(node.items())) if len(node) > 1 else node


def _children(node: FieldSet) -> FieldSet:
    return {element: child for element, child in node.items() if element != SELF} if SELF in node else node


def union(left: FieldSet, right: FieldSet) -> FieldSet:
    """Return the paths in either set; ``left`` itself if ``right`` adds nothing."""
    if not right or left is right:
        return left
    if not left:
        return right
    changed: FieldSet = {}
    for element, node in right.items():
        existing = left.get(element)
        merged = node if existing is None else union_nodes(existing, node)
        if merged is not existing:
            changed[element] = merged
    return sorted_node(left | changed) if changed else left


def union_nodes(left: FieldSet, right: FieldSet) -> FieldSet:
    """Return the union of two FieldsV1 subtrees for the same field.

    This differs from `union` in the meaning of ``{}``. As a whole tree it is the empty set, but as a subtree it
    means that the field itself is in the set.
    """
    merged = union(left, right)
    return merged if (left and right) or is_member(merged) else {SELF: LEAF, **merged}


def union_all(parts: Sequence[FieldSet], merge: Callable[[FieldSet, FieldSet], FieldSet] = union) -> FieldSet:
    """Return the union of one or more FieldsV1 trees. For subtrees of one field, pass ``merge=union_nodes``.

    The trees are merged in pairs, as in merge sort, because adding them one by one takes quadratic time.
    """
    middle = len(parts) // 2
    return merge(union_all(parts[:middle], merge), union_all(parts[middle:], merge)) if middle else parts[0]


def intersection(left: FieldSet, right: FieldSet) -> FieldSet:
    """Return the paths in both sets."""
    common: FieldSet = {}
    for element, first in left.items():
        if element in right and element != SELF:
            second = right[element]
            node = make_node(intersection(first, second), member=is_member(first) and is_member(second))
            if node is not None:
                common[element] = node
    return common


def difference(left: FieldSet, right: FieldSet, *, recursive: bool = False) -> FieldSet:
    """Return the field paths that are in ``left`` but not in ``right``.

    With ``recursive``, removing ``.spec`` also removes the paths below it, such as ``.spec.size``. If nothing is
    removed, the result is ``left`` itself and not a copy.
    """
    if not left or not right:
        return left
    result = left
    for element, node in left.items():
        if element not in right or element == SELF:
            continue
        other = right[element]
        remaining = _subtract_node(node, other, recursive) if node or other else None
        if remaining is node:
            continue
        if result is left:
            result = dict(left)
        if remaining is None:
            del result[element]
        else:
            result[element] = remaining
    return result


def _subtract_node(node: FieldSet, other: FieldSet, recursive: bool) -> FieldSet | None:
    if is_member(other):
        return None if recursive or not node else _children(difference(node, other)) or None
    remaining = difference(node, other, recursive=recursive)
    return node if remaining is node else make_node(_children(remaining), member=SELF in node)


def is_subset(left: FieldSet, right: FieldSet) -> bool:
    """Return whether every path in ``left`` is in ``right``."""
    return left == right or not difference(left, right)


def has(fields: FieldSet, path: Sequence[Element]) -> bool:
    """Return whether a path is in the set."""
    for element in path:
        if element not in fields:
            return False
        fields = fields[element]
    return is_member(fields)


def paths(fields: FieldSet, prefix: Path = ()) -> Iterator[Path]:
    """Yield every field path in a FieldsV1 tree, with ``prefix`` prepended.

    The order is the one in which apply conflicts are listed: sibling fields come before the fields nested in them,
    as in ``.a``, ``.b``, ``.a.x``.
    """
    children = sorted(_children(fields), key=elements.sort_key)
    yield from ((*prefix, element) for element in children if is_member(fields[element]))
    for element in children:
        yield from paths(fields[element], (*prefix, element))


def format_path(path: Path) -> str:
    """Format a path for an error message, such as ``.spec.ports[name="web"]``."""
    return "".join(map(elements.format_element, path))


def unescaped(fields: FieldSet) -> JsonObject:
    """Return a FieldsV1 tree with its keys as newer releases spell them. The result is no longer a valid set."""
    return sorted_node({elements.unescaped(element): unescaped(child) for element, child in fields.items()})


def decode(fields: Json) -> FieldSet:
    """Validate and normalize the ``fieldsV1`` of a managedFields entry from a client. Raises `InvalidElement`.

    Each key has a prefix, such as the ``f:`` in ``f:spec``. A key with an unknown prefix is dropped instead of
    rejected, because it may come from a later Kubernetes version.
    """
    return _children(_decode_node(fields))


def _decode_node(fields: Json) -> FieldSet:
    if fields is not None and not isinstance(fields, dict):
        raise InvalidElement(f"expect {{ or n, but found {fields!r}")
    spellings: dict[Element, list[FieldSet]] = {}
    for key, child in (fields or {}).items():
        if key != SELF and (element := elements.canonical(key)):
            spellings.setdefault(element, []).append(_decode_node(child))
    children = {element: union_all(nodes, union_nodes) for element, nodes in spellings.items()}
    return make_node(sorted_node(children), member=SELF in (fields or ())) or LEAF
