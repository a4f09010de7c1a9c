"""Compares two objects field by field, and classifies each difference by what it means.

This is the one comparison for all checkers. Code that only asks whether two values are equal uses `deep_equal`. The
server has its own comparisons for ratcheting and for managedFields, which must match kube-apiserver's.
"""

import enum
import re
from collections import Counter, defaultdict
from collections.abc import Callable, Iterator
from typing import Final, NamedTuple

from crdkit.apiextensions.schema.embedded import with_resource_fields
from crdkit.apiextensions.schema.structural import RESOURCE_FIELDS, Structural
from crdkit.apimachinery.gocompat import duration, json, rfc3339
from crdkit.apimachinery.meta import paths
from crdkit.apimachinery.meta.paths import ANY_ITEM, ANY_KEY, METADATA, ROOT, FieldPath, PathStep
from crdkit.apimachinery.meta.quantity import Quantity, parse_quantity
from crdkit.apimachinery.meta.types import ABSENT, Json, JsonObject
from crdkit.apimachinery.meta.values import deep_equal, fingerprint, is_empty, mapping_at

CONVERTIBLE_METADATA: Final = ("labels", "annotations")
"""The only metadata that a conversion can change."""
_UNDECLARED: Final = Structural(preserve_unknown_fields=True)
_ZERO_TIME: Final = "0001-01-01T00:00:00Z"
_DIGIT: Final = re.compile(r"[0-9]")


class Outcome(enum.Enum):
    """The classification of a difference between two values."""

    LOST = enum.auto()
    CHANGED = enum.auto()
    ADDED = enum.auto()
    AMBIGUOUS = enum.auto()
    """Only the operator's code can say whether the result means the same, as with ``0`` and no value."""
    EQUIVALENT = enum.auto()


_REORDERED: Final = {"set": Outcome.EQUIVALENT, "map": Outcome.AMBIGUOUS}
"""The effect of another order, by list type. The order of items with keys can matter, as in a container's ``env``."""


class Difference(NamedTuple):
    """The value ``before`` and ``after`` at a ``path`` in the first object. Either may be `ABSENT`.

    ``field`` is the path in the ``schema``, with wildcards. It ends where the schema no longer declares the fields.
    """

    path: FieldPath
    field: FieldPath
    schema: Structural
    before: Json
    after: Json
    outcome: Outcome = Outcome.CHANGED
    is_reordering: bool = False
    """Whether the difference is the order of a list. Differences inside its items are reported separately."""
    is_parent_lost: bool = False
    """Whether the object that had the field is gone too."""

    def __str__(self) -> str:
        text = f"{show(self.before)} comes back as {show(self.after)}"
        if self.after is ABSENT and self.schema.has_default:
            return f"{text}, and the default is {show(self.schema.default)}"
        return text


def show(value: Json) -> str:
    """Return a value as JSON with sorted keys, as kubectl shows it, or ``no value`` for `ABSENT`."""
    return "no value" if value is ABSENT else json.encode(value, sort=True).decode()


def compare(before: Json, after: Json, schema: Structural | None = None) -> Iterator[Difference]:
    """Yield every difference between two values, including those that are `Outcome.EQUIVALENT`.

    With a ``schema``, a missing object is reported field by field, list items are paired by their keys, and a field
    that ``after`` lacks stands for its default. ``before`` must have its defaults.
    """
    return _compare(Difference(ROOT, ROOT, schema or _UNDECLARED, before, after))


def compare_resources(before: JsonObject, after: JsonObject, schema: Structural) -> Iterator[Difference]:
    """`compare` two custom resources, without the fields that the server sets.

    Labels and annotations that only ``after`` has are no difference, since conversions keep data in them.
    """
    for name in CONVERTIBLE_METADATA:
        field = METADATA / name
        returned = mapping_at(after, "metadata", name)
        for key, value in mapping_at(before, "metadata", name).items():
            if returned.get(key) != value:
                outcome = Outcome.CHANGED if key in returned else Outcome.LOST
                yield Difference(field.key(key), field, _UNDECLARED, value, returned.get(key, ABSENT), outcome)
    root = Difference(ROOT, ROOT, schema, before, after)
    for name in before | after:
        if name not in RESOURCE_FIELDS:
            yield from _compare_field(_inner(root, name, before.get(name, ABSENT), after.get(name, ABSENT)))


def means_the_same(before: Json, after: Json, schema: Structural | None = None) -> bool:
    """Return whether two values differ at most in their form, as ``60s`` and ``1m0s`` do."""
    return all(difference.outcome is Outcome.EQUIVALENT for difference in compare(before, after, schema))


