"""The defaults and validation of an autoscaler's ``spec.behavior`` (KEP-853)."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Final

from crdkit.meta import errors
from crdkit.meta.errors import FieldError
from crdkit.meta.paths import FieldPath
from crdkit.meta.quantity import parse_quantity
from crdkit.meta.types import JsonObject
from crdkit.resources.builtin.checks import SPEC, enum_field
from crdkit.resources.builtin.fields import set_missing

_DEFAULT_POLICIES: Final = {"scaleUp": {"Pods": 4, "Percent": 100}, "scaleDown": {"Percent": 100}}
_MAX_WINDOW_SECONDS: Final = 3600
_MAX_PERIOD_SECONDS: Final = 1800


def set_behavior_defaults(behavior: JsonObject) -> None:
    """Default ``scaleUp`` and ``scaleDown`` in a HorizontalPodAutoscaler's ``spec.behavior``, in place.

    The scale-down stabilization window stays unset, because its default is a kube-controller-manager setting.
    """
    for direction, limits in _DEFAULT_POLICIES.items():
        policies = [{"type": unit, "value": value, "periodSeconds": 15} for unit, value in limits.items()]
        set_missing(behavior.setdefault(direction, {}), selectPolicy="Max", policies=policies)
    behavior["scaleUp"].setdefault("stabilizationWindowSeconds", 0)


def validate_behavior(behavior: JsonObject) -> Iterator[FieldError]:
    """Validate a HorizontalPodAutoscaler's ``spec.behavior``, after its defaults have been set."""
    for direction in _DEFAULT_POLICIES:
        rules, path = behavior[direction], SPEC / "behavior" / direction
        if (window := rules.get("stabilizationWindowSeconds", 0)) < 0:
            yield errors.invalid(path / "stabilizationWindowSeconds", window, "must be greater than or equal to zero")
        yield from _at_most(window, path / "stabilizationWindowSeconds", _MAX_WINDOW_SECONDS)
        yield from enum_field(rules, path, "selectPolicy", ["Disabled", "Max", "Min"])
        for position, policy in enumerate(rules["policies"]):
            yield from _validate_policy(policy, (path / "policies").index(position))
        if parse_quantity(rules.get("tolerance", "0")).sign() < 0:
            yield errors.invalid(path / "tolerance", rules["tolerance"], "must be greater than or equal to 0")


def _validate_policy(policy: JsonObject, path: FieldPath) -> Iterator[FieldError]:
    yield from enum_field(policy, path, "type", ["Percent", "Pods"])
    for name in ("value", "periodSeconds"):
        if policy[name] <= 0:
            yield errors.invalid(path / name, policy[name], "must be greater than zero")
    yield from _at_most(policy["periodSeconds"], path / "periodSeconds", _MAX_PERIOD_SECONDS)


def _at_most(value: int, path: FieldPath, limit: int) -> Iterator[FieldError]:
    if value > limit:
        yield errors.invalid(path, value, f"must be less than or equal to {limit}")
