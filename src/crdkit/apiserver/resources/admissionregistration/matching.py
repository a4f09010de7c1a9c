"""Defaulting and validation of the rules, selectors and match conditions that webhooks and policies share."""

from __future__ import annotations

from collections.abc import Iterator
from typing import TYPE_CHECKING, Final

from crdkit.apimachinery.gocompat import fmt
from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.errors import FieldError
from crdkit.apimachinery.meta.paths import FieldPath
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apiserver.resources.builtin.checks import (
    LABEL_SELECTOR,
    PATH_SEGMENT,
    QUALIFIED_NAME,
    invalid_if,
    max_items,
    one_of,
)
from crdkit.apiserver.resources.builtin.fields import set_missing
from crdkit.apiserver.resources.builtin.rules import (
    Check,
    Required,
    Scope,
    all_of,
    each,
    each_unique,
    not_empty,
    struct,
)

if TYPE_CHECKING:
    from crdkit.apiserver.admission.cel.compilation import Compiler


def set_matching_defaults(criteria: JsonObject) -> None:
    """Default the selectors, match policy and rules of a webhook, or of a policy's or binding's MatchResources."""
    set_missing(criteria, namespaceSelector={}, objectSelector={}, matchPolicy="Equivalent")
    for field in ("rules", "resourceRules", "excludeResourceRules"):
        for rule in criteria.get(field) or ():
            rule.setdefault("scope", "*")


def _sole_wildcard(noun: str, go_type: str = "[]string") -> Check:
    detail = f"if '*' is present, must not specify other {noun}"
    return invalid_if(lambda values: len(values) > 1 and "*" in values, detail, go_type)


def _validate_resource_patterns(resources: list[str], path: FieldPath, _scope: Scope) -> Iterator[FieldError]:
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


def match_conditions(compiler: Compiler) -> Check:
    """Return a check of a list of match conditions, which compiles their expressions with ``compiler``."""

    def validate_expression(source: str, path: FieldPath, _scope: Scope) -> Iterator[FieldError]:
        if not (expression := source.strip()):
            yield errors.required(path)
        elif error := compiler.condition(expression).error:
            yield errors.invalid(path, expression, error)

    condition = struct(expression=validate_expression, name=Required(QUALIFIED_NAME))
    return all_of(max_items(64), each_unique(condition, "name", ignore_empty=True))


FAILURE_POLICY: Final = one_of("Fail", "Ignore")
MATCH_POLICY: Final = one_of("Equivalent", "Exact")
REINVOCATION_POLICY: Final = one_of("IfNeeded", "Never")
RULE: Final = struct(
    operations=Required(
        _sole_wildcard("operations", "[]admissionregistration.v1.OperationType"),
        each(one_of("*", "CONNECT", "CREATE", "DELETE", "UPDATE")),
    ),
    apiGroups=Required(_sole_wildcard("API groups")),
    apiVersions=Required(_sole_wildcard("API versions"), each(not_empty())),
    resources=Required(_validate_resource_patterns),
    scope=one_of("*", "Cluster", "Namespaced"),
)
_NAMED_RULES: Final = each(struct(resourceNames=each_unique(PATH_SEGMENT)), RULE)
MATCH_RESOURCES: Final = struct(
    matchPolicy=MATCH_POLICY,
    namespaceSelector=LABEL_SELECTOR,
    objectSelector=LABEL_SELECTOR,
    resourceRules=_NAMED_RULES,
    excludeResourceRules=_NAMED_RULES,
)
"""The check of a policy's matchConstraints or a binding's matchResources."""
_MUTATING_RULE: Final = struct(operations=each(one_of("*", "CONNECT", "CREATE", "UPDATE"), indexed=False))
NO_DELETE: Final = struct(resourceRules=each(_MUTATING_RULE, indexed=False))
"""Rejects the DELETE operation in the MatchResources of a MutatingAdmissionPolicy or its binding."""
