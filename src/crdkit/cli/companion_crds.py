"""Serves the kinds of other projects that a kubebuilder project deploys, for ``--local-webhooks``."""

from dataclasses import replace
from typing import Final

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.scheme.kinds import CUSTOM_RESOURCE_DEFINITION as CRD
from crdkit.apiserver.controllers.client import Client
from crdkit.apiserver.resources.registry import Registry
from crdkit.apiserver.run import ADMIN
from crdkit.simulation.cert_manager import kinds

_SERVICE_MONITOR: Final = replace(
    kinds.CERTIFICATE, group="monitoring.coreos.com", kind="ServiceMonitor", plural="servicemonitors", short_names=()
)


async def install(registry: Registry) -> None:
    """Create a CRD that accepts any object for each of cert-manager's kinds and for ServiceMonitor, if it has none."""
    client = Client(registry, "crdkit")
    for kind in (*kinds.KINDS_BY_CRD.values(), _SERVICE_MONITOR):
        crd = kinds.build_crd(kind)
        key = CRD.prefix + crd["metadata"]["name"]
        if registry.cache.get(key) is None:
            await client.write("create", CRD, crd, ADMIN)
            entry = registry.cache.get(key)  # This has the status, unlike the response.
            assert entry is not None
            stored = json.decode(entry.value)
            stored["metadata"] |= {"resourceVersion": str(entry.revision), "managedFields": kinds.own_fields(stored)}
            await client.write("update", CRD, stored, ADMIN)
