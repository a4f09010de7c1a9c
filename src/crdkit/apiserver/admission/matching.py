"""Match webhooks, policies and bindings against a request by their rules and selectors.

See https://kubernetes.io/docs/reference/access-authn-authz/extensible-admission-controllers/#matching-requests-rules.
"""

from collections.abc import Mapping, Sequence
from typing import Final

from crdkit.apimachinery.meta.selectors import structured_selectors
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apiserver.admission.attributes import CONNECT, Attributes, EquivalentResource
from crdkit.apiserver.admission.namespaces import Namespaces

_ONLY_STRINGS: Final = frozenset({str})


def match_webhook(webhook: JsonObject, attributes: Attributes, namespaces: Namespaces) -> EquivalentResource | None:
    """Match a request against a webhook's rules and selectors.

    Returns the API version in which the webhook must receive the object, or None if it does not match. Raises
    `StatusError` (404) if the namespace selector needs a namespace that does not exist.
    """
    matched = _match_rules(webhook.get("rules") or (), webhook["matchPolicy"], attributes)
    return matched if matched and _selectors_match(webhook, attributes, namespaces) else None


def match_resources(criteria: JsonObject, attributes: Attributes, namespaces: Namespaces) -> EquivalentResource | None:
    """Match a request against ``criteria``: a policy's matchConstraints or a binding's matchResources.

    Returns the API version that matched, or None. Criteria without rules match every resource. Raises `StatusError`
    (404) if the namespace selector needs a namespace that does not exist.
    """
    match_policy = criteria["matchPolicy"]
    if _match_rules(criteria.get("excludeResourceRules") or (), match_policy, attributes):
        return None
    rules = criteria.get("resourceRules")
    matched = _match_rules(rules, match_policy, attributes) if rules else attributes.target.requested
    return matched if matched and _selectors_match(criteria, attributes, namespaces) else None


def rule_covers(rule: JsonObject, operation: str, resource: str, subresource: str) -> bool:
    """Return whether an admission rule's ``operations`` and ``resources`` match. Its other fields are not checked.

    In ``resources``, ``*`` means every resource but no subresource, ``pods/*`` means pods and their subresources,
    and ``*/scale`` means that subresource of every resource.
    """
    if not _lists(rule.get("operations"), operation):
        return False
    patterns = (pattern.partition("/") for pattern in rule.get("resources") or ())
    return any(parent in ("*", resource) and child in ("*", subresource) for parent, _, child in patterns)


def object_labels(*objects: JsonObject | None) -> list[Mapping[str, str]]:
    """Return the labels of those of a request's new and old objects that exist, for matching an objectSelector."""
    return [_labels(obj) for obj in objects if obj is not None]


def object_selector_matches(selector: JsonObject, label_sets: Sequence[Mapping[str, str]]) -> bool:
    """Return whether an admission objectSelector matches at least one of ``label_sets``.

    ``label_sets`` holds the labels of a request's new object and of its old object, where those exist.
    """
    return any(structured_selectors.matches(selector, labels) for labels in label_sets)


def _match_rules(rules: Sequence[JsonObject], match_policy: str, attributes: Attributes) -> EquivalentResource | None:
    """Return the version of the requested resource that one of the admission ``rules`` matches, or None.

    The version that the client used is tried first. With ``matchPolicy: Equivalent``, the other versions are tried
    next, so a rule for v1 also matches a request for v2.
    """
    target = attributes.target
    if any(_rule_matches(rule, attributes, target.requested) for rule in rules):
        return target.requested
    if match_policy == "Equivalent":
        for rule in rules:
            for equivalent in target.equivalents:
                if _rule_matches(rule, attributes, equivalent):
                    return equivalent
    return None


def _rule_matches(rule: JsonObject, attributes: Attributes, candidate: EquivalentResource) -> bool:
    group, version, resource = candidate.resource
    names = rule.get("resourceNames")
    # A request for a Namespace carries a namespace, although Namespaces are cluster-scoped.
    scope = "Namespaced" if attributes.namespace and not attributes.is_namespace_resource else "Cluster"
    return (
        _lists(rule.get("apiGroups"), group)
        and _lists(rule.get("apiVersions"), version)
        and rule_covers(rule, attributes.operation, resource, attributes.subresource)
        and (rule.get("scope") or "*") in ("*", scope)
        and (not names or attributes.name in names)
    )


def _lists(values: Sequence[str] | None, value: str) -> bool:
    return values is not None and (value in values or "*" in values)


def _selectors_match(criteria: JsonObject, attributes: Attributes, namespaces: Namespaces) -> bool:
    """Return whether a request matches both the objectSelector and the namespaceSelector in ``criteria``.

    For the objectSelector, it is enough that either the new or the old object matches.
    """
    selector = criteria["objectSelector"]
    if not _is_empty(selector):
        # The options of a connection have no metadata, so not even DoesNotExist matches them.
        labels = [] if attributes.operation == CONNECT else object_labels(attributes.obj, attributes.old)
        if not object_selector_matches(selector, labels):
            return False
    selector = criteria["namespaceSelector"]
    if _is_empty(selector) or not (attributes.namespace or attributes.is_namespace_resource):
        return True
    return structured_selectors.matches(selector, namespaces.labels(attributes))


def _is_empty(selector: JsonObject) -> bool:
    return not selector.get("matchLabels") and not selector.get("matchExpressions")


def _labels(obj: JsonObject) -> Mapping[str, str]:
    """Return an object's labels for selector matching, which happens before the labels are validated.

    A null label value is read as "". If a value is neither a string nor null, the result is empty.
    """
    metadata = obj.get("metadata")
    labels = metadata.get("labels") if isinstance(metadata, dict) else None
    if not isinstance(labels, dict):
        return {}
    if _ONLY_STRINGS.issuperset(map(type, labels.values())):
        return labels
    labels = {key: "" if value is None else value for key, value in labels.items()}
    return labels if all(isinstance(value, str) for value in labels.values()) else {}
