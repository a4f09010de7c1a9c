"""Validates the spec of ResourceSlices, in the form that v1 and v1beta2 have."""

import re
from collections.abc import Iterator
from decimal import Decimal
from itertools import pairwise
from typing import Final

from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.errors import FieldError
from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.paths import FieldPath
from crdkit.apimachinery.meta.quantity import Quantity, parse_quantity
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apimachinery.scheme.feature_gates import is_enabled
from crdkit.apiserver.resources.builtin.checks import (
    DNS_LABEL,
    DNS_SUBDOMAIN,
    LABEL_VALUE,
    POSITIVE,
    QUALIFIED_NAME,
    invalid_if,
    max_bytes,
    max_items,
)
from crdkit.apiserver.resources.builtin.declarative import declared, declared_union
from crdkit.apiserver.resources.builtin.field_types.node_selectors import NODE_SELECTOR
from crdkit.apiserver.resources.builtin.field_types.resource_lists import (
    NON_NEGATIVE_QUANTITY,
    add_quantities,
    exact_value,
    milli_value,
    whole_value,
)
from crdkit.apiserver.resources.builtin.fields import items
from crdkit.apiserver.resources.builtin.rules import (
    Check,
    Required,
    Scope,
    all_of,
    each,
    first_failure,
    repeated,
    since,
    struct,
)
from crdkit.apiserver.resources.resource.common import (
    BINDING_CONDITIONS,
    DRIVER,
    POOL,
    SKIPPED_OPERATIONS,
    TAINT_EFFECT,
    declared_set_of,
    list_of,
    map_of,
    set_of,
    validate_attribute_name,
)

_NUMBER: Final = "(0|[1-9][0-9]*)"
_PRERELEASE: Final = "(?!0[0-9]++(?![-A-Za-z]))[-0-9A-Za-z]++"
_SEMVER: Final = re.compile(
    rf"{_NUMBER}\.{_NUMBER}\.{_NUMBER}(-{_PRERELEASE}(?>\.{_PRERELEASE})*+)?(\+[-0-9A-Za-z]++(?>\.[-0-9A-Za-z]++)*+)?"
)
_NODE_FIELDS: Final = ("nodeName", "nodeSelector", "allNodes")
_FRACTIONS_GATE: Final = "DRAFractionalCapacityRange"
_RANGE_FIELDS: Final = ("default", "min", "max", "step")
_LIST_VALUES: Final = ("ints", "bools", "strings", "versions")
_MAX_ATTRIBUTE_VALUES: Final = 48
_MAX_DIGITS: Final = 18
_MAX_INT64: Final = 2**63 - 1
_PER_DEVICE: Final = "`perDeviceNodeSelection` is set to true in the ResourceSlice spec"


def _exactly_one(
    obj: JsonObject, path: FieldPath, fields: tuple[str, ...], detail: str, many: str
) -> Iterator[FieldError]:
    chosen = [f"`{name}`" for name in fields if obj.get(name) not in (None, "", False)]
    if not chosen:
        yield errors.required(path, detail)
    elif len(chosen) > 1:
        yield errors.invalid(path, f"{{{', '.join(chosen)}}}", detail + many)


def _validate_node_selection(spec: JsonObject, path: FieldPath, scope: Scope) -> Iterator[FieldError]:
    detail = "exactly one of `nodeName`, `nodeSelector`, `allNodes`, `perDeviceNodeSelection` is required"
    yield from _exactly_one(
        spec, path, (*_NODE_FIELDS, "perDeviceNodeSelection"), detail, ", but multiple fields are set"
    )
    for device, device_path in items(spec, "devices", path):
        if spec.get("perDeviceNodeSelection"):
            yield from _DEVICE_NODES(device, device_path, scope)
            detail = f"exactly one of `nodeName`, `nodeSelector`, or `allNodes` is required when {_PER_DEVICE}"
            yield from _exactly_one(device, device_path, _NODE_FIELDS, detail, "")
        elif not device.keys().isdisjoint(_NODE_FIELDS):
            detail = f"`nodeName`, `nodeSelector` and `allNodes` can only be set if {_PER_DEVICE}"
            yield errors.invalid(device_path, None, detail)


