"""Defines `Simulation`, which assembles a simulated cluster and lets a test control it."""

from __future__ import annotations

import asyncio
from collections.abc import Sequence
from contextlib import suppress
from typing import TYPE_CHECKING, Final, NamedTuple, override

from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.scheme.kinds import MUTATING_WEBHOOKS, VALIDATING_WEBHOOKS
from crdkit.apiserver.controllers.controller import Controller
from crdkit.apiserver.controllers.manager import ControllerSet
from crdkit.apiserver.resources.registry import Registry
from crdkit.apiserver.trace.entries import Category, Note
from crdkit.simulation.cert_manager.controllers import cert_manager
from crdkit.simulation.clock import Clock
from crdkit.simulation.controllers import (
    autoscalers,
    cron_jobs,
    daemon_sets,
    deployments,
    disruption,
    endpoints,
    jobs,
    nodes,
    replica_sets,
    stateful_sets,
    volumes,
)
from crdkit.simulation.gaps import GapReporter, gap_reporters
from crdkit.simulation.informers import Informers
from crdkit.simulation.kubelet import provisioners
from crdkit.simulation.kubelet.behavior import parse_behavior
from crdkit.simulation.kubelet.kubelet import PodKubelet
from crdkit.simulation.kubelet.nodes import NodeKubelet, is_new_cluster
from crdkit.simulation.kubelet.script import ExecHandler, LogEntry, PodMatcher, Script
from crdkit.simulation.objects import NODE
from crdkit.simulation.programs.options import Programs, split_pattern
from crdkit.simulation.reconciler import Environment
from crdkit.simulation.recorder import Recorder
from crdkit.simulation.scheduler.scheduler import Scheduler

if TYPE_CHECKING:
    from crdkit.simulation.programs.programs import RunningPrograms

SETTLE_SECONDS: Final = 30
_MAX_PROBLEMS: Final = 10
_CONTROL_PLANE: Final = (
    deployments.DeploymentController,
    replica_sets.ReplicaSetController,
    replica_sets.ReplicationController,
    stateful_sets.StatefulSetController,
    daemon_sets.DaemonSetController,
    jobs.JobController,
    jobs.OrphanedJobPodController,
    jobs.TimeToLiveController,
    cron_jobs.CronJobController,
    disruption.DisruptionController,
    endpoints.EndpointsController,
    endpoints.EndpointSliceController,
    endpoints.MirroringController,
    volumes.ClaimController,
    volumes.VolumeController,
    volumes.EphemeralVolumeController,
    nodes.NodeLifecycleController,
    nodes.PodEvictionController,
    nodes.UnscheduledPodController,
    autoscalers.AutoscalerController,
    Scheduler,
)


class StillBusy(ValueError):
    """The controllers have not run out of work in time."""


class NotReady(Exception):
    """Programs in pods cannot become ready. The message has the cause and the remedy for each."""


class Checkpoint(NamedTuple):
    """The state of a simulation apart from the stored objects: how far its clock is ahead, and its rules."""

    offset: float
    script: Script


