"""Arithmetic and validation for ResourceLists, which are maps such as ``{"cpu": "100m", "memory": "1Gi"}``."""

from collections.abc import Iterator, Mapping
from fractions import Fraction
from typing import Final

from crdkit.apimachinery.gocompat import fmt
from crdkit.apimachinery.gocompat.lru import cache_short_strings
from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.errors import FieldError, field_warning
from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.paths import FieldPath
from crdkit.apimachinery.meta.quantity import Quantity, parse_quantity
from crdkit.apimachinery.meta.validation import names
from crdkit.apimachinery.meta.version import DEFAULT, KubeVersion
from crdkit.apiserver.resources.builtin.checks import invalid_if
from crdkit.apiserver.resources.builtin.rules import Scope

ResourceList = dict[str, str]

HUGE_PAGES: Final = "hugepages-"
COMPUTE_RESOURCES: Final = ("cpu", "memory", "ephemeral-storage")
_OBJECT_COUNTS: Final = frozenset((
    "pods", "resourcequotas", "services", "replicationcontrollers", "secrets", "configmaps", "persistentvolumeclaims",
    "services.nodeports", "services.loadbalancers",
))  # fmt: skip
_STANDARD: Final = frozenset((
    *(prefix + name for prefix in ("", "requests.", "limits.") for name in COMPUTE_RESOURCES),
    "storage", "requests.storage", *_OBJECT_COUNTS,
))  # fmt: skip
_MILLI: Final = -3
_MAX_EXPONENT: Final = 100

quantity: Final = cache_short_strings(parse_quantity)
"""Parse a decoded quantity. The result is shared and must not be modified."""


def _bounded(value: str) -> Quantity:
    """Parse a quantity, capping its exponent at 100 so that arithmetic on a value like ``1e999999999`` stays cheap."""
    parsed = quantity(value)
    if abs(parsed.exponent) <= _MAX_EXPONENT:
        return parsed
    return Quantity(parsed.sign(), _MAX_EXPONENT, parsed.format)


