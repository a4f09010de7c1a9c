"""Resolves the names that kubectl accepts, such as ``Deployment`` or ``deployments.v1.apps``, to a resource."""

from typing import NamedTuple
from urllib.parse import quote

from crdkit.apiextensions.crd.model import Names
from crdkit.apimachinery.meta.status import failure
from crdkit.apimachinery.scheme.kinds import BuiltinKind, known_kinds
from crdkit.apiserver.discovery.catalog import APIResource, build_catalog
from crdkit.apiserver.resources.registry import Registry
from crdkit.testing.errors import Rejected


class RESTMapping(NamedTuple):
    """The API group, version and resource under which a kind is served, such as ``apps``, ``v1`` and deployments."""

    group: str
    version: str
    resource: APIResource

    @property
    def api_version(self) -> str:
        """``group/version``, or only the version in the core group."""
        return f"{self.group}/{self.version}".lstrip("/")

    def path(self, namespace: str | None, *segments: str) -> str:
        """Return the resource's URL path in a namespace (None for all), plus ``segments`` such as an object name."""
        scope = ("namespaces", namespace) if namespace and self.resource.namespaced else ()
        parts = ("apis" if self.group else "api", self.group, self.version, *scope, self.resource.plural, *segments)
        return "".join(f"/{quote(str(part), safe='')}" for part in parts if part)

    def has_name(self, qualified_name: str) -> bool:
        """Return whether a kubectl-style name, such as ``deploy`` or ``deployments.v1.apps``, means this resource."""
        name, _, qualifier = qualified_name.lower().partition(".")
        qualifiers = ("", self.group, f"{self.version}.{self.group}".rstrip("."))
        return _is_called(self.resource, name) and qualifier in qualifiers


def _is_called(names: APIResource | Names, name: str) -> bool:
    return name in (names.kind.lower(), names.plural, names.singular) or name in names.short_names


def is_known(registry: Registry, name: str) -> bool:
    """Return whether a name that kubectl accepts means at least one resource."""
    return any(mapping.has_name(name) for mapping in _mappings(registry, name))


def by_name(registry: Registry, name: str) -> RESTMapping:
    """Find the resource for a name that kubectl accepts, such as ``deploy``, in its preferred version by default.

    A built-in resource takes precedence over a CRD. Raises `Rejected` if the name is unknown or ambiguous.
    """
    matches = [mapping for mapping in _mappings(registry, name) if mapping.has_name(name)]
    if not matches:
        raise Rejected(failure(400, "BadRequest", f'the server doesn\'t have a resource type "{name}"'))
    choices = sorted({f"{mapping.resource.plural}.{mapping.group}" for mapping in matches})
    if len(choices) > 1 and not isinstance(matches[0].resource, BuiltinKind):
        raise Rejected(failure(400, "BadRequest", f'"{name}" is ambiguous: use one of {", ".join(choices)}'))
    return matches[0]


def by_kind(registry: Registry, api_version: str, kind: str) -> RESTMapping:
    """Return the resource that stores objects of this apiVersion and kind. Raises `Rejected`."""
    served = {mapping.api_version: mapping for mapping in _mappings(registry, kind) if mapping.resource.kind == kind}
    if api_version not in served:
        is_off = any((known.api_version, known.kind) == (api_version, kind) for known in known_kinds(registry.kube))
        remedy = "its API is off, see the option runtime_config" if is_off else "apply its CRD first"
        hint = f"it is served as {', '.join(served)}" if served else remedy
        raise Rejected(failure(400, "BadRequest", f'no matches for kind "{kind}" in version "{api_version}": {hint}'))
    return served[api_version]


def _mappings(registry: Registry, name: str) -> list[RESTMapping]:
    """Return the served resources, without the CRDs that a name cannot mean. Listing all of them would be slow."""
    name = name.lower().partition(".")[0]
    crds = [crd for crd in registry.crds.all() if _is_called(crd.names, name)]
    return [
        RESTMapping(group, version, resource)
        for group, versions in build_catalog(registry.kinds(), crds, registry.remote_apis.listed()).items()
        for version, resources in versions.items()
        for resource in resources
    ]
