"""Decides which of a CRD's names are accepted, given those that other CRDs in its API group already use."""

from collections.abc import Iterable
from typing import Final

from crdkit.apiextensions.crd.conditions import Condition, has_condition, with_conditions
from crdkit.apimachinery.gocompat import fmt
from crdkit.apimachinery.meta.conditions import find_condition, is_true
from crdkit.apimachinery.meta.errors import join_messages
from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.version import KubeVersion

_ACCEPTED: Final = Condition("NamesAccepted", "True", "NoConflicts", "no conflicts found")
_NOT_ACCEPTED: Final = Condition("Established", "False", "NotAccepted", "not all names are accepted")
_INSTALLING: Final = Condition("Established", "False", "Installing", "the initial names have been accepted")
_NAMESPACES: Final = (
    {"plural": "PluralConflict", "singular": "SingularConflict", "shortNames": "ShortNamesConflict"},
    {"kind": "KindConflict", "listKind": "ListKindConflict"},
)
"""The sets of fields whose names can conflict with each other, and the condition reason for each field."""


def accept_names(crd: JsonObject, stored: Iterable[JsonObject], now: str, kube: KubeVersion) -> JsonObject | None:
    """Accept those of a CRD's ``spec.names`` that no other CRD in its API group uses.

    ``stored`` must include every CRD of the group. Returns a copy of ``crd`` with updated ``status.acceptedNames``
    and conditions. Returns None if the requested names are already the accepted ones, or if nothing would change.
    """
    requested, current = _normalize(crd["spec"]["names"]), _normalize(crd["status"]["acceptedNames"])
    needs_condition = kube.has(Feature.NAMES_ACCEPTED_RESTORED) and not is_true(crd, "NamesAccepted")
    if requested == current and not needs_condition:
        return None
    in_group = [other["status"]["acceptedNames"] for other in stored if other["spec"]["group"] == crd["spec"]["group"]]
    accepted, condition = _resolve_conflicts(requested, current, in_group)
    if accepted == current and has_condition(crd, condition):
        return None
    updated = {**crd, "status": {**crd["status"], "acceptedNames": accepted}}
    return with_conditions(updated, condition, _established(crd, condition), now=now)


def _resolve_conflicts(
    requested: JsonObject, current: JsonObject, in_group: list[JsonObject]
) -> tuple[JsonObject, Condition]:
    """Return a CRD's new ``status.acceptedNames`` and its NamesAccepted condition.

    If a requested name, such as the plural, is taken by another CRD in the API group, the previously accepted value
    from ``current`` is kept. The condition reports only the last such conflict.
    """
    accepted, condition = dict(requested), _ACCEPTED
    for reasons in _NAMESPACES:
        in_use = {name for names in in_group for field in reasons for name in _names(names, field)}
        for field, reason in reasons.items():
            unavailable = in_use.difference(_names(current, field))
            if conflicts := [name for name in _names(requested, field) if name in unavailable]:
                accepted[field] = current.get(field)
                message = join_messages(f"{fmt.quote(name)} is already in use" for name in conflicts)
                condition = Condition("NamesAccepted", "False", reason, message)
    return _normalize(accepted), condition


def _names(names: JsonObject, field: str) -> list[str]:
    value = names.get(field) or []
    return [value] if isinstance(value, str) else value


def _normalize(names: JsonObject) -> JsonObject:
    """Return a CRD's ``names`` object with its fields in kube-apiserver's order and without empty optional ones."""
    fields = ("plural", "singular", "shortNames", "kind", "listKind", "categories")
    return {field: names.get(field, "") for field in fields if field in ("plural", "kind") or names.get(field)}


def _established(crd: JsonObject, names_accepted: Condition) -> Condition:
    """Return a CRD's Established condition, given its new NamesAccepted condition.

    A CRD that is already established stays so, even if its names now conflict with another CRD's.
    """
    if names_accepted.status == "True" and not is_true(crd, "Established"):
        return _INSTALLING
    entry = find_condition(crd, "Established")
    return Condition.of(entry) if entry else _NOT_ACCEPTED
