"""Names the likely causes of what goes wrong in a fresh install. The advice is only shown, and decides nothing."""

from __future__ import annotations

from itertools import pairwise
from typing import Final

from crdkit.explore.traces.trace import Exploration

_POD_FILES: Final = ("kubernetes.io/serviceaccount", "kubernetes.default.svc")
"""The texts in a client's error which show that it has looked for a pod's in-cluster configuration."""
_NETWORK_ERRORS: Final = (
    "dial tcp",
    "dial udp",
    "failure in name resolution",
    "Name or service not known",
    "could not translate host name",
    "Cannot connect to",
    "Connection refused",
    "Network is unreachable",
    "Server disconnected",
    "ConnectionError",
    "ConnectError",
    "MaxRetryError",
    "ECONNREFUSED",
    "getaddrinfo",
    "ENETUNREACH",
    "Connect call failed",
    "ConnectException",
    "UnknownHostException",
    "Timeout connecting",
    "SocketTimeoutException",
    "ConnectTimeout",
    "No route to host",
)
"""How Go, the C library, libpq, Python's clients, Node.js and Java say that a connection could not be made."""


def advice_for(error: str, exploration: Exploration) -> str:
    """Return the likely cause of an error of the operator, with its remedy, or an empty string.

    A remedy that the user has already applied, such as ``--jobs 1``, is not suggested.
    """
    options = list(pairwise(exploration.options))
    if "address already in use" in error.lower() and ("--jobs", "1") not in options:
        return "Several copies run at once: turn off its metrics and health ports, or pass --jobs 1."
    if any(text in error for text in _POD_FILES):
        if exploration.command and not exploration.settings.get("inCluster"):
            return "It expects to run in a pod: use --exec, or set inCluster: true in a scenario."
    elif "failed calling webhook" in error:
        if exploration.command:
            return "Webhooks need --exec. Use that, or leave their configuration out."
    elif any(text in error for text in _NETWORK_ERRORS):
        hosts = [value.partition(":")[0] for option, value in options if option == "--exec-allow"]
        if not any(host in error for host in hosts):
            return (
                "It cannot reach a host. Allow a server outside the cluster with --exec-allow HOST:PORT. Simulated "
                "pods run no application, so keep them unready with the rule {behavior: unready, container: NAME}."
            )
    return ""
