"""Validation of ``spec.conversion``."""

from collections.abc import Iterator
from typing import Final

from crdkit.apiextensions.crd.validation.options import ValidationOptions
from crdkit.apimachinery.gocompat import fmt
from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.errors import FieldError
from crdkit.apimachinery.meta.paths import FieldPath
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.validation import names
from crdkit.apimachinery.meta.validation.urls import check_webhook_url
from crdkit.apimachinery.meta.validation.webhook_client import check_ca_bundle, check_service

_STRATEGIES: Final = ("None", "Webhook")
_REVIEW_VERSIONS: Final = ("v1", "v1beta1")


def check_conversion(conversion: JsonObject, at: FieldPath, options: ValidationOptions) -> Iterator[FieldError]:
    """Validate a CRD's ``spec.conversion``. A webhook is required for the Webhook strategy and forbidden otherwise."""
    strategy = conversion["strategy"]
    if not strategy:
        yield errors.required(at / "strategy")
    elif strategy not in _STRATEGIES:
        yield errors.not_supported(at / "strategy", strategy, _STRATEGIES)
    webhook = conversion.get("webhook") or {}
    client, review_versions = webhook.get("clientConfig"), webhook.get("conversionReviewVersions")
    if strategy == "Webhook":
        yield from _check_client(client, at / "webhookClientConfig", options)
        yield from _check_review_versions(review_versions, at / "conversionReviewVersions")
        return
    detail = "should not be set when strategy is not set to Webhook"
    if client is not None:
        yield errors.forbidden(at / "webhookClientConfig", detail)
    if review_versions:
        yield errors.forbidden(at / "conversionReviewVersions", detail)


def _check_client(client: JsonObject | None, at: FieldPath, options: ValidationOptions) -> Iterator[FieldError]:
    if client is None:
        yield errors.required(at, "required when strategy is set to Webhook")
        return
    url, service = client.get("url"), client.get("service")
    if (url is None) == (service is None):
        yield errors.required(at, "exactly one of url or service is required")
    elif url is not None:
        yield from check_webhook_url(url, at / "url", options.kube)
    else:
        yield from check_service(service or {}, at / "service", options.kube)
    if options.require_valid_ca_bundle and (bundle := client.get("caBundle")):
        yield from check_ca_bundle(bundle, at / "caBundle")


def _check_review_versions(review_versions: list[str] | None, at: FieldPath) -> Iterator[FieldError]:
    if not review_versions:
        yield errors.required(at)
        return
    seen = set()
    for index, version in enumerate(review_versions):
        if version in seen:
            yield errors.invalid(at.index(index), version, "duplicate version")
            continue
        seen.add(version)
        yield from (errors.invalid(at.index(index), version, detail) for detail in names.dns1035_label(version))
    if seen.isdisjoint(_REVIEW_VERSIONS):
        yield errors.invalid(
            at, fmt.strings(review_versions), "must include at least one of " + ", ".join(_REVIEW_VERSIONS)
        )
