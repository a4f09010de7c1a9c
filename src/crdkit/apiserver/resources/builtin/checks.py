"""Checks of single values, such as enumerations, bounds, lengths and name formats. `rules` combines them."""

from collections.abc import Callable, Iterable, Iterator
from typing import Final

from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.errors import FieldError
from crdkit.apimachinery.meta.paths import FieldPath
from crdkit.apimachinery.meta.selectors import structured_selectors
from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apimachinery.meta.validation import names, objectmeta
from crdkit.apimachinery.meta.validation.domain_paths import validate_domain_prefixed_path
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apimachinery.scheme.error_values import error_value
from crdkit.apiserver.resources.builtin.rules import Check, Scope, all_of, with_version

MAX_INT32: Final = 2**31 - 1


def max_items(limit: int) -> Check:
    """Return a check that a list has at most ``limit`` items."""
    return lambda values, path, scope: (
        (errors.too_many(path, len(values), limit, scope.kube),) if len(values) > limit else ()
    )


def max_bytes(limit: int) -> Check:
    """Return a check that a string is at most ``limit`` bytes long in UTF-8."""
    return lambda value, path, scope: (errors.too_long(path, limit, scope.kube),) if len(value.encode()) > limit else ()


def max_characters(limit: int) -> Check:
    """Return a check that a string is at most ``limit`` characters long."""
    return lambda value, path, scope: (errors.too_long(path, limit, scope.kube),) if len(value) > limit else ()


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


def versioned_format(describe: Callable[[str, KubeVersion], Iterable[str]]) -> Check:
    """Return a check like `string_format`, for a function whose messages depend on the Kubernetes release."""
    return lambda value, path, scope: [errors.invalid(path, value, message) for message in describe(value, scope.kube)]


def non_negative(*fields: str) -> Check:
    """Return a check that none of an object's integer ``fields`` is negative."""

    def validate(obj: JsonObject, path: FieldPath, scope: Scope) -> Iterator[FieldError]:
        for name in fields:
            if (obj.get(name) or 0) < 0:
                yield from NON_NEGATIVE(obj[name], path / name, scope)

    return validate


DNS_LABEL: Final = string_format(names.dns1123_label)
DNS_SUBDOMAIN: Final = string_format(names.dns1123_subdomain)
DNS_1035_LABEL: Final = string_format(names.dns1035_label)
PATH_SEGMENT: Final = string_format(names.path_segment)
CONFIG_KEY: Final = string_format(names.config_key)
QUALIFIED_NAME: Final = versioned_format(names.label_key)
LABEL_VALUE: Final = versioned_format(names.label_value)
DOMAIN_PREFIXED_PATH: Final = with_version(lambda value, path, _: validate_domain_prefixed_path(value, path))
NON_NEGATIVE: Final = invalid_if(lambda value: value < 0, "must be greater than or equal to 0")
POSITIVE: Final = invalid_if(lambda value: value <= 0, "must be greater than zero")
GREATER_THAN_0: Final = invalid_if(lambda value: value <= 0, "must be greater than 0")
"""Requires a positive number. It differs from `POSITIVE` only in the error message, which varies by field."""
LABELS: Final = with_version(objectmeta.check_labels)
ANNOTATIONS: Final = with_version(objectmeta.check_annotations)
LABEL_SELECTOR: Final = with_version(structured_selectors.validate)
TOKEN_LIFETIME: Final = all_of(
    invalid_if(lambda seconds: seconds < 600, "may not specify a duration less than 10 minutes"),
    invalid_if(lambda seconds: seconds > 2**32, "may not specify a duration larger than 2^32 seconds"),
)
