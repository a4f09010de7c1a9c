"""Makes this Python look like one on macOS. The standard library and platformdirs then take their paths for macOS."""

import errno
import os
import resource
import select
import socket
import subprocess
import sys
import sysconfig
from types import SimpleNamespace

_LINUX_ONLY = {
    os: "O_PATH O_TMPFILE memfd_create pidfd_open pipe2 sched_getaffinity sched_setaffinity setns unshare",
    resource: "prlimit",
    select: "epoll",
    socket: "AF_NETLINK MSG_CMSG_CLOEXEC SO_PEERCRED",
}
_WITHOUT_SITE = ["-I", "-S", "-c"]
_PRELUDE = f"exec(open({__file__!r}, 'rb').read(), {{'__file__': {__file__!r}}}); "


def _imitate_psutil():
    """Give each process the status that convert_status in psutil's arch/osx/proc.c would."""
    import psutil  # before sys.platform changes, so that it chooses its implementation for Linux

    psutil.PROCFS_PATH = "/./proc"  # It stands for the system calls that psutil uses on macOS, so it is not hidden.
    linux_status = psutil.Process.status

    def status(process):
        if (found := linux_status(process)) in (psutil.STATUS_ZOMBIE, psutil.STATUS_STOPPED):
            return found
        return psutil.STATUS_SLEEPING if os.getsid(process.pid) == process.pid else psutil.STATUS_RUNNING

    psutil.Process.status = status


def _is_in_proc(path):
    return isinstance(path, str | bytes | os.PathLike) and f"{os.fsdecode(path)}/".startswith("/proc/")


def _hide_proc():
    """Make /proc and all that is in it seem not to exist."""

    def check(path):
        if _is_in_proc(path):
            raise FileNotFoundError(errno.ENOENT, os.strerror(errno.ENOENT), path)

    def checked(function):
        def wrapper(path, *arguments, **options):
            check(path)
            return function(path, *arguments, **options)

        for supported in (os.supports_dir_fd, os.supports_fd, os.supports_follow_symlinks):  # shutil asks these.
            if function in supported:
                supported.add(wrapper)
        return wrapper

    def audit(event, arguments):
        if event in ("open", "os.listdir", "os.scandir"):
            check(arguments[0])

    sys.addaudithook(audit)
    access = os.access  # It and the following functions raise no audit event.
    os.access = lambda path, *arguments, **options: not _is_in_proc(path) and access(path, *arguments, **options)
    for name in ("stat", "lstat", "readlink", "statvfs"):
        setattr(os, name, checked(getattr(os, name)))


def _follow_into_helpers():
    """Have crdkit's helper processes run this file too, although they ignore PYTHONPATH."""
    start = subprocess.Popen.__init__

    def start_with_prelude(process, args, *arguments, **options):
        if isinstance(args, list):  # The command of one helper can contain that of another.
            args = [
                _PRELUDE + word.removeprefix(_PRELUDE) if args[:index][-3:] == _WITHOUT_SITE else word
                for index, word in enumerate(args)
            ]
        start(process, args, *arguments, **options)

    subprocess.Popen.__init__ = start_with_prelude


sysconfig.get_config_vars()  # The name of their file depends on the platform.
for _module, _names in _LINUX_ONLY.items():
    for _name in _names.split():
        vars(_module).pop(_name, None)
os.process_cpu_count = os.cpu_count
os.__all__[:] = [name for name in os.__all__ if hasattr(os, name)]
socket.__all__[:] = [name for name in socket.__all__ if hasattr(socket, name)]
if not sys.flags.no_site:
    _imitate_psutil()
_hide_proc()
_follow_into_helpers()
# urllib reads the system's proxies from this module.
sys.modules["_scproxy"] = SimpleNamespace(_get_proxies=dict, _get_proxy_settings=lambda: {"exclude_simple": False})
sys.platform = "darwin"
