"""Starting a server, through each command that does."""

import subprocess
from contextlib import closing
from typing import Final

from benchmarks import processes
from benchmarks.bench import Bench, Command
from benchmarks.inputs import custom, traces
from benchmarks.results import MEMORY
from benchmarks.servers.launch import Crdkit, Server, real_server
from benchmarks.servers.runner import Runner, alone

_CONSOLE_IS_READY: Final = "Console: "


def measure(bench: Bench) -> None:
    """Measure until the server is ready, or until the command has ended."""
    bench.time("crdkit --version", 0, ["crdkit", "--version"], times=3)
    bench.time("crdkit --help", 0, ["crdkit", "--help"], times=3)
    with closing(Crdkit(bench)) as ours:
        _record_start(bench, ours, is_peer=False)
    if bench.peers.server:
        with real_server(bench, bench.peers.server, ()) as real:
            _record_start(bench, real, is_peer=True)
    alone(bench, _idle_memory, "--memory")
    bench.time("envtest, without a suite", 0, ["crdkit", "envtest", "--allow-unused", "--", "true"])
    random = bench.random()
    for size in bench.sizes(50):
        crds = bench.write(f"crds-{size}.yaml", [custom.crd(random, kind) for kind in range(size)])
        bench.time("run with N CRDs", size, ["crdkit", "run", crds, "--", "true"])
        bench.record("start ui with N CRDs", size, _cpu_until_console(bench, ["crdkit", "ui", crds]))
    for size in bench.sizes(50_000):
        trace = bench.write(f"trace-{size}.jsonl", traces.trace(random, size))
        bench.record("start ui with a trace of N requests", size, _cpu_until_console(bench, ["crdkit", "ui", trace]))


def _record_start(bench: Bench, server: Server, *, is_peer: bool) -> None:
    bench.record("serve, until ready", 0, processes.cpu_seconds(server.pids), is_peer=is_peer)


async def _idle_memory(run: Runner) -> None:
    run.bench.record("the memory of an idle server", 0, processes.reset_peak_memory(run.server.pids), MEMORY)


def _cpu_until_console(bench: Bench, command: Command) -> float:
    with subprocess.Popen(  # noqa: S603
        [*command, "--no-browser"], env=bench.environment(), stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True
    ) as process:
        try:
            assert process.stdout is not None
            lines = []
            for line in process.stdout:
                if _CONSOLE_IS_READY in line:
                    return processes.cpu_seconds([process.pid])
                lines.append(line)
            raise RuntimeError(f"crdkit ui has exited:\n{''.join(lines)}")
        finally:
            process.terminate()
