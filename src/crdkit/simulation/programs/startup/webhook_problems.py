"""Finds the webhooks and the aggregated APIs that programs serve, and that would not yet work."""

import time
from collections.abc import Iterator
from typing import Final, NamedTuple

from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.version import DEFAULT
from crdkit.apimachinery.scheme.kinds import CUSTOM_RESOURCE_DEFINITION, MUTATING_WEBHOOKS, VALIDATING_WEBHOOKS
from crdkit.apiserver.webhooks.certificates import handshake_error
from crdkit.apiserver.webhooks.client_config import ClientConfig, Service
from crdkit.simulation.informers import Informers
from crdkit.simulation.objects import SERVICE, is_active, name_of
from crdkit.simulation.programs import webhooks
from crdkit.simulation.programs.crashes import paragraph
from crdkit.simulation.programs.kubelet import ProgramKubelet
from crdkit.simulation.programs.startup.problems import MEDIUM_WAIT, Problem
from crdkit.simulation.services import selected_pods

_HANDSHAKE_SECONDS: Final = 0.5
"""The pause between handshakes with one webhook. More of them would make its program look busy."""


class _Webhook(NamedTuple):
    title: str
    service: Service
    ca_bundle: bytes
    has_rules: bool


class WebhookChecker:
    """Checks the webhooks that the programs of a kubelet serve, during one wait."""

    def __init__(self, kubelet: ProgramKubelet) -> None:
        self._kubelet = kubelet
        self._handshakes: dict[tuple[str, Service, bytes], tuple[float, str]] = {}
        """When each handshake was last made, and its error, by the address, the Service and the CA bundle."""

    async def problems(self) -> list[Problem]:
        """Return a problem for each Service and CA bundle that does not work, or else each webhook without rules."""
        problems: dict[tuple[Service, bytes], Problem | None] = {}
        without_rules = []
        for webhook in list(_webhooks(self._kubelet.informers)):
            if not _is_served_by_program(self._kubelet, webhook.service):
                continue
            key = (webhook.service, webhook.ca_bundle)
            if key not in problems:
                problems[key] = await self._connection_problem(webhook)
            if not webhook.has_rules:  # Knative's operators add them while they start.
                description = f"{webhook.title} has no rules, so it is never called"
                without_rules.append(Problem(description, MEDIUM_WAIT, is_fatal=False, subject=webhook.title))
        return [problem for problem in problems.values() if problem] or without_rules

    async def _connection_problem(self, webhook: _Webhook) -> Problem | None:
        service = webhook.service
        title = f"{webhook.title} at {service.host}:{service.port} does not work"
        try:
            address = await webhooks.resolve(self._kubelet, service)
        except LookupError as error:
            remedy = "Check that the Service has this port, and that the program listens on its targetPort."
            return Problem(paragraph(f"{title}: {error}", [remedy]), MEDIUM_WAIT)
        if address is None or not (cause := await self._handshake_error(address, webhook)):
            return None
        remedy = "Check that the program serves TLS there, with a certificate for this name from a CA in the caBundle."
        if not webhook.ca_bundle:
            remedy = "Nothing has set its caBundle. If a Job or another pod does that, it needs an --exec of its own."
        return Problem(paragraph(f"{title}: {cause}", [remedy]), MEDIUM_WAIT)

    async def _handshake_error(self, address: str, webhook: _Webhook) -> str:
        key = (address, webhook.service, webhook.ca_bundle)
        if key not in self._handshakes or time.monotonic() > self._handshakes[key][0] + _HANDSHAKE_SECONDS:
            host, _, port = address.partition(":")
            error = await handshake_error(host, int(port), webhook.service.host, webhook.ca_bundle)
            self._handshakes[key] = (time.monotonic(), error)
        return self._handshakes[key][1]


def api_service_problems(kubelet: ProgramKubelet) -> Iterator[Problem]:
    """Yield a warning for each APIService that a program serves, and that is not available."""
    for api in kubelet.registry.remote_apis.by_name.values():
        if not api.is_available and _is_served_by_program(kubelet, api.target.service):
            title = f"the APIService {api.name}"
            text = paragraph(f"{title} is not available", [api.message or "It has not been checked yet."])
            yield Problem(text, MEDIUM_WAIT, is_fatal=False, subject=title)


def _webhooks(informers: Informers) -> Iterator[_Webhook]:
    """Yield the conversion and admission webhooks that are called through a Service."""
    for crd in informers[CUSTOM_RESOURCE_DEFINITION].all():
        webhook = crd["spec"].get("conversion", {}).get("webhook")
        if webhook and len(crd["spec"]["versions"]) > 1:  # With one version, there is nothing to convert.
            yield from _with_service(f"the conversion webhook of {name_of(crd)}", webhook, has_rules=True)
    for configuration in (*informers[MUTATING_WEBHOOKS].all(), *informers[VALIDATING_WEBHOOKS].all()):
        for webhook in configuration.get("webhooks", ()):
            yield from _with_service(f"the webhook {webhook['name']}", webhook, has_rules=bool(webhook.get("rules")))


def _with_service(title: str, webhook: JsonObject, *, has_rules: bool) -> Iterator[_Webhook]:
    config = ClientConfig.parse(webhook["clientConfig"], DEFAULT)  # The version affects only the path.
    if config.service:
        yield _Webhook(title, config.service, config.ca_bundle, has_rules)


def _is_served_by_program(kubelet: ProgramKubelet, reference: Service) -> bool:
    service = kubelet.informers[SERVICE].get(reference.namespace, reference.name)
    pods = selected_pods(kubelet.informers, service) if service else []
    return any(is_active(pod) and kubelet.program_containers(pod) for pod in pods)
