"""Describes how programs have ended, and what they last wrote."""

import re
from collections.abc import Iterable
from typing import Final

from crdkit.apimachinery.meta.types import JsonObject
from crdkit.simulation.objects import name_of, namespace_of
from crdkit.simulation.programs.containers.process import Process

_MAX_CRASHES: Final = 10
_FAILED_WRITE: Final = re.compile(r"read-only file system|permission denied", re.IGNORECASE)
_FAILED_WRITE_REMEDY: Final = (
    "It has no workingDir, so it started in the directory of crdkit, and not in that of its image. "
    "If it writes to a relative path, give --exec a script that changes the directory, as with `cd /`."
)
_MISSING_CODE: Final = re.compile(
    r"no such file|no module named|(cannot|can't|could not) (find|open)|go\.mod|main module", re.IGNORECASE
)
"""Matches what shells, Python, Node.js, Java and Go print if they do not find the code to run."""
_MISSING_CODE_REMEDY: Final = (
    "It started in its workingDir, {}, which lacks the files of the image. "
    "If it needs those of your project, give --exec a script that changes to your project's directory."
)


class Crashes:
    """The last crash of each of the first containers that have crashed."""

    def __init__(self) -> None:
        self._processes: dict[str, Process] = {}

    def add(self, pod: JsonObject, process: Process) -> None:
        """Record a process of a pod that has exited with an error."""
        subject = subject_of(pod, process.container["name"])
        if subject in self._processes or len(self._processes) < _MAX_CRASHES:
            self._processes[subject] = process

    def reports(self) -> list[str]:
        """Return a paragraph for each crash."""
        return [
            paragraph(f"{subject} {describe_exit(process)}", [*process.output.last_lines(), *directory_hints(process)])
            for subject, process in self._processes.items()
        ]


def subject_of(pod: JsonObject, container: str = "") -> str:
    """Return the words that name a pod, or one of its containers, in a report."""
    subject = f"pod {namespace_of(pod)}/{name_of(pod)}"
    return f"{subject} container {container}" if container else subject


def describe_exit(process: Process) -> str:
    """Return how a process has ended, such as ``exited with 1``."""
    if not process.has_run:
        return f"could not be started: {process.message}"
    if process.stop_reason:
        return f"was stopped. {process.stop_reason}"
    return f"exited with {process.exit_code}"


def directory_hints(process: Process) -> list[str]:
    """Return a remedy if the last output of a process suggests that it expected another working directory."""
    output = "\n".join(process.output.last_lines())
    working_directory = process.container.get("workingDir")
    if working_directory and _MISSING_CODE.search(output):
        return [_MISSING_CODE_REMEDY.format(working_directory)]
    if not working_directory and _FAILED_WRITE.search(output):
        return [_FAILED_WRITE_REMEDY]
    return []


def paragraph(title: str, lines: Iterable[str]) -> str:
    """Return a title with indented lines below it."""
    return "\n    ".join([title, *lines])
