"""Run a workload on a new crdkit server with SQLite and, optionally, on another server.

The other server must be new and disposable: the workload leaves its CRDs and objects there.
"""

import argparse
import asyncio
import shlex
import tempfile
from contextlib import AsyncExitStack, ExitStack
from functools import partial
from pathlib import Path
from typing import Final

from benchmarks.compare import report, workloads
from benchmarks.compare.empty_server import empty_server_process
from benchmarks.compare.target import CONNECTIONS, Call, Samples, connect
from benchmarks.compare.turns import run_in_turns
from benchmarks.compare.workloads import Size
from benchmarks.server import server_process
from scripts.control_plane import modules
from scripts.control_plane.processes import ADMIN_TOKEN, control_plane
from scripts.control_plane.programs import program
from scripts.support import etcd

WORKLOADS: Final = {"operator": (workloads.operator, Size(30, 1200)), "growth": (workloads.growth, Size(1000, 100_000))}
_LIKE_ENVTEST: Final = ("--no-controllers", "--disable-admission-plugins", "ServiceAccount")


def parse_arguments(arguments: list[str] | None = None) -> argparse.Namespace:
    """Parse the command line."""
    parser = argparse.ArgumentParser(prog="python -m benchmarks.compare", description=__doc__)
    parser.add_argument("workload", nargs="?", choices=WORKLOADS, default="operator")
    other = parser.add_mutually_exclusive_group()
    other.add_argument("--release", type=modules.resolve, help="start the real server of this release, such as 1.37.2")
    other.add_argument("--server", nargs="+", metavar="URL", help="the other server, or several that share a store")
    parser.add_argument("--token", default="", help="an administrator's bearer token for it")
    parser.add_argument("--pid", nargs="+", type=int, default=[], help="its processes, including etcd (Linux only)")
    parser.add_argument("--label", default="kube-apiserver + etcd", help="its name in the results")
    parser.add_argument("--serve-options", type=shlex.split, default=[], help="more options for crdkit serve")
    parser.add_argument("--crds", type=int, help="the number of CRDs")
    parser.add_argument("--objects", type=int, help="the number of custom resources")
    parser.add_argument("--chart", type=Path, help="write an SVG chart of the CPU ratios to this file")
    options = parser.parse_args(arguments)
    if options.chart and not options.release and not (options.server and options.pid):
        parser.error("--chart requires --release, or --server and --pid")
    return options


async def compare(options: argparse.Namespace) -> None:
    """Run the workload and print the results."""
    workload, size = WORKLOADS[options.workload]
    size = Size(
        options.crds or size.crds, options.objects or size.objects, size.settle_seconds if options.server else 0
    )
    async with AsyncExitStack() as stack:
        ours = stack.enter_context(server_process(None, *_LIKE_ENVTEST, *options.serve_options, memory=False))
        connections = [connect("crdkit", [ours.address.url], ours.address.token, [ours.pid])]
        if options.server:
            connections.append(connect(options.label, options.server, options.token, options.pid))
        targets = [await stack.enter_async_context(connection) for connection in connections]
        process = stack.enter_context(empty_server_process())
        empty = await stack.enter_async_context(connect("an empty server", [process.url], "", [process.pid]))
        # Start-up work must not count, and nor must handshakes: the other servers have had theirs by the first create.
        await empty.send([Call("POST", "/", {})] * CONNECTIONS, Samples())
        await asyncio.sleep(size.settle_seconds)
        await run_in_turns(targets, partial(workload, size), empty)
        print(*report.table(targets, empty), sep="\n")
    if options.chart:
        options.chart.write_text(report.chart(report.cpu_ratios(*targets), options.label))


def main() -> None:
    """Start the real server if a release was chosen, and run the workload."""
    options = parse_arguments()
    with ExitStack() as stack:
        if options.release:
            # Both servers keep their data on the same disk.
            store = stack.enter_context(etcd.running(program(options.release, "etcd"), Path(tempfile.gettempdir())))
            plane = stack.enter_context(control_plane(options.release, store=store))
            options.server = [plane.url]
            options.token = ADMIN_TOKEN
            options.pid = plane.pids
            options.label = f"kube-apiserver {options.release} + etcd"
            options.serve_options.append(f"--kube-version={options.release}")
        asyncio.run(compare(options))


if __name__ == "__main__":
    main()
