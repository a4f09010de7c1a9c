"""The installation of ``crdkit run``, in which the kubelet restarts programs and a problem ends the installation."""

from __future__ import annotations

import asyncio
import time
from collections.abc import Callable, Sequence
from contextlib import suppress
from typing import TYPE_CHECKING, Final

from typing_extensions import override

from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apiserver.resources.registry import Registry
from crdkit.checkers.dry_run.write import FieldValidation
from crdkit.checkers.manifests import documents, hooks
from crdkit.checkers.manifests.documents import Document, Input
from crdkit.checkers.report.findings import Report, Severity
from crdkit.checkers.validate.applier import Applier, Outcome
from crdkit.testing.installation.installer import HOOK_ADVICE, Installer, exec_hint
from crdkit.testing.installation.order import arrange

if TYPE_CHECKING:
    from crdkit.simulation.simulation import Simulation

# ruff: noqa: PLC0415 (the simulation is imported late, for the start-up time)

_HOOK_SECONDS: Final = 300
"""Helm's default for how long a hook may take."""
_NOTICE_SECONDS: Final = 10
_READINESS_SECONDS: Final = 15
"""How long post-install hooks wait for the programs. Airflow's pods, for example, poll until such a hook has run."""
_CRD_SECONDS: Final = 2
"""How long programs that are at rest get to create a CRD."""
_POLL_SECONDS: Final = 0.05


class NotApplied(Exception):
    """Some manifests could not be applied. Their findings have been reported."""


class HookFailed(Exception):
    """A hook has not succeeded, or cannot be deleted."""


class UnattendedInstaller(Installer):
    """Installs manifests once. ``on_report`` gets the findings of each part, and ``on_notice`` news of a slow hook."""

    def __init__(
        self,
        registry: Registry,
        simulation: Simulation | None,
        on_report: Callable[[Report], None],
        on_notice: Callable[[str], None],
    ) -> None:
        super().__init__(Applier(registry, FieldValidation.STRICT, webhooks=True), simulation)
        self._on_report = on_report
        self._on_notice = on_notice
        self._has_failed = False

    async def install(self, manifests: Sequence[Input]) -> None:
        """Install manifests in order, and wait for programs. Raises `NotApplied`, `HookFailed` or `NotReady`."""
        self._check(manifests)
        if self._has_failed:
            raise NotApplied
        objects = list(filter(hooks.is_installed, documents.objects(manifests)))
        await self._install(arrange(objects, has_programs=self._has_programs))

    @override
    def _record(self, outcome: Outcome) -> None:
        report = outcome.report
        self._on_report(report)
        if report.skip_reasons or any(finding.severity is Severity.ERROR for finding in report.findings):
            self._has_failed = True

    @override
    def _fail(self, message: str) -> None:
        raise HookFailed(message)

    @override
    async def _send(self, objects: Sequence[Document], *, defer: bool) -> Outcome:
        return await super()._send(objects, defer=defer and self._has_programs)  # Only a program can create a CRD.

    @override
    async def _apply(self, objects: Sequence[Document]) -> list[JsonObject]:
        stored = await super()._apply(objects)
        if self._has_failed:
            raise NotApplied
        return stored

    @override
    async def _wait_for_hook(self, hook: JsonObject, subject: str) -> None:
        if self._simulation is None:  # Nothing runs the hook.
            return
        from crdkit.simulation.completion import wait_for_completion

        hint = exec_hint(self._simulation, hook)
        notice = asyncio.get_running_loop().call_later(_NOTICE_SECONDS, self._on_notice, f"waiting for {subject}{hint}")
        problem = await wait_for_completion(self._simulation.cluster(), hook, _HOOK_SECONDS)
        notice.cancel()
        if problem:
            self._fail(f"{subject} {problem}\nThe command was not run. {HOOK_ADVICE}{hint}")

    @override
    async def _wait_for_crd(self, exists: Callable[[], bool]) -> None:
        from crdkit.simulation.simulation import NotReady

        assert self._simulation is not None
        with suppress(NotReady):  # The missing CRD may be the cause, and is reported next.
            await self._simulation.wait_until_ready()
            if exists():
                return
            deadline = time.monotonic() + _CRD_SECONDS
            while not exists() and time.monotonic() < deadline:  # noqa: ASYNC110 (no event announces a CRD)
                await asyncio.sleep(_POLL_SECONDS)
            await self._simulation.wait_until_ready()

    @override
    async def _become_ready(self) -> bool:
        assert self._simulation is not None
        return await self._simulation.become_ready(_READINESS_SECONDS)

    @override
    async def _apply_when_ready(self, objects: Sequence[Document]) -> None:
        from crdkit.simulation.simulation import NotReady

        assert self._simulation is not None
        try:
            await self._simulation.wait_until_ready()
        except NotReady:  # A program may read a custom resource while it starts.
            if not objects:
                raise
            await self._send(objects, defer=False)
            if self._has_failed:
                raise
            await self._simulation.wait_after_early_resources()
            return
        if objects:
            await self._apply(objects)
            await self._simulation.wait_until_ready()  # The operator may have started more programs.
