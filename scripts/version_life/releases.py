"""Follows the guide's four releases for some histories, as a user who does what the commands say and no more."""

import json
import sys
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, closing
from dataclasses import dataclass, field
from typing import Final

from scripts.control_plane.processes import control_plane
from scripts.version_life import clients, webhooks
from scripts.version_life.clients import Cluster, User
from scripts.version_life.histories import NEW, OLD, History

_RELEASES: Final = (
    ({OLD: True}, OLD),
    ({OLD: True, NEW: True}, OLD),
    ({OLD: True, NEW: True}, NEW),
    ({OLD: False, NEW: True}, NEW),
    ({NEW: True}, NEW),
)
"""Whether each version is served, and the storage version. The first is the state before the four releases."""
_CONTROLLERS: Final = (
    "--controllers=garbagecollector,horizontalpodautoscaling",
    "--horizontal-pod-autoscaler-sync-period=5s",
)


@dataclass
class Result:
    """The problems that a history has shown."""

    lost: list[str] = field(default_factory=list)
    broken: list[str] = field(default_factory=list)
    forced: list[str] = field(default_factory=list)
    """The report with which ``migrate-storage`` has stopped, although the webhook was correct."""


def run(release: str | None, histories: Sequence[History]) -> dict[History, Result]:
    """Run some histories together on a new control plane of a Kubernetes release, or of that on the PATH."""
    results = {history: Result() for history in histories}
    with ExitStack() as stack:
        plane = stack.enter_context(control_plane(release))
        client_config = stack.enter_context(webhooks.serving(histories, plane.directory))
        cluster = stack.enter_context(closing(Cluster(plane, histories, client_config)))
        _install(cluster, 0, results)
        plane.start_controller_manager(*_CONTROLLERS)
        kopf = clients.Kopf(cluster)
        stack.callback(kopf.stop)
        kinds = (clients.ClientSideApply, clients.ServerSideApply, clients.HelmRelease, clients.AdmissionWebhook)
        users = [kind(cluster) for kind in (*kinds, clients.AdmissionPolicy, clients.Autoscaler, clients.Children)]
        users.append(kopf)
        for history in histories:
            for number, spec in enumerate(history.resting):
                cluster.request("POST", cluster.path(history), cluster.pool(history, f"resting{number}", spec))
        for user in users:
            user.install()
        for number in range(1, len(_RELEASES)):
            if number == 3:
                _migrate(cluster, users, results)
            _install(cluster, number, results)
            for user in users:
                for history in dict.fromkeys(user.failing(number)):
                    results[history].broken.append(f"{user.name} after release {number}")
        _check_values(cluster, results)
    return results


def _install(cluster: Cluster, number: int, results: dict[History, Result]) -> None:
    """Install a release. A field that first accepts its number shows when the server has begun to use it."""
    served, storage = _RELEASES[number]
    crds = [history.crd(served, storage, cluster.client_config) for history in cluster.histories]
    for crd in crds:
        for version in crd["spec"]["versions"]:
            version["schema"]["openAPIV3Schema"]["properties"]["release"] = {
                "type": "integer",
                "enum": [*range(number + 1)],
            }
    if number == len(_RELEASES) - 1:
        _check_removal(cluster, crds, results)
    cluster.apply(crds, "--server-side")

    def is_used(history: History) -> bool:
        pool = cluster.pool(history, "probe", {}) | {"release": number}
        return bool(cluster.request("POST", f"{cluster.path(history)}?dryRun=All", pool).get("release") == number)

    if late := cluster.failing(is_used):
        raise RuntimeError(f"the server does not use release {number} of {late[0]}")


def _crdkit(cluster: Cluster, *arguments: str) -> tuple[int, str]:
    result = cluster.run(sys.executable, "-m", "crdkit", *arguments)
    return result.returncode, result.stdout


def _migrate(cluster: Cluster, users: Sequence[User], results: dict[History, Result]) -> None:
    """Migrate each CRD, first with any faulty webhook. Then do what the reports ask for, and migrate the rest again."""

    def migrate(history: History) -> tuple[int, str]:
        command = ("versions", "migrate-storage", history.name)
        history.is_faulty = history.fault is not None
        status, report = _crdkit(cluster, *command)
        if history.is_faulty:
            history.is_faulty = False
            if "nothing was written" in report:
                status, report = _crdkit(cluster, *command)
            else:  # The values at the end cannot show a forgotten zero if the correct webhook omits it too.
                results[history].lost.append("the migration has accepted the faulty webhook")
        return status, report

    def finish(history: History) -> None:
        status, report = _crdkit(cluster, "versions", "migrate-storage", history.name)
        if status:
            results[history].forced.append(report)
            _crdkit(cluster, "versions", "migrate-storage", history.name, "--force")

    with ThreadPoolExecutor(2) as threads:
        outcomes = dict(zip(cluster.histories, threads.map(migrate, cluster.histories), strict=True))
        cluster.version = NEW
        for user in users:
            user.follow({history: report for history, (_, report) in outcomes.items()})
        list(threads.map(finish, [history for history, (status, _) in outcomes.items() if status]))


def _check_removal(cluster: Cluster, crds: Sequence[object], results: dict[History, Result]) -> None:
    """Ask ``diff`` about the last release. It must not object, since all that was reported has been done."""
    path = cluster.directory / "crds.json"
    path.write_text("\n".join(map(json.dumps, crds)))
    status, report = _crdkit(cluster, "diff", "cluster:", str(path), "--objects=cluster:")
    for result in results.values() if status else ():
        result.broken.append(f"diff before the last release: {report[-1000:]}")


def _check_values(cluster: Cluster, results: dict[History, Result]) -> None:
    for history, result in results.items():
        specs = {f"resting{number}": spec for number, spec in enumerate(history.resting)}
        specs["scaled"] = history.working | {"size": len(_RELEASES)}
        for name, spec in specs.items():
            found, expected = cluster.request("GET", cluster.path(history, name)).get("spec"), history.expected(spec)
            if found != expected:
                result.lost.append(f"{name} has {found} instead of {expected}")
