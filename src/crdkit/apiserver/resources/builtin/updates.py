"""Helpers that compare an update with the stored object: immutable fields, ratcheting and diffs for errors."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator
from itertools import islice
from typing import Final

from crdkit.apimachinery.gocompat import fmt
from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.errors import FieldError
from crdkit.apimachinery.meta.paths import ROOT, FieldPath, parse_constant
from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apimachinery.scheme.equality import semantic_equal
from crdkit.apimachinery.scheme.error_values import error_value
from crdkit.apimachinery.scheme.types import json_fields
from crdkit.apiserver.resources.builtin.rules import Check

_MAX_CHANGES: Final = 20


def immutable(go_type: str, new: Json, old: Json, path: FieldPath, kube: KubeVersion) -> Iterator[FieldError]:
    """Yield a "field is immutable" error if an update changes a field's value from ``old`` to ``new``.

    ``go_type`` is the field's type in `apimachinery.scheme`, such as ``*meta.v1.LabelSelector``. It determines how the
    values are compared and printed. With a leading ``*`` (a pointer), an absent value differs from an empty one.
    """
    pointer_changed = go_type.startswith("*") and (new is None) != (old is None)
    if pointer_changed or not semantic_equal(go_type.removeprefix("*"), new, old, kube):
        yield errors.invalid(path, error_value(go_type, new, kube), "field is immutable")


def twice(field_errors: Iterable[FieldError]) -> list[FieldError]:
    """Return a list with every error twice, to match kube-apiserver, which validates updates of some kinds twice."""
    return list(field_errors) * 2


def without_existing(
    found: Iterable[FieldError], existing: Iterable[FieldError], kube: KubeVersion
) -> list[FieldError]:
    """Return the errors ``found`` in an updated object, leaving out those that the stored object already had.

    A stored object can be invalid if another Kubernetes release wrote it. Pass its errors, ``existing``, as a
    generator: they are computed only if ``found`` is not empty.
    """
    field_errors = list(found)
    messages = {error.text(kube) for error in existing} if field_errors else ()
    return [error for error in field_errors if error.text(kube) not in messages]


def unless_stored(stored: Collection[Json], check: Check) -> Check:
    """Return a check that accepts the values in ``stored`` and runs ``check`` on any other.

    This lets an update keep values of the stored object that an earlier, more lenient release accepted.
    """
    return lambda value, path, scope: () if value in stored else check(value, path, scope)


def immutable_fields(
    go_type: str, new: JsonObject, old: JsonObject, kube: KubeVersion, *paths: str
) -> Iterator[FieldError]:
    """Yield a "field is immutable" error for each of the dotted ``paths``, such as ``spec.selector``, that has changed.

    ``new`` and ``old`` are whole objects of the type ``go_type``, such as ``apps.v1.Deployment``.
    """
    for path in map(parse_constant, paths):
        field_type = go_type
        after: Json = new
        before: Json = old
        for name in map(str, path):
            field = json_fields(field_type, kube)[name]
            field_type, after, before = field.type, after.get(name), before.get(name)
        if after != before:
            yield from immutable(f"*{field_type}" if field.pointer else field_type, after, before, path, kube)


def drop_unless_stored(new: JsonObject, old: JsonObject, *fields: str) -> None:
    """Remove ``fields``, whose feature gates are off, from ``new``, except those that the stored ``old`` has."""
    for name in fields:
        if name not in old:
            new.pop(name, None)


def describe_changes(new: JsonObject, old: JsonObject) -> str:
    """Return a diff for an error message, with ``- path: old`` and ``+ path: new`` lines for up to 20 changed fields.

    kube-apiserver prints a diff of Go structs in these messages, which this does not reproduce exactly.
    """
    return "".join(islice(_changes(new, old, ROOT), _MAX_CHANGES))


def _changes(new: Json, old: Json, path: FieldPath) -> Iterator[str]:
    if isinstance(new, dict) and isinstance(old, dict):
        for name in old | new:
            yield from _changes(new.get(name), old.get(name), path / name)
    elif isinstance(new, list) and isinstance(old, list) and len(new) == len(old):
        for index, item in enumerate(new):
            yield from _changes(item, old[index], path.index(index))
    elif new != old:
        yield f"- {path}: {fmt.to_json(old)}\n+ {path}: {fmt.to_json(new)}\n"
