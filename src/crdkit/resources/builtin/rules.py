"""Building blocks for declaring how the fields of built-in kinds are validated.

A check is a function that takes a value, its field path and a `Scope`, and returns errors. Checks can be combined::

    PORT = struct(name=Required(DNS_LABEL), protocol=one_of("TCP", "UDP"))
    SPEC = struct(_validate_across_fields, ports=all_of(each(PORT), unique("name")))
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass
from typing import Any, Final, TypeAlias

from crdkit.meta import errors
from crdkit.meta.errors import FieldError
from crdkit.meta.features import Feature
from crdkit.meta.paths import FieldPath
from crdkit.meta.selectors import structured_selectors
from crdkit.meta.types import Json, JsonObject
from crdkit.meta.validation import names, objectmeta
from crdkit.meta.version import KubeVersion
from crdkit.scheme.error_values import error_value


@dataclass
class Scope:
    """The context that every validation check receives. It holds the Kubernetes version being emulated.

    A subclass can add what checks must know about the rest of the object, such as the names of a pod's volumes.
    """

    kube: KubeVersion


Check: TypeAlias = Callable[[Json, FieldPath, Any], Iterable[FieldError]]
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
    rows = [
        (name, f".{name}", rule.check, "") if isinstance(rule, Always) else (name, f".{name}", rule, None)
        for name, rule in fields.items()
    ]

    def validate(obj: JsonObject, path: FieldPath, scope: Scope) -> Iterator[FieldError]:
        for name, step, check, zero in rows:
            if (name in obj and (value := obj[name]) is not None) or (value := zero) is not None:
                yield from check(value, FieldPath(path, step), scope)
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


def reported_as(name: str, *checks: Check) -> Check:
    """Return a check that runs ``checks`` with the last element of the field path replaced by ``name``.

    kube-apiserver reports some errors under a name other than the field's own. An empty ``name`` reports them at the
    parent object.
    """
    check = all_of(*checks)

    def validate(value: Json, path: FieldPath, scope: Scope) -> Iterable[FieldError]:
        assert path.parent is not None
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


def max_items(limit: int) -> Check:
    """Return a check that a list has at most ``limit`` items."""
    return lambda values, path, scope: (
        (errors.too_many(path, len(values), limit, scope.kube),) if len(values) > limit else ()
    )


def max_bytes(limit: int) -> Check:
    """Return a check that a string is at most ``limit`` bytes long in UTF-8."""
    return lambda value, path, scope: (errors.too_long(path, limit, scope.kube),) if len(value.encode()) > limit else ()


def one_of(*supported: str) -> Check:
    """Return a check that a value is one of ``supported``. The error lists them in the given order."""
    return lambda value, path, _: () if value in supported else (errors.not_supported(path, value, supported),)


def invalid_if(predicate: Callable[[Json], object], detail: str, go_type: str = "") -> Check:
    """Return a check that reports "Invalid value" with the message ``detail`` if ``predicate(value)`` is true.

    If the value is a list or object, set ``go_type``, because older releases print it with its type:
    ``[]string{"a"}``.
    """

    def validate(value: Json, path: FieldPath, scope: Scope) -> Iterable[FieldError]:
        if not predicate(value):
            return ()
        return (errors.invalid(path, error_value(go_type, value, scope.kube) if go_type else value, detail),)

    return validate


def between(low: int, high: int, detail: str = "") -> Check:
    """Return a check that an integer is from ``low`` to ``high``, inclusive. ``detail`` overrides the message."""
    return invalid_if(lambda value: not low <= value <= high, detail or f"must be between {low} and {high}, inclusive")


def string_format(describe: Callable[[str], Iterable[str]]) -> Check:
    """Return a check of a string's format, which reports an "Invalid value" error for each problem.

    ``describe`` is a function, such as `names.dns1123_label`, that returns a message for each problem with a string.
    """
    return lambda value, path, _: [errors.invalid(path, value, message) for message in describe(value)]


def forbid(*fields: str, detail: str) -> Check:
    """Return a check that reports "Forbidden" with ``detail`` for each of ``fields`` that an object sets."""
    return lambda obj, path, _: [errors.forbidden(path / name, detail) for name in fields if name in obj]


def with_version(validate: Callable[[Json, FieldPath, KubeVersion], Iterable[FieldError]]) -> Check:
    """Adapt a function ``validate(value, path, kube_version)`` for use as a check in `struct`, `each` and the like."""
    return lambda value, path, scope: validate(value, path, scope.kube)


def since(feature: Feature, check: Check, before: Check | None = None) -> Check:
    """Return a check that depends on the Kubernetes release being emulated.

    If the release has ``feature``, it runs ``check``. Otherwise it runs the check passed as ``before``, if any.
    """
    fallback = before or all_of()
    return lambda value, path, scope: (check if scope.kube.has(feature) else fallback)(value, path, scope)


DNS_LABEL: Final = string_format(names.dns1123_label)
DNS_SUBDOMAIN: Final = string_format(names.dns1123_subdomain)
QUALIFIED_NAME: Final = with_version(
    lambda name, path, kube: [errors.invalid(path, name, message) for message in names.label_key(name, kube)]
)
NON_NEGATIVE: Final = invalid_if(lambda value: value < 0, "must be greater than or equal to 0")
POSITIVE: Final = invalid_if(lambda value: value <= 0, "must be greater than zero")
LABELS: Final = with_version(objectmeta.check_labels)
ANNOTATIONS: Final = with_version(objectmeta.check_annotations)
LABEL_SELECTOR: Final = with_version(structured_selectors.validate)
