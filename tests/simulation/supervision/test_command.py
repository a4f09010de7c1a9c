"""Programs that are stopped together with their descendants."""

import os
import signal
import sys
from contextlib import ExitStack
from pathlib import Path

import psutil
import pytest

from crdkit.isolation.plan import SERVICE_ACCOUNT
from crdkit.simulation.supervision.command import Command
from crdkit.simulation.supervision.isolation import isolated
from crdkit.simulation.supervision.specs import Mount
from tests.support.programs import require_user_namespaces
from tests.support.simulation.daemons import DAEMON, daemon_pid

pytestmark = [
    pytest.mark.slow,
    pytest.mark.skipif(sys.platform != "linux", reason="only Linux lets a process adopt orphans"),
]


@pytest.fixture(autouse=True)
def in_temporary_directory(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)


def shell(script: str, **options) -> Command:
    return Command(["sh", "-c", script], os.environ, **options)


def test_a_program_runs_while_many_files_are_open() -> None:
    resource = pytest.importorskip("resource")
    soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (max(soft, min(hard, 4096)), hard))
    with ExitStack() as files:
        for _ in range(1024):
            files.enter_context(Path(os.devnull).open("rb"))
        with shell("sleep 0.1; exit 7") as command:
            assert command.wait() == 7


@pytest.mark.parametrize(("ending", "status"), [("exit 7", 7), ("kill -9 $$", 137)])
def test_a_daemon_ends_with_the_program(ending: str, status: int) -> None:
    with shell(f"{DAEMON}; {ending}") as command:
        assert command.wait() == status
        assert not psutil.pid_exists(daemon_pid())


def test_processes_that_ignore_sigterm_are_killed() -> None:
    with shell(f"trap '' TERM; {DAEMON}; sleep 600") as command:
        pid = daemon_pid()
    assert command.poll() == 128 + signal.SIGKILL
    assert not psutil.pid_exists(pid)


def test_a_signal_reaches_the_program() -> None:
    with shell(f"trap 'exit 5' USR1; {DAEMON}; sleep 600 & wait") as command:
        daemon_pid()
        command.send_signal(signal.SIGUSR1)
        assert command.wait() == 5


@pytest.mark.parametrize(("program", "status"), [("no-such-program", 127), ("/etc/passwd", 126)])
def test_a_program_that_cannot_start(program: str, status: int, capfd: pytest.CaptureFixture[str]) -> None:
    with Command([program], os.environ) as command:
        assert command.wait() == status
    assert f"cannot run {program}" in capfd.readouterr().err


def test_service_account_files_are_private_and_hide_nothing_else(tmp_path: Path) -> None:
    require_user_namespaces()
    (tmp_path / "token").write_text("secret")
    existed = Path(SERVICE_ACCOUNT).exists()
    script = f"cat {SERVICE_ACCOUNT}/token > seen; id -u > user; ls -A /var/run/ > entries"
    arguments = isolated(tmp_path, ["sh", "-c", script], {}, [Mount(str(tmp_path), SERVICE_ACCOUNT)], inherits=True)
    with Command(arguments, os.environ) as command:
        assert command.wait() == 0
    assert (Path("seen").read_text(), int(Path("user").read_text())) == ("secret", os.getuid())
    assert set(Path("entries").read_text().split()) >= {path.name for path in Path("/var/run").iterdir()}
    assert Path(SERVICE_ACCOUNT).exists() == existed
