"""Run the admission plugins in kube-apiserver's order: in each phase, policies come before webhooks."""

from collections.abc import Awaitable, Callable, Mapping, Sequence
from typing import Final

from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.grouping import grouped
from crdkit.apimachinery.meta.status import GroupResource
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apimachinery.scheme import kinds
from crdkit.apiserver.admission.attributes import Attributes
from crdkit.apiserver.admission.configurations import KINDS, WEBHOOK_KINDS, Configurations
from crdkit.apiserver.admission.context import PluginContext
from crdkit.apiserver.admission.policies.mutating_plugin import run_mutating_policies
from crdkit.apiserver.admission.policies.mutating_policy import MutatingPolicy
from crdkit.apiserver.admission.policies.policy import Binding, Policy
from crdkit.apiserver.admission.policies.validating_plugin import run_validating_policies
from crdkit.apiserver.admission.policies.validating_policy import ValidatingPolicy
from crdkit.apiserver.admission.reinvocation import Reinvocation
from crdkit.apiserver.admission.webhooks.credentials import CredentialsByHost
from crdkit.apiserver.admission.webhooks.mutating import run_mutating_webhooks
from crdkit.apiserver.admission.webhooks.validating import run_validating_webhooks
from crdkit.apiserver.admission.webhooks.webhook import Webhook

# These exemptions ensure that a broken webhook or policy can be removed, and cannot disable authorization checks.
_POLICIES: Final = frozenset(GroupResource(kind.group, kind.plural) for kind in KINDS if kind not in WEBHOOK_KINDS)
_CONFIGURATION: Final = frozenset(GroupResource(kind.group, kind.plural) for kind in KINDS)
_REVIEW_GROUPS: Final = ("authentication.k8s.io", "authorization.k8s.io")


class _Instances[T]:
    """A cache of the policies, bindings or webhooks built from the stored objects of one kind.

    An entry is rebuilt only when its object changes, so compiled CEL expressions are reused.
    """

    def __init__(self, kind: kinds.BuiltinKind, build: Callable[[JsonObject, KubeVersion], T]) -> None:
        self._kind, self._build = kind, build
        self._built: dict[str, tuple[JsonObject, T]] = {}

    def refresh(self, configurations: Configurations, kube: KubeVersion) -> list[T]:
        """Update the cache from the stored admission configuration, and return its contents sorted by name.

        A policy, binding or webhook list is rebuilt only if its stored object is new or has changed.
        """
        previous, self._built = self._built, {}
        for name, obj in sorted(configurations.objects(self._kind).items()):
            cached = previous.get(name)
            self._built[name] = cached if cached and cached[0] is obj else (obj, self._build(obj, kube))
        return [instance for _, instance in self._built.values()]


class _Phase[P: Policy]:
    """The active policies and webhooks of the mutating or the validating phase."""

    def __init__(
        self,
        policies: _Instances[P],
        binding_kind: kinds.BuiltinKind,
        webhook_kind: kinds.BuiltinKind,
        *,
        is_local: bool,
        credentials: CredentialsByHost | None,
    ) -> None:
        self._policies = policies
        self._bindings = _Instances(binding_kind, lambda obj, _: Binding(obj["metadata"]["name"], obj["spec"]))
        self._webhooks = _Instances(
            webhook_kind,
            lambda obj, kube: [
                Webhook(spec, kube, credentials, is_local=is_local) for spec in obj.get("webhooks") or ()
            ],
        )
        self._generation = -1
        self._bound: Mapping[P, Sequence[Binding]] = {}
        self._hooks: Sequence[Webhook] = ()

    def for_request(
        self, attributes: Attributes, configurations: Configurations, kube: KubeVersion
    ) -> tuple[Mapping[P, Sequence[Binding]], Sequence[Webhook]]:
        """Return this phase's bound policies and its webhooks, except those that the resource is exempt from."""
        self._refresh(configurations, kube)
        resource = attributes.group_resource
        is_review = resource.group in _REVIEW_GROUPS
        skips_webhooks = resource in _CONFIGURATION or (is_review and kube.has(Feature.WEBHOOKS_SKIP_REVIEWS))
        return {} if is_review or resource in _POLICIES else self._bound, () if skips_webhooks else self._hooks

    def _refresh(self, configurations: Configurations, kube: KubeVersion) -> None:
        """Reload this phase's policies and webhooks if the stored admission configuration has changed.

        A policy without a binding has no effect, so it is left out.
        """
        if self._generation == configurations.generation:
            return
        bindings = grouped(self._bindings.refresh(configurations, kube), lambda binding: binding.spec["policyName"])
        policies = self._policies.refresh(configurations, kube)
        self._bound = {policy: bindings[policy.name] for policy in policies if policy.name in bindings}
        self._hooks = [webhook for group in self._webhooks.refresh(configurations, kube) for webhook in group]
        self._generation = configurations.generation


class Chain:
    """Runs admission in order: mutating policies, mutating webhooks, validating policies and validating webhooks."""

    def __init__(self, configurations: Configurations, context: PluginContext) -> None:
        self._configurations, self._context = configurations, context
        self._mutating = _Phase(
            _Instances(kinds.MUTATING_POLICY, MutatingPolicy),
            kinds.MUTATING_POLICY_BINDING,
            kinds.MUTATING_WEBHOOKS,
            is_local=context.has_local_webhooks,
            credentials=context.settings.get("MutatingAdmissionWebhook"),
        )
        self._validating = _Phase(
            _Instances(kinds.VALIDATING_POLICY, ValidatingPolicy),
            kinds.VALIDATING_POLICY_BINDING,
            kinds.VALIDATING_WEBHOOKS,
            is_local=context.has_local_webhooks,
            credentials=context.settings.get("ValidatingAdmissionWebhook"),
        )

    async def mutate(self, attributes: Attributes, reinvoke_plugins: Callable[[], Awaitable[None]] | None) -> None:
        """Run the mutating policies and webhooks. Raises `StatusError` if one rejects the request.

        If they replace ``attributes.obj``, a second pass calls ``reinvoke_plugins`` and then runs those with
        ``reinvocationPolicy: IfNeeded``.
        """
        policies, webhooks = self._mutating.for_request(attributes, self._configurations, self._context.kube)
        policy_state, webhook_state = Reinvocation(), Reinvocation()
        for is_second_pass in (False, True):
            policy_state.is_second_pass = webhook_state.is_second_pass = is_second_pass
            if is_second_pass and reinvoke_plugins is not None:
                await reinvoke_plugins()
            await run_mutating_policies(self._context, policies, attributes, policy_state)
            await run_mutating_webhooks(self._context, webhooks, attributes, webhook_state)
            if not policy_state.changed and not webhook_state.changed:
                break

    async def validate(self, attributes: Attributes) -> None:
        """Run the validating policies and then the webhooks. Raises `StatusError` if one rejects the request."""
        policies, webhooks = self._validating.for_request(attributes, self._configurations, self._context.kube)
        await run_validating_policies(self._context, policies, attributes)
        await run_validating_webhooks(self._context, webhooks, attributes)
