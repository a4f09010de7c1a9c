"""Installs the release of an exploration, in two halves, and applies the objects of its steps.

Every run starts from a checkpoint of the server, and starts the operator itself. So the steps that need no operator run
once, before the checkpoint, and a copy of that `Installation` runs the rest after each reset. A problem does not end an
installation, so that one message has all of them.
"""

import asyncio
import copy
from collections.abc import Callable, Iterator, Sequence
from dataclasses import replace
from functools import partial
from typing import Final, NamedTuple, Protocol

from crdkit.apimachinery.meta.grouping import grouped
from crdkit.apimachinery.meta.status import StatusError, failure
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.checkers.dry_run.write import FieldValidation
from crdkit.checkers.manifests.parse.documents import Document, DocumentText, Input
from crdkit.checkers.manifests.parse.identity import GroupKind, group_kind, needs_operator, object_key
from crdkit.checkers.public import hook_events
from crdkit.checkers.report.findings import Severity, Subject
from crdkit.checkers.validate.applier import Applier, Outcome
from crdkit.explore.scenario import WORKLOADS
from crdkit.simulation.programs.ordering import has_program
from crdkit.testing import Rejected
from crdkit.testing.backend import Backend, CallBack
from crdkit.testing.installation.installer import Installer, Send, WaitForOperator, split_by_crd
from crdkit.testing.installation.order import by_kind, is_crd, is_webhook_configuration, partition
from crdkit.testing.installation.steps import AfterPrograms, Apply, Step, runs_to_completion

_HOOK_SECONDS: Final = 60
"""How long a hook may take. With Helm's five minutes, one that never ends would use up most of an exploration."""
_READINESS_SECONDS: Final = 5
"""How long post-install hooks wait for the programs. The supervisor gives up on a pod that is blocked for ten."""
type _Split = Callable[[Sequence[Document]], tuple[list[Document], list[Document]]]


class Supervisor(Protocol):
    """Follows the operator. Its methods raise if the operator crashes."""

    def poll(self) -> object:
        """Restart the operator if it has exited."""

    def wait_for_operator(self, is_done: Callable[[], bool], *, is_expected: bool = False) -> None:
        """Wait until the operator is at rest, and then until ``is_done``: briefly, unless that ``is_expected``."""


class Rejection(NamedTuple):
    """Why an object was not installed. The ``code`` is the server's, 404 for a missing CRD, or else 400."""

    message: str
    subject: Subject | None = None
    code: int = 400


