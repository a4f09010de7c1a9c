"""`ProgramKubelet`, the kubelet that runs a program for each container whose image has one."""

from __future__ import annotations

import asyncio
import logging
import tempfile
import time
from collections.abc import Awaitable, Callable, Iterator, Sequence
from contextlib import suppress
from functools import partial
from pathlib import Path
from typing import Final

from typing_extensions import override

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.status import StatusError, failure
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.scheme.kinds import SERVICE_ACCOUNT
from crdkit.apiserver.resources.core.pod.conditions import is_finished
from crdkit.apiserver.storage.types import Event
from crdkit.simulation import gaps
from crdkit.simulation.kubelet.behavior import Behavior
from crdkit.simulation.kubelet.kubelet import PodKubelet
from crdkit.simulation.kubelet.pod_status import Container, Obstacle, State, back_off, containers_of, grace_period
from crdkit.simulation.kubelet.script import LogEntry, Script
from crdkit.simulation.objects import (
    CLAIM,
    MAX_PROGRAMS,
    NODE,
    WORKLOADS,
    claims_of,
    condition_of,
    integer,
    is_deleted,
    name_of,
    namespace_of,
    uid_of,
)
from crdkit.simulation.programs import volumes
from crdkit.simulation.programs.options import Programs
from crdkit.simulation.programs.process import Context, Process
from crdkit.simulation.programs.sandbox import Sandbox
from crdkit.simulation.programs.services import Services
from crdkit.simulation.programs.variables import Sources
from crdkit.simulation.reconciler import Environment
from crdkit.simulation.recorder import NOT_SIMULATED
from crdkit.simulation.supervision.network import LOOPBACK, Streams, isolation_error

logger = logging.getLogger(__name__)

_START_SECONDS: Final = 60
_RESYNC_SECONDS: Final = 60
_HURRIED_RESTARTS: Final = 4
_MAX_CRASHES: Final = 10
_LIMITATION: Final = (
    "pods get no network and mounts of their own, because user namespaces are unavailable. Each workload runs one "
    "copy on this machine's network, with KUBECONFIG, with mount paths rewritten and without --leader-elect. To get "
    "them in Docker, pass --security-opt seccomp=unconfined --security-opt apparmor=unconfined; on Ubuntu, "
    "run sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0"
)


