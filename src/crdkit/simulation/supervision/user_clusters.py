"""Hides the user's own clusters from a process and its descendants, for run, envtest, explore and pytest alike.

A client finds a cluster through variables, through ``~/.kube/config``, or through the files of the pod that it runs
in. `Cover` changes the variables, and mounts something else over the files. Where it cannot mount, it gives the process
another ``HOME``. Helper processes import this module, so it needs only the standard library.
"""

# ruff: noqa: PLC0415 (each system has other means, and most runs need only one)
import io
import json
import os
import shutil
import sys
import tempfile
from collections.abc import Iterator, Mapping, Sequence
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path
from typing import Final, Self

from crdkit.simulation.supervision.specs import SERVICE_ACCOUNT

ALLOW_VARIABLE: Final = "CRDKIT_ALLOW_REAL_CLUSTER"
TEST_KUBECONFIG_VARIABLE: Final = "CRDKIT_KUBECONFIG"
"""It repeats ``KUBECONFIG`` if crdkit has set that, so that an inner crdkit knows a test server from a real cluster."""
PYTHON_SITE: Final = str(Path(__file__).parents[2] / "isolation/python_site")
"""The directory that makes Python's clients use ``KUBECONFIG`` and not a pod's files, if it is on ``PYTHONPATH``."""
DEAD_END: Final = f"https://127.0.0.1:14/crdkit-hides-your-cluster/unless/{ALLOW_VARIABLE}=1"
"""The server that clients find while there is no test server. They print the path when they fail to connect.

With an empty kubeconfig, kubectl would try localhost:8080, and client-go the pod's ServiceAccount. The port is
privileged and unassigned. Tests often take port 1 for a closed one, and must not get `WrongCluster` there.
"""

_OVERRIDING_VARIABLES: Final = (
    # client-go, and all clients in a pod
    "KUBERNETES_MASTER", "KUBERNETES_SERVICE_", "KUBERNETES_PORT",
    # Helm
    "HELM_KUBE", "HELM_NAMESPACE",
    # fabric8
    "KUBERNETES_AUTH_", "KUBERNETES_CERTS_", "KUBERNETES_IMPERSONATE_", "KUBERNETES_KEYSTORE_",
    "KUBERNETES_TRUSTSTORE_",
    # kube-rs
    "KUBE_RS_DEBUG_",
    # Ansible's kubernetes.core, and Terraform's providers
    "K8S_AUTH_", "KUBE_CONFIG_PATH", "KUBE_CTX", "KUBE_HOST", "KUBE_TOKEN",
)  # fmt: skip
"""Prefixes of the variables that name a cluster or a user, and take precedence over ``KUBECONFIG``."""
_MACHINE_KUBECONFIGS: Final = ("/etc/rancher/k3s/k3s.yaml",)  # k3s' kubectl reads this by default.
_PROXY_VARIABLES: Final = ("http_proxy", "https_proxy", "all_proxy")
_START_BYTES: Final = 65536
"""How much of a file is read to see whether it is a kubeconfig. People also keep programs in ``~/.kube``."""
_MARKER: Final = ".crdkit"
"""The file by which a substitute for ``~/.kube`` is recognized."""


