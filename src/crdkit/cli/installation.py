"""Installs the manifests of ``crdkit run``: the pre-install hooks of charts, all other objects, post-install hooks."""

from __future__ import annotations

import asyncio
import itertools
from collections.abc import Sequence
from dataclasses import replace
from pathlib import Path
from typing import TYPE_CHECKING, Final

from crdkit.apimachinery.meta.status import StatusError
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.scheme.kinds import MUTATING_WEBHOOKS, VALIDATING_WEBHOOKS
from crdkit.apiserver.resources.registry import Registry
from crdkit.checkers.dry_run.write import FieldValidation
from crdkit.checkers.manifests import documents, hooks
from crdkit.checkers.manifests.documents import Document, Input
from crdkit.checkers.manifests.identity import GroupKind, defined_kind, display_name, group_kind, needs_operator
from crdkit.checkers.manifests.origin import Tool
from crdkit.checkers.report import formats
from crdkit.checkers.report.findings import Report, Severity
from crdkit.checkers.report.unchecked import Reason
from crdkit.checkers.validate.applier import Applier
from crdkit.checkers.validate.crd_sources.library import CRDLibrary
from crdkit.checkers.validate.plan import Plan, grouped
from crdkit.checkers.validate.relations import hook_order
from crdkit.cli import reporting

if TYPE_CHECKING:
    from crdkit.simulation.simulation import Simulation

_HOOK_SECONDS: Final = 300
"""Helm's default for how long a hook may take."""
_NOTICE_SECONDS: Final = 10
_READINESS_SECONDS: Final = 15
"""How long post-install hooks wait for the programs. Airflow's pods, for example, poll until such a hook has run."""
_PREREQUISITES: Final = frozenset((
    "ClusterRole", "ClusterRoleBinding", "ConfigMap", "CustomResourceDefinition", "Namespace", "Node",
    "PersistentVolume", "PersistentVolumeClaim", "PriorityClass", "Role", "RoleBinding", "RuntimeClass", "Secret",
    "ServiceAccount", "StorageClass",
))  # fmt: skip
"""The kinds that a hook gets from other paths in any order. The rest may be subject to its chart's policies."""
_ADVICE: Final = (
    "The command was not run. Add what the hook lacks as a manifest, such as a Secret, a StorageClass or a labelled "
    "Node, and name that path before the chart. --helm-option=--no-hooks leaves out all hooks."
)
_DELETION_SECONDS: Final = 30
_WEBHOOK_KINDS: Final = [GroupKind(kind.group, kind.kind) for kind in (MUTATING_WEBHOOKS, VALIDATING_WEBHOOKS)]


class _NotInstalled(Exception):
    """The installation has failed. The findings have been printed, and the message concludes them."""


