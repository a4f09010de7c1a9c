"""The AuthorizationConfiguration of ``--authorization-config``, and the one that the other options stand for."""

from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Final

import msgspec

from crdkit.apimachinery.gocompat import duration
from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.errors import FieldError
from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.paths import ROOT, FieldPath
from crdkit.apimachinery.meta.validation import names
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apiserver import config_files
from crdkit.apiserver.auth.expressions import validate_expression
from crdkit.apiserver.auth.review_webhook import DEFAULT_TIMEOUT_SECONDS
from crdkit.apiserver.config_files import Section, duplicates
from crdkit.apiserver.webhooks.documents import REVIEW_VERSIONS
from crdkit.options.declarations import Options
from crdkit.options.syntax import AUTHORIZERS, parse_authorizers

_API_VERSIONS: Final = [f"apiserver.config.k8s.io/{version}" for version in ("v1", "v1beta1", "v1alpha1")]
_MAX_CONDITIONS: Final = 64


class ConnectionInfo(Section, frozen=True):
    """Where the address and the credentials of a webhook are."""

    type: str = ""
    kube_config_file: str = ""


class MatchCondition(Section, frozen=True):
    """A condition that a request must meet to be sent to a webhook."""

    expression: str = ""


class WebhookSection(Section, frozen=True):
    """A webhook that authorizes requests. Its durations are in Go's notation."""

    authorized_ttl: str = msgspec.field(default="0s", name="authorizedTTL")
    unauthorized_ttl: str = msgspec.field(default="0s", name="unauthorizedTTL")
    cache_authorized_requests: bool | None = None
    cache_unauthorized_requests: bool | None = None
    timeout: str = "0s"
    subject_access_review_version: str = ""
    match_condition_subject_access_review_version: str = ""
    failure_policy: str = ""
    connection_info: ConnectionInfo = ConnectionInfo()
    match_conditions: tuple[MatchCondition, ...] = ()

    def cache_seconds(self, *, allowed: bool) -> float:
        """Return how long to reuse a response that allows a request, or one that does not."""
        if (self.cache_authorized_requests if allowed else self.cache_unauthorized_requests) is False:
            return 0
        return seconds(self.authorized_ttl) or 300 if allowed else seconds(self.unauthorized_ttl) or 30


class AuthorizerSection(Section, frozen=True):
    """One authorizer of the chain."""

    type: str = ""
    name: str = ""
    webhook: WebhookSection | None = None


class _Configuration(Section, frozen=True):
    authorizers: tuple[AuthorizerSection, ...] = ()


def seconds(text: str) -> float:
    """Return the seconds of a duration in Go's notation. Raises `ValueError`."""
    return duration.parse(text) / duration.SECOND


def from_options(options: Options) -> list[AuthorizerSection]:
    """Return the authorizers of ``--authorization-mode``. Raises `ValueError` if a webhook lacks its file or mode."""
    modes, kubeconfig = parse_authorizers(options["authorization_mode"]), options["authorization_webhook_config_file"]
    if ("Webhook" in modes) != bool(kubeconfig):
        raise ValueError("the mode Webhook and the webhook's config file need each other")
    allowed = options["authorization_webhook_cache_authorized_ttl"]
    others = options["authorization_webhook_cache_unauthorized_ttl"]
    webhook = WebhookSection(
        authorized_ttl=f"{allowed:f}s",
        unauthorized_ttl=f"{others:f}s",
        cache_authorized_requests=bool(allowed),
        cache_unauthorized_requests=bool(others),
        timeout=f"{DEFAULT_TIMEOUT_SECONDS}s",
        subject_access_review_version=options["authorization_webhook_version"],
        failure_policy="NoOpinion",
        connection_info=ConnectionInfo(kube_config_file=str(kubeconfig)),
    )
    return [
        AuthorizerSection(type=mode, name="default", webhook=webhook)
        if mode == "Webhook"
        else AuthorizerSection(type=mode, name=mode.lower())
        for mode in modes
    ]


