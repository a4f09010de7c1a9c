"""``crdkit diff``: find breaking changes between two sets of CRDs."""

from __future__ import annotations

import sys

import click

from crdkit.cli import inputs, options, reporting
from crdkit.offline.diff.changes import Verdict
from crdkit.offline.diff.objects import check_objects
from crdkit.offline.diff.output import DiffReport
from crdkit.offline.diff.revisions import Revision, compared_names, diff_revisions
from crdkit.offline.manifests.options import ReadOptions


@click.command(
    epilog=options.examples(
        "diff old.yaml new.yaml",
        "diff origin/main config/crd -o markdown",
        "diff v1.0.0:config/crd v1.1.0:config/crd",
        "diff cluster: config/crd --objects cluster:",
    )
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
    "--fail-on",
    type=click.Choice(("breaking", "review")),
    default="breaking",
    show_default=True,
    help="Mildest verdict that makes the command fail.",
)
@options.kube_version
@options.output("markdown", "json")
@inputs.read_options
@reporting.input_errors()
def diff(
    *, old: str, new: str, reading: ReadOptions, objects: tuple[str, ...], fail_on: str, output: str, **_: object
) -> None:
    """Classify each change from the CRDs in OLD to those in NEW as breaking, review or compatible.

    A breaking schema change comes with an example that OLD accepts and NEW rejects or prunes. A change that is
    neither proven breaking nor shown to be safe needs review.

    OLD and NEW are each a file, a directory, a URL, cluster:[CONTEXT] or a git REVISION:PATH. A REVISION alone stands
    for the other argument's path in that revision. Kustomizations and Helm charts are rendered.

    Exits with 0 if no change is breaking, 1 if one is, and 2 if the input could not be read or has an invalid CRD.
    """
    revisions = Revision(old, new, reading), Revision(new, old, reading)
    for revision in revisions:
        reporting.warn_about(revision.manifests)
    report = _compare(*revisions, objects)
    click.echo(report.render(output))
    sys.exit(1 if report.verdict in (Verdict.BREAKING, fail_on) else 0)


def _compare(old: Revision, new: Revision, objects: tuple[str, ...]) -> DiffReport:
    names, changes = compared_names(old, new), []
    with reporting.progress() as progress:
        progress.begin("Comparing", len(names))
        for name in names:
            changes += diff_revisions(old, new, name, checks_objects=old.source in objects)
            progress.advance()
    return DiffReport(len(names), changes, check_objects(objects, old, new) if objects else None)
