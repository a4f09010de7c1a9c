"""The kubelet of every Node, which reports the status of pods without running anything."""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Iterable, Iterator, Sequence
from functools import cache
from ipaddress import IPv4Network
from itertools import count
from typing import Final, TypeAlias

from typing_extensions import override

from crdkit.apimachinery.gocompat import fmt, json
from crdkit.apimachinery.meta.conditions import is_true
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.scheme.kinds import CONFIG_MAP, SECRET
from crdkit.apiserver.auth.user import User
from crdkit.apiserver.resources.core.pod.conditions import is_finished
from crdkit.apiserver.storage.types import Event
from crdkit.simulation import gaps
from crdkit.simulation.kubelet import checks, pod_status
from crdkit.simulation.kubelet.behavior import Behavior
from crdkit.simulation.kubelet.containers import Container, State, WaitingReason, containers_of
from crdkit.simulation.kubelet.machine import DEFAULT_BEHAVIOR, Machine
from crdkit.simulation.kubelet.nodes import NODE_NAME, node_user
from crdkit.simulation.kubelet.pod_status import Reference, deadline
from crdkit.simulation.kubelet.script import ExecHandler, LogEntry
from crdkit.simulation.objects import (
    CLAIM,
    NODE,
    POD,
    claims_of,
    is_deleted,
    name_of,
    namespace_of,
    seconds_of,
    uid_of,
)
from crdkit.simulation.recorder import NOT_SIMULATED

# Operators dial these addresses, so they are in a reserved range (RFC 1112) where no real machine is.
_POD_NETWORK: Final = IPv4Network("240.128.0.0/9")
_Decode: TypeAlias = Callable[[bytes], JsonObject]


def _held_back(behaviors: Sequence[Behavior]) -> WaitingReason | None:
    """Return why a pod waits if its regular containers are all pending, which also holds back the others."""
    is_held = all(behavior.outcome == "pending" for behavior in behaviors)
    return (behaviors[0].reason or "ContainerCreating", "") if is_held else None


