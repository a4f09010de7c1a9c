"""Common checks for the fields of built-in kinds: non-negative numbers, enumerations and immutable fields."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from typing import Final

from crdkit.meta import errors
from crdkit.meta.errors import FieldError
from crdkit.meta.paths import ROOT, FieldPath
from crdkit.meta.types import Json, JsonObject
from crdkit.meta.version import KubeVersion
from crdkit.resources.builtin.rules import one_of
from crdkit.scheme.equality import semantic_equal
from crdkit.scheme.error_values import error_value

SPEC: Final = ROOT / "spec"
STATUS: Final = ROOT / "status"


def non_negative(struct: JsonObject, path: FieldPath, *names: str) -> Iterator[FieldError]:
    """Yield an error for each of the named integer fields of a struct that is negative."""
    for name in names:
        if (struct.get(name) or 0) < 0:
            yield errors.invalid(path / name, struct[name], "must be greater than or equal to 0")


def enum_field(struct: JsonObject, path: FieldPath, name: str, supported: Sequence[str]) -> Iterator[FieldError]:
    """Yield an error if ``struct[name]`` is set to a value that is not one of ``supported``."""
    if (value := struct.get(name)) is not None:
        yield from one_of(*supported)(value, path / name, None)


def twice(field_errors: Iterable[FieldError]) -> list[FieldError]:
    """Return a list with every error twice, to match kube-apiserver, which validates updates of some kinds twice."""
    return list(field_errors) * 2


def immutable(go_type: str, new: Json, old: Json, path: FieldPath, kube: KubeVersion) -> Iterator[FieldError]:
    """Yield a "field is immutable" error if an update changes a field's value from ``old`` to ``new``.

    ``go_type`` is the field's type in `crdkit.scheme`, such as ``*meta.v1.LabelSelector``. It determines how the
    values are compared and printed. With a leading ``*`` (a pointer), an absent value differs from an empty one.
    """
    pointer_changed = go_type.startswith("*") and (new is None) != (old is None)
    if pointer_changed or not semantic_equal(go_type.removeprefix("*"), new, old, kube):
        yield errors.invalid(path, error_value(go_type, new, kube), "field is immutable")
