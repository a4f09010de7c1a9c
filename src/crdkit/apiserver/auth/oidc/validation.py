"""Validates an AuthenticationConfiguration."""

from collections.abc import Collection, Iterator
from typing import Final

from crdkit.apimachinery.gocompat import net_url
from crdkit.apimachinery.gocompat.certificate import parse_bundle
from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.errors import FieldError
from crdkit.apimachinery.meta.paths import ROOT, FieldPath
from crdkit.apimachinery.meta.validation.domain_paths import validate_domain_prefixed_path
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apiserver.auth.expressions import Expression, validate_expression
from crdkit.apiserver.auth.oidc.configuration import (
    AuthenticationConfiguration,
    ClaimMappings,
    ClaimRule,
    IssuerSection,
    JwtSection,
    PrefixedSource,
    Source,
)
from crdkit.apiserver.config_files import duplicates

_MAX_ISSUERS: Final = 64
_BOTH: Final = "claim and expression can't both be set"
_NEITHER: Final = "claim or expression is required"


def validate(
    configuration: AuthenticationConfiguration, own_issuers: Collection[str], kube: KubeVersion
) -> Iterator[FieldError]:
    """Yield the errors of a configuration. ``own_issuers`` are those of ServiceAccount tokens."""
    sections, root = configuration.jwt, ROOT / "jwt"
    if len(sections) > _MAX_ISSUERS:
        yield errors.too_many(root, len(sections), _MAX_ISSUERS, kube)
        return
    for index, section in enumerate(sections):
        yield from _validate_issuer(section.issuer, own_issuers, root / index / "issuer")
        expression_errors = list(_validate_rules_and_mappings(section, root / index, kube))
        yield from expression_errors or _validate_email(section, root / index, kube)
    yield from duplicates([section.issuer.url for section in sections], root, "issuer", "url")
    yield from duplicates([section.issuer.discovery_url for section in sections], root, "issuer", "discoveryURL")
    if configuration.anonymous and configuration.anonymous.conditions and not configuration.anonymous.enabled:
        detail = "enabled should be set to true when conditions are defined"
        yield errors.forbidden(ROOT / "anonymous" / "conditions", detail)


def _validate_issuer(issuer: IssuerSection, own_issuers: Collection[str], path: FieldPath) -> Iterator[FieldError]:
    yield from _validate_url(issuer.url, path / "url")
    if issuer.url in own_issuers:
        yield errors.invalid(path / "url", issuer.url, "URL must not overlap with disallowed issuers")
    if issuer.discovery_url:
        yield from _validate_url(issuer.discovery_url, path / "discoveryURL")
        if issuer.discovery_url.rstrip("/") == issuer.url.rstrip("/"):
            yield errors.invalid(path / "discoveryURL", issuer.discovery_url, "discoveryURL must be different from URL")
    if not issuer.audiences or "" in issuer.audiences:
        yield errors.required(path / "audiences")
    yield from duplicates(issuer.audiences, path / "audiences")
    if issuer.audience_match_policy != "MatchAny" and (issuer.audience_match_policy or len(issuer.audiences) > 1):
        yield errors.not_supported(path / "audienceMatchPolicy", issuer.audience_match_policy, ["MatchAny"])
    if issuer.certificate_authority and not parse_bundle(issuer.certificate_authority.encode()):
        yield errors.invalid(path / "certificateAuthority", "<omitted>", "data does not contain any valid certificates")
    if issuer.egress_selector_type:  # It needs --egress-selector-config-file, which crdkit lacks.
        yield errors.forbidden(path / "egressSelectorType", "no egress selector is configured")


def _validate_url(text: str, path: FieldPath) -> Iterator[FieldError]:
    if not text:
        yield errors.required(path)
        return
    try:
        url = net_url.parse(text, net_url.LENIENT)
    except net_url.UrlError as error:
        yield errors.invalid(path, text, str(error))
        return
    if url.scheme != "https":
        yield errors.invalid(path, text, "URL scheme must be https")
    parts = {"username or password": url.user is not None, "query": url.query, "fragment": url.fragment}
    yield from (errors.invalid(path, text, f"URL must not contain a {name}") for name in parts if parts[name])


