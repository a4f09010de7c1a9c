"""The resources and scopes that a namespace may consume only if one of its ResourceQuotas covers them.

See https://kubernetes.io/docs/concepts/policy/resource-quotas/#limit-priority-class-consumption-by-default.
"""

from collections.abc import Sequence

import msgspec

from crdkit.apimachinery.meta.status import unknown
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apiserver.config_files import Section
from crdkit.apiserver.resources.builtin.field_types.resource_lists import milli_value, subtract_lists
from crdkit.apiserver.resources.core.quota.charging import Consumer, QuotaError
from crdkit.apiserver.resources.core.quota.scopes import expressions_of, in_scope, matching


class _Scope(Section, frozen=True, omit_defaults=True):
    scope_name: str = ""
    operator: str = "Exists"
    values: tuple[str, ...] = ()


class LimitedResource(Section, frozen=True):
    """An item of ``limitedResources`` in the configuration of the ResourceQuota plugin."""

    api_group: str = ""
    resource: str = ""
    match_contains: tuple[str, ...] = ()
    match_scopes: tuple[_Scope, ...] = ()

    def __post_init__(self) -> None:
        if not self.resource:
            raise ValueError("resource: Required value")

    def limits(self, resource: str, key: str) -> bool:
        """Return whether objects of a ``resource``, such as ``jobs.batch``, need a quota for a key of their usage."""
        is_same = resource == f"{self.resource}.{self.api_group}".rstrip(".")
        return is_same and any(part in key for part in self.match_contains)


def check_covered(
    limited: Sequence[LimitedResource],
    quotas: Sequence[JsonObject],
    resource: str,
    write: tuple[Consumer, Consumer | None],
    kube: KubeVersion,
) -> None:
    """Check that the ``quotas`` of a namespace cover what is limited, unless a write adds no usage.

    ``write`` is the new and the old object.
    Raises `QuotaError` for a resource. For a scope, it raises `StatusError` (500), as kube-apiserver does.
    """
    new, old = write
    usage = new.usage(resource, kube)
    added = dict(usage)
    subtract_lists(added, old.usage(resource, kube) if old else {})
    if not any(milli_value(amount) > 0 for amount in added.values()):
        return
    applying = [quota for quota in quotas if in_scope(quota, resource, new.obj, kube)]
    covered = {key for quota in applying for key in quota["status"].get("hard", ())}
    used = [key for key, amount in usage.items() if milli_value(amount) > 0 and key not in covered]
    if uncovered := sorted(key for key in used if any(item.limits(resource, key) for item in limited)):
        raise QuotaError(f"insufficient quota to consume: {','.join(uncovered)}")
    of_quotas = [expression for quota in quotas for expression in expressions_of(quota)]
    covered = {expression["scopeName"] for expression in matching(of_quotas, resource, new.obj, kube)}
    scopes = [
        {"scopeName": scope.scope_name, "operator": scope.operator} | msgspec.to_builtins(scope)
        for item in limited
        for scope in item.match_scopes
        if scope.scope_name not in covered
    ]
    if scopes := matching(scopes, resource, new.obj, kube):
        shown = (f"{{{item['scopeName']} {item['operator']} [{' '.join(item.get('values', ()))}]}}" for item in scopes)
        raise unknown(f"insufficient quota to match these scopes: [{' '.join(shown)}]")
