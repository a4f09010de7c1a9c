"""Checks that several kinds of dynamic resource allocation share: names, bounded collections and configuration."""

import re
from collections.abc import Iterator
from typing import Final

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.errors import FieldError
from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.paths import FieldPath
from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apiserver.resources.builtin.checks import (
    DNS_SUBDOMAIN,
    QUALIFIED_NAME,
    invalid_if,
    max_bytes,
    max_items,
    one_of,
)
from crdkit.apiserver.resources.builtin.declarative import declared, declared_unique
from crdkit.apiserver.resources.builtin.field_types.driver_names import DECLARED_DRIVER_NAME
from crdkit.apiserver.resources.builtin.fields import items
from crdkit.apiserver.resources.builtin.rules import (
    Check,
    Scope,
    all_of,
    distinct,
    each,
    first_failure,
    must_set,
    not_empty,
    since,
    struct,
    unique,
)
from crdkit.apiserver.resources.core.pod.validation.volume_sources import CSI_DRIVER_NAME
from crdkit.apiserver.resources.resource.selectors import validate_expression

_MAX_DATA_BYTES: Final = 10 * 1024
_NOT_IDENTIFIER: Final = (
    "a valid C identifier must start with alphabetic character or '_', followed by a string of alphanumeric characters "
    "or '_' (e.g. 'my_name',  or 'MY_NAME',  or 'MyName', regex used for validation is '[A-Za-z_][A-Za-z0-9_]*')"
)
_IDENTIFIER: Final = all_of(
    max_bytes(32), invalid_if(lambda name: not re.fullmatch("[A-Za-z_][A-Za-z0-9_]*", name), _NOT_IDENTIFIER)
)

DRIVER: Final = CSI_DRIVER_NAME.check
DECLARED_DRIVER: Final = declared(DECLARED_DRIVER_NAME, before=DRIVER)
POOL: Final = not_empty(
    max_bytes(253), lambda name, path, scope: each(DNS_SUBDOMAIN, indexed=False)(name.split("/"), path, scope)
)
TAINT_EFFECT: Final = since(
    Feature.DEVICE_TAINT_EFFECT_NONE, one_of("NoExecute", "NoSchedule", "None"), one_of("NoExecute", "NoSchedule")
)


def list_of(limit: int, *checks: Check) -> Check:
    """Return a check that a list has at most ``limit`` items and, if so, that each passes ``checks``."""
    return first_failure(max_items(limit), each(*checks))


def set_of(limit: int, check: Check, key: str = "") -> Check:
    """Return a check like `list_of` that also rejects repeated items, or objects with the same ``key``."""
    duplicates = since(Feature.DEVICE_ERROR_PATHS, unique(key, at_item=True), unique(key)) if key else distinct
    return first_failure(max_items(limit), all_of(each(check), duplicates))


def declared_set_of(limit: int, check: Check, key: str) -> Check:
    """Return a check like `set_of` for a list whose duplicates declarative validation reports with the whole item."""
    current = first_failure(declared(max_items(limit)), all_of(each(check), declared_unique(key)))
    return since(Feature.DECLARATIVE_ERRORS, current, before=set_of(limit, check, key))


def map_of(check_key: Check, *checks: Check) -> Check:
    """Return a check of a map's keys and values."""

    def validate(entries: JsonObject, path: FieldPath, scope: Scope) -> Iterator[FieldError]:
        for key, value in entries.items():
            yield from check_key(key, path if scope.kube.has(Feature.DEVICE_KEY_ERROR_PATHS) else path.key(key), scope)
            yield from all_of(*checks)(value, path.key(key), scope)

    return validate


def validate_attribute_name(name: str, path: FieldPath, scope: Scope) -> Iterator[FieldError]:
    """Validate the name of an attribute or capacity: an identifier, optionally after a domain and a slash."""
    match name.split("/"):
        case [""]:
            yield errors.required(path, "name required")
        case [identifier]:
            yield from _IDENTIFIER(identifier, path, scope)
        case [domain, identifier]:
            yield from not_empty(DRIVER, detail="the domain must not be empty")(domain, path, scope)
            yield from not_empty(_IDENTIFIER, detail="the name must not be empty")(identifier, path, scope)
        case _ if scope.kube.has(Feature.STRICT_DEVICE_VALUES):
            yield errors.invalid(path, name, "must not contain more than one slash")


def validate_json_object(value: Json, path: FieldPath, scope: Scope) -> Iterator[FieldError]:
    """Validate the opaque data of a driver, which must be a JSON object of at most 10 KiB."""
    if len(json.encode(value)) > _MAX_DATA_BYTES:
        yield errors.too_long(path, _MAX_DATA_BYTES, scope.kube)
    elif not isinstance(value, dict):
        yield errors.invalid(path, "<value omitted>", "must be a valid JSON object")


def _pair_binding_conditions(obj: JsonObject, path: FieldPath, _scope: Scope) -> Iterator[FieldError]:
    success, failure = "bindingConditions", "bindingFailureConditions"
    conditions = set(obj.get(success, ()))
    for condition, item_path in items(obj, failure, path):
        if condition in conditions:
            yield errors.invalid(item_path, condition, f"{failure} must not overlap with {success}")
    for missing, present in ((success, failure), (failure, success)):
        if present in obj and missing not in obj:
            yield errors.invalid(path / missing, None, f"{missing} are required to use {present}")


def _skips_only_preparation(operations: list[str]) -> bool:
    return "NodePrepareResources" in operations and {"NodeUnprepareResources", "*"}.isdisjoint(operations)


SKIPPED_OPERATIONS: Final = all_of(
    invalid_if(
        _skips_only_preparation, "NodePrepareResources cannot be skipped unless NodeUnprepareResources is also skipped"
    ),
    declared(all_of(distinct, each(one_of("*", "NodePrepareResources", "NodeUnprepareResources")))),
)
BINDING_CONDITIONS: Final = struct(
    _pair_binding_conditions,
    bindingConditions=set_of(4, QUALIFIED_NAME),
    bindingFailureConditions=set_of(4, QUALIFIED_NAME),
)
SELECTORS: Final = list_of(32, struct(must_set("cel"), cel=struct(expression=validate_expression)))
CONFIGURATION: Final = struct(
    must_set("opaque"), opaque=struct(must_set("parameters"), driver=DECLARED_DRIVER, parameters=validate_json_object)
)
