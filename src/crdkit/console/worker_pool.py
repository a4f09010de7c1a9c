"""Runs the console's tools in child processes.

Analyzing a CRD can take seconds, or never end if it is hostile. Unlike a thread, a process does not compete with API
requests for the GIL, and can be killed.

This pool does not use `multiprocessing`, which by default starts a worker with the working directory in its
import path, unless it forks. The console cannot fork, since it has threads and also runs on Windows.
"""

import asyncio
import contextlib
import subprocess
import sys
from typing import Final

from crdkit.apimachinery.meta.status import StatusError, failure, internal_error
from crdkit.apiserver.endpoints.messages import HttpResponse

WORKERS: Final = 2
MAX_PENDING: Final = 10
TIMEOUT_SECONDS: Final = 60.0


class WorkerPool:
    """Runs the web console's CRD analyses in worker processes, rejecting requests if too many are waiting."""

    def __init__(self) -> None:
        self._workers = [_Worker() for _ in range(WORKERS)]
        # The worker that finished last is the most likely to have the CRD cached.
        self._idle: asyncio.LifoQueue[_Worker] = asyncio.LifoQueue()
        for worker in self._workers:
            self._idle.put_nowait(worker)
        self._pending = 0

    async def run(self, request: bytes) -> HttpResponse:
        """Return a worker's response to a JSON request. Raises `StatusError` on overload, timeout or a crash."""
        if self._pending >= MAX_PENDING:
            raise StatusError(failure(429, "TooManyRequests", "the console is busy; try again in a moment"))
        self._pending += 1
        try:
            async with asyncio.timeout(TIMEOUT_SECONDS):
                worker = await self._idle.get()
                try:
                    return await worker.run(request)
                finally:
                    self._idle.put_nowait(worker)
        except TimeoutError:
            message = f"stopped after {TIMEOUT_SECONDS:g} seconds; the command line has no time limit"
            raise StatusError(failure(504, "Timeout", message)) from None
        finally:
            self._pending -= 1

    async def close(self) -> None:
        """Kill the worker processes."""
        for worker in self._workers:
            await worker.kill()


class _Worker:
    """One process that runs `crdkit.console.worker`, and is replaced after a failure."""

    def __init__(self) -> None:
        self._process: subprocess.Popen[bytes] | None = None

    async def run(self, request: bytes) -> HttpResponse:
        self._process = self._process or _spawn()
        try:
            return await asyncio.to_thread(_exchange, self._process, request)
        except BaseException:
            await self.kill()
            raise

    async def kill(self) -> None:
        process, self._process = self._process, None
        if process is not None:
            process.kill()
            await asyncio.to_thread(_reap, process)


def _spawn() -> subprocess.Popen[bytes]:
    # -P keeps the working directory, which may be an untrusted checkout, out of the import path.
    return subprocess.Popen(
        [sys.executable, "-P", "-m", "crdkit.console.worker"],
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
        start_new_session=True,  # Ctrl-C is for the server
    )


def _exchange(process: subprocess.Popen[bytes], request: bytes) -> HttpResponse:
    """Write a JSON request to a worker process's stdin, and block until it prints its one-line response."""
    assert process.stdin is not None
    assert process.stdout is not None
    with contextlib.suppress(OSError):  # reading reports that the process has exited
        process.stdin.write(request.replace(b"\n", b" ") + b"\n")
        process.stdin.flush()
    code, _, body = process.stdout.readline().partition(b" ")
    if not body.endswith(b"\n"):
        raise internal_error("the console's worker process exited; see the server log")
    return HttpResponse(body, int(code))


def _reap(process: subprocess.Popen[bytes]) -> None:
    """Wait for a killed process and close its pipes, discarding unsent input."""
    with contextlib.suppress(OSError), process:
        process.wait()