class PodKubelet(Machine):
    """Reports the status of the pods on every Node that is ready, and completes their deletion."""

    kind, component, field_manager = POD, "kubelet", "kubelet"
    workers = 16
    startup_seconds = 0.0
    """How long a pod without a program takes to start."""

    @override
    def setup(self) -> None:
        self._started: dict[str, dict[str, float]] = {}
        """For each running pod's key: more precise start times than its status has, by container name."""
        self._starting: dict[str, tuple[str, float]] = {}
        """For each pod's key: its UID, and the time at which its containers may start."""
        self._waiting: dict[str, set[str]] = {}
        """For each waiting pod's key: the storage keys of the objects that it needs."""
        self._addresses = (str(_POD_NETWORK[number % (_POD_NETWORK.num_addresses - 2) + 1]) for number in count())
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
        self._started.pop(key, None)
        self._starting.pop(key, None)
        self._waiting.pop(key, None)

    @override
    async def sync_object(self, obj: JsonObject) -> None:
        if is_finished(obj):
            if obj["metadata"].get("deletionGracePeriodSeconds"):
                await self.delete(POD, obj, gracePeriodSeconds=0, propagationPolicy=None)
            return
        now, containers = self.clock.now(), list(containers_of(obj))
        behaviors = {container.name: self._behavior_of(obj, container) for container in containers}
        if any(behavior.outcome == "manual" for behavior in behaviors.values()) and not is_deleted(obj):
            return
        for gap in checks.node_gaps(obj, self.informers):
            gap.report(self, obj)
        self._waiting.pop(self.key_of(obj), None)
        decode = cache(json.decode)  # A pod can refer to one large object many times.
        waiting_reason = None
        if not any(container.state.has_run for container in containers):
            regular = [behaviors[container["name"]] for container in obj["spec"]["containers"]]
            waiting_reason = self._volume_waiting_reason(obj, decode) or _held_back(regular) or self._start_up(obj, now)

        def run(container: Container) -> State:
            if not container.state.has_run and (cause := self._container_waiting_reason(obj, container.spec, decode)):
                return container.state.waiting(*cause)
            return self.run_container(obj, container, behaviors[container.name])

        phase, states = pod_status.next_states(
            obj,
            waiting_reason or await self.prepare(obj),
            now,
            run=run,
            stop=lambda container: self.stop_container(obj, container, behaviors[container.name]),
        )
        end = float("inf") if is_deleted(obj) or deadline(obj, now) <= now else deadline(obj, now)
        self.wake_at(obj, min(end, *(state.until for state in states.values())))
        is_up = any(state.name == "running" or state.last for state in states.values())
        addressed = obj | {"status": obj["status"] | self.addresses_of(obj, is_up=is_up)}
        await self.update_status(POD, obj, pod_status.status_of(addressed, phase, states, now))
        for container in containers:
            self._report(obj, container, states[container.name])

    def _start_up(self, pod: JsonObject, now: float) -> WaitingReason | None:
        """Return a reason to wait until `startup_seconds` have passed since a pod could first be started."""
        if not self.startup_seconds or self.has_program(pod):
            return None
        uid, due = self._starting.get(self.key_of(pod), ("", now))
        if uid != uid_of(pod):
            due = now + self.startup_seconds
            self._starting[self.key_of(pod)] = (uid_of(pod), due)
        if due <= now:
            return None
        self.wake_at(pod, due)
        return "ContainerCreating", ""

    def is_held(self, pod: JsonObject) -> bool:
        """Return whether a rule or an annotation keeps a pod from starting, or leaves its status to the test."""
        regular = [container for container in containers_of(pod) if container.role == "regular"]
        behaviors = [self._behavior_of(pod, container) for container in regular]
        return any(behavior.outcome == "manual" for behavior in behaviors) or _held_back(behaviors) is not None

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

    # Containers. A subclass overrides these methods to run programs.

    def has_program(self, obj: JsonObject) -> bool:
        """Return whether a built-in object is a pod with a program, or a workload whose pods have one."""
        return False

    async def prepare(self, pod: JsonObject) -> WaitingReason | None:
        """Set up what the containers of a pod need. Return a reason if they have to wait."""
        return None

    def run_container(self, pod: JsonObject, container: Container, behavior: Behavior) -> State:
        """Return the next state of a container that should be running."""
        now, times = self.clock.now(), self._started.setdefault(self.key_of(pod), {})
        if not container.state.has_run:
            times[container.name] = now
        started = times.get(container.name) or seconds_of(pod["status"].get("startTime"))
        state = pod_status.next_state(container, behavior, started, now)
        if behavior is DEFAULT_BEHAVIOR and container.role == "regular" and container.policy != "Always":
            gaps.COMPLETION.report(self, pod)
        return state

    def stop_container(self, pod: JsonObject, container: Container, behavior: Behavior) -> State:
        """Return the next state of a container that should stop."""
        return pod_status.stopping_state(pod, container, behavior, self.clock.now())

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
        self.warn(pod, NOT_SIMULATED, message := f"no local port is registered for the port {port}")
        raise LookupError(message)

    def address_for(self, pod: JsonObject) -> str:
        """Return the IP address that a pod has, or else one to give it."""
        free = (address for address in self._addresses if not self.objects.indexed("address", address))
        hosts = self._host_addresses(pod) if pod["spec"].get("hostNetwork") else []
        return pod["status"].get("podIP") or next(iter(hosts), "") or next(free)

    def _volume_waiting_reason(self, pod: JsonObject, decode: _Decode) -> WaitingReason | None:
        """Return why the volumes of a pod cannot be mounted, and note which object the pod needs."""
        namespace = namespace_of(pod)
        for name, volume in claims_of(pod).items():
            claim = self.informers[CLAIM].get(namespace, name)
            message = f"PVC {namespace}/{name} is not bound"
            if claim and claim["status"].get("phase") == "Bound":
                message = checks.mount_fault(pod["spec"], volume["name"], claim)
            if message:
                self._waiting[self.key_of(pod)] = {f"{CLAIM.prefix}{namespace}/{name}"}
                return "ContainerCreating", message
        return self._missing_reference(pod, pod_status.volume_references(pod["spec"]), decode)

    def _container_waiting_reason(
        self, pod: JsonObject, container: JsonObject, decode: _Decode
    ) -> WaitingReason | None:
        """Return why a container cannot be created now. An earlier container may still create what it needs."""
        image = container["image"]
        # The tool ko replaces such a name with that of the image which it builds, and a program stands in for that.
        is_built = image.startswith("ko://") and self.script.programs.newest_first(pod, container)
        if not is_built and (fault := checks.image_fault(image)):
            return fault
        missing = self._missing_reference(pod, pod_status.variable_references(container), decode)
        return missing or checks.user_fault(pod["spec"], container)

    def _missing_reference(
        self, pod: JsonObject, references: Iterable[Reference], decode: _Decode
    ) -> WaitingReason | None:
        """Return a reason to wait if a ConfigMap, Secret or key is missing, and note that the pod needs it."""
        namespace = namespace_of(pod)
        for kind, name, keys, reason in references:
            if name == "kube-root-ca.crt" and keys == ["ca.crt"]:  # Every pod mounts it, even if it is not published.
                continue
            needed = f"{(SECRET if kind == SECRET.kind else CONFIG_MAP).prefix}{namespace}/{name}"
            message = f"{kind.lower()} {fmt.quote(name)} not found"
            if entry := self.cache.get(needed):
                source = decode(entry.value) if keys else {}
                binary = source.get("binaryData", ()) if reason == "ContainerCreating" else ()  # only in volumes
                missing = set(keys).difference(source.get("data", ()), binary)
                message = f"couldn't find key {min(missing)} in {kind} {namespace}/{name}" if missing else ""
            if message:
                self._waiting.setdefault(self.key_of(pod), set()).add(needed)
                return reason, message
        return None

    def _host_addresses(self, pod: JsonObject) -> list[str]:
        node = self.informers[NODE].get("", pod["spec"]["nodeName"]) or {"status": {}}
        return [entry["address"] for entry in node["status"].get("addresses", ()) if entry["type"] == "InternalIP"]

    def addresses_of(self, pod: JsonObject, *, is_up: bool) -> JsonObject:
        """Return the addresses to add to the status of a pod: those of its Node, and its own once it ``is_up``."""
        addresses = {"host": self._host_addresses(pod)}
        if is_up and "podIP" not in pod["status"]:
            addresses["pod"] = [self.address_for(pod)]
        fields = ({f"{name}IP": ips[0], f"{name}IPs": [{"ip": ips[0]}]} for name, ips in addresses.items() if ips)
        return {name: value for mapping in fields for name, value in mapping.items()}

    def _report(self, pod: JsonObject, container: Container, state: State) -> None:
        name, reason, message = container.name, state.details.get("reason"), state.details.get("message")
        if is_deleted(pod):
            if container.state.name == "running":
                self.notify(pod, "Killing", f"Stopping container {name}")
            return
        if (state.name == "running" or state.last) and not container.state.has_run:
            self.notify(pod, "Started", f"Started container {name}")
        if reason == "CrashLoopBackOff" and state.last:
            self.warn(pod, "BackOff", f"Back-off restarting failed container {name} in pod {name_of(pod)}")
        elif reason == "ContainerCreating" and message:
            self.warn(pod, "FailedMount", message)
        elif state.name == "waiting" and reason not in ("ContainerCreating", "PodInitializing"):
            self.warn(pod, "Failed", f"Error: {message or reason}")
