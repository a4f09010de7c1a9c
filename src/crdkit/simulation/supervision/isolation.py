"""Starts crdkit's helper processes, and is the one that gives a `Command` additional mounts.

A helper runs without site-packages, so its modules import only the standard library and each other.
"""

import json
import os
import signal
import sys
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Final

from crdkit.simulation.supervision.specs import Mount

_IMPORT_ROOT: Final = str(Path(__file__).parents[3])


def helper_command(module: str, *arguments: str) -> list[str]:
    """Return a command that calls the ``main`` function of a module in this package, and exits with its result."""
    code = f"import sys; sys.path.append(sys.argv[1]); from {__package__}.{module} import main; "
    return [sys.executable, "-I", "-S", "-c", code + "sys.exit(main(*sys.argv[2:]))", _IMPORT_ROOT, *arguments]


def isolated(
    directory: Path,
    arguments: Sequence[str],
    environment: Mapping[str, str],
    mounts: Sequence[Mount],
    working_directory: Path = Path(),
    *,
    inherits: bool = False,
) -> list[str]:
    """Return a command that runs a program with ``mounts``.

    The program has only the variables ``environment``, unless it ``inherits`` those of the command too.
    The command's own files are written to ``directory``. It exits with 2 if the machine lacks user namespaces.
    """
    request = {"arguments": arguments, "environment": dict(environment), "mounts": mounts, "inherits": inherits}
    request["working_directory"] = str(working_directory)
    (directory / "program.json").write_text(json.dumps(request), encoding="ascii")
    return helper_command("isolation", str(directory / "program.json"))


def main(request_file: str) -> int:
    """Become the program in a file from `isolated`. Return an exit status if that fails."""
    request = json.loads(Path(request_file).read_bytes())
    try:
        if request["mounts"]:
            _isolate(Path(request_file).parent, [Mount(*mount) for mount in request["mounts"]])
    except (OSError, ValueError) as error:
        sys.stderr.write(f"crdkit: cannot mount the program's files, which needs Linux user namespaces: {error}\n")
        return 2
    for number in (signal.SIGPIPE, signal.SIGXFSZ):  # Python ignores these, and the program would inherit that.
        signal.signal(number, signal.SIG_DFL)
    environment = (dict(os.environ) if request["inherits"] else {}) | request["environment"]
    try:
        os.chdir(request["working_directory"])
        os.execvpe(request["arguments"][0], request["arguments"], environment)  # noqa: S606
    except (OSError, ValueError) as error:
        sys.stderr.write(f"crdkit: cannot run {request['arguments'][0]}: {error}\n")
        return 127 if isinstance(error, FileNotFoundError) else 126


def _isolate(staging: Path, mounts: Sequence[Mount]) -> None:
    if sys.platform != "linux":
        raise OSError(f"{sys.platform} has no namespaces")
    from crdkit.simulation.supervision.linux import file_tree  # noqa: PLC0415 (Linux only)
    from crdkit.system import namespaces  # noqa: PLC0415 (Linux only)

    namespaces.unshare(namespaces.Namespace.MOUNT)
    tree = file_tree.FileTree(staging)
    tree.add_volumes(mounts)
    tree.enter(Path.cwd())