def _validate_rules_and_mappings(section: JwtSection, path: FieldPath, kube: KubeVersion) -> Iterator[FieldError]:
    rules, rules_path = section.claim_validation_rules, path / "claimValidationRules"
    for index, rule in enumerate(rules):
        yield from _validate_claim_rule(rule, rules_path / index, kube)
    yield from duplicates([rule.claim for rule in rules], rules_path, "claim")
    yield from duplicates([rule.expression for rule in rules], rules_path, "expression")
    yield from _validate_mappings(section.claim_mappings, path / "claimMappings", kube)
    sources, rules_path = [rule.expression for rule in section.user_validation_rules], path / "userValidationRules"
    for index, source in enumerate(sources):
        yield from validate_expression(source, "user", rules_path / index / "expression", kube, condition=True)
    yield from duplicates(sources, rules_path, "expression")


def _validate_claim_rule(rule: ClaimRule, path: FieldPath, kube: KubeVersion) -> Iterator[FieldError]:
    if rule.claim and rule.expression:
        yield errors.invalid(path, rule.claim, _BOTH)
    elif rule.expression:
        if rule.required_value:
            detail = "may not be specified when expression is set"
            yield errors.invalid(path / "requiredValue", rule.required_value, detail)
        yield from validate_expression(rule.expression, "claims", path / "expression", kube, condition=True)
    elif not rule.claim:
        yield errors.required(path, _NEITHER)
    elif rule.message:
        yield errors.invalid(path / "message", rule.message, "may not be specified when claim is set")


def _validate_mappings(mappings: ClaimMappings, path: FieldPath, kube: KubeVersion) -> Iterator[FieldError]:
    if not (mappings.username.claim or mappings.username.expression):
        yield errors.required(path / "username", _NEITHER)
    for name, source in (("username", mappings.username), ("groups", mappings.groups), ("uid", mappings.uid)):
        yield from _validate_source(source, path / name, kube)
    for index, extra in enumerate(mappings.extra):
        key_path = path / "extra" / index / "key"
        yield from validate_domain_prefixed_path(extra.key, key_path)
        if extra.key != extra.key.lower():
            yield errors.invalid(key_path, extra.key, "must be lowercase")
        if f".{extra.key.partition('/')[0]}".endswith((".k8s.io", ".kubernetes.io")):
            detail = "k8s.io, kubernetes.io and their subdomains are reserved for Kubernetes use"
            yield errors.invalid(key_path, extra.key, detail)
        value_path = path / "extra" / index / "valueExpression"
        yield from validate_expression(extra.value_expression, "claims", value_path, kube)
    yield from duplicates([extra.key for extra in mappings.extra], path / "extra", "key")


def _validate_source(source: Source, path: FieldPath, kube: KubeVersion) -> Iterator[FieldError]:
    if source.claim and source.expression:
        yield errors.invalid(path, "", _BOTH)
    elif source.expression:
        if isinstance(source, PrefixedSource) and source.prefix is not None:
            yield errors.invalid(path / "prefix", source.prefix, "may not be specified when expression is set")
        yield from validate_expression(source.expression, "claims", path / "expression", kube)
    elif source.claim and isinstance(source, PrefixedSource) and source.prefix is None:
        detail = "prefix is required when claim is set. It can be set to an empty string to disable prefixing"
        yield errors.required(path / "prefix", detail)


def _validate_email(section: JwtSection, path: FieldPath, kube: KubeVersion) -> Iterator[FieldError]:
    """Yield an error if a name comes from an address that nothing requires to be verified. All expressions compile."""
    username = section.claim_mappings.username.expression
    sources = [
        username,
        *(extra.value_expression for extra in section.claim_mappings.extra),
        *(rule.expression for rule in section.claim_validation_rules),
    ]
    if not (username and Expression(username, "claims", kube).selects("email")):
        return
    if not any(Expression(source, "claims", kube).selects("email_verified") for source in sources if source):
        detail = (
            "claims.email_verified must be used in claimMappings.username.expression or "
            "claimMappings.extra[*].valueExpression or claimValidationRules[*].expression when claims.email is used in "
            "claimMappings.username.expression"
        )
        yield errors.invalid(path / "claimMappings" / "username" / "expression", username, detail)
