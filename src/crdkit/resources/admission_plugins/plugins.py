"""The table of built-in admission plugins. A plugin's module is imported when a write first needs it."""

from __future__ import annotations

import pkgutil
from collections.abc import Mapping
from typing import Final

from crdkit.registry.admission import AdmissionPlugin
from crdkit.registry.context import Cluster
from crdkit.registry.resource import Endpoint

PLUGINS: Final[Mapping[str, tuple[str, ...]]] = {
    "namespace_lifecycle:NamespaceLifecycle": ("*",),
}
"""Each ``module:Class`` in calling order, with endpoints such as ``jobs.batch``, ``pods/status``, ``*``."""


class AdmissionPlugins:
    """The plugin instances of one server."""

    def __init__(self, cluster: Cluster) -> None:
        self._cluster = cluster
        self._instances: dict[str, AdmissionPlugin] = {}

    def for_endpoint(self, endpoint: Endpoint) -> list[AdmissionPlugin]:
        """Return the plugins that see creates and updates through an endpoint."""
        path = f"{endpoint.resource.info.group_resource}/{endpoint.subresource}".rstrip("/")
        return [self._load(name) for name, paths in PLUGINS.items() if path in paths or "*" in paths]

    def _load(self, name: str) -> AdmissionPlugin:
        if name not in self._instances:
            self._instances[name] = pkgutil.resolve_name(f"{__package__}.{name}")(self._cluster)
        return self._instances[name]
