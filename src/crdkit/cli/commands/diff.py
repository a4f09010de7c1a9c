"""``crdkit diff``: find breaking changes between two sets of CRDs."""

from __future__ import annotations

import sys
from itertools import compress
from typing import Any

import click

from crdkit.checkers.diff.changes import Change, Verdict
from crdkit.checkers.diff.objects import ObjectReport, check_objects
from crdkit.checkers.diff.report import findings
from crdkit.checkers.diff.report.output import DiffReport
from crdkit.checkers.diff.revisions import Revision, compared_names, diff_revisions
from crdkit.checkers.manifests.documents import Document
from crdkit.checkers.manifests.options import ReadOptions
from crdkit.checkers.report.formats import Output
from crdkit.cli import inputs, options, reporting


@click.command(
    cls=options.Command,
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
@options.fail_on("breaking", "review", default="breaking")
@options.kube_version
@reporting.report_options
@inputs.read_options
@reporting.input_errors()
def diff(
    *,
    old: str,
    new: str,
    reading: ReadOptions,
    objects: tuple[str, ...],
    fail_on: options.FailOn,
    output: str,
    **values: Any,
) -> None:
    """Classify each change from the CRDs in OLD to those in NEW as breaking, review or compatible.

    For a breaking schema change, the report shows an object that OLD accepts and NEW rejects or prunes. If crdkit
    finds no such object but cannot prove that the change is safe, it reports it as undecided, which counts as review.

    An added version is compared with the others. A change to a type that several fields share is listed once, with
    its places.

    OLD and NEW are each a file, a directory, a URL, cluster:[CONTEXT] or a git REVISION:PATH. Kustomizations and Helm
    charts are rendered.

    One argument can be just a git revision. For example, "v1.0.0 config/crd" compares config/crd in v1.0.0 with your
    files. If OLD is a branch, crdkit uses the commit at which your work branched off from it.

    Exits with 1 if a change is breaking or affects an object in --objects, with 2 if the input could not be read or
    has an invalid CRD, and otherwise with 0.
    """
    revisions = Revision(old, new, reading, is_old=True), Revision(new, old, reading)
    changes = _compare(*revisions, checks_objects=old in objects)
    for revision in revisions:
        reporting.warn_about(revision.manifests, includes_patches=False)
    affected = check_objects(objects, *revisions) if objects else None
    ignored_fields = values["ignore_field"]
    ignored_versions = values["ignore_version"]
    relevant = [change for change in changes if not findings.is_ignored(change, ignored_fields, ignored_versions)]
    known = revisions[0].documents | revisions[1].documents
    documents = {name: known[name] for name in compared_names(*revisions)}
    remaining = _apply_baseline(values["baseline"], relevant, affected, documents)
    report = DiffReport(documents, remaining, affected, len(changes) - len(remaining))
    if rendered := report.render(Output(output)):
        reporting.write(rendered)
    if output in ("github", "sarif"):
        reporting.warn(report.summary())
    failing = (Verdict.BREAKING, Verdict(fail_on.severity))
    sys.exit(1 if report.verdict in failing else 0)


def _compare(old: Revision, new: Revision, *, checks_objects: bool) -> list[Change]:
    names, changes = compared_names(old, new), []
    with reporting.progress() as progress:
        progress.begin("Comparing", len(names))
        for name in names:
            with reporting.within_limits(name):
                changes += diff_revisions(old, new, name, checks_objects=checks_objects)
            progress.advance()
    return changes


def _apply_baseline(
    baseline: reporting.BaselineFiles,
    changes: list[Change],
    objects: ObjectReport | None,
    documents: dict[str, Document],
) -> list[Change]:
    """Return the changes that the baseline does not accept, and remove accepted ``objects`` in place."""
    objects = objects or ObjectReport()
    notable = [change for change in changes if change.verdict is not Verdict.COMPATIBLE]
    found = [findings.change_finding(change, documents[change.crd]) for change in notable]
    found += map(findings.object_finding, objects.affected)
    is_new = [not accepted for accepted in baseline.accepted(found)]
    objects.affected = list(compress(objects.affected, is_new[len(notable) :]))
    return [*compress(notable, is_new), *(change for change in changes if change.verdict is Verdict.COMPATIBLE)]
