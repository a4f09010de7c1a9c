"""Runs code blocks as a reader would: one after another, in one shell."""

import contextlib
import doctest
import os
import re
import shlex
import signal
import subprocess
from collections.abc import Iterator, Sequence
from pathlib import Path

from scripts.support.waiting import wait_until
from tests.support.pages import Block


class Terminal:
    """A bash process, whose variables and working directory last from one command to the next."""

    def __init__(self, shell: subprocess.Popen[str], scratch: Path) -> None:
        self._shell = shell
        self._scratch = scratch

    def run(self, command: str) -> tuple[int, str]:
        """Return the exit status of a command and its output, including standard error."""
        output = self._scratch / "output"
        # The last step restores $? for the next command.
        line = f"eval {shlex.quote(command)} </dev/null >{shlex.quote(str(output))} 2>&1; (s=$?; echo $s; exit $s)"
        print(line, file=self._shell.stdin, flush=True)
        status = self._shell.stdout.readline()
        return int(status) if status else self._shell.wait(), output.read_text()

    def check(self, script: str) -> str:
        """Return the output of a script, in which every command must succeed."""
        status, output = self.run(f"set -e\n{script}\nset +e")
        assert status == 0, f"{script}\nexited with {status}:\n{output}"
        return output

    def follow(self, blocks: Sequence[Block]) -> None:
        """Run the blocks of a page. Its ``pycon`` blocks form one doctest, which runs last."""
        for block in blocks:
            print(block.location)  # shown if the test fails
            if block.language != "pycon":
                self._run_block(block)
        if session := "\n".join(block.source for block in blocks if block.language == "pycon"):
            (self._scratch / "session.txt").write_text(session)
            self.check(shlex.join(["python", "-m", "doctest", str(self._scratch / "session.txt")]))

    def _run_block(self, block: Block) -> None:
        if block.filename:
            path = Path(self.check("pwd").strip(), block.filename)
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text(block.source)
        elif block.marker == "server":
            self._start_server(block.source)
        elif block.language == "sh":
            self.check(block.source)
        elif block.language == "python":
            self.check(shlex.join(["python", "-c", block.source]))
        else:
            assert block.language == "console", "give the block a file name, or mark it <!-- not run: REASON -->"
            self._replay(block.source, must_succeed=block.marker == "must succeed")

    def _replay(self, transcript: str, *, must_succeed: bool) -> None:
        assert transcript.startswith("$ ")
        for command, expected in re.findall(r"(?m)^\$ ((?:.*\\\n)*.*)\n((?:(?!\$ ).*\n)*)", transcript):
            output = _trim(self.check(command) if must_succeed or not expected else self.run(command)[1])
            matches = doctest.OutputChecker().check_output(_trim(expected), output, doctest.ELLIPSIS)
            assert matches, f"$ {command}\n{output}\nThe page shows:\n{expected}"

    def _start_server(self, command: str) -> None:
        """Stop the page's previous server, start this one in the background, and wait until it is ready."""
        self.run('[ -z "$server_pid" ] || { kill $server_pid; wait $server_pid; }')
        log = self._scratch / "server.log"
        log.write_text("")
        self.check(f"{command.strip()} >{shlex.quote(str(log))} 2>&1 & server_pid=$!")
        wait_until(lambda: "Ctrl-C" in log.read_text() or self.run("kill -0 $server_pid")[0])
        assert "Ctrl-C" in log.read_text(), log.read_text()


def _trim(output: str) -> str:
    return "\n".join(line.rstrip() for line in output.expandtabs().rstrip().splitlines())


@contextlib.contextmanager
def open_terminal(directory: Path, environment: dict[str, str], scratch: Path) -> Iterator[Terminal]:
    """Start a shell, and afterwards kill it with everything that it started."""
    with subprocess.Popen(
        ["bash", "-o", "pipefail"],
        cwd=directory,
        env=environment,
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
        text=True,
        start_new_session=True,
    ) as shell:
        try:
            yield Terminal(shell, scratch)
        finally:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(shell.pid, signal.SIGKILL)
