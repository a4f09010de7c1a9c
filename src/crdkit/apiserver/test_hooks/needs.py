"""Records which permissions each client has needed, and which RBAC rules it had at the time."""

from collections.abc import Iterator
from dataclasses import replace
from typing import Final, NamedTuple

from crdkit.apimachinery.meta.records import record
from crdkit.apiserver.auth import impersonation
from crdkit.apiserver.auth.attributes import RequestAttributes
from crdkit.apiserver.auth.rule_resolver import Grant, RuleResolver
from crdkit.apiserver.auth.rules import Need, PolicyRule
from crdkit.apiserver.auth.user import ANONYMOUS, AUTHENTICATED, UNAUTHENTICATED, User
from crdkit.apiserver.endpoints.messages import HttpRequest, HttpResponse
from crdkit.apiserver.registry.encoding.patch_types import APPLY_PATCH
from crdkit.apiserver.registry.options import flag
from crdkit.apiserver.test_hooks.control import PREFIX
from crdkit.apiserver.trace.trace import Trace, TraceOverflow

MAX_USES: Final = 100_000
_MAX_PATH_LENGTH: Final = 2048
"""Nothing is served at a longer path, and the ledger would keep it for the whole session."""
_EVERYBODY: Final = (AUTHENTICATED, UNAUTHENTICATED, "system:serviceaccounts")
_STREAMS: Final = ("exec", "attach", "portforward")


class HeldRule(NamedTuple):
    """A rule that a user has, without the namespace, which often differs between tests."""

    role: str
    """The kind and the name of the role, such as ``ClusterRole manager``."""
    position: int
    rule: PolicyRule
    is_default: bool
    """Whether every cluster grants this to every user or ServiceAccount, as it does for discovery."""


@record(frozen=False, eq=False)
class Use:
    """A permission that a user has needed for one or more requests, while it had the rules ``held`` there."""

    user: str
    need: Need
    held: frozenset[HeldRule]
    request: RequestAttributes
    """The latest of the requests."""
    number: int
    """The position of that request in the trace."""


class Needs(NamedTuple):
    """The uses of some period, and the rules that each user had in any namespace during it."""

    uses: list[Use]
    held: dict[str, set[HeldRule]]


class NeedsLedger:
    """An observer of requests. Unlike a trace it keeps each need only once, and so holds a whole suite."""

    def __init__(self, trace: Trace, resolver: RuleResolver) -> None:
        self._trace, self._resolver = trace, resolver
        self._uses: dict[object, Use] = {}
        self._held: dict[tuple[str, frozenset[HeldRule]], int] = {}
        """The position of each user's last request while it had these rules in all namespaces together."""
        self._rules: dict[tuple[str, tuple[str, ...], str | None], tuple[frozenset[HeldRule], bool]] = {}
        self._generation = resolver.generation
        self._last_lost = -1

    def observe(self, request: HttpRequest, response: HttpResponse, seconds: float) -> None:
        """Record the needs of a request from the network."""
        user, sender = request.user, request.authenticated_user
        if sender is None or sender is ANONYMOUS or request.in_process or request.path.startswith(PREFIX):
            return
        if len(request.path) > _MAX_PATH_LENGTH:
            return
        if self._generation != self._resolver.generation or len(self._rules) > MAX_USES:
            self._generation, self._rules = self._resolver.generation, {}
        if headers := request.headers.with_prefix(b"impersonate-"):
            for permission in impersonation.permissions_for(headers, request.kube):
                self._add(sender, Need.of(permission, "to act as another user"), request.info)
        if request.decision is not None:  # Otherwise, the impersonation was denied.
            for need in _needs(request):
                self._add(user, need, request.info)

    def needs(self, *, whole_session: bool) -> Needs:
        """Return the needs since the requests were last cleared, or since the start. Raises `TraceOverflow`."""
        first = 0 if whole_session else self._trace.first_request + 1
        if self._last_lost >= first:
            raise TraceOverflow(f"more than {MAX_USES:,} different permissions were needed")
        held: dict[str, set[HeldRule]] = {}
        for (user, rules), number in self._held.items():
            if number >= first:
                held.setdefault(user, set()).update(rules)
        return Needs([replace(use) for use in self._uses.values() if use.number >= first], held)

    def _add(self, user: User, need: Need, request: RequestAttributes) -> None:
        number = self._trace.next_number  # The trace already has this request.
        held, has_names = self._rules_of(user, need.namespace)
        self._held[user.name, self._rules_of(user, None)[0]] = number
        if not has_names and need.permission.names:  # All objects then count as one.
            need = need._replace(permission=need.permission._replace(names=()))
        key = user.name, need, held, request.verb, request.group, request.resource, request.subresource
        if use := self._uses.get(key):
            use.request, use.number = request, number
        elif len(self._uses) < MAX_USES:
            self._uses[key] = Use(user.name, need, held, request, number)
        else:
            self._last_lost = number

    def _rules_of(self, user: User, namespace: str | None) -> tuple[frozenset[HeldRule], bool]:
        """Return a user's rules in a namespace, or in all for None, and whether any of them names objects."""
        key = user.name, user.groups, namespace
        if key not in self._rules:
            resolver = self._resolver
            scopes = ["", *resolver.namespaces_of(user)] if namespace is None else [namespace]
            held = frozenset(rule for scope in scopes for rule in _held_rules(resolver.grants(user, scope)[0]))
            self._rules[key] = held, any(item.rule.names for item in held)
        return self._rules[key]


def _held_rules(grants: list[Grant]) -> Iterator[HeldRule]:
    for rules, source in grants:
        is_default = source.name in _EVERYBODY and not source.namespace and source.binding.startswith("system:")
        for position, rule in enumerate(rules):
            yield HeldRule(f"{source.role_kind} {source.role_name}", position, rule, is_default)


def _needs(request: HttpRequest) -> Iterator[Need]:
    """Yield the permissions that a request needs on any supported release."""
    info = request.info
    if not info.verb:
        return
    yield Need.of(info)
    if info.verb == "watch" and flag(request.query, "sendInitialEvents"):
        yield Need.of(replace(info, verb="list"), "to list where the server cannot stream a list, as in 1.33")
    if (info.verb, info.resource) == ("get", "pods") and info.subresource in _STREAMS:
        yield Need.of(replace(info, verb="create"), "to open a stream from Kubernetes 1.35 on")
    is_apply = info.verb == "patch" and not info.subresource and request.headers.get(b"content-type") == APPLY_PATCH
    if is_apply and request.decision and not request.decision.allowed:  # Nobody has looked whether the object exists.
        yield Need.of(replace(info, verb="create"), "to apply an object that does not exist")
    if request.effects:
        yield from request.effects.needs
