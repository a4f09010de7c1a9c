"""`Installer`, the loop that runs the steps of an installation on the event loop of a server."""

from __future__ import annotations

import asyncio
import logging
import time
from abc import ABC, abstractmethod
from collections.abc import Callable, Collection, Sequence
from contextlib import suppress
from dataclasses import field
from functools import partial
from typing import TYPE_CHECKING, ClassVar, Final, NamedTuple

from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.status import StatusError, failure
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import string_at
from crdkit.apiserver.resources.registry import Registry
from crdkit.checkers.public import Document, Origin, Subject, delete, identity, is_stored
from crdkit.testing.backend import wait_for_programs
from crdkit.testing.errors import NotReady, Rejected
from crdkit.testing.installation.order import is_crd, partition
from crdkit.testing.installation.steps import (
    AfterPrograms,
    Apply,
    Delete,
    Fail,
    StartOperator,
    Step,
    WaitForHook,
    to_steps,
    with_start,
)

if TYPE_CHECKING:
    from crdkit.simulation.simulation import Simulation

logger = logging.getLogger(__name__)

_HOOK_ADVICE: Final = (
    "Add what the hook lacks as a manifest, such as a Secret, a StorageClass or a labelled Node, and name that path "
    "before the chart. The Helm option --no-hooks leaves out all hooks."
)
_EXEC_ADVICE: Final = "An --exec matches this hook. To simulate it instead, name another container: IMAGE#CONTAINER=..."
_EARLY_OBJECTS: Final = (
    "the programs did not become ready without the objects that their webhooks may admit, such as custom resources, "
    "so those were applied first. A webhook that was not yet working has not seen them"
)
_NOTICE_SECONDS: Final = 10
_DELETION_SECONDS: Final = 30
_CRD_SECONDS: Final = 2
"""How long programs that are at rest get to create a CRD."""
_POLL_SECONDS: Final = 0.05


class Problem(NamedTuple):
    """Why an object was not installed. The ``code`` is the server's, 404 for a missing CRD, or else 400."""

    message: str
    subject: Subject | None = None
    code: int = 400


class HookFailure(NamedTuple):
    """A hook that has failed or cannot work, and the last ``output`` of the programs at that time."""

    hook: Document
    message: str
    output: Sequence[str]


@record(frozen=False)
class InstallReport:
    """The result of an installation."""

    stored: list[JsonObject] = field(default_factory=list)
    """The objects as they were stored."""
    problems: list[Problem | HookFailure] = field(default_factory=list)
    """In the order in which they arose."""
    remaining: Sequence[Step] = ()
    """The steps that follow `StartOperator`, for the caller to install once it has done that."""

    @property
    def hook_failures(self) -> list[HookFailure]:
        """The problems with hooks, which arise only if the installer ``keeps_going``."""
        return [problem for problem in self.problems if isinstance(problem, HookFailure)]


