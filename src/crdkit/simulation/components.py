"""Connects a simulation to an API server."""

from collections.abc import Callable
from contextlib import AbstractContextManager
from functools import partial
from pathlib import Path
from typing import override

from crdkit.apiserver.auth.authorization import Authorizer
from crdkit.apiserver.cluster_components import ClusterComponents, Routes
from crdkit.apiserver.controllers.manager import ControllerSet
from crdkit.apiserver.endpoints.messages import Filter, Handler, HttpRequest, HttpResponse
from crdkit.apiserver.proxy.forwarding import Forwarder
from crdkit.apiserver.resources.registry import Registry
from crdkit.apiserver.webhooks.caller import Caller
from crdkit.apiserver.webhooks.client_config import Service
from crdkit.apiserver.webhooks.services import ServiceResolver
from crdkit.options.declarations import Options
from crdkit.simulation.cert_manager.controllers import AdmittingCaller
from crdkit.simulation.cert_manager.middleware import replace_simulated_crds
from crdkit.simulation.control_api import SimulationHandler, load_rules
from crdkit.simulation.programs.options import resolve_programs
from crdkit.simulation.simulation import SimulatedCluster, Simulation
from crdkit.simulation.streaming.pods import PodStreams


class SimulatedComponents(ClusterComponents):
    """A new ``simulation``, in the form that the settings of one server take.

    The constructor raises `OSError` or `ValueError` if the ``options`` name a file of rules or a program that cannot be
    read or is invalid.
    """

    def __init__(self, options: Options) -> None:
        self.simulation = Simulation(resolve_programs(options), options["pod_startup_time"])
        if options["simulation_rules"]:
            load_rules(self.simulation, Path(options["simulation_rules"]))

    @override
    def use_clock(self) -> AbstractContextManager[object]:
        return self.simulation.clock.active()

    @override
    def connect(self, host: str, port: int, directory: Path) -> None:
        if programs := self.simulation.programs:
            programs.api = (host, port)
            programs.directory = directory

    @override
    async def resolve(self, service: Service) -> str | None:
        cluster = self.simulation.running
        if cluster is None and self.simulation.programs:  # The programs are about to start, or have stopped.
            raise LookupError(f'no endpoints available for service "{service.name}"')
        if cluster is None or cluster.programs is None:
            return None
        return await cluster.programs.resolve(service)

    @override
    def wrap_caller(self, caller: Caller, services: ServiceResolver) -> Caller:
        return AdmittingCaller(caller, services)

    @override
    def controllers(self, registry: Registry, built_in: ControllerSet) -> ControllerSet:
        return SimulatedCluster(self.simulation, registry, built_in.controllers)

    @override
    def routes(self, registry: Registry, authorizer: Authorizer, forwarder: Forwarder) -> Routes:
        streams = PodStreams(self.simulation, authorizer, forwarder)
        filters: list[Filter] = [streams, partial(replace_simulated_crds, registry)]
        if self.simulation.programs:
            filters.append(self._observe_programs)
        return Routes(
            handlers=[SimulationHandler(self.simulation)],
            filters=filters,
            end_streams=streams.stop,
        )

    async def _observe_programs(self, call_next: Handler, request: HttpRequest) -> HttpResponse:
        cluster = self.simulation.running
        if cluster is None or cluster.programs is None:
            return await call_next(request)
        return await cluster.programs.observe(call_next, request)

    @override
    def checkpoint(self) -> Callable[[], None]:
        return partial(self.simulation.roll_back, self.simulation.checkpoint())
