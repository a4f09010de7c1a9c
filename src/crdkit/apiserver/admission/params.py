"""Resolve a policy's paramKind and a binding's paramRef to parameter objects."""

from collections.abc import Sequence
from typing import Protocol

from crdkit.apimachinery.meta.selectors import structured_selectors
from crdkit.apimachinery.meta.types import JsonObject


class ConfigurationError(Exception):
    """A policy or binding is misconfigured. The policy's failurePolicy decides whether the request is rejected."""


class ParamResource(Protocol):
    """Read access to the objects of the kind that an admission policy names in ``paramKind``, such as ConfigMaps."""

    namespaced: bool

    async def get(self, namespace: str, name: str) -> JsonObject | None:
        """Return one object, or None if it does not exist."""

    async def list(self, namespace: str) -> Sequence[JsonObject]:
        """Return the objects in a namespace ("" for a cluster-scoped kind), sorted by name."""
        ...


class ParamSource(Protocol):
    """Finds the built-in or custom resource that an admission policy names in ``paramKind``."""

    def find(self, api_version: str, kind: str) -> ParamResource | None:
        """Return a reader for the objects of a kind, or None if the server does not serve that kind."""


def find_param_resource(spec: JsonObject, source: ParamSource) -> ParamResource | None:
    """Return a reader for the objects of a policy's ``paramKind``, or None if its spec has no ``paramKind``.

    Raises `ConfigurationError` if the server does not serve that kind.
    """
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
    """Return the objects that a policy binding's ``paramRef`` selects for a request in ``namespace``.

    The policy is evaluated once with each as ``params``. Without a paramKind or paramRef, the result is ``(None,)``.
    Raises `ConfigurationError` if the reference is invalid or a required object is missing.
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
