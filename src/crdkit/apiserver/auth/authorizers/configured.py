"""Builds the chain of authorizers that a server's options ask for."""

from collections.abc import Sequence
from pathlib import Path

from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apiserver.auth.attributes import RequestAttributes
from crdkit.apiserver.auth.authorization import AlwaysAllow, Authorizer, Chain, Decision, Permissions
from crdkit.apiserver.auth.authorizers import configuration
from crdkit.apiserver.auth.authorizers.configuration import AuthorizerSection
from crdkit.apiserver.auth.authorizers.node import NodeAuthorizer
from crdkit.apiserver.auth.authorizers.webhook import WebhookAuthorizer
from crdkit.apiserver.auth.expiring_cache import ExpiringCache
from crdkit.apiserver.auth.rbac import RbacAuthorizer
from crdkit.apiserver.auth.rule_resolver import RuleResolver
from crdkit.apiserver.auth.user import User
from crdkit.apiserver.config_files import ReloadedFile
from crdkit.apiserver.storage.cache import Cache
from crdkit.apiserver.webhooks.caller import Caller
from crdkit.options.declarations import Options
from crdkit.options.values import reading_option


class AlwaysDeny:
    """The authorizer for ``--authorization-mode AlwaysDeny``. Despite its name, later authorizers are still asked."""

    async def authorize(self, user: User, request: RequestAttributes) -> Decision:
        """Have no opinion."""
        return Decision(False, "Everything is forbidden.")

    def permissions(self, user: User, namespace: str) -> Permissions:
        """Return no rules."""
        return Permissions(())


class ConfiguredAuthorizer:
    """The chain of ``--authorization-config`` or ``--authorization-mode``. The constructor raises `InvalidOption`.

    A change of the file takes effect with the next request, unless it is invalid or changes which authorizers other
    than webhooks there are.
    """

    def __init__(
        self,
        options: Options,
        kube: KubeVersion,
        cache: Cache,
        rules: RuleResolver,
        caller: Caller,
        results: ExpiringCache,
    ) -> None:
        self._kube, self._caller, self._results = kube, caller, results
        self._built_in: dict[str, Authorizer] = {
            "AlwaysAllow": AlwaysAllow(),
            "AlwaysDeny": AlwaysDeny(),
            "Node": NodeAuthorizer(cache, rules, kube),
            "RBAC": RbacAuthorizer(rules),
        }
        self._first_types: set[str] | None = None
        if path := options["authorization_config"]:
            with reading_option("authorization_config"):
                self._chain = ReloadedFile(Path(path), self._load).current
            return
        with reading_option("authorization_mode"):
            sections = configuration.from_options(options)
        with reading_option("authorization_webhook_config_file"):
            chain = self._build(sections)
        self._chain = lambda: chain

    async def authorize(self, user: User, request: RequestAttributes) -> Decision:
        """Return the decision of the current chain."""
        return await self._chain().authorize(user, request)

    def permissions(self, user: User, namespace: str) -> Permissions:
        """Return the rules that the current chain can list."""
        return self._chain().permissions(user, namespace)

    def _load(self, data: bytes) -> Chain:
        sections = configuration.from_file(data, self._kube)
        types = {section.type for section in sections if not section.webhook}
        if self._first_types is None:
            self._first_types = types
        if self._first_types - types or (types - self._first_types) & {"Node", "RBAC"}:
            raise ValueError("only webhooks can be added or removed without a restart")
        return self._build(sections)

    def _build(self, sections: Sequence[AuthorizerSection]) -> Chain:
        return Chain({section.name: self._authorizer(section) for section in sections}, self._kube)

    def _authorizer(self, section: AuthorizerSection) -> Authorizer:
        if section.webhook:
            return WebhookAuthorizer(section.webhook, self._caller, self._results, self._kube)
        return self._built_in[section.type]
