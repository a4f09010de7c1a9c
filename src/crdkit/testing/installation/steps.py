"""Turns manifests into the steps that install them. This is a pure function; `installer` runs the steps.

Two things keep an installation from being one list of objects. Helm runs the hooks of a chart one at a time, before or
after its other objects. And with ``--exec``, pods run real programs, whose webhooks must work before the objects that
they admit are sent.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from typing import TYPE_CHECKING, NamedTuple

from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.checkers.public import Document, hook_errors, hook_events, hooks, identity
from crdkit.testing.installation.order import (
    WORKLOADS,
    Part,
    by_kind,
    divide_at_hooks,
    is_webhook_configuration,
    partition,
)

if TYPE_CHECKING:
    from crdkit.simulation.programs.options import Programs


class Apply(NamedTuple):
    """Create or update some objects, in order. With ``needs_programs``, first wait until new programs are ready."""

    documents: Sequence[Document]
    needs_programs: bool = False


class AfterPrograms(NamedTuple):
    """Wait for the programs, apply the ``documents`` that need them, and run the steps of some post-install hooks.

    If the programs are not ready soon, the objects and the hooks proceed side by side. The programs may need a hook, as
    for their caBundle, or one of the objects, and a hook may need either.
    """

    documents: Sequence[Document]
    steps: Sequence[Step]


class WaitForHook(NamedTuple):
    """Wait until the Job or Pod that the previous step has created has succeeded."""

    hook: Document
    event: str


class Delete(NamedTuple):
    """Delete a hook if it exists, and wait until it is gone."""

    hook: Document


class Fail(NamedTuple):
    """Report an object that Helm could not install, because of the order of its chart's hooks."""

    document: Document
    message: str


class StartOperator(NamedTuple):
    """Pause, so that a caller that supervises the operator can start it. The steps before this need no operator."""


type Step = Apply | AfterPrograms | WaitForHook | Delete | Fail | StartOperator


def to_steps(
    documents: Sequence[Document],
    kube: KubeVersion,
    *,
    action: str = "install",
    programs: Programs | None = None,
    webhooks: Sequence[JsonObject] = (),
    has_webhook_servers: bool = False,
    exists: Callable[[Document], bool] = lambda _: False,
) -> list[Step]:
    """Return the steps of Helm's ``action``, install or upgrade, for manifests in the order of their paths.

    ``programs`` are those that pods run, and ``webhooks`` the configurations that the cluster already has for them.
    Without programs, webhook configurations come last, since they would block other objects until a server is started.
    They keep their place if the caller ``has_webhook_servers`` already, as a test may. ``exists`` returns whether the
    server already has the object of a manifest, which a hook can then use.
    """
    steps: list[Step] = []
    if action == "install" and any(map(hook_events, documents)):
        for document, message in hook_errors(documents, kube, exists):
            steps.append(Fail(document, f"{identity.display_name(document.value)}: {message}"))
    installed = [document for document in documents if not hook_events(document) or hooks.is_installed(document)]
    unserved: list[Document] = []
    if not (programs or has_webhook_servers):
        unserved, installed = partition(installed, is_webhook_configuration)
    for part in divide_at_hooks(installed, action):
        hook_steps = list(_run_hooks(part, kube))
        if programs is None:
            steps += [Apply(by_kind(part.objects, kube)), *hook_steps]
            continue
        first, later = _split_at_programs(part.objects, kube, programs, webhooks)
        if part.event.startswith("post-"):
            steps += [Apply(first), AfterPrograms(later, hook_steps)]
        else:
            steps += [Apply(first), Apply(later, needs_programs=True), *hook_steps]
        webhooks = [*webhooks, *(item.value for item in (*first, *part.hooks) if is_webhook_configuration(item))]
    steps.append(Apply([item for item in unserved if not (hook_events(item) and hooks.is_temporary(item))]))
    return [step for step in steps if not isinstance(step, Apply) or step.documents]


def documents_in(steps: Sequence[Step]) -> list[Document]:
    """Return the manifests that some steps apply."""
    documents: list[Document] = []
    for step in steps:
        if isinstance(step, Apply | AfterPrograms):
            documents += step.documents
        if isinstance(step, AfterPrograms):
            documents += documents_in(step.steps)
    return documents


def with_start(steps: Sequence[Step], kube: KubeVersion, programs: Programs | None) -> list[Step]:
    """Return the steps with a `StartOperator` before the operator's workload, or last if the operator is a command."""
    from crdkit.simulation.programs.ordering import has_program  # noqa: PLC0415 (start-up time)

    def starts_operator(document: Document) -> bool:
        return programs is not None and has_program(document.value, programs) and not runs_to_completion(document)

    def comes_with_operator(document: Document) -> bool:
        obj = document.value
        return obj["kind"] in WORKLOADS or is_webhook_configuration(document) or identity.needs_operator(obj, kube)

    for index, step in enumerate(steps):
        if any(map(starts_operator, documents_in([step]))):
            if not isinstance(step, Apply):
                return [*steps[:index], StartOperator(), *steps[index:]]
            later, early = partition(step.documents, comes_with_operator)
            return [*steps[:index], Apply(early), StartOperator(), Apply(later), *steps[index + 1 :]]
    return [*steps, StartOperator()]


def _split_at_programs(
    objects: Sequence[Document], kube: KubeVersion, programs: Programs, webhooks: Sequence[JsonObject]
) -> tuple[list[Document], list[Document]]:
    """Return the objects that start the programs, and those that the programs' webhooks may admit.

    The latter are the custom resources, and the built-in objects that follow a webhook configuration for their kind.
    """
    from crdkit.simulation.programs.ordering import follow_their_webhook  # noqa: PLC0415 (start-up time)

    follow = follow_their_webhook([document.value for document in objects], webhooks, programs, kube)
    first = []
    later = []
    for document, follows_webhook in zip(objects, follow, strict=True):
        if follows_webhook or identity.needs_operator(document.value, kube):
            later.append(document)
        else:
            first.append(document)
    # A webhook configuration comes last, so that it cannot block the workload which serves it.
    return sorted(by_kind(first, kube), key=is_webhook_configuration), by_kind(later, kube)


def _run_hooks(part: Part, kube: KubeVersion) -> Iterator[Step]:
    """Yield the steps that run the hooks of a part one at a time, and that follow their delete policies."""
    for hook in part.hooks:
        # Before the pre-install hooks, a Namespace can exist only because it has objects of other paths.
        if hooks.is_recreated(hook) and (part.event, hook.value.get("kind")) != ("pre-install", "Namespace"):
            yield Delete(hook)
        yield Apply([hook], needs_programs=identity.needs_operator(hook.value, kube))
        if runs_to_completion(hook):
            yield WaitForHook(hook, part.event)
    for hook in reversed(part.hooks):
        if hooks.is_temporary(hook):
            yield Delete(hook)


def runs_to_completion(document: Document) -> bool:
    """Return whether a manifest is a hook whose end Helm waits for."""
    return bool(hook_events(document)) and document.value.get("kind") in ("Job", "Pod")
