"""`cover`, which carries out the plan for run, envtest, explore and pytest alike."""

# ruff: noqa: PLC0415 (each system has other means, and most runs need only one)
from __future__ import annotations

import io
import json
import os
import re
import shutil
import sys
import tempfile
from collections.abc import Iterable, Iterator, Mapping
from contextlib import ExitStack, contextmanager
from pathlib import Path
from typing import TYPE_CHECKING, Final

from crdkit.isolation import plan as planning
from crdkit.isolation.plan import ALLOW_VARIABLE, SERVICE_ACCOUNT, TEST_KUBECONFIG_VARIABLE, Machine, Plan
from crdkit.isolation.survey import SUBSTITUTES_VARIABLE, read

if TYPE_CHECKING:
    from crdkit.isolation.homes import SeparateHome

PYTHON_SITE: Final = str(Path(__file__).with_name("python_site"))
"""The directory that makes Python's clients use ``KUBECONFIG`` and not a pod's files, if it is on ``PYTHONPATH``."""
DEAD_END: Final = f"https://127.0.0.1:14/crdkit-hides-your-cluster/unless/{ALLOW_VARIABLE}=1"
"""The server that clients find while there is no test server. They print the path when they fail to connect.

With an empty kubeconfig, kubectl would try localhost:8080, and client-go the pod's ServiceAccount. The port is
privileged and unassigned. Tests often take port 1 for a closed one, and must not get `WrongCluster` there.
"""
DEAD_END_KUBECONFIG: Final = json.dumps(
    {
        "apiVersion": "v1",
        "kind": "Config",
        "clusters": [{"name": "hidden", "cluster": {"server": DEAD_END}}],
        "users": [{"name": "hidden", "user": {"token": "none"}}],  # kubectl would otherwise ask for a password.
        "contexts": [{"name": "hidden", "context": {"cluster": "hidden", "user": "hidden"}}],
        "current-context": "hidden",
    }
).encode()
_OPTION: Final = re.compile(r"""(?i)(kube[-_]?config[= ]++["']?+)([^\s"';&|)]++)""")
_HOME_NOTE: Final = (
    "crdkit: to hide ~/.kube without a mount, programs ran with HOME={}. For your real HOME, move your kubeconfigs out "
    f"of ~/.kube and name them in KUBECONFIG, or set {ALLOW_VARIABLE}=1, which hides no cluster."
)


@contextmanager
def cover(
    machine: Machine, *, has_server: bool = False, shared_home: Mapping[str, str] | None = None
) -> Iterator[Cover]:
    """Keep every default way to find a cluster from leading to the user's, during a ``with`` block. Raises `OSError`.

    This changes the variables and mounts of this process, but never its ``HOME``: start a child with `Cover.for_child`.
    ``machine`` and ``has_server`` are for `plan`. ``shared_home`` is the `Cover.home_variables` of another process.
    """
    with ExitStack() as cleanup:
        directory = Path(tempfile.mkdtemp(prefix="crdkit-kube-"))
        cleanup.callback(shutil.rmtree, directory, ignore_errors=True)
        yield Cover(machine, directory, cleanup, has_server=has_server, shared_home=shared_home or {})


