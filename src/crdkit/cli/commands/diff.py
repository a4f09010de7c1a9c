"""``crdkit diff``: find breaking changes between two sets of CRDs."""

from dataclasses import replace
from itertools import permutations
from typing import Any

import click

from crdkit.apimachinery.meta.shortening import abbreviate
from crdkit.checkers.diff.changes import CRDChange, Verdict
from crdkit.checkers.diff.objects import check_objects
from crdkit.checkers.diff.report import findings
from crdkit.checkers.diff.report.output import DiffReport
from crdkit.checkers.diff.revisions import (
    FAILURES,
    Revision,
    as_fatal,
    compared_names,
    diff_revisions,
    lost_to_failures,
    read_revisions,
)
from crdkit.checkers.manifests.options import ReadOptions
from crdkit.checkers.manifests.render.result import Manifests
from crdkit.checkers.report.findings import FailOn, Finding, Report, Severity
from crdkit.checkers.report.formats import Output
from crdkit.checkers.report.unchecked import Reason
from crdkit.cli import inputs, options, reporting


@click.command(
    cls=options.Command,
    common="--objects --ignore-field --fail-on --output",
    epilog=options.examples(
        "diff old.yaml new.yaml",
        "diff origin/main config/crd -o markdown",
        "diff v1.0.0:config/crd v1.1.0:config/crd",
        "diff cluster: config/crd --objects cluster:",
    ),
)
@click.argument("old", type=options.SOURCE)
@click.argument("new", type=options.SOURCE)
@click.option(
    "--objects",
    multiple=True,
    type=options.SOURCE,
    metavar="SOURCE",
    help="Existing custom resources to check: a file, a directory, a URL or cluster:[CONTEXT]. Repeatable.",
)
@click.option(
    "--ignore-field",
    multiple=True,
    type=options.FIELD_PATH,
    metavar="PATTERN",
    help="Ignore changes at or below a field, such as status. Repeatable.",
)
@click.option(
    "--ignore-version",
    multiple=True,
    metavar="PATTERN",
    help="Ignore changes to a version, such as v1alpha*. Repeatable.",
)
@options.kube_version
@reporting.report_options(fail_on=Severity.ERROR)
@inputs.read_options
@reporting.input_errors()
def diff(
    *,
    old: str,
    new: str,
    reading: ReadOptions,
    objects: tuple[str, ...],
    fail_on: FailOn,
    output: str,
    **values: Any,
) -> None:
    """Classify each change from the CRDs in OLD to those in NEW as breaking, review or compatible.

    For a breaking schema change, the report shows an object that OLD accepts and NEW rejects or prunes. If crdkit
    finds no such object but cannot prove that the change is safe, it reports it as undecided, which counts as review.

    An added version is compared with the others. The same change in several fields is listed once, with its places.
    For a chart, the report says if helm upgrade deletes a CRD, skips it or fails.

    OLD and NEW are each a file, a directory, a pipe, a URL, cluster:[CONTEXT] or a git REVISION:PATH. Kustomizations
    and Helm charts are rendered.

    One argument can be just a git revision. For example, "v1.0.0 config/crd" compares config/crd in v1.0.0 with your
    files. If OLD is a branch, crdkit uses the commit at which your work branched off from it.

    A breaking change or an affected object in --objects is an error, and a change to review is a warning.

    Exits with 1 if a finding reaches the --fail-on severity, 2 if the input could not be read or has an invalid CRD,
    and otherwise 0.
    """
    reading = replace(reading, fail_on_unchecked=fail_on.unchecked)
    revisions = read_revisions(old, new, reading)
    affected = check_objects(objects, *revisions) if objects else None
    changes = _compare(*revisions, checks_objects=old in objects and bool(affected and affected.is_complete))
    inputs.warn_if_nothing_to_render(reading)
    lost = lost_to_failures(*revisions)
    unchecked: list[Finding] = []
    for manifests in (revisions[0].manifests, revisions[1].manifests, *(affected.files if affected else ())):
        found = _unchecked(manifests, fail_on, hides_crds=bool(lost) and manifests is revisions[1].manifests)
        unchecked += [finding for finding in found if finding not in unchecked]
    hints = revisions[1].manifests.hints or revisions[0].manifests.hints
    for hint in hints + (affected.mentions if affected else []):
        reporting.warn(hint)
    ignored_fields = values["ignore_field"]
    ignored_versions = values["ignore_version"]
    relevant = [change for change in changes if not findings.is_ignored(change, ignored_fields, ignored_versions)]
    known = revisions[0].documents | revisions[1].documents
    documents = {name: known[name] for name in compared_names(*revisions)}
    hidden = [name for name in documents if any(side.may_hide(name, other) for side, other in permutations(revisions))]
    report = DiffReport(documents, relevant, affected, len(changes) - len(relevant), fail_on, unchecked, len(hidden))
    report = _apply_baseline(values["baseline"], report)
    if rendered := report.render(Output(output)):
        reporting.write(rendered)
    if output in ("github", "sarif"):
        reporting.warn(report.summary())
    if lost and not report.as_report().fails_at(fail_on.severity):
        reporting.fail(
            f"not compared, because a build of {new} has failed or a submodule is missing: {abbreviate(lost)}"
        )
    reporting.exit_for(report.as_report(), fail_on, "the input contains no CRDs")


def _compare(old: Revision, new: Revision, *, checks_objects: bool) -> list[CRDChange]:
    names, changes = compared_names(old, new), []
    with reporting.progress() as progress:
        progress.begin("Comparing", len(names))
        for name in names:
            with reporting.within_limits(name):
                changes += diff_revisions(old, new, name, checks_objects=checks_objects)
            progress.advance()
    return changes


def _unchecked(manifests: Manifests, fail_on: FailOn, *, hides_crds: bool) -> list[Finding]:
    """Return the findings about unchecked input that belong in the report, and print warnings about the rest."""
    # The name of a build is usually its directory, which the path of its file already shows.
    entries = [entry._replace(name="") if entry.name in entry.file else entry for entry in manifests.unrendered]
    if hides_crds:
        entries = [entry._replace(cause=as_fatal(entry.cause)) for entry in entries]
    if fail_on.unchecked:
        coverage = Report()
        replace(manifests, unrendered=entries).add_to(coverage)
        return coverage.findings
    failed = [entry for entry in entries if entry.cause.reason in (*FAILURES, Reason.HIDES_CRDS)]
    others = [entry for entry in manifests.unrendered if entry.cause.reason not in FAILURES]
    reporting.warn_about(replace(manifests, unrendered=others), includes_patches=False)
    return [replace(finding, can_fail=False) for finding in Manifests(unrendered=failed).warnings]


def _apply_baseline(baseline: reporting.BaselineFiles, report: DiffReport) -> DiffReport:
    """Return a report without the changes, the objects and the unchecked input that the baseline accepts."""
    accepted = iter(baseline.accepted(report.as_report().findings))  # The findings are in that order.
    not_compatible = [
        change for change in report.changes if change.verdict is not Verdict.COMPATIBLE and not next(accepted)
    ]
    changes = not_compatible + [change for change in report.changes if change.verdict is Verdict.COMPATIBLE]
    objects = report.objects
    if objects:
        objects = replace(objects, affected=[obj for obj in objects.affected if not next(accepted)])
    unchecked = [finding for finding in report.unchecked if not next(accepted)]
    ignored = report.ignored + len(report.changes) - len(changes)
    return replace(report, changes=changes, objects=objects, ignored=ignored, unchecked=unchecked)
