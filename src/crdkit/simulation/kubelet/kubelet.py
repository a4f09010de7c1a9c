"""The kubelet of every Node, which takes pods through their lives without running anything.

Each pass over a pod admits it to its Node, sets up its sandbox, moves its containers to their next states
(`lifecycle`), and reports its status (`pod_status`) and its Events (`events`).
"""

import asyncio
from collections.abc import Iterator, Sequence
from dataclasses import field
from ipaddress import IPv4Network
from itertools import count
from typing import Final, NamedTuple, override

from crdkit.apimachinery.meta.conditions import is_true
from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.scheme.kinds import CONFIG_MAP, SECRET
from crdkit.apiserver.auth.user import User
from crdkit.apiserver.resources.core.pod.conditions import is_finished
from crdkit.apiserver.storage.types import Event
from crdkit.apiserver.trace.entries import Category
from crdkit.simulation.gaps import COMPLETION
from crdkit.simulation.kubelet import admission, checks, dependencies, images, lifecycle, pod_status, simulated
from crdkit.simulation.kubelet.behavior import Behavior
from crdkit.simulation.kubelet.containers import (
    FIELDS,
    Container,
    State,
    WaitingReason,
    containers_of,
    new_image_message,
)
from crdkit.simulation.kubelet.events import PodEvent, container_events
from crdkit.simulation.kubelet.machine import DEFAULT_BEHAVIOR, Machine
from crdkit.simulation.kubelet.nodes import NODE_NAME, node_user
from crdkit.simulation.kubelet.script import ExecHandler, LogEntry
from crdkit.simulation.objects import CLAIM, NODE, POD, controller_of, is_deleted, name_of, seconds_of, uid_of
from crdkit.simulation.placement import NodeUsage, host_ports
from crdkit.simulation.recorder import NOT_SIMULATED, EventSource, MissingRule

# Operators dial these addresses, so they are in a reserved range (RFC 1112) where no real machine is.
_POD_NETWORK: Final = IPv4Network("240.128.0.0/9")
_REJECTION_SECONDS: Final = 1.0
"""How long a workload's pod waits for its rejection. Its controller replaces it, and would otherwise never rest."""
_PROBES: Final = {"startupProbe", "readinessProbe", "livenessProbe"}
_IMAGE_ASSUMPTION: Final = (
    "a container without --exec runs no program; its image counts as pulled, unless the rule or crdkit/simulate "
    'annotation "pending,reason=ImagePullBackOff" says otherwise'
)
_PROBE_ASSUMPTION: Final = 'probes pass without running; the rule or crdkit/simulate annotation "unready" changes that'
_SHUTDOWN_ASSUMPTION: Final = (
    'a deleted pod stops at once; the rule or crdkit/simulate annotation "running,shutdown=30s" changes that'
)


class Obstacle(NamedTuple):
    """Keeps the sandbox of a pod from being set up. It has ``messages`` unless the pod only has to wait."""

    messages: Sequence[str] = ()


@record(frozen=False)
class _PodRecord:
    """The state of an unfinished pod that the kubelet keeps in memory, since the pod's status has no field for it."""

    uid: str
    first_seen: float
    is_admitted: bool = False
    start_time: float | None = None
    """When the containers may start."""
    stop_time: float | None = None
    """When the status may show that the kubelet has stopped the pod's programs."""
    container_start_times: dict[str, float] = field(default_factory=dict)
    """More precise times than the status has, by container name."""
    obstacle: Obstacle | None = None


