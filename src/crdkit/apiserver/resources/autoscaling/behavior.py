"""The defaults and validation of an autoscaler's ``spec.behavior`` (KEP-853)."""

from typing import Final

from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apiserver.resources.builtin.checks import POSITIVE, invalid_if, one_of
from crdkit.apiserver.resources.builtin.field_types.resource_lists import NON_NEGATIVE_QUANTITY
from crdkit.apiserver.resources.builtin.fields import set_missing
from crdkit.apiserver.resources.builtin.rules import Check, all_of, each, not_empty, struct

_DEFAULT_POLICIES: Final = {"scaleUp": {"Pods": 4, "Percent": 100}, "scaleDown": {"Percent": 100}}


def set_behavior_defaults(behavior: JsonObject) -> None:
    """Default ``scaleUp`` and ``scaleDown`` in a HorizontalPodAutoscaler's ``spec.behavior``, in place.

    The scale-down stabilization window stays unset, because its default is a kube-controller-manager setting.
    """
    for direction, limits in _DEFAULT_POLICIES.items():
        policies = [{"type": unit, "value": value, "periodSeconds": 15} for unit, value in limits.items()]
        set_missing(behavior.setdefault(direction, {}), selectPolicy="Max", policies=policies)
    behavior["scaleUp"].setdefault("stabilizationWindowSeconds", 0)


def _at_most(limit: int) -> Check:
    return invalid_if(lambda value: value > limit, f"must be less than or equal to {limit}")


_POLICY: Final = struct(type=one_of("Percent", "Pods"), value=POSITIVE, periodSeconds=all_of(POSITIVE, _at_most(1800)))
_RULES: Final = struct(
    stabilizationWindowSeconds=all_of(
        invalid_if(lambda seconds: seconds < 0, "must be greater than or equal to zero"), _at_most(3600)
    ),
    selectPolicy=one_of("Disabled", "Max", "Min"),
    policies=not_empty(each(_POLICY), detail="must specify at least one Policy"),
    tolerance=NON_NEGATIVE_QUANTITY,
)
BEHAVIOR: Final = struct(scaleUp=_RULES, scaleDown=_RULES)
