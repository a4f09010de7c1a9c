"""Runs a command in a container, and connects its standard streams to those of an exec session."""

import asyncio
import os
from contextlib import ExitStack, suppress
from io import FileIO
from typing import Final

from crdkit.simulation.kubelet.script import ExecSession, Stream
from crdkit.simulation.supervision import pipes
from crdkit.simulation.supervision.runtime import RunningContainer

_END_OF_TERMINAL_INPUT: Final = b"\x04"


async def run_command(container: RunningContainer, session: ExecSession) -> int:
    """Run the command of a session, and return its exit status. Cancelling this kills the command.

    Raises `OSError` if the container has ended or the client has disconnected.
    """
    with ExitStack() as our_files:
        with ExitStack() as their_files:
            if session.has_terminal:
                ours, theirs = await _open_terminal(container, our_files, their_files)
            else:
                ours, theirs = _open_pipes(our_files, their_files)
            exited = container.execute(session.command, theirs, has_terminal=session.has_terminal)
        stdin, *outputs = ours
        sending = asyncio.create_task(_send_input(session, stdin))
        copying = [
            asyncio.create_task(_copy_output(file, stream, exited))
            for file, stream in zip(outputs, (session.stdout, session.stderr), strict=False)
        ]
        try:
            await asyncio.gather(*copying)
            return await exited
        finally:
            tasks = [exited, sending, *copying]
            for task in tasks:
                task.cancel()
            await asyncio.wait(tasks)  # They use the files.


def _open_pipes(our_files: ExitStack, their_files: ExitStack) -> tuple[list[FileIO], list[int]]:
    """Return crdkit's and the command's ends of three pipes, for standard input, output and error."""
    ours = []
    theirs = []
    for mode in ("w", "r", "r"):
        reader, writer = os.pipe()
        our_end, their_end = (writer, reader) if mode == "w" else (reader, writer)
        their_files.callback(os.close, their_end)
        theirs.append(their_end)
        ours.append(our_files.enter_context(_open(our_end, mode)))
    return ours, theirs


async def _open_terminal(
    container: RunningContainer, our_files: ExitStack, their_files: ExitStack
) -> tuple[list[FileIO], list[int]]:
    """Return the input and the output of a new terminal, and the command's end of it for each of three streams."""
    controller, terminal = await container.open_terminal()
    their_files.callback(os.close, terminal)
    output = our_files.enter_context(_open(controller, "r"))
    return [our_files.enter_context(_open(os.dup(controller), "w")), output], [terminal, terminal, terminal]


def _open(descriptor: int, mode: str) -> FileIO:
    os.set_blocking(descriptor, False)
    return FileIO(descriptor, mode)


async def _send_input(session: ExecSession, file: FileIO) -> None:
    with file, suppress(OSError):  # The command has closed its input.
        if session.stdin is None:
            return
        while data := await session.stdin.read():
            await pipes.write(file.fileno(), data)
        if session.has_terminal:
            await pipes.write(file.fileno(), _END_OF_TERMINAL_INPUT)


async def _copy_output(file: FileIO, stream: Stream | None, exited: asyncio.Task[int]) -> None:
    while data := await pipes.read(file.fileno(), until=exited):
        if stream is not None:
            await stream.write(data)