def _validate_counters_in_one_slice(spec: JsonObject, path: FieldPath, _scope: Scope) -> Iterator[FieldError]:
    """Validate the counters of releases in which devices consume those of their own slice."""
    shared = {entry["name"]: entry.get("counters", {}) for entry in spec.get("sharedCounters", ())}
    if (total := sum(map(len, shared.values()))) > 32:
        yield errors.invalid(path / "sharedCounters", total, "the total number of shared counters must not exceed 32")
    total = 0
    for device, device_path in items(spec, "devices", path):
        consumed = items(device, "consumesCounters", device_path)
        total += (count := sum(len(entry.get("counters", ())) for entry, _ in consumed))
        if count > 32:
            yield errors.invalid(device_path, count, "the total number of counters must not exceed 32")
        for consumption, consumption_path in consumed:
            detail = "must reference a counter%s defined in the ResourceSlice sharedCounters"
            if (name := consumption["counterSet"]) not in shared:
                yield errors.invalid(consumption_path / "counterSet", name, detail % "Set")
                continue
            for counter in sorted(consumption.get("counters", {}).keys() - shared[name].keys()):
                yield errors.invalid(consumption_path / "counters", counter, detail % "")
    if total > 1024:
        yield errors.invalid(path / "devices", total, "the total number of counters in devices must not exceed 1024")


def _validate_separate_counters(spec: JsonObject, path: FieldPath, scope: Scope) -> Iterator[FieldError]:
    devices = spec.get("devices") or ()
    if devices and "sharedCounters" in spec:
        yield errors.invalid(path, "", "only one of `sharedCounters` or `devices` is allowed")
    if any(map(_uses_advanced_features, devices)):
        yield from max_items(64)(devices, path / "devices", scope)


def _validate_capacities(device: JsonObject, path: FieldPath, scope: Scope) -> Iterator[FieldError]:
    if (total := len(device.get("attributes", ())) + len(device.get("capacity", ()))) > 32:
        yield errors.invalid(path, total, "the total number of attributes and capacities must not exceed 32")
    for name, capacity in device.get("capacity", {}).items():
        if (policy := capacity.get("requestPolicy")) is None:
            continue
        policy_path = (path / "capacity").key(name) / "requestPolicy"
        kinds = [kind for kind in ("validValues", "validRange") if kind in policy]
        if not device.get("allowMultipleAllocations"):
            yield errors.forbidden(policy_path, "allowMultipleAllocations must be true")
        elif len(kinds) > 1:
            detail = (
                'exactly one policy can be specified, cannot specify "validValues" and "validRange" at the same time'
            )
            yield errors.forbidden(policy_path, detail)
        elif kinds and policy.get("default") is None:
            yield errors.required(policy_path / "default", f"required when {kinds[0]} is defined")
        elif "validValues" in policy:
            yield from _validate_values(policy, capacity["value"], policy_path / "validValues", scope)
        elif kinds:
            yield from _validate_range(
                policy["validRange"], policy["default"], capacity["value"], policy_path / "validRange", scope
            )


def _validate_values(policy: JsonObject, capacity: str, path: FieldPath, scope: Scope) -> Iterator[FieldError]:
    values = policy["validValues"]
    amounts = [exact_value(value) for value in values]
    yield from max_items(10)(values, path, scope)
    for index, (earlier, later) in enumerate(pairwise(amounts), 1):
        if earlier > later:
            yield errors.invalid(path.index(index), values[index], "values must be sorted in ascending order")
    for index, amount in enumerate(amounts):
        if amount > exact_value(capacity):
            yield errors.invalid(path.index(index), values[index], f"option is larger than capacity value: {capacity}")
    for index, text in repeated(_comparable_text(value, scope.kube) for value in values):
        yield errors.duplicate(path.index(index), text)
    if exact_value(policy["default"]) not in amounts:
        yield errors.invalid(path, policy["default"], "default value is not valid according to the requestPolicy")


def _validate_range(
    bounds: JsonObject, default: str, capacity: str, path: FieldPath, scope: Scope
) -> Iterator[FieldError]:
    if (low := bounds.get("min")) is None:
        yield errors.required(path / "min", "required when validRange is defined")
        return
    high = bounds.get("max")
    at_default = scope.kube.has(Feature.CAPACITY_DEFAULT_ERROR_PATH)
    for field, value, smaller, larger, detail in (
        ("min", low, low, capacity, f"min is larger than capacity value: {capacity}"),
        ("default" if at_default else "min", default, low, default, f"default is less than min: {low}"),
        ("max", low, low, high, f"min is larger than max: {high}"),
        ("max", high, high, capacity, f"max is larger than capacity value: {capacity}"),
        ("default" if at_default else "max", default, default, high, f"default is more than max: {high}"),
    ):
        if smaller and larger and exact_value(smaller) > exact_value(larger):
            yield errors.invalid(path / field, value, detail)
    yield from _validate_steps({"default": default} | bounds, capacity, path, scope)


