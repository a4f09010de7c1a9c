"""`ProgramKubelet`, the kubelet that runs a program for each container whose image has one.

An operator behaves as in a cluster only if it gets its pod's variables, volumes, token and restarts. crdkit runs no
images, so ``--exec`` names a local program to run in place of one. `PodKubelet` still decides when a container starts
and stops. This subclass carries that out in the pod's sandbox, and leaves the other containers simulated.
"""

import asyncio
from collections.abc import Iterator, Sequence
from functools import partial
from itertools import takewhile
from typing import Final, override

from crdkit.apimachinery.meta.status import StatusError
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.scheme.kinds import SERVICE_ACCOUNT, find_kind
from crdkit.apiserver.resources.core.pod.conditions import is_finished
from crdkit.apiserver.storage.types import Event
from crdkit.simulation import gaps
from crdkit.simulation.kubelet.containers import Container, State, WaitingReason, containers_of, grace_period
from crdkit.simulation.kubelet.events import PodEvent
from crdkit.simulation.kubelet.kubelet import Obstacle, PodKubelet
from crdkit.simulation.kubelet.script import ExecHandler, ExecSession, LogEntry, Script, Stream
from crdkit.simulation.objects import (
    CLAIM,
    MAX_PROGRAMS,
    NODE,
    POD,
    SERVICE,
    TRUST_BUNDLE,
    claims_of,
    is_active,
    is_deleted,
    name_of,
    namespace_of,
    uid_of,
)
from crdkit.simulation.programs import omissions
from crdkit.simulation.programs.containers.actions import ActionTarget
from crdkit.simulation.programs.containers.container import ProgramContainer
from crdkit.simulation.programs.containers.output import FinishedOutputs, Logs
from crdkit.simulation.programs.containers.process import Context, Process
from crdkit.simulation.programs.containers.restarts import Restarts
from crdkit.simulation.programs.crashes import Crashes
from crdkit.simulation.programs.sandboxes.pool import SandboxPool
from crdkit.simulation.programs.sandboxes.sandbox import Sandbox
from crdkit.simulation.programs.sandboxes.variables import Sources, with_expanded_probes
from crdkit.simulation.reconciler import Environment
from crdkit.simulation.supervision.network import Streams

_NETWORK_POLICY: Final = find_kind("networking.k8s.io/v1", "NetworkPolicy")
_RETRY_SECONDS: Final = 1
_RESYNC_SECONDS: Final = 60
"""How often the volumes of a pod are updated, so that its tokens are renewed."""
_CONTAINER_STATUSES: Final = ("initContainerStatuses", "containerStatuses")


