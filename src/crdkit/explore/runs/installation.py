"""Installs the release of an exploration, in two halves, and applies the objects of its steps.

Every run starts from a checkpoint of the server, and starts the operator itself. So the steps that need no operator run
once, in `prepare`, before the checkpoint. After each reset, a new `Installation` runs the rest. A problem does not end
an installation, so that one message has all of them.
"""

from collections.abc import Callable, Iterator, Sequence
from dataclasses import replace
from functools import partial
from typing import NamedTuple, Protocol, override

from crdkit.apimachinery.meta.grouping import grouped
from crdkit.apimachinery.meta.status import StatusError, failure
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.checkers.dry_run.write import FieldValidation
from crdkit.checkers.manifests.parse.documents import Document, DocumentText, Input
from crdkit.checkers.manifests.parse.identity import GroupKind, group_kind, needs_operator, object_key
from crdkit.checkers.public import hook_events
from crdkit.checkers.report.findings import Severity
from crdkit.checkers.validate.applier import Applier, Outcome
from crdkit.testing import Rejected
from crdkit.testing.harness import (
    WORKLOADS,
    Apply,
    Backend,
    CallBack,
    HookFailure,
    Installer,
    Problem,
    Step,
    by_kind,
    documents_in,
    is_crd,
    is_webhook_configuration,
    partition,
    split_by_crd,
)

type _Split = Callable[[Sequence[Document]], tuple[list[Document], list[Document]]]


class Supervisor(Protocol):
    """Follows the operator. Its methods raise if the operator crashes."""

    def poll(self) -> object:
        """Restart the operator if it has exited."""

    def wait_for_operator(self, is_done: Callable[[], bool], *, is_expected: bool = False) -> None:
        """Wait until the operator is at rest, and then until ``is_done``: briefly, unless that ``is_expected``."""


class Paused(NamedTuple):
    """An installation that has come to the start of the operator."""

    applier: Applier
    withheld: Sequence[Document]
    """The objects that could not be applied yet. They are tried again just before the operator starts."""
    remaining: Sequence[Step]
    problems: Sequence[Problem | HookFailure]


class _Installer(Installer):
    """Adds every problem to its report."""

    keeps_going = True
    is_supervised = True
    hook_seconds = 60  # With Helm's five minutes, a hook that never ends would use up most of an exploration.
    readiness_seconds = 5  # The supervisor gives up on a pod that is blocked for ten.

    def __init__(self, backend: Backend, applier: Applier) -> None:
        super().__init__(backend.server.registry, backend.simulation)
        self.applier = applier

    @override
    async def send(self, documents: Sequence[Document]) -> list[JsonObject]:
        outcome = await self.applier.send([Input(document.file, document) for document in documents])
        self.report.problems += _problems_in(outcome)
        return list(outcome.report.objects.values())

    async def stop_workloads(self, documents: Sequence[Document]) -> None:
        """Make the pods of the workloads among some objects terminate."""
        for document in documents:
            obj = document.value
            if obj["kind"] in ("Deployment", "StatefulSet"):  # Not deleted, so that a rejected update is found.
                await self.send([replace(document, value=obj | {"spec": obj["spec"] | {"replicas": 0}})])
            elif obj["kind"] in WORKLOADS:
                await self.begin_deletion(obj)

    async def begin_deletion(self, obj: JsonObject) -> None:
        if resource := self.applier.cluster.find(obj):
            try:
                await self.applier.cluster.delete(resource, obj, wait=False)
            except StatusError as error:
                self.report.problems.append(Problem(str(error), code=error.code))


class _BeforeOperator(_Installer):
    """Runs steps up to the start of the operator. ``split`` returns which objects to send and which to withhold."""

    def __init__(self, backend: Backend, applier: Applier, split: _Split) -> None:
        super().__init__(backend, applier)
        self._split = split
        self._withheld: list[Document] = []

    async def begin(self, documents: Sequence[Document], action: str) -> Paused:
        report = await self.install(self.steps(documents, action))
        for failed in report.hook_failures:  # The checkpoint and each reset would wait for its program.
            await self.begin_deletion(failed.hook.value)
        return Paused(self.applier, self._withheld, report.remaining, report.problems)

    @override
    async def send(self, documents: Sequence[Document]) -> list[JsonObject]:
        ready, withheld = self._split(documents)
        self._withheld += withheld
        return await super().send(ready)

    @override
    async def wait_for_operator(self, is_done: Callable[[], bool] = lambda: True) -> None:
        """Return at once, since there is no operator yet."""


class _WithOperator(_Installer):
    """Runs steps while a supervisor follows the operator in the caller's thread."""

    def __init__(self, backend: Backend, applier: Applier, supervisor: Supervisor) -> None:
        super().__init__(backend, applier)
        self._backend = backend
        self._supervisor = supervisor

    def run(self, steps: Sequence[Step]) -> None:
        async def install(call_back: CallBack) -> None:
            self._call_back = call_back
            await self.install(steps)

        self._backend.run_with_callbacks(install, self._supervisor.poll)

    @override
    async def wait_for_operator(self, is_done: Callable[[], bool] = lambda: True) -> None:
        await self._call_back(lambda: self._supervisor.wait_for_operator(partial(self._backend.call, is_done)))


