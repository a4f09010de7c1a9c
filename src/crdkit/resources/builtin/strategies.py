"""All built-in kinds that are served, as resources."""

from __future__ import annotations

from typing import Final

from crdkit.auth.access_control import AccessControl
from crdkit.meta.version import KubeVersion
from crdkit.registry.eventresource import EventResource
from crdkit.registry.migrationresource import MigrationResource
from crdkit.registry.namespaces import NamespaceResource
from crdkit.registry.plainresource import PlainResource
from crdkit.registry.policyresource import PolicyResource, ValidatingPolicyResource
from crdkit.registry.rbacresource import RbacResource
from crdkit.registry.resource import Resource
from crdkit.registry.reviewresource import review_resources
from crdkit.resources.admissionregistration import policies, webhooks
from crdkit.resources.admissionregistration.param_authorization import ParamRights, find_nothing
from crdkit.resources.apiextensions.custom_resource_definition import CRDResource
from crdkit.resources.builtin.strategy import Behaviour
from crdkit.resources.coordination import lease
from crdkit.resources.core import config_map, event, secret, service_account
from crdkit.resources.rbac import role
from crdkit.scheme import kinds
from crdkit.scheme.kinds import BuiltinKind
from crdkit.scheme.runtime_config import RuntimeConfig

_PLAIN: Final[tuple[tuple[BuiltinKind, Behaviour], ...]] = (
    (kinds.CONFIG_MAP, config_map.CONFIG_MAP),
    (kinds.EVENT, event.CORE_EVENT),
    (kinds.SECRET, secret.SECRET),
    (kinds.SERVICE_ACCOUNT, service_account.SERVICE_ACCOUNT),
    (kinds.LEASE, lease.LEASE),
    (kinds.MUTATING_WEBHOOKS, webhooks.MUTATING),
    (kinds.VALIDATING_WEBHOOKS, webhooks.VALIDATING),
)
RBAC: Final[tuple[tuple[BuiltinKind, Behaviour], ...]] = (
    (kinds.CLUSTER_ROLE_BINDING, role.CLUSTER_ROLE_BINDING),
    (kinds.CLUSTER_ROLE, role.CLUSTER_ROLE),
    (kinds.ROLE_BINDING, role.ROLE_BINDING),
    (kinds.ROLE, role.ROLE),
)


def builtin_resources(
    kube: KubeVersion,
    access_control: AccessControl,
    apis: RuntimeConfig,
    *,
    controllers: bool,
    rights: ParamRights | None = None,
) -> list[Resource]:
    """The built-in resources of a server of that version, which asks the access_control where it has to.

    Without ``controllers`` nobody migrates, so migrations are only served to whoever asks for them. ``rights`` are asked who may
    refer to what parameters; without them everybody may.
    """
    migrates = kinds.MIGRATION in kinds.kinds(kube) and apis.is_enabled(kinds.MIGRATION, default=controllers)
    return [
        CRDResource(kube),
        NamespaceResource(kube),
        EventResource(kube),
        *(PlainResource(kind, behaviour, kube) for kind, behaviour in _PLAIN if kind in kinds.kinds(kube)),
        *(RbacResource(kind, behaviour, kube, access_control.escalation) for kind, behaviour in RBAC),
        *_policy_resources(kube, rights),
        *([MigrationResource(kube)] if migrates else []),
        *review_resources(kube, access_control),
    ]


def _policy_resources(kube: KubeVersion, rights: ParamRights | None) -> list[Resource]:
    policy = rights.check_policy if rights else find_nothing
    binding = rights.check_validating_binding if rights else find_nothing
    mutating_binding = rights.check_mutating_binding if rights else find_nothing
    plain = (
        (kinds.VALIDATING_POLICY_BINDING, policies.VALIDATING_BINDING, binding),
        (kinds.MUTATING_POLICY, policies.MUTATING_POLICY, policy),
        (kinds.MUTATING_POLICY_BINDING, policies.MUTATING_BINDING, mutating_binding),
    )
    found = [
        PolicyResource(kind, behaviour, kube, judge) for kind, behaviour, judge in plain if kind in kinds.kinds(kube)
    ]
    return [*found, ValidatingPolicyResource(kube, policy)]