class Simulation:
    """The clock and the rules of a server's simulated cluster. Use it only on the server's event loop.

    A simulated pod takes ``startup_seconds`` to start, and a pod with a program takes at least as long to stop.
    """

    def __init__(self, programs: Programs | None = None, startup_seconds: float = 0) -> None:
        self.startup_seconds = startup_seconds
        self.clock, self.script, self.programs = Clock(), Script(), programs
        if programs:
            for pattern, command in programs.commands:
                image, container = split_pattern(pattern)
                self.script.programs.add(PodMatcher(image=image, container=container), command)
        self.setup_warnings: dict[str, None] = {}
        """The problems of programs at their start, which hold for all tests."""
        self.setup_gaps: dict[str, None] = {}
        """The lines about what the objects of a checkpoint rely on, and is not simulated."""
        self._tolerated: set[str] = set()
        """The subjects of those problems, which are not waited for again."""
        self.has_new_programs = False
        """Whether programs or webhooks have been installed since `wait_until_ready` was last called."""
        self.running: SimulatedCluster | None = None
        self._advancing = asyncio.Lock()

    def cluster(self) -> SimulatedCluster:
        """Return the running controllers. Raises `ValueError` if another server on the same etcd runs them."""
        if self.running is None:
            raise ValueError("the simulation runs on the server that is the elected leader, not on this one")
        return self.running

    async def wait_until_ready(self, *, skip_delays: bool = False) -> None:
        """Wait until programs pass their probes, serve their webhooks and have ended their start-up work.

        With ``skip_delays``, probes do not wait for their initial delay. Raises `NotReady`.
        """
        self.has_new_programs = False
        programs = self.cluster().programs
        problems = await programs.wait_until_ready(self._tolerated, skip_delays=skip_delays) if programs else []
        if any(problem.is_fatal for problem in problems):
            raise NotReady("\n".join(problem.description for problem in problems[:_MAX_PROBLEMS]))
        for problem in problems:
            if problem.subject not in self._tolerated and len(self._tolerated) < _MAX_PROBLEMS:
                self.setup_warnings[problem.description] = None
                self._tolerated.add(problem.subject)

    async def become_ready(self, seconds: float, *, skip_delays: bool = False) -> bool:
        """Wait for the programs' pods, but only briefly for their webhooks. Return whether all work in time."""
        programs = self.cluster().programs
        return programs is None or await programs.become_ready(seconds, skip_delays=skip_delays)

    def webhook_configurations(self) -> list[JsonObject]:
        """Return the mutating and validating webhook configurations in the cluster."""
        informers = self.cluster().environment.informers
        return [*informers[MUTATING_WEBHOOKS].all(), *informers[VALIDATING_WEBHOOKS].all()]

    def note_new_programs(self, objects: Sequence[JsonObject]) -> None:
        """Set `has_new_programs` if some stored objects include a webhook configuration or have a program."""
        programs = self.cluster().programs
        if programs and any("webhooks" in obj or programs.kubelet.has_program(obj) for obj in objects):
            self.has_new_programs = True

    async def wait_for_webhooks(self) -> list[str]:
        """Wait only while programs that serve webhooks are starting. Describe each webhook that does not work."""
        programs = self.cluster().programs
        return [problem.description for problem in await programs.wait_for_webhooks()] if programs else []

    def last_output(self, *, running: bool) -> list[str]:
        """Return the last lines of each program that has crashed, and with ``running`` of those that still run."""
        programs = self.cluster().programs
        return programs.last_output(running=running) if programs else []

    def setup_problems(self) -> list[str]:
        """Return a line for each rule of the checkpoint that has matched no pod, and each bad start of a program."""
        return [*self.unmatched_rules(shared=True), *self.setup_warnings]

    async def closing_notes(self) -> list[Note]:
        """Return the notes that only the end of a test can give, such as those about rules that matched no pod."""
        if self.running is None:
            return []
        await self.running.sync_gaps()
        notes = [Note(Category.UNUSED_RULE, line) for line in self.unmatched_rules(shared=False)]
        notes += [Note(Category.ASSUMPTION, line) for line in self.setup_warnings]
        notes += [Note(Category.LIMITATION, line) for line in self.setup_gaps]
        return [*notes, *self.running.programs.notes()] if self.running.programs else notes

    def logs(self) -> dict[str, list[tuple[float, bytes]]]:
        """Return the output of the programs in pieces with their Unix times, by a file name for each container."""
        return self.running.programs.kubelet.logs.pieces() if self.running and self.running.programs else {}

    async def advance(self, seconds: float) -> None:
        """Move the clock forward, and wait until everything that falls due has happened. Raises `ValueError`."""
        async with self._advancing:
            await self.clock.advance(seconds, self.cluster().drain)
            await self.cluster().drain()

    def add_behavior(self, matcher: PodMatcher, value: str) -> None:
        """Make the matching pods behave as if they had a ``crdkit/simulate`` annotation. Raises `ValueError`."""
        self.script.behaviors.add(matcher, parse_behavior(value))
        self._sync_pods()

    def add_log(self, matcher: PodMatcher, text: str, *, previous: bool) -> None:
        """Append lines to the log of the matching containers, or of their previous run. Raises `ValueError`."""
        data = text.removesuffix("\n").encode() + b"\n"
        self.script.logs.add(matcher, LogEntry(data, self.clock.now(), previous), len(data))
        self.script.logged.set()
        self.script.logged.clear()

    def add_command(self, matcher: PodMatcher, words: Sequence[str], handler: ExecHandler, size: int = 0) -> None:
        """Pass the commands that begin with ``words`` to a handler of about ``size`` bytes. Raises `ValueError`."""
        if isinstance(words, str):
            raise ValueError("the command must be a list of words")  # noqa: TRY004 (reported like other invalid values)
        self.script.commands.add(matcher, (list(words), handler), size)

    def add_port(self, matcher: PodMatcher, port: int, local_port: int) -> None:
        """Forward a port of the matching pods to a port on 127.0.0.1. Raises `ValueError`."""
        if not (0 < port < 2**16 and 0 < local_port < 2**16):
            raise ValueError("a port must be between 1 and 65535")
        self.script.ports.add(matcher, (port, local_port))
        self._sync_services()

    def clear_rules(self) -> None:
        """Remove all behaviors, logs, exec handlers and forwarded ports."""
        self.script.copy_from(Script())
        self._sync_pods()
        self._sync_services()

    def _sync_services(self) -> None:
        if self.running and self.running.programs:
            self.running.programs.service_proxy.queue_all()

    def _sync_pods(self) -> None:
        if self.running:
            self.running.kubelet.queue.add(*map(self.running.kubelet.key_of, self.running.kubelet.objects.all()))

    def unmatched_rules(self, *, shared: bool) -> list[str]:
        """Return a line for each rule that no pod has matched. ``shared`` selects the rules of the checkpoint."""
        self.script.note_matches(pods := self.cluster().kubelet.objects.all())
        unmatched = ((sort, rule) for sort, rule in self.script.rules() if not rule.has_matched)
        lines = (
            f"no pod matched the {sort} rule for {rule.matcher}" for sort, rule in unmatched if rule.is_shared == shared
        )
        containers = [
            spec for pod in pods for field in ("initContainers", "containers") for spec in pod["spec"].get(field, ())
        ]
        images = sorted({container["image"] for container in containers})
        hint = f"; pods have the images {', '.join(images[:8])}" if images else ""
        return [line + hint * ("--exec" in line) for line in dict.fromkeys(lines)]

    def has_matched_program(self) -> bool:
        """Return whether any container so far has matched a rule that runs a program."""
        self.script.note_matches(self.cluster().kubelet.objects.all())
        return any(rule.has_matched for rule in self.script.programs.items)

    def checkpoint(self) -> Checkpoint:
        """Return the state that `roll_back` restores."""
        if self.running and self.programs:  # A reset restores these Events, so they are not reported again.
            self.setup_gaps |= dict.fromkeys(self.running.environment.recorder.gaps())
        script = Script()
        script.copy_from(self.script)
        for _, rule in self.script.rules():
            rule.is_shared = True
        return Checkpoint(self.clock.offset.seconds, script)

    def roll_back(self, checkpoint: Checkpoint) -> None:
        """Restore the clock and the rules. The controllers must not be running."""
        self.clock.offset.seconds = checkpoint.offset
        self.script.copy_from(checkpoint.script)


