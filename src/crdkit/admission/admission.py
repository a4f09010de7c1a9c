"""The entry point through which every create, update and delete runs admission webhooks and policies."""

from __future__ import annotations

from functools import cached_property
from typing import TYPE_CHECKING, Final

from crdkit.admission.attributes import Attributes, Target
from crdkit.admission.configurations import KINDS, Configurations
from crdkit.admission.context import PluginContext
from crdkit.admission.matching import rule_covers
from crdkit.admission.namespaces import Namespaces
from crdkit.admission.params import ParamSource
from crdkit.auth.authorization import Authorizer
from crdkit.meta.version import KubeVersion
from crdkit.storage.cache import Cache
from crdkit.webhooks.caller import Caller

if TYPE_CHECKING:
    from crdkit.admission.chain import Chain

# Admission does not apply to its own configuration, so a broken webhook can always be removed.
_EXEMPT: Final = frozenset((kind.group, kind.plural) for kind in KINDS)


class Admission:
    """Runs a server's admission webhooks and policies on write requests.

    Call `matches` first: if it returns False, there is no need to prepare the request for `mutate` and `validate`.
    """

    def __init__(
        self, cache: Cache, kube: KubeVersion, caller: Caller, authorizer: Authorizer, *, source: ParamSource
    ) -> None:
        self.configurations = Configurations(cache)
        self._context = PluginContext(kube, caller, authorizer, Namespaces(cache), source)

    def matches(self, target: Target, operation: str, subresource: str) -> bool:
        """Return whether any webhook or policy could match this operation (CREATE, UPDATE or DELETE) on a resource.

        False is definite. True may be a false positive: versions, selectors, bindings and conditions are not checked.
        """
        rules = self.configurations.rules_by_group()
        if not rules or _is_exempt(target):
            return False
        for (group, _, resource), _ in (target.requested, *target.equivalents):
            for rule in (*rules.get(group, ()), *rules.get("*", ())):
                if rule_covers(rule, operation, resource, subresource):
                    return True
        return False

    async def mutate(self, attributes: Attributes) -> None:
        """Run mutating admission, which may replace ``attributes.obj``. Raises `StatusError` to reject the request."""
        if not _is_exempt(attributes.target):
            await self._chain.mutate(attributes)

    async def validate(self, attributes: Attributes) -> None:
        """Run validating admission. Raises `StatusError` to reject the request."""
        if not _is_exempt(attributes.target):
            await self._chain.validate(attributes)

    @cached_property
    def _chain(self) -> Chain:
        from crdkit.admission.chain import Chain  # noqa: PLC0415 (CEL is slow to import)

        return Chain(self.configurations, self._context)


def _is_exempt(target: Target) -> bool:
    group, _, resource = target.requested.resource
    return (group, resource) in _EXEMPT
