"""Starting and ending programs."""

import ast
import os
import re
import signal
import subprocess
import sys
from contextlib import suppress
from pathlib import Path

import psutil
import pytest

import crdkit
from crdkit.checkers.sandbox import processes
from crdkit.checkers.sandbox.executables import Executable
from crdkit.checkers.sandbox.processes import Command, ProcessError
from scripts.support.waiting import wait_until
from tests.support.checkers.charts import chart
from tests.support.checkers.repository import needs_links, write
from tests.support.checkers.sandbox import needs_sandbox

pytestmark = pytest.mark.slow

STARTS_PROGRAMS = re.compile(
    r"subprocess|pty|ctypes|_posixsubprocess|_winapi|create_subprocess_\w+|subprocess_\w+|Popen"
    r"|os\.(system|popen|startfile|exec\w+|spawn\w+|posix_spawnp?|fork\w*)|shutil\.which"
)


def python(code: str) -> Command:
    return Command([sys.executable, "-c", code], os.environ)


def names_in(file: Path) -> set[str]:
    """Return the modules that a file imports, and the attributes that it uses with and without their owners."""
    names = set()
    for node in ast.walk(ast.parse(file.read_bytes())):
        if isinstance(node, ast.Import):
            names |= {alias.name.rpartition(".")[2] for alias in node.names}
        elif isinstance(node, ast.ImportFrom):
            for alias in node.names:
                names |= {str(node.module).rpartition(".")[2], alias.name, f"{node.module}.{alias.name}"}
        elif isinstance(node, ast.Attribute):
            names |= {node.attr, ast.unparse(node)}
    return names


def test_no_checker_starts_a_program_in_another_way() -> None:
    root = Path(crdkit.__file__).parent
    modules = [*root.glob("checkers/**/*.py"), *root.glob("cli/**/*.py")]
    found = {
        file.relative_to(root).as_posix() for file in modules if any(map(STARTS_PROGRAMS.fullmatch, names_in(file)))
    }
    assert found == {"checkers/sandbox/processes.py", "checkers/sandbox/linux.py"}


def test_input_and_both_outputs_are_passed() -> None:
    code = "import sys; text = sys.stdin.read(); sys.stdout.write(text); sys.stderr.write(text); sys.exit(3)"
    content = b"a" * 1_000_000
    assert processes.run(python(code), len(content), content) == (3, content, content)


@pytest.mark.parametrize("stream", ["stdout", "stderr"])
def test_endless_output_ends_the_program(stream: str) -> None:
    with pytest.raises(ProcessError, match="printed more than"):
        processes.run(python(f"import sys\nwhile True: sys.{stream}.write('a' * 65536)"), 100)


@needs_sandbox
def test_a_renderer_gets_no_signal_from_the_terminal() -> None:
    with (
        Executable(Path("/bin/sh"), (Path("/bin"),)).command(["-c", "echo a; sleep 60"]) as command,
        processes.paused(command) as pid,
    ):
        assert os.getpgid(pid) == pid


def test_an_interruption_kills_the_program_and_its_children(monkeypatch: pytest.MonkeyPatch) -> None:
    started: list[psutil.Process] = []

    def interrupt(*_: object) -> None:
        wait_until(Path("pid").exists)
        child = psutil.Process(int(Path("pid").read_text()))
        started.extend([child, child.parent()])
        raise KeyboardInterrupt

    monkeypatch.setattr(processes, "_wait", interrupt)
    child = "import os, time; open('new', 'w').write(str(os.getpid())); os.rename('new', 'pid'); time.sleep(600)"
    with pytest.raises(KeyboardInterrupt):
        processes.run(python(f"import subprocess, sys; subprocess.run([sys.executable, '-c', {child!r}])"), 100)
    wait_until(lambda: not any(map(is_running, started)))


@pytest.mark.usefixtures("each_helm")
@pytest.mark.skipif(sys.platform != "linux", reason="needs worker processes")
@pytest.mark.parametrize(
    ("jobs", "name"), [(1, "SIGINT"), (2, "SIGINT"), (1, "SIGTERM"), (2, "SIGTERM"), (2, "SIGHUP")]
)
def test_a_signal_ends_an_endless_template(jobs: int, name: str, tmp_path: Path) -> None:
    endless = "{{ $all := until 9999 }}{{ range $all }}{{ range $all }}{{ range $all }}{{ end }}{{ end }}{{ end }}"
    write(chart("a", endless) | chart("b", endless) | {"../temporary/keep": ""})
    code = (
        "import functools, signal; from crdkit.cli.main import main\n"
        "from crdkit.checkers.manifests.render import parallel\n"
        "signal.signal(signal.SIGINT, signal.default_int_handler); signal.signal(signal.SIGHUP, signal.SIG_DFL)\n"
        "parallel.run_all = functools.partial(parallel.run_all, at_once=True); main()"
    )
    command = [sys.executable, "-c", code, "validate", ".", f"--jobs={jobs}"]
    variables = os.environ | {"TMPDIR": str(tmp_path / "temporary")}

    def renderers() -> list[psutil.Process]:
        with suppress(psutil.Error):  # A process may end while it is inspected.
            found = [child for child in parent.children(recursive=True) if "template" in child.cmdline()]
            if len(found) == jobs and all(child.cpu_times().user > 0.15 for child in found):
                return found
        return []

    with subprocess.Popen(command, env=variables, stderr=subprocess.PIPE, start_new_session=True) as process:
        try:
            parent = psutil.Process(process.pid)
            started = wait_until(renderers, seconds=90)
            process.send_signal(signal.Signals[name])
            assert b"Traceback" not in process.communicate(timeout=30)[1]
            assert not any(map(is_running, started))
        finally:
            with suppress(ProcessLookupError):
                os.killpg(process.pid, signal.SIGKILL)
    assert [path.name for path in (tmp_path / "temporary").iterdir()] == ["keep"]


def is_running(process: psutil.Process) -> bool:
    try:
        return bool(process.status() != psutil.STATUS_ZOMBIE)
    except psutil.NoSuchProcess:
        return False


@needs_links
@pytest.mark.parametrize("path", ["", ".", "bin", f"{os.pathsep}/nowhere"])
def test_a_program_in_the_checkout_is_not_found(path: str, monkeypatch: pytest.MonkeyPatch) -> None:
    for name in ("helm", "bin/helm"):
        write({name: "#!/bin/sh"})
        Path(name).chmod(0o700)
    monkeypatch.setenv("PATH", path)
    assert processes.which("helm") is None