class Installer(ABC):
    """Runs the steps of one installation, and reports on it. A subclass says how objects reach the server."""

    keeps_going: ClassVar[bool] = False
    """Whether a failed hook is added to the report. Otherwise it ends the installation with `Rejected`."""
    is_supervised: ClassVar[bool] = False
    """Whether the caller starts and follows an operator. Its subclass then overrides `wait_for_operator`."""
    hook_seconds: ClassVar[float] = 300
    """How long a hook may take. The default is Helm's."""
    readiness_seconds: ClassVar[float] = 15
    """How long post-install hooks wait for the programs. Some programs, such as Airflow, wait for such a hook."""

    def __init__(self, registry: Registry, simulation: Simulation | None) -> None:
        self.registry = registry
        self.simulation = simulation
        self.unchanged_charts: Collection[Origin] = ()
        """The charts whose hooks have run before, and are therefore not deleted."""
        self.report = InstallReport()
        """What has been done so far, which is all that is known if `install` raises."""
        self._has_applied_early = False
        """Whether objects were applied although the programs were not ready, which `install` then waits for again."""

    @abstractmethod
    async def send(self, documents: Sequence[Document]) -> list[JsonObject]:
        """Create or update some objects in order, and return those that were stored.

        It either raises `Rejected`, which ends the installation, or reports a problem and goes on.
        """

    async def wait_for_operator(self, is_done: Callable[[], bool] = lambda: True) -> None:
        """Wait until the operator is at rest, and a little longer unless ``is_done`` by then. Raises `NotReady`."""
        await wait_for_programs(self.simulation)
        if is_done():
            return
        deadline = time.monotonic() + _CRD_SECONDS
        while not is_done() and time.monotonic() < deadline:  # noqa: ASYNC110 (no event announces a CRD)
            await asyncio.sleep(_POLL_SECONDS)
        await wait_for_programs(self.simulation)

    def announce(self, message: str) -> None:
        """Say that a hook is taking long."""
        logger.debug("%s", message)

    def steps(
        self,
        documents: Sequence[Document],
        action: str = "install",
        *,
        has_webhook_servers: bool = False,
        exists: Callable[[Document], bool] | None = None,
    ) -> list[Step]:
        """Return the result of `to_steps` for this server, whose trace is told of the objects.

        A hook that fails can quote an object before that is applied.
        """
        for document in documents:
            if self.registry.trace:
                self.registry.trace.add_unstored(document.value.get("kind"), document.value)
        simulation = self.simulation
        programs = simulation.programs if simulation else None
        steps = to_steps(
            documents,
            self.registry.kube,
            action=action,
            programs=programs,
            webhooks=simulation.webhook_configurations() if simulation and simulation.has_new_programs else (),
            has_webhook_servers=has_webhook_servers,
            exists=exists or partial(is_stored, self.registry),
        )
        return with_start(steps, self.registry.kube, programs) if self.is_supervised else steps

    async def install(self, steps: Sequence[Step]) -> InstallReport:
        """Run some steps, up to a `StartOperator`. Raises `NotReady` or `Rejected`."""
        await self._run(steps)
        if self.simulation and self._has_applied_early:
            await wait_for_programs(self.simulation)
            self.simulation.setup_warnings[_EARLY_OBJECTS] = None
        return self.report

    async def _run(self, steps: Sequence[Step]) -> None:
        latest: list[JsonObject] = []
        for index, step in enumerate(steps):
            match step:
                case Apply(documents, needs_programs):
                    latest = await (self._apply_when_ready(documents) if needs_programs else self._apply(documents))
                case AfterPrograms():
                    await self._run_after_programs(step)
                case WaitForHook(hook, event):
                    if self.simulation and latest:  # Otherwise nothing runs the hook, or it was not applied.
                        await self._wait_for_hook(self.simulation, hook, latest[0], event)
                case Delete(hook) if hook.origin not in self.unchanged_charts:
                    await self._delete(hook)
                case Fail(document, message):
                    self._fail(document, message)
                case StartOperator():
                    self.report.remaining = steps[index + 1 :]
                    return

    async def _apply_when_ready(self, documents: Sequence[Document]) -> list[JsonObject]:
        """Apply objects once new programs are ready, or else anyway, since a program may read them while it starts."""
        try:
            if documents and self.simulation and self.simulation.has_new_programs:
                await self.wait_for_operator()
        except NotReady as error:
            self._has_applied_early = True
            try:
                return await self._send(documents)
            except Rejected as rejection:
                raise error from rejection
        return await self._apply(documents)

    async def _apply(self, documents: Sequence[Document]) -> list[JsonObject]:
        """Apply objects. Custom resources without a CRD come last, since the others may make an operator create it."""
        if not (self.is_supervised or (self.simulation and self.simulation.programs)):
            return await self._send(documents)
        ready, lacking = split_by_crd(documents, self.registry)
        stored = await self._send(ready)
        if not lacking:
            return stored

        def has_new_crd() -> bool:
            return bool(split_by_crd(lacking, self.registry)[0])

        with suppress(NotReady):  # The missing CRD may be the cause, and is reported next.
            await self.wait_for_operator(has_new_crd)
        return stored + await (self._apply(lacking) if has_new_crd() else self._send(lacking))

    async def _send(self, documents: Sequence[Document]) -> list[JsonObject]:
        stored = await self.send(documents)
        self.report.stored += stored
        if self.simulation and self.simulation.programs:
            self.simulation.note_new_programs(stored)
        return stored

    def _fail(self, hook: Document, message: str) -> None:
        if not self.keeps_going:
            raise Rejected(failure(400, "BadRequest", f"{hook.file}:{hook.line()}: {message}"))
        output = self.simulation.last_output(running=True) if self.simulation and self.simulation.programs else []
        self.report.problems.append(HookFailure(hook, message, output))

    async def _run_after_programs(self, step: AfterPrograms) -> None:
        assert self.simulation is not None
        # A supervisor does not wait for initial delays either.
        if await self.simulation.become_ready(self.readiness_seconds, skip_delays=self.is_supervised):
            await self._apply_when_ready(step.documents)
            await self.wait_for_operator()
            await self._run(step.steps)
            return
        objects = asyncio.create_task(self._apply_when_ready(step.documents))
        hooks = asyncio.create_task(self._run(step.steps))
        try:
            await asyncio.gather(objects, hooks)
        finally:
            objects.cancel()
            hooks.cancel()

    async def _wait_for_hook(self, simulation: Simulation, hook: Document, stored: JsonObject, event: str) -> None:
        from crdkit.simulation.completion import wait_for_completion  # noqa: PLC0415 (start-up time)

        name = f"the {event} hook {identity.display_name(stored)}"
        hint = f"\n{_EXEC_ADVICE}" if simulation.cluster().kubelet.has_program(stored) else ""
        notice = asyncio.get_running_loop().call_later(_NOTICE_SECONDS, self.announce, f"waiting for {name}{hint}")
        problem = await wait_for_completion(simulation.cluster(), stored, self.hook_seconds)
        notice.cancel()
        if problem:
            self._fail(hook, f"{name} {problem}\n{_HOOK_ADVICE}{hint}")

    async def _delete(self, hook: Document) -> None:
        try:
            await asyncio.wait_for(delete(self.registry, hook.value), _DELETION_SECONDS)
        except (StatusError, TimeoutError) as error:
            cause = str(error) or f"it still exists after {_DELETION_SECONDS} seconds"
            self._fail(hook, f"the hook {identity.display_name(hook.value)} cannot be deleted: {cause}")


def split_by_crd(documents: Sequence[Document], registry: Registry) -> tuple[list[Document], list[Document]]:
    """Return the manifests whose kind is built in, served or defined among them, and those that lack their CRD."""
    defined = {identity.defined_kind(document.value) for document in documents if is_crd(document)}

    def has_kind(document: Document) -> bool:
        kind = identity.group_kind(document.value)
        api_version = string_at(document.value, "apiVersion")
        if kind.group in identity.builtin_groups() or kind in defined:
            return True
        return bool(registry.find_kind(api_version, kind.kind) or registry.remote_apis.for_path(f"/apis/{api_version}"))

    return partition(documents, has_kind)
