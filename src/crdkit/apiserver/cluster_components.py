"""The interface to the rest of a cluster: the kubelet, the scheduler and the workload controllers.

Like kube-apiserver, the server runs without them. `crdkit.simulation` provides an implementation.
"""

from collections.abc import Callable, Sequence
from contextlib import AbstractContextManager
from pathlib import Path
from typing import NamedTuple, Protocol

from crdkit.apiserver.auth.authorization import Authorizer
from crdkit.apiserver.controllers.manager import ControllerSet
from crdkit.apiserver.endpoints.messages import Filter, PathHandler
from crdkit.apiserver.proxy.forwarding import Forwarder
from crdkit.apiserver.resources.registry import Registry
from crdkit.apiserver.webhooks.caller import Caller
from crdkit.apiserver.webhooks.client_config import Service
from crdkit.apiserver.webhooks.services import ServiceResolver


class Routes(NamedTuple):
    """The handlers of additional paths, and the middleware that runs after authorization."""

    handlers: Sequence[PathHandler]
    filters: Sequence[Filter]
    end_streams: Callable[[], None]
    """Ends the long-running responses of these routes, such as exec sessions."""


class ClusterComponents(Protocol):
    """The components that run beside one server, on its event loop."""

    def use_clock(self) -> AbstractContextManager[object]:
        """Return a context in which timestamps, also those of tasks that start in it, come from the cluster's clock."""

    def connect(self, host: str, port: int, directory: Path) -> None:
        """Record the address at which pods reach the server, and the directory in which they may keep files."""

    async def resolve(self, service: Service) -> str | None:
        """Return the ``host:port`` of a pod behind a Service, or None if no pod listens. Raises `LookupError`."""

    def wrap_caller(self, caller: Caller, services: ServiceResolver) -> Caller:
        """Return a webhook client that responds for the components' own webhooks, and otherwise uses ``caller``."""

    def controllers(self, registry: Registry, built_in: ControllerSet) -> ControllerSet:
        """Return the components' controllers together with the server's ``built_in`` ones, not yet started."""

    def routes(self, registry: Registry, authorizer: Authorizer, forwarder: Forwarder) -> Routes:
        """Return the routes that the components serve, such as the log and exec subresources of pods."""

    def checkpoint(self) -> Callable[[], None]:
        """Return a function that restores the components' present state. Call it while no controllers run."""
