"""A command that leaves a daemon behind."""

from pathlib import Path

from scripts.support.waiting import wait_until

DAEMON = "(setsid sh -c 'echo $$ > pid.new; mv pid.new pid; exec sleep 600' &); until [ -e pid ]; do sleep 0.01; done"


def daemon_pid() -> int:
    wait_until(Path("pid").exists)
    return int(Path("pid").read_text())
