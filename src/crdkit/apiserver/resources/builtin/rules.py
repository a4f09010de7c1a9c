"""Building blocks for declaring how the fields of built-in kinds are validated.

A check is a function that takes a value, its field path and a `Scope`, and returns errors. Checks can be combined::

    PORT = struct(name=Required(DNS_LABEL), protocol=one_of("TCP", "UDP"))
    SPEC = struct(_validate_across_fields, ports=all_of(each(PORT), unique("name")))

Rules for single fields are declared like this. A rule that relates several fields is an ordinary function with the
signature of a check. Clients see the errors in the order in which the checks run.

This module combines checks for objects and lists. The checks of single values are in `checks`.
"""

from collections.abc import Callable, Iterable, Iterator
from typing import Any

from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.errors import FieldError
from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.paths import FieldPath
from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apimachinery.meta.version import KubeVersion


@record(frozen=False)
class Scope:
    """The context that every validation check receives. It holds the Kubernetes version being emulated.

    A subclass can add what checks must know about the rest of the object, such as the names of a pod's volumes.
    """

    kube: KubeVersion


@record(frozen=False)
class SpecScope(Scope):
    """A validation context that includes the stored spec, so that checks can let an update keep existing values."""

    old_spec: JsonObject
    """The stored spec, or empty on create."""


type Check = Callable[[Json, FieldPath, Any], Iterable[FieldError]]
"""A function that takes a value, its field path and a `Scope` (or a subclass), and returns the value's errors."""


def all_of(*checks: Check) -> Check:
    """Return a check that runs all of ``checks`` on a value and reports all of their errors."""

    def validate(value: Json, path: FieldPath, scope: Scope) -> Iterator[FieldError]:
        for check in checks:
            yield from check(value, path, scope)

    return checks[0] if len(checks) == 1 else validate


def first_failure(*checks: Check) -> Check:
    """Return a check that runs ``checks`` in order and stops after the first one that reports errors."""
    return lambda value, path, scope: next(filter(None, (list(check(value, path, scope)) for check in checks)), [])


def unless_empty(check: Check) -> Check:
    """Return a check that accepts an empty value and runs ``check`` on any other."""
    return lambda value, path, scope: check(value, path, scope) if value else ()


def not_empty(*checks: Check, detail: str = "") -> Check:
    """Return a check that reports "Required value" with ``detail`` for an empty value, or else runs ``checks``."""
    check = all_of(*checks)
    return lambda value, path, scope: check(value, path, scope) if value else (errors.required(path, detail),)


class Always:
    """Makes a field's checks run even if the field is absent, as in ``struct(operator=Always(one_of("In")))``.

    An absent field is validated as the empty string. Without this wrapper, it is skipped.
    """

    def __init__(self, *checks: Check) -> None:
        self.check = all_of(*checks)


class Required(Always):
    """Declares that a field must be present and not empty, as in ``struct(name=Required(DNS_LABEL))``."""

    def __init__(self, *checks: Check, detail: str = "") -> None:
        super().__init__(not_empty(*checks, detail=detail))


def struct(*checks: Check, **fields: Check | Always) -> Check:
    """Return a check that validates a JSON object field by field.

    Each keyword gives the check for the field of that name. An absent field is skipped, unless its check is wrapped
    in `Required` or `Always`. The positional ``checks`` run last and receive the whole object.
    """
    rows = [(name, rule.check, "") if isinstance(rule, Always) else (name, rule, None) for name, rule in fields.items()]

    def validate(obj: JsonObject, path: FieldPath, scope: Scope) -> Iterator[FieldError]:
        for name, check, zero in rows:
            if (name in obj and (value := obj[name]) is not None) or (value := zero) is not None:
                yield from check(value, path / name, scope)
        for check in checks:
            yield from check(obj, path, scope)

    return validate


def each(*checks: Check, indexed: bool = True) -> Check:
    """Return a check that runs ``checks`` on every item of a list.

    With ``indexed=False``, error paths omit the item's ``[index]``, as kube-apiserver's do for some lists.
    """

    def validate(values: list[Json], path: FieldPath, scope: Scope) -> Iterator[FieldError]:
        for index, value in enumerate(values):
            item_path = path.index(index) if indexed else path
            for check in checks:
                yield from check(value, item_path, scope)

    return validate


def each_unique(check: Check, key: str = "", *, ignore_empty: bool = False) -> Check:
    """Return a check that runs ``check`` on every item of a list, and rejects an item that repeats an earlier one.

    Objects are compared by their field ``key``. With ``ignore_empty``, empty values may repeat. Unlike `unique`, this
    reports a duplicate directly after the other errors of the same item.
    """

    def validate(values: list[Json], path: FieldPath, scope: Scope) -> Iterator[FieldError]:
        seen = set()
        for index, value in enumerate(values):
            item_path, identity = path.index(index), value[key] if key else value
            yield from check(value, item_path, scope)
            if identity in seen and (identity or not ignore_empty):
                yield errors.duplicate(item_path / key if key else item_path, identity)
            seen.add(identity)

    return validate


def reported_as(name: str, *checks: Check) -> Check:
    """Return a check that runs ``checks`` with the last element of the field path replaced by ``name``.

    kube-apiserver reports some errors under a name other than the field's own. An empty ``name`` reports them at the
    parent object.
    """
    check = all_of(*checks)

    def validate(value: Json, path: FieldPath, scope: Scope) -> Iterable[FieldError]:
        return check(value, path.parent / name if name else path.parent, scope)

    return validate


def repeated(values: Iterable[Json]) -> Iterator[tuple[int, Json]]:
    """Yield the index and value of each item, other than None, that equals an earlier one."""
    seen = set()
    for index, value in enumerate(values):
        if value in seen and value is not None:
            yield index, value
        seen.add(value)


def distinct(values: list[Json], path: FieldPath, _scope: Scope) -> list[FieldError]:
    """Reject the items of a list of scalars that repeat an earlier one."""
    return [errors.duplicate(path.index(index), value) for index, value in repeated(values)]


def unique(name: str, *, at_item: bool = False) -> Check:
    """Return a check that no two objects in a list have the same value in their field ``name``.

    A duplicate is reported at a path such as ``ports[1].name``, or at ``ports[1]`` if ``at_item`` is true.
    """
    return lambda values, path, _: [
        errors.duplicate(path.index(index) if at_item else path.index(index) / name, value)
        for index, value in repeated(item.get(name) for item in values)
    ]


def forbid(*fields: str, detail: str) -> Check:
    """Return a check that reports "Forbidden" with ``detail`` for each of ``fields`` that an object sets."""
    return lambda obj, path, _: [errors.forbidden(path / name, detail) for name in fields if name in obj]


def must_set(*fields: str, detail: str = "") -> Check:
    """Return a check that an object sets all of ``fields``. Unlike `Required`, it accepts values such as ``{}``."""
    return lambda obj, path, _: [errors.required(path / name, detail) for name in fields if obj.get(name) is None]


def with_version(validate: Callable[[Json, FieldPath, KubeVersion], Iterable[FieldError]]) -> Check:
    """Adapt a function ``validate(value, path, kube_version)`` for use as a check in `struct`, `each` and the like."""
    return lambda value, path, scope: validate(value, path, scope.kube)


def since(feature: Feature, check: Check, before: Check | None = None) -> Check:
    """Return a check that depends on the Kubernetes release being emulated.

    If the release has ``feature``, it runs ``check``. Otherwise it runs the check passed as ``before``, if any.
    """
    fallback = before or all_of()
    return lambda value, path, scope: (check if scope.kube.has(feature) else fallback)(value, path, scope)
