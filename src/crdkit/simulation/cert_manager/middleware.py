"""The middleware that lets a suite install the real cert-manager as if the simulation's CRDs were not there."""

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.status import StatusError, not_found
from crdkit.apimachinery.scheme.kinds import CUSTOM_RESOURCE_DEFINITION as CRD
from crdkit.apiserver.controllers.client import Client
from crdkit.apiserver.endpoints.messages import Handler, HttpRequest, HttpResponse
from crdkit.apiserver.resources.registry import Registry
from crdkit.simulation.cert_manager.kinds import is_simulated_crd


async def replace_simulated_crds(registry: Registry, call_next: Handler, request: HttpRequest) -> HttpResponse:
    """Pass a request on, but hide the simulation's cert-manager CRDs from Helm, and let a create replace one."""
    info = request.info
    if (info.group, info.resource) != (CRD.group, CRD.plural):
        return await call_next(request)

    def revision_if_simulated(name: str) -> int:
        entry = registry.cache.get(CRD.prefix + name) if name.endswith(".cert-manager.io") else None
        return entry.revision if entry and is_simulated_crd(json.decode(entry.value)) else 0

    # Helm rejects a release with an object that exists and is not its own.
    if (
        info.verb == "get"
        and request.headers.get(b"user-agent").startswith("Helm/")
        and revision_if_simulated(info.name)
    ):
        raise not_found(registry.resource_of(CRD).info.group_resource, info.name)
    try:
        return await call_next(request)
    except StatusError as error:
        name = error.status["details"]["name"] if error.status.get("reason") == "AlreadyExists" else ""
        body = await request.read_body()
        if not (revision := revision_if_simulated(name)) or "dryRun" in request.query or not body.startswith(b"{"):
            raise
    crd = json.decode(body)
    crd["metadata"]["resourceVersion"] = str(revision)
    client = Client(registry, request.query.first("fieldManager") or "unknown")
    return HttpResponse(json.encode(await client.write("update", CRD, crd, request.user)), 201)
