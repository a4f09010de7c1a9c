"""Validation as tables: small checks that combine into the rules of a struct.

A check receives a decoded value, its path and a `Scope`. Absent fields cost one lookup::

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
    """The context passed to every check. A kind can subclass it to resolve references between fields."""

    kube: KubeVersion


Check: TypeAlias = Callable[[Json, FieldPath, Any], Iterable[FieldError]]
"""The third argument is a `Scope`, of whichever subclass the kind uses."""


def all_of(*checks: Check) -> Check:
    """Combine checks of the same value."""

    def validate(value: Json, path: FieldPath, scope: Scope) -> Iterator[FieldError]:
        for check in checks:
            yield from check(value, path, scope)

    return checks[0] if len(checks) == 1 else validate


def first_failure(*checks: Check) -> Check:
    """Run checks in order until one of them reports errors."""
    return lambda value, path, scope: next(filter(None, (list(check(value, path, scope)) for check in checks)), [])


def unless_empty(check: Check) -> Check:
    """Accept an empty value, and run ``check`` on any other."""
    return lambda value, path, scope: check(value, path, scope) if value else ()


def not_empty(*checks: Check, detail: str = "") -> Check:
    """Reject an empty value as missing, and run ``checks`` on any other."""
    check = all_of(*checks)
    return lambda value, path, scope: check(value, path, scope) if value else (errors.required(path, detail),)


class Always:
    """Marks a field of a `struct` whose checks also run if it is absent. They then receive an empty string."""

    def __init__(self, *checks: Check) -> None:
        self.check = all_of(*checks)


class Required(Always):
    """Marks a field of a `struct` that must be present and not empty."""

    def __init__(self, *checks: Check, detail: str = "") -> None:
        super().__init__(not_empty(*checks, detail=detail))


def struct(*checks: Check, **fields: Check | Always) -> Check:
    """Validate those of the named fields that are present, in order, then run ``checks`` on the whole struct."""
    rows = [(name, rule.check, "") if isinstance(rule, Always) else (name, rule, None) for name, rule in fields.items()]

    def validate(obj: JsonObject, path: FieldPath, scope: Scope) -> Iterator[FieldError]:
        for name, check, zero in rows:
            if (value := obj.get(name)) is not None or (value := zero) is not None:
                yield from check(value, path / name, scope)
        for check in checks:
            yield from check(obj, path, scope)

    return validate


def each(*checks: Check, indexed: bool = True) -> Check:
    """Validate every item of a list. kube-apiserver reports the items of some lists without an index."""
    check = all_of(*checks)

    def validate(values: list[Json], path: FieldPath, scope: Scope) -> Iterator[FieldError]:
        for index, value in enumerate(values):
            yield from check(value, path.index(index) if indexed else path, scope)

    return validate


def reported_as(name: str, *checks: Check) -> Check:
    """Report a field under another name, as kube-apiserver does for some. An empty name means the parent's path."""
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
    """Reject the items of a list that repeat the field ``name``. ``at_item`` leaves the field out of the path."""
    return lambda values, path, _: [
        errors.duplicate(path.index(index) if at_item else path.index(index) / name, value)
        for index, value in repeated(item.get(name) for item in values)
    ]


def max_items(limit: int) -> Check:
    """Limit the length of a list."""
    return lambda values, path, scope: (
        (errors.too_many(path, len(values), limit, scope.kube),) if len(values) > limit else ()
    )


def max_bytes(limit: int) -> Check:
    """Limit the length of a string."""
    return lambda value, path, scope: (errors.too_long(path, limit, scope.kube),) if len(value.encode()) > limit else ()


def one_of(*supported: str) -> Check:
    """Accept the values of an enumeration, which errors list in the given order."""
    return lambda value, path, _: () if value in supported else (errors.not_supported(path, value, supported),)


def invalid_if(predicate: Callable[[Json], object], detail: str, go_type: str = "") -> Check:
    """Reject the values for which ``predicate`` is true. A composite value needs its ``go_type`` to be printed."""

    def validate(value: Json, path: FieldPath, scope: Scope) -> Iterable[FieldError]:
        if not predicate(value):
            return ()
        return (errors.invalid(path, error_value(go_type, value, scope.kube) if go_type else value, detail),)

    return validate


def between(low: int, high: int, detail: str = "") -> Check:
    """Accept the integers from ``low`` to ``high``."""
    return invalid_if(lambda value: not low <= value <= high, detail or f"must be between {low} and {high}, inclusive")


def string_format(describe: Callable[[str], Iterable[str]]) -> Check:
    """Report each message that a function such as `names.dns1123_label` returns for a string."""
    return lambda value, path, _: [errors.invalid(path, value, message) for message in describe(value)]


def forbid(*fields: str, detail: str) -> Check:
    """Reject each of the named fields that a struct has."""
    return lambda obj, path, _: [errors.forbidden(path / name, detail) for name in fields if name in obj]


def with_version(validate: Callable[[Json, FieldPath, KubeVersion], Iterable[FieldError]]) -> Check:
    """Wrap ``validate(value, path, kube_version)`` as a `Check`."""
    return lambda value, path, scope: validate(value, path, scope.kube)


def since(feature: Feature, check: Check, before: Check | None = None) -> Check:
    """Run ``check`` in the releases that have a feature, and ``before`` in the others."""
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
