"""The admission plugin that applies each matching MutatingAdmissionPolicy, once per binding and parameter object."""

from collections.abc import Hashable, Mapping, Sequence
from functools import partial
from typing import NamedTuple

from crdkit.apimachinery.gocompat.fmt import quote
from crdkit.apimachinery.meta.errors import ConversionFailed
from crdkit.apimachinery.meta.status import StatusError, failure, internal_error
from crdkit.apimachinery.meta.time_slice import time_sliced
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import deep_equal
from crdkit.apiserver.admission.attributes import Attributes, EquivalentResource, GroupVersionKind
from crdkit.apiserver.admission.cel.evaluation import (
    Activation,
    ExpressionFailed,
    evaluate_in_thread,
    evaluate_without_blocking,
)
from crdkit.apiserver.admission.context import PluginContext
from crdkit.apiserver.admission.matching import match_resources
from crdkit.apiserver.admission.params import ConfigurationError, collect_params, find_param_resource
from crdkit.apiserver.admission.policies.mutating_policy import MutatingPolicy, MutationFailed
from crdkit.apiserver.admission.policies.policy import Binding, denial_error
from crdkit.apiserver.admission.reinvocation import Reinvocation
from crdkit.apiserver.admission.versioned import VersionedObjects
from crdkit.apiserver.managedfields.typed.schema import Type


async def run_mutating_policies(
    context: PluginContext,
    policies: Mapping[MutatingPolicy, Sequence[Binding]],
    attributes: Attributes,
    reinvocation: Reinvocation,
) -> None:
    """Apply the matching policies to ``attributes.obj``. Raises `StatusError` if one rejects the request.

    This may be called twice for a request. ``reinvocation`` tracks which policies must run the second time.
    """
    dispatcher = _Dispatcher(context, attributes, reinvocation)
    invocations = []
    async for policy, bindings in time_sliced(policies.items()):
        invocations += await dispatcher.match(policy, bindings)
    if invocations:
        await dispatcher.run(invocations)
    if dispatcher.errors:
        error = denial_error(attributes, dispatcher.first_reason, dispatcher.errors)
        error.status["message"] = dispatcher.errors[0]
        raise error


class _Invocation(NamedTuple):
    policy: MutatingPolicy
    binding: Binding
    matched: EquivalentResource
    param: JsonObject | None

    @property
    def key(self) -> Hashable:
        """Identifies this combination of policy, binding and parameter object, to track whether it must run again."""
        metadata = (self.param or {}).get("metadata") or {}
        return self.policy.name, self.binding.name, metadata.get("namespace", ""), metadata.get("name", "")


class _Dispatcher:
    """Finds the mutating policies that match one request, applies them and collects their errors.

    If one policy matches the object as v1 and the next as v2, each mutates its own copy. As in kube-apiserver, only
    the copy that the last policy used is kept.
    """

    def __init__(self, context: PluginContext, attributes: Attributes, reinvocation: Reinvocation) -> None:
        self._context, self._attributes, self._reinvocation = context, attributes, reinvocation
        self._versions = VersionedObjects(attributes)
        self._mutated: dict[GroupVersionKind, JsonObject] = {}
        self._last_kind = attributes.target.requested.kind
        self.errors: list[str] = []
        self.first_reason = ""

    async def match(self, policy: MutatingPolicy, bindings: Sequence[Binding]) -> list[_Invocation]:
        """List the runs of a policy that this request needs: one for each matching binding and parameter object."""
        attributes, namespaces = self._attributes, self._context.namespaces
        try:
            matched = match_resources(policy.spec["matchConstraints"], attributes, namespaces)
            if matched is None:
                return []
            resource = find_param_resource(policy.spec, self._context.params)
        except (ConfigurationError, StatusError) as error:
            self._fail(policy, None, f"failed to configure policy: {error}")
            return []
        await policy.compile()
        invocations = []
        async for binding in time_sliced(bindings):
            try:
                if binding.matches(attributes, namespaces):
                    await self._versions.get(matched.kind)
                    params = await collect_params(resource, binding.spec, attributes.namespace)
                    invocations += [_Invocation(policy, binding, matched, param) for param in params]
            except ConversionFailed as error:
                self._fail(policy, None, f"failed to configure policy: {error}")
            except (ConfigurationError, StatusError) as error:
                self._fail(policy, binding, f"failed to configure binding: {error}")
        return invocations

    async def run(self, invocations: Sequence[_Invocation]) -> None:
        """Apply the matched policies in order, and replace the request's object with the result."""
        attributes = self._attributes
        self._reinvocation.begin(attributes.obj)
        namespace = self._context.namespaces.namespace_object(attributes)
        async for invocation in time_sliced(invocations):
            await self._invoke(invocation, namespace)
        if self._last_kind in self._mutated:
            # kube-apiserver does not compare the objects here, so a policy can trigger its own reinvocation.
            self._reinvocation.record_change()
            try:
                attributes.obj = await attributes.target.to_request_version(self._mutated[self._last_kind])
            except ConversionFailed as error:
                raise internal_error(f"failed to convert object: {error}") from error
        self._reinvocation.end(attributes.obj)

    async def _invoke(self, invocation: _Invocation, namespace: JsonObject | None) -> None:
        policy, binding, matched, param = invocation
        new, old = await self._versions.get(matched.kind)
        original = self._mutated.get(matched.kind, new)
        activation = Activation(self._attributes, matched, original, old, self._context.authorizer, namespace, param)
        try:
            applies = await evaluate_without_blocking(policy.conditions.match, activation)
        except ExpressionFailed as error:
            self._fail(policy, binding, str(error), "Invalid")
            return
        if not applies or original is None or self._reinvocation.skips(invocation.key):
            return
        merge_type = self._merge_type(matched.kind)
        # The CEL cost budget does not cover patching and merging, so mutations always run in a worker thread.
        for mutation in policy.mutations:
            try:
                obj = await evaluate_in_thread(partial(policy.apply, mutation, merge_type), activation)
            except MutationFailed as error:
                self._fail(policy, binding, str(error), "Invalid")
            else:
                converted = mutation.patch_type == "ApplyConfiguration"
                obj = self._mutated[matched.kind] = self._attributes.target.apply_defaults(obj, converted=converted)
                activation = activation._replace(obj=obj)
        self._last_kind = matched.kind
        if not deep_equal(original, activation.obj):
            self._reinvocation.record_change()
        self._reinvocation.record_invocation(invocation.key, policy.spec)

    def _merge_type(self, kind: GroupVersionKind) -> Type:
        merge_type = self._attributes.target.merge_type(kind)
        if merge_type is None:
            message = (
                f"Resource kind {kind.api_version}, Kind={kind.kind} not found. "
                "There can be a delay between when CustomResourceDefinitions are created and when they are available."
            )
            raise StatusError(failure(503, "ServiceUnavailable", message))
        return merge_type

    def _fail(self, policy: MutatingPolicy, binding: Binding | None, message: str, reason: str = "Forbidden") -> None:
        if not policy.ignores_failures:
            source = f"'{policy.name}' with binding '{binding.name}'" if binding else quote(policy.name)
            self.errors.append(f"policy {source} denied request: {message}")
            self.first_reason = self.first_reason or reason
