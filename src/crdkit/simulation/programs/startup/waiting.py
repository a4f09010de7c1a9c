"""Waits until programs are ready for a command or a test, or until it is clear that they will not be."""

import asyncio
import time
from collections.abc import Awaitable, Callable, Collection, Iterator
from contextlib import contextmanager
from typing import Final, NamedTuple

from crdkit.simulation.kubelet.containers import Container, containers_of
from crdkit.simulation.programs.containers.process import Process
from crdkit.simulation.programs.kubelet import ProgramKubelet
from crdkit.simulation.programs.startup import activity
from crdkit.simulation.programs.startup.problems import CRASH_LOOP_RESTARTS, SHORT_WAIT, Problem, pod_problems
from crdkit.simulation.programs.startup.webhook_problems import WebhookChecker, api_service_problems
from crdkit.simulation.supervision import usage

MAX_BUSY_SECONDS: Final = 15.0
"""How long to wait for programs that are ready to come to rest."""
MAX_PROGRESS_SECONDS: Final = 120.0
"""How long the work of programs counts as progress towards being ready."""
MAX_SECONDS: Final = 600.0
"""How long the start of further containers counts as progress."""


class _Stage(NamedTuple):
    pod_key: str
    container: str
    restarts: int
    is_ready: bool


class Startup:
    """One wait for the programs of a kubelet. ``settle`` waits until the controllers have nothing to do."""

    def __init__(
        self, kubelet: ProgramKubelet, requests: activity.Requests, settle: Callable[[], Awaitable[None]]
    ) -> None:
        self._kubelet = kubelet
        self._requests = requests
        self._settle = settle
        self._webhooks = WebhookChecker(kubelet)
        self._all_usage = activity.Processes()
        self._healthy_usage = activity.Processes()
        self._began = time.monotonic()
        self._last_progress = self._began
        self._quiet_samples = 0
        self._stages: set[_Stage] = set()
        """The stages that containers have reached so far. Reaching another is progress."""

    async def wait_until_ready(self, tolerated: Collection[str], *, skip_delays: bool) -> list[Problem]:
        """Wait until the programs pass their probes, their webhooks and APIs work, and their start-up has ended.

        Returns the problems that remain, after waiting for as long as they deserve. Warnings about the subjects in
        ``tolerated`` are not waited for.
        """
        with self._starting(skip_delays=skip_delays):
            ready_since = time.monotonic()
            while True:
                problems = await self._problems()
                if not problems and not self._kubelet.sandboxes.running():
                    return []
                awaited = [problem for problem in problems if problem.is_fatal or problem.subject not in tolerated]
                if not self._has_waited_for(awaited):
                    ready_since = time.monotonic()
                    self._quiet_samples = 0  # The programs may have more to do once the problems are solved.
                elif self._is_at_rest() or any(problem.is_fatal for problem in problems):
                    return problems
                elif time.monotonic() > ready_since + MAX_BUSY_SECONDS:
                    description = f"the programs were ready but still busy after {MAX_BUSY_SECONDS:.0f} seconds"
                    return [*problems, Problem(description, 0, is_fatal=False, subject="busy")]
                await self._sample()

    async def become_ready(self, *, skip_delays: bool) -> bool:
        """Wait for the programs' pods, but only briefly for their webhooks and APIs. Return whether all work."""
        with self._starting(skip_delays=skip_delays):
            while problems := await self._problems():
                if not any(pod_problems(self._kubelet)):
                    problems = [problem._replace(wait_seconds=SHORT_WAIT) for problem in problems]
                if self._has_waited_for(problems):
                    return False
                await self._sample()
            return True

    async def wait_for_webhooks(self) -> list[Problem]:
        """Wait only until the webhooks of programs work, or no program is running. Return their problems."""
        with self._starting(skip_delays=True):
            while True:
                await self._settle()
                self._note_stages()
                problems = [problem for problem in await self._webhooks.problems() if problem.is_fatal]
                if not self._kubelet.sandboxes.running() or self._has_waited_for(problems):
                    return problems
                await self._sample()

    async def _problems(self) -> list[Problem]:
        await self._settle()
        self._note_stages()
        problems = list(pod_problems(self._kubelet))
        if any(problem.is_fatal for problem in problems):
            return problems  # These are the cause if a webhook does not work.
        return [*problems, *await self._webhooks.problems(), *api_service_problems(self._kubelet)]

    @contextmanager
    def _starting(self, *, skip_delays: bool) -> Iterator[None]:
        kubelet = self._kubelet
        self._requests.restart()
        kubelet.restarts.is_starting = True
        if skip_delays:
            kubelet.skip_delays.set()
        kubelet.queue.add(*kubelet.sandboxes.open)  # Some may be in a long back-off.
        try:
            yield
        finally:
            kubelet.restarts.is_starting = False
            kubelet.skip_delays.clear()

    async def _sample(self) -> None:
        """Let some time pass, and note what the programs have done in it."""
        await asyncio.sleep(activity.SAMPLE_SECONDS)
        all_pids = [pid for process in self._kubelet.sandboxes.running() for pid in process.pids]
        healthy_pids = [pid for _, _, process in self._healthy_processes() for pid in process.pids]
        measured = await asyncio.to_thread(usage.measure, all_pids)
        self._all_usage.add(measured)
        if len(healthy_pids) < len(all_pids):
            measured = await asyncio.to_thread(usage.measure, healthy_pids)
        self._healthy_usage.add(measured)
        has_requests = self._requests.take_activity()
        self._quiet_samples = 0 if has_requests else self._quiet_samples + 1
        is_launching = any(not process.has_run for _, _, process in self._healthy_processes())
        is_working = has_requests or is_launching or self._healthy_usage.are_busy
        if is_working and time.monotonic() < self._began + MAX_PROGRESS_SECONDS:
            self._last_progress = time.monotonic()

    def _note_stages(self) -> None:
        """Count it as progress if a container has started or become ready, apart from in a crash loop."""
        for key, container, process in self._healthy_processes():
            stage = _Stage(key, container.name, container.state.restarts, process.is_ready)
            if stage not in self._stages and time.monotonic() < self._began + MAX_SECONDS:
                self._stages.add(stage)
                self._last_progress = time.monotonic()

    def _healthy_processes(self) -> Iterator[tuple[str, Container, Process]]:
        """Yield the processes that are not in a crash loop, each with its pod's key. Their work may solve a problem."""
        for key, sandbox in self._kubelet.sandboxes.open.items():
            if (pod := self._kubelet.objects.at(key)) is None:
                continue
            for container in containers_of(pod):
                runs = sandbox.containers.get(container.name)
                if runs and runs.running and container.state.restarts <= CRASH_LOOP_RESTARTS:
                    yield key, container, runs.running

    def _has_waited_for(self, problems: list[Problem]) -> bool:
        """Return whether nothing has made progress for as long as any of some problems is worth waiting for."""
        idle_seconds = time.monotonic() - self._last_progress
        return all(idle_seconds >= problem.wait_seconds for problem in problems)

    def _is_at_rest(self) -> bool:
        return self._quiet_samples >= activity.QUIET_SAMPLES and not self._all_usage.are_busy
