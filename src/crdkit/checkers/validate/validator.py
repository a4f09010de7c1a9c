"""Validates a set of manifests for one Kubernetes version. The package's docstring lists the steps."""

from collections.abc import Callable, Iterator, Sequence
from functools import partial

from crdkit.apimachinery.meta.shortening import abbreviate
from crdkit.checkers import limits
from crdkit.checkers.dry_run.cluster import start_cluster
from crdkit.checkers.manifests.parse.documents import Input
from crdkit.checkers.manifests.render import parallel
from crdkit.checkers.report.findings import Finding, Report
from crdkit.checkers.report.progress import NO_PROGRESS, Progress
from crdkit.checkers.report.unchecked import Reason
from crdkit.checkers.validate import batches, overlays
from crdkit.checkers.validate.crd_sources.library import CATALOG_HINT, CRDLibrary
from crdkit.checkers.validate.plan import Plan, Role, Step, missing_identity_field
from crdkit.checkers.validate.relations import definitions, hook_order
from crdkit.checkers.validate.runner import Runner
from crdkit.checkers.validate.settings import Settings


def validate(
    inputs: Sequence[Input],
    settings: Settings,
    *,
    against: Sequence[Input] = (),
    library: CRDLibrary | None = None,
    progress: Progress = NO_PROGRESS,
) -> Report:
    """Validate the manifests in ``inputs`` by applying them to in-memory clusters, and return the findings.

    ``against`` holds the objects that already exist. A manifest for one of those is validated as an update, and any
    other as a create. ``library`` supplies missing CRDs. This function runs its own event loop, so asynchronous code
    must call it in a thread.
    """
    plan = Plan(inputs, against, library or CRDLibrary(), settings.kube, settings.cluster)
    steps = overlays.assign(plan.steps)
    clusters = list(overlays.clusters(steps))
    has_quotas = settings.cluster and settings.cluster.quotas  # Then an object depends on all that come before it.
    parts = batches.divide(clusters, settings.jobs if parallel.can_fork() and not has_quotas else 1)
    is_parallel = settings.jobs > 1 and len(parts) > 1 and parallel.can_fork()
    progress.begin(f"Checking on {settings.kube}", len(parts) if is_parallel else len(inputs))
    advance = (NO_PROGRESS if is_parallel else progress).advance
    tasks = [partial(_run_batch, batch, plan, settings, advance) for batch in parts]
    report = Report([*plan.parse_errors, *_findings_between_objects(steps, settings)])
    for part in parallel.run_all(tasks, settings.jobs, progress if is_parallel else NO_PROGRESS, at_once=True):
        report.findings += part.findings
        report.checked += part.checked
        report.skip_reasons |= part.skip_reasons
        report.partial |= part.partial
        report.objects |= part.objects
        report.hints += part.hints
    report.findings = plan.finished(report.findings)
    # The order must not depend on the batches. An existing object can be in several, with the same findings.
    report.findings = sorted(dict.fromkeys(report.findings), key=lambda finding: finding.subject.number)
    report.hints = sorted(set(report.hints))
    position = {step.subject: index for index, step in enumerate(steps)}
    report.checked.sort(key=position.__getitem__)
    report.skip_reasons = dict(sorted(report.skip_reasons.items(), key=lambda item: position[item[0]]))
    lacks_crds = any(cause.reason is Reason.NO_CRD for cause in report.skip_reasons.values())
    if lacks_crds and not (library and library.has_catalog):
        report.hints.append(CATALOG_HINT)
    if files := overlays.unapplied(clusters):
        report.hints.append(
            f"Other overlays were not checked against {abbreviate(files, 1)}. "
            "If they share a cluster, use --against FILE."
        )
    return report


def _findings_between_objects(steps: Sequence[Step], settings: Settings) -> Iterator[Finding]:
    """Yield the findings that no single request to a server would show."""
    exact = [step for step in steps if not step.document.is_approximate]  # A placeholder can leave a name empty.
    not_ignored = [step for step in exact if not settings.ignores(step.key.group_kind)]
    checked = [step for step in not_ignored if step.role is Role.CHECKED]
    yield from definitions.repeated(not_ignored, is_one_cluster=False)
    yield from definitions.installed_too_early(exact, checked)
    yield from hook_order.findings(not_ignored)
    if settings.cluster:
        from crdkit.checkers.validate.relations import cluster_needs, release_needs  # noqa: PLC0415 (start-up time)

        yield from cluster_needs.findings(steps, checked, settings.cluster, settings)
        yield from release_needs.findings(steps, checked, settings.cluster, settings)
    for step in exact:
        if step.role is Role.EXISTING and (field := missing_identity_field(step.document.value)):
            yield step.finding(field, f"existing object ignored: {field} is missing or not a string")


def _run_batch(steps: Sequence[Step], plan: Plan, settings: Settings, advance: Callable[[], None]) -> Report:
    """Apply the steps of one batch to a new server, and return the report. This may run in another process."""
    report = Report()  # If `run` returned it, asyncio would compute its repr on exit, which is slow.

    async def run() -> None:
        service_ranges = settings.cluster.service_ranges if settings.cluster else ()
        async with start_cluster(settings.kube, service_ranges) as cluster:
            await Runner(cluster, steps, plan, settings, report).run(advance)

    limits.run_interruptibly(run())
    return report
