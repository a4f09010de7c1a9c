"""Defaulting and validation of the rules, selectors and match conditions that webhooks and policies share."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from functools import partial
from typing import TYPE_CHECKING, Final

from crdkit.gocompat import fmt
from crdkit.meta import errors
from crdkit.meta.errors import FieldError
from crdkit.meta.paths import FieldPath
from crdkit.meta.selectors import structured_selectors
from crdkit.meta.types import JsonObject
from crdkit.meta.validation import names
from crdkit.meta.version import KubeVersion
from crdkit.resources.builtin.checks import enum_field

if TYPE_CHECKING:
    from crdkit.admission.cel.compilation import Compiler

OPERATIONS: Final = ("*", "CONNECT", "CREATE", "DELETE", "UPDATE")
MUTATING_OPERATIONS: Final = tuple(operation for operation in OPERATIONS if operation != "DELETE")
SCOPES: Final = ("*", "Cluster", "Namespaced")
FAILURE_POLICIES: Final = ("Fail", "Ignore")
MATCH_POLICIES: Final = ("Equivalent", "Exact")
REINVOCATION_POLICIES: Final = ("IfNeeded", "Never")
_MAX_CONDITIONS: Final = 64


def default_rules(rules: Sequence[JsonObject]) -> None:
    """Set ``scope`` to ``*`` in each resource rule of a webhook or admission policy that does not specify it."""
    for rule in rules:
        rule.setdefault("scope", "*")


def default_match_resources(criteria: JsonObject) -> None:
    """Apply the defaults of a policy's matchConstraints or a binding's matchResources."""
    criteria.setdefault("namespaceSelector", {})
    criteria.setdefault("objectSelector", {})
    criteria.setdefault("matchPolicy", "Equivalent")
    default_rules(criteria.get("resourceRules") or ())
    default_rules(criteria.get("excludeResourceRules") or ())


def validate_rule(rule: JsonObject, path: FieldPath) -> Iterator[FieldError]:
    """Validate the operations, apiGroups, apiVersions, resources and scope of a webhook's or policy's rule."""
    operations: list[str] = rule.get("operations") or []
    if not operations:
        yield errors.required(path / "operations")
    yield from _validate_wildcard(operations, path / "operations", "operations", partial(typed_list, "OperationType"))
    for index, operation in enumerate(operations):
        if operation not in OPERATIONS:
            yield errors.not_supported((path / "operations").index(index), operation, OPERATIONS)
    groups, versions = rule.get("apiGroups") or [], rule.get("apiVersions") or []
    if not groups:
        yield errors.required(path / "apiGroups")
    yield from _validate_wildcard(groups, path / "apiGroups", "API groups", fmt.strings)
    if not versions:
        yield errors.required(path / "apiVersions")
    yield from _validate_wildcard(versions, path / "apiVersions", "API versions", fmt.strings)
    yield from (
        errors.required((path / "apiVersions").index(index)) for index, version in enumerate(versions) if not version
    )
    yield from _validate_resource_patterns(rule.get("resources") or [], path / "resources")
    yield from enum_field(rule, path, "scope", SCOPES)


def typed_list(go_type: str, values: list[str]) -> fmt.Typed:
    """Wrap a list of strings so that a field error prints it in Go syntax, as older kube-apiservers do.

    For example, with the ``go_type`` OperationType: ``[]admissionregistration.OperationType{"CREATE"}``.
    """
    return fmt.Typed(values, f"[]admissionregistration.{go_type}{{{', '.join(map(fmt.quote, values))}}}")


def _validate_wildcard(
    values: list[str], path: FieldPath, noun: str, to_go_value: Callable[[list[str]], fmt.Typed]
) -> Iterator[FieldError]:
    if len(values) > 1 and "*" in values:
        yield errors.invalid(path, to_go_value(values), f"if '*' is present, must not specify other {noun}")


def _validate_resource_patterns(resources: list[str], path: FieldPath) -> Iterator[FieldError]:
    if not resources:
        yield errors.required(path)
    wildcard_parents: set[str] = set()
    wildcard_subresources: set[str] = set()
    has_named_resource = False
    for index, resource in enumerate(resources):
        if not resource:
            yield errors.required(path.index(index))
            continue
        name, slash, subresource = resource.partition("/")
        if not slash:
            has_named_resource = resource != "*"
            continue
        if name in wildcard_parents:
            yield errors.invalid(path.index(index), resource, f"if '{name}/*' is present, must not specify {resource}")
        if subresource in wildcard_subresources:
            yield errors.invalid(
                path.index(index), resource, f"if '*/{subresource}' is present, must not specify {resource}"
            )
        if subresource == "*":
            wildcard_parents.add(name)
        if name == "*":
            wildcard_subresources.add(subresource)
    if len(resources) > 1 and "*/*" in resources:
        yield errors.invalid(path, fmt.strings(resources), "if '*/*' is present, must not specify other resources")
    if "*" in resources and has_named_resource:
        detail = "if '*' is present, must not specify other resources without subresources"
        yield errors.invalid(path, fmt.strings(resources), detail)


def validate_match_resources(criteria: JsonObject, path: FieldPath, kube: KubeVersion) -> Iterator[FieldError]:
    """Validate a policy's matchConstraints or a binding's matchResources."""
    yield from enum_field(criteria, path, "matchPolicy", MATCH_POLICIES)
    for field in ("namespaceSelector", "objectSelector"):
        yield from structured_selectors.validate(criteria[field], path / field, kube)
    for field in ("resourceRules", "excludeResourceRules"):
        for index, rule in enumerate(criteria.get(field) or ()):
            yield from _validate_named_rule(rule, (path / field).index(index))


def validate_mutating_operations(criteria: JsonObject, path: FieldPath) -> Iterator[FieldError]:
    """Reject the DELETE operation in the resourceRules of a MutatingAdmissionPolicy or its binding.

    As in kube-apiserver, the field path in the error has no list indexes.
    """
    for rule in criteria.get("resourceRules") or ():
        for operation in rule.get("operations") or ():
            if operation not in MUTATING_OPERATIONS:
                yield errors.not_supported(path / "resourceRules" / "operations", operation, MUTATING_OPERATIONS)


def _validate_named_rule(rule: JsonObject, path: FieldPath) -> Iterator[FieldError]:
    seen: set[str] = set()
    for index, name in enumerate(rule.get("resourceNames") or ()):
        item_path = (path / "resourceNames").index(index)
        yield from (errors.invalid(item_path, name, message) for message in names.path_segment(name))
        if name in seen:
            yield errors.duplicate(item_path, name)
        seen.add(name)
    yield from validate_rule(rule, path)


def validate_conditions(
    conditions: Sequence[JsonObject], path: FieldPath, kube: KubeVersion, compiler: Compiler
) -> Iterator[FieldError]:
    """Validate the names of match conditions and compile their expressions."""
    if len(conditions) > _MAX_CONDITIONS:
        yield errors.too_many(path, len(conditions), _MAX_CONDITIONS, kube)
    seen: set[str] = set()
    for index, condition in enumerate(conditions):
        item_path, name, expression = path.index(index), condition["name"], condition["expression"].strip()
        if not expression:
            yield errors.required(item_path / "expression")
        elif error := compiler.condition(expression).error:
            yield errors.invalid(item_path / "expression", expression, error)
        if not name:
            yield errors.required(item_path / "name")
            continue
        yield from (errors.invalid(item_path / "name", name, message) for message in names.label_key(name, kube))
        if name in seen:
            yield errors.duplicate(item_path / "name", name)
        seen.add(name)