class Cover:
    """While this context manager is active, no default way to find a cluster leads to one of the user's.

    It changes this process, and so all that it starts. Clients find the server of `leading_to`, or else that of an
    outer crdkit. Without either, a user who has a cluster finds `DEAD_END`, and another user finds none, as before.

    A mount and another ``HOME`` both have side effects. So ``~/.kube`` is replaced only if there is something to hide,
    or if the caller ``needs_kube_directory`` for a test server.
    """

    def __init__(self, *, needs_kube_directory: bool = False) -> None:
        self._needs_kube_directory = needs_kube_directory
        self._original = dict(os.environ)
        self.is_hiding = os.environ.get(ALLOW_VARIABLE) != "1"
        """False if the user has asked for a real cluster. Then only `leading_to` has an effect, on the variables."""
        kubeconfig = os.environ.get("KUBECONFIG")
        self.outer_kubeconfig = kubeconfig if kubeconfig == os.environ.get(TEST_KUBECONFIG_VARIABLE) else None
        self.kubeconfigs = _user_kubeconfigs("" if self.outer_kubeconfig else kubeconfig or "")
        self._is_in_pod = not self.outer_kubeconfig and os.path.lexists(SERVICE_ACCOUNT)
        self._variables: dict[str, str] = {}
        """What this object has set in the environment."""
        self._hidden_paths = {name for path in self.kubeconfigs for name in (str(path), os.path.realpath(path))}
        self._cleanup = ExitStack()

    def __enter__(self) -> Self:
        with self._cleanup:
            self._directory = Path(tempfile.mkdtemp(prefix="crdkit-kube-"))
            self._cleanup.callback(shutil.rmtree, self._directory, ignore_errors=True)
            self._kubeconfig = write_kube_directory(self._directory / "kube")
            if self.is_hiding:
                self._hide()
            self._cleanup = self._cleanup.pop_all()
        return self

    def __exit__(self, *exception: object) -> None:
        self._cleanup.close()

    @property
    def _has_test_server(self) -> bool:
        """Whether a block of `leading_to` is active. Nothing else sets this variable."""
        return "KUBECACHEDIR" in self._variables

    def refresh(self) -> None:
        """Make kubectl and Helm forget the test server's APIs, and copy its kubeconfig to ``~/.kube`` again."""
        if os.path.lexists(cache := self._kubeconfig.with_name("cache")):
            shutil.rmtree(cache, ignore_errors=True)
        if self.is_hiding and self._has_test_server:
            _overwrite(self._kubeconfig, _read(self._variables["KUBECONFIG"]))

    @contextmanager
    def leading_to(self, kubeconfig: str) -> Iterator[None]:
        """Make the cluster and the user of a kubeconfig the default of all clients, during a ``with`` block."""
        with ExitStack() as stack:
            variables = {"KUBECONFIG": kubeconfig, TEST_KUBECONFIG_VARIABLE: kubeconfig}
            variables |= {"KUBECACHEDIR": str(self._kubeconfig.with_name("cache")), **_direct_to_loopback()}
            if self.is_hiding:
                stack.callback(_overwrite, self._kubeconfig, _read(self._kubeconfig))
                _overwrite(self._kubeconfig, _read(kubeconfig))
            stack.enter_context(self._setting(variables))
            yield

    def for_child(self, environment: Mapping[str, str]) -> dict[str, str]:
        """Return the environment for a child, given one that was copied earlier or has only a few variables.

        What the caller has chosen stays, such as another ``KUBECONFIG``, or a ``HOME`` with a kubeconfig of its own.
        """
        if not self._variables:
            return dict(environment)
        copied = {name for name, value in environment.items() if value == self._original.get(name)}
        kubeconfig = environment.get("KUBECONFIG", "")
        if kubeconfig == str(self._kubeconfig) or self._names_hidden(kubeconfig):
            copied.add("KUBECONFIG")
        result = {name: value for name, value in environment.items() if not (name in copied and is_overriding(name))}
        has_own_home = environment.get("HOME") not in (None, self._original.get("HOME"), self._variables.get("HOME"))
        missing = set() if has_own_home else {name for name in self._variables if not environment.get(name)}
        variables = self._variables
        if self._has_test_server and (chosen := os.environ.get("KUBECONFIG")) and not self._names_hidden(chosen):
            variables = variables | {"KUBECONFIG": chosen}  # The test may have chosen another user.
        return result | {name: value for name, value in variables.items() if name in copied | missing}

    def for_argument(self, argument: str) -> str:
        """Return an argument with the test's kubeconfig in place of the user's, as in ``--kubeconfig=PATH``.

        A shell or make has often expanded ``~/.kube/config`` before crdkit starts.
        """
        name, equals, path = argument.rpartition("=")
        return f"{name}{equals}{self._kubeconfig}" if self.is_hiding and self._is_hidden(path) else argument

    def _names_hidden(self, search_path: str) -> bool:
        return any(map(self._is_hidden, search_path.split(os.pathsep)))

    def _is_hidden(self, path: str) -> bool:
        if not any(path.endswith(os.path.basename(hidden)) for hidden in self._hidden_paths):  # noqa: PTH119
            return False
        return not self._hidden_paths.isdisjoint((os.path.abspath(path), os.path.realpath(path)))  # noqa: PTH100

    def _hide(self) -> None:
        variables = _direct_to_loopback()
        if self.outer_kubeconfig:
            _overwrite(self._kubeconfig, _read(self.outer_kubeconfig))
        home = next(iter(_homes()), None)
        is_in_home = home is not None and _has_kubeconfigs(home / ".kube", self.kubeconfigs)
        is_needed = self._needs_kube_directory or is_in_home
        if self.kubeconfigs or self._is_in_pod or is_needed:
            kubeconfig = self.outer_kubeconfig or str(self._kubeconfig)
            variables |= {"KUBECONFIG": kubeconfig, TEST_KUBECONFIG_VARIABLE: kubeconfig}
            variables |= self._cover_files(home, is_needed=is_needed)
        elif self.outer_kubeconfig:
            return  # The variables of --in-cluster are the outer server's.
        self._cleanup.enter_context(self._setting(variables))

    def _cover_files(self, home: Path | None, *, is_needed: bool) -> dict[str, str]:
        """Mount over the files that lead to a cluster, and return the variables for the home directory.

        If mounting is not possible and a substitute for ``~/.kube`` ``is_needed``, they name another home directory.
        """
        if home and is_needed:
            with suppress(OSError):  # It exists, or the home directory is read-only.
                (home / ".kube").mkdir(0o750)  # A mount needs it, and kubectl creates it just the same.
        is_covered = self._mount() and home is not None and (home / ".kube").is_dir()
        if sys.platform == "win32" or is_covered or not is_needed:
            return {"HOME": os.environ["HOME"]} if "HOME" in os.environ else {}  # A child without it looks in passwd.
        from crdkit.simulation.supervision import linked_home

        reserved = linked_home.reserved(home, self._kubeconfig.parent, fallback=self._directory / "home")
        return self._cleanup.enter_context(reserved).variables

    def _mount(self) -> bool:
        """Mount over the files that lead to a cluster, and return whether that was possible."""
        if sys.platform != "linux":
            return False
        from crdkit.simulation.supervision.linux import private_mounts

        directories = [home / ".kube" for home in _homes() if (home / ".kube").is_dir()]
        sources = {path: self._kubeconfig for path in self.kubeconfigs if path.parent not in directories}
        sources |= dict.fromkeys(directories, self._kubeconfig.parent)
        if self._is_in_pod:  # Some clients take even an empty directory of this name for a pod's.
            sources[Path(SERVICE_ACCOUNT).parent] = Path(tempfile.mkdtemp(dir=self._directory))
        return bool(sources) and self._cleanup.enter_context(private_mounts.mounted(sources, self._directory))

    @contextmanager
    def _setting(self, variables: Mapping[str, str]) -> Iterator[None]:
        """Set some variables during a ``with`` block, and remove those that would take precedence."""
        outer_variables = self._variables
        self._variables = {**outer_variables, **variables}
        try:
            with changed_environment({**dict.fromkeys(filter(is_overriding, os.environ)), **variables}):
                yield
        finally:
            self._variables = outer_variables