def from_file(data: bytes, kube: KubeVersion) -> Sequence[AuthorizerSection]:
    """Return the authorizers in the content of a file. Raises `ValueError` if that is invalid."""
    value = config_files.parse(data)
    sections = config_files.convert_kind(value, _Configuration, "AuthorizationConfiguration", _API_VERSIONS).authorizers
    if found := list(_validate(sections, ROOT / "authorizers", kube)):
        raise ValueError(errors.aggregate(found, kube))
    return sections


def _validate(sections: Sequence[AuthorizerSection], root: FieldPath, kube: KubeVersion) -> Iterator[FieldError]:
    if not sections:
        yield errors.required(root, "at least one authorization mode must be defined")
    for index, section in enumerate(sections):
        path = root / index
        yield from _one_of(section.type, AUTHORIZERS, path / "type")
        if section.type != "Webhook":  # Such a name also rules out a second authorizer of the type.
            yield from _one_of(section.name, [section.type.lower()], path / "name")
            if section.webhook:
                yield errors.invalid(path / "webhook", "non-null", "may only be specified when type=Webhook")
        elif section.webhook is None:
            yield errors.required(path / "webhook", "required when type=Webhook")
        else:
            for message in names.dns1123_subdomain(section.name):
                yield errors.invalid(path / "name", section.name, f"authorizer name is invalid: {message}")
            yield from _validate_webhook(section.webhook, path, kube)
    yield from duplicates([section.name for section in sections], root, "name")


def _validate_webhook(webhook: WebhookSection, path: FieldPath, kube: KubeVersion) -> Iterator[FieldError]:
    if not 0 < seconds(webhook.timeout) <= DEFAULT_TIMEOUT_SECONDS:
        yield errors.invalid(path / "timeout", webhook.timeout, "must be > 0s and <= 30s")
    for name, text in (("authorizedTTL", webhook.authorized_ttl), ("unauthorizedTTL", webhook.unauthorized_ttl)):
        if seconds(text) < 0:
            yield errors.invalid(path / name, text, "must be > 0s")
    switches = {
        "cacheAuthorizedRequests": webhook.cache_authorized_requests,
        "cacheUnauthorizedRequests": webhook.cache_unauthorized_requests,
    }
    if not kube.has(Feature.AUTHORIZATION_CACHE_SWITCHES):
        unknown = [name for name, value in switches.items() if value is not None]
        yield from (errors.forbidden(path / name, f"unknown field in Kubernetes {kube}") for name in unknown)
    yield from _one_of(webhook.subject_access_review_version, REVIEW_VERSIONS, path / "subjectAccessReviewVersion")
    yield from _one_of(webhook.failure_policy, ["NoOpinion", "Deny"], path / "failurePolicy")
    # kube-apiserver validates the type InClusterConfig too, but then cannot start with it.
    yield from _one_of(webhook.connection_info.type, ["KubeConfigFile"], path / "connectionInfo" / "type")
    if not Path(file := webhook.connection_info.kube_config_file).is_absolute():
        yield errors.invalid(path / "connectionInfo" / "kubeConfigFile", file, "must be an absolute path")
    yield from _validate_conditions(webhook, path, kube)


def _validate_conditions(webhook: WebhookSection, path: FieldPath, kube: KubeVersion) -> Iterator[FieldError]:
    sources = [condition.expression for condition in webhook.match_conditions]
    if (version := webhook.match_condition_subject_access_review_version) or sources:
        yield from _one_of(version, ["v1"], path / "matchConditionSubjectAccessReviewVersion")
    path /= "matchConditions"
    if len(sources) > _MAX_CONDITIONS:
        yield errors.too_many(path, len(sources), _MAX_CONDITIONS, kube)
        return
    for index, source in enumerate(sources):
        yield from validate_expression(source, "request", path / index / "expression", kube, condition=True)
    yield from duplicates(sources, path, "expression")


def _one_of(value: str, choices: Sequence[str], path: FieldPath) -> Iterator[FieldError]:
    if value not in choices:
        yield errors.not_supported(path, value, choices) if value else errors.required(path)