def removed_fields(before: Json, after: Json) -> list[FieldPath]:
    """Return the outermost fields of ``before`` that ``after`` lacks, even if they are empty."""
    return [difference.path for difference in compare(before, after) if difference.after is ABSENT]


def only_adds(before: Json, after: Json) -> bool:
    """Return whether ``after`` has all of ``before`` in the same place, apart from empty and zero values.

    Then `compare` would find nothing that is lost. This is many times faster, since it neither pairs nor classifies.
    """
    if not before or before == after:
        return True
    if isinstance(before, dict) and isinstance(after, dict):
        return all(map(only_adds, before.values(), map(after.get, before)))
    if isinstance(before, list) and isinstance(after, list):
        return len(before) <= len(after) and all(map(only_adds, before, after))
    return False


def _inner(pair: Difference, step: PathStep, before: Json, after: Json) -> Difference:
    """Return the pair of values in a field or an item of another pair."""
    declared: PathStep = ANY_KEY
    schema = pair.schema.values
    if isinstance(step, int):
        declared = ANY_ITEM
        schema = pair.schema.items
    elif isinstance(step, str) and step in pair.schema.properties:
        declared = step
        schema = pair.schema.properties[step]
    if schema is None:
        return Difference(pair.path / step, pair.field, _UNDECLARED, before, after)
    if schema.embedded_resource:
        schema = with_resource_fields(schema)
    return Difference(pair.path / step, pair.field / declared, schema, before, after)


def _compare_field(pair: Difference) -> Iterator[Difference]:
    """Compare a field of an object that is present, where an absent value stands for the default."""
    default = pair.schema.default
    is_defaulted = pair.after in (ABSENT, default) and not isinstance(pair.after, dict)
    if pair.after is None and not pair.schema.nullable:  # The server replaces such a null with the default.
        is_defaulted = True
    if default is ABSENT or pair.before is ABSENT or not is_defaulted:
        yield from _compare(pair)
    elif not means_the_same(pair.before, default, pair.schema):
        yield pair._replace(outcome=Outcome.LOST)
    elif pair.after != pair.before:
        yield pair._replace(outcome=Outcome.EQUIVALENT)


def _compare(pair: Difference) -> Iterator[Difference]:
    before = pair.before
    after = pair.after
    if deep_equal(before, after):
        return
    values = [value for value in (before, after) if value is not ABSENT and value is not None]
    if len(values) == 1 and _is_selector(pair.schema) and all(map(is_empty, mapping_at(values[0]).values())):
        # An empty selector matches everything, and an absent one matches nothing.
        yield pair._replace(outcome=Outcome.AMBIGUOUS)
    elif before is ABSENT and pair.schema is _UNDECLARED and _has_only_nulls(after):
        yield pair._replace(outcome=Outcome.EQUIVALENT)
    elif is_empty(before) and is_empty(after):
        is_ambiguous = before == {} and not is_map(pair.schema)
        yield pair._replace(outcome=Outcome.AMBIGUOUS if is_ambiguous else Outcome.EQUIVALENT)
    elif all(isinstance(value, dict) for value in values) and (pair.schema.properties or len(values) > 1):
        yield from _compare_objects(pair)
    elif isinstance(before, list) and isinstance(after, list):
        yield from _compare_lists(pair)
    else:
        yield pair._replace(outcome=_outcome(pair.schema, before, after))


def _is_selector(schema: Structural) -> bool:
    """Return whether a schema is that of a label selector."""
    return "matchLabels" in schema.properties


def _has_only_nulls(value: Json) -> bool:
    """Return whether a value is null or an object with only such values, as Go writes an unset ``metadata``."""
    if isinstance(value, dict) and value:
        return all(map(_has_only_nulls, value.values()))
    return value is None


def is_map(schema: Structural) -> bool:
    """Return whether an object has arbitrary keys. Any other may mean something while empty, as ``emptyDir: {}``."""
    return not schema.properties and bool(schema.additional_properties or schema.preserve_unknown_fields)


def _compare_objects(pair: Difference) -> Iterator[Difference]:
    before = mapping_at(pair.before)
    after = mapping_at(pair.after)
    for name in before | after:
        inner = _inner(pair, name, before.get(name, ABSENT), after.get(name, ABSENT))
        if not isinstance(pair.after, dict):
            inner = inner._replace(is_parent_lost=True)
        if name in pair.schema.properties and not inner.is_parent_lost:
            yield from _compare_field(inner)
        elif name in pair.schema.properties or not pair.schema.values or (name in before and name in after):
            yield from _compare(inner)
        else:  # The key of a map has a meaning even without a value.
            yield pair._replace(outcome=Outcome.ADDED if name in after else Outcome.LOST)