class Cover:
    """An active `cover`.

    Clients find the server of `point_at`, or else that of an outer crdkit. Without either, a user who has a cluster
    finds `DEAD_END`, and another user finds none.
    """

    def __init__(
        self, machine: Machine, directory: Path, cleanup: ExitStack, *, has_server: bool, shared_home: Mapping[str, str]
    ) -> None:
        self.machine = machine
        self.is_hiding = planning.is_hiding(machine.environment)
        """False if the user has asked for a real cluster. Then only `point_at` has an effect, on the variables."""
        self.home_variables = dict(shared_home)
        """The ``HOME`` of children and the variables that go with it, if they need a separate one."""
        self.dead_end = directory / "dead-end"
        """A kubeconfig that has `DEAD_END`."""
        self._substitute, self._cache, self._cleanup = directory / "config", directory / "cache", cleanup
        self._home: SeparateHome | None = None
        self._pointed_at = ""
        self._variables: dict[str, str] = {}
        """What this object has set in the environment."""
        self._hidden_paths = _names_of(machine.kubeconfigs)
        outer = planning.outer_kubeconfig(machine.environment)
        _overwrite(self.dead_end, DEAD_END_KUBECONFIG)
        self._show((outer and read(outer)) or DEAD_END_KUBECONFIG)
        self._plan = planning.plan(machine, can_mount=True, has_server=has_server)
        if not self._mount(self._plan, directory):
            self._plan = planning.plan(machine, can_mount=False, has_server=has_server)
        exposed = [path for path in machine.kubeconfigs if self.is_hiding and path not in self._plan.mounts]
        self._exposed_paths = _names_of(exposed)
        if self._plan.needs_home and not shared_home and (home := self._reserve_home()):
            self.home_variables = home_variables(machine, home.path)
        cleanup.enter_context(self._setting({**self._plan.variables, **self._kubeconfig_variables(outer)}))

    @property
    def note(self) -> str:
        """What the user must know after a failure, if anything."""
        return _HOME_NOTE.format(self.home_variables["HOME"]) if self.home_variables else ""

    @contextmanager
    def point_at(self, kubeconfig: str) -> Iterator[None]:
        """Make the cluster and the user of a kubeconfig the default of all clients, during a ``with`` block."""
        variables = planning.client_variables(os.environ)
        variables |= {"KUBECONFIG": kubeconfig, TEST_KUBECONFIG_VARIABLE: kubeconfig, "KUBECACHEDIR": str(self._cache)}
        variables |= planning.go_cache_variables(os.environ, os.urandom(8).hex())  # Go cannot see what a server has.
        with ExitStack() as stack:
            stack.callback(self._show_again, read(self._substitute) or b"")
            self._show(read(kubeconfig) or b"")
            stack.enter_context(self._setting(variables))
            stack.callback(setattr, self, "_pointed_at", self._pointed_at)
            self._pointed_at = kubeconfig
            yield

    def refresh(self) -> None:
        """Make kubectl and Helm forget the test server's APIs, and show its kubeconfig in ``~/.kube`` again."""
        if os.path.lexists(self._cache):
            shutil.rmtree(self._cache, ignore_errors=True)
        if self._pointed_at:
            self._show(read(self._pointed_at) or b"")

    def for_child(self, environment: Mapping[str, str]) -> dict[str, str]:
        """Return the environment for a child, given this process's, an earlier copy, or one with only a few variables.

        What the caller has chosen stays, such as another ``KUBECONFIG``, or a ``HOME`` with a kubeconfig of its own.
        """
        if not self._variables:
            return dict(environment)
        original = self.machine.environment
        copied = {name for name, value in environment.items() if value == original.get(name)}
        kubeconfig = environment.get("KUBECONFIG", "")
        if kubeconfig == str(self._substitute) or self._names_hidden(kubeconfig):
            copied.add("KUBECONFIG")
        removed = set(filter(planning.is_overriding, copied)).difference(os.environ)
        result = {name: value for name, value in environment.items() if name not in removed}
        variables = self._variables | self.home_variables
        if self._pointed_at and (chosen := os.environ.get("KUBECONFIG")) and not self._names_hidden(chosen):
            variables["KUBECONFIG"] = chosen  # The test may have chosen another user.
        has_own_home = environment.get("HOME") not in (None, original.get("HOME"), variables.get("HOME"))
        missing = set() if has_own_home else {name for name in variables if not environment.get(name)}
        return result | {name: value for name, value in variables.items() if name in copied | missing}

    def for_argument(self, argument: str, *, is_relative: bool = True) -> str:
        """Return an argument of a child, with the test's kubeconfig in place of one that no mount hides.

        A shell or make has often expanded ``--kubeconfig ~/.kube/config`` already. The path counts as a whole argument,
        after an equals sign, or in a script after such an option. A script's ``cp`` must not get other content.
        Unless the argument ``is_relative`` to this process's directory, only absolute paths count. Raises `OSError`.
        """
        name, equals, path = argument.rpartition("=")
        if (os.path.abspath(path) if is_relative else path) in self._exposed_paths:  # noqa: PTH100
            return f"{name}{equals}{self._replacement()}"
        return _OPTION.sub(self._replace_option, argument) if self._exposed_paths else argument

    def _replace_option(self, match: re.Match[str]) -> str:
        return f"{match[1]}{self._replacement()}" if match[2] in self._exposed_paths else match[0]

    def _replacement(self) -> Path:
        """Return a path for the test's kubeconfig at which nothing is lost, since the command may write there."""
        home = self._reserve_home()
        return home.kubeconfig if home else self._substitute

    def _names_hidden(self, search_path: str) -> bool:
        names = _names_of(Path(entry).absolute() for entry in search_path.split(os.pathsep) if entry)
        return not self._hidden_paths.isdisjoint(names)

    def _kubeconfig_variables(self, outer: str | None) -> dict[str, str]:
        if not self._plan.sets_kubeconfig:
            return {}
        variables = dict.fromkeys(("KUBECONFIG", TEST_KUBECONFIG_VARIABLE), outer or str(self._substitute))
        substitutes = [os.environ.get(SUBSTITUTES_VARIABLE), self._substitute, self._home and self._home.kubeconfig]
        variables[SUBSTITUTES_VARIABLE] = os.pathsep.join(map(str, filter(None, substitutes)))
        if "HOME" in os.environ:  # A child without it would look in passwd.
            variables["HOME"] = os.environ["HOME"]
        return variables

    def _show(self, content: bytes) -> None:
        """Set what a client finds that opens a kubeconfig by its name."""
        _overwrite(self._substitute, content)
        if self._home:
            self._home.provide(content)

    def _show_again(self, content: bytes) -> None:
        """Call `_show` after a command, whose status must not be lost if it has damaged its home directory."""
        try:
            self._show(content)
        except OSError as error:
            sys.stderr.write(f"crdkit: {error}\n")

    def _mount(self, plan: Plan, directory: Path) -> bool:
        """Make the mounts of a plan, and return whether that was possible."""
        sources = dict.fromkeys(plan.mounts, self._substitute)
        if plan.hides_token:  # Some clients take even an empty directory of this name for a pod's.
            sources[Path(SERVICE_ACCOUNT).parent] = Path(tempfile.mkdtemp(dir=directory))
        if sys.platform != "linux" or not sources:
            return False
        from crdkit.isolation import mounts

        return self._cleanup.enter_context(mounts.mounted(sources))

    def _reserve_home(self) -> SeparateHome | None:
        if sys.platform != "win32" and not self._home:
            from crdkit.isolation import homes

            self._home = self._cleanup.enter_context(homes.reserved(self.machine))
            self._show(read(self._substitute) or b"")
        return self._home

    @contextmanager
    def _setting(self, variables: Mapping[str, str | None]) -> Iterator[None]:
        outer_variables = self._variables
        self._variables = outer_variables | {name: value for name, value in variables.items() if value is not None}
        try:
            with changed_environment(variables):
                yield
        finally:
            self._variables = outer_variables


