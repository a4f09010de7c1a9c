"""The variables for tests that an IDE starts, which crdkit cannot wrap."""

import fcntl
import os
import re
from pathlib import Path

from crdkit.simulation.supervision import user_clusters
from crdkit.simulation.supervision.linked_home import HOMES, LinkedHome
from crdkit.system import own_files
from crdkit.testing.envtest.assets import environment


def write_variables(assets: Path) -> None:
    """Write the file ``env`` beside the stand-ins, for a shell or an IDE. Raises `OSError`.

    Its variables make a suite start the stand-ins, and hide the user's own clusters as far as variables can.
    """
    kubeconfig = user_clusters.write_kube_directory(assets / "kube")
    variables = environment(assets) | dict.fromkeys(filter(user_clusters.is_overriding, os.environ), "")
    variables |= {"KUBECONFIG": str(kubeconfig), **_home_variables(kubeconfig.parent)}
    lines = [f"{name}={_quoted(value)}\n" for name, value in variables.items()]
    own_files.write(assets / "env", os.fsencode("".join(lines)), own_files.ANY)


def _home_variables(kube: Path) -> dict[str, str]:
    """Bring the IDE's home directory up to date, and return its variables. It stays for the IDE's later runs."""
    home = Path(os.path.expanduser("~"))  # noqa: PTH111 (there may be none)
    if not home.is_absolute() or not home.is_dir():
        return {}
    if home.parts[-len(HOMES.parts) - 1 : -1] == HOMES.parts:  # The variables are in effect already.
        home = home.parents[len(HOMES.parts)]
    path = home / HOMES / "ide" if os.access(home, os.W_OK) else kube.with_name("home")
    path.parent.mkdir(mode=0o700, parents=True, exist_ok=True)
    with path.with_suffix(".lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        linked = LinkedHome(path, home, kube)
        linked.synchronize()
    return linked.variables


def _quoted(value: str) -> str:
    """Quote a value only if a shell needs that, since not every IDE removes quotes."""
    return value if re.fullmatch(r"[\w@%+=:,./-]*", value) else '"' + re.sub(r'(["$`\\])', r"\\\1", value) + '"'
