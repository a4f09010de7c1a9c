"""Defaults, validation, warnings and table columns for ResourceQuotas (core/v1)."""

from collections.abc import Iterable, Iterator
from functools import partial
from typing import Final, override

from crdkit.apimachinery.gocompat import fmt
from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.errors import FieldError
from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.paths import SPEC, STATUS, FieldPath
from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apimachinery.scheme.error_values import error_value
from crdkit.apiserver.registry.tables.builder import AGE_COLUMN, NAME_COLUMN, column
from crdkit.apiserver.resources.builtin.field_types.resource_lists import (
    COMPUTE_RESOURCES,
    ResourceList,
    is_standard,
    milli_value,
    name_value,
    round_up,
    validate_resource_name,
    validate_resource_quantity,
)
from crdkit.apiserver.resources.builtin.strategy import BuiltinStrategy, MetadataRules
from crdkit.apiserver.resources.core.pod.compute import CPU_AND_MEMORY
from crdkit.apiserver.resources.core.quota.scopes import SCOPE_RESOURCES

_SCOPES_TYPE: Final = "[]core.v1.ResourceQuotaScope"
_MAX_IDENTICAL_ERRORS: Final = 10
_SCOPES_WITH_VALUES: Final = ("PriorityClass", "VolumeAttributesClass")


def _usage_cell(quota: JsonObject, *, limits: bool) -> str:
    hard, used = quota["status"].get("hard", {}), quota["status"].get("used", {})
    shown = [name for name in sorted(hard) if name.startswith("limits.") == limits]
    return ", ".join(f"{name}: {used.get(name, '0')}/{hard[name]}" for name in shown)


class ResourceQuotaStrategy(BuiltinStrategy):
    """Defaults and validates ResourceQuotas, and defines their ``kubectl get`` columns."""

    return_deleted_object = True
    metadata_rules = MetadataRules(standard_finalizers=True)
    table_columns = (
        NAME_COLUMN,
        column("Request", "The used and allowed requests and object counts.", partial(_usage_cell, limits=False)),
        column("Limit", "The used and allowed limits.", partial(_usage_cell, limits=True)),
        AGE_COLUMN,
    )

    @override
    def set_defaults(self, obj: JsonObject) -> None:
        for resources in (obj["spec"].get("hard"), *obj["status"].values()):
            round_up(resources)

    @override
    def validate_object(self, obj: JsonObject) -> Iterator[FieldError]:
        spec = obj["spec"]
        yield from self._validate_resources(spec.get("hard", {}), SPEC / "hard")
        standard = set(filter(_is_standard_for_quota, spec.get("hard", ())))
        scopes = dict.fromkeys(spec.get("scopes", ()))
        shown = error_value(_SCOPES_TYPE, spec.get("scopes"), self.kube)
        if scopes.keys() - SCOPE_RESOURCES:
            yield errors.invalid(SPEC / "scopes", shown, "unsupported scope")
        yield from _validate_scope_resources(scopes, standard, SPEC / "scopes", shown)
        yield from _validate_no_opposites(scopes, SPEC / "scopes", shown)

        path = SPEC / "scopeSelector" / "matchExpressions"
        expressions = spec.get("scopeSelector", {}).get("matchExpressions", ())
        scopes = dict.fromkeys(expression["scopeName"] for expression in expressions)
        selector = error_value("*core.v1.ScopeSelector", spec.get("scopeSelector"), self.kube)
        yield from _validate_scope_resources(scopes, standard, path, selector)
        for expression in expressions:
            yield from _validate_expression(expression, path)
        yield from _validate_no_opposites(scopes, path, shown)

    @override
    def validate_update(self, new: JsonObject, old: JsonObject) -> Iterator[FieldError]:
        yield from self.validate_object(new)
        if set(new["spec"].get("scopes", ())) != set(old["spec"].get("scopes", ())):
            shown = error_value(_SCOPES_TYPE, new["spec"].get("scopes"), self.kube)
            yield errors.invalid(SPEC / "scopes", shown, "field is immutable")

    @override
    def validate_status_update(self, new: JsonObject, old: JsonObject) -> Iterator[FieldError]:
        for section, resources in new["status"].items():
            yield from self._validate_resources(resources, STATUS / section)

    def _validate_resources(self, resources: ResourceList, path: FieldPath) -> Iterator[FieldError]:
        for name, value in resources.items():
            yield from validate_resource_name(name, path.key(name), self.scope)
            if "/" not in name and not _is_standard_for_quota(name):
                yield errors.invalid(path.key(name), name_value(name), "must be a standard resource for quota")
            yield from validate_resource_quantity(name, value, path.key(name))

    @override
    def warnings(self, new: JsonObject, old: JsonObject | None) -> Iterator[str]:
        hard = new["spec"].get("hard", {}) if old is None and self.kube.has(Feature.QUOTA_LIMIT_WARNINGS) else {}
        for name in COMPUTE_RESOURCES:
            limit = f"limits.{name}"
            request = name if name in CPU_AND_MEMORY and f"requests.{name}" not in hard else f"requests.{name}"
            if request in hard and limit in hard and milli_value(hard[request]) > milli_value(hard[limit]):
                yield f"ResourceQuota {request} ({hard[request]}) should be less than {limit} ({hard[limit]})"


def _is_standard_for_quota(name: str) -> bool:
    return is_standard(name) and name != "storage"


def _validate_scope_resources(
    scopes: Iterable[str], standard: set[str], path: FieldPath, shown: Json
) -> Iterator[FieldError]:
    """Reject a ResourceQuota that limits a resource which its scopes do not support, such as CPU with BestEffort.

    ``standard`` holds the standard resource names in ``spec.hard``. ``shown`` is the value to print in the errors.
    """
    count = sum(len(standard - SCOPE_RESOURCES[scope]) for scope in scopes if scope in SCOPE_RESOURCES)
    for _ in range(min(count, _MAX_IDENTICAL_ERRORS)):
        yield errors.invalid(path, shown, "unsupported scope applied to resource")


def _validate_no_opposites(scopes: Iterable[str], path: FieldPath, shown: Json) -> Iterator[FieldError]:
    for scope in ("BestEffort", "Terminating"):
        if {scope, f"Not{scope}"}.issubset(scopes):
            yield errors.invalid(path, shown, "conflicting scopes")


def _validate_expression(expression: JsonObject, path: FieldPath) -> Iterator[FieldError]:
    scope, operator, values = expression["scopeName"], expression["operator"], expression.get("values")
    if scope not in SCOPE_RESOURCES:
        yield errors.invalid(path / "scopeName", scope, "unsupported scope")
    elif scope not in _SCOPES_WITH_VALUES and operator != "Exists":
        detail = (
            "must be 'Exists' when scope is any of ResourceQuotaScopeTerminating, ResourceQuotaScopeNotTerminating, "
            "ResourceQuotaScopeBestEffort, ResourceQuotaScopeNotBestEffort or "
            "ResourceQuotaScopeCrossNamespacePodAffinity"
        )
        yield errors.invalid(path / "operator", operator, detail)
    if operator not in ("In", "NotIn", "Exists", "DoesNotExist"):
        yield errors.invalid(path / "operator", operator, "not a valid selector operator")
    elif operator in ("In", "NotIn") and not values:
        detail = "must be at least one value when `operator` is 'In' or 'NotIn' for scope selector"
        yield errors.required(path / "values", detail)
    elif operator in ("Exists", "DoesNotExist") and values:
        detail = "must be no value when `operator` is 'Exist' or 'DoesNotExist' for scope selector"
        yield errors.invalid(path / "values", fmt.strings(values), detail)
