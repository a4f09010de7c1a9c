"""Defaults, validation and table columns for RoleBindings and ClusterRoleBindings (rbac.authorization.k8s.io/v1)."""

from collections.abc import Iterable, Iterator
from dataclasses import replace
from typing import Final, override

from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.errors import FieldError
from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.paths import FieldPath
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apiserver.auth.escalation import EscalationChecker
from crdkit.apiserver.registry.request import Request
from crdkit.apiserver.registry.tables.builder import AGE_COLUMN, NAME_COLUMN, TableColumn, column
from crdkit.apiserver.resources.builtin.checks import DNS_SUBDOMAIN, PATH_SEGMENT, one_of
from crdkit.apiserver.resources.builtin.declarative import as_promoted, declared_required
from crdkit.apiserver.resources.builtin.rules import Scope, each, struct
from crdkit.apiserver.resources.rbac.strategy import RbacStrategy

_GROUP: Final = "rbac.authorization.k8s.io"


def _subjects_column(kind: str) -> TableColumn:
    def cell(binding: JsonObject) -> str:
        return ", ".join(
            f"{subject.get('namespace', '')}/{subject['name']}" if kind == "ServiceAccount" else subject["name"]
            for subject in binding.get("subjects", ())
            if subject["kind"] == kind
        )

    return column(f"{kind}s", f"The subjects of kind {kind}.", cell, wide=True)


def _validate_subject(subject: JsonObject, path: FieldPath, scope: Scope) -> Iterable[FieldError]:
    return _SUBJECTS.get(subject["kind"], _UNKNOWN_SUBJECT)(subject, path, scope)


def _validate_account_namespace(subject: JsonObject, path: FieldPath, _scope: Scope) -> Iterator[FieldError]:
    if subject["kind"] == "ServiceAccount" and not subject.get("namespace"):
        yield errors.required(path / "namespace")


_SUBJECTS: Final = {
    "ServiceAccount": struct(name=declared_required(DNS_SUBDOMAIN), apiGroup=one_of("")),
    "User": struct(name=declared_required(), apiGroup=one_of(_GROUP)),
    "Group": struct(name=declared_required(), apiGroup=one_of(_GROUP)),
}
_UNKNOWN_SUBJECT: Final = struct(name=declared_required(), kind=one_of(*_SUBJECTS))
_ROLE_BINDING: Final = struct(
    roleRef=struct(apiGroup=one_of(_GROUP), kind=one_of("Role", "ClusterRole"), name=declared_required(PATH_SEGMENT)),
    subjects=each(_validate_subject),
)
_CLUSTER_ROLE_BINDING: Final = struct(
    roleRef=struct(apiGroup=one_of(_GROUP), kind=one_of("ClusterRole"), name=declared_required(PATH_SEGMENT)),
    subjects=each(_validate_subject, _validate_account_namespace),
)


class RoleBindingStrategy(RbacStrategy):
    """Defaults and validates RoleBindings, and defines their ``kubectl get`` columns."""

    object_check = staticmethod(_ROLE_BINDING)
    table_columns = (
        NAME_COLUMN,
        column("Role", "The granted role.", lambda obj: "{kind}/{name}".format_map(obj["roleRef"])),
        AGE_COLUMN,
        *(_subjects_column(kind) for kind in ("User", "Group", "ServiceAccount")),
    )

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
    def validate_update(self, new: JsonObject, old: JsonObject) -> Iterator[FieldError]:
        yield from self.validate_object(new)
        for error in as_promoted(self.validate_unchanged(new, old, "roleRef"), self.kube):
            if self.kube.has(Feature.IMMUTABLE_REFERENCE_WORDING):
                yield error
            else:
                yield replace(error, detail="cannot change roleRef")


class ClusterRoleBindingStrategy(RoleBindingStrategy):
    """Defaults and validates ClusterRoleBindings, and defines their ``kubectl get`` columns."""

    object_check = staticmethod(_CLUSTER_ROLE_BINDING)