def _validate_steps(bounds: JsonObject, capacity: str, path: FieldPath, scope: Scope) -> Iterator[FieldError]:
    """Validate that the ``default`` and ``max`` in ``bounds`` are a whole number of steps from its ``min``."""
    amounts = {name: exact_value(bounds[name]) for name in _RANGE_FIELDS if bounds.get(name)}
    is_fractional = is_enabled(_FRACTIONS_GATE, scope.kube) and any(amount % 1 for amount in amounts.values())
    if is_fractional and (found := list(_IN_THOUSANDTHS(bounds, path, scope))):
        yield from found
        return
    if "step" not in amounts:
        return
    low, step = bounds["min"], bounds["step"]
    if amounts["step"] <= 0:
        yield errors.invalid(path / "step", step, "must be greater than zero")
        return
    if amounts["min"] + amounts["step"] > exact_value(capacity):
        detail = f"one step {add_quantities(low, step)} is larger than capacity value: {capacity}"
        yield errors.invalid(path / "step", step, detail)
    if not is_fractional and (found := list(_IN_INT64(bounds, path, scope))):
        yield from found
        return
    rounded = milli_value if is_fractional else whole_value
    for value in (bounds["default"], bounds.get("max")):
        if value and (rounded(value) - rounded(low)) % rounded(step):
            yield errors.invalid(path / "step", value, f"value is not a multiple of a given step ({step}) from ({low})")


def _fits_thousandths(value: str) -> bool:
    thousandths = exact_value(value) * 1000
    return thousandths.denominator == 1 and abs(thousandths) <= _MAX_INT64


def _comparable_text(value: str, kube: KubeVersion) -> str:
    """Return the text by which a release finds a repeated quantity, such as ``1``, ``0.100`` or ``100m``."""
    if not is_enabled(_FRACTIONS_GATE, kube):
        return str(whole_value(value))
    parsed = parse_quantity(value)
    if kube.has(Feature.STRICT_DEVICE_VALUES):
        return str(Quantity(parsed.number, parsed.exponent))
    if parsed.exponent >= 0:
        return str(whole_value(value))
    return f"{Decimal(parsed.number).scaleb(parsed.exponent):f}"


def _validate_single_value(attribute: JsonObject, path: FieldPath, scope: Scope) -> Iterator[FieldError]:
    if not attribute and not scope.kube.has(Feature.DEVICE_ATTRIBUTE_WORDING):
        yield errors.required(path, "exactly one value must be specified")
    elif len(attribute) != 1:
        yield errors.invalid(path, attribute or "", "exactly one value must be specified")


def _validate_version(version: str, path: FieldPath, scope: Scope) -> Iterator[FieldError]:
    detail = "must be a string compatible with semver.org spec 2.0.0"
    is_valid = bool(_SEMVER.fullmatch(version))
    if scope.kube.has(Feature.STRICT_DEVICE_VALUES):
        detail += f", with at most {_MAX_DIGITS} digits in numbers"
        parts = version.partition("+")[0].replace("-", ".", 1).split(".")
        is_valid = is_valid and not any(part.isdigit() and len(part) > _MAX_DIGITS for part in parts)
    if not is_valid:
        yield errors.invalid(path, version, detail)


def _validate_single_term(selector: JsonObject, path: FieldPath, scope: Scope) -> Iterator[FieldError]:
    check = invalid_if(
        lambda terms: len(terms or ()) != 1, "must have exactly one node selector term", "[]core.v1.NodeSelectorTerm"
    )
    yield from check(selector.get("nodeSelectorTerms"), path / "nodeSelectorTerms", scope)


def _validate_value_count(device: JsonObject, path: FieldPath, _scope: Scope) -> Iterator[FieldError]:
    total = sum(max(_list_length(attribute), 1) for attribute in device.get("attributes", {}).values())
    if total > _MAX_ATTRIBUTE_VALUES:
        detail = f"the total number of attribute values must not exceed {_MAX_ATTRIBUTE_VALUES}"
        yield errors.invalid(path, total, detail)


def _list_length(attribute: JsonObject) -> int:
    return sum(len(attribute.get(name, ())) for name in _LIST_VALUES)


def _uses_advanced_features(device: JsonObject) -> bool:
    has_lists = any(map(_list_length, device.get("attributes", {}).values()))
    return has_lists or "taints" in device or "consumesCounters" in device


