"""Reads the CPU time and the memory of processes, on Linux."""

import os
import re
import subprocess
import tempfile
import time
from collections.abc import Container, Iterable, Mapping, Sequence
from pathlib import Path
from typing import NamedTuple


class Finished(NamedTuple):
    """A command that has ended. ``cpu`` includes the processes that it waited for. Times are in seconds."""

    cpu: float
    wall: float
    output: str


def run(
    command: Sequence[str | Path], directory: Path, environment: Mapping[str, str], statuses: Container[int] = (0,)
) -> Finished:
    """Run a command. Raises `RuntimeError` if its exit status is not one of ``statuses``."""
    start = time.monotonic()
    with (
        tempfile.TemporaryFile("w+") as file,
        subprocess.Popen(  # noqa: S603
            command, cwd=directory, env=environment, stdin=subprocess.DEVNULL, stdout=file, stderr=file
        ) as process,
    ):
        _, status, usage = os.wait4(process.pid, 0)
        process.returncode = os.waitstatus_to_exitcode(status)
        file.seek(0)
        finished = Finished(usage.ru_utime + usage.ru_stime, time.monotonic() - start, file.read())
    if process.returncode not in statuses:
        words = " ".join(map(str, command))
        raise RuntimeError(f"{words} exited with {process.returncode}:\n{finished.output[-3000:]}")
    return finished


def cpu_seconds(pids: Iterable[int]) -> float:
    """Return the CPU time that running processes have used."""
    # This is the clock ID that clock_getcpuclockid(3) returns on Linux. /proc has a resolution of only 10 ms.
    return sum(time.clock_gettime(~pid << 3 | 2) for pid in pids)


def peak_memory(pids: Iterable[int]) -> float:
    """Return the sum of the highest resident set sizes since `reset_peak_memory`, in MiB."""
    return sum(int(re.findall(r"VmHWM:\s+(\d+)", Path(f"/proc/{pid}/status").read_text())[0]) for pid in pids) / 1024


def reset_peak_memory(pids: Sequence[int]) -> float:
    """Lower each peak to the present resident set size, and return their sum in MiB."""
    for pid in pids:
        Path(f"/proc/{pid}/clear_refs").write_text("5")
    return peak_memory(pids)
