"""`RunningPrograms`, which assembles the parts that run programs in a simulated cluster."""

import asyncio
from collections.abc import Awaitable, Callable, Collection, Iterator
from typing import Final

from crdkit.apiserver.endpoints.messages import Handler, HttpRequest, HttpResponse
from crdkit.apiserver.trace import entries
from crdkit.apiserver.trace.entries import Category, Note
from crdkit.apiserver.webhooks.client_config import Service
from crdkit.simulation.kubelet.script import Script
from crdkit.simulation.programs import webhooks
from crdkit.simulation.programs.crashes import paragraph, subject_of
from crdkit.simulation.programs.kubelet import ProgramKubelet
from crdkit.simulation.programs.network.service_proxy import ServiceProxy
from crdkit.simulation.programs.options import Programs
from crdkit.simulation.programs.sandboxes.pool import SandboxPool
from crdkit.simulation.programs.startup import hints, problems
from crdkit.simulation.programs.startup.activity import Requests
from crdkit.simulation.programs.startup.locks import Locks
from crdkit.simulation.programs.startup.problems import Problem
from crdkit.simulation.programs.startup.waiting import Startup
from crdkit.simulation.reconciler import Environment

_POD_NAME: Final = "authentication.kubernetes.io/pod-name"
"""The extra field of a user whose token is bound to a pod."""


class RunningPrograms:
    """The controllers ``kubelet`` and ``service_proxy``, and what is known of their programs until the next reset.

    ``settle`` waits until all controllers of the cluster have nothing to do.
    """

    def __init__(
        self, environment: Environment, script: Script, programs: Programs, settle: Callable[[], Awaitable[None]]
    ) -> None:
        self._programs = programs
        self._settle = settle
        self._sandboxes = SandboxPool(environment.informers, programs)
        self.kubelet = ProgramKubelet(environment, script, self._sandboxes)
        self.service_proxy = ServiceProxy(environment, self.kubelet, self._sandboxes.node, programs)
        self.locks = Locks(environment.registry)
        self._requests = Requests()

    async def observe(self, call_next: Handler, request: HttpRequest) -> HttpResponse:
        """Handle a request, and take note of it if a program has sent it."""
        if _POD_NAME not in (request.authenticated_user or request.user).extra:
            return await call_next(request)
        with self._requests.handling(request):
            return await self.locks.observe(call_next, request)

    async def resolve(self, service: Service) -> str | None:
        """Return the ``host:port`` of a program behind a webhook's Service, as `webhooks.resolve` does."""
        return await webhooks.resolve(self.kubelet, service)

    async def wait_until_ready(self, tolerated: Collection[str], *, skip_delays: bool) -> list[Problem]:
        """Wait until the programs are ready, and return the problems that remain.

        With ``skip_delays``, probes do not wait for their initial delay. Warnings about the subjects in ``tolerated``
        are not waited for.
        """
        if self.kubelet.restarts.supervised is not None:
            return []  # The tool that restarts the programs also decides when they are ready.
        if errors := list(self._impossible_routes()):
            return [Problem(error, 0) for error in errors]
        startup = Startup(self.kubelet, self._requests, self._settle)
        return await startup.wait_until_ready(tolerated, skip_delays=skip_delays)

    async def become_ready(self, seconds: float, *, skip_delays: bool) -> bool:
        """Wait for the programs' pods, but only briefly for their webhooks. Return whether all work in time."""
        try:
            async with asyncio.timeout(seconds):
                return await Startup(self.kubelet, self._requests, self._settle).become_ready(skip_delays=skip_delays)
        except TimeoutError:
            return False

    async def wait_for_webhooks(self) -> list[Problem]:
        """Wait only until the webhooks of programs work, or no program is running. Return their problems."""
        return await Startup(self.kubelet, self._requests, self._settle).wait_for_webhooks()

    def last_output(self, *, running: bool) -> list[str]:
        """Return a paragraph for each program that has crashed or cannot start, and for each route that has failed.

        With ``running``, there is also one with the last lines of each program that still runs.
        """
        reports = self.kubelet.crashes.reports()
        if running:
            reports += self._running_reports()
        reports += [problem.description for problem in problems.start_problems(self.kubelet)]
        return [*reports, *self._failed_routes()]

    def notes(self) -> Iterator[Note]:
        """Yield a note for each program that has crashed or cannot start, and for what programs could not reach."""
        for report in self.last_output(running=False):
            title, *details = report.split("\n    ")
            yield Note(Category.CRASH, title, details=details)
        for key in self._sandboxes.open:
            if (pod := self.kubelet.objects.at(key)) is not None:
                for sentence in hints.unreachable_names(self.kubelet, pod):
                    yield Note(Category.NO_SERVER, sentence, entries.subject_of(pod))

    def _failed_routes(self) -> Iterator[str]:
        for route, reason in self._sandboxes.node.failed_routes.items():
            yield f"--exec-allow {route.name}:{route.port} leads to {route.host}:{route.host_port}: {reason}"

    def _running_reports(self) -> Iterator[str]:
        for key, sandbox in self._sandboxes.open.items():
            if (pod := self.kubelet.objects.at(key)) is None:
                continue
            for process in sandbox.running():
                title = f"{subject_of(pod, process.container['name'])} is running"
                yield paragraph(title, [*process.output.last_lines(), *hints.unreachable_names(self.kubelet, pod)])

    def _impossible_routes(self) -> Iterator[str]:
        if self._sandboxes.is_isolated:
            return
        for route in self._programs.routes:
            if (route.name, route.port) != (route.host, route.host_port):
                yield f"--exec-allow {route.name}:{route.port} cannot lead to another address without user namespaces"
