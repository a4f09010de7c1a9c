"""Durability: acknowledged writes survive a killed process and a log truncated at its last flush."""

import re
import shutil
import signal
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Final, NamedTuple

import pytest

from crdkit.apiserver.storage.sqlite import SqliteDriver
from crdkit.apiserver.storage.types import INITIAL_REVISION, Revision
from tests.apiserver.storage.sqlite import writer
from tests.support.requirements import Requirement

pytestmark = pytest.mark.slow

PROGRAM: Final = (sys.executable, "-m", "tests.apiserver.storage.sqlite.writer")
ROOT: Final = Path(__file__).parents[4]
STRACE: Final = shutil.which("strace")


class Ack(NamedTuple):
    key: str
    revision: Revision
    log_size: int

    @classmethod
    def read(cls, line: str) -> Ack:
        key, revision, size = line.split()
        return cls(key, Revision(int(revision)), int(size))


def write_and_kill(directory: Path, *, writers: int, acks: int) -> list[Ack]:
    """Kill the writer mid-write after at least ``acks`` acknowledgements, and return all that it printed."""
    process = subprocess.Popen(
        [*PROGRAM, str(directory), str(writers), "0"], cwd=ROOT, stdout=subprocess.PIPE, text=True
    )
    assert process.stdout is not None
    with process.stdout as output:
        lines = [output.readline() for _ in range(acks)]
        process.send_signal(signal.SIGKILL)
        lines += [line for line in output if line.endswith("\n")]
    process.wait()
    return [Ack.read(line) for line in lines]


def write_and_die(directory: Path, *, writers: int, acks: int, under: tuple[str, ...] = ()) -> list[Ack]:
    """Run the writer, optionally under another program, until it kills itself after ``acks`` acknowledgements."""
    command = [*under, *PROGRAM, str(directory), str(writers), str(acks)]
    lines = subprocess.run(command, cwd=ROOT, check=False, capture_output=True, text=True).stdout
    return [Ack.read(line) for line in lines.splitlines()]


async def stored(directory: Path) -> dict[str, Revision]:
    """Return each key's revision, after checking that all values are whole and no revision is missing."""
    driver = await SqliteDriver.open(directory)
    page = await driver.read("")
    await driver.close()
    assert [entry.value for entry in page.entries] == [writer.value_of(entry.key) for entry in page.entries]
    assert sorted(entry.revision for entry in page.entries) == list(range(INITIAL_REVISION + 1, page.revision + 1))
    return {entry.key: entry.revision for entry in page.entries}


async def test_acknowledged_writes_survive_a_kill(tmp_path: Path) -> None:
    acknowledged: dict[str, Revision] = {}
    for _ in range(3):
        acks = write_and_kill(tmp_path, writers=16, acks=400)
        assert not acknowledged.keys() & {ack.key for ack in acks}
        acknowledged |= {ack.key: ack.revision for ack in acks}
        assert acknowledged.items() <= (await stored(tmp_path)).items()


def copy_truncated(directory: Path, copy: Path, size: int) -> Path:
    """Copy the store with a log that ends at ``size``."""
    copy.mkdir()
    shutil.copy(directory / "state.db", copy)
    with (directory / "state.db-wal").open("rb") as log:
        (copy / "state.db-wal").write_bytes(log.read(size))
    return copy


async def test_writes_are_logged_before_acknowledgement(tmp_path: Path) -> None:
    acks = write_and_die(tmp_path / "data", writers=4, acks=60)
    assert len(acks) == 60
    for number in range(0, 60, 12):
        kept = await stored(copy_truncated(tmp_path / "data", tmp_path / f"copy{number}", acks[number].log_size))
        assert {ack.key for ack in acks[: number + 1]} <= kept.keys()


# strace lines for log writes, flushes and acknowledgements. A call interrupted by another thread is split into an
# "unfinished" and a "resumed" line.
WRITTEN: Final = re.compile(r"pwrite64\(\d+<[^>]*state\.db-wal>, .*, (\d+), (\d+)(?:\)| <unfinished)")
FLUSH: Final = re.compile(r"f(?:data)?sync\(\d+<[^>]*state\.db-wal>")
FLUSHED: Final = re.compile(r"<\.\.\. f(?:data)?sync resumed>.*= 0$")
ACKNOWLEDGED: Final = re.compile(r'write\(1<[^>]*>, "(/\d+) ')


def flushed_sizes(trace: Path) -> Iterator[tuple[str, int]]:
    """Yield each acknowledged key with the number of log bytes flushed by then."""
    written = flushed = 0
    flushing: dict[str, int] = {}  # by thread
    for line in trace.read_text().splitlines():
        thread = line.split(maxsplit=1)[0]
        if match := WRITTEN.search(line):
            written = max(written, int(match[1]) + int(match[2]))
        elif FLUSH.search(line) and line.endswith("= 0"):
            flushed = written
        elif FLUSH.search(line):
            flushing[thread] = written
        elif FLUSHED.search(line):
            flushed = max(flushed, flushing.pop(thread, 0))
        elif match := ACKNOWLEDGED.search(line):
            yield match[1], flushed


def can_trace() -> bool:
    """Return whether strace is installed and permitted."""
    return (
        STRACE is not None
        and subprocess.run([STRACE, "-o", "/dev/null", "true"], check=False, capture_output=True).returncode == 0
    )


@Requirement.STRACE.skip_unless(can_trace())
async def test_writes_are_flushed_before_acknowledgement(tmp_path: Path) -> None:
    """Truncate the log to the size flushed at each acknowledgement; the write must still be there."""
    trace = tmp_path / "trace"
    calls = "trace=pwrite64,write,fsync,fdatasync"
    strace = (str(STRACE), "-f", "-y", "-s", "16", "-e", calls, "-o", str(trace))
    write_and_die(tmp_path / "data", writers=4, acks=60, under=strace)
    sizes = list(flushed_sizes(trace))
    assert len(sizes) == 60
    for number in range(0, 60, 12):
        kept = await stored(copy_truncated(tmp_path / "data", tmp_path / f"copy{number}", sizes[number][1]))
        assert {key for key, _ in sizes[: number + 1]} <= kept.keys()
