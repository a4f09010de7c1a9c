"""Defaults, validation and table columns for RoleBindings and ClusterRoleBindings (rbac.authorization.k8s.io/v1)."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Final

from typing_extensions import override

from crdkit.auth.escalation import EscalationChecker
from crdkit.meta import errors
from crdkit.meta.errors import FieldError
from crdkit.meta.paths import ROOT, FieldPath
from crdkit.meta.types import JsonObject
from crdkit.meta.validation import names
from crdkit.registry.request import Request
from crdkit.registry.tables.builder import AGE_COLUMN, NAME_COLUMN, TableColumn, build_table, column
from crdkit.registry.tables.table import Table
from crdkit.resources.builtin.fields import internal_struct
from crdkit.resources.rbac.strategy import RbacStrategy

_GROUP: Final = "rbac.authorization.k8s.io"
_SUBJECT_KINDS: Final = ("ServiceAccount", "User", "Group")


class RoleBindingStrategy(RbacStrategy):
    """Defaults and validates RoleBindings, and defines their ``kubectl get`` columns."""

    role_kinds: tuple[str, ...] = ("Role", "ClusterRole")
    role_scope = "reference a Role in the current namespace or"

    @override
    def set_defaults(self, obj: JsonObject) -> None:
        obj["roleRef"]["apiGroup"] = obj["roleRef"]["apiGroup"] or _GROUP
        for index, subject in enumerate(obj.get("subjects", ())):
            if subject["kind"] in ("User", "Group"):
                obj["subjects"][index] = {"kind": subject["kind"], "apiGroup": _GROUP, **subject}

    @override
    async def check_escalation(
        self, checker: EscalationChecker, request: Request, new: JsonObject, old: JsonObject | None
    ) -> None:
        await checker.check_binding(request.user, self.info.group_resource, new, request.namespace)

    @override
    def validate_object(self, obj: JsonObject) -> Iterator[FieldError]:
        role = obj["roleRef"]
        if role["apiGroup"] != _GROUP:
            yield errors.not_supported("roleRef.apiGroup", role["apiGroup"], (_GROUP,))
        if role["kind"] not in self.role_kinds:
            yield errors.not_supported("roleRef.kind", role["kind"], self.role_kinds)
        if not role["name"]:
            yield errors.required("roleRef.name")
        for message in names.path_segment(role["name"]):
            yield errors.invalid("roleRef.name", role["name"], message)
        for index, subject in enumerate(obj.get("subjects", ())):
            yield from self._validate_subject(subject, (ROOT / "subjects").index(index))

    @override
    def validate_update(self, new: JsonObject, old: JsonObject) -> Iterator[FieldError]:
        yield from self.validate_object(new)
        if new["roleRef"] != old["roleRef"]:
            go_names = {"apiGroup": "APIGroup", "kind": "Kind", "name": "Name"}
            yield errors.invalid(
                "roleRef", internal_struct("rbac.RoleRef", new["roleRef"], go_names), "cannot change roleRef"
            )

    def _validate_subject(self, subject: JsonObject, path: FieldPath) -> Iterator[FieldError]:
        kind, name, group = subject["kind"], subject["name"], subject.get("apiGroup", "")
        if not name:
            yield errors.required(path / "name")
        if kind == "ServiceAccount":
            if name:
                yield from (errors.invalid(path / "name", name, message) for message in names.dns1123_subdomain(name))
            if group:
                yield errors.not_supported(path / "apiGroup", group, ("",))
            if not self.info.namespaced and not subject.get("namespace"):
                yield errors.required(path / "namespace")
        elif kind not in _SUBJECT_KINDS:
            yield errors.not_supported(path / "kind", kind, _SUBJECT_KINDS)
        elif group != _GROUP:
            yield errors.not_supported(path / "apiGroup", group, (_GROUP,))

    @override
    def table(self) -> Table:
        description = (
            f"RoleRef can {self.role_scope} a ClusterRole in the global namespace. "
            "If the RoleRef cannot be resolved, the Authorizer must return an error. This field is immutable."
        )
        role = column("Role", description, lambda obj: "{kind}/{name}".format_map(obj["roleRef"]))
        subjects = (_subjects_column(kind, self.info.kind) for kind in ("User", "Group", "ServiceAccount"))
        return build_table(NAME_COLUMN, role, AGE_COLUMN, *subjects)


class ClusterRoleBindingStrategy(RoleBindingStrategy):
    """Defaults and validates ClusterRoleBindings, and defines their ``kubectl get`` columns."""

    role_kinds = ("ClusterRole",)
    role_scope = "only reference"


def _subjects_column(kind: str, binding_kind: str) -> TableColumn:
    def cell(binding: JsonObject) -> str:
        return ", ".join(
            f"{subject.get('namespace', '')}/{subject['name']}" if kind == "ServiceAccount" else subject["name"]
            for subject in binding.get("subjects", ())
            if subject["kind"] == kind
        )

    return column(f"{kind}s", f"{kind}s in the {binding_kind[0].lower()}{binding_kind[1:]}", cell, wide=True)
