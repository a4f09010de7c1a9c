"""Validation of the status conditions of built-in kinds."""

import re
from collections.abc import Iterator
from typing import Final

from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.errors import FieldError
from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.paths import FieldPath
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apiserver.resources.builtin.checks import NON_NEGATIVE, QUALIFIED_NAME, invalid_if, max_characters, one_of
from crdkit.apiserver.resources.builtin.declarative import declared, declared_required, declared_unique
from crdkit.apiserver.resources.builtin.rules import (
    Always,
    Scope,
    all_of,
    each,
    first_failure,
    not_empty,
    since,
    struct,
)

_REASON: Final = re.compile(r"[A-Za-z]([A-Za-z0-9_,:]*[A-Za-z0-9_])?")
_INVALID_REASON: Final = (
    "a condition reason must start with alphabetic character, optionally followed by a string of alphanumeric "
    "characters or '_,:', and must end with an alphanumeric character or '_' (e.g. 'my_name',  or 'MY_NAME',  or "
    "'MyName',  or 'ReasonA,ReasonB',  or 'ReasonA:ReasonB', regex used for validation is "
    "'[A-Za-z]([A-Za-z0-9_,:]*[A-Za-z0-9_])?')"
)


def validate_conditions(conditions: list[JsonObject], path: FieldPath, scope: Scope) -> Iterator[FieldError]:
    """Validate a list of ``metav1.Condition``."""
    if scope.kube.has(Feature.MORE_DECLARATIVE_ERRORS):
        yield from _DECLARED_CONDITIONS(conditions, path, scope)
        return
    seen: set[str] = set()
    for position, condition in enumerate(conditions):
        item_path = path.index(position)
        if condition["type"] in seen:
            duplicate_path = item_path if scope.kube.has(Feature.REQUIRED_CONDITION_FIELDS) else item_path / "type"
            yield errors.duplicate(duplicate_path, condition["type"])
        seen.add(condition["type"])
        yield from _CONDITION(condition, item_path, scope)


CONDITION_STATUS: Final = one_of("False", "True", "Unknown")
_MUST_BE_SET: Final = since(Feature.SHORT_ERROR_DETAILS, not_empty(), before=not_empty(detail="must be set"))
_REASON_FORMAT: Final = invalid_if(lambda reason: not _REASON.fullmatch(reason), _INVALID_REASON)
_CONDITION: Final = struct(
    type=first_failure(since(Feature.REQUIRED_CONDITION_FIELDS, not_empty(detail="is required")), QUALIFIED_NAME),
    status=first_failure(since(Feature.REQUIRED_CONDITION_FIELDS, not_empty()), CONDITION_STATUS),
    observedGeneration=invalid_if(lambda generation: generation < 0, "must be greater than or equal to zero"),
    lastTransitionTime=Always(_MUST_BE_SET),
    reason=all_of(first_failure(_MUST_BE_SET, _REASON_FORMAT), max_characters(1024)),
    message=max_characters(32 * 1024),
)
_DECLARED_CONDITIONS: Final = all_of(
    declared_unique("type"),
    each(
        struct(
            type=declared_required(QUALIFIED_NAME),
            status=declared_required(declared(CONDITION_STATUS)),
            observedGeneration=declared(NON_NEGATIVE),
            lastTransitionTime=declared_required(),
            reason=declared_required(_REASON_FORMAT, max_characters(1024)),
            message=max_characters(32 * 1024),
        )
    ),
)