def _compare_lists(pair: Difference) -> Iterator[Difference]:
    if len(pair.before) == len(pair.after):
        items = _in_original_order(pair)
        if items != pair.after:
            outcome = _REORDERED.get(pair.schema.list_type or "atomic", Outcome.CHANGED)
            yield pair._replace(outcome=outcome, is_reordering=True)
    else:
        yield pair._replace(outcome=_outcome(pair.schema, pair.before, pair.after))
        items = _common_items(pair)  # The difference in length must not hide those in the items.
    for index, (before, after) in enumerate(zip(pair.before, items, strict=False)):
        yield from _compare(_inner(pair, index, before, after))


def _in_original_order(pair: Difference) -> list[Json]:
    """Return the items of the second list in the order of the first if they are the same, or can be recognized."""
    if len(pair.after) == 1:
        return list(pair.after)
    identities = [_identity(pair.schema, item) for item in pair.before]
    if sorted(identities) != sorted(_identity(pair.schema, item) for item in pair.after):
        return list(pair.after) if pair.schema.list_map_keys else _paired_by_content(pair.before, pair.after)
    items = {_identity(pair.schema, item): item for item in pair.after}
    return [items[key] for key in identities]


def _paired_by_content(before: list[Json], after: list[Json]) -> list[Json]:
    """Return the items of ``after`` in the order of those in ``before`` with which they share most distinct values."""
    holders: dict[tuple[FieldPath, Json], list[int]] = defaultdict(list)
    for index, item in enumerate(after):
        for scalar in _content(item):
            holders[scalar].append(index)
    matches = {}
    for index, item in enumerate(before):
        shared = Counter(holders[scalar][0] for scalar in _content(item) if len(holders[scalar]) == 1)
        if shared:
            matches[index] = max([index, *shared], key=shared.__getitem__)
    matched = set(matches.values())
    # An object may have lost all its distinct values, but a scalar without a match is just another value.
    unmatched = (item for index, item in enumerate(before) if index not in matches)
    if len(matched) < len(matches) or not all(isinstance(item, dict) for item in unmatched):
        return list(after)
    others = (item for index, item in enumerate(after) if index not in matched)
    return [after[matches[index]] if index in matches else next(others) for index in range(len(before))]


def _content(item: Json) -> list[tuple[FieldPath, Json]]:
    """Return the distinct scalars of an item after their fields, whatever the order of the lists inside it."""
    return list(dict.fromkeys((paths.any_items(path), value) for path, value in paths.scalars(item)))


def _common_items(pair: Difference) -> list[Json]:
    """Return the items of the second list that correspond to those of the first, if the lists differ in length."""
    if pair.schema.list_map_keys:
        items = {_identity(pair.schema, item): item for item in pair.after}
        return [items.get(_identity(pair.schema, item), item) for item in pair.before]
    # Without a schema, assume that items were appended, as admission plugins do.
    return pair.after if pair.schema is _UNDECLARED and len(pair.after) > len(pair.before) else []


def _identity(schema: Structural, item: Json) -> bytes:
    """Return the keys of an item of a list with a ``schema``, or the whole item if the list has none."""
    if schema.list_map_keys and isinstance(item, dict):
        item = [item.get(key) for key in schema.list_map_keys]
    return fingerprint(item) or b""


def _outcome(schema: Structural, before: Json, after: Json) -> Outcome:
    """Return what it means that a value came back as another, if the two cannot be compared field by field."""
    if is_empty(after):
        return Outcome.AMBIGUOUS if is_zero(before) else Outcome.LOST
    if is_empty(before):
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
    return Outcome.EQUIVALENT if has_units or _holds_quantity(schema) else Outcome.AMBIGUOUS


def is_empty_or_zero(value: Json) -> bool:
    """Return whether a Go client may write a value for a field that is not set."""
    return is_empty(value) or is_zero(value)


def is_zero(value: Json) -> bool:
    """Return whether a value is false, or the zero of a number, a quantity, a duration or a timestamp in Go."""
    if not isinstance(value, str):
        return bool(value == 0)
    if not value.startswith(("0", "+", "-", ".")):  # Parsing takes far longer.
        return False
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
    if type(value) not in (str, int, float) or not _DIGIT.search(str(value)):
        return None
    try:
        return parse_quantity(str(value))
    except ValueError:
        return None


def _holds_quantity(schema: Structural) -> bool:
    """Return whether a field's pattern is one for quantities, such as the one that controller-gen writes."""
    from crdkit.apiextensions.schema.patterns import compile_pattern  # noqa: PLC0415 (start-up time)

    matches = compile_pattern(schema.pattern).matches
    return bool(matches("1") and matches("1Gi") and not matches("1text"))
