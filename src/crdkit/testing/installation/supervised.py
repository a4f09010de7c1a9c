"""The installation of ``crdkit explore``, which starts and restarts the operator itself, from another thread.

`prepare` installs what needs no operator, once, for the server's checkpoint. After each reset, a
`SupervisedInstaller` installs the rest. A problem does not end the installation, so that all are reported together.
"""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Coroutine, Sequence
from dataclasses import replace
from functools import partial
from queue import Empty, SimpleQueue
from typing import Any, Final, NamedTuple, Protocol

from typing_extensions import override

from crdkit.apimachinery.meta.status import StatusError
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.checkers.dry_run.crd import is_crd
from crdkit.checkers.dry_run.write import FieldValidation
from crdkit.checkers.manifests.documents import Document, DocumentText, Input
from crdkit.checkers.manifests.identity import GroupKind, group_kind, needs_operator, object_key
from crdkit.checkers.validate.applier import Applier, Outcome
from crdkit.simulation.completion import wait_for_completion
from crdkit.simulation.programs.ordering import has_program
from crdkit.simulation.simulation import Simulation
from crdkit.testing.backend import Backend
from crdkit.testing.installation.installer import HOOK_ADVICE, Installer, exec_hint
from crdkit.testing.installation.order import Order, Stage, arrange, is_webhook_configuration, partition
from crdkit.testing.installation.rejections import Rejection, combined, rejections_in

WORKLOADS: Final = ("Deployment", "StatefulSet", "DaemonSet", "Job", "Pod")
_HOOK_SECONDS: Final = 60
"""How long a hook may take. With Helm's five minutes, one that never ends would use up most of an exploration."""
_READINESS_SECONDS: Final = 5
"""How long post-install hooks wait for the programs. The supervisor gives up on a pod that is blocked for ten."""
_POLL_SECONDS: Final = 0.125


class Supervisor(Protocol):
    """Follows the operator. It is called in the thread that has called the installer, and may raise."""

    def poll(self) -> object:
        """Restart the operator if it has exited."""

    def wait_for_operator(self, is_done: Callable[[], bool], *, is_expected: bool = False) -> None:
        """Wait until the operator is at rest, and then until ``is_done``: briefly, unless that ``is_expected``."""


class Prepared(NamedTuple):
    """An installation up to the start of the operator."""

    backend: Backend
    applier: Applier
    remaining: Order
    rejections: Sequence[Rejection]


def prepare(backend: Backend, objects: Sequence[Document], samples: Sequence[JsonObject]) -> Prepared:
    """Install the objects that need no operator, and create the namespaces that some samples lack."""
    applier = Applier(backend.server.registry, FieldValidation.STRICT, webhooks=True)
    installation = _Installation(Prepared(backend, applier, Order(), ()))
    return backend.run(installation.begin(objects, samples), timeout=None)


class SupervisedInstaller:
    """Completes a prepared installation after a reset of its server, and applies further objects.

    Each method applies all that it can, and then raises one `Rejected` with every problem. If the supervisor
    raises first, as when the operator crashes, its error gets the problems so far as a note.
    """

    def __init__(self, prepared: Prepared, supervisor: Supervisor) -> None:
        self._backend = prepared.backend
        self._supervisor = supervisor
        self._installation = _Installation(prepared)

    def install(self, start_operator: Callable[[], None]) -> None:
        """Start the operator and install the rest. The error includes the problems of the preparation."""
        self._run(self._installation.prepare())
        start_operator()
        self._run(self._installation.complete(), poll_seconds=_POLL_SECONDS)
        self._raise_rejections()

    def begin_upgrade(self, objects: Sequence[Document]) -> None:
        """Apply a new release's built-in objects, and scale down the old workloads. `install` applies the rest."""
        self._run(self._installation.begin_upgrade(objects))
        self._raise_rejections()

    def apply(self, objects: Sequence[JsonObject]) -> None:
        """Apply some objects, in new namespaces if need be, and wait for the CRDs that the operator creates."""
        self._run(self._installation.apply([Document("", obj, DocumentText(b"", 1)) for obj in objects]))
        self._raise_rejections()

    def delete(self, objects: Sequence[JsonObject], delete: Callable[[Sequence[JsonObject]], None]) -> None:
        """Pass objects to ``delete``, beginning with those that had to wait for their CRD, unless it is missing.

        The operator gets time to finalize those, since it may stop watching their kind once the others are gone.
        """
        installation = self._installation
        awaited = [obj for obj in objects if group_kind(obj) in installation.awaited_kinds]
        others = [obj for obj in objects if group_kind(obj) not in installation.awaited_kinds]
        if existing := self._backend.call(installation.existing, awaited):
            delete(existing)
            if others:
                self._supervisor.wait_for_operator(
                    lambda: not self._backend.call(installation.existing, existing), is_expected=True
                )
        delete(others)

    def _raise_rejections(self) -> None:
        """Raise `Rejected` if there are problems that have not been raised yet."""
        if rejections := self._installation.rejections:
            self._installation.rejections = []
            raise combined(rejections)

    def _run(self, work: Coroutine[Any, Any, None], poll_seconds: float | None = None) -> None:
        """Run a coroutine in the server's thread, and perform its waits for the operator in this one."""
        waits: SimpleQueue[_Wait | None] = SimpleQueue()
        task = self._backend.call(self._installation.start_task, work, waits)
        try:
            while wait := self._next_wait(waits, poll_seconds):
                self._supervisor.wait_for_operator(partial(self._backend.call, wait.is_done))
                self._backend.call(wait.has_ended.set)
        except BaseException as error:
            self._backend.call(task.cancel)
            if problems := self._backend.call(self._installation.problems):
                error.add_note(str(combined(problems)))
            raise
        task.result()

    def _next_wait(self, waits: SimpleQueue[_Wait | None], poll_seconds: float | None) -> _Wait | None:
        while True:
            try:
                return waits.get(timeout=poll_seconds)
            except Empty:
                self._supervisor.poll()


