"""User impersonation through the ``Impersonate-*`` headers, including constrained impersonation (KEP-5284).

See https://kubernetes.io/docs/reference/access-authn-authz/user-impersonation/.
"""

from collections.abc import Iterator, Sequence
from dataclasses import replace
from typing import Any, Final
from urllib.parse import unquote

from crdkit.apimachinery.gocompat import fmt
from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.paths import ROOT
from crdkit.apimachinery.meta.status import PlainTextError, StatusError, bad_request
from crdkit.apimachinery.meta.validation import names
from crdkit.apimachinery.meta.validation.domain_paths import validate_domain_prefixed_path
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apiserver.auth.attributes import RequestAttributes
from crdkit.apiserver.auth.authorization import Authorizer, Decision, forbidden_error, require
from crdkit.apiserver.auth.user import (
    ANONYMOUS,
    AUTHENTICATED,
    MASTERS,
    UNAUTHENTICATED,
    User,
    service_account_user,
    split_service_account,
)

_EXTRA_PREFIX: Final = "impersonate-extra-"
_NODE_PREFIX: Final = "system:node:"
_NODE_NAME_KEY: Final = "authentication.kubernetes.io/node-name"
_AUTHENTICATION: Final = "authentication.k8s.io"
_WILDCARD_THRESHOLD: Final = 4
"""With this many groups or extra values, constrained impersonation also accepts a permission on the name ``*``."""


async def impersonate(
    user: User,
    headers: Sequence[tuple[str, str]],
    request: RequestAttributes,
    authorizer: Authorizer,
    kube: KubeVersion,
) -> User:
    """Return the user that a request's ``Impersonate-*`` headers name, or ``user`` if there are no such headers.

    Header names must be lower case. Raises `StatusError` (403) if ``user`` may not impersonate that user, and
    `StatusError` or `PlainTextError` if the headers lack a user name.
    """
    target = _parse_headers(headers)
    if target == User():
        return user
    if not target.name:
        raise _missing_username_error(target, request, kube)
    denials = []
    for mode in _constrained_modes(user, target) if kube.has(Feature.CONSTRAINED_IMPERSONATION) else ():
        try:
            await _authorize_constrained(authorizer, user, target, request, mode, kube)
        except StatusError as error:
            denials.append(error)
        else:
            return _add_implied_groups(replace(target, groups=("system:nodes",)) if _node_name(target) else target)
    try:
        for permission in permissions_for(headers, kube):
            await require(authorizer, user, permission)
    except StatusError as error:
        raise (denials[0] if denials else error) from None
    return _add_implied_groups(target)


def _parse_headers(headers: Sequence[tuple[str, str]]) -> User:
    values: dict[str, list[str]] = {}
    extra: dict[str, list[str]] = {}
    for header, value in headers:
        if header.startswith(_EXTRA_PREFIX):
            extra.setdefault(unquote(header.removeprefix(_EXTRA_PREFIX)), []).append(value)
        else:
            values.setdefault(header, []).append(value)
    return User(
        name=values.get("impersonate-user", [""])[0],
        groups=tuple(values.get("impersonate-group", ())),
        uid=values.get("impersonate-uid", [""])[0],
        extra={key: tuple(items) for key, items in extra.items()},
    )


def _constrained_modes(user: User, target: User) -> Sequence[str]:
    """Return the constrained impersonation modes (KEP-5284) to try when ``user`` asks to act as ``target``.

    For example, an ordinary target needs ``user-info`` and a ServiceAccount needs ``serviceaccount``. Nodes and
    ServiceAccounts can be impersonated by name only, so no mode applies if they have a UID, groups or extras.
    """
    node = _node_name(target)
    if not node and not split_service_account(target.name):
        return ("user-info",)
    if target != User(target.name):
        return ()
    if not node:
        return ("serviceaccount",)
    runs_on_node = split_service_account(user.name) and user.extra.get(_NODE_NAME_KEY) == (node,)
    return ("associated-node", "arbitrary-node") if runs_on_node else ("arbitrary-node",)


def _node_name(user: User) -> str:
    name = user.name.removeprefix(_NODE_PREFIX)
    return name if name != user.name and not names.dns1123_subdomain(name) else ""


def _permission(verb: str, resource: str, **fields: Any) -> RequestAttributes:
    return RequestAttributes(verb, resource=resource, **{"group": _AUTHENTICATION, "version": "v1", **fields})


def _identity_checks(target: User, verb: str, **api: str) -> dict[str, list[RequestAttributes]]:
    """Return the permissions needed to impersonate a user's name, UID, groups and extras, keyed by RBAC resource.

    ``api`` has another ``group`` and ``version`` for the name and the groups.
    """
    account = split_service_account(target.name)
    resource, (namespace, name) = ("serviceaccounts", account) if account else ("users", ("", target.name))
    return {
        resource: [_permission(verb, resource, namespace=namespace, name=name, **api)],
        "uids": [_permission(verb, "uids", name=target.uid)] if target.uid else [],
        "groups": [_permission(verb, "groups", name=group, **api) for group in target.groups],
        "userextras": [
            _permission(verb, "userextras", name=value, subresource=key)
            for key, values in target.extra.items()
            for value in values
        ],
    }


