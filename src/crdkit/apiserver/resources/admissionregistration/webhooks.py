"""Defaulting and validation of MutatingWebhookConfiguration and ValidatingWebhookConfiguration."""

from collections.abc import Iterable, Iterator, Sequence
from typing import Final

from crdkit.apimachinery.gocompat import fmt
from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.errors import FieldError, field_warning
from crdkit.apimachinery.meta.paths import ROOT, FieldPath
from crdkit.apimachinery.meta.selectors import structured_selectors
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.validation import names, urls, webhook_client
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apiserver.resources.admissionregistration import matching
from crdkit.apiserver.resources.builtin.checks import DNS_1035_LABEL, LABEL_SELECTOR, between, one_of
from crdkit.apiserver.resources.builtin.fields import items, set_missing
from crdkit.apiserver.resources.builtin.rules import Required, Scope, all_of, each, each_unique, repeated, struct
from crdkit.apiserver.webhooks.documents import REVIEW_VERSIONS

_NO_SIDE_EFFECTS: Final = ("None", "NoneOnDryRun")
_SIDE_EFFECTS: Final = ("None", "NoneOnDryRun", "Some", "Unknown")
_VERSIONS: Final = ", ".join(REVIEW_VERSIONS)
_MIN_NAME_SEGMENTS: Final = 3


def default_webhook(webhook: JsonObject) -> None:
    """Set the defaults that mutating and validating webhooks share, in place."""
    webhook["admissionReviewVersions"] = webhook["admissionReviewVersions"] or None
    set_missing(webhook, failurePolicy="Fail", matchPolicy="Equivalent")
    matching.set_matching_defaults(webhook)
    webhook.setdefault("timeoutSeconds", 10)
    if (service := webhook["clientConfig"].get("service")) is not None:
        service.setdefault("port", 443)


class _WebhookScope(Scope):
    """The context for validating a webhook configuration, which says what an update is allowed to keep.

    For example, duplicate webhook names are allowed if the stored configuration ``old`` already has duplicates.
    """

    def __init__(self, new: JsonObject, old: JsonObject, kube: KubeVersion) -> None:
        super().__init__(kube)
        stored, conditions = old.get("webhooks") or (), _conditions(old)
        self.allow_side_effects = any(webhook["sideEffects"] not in _NO_SIDE_EFFECTS for webhook in stored)
        self.allow_unknown_versions = any(
            not _has_supported_version(webhook["admissionReviewVersions"]) for webhook in stored
        )
        self.allow_duplicate_names = any(repeated(webhook["name"] for webhook in stored))
        selectors = (webhook[field] for webhook in stored for field in ("namespaceSelector", "objectSelector"))
        self.allow_invalid_selectors = any(any(LABEL_SELECTOR(selector, ROOT, self)) for selector in selectors)
        self.same_conditions = _conditions(new) == conditions
        self.expressions = {condition["expression"] for item in conditions for condition in item}


def _conditions(obj: JsonObject) -> list[list[JsonObject]]:
    return [webhook.get("matchConditions") or [] for webhook in obj.get("webhooks") or ()]


def _has_supported_version(versions: Sequence[str] | None) -> bool:
    return not versions or any(version in REVIEW_VERSIONS for version in versions)


def validate_configuration(obj: JsonObject, old: JsonObject | None, kube: KubeVersion) -> Iterable[FieldError]:
    """Validate a mutating or validating webhook configuration; ``old`` is None on create."""
    scope = _WebhookScope(obj, old or {}, kube)
    check = each(_WEBHOOK) if scope.allow_duplicate_names else each_unique(_WEBHOOK, "name", ignore_empty=True)
    return check(obj.get("webhooks") or (), ROOT / "webhooks", scope)


def _validate_side_effects(webhook: JsonObject, path: FieldPath, scope: _WebhookScope) -> Iterable[FieldError]:
    allowed = _SIDE_EFFECTS if scope.allow_side_effects else _NO_SIDE_EFFECTS
    if webhook["sideEffects"] is None:
        return [errors.required(path / "sideEffects", f"must specify one of {', '.join(allowed)}")]
    return one_of(*allowed)(webhook["sideEffects"], path / "sideEffects", scope)


