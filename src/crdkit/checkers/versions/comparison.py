"""Compares a custom resource with what came back from a round trip, by what the values mean."""

from __future__ import annotations

import enum
from collections.abc import Callable, Iterator
from typing import Final, NamedTuple

from crdkit.apiextensions.schema.patterns import compile_pattern
from crdkit.apiextensions.schema.structural import RESOURCE_FIELDS
from crdkit.apimachinery.gocompat import duration, json, rfc3339
from crdkit.apimachinery.meta.quantity import Quantity, parse_quantity
from crdkit.apimachinery.meta.types import ABSENT, Json, JsonObject
from crdkit.apimachinery.meta.values import fingerprint
from crdkit.checkers.samples.nodes import Node
from crdkit.checkers.versions.fields import Part, whole

_USER_METADATA: Final = ("labels", "annotations")
"""The only metadata that a conversion can change."""
_ZERO_TIME: Final = "0001-01-01T00:00:00Z"


class Outcome(enum.Enum):
    """The effect of a round trip on a value."""

    LOST = enum.auto()
    CHANGED = enum.auto()
    ADDED = enum.auto()
    AMBIGUOUS = enum.auto()
    """Only the operator's code can say whether the result means the same, as with ``0`` and no value."""
    EQUIVALENT = enum.auto()


_REORDERED: Final = {"set": Outcome.EQUIVALENT, "map": Outcome.AMBIGUOUS}
"""The effect of another order, by list type. The order of items with keys can matter, as in a container's ``env``."""


class Difference(NamedTuple):
    """A ``part`` of the original object, and its value ``after`` the round trip. Either value may be `ABSENT`."""

    outcome: Outcome
    part: Part
    after: Json


def compare(root: Node, before: JsonObject, after: JsonObject) -> Iterator[Difference]:
    """Yield the differences between two custom resources with the schema ``root``. ``before`` must have its defaults.

    Labels and annotations that only ``after`` has are no difference, since conversions keep data in them.
    """
    top = whole(root, before)
    for name in _USER_METADATA:
        returned = after["metadata"].get(name) or {}
        for key, value in (before["metadata"].get(name) or {}).items():
            if returned.get(key) != value:
                part = Part(("metadata", name, key), ("metadata", name), root, value)
                yield Difference(Outcome.CHANGED if key in returned else Outcome.LOST, part, returned.get(key, ABSENT))
    for name in before | after:
        if name not in RESOURCE_FIELDS and (child := top.child(name)):
            yield from _compare_field(child, after.get(name, ABSENT))


def _compare_field(part: Part, after: Json) -> Iterator[Difference]:
    """Compare a declared field of an object that is present, where an absent value stands for the default."""
    schema = part.node.schema
    if not schema.has_default or part.value is ABSENT or after not in (ABSENT, schema.default):
        yield from _compare(part, after)
    elif any(difference.outcome is not Outcome.EQUIVALENT for difference in _compare(part, schema.default)):
        yield Difference(Outcome.LOST, part, after)
    elif after != part.value:
        yield Difference(Outcome.EQUIVALENT, part, after)


def _compare(part: Part, after: Json) -> Iterator[Difference]:
    before = part.value
    if before is after or (before == after and fingerprint(before) == fingerprint(after)):
        return
    values = [value for value in (before, after) if value is not ABSENT and value is not None]
    if _is_empty(before) and _is_empty(after):
        # An object that cannot have any fields, such as selfSigned: {}, has no meaning apart from its presence.
        is_marker = before == {} and not (part.node.properties or part.node.values)
        yield Difference(Outcome.AMBIGUOUS if is_marker else Outcome.EQUIVALENT, part, after)
    elif all(isinstance(value, dict) for value in values) and (part.node.properties or len(values) > 1):
        yield from _compare_objects(part, after)
    elif isinstance(before, list) and isinstance(after, list):
        yield from _compare_lists(part, after)
    else:
        yield Difference(_outcome(part.node, before, after), part, after)


def _compare_objects(part: Part, after: Json) -> Iterator[Difference]:
    returned = after if isinstance(after, dict) else {}
    original = part.value if isinstance(part.value, dict) else {}
    for name in original | returned:
        child = part.child(name)
        assert child is not None, "both objects are pruned"
        value = returned.get(name, ABSENT)
        if name in part.node.properties:
            compare_values = _compare_field if isinstance(after, dict) else _compare
            yield from compare_values(child, value)
        elif not part.node.schema.values:
            # The schema has no fields here, so the difference belongs to the field that holds the unknown ones.
            for difference in _compare(child, value):
                yield difference._replace(part=difference.part._replace(field=part.field))
        elif child.value is ABSENT or value is ABSENT:  # The key of a map has a meaning even without a value.
            yield Difference(Outcome.LOST if value is ABSENT else Outcome.ADDED, part, after)
        else:
            yield from _compare(child, value)