def home_variables(machine: Machine, path: Path) -> dict[str, str]:
    """Return the variables that give a program the home directory ``path``, and its tools their usual files."""
    from crdkit.isolation import tools

    assert machine.home
    kept = tools.variables(machine.environment, machine.home, read, is_macos=sys.platform == "darwin")
    return {"HOME": str(path), **kept}


def advice_without_requests() -> str:
    """Return advice for a command that has failed without a request, if the user has no ``~/.kube/config``."""
    if os.path.isfile(os.path.expanduser("~/.kube/config")):  # noqa: PTH111, PTH113 (there may be no home)
        return ""
    return (
        "the command sent no request. If it opens ~/.kube/config instead of reading KUBECONFIG, create that file: "
        "mkdir -p ~/.kube && touch ~/.kube/config"
    )


def python_site_variables() -> dict[str, str]:
    """Return a ``PYTHONPATH`` that has `PYTHON_SITE`, unless that of this process has it."""
    entries = os.environ["PYTHONPATH"].split(os.pathsep) if os.environ.get("PYTHONPATH") else []
    return {} if PYTHON_SITE in entries else {"PYTHONPATH": os.pathsep.join([PYTHON_SITE, *entries])}


@contextmanager
def changed_environment(variables: Mapping[str, str | None]) -> Iterator[None]:
    """Set or, with None, remove some variables of this process during a ``with`` block."""
    previous = {name: os.environ.get(name) for name in variables}
    _set_environment(variables)
    try:
        yield
    finally:
        _set_environment(previous)


def _names_of(paths: Iterable[Path]) -> set[str]:
    return {name for path in paths for name in (str(path), os.path.realpath(path))}


def _set_environment(variables: Mapping[str, str | None]) -> None:
    for name, value in variables.items():
        if value is None:
            os.environ.pop(name, None)
        else:
            os.environ[name] = value


def _overwrite(path: Path, content: bytes) -> None:
    """Write a private file in place, because a mount shows a file and not a name."""
    descriptor = os.open(path, os.O_WRONLY | os.O_CREAT | getattr(os, "O_BINARY", 0), 0o600)
    with io.FileIO(descriptor, "w") as file:
        file.write(content)
        file.truncate()
