"""The admission plugin that evaluates each matching ValidatingAdmissionPolicy, per binding and parameter object."""

from collections.abc import Mapping, Sequence
from typing import Final

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.errors import Check, ConversionFailed
from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.status import StatusError
from crdkit.apimachinery.meta.time_slice import time_sliced
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import items_at
from crdkit.apiserver.admission.attributes import Attributes, EquivalentResource
from crdkit.apiserver.admission.cel.evaluation import Activation, evaluate_without_blocking
from crdkit.apiserver.admission.context import PluginContext
from crdkit.apiserver.admission.matching import match_resources
from crdkit.apiserver.admission.params import ConfigurationError, ParamResource, collect_params, find_param_resource
from crdkit.apiserver.admission.policies.policy import Binding, denial_error
from crdkit.apiserver.admission.policies.validating_policy import ValidatingPolicy, ValidationResult
from crdkit.apiserver.admission.versioned import VersionedObjects

_STATUS_CODES: Final = {"Forbidden": 403, "Unauthorized": 401, "RequestEntityTooLarge": 413}
_AUDIT_ANNOTATION: Final = "validation.policy.admission.k8s.io/validation_failure"
_MAX_AUDITED_FAILURES: Final = 50


async def run_validating_policies(
    context: PluginContext, policies: Mapping[ValidatingPolicy, Sequence[Binding]], attributes: Attributes
) -> None:
    """Evaluate the policies that match a request, and raise the first denial as `StatusError`.

    All of them run even after a denial, so that their warnings and audit annotations are added to ``attributes``.
    """
    dispatcher = _Dispatcher(context, attributes)
    async for policy, bindings in time_sliced(policies.items()):
        await dispatcher.run(policy, bindings)
    if dispatcher.audited_failures:
        attributes.annotations[_AUDIT_ANNOTATION] = json.encode(dispatcher.audited_failures).decode()
    if dispatcher.denial is not None:
        raise dispatcher.denial


class _Dispatcher:
    """Evaluates validating policies for one request, keeping the first denial and the failures for the audit log."""

    def __init__(self, context: PluginContext, attributes: Attributes) -> None:
        self._context, self._attributes = context, attributes
        self._versions = VersionedObjects(attributes)
        self.denial: StatusError | None = None
        self.audited_failures: list[JsonObject] = []
        self._audit_limit = _MAX_AUDITED_FAILURES if context.kube.has(Feature.AUDIT_ALL_POLICY_FAILURES) else 1

    async def run(self, policy: ValidatingPolicy, bindings: Sequence[Binding]) -> None:
        """Evaluate and enforce a policy for each of its bindings. Do nothing if it does not match the request."""
        try:
            matched = match_resources(policy.spec["matchConstraints"], self._attributes, self._context.namespaces)
            if matched is None:
                return
            resource = find_param_resource(policy.spec, self._context.params)
        except (ConfigurationError, StatusError) as error:
            self._fail(policy, None, f"failed to configure policy: {error}")
            return
        await policy.compile()
        namespace = self._context.namespaces.namespace_object(self._attributes)
        annotations: dict[str, list[str]] = {}
        async for binding in time_sliced(bindings):
            try:
                activations = await self._activations(binding, matched, resource)
            except (ConfigurationError, StatusError) as error:
                self._fail(policy, binding, f"failed to configure binding: {error}")
                continue
            async for activation in time_sliced(activations):
                result = await evaluate_without_blocking(policy.evaluate, activation._replace(namespace=namespace))
                self._enforce(policy, binding, result)
                for key, value in result.annotations.items():
                    annotations.setdefault(key, []).append(value)
        for key, values in annotations.items():
            self._attributes.annotations[f"{policy.name}/{key}"] = ", ".join(dict.fromkeys(values))

    async def _activations(
        self, binding: Binding, matched: EquivalentResource, resource: ParamResource | None
    ) -> list[Activation]:
        """Return the CEL inputs for each evaluation that a binding calls for: one per parameter object it selects.

        The list is empty if the binding does not match the request.
        """
        attributes = self._attributes
        if not binding.matches(attributes, self._context.namespaces):
            return []
        params = await collect_params(resource, binding.spec, attributes.namespace)
        if not params:
            return []
        try:
            objects = await self._versions.get(matched.kind)
        except ConversionFailed as error:
            raise ConfigurationError(f"failed to convert object version: {error}") from error
        return [Activation(attributes, matched, *objects, self._context.authorizer, params=param) for param in params]

    def _enforce(self, policy: ValidatingPolicy, binding: Binding, result: ValidationResult) -> None:
        """Deny, warn about or audit each failed validation, as the binding's ``validationActions`` say."""
        actions = binding.spec.get("validationActions") or ()
        for index, message, reason in result.failures:
            if "Deny" in actions:
                self._deny(policy, binding, message, reason, index)
            if "Warn" in actions:
                self._attributes.warnings.append(f"Validation failed for {_describe(policy, binding)}: {message}")
            if "Audit" in actions and len(self.audited_failures) < self._audit_limit:
                entry = {"message": message, "policy": policy.name, "binding": binding.name}
                self.audited_failures.append({**entry, "expressionIndex": index, "validationActions": actions})
        for message in result.annotation_errors:
            self._deny(policy, binding, message)

    def _fail(self, policy: ValidatingPolicy, binding: Binding | None, message: str) -> None:
        if not policy.ignores_failures:
            self._deny(policy, binding, message)

    def _deny(
        self,
        policy: ValidatingPolicy,
        binding: Binding | None,
        message: str,
        reason: str = "Invalid",
        validation_index: int | None = None,
    ) -> None:
        if self.denial is None:
            message = f"{_describe(policy, binding)} denied request: {message}"
            self.denial = denial_error(self._attributes, reason, [message])
            self.denial.status["code"] = _STATUS_CODES.get(reason, 422)
            self.denial.check = _failed_check(policy, validation_index)


def _failed_check(policy: ValidatingPolicy, index: int | None) -> Check:
    """Describe one validation of a policy, or without an index, a policy that could not be evaluated."""
    if index is None:
        return Check(policy=policy.name, has_run=False)
    validations = items_at(policy.spec, "validations")[index : index + 1]
    expressions = [entry["expression"] for entry in (*validations, *items_at(policy.spec, "matchConditions"))]
    variables = [(entry["name"], entry["expression"]) for entry in items_at(policy.spec, "variables")]
    return Check(policy=policy.name, expressions=tuple(expressions), variables=tuple(variables))


def _describe(policy: ValidatingPolicy, binding: Binding | None) -> str:
    return f"ValidatingAdmissionPolicy '{policy.name}'" + (f" with binding '{binding.name}'" if binding else "")