def is_overriding(variable: str) -> bool:
    """Return whether some client prefers a variable to ``KUBECONFIG``."""
    return variable.startswith(_OVERRIDING_VARIABLES)


def write_kube_directory(directory: Path) -> Path:
    """Make a directory a substitute for ``~/.kube``, and return the path of its kubeconfig, which has `DEAD_END`."""
    config = {
        "apiVersion": "v1",
        "kind": "Config",
        "clusters": [{"name": "hidden", "cluster": {"server": DEAD_END}}],
        "users": [{"name": "hidden", "user": {"token": "none"}}],  # kubectl would otherwise ask for a password.
        "contexts": [{"name": "hidden", "context": {"cluster": "hidden", "user": "hidden"}}],
        "current-context": "hidden",
    }
    directory.mkdir(parents=True, exist_ok=True)
    _overwrite(directory / _MARKER, b"")
    _overwrite(directory / "config", json.dumps(config).encode())
    return directory / "config"


def python_site_variables() -> dict[str, str]:
    """Return a ``PYTHONPATH`` that has `PYTHON_SITE`."""
    entries = os.environ["PYTHONPATH"].split(os.pathsep) if os.environ.get("PYTHONPATH") else []
    return {"PYTHONPATH": os.pathsep.join(entries if PYTHON_SITE in entries else [PYTHON_SITE, *entries])}


def proxies() -> list[str]:
    """Return the URLs of the proxies that the environment names."""
    names = (*_PROXY_VARIABLES, *map(str.upper, _PROXY_VARIABLES))
    return [url for name in names if (url := os.environ.get(name))]


