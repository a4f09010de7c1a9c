"""Defaulting and validation of MutatingWebhookConfiguration and ValidatingWebhookConfiguration."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import Final

from crdkit.gocompat import fmt
from crdkit.meta import errors
from crdkit.meta.errors import FieldError
from crdkit.meta.paths import ROOT, FieldPath
from crdkit.meta.records import record
from crdkit.meta.selectors import structured_selectors
from crdkit.meta.types import JsonObject
from crdkit.meta.validation import names, webhook_client
from crdkit.meta.version import KubeVersion
from crdkit.resources.admissionregistration import matching
from crdkit.resources.builtin.checks import enum_field
from crdkit.webhooks.documents import REVIEW_VERSIONS

_NO_SIDE_EFFECTS: Final = ("None", "NoneOnDryRun")
_SIDE_EFFECTS: Final = ("None", "NoneOnDryRun", "Some", "Unknown")
_MAX_TIMEOUT_SECONDS: Final = 30
_MIN_NAME_SEGMENTS: Final = 3


def default_validating(obj: JsonObject) -> None:
    """Apply the defaults of a ValidatingWebhookConfiguration."""
    for webhook in obj.get("webhooks") or ():
        _default_webhook(webhook)


def default_mutating(obj: JsonObject) -> None:
    """Apply the defaults of a MutatingWebhookConfiguration."""
    for webhook in obj.get("webhooks") or ():
        _default_webhook(webhook)
        webhook.setdefault("reinvocationPolicy", "Never")


def _default_webhook(webhook: JsonObject) -> None:
    """Set the defaults that mutating and validating webhooks share, in place."""
    webhook["admissionReviewVersions"] = webhook["admissionReviewVersions"] or None
    webhook.setdefault("failurePolicy", "Fail")
    webhook.setdefault("matchPolicy", "Equivalent")
    webhook.setdefault("namespaceSelector", {})
    webhook.setdefault("objectSelector", {})
    webhook.setdefault("timeoutSeconds", 10)
    matching.default_rules(webhook.get("rules") or ())
    if (service := webhook["clientConfig"].get("service")) is not None:
        service.setdefault("port", 443)


@record
class _Options:
    """The validation checks to skip when a webhook configuration is updated.

    For example, duplicate webhook names are allowed if the stored configuration already has duplicates.
    """

    allow_side_effects: bool = False
    allow_unknown_versions: bool = False
    allow_duplicate_names: bool = False
    allow_invalid_selectors: bool = False
    same_conditions: bool = False
    """Whether the match conditions of all webhooks are unchanged."""
    expressions: frozenset[str] = frozenset()

    @classmethod
    def for_update(cls, new: JsonObject, old: JsonObject, kube: KubeVersion) -> _Options:
        webhooks = old.get("webhooks") or ()
        conditions = _conditions(old)
        webhook_names = [webhook["name"] for webhook in webhooks]
        return cls(
            allow_side_effects=any(webhook["sideEffects"] not in _NO_SIDE_EFFECTS for webhook in webhooks),
            allow_unknown_versions=any(
                not _has_supported_version(webhook["admissionReviewVersions"]) for webhook in webhooks
            ),
            allow_duplicate_names=len(set(webhook_names)) < len(webhook_names),
            allow_invalid_selectors=any(
                item
                for webhook in webhooks
                for field in ("namespaceSelector", "objectSelector")
                for item in structured_selectors.validate(webhook[field], ROOT, kube)
            ),
            same_conditions=_conditions(new) == conditions,
            expressions=frozenset(condition["expression"] for item in conditions for condition in item),
        )


def _conditions(obj: JsonObject) -> list[list[JsonObject]]:
    return [webhook.get("matchConditions") or [] for webhook in obj.get("webhooks") or ()]


def _has_supported_version(versions: Sequence[str] | None) -> bool:
    return not versions or any(version in REVIEW_VERSIONS for version in versions)


def validate_configuration(obj: JsonObject, old: JsonObject | None, kube: KubeVersion) -> Iterator[FieldError]:
    """Validate a mutating or validating webhook configuration; ``old`` is None on create."""
    options = _Options() if old is None else _Options.for_update(obj, old, kube)
    seen: set[str] = set()
    for index, webhook in enumerate(obj.get("webhooks") or ()):
        path = (ROOT / "webhooks").index(index)
        yield from _validate_webhook(webhook, path, kube, options)
        yield from _validate_versions(
            webhook["admissionReviewVersions"] or [], path / "admissionReviewVersions", options
        )
        name = webhook["name"]
        if name and name in seen and not options.allow_duplicate_names:
            yield errors.duplicate(path / "name", name)
        seen.add(name)


def _validate_webhook(
    webhook: JsonObject, path: FieldPath, kube: KubeVersion, options: _Options
) -> Iterator[FieldError]:
    yield from _validate_name(webhook["name"], path / "name")
    for index, rule in enumerate(webhook.get("rules") or ()):
        yield from matching.validate_rule(rule, (path / "rules").index(index))
    yield from enum_field(webhook, path, "failurePolicy", matching.FAILURE_POLICIES)
    yield from enum_field(webhook, path, "matchPolicy", matching.MATCH_POLICIES)
    allowed = _SIDE_EFFECTS if options.allow_side_effects else _NO_SIDE_EFFECTS
    if webhook["sideEffects"] is None:
        yield errors.required(path / "sideEffects", f"must specify one of {', '.join(allowed)}")
    yield from enum_field(webhook, path, "sideEffects", allowed)
    if not 1 <= webhook["timeoutSeconds"] <= _MAX_TIMEOUT_SECONDS:
        yield errors.invalid(
            path / "timeoutSeconds", webhook["timeoutSeconds"], "the timeout value must be between 1 and 30 seconds"
        )
    for field in ("namespaceSelector", "objectSelector"):
        yield from structured_selectors.validate(
            webhook[field], path / field, kube, allow_invalid_values=options.allow_invalid_selectors
        )
    yield from enum_field(webhook, path, "reinvocationPolicy", matching.REINVOCATION_POLICIES)
    yield from _validate_client(webhook["clientConfig"], path / "clientConfig", kube)
    conditions = webhook.get("matchConditions") or ()
    if conditions and not options.same_conditions:
        from crdkit.admission.cel.compilation import Compiler  # noqa: PLC0415 (most webhooks have no conditions)

        compiler = Compiler(kube, stored=options.expressions)
        yield from matching.validate_conditions(conditions, path / "matchConditions", kube, compiler)


def _validate_name(name: str, path: FieldPath) -> Iterator[FieldError]:
    if not name:
        yield errors.required(path)
    elif messages := names.dns1123_subdomain(name):
        yield errors.invalid(path, name, ",".join(messages))
    elif name.count(".") < _MIN_NAME_SEGMENTS - 1:
        yield errors.invalid(path, name, "should be a domain with at least three segments separated by dots")


def _validate_client(client: JsonObject, path: FieldPath, kube: KubeVersion) -> Iterator[FieldError]:
    url, service = client.get("url"), client.get("service")
    if (url is None) == (service is None):
        yield errors.required(path, "exactly one of url or service is required")
    elif url is not None:
        yield from webhook_client.check_url(url, path / "url")
    elif service is not None:
        yield from webhook_client.check_service(service, path / "service", kube)


def _validate_versions(versions: list[str], path: FieldPath, options: _Options) -> Iterator[FieldError]:
    supported = ", ".join(REVIEW_VERSIONS)
    if not versions:
        yield errors.required(path, f"must specify one of {supported}")
        return
    seen: set[str] = set()
    for index, version in enumerate(versions):
        if version in seen:
            yield errors.invalid(path.index(index), version, "duplicate version")
        else:
            yield from (errors.invalid(path.index(index), version, message) for message in names.dns1035_label(version))
        seen.add(version)
    if not options.allow_unknown_versions and not _has_supported_version(versions):
        yield errors.invalid(path, fmt.strings(versions), f"must include at least one of {supported}")
