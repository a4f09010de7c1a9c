"""The controllers that publish the pods of a Service as Endpoints and EndpointSlices, and that mirror other Endpoints.

See https://kubernetes.io/docs/concepts/services-networking/endpoint-slices/.
"""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import ClassVar, Final, NamedTuple, override

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.grouping import grouped
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import annotations_of, labels_of
from crdkit.apiserver.controllers.events import reference
from crdkit.apiserver.resources.core.pod.compute import is_sidecar
from crdkit.apiserver.resources.core.pod.conditions import is_finished
from crdkit.simulation.informers import Informer
from crdkit.simulation.objects import (
    ENDPOINT_SLICE,
    ENDPOINTS,
    LEADER_ANNOTATION,
    NODE,
    POD,
    SERVICE,
    child_metadata,
    digest,
    is_deleted,
    is_ready,
    name_of,
    namespace_of,
    uid_of,
    with_metadata,
)
from crdkit.simulation.reconciler import Reconciler, is_equivalent
from crdkit.simulation.services import SERVICE_NAME_LABEL, selected_pods

_MANAGED_BY: Final = "endpointslice.kubernetes.io/managed-by"
_SLICE_SIZE: Final = 100
_MAX_ADDRESSES: Final = 1000
"""The most addresses in one Endpoints object."""


class Endpoint(NamedTuple):
    """One item of an EndpointSlice's ``endpoints``, and the ports that it serves."""

    fields: JsonObject
    ports: list[JsonObject]


def _selector(service: JsonObject) -> Mapping[str, str]:
    """Return the labels of a Service's pods, or an empty dict if its endpoints are not managed."""
    return {} if service["spec"]["type"] == "ExternalName" else service["spec"].get("selector", {})


def _is_headless(service: JsonObject) -> bool:
    return bool(service["spec"].get("clusterIP") == "None")


def _labels(service: JsonObject) -> dict[str, str]:
    return labels_of(service) | ({"service.kubernetes.io/headless": ""} if _is_headless(service) else {})


def _ports(service: JsonObject, pod: JsonObject) -> Iterator[JsonObject]:
    """Yield the target ports of a Service in a pod. A named port is left out unless the pod declares it."""
    containers = [*pod["spec"]["containers"], *filter(is_sidecar, pod["spec"].get("initContainers", ()))]
    declared = [port for container in containers for port in container.get("ports", ())]
    for port in service["spec"].get("ports", ()):
        wanted = port["targetPort"], port["protocol"]
        numbers = (entry["containerPort"] for entry in declared if (entry.get("name"), entry["protocol"]) == wanted)
        if isinstance(number := next(numbers, port["targetPort"]), int):
            fields = {name: port[name] for name in ("protocol", "appProtocol") if name in port}
            yield {"name": port.get("name", ""), "port": number, **fields}


def endpoints_of(service: JsonObject, pods: Iterable[JsonObject], nodes: Informer) -> list[Endpoint]:
    """Return an endpoint for each of a Service's ``pods`` that has an address, oldest address first."""
    endpoints = []
    addressed = [pod for pod in pods if "podIP" in pod["status"]]
    for pod in sorted(addressed, key=lambda pod: (len(pod["status"]["podIP"]), pod["status"]["podIP"])):
        spec, is_published = pod["spec"], service["spec"].get("publishNotReadyAddresses", False)
        conditions = {"serving": is_ready(pod), "terminating": is_deleted(pod)}
        fields = {
            "addresses": [pod["status"]["podIP"]],
            "conditions": conditions | {"ready": is_published or (is_ready(pod) and not is_deleted(pod))},
            "targetRef": {name: value for name, value in reference(pod).items() if name != "apiVersion"},
            "nodeName": spec.get("nodeName"),
            "hostname": spec.get("hostname") if spec.get("subdomain") == name_of(service) else None,
            "zone": labels_of(nodes.get("", spec.get("nodeName", "")) or {}).get("topology.kubernetes.io/zone"),
        }
        if not is_finished(pod):
            endpoints.append(Endpoint(fields, list(_ports(service, pod))))
    return endpoints


