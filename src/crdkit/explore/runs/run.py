"""`Run`, one start of the operator on a clean cluster."""

import math
import os
import time
import zlib
from collections.abc import Callable
from tempfile import TemporaryFile
from typing import Final

from crdkit.explore import scenario
from crdkit.explore.runs.cluster import Cluster
from crdkit.explore.runs.installation import Installation
from crdkit.explore.runs.journal import Activity
from crdkit.explore.runs.operator import Operator
from crdkit.explore.runs.setup import Setup
from crdkit.explore.scenario import ExploreError, Release
from crdkit.explore.transcripts.transcript import Recording
from crdkit.isolation.cover import python_site_variables
from crdkit.simulation.supervision.command import Command
from crdkit.testing.harness import backend_of

_STEP_SECONDS: Final = 60.0
"""How long objects may keep changing after a step, unless the recovery timeout is longer."""
_COMMAND_SECONDS: Final = 300.0
"""How long the script of a ``run`` step may take, so that a script that hangs does not block its worker."""
_POLL_SECONDS: Final = 0.125
"""The usual pause between two looks at the operator. It is a quarter of the default quiet period."""
_LOOP_PAUSE_SECONDS: Final = 2.0
"""An object that has changed within this time may still be in a loop."""
_POD_SECONDS: Final = 20.0
"""How long a pod may start beyond its declared delays, unless the recovery timeout is shorter. Some never get ready."""
_IDLE_CPU_SHARE: Final = 0.04
"""The share of a quiet period for which an idle operator may use the CPU, for example to renew its Lease."""


