"""Starts the operator, restarts it as a kubelet would, and knows whether it is still starting."""

import time
from collections.abc import Iterable
from typing import Final

from crdkit.apiserver.test_hooks.faults import Fault
from crdkit.apiserver.trace.entries import Category
from crdkit.apiserver.trace.lines import Note
from crdkit.explore.runs.cluster import Cluster
from crdkit.explore.runs.setup import Setup
from crdkit.explore.scenario import ExploreError, Release
from crdkit.explore.transcripts.keys import key_of
from crdkit.explore.transcripts.requests import Request, Target
from crdkit.simulation.supervision.runtime import KILLED

_START_SECONDS: Final = 120.0
"""How long a running operator gets for its first list or watch, and a previous release gets to stop."""
_LAUNCH_SECONDS: Final = 10.0
"""How long it may take until the operator has a process at all."""
_MAX_RESTARTS: Final = 8
"""How often the operator is restarted in one run. A further exit counts as a crash loop, and ends the run."""


class Crashed(ExploreError):
    """The operator has exited although no fault explains that, or exits after every restart."""


class Operator:
    """The operator during one run.

    After a restart, it counts as starting until it has its lock and its earlier watches again, or the recovery timeout
    is over. Otherwise its silence would be taken for rest.
    """

    def __init__(self, cluster: Cluster, setup: Setup) -> None:
        self._cluster = cluster
        self._setup = setup
        self.programs = cluster.command or cluster.monitor.supervise()
        self.fault: Fault | None = None
        """The injected fault. Once it has fired, the operator may exit."""
        self.faults_at_restart: list[Fault] = []
        """The faults to inject before the next restart."""
        self.stays_down = False
        """Whether the operator is not restarted once the fault has fired."""
        self.exits: list[tuple[float, int]] = []
        """The time in the run and the status of each exit that has followed a fault, apart from kills."""
        self.notes: list[Note] = []
        """The kills, exits and restarts, as lines for the trace. The server does not see those of a command."""
        self.has_work = False
        """Whether a step after step 0 has begun.

        Only the watches from before that are expected after a restart. A later watch may have served a single sample.
        """
        self.is_starting = False
        self._is_killed = False
        self._restarts = 0
        self._start_time = 0.0
        self._is_watching = False
        self._needs_lock = False
        self._watches: set[Target] = set()
        self._missing_watches: set[Target] = set()

    @property
    def has_met_fault(self) -> bool:
        """Whether a request has met the injected fault."""
        return self.fault is not None and self.fault.hits > 0

    def start(self, release: Release) -> None:
        """Start the command of a release, or expect the programs that the installer is about to start."""
        if self._cluster.command:
            self._cluster.command.start(release.command)
        self._note_start()

    def kill(self) -> None:
        """Kill the operator. The next calls of `update` restart it."""
        self._is_killed = True
        self.programs.kill()
        self._record("explore killed the operator")

    def stop(self) -> None:
        """Stop the programs, whose workloads must have been scaled down. Raises `ExploreError`."""
        deadline = time.monotonic() + _START_SECONDS
        while self.programs.process_ids() or (not self._cluster.command and self.programs.exit_status() is not None):
            if time.monotonic() > deadline:
                raise ExploreError("the previous release does not stop")
            self.programs.kill()
            time.sleep(0.1)
        self._watches.clear()
        self._release_locks()

    def update(self, requests: Iterable[Request], exit_status: int | None) -> None:
        """Take in the latest requests and exit status. Raises `ExploreError` if the operator crashes or is stuck."""
        for request in requests:
            if request.target.verb in ("list", "watch"):
                self._is_watching = True
            if request.target.verb == "watch":
                self._missing_watches.discard(request.target)
                if not self.has_work:
                    self._watches.add(request.target)
        if exit_status is not None:
            self._on_exit(exit_status)
        elif self.is_starting:
            self._check_start()

    def _record(self, message: str) -> None:
        if not self.notes or self.notes[-1].message != message:  # Each update sees an exit, until the restart.
            self.notes.append(Note(time=round(time.time(), 6), category=Category.OPERATOR, message=message))

    def _note_start(self) -> None:
        self.is_starting = True
        self._is_watching = False
        self._start_time = time.monotonic()
        self._missing_watches = set(self._watches)

    def _on_exit(self, status: int) -> None:
        """Restart the operator after an exit that a fault or a kill explains. Otherwise raise `Crashed`."""
        if status != KILLED:
            self._record(f"the operator exited with status {status}")
        # Some operators exit on purpose while they set up their certificates.
        is_deliberate = status == 0 and not self._cluster.command
        if not (self.has_met_fault or self._is_killed or is_deliberate):
            raise Crashed(f"the operator exited with status {status}")
        if self._restarts == _MAX_RESTARTS:
            raise Crashed("the operator exits after every restart")
        self.is_starting = False
        if self.stays_down and self.has_met_fault:
            return
        if status != KILLED and not is_deliberate:
            self.exits.append((self._cluster.journal.seconds, status))
        while self.faults_at_restart:
            self._cluster.monitor.inject(self.faults_at_restart.pop())
        self._restarts += 1
        self._release_locks()
        self._record("explore restarted the operator")
        self.programs.restart()
        self._note_start()

    def _check_start(self) -> None:
        """Clear `is_starting` once the operator watches and its webhooks respond, or raise `ExploreError` if late."""
        seconds = time.monotonic() - self._start_time
        running = self.programs.process_ids()
        timeout = self._setup.timing.recovery
        is_late = bool(self._missing_watches) or (self._needs_lock and not self._cluster.journal.locks)
        if self._is_watching and not (is_late and seconds < timeout):
            failures = self._cluster.monitor.wait_for_webhooks()
            # If the program has just exited, the next update restarts it.
            has_exited = not running or self.programs.process_ids() != running
            if failures and (not has_exited or seconds > max(_START_SECONDS, timeout)):
                raise ExploreError(failures[0])
            self.is_starting = bool(failures)
            return
        simulation = self._cluster.server.simulation
        if running and seconds > max(_START_SECONDS, timeout):
            raise ExploreError("; ".join(["the operator did not list or watch anything", *simulation.setup_warnings()]))
        if not running and seconds > _LAUNCH_SECONDS:
            details = [*simulation.last_output(), *simulation.setup_warnings()]
            raise ExploreError("; ".join(["the operator did not start", *details]))

    def _release_locks(self) -> None:
        """Delete the Leases of a process that has exited, so that its successor need not wait until they expire."""
        journal = self._cluster.journal
        locks = [obj for obj in journal.objects.values() if key_of(obj) in journal.locks]
        self._needs_lock = bool(locks)
        journal.locks = set()
        self._cluster.delete([obj for obj in locks if obj["kind"] != "Lease" or "renewTime" in obj["spec"]])
