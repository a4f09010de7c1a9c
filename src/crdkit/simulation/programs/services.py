"""Leads the connections to a Service to the programs in its pods."""

from __future__ import annotations

import asyncio
import re
from collections.abc import Callable, Mapping
from typing import NamedTuple

from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.scheme.kinds import CUSTOM_RESOURCE_DEFINITION, MUTATING_WEBHOOKS, VALIDATING_WEBHOOKS
from crdkit.apiserver.webhooks.client_config import ClientConfig, Service
from crdkit.simulation.informers import Informers
from crdkit.simulation.kubelet.pod_status import containers_of
from crdkit.simulation.objects import ENDPOINTS, POD, SERVICE, labels_of, namespace_of
from crdkit.simulation.programs.options import Route
from crdkit.simulation.programs.sandbox import Sandbox
from crdkit.simulation.supervision.network import LOOPBACK, Streams


class Services(NamedTuple):
    """The Services of a cluster. ``sandboxes`` has those of the pods with programs, by storage key."""

    informers: Informers
    sandboxes: Mapping[str, Sandbox]
    has_program: Callable[[JsonObject], bool]

    def ports_of(self, pod: JsonObject) -> set[int | str]:
        """Return the ports that a pod declares, and those that Services forward to."""
        services = [it for it in self.informers[SERVICE].in_namespace(namespace_of(pod)) if _selects(it, pod)]
        targets = {port["targetPort"] for service in services for port in service["spec"].get("ports", ())}
        return targets | {port["containerPort"] for it in containers_of(pod) for port in it.spec.get("ports", ())}

    async def resolve(self, service: Service) -> str | None:
        """Return the ``host:port`` of a ready program behind a Service, or None if its pods are all simulated.

        Raises `LookupError`, with the message of kube-apiserver, if no program accepts connections.
        """
        found = self.informers[SERVICE].get(service.namespace, service.name)
        if found is None or not found["spec"].get("selector"):
            return None
        pods = [pod for pod in self.informers[POD].in_namespace(service.namespace) if _selects(found, pod)]
        if pods and not any(map(self.has_program, pods)):
            return None
        names = [port.get("name") for port in found["spec"].get("ports", ()) if port["port"] == service.port]
        for subset in (self.informers[ENDPOINTS].get(service.namespace, service.name) or {}).get("subsets", ()):
            port = next((port["port"] for port in subset.get("ports", ()) if port.get("name") in names), 0)
            for address in subset.get("addresses", ()) if port else ():
                key = self.informers[POD].key(service.namespace, address.get("targetRef", {}).get("name", ""))
                if (sandbox := self.sandboxes.get(key)) and sandbox.running():
                    try:
                        return f"{LOOPBACK}:{await sandbox.local_port(port)}"
                    except OSError as error:
                        raise LookupError(f"dial tcp {address['ip']}:{port}: connect: connection refused") from error
        raise LookupError(f'no endpoints available for service "{service.name}"')

    async def dial(self, route: Route) -> Streams:
        """Connect to where a route leads, which may be a Service. Raises `LookupError` or `OSError`."""
        match = re.fullmatch(r"([^.]+)\.([^.]+)\.svc(\.cluster\.local)?", route.host)
        if match and (address := await self.resolve(Service(match[2], match[1], route.host_port))):
            return await asyncio.open_connection(LOOPBACK, int(address.partition(":")[2]))
        return await asyncio.open_connection(route.host, route.host_port)

    async def unreachable_webhooks(self) -> list[str]:
        """Return a line for each Service of a webhook that has programs, none of which accepts connections."""
        crds = self.informers[CUSTOM_RESOURCE_DEFINITION].all()
        webhooks = [crd["spec"].get("conversion", {}).get("webhook", {}) for crd in crds]
        for kind in (MUTATING_WEBHOOKS, VALIDATING_WEBHOOKS):
            webhooks += [webhook for each in self.informers[kind].all() for webhook in each.get("webhooks", ())]
        configs = (ClientConfig.parse(each["clientConfig"]) for each in webhooks if "clientConfig" in each)
        lines = []
        for service in dict.fromkeys(config.service for config in configs if config.service):
            try:
                await self.resolve(service)
            except LookupError as error:
                lines.append(f"the webhook at {service.host} has not started: {error}")
        return lines


def _selects(service: JsonObject, pod: JsonObject) -> bool:
    return bool(selector := service["spec"].get("selector")) and selector.items() <= labels_of(pod).items()
