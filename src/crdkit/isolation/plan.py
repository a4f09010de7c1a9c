"""Decides how to hide the user's clusters. This module changes nothing, and reads no file."""

from collections.abc import Collection, Mapping, Sequence
from pathlib import Path
from typing import Final, NamedTuple

ALLOW_VARIABLE: Final = "CRDKIT_ALLOW_REAL_CLUSTER"
TEST_KUBECONFIG_VARIABLE: Final = "CRDKIT_KUBECONFIG"
"""It repeats ``KUBECONFIG`` if crdkit has set that, so that an inner crdkit knows a test server from a real cluster."""
SERVICE_ACCOUNT: Final = "/var/run/secrets/kubernetes.io/serviceaccount"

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
_PROXY_VARIABLES: Final = ("http_proxy", "https_proxy", "all_proxy")


class Machine(NamedTuple):
    """The ways in which a client could find one of the user's clusters."""

    environment: Mapping[str, str]
    home: Path | None
    kubeconfigs: Sequence[Path] = ()
    """The user's kubeconfigs: those below ``~/.kube``, and the others that clients read by default."""
    tracked: Collection[Path] = ()
    """Those that git may track. With a mount over one, ``git commit -a`` would commit the test's credentials."""
    substitutes: Sequence[Path] = ()
    """The files below ``~/.kube`` in which an outer crdkit shows its own kubeconfig."""
    is_in_pod: bool = False


class Plan(NamedTuple):
    """What to change for a command."""

    variables: Mapping[str, str | None] = {}
    """The variables to set, or with None to remove."""
    sets_kubeconfig: bool = False
    """Whether ``KUBECONFIG`` must be set even while there is no test server."""
    mounts: Sequence[Path] = ()
    """The kubeconfigs to mount a substitute over."""
    hides_token: bool = False
    """Whether to mount an empty directory over the pod's ServiceAccount."""
    needs_home: bool = False
    """Whether the command needs a separate home directory."""


def plan(machine: Machine, *, can_mount: bool, has_server: bool) -> Plan:
    """Return the least that hides the user's clusters.

    If the command ``has_server`` of its own, it must not find that of an outer crdkit either.
    """
    environment = machine.environment
    files = [*machine.kubeconfigs, *(machine.substitutes if has_server else ())]
    is_exposed = bool(files) or machine.is_in_pod
    if not is_hiding(environment):
        return Plan()
    if outer_kubeconfig(environment) and not is_exposed:
        return Plan(sets_kubeconfig=True)  # The variables of an outer --in-cluster stay.
    mounts = [path for path in files if can_mount and path not in machine.tracked]
    in_home = [path for path in files if machine.home and path.is_relative_to(machine.home / ".kube")]
    return Plan(
        variables=client_variables(environment),
        sets_kubeconfig=is_exposed,
        mounts=mounts,
        hides_token=can_mount and machine.is_in_pod,
        needs_home=any(path not in mounts for path in in_home),
    )


def is_hiding(environment: Mapping[str, str]) -> bool:
    """Return whether the user has not asked for a real cluster."""
    return environment.get(ALLOW_VARIABLE) != "1"


def outer_kubeconfig(environment: Mapping[str, str]) -> str | None:
    """Return ``KUBECONFIG`` if crdkit has set it."""
    kubeconfig = environment.get("KUBECONFIG")
    return kubeconfig if kubeconfig == environment.get(TEST_KUBECONFIG_VARIABLE) else None


def is_overriding(variable: str) -> bool:
    """Return whether some client prefers a variable to ``KUBECONFIG``."""
    return variable.startswith(_OVERRIDING_VARIABLES)


def client_variables(environment: Mapping[str, str]) -> dict[str, str | None]:
    """Return the changes after which clients follow ``KUBECONFIG``, and reach loopback without a proxy."""
    variables: dict[str, str | None] = dict.fromkeys(filter(is_overriding, environment))
    if proxies(environment):
        for name, other in (("no_proxy", "NO_PROXY"), ("NO_PROXY", "no_proxy")):
            hosts = [host for host in (environment.get(name) or environment.get(other, "")).split(",") if host]
            if hosts != ["*"]:
                variables[name] = ",".join(dict.fromkeys([*hosts, "localhost", "127.0.0.1", "::1"]))
    return variables


def proxies(environment: Mapping[str, str]) -> list[str]:
    """Return the URLs of the proxies that an environment names."""
    names = (*_PROXY_VARIABLES, *map(str.upper, _PROXY_VARIABLES))
    return [url for name in names if (url := environment.get(name))]


def go_cache_variables(environment: Mapping[str, str], key: str) -> dict[str, str]:
    """Return the variables with which ``go test`` shows only those cached results that it got with the same key.

    Go's cache records what a test reads during ``m.Run``, and misses what ``TestMain`` or a subprocess does. But it
    always includes ``GODEBUG``, whose unknown settings are ignored. The cache of compiled packages does not include it.
    """
    return {"GODEBUG": ",".join(filter(None, [environment.get("GODEBUG"), f"crdkit={key}"]))}
