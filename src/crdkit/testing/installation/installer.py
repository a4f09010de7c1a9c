"""`Installer`, which applies manifests, runs the hooks of charts and waits for the CRDs that an operator creates."""

from __future__ import annotations

import asyncio
from abc import ABC, abstractmethod
from collections.abc import Callable, Sequence
from dataclasses import replace
from functools import partial
from typing import TYPE_CHECKING, Final

from crdkit.apimachinery.meta.status import StatusError
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.checkers.manifests import hooks
from crdkit.checkers.manifests.documents import Document, Input
from crdkit.checkers.manifests.identity import display_name, needs_operator
from crdkit.checkers.report.findings import Report, Severity
from crdkit.checkers.validate.applier import Applier, Outcome
from crdkit.checkers.validate.crd_sources.library import CRDLibrary
from crdkit.checkers.validate.plan import Plan
from crdkit.checkers.validate.relations import hook_order
from crdkit.testing.installation.order import Hooks, Order, Stage

if TYPE_CHECKING:
    from crdkit.simulation.simulation import Simulation

HOOK_ADVICE: Final = (
    "Add what the hook lacks as a manifest, such as a Secret, a StorageClass or a labelled Node, and name that path "
    "before the chart. --helm-option=--no-hooks leaves out all hooks."
)
_DELETION_SECONDS: Final = 30


class Installer(ABC):
    """Installs manifests in a server, on that server's event loop.

    A subclass decides how to wait for the operator, and whether a problem ends the installation.
    """

    def __init__(self, applier: Applier, simulation: Simulation | None) -> None:
        self._applier = applier
        self._simulation = simulation
        self._has_programs = bool(simulation and simulation.programs)

    @abstractmethod
    def _record(self, outcome: Outcome) -> None:
        """Take note of the findings about some manifests."""

    @abstractmethod
    def _fail(self, message: str) -> None:
        """Handle the failure of a hook."""

    @abstractmethod
    async def _wait_for_hook(self, hook: JsonObject, subject: str) -> None:
        """Wait until a hook has succeeded, or call `_fail`. ``subject`` names the hook in messages."""

    @abstractmethod
    async def _wait_for_crd(self, exists: Callable[[], bool]) -> None:
        """Wait until the operator is at rest, and a little longer unless a missing CRD ``exists`` by then."""

    @abstractmethod
    async def _become_ready(self) -> bool:
        """Wait for the programs for a limited time, and return whether they are ready."""

    @abstractmethod
    async def _apply_when_ready(self, objects: Sequence[Document]) -> None:
        """Wait for the programs, and apply the objects that need them."""

    def _check(self, manifests: Sequence[Input]) -> None:
        """Record the syntax errors in some manifests, and the hooks that need an object which comes later."""
        plan = Plan(manifests, (), CRDLibrary(), self._applier.kube)
        too_early = [replace(finding, severity=Severity.ERROR) for finding in hook_order.findings(plan.steps)]
        self._record(Outcome(Report([*plan.parse_errors, *too_early]), {}, []))

    async def _install(self, order: Order) -> None:
        """Apply the parts of an installation, and run its hooks."""
        for stage in order.stages:
            await self._install_stage(stage)
        later = await self._apply_independent(order.objects)
        if self._has_programs:
            await self._apply_when_ready(later)
        await self._apply(order.webhooks)

    async def _install_stage(self, stage: Stage) -> None:
        """Apply the objects of a stage, and run its hooks."""
        later = await self._apply_independent(stage.objects)
        waits_for_programs = self._has_programs and stage.hooks.follow_chart
        if waits_for_programs and not await self._become_ready():
            # The programs may need a hook, as for their caBundle, or a later object. A hook may need either.
            tasks = [asyncio.create_task(self._apply_when_ready(later))] if later else []
            tasks.append(asyncio.create_task(self._run_hooks(stage.hooks)))
            try:
                await asyncio.gather(*tasks)
            finally:
                for task in tasks:
                    task.cancel()
            return
        if later or waits_for_programs:
            await self._apply_when_ready(later)
        await self._run_hooks(stage.hooks)

    async def _apply_independent(self, objects: Sequence[Document]) -> list[Document]:
        """Apply the objects that need not wait for the programs, and return the others.

        Custom resources wait, so that an operator's webhooks see them. So do the built-in objects that follow a
        program's webhook for their kind.
        """
        if not (self._simulation and self._has_programs):
            await self._apply(objects)
            return []
        follow = self._simulation.follow_their_webhook([document.value for document in objects], after_installed=True)
        first = []
        later = []
        for document, follows_webhook in zip(objects, follow, strict=True):
            if follows_webhook or needs_operator(document.value, self._applier.kube):
                later.append(document)
            else:
                first.append(document)
        await self._apply(first)
        return later

    async def _apply(self, objects: Sequence[Document]) -> list[JsonObject]:
        """Apply some objects, and return those that were stored.

        Custom resources without a CRD come last, since the operator may create that in reaction to the others.
        """
        stored: list[JsonObject] = []
        may_get_crds = True
        while objects:
            outcome = await self._send(objects, defer=may_get_crds)
            stored += outcome.report.objects.values()
            objects = outcome.deferred
            if objects:
                await self._wait_for_crd(partial(self._serves_any, objects))
                may_get_crds = self._serves_any(objects)
        return stored

    async def _send(self, objects: Sequence[Document], *, defer: bool) -> Outcome:
        outcome = await self._applier.send([Input(document.file, document) for document in objects], defer=defer)
        self._record(outcome)
        return outcome

    def _serves_any(self, objects: Sequence[Document]) -> bool:
        return any(self._applier.cluster.find(document.value) for document in objects)

    async def _run_hooks(self, due: Hooks) -> None:
        """Run some hooks, one at a time, and follow their delete policies."""
        temporary = []
        for hook in due.documents:
            stored = await self._run_hook(hook, due.event)
            if hooks.is_temporary(hook):
                temporary += stored
        for obj in reversed(temporary):
            await self._delete(obj)

    async def _run_hook(self, hook: Document, event: str) -> list[JsonObject]:
        """Create a hook and wait for it. Return the stored object, if there is one."""
        # Before the pre-install hooks, a Namespace can exist only because it has objects of other paths.
        if hooks.is_recreated(hook) and (event, hook.value.get("kind")) != ("pre-install", "Namespace"):
            await self._delete(hook.value)
        stored = await self._apply([hook])
        for obj in stored:
            await self._wait_for_hook(obj, f"the {event} hook {display_name(obj)}")
        return stored

    async def _delete(self, hook: JsonObject) -> None:
        try:
            await asyncio.wait_for(self._applier.delete(hook), _DELETION_SECONDS)
        except (StatusError, TimeoutError) as error:
            cause = str(error) or f"it still exists after {_DELETION_SECONDS} seconds"
            self._fail(f"the hook {display_name(hook)} cannot be deleted: {cause}")


def exec_hint(simulation: Simulation, hook: JsonObject) -> str:
    """Return a further line for a message about a hook that runs a program, or else an empty string."""
    if hook["kind"] in ("Job", "Pod") and simulation.cluster().kubelet.has_program(hook):
        return "\nAn --exec matches this hook. To simulate it instead, name another container: IMAGE#CONTAINER=..."
    return ""
