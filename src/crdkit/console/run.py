"""Serves the web console on a port of its own, in the same process as the API server."""

from __future__ import annotations

from collections.abc import AsyncIterator, Sequence
from contextlib import asynccontextmanager
from functools import partial

from crdkit.console import manifests
from crdkit.console.gateway import Gateway
from crdkit.console.worker_pool import WorkerPool
from crdkit.offline.manifests.documents import Input
from crdkit.offline.report.findings import Report
from crdkit.server.endpoints import asgi
from crdkit.server.http import sockets
from crdkit.server.http.listener import Listener
from crdkit.server.run import Address, Server
from crdkit.server.settings import LOOPBACK


class Console:
    """Serves the web console on a loopback port, over plain HTTP because browsers distrust the server's certificate.

    The constructor binds the port and may raise `OSError`. ``inputs`` are manifests to apply to the API server
    first.
    """

    def __init__(self, port: int, inputs: Sequence[Input] = ()) -> None:
        self._socket = sockets.bind(LOOPBACK, port)
        self._inputs = inputs
        self.url = f"http://{LOOPBACK}:{self._socket.getsockname()[1]}/"
        self.report = Report()
        """The outcome of applying the manifests."""

    @asynccontextmanager
    async def serve(self, server: Server, address: Address) -> AsyncIterator[None]:
        """Apply the manifests to a started server, and serve its console for the duration of the context."""
        self.report = await manifests.apply(server.registry, self._inputs)
        problems = manifests.describe_problems(self.report, self._inputs)
        workers = WorkerPool()
        gateway = Gateway(server.application.handle, server.registry.kube, workers, problems)
        self._issue_code = partial(gateway.sessions.issue_code, address.token)
        listener = Listener(partial(asgi.serve, gateway.handle), self._socket, None)
        listener.start()
        try:
            yield
        finally:
            await listener.stop(0)  # The console only reads, so no request needs to finish.
            await workers.close()

    def sign_in_url(self) -> str:
        """Return a new single-use link that signs in as the administrator. The console must be serving."""
        return f"{self.url}#code={self._issue_code()}"

    def close(self) -> None:
        """Release the port."""
        self._socket.close()