class ProgramKubelet(PodKubelet):
    """Runs ``programs`` in place of the containers that they match, and simulates the others."""

    def __init__(self, environment: Environment, script: Script, programs: Programs) -> None:
        super().__init__(environment, script)
        self._temporary = tempfile.TemporaryDirectory(
            prefix="pods-", dir=programs.directory, ignore_cleanup_errors=True
        )
        self._directory = Path(self._temporary.name).resolve()
        self._programs, self._hurry = programs, asyncio.Event()
        self._sandboxes: dict[str, Sandbox] = {}
        self._crowded: set[str] = set()
        """The keys of the pods that wait for another program to exit."""
        self._crashes: dict[str, Process] = {}
        self.supervised: list[Process] | None = None
        """If it is a list, it collects the processes of containers that always restart. Those wait for `restart`."""
        self.exited: dict[Process, str] = {}
        """The processes that wait, with the key of their pod."""
        self._restarting: set[Process] = set()
        self.services = Services(self.informers, self._sandboxes, self._has_program)

    @override
    async def start(self) -> None:
        if self._programs.limitation is None:
            self._programs.limitation = ""
            if error := await isolation_error():
                self._programs.limitation = f"{_LIMITATION} (the error was: {error})"
                logger.warning("crdkit: %s", self._programs.limitation)
        await super().start()

    @override
    async def stop(self) -> None:
        await super().stop()
        await asyncio.gather(*(sandbox.close() for sandbox in self._sandboxes.values()))
        self._temporary.cleanup()

    # Pods

    @override
    def on_dependency_event(self, event: Event) -> None:
        super().on_dependency_event(event)
        self.queue.add(*(key for key in self._sandboxes if key.split("/")[-2] == event.key.split("/")[-2]))

    @override
    async def sync_object(self, obj: JsonObject) -> None:
        key = self.key_of(obj)
        if key in self._sandboxes and self._sandboxes[key].uid != uid_of(obj):
            await self._release(key, keep_logs=False)
        await super().sync_object(obj)
        if is_finished(self.objects.at(key) or obj):
            await self._release(key, keep_logs=True)

    @override
    async def sync_absent(self, key: str) -> None:
        await super().sync_absent(key)
        if self.objects.at(key) is None:
            await self._release(key, keep_logs=False)

    async def _release(self, key: str, *, keep_logs: bool) -> None:
        self._crowded.discard(key)
        self.exited = {process: pod for process, pod in self.exited.items() if pod != key}
        if sandbox := self._sandboxes.get(key):
            await sandbox.close()
            if not keep_logs:
                del self._sandboxes[key]
            self.queue.add(*(self._copies(sandbox).keys() - {key}), *self._crowded)

    def _copies(self, sandbox: Sandbox) -> dict[str, Sandbox]:
        """Return the pods that would compete with one for the machine's ports. Only the last runs its programs."""
        shared = self._sandboxes.items() if self._programs.limitation else ()
        return {key: each for key, each in shared if each.workload == sandbox.workload}

    @override
    async def prepare(self, pod: JsonObject) -> Obstacle | None:
        key = self.key_of(pod)
        if key not in self._sandboxes:
            if is_deleted(pod) or not self._has_program(pod):
                return None
            if sum(bool(sandbox.network.holder) for sandbox in self._sandboxes.values()) >= MAX_PROGRAMS:
                return self._wait_for_room(pod)
            await self._create_sandbox(pod)
        sandbox = self._sandboxes[key]
        try:
            await self._update_volumes(pod, sandbox)
            sandbox.fault = ""
        except (OSError, ValueError, StatusError) as error:
            sandbox.fault = getattr(error, "strerror", None) or str(error)  # A temporary name would change the status.
        self.queue.add_after(key, 1 if sandbox.fault else _RESYNC_SECONDS)
        return ("ContainerCreating", sandbox.fault) if sandbox.fault else None

    def _wait_for_room(self, pod: JsonObject) -> Obstacle:
        self._crowded.add(self.key_of(pod))
        gaps.MANY_PROGRAMS.report(self, pod)
        return "ContainerCreating", ""

    async def _create_sandbox(self, pod: JsonObject) -> None:
        key, workload = self.key_of(pod), pod
        for _ in range(2 if pod["spec"]["restartPolicy"] == "Always" else 0):
            workload = self.informers.controller(workload, WORKLOADS) or workload
        sandbox = Sandbox(pod, uid_of(workload), self.address_for(pod), self._programs.api, self._directory)
        self.queue.add(*list(self._copies(sandbox))[-1:])
        self._sandboxes[key] = sandbox
        routes = {route[:2]: partial(self.services.dial, route) for route in self._programs.routes}
        try:
            if not self._programs.limitation:
                await sandbox.isolate(routes, self.services.ports_of(pod))
        except OSError as error:
            await self._release(key, keep_logs=False)
            raise StatusError(failure(500, "InternalError", f"cannot create the pod's network: {error}")) from error

    async def _update_volumes(self, pod: JsonObject, sandbox: Sandbox) -> None:
        containers = [container for container in containers_of(pod) if self._program(pod, container)]
        used = {mount["name"] for container in containers for mount in container.spec.get("volumeMounts", ())}
        claims = {it["name"]: self.informers[CLAIM].get(namespace_of(pod), name) for name, it in claims_of(pod).items()}
        sources = self._sources(pod, sandbox)
        for volume in (volume for volume in pod["spec"].get("volumes", ()) if volume["name"] in used):
            name = volume["name"]
            if volume.keys() & volumes.PROJECTED:
                token = partial(self._token, pod, sandbox)
                sandbox.update_volume(name, await volumes.files_of(volume, sources, token))
            else:
                sandbox.update_volume(name, None, self._directory / uid_of(it) if (it := claims.get(name)) else None)
                if name not in claims and "emptyDir" not in volume:
                    gaps.PROGRAM_VOLUME.report(self, pod)

    async def _token(self, pod: JsonObject, sandbox: Sandbox, projection: JsonObject) -> str:
        name, seconds = json.encode(projection), projection["expirationSeconds"]
        if sandbox.tokens.get(name, (0, ""))[0] <= time.time():
            seconds = 365 * 86400 if seconds == 3607 else seconds  # kube-apiserver extends the default token too.
            spec = {
                "audiences": [projection["audience"]] if "audience" in projection else [],
                "expirationSeconds": seconds,
                "boundObjectRef": {"apiVersion": "v1", "kind": "Pod", "name": name_of(pod), "uid": uid_of(pod)},
            }
            metadata = {"name": pod["spec"].get("serviceAccountName", "default"), "namespace": namespace_of(pod)}
            request = {"metadata": metadata, "spec": spec}
            issued = await self.client.write("create", SERVICE_ACCOUNT, request, self.user(pod), "token")
            sandbox.tokens[name] = time.time() + 0.8 * seconds, issued["status"]["token"]
        return sandbox.tokens[name][1]

    def _sources(self, pod: JsonObject, sandbox: Sandbox) -> Sources:
        address = LOOPBACK if self._programs.limitation else sandbox.address
        status = pod["status"] | self.addresses_of(pod, is_up=False) | {"podIP": address, "podIPs": [{"ip": address}]}
        node = self.informers[NODE].get("", pod["spec"]["nodeName"]) or {"status": {}}
        return Sources(self.cache, pod | {"status": status}, node["status"].get("allocatable", {}))

    @override
    def address_for(self, pod: JsonObject) -> str:
        sandbox = self._sandboxes.get(self.key_of(pod))
        return sandbox.address if sandbox else super().address_for(pod)

    # Containers

    def _program(self, pod: JsonObject, container: Container) -> Sequence[str] | None:
        return next(iter(self.script.programs.newest_first(pod, container.spec)), None)

    def _has_program(self, pod: JsonObject) -> bool:
        return any(self._program(pod, container) for container in containers_of(pod))

    def _runs(self, pod: JsonObject, container: Container) -> list[Process]:
        sandbox = self._sandboxes.get(self.key_of(pod))
        return sandbox.processes.get(container.name, []) if sandbox else []

    @override
    def run_container(self, pod: JsonObject, container: Container, behavior: Behavior) -> State:
        key, program, runs = self.key_of(pod), self._program(pod, container), self._runs(pod, container)
        if (sandbox := self._sandboxes.get(key)) is None:
            waiting = container.state.waiting("ContainerCreating")
            return waiting if program else super().run_container(pod, container, behavior)
        if program and list(self._copies(sandbox))[-1:] not in ([], [key]):
            gaps.SECOND_COPY.report(self, pod)
            program = None
        is_same = bool(program and runs and runs[-1].container["image"] == container.spec["image"])
        if runs and runs[-1].exit_code is None:
            if not is_same:
                runs[-1].stop(grace_period(pod))
        elif program is None:
            sandbox.states.pop(container.name, None)
            return super().run_container(pod, container, behavior)
        state = self._observe(pod, container, sandbox)
        if is_same and state.details.get("exitCode") and len(self._crashes) < _MAX_CRASHES:
            self._crashes[f"{namespace_of(pod)}/{name_of(pod)} container {container.name}"] = runs[-1]
        if state.name == "terminated" and container.restarts_after(state.details["exitCode"] or runs[-1].is_stopping):
            state = state.backing_off()
        if state.name == "waiting" and program:
            if is_same and (due := self._restart_time(key, runs[-1], state)) > self.clock.now():
                state = state._replace(until=due)
            else:
                state = self._launch(pod, container, program, state)
        sandbox.states[container.name] = state._replace(until=float("inf"))
        return state

    def _restart_time(self, key: str, process: Process, state: State) -> float:
        if process in self._restarting:
            return 0
        if process in (self.supervised or ()):
            self.exited[process] = key
            return float("inf")
        # Some operators exit on purpose while they set up their certificates.
        is_hurried = self._hurry.is_set() and not process.exit_code and state.restarts < _HURRIED_RESTARTS
        return 0 if is_hurried else process.exit_time + back_off(state.restarts)

    def restart(self) -> None:
        """Restart the supervised containers that have exited, without a back-off."""
        self._restarting.update(self.exited)
        self.queue.add(*self.exited.values())
        self.exited = {}

    @override
    def stop_container(self, pod: JsonObject, container: Container, behavior: Behavior) -> State:
        if not (runs := self._runs(pod, container)):
            return super().stop_container(pod, container, behavior)
        runs[-1].stop(grace_period(pod))
        state = self._observe(pod, container, self._sandboxes[self.key_of(pod)])
        return state if state.name != "waiting" else state.terminated(runs[-1].exit_code or 0, runs[-1].exit_time)

    def _observe(self, pod: JsonObject, container: Container, sandbox: Sandbox) -> State:
        """Return the state of a container's last process. It is waiting if it has yet to be started."""
        if (state := sandbox.states.get(container.name)) is None:  # The status may be that of a run before a reset.
            return State("waiting", {}, container.state.restarts)
        if state.name != "running":
            return state
        if (process := self._runs(pod, container)[-1]).exit_code is None:
            return state.running(self.clock.now(), is_started=process.is_started, is_ready=process.is_ready)
        return state.terminated(process.exit_code, process.exit_time)

    def _launch(self, pod: JsonObject, container: Container, program: Sequence[str], state: State) -> State:
        key = self.key_of(pod)
        sandbox = self._sandboxes[key]
        if sandbox.fault or any(each.running() for each in self._copies(sandbox).values() if each is not sandbox):
            self._crowded.add(key)
            return state.waiting("ContainerCreating", sandbox.fault)
        if sum(len(each.running()) for each in self._sandboxes.values()) >= MAX_PROGRAMS:
            return state.waiting(*self._wait_for_room(pod))
        self._crowded.discard(key)
        changed = partial(self._on_change, pod)
        context = Context(self._directory, sandbox.network, sandbox.address, self.clock, self._hurry, changed)
        try:
            command, ignored = sandbox.command(program, container.spec, self._sources(pod, sandbox))
            process = Process(command, container.spec, grace_period(pod), context)
        except (OSError, ValueError) as error:
            return state.waiting("CreateContainerConfigError", str(error))
        if ignored:
            self.warn(pod, NOT_SIMULATED, f"{', '.join(ignored)} could load code, so the program does not get that")
        if gaps.PROGRAM_HOOKS.applies(container.spec):
            gaps.PROGRAM_HOOKS.report(self, pod)
        if self.supervised is not None and container.restarts_after(0):
            self.supervised.append(process)
        sandbox.listening.clear()
        sandbox.processes[container.name] = [*self._runs(pod, container)[-1:], process]
        state = state._replace(restarts=state.restarts + (state.last is not None))
        return state.running(self.clock.now(), is_started=process.is_started, is_ready=process.is_ready)

    def _on_change(self, pod: JsonObject, message: str) -> None:
        if message:
            self.warn(pod, "Unhealthy", message)
        else:
            self.queue.add(self.key_of(pod), *self._crowded)

    @override
    def follow_log(self, pod: JsonObject, container: Container, *, previous: bool) -> Iterator[list[LogEntry]]:
        if not (runs := self._runs(pod, container)):
            return super().follow_log(pod, container, previous=previous)
        return runs[0 if previous and container.state.name != "waiting" else -1].follow_log()

    def last_output(self, *, running: bool) -> list[str]:
        """Return the last lines of each program that has crashed, and with ``running`` of those that still run.

        A program that cannot start gets a line with the reason.
        """
        processes = {f"{name} exited with {it.exit_code}": it for name, it in self._crashes.items()}
        for key, sandbox in self._sandboxes.items() if running else ():
            pod = key.removeprefix(self.prefix)
            processes |= {f"{pod} container {it.container['name']} is running": it for it in sandbox.running()}
        texts = {title: b"".join(entry.text for entry in next(it.follow_log())) for title, it in processes.items()}
        tails = {title: text[-4000:].decode(errors="replace").splitlines()[-15:] for title, text in texts.items()}
        tails |= {line: [] for each in self.objects.all() for line in self._obstacles(each)}
        return ["\n    ".join([f"pod {title}", *lines]) for title, lines in tails.items()]

    def _obstacles(self, pod: JsonObject) -> Iterator[str]:
        for container in containers_of(pod):
            reason = (container.state.details or condition_of(pod["status"], "PodScheduled")).get("message")
            if reason and self._program(pod, container) and not container.state.has_run:
                yield f"{namespace_of(pod)}/{name_of(pod)} has not started: {reason}"

    # Connections

    @override
    async def connect(self, pod: JsonObject, port: str) -> Streams:
        sandbox = self._sandboxes.get(self.key_of(pod))
        # Without isolation, the machine's other ports are not the pod's.
        ports = range(2**16) if sandbox and sandbox.network.holder else self.services.ports_of(pod)
        if sandbox and sandbox.running() and integer(port, -1) in ports:
            return await sandbox.network.connect(LOOPBACK, int(port))
        return await super().connect(pod, port)

    async def wait_for_webhooks(self, settle: Callable[[], Awaitable[None]]) -> list[str]:
        """Wait until the programs behind the Services of webhooks accept connections, or no program is running.

        ``settle`` waits for the controllers. Returns a line for each Service that cannot be reached.
        """
        end = time.monotonic() + _START_SECONDS
        self._hurry.set()
        self.queue.add(*self._sandboxes)
        try:
            while True:
                with suppress(ValueError):  # An operator may keep the controllers busy.
                    await settle()
                failures = await self.services.unreachable_webhooks()
                is_starting = any(sandbox.running() for sandbox in self._sandboxes.values()) or self.queue.is_busy
                if not (failures and is_starting) or time.monotonic() > end:
                    return failures
                await asyncio.sleep(0.02)
        finally:
            self._hurry.clear()