def _by_ports(endpoints: Iterable[Endpoint]) -> list[list[Endpoint]]:
    groups = grouped(endpoints, lambda endpoint: (_family(endpoint), json.encode(endpoint.ports)))
    return [groups[key] for key in sorted(groups)]


def _family(endpoint: Endpoint) -> str:
    return "IPv6" if ":" in endpoint.fields["addresses"][0] else "IPv4"


def subsets_of(service: JsonObject, endpoints: Sequence[Endpoint]) -> list[JsonObject]:
    """Return the ``subsets`` of the Endpoints object of a Service. Ports with the same addresses share one."""
    members: dict[bytes, list[int]] = {}
    for number, (fields, ports) in enumerate(endpoints[:_MAX_ADDRESSES]):
        if fields["conditions"]["ready"] or not fields["conditions"]["terminating"]:
            for port in ports if service["spec"].get("ports") else [None]:
                members.setdefault(json.encode(port), []).append(number)
    subsets: dict[tuple[int, ...], JsonObject] = {}
    for encoded, numbers in members.items():
        subsets.setdefault(tuple(numbers), {"ports": []})["ports"] += filter(None, [json.decode(encoded)])
    for group, subset in subsets.items():
        for fields, _ in (endpoints[number] for number in group):
            address = {name: fields[name] for name in ("hostname", "nodeName", "targetRef")}
            section = "addresses" if fields["conditions"]["ready"] else "notReadyAddresses"
            subset.setdefault(section, []).append({"ip": fields["addresses"][0], **address})
    return list(subsets.values())


def mirrored(endpoints: JsonObject) -> Iterator[Endpoint]:
    """Yield an endpoint for each address in an Endpoints object."""
    for subset in endpoints.get("subsets", ()):
        ports = [{"name": ""} | port for port in subset.get("ports", ())]
        for group in ("addresses", "notReadyAddresses"):
            for address in subset.get(group, ()):
                fields = {name: value for name, value in address.items() if name != "ip"}
                yield Endpoint(
                    fields | {"addresses": [address["ip"]], "conditions": {"ready": group == "addresses"}}, ports
                )


class _SliceController(Reconciler):
    """The base class of controllers that write EndpointSlices, and label them as managed by ``manager``."""

    manager: ClassVar[str]

    @override
    def setup(self) -> None:
        self.watch(ENDPOINT_SLICE, lambda endpoint_slice: [self.informers.controller(endpoint_slice, (self.kind,))])

    async def publish(self, owner: JsonObject, labels: dict[str, str], slices: Sequence[JsonObject]) -> None:
        """Create, update and delete the EndpointSlices of a Service or Endpoints so that they are ``slices``."""
        owned = self.informers[ENDPOINT_SLICE].controlled_by(owner)
        existing = {name_of(obj): obj for obj in owned if labels_of(obj).get(_MANAGED_BY) == self.manager}
        labels = labels | {SERVICE_NAME_LABEL: name_of(owner), _MANAGED_BY: self.manager}
        prefix = f"{name_of(owner)}-"
        for number, content in enumerate(slices):
            name = prefix[:58] + digest([uid_of(owner), content["addressType"], number])[:5]
            if (stored := existing.pop(name, None)) is None:
                metadata = child_metadata(owner, {}, name=name, generateName=prefix, labels=labels)
                await self.create(ENDPOINT_SLICE, {"metadata": metadata, **content})
            elif not is_equivalent(updated := with_metadata(stored, labels=labels) | content, stored):
                await self.update(ENDPOINT_SLICE, updated)
        for unused in existing.values():
            await self.delete(ENDPOINT_SLICE, unused)


def slices_of(endpoints: Iterable[Endpoint]) -> list[JsonObject]:
    """Divide endpoints into EndpointSlices, without metadata. Those in one slice have the same ports."""
    return [
        {
            "addressType": _family(group[0]),
            "ports": group[0].ports,
            "endpoints": [endpoint.fields for endpoint in group[start : start + _SLICE_SIZE]],
        }
        for group in _by_ports(endpoints)
        for start in range(0, len(group), _SLICE_SIZE)
    ]


