"""The AuthenticationConfiguration of ``--authentication-config``, and the one that the ``--oidc`` options stand for."""

from pathlib import Path

import msgspec

from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apiserver import config_files
from crdkit.apiserver.config_files import Section
from crdkit.options.declarations import Options


class IssuerSection(Section, frozen=True):
    """Where an issuer is, and which audiences its tokens may have."""

    url: str = ""
    discovery_url: str = msgspec.field(default="", name="discoveryURL")
    certificate_authority: str = ""
    audiences: tuple[str, ...] = ()
    audience_match_policy: str = ""
    egress_selector_type: str = ""


class ClaimRule(Section, frozen=True):
    """A claim with its required value, or a condition on all claims."""

    claim: str = ""
    required_value: str = ""
    expression: str = ""
    message: str = ""


class UserRule(Section, frozen=True):
    """A condition on the user that the claims are mapped to."""

    expression: str = ""
    message: str = ""


class Source(Section, frozen=True):
    """The claim or the expression that gives a part of the user."""

    claim: str = ""
    expression: str = ""


class PrefixedSource(Source, frozen=True):
    """A `Source` with a prefix for the values of its claim."""

    prefix: str | None = None


class ExtraMapping(Section, frozen=True):
    """The expression that gives one of the user's extra values."""

    key: str = ""
    value_expression: str = ""


class ClaimMappings(Section, frozen=True):
    """How the claims of a token become a user."""

    username: PrefixedSource = PrefixedSource()
    groups: PrefixedSource = PrefixedSource()
    uid: Source = Source()
    extra: tuple[ExtraMapping, ...] = ()


class JwtSection(Section, frozen=True):
    """One issuer, with the mappings and rules for its tokens."""

    issuer: IssuerSection = IssuerSection()
    claim_validation_rules: tuple[ClaimRule, ...] = ()
    claim_mappings: ClaimMappings = ClaimMappings()
    user_validation_rules: tuple[UserRule, ...] = ()


class AnonymousCondition(Section, frozen=True):
    """A path that needs no credentials."""

    path: str = ""


class AnonymousSection(Section, frozen=True):
    """Whether requests may lack credentials. With conditions, only some may."""

    enabled: bool = False
    conditions: tuple[AnonymousCondition, ...] = ()


class AuthenticationConfiguration(Section, frozen=True):
    """See https://kubernetes.io/docs/reference/config-api/apiserver-config.v1/."""

    jwt: tuple[JwtSection, ...] = ()
    anonymous: AnonymousSection | None = None


def from_file(data: bytes, kube: KubeVersion) -> AuthenticationConfiguration:
    """Decode the content of a file, without validating it. Raises `ValueError`."""
    versions = ["v1"] * kube.has(Feature.AUTHENTICATION_CONFIG_V1) + ["v1beta1", "v1alpha1"]
    api_versions = [f"apiserver.config.k8s.io/{version}" for version in versions]
    value = config_files.parse(data)
    return config_files.convert_kind(value, AuthenticationConfiguration, "AuthenticationConfiguration", api_versions)


def from_options(options: Options) -> AuthenticationConfiguration:
    """Return the configuration with the issuer of ``--oidc-issuer-url``. Raises `OSError` or `ValueError`."""
    url, claim, prefix = (
        options["oidc_issuer_url"] or "",
        options["oidc_username_claim"] or "",
        options["oidc_username_prefix"] or "",
    )
    if not prefix and claim != "email":  # Other claims are unique only for one issuer.
        prefix = f"{url}#"
    ca_bundle = Path(options["oidc_ca_file"]).read_text(encoding="utf-8") if options["oidc_ca_file"] else ""
    required = options["oidc_required_claim"] or {}
    section = JwtSection(
        issuer=IssuerSection(url=url, audiences=(options["oidc_client_id"] or "",), certificate_authority=ca_bundle),
        claim_validation_rules=tuple(ClaimRule(claim=name, required_value=value) for name, value in required.items()),
        claim_mappings=ClaimMappings(
            username=PrefixedSource(claim=claim, prefix="" if prefix == "-" else prefix),
            groups=PrefixedSource(claim=options["oidc_groups_claim"] or "", prefix=options["oidc_groups_prefix"] or ""),
        ),
    )
    return AuthenticationConfiguration(jwt=(section,))
