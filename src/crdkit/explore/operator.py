"""Starts the operator, restarts it as a kubelet would, and knows whether it is still starting."""

from __future__ import annotations

import time
from collections.abc import Callable, Iterable
from typing import Final

from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.explore.cluster import Cluster
from crdkit.explore.journal import Request, Target
from crdkit.explore.scenario import ExploreError, Release, delete
from crdkit.explore.state import label

START_SECONDS: Final = 120.0
_LAUNCH_SECONDS: Final = 10.0
_MAX_RESTARTS: Final = 8


class Crashed(ExploreError):
    """The operator has exited although no fault explains that, or exits after every restart."""


class Operator:
    """The operator during one run. After a restart, it has ``patience`` seconds to lead and watch again."""

    def __init__(self, cluster: Cluster, patience: float) -> None:
        self._cluster, self._patience = cluster, patience
        self.programs = cluster.command or cluster.monitor.supervise()
        self.may_exit: Callable[[], bool] = bool
        """Returns whether a fault explains an exit."""
        self.may_restart: Callable[[], bool] = lambda: True
        self.restarts, self.is_starting, self._is_watching, self._needs_lock = 0, False, False, False
        self._watches, self._missing = set[Target](), set[Target]()

    def start(self, release: Release, kube: KubeVersion) -> None:
        """Start a release. Raises `Rejected`."""
        if self._cluster.command:
            self._cluster.command.start(release.command)
        elif objects := release.phase(1, kube):
            self._cluster.server.apply(objects)
        self._note_start()

    def stop(self, kube: KubeVersion) -> None:
        """Stop the cluster's release, so that another can start. Raises `Rejected` or `ExploreError`."""
        server, deadline = self._cluster.server, time.monotonic() + START_SECONDS
        for obj in self._cluster.release.phase(1, kube):
            if obj["kind"] in ("Deployment", "StatefulSet"):  # These stay, since an update of them can fail.
                server.apply(obj | {"spec": obj["spec"] | {"replicas": 0}})
            elif "webhooks" not in obj:
                delete([obj], "default", server)
        while self.programs.process_ids() or (not self._cluster.command and self.programs.exit_status() is not None):
            if time.monotonic() > deadline:
                raise ExploreError("the previous release does not stop")
            self.programs.kill()
            time.sleep(0.1)
        self._watches.clear()
        self._release_locks()

    def _note_start(self) -> None:
        self.is_starting, self._is_watching, self._started = True, False, time.monotonic()
        self._missing = set(self._watches)

    def update(self, requests: Iterable[Request], status: int | None) -> None:
        """Take in the latest requests and exit status. Raises `ExploreError` if the operator crashes or is stuck."""
        for request in requests:
            self._is_watching |= request.target.verb in ("list", "watch")
            if request.target.verb == "watch":
                self._watches.add(request.target)
                self._missing.discard(request.target)
        if status is not None:
            self._on_exit(status)
        elif self.is_starting:
            self._check_start()

    def _on_exit(self, status: int) -> None:
        # Some operators exit on purpose while they set up their certificates.
        if not (self.may_exit() or (status == 0 and not self._cluster.command)):
            last = "".join(self.programs.output().strip().splitlines()[-1:])[:300]
            raise Crashed(f"the operator exited with status {status}" + (f": {last}" if last else ""))
        if self.restarts == _MAX_RESTARTS:
            raise Crashed("the operator exits after every restart")
        self.is_starting = False
        if self.may_restart():
            self.restarts += 1
            self._release_locks()
            self.programs.restart()
            self._note_start()

    def _check_start(self) -> None:
        seconds, running = time.monotonic() - self._started, self.programs.process_ids()
        is_late = bool(self._missing) or (self._needs_lock and not self._cluster.journal.locks)
        if self._is_watching and not (is_late and seconds < self._patience):
            if (failures := self._cluster.monitor.wait_for_webhooks()) and self.programs.process_ids() == running:
                raise ExploreError(failures[0])
            self.is_starting = bool(failures)
        elif seconds > (_LAUNCH_SECONDS if not running else max(START_SECONDS, self._patience)):
            simulation = self._cluster.server.simulation
            details = ["did not list or watch anything"] if running else ["did not start", *simulation.last_output()]
            raise ExploreError("the operator " + "; ".join([*details, *simulation.setup_warnings()]))

    def _release_locks(self) -> None:
        """Delete the Leases of a process that has exited, so that its successor need not wait until they expire."""
        journal = self._cluster.journal
        locks = [obj for obj in journal.objects.values() if label(obj) in journal.locks]
        self._needs_lock, journal.locks = bool(locks), set()
        delete([it for it in locks if it["kind"] != "Lease" or "renewTime" in it["spec"]], "", self._cluster.server)
