"""Creates the authenticator and the authorizer of a server from its options."""

# ruff: noqa: PLC0415 (a server imports only the authenticators and authorizers that it uses)
from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping
from contextlib import AsyncExitStack
from functools import cached_property
from pathlib import Path
from typing import TYPE_CHECKING

from crdkit.apimachinery.meta.time import OFFSET
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apiserver.auth.access_control import AccessControl
from crdkit.apiserver.auth.authentication import Authenticator
from crdkit.apiserver.auth.authorization import Authorizer, Chain
from crdkit.apiserver.auth.escalation import EscalationChecker
from crdkit.apiserver.auth.rbac import RbacAuthorizer
from crdkit.apiserver.auth.rule_resolver import RuleResolver
from crdkit.apiserver.auth.rules import Need
from crdkit.apiserver.auth.service_accounts.key_source import KeySource
from crdkit.apiserver.auth.service_accounts.tokens import ServiceAccountTokens
from crdkit.apiserver.auth.token_reviews import TokenAuthenticator
from crdkit.apiserver.auth.user import User
from crdkit.apiserver.storage.cache import Cache
from crdkit.apiserver.webhooks.client import HttpCaller
from crdkit.options.declarations import Options
from crdkit.options.syntax import optional_path
from crdkit.options.values import InvalidOption, reading_option

if TYPE_CHECKING:
    from crdkit.apiserver.auth.expiring_cache import ExpiringCache
    from crdkit.apiserver.auth.oidc.authenticator import JwtAuthenticator


class AccessSetup:
    """Creates a server's `AccessControl`, on its event loop. ``cleanup`` gets what has to end with the server."""

    def __init__(
        self, options: Options, kube: KubeVersion, cache: Cache, caller: HttpCaller, cleanup: AsyncExitStack
    ) -> None:
        self._options, self._kube, self._cache, self._caller, self._cleanup = options, kube, cache, caller, cleanup
        self._audiences = tuple(options["api_audiences"] or options["service_account_issuer"])
        self._cached_results: ExpiringCache | None = None

    def create(self, tokens: Mapping[str, User], on_needs: Callable[[Iterable[Need]], object]) -> AccessControl:
        """Return the access control with these static tokens. ``on_needs`` is as in `EscalationChecker`.

        Raises `InvalidOption`.
        """
        options = self._options
        key_files = [Path(file) for file in options["service_account_key_file"]]
        keys = KeySource(self._cache, optional_path(options["service_account_signing_key_file"]), key_files)
        accounts = ServiceAccountTokens(
            self._cache,
            keys,
            options["service_account_issuer"],
            OFFSET.get().now,
            looks_up_legacy=options["service_account_lookup"],
        )
        authenticator = Authenticator(tokens, accounts, self._audiences, self._further_tokens(), self._open_paths())
        rules = RuleResolver(self._cache)
        authorizer = self._authorizer(rules)
        return AccessControl(authorizer, authenticator, EscalationChecker(rules, authorizer, on_needs))

    def forget_results(self) -> None:
        """Make the authenticators and authorizers forget what they have cached."""
        if self._cached_results:
            self._cached_results.clear()

    def _results(self) -> ExpiringCache:
        from crdkit.apiserver.auth.expiring_cache import ExpiringCache

        self._cached_results = self._cached_results or ExpiringCache()
        return self._cached_results

    @cached_property
    def _jwt(self) -> JwtAuthenticator | None:
        if not (self._options["authentication_config"] or self._options["oidc_issuer_url"]):
            return None
        from crdkit.apiserver.auth.oidc.authenticator import JwtAuthenticator

        return JwtAuthenticator(self._options, self._audiences, self._caller, self._kube, self._cleanup)

    def _further_tokens(self) -> TokenAuthenticator | None:
        """Return the authenticator for tokens that are neither static nor a ServiceAccount's, if there is one."""
        authenticators: list[TokenAuthenticator] = []
        if self._options["enable_bootstrap_token_auth"]:
            from crdkit.apiserver.auth.tokens.bootstrap import BootstrapTokens

            authenticators.append(BootstrapTokens(self._cache, self._audiences, OFFSET.get().now))
        if self._jwt:
            authenticators.append(self._jwt)
        if kubeconfig := self._options["authentication_token_webhook_config_file"]:
            authenticators.append(self._token_webhook(Path(kubeconfig)))
        if not authenticators:
            return None
        from crdkit.apiserver.auth.tokens.chain import TokenChain

        return TokenChain(authenticators, self._results())

    def _token_webhook(self, kubeconfig: Path) -> TokenAuthenticator:
        from crdkit.apiserver.auth.review_webhook import ReviewWebhook
        from crdkit.apiserver.auth.tokens.webhook import TokenWebhook

        version = self._options["authentication_token_webhook_version"]
        seconds = self._options["authentication_token_webhook_cache_ttl"]
        with reading_option("authentication_token_webhook_config_file"):
            webhook = ReviewWebhook(self._caller, kubeconfig, "TokenReview", version, self._kube)
        return TokenWebhook(webhook, self._audiences, self._results(), seconds)

    def _open_paths(self) -> frozenset[str] | None:
        """Return the paths for which a request may lack credentials, or None for all."""
        options = self._options
        if anonymous := self._jwt and self._jwt.anonymous:
            if options["anonymous_auth"] is not None:
                raise InvalidOption(
                    "anonymous_auth", "cannot be set when the configuration file has the field anonymous"
                )
            paths = frozenset(condition.path for condition in anonymous.conditions)
            return paths or None if anonymous.enabled else frozenset()
        # kube-apiserver never lets anybody do anything. Without TLS, clients would send no credentials.
        is_unguarded = "AlwaysAllow" in options["authorization_mode"].split(",") and not options["http"]
        return frozenset() if options["anonymous_auth"] is False or is_unguarded else None

    def _authorizer(self, rules: RuleResolver) -> Authorizer:
        options = self._options
        has_files = options["authorization_config"] or options["authorization_webhook_config_file"]
        if options["authorization_mode"] == "RBAC" and not has_files:
            return Chain({"rbac": RbacAuthorizer(rules)}, self._kube)
        from crdkit.apiserver.auth.authorizers.configured import ConfiguredAuthorizer

        return ConfiguredAuthorizer(options, self._kube, self._cache, rules, self._caller, self._results())
