"""Finds which of a cluster's webhooks may get an object. crdkit cannot call those, so their verdict is unknown."""

from collections.abc import Mapping, Sequence
from typing import NamedTuple

from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apimachinery.meta.values import items_at, mapping_at
from crdkit.apiserver.admission.matching import object_labels, object_selector_matches, rule_covers


class Write(NamedTuple):
    """A create of an object, or with ``old`` an update."""

    group: str
    plural: str
    new: JsonObject
    old: JsonObject | None = None


def may_get(webhook: Json, write: Write, namespace_labels: Sequence[Mapping[str, str]]) -> bool:
    """Return whether a webhook may be called for a write. Match conditions are assumed to hold.

    ``namespace_labels`` has each set of labels that the object's Namespace may have, and is empty if none is known.
    """
    operation = "UPDATE" if write.old else "CREATE"
    rules = (mapping_at(rule) for rule in items_at(webhook, "rules"))
    in_group = (rule for rule in rules if any(name in (write.group, "*") for name in items_at(rule, "apiGroups")))
    selector = mapping_at(webhook, "namespaceSelector")
    return (
        any(rule_covers(rule, operation, write.plural, "") for rule in in_group)
        and object_selector_matches(mapping_at(webhook, "objectSelector"), object_labels(write.new, write.old))
        and (not namespace_labels or object_selector_matches(selector, namespace_labels))
    )


def possible_labels(name: str, live: JsonObject | None, manifest: JsonObject | None) -> list[Mapping[str, str]]:
    """Return the labels of a Namespace before its manifest is applied, and after, with or without the earlier ones."""
    known = object_labels(live, manifest)
    merged = {key: value for labels in known for key, value in labels.items()}
    return [{**labels, "kubernetes.io/metadata.name": name} for labels in (*known, merged)] if known else []