class Installation:
    """Installs a release in a server that simulates a cluster, and applies further objects.

    Each method applies all that it can, and then raises one `Rejected` with every problem. If the supervisor
    raises first, as when the operator crashes, its error gets the problems so far as a note.
    """

    _supervisor: Supervisor

    def __init__(self, backend: Backend) -> None:
        assert backend.simulation is not None
        self._backend = backend
        self._simulation = backend.simulation
        self._registry = backend.server.registry
        self._kube = backend.settings.kube
        self._applier = Applier(self._registry, FieldValidation.STRICT, webhooks=True)
        self._withheld: list[Document] = []
        """The objects that could not be applied yet. They are tried again just before the operator starts."""
        self._remaining: list[Step] = []
        """The steps from the start of the operator on."""
        self._rejections: list[Rejection] = []
        self._failed_hooks: list[Document] = []
        self._awaited_kinds: frozenset[GroupKind] = frozenset()
        """The kinds that had no CRD when one of their objects was to be applied."""

    def prepare(self, documents: Sequence[Document], samples: Sequence[JsonObject]) -> None:
        """Install the objects that need no operator, and create the namespaces that some samples lack."""
        self._begin(documents, "install", partial(split_by_crd, registry=self._registry))
        declared = {object_key(obj).name for obj in samples if obj["kind"] == "Namespace"}
        for namespace in sorted({object_key(obj).namespace for obj in samples} - declared):
            self._backend.run(self._applier.cluster.ensure_namespace(namespace))

    def for_run(self, supervisor: Supervisor) -> Installation:
        """Return a copy of a prepared installation, for one run after a reset of the server."""
        other = copy.copy(self)
        other._supervisor = supervisor  # noqa: SLF001 (the same class)
        other._applier = self._applier.copy()  # noqa: SLF001 (the same class)
        other._rejections = list(self._rejections)  # noqa: SLF001 (the same class)
        return other

    def install(self, start_operator: Callable[[], None]) -> None:
        """Start the operator and install the rest. The error includes the problems of the preparation."""
        ready, lacking = self._backend.call(split_by_crd, by_kind(self._withheld, self._kube), self._registry)
        self._backend.run_with_callbacks(lambda _: self._send(ready))
        start_operator()
        self._run_with_operator([*self._remaining, Apply(lacking, needs_programs=True)])

    def begin_upgrade(self, documents: Sequence[Document]) -> None:
        """Apply a new release's built-in objects, and stop the old workloads. `install` applies the rest.

        The old operator still runs, since its webhooks may have to admit the objects. CRDs and custom resources are
        withheld, so that only the new program converts stored objects.
        """
        old = [item for item in _documents(self._remaining) if not (self._is_custom(item) or hook_events(item))]

        def can_precede_operator(document: Document) -> bool:
            return not (is_crd(document) or self._is_custom(document))

        self._begin(documents, "upgrade", partial(partition, predicate=can_precede_operator))
        self._backend.run_with_callbacks(lambda _: self._stop_workloads(old))
        self._raise_rejections()

    def apply(self, objects: Sequence[JsonObject]) -> None:
        """Apply some objects, in new namespaces if need be, and wait for the CRDs that the operator creates."""
        documents = [Document("", obj, DocumentText(b"", 1)) for obj in objects]
        self._run_with_operator([Apply(sorted(by_kind(documents, self._kube), key=is_webhook_configuration))])

    def delete(self, objects: Sequence[JsonObject], delete: Callable[[Sequence[JsonObject]], None]) -> None:
        """Pass objects to ``delete``, beginning with those that had to wait for their CRD, unless it is missing.

        The operator gets time to finalize those, since it may stop watching their kind once the others are gone.
        """
        awaited = [obj for obj in objects if group_kind(obj) in self._awaited_kinds]
        others = [obj for obj in objects if group_kind(obj) not in self._awaited_kinds]
        if existing := self._backend.call(self._existing, awaited):
            delete(existing)
            if others:
                self._supervisor.wait_for_operator(
                    lambda: not self._backend.call(self._existing, existing), is_expected=True
                )
        delete(others)

    def _existing(self, objects: Sequence[JsonObject]) -> list[JsonObject]:
        cluster = self._applier.cluster
        return [obj for obj in objects if (resource := cluster.find(obj)) and cluster.contains(resource, obj)]

    def _is_custom(self, document: Document) -> bool:
        return needs_operator(document.value, self._kube)

    def _split_at_operator(self, steps: Sequence[Step]) -> tuple[list[Step], list[Step]]:
        """Return the steps before the start of the operator, and the others. A command starts after all steps."""
        programs = self._simulation.programs

        def starts_operator(document: Document) -> bool:
            return programs is not None and has_program(document.value, programs) and not runs_to_completion(document)

        def comes_with_operator(document: Document) -> bool:
            return (
                document.value["kind"] in WORKLOADS or is_webhook_configuration(document) or self._is_custom(document)
            )

        for index, step in enumerate(steps):
            if any(map(starts_operator, _documents([step]))):
                if not isinstance(step, Apply):
                    return list(steps[:index]), list(steps[index:])
                later, early = partition(step.documents, comes_with_operator)
                return [*steps[:index], Apply(early)], [Apply(later), *steps[index + 1 :]]
        return list(steps), []

    def _begin(self, documents: Sequence[Document], action: str, split: _Split) -> None:
        """Run an action's steps up to the operator's start. ``split`` returns what to send and what to withhold."""

        async def send(batch: Sequence[Document]) -> list[JsonObject]:
            ready, withheld = split(batch)
            self._withheld += withheld
            return await self._send(ready)

        async def begin(_: CallBack) -> None:
            installer = self._installer(send, wait_for_operator=lambda _: asyncio.sleep(0))
            early, self._remaining = self._split_at_operator(installer.steps(documents, action))
            await installer.install(early)
            for hook in self._failed_hooks:  # The checkpoint and each reset would wait for its program.
                await self._delete(hook.value)

        self._withheld = []
        self._failed_hooks = []
        self._backend.run_with_callbacks(begin)

    def _run_with_operator(self, steps: Sequence[Step]) -> None:
        """Run steps while the supervisor follows the operator in this thread, and raise the problems so far."""

        async def install(call_back: CallBack) -> None:
            async def wait_for_operator(is_done: Callable[[], bool]) -> None:
                await call_back(lambda: self._supervisor.wait_for_operator(partial(self._backend.call, is_done)))

            await self._installer(self._send, wait_for_operator).install(steps)

        _, lacking = self._backend.call(split_by_crd, _documents(steps), self._registry)
        self._awaited_kinds |= {group_kind(document.value) for document in lacking}
        try:
            self._backend.run_with_callbacks(install, self._supervisor.poll)
        except Exception as error:
            _, lacking = self._backend.call(split_by_crd, lacking, self._registry)
            missing = [Rejection(f"no CRD for {group_kind(document.value)} so far") for document in lacking]
            if problems := [*self._rejections, *missing]:
                error.add_note(str(_combined(problems)))
            raise
        self._raise_rejections()

    def _installer(self, send: Send, wait_for_operator: WaitForOperator) -> Installer:
        return Installer(
            self._registry, self._simulation, send, self._fail, wait_for_operator, _HOOK_SECONDS, _READINESS_SECONDS
        )

    async def _stop_workloads(self, documents: Sequence[Document]) -> None:
        """Make the pods of the workloads among some objects terminate."""
        for document in documents:
            obj = document.value
            if obj["kind"] in ("Deployment", "StatefulSet"):  # Not deleted, so that a rejected update is found.
                await self._send([replace(document, value=obj | {"spec": obj["spec"] | {"replicas": 0}})])
            elif obj["kind"] in WORKLOADS:
                await self._delete(obj)

    async def _delete(self, obj: JsonObject) -> None:
        if resource := self._applier.cluster.find(obj):
            try:
                await self._applier.cluster.delete(resource, obj, wait=False)
            except StatusError as error:
                self._rejections.append(Rejection(str(error), code=error.code))

    async def _send(self, documents: Sequence[Document]) -> list[JsonObject]:
        outcome = await self._applier.send([Input(document.file, document) for document in documents])
        self._rejections += _rejections_in(outcome)
        return list(outcome.report.objects.values())

    def _fail(self, hook: Document, message: str) -> None:
        self._rejections.append(Rejection("\n".join([message, *self._simulation.last_output(running=True)])))
        self._failed_hooks = [*self._failed_hooks, hook]

    def _raise_rejections(self) -> None:
        """Raise `Rejected` if there are problems that have not been raised yet."""
        if rejections := self._rejections:
            self._rejections = []
            raise _combined(rejections)


