"""Defaults and validation for Roles and ClusterRoles (rbac.authorization.k8s.io/v1)."""

from __future__ import annotations

from collections.abc import Iterator

from typing_extensions import override

from crdkit.auth.attributes import RequestAttributes
from crdkit.auth.escalation import EscalationChecker
from crdkit.gocompat import fmt
from crdkit.meta import errors
from crdkit.meta.errors import FieldError
from crdkit.meta.paths import ROOT, FieldPath
from crdkit.meta.selectors import structured_selectors
from crdkit.meta.types import JsonObject
from crdkit.registry.request import Request
from crdkit.resources.rbac.strategy import RbacStrategy


class RoleStrategy(RbacStrategy):
    """Defaults and validates Roles on create and update."""

    @override
    def set_defaults(self, obj: JsonObject) -> None:
        # kube-apiserver stores protobuf, in which an empty list reads back as null.
        obj["rules"] = obj["rules"] or None
        for rule in obj["rules"] or ():
            rule["verbs"] = rule["verbs"] or None

    @override
    async def check_escalation(
        self, checker: EscalationChecker, request: Request, new: JsonObject, old: JsonObject | None
    ) -> None:
        attributes = RequestAttributes(request.verb, request.group, request.resource, request.namespace, request.name)
        await checker.check_role(request.user, attributes, self.info.group_resource, new, old)

    @override
    def validate_object(self, obj: JsonObject) -> Iterator[FieldError]:
        for index, rule in enumerate(obj["rules"] or ()):
            yield from self._validate_rule(rule, (ROOT / "rules").index(index))

    def _validate_rule(self, rule: JsonObject, path: FieldPath) -> Iterator[FieldError]:
        if not rule["verbs"]:
            yield errors.required(path / "verbs", "verbs must contain at least one value")
        if urls := rule.get("nonResourceURLs"):
            if self.info.namespaced:
                message = "namespaced rules cannot apply to non-resource URLs"
                yield errors.invalid(path / "nonResourceURLs", fmt.strings(urls), message)
            if rule.get("apiGroups") or rule.get("resources") or rule.get("resourceNames"):
                message = "rules cannot apply to both regular resources and non-resource URLs"
                yield errors.invalid(path / "nonResourceURLs", fmt.strings(urls), message)
            return
        if not rule.get("apiGroups"):
            yield errors.required(path / "apiGroups", "resource rules must supply at least one api group")
        if not rule.get("resources"):
            yield errors.required(path / "resources", "resource rules must supply at least one resource")


class ClusterRoleStrategy(RoleStrategy):
    """Defaults and validates ClusterRoles, which may aggregate other ClusterRoles."""

    @override
    def validate_object(self, obj: JsonObject) -> Iterator[FieldError]:
        yield from super().validate_object(obj)
        if "aggregationRule" not in obj:
            return
        path = ROOT / "aggregationRule" / "clusterRoleSelectors"
        selectors = obj["aggregationRule"].get("clusterRoleSelectors", ())
        if not selectors:
            yield errors.required(path, "at least one clusterRoleSelector required if aggregationRule is non-nil")
        for index, selector in enumerate(selectors):
            yield from structured_selectors.validate(selector, path.index(index), self.kube)
