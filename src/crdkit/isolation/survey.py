"""Finds the kubeconfigs and other files that lead to the user's clusters."""

import io
import os
import re
import subprocess
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path
from typing import Final

from crdkit.isolation.plan import SERVICE_ACCOUNT, Machine, outer_kubeconfig

SUBSTITUTES_VARIABLE: Final = "CRDKIT_SUBSTITUTES"
"""The files that crdkit shows in place of the user's kubeconfigs, separated as in ``PATH``."""

_MACHINE_KUBECONFIGS: Final = ("/etc/rancher/k3s/k3s.yaml",)  # k3s' kubectl reads this by default.
_SEARCHED_BYTES: Final = 2**20
_CLUSTERS: Final = re.compile(rb'^clusters *:|"clusters"\s*:', re.MULTILINE)


def survey() -> Machine:
    """Return what this process would find."""
    environment = dict(os.environ)
    is_inner = bool(outer_kubeconfig(environment))
    named = [] if is_inner else environment.get("KUBECONFIG", "").split(os.pathsep)
    paths = [*map(os.path.expanduser, named), *_MACHINE_KUBECONFIGS]
    homes = _homes()
    for directory in (home / ".kube" for home in homes):
        paths += [str(directory / "config"), *_kubeconfigs_below(str(directory))]
    files = list(dict.fromkeys(Path(path).absolute() for path in filter(os.path.isfile, paths)))
    shown = list(filter(os.path.isfile, environment.get(SUBSTITUTES_VARIABLE, "").split(os.pathsep)))
    substitutes = [path for path in files if any(map(path.samefile, shown))]
    kubeconfigs = [path for path in files if path not in substitutes]
    return Machine(
        environment=environment,
        home=next(iter(homes), None),
        kubeconfigs=kubeconfigs,
        tracked={path for path in kubeconfigs if any(map(_may_be_tracked, locations(path)))},
        substitutes=substitutes,
        is_in_pod=not is_inner and os.path.lexists(SERVICE_ACCOUNT),
    )


def read(path: str | Path, limit: int = -1) -> bytes | None:
    """Return the content of a file, or None if it cannot be read. A test's mock of ``open()`` has no effect here."""
    try:
        with io.FileIO(path) as file:
            return file.read(limit)
    except OSError:
        return None


def locations(path: Path) -> list[Path]:
    """Return the real path of a file, and then that of the link if ``path`` is one."""
    return list(dict.fromkeys([path.resolve(), path.parent.resolve() / path.name]))


def _homes() -> list[Path]:
    """Return ``HOME``, and the directory in the user's passwd entry, which many clients use without that variable."""
    homes = [os.environ.get("HOME"), os.environ.get("USERPROFILE")]
    with suppress(ImportError, KeyError):  # Windows has no passwd, and a container's user may have no entry.
        import pwd  # noqa: PLC0415

        homes.append(pwd.getpwuid(os.getuid()).pw_dir)
    return list(dict.fromkeys(Path(home).absolute() for home in homes if home))


def _kubeconfigs_below(directory: str, *, follows_links: bool = True) -> Iterator[str]:
    """Yield the text files that have the key ``clusters``, apart from kubectl's caches. No second link is followed."""
    for parent, subdirectories, names in os.walk(directory):
        subdirectories[:] = [name for name in subdirectories if name not in ("cache", "http-cache")]
        for path in filter(os.path.isfile, (f"{parent}/{name}" for name in names)):
            start = read(path, _SEARCHED_BYTES) or b""
            if b"\0" not in start and _CLUSTERS.search(start):
                yield path
        if follows_links:
            for link in filter(os.path.islink, (f"{parent}/{name}" for name in subdirectories)):
                yield from _kubeconfigs_below(link, follows_links=False)


def _may_be_tracked(path: Path) -> bool:
    """Return whether git tracks a file, or cannot be asked although the file is in a repository."""
    if not any(os.path.lexists(parent / ".git") for parent in path.parents):
        return False
    command = ["git", "-c", "core.fsmonitor=", "--literal-pathspecs", "ls-files", "--error-unmatch", "--", path.name]
    # In a hook of git, these variables name another repository.
    environment = {name: value for name, value in os.environ.items() if not name.startswith("GIT_")}
    try:
        process = subprocess.run(command, cwd=path.parent, env=environment, capture_output=True, check=False)  # noqa: S603
    except OSError:
        return True
    return process.returncode != 1