class Run:
    """Performs steps on a cluster, and follows the operator. ``sleep`` raises if the exploration has been stopped.

    The methods raise `Crashed` if the operator exits, and `ExploreError` if it does not start.
    """

    def __init__(self, setup: Setup, cluster: Cluster, sleep: Callable[[float], None]) -> None:
        self.setup = setup
        self.cluster = cluster
        self.server = cluster.server
        self.journal = cluster.journal
        self._sleep = sleep
        self.server.reset()
        self.journal.begin()
        self._section_lines = cluster.monitor.begin_section()
        self.operator = Operator(cluster, setup)
        self.installer = Installation(backend_of(cluster.server), cluster.prepared, self)
        self.is_idle = True
        """Whether the operator had stopped writing and computing at the end of the last `settle`."""
        self.is_settled = True
        """Whether the objects had stopped changing then."""

    def perform(self, index: int) -> None:
        """Perform a step of the scenario, without waiting for its effects. Raises `Rejected` or `ValueError` too."""
        server = self.server
        self.operator.has_work = index > 0
        match self.setup.scenario.steps[index].action:
            case None:
                self.start(self.cluster.release)
            case scenario.Apply(objects):
                self.installer.apply(objects)
            case scenario.Delete(objects):
                self.installer.delete(objects, self.cluster.delete)
            case scenario.DeleteByName(kind, name, namespace):
                server.delete(kind, name, namespace=namespace)
            case scenario.Patch(kind, name, namespace, body, subresource):
                server.patch(kind, name, body, namespace=namespace, subresource=subresource)
            case scenario.Advance(seconds):
                server.simulation.advance(seconds)
            case scenario.Shell(script):
                self._run_script(script)

    def start(self, release: Release) -> None:
        """Start a release and complete its installation. Then raise one `Rejected` for all that is not installed."""
        self.installer.install(lambda: self.operator.start(release))

    def wait_for_operator(self, is_done: Callable[[], bool], *, is_expected: bool = False) -> None:
        """Wait until the operator is at rest. Unless ``is_done`` by then, allow for a pause.

        Allow the whole recovery timeout after a fault, or if the result ``is_expected``.
        """
        timing = self.setup.timing
        self.settle(timing.quiet)
        seconds = timing.recovery if is_expected or self.operator.has_met_fault else timing.reference_quiet
        deadline = time.monotonic() + seconds
        while not is_done() and time.monotonic() < deadline:
            if self.operator.has_met_fault:
                self.operator.stays_down = False
            self.settle(timing.quiet)

    def poll(self, pause: float = 0) -> Activity:
        """Sleep, take in what has happened, and restart the operator if need be."""
        self._sleep(pause)
        # The status is read first, so that the request which killed the operator is known.
        exit_status = self.operator.programs.exit_status()
        known_requests = len(self.journal.requests)
        activity = self.journal.update()
        self.journal.add_output(self.operator.programs.read_output())
        was_starting = self.operator.is_starting
        self.operator.update(self.journal.requests[known_requests:], exit_status)
        if was_starting or self.operator.is_starting:
            return Activity(is_active=True, has_changed=True)
        return activity

    def watch(self, seconds: float) -> None:
        """Follow the operator for some time, whatever it does."""
        deadline = time.monotonic() + seconds
        while time.monotonic() < deadline:
            self.poll(_POLL_SECONDS)

    def settle(self, quiet: float) -> None:
        """Wait until the operator has been idle for ``quiet`` seconds, or is unlikely ever to be.

        Idle means that nothing is written, and that the operator uses next to no CPU time. An operator that polls or
        computes all the time is never idle, so the wait also ends once the objects have stayed the same for
        `Timing.busy`. If the objects never stop changing, it ends after a time limit. `is_idle` and `is_settled` say
        which happened. A pod that is still starting prolongs the wait, since the operator may be waiting for it.

        If a lagging watch keeps the objects changing, the lag is ended. An operator that stamps its status then sees a
        new second in each pass, as the Llama Stack operator does, which is no loop of its own.
        """
        self._wait_for_rest(quiet)
        changes = self.journal.latest_changes
        is_changing = changes and self.journal.seconds - changes[-1].seconds <= _LOOP_PAUSE_SECONDS
        if is_changing and not self.is_idle and self.operator.fault and self.operator.fault.lag:
            self.server.faults.clear()
            self._wait_for_rest(quiet)

    def _wait_for_rest(self, quiet: float) -> None:
        timing = self.setup.timing
        began = time.monotonic()
        last_activity = began
        last_change = began
        last_pod_start = -math.inf
        cpu_seconds: float | None = None
        while True:
            activity = self.poll(max(_POLL_SECONDS, quiet / 8))
            now = time.monotonic()
            if activity.is_active:
                last_activity = now
                cpu_seconds = None
            else:
                usage = self.operator.programs.usage()
                if cpu_seconds is None:
                    cpu_seconds = usage.seconds
                if usage.is_runnable or abs(usage.seconds - cpu_seconds) > _IDLE_CPU_SHARE * quiet:
                    last_activity = now
                    cpu_seconds = usage.seconds
            if activity.has_changed:
                last_change = now
            if self.operator.is_starting:
                began = now
            if now - last_change >= quiet and self.operator.programs.skip_grace_periods():
                # A program without a handler for SIGTERM would keep its pod terminating long after the step.
                last_activity = now
                last_change = now
            self.is_idle = now - last_activity >= quiet
            self.is_settled = self.is_idle or now - last_change >= timing.busy
            if self.operator.programs.has_starting_pod(min(_POD_SECONDS, timing.recovery)):
                last_pod_start = now
            is_over = self.is_settled and now - last_pod_start >= quiet
            if is_over or now - began > max(_STEP_SECONDS, timing.recovery) + timing.busy:
                return

    def recording(self) -> Recording:
        """Return the server's trace of the run. That has the output of pods, but needs that of a command."""
        start_time = self.journal.start_time
        output = self.journal.output if self.cluster.command else []
        lines = self._section_lines([(start_time + line.seconds, f"{line.text}\n".encode()) for line in output])
        lines[-1:-1] = [note.encode() for note in self.operator.notes]
        return Recording(zlib.compress(b"".join(lines), 1), start_time)

    def _run_script(self, script: str) -> None:
        deadline = time.monotonic() + _COMMAND_SECONDS
        with TemporaryFile() as output:
            environment = os.environ | python_site_variables()
            kubeconfig = self.cluster.server.kubeconfig
            with Command(["/bin/sh", "-c", script], environment, kubeconfig=kubeconfig, output=output) as command:
                while command.poll() is None and time.monotonic() < deadline:
                    self.poll(_POLL_SECONDS)
            if status := command.wait():
                # The end of the output is enough to say why the script has failed.
                output.seek(max(0, output.tell() - 1000))
                raise ExploreError(f"exit status {status}: {output.read().decode(errors='replace').strip()}")
