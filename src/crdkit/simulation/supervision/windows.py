"""Runs a program on Windows in a job object, so that it is stopped with all its descendants, however crdkit ends.

See https://learn.microsoft.com/en-us/windows/win32/procthread/job-objects.
"""

import asyncio
import ctypes
import shutil
import signal
import subprocess
import sys
from collections.abc import Mapping, Sequence
from contextlib import ExitStack
from typing import Final

import psutil

assert sys.platform == "win32"

_CREATE_SUSPENDED: Final = 0x4
_EXTENDED_LIMIT_INFORMATION: Final = 9
_KILL_ON_JOB_CLOSE: Final = 0x2000
_SET_QUOTA_AND_TERMINATE: Final = 0x101
_KERNEL: Final = ctypes.WinDLL("kernel32", use_last_error=True)


class _BasicLimits(ctypes.Structure):
    """A ``JOBOBJECT_BASIC_LIMIT_INFORMATION``."""

    _fields_ = (
        ("times", ctypes.c_int64 * 2),
        ("flags", ctypes.c_uint32),
        ("working_set", ctypes.c_size_t * 2),
        ("processes", ctypes.c_uint32),
        ("affinity", ctypes.c_size_t),
        ("classes", ctypes.c_uint32 * 2),
    )


class _Limits(ctypes.Structure):
    """A ``JOBOBJECT_EXTENDED_LIMIT_INFORMATION``."""

    _fields_ = (("basic", _BasicLimits), ("io", ctypes.c_uint64 * 6), ("memory", ctypes.c_size_t * 4))


async def run(arguments: Sequence[str], environment: Mapping[str, str]) -> int:
    """Run a program on crdkit's console, and return its exit status. Then kill the processes that it has started."""
    with ExitStack() as cleanup:
        try:
            process = _start(arguments, environment, cleanup)
        except OSError as error:
            sys.stderr.write(f"crdkit: cannot run {arguments[0]}: {error.strerror}\n")
            return 127 if isinstance(error, FileNotFoundError) else 126
        status = await asyncio.to_thread(process.wait)
    return ctypes.c_int32(status).value  # Python cannot exit with a larger number, such as the status of a crash.


def _start(arguments: Sequence[str], environment: Mapping[str, str], cleanup: ExitStack) -> subprocess.Popen[bytes]:
    for number in (signal.SIGINT, signal.SIGBREAK):  # The console sends these to the program too.
        cleanup.callback(signal.signal, number, signal.signal(number, lambda *_: None))
    job = _handle(_KERNEL.CreateJobObjectW(None, None), cleanup)
    limits = _Limits(_BasicLimits(flags=_KILL_ON_JOB_CLOSE))
    size = ctypes.sizeof(limits)
    _check(_KERNEL.SetInformationJobObject(job, _EXTENDED_LIMIT_INFORMATION, ctypes.byref(limits), size))
    program = shutil.which(arguments[0]) or arguments[0]  # Windows itself would not find a script such as npm.cmd.
    # While it is suspended, the program cannot start a process outside the job.
    process = subprocess.Popen([program, *arguments[1:]], env=environment, creationflags=_CREATE_SUSPENDED)  # noqa: S603
    cleanup.callback(process.kill)
    handle = _handle(_KERNEL.OpenProcess(_SET_QUOTA_AND_TERMINATE, 0, process.pid), cleanup)
    _check(_KERNEL.AssignProcessToJobObject(job, handle))
    psutil.Process(process.pid).resume()
    return process


def _handle(result: int, cleanup: ExitStack) -> ctypes.c_void_p:
    _check(result)
    handle = ctypes.c_void_p(result)
    cleanup.callback(_KERNEL.CloseHandle, handle)
    return handle


def _check(result: int) -> None:
    if not result:
        raise ctypes.WinError(ctypes.get_last_error())
