"""Helpers that compare an update with the stored object: immutable fields, ratcheting and diffs for errors."""

import json
from collections.abc import Collection, Iterable, Iterator
from itertools import islice
from typing import Final

from crdkit.apimachinery.gocompat import fmt
from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.errors import FieldError
from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.paths import ROOT, FieldPath, parse_constant
from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apimachinery.scheme.equality import semantic_equal
from crdkit.apimachinery.scheme.error_values import error_value
from crdkit.apimachinery.scheme.types import json_fields
from crdkit.apiserver.registry.strategy import equal_except
from crdkit.apiserver.resources.builtin.rules import Check

_GARBAGE_COLLECTION_FIELDS: Final = ("finalizers", "ownerReferences", "managedFields", "resourceVersion")
_GO_ESCAPES: Final = {ord(char): f"\\u{ord(char):04x}" for char in "<>&\u2028\u2029"}
_MAX_CHANGES: Final = 20
_MAX_DIFF_CHARACTERS: Final = 50_000
_MAX_DIFF_LINES: Final = 1000
"""The most lines to compare, because the time for a unified diff can grow with the cube of their number."""


def immutable(go_type: str, new: Json, old: Json, path: FieldPath, kube: KubeVersion) -> Iterator[FieldError]:
    """Yield a "field is immutable" error if an update changes a field's value from ``old`` to ``new``.

    ``go_type`` is the field's type in `apimachinery.scheme`, such as ``*meta.v1.LabelSelector``. It determines how the
    values are compared and printed. With a leading ``*`` (a pointer), an absent value differs from an empty one.
    """
    pointer_changed = go_type.startswith("*") and (new is None) != (old is None)
    if pointer_changed or not semantic_equal(go_type.removeprefix("*"), new, old, kube):
        yield errors.invalid(path, error_value(go_type, new, kube), "field is immutable")


def twice_before(feature: Feature, found: Iterable[FieldError], kube: KubeVersion) -> list[FieldError]:
    """Return the errors of an update, each twice in the releases before ``feature``, which validate it twice."""
    return list(found) if kube.has(feature) else list(found) * 2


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


def is_garbage_collection(new: JsonObject, old: JsonObject) -> bool:
    """Return whether an update changes only the fields that the garbage collector writes."""
    same_metadata = equal_except(new["metadata"], old["metadata"], *_GARBAGE_COLLECTION_FIELDS)
    return same_metadata and equal_except(new, old, "metadata")


def drop_unless_stored(new: JsonObject, old: JsonObject, *fields: str) -> None:
    """Remove ``fields``, whose feature gates are off, from ``new``, except those that the stored ``old`` has."""
    for name in fields:
        if name not in old:
            new.pop(name, None)


def describe_changes(go_type: str, new: JsonObject, old: JsonObject, kube: KubeVersion) -> str:
    """Return a unified diff of two values of the type ``go_type``, for an error message.

    Large values get ``- path: old`` and ``+ path: new`` lines for up to 20 changed fields instead. So do all values in
    the releases that print a diff of Go structs.
    """
    if kube.has(Feature.JSON_DIFFS) and len(json.dumps([new, old])) <= _MAX_DIFF_CHARACTERS:
        import difflib  # noqa: PLC0415 (start-up time)

        before = _indented_lines(error_value(go_type, old, kube))
        after = _indented_lines(error_value(go_type, new, kube))
        if max(len(before), len(after)) <= _MAX_DIFF_LINES:
            return "".join(islice(difflib.unified_diff(before, after), 2, None))  # The first two lines name files.
    return "".join(islice(_changes(new, old, ROOT), _MAX_CHANGES))


def _indented_lines(value: Json) -> list[str]:
    text = json.dumps(json.loads(fmt.to_json(value)), indent=1, ensure_ascii=False)
    return [f"{line}\n" for line in text.translate(_GO_ESCAPES).split("\n")]


def _changes(new: Json, old: Json, path: FieldPath) -> Iterator[str]:
    if isinstance(new, dict) and isinstance(old, dict):
        for name in old | new:
            yield from _changes(new.get(name), old.get(name), path / name)
    elif isinstance(new, list) and isinstance(old, list) and len(new) == len(old):
        for index, item in enumerate(new):
            yield from _changes(item, old[index], path.index(index))
    elif new != old:
        yield f"- {path}: {fmt.to_json(old)}\n+ {path}: {fmt.to_json(new)}\n"