def _documents(steps: Sequence[Step]) -> list[Document]:
    """Return the manifests that some steps apply."""
    documents: list[Document] = []
    for step in steps:
        if isinstance(step, Apply | AfterPrograms):
            documents += step.documents
        if isinstance(step, AfterPrograms):
            documents += _documents(step.steps)
    return documents


def _rejections_in(outcome: Outcome) -> Iterator[Rejection]:
    """Yield a rejection for each manifest that was skipped or has an error, in the server's words if there are any."""
    report = outcome.report
    for subject, findings in grouped(report.findings, lambda finding: finding.subject).items():
        response = outcome.responses.get(subject)
        if response and not response.accepted:
            yield Rejection(response.message, subject, response.code)
        elif subject in report.skip_reasons:
            yield Rejection(str(report.skip_reasons[subject]), subject, 404)
        elif errors := [finding.text for finding in findings if finding.severity is Severity.ERROR]:
            yield Rejection("; ".join(errors), subject)


def _combined(rejections: Sequence[Rejection]) -> Rejected:
    """Return an error with a line for each rejection, and the code of the first.

    Server errors come first, so that an invalid object does not hide the failure of a webhook.
    """
    ordered = sorted(rejections, key=lambda rejection: rejection.code < 500)
    lines = []
    for message, subject, _ in ordered:
        if subject and subject.file and not subject.file.startswith("<"):
            lines.append(f"{message} ({subject.name}, {subject.file}:{subject.line})")
        elif subject and len(ordered) > 1:
            lines.append(f"{message} ({subject.name})")
        else:
            lines.append(message)
    return Rejected(failure(ordered[0].code, "", "\n".join(dict.fromkeys(lines))))