def _watch_pods(controller: Reconciler) -> None:
    """Make a controller reconcile the Services that select a pod with an address, when that pod changes."""

    def services(pod: JsonObject) -> list[JsonObject]:
        return list(filter(_selector, controller.objects.selecting(pod))) if "podIP" in pod["status"] else []

    controller.watch(POD, services)


def _current_endpoints(controller: Reconciler, service: JsonObject) -> list[Endpoint]:
    endpoints = endpoints_of(service, selected_pods(controller.informers, service), controller.informers[NODE])
    return [endpoint for endpoint in endpoints if _family(endpoint) in service["spec"].get("ipFamilies", ["IPv4"])]


class EndpointSliceController(_SliceController):
    """Keeps the EndpointSlices of each Service that has a selector."""

    kind, component, manager = SERVICE, "endpointslice-controller", "endpointslice-controller.k8s.io"

    @override
    def setup(self) -> None:
        super().setup()
        _watch_pods(self)

    @override
    async def sync_object(self, obj: JsonObject) -> None:
        if _selector(obj) and not is_deleted(obj):
            placeholder = {"addressType": obj["spec"].get("ipFamilies", ["IPv4"])[0], "ports": None, "endpoints": None}
            endpoints = _current_endpoints(self, obj)
            await self.publish(obj, _labels(obj), slices_of(endpoints) or [placeholder])
            await self.pace(len(endpoints))


class MirroringController(_SliceController):
    """Mirrors the Endpoints of each Service without a selector as EndpointSlices."""

    kind, component, manager = (
        ENDPOINTS,
        "endpointslicemirroring-controller",
        "endpointslicemirroring-controller.k8s.io",
    )

    @override
    def setup(self) -> None:
        super().setup()
        self.watch(SERVICE, lambda service: [self.objects.get(namespace_of(service), name_of(service))])

    @override
    async def sync_object(self, obj: JsonObject) -> None:
        service = self.informers[SERVICE].get(namespace_of(obj), name_of(obj))
        is_skipped = (
            labels_of(obj).get("endpointslice.kubernetes.io/skip-mirror") == "true"
            or LEADER_ANNOTATION in annotations_of(obj)
            or is_deleted(obj)
        )
        is_mirrored = service is not None and not service["spec"].get("selector") and not is_skipped
        await self.publish(obj, labels_of(obj), slices_of(mirrored(obj)) if is_mirrored else [])


class EndpointsController(Reconciler):
    """Keeps the Endpoints of each Service that has a selector, and deletes the Endpoints of a deleted Service."""

    kind, component = SERVICE, "endpoint-controller"

    @override
    def setup(self) -> None:
        _watch_pods(self)
        self.watch(ENDPOINTS, lambda endpoints: [self.objects.get(namespace_of(endpoints), name_of(endpoints))])

    @override
    async def sync_absent(self, key: str) -> None:
        if endpoints := self.informers[ENDPOINTS].get(*key.rsplit("/", 2)[1:]):
            await self.delete(ENDPOINTS, endpoints)

    @override
    async def sync_object(self, obj: JsonObject) -> None:
        if not _selector(obj):
            return
        labels = _labels(obj) | {"endpoints.kubernetes.io/managed-by": self.component}
        endpoints = _current_endpoints(self, obj)
        subsets = subsets_of(obj, endpoints)
        if (stored := self.informers[ENDPOINTS].get(namespace_of(obj), name_of(obj))) is None:
            metadata = {"name": name_of(obj), "namespace": namespace_of(obj), "labels": labels}
            await self.create(ENDPOINTS, {"metadata": metadata, "subsets": subsets})
        elif not is_equivalent(updated := with_metadata(stored, labels=labels) | {"subsets": subsets}, stored):
            await self.update(ENDPOINTS, updated)
        await self.pace(3 * len(endpoints))  # The whole object is written each time.