@cache_short_strings
def milli_value(value: str) -> int:
    """Return a quantity in thousandths, rounded away from zero."""
    parsed = _bounded(value)
    shift = parsed.exponent - _MILLI
    magnitude: int = -(-abs(parsed.number) * 10 ** max(shift, 0) // 10 ** max(-shift, 0))
    return magnitude * parsed.sign()


def whole_value(value: str) -> int:
    """Return a quantity rounded up to an integer."""
    return -(-milli_value(value) // 1000)


def exact_value(value: str) -> Fraction:
    """Return a quantity without rounding it."""
    parsed = _bounded(value)
    return parsed.number * Fraction(10) ** parsed.exponent


def round_up(resources: ResourceList | None) -> None:
    """Round each quantity up to a multiple of ``1m`` in place, as Kubernetes does when it defaults a ResourceList."""
    if resources:
        for name, value in resources.items():
            if (parsed := quantity(value)).exponent < _MILLI:
                resources[name] = str(Quantity(milli_value(value), _MILLI, parsed.format))


def add_quantities(first: str, second: str) -> str:
    """Return the sum of two quantities."""
    return str(_bounded(first).add(_bounded(second)))


def add_lists(total: ResourceList, other: Mapping[str, str]) -> None:
    """Add the quantities of ``other`` to ``total`` in place."""
    for name, value in other.items():
        total[name] = add_quantities(total[name], value) if name in total else value


def max_lists(largest: ResourceList, other: Mapping[str, str]) -> None:
    """Update ``largest`` in place to hold the larger quantity of each resource in the two lists."""
    for name, value in other.items():
        if name not in largest or quantity(value).compare(quantity(largest[name])) > 0:
            largest[name] = value


def subtract_lists(total: ResourceList, other: Mapping[str, str]) -> None:
    """Subtract the quantities of ``other`` from ``total`` in place, ignoring resources that ``total`` lacks."""
    for name in total.keys() & other.keys():
        total[name] = str(_bounded(total[name]).subtract(_bounded(other[name])))


def divide(dividend: str, divisor: str) -> float:
    """Return the ratio of two quantities. The divisor must not be zero."""
    try:
        return milli_value(dividend) / milli_value(divisor)
    except OverflowError:
        return float("inf")


def is_standard(name: str) -> bool:
    """Return whether a resource name is a standard one that needs no domain prefix, such as ``cpu`` or ``pods``."""
    return name in _STANDARD or name.removeprefix("requests.").startswith(HUGE_PAGES)


def is_native(name: str) -> bool:
    """Return whether a resource name is reserved for Kubernetes: it has no domain prefix, or one in kubernetes.io."""
    return "/" not in name or "kubernetes.io/" in name


def is_extended(name: str) -> bool:
    """Return whether a name is a valid extended resource, such as ``example.com/gpu``."""
    return not (is_native(name) or name.startswith("requests.") or names.label_key(f"requests.{name}", DEFAULT))


def can_overcommit(name: str) -> bool:
    """Return whether a container's request for a resource may be lower than its limit.

    This is true for CPU and memory, for example, but not for huge pages or extended resources.
    """
    return is_native(name) and not name.startswith(HUGE_PAGES)


def is_limit_only(name: str, kube: KubeVersion) -> bool:
    """Return whether a resource can have a limit but no request. Using one needs an alpha feature gate."""
    return name in ("pids", "swap") and kube.has(Feature.LIMIT_ONLY_RESOURCES)


def is_integer(name: str) -> bool:
    """Return whether a resource is counted in whole numbers."""
    return name in _OBJECT_COUNTS or is_extended(name)


def name_value(name: str) -> fmt.Typed:
    """Wrap a resource name so that errors show it as kube-apiserver does: ``cpu`` before 1.34, and ``"cpu"`` since."""
    return fmt.Typed(name, name)


def validate_resource_name(name: str, path: FieldPath, scope: Scope) -> Iterator[FieldError]:
    """Validate that a resource name is standard or domain-qualified."""
    if messages := names.label_key(name, scope.kube):
        yield from (errors.invalid(path, name_value(name), message) for message in messages)
    elif "/" not in name and not is_standard(name):
        yield errors.invalid(path, name_value(name), "must be a standard resource type or fully qualified")


def validate_container_resource_name(name: str, path: FieldPath, scope: Scope) -> Iterator[FieldError]:
    """Validate a resource name in a container's requests or limits, such as ``cpu`` or ``example.com/gpu``."""
    if name in COMPUTE_RESOURCES:
        return
    yield from validate_resource_name(name, path, scope)
    if "/" not in name and not name.startswith(HUGE_PAGES):
        yield errors.invalid(path, name_value(name), "must be a standard resource for containers")
    elif not is_native(name) and not is_extended(name):
        yield errors.invalid(path, name_value(name), "doesn't follow extended resource name standard")


def validate_resource_quantity(name: str, value: str, path: FieldPath) -> Iterator[FieldError]:
    """Validate that a quantity is not negative, and is an integer if resource ``name`` is indivisible, like GPUs."""
    if quantity(value).number < 0:
        yield errors.invalid(path, value, "must be greater than or equal to 0")
    if is_integer(name) and milli_value(value) % 1000:
        yield errors.invalid(path, quantity_struct(value), "must be an integer")


def quantity_struct(value: str) -> fmt.Typed:
    """Wrap a quantity so that errors show it as kube-apiserver does.

    Newer releases print ``"100m"``, for example, and older ones print the Go struct, ``resource.Quantity{...}``.
    """
    parsed = quantity(value)
    amount = f"i:resource.int64Amount{{value:{parsed.number}, scale:{parsed.exponent}}}"
    rest = f'd:resource.infDecAmount{{Dec:(*inf.Dec)(nil)}}, s:"{value}", Format:"{parsed.format}"'
    return fmt.Typed(value, f"resource.Quantity{{{amount}, {rest}}}")


def fractional_byte_warnings(resources: Mapping[str, str], path: FieldPath) -> Iterator[str]:
    """Warn about amounts of memory or storage that are not whole bytes, such as ``100m``."""
    for name in ("memory", "ephemeral-storage", "storage"):
        if (value := resources.get(name)) and milli_value(value) % 1000:
            yield field_warning(path.key(name), f'fractional byte value "{value}" is invalid, must be an integer')


NON_NEGATIVE_QUANTITY: Final = invalid_if(
    lambda value: quantity(value).number < 0, "must be greater than or equal to 0"
)
POSITIVE_QUANTITY: Final = invalid_if(lambda value: quantity(value).number <= 0, "must be greater than zero")