class ProgramKubelet(PodKubelet):
    """Runs the programs in a script in place of the containers that they match, and simulates the others."""

    def __init__(self, environment: Environment, script: Script, sandboxes: SandboxPool) -> None:
        self.sandboxes = sandboxes
        self.restarts = Restarts()
        self.crashes = Crashes()
        self.logs = Logs()
        self.skip_delays = asyncio.Event()
        """Set while readiness and startup probes need not wait for their initial delay."""
        self._finished_outputs = FinishedOutputs()
        super().__init__(environment, script)

    @override
    def setup(self) -> None:
        super().setup()
        self.watch(_NETWORK_POLICY, lambda policy: self._pods_with_sandbox(namespace_of(policy)))
        self.subscribe(TRUST_BUNDLE.prefix, lambda _event: self.queue.add(*self.sandboxes.open))

    @override
    async def start(self) -> None:
        await self.sandboxes.start()
        await super().start()

    @override
    async def stop(self) -> None:
        await super().stop()
        await self.sandboxes.stop()

    def program_for(self, pod: JsonObject, container: JsonObject) -> Sequence[str] | None:
        """Return the command that runs in place of a container, unless a behavior rule names that container."""
        program = next(iter(self.script.programs.newest_first(pod, container)), None)
        if program is None:
            return None
        for rule in self.script.behaviors.items:
            if rule.matcher.container is not None and rule.matcher.matches(pod, container):
                return None
        return program

    def program_containers(self, pod: JsonObject) -> list[JsonObject]:
        """Return the containers in a pod's spec for which a program runs."""
        return [container.spec for container in containers_of(pod) if self.program_for(pod, container.spec)]

    @override
    def has_program(self, obj: JsonObject) -> bool:
        if obj["kind"] == POD.kind:
            return bool(self.program_containers(obj))
        if "template" not in obj.get("spec", ()):
            return False
        template = obj["spec"]["template"]
        metadata = template["metadata"] | {"name": name_of(obj), "namespace": namespace_of(obj)}
        return bool(self.program_containers({"metadata": metadata, "spec": template["spec"], "status": {}}))

    # Pods

    @override
    def on_dependency_event(self, event: Event) -> None:
        super().on_dependency_event(event)
        namespace = event.key.split("/")[-2]
        self.queue.add(*map(self.key_of, self._pods_with_sandbox(namespace)))

    def _pods_with_sandbox(self, namespace: str) -> list[JsonObject]:
        pods = map(self.objects.at, self.sandboxes.open)
        return [pod for pod in pods if pod and namespace_of(pod) == namespace]

    @override
    async def sync_object(self, obj: JsonObject) -> None:
        key = self.key_of(obj)
        sandbox = self.sandboxes.get(key)
        if sandbox and sandbox.uid != uid_of(obj):
            await self._release(key, keep_output=False)
        if self.sandboxes.get(key) is None and self._has_lost_sandbox(obj):
            # As on a kubelet, the init containers run again, since the files that they wrote are gone.
            status = {name: value for name, value in obj["status"].items() if name not in _CONTAINER_STATUSES}
            obj = await self.update_status(POD, obj, status)
        await super().sync_object(obj)
        if is_finished(self.objects.at(key) or obj):
            await self._release(key, keep_output=True)

    def _has_lost_sandbox(self, pod: JsonObject) -> bool:
        """Return whether the status of a pod without a sandbox is that of its programs before a reset."""
        if not is_active(pod) or pod["spec"]["restartPolicy"] != "Always" or self.is_held(pod):
            return False
        started = [container for container in containers_of(pod) if container.state.has_run]
        return bool(started and self.program_containers(pod))

    @override
    async def sync_absent(self, key: str) -> None:
        await super().sync_absent(key)
        if self.objects.at(key) is None:
            await self._release(key, keep_output=False)

    async def _release(self, key: str, *, keep_output: bool) -> None:
        self.restarts.forget(key)
        self.queue.add(*await self.sandboxes.release(key, keep_output=keep_output))

    @override
    async def prepare(self, pod: JsonObject) -> Obstacle | None:
        key = self.key_of(pod)
        if key not in self.sandboxes.open:
            if is_deleted(pod) or not self.program_containers(pod):
                return None
            if len(self.sandboxes.open) >= MAX_PROGRAMS:
                self._wait_for_room(pod)
                return Obstacle()
            self.queue.add(*self.sandboxes.create(key, pod, self.address_for(pod)))
            if any(container.role == "init" and container.state.has_run for container in containers_of(pod)):
                gaps.LOST_INIT.report(self, pod)  # The API does not let their status go back.
        sandbox = self.sandboxes.open[key]
        policies = self.informers[_NETWORK_POLICY].in_namespace(namespace_of(pod))
        containers = self.program_containers(pod)
        for gap in omissions.gaps_of(pod, containers, policies, self.sandboxes.isolation):
            gap.report(self, pod)
        try:
            await sandbox.open(pod)
            await self._update_volumes(pod, sandbox)
        except (OSError, ValueError, StatusError) as error:
            sandbox.fault = getattr(error, "strerror", None) or str(error)  # A temporary name would change the status.
            self.queue.add_after(key, _RETRY_SECONDS)
            return Obstacle([sandbox.fault])
        sandbox.fault = ""
        self.queue.add_after(key, _RESYNC_SECONDS)
        return None

    def _wait_for_room(self, pod: JsonObject) -> None:
        self.sandboxes.waiting[self.key_of(pod)] = None
        gaps.MANY_PROGRAMS.report(self, pod)

    async def _update_volumes(self, pod: JsonObject, sandbox: Sandbox) -> None:
        containers = self.program_containers(pod)
        used = {mount["name"] for container in containers for mount in container.get("volumeMounts", ())}
        volumes = [volume for volume in pod["spec"].get("volumes", ()) if volume["name"] in used]
        claim_directories = {}
        for name, volume in claims_of(pod).items():
            if claim := self.informers[CLAIM].get(namespace_of(pod), name):
                claim_directories[volume["name"]] = self.sandboxes.directory / uid_of(claim)
        sources = self._sources(pod, sandbox)
        request_token = partial(self._request_token, pod)
        for message in await sandbox.volumes.update(volumes, claim_directories, sources, request_token):
            self.report(pod, PodEvent("Warning", "FailedMount", message))

    def renew_tokens(self) -> None:
        """Queue the pods whose tokens are due. Timers would do that too often for a clock that advances by months."""
        now = self.clock.now()
        self.queue.add(*(key for key, sandbox in self.sandboxes.open.items() if sandbox.volumes.has_old_token(now)))

    async def _request_token(self, pod: JsonObject, audiences: list[str], seconds: int) -> str:
        bound_object = {"apiVersion": "v1", "kind": "Pod", "name": name_of(pod), "uid": uid_of(pod)}
        request = {
            "metadata": {"name": pod["spec"].get("serviceAccountName", "default"), "namespace": namespace_of(pod)},
            "spec": {"audiences": audiences, "expirationSeconds": seconds, "boundObjectRef": bound_object},
        }
        issued = await self.client.write("create", SERVICE_ACCOUNT, request, self.user(pod), "token")
        return str(issued["status"]["token"])

    def _sources(self, pod: JsonObject, sandbox: Sandbox) -> Sources:
        address = sandbox.own_address()
        status = pod["status"] | self.addresses_of(pod, has_sandbox=False)
        status |= {"podIP": address, "podIPs": [{"ip": address}]}
        node = self.informers[NODE].get("", pod["spec"]["nodeName"]) or {"status": {}}
        services = list(filter(None, [self.informers[SERVICE].get("default", "kubernetes")]))
        if pod["spec"].get("enableServiceLinks", True):
            services += self.informers[SERVICE].in_namespace(namespace_of(pod))
        return Sources(self.cache, pod | {"status": status}, node["status"].get("allocatable", {}), services)

    @override
    def address_for(self, pod: JsonObject) -> str:
        if sandbox := self.sandboxes.get(self.key_of(pod)):
            return sandbox.address
        if self.program_containers(pod):  # Programs cannot share the Node's network.
            pod = pod | {"spec": pod["spec"] | {"hostNetwork": False}}
        return super().address_for(pod)

    # Containers

    def runs_of(self, pod: JsonObject, name: str) -> ProgramContainer | None:
        """Return the runs of the program in a pod's container, or None if there have been none."""
        sandbox = self.sandboxes.get(self.key_of(pod))
        runs = sandbox.containers.get(name) if sandbox and sandbox.uid == uid_of(pod) else None
        return runs if runs and runs.current else None

    @override
    def start_container(self, pod: JsonObject, container: Container) -> State:
        key = self.key_of(pod)
        program = self.program_for(pod, container.spec)
        sandbox = self.sandboxes.open.get(key)
        if program and sandbox is None:
            return container.state.waiting()
        if program and sandbox and sandbox.is_superseded():
            gaps.SECOND_COPY.report(self, pod)
            program = None
        if sandbox is None or program is None:
            return self._simulate(pod, container)
        if container.name not in sandbox.containers:
            restart_time = partial(self.restarts.restart_time, key)
            sandbox.containers[container.name] = ProgramContainer(restart_time, container.state.restarts)
        launch = partial(self._launch, pod, container, program, sandbox)
        return sandbox.containers[container.name].run(container, grace_period(pod), self.clock.now(), launch)

    def _simulate(self, pod: JsonObject, container: Container) -> State:
        """Return the state of a container without a program, after stopping one that it has had."""
        runs = self.runs_of(pod, container.name)
        if runs and runs.running:
            return runs.stop(container, grace_period(pod))
        if sandbox := self.sandboxes.get(self.key_of(pod)):
            sandbox.containers.pop(container.name, None)
        return super().start_container(pod, container)

    @override
    def is_starting_container(self, pod: JsonObject) -> bool:
        sandbox = self.sandboxes.open.get(self.key_of(pod))
        return sandbox is not None and any(not process.has_passed_post_start for process in sandbox.running())

    @override
    def stop_container(self, pod: JsonObject, container: Container, *, has_turn: bool) -> State:
        if runs := self.runs_of(pod, container.name):
            return runs.stop(container, grace_period(pod), has_turn=has_turn)
        return super().stop_container(pod, container, has_turn=has_turn)

    def _check_target(self, pod: JsonObject, container: Container, sandbox: Sandbox) -> None:
        """Raise `ValueError` if an ephemeral container must share the processes of a program that is not running."""
        target = container.spec.get("targetContainerName")
        if not target or not self.sandboxes.is_isolated or sandbox.running_container(target):
            return
        if any(spec["name"] == target for spec in self.program_containers(pod)):
            raise ValueError(f"unable to find target container {target}")

    def _launch(
        self, pod: JsonObject, container: Container, program: Sequence[str], sandbox: Sandbox
    ) -> Process | WaitingReason:
        # A kubelet starts one container after another, and waits for the hook of each.
        is_hook_running = any(process.awaits_post_start for process in sandbox.running())
        if sandbox.fault or sandbox.must_wait() or is_hook_running or _is_status_behind(pod, container):
            return "", ""
        if len(self.sandboxes.running()) >= MAX_PROGRAMS:
            self._wait_for_room(pod)
            return "", ""
        self.sandboxes.waiting.pop(self.key_of(pod), None)
        try:
            self._check_target(pod, container, sandbox)
            launch = sandbox.launch(program, container.spec, self._sources(pod, sandbox))
            spec = with_expanded_probes(container.spec)
        except (OSError, ValueError) as error:
            self.queue.add_after(self.key_of(pod), _RETRY_SECONDS)
            return "CreateContainerConfigError", str(error)
        target = ActionTarget(spec, sandbox.address, sandbox.connect, partial(self._run_action, pod, container))
        on_change = partial(self._on_change, pod)
        report = partial(self.report, pod, container=container)
        will_restart = container.restarts_after(1)
        context = Context(target, grace_period(pod), will_restart, self.clock, self.skip_delays, on_change, report)
        process = Process(launch, context)
        # A file name has at most 255 bytes.
        self.logs.add(f"{namespace_of(pod)}_{name_of(pod)[-100:]}_{container.name}.log", process.output)
        if self.restarts.supervised is not None and container.restarts_after(0):
            self.restarts.supervised.append(process)
        return process

    def _on_change(self, pod: JsonObject, process: Process) -> None:
        self.queue.add(self.key_of(pod))
        # A program that a probe or hook has stopped may take its whole grace period to exit.
        if process.stop_reason or (process.exit_code and not process.is_stopping):
            self.crashes.add(pod, process)
        if process.exit_code is not None:
            self._finished_outputs.add(process.output)
            self.queue.add(*self.sandboxes.affected_by_exit())

    async def _run_action(self, pod: JsonObject, container: Container, command: Sequence[str], output: Stream) -> int:
        """Run the command of a probe or hook. Without namespaces, one that has no rule succeeds without running."""
        handler = self.exec_handler(self.objects.at(self.key_of(pod)) or pod, container, command)
        if handler is None:
            gaps.SHARED_COMMAND.report(self, pod)
            return 0
        return await handler(ExecSession(pod, container.name, command, None, output, output))

    # Logs and connections

    @override
    def follow_log(self, pod: JsonObject, container: Container, *, previous: bool) -> Iterator[list[LogEntry]]:
        runs = self.runs_of(pod, container.name)
        if runs is None or runs.current is None:
            return super().follow_log(pod, container, previous=previous)
        if previous and container.state.name != "waiting" and runs.previous:
            return runs.previous.output.follow()
        return runs.current.output.follow()

    @override
    def exec_handler(self, pod: JsonObject, container: Container, command: Sequence[str]) -> ExecHandler | None:
        if handler := super().exec_handler(pod, container, command):
            return handler
        runs = self.runs_of(pod, container.name)
        return runs.current.execute if runs and runs.current and self.sandboxes.is_isolated else None

    @override
    def limitation(self, pod: JsonObject) -> str:
        if self.sandboxes.is_isolated or not self.program_containers(pod):
            return ""
        return "a program can be reached like this only with Linux user namespaces"

    @override
    def can_connect(self, pod: JsonObject, port: int) -> bool:
        has_network = self.sandboxes.is_isolated and self.key_of(pod) in self.sandboxes.open
        return has_network or super().can_connect(pod, port)

    @override
    async def open_ports(self, pod: JsonObject) -> set[int]:
        ports = await super().open_ports(pod)
        if sandbox := self.sandboxes.open.get(self.key_of(pod)):
            ports |= await sandbox.open_ports()
        return ports

    @override
    async def connect(self, pod: JsonObject, port: int, *, from_inside: bool = False) -> Streams:
        sandbox = self.sandboxes.open.get(self.key_of(pod))
        if sandbox is None or super().can_connect(pod, port) or not sandbox.exposes(pod, port):
            return await super().connect(pod, port)
        if from_inside:
            return await sandbox.connect_inside(port)
        return await sandbox.connect(sandbox.address, port)


def _is_status_behind(pod: JsonObject, container: Container) -> bool:
    """Return whether the status of a pod has yet to show that a container may start for the first time.

    A kubelet reports that an init container has finished before it starts the next container.
    """
    if container.state.has_run or container.role == "ephemeral":
        return False
    earlier = takewhile(lambda other: other.name != container.name, containers_of(pod))
    return any(other.holds_back_others for other in earlier)