class Installer:
    """Installs the manifests of some ``paths`` in a server, in the order that hooks, webhooks and programs require."""

    def __init__(self, registry: Registry, simulation: Simulation | None, paths: Sequence[str]) -> None:
        self._paths = [Path(path).resolve() for path in paths]
        self._kube = registry.kube
        self._simulation = simulation
        self._applier = Applier(registry, FieldValidation.STRICT, webhooks=True)

    async def install(self, manifests: Sequence[Input]) -> bool:
        """Install the manifests, report their problems, and return whether that has succeeded. Raises `NotReady`."""
        try:
            await self._install(manifests)
        except _NotInstalled as error:
            reporting.warn(str(error))
            return False
        return True

    async def _install(self, manifests: Sequence[Input]) -> None:
        plan = Plan(manifests, (), CRDLibrary(), self._kube)
        too_early = [replace(finding, severity=Severity.ERROR) for finding in hook_order.findings(plan.steps)]
        _require_success(Report([*plan.parse_errors, *too_early]))
        objects = list(filter(hooks.is_installed, documents.objects(manifests)))
        if self._simulation and self._simulation.programs:
            await self._install_with_programs(self._simulation, objects)
            return
        # Only the command can start a webhook's server, so the configurations must wait for the hooks too.
        webhooks = [document for document in objects if group_kind(document.value) in _WEBHOOK_KINDS]
        others = [document for document in objects if group_kind(document.value) not in _WEBHOOK_KINDS]
        await self._apply(await self._pre_install(others))
        await self._post_install(others)
        await self._apply(
            [document for document in webhooks if not (_events(document) and hooks.is_temporary(document))]
        )

    async def _install_with_programs(self, simulation: Simulation, objects: Sequence[Document]) -> None:
        """Install the objects, and wait until their programs are ready."""
        ordinary = await self._pre_install(objects)
        first, later = self._split(simulation, ordinary)
        await self._apply(first)
        if not self._hooks_by_chart(objects, "post-install"):
            await self._apply_when_ready(simulation, later)
            return
        programs = simulation.cluster().programs
        assert programs is not None
        if await programs.become_ready(_READINESS_SECONDS):
            await self._apply_when_ready(simulation, later)
            await self._post_install(objects)
        else:  # The programs may need a hook, as for their caBundle, or a later object. A hook may need either.
            applying = asyncio.create_task(self._apply_when_ready(simulation, later))
            running_hooks = asyncio.create_task(self._post_install(objects))
            try:
                await asyncio.gather(applying, running_hooks)
            finally:
                applying.cancel()
                running_hooks.cancel()
        await simulation.wait_until_ready()

    def _split(self, simulation: Simulation, objects: Sequence[Document]) -> tuple[list[Document], list[Document]]:
        """Return the objects that can be applied at once, and those that must wait for the programs.

        Custom resources wait, so that an operator's webhooks see them. So do the built-in objects that follow a
        program's webhook for their kind.
        """
        follow = simulation.follow_their_webhook([document.value for document in objects])
        first = []
        later = []
        for document, follows_webhook in zip(objects, follow, strict=True):
            if follows_webhook or needs_operator(document.value, self._kube):
                later.append(document)
            else:
                first.append(document)
        return first, later

    def _position(self, document: Document) -> int:
        """Return the index of the first path that has a manifest."""
        file = Path(document.file).resolve()
        return next((index for index, path in enumerate(self._paths) if file.is_relative_to(path)), len(self._paths))

    def _hooks_by_chart(self, objects: Sequence[Document], event: str) -> list[list[Document]]:
        """Return the hooks for an event of each chart that has some, in the order in which they run."""
        selected = sorted((document for document in objects if event in _events(document)), key=self._position)
        return [sorted(chart, key=hooks.order) for chart in grouped(selected, lambda hook: hook.origin).values()]

    def _split_at_hooks(
        self, objects: Sequence[Document], pending: Sequence[Sequence[Document]]
    ) -> tuple[list[Document], list[Document]]:
        """Return the objects to apply before the next of some charts' ``pending`` pre-install hooks, and the rest.

        Those are the charts' ``crds``, the prerequisites in other paths, and all of the paths before the chart, apart
        from custom resources whose CRD is not in those paths.
        """
        origins = {chart[0].origin for chart in pending}
        position = self._position(pending[0][0])
        following = [document for document in objects if self._position(document) >= position]
        waiting_kinds = {defined_kind(document.value) for document in itertools.chain(following, *pending)}
        early = []
        rest = []
        for document in objects:
            kind = group_kind(document.value)
            if document.origin in origins:
                is_early = document.is_in_crds_directory
            elif self._position(document) < position:
                is_early = kind not in waiting_kinds
            else:
                is_early = kind.kind in _PREREQUISITES and not needs_operator(document.value, self._kube)
            if is_early:
                early.append(document)
            else:
                rest.append(document)
        return early, rest

    async def _apply_when_ready(self, simulation: Simulation, objects: Sequence[Document]) -> None:
        """Wait for the programs, apply some objects, and wait again."""
        from crdkit.simulation.simulation import NotReady  # noqa: PLC0415 (start-up time)

        try:
            await simulation.wait_until_ready()
        except NotReady as error:  # A program may read a custom resource while it starts.
            if not objects:
                raise
            try:
                await self._apply(objects)
            except _NotInstalled as rejection:
                raise error from rejection
            await simulation.wait_after_early_resources()
            return
        if objects:
            await self._apply(objects)
            await simulation.wait_until_ready()  # The operator may have started more programs.

    async def _pre_install(self, objects: Sequence[Document]) -> list[Document]:
        """Run each chart's pre-install hooks, and return the ordinary objects that remain to be applied."""
        remaining = [document for document in objects if not _events(document)]
        charts = self._hooks_by_chart(objects, "pre-install")
        for index, chart in enumerate(charts):
            early, remaining = self._split_at_hooks(remaining, charts[index:])
            if self._simulation and self._simulation.programs:
                first, later = self._split(self._simulation, early)
                await self._apply(first)
                if later:
                    await self._apply_when_ready(self._simulation, later)
            else:
                await self._apply(early)
            await self._run_hooks(chart, "pre-install")
        return remaining

    async def _post_install(self, objects: Sequence[Document]) -> None:
        for chart in self._hooks_by_chart(objects, "post-install"):
            await self._run_hooks(chart, "post-install")

    async def _run_hooks(self, chart: Sequence[Document], event: str) -> None:
        """Run a chart's hooks for an event, one at a time, and follow their delete policies."""
        temporary = []
        for hook in chart:
            # Before the pre-install hooks, a Namespace can exist only because it has objects of other paths.
            if hooks.is_recreated(hook) and (event, hook.value.get("kind")) != ("pre-install", "Namespace"):
                await self._delete(hook.value)
            report, _, _ = await self._applier.send([Input(hook.file, hook)])
            _require_success(report)
            for stored in report.objects.values():
                await self._wait_for(stored, f"the {event} hook {display_name(stored)}")
                if hooks.is_temporary(hook):
                    temporary.append(stored)
        for stored in reversed(temporary):
            await self._delete(stored)

    async def _wait_for(self, hook: JsonObject, subject: str) -> None:
        """Wait until a hook has succeeded. Without a simulation, nothing runs it."""
        if self._simulation is None:
            return
        from crdkit.simulation.completion import wait_for_completion  # noqa: PLC0415 (start-up time)

        hint = ""
        if hook["kind"] in ("Job", "Pod") and self._simulation.cluster().kubelet.has_program(hook):
            hint = "\nAn --exec matches this hook. To simulate it instead, name another container: IMAGE#CONTAINER=..."
        loop = asyncio.get_running_loop()
        notice = loop.call_later(_NOTICE_SECONDS, reporting.warn, f"crdkit run: waiting for {subject}{hint}")
        problem = await wait_for_completion(self._simulation.cluster(), hook, _HOOK_SECONDS)
        notice.cancel()
        if problem:
            raise _NotInstalled(f"crdkit run: {subject} {problem}\n{_ADVICE}{hint}")

    async def _delete(self, hook: JsonObject) -> None:
        try:
            await asyncio.wait_for(self._applier.delete(hook), _DELETION_SECONDS)
        except (StatusError, TimeoutError) as error:
            cause = str(error) or f"it still exists after {_DELETION_SECONDS} seconds"
            raise _NotInstalled(f"crdkit run: the hook {display_name(hook)} cannot be deleted: {cause}") from error

    async def _apply(self, objects: Sequence[Document]) -> None:
        if objects:
            report, _, _ = await self._applier.send([Input(document.file, document) for document in objects])
            _require_success(report)


def _events(document: Document) -> set[str]:
    """Return the events for which an object is a hook. Outside a chart, it is an ordinary object."""
    return hooks.events(document) if document.origin.tool is Tool.CHART else set()


def _require_success(report: Report) -> None:
    """Print the findings of a report, and raise `_NotInstalled` unless every object was stored."""
    if report.findings:
        reporting.write(formats.render(report, formats.Output.TEXT), err=True)
    if report.skip_reasons or any(finding.severity is Severity.ERROR for finding in report.findings):
        if any(cause.reason is Reason.NO_CRD for cause in report.skip_reasons.values()):
            reporting.warn("crdkit: name the missing CRDs as more manifests, or leave the objects out with --exclude")
        raise _NotInstalled("crdkit: not all manifests could be applied, so the command was not run")
