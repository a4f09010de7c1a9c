"""Checks that whoever writes an admission policy or binding is allowed to read the parameter objects that it uses.

Otherwise, a policy's messages could leak those objects to its author.
"""

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.errors import FieldError
from crdkit.apimachinery.meta.paths import SPEC
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.scheme.kinds import MUTATING_POLICY, BuiltinKind
from crdkit.apiserver.auth.attributes import RequestAttributes
from crdkit.apiserver.auth.user import User
from crdkit.apiserver.registry.context import Cluster
from crdkit.apiserver.registry.permissions import authorize_any


async def authorize_param_kind(
    cluster: Cluster, user: User, spec: JsonObject, old_spec: JsonObject
) -> list[FieldError]:
    """Return an error unless the user can read all objects of a policy's new or changed paramKind."""
    param_kind = spec.get("paramKind")
    if param_kind in (None, old_spec.get("paramKind")) or await _can_read(cluster, user, param_kind, "*", "*"):
        return []
    message = (
        f'user {_format_user(user)} must have "get" permission on all objects of the referenced paramKind '
        f"(kind={param_kind['kind']}, apiVersion={param_kind['apiVersion']})"
    )
    return [errors.forbidden(SPEC / "paramKind", message)]


async def authorize_param_ref(
    cluster: Cluster, user: User, spec: JsonObject, policy_kind: BuiltinKind
) -> list[FieldError]:
    """Return an error unless the user can read the objects that a binding's paramRef selects."""
    ref = spec.get("paramRef")
    if ref is None:
        return []
    policy = cluster.cache.get(policy_kind.prefix + spec["policyName"])
    param_kind = json.decode(policy.value)["spec"].get("paramKind") if policy else None
    if await _can_read(cluster, user, param_kind, ref.get("namespace", ""), ref.get("name", "")):
        return []
    subject, verb, failed_step = _format_user(user), "get" if ref.get("name") else "list", ""
    if policy_kind is MUTATING_POLICY:
        subject, verb = verb, subject  # kube-apiserver swaps them in this message.
    elif policy is None:
        failed_step = f"get policy {spec['policyName']}"
    elif param_kind and not cluster.resolve_kind(param_kind["apiVersion"], param_kind["kind"]):
        failed_step = f"resolve paramKind &{{{param_kind['apiVersion']} {param_kind['kind']}}}"
    denial = f'user {subject} does not have "{verb}" permission'
    message = f"{denial} on the object referenced by paramRef"
    if failed_step:
        message = (
            f"unable to {failed_step} to determine minimum required permissions "
            f"and {denial} for all groups, versions and resources"
        )
    return [errors.forbidden(SPEC / "paramRef", message)]


async def _can_read(cluster: Cluster, user: User, param_kind: JsonObject | None, namespace: str, name: str) -> bool:
    """Return whether a user may get an admission policy's parameter object, or list them if ``name`` is empty.

    If ``param_kind`` is None or not served, the user needs that permission on all resources (``*``).
    """
    group, resource = "*", "*"
    if param_kind is not None:
        info = cluster.resolve_kind(param_kind["apiVersion"], param_kind["kind"])
        group, resource = param_kind["apiVersion"].rpartition("/")[0], info.plural if info else "*"
    attributes = RequestAttributes("get" if name else "list", group, resource, namespace, name)
    authorizer, reason = cluster.access_control.authorizer, "to use it as a policy's parameter"
    return (await authorize_any(authorizer, user, [attributes], reason)).allowed


def _format_user(user: User) -> str:
    """Format a user for an error message as kube-apiserver does: ``&{name uid [groups] map[extra]}``."""
    extra = " ".join(f"{key}:[{' '.join(values)}]" for key, values in sorted(user.extra.items()))
    return f"&{{{user.name} {user.uid} [{' '.join(user.groups)}] map[{extra}]}}"