class SimulatedCluster(ControllerSet):
    """The controllers of a simulation, together with the server's ``built_in`` ones.

    Without built-in controllers, only the kubelet and the provisioners run, for use with a real
    kube-controller-manager and kube-scheduler.
    """

    def __init__(self, simulation: Simulation, registry: Registry, built_in: Sequence[Controller]) -> None:
        self._simulation = simulation
        script = simulation.script
        self.environment = Environment(registry, Informers(registry.cache), Recorder(registry), simulation.clock)
        self.programs: RunningPrograms | None = None
        if simulation.programs:
            from crdkit.simulation.programs import programs  # noqa: PLC0415 (start-up time)

            self.programs = programs.RunningPrograms(self.environment, script, simulation.programs, self._settle)
        self.kubelet: PodKubelet = self.programs.kubelet if self.programs else PodKubelet(self.environment, script)
        self.kubelet.startup_seconds = simulation.startup_seconds
        super().__init__(
            *built_in,
            self.environment.recorder,
            self.kubelet,  # first, because it may yield while it starts, and the others look for a new cluster
            NodeKubelet(self.environment, script),
            provisioners.VolumeProvisioner(self.environment, script),
            provisioners.VolumeReclaimer(self.environment),
            provisioners.LoadBalancerProvisioner(self.environment, script),
        )
        if self.programs:
            self.controllers.append(self.programs.service_proxy)
        if built_in:
            self.controllers += [controller(self.environment) for controller in _CONTROL_PLANE]
            self.controllers += [*gap_reporters(self.environment), *cert_manager(self.environment)]

    @override
    async def start(self) -> None:
        """Start the controllers. On a new cluster, wait until the first Node accepts pods."""
        is_new = is_new_cluster(self.environment.informers[NODE])
        with self._simulation.clock.active():
            await super().start()
        self._simulation.running = self
        for controller in self.controllers if is_new else ():
            if isinstance(controller, NodeKubelet | provisioners.VolumeProvisioner | nodes.NodeLifecycleController):
                await controller.sync()

    @override
    async def drain(self) -> None:
        """Wait until no controller has work, apart from timers and retries. Raises `StillBusy` if that takes long."""
        if self.programs:
            self.programs.kubelet.renew_tokens()
        try:
            async with asyncio.timeout(SETTLE_SECONDS):
                await super().drain()
                while any(controller.queue.is_busy for controller in self.controllers):
                    await super().drain()
        except TimeoutError as error:
            raise StillBusy(f"the simulation was still busy after {SETTLE_SECONDS} seconds") from error

    async def _settle(self) -> None:
        with suppress(StillBusy):  # An operator may keep the controllers busy.
            await self.drain()

    async def sync_gaps(self) -> None:
        """Wait until the gaps that the present objects rely on have been reported."""
        for controller in self.controllers:
            if isinstance(controller, GapReporter):
                await controller.sync()

    async def gaps(self) -> list[str]:
        """Return a line for each object that has relied on something which is not simulated, and each unused rule."""
        await self.sync_gaps()
        return [*self.environment.recorder.gaps(), *self._simulation.unmatched_rules(shared=False)]

    @override
    async def stop(self) -> None:
        self._simulation.running = None
        self._simulation.script.note_matches(self.kubelet.objects.all())
        await super().stop()
        self.environment.informers.stop()
        self._simulation.clock.cancel_all()
