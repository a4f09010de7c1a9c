"""Serves the deprecated ComponentStatus kind (core/v1), whose objects are computed on request instead of stored."""

from typing import override

from crdkit.apimachinery.meta.status import GroupResource, not_found
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apiserver.registry.handlers import listing
from crdkit.apiserver.registry.handlers.selection import Selection
from crdkit.apiserver.registry.handlers.virtual import VirtualHandler
from crdkit.apiserver.registry.request import Request, Response
from crdkit.apiserver.registry.resource import Endpoint
from crdkit.apiserver.registry.responses import response_formats
from crdkit.apiserver.registry.store import Store
from crdkit.apiserver.registry.tables.builder import NAME_COLUMN, Cell, column
from crdkit.apiserver.resources.builtin.strategy import BuiltinStrategy
from crdkit.apiserver.storage.types import ABSENT, Entry


def _condition_cell(field: str) -> Cell:
    return lambda obj: obj["conditions"][0].get(field, "")


def _health_cell(obj: JsonObject) -> str:
    return "Healthy" if obj["conditions"][0]["status"] == "True" else "Unhealthy"


class ComponentStatusStrategy(BuiltinStrategy):
    """Reports control plane health for ``kubectl get componentstatuses``.

    ``etcd-0`` is always healthy, ``scheduler`` never is, and ``controller-manager`` is healthy if the built-in
    controllers are enabled.
    """

    table_columns = (
        NAME_COLUMN,
        column("Status", "Whether the component is healthy.", _health_cell),
        column("Message", "The result of the health check.", _condition_cell("message")),
        column("Error", "The error of the health check.", _condition_cell("error")),
    )

    @override
    def deprecation_warning(self) -> str:
        return "v1 ComponentStatus is deprecated in v1.19+"

    @override
    def virtual_handler(self) -> VirtualHandler:
        return _read


async def _read(store: Store, endpoint: Endpoint, request: Request) -> Response:
    resource = endpoint.resource
    components = {"controller-manager": store.cluster.controllers, "etcd-0": True, "scheduler": False}
    entries = {
        name: Entry(name, (await resource.encode(_component(name, running=running))).data, ABSENT)
        for name, running in components.items()
    }
    if request.verb == "list":
        selection = Selection(resource, await listing.parse_options(store, resource, request))
        matching = await selection.filter(list(entries.values()))
        return Response(
            200, await response_formats.render_list(endpoint, request, matching, response_formats.ListMeta(ABSENT))
        )
    if request.name not in entries:
        raise not_found(GroupResource("", "componentstatus"), request.name)
    return Response(200, await response_formats.render_entry(endpoint, request, entries[request.name]))


def _component(name: str, *, running: bool) -> JsonObject:
    condition = {"type": "Healthy", "status": str(running), "message": "ok" if running else "not running"}
    return {"metadata": {"name": name}, "conditions": [condition]}
