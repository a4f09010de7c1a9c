"""The queue and the life cycle of worker processes."""

import asyncio
import select
import subprocess
import sys

import psutil
import pytest

from crdkit.apimachinery.meta.status import StatusError
from crdkit.console import worker_pool
from scripts.support.waiting import TIMEOUT

pytestmark = pytest.mark.slow

REQUEST = b'{"tool": "analyze",\n"crd": "", "kubeVersion": "1.36"}'


@pytest.fixture
async def pool():
    before = set(psutil.Process().children())
    pool = worker_pool.WorkerPool()
    yield pool
    await pool.close()
    assert set(psutil.Process().children()) <= before


async def test_queue_is_bounded(pool) -> None:
    results = await asyncio.gather(
        *(pool.run(REQUEST) for _ in range(worker_pool.MAX_PENDING + 1)), return_exceptions=True
    )
    assert [result.code for result in results] == [200] * worker_pool.MAX_PENDING + [429]


async def test_worker_is_replaced_after_a_timeout_or_a_crash(pool, monkeypatch) -> None:
    before = set(psutil.Process().children())
    monkeypatch.setattr(worker_pool, "TIMEOUT_SECONDS", 0.001)
    with pytest.raises(StatusError, match="stopped after"):
        await pool.run(b"a request whose response must not reach the next caller")
    monkeypatch.undo()
    assert (await pool.run(REQUEST)).code == 200

    (worker,) = set(psutil.Process().children()) - before
    worker.kill()
    with pytest.raises(StatusError, match="worker process exited"):
        await pool.run(REQUEST)
    assert (await pool.run(REQUEST)).code == 200


async def test_worker_imports_nothing_from_the_working_directory(pool, monkeypatch, tmp_path) -> None:
    (tmp_path / "orjson.py").write_text("raise SystemExit")
    monkeypatch.chdir(tmp_path)
    assert (await pool.run(REQUEST)).code == 200


def test_worker_exits_when_its_parent_is_killed() -> None:
    command = ["sh", "-c", '"$0" -m crdkit.console.worker; true', sys.executable]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, bufsize=0) as parent:
        parent.stdin.write(b"{}\n")
        assert parent.stdout.readline().startswith(b"400")
        parent.kill()  # The input stays open, because a busy worker would not notice its end either.
        assert select.select([parent.stdout], [], [], TIMEOUT)[0]
        assert parent.stdout.read() == b""
