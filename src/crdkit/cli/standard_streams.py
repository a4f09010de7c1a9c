"""The one rule for standard output and standard error that cannot be written.

The command then exits with 2, after one line on standard error if that works. If the reader of a pipe has gone, as
``head`` does, it prints nothing, and exits as a shell reports a program that SIGPIPE has killed.
"""

import errno
import io
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any, Final, TextIO

from crdkit.system import streams

EXIT_CANNOT_RUN: Final = 2
EXIT_CLOSED_PIPE: Final = 128 + 13


class CommandExit(SystemExit):
    """An exit with the status of the user's command, which the loss of crdkit's own messages does not change."""


class _OutputLost(Exception):
    """Ends a command whose output goes nowhere. It is no `OSError`, which the command would blame on another file."""


class _Output(io.FileIO):
    """Standard output or standard error, which remembers its first ``error`` instead of raising it."""

    error: OSError | None = None

    def write(self, data: Any, /) -> int:
        content = bytes(data)
        is_result = self.fileno() == 1
        if is_result and self.error:  # A result must not go on after a gap.
            return len(content)
        try:
            streams.write_lines(self.fileno(), content)
        except OSError as error:
            self.error = self.error or error
            # Whoever has closed the descriptor waits for no output, and may still want a server.
            if is_result and error.errno != errno.EBADF:
                raise _OutputLost from error
        return len(content)


@contextmanager
def guarded() -> Iterator[None]:
    """Apply the rule to the ``with`` block, which is the main program of the process."""
    streams.reserve_standard_descriptors()
    output, messages = _Output(1, "w", closefd=False), _Output(2, "w", closefd=False)
    sys.stdin = sys.stdin or io.TextIOWrapper(io.BufferedReader(io.FileIO(0, closefd=False)), encoding="utf-8")
    sys.stdout, sys.stderr = _replacement(sys.stdout, output), _replacement(sys.stderr, messages)
    try:
        try:
            yield
        finally:
            sys.stderr.flush()
            sys.stdout.flush()
    except CommandExit:
        raise
    except SystemExit, _OutputLost:
        if not (output.error or messages.error):
            raise
    if error := output.error or messages.error:
        if error.errno == errno.EPIPE:
            sys.exit(EXIT_CLOSED_PIPE)
        sys.stderr.write(
            f"crdkit: cannot write to standard {'output' if output.error else 'error'}: {error.strerror}\n"
        )
        sys.exit(EXIT_CANNOT_RUN)


def _replacement(stream: TextIO | None, output: _Output) -> TextIO:
    """Return a text stream like one of Python's own, which is None if its descriptor was closed."""
    if stream is None:
        return io.TextIOWrapper(io.BufferedWriter(output), encoding="utf-8", line_buffering=True)
    if not isinstance(stream, io.TextIOWrapper):
        return stream
    if not isinstance(getattr(stream.buffer, "raw", stream.buffer), io.FileIO):  # Windows' console takes no bytes.
        return stream
    stream.flush()
    is_prompt = stream.line_buffering or stream.write_through
    return io.TextIOWrapper(io.BufferedWriter(output), stream.encoding, stream.errors, line_buffering=is_prompt)
