"""Validation for Workloads, which hold a tree of templates for pod groups."""

from collections.abc import Iterable, Iterator
from typing import Final, override

from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.errors import OMITTED, FieldError
from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.paths import SPEC, FieldPath
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.scheme.error_values import error_value
from crdkit.apiserver.registry.tables.builder import AGE_COLUMN, NAME_COLUMN
from crdkit.apiserver.resources.builtin.checks import DNS_LABEL, DNS_SUBDOMAIN, PATH_SEGMENT
from crdkit.apiserver.resources.builtin.declarative import as_declared, declared_union
from crdkit.apiserver.resources.builtin.rules import Required, Scope, all_of, struct
from crdkit.apiserver.resources.builtin.strategy import BuiltinStrategy
from crdkit.apiserver.resources.scheduling.group_rules import (
    MAX_TEMPLATES,
    SCHEDULING,
    TEMPLATE_LISTS,
    is_disrupted_together,
    is_gang,
    named_items,
    validate_changes,
    validate_disruption,
)

_LEAVES, _COMPOSITES = TEMPLATE_LISTS
_PRIORITY_FIELDS: Final = ("priorityClassName", "priority")


def _validate_template(template: JsonObject, path: FieldPath, scope: Scope) -> Iterable[FieldError]:
    return _TEMPLATE(template, path, scope)


_LISTS: Final = struct(**dict.fromkeys(TEMPLATE_LISTS, named_items(MAX_TEMPLATES, _validate_template)))
_TEMPLATE: Final = struct(SCHEDULING, _LISTS, name=Required(DNS_LABEL))
_UNION: Final = declared_union(*TEMPLATE_LISTS)
_CONTROLLER: Final = struct(apiGroup=DNS_SUBDOMAIN, kind=Required(PATH_SEGMENT), name=Required(PATH_SEGMENT))
_SPEC: Final = all_of(_UNION, struct(_LISTS, controllerRef=_CONTROLLER))


def _children(parent: JsonObject, path: FieldPath, field: str) -> list[tuple[JsonObject, FieldPath]]:
    return [(child, (path / field).index(index)) for index, child in enumerate(parent.get(field) or ())]


def _descendants(parent: JsonObject) -> Iterator[JsonObject]:
    for field in TEMPLATE_LISTS:
        for child in parent.get(field) or ():
            yield child
            yield from _descendants(child)


def _depth(composite: JsonObject) -> int:
    return 1 + max(map(_depth, composite.get(_COMPOSITES, ())), default=0)


def _repeated_names(parent: JsonObject, path: FieldPath, seen: set[str]) -> Iterator[FieldError]:
    """Reject the names that another list of the tree has. Those within one list are reported as repeated items."""
    for field in TEMPLATE_LISTS:
        children = _children(parent, path, field)
        yield from (errors.duplicate(at / "name", child["name"]) for child, at in children if child["name"] in seen)
        seen.update(child["name"] for child, _ in children)
    for child, at in _children(parent, path, _COMPOSITES):
        yield from _repeated_names(child, at, seen)


def _disagreements(parent: JsonObject, child: JsonObject, path: FieldPath) -> Iterator[FieldError]:
    for field, holds, what in (
        ("schedulingPolicy", is_gang, '"gang" scheduling policy'),
        ("disruptionMode", is_disrupted_together, '"all" disruption mode'),
    ):
        if holds(parent) and not holds(child):
            detail = f"must have {what} when parent compositePodGroupTemplate has {what}"
            yield errors.invalid(path / field, OMITTED, detail)


class WorkloadStrategy(BuiltinStrategy):
    """Validates Workloads."""

    allow_unconditional_update = False
    table_columns = (NAME_COLUMN, AGE_COLUMN)

    @override
    def validate_object(self, obj: JsonObject) -> Iterator[FieldError]:
        yield from self._validate_tree(obj["spec"], is_new=True)
        yield from as_declared(_SPEC(obj["spec"], SPEC, self.scope), self.kube)

    @override
    def validate_update(self, new: JsonObject, old: JsonObject) -> Iterator[FieldError]:
        yield from self._validate_tree(new["spec"], is_new=False)
        yield from _UNION(new["spec"], SPEC, self.scope)
        yield from as_declared(validate_changes(new["spec"], old["spec"], SPEC, self.scope), self.kube)

    def _validate_tree(self, spec: JsonObject, *, is_new: bool) -> Iterator[FieldError]:
        """Validate how the templates relate. An update may keep what an earlier release has accepted."""
        yield from _repeated_names(spec, SPEC, set())
        limit = 5 if self.kube.has(Feature.POD_GROUP_POLICY_RULES) else 4
        for template, path in _children(spec, SPEC, _COMPOSITES):
            if _depth(template) >= limit:  # The pod groups below the last composite one are a level too.
                go_type = f"[]{self.kind.type_name.removesuffix('Workload')}CompositePodGroupTemplate"
                value = error_value(go_type, template[_COMPOSITES], self.kube)
                yield errors.invalid(path, value, f"maximum template hierarchy depth is {limit}")
        if problem := self._priority_problem(spec, is_new=is_new):
            yield errors.invalid(SPEC, None, problem)
        for field in TEMPLATE_LISTS:
            for template, path in _children(spec, SPEC, field):
                yield from self._validate_branch(template, path, is_leaf=field == _LEAVES, is_new=is_new)

    def _priority_problem(self, spec: JsonObject, *, is_new: bool) -> str:
        has_rules = self.kube.has(Feature.POD_GROUP_POLICY_RULES)
        fields = (*_PRIORITY_FIELDS, "preemptionPolicy") if has_rules and is_new else _PRIORITY_FIELDS
        if len({tuple(map(template.get, fields)) for template in _descendants(spec)}) <= 1:
            return ""
        if not has_rules and _COMPOSITES not in spec:
            return "detected multiple priority configurations"
        names = "priority, priorityClassName, and preemptionPolicy" if has_rules else "priority and priorityClassName"
        return f"all {names} values must be identical, detected multiple values"

    def _validate_branch(
        self, template: JsonObject, path: FieldPath, *, is_leaf: bool, is_new: bool
    ) -> Iterator[FieldError]:
        if not is_leaf and template.keys().isdisjoint(TEMPLATE_LISTS):
            detail = "must have at least one child PodGroupTemplate or CompositePodGroupTemplate"
            yield errors.invalid(path, template["name"], detail)
        if is_new:
            yield from validate_disruption(template, path, self.scope)
        for field in (_COMPOSITES, _LEAVES):
            for child, at in _children(template, path, field):
                if self.kube.has(Feature.POD_GROUP_POLICY_RULES):
                    yield from _disagreements(template, child, at)
                yield from self._validate_branch(child, at, is_leaf=field == _LEAVES, is_new=is_new)
