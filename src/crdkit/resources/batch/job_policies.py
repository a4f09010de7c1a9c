"""Validation of a Job's pod failure policy (KEP-3329) and success policy (KEP-3998)."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import Final

from crdkit.gocompat import fmt
from crdkit.meta import errors
from crdkit.meta.errors import FieldError
from crdkit.meta.paths import FieldPath
from crdkit.meta.types import Json, JsonObject
from crdkit.meta.validation import names
from crdkit.meta.version import KubeVersion
from crdkit.resources.batch.indexes import IndexesError, parse_indexes
from crdkit.resources.builtin.checks import enum_field, non_negative
from crdkit.scheme.error_values import error_value

_MAX_RULES: Final = 20
_MAX_PATTERNS: Final = 20
_MAX_EXIT_CODES: Final = 255
_MAX_INDEXES_LENGTH: Final = 64 * 1024


def validate_failure_policy(spec: JsonObject, path: FieldPath, kube: KubeVersion) -> Iterator[FieldError]:
    """Validate the ``podFailurePolicy`` of the JobSpec at ``path``."""
    rules, rules_path = spec["podFailurePolicy"]["rules"] or [], path / "podFailurePolicy" / "rules"
    pod_spec = spec["template"]["spec"]
    containers = {item["name"] for name in ("containers", "initContainers") for item in pod_spec.get(name) or ()}
    yield from _at_most(rules, rules_path, _MAX_RULES, kube)
    for position, rule in enumerate(rules):
        rule_path = rules_path.index(position)
        yield from _required_choice(rule, rule_path, "action", ("Count", "FailIndex", "FailJob", "Ignore"))
        if rule["action"] == "FailIndex" and "backoffLimitPerIndex" not in spec:
            yield errors.invalid(rule_path / "action", "FailIndex", "requires the backoffLimitPerIndex to be set")
        yield from _validate_trigger(rule, rule_path, containers, kube)


def _validate_trigger(
    rule: JsonObject, path: FieldPath, containers: set[str], kube: KubeVersion
) -> Iterator[FieldError]:
    exit_codes, patterns = rule.get("onExitCodes"), rule.get("onPodConditions", [])
    if exit_codes:
        yield from _validate_exit_codes(exit_codes, path / "onExitCodes", containers, kube)
    yield from _at_most(patterns, path / "onPodConditions", _MAX_PATTERNS, kube)
    for position, pattern in enumerate(patterns):
        pattern_path = (path / "onPodConditions").index(position)
        for message in names.label_key(pattern["type"], kube):
            yield errors.invalid(pattern_path / "type", pattern["type"], message)
        yield from _required_choice(pattern, pattern_path, "status", ("False", "True", "Unknown"))
    if exit_codes and patterns:
        yield errors.invalid(path, errors.OMITTED, "specifying both OnExitCodes and OnPodConditions is not supported")
    elif not exit_codes and not patterns:
        yield errors.invalid(path, errors.OMITTED, "specifying one of OnExitCodes and OnPodConditions is required")


def _validate_exit_codes(
    requirement: JsonObject, path: FieldPath, containers: set[str], kube: KubeVersion
) -> Iterator[FieldError]:
    yield from _required_choice(requirement, path, "operator", ("In", "NotIn"))
    if (name := requirement.get("containerName")) is not None and name not in containers:
        detail = "must be one of the container or initContainer names in the pod template"
        yield errors.invalid(path / "containerName", name, detail)
    codes, codes_path = requirement["values"] or [], path / "values"
    yield from _at_most(codes, codes_path, _MAX_EXIT_CODES, kube)
    first_positions: dict[int, int] = {}
    for position, code in enumerate(codes):
        if code == 0 and requirement["operator"] == "In":
            yield errors.invalid(codes_path.index(position), 0, "must not be 0 for the In operator")
        if first_positions.setdefault(code, position) != position:
            yield errors.duplicate(codes_path.index(position), code)
    if not codes or codes != sorted(codes):
        detail = "must be ordered" if codes else "at least one value is required"
        yield errors.invalid(codes_path, error_value("[]int32", requirement["values"], kube), detail)


def validate_success_policy(spec: JsonObject, path: FieldPath, kube: KubeVersion) -> Iterator[FieldError]:
    """Validate the ``successPolicy`` of the JobSpec at ``path``."""
    if spec.get("completionMode") != "Indexed":
        value = error_value("batch.v1.SuccessPolicy", spec["successPolicy"], kube)
        yield errors.invalid(path / "successPolicy", value, "requires indexed completion mode")
        return
    rules, rules_path = spec["successPolicy"]["rules"] or [], path / "successPolicy" / "rules"
    if not rules:
        yield errors.required(rules_path, "at least one rules must be specified when the successPolicy is specified")
    yield from _at_most(rules, rules_path, _MAX_RULES, kube)
    if "completions" in spec:
        for position, rule in enumerate(rules):
            yield from _validate_success_rule(rule, rules_path.index(position), spec["completions"], kube)


def _validate_success_rule(
    rule: JsonObject, path: FieldPath, completions: int, kube: KubeVersion
) -> Iterator[FieldError]:
    if not rule:
        yield errors.required(path, "at least one of succeededCount or succeededIndexes must be specified")
    limits = {"specified completions": completions}
    if (indexes := rule.get("succeededIndexes")) is not None:
        if len(indexes) > _MAX_INDEXES_LENGTH:
            yield errors.too_long(path / "succeededIndexes", _MAX_INDEXES_LENGTH, kube)
        intervals = []
        try:
            intervals = parse_indexes(indexes, completions)
        except IndexesError as error:
            yield errors.invalid(path / "succeededIndexes", indexes, f"error parsing succeededIndexes: {error}")
        limits["indexes in the specified succeededIndexes field"] = sum(map(len, intervals))
    yield from non_negative(rule, path, "succeededCount")
    for counted, limit in limits.items():
        if rule.get("succeededCount", limit) > limit:
            detail = f"must be less than or equal to {limit} (the number of {counted})"
            yield errors.invalid(path / "succeededCount", rule["succeededCount"], detail)


def _required_choice(struct: JsonObject, path: FieldPath, name: str, choices: Sequence[str]) -> Iterator[FieldError]:
    if struct[name]:
        yield from enum_field(struct, path, name, choices)
    else:
        yield errors.required(path / name, f"valid values: [{' '.join(map(fmt.quote, choices))}]")


def _at_most(items: Sequence[Json], path: FieldPath, limit: int, kube: KubeVersion) -> Iterator[FieldError]:
    if len(items) > limit:
        yield errors.too_many(path, len(items), limit, kube)