def _compare_lists(part: Part, after: list[Json]) -> Iterator[Difference]:
    before = part.value
    if len(before) != len(after):
        yield Difference(_outcome(part.node, before, after), part, after)
        if part.node.schema.list_map_keys:  # The difference in length must not hide those in the common items.
            returned = {_identity(part, item): item for item in after}
            for child in part.children():
                yield from _compare(child, returned.get(_identity(part, child.value), child.value))
        return
    in_order = _in_original_order(part, after)
    if in_order != after:
        yield Difference(_REORDERED.get(part.node.schema.list_type or "atomic", Outcome.CHANGED), part, after)
    for index, item in enumerate(in_order):
        child = part.child(index) or part._replace(path=(*part.path, index), value=before[index])
        yield from _compare(child, item)


def _in_original_order(part: Part, after: list[Json]) -> list[Json]:
    """Return the items of ``after`` in the order of the list ``part`` if they are the same, or have the same keys."""
    identities = [_identity(part, item) for item in part.value]
    if sorted(identities) != sorted(_identity(part, item) for item in after):
        return after
    items = {_identity(part, item): item for item in after}
    return [items[key] for key in identities]


def _identity(part: Part, item: Json) -> bytes:
    """Return the keys of an item of the list ``part``, or the whole item if the list has none."""
    keys = part.node.schema.list_map_keys
    if keys and isinstance(item, dict):
        item = [item.get(key) for key in keys]
    return fingerprint(item) or b""


def _outcome(node: Node, before: Json, after: Json) -> Outcome:
    """Return what it means that a value came back as another, if the two cannot be compared part by part."""
    if _is_empty(after):
        return Outcome.AMBIGUOUS if is_zero(before) else Outcome.LOST
    if _is_empty(before):
        return Outcome.AMBIGUOUS if is_zero(after) else Outcome.ADDED
    if type(before) in (int, float) and type(after) in (int, float):
        return Outcome.EQUIVALENT if before == after else Outcome.CHANGED
    if _parse_alike(duration.parse, before, after) or _parse_alike(_instant, before, after):
        return Outcome.EQUIVALENT
    first = _quantity(before)
    second = _quantity(after)
    if first is None or second is None or first.compare(second):
        return Outcome.CHANGED
    # Without a unit, "1.10" may be a version, and "80" the name of a port.
    has_units = str(before)[-1].isalpha() and str(after)[-1].isalpha()
    return Outcome.EQUIVALENT if has_units or _holds_quantity(node) else Outcome.AMBIGUOUS


def describe(part: Part, after: Json) -> str:
    """Return a text with the value of a ``part`` before and ``after`` a round trip."""
    result = f"{show(part.value)} comes back as {show(after)}"
    if after is ABSENT and part.node.schema.has_default:
        return f"{result}, and the default is {show(part.node.schema.default)}"
    return result


def show(value: Json) -> str:
    """Return a value as JSON with sorted keys, as kubectl shows it, or ``no value`` for `ABSENT`."""
    return "no value" if value is ABSENT else json.encode(value, sort=True).decode()


def is_blank(value: Json) -> bool:
    """Return whether a value is present, but empty or zero."""
    return value is not ABSENT and (_is_empty(value) or is_zero(value))


def _is_empty(value: Json) -> bool:
    return value is ABSENT or value in (None, "", [], {})


def is_zero(value: Json) -> bool:
    """Return whether a value is one that Go writes for a field that is not set, or leaves out although it is set."""
    if not isinstance(value, str):
        return bool(value == 0)
    return value == "0" or _parse_alike(duration.parse, value, "0s") or _parse_alike(_instant, value, _ZERO_TIME)


def _instant(text: str) -> str:
    """Return the same string for all spellings of an RFC 3339 timestamp. Raises `ValueError`."""
    fraction = text.partition(".")[2].partition("+")[0].partition("-")[0]
    return rfc3339.canonical(text) + fraction.rstrip("Z0")


def _parse_alike(parse: Callable[[str], object], before: Json, after: Json) -> bool:
    if not (isinstance(before, str) and isinstance(after, str)):
        return False
    try:
        return parse(before) == parse(after)
    except ValueError:
        return False


def _quantity(value: Json) -> Quantity | None:
    # Kubernetes reads a unit alone, such as "m", as zero.
    if type(value) not in (str, int, float) or not any(map(str.isdigit, str(value))):
        return None
    try:
        return parse_quantity(str(value))
    except ValueError:
        return None


def _holds_quantity(node: Node) -> bool:
    """Return whether a field's pattern is one for quantities, such as the one that controller-gen writes."""
    matches = compile_pattern(node.schema.pattern).matches
    return bool(matches("1") and matches("1Gi") and not matches("text"))