def _validate_selector(selector: JsonObject, path: FieldPath, scope: _WebhookScope) -> Iterable[FieldError]:
    return structured_selectors.validate(selector, path, scope.kube, allow_invalid_values=scope.allow_invalid_selectors)


def _validate_conditions(conditions: list[JsonObject], path: FieldPath, scope: _WebhookScope) -> Iterator[FieldError]:
    if not scope.same_conditions:
        from crdkit.apiserver.admission.cel.compilation import Compiler  # noqa: PLC0415 (most webhooks have no conditions)

        yield from matching.match_conditions(Compiler(scope.kube, stored=scope.expressions))(conditions, path, scope)


def _validate_name(name: str, path: FieldPath, _scope: Scope) -> Iterator[FieldError]:
    if messages := names.dns1123_subdomain(name):
        yield errors.invalid(path, name, ",".join(messages))
    elif name.count(".") < _MIN_NAME_SEGMENTS - 1:
        yield errors.invalid(path, name, "should be a domain with at least three segments separated by dots")


def _validate_client(client: JsonObject, path: FieldPath, scope: Scope) -> Iterator[FieldError]:
    url, service = client.get("url"), client.get("service")
    if (url is None) == (service is None):
        yield errors.required(path, "exactly one of url or service is required")
    elif url is not None:
        yield from urls.check_webhook_url(url, path / "url", scope.kube)
    elif service is not None:
        yield from webhook_client.check_service(service, path / "service", scope.kube)


def _validate_versions(versions: list[str], path: FieldPath, scope: _WebhookScope) -> Iterator[FieldError]:
    seen: set[str] = set()
    for index, version in enumerate(versions):
        if version in seen:
            yield errors.invalid(path.index(index), version, "duplicate version")
        else:
            yield from DNS_1035_LABEL(version, path.index(index), scope)
        seen.add(version)
    if not scope.allow_unknown_versions and not _has_supported_version(versions):
        yield errors.invalid(path, fmt.strings(versions), f"must include at least one of {_VERSIONS}")


_WEBHOOK: Final = all_of(
    struct(
        name=Required(_validate_name),
        rules=each(matching.RULE),
        failurePolicy=matching.FAILURE_POLICY,
        matchPolicy=matching.MATCH_POLICY,
    ),
    _validate_side_effects,
    struct(
        timeoutSeconds=between(1, 30, "the timeout value must be between 1 and 30 seconds"),
        namespaceSelector=_validate_selector,
        objectSelector=_validate_selector,
        reinvocationPolicy=matching.REINVOCATION_POLICY,
        clientConfig=_validate_client,
        matchConditions=_validate_conditions,
        admissionReviewVersions=Required(_validate_versions, detail=f"must specify one of {_VERSIONS}"),
    ),
)


_REVIEWS: Final = {
    "authentication.k8s.io": ("selfsubjectreviews", "tokenreviews"),
    "authorization.k8s.io": (
        "localsubjectaccessreviews", "selfsubjectaccessreviews", "selfsubjectrulesreviews", "subjectaccessreviews",
    ),
}  # fmt: skip


def review_rule_warnings(configuration: JsonObject) -> Iterator[str]:
    """Warn about each webhook rule without wildcards that names a review resource, for which no webhook is called."""
    for webhook, webhook_path in items(configuration, "webhooks", ROOT):
        for rule, path in items(webhook, "rules", webhook_path):
            groups = dict.fromkeys(rule.get("apiGroups") or ())
            resources = dict.fromkeys(rule.get("resources") or ())
            if "*" not in resources:
                for review in _named_reviews(groups, resources):
                    yield field_warning(
                        path, f"{review} is excluded from admission webhooks; this rule will have no effect"
                    )


def _named_reviews(groups: Iterable[str], resources: Iterable[str]) -> list[str]:
    review_groups = [group for group in groups if group in _REVIEWS]
    return [f"{resource}.{group}" for group in review_groups for resource in resources if resource in _REVIEWS[group]]