def prepare(backend: Backend, documents: Sequence[Document], samples: Sequence[JsonObject]) -> Paused:
    """Install the objects that need no operator, and create the namespaces that some samples lack."""
    registry = backend.server.registry
    applier = Applier(registry, FieldValidation.STRICT, webhooks=True)
    installer = _BeforeOperator(backend, applier, partial(split_by_crd, registry=registry))
    paused = backend.run_with_callbacks(lambda _: installer.begin(documents, "install"))
    declared = {object_key(obj).name for obj in samples if obj["kind"] == "Namespace"}
    for namespace in sorted({object_key(obj).namespace for obj in samples} - declared):
        backend.run(applier.cluster.ensure_namespace(namespace))
    return paused


class Installation:
    """Goes on with a prepared installation in one run, after a reset of the server, and applies further objects.

    Each method applies all that it can, and then raises one `Rejected` with every problem. If the supervisor
    raises first, as when the operator crashes, its error gets the problems so far as a note.
    """

    def __init__(self, backend: Backend, prepared: Paused, supervisor: Supervisor) -> None:
        self._backend = backend
        self._registry = backend.server.registry
        self._kube = backend.settings.kube
        self._supervisor = supervisor
        self._paused = prepared
        self._applier = prepared.applier.copy()
        self._problems = list(prepared.problems)
        self._awaited_kinds: set[GroupKind] = set()
        """The kinds that had no CRD when one of their objects was to be applied."""

    def install(self, start_operator: Callable[[], None]) -> None:
        """Start the operator and install the rest. The error includes the problems of the preparation."""
        ready, lacking = self._backend.call(split_by_crd, by_kind(self._paused.withheld, self._kube), self._registry)
        installer = _Installer(self._backend, self._applier)
        self._backend.run_with_callbacks(lambda _: installer.send(ready))
        self._problems += installer.report.problems
        start_operator()
        self._run_with_operator([*self._paused.remaining, Apply(lacking, needs_programs=True)])

    def begin_upgrade(self, documents: Sequence[Document]) -> None:
        """Apply a new release's built-in objects, and stop the old workloads. `install` applies the rest.

        The old operator still runs, since its webhooks may have to admit the objects. CRDs and custom resources are
        withheld, so that only the new program converts stored objects.
        """
        old = [
            item for item in documents_in(self._paused.remaining) if not (self._is_custom(item) or hook_events(item))
        ]

        def can_precede_operator(document: Document) -> bool:
            return not (is_crd(document) or self._is_custom(document))

        installer = _BeforeOperator(self._backend, self._applier, partial(partition, predicate=can_precede_operator))
        self._paused = self._backend.run_with_callbacks(lambda _: installer.begin(documents, "upgrade"))
        self._backend.run_with_callbacks(lambda _: installer.stop_workloads(old))
        self._problems += installer.report.problems
        self._raise_problems()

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

    def _run_with_operator(self, steps: Sequence[Step]) -> None:
        """Run steps while the supervisor follows the operator in this thread, and raise the problems so far."""
        _, lacking = self._backend.call(split_by_crd, documents_in(steps), self._registry)
        self._awaited_kinds |= {group_kind(document.value) for document in lacking}
        installer = _WithOperator(self._backend, self._applier, self._supervisor)
        try:
            installer.run(steps)
        except Exception as error:
            _, lacking = self._backend.call(split_by_crd, lacking, self._registry)
            missing = [Problem(f"no CRD for {group_kind(document.value)} so far") for document in lacking]
            if problems := [*self._problems, *installer.report.problems, *missing]:
                error.add_note(str(_combined(problems)))
            raise
        finally:
            self._problems += installer.report.problems
        self._raise_problems()

    def _raise_problems(self) -> None:
        """Raise `Rejected` if there are problems that have not been raised yet."""
        if problems := self._problems:
            self._problems = []
            raise _combined(problems)


def _problems_in(outcome: Outcome) -> Iterator[Problem]:
    """Yield a problem for each manifest that was skipped or has an error, in the server's words if there are any."""
    report = outcome.report
    for subject, findings in grouped(report.findings, lambda finding: finding.subject).items():
        response = outcome.responses.get(subject)
        if response and not response.accepted:
            yield Problem(response.message, subject, response.code)
        elif subject in report.skip_reasons:
            yield Problem(str(report.skip_reasons[subject]), subject, 404)
        elif errors := [finding.text for finding in findings if finding.severity is Severity.ERROR]:
            yield Problem("; ".join(errors), subject)


def _combined(problems: Sequence[Problem | HookFailure]) -> Rejected:
    """Return an error with a line for each problem, and the code of the first.

    Server errors come first, so that an invalid object does not hide the failure of a webhook.
    """
    ordered = [
        Problem("\n".join([item.message, *item.output])) if isinstance(item, HookFailure) else item for item in problems
    ]
    ordered.sort(key=lambda problem: problem.code < 500)
    lines = []
    for message, subject, _ in ordered:
        if subject and subject.file and not subject.file.startswith("<"):
            lines.append(f"{message} ({subject.name}, {subject.file}:{subject.line})")
        elif subject and len(ordered) > 1:
            lines.append(f"{message} ({subject.name})")
        else:
            lines.append(message)
    return Rejected(failure(ordered[0].code, "", "\n".join(dict.fromkeys(lines))))
