"""Running tasks in several processes."""

import subprocess
import sys

import pytest

pytestmark = pytest.mark.slow

PROGRAM = """
import os, signal, threading, time
from crdkit.checkers.manifests.render import parallel
from crdkit.checkers.report.progress import Progress

class Counter(Progress):
    done = 0
    def advance(self):
        self.done += 1

def run(count, jobs, seconds=0, **options):
    tasks = [lambda number=number: (time.sleep(seconds), number, os.getpid())[1:] for number in range(count)]
    results = parallel.run_all(tasks, jobs, counter := Counter(), **options)
    assert [number for number, _ in results] == list(range(count)) and counter.done == count
    print("".join(sorted({"here" if pid == os.getpid() else "worker" for _, pid in results})))

run(99, 2, at_once=True), run(3, 1, at_once=True), run(1, 2, at_once=True), run(24, 2, 0.06)
for handler in (signal.default_int_handler, signal.SIG_IGN):
    signal.signal(signal.SIGINT, handler)
    print(parallel.run_all([lambda: signal.getsignal(signal.SIGINT).name] * 2, 2, at_once=True)[0])
threading.Thread(target=time.sleep, args=(60,), daemon=True).start()
run(3, 2, at_once=True)
"""


@pytest.mark.skipif(sys.platform != "linux", reason="only Linux forks workers")
def test_workers_take_over_slow_tasks_unless_there_are_threads() -> None:
    output = subprocess.run([sys.executable, "-c", PROGRAM], capture_output=True, text=True, check=True).stdout
    assert output.split() == ["worker", "here", "here", "hereworker", "SIG_DFL", "SIG_IGN", "here"]