@contextmanager
def changed_environment(variables: Mapping[str, str | None]) -> Iterator[None]:
    """Set or, with None, remove some variables of this process during a ``with`` block."""
    previous = {name: os.environ.get(name) for name in variables}
    _set_environment(variables)
    try:
        yield
    finally:
        _set_environment(previous)


def _set_environment(variables: Mapping[str, str | None]) -> None:
    for name, value in variables.items():
        if value is None:
            os.environ.pop(name, None)
        else:
            os.environ[name] = value


def _direct_to_loopback() -> dict[str, str]:
    """Return the variables that keep requests to loopback from a proxy. Go's clients do that by themselves."""
    if not proxies():
        return {}
    variables = {}
    for name, other in (("no_proxy", "NO_PROXY"), ("NO_PROXY", "no_proxy")):
        hosts = [host for host in (os.environ.get(name) or os.environ.get(other, "")).split(",") if host]
        if hosts != ["*"]:
            variables[name] = ",".join(dict.fromkeys([*hosts, "localhost", "127.0.0.1", "::1"]))
    return variables


def _homes() -> list[Path]:
    """Return ``HOME``, and the directory in the user's passwd entry, which many clients use without that variable."""
    homes = [os.environ.get("HOME")]
    if sys.platform == "win32":
        homes.append(os.environ.get("USERPROFILE"))
    else:
        import pwd

        with suppress(KeyError):  # A container's user may have no entry.
            homes.append(pwd.getpwuid(os.getuid()).pw_dir)
    return list(dict.fromkeys(Path(home).absolute() for home in homes if home))


def _user_kubeconfigs(search_path: str) -> list[Path]:
    """Return the existing kubeconfigs that clients read by default, given the value of ``KUBECONFIG``.

    If ``~/.kube`` has no file ``config``, those are the others that it has.
    """
    paths = [os.path.expanduser(entry) for entry in search_path.split(os.pathsep) if entry]  # noqa: PTH111 (it never fails)
    for directory in (home / ".kube" for home in _homes()):
        if not os.path.lexists(directory / _MARKER):
            default = directory / "config"
            paths += [str(default)] if default.is_file() else _other_kubeconfigs(directory)
    existing = filter(os.path.isfile, [*paths, *_MACHINE_KUBECONFIGS])
    return list(dict.fromkeys(Path(path).absolute() for path in existing))


def _other_kubeconfigs(directory: Path) -> Iterator[str]:
    """Yield the text files below a directory that have the word "clusters". Linked subdirectories are skipped."""
    for parent, _, names in _walk(directory):
        for path in filter(os.path.isfile, (f"{parent}/{name}" for name in names)):
            with suppress(OSError), io.FileIO(path) as file:  # No client can read it either.
                if b"clusters" in (start := file.read(_START_BYTES)) and b"\0" not in start:
                    yield path


def _has_kubeconfigs(directory: Path, known: Sequence[Path]) -> bool:
    """Return whether ``~/.kube`` has one of the ``known`` kubeconfigs, or a link to a directory that seems to have one.

    The files behind such a link are not hidden at their own paths, since they may be the manifests of a project.
    """
    if any(path.is_relative_to(directory) for path in known):
        return True
    subdirectories = (f"{parent}/{name}" for parent, names, _ in _walk(directory) for name in names)
    return any(any(_other_kubeconfigs(Path(link))) for link in filter(os.path.islink, subdirectories))


def _walk(directory: Path) -> Iterator[tuple[str, list[str], list[str]]]:
    """Do what `os.walk` does, without the caches of kubectl."""
    for parent, subdirectories, names in os.walk(directory):
        subdirectories[:] = [name for name in subdirectories if "cache" not in name]
        yield parent, subdirectories, names


def _read(path: str | Path) -> bytes:
    """Return the content of a file that a test may have deleted. A test's mock of ``open()`` has no effect here."""
    try:
        with io.FileIO(path) as file:
            return file.readall()
    except FileNotFoundError:
        return b""


def _overwrite(path: Path, content: bytes) -> None:
    """Write a private file in place, because a mount shows a file and not a name."""
    descriptor = os.open(path, os.O_WRONLY | os.O_CREAT | getattr(os, "O_BINARY", 0), 0o600)
    with io.FileIO(descriptor, "w") as file:
        file.write(content)
        file.truncate()
