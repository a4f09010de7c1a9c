"""Resolve a policy's paramKind and a binding's paramRef to parameter objects."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Protocol

from crdkit.meta.selectors import structured_selectors
from crdkit.meta.types import JsonObject


class ConfigurationError(Exception):
    """A policy or binding is misconfigured. The policy's failurePolicy decides whether the request is rejected."""


class ParamResource(Protocol):
    """Read access to the objects of a parameter kind."""

    namespaced: bool

    async def get(self, namespace: str, name: str) -> JsonObject | None:
        """Return one object, or None if it does not exist."""

    async def list(self, namespace: str) -> Sequence[JsonObject]:
        """Return the objects in a namespace ("" for a cluster-scoped kind), sorted by name."""
        ...


class ParamSource(Protocol):
    """Looks up built-in and custom kinds for use as parameters."""

    def find(self, api_version: str, kind: str) -> ParamResource | None:
        """Return the resource of a kind, or None if it is not served."""


def find_param_resource(spec: JsonObject, source: ParamSource) -> ParamResource | None:
    """Return the resource of a policy's paramKind, or None if it has none. Raises `ConfigurationError`."""
    param = spec.get("paramKind")
    if param is None:
        return None
    api_version, kind = param["apiVersion"], param["kind"]
    resource = source.find(api_version, kind)
    if resource is None:
        version = api_version if "/" in api_version else f"/{api_version}"
        raise ConfigurationError(f"failed to find resource referenced by paramKind: '{version}, Kind={kind}'")
    return resource


async def collect_params(
    resource: ParamResource | None, binding: JsonObject, namespace: str
) -> Sequence[JsonObject | None]:
    """Return the parameters that a binding selects for a request in ``namespace``. Raises `ConfigurationError`.

    Without a paramKind or paramRef, the policy is evaluated once, with the parameter None.
    """
    ref = binding.get("paramRef")
    if resource is None or ref is None:
        return (None,)
    params = await _select(resource, ref, _param_namespace(resource, ref, namespace))
    if not params and ref.get("parameterNotFoundAction") == "Deny":
        raise ConfigurationError("no params found for policy binding with `Deny` parameterNotFoundAction")
    return params


def _param_namespace(resource: ParamResource, ref: JsonObject, namespace: str) -> str:
    explicit: str = ref.get("namespace") or ""
    if not resource.namespaced:
        if explicit:
            raise ConfigurationError("paramRef.namespace must not be provided for a cluster-scoped `paramKind`")
        return ""
    if not explicit and not namespace:
        raise ConfigurationError(
            "cannot use namespaced paramRef in policy binding that matches cluster-scoped resources"
        )
    return explicit or namespace


async def _select(resource: ParamResource, ref: JsonObject, namespace: str) -> Sequence[JsonObject]:
    if name := ref.get("name"):
        param = await resource.get(namespace, name)
        return () if param is None else (param,)
    selector = ref.get("selector") or {}
    return [
        obj
        for obj in await resource.list(namespace)
        if structured_selectors.matches(selector, obj["metadata"].get("labels") or {})
    ]
