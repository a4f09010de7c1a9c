"""The rules that pod groups share with their templates in a Workload. Upstream declares most of them with markers."""

from collections.abc import Iterator
from typing import Final

from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.errors import OMITTED, FieldError
from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.paths import FieldPath
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apiserver.resources.builtin.checks import (
    DNS_LABEL,
    DNS_SUBDOMAIN,
    QUALIFIED_NAME,
    invalid_if,
    max_items,
    one_of,
)
from crdkit.apiserver.resources.builtin.declarative import declared_union, declared_unique
from crdkit.apiserver.resources.builtin.rules import Check, Required, Scope, all_of, each, first_failure, since, struct

MAX_TEMPLATES: Final = 8
TEMPLATE_LISTS: Final = ("podGroupTemplates", "compositePodGroupTemplates")
_FIELDS: Final = (
    *("controllerRef", "parentCompositePodGroupName", "workloadRef", "schedulingPolicy", "schedulingConstraints"),
    *("resourceClaims", "disruptionMode", "priorityClassName", "priority", "preemptionPolicy", *TEMPLATE_LISTS),
)
"""The fields of all specs and templates, in the order of their errors."""
_HIGHEST_PRIORITY: Final = 1_000_000_000


def named_items(limit: int, check: Check) -> Check:
    """Return a check of a list of at most ``limit`` objects with distinct names."""
    return first_failure(max_items(limit), all_of(declared_unique("name"), each(check)))


_AT_LEAST_ONE: Final = Required(invalid_if(lambda count: count < 1, "must be greater than or equal to 1"))


def _validate_gang(gang: JsonObject, path: FieldPath, scope: Scope) -> Iterator[FieldError]:
    for name, count in gang.items():  # Its only field is minCount, or minGroupCount in a composite group.
        yield from _AT_LEAST_ONE.check(count, path / name, scope)


_POLICY_UNION: Final = declared_union("basic", "gang")
_CLAIM: Final = all_of(
    declared_union("resourceClaimName", "resourceClaimTemplateName"),
    struct(name=Required(DNS_LABEL), resourceClaimName=DNS_SUBDOMAIN, resourceClaimTemplateName=DNS_SUBDOMAIN),
)
_USER_PRIORITY: Final = invalid_if(
    lambda priority: priority > _HIGHEST_PRIORITY, f"must be less than or equal to {_HIGHEST_PRIORITY}"
)
SCHEDULING: Final = struct(
    schedulingPolicy=all_of(_POLICY_UNION, struct(gang=_validate_gang)),
    schedulingConstraints=struct(topology=first_failure(max_items(1), each(struct(key=Required(QUALIFIED_NAME))))),
    resourceClaims=named_items(4, _CLAIM),
    disruptionMode=declared_union("single", "all"),
    priorityClassName=DNS_SUBDOMAIN,
    priority=since(Feature.POD_GROUP_POLICY_RULES, all_of(), before=_USER_PRIORITY),
    preemptionPolicy=one_of("Never", "PreemptLowerPriority"),
)
"""Validates the fields that say how a group is scheduled."""


def is_gang(group: JsonObject) -> bool:
    """Return whether the members of a group, given as a spec or a template, are scheduled only together."""
    return "gang" in group["schedulingPolicy"]


def is_disrupted_together(group: JsonObject) -> bool:
    """Return whether the members of a group, given as a spec or a template, are preempted only together."""
    return "all" in group.get("disruptionMode", {})


def validate_disruption(group: JsonObject, path: FieldPath, scope: Scope) -> Iterator[FieldError]:
    """Validate that only a gang is preempted as a whole."""
    if scope.kube.has(Feature.POD_GROUP_POLICY_RULES) and is_disrupted_together(group) and not is_gang(group):
        detail = 'cannot have "all" disruption mode when scheduling policy is other than "gang"'
        yield errors.invalid(path / "disruptionMode", OMITTED, detail)


def validate_changes(new: JsonObject, old: JsonObject, path: FieldPath, scope: Scope) -> Iterator[FieldError]:
    """Validate an update of a spec or a template. Only the size of a gang and the order of templates may change."""
    for name in _FIELDS:
        if name in TEMPLATE_LISTS:
            yield from _template_changes(new.get(name) or [], old.get(name) or [], path / name, scope)
        elif new.get(name) == old.get(name):
            continue
        elif name == "schedulingPolicy":
            yield from _policy_changes(new[name], old[name], path / name, scope)
        else:
            yield errors.invalid(path / name, None, "field is immutable")


def _policy_changes(new: JsonObject, old: JsonObject, path: FieldPath, scope: Scope) -> Iterator[FieldError]:
    yield from _POLICY_UNION(new, path, scope)
    if new.get("basic") != old.get("basic"):
        yield errors.invalid(path / "basic", None, "field is immutable")
    if "gang" in new and "gang" in old:
        yield from _validate_gang(new["gang"], path / "gang", scope)
    elif "gang" in new:
        yield errors.invalid(path / "gang", None, "field cannot be set once created")
    elif "gang" in old:
        yield errors.invalid(path / "gang", None, "field cannot be cleared once set")


def _template_changes(new: list[JsonObject], old: list[JsonObject], path: FieldPath, scope: Scope) -> list[FieldError]:
    stored = {template["name"]: template for template in old}
    names = [template["name"] for template in new]
    found = [
        *max_items(MAX_TEMPLATES)(new, path, scope),
        *(errors.forbidden(path.index(at), "item may not be added") for at, it in enumerate(names) if it not in stored),
        *(errors.forbidden(path, "item may not be removed") for name in stored if name not in names),
    ]
    if not found:
        found += declared_unique("name")(new, path, scope)
        for index, template in enumerate(new):
            found += validate_changes(template, stored[template["name"]], path.index(index), scope)
    return found