_THOUSANDTHS: Final = invalid_if(
    lambda value: not _fits_thousandths(value), "value cannot be represented as a milli value"
)
_INT64: Final = all_of(
    invalid_if(lambda value: exact_value(value) < 0, "must be greater than or equal to 0"),
    invalid_if(lambda value: exact_value(value) > _MAX_INT64, f"must not be larger than {_MAX_INT64}"),
)
_IN_THOUSANDTHS: Final = struct(**dict.fromkeys(_RANGE_FIELDS, _THOUSANDTHS))
_IN_INT64: Final = since(Feature.CAPACITY_RANGE_FITS_INT64, struct(**dict.fromkeys(_RANGE_FIELDS, _INT64)))
_ONE_VALUE: Final = since(
    Feature.DECLARATIVE_ERRORS,
    declared_union("int", "bool", "string", "version", *_LIST_VALUES),
    before=_validate_single_value,
)
_TRUE: Final = invalid_if(lambda value: not value, "must be either unset or set to true")
_VERSION: Final = all_of(_validate_version, max_bytes(64))
_NOT_EMPTY: Final = invalid_if(lambda values: not values, "must not be empty if specified")
_ATTRIBUTE: Final = struct(
    _ONE_VALUE,
    string=max_bytes(64),
    version=_VERSION,
    bools=_NOT_EMPTY,
    ints=_NOT_EMPTY,
    strings=all_of(_NOT_EMPTY, each(declared(max_bytes(64)))),
    versions=all_of(_NOT_EMPTY, each(_VERSION)),
)
_AMOUNT: Final = struct(value=declared(NON_NEGATIVE_QUANTITY))


def _counters(check: Check) -> Required:
    counter = since(Feature.STRICT_DEVICE_VALUES, check)
    return Required(since(Feature.SEPARATE_COUNTER_SLICES, max_items(32)), map_of(DNS_LABEL, counter))


_COUNTER_SET: Final = struct(name=Required(DNS_LABEL), counters=_counters(_AMOUNT))
_CONSUMPTION: Final = struct(
    counterSet=Required(DNS_LABEL), counters=_counters(all_of(declared_union("value", "valueFrom"), _AMOUNT))
)
TAINT: Final = struct(key=QUALIFIED_NAME, value=LABEL_VALUE, effect=Required(TAINT_EFFECT))
_DEVICE_NODES: Final = struct(
    nodeName=first_failure(invalid_if(lambda name: not name, "must not be empty"), DNS_SUBDOMAIN),
    nodeSelector=all_of(NODE_SELECTOR, since(Feature.STRICT_DEVICE_VALUES, _validate_single_term)),
    allNodes=_TRUE,
)
_DEVICE: Final = struct(
    _validate_capacities,
    since(Feature.STRICT_DEVICE_VALUES, _validate_value_count),
    BINDING_CONDITIONS,
    name=DNS_LABEL,
    attributes=map_of(validate_attribute_name, _ATTRIBUTE),
    capacity=map_of(validate_attribute_name),
    taints=since(Feature.DEVICE_TAINT_EFFECT_NONE, list_of(16, TAINT), list_of(4, TAINT)),
    consumesCounters=since(
        Feature.SEPARATE_COUNTER_SLICES,
        declared_set_of(2, _CONSUMPTION, "counterSet"),
        set_of(32, _CONSUMPTION, "counterSet"),
    ),
)
SLICE_SPEC: Final = struct(
    _validate_node_selection,
    since(Feature.SEPARATE_COUNTER_SLICES, _validate_separate_counters, _validate_counters_in_one_slice),
    driver=DRIVER,
    pool=struct(
        name=POOL,
        resourceSliceCount=POSITIVE,
        generation=invalid_if(lambda generation: generation < 0, "must be greater than or equal to zero"),
    ),
    nodeName=first_failure(
        invalid_if(lambda name: not name, "must be either unset or set to a non-empty string"), DNS_SUBDOMAIN
    ),
    nodeSelector=all_of(NODE_SELECTOR, _validate_single_term),
    allNodes=_TRUE,
    perDeviceNodeSelection=_TRUE,
    skipNodeOperations=SKIPPED_OPERATIONS,
    devices=set_of(128, _DEVICE, "name"),
    sharedCounters=since(
        Feature.SEPARATE_COUNTER_SLICES, declared_set_of(8, _COUNTER_SET, "name"), set_of(32, _COUNTER_SET, "name")
    ),
)
