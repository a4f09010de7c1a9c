"""Validation of a pod's DNS settings and hostname."""

import re
from collections.abc import Callable, Iterator
from typing import Final

from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.errors import FieldError
from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.paths import FieldPath
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.validation import names
from crdkit.apiserver.resources.builtin.checks import DNS_SUBDOMAIN, invalid_if, max_bytes
from crdkit.apiserver.resources.builtin.field_types.addresses import validate_ip
from crdkit.apiserver.resources.builtin.rules import Always, Check, Scope, all_of, each, not_empty, reported_as, struct
from crdkit.apiserver.resources.core.pod.validation.common import PodScope

_LABEL: Final = "_?[a-z0-9]([-_a-z0-9]*[a-z0-9])?"
_SEARCH_DOMAIN: Final = re.compile(rf"{_LABEL}(\.{_LABEL})*")
_INVALID_SEARCH_DOMAIN: Final = (
    "a lowercase RFC 1123 subdomain must consist of lower case alphanumeric characters, '_', '-' or '.', and must "
    "start and end with an alphanumeric character (e.g. 'example.com', regex used for validation is '{}')"
)


def validate_dns_config(spec: JsonObject, path: FieldPath, scope: Scope) -> Iterator[FieldError]:
    """Validate a pod's dnsConfig against its dnsPolicy."""
    config, path = spec.get("dnsConfig"), path / "dnsConfig"
    if config is None:
        if spec["dnsPolicy"] == "None":
            yield errors.required(path, "must provide `dnsConfig` when `dnsPolicy` is None")
    elif spec["dnsPolicy"] == "None" and "nameservers" not in config:
        yield errors.required(path / "nameservers", "must provide at least one DNS nameserver when `dnsPolicy` is None")
    else:
        yield from _DNS_CONFIG(config, path, scope)


def _validate_search_domain(search: str, path: FieldPath, scope: Scope) -> Iterator[FieldError]:
    domain = search.removesuffix(".")
    if len(domain) > names.SUBDOMAIN_LIMIT:
        yield errors.invalid(path, domain, f"must be no more than {names.SUBDOMAIN_LIMIT} characters")
    if search != "." and not _SEARCH_DOMAIN.fullmatch(domain):
        pattern = _SEARCH_DOMAIN.pattern
        if not scope.kube.has(Feature.SEARCH_DOMAIN_PATTERN):
            pattern = pattern.replace("_?", "").replace("_", "")
        yield errors.invalid(path, domain, _INVALID_SEARCH_DOMAIN.format(pattern))


def _validate_override_allowed(_name: str, path: FieldPath, scope: PodScope) -> Iterator[FieldError]:
    for setting in ("setHostnameAsFQDN", "hostNetwork"):
        if scope.spec.get(setting):
            yield errors.forbidden(path, f"may not be specified when {setting} is true")


def _at_most(limit: int, unit: str, measure: Callable[[list[str]], int] = len) -> Check:
    return invalid_if(lambda values: measure(values) > limit, f"must not have more than {limit} {unit}", "[]string")


_DNS_CONFIG: Final = struct(
    nameservers=all_of(_at_most(3, "nameservers"), each(validate_ip)),
    searches=all_of(
        _at_most(32, "search paths"),
        _at_most(2048, "characters (including spaces) in the search list", lambda domains: len(" ".join(domains))),
        each(_validate_search_domain),
    ),
    options=each(struct(name=Always(reported_as("", not_empty(detail="must not be empty"))))),
)

HOSTNAME_OVERRIDE: Final = all_of(_validate_override_allowed, max_bytes(64), DNS_SUBDOMAIN)
HOST_ALIASES: Final = each(struct(ip=validate_ip, hostnames=each(DNS_SUBDOMAIN)))
