"""Tells which of a cluster's webhooks may get an object. crdkit cannot call those, so their verdict is unknown."""

from __future__ import annotations

from collections.abc import Mapping

from crdkit.apimachinery.meta.selectors import structured_selectors
from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apimachinery.meta.values import items_at, mapping_at
from crdkit.apiserver.admission.matching import object_labels, object_selector_matches, rule_covers


def may_get(
    webhook: Json, group: str, plural: str, versions: tuple[JsonObject, JsonObject | None], namespace: JsonObject | None
) -> bool:
    """Return whether a webhook may be called for the new and the old of an object's ``versions``.

    ``namespace`` is the object's Namespace, if it has one that is known. Match conditions are assumed to hold.
    """
    operation = "UPDATE" if versions[1] else "CREATE"
    rules = (mapping_at(rule) for rule in items_at(webhook, "rules"))
    in_group = (rule for rule in rules if any(name in (group, "*") for name in items_at(rule, "apiGroups")))
    return (
        any(rule_covers(rule, operation, plural, "") for rule in in_group)
        and object_selector_matches(mapping_at(webhook, "objectSelector"), object_labels(*versions))
        and (namespace is None or _selects(webhook, object_labels(namespace)[0]))
    )


def _selects(webhook: Json, labels: Mapping[str, str]) -> bool:
    return structured_selectors.matches(mapping_at(webhook, "namespaceSelector"), labels)