class PodKubelet(Machine):
    """Reports the status of the pods on every Node that is ready, and completes their deletion."""

    kind, component, field_manager = POD, "kubelet", "kubelet"
    workers = 16
    startup_seconds = 0.0
    """How long a pod without a program takes to start, and the least time that one with a program takes to stop."""

    @override
    def setup(self) -> None:
        self._records: dict[str, _PodRecord] = {}
        self._waiting: dict[str, set[str]] = {}
        """For each waiting pod's key: the storage keys of the objects that it needs."""
        self._addresses = (str(_POD_NETWORK[number % (_POD_NETWORK.num_addresses - 2) + 1]) for number in count())
        self._usage = NodeUsage(self.objects.all())
        self.objects.handlers.append(self._usage.on_change)
        self.watch(NODE, lambda node: self.objects.indexed("node", name_of(node)))
        for kind in (CONFIG_MAP, SECRET, CLAIM):
            self.subscribe(kind.prefix, self.on_dependency_event)
        self.objects.handlers.append(lambda old, new: self.script.note_matches([old] if old and not new else ()))

    @override
    def user(self, obj: JsonObject) -> User:
        return node_user(obj["spec"].get("nodeName", NODE_NAME))  # Some Events are about a workload.

    def on_dependency_event(self, event: Event) -> None:
        """Reconcile the pods that need a ConfigMap, Secret or claim which has changed."""
        self.queue.add(*(key for key, needed in self._waiting.items() if event.key in needed))

    @override
    def is_relevant(self, obj: JsonObject) -> bool:
        node = self.informers[NODE].get("", obj["spec"].get("nodeName", ""))
        return node is not None and is_true(node, "Ready") and (is_deleted(obj) or not is_finished(obj))

    @override
    async def sync_absent(self, key: str) -> None:
        self._records.pop(key, None)
        self._waiting.pop(key, None)

    @override
    async def sync_object(self, obj: JsonObject) -> None:
        if is_finished(obj):
            if obj["metadata"].get("deletionGracePeriodSeconds"):
                await self.delete(POD, obj, gracePeriodSeconds=0, propagationPolicy=None)
            return
        before = list(containers_of(obj))
        if not is_deleted(obj) and any(self._behavior_of(obj, container).outcome == "manual" for container in before):
            return
        if not await self._admit(obj):
            return
        for gap in checks.node_gaps(obj, self.informers, self._usage):
            gap.report(self, obj)
        self._waiting.pop(self.key_of(obj), None)
        has_sandbox = await self._set_up_sandbox(obj, before)
        now = self.clock.now()
        containers = lifecycle.next_containers(obj, before, self, now)
        self._wake_for_next_change(obj, containers, now)
        if self._is_status_due(obj, containers, now):
            addressed = obj | {"status": obj["status"] | self.addresses_of(obj, has_sandbox=has_sandbox)}
            status = pod_status.status_of(addressed, containers, now, has_sandbox=has_sandbox)
            await self.update_status(POD, obj, status)
        self._report_changes(obj, before, containers, now)

    def _record_of(self, pod: JsonObject) -> _PodRecord:
        key = self.key_of(pod)
        if key not in self._records or self._records[key].uid != uid_of(pod):
            self._records[key] = _PodRecord(uid_of(pod), self.clock.now())
        return self._records[key]

    def _is_status_due(self, pod: JsonObject, containers: Sequence[Container], now: float) -> bool:
        """Return whether to report the status of a pod now. A kubelet does not while it starts or stops containers."""
        if lifecycle.is_interrupted(pod, now) and self.has_program(pod):
            # A runtime needs some time even if the programs exit at once. Meanwhile, a controller that has deleted
            # the pod may reconcile again from an outdated cache, and would take an exit for a crash.
            pod_record = self._record_of(pod)
            if pod_record.stop_time is None:
                pod_record.stop_time = now + self.startup_seconds
            if pod_record.stop_time > now:
                self.wake_at(pod, pod_record.stop_time)
                return False
        return lifecycle.is_ending(pod, containers, now) or not self.is_starting_container(pod)

    def _wake_for_next_change(self, pod: JsonObject, containers: Sequence[Container], now: float) -> None:
        self.wake_at(pod, min(container.state.until for container in containers))
        if (deadline := lifecycle.deadline(pod, now)) > now:
            self.wake_at(pod, deadline)

    # Admission

    async def _admit(self, pod: JsonObject) -> bool:
        """Return whether a pod has been admitted to its Node. Fail one that does not fit."""
        node = self.informers[NODE].get("", pod["spec"]["nodeName"])
        if node is None or is_deleted(pod) or self._is_admitted(pod):
            return True
        neighbors = None
        is_checked = is_true(pod, "PodScheduled") and pod["spec"]["schedulerName"] == "default-scheduler"
        # A pod that fits beside all others on its Node also fits beside those that have been admitted.
        if not is_checked and (any(host_ports(pod)) or any(admission.shortages(pod, node, self._usage.beside(pod)))):
            neighbors = list(filter(self._is_admitted, checks.neighbors_of(pod, self.informers)))
        rejection = next(admission.rejections(pod, node, neighbors), None)
        pod_record = self._record_of(pod)
        if rejection is None:
            pod_record.is_admitted = True
            return True
        now = self.clock.now()
        if controller_of(pod) and now < (due := pod_record.first_seen + _REJECTION_SECONDS):
            pod_record.obstacle = Obstacle([rejection.message])
            self.wake_at(pod, due)
            return False
        await self.update_status(POD, pod, pod_status.rejected_status(pod, *rejection, now))
        self.report(pod, PodEvent("Warning", *rejection))
        return False

    def _is_admitted(self, pod: JsonObject) -> bool:
        # Before the first status is stored, another pod may already request the same resources or host ports.
        return "startTime" in pod["status"] or self._record_of(pod).is_admitted

    # The sandbox

    async def _set_up_sandbox(self, pod: JsonObject, containers: Sequence[Container]) -> bool:
        """Set up the volumes and the network of a pod, and return whether it has them."""
        had_sandbox = is_true(pod, "PodReadyToStartContainers")
        obstacle = None
        if not had_sandbox and not any(container.state.has_run for container in containers):
            obstacle = self._start_obstacle(pod, containers)
        if obstacle is None:
            obstacle = await self.prepare(pod)
        self._record_of(pod).obstacle = obstacle
        if obstacle is None:
            return True
        for message in obstacle.messages:
            self.report(pod, PodEvent("Warning", "FailedMount", message))
        return had_sandbox

    def _start_obstacle(self, pod: JsonObject, containers: Sequence[Container]) -> Obstacle | None:
        """Return what keeps a new pod from getting a sandbox, and note which object it waits for."""
        now = self.clock.now()
        if lifecycle.is_ending(pod, containers, now):
            return Obstacle()
        if missing := list(dependencies.missing_for_volumes(pod, self.cache, self.informers)):
            self._waiting[self.key_of(pod)] = {dependency.key for dependency in missing}
            return Obstacle([dependency.message for dependency in missing])
        pending = self._pending_behavior(pod, containers)
        if pending and pending.reason in ("", "ContainerCreating"):
            return Obstacle()
        if self.has_program(pod):
            # A program takes time to start, and clients see its pod as ContainerCreating first.
            return None if "containerStatuses" in pod["status"] else Obstacle()
        pod_record = self._record_of(pod)
        if pod_record.start_time is None:
            pod_record.start_time = now + self.startup_seconds
        if pod_record.start_time > now:
            self.wake_at(pod, pod_record.start_time)
            return Obstacle()
        return None

    def waiting_message(self, pod: JsonObject, container: Container) -> str:
        """Return why a container cannot start, or an empty string. For a volume, only an Event says so."""
        if message := container.state.details.get("message"):
            return str(message)
        obstacle = self._record_of(pod).obstacle
        return "; ".join(obstacle.messages) if obstacle else ""

    # Behaviors

    def is_held(self, pod: JsonObject) -> bool:
        """Return whether a rule or an annotation keeps a pod from starting, or leaves its status to the test."""
        regular = [container for container in containers_of(pod) if container.role == "regular"]
        is_manual = any(self._behavior_of(pod, container).outcome == "manual" for container in regular)
        return is_manual or self._pending_behavior(pod, regular) is not None

    def _pending_behavior(self, pod: JsonObject, containers: Sequence[Container]) -> Behavior | None:
        """Return the behavior of a pod whose regular containers are all pending. It holds back programs too."""
        behaviors = [self._behavior_of(pod, container) for container in containers if container.role == "regular"]
        if all(behavior.outcome == "pending" for behavior in behaviors):
            return behaviors[0]
        return None

    def is_scripted_to_fail(self, pod: JsonObject) -> bool:
        """Return whether a rule or an annotation makes a container of a pod fail or wait, or leaves it to the test."""
        outcomes = {self._behavior_of(pod, container).outcome for container in containers_of(pod)}
        return not outcomes.isdisjoint(("fail", "pending", "manual"))

    def _behavior_of(self, pod: JsonObject, container: Container) -> Behavior:
        """Return how a container behaves. An init container follows only the rules that single it out."""
        if container.role == "regular":
            return self.behavior(pod, self.script.behaviors.newest_first(pod, container.spec))
        rules = (rule for rule in reversed(self.script.behaviors.items) if rule.matcher.matches(pod, container.spec))
        return next((rule.value for rule in rules if not rule.matcher.matches(pod)), DEFAULT_BEHAVIOR)

    # Containers

    def run_container(self, pod: JsonObject, container: Container) -> State:
        """Return the next state of a container that should be running."""
        if not container.state.has_run and (reason := self._waiting_reason(pod, container)):
            return container.state.waiting(*reason)
        if message := self._image_fault(pod, container):  # A client has changed the image.
            return self._stop_for_invalid_image(pod, container, message)
        return self.start_container(pod, container)

    def _image_fault(self, pod: JsonObject, container: Container) -> str:
        """Return the kubelet's message if the name of a container's image is malformed, or an empty string."""
        image = container.spec["image"]
        # The tool ko replaces such a name with that of the image which it builds, and a program stands in for that.
        if image.startswith("ko://") and self.script.programs.newest_first(pod, container.spec):
            return ""
        if message := images.name_fault(image):
            self.note(pod, Category.BLOCKED, f"the container {container.name} cannot start: {message}")
        return message

    def _stop_for_invalid_image(self, pod: JsonObject, container: Container, message: str) -> State:
        state = self.stop_container(pod, container, has_turn=True)
        if state.name == "terminated":
            state = state._replace(last=state.details)
        if state.name != "running":
            state = state.waiting("InvalidImageName", message)
        if container.state.name == "running":
            state = state._replace(stop_message=new_image_message(container.name))
        return state

    def _waiting_reason(self, pod: JsonObject, container: Container) -> WaitingReason | None:
        """Return why a container cannot be created now. An earlier container may still create what it needs."""
        if self._record_of(pod).obstacle:
            return "", ""
        if message := self._image_fault(pod, container):
            return "InvalidImageName", message
        behavior = self._behavior_of(pod, container)
        if behavior.outcome == "pending" and container.role == "regular" and self.is_held(pod):
            return behavior.reason, ""
        if missing := next(dependencies.missing_for_variables(pod, container.spec, self.cache), None):
            self._waiting.setdefault(self.key_of(pod), set()).add(missing.key)
            return "CreateContainerConfigError", missing.message
        if message := checks.user_fault(pod, container.spec):
            return "CreateContainerConfigError", message
        return None

    # A subclass overrides the following methods to run programs.

    def has_program(self, obj: JsonObject) -> bool:
        """Return whether a built-in object is a pod with a program, or a workload whose pods have one."""
        return False

    async def prepare(self, pod: JsonObject) -> Obstacle | None:
        """Set up what the containers of a pod need. Return an obstacle if they have to wait."""
        return None

    def start_container(self, pod: JsonObject, container: Container) -> State:
        """Return the next state of a container that should be running, and has all that it needs."""
        now = self.clock.now()
        start_times = self._record_of(pod).container_start_times
        if not container.state.has_run:
            start_times[container.name] = now
        started = start_times.get(container.name) or seconds_of(pod["status"].get("startTime"))
        behavior = self._behavior_of(pod, container)
        if behavior is DEFAULT_BEHAVIOR:
            self._report_assumptions(pod, container)
        return simulated.next_state(container, behavior, started, now)

    def _report_assumptions(self, pod: JsonObject, container: Container) -> None:
        """Report what is assumed about a container for which no rule or annotation has chosen a behavior."""
        if gap := checks.command_gap(container):
            gap.report(self, pod)
        self.note(pod, Category.ASSUMPTION, _IMAGE_ASSUMPTION)
        if container.spec.keys() & _PROBES:
            self.note(pod, Category.ASSUMED_SUCCESS, _PROBE_ASSUMPTION)

    def skipped_commands(self) -> list[str]:
        """Return the Jobs and pods, such as ``Job a``, whose commands have succeeded without running."""
        return self._recorder.subjects_of(COMPLETION.message)

    def is_starting_container(self, pod: JsonObject) -> bool:
        """Return whether a container of a pod is being launched, or has yet to pass its postStart hook."""
        return False

    def stop_container(self, pod: JsonObject, container: Container, *, has_turn: bool) -> State:
        """Return the next state of a container of a pod that ends. A sidecar gets no signal until it ``has_turn``."""
        behavior = self._behavior_of(pod, container)
        if behavior.shutdown is None and container.state.name == "running" and is_deleted(pod):
            self.note(pod, Category.ASSUMPTION, _SHUTDOWN_ASSUMPTION)
        return simulated.stopping_state(pod, container, behavior, self.clock.now(), has_turn=has_turn)

    def follow_log(self, pod: JsonObject, container: Container, *, previous: bool) -> Iterator[list[LogEntry]]:
        """Yield the log of a container or of its previous run, and from then on whatever has been added."""
        seen = 0
        while True:
            added, seen = self.script.logs.items[seen:], len(self.script.logs.items)
            rules = (rule for rule in added if rule.matcher.matches(pod, container.spec))
            yield [rule.value for rule in rules if rule.value.previous == previous]

    def exec_handler(self, pod: JsonObject, container: Container, command: Sequence[str]) -> ExecHandler | None:
        """Return the function that runs a command in a container, or None if there is none."""
        for words, handler in self.script.commands.newest_first(pod, container.spec):
            if list(command[: len(words)]) == list(words):
                return handler
        return None

    def limitation(self, pod: JsonObject) -> str:
        """Return why commands and the proxy cannot reach the programs of a pod, or an empty string."""
        return ""

    def can_connect(self, pod: JsonObject, port: int) -> bool:
        """Return whether anything stands behind a port at the address of a pod."""
        return port in dict(self.script.ports.newest_first(pod))

    async def open_ports(self, pod: JsonObject) -> set[int]:
        """Return the ports at the address of a pod that accept connections, or that a rule stands in for."""
        return {port for port, _ in self.script.ports.newest_first(pod)}

    async def connect(
        self, pod: JsonObject, port: int, *, from_inside: bool = False
    ) -> tuple[asyncio.StreamReader, asyncio.StreamWriter]:
        """Connect to a port of a pod: at its address, or ``from_inside`` on its loopback as port-forward does.

        Raises `LookupError` or `OSError`.
        """
        for pod_port, local_port in self.script.ports.newest_first(pod):
            if pod_port == port:
                return await asyncio.open_connection("127.0.0.1", local_port)
        message = MissingRule(f"no local port is registered for the port {port}")
        self.warn(pod, NOT_SIMULATED, message)
        raise LookupError(message)

    # Addresses

    def address_for(self, pod: JsonObject) -> str:
        """Return the IP address that a pod has, or else one to give it."""
        free = (address for address in self._addresses if not self.objects.indexed("address", address))
        hosts = self._host_addresses(pod) if pod["spec"].get("hostNetwork") else []
        return pod["status"].get("podIP") or next(iter(hosts), "") or next(free)

    def _host_addresses(self, pod: JsonObject) -> list[str]:
        node = self.informers[NODE].get("", pod["spec"]["nodeName"]) or {"status": {}}
        return [entry["address"] for entry in node["status"].get("addresses", ()) if entry["type"] == "InternalIP"]

    def addresses_of(self, pod: JsonObject, *, has_sandbox: bool) -> JsonObject:
        """Return the addresses to add to the status of a pod: that of its Node, and that of its sandbox."""
        fields: JsonObject = {}
        if hosts := self._host_addresses(pod):
            fields |= {"hostIP": hosts[0], "hostIPs": [{"ip": hosts[0]}]}
        shares_address = pod["spec"].get("hostNetwork") and not self.has_program(pod)
        if "podIP" not in pod["status"] and (has_sandbox or shares_address):
            address = self.address_for(pod)
            fields |= {"podIP": address, "podIPs": [{"ip": address}]}
        return fields

    # Events

    def _report_changes(
        self, pod: JsonObject, before: Sequence[Container], after: Sequence[Container], now: float
    ) -> None:
        if lifecycle.deadline(pod, now) <= now:
            self.report(pod, PodEvent("Normal", **pod_status.DEADLINE_EXCEEDED))
        for old, container in zip(before, after, strict=True):
            for event in container_events(pod, container, old.state):
                self.report(pod, event, container)

    def report(self, pod: JsonObject, event: PodEvent, container: Container | None = None) -> None:
        """Report an Event about a pod, or about one of its containers."""
        source = EventSource(self.component, self.user(pod), pod["spec"]["nodeName"])
        field_path = f"spec.{FIELDS[container.role]}s{{{container.name}}}" if container else ""
        self._recorder.record(pod, *event, source, field_path)
