"""RBAC policy rules: matching them against requests, comparing them and formatting them."""

from collections.abc import Container, Iterable, Iterator, Sequence
from itertools import product
from typing import Final, NamedTuple

from crdkit.apimachinery.gocompat.fmt import quote
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apiserver.auth.attributes import RequestAttributes

ALL: Final = "*"


class PolicyRule(NamedTuple):
    """Allows verbs on resources (optionally restricted to certain names) or on non-resource URLs."""

    verbs: tuple[str, ...] = ()
    groups: tuple[str, ...] = ()
    resources: tuple[str, ...] = ()
    names: tuple[str, ...] = ()
    urls: tuple[str, ...] = ()

    @classmethod
    def parse(cls, rule: JsonObject) -> PolicyRule:
        """Parse an item of a role's ``rules``."""
        fields = ("verbs", "apiGroups", "resources", "resourceNames", "nonResourceURLs")
        return cls(*[tuple(rule.get(field) or ()) for field in fields])


class Need(NamedTuple):
    """A single permission that a request needs in a namespace, which is empty for the whole cluster."""

    permission: PolicyRule
    namespace: str
    reason: str = ""
    """The purpose, such as ``to set blockOwnerDeletion``. It is empty for the request's own verb."""

    @classmethod
    def of(cls, request: RequestAttributes, reason: str = "") -> Need:
        """Return the need for the permission that allows a request."""
        if not request.is_resource:
            return cls(PolicyRule((request.verb,), urls=(request.path,)), "", reason)
        resource = f"{request.resource}/{request.subresource}" if request.subresource else request.resource
        names = (request.name,) if request.name else ()
        return cls(PolicyRule((request.verb,), (request.group,), (resource,), names), request.namespace, reason)


EVERYTHING: Final = (PolicyRule(verbs=(ALL,), groups=(ALL,), resources=(ALL,)), PolicyRule(verbs=(ALL,), urls=(ALL,)))
"""The rules of cluster-admin."""


def allows(rule: PolicyRule, request: RequestAttributes) -> bool:
    """Return whether a rule allows a request."""
    if request.verb not in rule.verbs and ALL not in rule.verbs:
        return False
    if not request.is_resource:
        return matches_url(rule.urls, request.path)
    if request.group not in rule.groups and ALL not in rule.groups:
        return False
    if rule.names and request.name not in rule.names:
        return False
    return _matches_resource(rule.resources, request.resource, request.subresource)


def covers(held: PolicyRule, requested: PolicyRule) -> bool:
    """Return whether one rule allows everything that another does."""
    resources = set(held.resources)
    return (
        (ALL in held.verbs or set(held.verbs).issuperset(requested.verbs))
        and (ALL in held.groups or set(held.groups).issuperset(requested.groups))
        and (not held.names or (bool(requested.names) and set(held.names).issuperset(requested.names)))
        and all(name in resources or _matches_resource(resources, *name.split("/", 1)) for name in requested.resources)
        and all(matches_url(held.urls, url) for url in requested.urls)
    )


def _matches_resource(patterns: Container[str], resource: str, subresource: str = "") -> bool:
    if subresource:
        return ALL in patterns or f"{resource}/{subresource}" in patterns or f"*/{subresource}" in patterns
    return ALL in patterns or resource in patterns


def matches_url(patterns: Iterable[str], url: str) -> bool:
    """Return whether a path matches one of a rule's nonResourceURLs, which may end in ``*``."""
    return any(url.startswith(pattern.rstrip(ALL)) if pattern.endswith(ALL) else url == pattern for pattern in patterns)


def expand(rule: PolicyRule) -> Iterator[PolicyRule]:
    """Split a rule into single permissions: one verb on one resource, named object or URL each."""
    names: list[tuple[str, ...]] = [(name,) for name in rule.names] or [()]
    for group, resource, verb, name in product(rule.groups, rule.resources, rule.verbs, names):
        yield PolicyRule((verb,), (group,), (resource,), name)
    for url, verb in product(rule.urls, rule.verbs):
        yield PolicyRule((verb,), urls=(url,))


def compact(permissions: Sequence[PolicyRule]) -> list[PolicyRule]:
    """Merge RBAC rules that differ only in their verbs, to shorten an error message.

    Rules for non-resource URLs are not merged.
    """
    verbs: dict[PolicyRule, list[str]] = {}
    for permission in permissions:
        if not permission.urls:
            verbs.setdefault(permission._replace(verbs=()), []).extend(permission.verbs)
    merged = [rule._replace(verbs=tuple(rule_verbs)) for rule, rule_verbs in verbs.items()]
    return merged + [permission for permission in permissions if permission.urls]


def describe(rule: PolicyRule) -> str:
    """Format a rule for an error message: ``{APIGroups:["g"], Resources:["kites"], Verbs:["get"]}``."""
    fields = (
        ("APIGroups", rule.groups),
        ("Resources", rule.resources),
        ("NonResourceURLs", rule.urls),
        ("ResourceNames", rule.names),
        ("Verbs", rule.verbs),
    )
    return "{" + ", ".join(f"{name}:{quote_list(values)}" for name, values in fields if values) + "}"


def quote_list(values: Iterable[str]) -> str:
    """Format strings as ``["a" "b"]``, which is how kube-apiserver prints lists in RBAC errors."""
    return "[" + " ".join(map(quote, values)) + "]"
