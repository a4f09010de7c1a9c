"""Serves the web console on a port of its own, in the same process as the API server, or for a trace."""

from __future__ import annotations

import asyncio
import sys
from collections import Counter
from collections.abc import AsyncIterator, Callable
from contextlib import asynccontextmanager
from functools import partial
from typing import TYPE_CHECKING, Final

from crdkit.apimachinery.gocompat import yaml
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apiserver.http import sockets
from crdkit.apiserver.http.listener import Listener
from crdkit.apiserver.run import Address, Server
from crdkit.apiserver.settings import LOOPBACK
from crdkit.checkers.manifests.parse.documents import Document, NoInput
from crdkit.checkers.manifests.parse.identity import is_crd
from crdkit.checkers.report import escaping, formats
from crdkit.checkers.report.findings import Report, Subject
from crdkit.checkers.report.unchecked import Reason
from crdkit.console.gateway import Gateway
from crdkit.console.installation import Installation
from crdkit.console.site import Site
from crdkit.console.viewer.viewer import Viewer
from crdkit.console.watched_files import WatchedFiles
from crdkit.console.worker_pool import WorkerPool
from crdkit.system import SYSTEM

if TYPE_CHECKING:
    from crdkit.simulation.simulation import Simulation

_POLL_SECONDS: Final = 0.5


class Console:
    """Serves the web console on a loopback port, over plain HTTP because browsers distrust the server's certificate.

    The constructor binds the port and may raise `OSError`. ``files`` are manifests to apply to the API server
    first, and again when they are saved.
    """

    def __init__(self, port: int, files: WatchedFiles | None = None) -> None:
        self._socket = sockets.bind(LOOPBACK, port)
        self._files = files
        self.url = f"http://{LOOPBACK}:{self._socket.getsockname()[1]}/"
        self.report = Report()
        """The outcome of applying the manifests."""

    @asynccontextmanager
    async def serve(
        self, server: Server, address: Address, simulation: Simulation | None = None
    ) -> AsyncIterator[None]:
        """Apply the manifests to a started server, and serve its console for the duration of the context."""
        installation = Installation(server.registry, simulation)
        await installation.update(self._files.inputs if self._files else ())
        self.report = installation.report
        workers = WorkerPool()
        gateway = Gateway(server.application.handle, server.registry, workers, _describe_problems(installation))
        self._issue_code: Callable[..., str] = partial(gateway.sessions.issue_code, address.token)
        listener = self._listen(gateway)
        reloading = self._files and asyncio.create_task(_reload(self._files, installation, gateway))
        if reloading:  # An unexpected error is logged at once, instead of silently ending the reloads.
            reloading.add_done_callback(lambda task: task.cancelled() or task.result())
        try:
            yield
        finally:
            if reloading:
                reloading.cancel()
                await asyncio.wait([reloading])
            await listener.stop(0)  # The console only reads, so no request needs to finish.
            await workers.close()

    def show_trace(self, viewer: Viewer, on_ready: Callable[[], object]) -> None:
        """Serve a trace until SIGTERM, SIGINT or SIGHUP, calling ``on_ready`` once browsers can connect."""

        async def serve_until_stopped() -> None:
            stop = asyncio.Event()
            SYSTEM.on_stop_signal(asyncio.get_running_loop(), stop.set)
            listener = self._listen(viewer)
            on_ready()
            await stop.wait()
            await listener.stop(0)

        self._issue_code = viewer.issue_code
        with asyncio.Runner(loop_factory=SYSTEM.new_event_loop) as runner:
            runner.run(serve_until_stopped())

    def _listen(self, site: Site) -> Listener:
        listener = Listener(site.serve, self._socket, None)
        listener.start()
        return listener

    def sign_in_url(self, *, is_exposed: bool = False) -> str:
        """Return a new single-use link that signs in, on a server as its administrator. The console must be serving.

        A link that ``is_exposed`` to the machine's other users works only from a process of this user.
        """
        return f"{self.url}#code={self._issue_code(is_exposed=is_exposed)}"

    def close(self) -> None:
        """Release the port."""
        self._socket.close()


async def _reload(files: WatchedFiles, installation: Installation, gateway: Gateway) -> None:
    """Apply the files whenever they change, and report the outcome on standard error and in the console."""
    while True:
        await asyncio.sleep(_POLL_SECONDS)
        try:
            if not await asyncio.to_thread(files.refresh):
                continue
        except NoInput as error:
            sys.stderr.write(f"Cannot reload the files: {escaping.terminal(str(error))}\n")
            continue
        await installation.update(files.inputs)
        described = _describe_problems(installation)
        gateway.files_reloaded(described)
        count = sum(len(entry["findings"]) for entry in described if not entry["isConsequence"])
        lines = (
            formats.render(installation.report, formats.Output.TEXT),
            f"Reloaded the files: {formats.counted(count, 'problem')}.",
        )
        sys.stderr.write("".join(f"{line}\n" for line in lines if line))


def _describe_problems(installation: Installation) -> list[JsonObject]:
    """Return the problems of an installation as JSON, with one entry per affected object.

    The entry for a CRD includes its source text, so that the user can fix it in the web console's editor.
    """
    by_subject: dict[Subject, list[JsonObject]] = {}
    for finding in installation.report.ordered():
        by_subject.setdefault(finding.subject, []).append(formats.finding_json(finding))
    skipped = installation.report.skip_reasons
    names = Counter((subject.file, subject.name) for subject in by_subject)
    return [
        {
            # A draft is kept under this ID, so it must not change when other problems or lines come and go.
            "id": subject.name if names[subject.file, subject.name] == 1 else f"{subject.name}:{subject.line}",
            "file": subject.file,
            "object": subject.name,
            "findings": findings,
            "isConsequence": subject in skipped and skipped[subject].reason is Reason.OTHER_FINDING,
            "crd": _crd_source(installation.documents.get(subject)),
        }
        for subject, findings in by_subject.items()
    ]


def _crd_source(document: Document | None) -> str | None:
    if document is None or not is_crd(document.value):
        return None
    is_verbatim = not (document.list_path or document.origin.label)
    return (document.source.data if is_verbatim else yaml.encode(document.value)).decode(errors="replace")