def permissions_for(headers: Sequence[tuple[str, str]], kube: KubeVersion) -> list[RequestAttributes]:
    """Return the permissions with the verb ``impersonate`` that allow the ``Impersonate-*`` headers on any release."""
    if not (target := _parse_headers(headers)).name:
        return []
    version = "v1" if kube.has(Feature.CONSTRAINED_IMPERSONATION) else ""
    checks = _identity_checks(target, "impersonate", group="", version=version)
    in_order = sorted(checks, key=lambda resource: resource == "uids")  # the UID is checked last
    return [check for resource in in_order for check in dict.fromkeys(checks[resource])]


async def _authorize_constrained(
    authorizer: Authorizer, user: User, target: User, request: RequestAttributes, mode: str, kube: KubeVersion
) -> None:
    """Raise `StatusError` (403) unless constrained impersonation (KEP-5284) lets ``user`` act as ``target``.

    That takes two permissions: ``impersonate-on:<mode>:<verb>`` on the requested resource, and
    ``impersonate:<mode>`` on the target's identity. An example of a ``mode`` is ``serviceaccount``.
    """
    await require(authorizer, user, replace(request, verb=f"impersonate-on:{mode}:{request.verb}"))
    verb = f"impersonate:{mode}"
    if node := _node_name(target):
        name = "*" if mode == "associated-node" else node
        await require(authorizer, user, _permission(verb, "nodes", name=name))
        return
    for resource, checks in _identity_checks(target, verb).items():
        base = _permission(verb, resource)
        for name, reason in _prohibited_values(target, resource, kube):
            raise forbidden_error(user, replace(base, name=name), Decision(False, f"impersonating {reason}"))
        wildcard = replace(base, name="*", subresource="*" if resource == "userextras" else "")
        if len(checks) < _WILDCARD_THRESHOLD or not (await authorizer.authorize(user, wildcard)).allowed:
            for check in dict.fromkeys(checks):
                await require(authorizer, user, check)


def _prohibited_values(target: User, resource: str, kube: KubeVersion) -> Iterator[tuple[str, str]]:
    """Find the groups or extras of ``target`` that constrained impersonation never allows, such as system:masters.

    If ``resource`` is ``groups``, yield ``(group, reason)`` for each such group. If it is ``userextras``, yield
    ``("", reason)`` for each such extra.
    """
    if resource == "groups":
        for group in ("", MASTERS):
            if group in target.groups:
                yield group, f"the {group or 'empty string'} group is not allowed"
    elif resource == "userextras":
        for key, values in target.extra.items():
            if not key:
                yield "", "the empty string key in extra is not allowed"
            elif key_errors := list(validate_domain_prefixed_path(key, ROOT / "extra" / "key")):
                yield "", f"an invalid key in extra is not allowed: {errors.aggregate(key_errors, kube)}"
            elif key != key.lower():
                yield "", f"a non-lowercase key in extra is not allowed: {fmt.quote(key)}"
            elif "" in values:
                yield "", "the empty string value in extra is not allowed"


def _add_implied_groups(target: User) -> User:
    groups = target.groups
    if not groups and (account := split_service_account(target.name)):
        groups = service_account_user(*account).groups
    is_anonymous = target.name == ANONYMOUS.name or UNAUTHENTICATED in groups
    return replace(target, groups=groups).with_group(UNAUTHENTICATED if is_anonymous else AUTHENTICATED)


def _missing_username_error(
    target: User, request: RequestAttributes, kube: KubeVersion
) -> StatusError | PlainTextError:
    """Return kube-apiserver's error for a request that impersonates groups, a UID or extras, but no user name."""
    if kube.has(Feature.CONSTRAINED_IMPERSONATION):
        groups = fmt.strings(list(target.groups) or None).go
        extra = ", ".join(
            f"{fmt.quote(key)}:{fmt.strings(list(values)).go}" for key, values in sorted(target.extra.items())
        )
        extra_map = "map[string][]string" + (f"{{{extra.replace('[]string', '')}}}" if extra else "(nil)")
        user_info = f'&user.DefaultInfo{{Name:"", UID:{fmt.quote(target.uid)}, Groups:{groups}, Extra:{extra_map}}}'
        return bad_request(f"requested {user_info} without impersonating a user name")
    references = [f"{{Group  {group}    }}" for group in target.groups]
    references += [
        f"{{UserExtra  {value}  {_AUTHENTICATION}/v1  {key}}}"
        for key, values in target.extra.items()
        for value in values
    ]
    references += [f"{{UID  {target.uid}  {_AUTHENTICATION}/v1  }}"] if target.uid else []
    reason = f"requested [{' '.join(references)}] without impersonating a user"
    return PlainTextError(500, f"Internal Server Error: {fmt.quote(request.path)}: {reason}\n")
