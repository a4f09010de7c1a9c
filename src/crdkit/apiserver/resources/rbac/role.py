"""Defaults and validation for Roles and ClusterRoles (rbac.authorization.k8s.io/v1)."""

from collections.abc import Iterator
from typing import Final, override

from crdkit.apimachinery.gocompat import fmt
from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.errors import FieldError
from crdkit.apimachinery.meta.paths import FieldPath
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apiserver.auth.attributes import RequestAttributes
from crdkit.apiserver.auth.escalation import EscalationChecker
from crdkit.apiserver.registry.request import Request
from crdkit.apiserver.resources.builtin.checks import LABEL_SELECTOR, invalid_if
from crdkit.apiserver.resources.builtin.declarative import declared_required
from crdkit.apiserver.resources.builtin.rules import Required, Scope, each, struct
from crdkit.apiserver.resources.rbac.strategy import RbacStrategy


def _validate_resources_or_urls(rule: JsonObject, path: FieldPath, scope: Scope) -> Iterator[FieldError]:
    if not (urls := rule.get("nonResourceURLs")):
        yield from _RESOURCE_RULE(rule, path, scope)
    elif rule.get("apiGroups") or rule.get("resources") or rule.get("resourceNames"):
        message = "rules cannot apply to both regular resources and non-resource URLs"
        yield errors.invalid(path / "nonResourceURLs", fmt.strings(urls), message)


def _validate_selector(selector: JsonObject, path: FieldPath, scope: Scope) -> Iterator[FieldError]:
    if found := list(LABEL_SELECTOR(selector, path, scope)):
        yield from found
        yield errors.invalid(path, None, "invalid label selector.")


_RESOURCE_RULE: Final = struct(
    apiGroups=Required(detail="resource rules must supply at least one api group"),
    resources=Required(detail="resource rules must supply at least one resource"),
)
_VERBS: Final = declared_required(detail="verbs must contain at least one value")
_NO_URLS: Final = invalid_if(bool, "namespaced rules cannot apply to non-resource URLs", "[]string")
_SELECTORS: Final = Required(
    each(_validate_selector), detail="at least one clusterRoleSelector required if aggregationRule is non-nil"
)
_ROLE: Final = struct(rules=each(struct(verbs=_VERBS, nonResourceURLs=_NO_URLS), _validate_resources_or_urls))
_CLUSTER_ROLE: Final = struct(
    rules=each(struct(verbs=_VERBS), _validate_resources_or_urls),
    aggregationRule=struct(clusterRoleSelectors=_SELECTORS),
)


class RoleStrategy(RbacStrategy):
    """Validates Roles on create and update."""

    object_check = staticmethod(_ROLE)
    always_keeps_empty_values = True

    @override
    async def check_escalation(
        self, checker: EscalationChecker, request: Request, new: JsonObject, old: JsonObject | None
    ) -> None:
        attributes = RequestAttributes(request.verb, request.group, request.resource, request.namespace, request.name)
        await checker.check_role(request.user, attributes, self.info.group_resource, new, old)


class ClusterRoleStrategy(RoleStrategy):
    """Defaults and validates ClusterRoles, which may aggregate other ClusterRoles."""

    object_check = staticmethod(_CLUSTER_ROLE)
