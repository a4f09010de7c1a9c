"""Validation of the status conditions of built-in kinds."""

from __future__ import annotations

import re
from collections.abc import Iterator
from typing import Final

from crdkit.meta import errors
from crdkit.meta.errors import FieldError
from crdkit.meta.features import Feature
from crdkit.meta.paths import FieldPath
from crdkit.meta.types import JsonObject
from crdkit.meta.validation import names
from crdkit.meta.version import KubeVersion

_STATES: Final = ("True", "False", "Unknown")
_REASON_LIMIT: Final = 1024
_MESSAGE_LIMIT: Final = 32 * 1024
_REASON: Final = re.compile(r"[A-Za-z]([A-Za-z0-9_,:]*[A-Za-z0-9_])?")
_INVALID_REASON: Final = (
    "a condition reason must start with alphabetic character, optionally followed by a string of alphanumeric "
    "characters or '_,:', and must end with an alphanumeric character or '_' (e.g. 'my_name',  or 'MY_NAME',  or "
    "'MyName',  or 'ReasonA,ReasonB',  or 'ReasonA:ReasonB', regex used for validation is "
    "'[A-Za-z]([A-Za-z0-9_,:]*[A-Za-z0-9_])?')"
)


def validate_conditions(conditions: list[JsonObject], path: FieldPath, kube: KubeVersion) -> Iterator[FieldError]:
    """Validate a list of ``metav1.Condition``."""
    seen: set[str] = set()
    for position, condition in enumerate(conditions):
        item_path = path.index(position)
        if condition["type"] in seen:
            duplicate_path = item_path if kube.has(Feature.REQUIRED_CONDITION_FIELDS) else item_path / "type"
            yield errors.duplicate(duplicate_path, condition["type"])
        seen.add(condition["type"])
        yield from _validate_condition(condition, item_path, kube)


def _validate_type_and_status(condition: JsonObject, path: FieldPath, kube: KubeVersion) -> Iterator[FieldError]:
    reports_required = kube.has(Feature.REQUIRED_CONDITION_FIELDS)
    if reports_required and not condition["type"]:
        yield errors.required(path / "type", "is required")
    else:
        for message in names.label_key(condition["type"], kube):
            yield errors.invalid(path / "type", condition["type"], message)
    if reports_required and not condition["status"]:
        yield errors.required(path / "status")
    elif condition["status"] not in _STATES:
        yield errors.not_supported(path / "status", condition["status"], sorted(_STATES))


def _validate_condition(condition: JsonObject, path: FieldPath, kube: KubeVersion) -> Iterator[FieldError]:
    yield from _validate_type_and_status(condition, path, kube)
    if (generation := condition.get("observedGeneration", 0)) < 0:
        yield errors.invalid(path / "observedGeneration", generation, "must be greater than or equal to zero")
    missing = "" if kube.has(Feature.SHORT_ERROR_DETAILS) else "must be set"
    if condition.get("lastTransitionTime") is None:
        yield errors.required(path / "lastTransitionTime", missing)
    if not (reason := condition["reason"]):
        yield errors.required(path / "reason", missing)
    elif not _REASON.fullmatch(reason):
        yield errors.invalid(path / "reason", reason, _INVALID_REASON)
    if len(reason) > _REASON_LIMIT:
        yield errors.too_long(path / "reason", _REASON_LIMIT, kube)
    if len(condition["message"]) > _MESSAGE_LIMIT:
        yield errors.too_long(path / "message", _MESSAGE_LIMIT, kube)
