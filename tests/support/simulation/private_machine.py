"""Runs a function on a disposable copy of the machine, as root or as an ordinary user.

The copy is a set of namespaces in which every file of the real machine is read-only and none of its processes is
visible. It has its own interpreter, /dev/null, terminals, session keyring and standard streams, so an attack that succeeds
changes only those. Creating it needs root.
"""

import ctypes
import importlib
import json
import os
import shutil
import stat
import subprocess
import sys
from collections.abc import Callable
from pathlib import Path
from typing import Any, Final

FILES: Final = Path("/mnt/private")
"""The only directory that can be written, which is in memory."""
ORDINARY_USER: Final = 4321
INTERPRETER: Final = Path(sys.executable).resolve()
KEYCTL: Final = {"x86_64": 250, "aarch64": 219}
_ROOT: Final = Path(__file__).parents[3]
_NAMESPACES: Final = ("unshare", "--mount", "--pid", "--ipc", "--uts", "--fork", "--kill-child", "--mount-proc")


def is_available() -> bool:
    """Return whether this process can create a private machine."""
    if sys.platform != "linux" or os.getuid() != 0 or os.uname().machine not in KEYCTL:
        return False
    script = "mount -t tmpfs none /mnt && mknod /mnt/null c 1 3"
    return subprocess.call([*_NAMESPACES, "sh", "-c", script], stderr=subprocess.DEVNULL) == 0


def call(function: Callable[..., Any], *arguments: Any) -> Any:
    """Call a function as root on a new private machine. Its arguments and its result must be JSON values."""
    request = json.dumps([function.__module__, function.__name__, arguments])
    command = [*_NAMESPACES, sys.executable, "-m", __name__, request]
    result = subprocess.run(
        command, cwd=_ROOT, input="", capture_output=True, text=True, start_new_session=True, check=False
    )
    assert result.returncode == 0, result.stderr
    return json.loads(result.stdout)


def become(user: int) -> None:
    """Change the user and group of this process, as if that user had started it."""
    os.setgroups([])
    os.setgid(user)
    os.setuid(user)
    assert ctypes.CDLL(None).prctl(4, 1, 0, 0, 0) == 0  # PR_SET_DUMPABLE


def _set_up() -> None:
    from crdkit.system import namespaces

    assert os.getpid() == 1
    os.umask(0o022)
    named = [Path(path) for path in (_ROOT, sys.prefix, sys.base_prefix)]
    needed = [*named, *map(Path.resolve, named)]  # A version in pyenv's directory can be a link.
    closed = {parent for path in needed for parent in (path, *path.parents) if not parent.stat().st_mode & stat.S_IXOTH}
    for directory in sorted({FILES.parent, *closed}):
        _replace_with_open_directory(directory, needed)
    FILES.mkdir()
    namespaces.set_read_only(Path("/"), recursive=True)
    namespaces.set_read_only(Path("/proc"), is_read_only=False)  # for the ID maps
    namespaces.mount("tmpfs", FILES, "mode=1777")
    shutil.copy(INTERPRETER, FILES / "interpreter")
    namespaces.bind(FILES / "interpreter", INTERPRETER)
    os.mknod(FILES / "null", stat.S_IFCHR, os.makedev(1, 3))
    (FILES / "null").chmod(0o666)
    namespaces.bind(FILES / "null", Path(os.devnull))
    namespaces.mount("devpts", Path("/dev/pts"), "newinstance,ptmxmode=0666")
    assert ctypes.CDLL(None).syscall(KEYCTL[os.uname().machine], 1, None) > 0  # KEYCTL_JOIN_SESSION_KEYRING


def _replace_with_open_directory(directory: Path, needed: list[Path]) -> None:
    """Replace a directory such as /root with one that every user can enter, and that leads to the ``needed`` paths."""
    from crdkit.system import namespaces

    os.chdir(directory)
    namespaces.mount("tmpfs", directory, "mode=755")
    for entry in Path().iterdir():
        point = directory / entry
        if directory in needed or any(path.is_relative_to(point) for path in needed):
            if entry.is_dir():
                point.mkdir()
            else:
                point.touch()
            namespaces.bind(entry, point)


def _main(request: str) -> None:
    if not (FILES / "interpreter").exists():
        _set_up()
        os.chdir(_ROOT)
        variables = os.environ | {"TMPDIR": str(FILES), "HOME": str(FILES), "PATH": os.defpath}
        os.execve(sys.executable, sys.orig_argv, variables)  # No process may keep running the real interpreter.
    assert Path("/proc/self/exe").samefile(FILES / "interpreter")
    assert Path(os.devnull).samefile(FILES / "null")
    module, name, arguments = json.loads(request)
    with os.fdopen(os.dup(1), "w") as results:
        json.dump(getattr(importlib.import_module(module), name)(*arguments), results)


if __name__ == "__main__":
    _main(sys.argv[1])
