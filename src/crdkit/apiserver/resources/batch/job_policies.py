"""Validation of a Job's pod failure policy (KEP-3329) and success policy (KEP-3998)."""

from collections.abc import Iterable, Iterator
from typing import Final

from crdkit.apimachinery.gocompat import fmt
from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.errors import FieldError
from crdkit.apimachinery.meta.paths import FieldPath
from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.scheme.error_values import error_value
from crdkit.apiserver.resources.batch.indexes import IndexesError, parse_indexes
from crdkit.apiserver.resources.builtin.checks import (
    NON_NEGATIVE,
    QUALIFIED_NAME,
    invalid_if,
    max_characters,
    max_items,
    one_of,
)
from crdkit.apiserver.resources.builtin.field_types.conditions import CONDITION_STATUS
from crdkit.apiserver.resources.builtin.rules import (
    Check,
    Required,
    Scope,
    all_of,
    each,
    each_unique,
    first_failure,
    not_empty,
    struct,
)


@record(frozen=False)
class _JobScope(Scope):
    spec: JsonObject
    container_names: set[str]


def validate_policies(spec: JsonObject, path: FieldPath, scope: Scope) -> Iterable[FieldError]:
    """Validate the ``podFailurePolicy`` and ``successPolicy`` of a JobSpec."""
    pod_spec = spec["template"]["spec"]
    containers = {item["name"] for name in ("containers", "initContainers") for item in pod_spec.get(name) or ()}
    return _POLICIES(spec, path, _JobScope(scope.kube, spec, containers))


def _validate_fail_index(action: str, path: FieldPath, scope: _JobScope) -> Iterator[FieldError]:
    if action == "FailIndex" and "backoffLimitPerIndex" not in scope.spec:
        yield errors.invalid(path, action, "requires the backoffLimitPerIndex to be set")


def _validate_one_trigger(rule: JsonObject, path: FieldPath, _scope: Scope) -> Iterator[FieldError]:
    exit_codes, patterns = rule.get("onExitCodes"), rule.get("onPodConditions")
    if exit_codes and patterns:
        yield errors.invalid(path, errors.OMITTED, "specifying both OnExitCodes and OnPodConditions is not supported")
    elif not exit_codes and not patterns:
        yield errors.invalid(path, errors.OMITTED, "specifying one of OnExitCodes and OnPodConditions is required")


def _validate_container_name(name: str, path: FieldPath, scope: _JobScope) -> Iterator[FieldError]:
    if name not in scope.container_names:
        yield errors.invalid(path, name, "must be one of the container or initContainer names in the pod template")


def _validate_exit_codes(requirement: JsonObject, path: FieldPath, scope: Scope) -> Iterator[FieldError]:
    codes, path = requirement["values"] or [], path / "values"
    failure = invalid_if(
        lambda code: code == 0 and requirement["operator"] == "In", "must not be 0 for the In operator"
    )
    yield from each_unique(failure)(codes, path, scope)
    if not codes or codes != sorted(codes):
        detail = "must be ordered" if codes else "at least one value is required"
        yield errors.invalid(path, error_value("[]int32", requirement["values"], scope.kube), detail)


def _validate_is_indexed(policy: JsonObject, path: FieldPath, scope: _JobScope) -> Iterator[FieldError]:
    if scope.spec.get("completionMode") != "Indexed":
        value = error_value("batch.v1.SuccessPolicy", policy, scope.kube)
        yield errors.invalid(path, value, "requires indexed completion mode")


def _validate_success_rule(rule: JsonObject, path: FieldPath, scope: _JobScope) -> Iterator[FieldError]:
    if (completions := scope.spec.get("completions")) is None:
        return
    if not rule:
        yield errors.required(path, "at least one of succeededCount or succeededIndexes must be specified")
    limits = {"specified completions": completions}
    if (indexes := rule.get("succeededIndexes")) is not None:
        yield from max_characters(64 * 1024)(indexes, path / "succeededIndexes", scope)
        intervals = []
        try:
            intervals = parse_indexes(indexes, completions)
        except IndexesError as error:
            yield errors.invalid(path / "succeededIndexes", indexes, f"error parsing succeededIndexes: {error}")
        limits["indexes in the specified succeededIndexes field"] = sum(map(len, intervals))
    yield from NON_NEGATIVE(rule.get("succeededCount", 0), path / "succeededCount", scope)
    for counted, limit in limits.items():
        if rule.get("succeededCount", limit) > limit:
            detail = f"must be less than or equal to {limit} (the number of {counted})"
            yield errors.invalid(path / "succeededCount", rule["succeededCount"], detail)


def _required_choice(*choices: str) -> Check:
    return not_empty(one_of(*choices), detail=f"valid values: [{' '.join(map(fmt.quote, choices))}]")


_FAILURE_RULE: Final = struct(
    _validate_one_trigger,
    action=all_of(_required_choice("Count", "FailIndex", "FailJob", "Ignore"), _validate_fail_index),
    onExitCodes=struct(
        _validate_exit_codes,
        operator=_required_choice("In", "NotIn"),
        containerName=_validate_container_name,
        values=max_items(255),
    ),
    onPodConditions=all_of(max_items(20), each(struct(type=QUALIFIED_NAME, status=CONDITION_STATUS))),
)
_SUCCESS_RULES: Final = Required(
    max_items(20),
    each(_validate_success_rule),
    detail="at least one rules must be specified when the successPolicy is specified",
)
_POLICIES: Final = struct(
    podFailurePolicy=struct(rules=all_of(max_items(20), each(_FAILURE_RULE))),
    successPolicy=first_failure(_validate_is_indexed, struct(rules=_SUCCESS_RULES)),
)
