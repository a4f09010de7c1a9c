"""The entry point through which every create, update and delete runs admission webhooks and policies."""

from __future__ import annotations

from collections.abc import Mapping
from functools import cached_property
from typing import TYPE_CHECKING, Any

from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apimachinery.scheme import kinds
from crdkit.apimachinery.scheme.feature_gates import is_enabled
from crdkit.apiserver.admission.configurations import Configurations
from crdkit.apiserver.admission.context import PluginContext
from crdkit.apiserver.admission.namespaces import Namespaces
from crdkit.apiserver.admission.params import ParamSource
from crdkit.apiserver.admission.prefilter import Prefilter
from crdkit.apiserver.auth.authorization import Authorizer
from crdkit.apiserver.storage.cache import Cache
from crdkit.apiserver.webhooks.caller import Caller
from crdkit.options.declarations import Options

if TYPE_CHECKING:
    from crdkit.apiserver.admission.chain import Chain


class Admission:
    """Runs the admission webhooks and policies for a write.

    To save work, callers first ask ``mutating_prefilter`` or ``validating_prefilter`` whether any webhook or policy
    might match the write. If none can, they skip `chain`.
    """

    def __init__(
        self,
        cache: Cache,
        kube: KubeVersion,
        caller: Caller,
        authorizer: Authorizer,
        *,
        source: ParamSource,
        options: Options,
        plugin_settings: Mapping[str, Any],
    ) -> None:
        disabled_plugins, has_local_webhooks = options["disable_admission_plugins"], bool(options["local_webhooks"])
        if not is_enabled("MutatingAdmissionPolicy", kube):  # Its API is still served, but its plugin does nothing.
            disabled_plugins = (*disabled_plugins, "MutatingAdmissionPolicy")
        self.configurations = Configurations(cache, disabled_plugins)
        self.namespaces = Namespaces(cache)
        self.mutating_prefilter = Prefilter(
            self.configurations, kinds.MUTATING_WEBHOOKS, kinds.MUTATING_POLICY, kinds.MUTATING_POLICY_BINDING
        )
        self.validating_prefilter = Prefilter(
            self.configurations, kinds.VALIDATING_WEBHOOKS, kinds.VALIDATING_POLICY, kinds.VALIDATING_POLICY_BINDING
        )
        self._context = PluginContext(
            kube, caller, authorizer, self.namespaces, source, has_local_webhooks, plugin_settings
        )

    @cached_property
    def chain(self) -> Chain:
        """The webhooks and policies, which run through `Chain.mutate` and `Chain.validate`."""
        from crdkit.apiserver.admission.chain import Chain  # noqa: PLC0415 (CEL is slow to import)

        return Chain(self.configurations, self._context)