class _Wait(NamedTuple):
    """A request to call `Supervisor.wait_for_operator`."""

    is_done: Callable[[], bool]
    has_ended: asyncio.Event


class _Installation(Installer):
    """The side of a supervised installation that runs on the server's event loop."""

    _simulation: Simulation

    def __init__(self, prepared: Prepared) -> None:
        super().__init__(prepared.applier.copy(), prepared.backend.simulation)
        self.rejections = list(prepared.rejections)
        self.awaited_kinds: dict[GroupKind, JsonObject] = {}
        """The kinds that had no CRD when one of their objects was to be applied, each with that object."""
        self._backend = prepared.backend
        self._remaining = prepared.remaining
        self._waits: SimpleQueue[_Wait | None] = SimpleQueue()
        self._deferred: list[Document] | None = None
        """During `prepare`, the custom resources that lack a CRD. Otherwise None, and the operator is waited for."""

    def start_task(self, work: Coroutine[Any, Any, None], waits: SimpleQueue[_Wait | None]) -> asyncio.Task[None]:
        """Start one of this object's coroutines. It puts its waits in a queue, followed by None when it has ended."""
        self._waits = waits
        with self._simulation.clock.active():
            task = asyncio.create_task(work)
        task.add_done_callback(lambda _: waits.put(None))
        return task

    async def begin(self, objects: Sequence[Document], samples: Sequence[JsonObject]) -> Prepared:
        """Prepare a fresh install, with the namespaces of some samples."""
        self._check([Input(document.file, document) for document in objects])
        self._remaining = arrange(objects, has_programs=self._has_programs)
        await self.prepare()
        declared = {object_key(obj).name for obj in samples if obj["kind"] == "Namespace"}
        for namespace in sorted({object_key(obj).namespace for obj in samples} - declared):
            await self._applier.cluster.ensure_namespace(namespace)
        return Prepared(self._backend, self._applier, self._remaining, self.rejections)

    async def begin_upgrade(self, objects: Sequence[Document]) -> None:
        """Prepare an upgrade while the old operator still runs, since its webhooks may have to admit the objects.

        CRDs and custom resources are held back, so that only the new program converts stored objects.
        """
        started = [*(item for stage in self._remaining.stages for item in stage.objects), *self._remaining.objects]
        held, others = partition(objects, lambda document: is_crd(document.value) or self._is_custom(document))
        self._remaining = arrange(others, has_programs=self._has_programs, action="upgrade")
        await self.prepare()
        self._remaining = _beginning_with(held, self._remaining)
        if self._has_programs:
            for document in started:
                await self._stop_workload(document)

    async def _stop_workload(self, document: Document) -> None:
        """Make the pods of an object terminate, if it is a workload."""
        obj = document.value
        if obj["kind"] not in WORKLOADS or self._is_custom(document):
            return
        if obj["kind"] in ("Deployment", "StatefulSet"):  # Not deleted, so that a rejected update is found.
            await self._apply([replace(document, value=obj | {"spec": obj["spec"] | {"replicas": 0}})])
        elif resource := self._applier.cluster.find(obj):
            try:
                await self._applier.cluster.delete(resource, obj, wait=False)
            except StatusError as error:
                self.rejections.append(Rejection(str(error), code=error.code))

    async def prepare(self) -> None:
        """Install as much of what remains as is possible before the operator starts."""
        now, later = self._split(self._remaining)
        self._deferred = []
        await self._install(now)
        self._remaining = later._replace(objects=[*later.objects, *self._deferred])
        self._deferred = None

    async def complete(self) -> None:
        """Install what remains."""
        await self._install(self._remaining)

    async def apply(self, objects: Sequence[Document]) -> None:
        """Apply objects that are not part of the release."""
        await self._apply(objects)

    def problems(self) -> list[Rejection]:
        """Return the rejections so far, and one for each kind that still waits for its CRD."""
        custom = [document.value for document in self._remaining.objects if self._is_custom(document)]
        missing = [
            group_kind(obj) for obj in (*custom, *self.awaited_kinds.values()) if not self._applier.cluster.find(obj)
        ]
        return [*self.rejections, *(Rejection(f"no CRD for {kind} so far") for kind in missing)]

    def existing(self, objects: Sequence[JsonObject]) -> list[JsonObject]:
        """Return the manifests whose objects are stored."""
        cluster = self._applier.cluster
        return [obj for obj in objects if (resource := cluster.find(obj)) and cluster.contains(resource, obj)]

    def _split(self, order: Order) -> tuple[Order, Order]:
        """Return the parts of an installation before the start of the operator, and from then on."""
        if not self._has_programs:
            return order, Order()
        for index, stage in enumerate(order.stages):
            if self._starts_operator(stage):
                later, now = partition(stage.objects, self._comes_with_operator)
                stages = [Stage(later, stage.hooks), *order.stages[index + 1 :]]
                return Order(order.stages[:index], now), order._replace(stages=stages)
        later, now = partition(order.objects, self._comes_with_operator)
        return Order(order.stages, now), order._replace(stages=(), objects=later)

    def _starts_operator(self, stage: Stage) -> bool:
        """Return whether a stage has a program, other than in a hook that runs to completion."""
        programs = self._simulation.programs
        assert programs is not None
        lasting = [hook for hook in stage.hooks.documents if hook.value["kind"] not in ("Job", "Pod")]
        return any(has_program(document.value, programs) for document in (*stage.objects, *lasting))

    def _comes_with_operator(self, document: Document) -> bool:
        """Return whether an object may start the operator or need it. An early webhook would block other objects."""
        return document.value["kind"] in WORKLOADS or is_webhook_configuration(document) or self._is_custom(document)

    def _is_custom(self, document: Document) -> bool:
        return needs_operator(document.value, self._applier.kube)

    async def _wait_for_operator(self, is_done: Callable[[], bool] = lambda: True) -> None:
        if self._deferred is None:
            wait = _Wait(is_done, asyncio.Event())
            self._waits.put(wait)
            await wait.has_ended.wait()

    @override
    async def _apply(self, objects: Sequence[Document]) -> list[JsonObject]:
        if self._deferred is None or not objects:
            return await super()._apply(objects)
        outcome = await self._send(objects, defer=True)
        self._deferred += outcome.deferred
        return list(outcome.report.objects.values())

    @override
    async def _apply_when_ready(self, objects: Sequence[Document]) -> None:
        if objects:
            await self._wait_for_operator()
            await self._apply(objects)

    @override
    async def _run_hook(self, hook: Document, event: str) -> list[JsonObject]:
        if self._is_custom(hook):  # On a busy machine, `_become_ready` ends before the operator's webhooks work.
            await self._wait_for_operator()
        return await super()._run_hook(hook, event)

    @override
    async def _wait_for_crd(self, exists: Callable[[], bool]) -> None:
        await self._wait_for_operator(exists)

    @override
    def _record(self, outcome: Outcome) -> None:
        self.rejections.extend(rejections_in(outcome))
        self.awaited_kinds |= {group_kind(document.value): document.value for document in outcome.deferred}

    @override
    def _fail(self, message: str) -> None:
        self.rejections.append(Rejection(message))

    @override
    async def _wait_for_hook(self, hook: JsonObject, subject: str) -> None:
        if problem := await wait_for_completion(self._simulation.cluster(), hook, _HOOK_SECONDS):
            lines = [f"{subject} {problem}", *self._simulation.last_output(running=True), HOOK_ADVICE]
            self._fail("\n".join(lines) + exec_hint(self._simulation, hook))
            await self._delete(hook)  # A checkpoint and each reset would wait for its program.

    @override
    async def _become_ready(self) -> bool:
        return await self._simulation.become_ready(_READINESS_SECONDS, skip_delays=True)


def _beginning_with(objects: Sequence[Document], order: Order) -> Order:
    """Return an order with some more objects at the start of its first part."""
    if not order.stages:
        return order._replace(objects=[*objects, *order.objects])
    first, *others = order.stages
    return order._replace(stages=[Stage([*objects, *first.objects], first.hooks), *others])
