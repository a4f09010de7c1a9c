"""Connects the defaults, validation and table columns of the admissionregistration.k8s.io/v1 kinds to the server."""

from collections.abc import Iterable
from typing import Final, override

from crdkit.apimachinery.meta.errors import FieldError, field_warning, invalid
from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.paths import METADATA
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.scheme.kinds import MUTATING_POLICY, VALIDATING_POLICY, BuiltinKind
from crdkit.apiserver.registry.context import WriteContext
from crdkit.apiserver.registry.tables.builder import AGE_COLUMN, NAME_COLUMN, TableColumn, column
from crdkit.apiserver.resources.admissionregistration import bindings, policies, webhooks
from crdkit.apiserver.resources.admissionregistration.param_authorization import (
    authorize_param_kind,
    authorize_param_ref,
)
from crdkit.apiserver.resources.builtin.fields import string_field
from crdkit.apiserver.resources.builtin.strategy import BuiltinStrategy, MetadataRules

_RESERVED_NAME: Final = (
    'names ending with ".static.k8s.io" are reserved for static manifest-based configurations '
    "and cannot be managed via the API"
)


def _has_reserved_name(obj: JsonObject) -> bool:
    return string_field("metadata.name")(obj).endswith(".static.k8s.io")


class _ConfigurationStrategy(BuiltinStrategy):
    metadata_rules = MetadataRules(update_checks=False, create_checks_on_update=True)
    allow_unconditional_update = False
    tracks_generation = True

    @override
    def validate(self, ctx: WriteContext, new: JsonObject, old: JsonObject | None) -> list[FieldError]:
        field_errors = super().validate(ctx, new, old)
        if old is None and self.kube.has(Feature.STATIC_ADMISSION_NAMES_REJECTED) and _has_reserved_name(new):
            field_errors.append(invalid(METADATA / "name", new["metadata"]["name"], _RESERVED_NAME))
        return field_errors

    @override
    def warnings(self, new: JsonObject, old: JsonObject | None) -> Iterable[str]:
        if self.kube.has(Feature.STATIC_ADMISSION_NAMES) and _has_reserved_name(new):
            return [field_warning(METADATA / "name", _RESERVED_NAME)]
        return []


class ValidatingWebhookConfigurationStrategy(_ConfigurationStrategy):
    """Defaults and validates ValidatingWebhookConfigurations, and defines their ``kubectl get`` columns."""

    always_keeps_empty_values = True
    table_columns = (
        NAME_COLUMN,
        column(
            "Webhooks",
            "The number of webhooks.",
            lambda obj: len(obj.get("webhooks", ())),
            cell_type="integer",
        ),
        AGE_COLUMN,
    )

    @override
    def changes_generation(self, new: JsonObject, old: JsonObject) -> bool:
        return new.get("webhooks") != old.get("webhooks")

    @override
    def set_defaults(self, obj: JsonObject) -> None:
        for webhook in obj.get("webhooks") or ():
            webhooks.default_webhook(webhook)

    @override
    def validate_object(self, obj: JsonObject) -> Iterable[FieldError]:
        return webhooks.validate_configuration(obj, None, self.kube)

    @override
    def validate_update(self, new: JsonObject, old: JsonObject) -> Iterable[FieldError]:
        return webhooks.validate_configuration(new, old, self.kube)

    @override
    def warnings(self, new: JsonObject, old: JsonObject | None) -> Iterable[str]:
        warnings = list(super().warnings(new, old))
        if self.kube.has(Feature.WEBHOOKS_SKIP_REVIEWS):
            warnings += webhooks.review_rule_warnings(new)
        return warnings


class MutatingWebhookConfigurationStrategy(ValidatingWebhookConfigurationStrategy):
    """Handles MutatingWebhookConfigurations like validating ones, but also defaults ``reinvocationPolicy``."""

    @override
    def set_defaults(self, obj: JsonObject) -> None:
        super().set_defaults(obj)
        for webhook in obj.get("webhooks") or ():
            webhook.setdefault("reinvocationPolicy", "Never")


def _param_kind_cell(policy: JsonObject) -> str:
    kind = policy["spec"].get("paramKind")
    return "<unset>" if kind is None else f"{kind.get('apiVersion', '')}/{kind.get('kind', '')}"


def _policy_columns(field: str) -> tuple[TableColumn, ...]:
    count = column(
        field.capitalize(), f"The number of {field}.", lambda obj: len(obj["spec"].get(field, ())), cell_type="integer"
    )
    return NAME_COLUMN, count, column("ParamKind", "The kind of the policy's parameters.", _param_kind_cell), AGE_COLUMN


class _PolicyStrategy(_ConfigurationStrategy):
    @override
    def set_defaults(self, obj: JsonObject) -> None:
        policies.default_policy(obj)

    @override
    def validate_object(self, obj: JsonObject) -> Iterable[FieldError]:
        return policies.validate_policy(obj, None, self.kube)

    @override
    def validate_update(self, new: JsonObject, old: JsonObject) -> Iterable[FieldError]:
        return policies.validate_policy(new, old, self.kube)

    @override
    async def validate_references(self, ctx: WriteContext, new: JsonObject, old: JsonObject | None) -> list[FieldError]:
        old_spec = old["spec"] if old else {}
        return await authorize_param_kind(ctx.cluster, ctx.request.user, new["spec"], old_spec) if ctx.cluster else []


class ValidatingAdmissionPolicyStrategy(_PolicyStrategy):
    """Defaults and validates ValidatingAdmissionPolicies, and defines their ``kubectl get`` columns."""

    table_columns = _policy_columns("validations")
    status_resets_metadata = True
    status_write_creates = True
    status_check = staticmethod(policies.POLICY_STATUS)


class MutatingAdmissionPolicyStrategy(_PolicyStrategy):
    """Defaults and validates MutatingAdmissionPolicies, and defines their ``kubectl get`` columns."""

    table_columns = _policy_columns("mutations")


def _param_ref_cell(binding: JsonObject) -> str:
    ref = binding["spec"].get("paramRef")
    return "<unset>" if ref is None else f"{ref.get('namespace') or '*'}/{ref.get('name', '')}"


class _BindingStrategy(_ConfigurationStrategy):
    policy_kind: BuiltinKind
    table_columns = (
        NAME_COLUMN,
        column("PolicyName", "The bound policy.", string_field("spec.policyName")),
        column("ParamRef", "The objects that supply the policy's parameters.", _param_ref_cell),
        AGE_COLUMN,
    )

    @override
    def set_defaults(self, obj: JsonObject) -> None:
        bindings.default_binding(obj)

    @override
    async def validate_references(self, ctx: WriteContext, new: JsonObject, old: JsonObject | None) -> list[FieldError]:
        return (
            await authorize_param_ref(ctx.cluster, ctx.request.user, new["spec"], self.policy_kind)
            if ctx.cluster
            else []
        )


class ValidatingAdmissionPolicyBindingStrategy(_BindingStrategy):
    """Defaults and validates ValidatingAdmissionPolicyBindings, and defines their ``kubectl get`` columns."""

    policy_kind = VALIDATING_POLICY
    spec_check = staticmethod(bindings.VALIDATING_SPEC)


class MutatingAdmissionPolicyBindingStrategy(_BindingStrategy):
    """Defaults and validates MutatingAdmissionPolicyBindings, and defines their ``kubectl get`` columns."""

    policy_kind = MUTATING_POLICY
    spec_check = staticmethod(bindings.MUTATING_SPEC)
